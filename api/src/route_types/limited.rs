//! Whether and how a token that is limited to containers may use a route.
//!
//! A row of the table opens its route with [`Route::for_limited`](super::Route::for_limited). The login refuses
//! everything else: other routes, paths without a route, and parameters that the row does not open by name.

use axum::extract::Request;
use dgt_api_types::Position;
use ledger_types::Address;

use crate::grants::{ContainerNames, ReadScope};
use crate::http::query::Query;

/// Clients add these to any request. They only decide how recent the response must be.
pub(crate) const COMMON_PARAMETERS: [&str; 5] = ["after", "fresh", "nonce", "seen", "stale"];
/// Replaces the cause of the node's trouble, which can describe other clients' work and quote a processor.
pub(crate) const HIDDEN_CAUSE: &str = "the cause is not shown to a token that is limited to containers";

/// Whether the login has admitted the request with a token that cannot read the whole ledger.
pub(crate) fn is_limited(request: &Request) -> bool {
    request.extensions().get::<ReadScope>().is_some_and(|scope| scope.public.containers().is_some())
}

/// The terms on which a route is open to limited tokens.
#[derive(Clone, Copy)]
pub(crate) struct LimitedUse {
    pub(crate) rule: LimitRule,
    /// The query parameters that such a token may send.
    pub(crate) parameters: &'static [&'static str],
}

/// Why a route keeps a token's limit.
#[derive(Clone, Copy)]
pub(crate) enum LimitRule {
    /// The response contains nothing from the state or from a transaction.
    NoLedgerData,
    /// The response is about the container `{name}` in the path, which the login checks.
    NamedContainer,
    /// The response is about the `{address}` in the path, which the login checks.
    ContainerAddress,
    /// The handler keeps to `Call::scope`. The text describes the result.
    Narrowed(&'static str),
}

/// What a limited token was refused. The reasons reveal nothing about the ledger, not even whether a name exists.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum OutsideLimit {
    #[error("cannot use this route or page")]
    Route,
    #[error("cannot use the parameter {0:?}")]
    Parameter(String),
    #[error("cannot read any other container")]
    Container,
    #[error("cannot read any other address")]
    Address,
}

impl LimitedUse {
    /// Checks a request for `path`, which has matched the route `pattern`.
    pub(crate) fn check(
        self,
        limit: &ContainerNames,
        (pattern, path): (&str, &str),
        query: &Query,
    ) -> Result<(), OutsideLimit> {
        if let Some((name, _)) = query.iter().find(|(name, _)| !self.opens(name)) {
            return Err(OutsideLimit::Parameter(name.chars().take(64).collect()));
        }
        // Like the handlers, this does not percent-decode the segment. So both see the same name.
        let segment = |placeholder: &str| {
            pattern
                .split('/')
                .zip(path.split('/'))
                .find_map(|(part, text)| (part == placeholder).then_some(text))
        };
        match self.rule {
            LimitRule::NoLedgerData | LimitRule::Narrowed(_) => Ok(()),
            LimitRule::NamedContainer => {
                segment("{name}").filter(|name| limit.contains(name)).map(drop).ok_or(OutsideLimit::Container)
            }
            LimitRule::ContainerAddress => {
                let address = segment("{address}").and_then(|text| text.parse::<Address>().ok());
                address.filter(|address| limit.covers(address)).map(drop).ok_or(OutsideLimit::Address)
            }
        }
    }

    pub(crate) fn opens(self, parameter: &str) -> bool {
        // `at` is another name for `head`.
        let name = if parameter == "at" { "head" } else { parameter };
        self.parameters.contains(&name)
            || COMMON_PARAMETERS.contains(&name)
            || name == Position::NETWORK_HEADER
    }
}

impl LimitRule {
    pub(crate) fn describe(self) -> &'static str {
        match self {
            Self::NoLedgerData => "The response is the same as for other tokens.",
            Self::NamedContainer => "Only for the token's containers.",
            Self::ContainerAddress => "Only for the addresses of the token's containers.",
            Self::Narrowed(description) => description,
        }
    }
}
