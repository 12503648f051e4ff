//! Access control for the admin routes.

use std::net::IpAddr;

use axum::extract::{Request, State};
use axum::http::header::{AUTHORIZATION, HOST, ORIGIN, WWW_AUTHENTICATE};
use axum::http::uri::Authority;
use axum::middleware::Next;
use axum::response::IntoResponse as _;
use dgt_api_types::{OperatorAccount, OperatorRole};

use super::context::AdminContext;
use super::services::{AdminError, AdminServices, Authentication};
use crate::http::audit::AuditNote;
use crate::http::error::{ApiError, ApiResult, ErrorKind};
use crate::http::tls::{is_confidential, is_from_loopback};

pub(super) const LOGIN_NEEDS_TOKEN: &str =
    "with api.login, fetching a backup needs an operator's token; see `dgt operator add`";

/// Passes a request on only if its sender has the required role.
pub(super) async fn require(
    State((admin, required)): State<(AdminContext, OperatorRole)>,
    mut request: Request,
    next: Next,
) -> ApiResult {
    let (token, has_login) = (bearer_token(&request), admin.services.has_login);
    let decision = match admin.call(move |services| authenticate(&services, token.as_deref())).await? {
        Authentication::NotRequired => check_anonymous(&request, has_login)
            .inspect(|()| AuditNote::of(request.extensions()).needs_token(false)),
        Authentication::Accepted(account) => {
            AuditNote::of(request.extensions()).operator(account.name.as_str());
            request.extensions_mut().insert(account.clone());
            check_operator(&request, &account, required)
        }
        Authentication::Rejected => {
            return Ok(
                ([(WWW_AUTHENTICATE, "Bearer")], ApiError::from(ErrorKind::TokenRequired)).into_response()
            );
        }
    };
    decision.map_err(|reason| ApiError::with_reason(ErrorKind::AccessDenied, reason))?;
    Ok(next.run(request).await)
}

fn bearer_token(request: &Request) -> Option<String> {
    let (scheme, token) = request.headers().get(AUTHORIZATION)?.to_str().ok()?.split_once(' ')?;
    scheme.eq_ignore_ascii_case("Bearer").then(|| token.trim().to_owned())
}

/// Checks a token. If the check itself fails, the cause is logged but not returned, because the client is not
/// authenticated yet.
fn authenticate(services: &AdminServices, token: Option<&str>) -> Result<Authentication, AdminError> {
    services.operators.authenticate(token).map_err(|error| {
        crate::rationed!(error, %error, "cannot read the list of operators");
        AdminError::Failed("the node cannot read its list of operators; see its log for the cause".to_owned())
    })
}

fn check_operator(
    request: &Request,
    account: &OperatorAccount,
    required: OperatorRole,
) -> Result<(), String> {
    let OperatorAccount { name, role } = account;
    if !is_confidential(request) {
        return Err("other machines must use TLS; set admin.tls_certificate and admin.tls_key".to_owned());
    }
    match *role >= required {
        true => Ok(()),
        false => Err(format!("the route requires the role {required}, but {name} has the role {role}")),
    }
}

/// Checks a request to a node that has no operators. Such a node trusts local programs, but not web pages, even if the
/// browser is local.
fn check_anonymous(request: &Request, has_login: bool) -> Result<(), String> {
    let reason = match request.uri().path() {
        // Browsers send this header with every method except GET and HEAD, and pages cannot remove it.
        _ if request.headers().contains_key(ORIGIN) => "web pages may not use the admin port",
        // If anonymous requests could add an operator, any user of the machine could lock out the node's owner.
        "/operators" if !request.method().is_safe() => {
            "add the first operator with `dgt operator add --home`"
        }
        // Any user of the machine could read the ledger this way, past the login.
        path if has_login && path.strip_prefix("/backups/").is_some_and(|rest| rest.contains('/')) => {
            LOGIN_NEEDS_TOKEN
        }
        _ if is_from_loopback(request) && has_literal_host(request) => return Ok(()),
        _ => "a node without operators accepts this request only via localhost; see `dgt operator add`",
    };
    Err(reason.to_owned())
}

/// Whether `Host` is an IP address or `localhost`. Any other name could be used for DNS rebinding: a website makes its
/// own domain resolve to this machine, so that its pages can read the responses.
fn has_literal_host(request: &Request) -> bool {
    let authority = request.headers().get(HOST).and_then(|host| Authority::try_from(host.as_bytes()).ok());
    authority.as_ref().map(Authority::host).is_some_and(|host| {
        host.eq_ignore_ascii_case("localhost") || host.trim_matches(['[', ']']).parse::<IpAddr>().is_ok()
    })
}

#[cfg(test)]
mod tests {
    use std::net::SocketAddr;

    use axum::body::Body;
    use axum::extract::ConnectInfo;

    use super::*;
    use crate::http::tls::OverTls;

    fn request(client: &str, path: &str) -> Request {
        let client = ConnectInfo(SocketAddr::new(client.parse().unwrap(), 1));
        Request::get(path).header(HOST, "[::1]:8115").extension(client).body(Body::empty()).unwrap()
    }

    #[test]
    fn without_operators_other_machines_reach_nothing() {
        for local in ["127.0.0.1", "::1", "::ffff:127.0.0.1"] {
            assert_eq!(check_anonymous(&request(local, "/backups"), false), Ok(()));
        }
        for path in ["/backups", "/log"] {
            assert!(check_anonymous(&request("192.0.2.1", path), false).unwrap_err().contains("localhost"));
        }
    }

    #[test]
    fn operators_on_other_machines_need_tls() {
        let account = OperatorAccount { name: "root".parse().unwrap(), role: OperatorRole::Admin };
        let mut request = request("192.0.2.1", "/log");
        assert!(check_operator(&request, &account, OperatorRole::View).unwrap_err().contains("TLS"));
        request.extensions_mut().insert(OverTls);
        assert_eq!(check_operator(&request, &account, OperatorRole::View), Ok(()));
    }
}
