//! `/network`: the network file, the epochs and rollbacks since genesis, and the validators' addresses. A light client
//! or a new node bootstraps from this route. Everything except the addresses can be verified against the network id.

use std::collections::BTreeMap;
use std::sync::Arc;

use axum::extract::State;
use dgt_api_types::{History, Rollback, U64};
use ledger_types::{Topology, setting};

use crate::http::call::Call;
use crate::http::envelope;
use crate::http::error::ApiResult;
use crate::reading::epochs;
use crate::reading::shared::ApiContext;

/// `GET /network?from_epoch=`.
pub(crate) async fn network(State(shared): State<Arc<ApiContext>>, call: Call) -> ApiResult {
    let from_epoch = call.query.first_epoch()?;
    shared
        .heavy(move |shared| {
            let description = &shared.api.description;
            let first = description.epochs.get(0)?;
            let current = description.epochs.current();
            let rollbacks = description.lineage.rollbacks().iter().map(|(rollback, id)| Rollback {
                block_id: rollback.block,
                height: U64(rollback.height),
                network_id: *id,
            });
            let shape = History {
                addresses: addresses(shared, &current.topology)?,
                cfg_hash: first.topology.cfg_hash(),
                epoch: U64(current.number),
                epochs: epochs::list(shared, from_epoch..=current.number)?,
                first_network_id: description.lineage.first(),
                network_file: description.network_file.clone(),
                network_id: description.lineage.current(),
                rollbacks: rollbacks.collect(),
                topology: first.topology.clone(),
            };
            Ok(envelope::answer(shape, &call))
        })
        .await
}

/// Maps each validator's name to its `HOST:PORT`. Prefers the address recorded on the ledger, and falls back to the
/// address that this node uses for that validator. Validators without a known address are omitted.
fn addresses(shared: &ApiContext, committee: &Topology) -> ApiResult<BTreeMap<String, String>> {
    let api = &shared.api;
    let stored = api.reader.state(&setting::address(setting::TOPOLOGY), api.reader.head().height)?;
    let json = stored.and_then(|value| setting::value_of(setting::TOPOLOGY_ADDRESSES, &value));
    let mut declared: BTreeMap<String, String> =
        json.and_then(|json| serde_json::from_str(&json).ok()).unwrap_or_default();
    let status = api.status.status();
    let own = status.seat.place.map(|place| (place, &api.description.endpoint));
    let endpoints: BTreeMap<_, _> =
        status.links.iter().map(|link| (link.validator, &link.endpoint)).chain(own).collect();
    let known = committee.validators().filter_map(|(place, validator)| {
        let in_use = || Some(endpoints.get(&place)?.split_once("://")?.1.to_owned());
        let address = declared.remove(&validator.name).or_else(in_use).filter(|it| !it.is_empty())?;
        Some((validator.name.clone(), address))
    });
    Ok(known.collect())
}
