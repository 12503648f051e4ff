//! Access control for the admin routes.

use std::net::{IpAddr, SocketAddr};

use axum::extract::{ConnectInfo, Request, State};
use axum::http::header::{AUTHORIZATION, WWW_AUTHENTICATE};
use axum::middleware::Next;
use axum::response::IntoResponse as _;
use dgt_api_types::OperatorRole;
use ledger_types::hash::sha256;

use super::context::AdminContext;
use super::services::{AdminError, AdminServices};
use crate::http::audit::AuditNote;
use crate::http::error::{ApiError, ApiResult, ErrorKind};
use crate::http::tls::{is_confidential, is_from_loopback};

/// The node's own operator. The name of a listed operator cannot contain parentheses.
const OWN_NAME: &str = "(own)";

/// The owner of a request's token.
struct Operator {
    name: String,
    role: OperatorRole,
}

/// Passes a request on only if its sender has the required role.
pub(super) async fn require(
    State((admin, required)): State<(AdminContext, OperatorRole)>,
    request: Request,
    next: Next,
) -> ApiResult {
    let (token, is_local) = (bearer_token(&request), is_from_this_machine(&request, admin.services.address));
    let operator = match token {
        Some(token) => admin.call(move |services| authenticate(&services, &token, is_local)).await?,
        None => None,
    };
    let Some(operator) = operator else {
        return Ok(([(WWW_AUTHENTICATE, "Bearer")], ApiError::from(ErrorKind::TokenRequired)).into_response());
    };
    AuditNote::of(request.extensions()).operator(&operator.name);
    check_operator(&request, &operator, required)
        .map_err(|reason| ApiError::with_reason(ErrorKind::AccessDenied, reason))?;
    Ok(next.run(request).await)
}

fn bearer_token(request: &Request) -> Option<String> {
    let (scheme, token) = request.headers().get(AUTHORIZATION)?.to_str().ok()?.split_once(' ')?;
    scheme.eq_ignore_ascii_case("Bearer").then(|| token.trim().to_owned())
}

/// A local connection to another address than loopback has that address as its source.
fn is_from_this_machine(request: &Request, listener: IpAddr) -> bool {
    let client = request.extensions().get::<ConnectInfo<SocketAddr>>();
    is_from_loopback(request) || client.is_some_and(|client| client.ip() == listener)
}

/// Checks a token. If the check itself fails, the cause is logged but not returned, because the client is not
/// authenticated yet.
fn authenticate(
    services: &AdminServices,
    token: &str,
    is_local: bool,
) -> Result<Option<Operator>, AdminError> {
    // Compare hashes, so that the time of the comparison reveals nothing about the token.
    if is_local
        && let Some(own) = services.own_token.upgrade()
        && sha256(&[own.as_bytes()]) == sha256(&[token.as_bytes()])
    {
        return Ok(Some(Operator { name: OWN_NAME.to_owned(), role: OperatorRole::Admin }));
    }
    let account = services.operators.authenticate(token).map_err(|error| {
        crate::rationed!(error, %error, "cannot read the list of operators");
        AdminError::Failed("the node cannot read its list of operators; see its log for the cause".to_owned())
    })?;
    Ok(account.map(|account| Operator { name: account.name.to_string(), role: account.role }))
}

fn check_operator(request: &Request, operator: &Operator, required: OperatorRole) -> Result<(), String> {
    let Operator { name, role } = operator;
    if !is_confidential(request) {
        return Err("other machines must use TLS; set admin.tls_certificate and admin.tls_key".to_owned());
    }
    match *role >= required {
        true => Ok(()),
        false => Err(format!("the route requires the role {required}, but {name} has the role {role}")),
    }
}

#[cfg(test)]
mod tests {
    use axum::body::Body;

    use super::*;
    use crate::http::tls::OverTls;

    fn request(client: &str) -> Request {
        let client = ConnectInfo(SocketAddr::new(client.parse().unwrap(), 1));
        Request::get("/log").extension(client).body(Body::empty()).unwrap()
    }

    #[test]
    fn only_loopback_and_the_listeners_address_count_as_this_machine() {
        let is_local =
            |client: &str, listener: &str| is_from_this_machine(&request(client), listener.parse().unwrap());
        for loopback in ["127.0.0.1", "::1", "::ffff:127.0.0.1"] {
            assert!(is_local(loopback, "::"), "{loopback}");
        }
        assert!(is_local("192.0.2.1", "192.0.2.1"));
        assert!(!is_local("192.0.2.2", "192.0.2.1"));
        assert!(!is_local("192.0.2.2", "0.0.0.0"));
    }

    #[test]
    fn operators_on_other_machines_need_tls() {
        let operator = Operator { name: "root".to_owned(), role: OperatorRole::Admin };
        let mut request = request("192.0.2.1");
        assert!(check_operator(&request, &operator, OperatorRole::View).unwrap_err().contains("TLS"));
        request.extensions_mut().insert(OverTls);
        assert_eq!(check_operator(&request, &operator, OperatorRole::View), Ok(()));
    }
}
