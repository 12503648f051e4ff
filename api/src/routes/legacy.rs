//! `/legacy`: the base URL for DGT's `dec` client. That client expects `/gates` to return an object, while other
//! clients expect a list. Their requests are indistinguishable, so `dec` needs its own base URL.

use std::collections::BTreeMap;
use std::sync::Arc;

use axum::extract::State;
use serde::Serialize;

use super::network::{CommitteeState, GateShape};
use crate::call::Call;
use crate::envelope::Envelope;
use crate::error::ApiResult;
use crate::shared::ApiContext;

#[derive(Serialize)]
struct LegacyGateShape<'a> {
    addr: String,
    /// The same fields as in `/gates`. `None` for a replica.
    #[serde(flatten)]
    gate: Option<GateShape<'a>>,
    /// Marks the responding node. Omitted if false, because the client only checks whether the key is present.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    this: bool,
}

/// `GET /legacy/gates`: the delegates and this node, keyed by name.
pub(crate) async fn gates(State(shared): State<Arc<ApiContext>>, call: Call) -> ApiResult {
    let seat = shared.api.status.status().seat;
    let epoch = shared.api.description.epochs.current();
    let view = CommitteeState::of(&shared);
    let mut gates = BTreeMap::new();
    for (id, validator) in epoch.topology.validators() {
        let this = seat.place == Some(id);
        if this || validator.delegate {
            let gate = GateShape::of(&epoch.topology, id, validator, &view);
            let addr = shared.api.coin.account_of(&validator.vote_key);
            let name = format!("{}.{}", gate.cluster, validator.name);
            gates.insert(name, LegacyGateShape { addr, gate: Some(gate), this });
        }
    }
    // A replica has no account and is not listed above. The client fails unless the responding node is listed, so add a
    // placeholder.
    if !gates.values().any(|gate| gate.this) {
        gates.insert("replica".to_owned(), LegacyGateShape { addr: String::new(), gate: None, this: true });
    }
    Ok(Envelope::data(gates).link(call.link_to("/legacy/gates", &[])).ok())
}
