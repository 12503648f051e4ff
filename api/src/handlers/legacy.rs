//! `/legacy`: the base URL for DGT's `dec` client. That client expects `/gates` to return an object, while other
//! clients expect a list. Their requests are indistinguishable, so `dec` needs its own base URL.

use std::collections::BTreeMap;
use std::sync::Arc;

use axum::extract::State;
use dgt_api_types::{Answer, Gate, LegacyGate};
use txfamilies::dec::AccountId;

use super::network::{CommitteeState, gate_shape};
use crate::http::call::Call;
use crate::http::envelope;
use crate::http::error::ApiResult;
use crate::reading::shared::ApiContext;

/// `GET /legacy/gates`: the delegates and this node, keyed by name.
pub(crate) async fn gates(State(shared): State<Arc<ApiContext>>, call: Call) -> ApiResult {
    let seat = shared.api.status.status().seat;
    let epoch = shared.api.description.epochs.current();
    let view = CommitteeState::of(&shared);
    let mut gates = BTreeMap::new();
    for (id, validator) in epoch.topology.validators() {
        let this = seat.place == Some(id);
        if this || validator.delegate {
            let Gate { cluster, gate } = gate_shape(&epoch.topology, id, validator, &view);
            let addr = AccountId::of_text(&validator.vote_key.to_string()).to_string();
            let name = format!("{cluster}.{}", validator.name);
            gates.insert(name, LegacyGate { addr, cluster: Some(cluster), gate: Some(gate), this });
        }
    }
    // A replica has no account and is not listed above. The client fails unless the responding node is listed, so add a
    // placeholder.
    if !gates.values().any(|gate| gate.this) {
        gates.insert(
            "replica".to_owned(),
            LegacyGate { addr: String::new(), cluster: None, gate: None, this: true },
        );
    }
    Ok(envelope::ok(&Answer { data: gates, link: call.link_to("/legacy/gates", &[]) }))
}
