//! The gateway's own errors. They have the form of a node's, and a node's code where that means the same.

use api::LoginError;
use api::gateway::json_response;
use api::service::ApiError;
use axum::http::StatusCode;
use axum::http::header::{HeaderValue, RETRY_AFTER, WWW_AUTHENTICATE};
use axum::response::{IntoResponse, Response};
use dgt_client::Refusal;
use dgt_client::api::{ErrorAnswer, ErrorDetail, ErrorKind};

use crate::values::NoRoom;
use crate::writes::Reply;

/// Unlike a node's Basic challenge, it makes no browser ask for the token and send it to other sites' requests.
const CHALLENGE: &str = r#"Bearer realm="dgt-gateway""#;

/// Why the gateway has not served a request.
#[derive(Debug, thiserror::Error)]
pub(crate) enum GatewayError {
    #[error("The request is invalid: {0}")]
    Invalid(String),
    #[error("This gateway needs a valid token: {0}")]
    LoginRequired(String),
    #[error("The token cannot be checked now: {0}")]
    LoginUnavailable(String),
    #[error("The request is not allowed: {0}")]
    Denied(String),
    #[error("The gateway has no such route. GET /openapi.json lists its routes.")]
    NoRoute,
    #[error("The route does not support this method. The header Allow lists its methods.")]
    WrongMethod,
    #[error("The request body did not arrive in full within the time allowed.")]
    BodyIncomplete,
    #[error("The request body exceeds the gateway's limit of 4 MiB.")]
    BodyTooLarge,
    #[error("The proof is invalid: {0}")]
    ProofInvalid(String),
    #[error("The gateway is busy: {0}. Please try again later.")]
    Busy(String),
    #[error("The gateway has failed; see its log.")]
    Internal,
    #[error("No node has served the request: {0}")]
    NoNode(String),
    #[error("The gateway is not ready: {0}")]
    NotReady(&'static str),
}

impl GatewayError {
    /// The HTTP status, the code and the title. Codes from 300 on exist only at a gateway.
    pub(crate) fn row(&self) -> (u16, u16, &'static str) {
        let of_node = |kind: ErrorKind| {
            let (code, status, title, _) = kind.row();
            (status, code, title)
        };
        match self {
            Self::LoginRequired(_) => of_node(ErrorKind::LoginRequired),
            Self::LoginUnavailable(_) => of_node(ErrorKind::LoginUnavailable),
            Self::Denied(_) => of_node(ErrorKind::AccessDenied),
            Self::BodyIncomplete => of_node(ErrorKind::BodyIncomplete),
            Self::BodyTooLarge => of_node(ErrorKind::BodyTooLarge),
            Self::Invalid(_) => (400, 300, "Invalid Request"),
            Self::NoRoute => (404, 301, "Route Not Found"),
            Self::WrongMethod => (405, 302, "Method Not Allowed"),
            Self::Busy(_) => (429, 303, "Gateway Busy"),
            Self::ProofInvalid(_) => (422, 304, "Invalid Proof"),
            Self::Internal => (500, 305, "Gateway Failed"),
            Self::NoNode(_) => (503, 306, "No Node Available"),
            Self::NotReady(_) => (503, 307, "Gateway Not Ready"),
        }
    }

    fn status(&self) -> StatusCode {
        StatusCode::from_u16(self.row().0).expect("invariant: the table has only valid statuses")
    }

    /// The response on `/writes` and `/orders`, where every body is an outcome.
    pub(crate) fn into_outcome(self) -> Response {
        let code = match self {
            Self::LoginRequired(_) => "login_required",
            Self::Denied(_) => "not_allowed",
            Self::BodyIncomplete => "body_incomplete",
            Self::BodyTooLarge => "body_too_large",
            Self::Busy(_) => "busy",
            Self::LoginUnavailable(_) => "login_unavailable",
            Self::NotReady(_) => "not_ready",
            Self::Internal | Self::NoNode(_) => "internal",
            Self::Invalid(_) | Self::NoRoute | Self::WrongMethod | Self::ProofInvalid(_) => "invalid",
        };
        let status = self.status();
        let reply = if status.is_client_error() { Reply::refused } else { Reply::unknown };
        outcome_response(&reply(status, code, self))
    }
}

impl IntoResponse for GatewayError {
    fn into_response(self) -> Response {
        let (_, code, title) = self.row();
        let message = self.to_string();
        error_response(
            self.status(),
            ErrorDetail { cause: None, code, message, over_budget: None, title: title.to_owned() },
        )
    }
}

impl From<LoginError> for GatewayError {
    fn from(error: LoginError) -> Self {
        match error {
            LoginError::Refused(reason) => Self::LoginRequired(reason),
            LoginError::Unavailable(reason) => Self::LoginUnavailable(reason),
            LoginError::Pending(_) => Self::LoginUnavailable("the check has not finished".to_owned()),
        }
    }
}

impl From<NoRoom> for GatewayError {
    fn from(error: NoRoom) -> Self {
        match error {
            NoRoom::TooMany => Self::Invalid(error.to_string()),
            NoRoom::Busy => Self::Busy(error.to_string()),
        }
    }
}

/// For the errors of reading a body.
impl From<ApiError> for GatewayError {
    fn from(error: ApiError) -> Self {
        if error.kind == ErrorKind::BodyTooLarge { Self::BodyTooLarge } else { Self::BodyIncomplete }
    }
}

/// The response to a read that the caller's client could not complete.
pub(crate) fn read_failure(error: dgt_client::Error) -> Response {
    match error {
        // A 401 would make the caller doubt its own token.
        error if error.status() == Some(StatusCode::UNAUTHORIZED) => {
            GatewayError::Denied(format!("the node refuses this caller's `credentials`. {error}"))
                .into_response()
        }
        dgt_client::Error::Refused(Refusal { status, code, title, message, cause, over_budget }) => {
            error_response(status, ErrorDetail { cause, code, message, over_budget, title })
        }
        error @ dgt_client::Error::InvalidRequest { .. } => {
            GatewayError::Invalid(error.to_string()).into_response()
        }
        error => GatewayError::NoNode(error.to_string()).into_response(),
    }
}

pub(crate) fn outcome_response(reply: &Reply) -> Response {
    let mut response = json_with_headers(reply.status, &reply.body);
    if let Some(seconds) = reply.retry_after {
        response.headers_mut().insert(RETRY_AFTER, HeaderValue::from(seconds));
    }
    response
}

fn error_response(status: StatusCode, error: ErrorDetail) -> Response {
    json_with_headers(status, &ErrorAnswer { error })
}

/// Adds the headers that HTTP expects with a status.
fn json_with_headers(status: StatusCode, body: &impl serde::Serialize) -> Response {
    let mut response = json_response(status, body);
    let header = match status {
        StatusCode::UNAUTHORIZED => Some((WWW_AUTHENTICATE, CHALLENGE)),
        StatusCode::TOO_MANY_REQUESTS | StatusCode::SERVICE_UNAVAILABLE => Some((RETRY_AFTER, "1")),
        _ => None,
    };
    response.headers_mut().extend(header.map(|(name, value)| (name, HeaderValue::from_static(value))));
    response
}
