//! `GET /me`: what the token stands for. It needs no node.

use std::collections::BTreeMap;
use std::sync::Arc;

use api::gateway::json_response;
use axum::Extension;
use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::json;

use super::shared::{Shared, check_parameters};
use crate::directory::ListedCaller;
use crate::error::GatewayError;

/// The signer, the account and the rights of a token.
#[derive(Serialize, JsonSchema)]
pub(super) struct Identity {
    /// The account of the caller's orders.
    account: String,
    /// The containers that it may write, each with the owner that the container must have.
    containers: BTreeMap<String, String>,
    /// The contracts that it may call.
    contracts: Vec<String>,
    /// The public key that signs.
    key: String,
    /// The id of the member for which the key acts.
    member: Option<String>,
    name: String,
    /// The only network for which the gateway signs.
    network_id: String,
    /// The verbs of the orders that it may give.
    orders: Vec<String>,
    role: Option<String>,
    /// The key that families and contracts see. It owns the caller's idempotency keys.
    signer: String,
}

pub(super) async fn describe(
    State(shared): State<Arc<Shared>>,
    Extension(listed): Extension<Arc<ListedCaller>>,
    request: Request,
) -> Result<Response, GatewayError> {
    check_parameters(&request, &[])?;
    let (caller, rights) = (&listed.caller, &listed.caller.rights);
    let data = Identity {
        account: caller.wallet.account().to_string(),
        containers: rights
            .containers
            .iter()
            .map(|(name, owner)| (name.to_string(), owner.to_string()))
            .collect(),
        contracts: rights.contracts.iter().cloned().collect(),
        key: caller.key.to_string(),
        member: caller.member.map(|member| member.to_string()),
        name: caller.name.to_string(),
        network_id: shared.anchor.network_id().to_string(),
        orders: rights.orders.iter().cloned().collect(),
        role: caller.role.clone(),
        signer: caller.signer.id().to_string(),
    };
    Ok(json_response(StatusCode::OK, &json!({"data": data})))
}
