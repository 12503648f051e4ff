//! Error responses. The table of errors is [`ErrorKind`].

use std::any::Any;
use std::fmt;

use axum::http::StatusCode;
use axum::http::header::RETRY_AFTER;
use axum::response::{IntoResponse, Response};
pub(crate) use dgt_api_types::ErrorKind;
use dgt_api_types::{ErrorAnswer, ErrorCause, ErrorDetail, OverBudget};
use ledger::reader::ReadError;

use super::json;

/// The maximum number of characters of client input that an error message echoes.
const ECHO_CHARS: usize = 256;
const ID_CHARS: usize = 128;

/// An error response.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ApiError {
    pub kind: ErrorKind,
    /// Text appended to the fixed message of `kind`: the invalid id, the limit or the reason.
    detail: String,
    cause: Option<ErrorCause>,
    over_budget: Option<Box<OverBudget>>,
}

pub(crate) type ApiResult<T = Response> = Result<T, ApiError>;

impl ApiError {
    pub(crate) fn caused_by(self, cause: ErrorCause) -> Self {
        Self { cause: Some(cause), ..self }
    }

    /// Error 31, so that clients which know no budgets retry as they do when the pool is full.
    pub(crate) fn over_budget(refusal: Box<OverBudget>) -> Self {
        let error = Self::with_reason(ErrorKind::BatchQueueFull, format_args!(" Reason: {refusal}"));
        Self { over_budget: Some(refusal), ..error.caused_by(ErrorCause::OverBudget) }
    }

    /// An error whose message ends with the limit that was exceeded.
    pub(crate) fn limit(kind: ErrorKind, limit: usize) -> Self {
        Self::with_reason(kind, limit)
    }

    /// Error 30, with our reason appended to Sawtooth's message.
    pub(crate) fn invalid_batches(reason: &str) -> Self {
        Self::with_reason(ErrorKind::SubmittedBatchesInvalid, format!(" Reason: {reason}"))
    }

    /// Error 15, with only the reason as its message. Clients retry after this error.
    pub(crate) fn batches_refused(reason: &str) -> Self {
        Self::with_reason(ErrorKind::ValidatorNotReady, reason)
    }

    /// Error 107, for input that is not the height of a committed block.
    pub(crate) fn invalid_height(text: &str) -> Self {
        Self::echo(ErrorKind::HeightInvalid, text)
    }

    /// A `NodeNotReady` error (code 108) with the given reason.
    pub(crate) fn not_ready(reason: &str) -> Self {
        Self::with_reason(ErrorKind::NodeNotReady, reason)
    }

    /// Creates an error whose message ends with `reason`.
    pub(crate) fn with_reason(kind: ErrorKind, reason: impl fmt::Display) -> Self {
        Self { kind, detail: reason.to_string(), cause: None, over_budget: None }
    }

    /// Creates an error whose message ends with the beginning of a text that may quote the client.
    pub(crate) fn echo(kind: ErrorKind, text: &str) -> Self {
        Self { detail: text.chars().take(ECHO_CHARS).collect(), ..kind.into() }
    }

    /// Creates an invalid-filter error (code 112) with the given reason.
    pub(crate) fn invalid_filter(reason: &str) -> Self {
        Self::echo(ErrorKind::FilterInvalid, reason)
    }

    /// Error 60, for input that is not an id. Long input is truncated in the message.
    pub(crate) fn invalid_id(text: &str) -> Self {
        let echo: String = text.chars().take(ECHO_CHARS).collect();
        // Sawtooth's message only asks for 128 hex characters, so it does not explain why an upper-case id fails.
        let is_upper_case = text.len() == ID_CHARS && text.bytes().all(|byte| byte.is_ascii_hexdigit());
        let hint = if is_upper_case { "it has upper-case letters: " } else { "" };
        Self::with_reason(ErrorKind::InvalidResourceId, format!("{hint}{echo}"))
    }
}

impl fmt::Display for ApiError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (_, _, _, message) = self.kind.row();
        write!(f, "{message}{}", self.detail)
    }
}

impl std::error::Error for ApiError {}

impl From<ErrorKind> for ApiError {
    fn from(kind: ErrorKind) -> Self {
        Self::with_reason(kind, "")
    }
}

/// Clients receive only a generic error for a storage failure. The details are logged.
impl From<ReadError> for ApiError {
    fn from(error: ReadError) -> Self {
        match error {
            ReadError::NoState { oldest, .. } => Self::with_reason(ErrorKind::StateNotKept, oldest),
            ReadError::Pruned { height, base } => Self::with_reason(
                ErrorKind::HistoryNotKept,
                format_args!(
                    "the item is at height {height}, but this node stores only the blocks above height \
                     {base}"
                ),
            ),
            error => {
                crate::rationed!(error, %error, "cannot read committed data");
                ErrorKind::UnknownValidatorError.into()
            }
        }
    }
}

/// Sawtooth's response to an unknown path.
pub(crate) async fn not_found() -> (StatusCode, &'static str) {
    (StatusCode::NOT_FOUND, "404: Not Found")
}

/// Sawtooth's response to a method that a route does not support.
pub(crate) async fn not_allowed() -> (StatusCode, &'static str) {
    (StatusCode::METHOD_NOT_ALLOWED, "405: Method Not Allowed")
}

/// The response that is sent when a handler panics. The panic itself is logged.
#[allow(clippy::needless_pass_by_value, reason = "CatchPanicLayer requires this signature")]
pub(crate) fn of_panic(_panic: Box<dyn Any + Send>) -> Response {
    ApiError::from(ErrorKind::UnknownValidatorError).into_response()
}

impl IntoResponse for ApiError {
    fn into_response(self) -> Response {
        let (code, status, title, _) = self.kind.row();
        let message = self.to_string();
        let status = StatusCode::from_u16(status).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR);
        let Self { kind, cause, over_budget, .. } = self;
        let seconds = over_budget.as_ref().map_or(1, |refusal| refusal.retry_after());
        let retry = (kind == ErrorKind::BatchQueueFull).then(|| [(RETRY_AFTER, seconds.to_string())]);
        let answer =
            ErrorAnswer { error: ErrorDetail { cause, code, message, over_budget, title: title.to_owned() } };
        (retry, json::response(status, &answer)).into_response()
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use axum::response::IntoResponse as _;

    use super::{ApiError, ErrorKind};

    /// Run with `DGT_BLESS=1` to update `docs/reference/errors.md`. Review the diff before you commit it.
    #[test]
    fn the_error_page_matches_the_table() {
        let mut found = String::from(PAGE_HEAD);
        for kind in ErrorKind::ALL {
            let (code, status, title, message) = kind.row();
            let message = if message.is_empty() { "(the reason)" } else { message };
            found += &format!("| {code} | {status} | {title} | {} |\n", message.trim_end());
        }
        let page = concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/reference/errors.md");
        if std::env::var_os("DGT_BLESS").is_some() {
            std::fs::write(page, &found).unwrap();
        }
        let agreed = std::fs::read_to_string(page).unwrap_or_default();
        assert!(
            found == agreed,
            "the errors have changed: run with DGT_BLESS=1 to update docs/reference/errors.md"
        );
    }

    const PAGE_HEAD: &str = "\
# Errors of the REST interface

An error is an HTTP status and `{\"error\": {\"code\", \"title\", \"message\"}}`. The codes below 100, with their titles and messages, are those of
Hyperledger Sawtooth; the codes from 100 on are our own. If a message ends with a colon, the invalid value, the limit or the reason follows.
The message of code 15 is only the reason. An unknown route returns 404 with the text `404: Not Found`, and a wrong method 405 with the text
`405: Method Not Allowed`. For an attempt to write JSON, these texts and error 42 go on to name the [gateway](gateway-api.md). Some errors also have a [`cause`](outcomes.md#refusals).

| code | HTTP | title | message |
|---|---|---|---|
";

    #[test]
    fn codes_are_unique_and_keep_their_status() {
        let expected = [
            (10, 500),
            (15, 503),
            (21, 500),
            (30, 400),
            (31, 429),
            (34, 400),
            (35, 400),
            (42, 400),
            (43, 400),
            (46, 400),
            (50, 404),
            (53, 400),
            (54, 400),
            (57, 400),
            (60, 400),
            (62, 400),
            (66, 400),
            (70, 404),
            (71, 404),
            (72, 404),
            (75, 404),
            (80, 404),
            (81, 400),
            (82, 400),
            (83, 400),
            (100, 413),
            (101, 400),
            (102, 400),
            (103, 400),
            (104, 408),
            (105, 503),
            (106, 404),
            (107, 400),
            (108, 503),
            (109, 503),
            (110, 400),
            (111, 403),
            (112, 400),
            (113, 404),
            (114, 500),
            (115, 400),
            (116, 400),
            (117, 400),
            (118, 404),
            (119, 400),
            (120, 404),
            (121, 404),
            (122, 400),
            (123, 400),
            (124, 400),
            (125, 422),
            (126, 503),
            (127, 404),
            (128, 401),
            (129, 403),
            (130, 400),
            (131, 409),
            (132, 500),
            (133, 400),
            (134, 422),
            (135, 503),
            (136, 401),
            (137, 503),
            (138, 410),
            (139, 503),
            (140, 410),
            (141, 404),
            (142, 400),
            (143, 403),
            (144, 503),
            (145, 400),
            (146, 409),
            (147, 503),
            (148, 400),
            (149, 409),
            (150, 409),
            (151, 400),
            (152, 503),
            (153, 503),
            (154, 409),
            (155, 400),
            (156, 400),
            (157, 400),
            (158, 404),
            (159, 400),
            (160, 400),
            (161, 409),
            (162, 404),
            (163, 400),
            (164, 400),
            (165, 400),
            (166, 400),
            (167, 400),
            (168, 400),
            (169, 400),
            (170, 400),
            (171, 400),
        ];
        let rows: Vec<_> = ErrorKind::ALL.iter().map(|kind| kind.row()).collect();
        assert!(rows.iter().map(|row| (row.0, row.1)).eq(expected));
        assert_eq!(rows.iter().map(|row| row.0).collect::<BTreeSet<_>>().len(), rows.len());
    }

    #[tokio::test]
    async fn the_body_has_code_message_and_title() {
        let response = ApiError::invalid_id("foo").into_response();
        assert_eq!(response.status(), 400);
        assert_eq!(response.headers()["content-type"], "application/json; charset=utf-8");
        let body = axum::body::to_bytes(response.into_body(), 10_000).await.unwrap();
        let expected = concat!(
            "{\n  \"error\": {\n    \"code\": 60,\n    \"message\": \"Blockchain items are identified by 128 ",
            "character hex-strings. A submitted block, batch, or transaction id was invalid: foo\",\n    ",
            "\"title\": \"Invalid Resource Id\"\n  }\n}"
        );
        assert_eq!(body, expected);
    }

    #[test]
    fn long_texts_from_clients_are_shortened() {
        assert_eq!(ApiError::invalid_id(&"é".repeat(5_000)).detail, "é".repeat(256));
    }
}
