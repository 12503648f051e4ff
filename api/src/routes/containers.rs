//! `/containers`: definitions, rows, and proofs of rows.

mod page;
mod range;
mod records;

use std::sync::Arc;

use axum::extract::State;
use dgt_api_types::{RowProof, RowStatus};
use txfamilies::container::{RowClaim, row_claim};

use crate::call::Call;
use crate::committed::StateAtHeight;
use crate::envelope;
use crate::error::{ApiError, ApiResult, ErrorKind};
use crate::query::{Query, SortOrder};
use crate::routes::proofs::{final_block, proven_value};
use crate::shared::{ApiContext, Pin};
use records::RowSelection;

/// `GET /containers`.
pub(crate) async fn list(State(shared): State<Arc<ApiContext>>, call: Call) -> ApiResult {
    shared
        .heavy(move |shared| {
            let request = call.query.page(&shared.limits)?;
            let (pin, state) = shared.state_at(call.query.head()?)?;
            records::list(state, &request)?.respond(&call, &request, pin.id, Ok)
        })
        .await
}

/// `GET /containers/{name}`.
pub(crate) async fn fetch(State(shared): State<Arc<ApiContext>>, call: Call) -> ApiResult {
    shared
        .heavy(move |shared| {
            let (pin, state) = shared.state_at(call.query.head()?)?;
            let definition = records::existing(state, call.last_segment())?;
            Ok(envelope::pinned(records::shape(&definition), &call, pin.id))
        })
        .await
}

/// `GET /containers/{name}/rows`.
pub(crate) async fn rows(State(shared): State<Arc<ApiContext>>, call: Call) -> ApiResult {
    shared.heavy(move |shared| read_rows(shared, &call)).await
}

fn read_rows(shared: &ApiContext, call: &Call) -> ApiResult {
    let request = call.query.page(&shared.limits)?;
    let (pin, state) = shared.state_at(call.query.head()?)?;
    let name: String = call.id_before_last()?;
    let linked = call.percent_encoded();
    match (selection(&call.query)?, call.query.asks_for("proof")) {
        (RowSelection::Key(key), true) => {
            Ok(envelope::pinned(prove(shared, &linked, state, pin, name, key)?, &linked, pin.id))
        }
        (RowSelection::Range { .. }, true) => Err(invalid_key("'proof' requires 'key'")),
        (selection, false) => {
            records::rows(state, &name, selection, &request)?.respond(&linked, &request, pin.id, Ok)
        }
    }
}

fn selection(query: &Query) -> ApiResult<RowSelection<'_>> {
    let reverse = query.order("default")? == SortOrder::Reversed;
    match (query.get("key"), query.get("from"), query.get("to")) {
        (None, from, to) => Ok(RowSelection::Range { from, to, reverse }),
        (Some(key), None, None) => Ok(RowSelection::Key(key)),
        _ => Err(invalid_key("'key' cannot be combined with 'from' or 'to'")),
    }
}

/// The result of looking up a key, with a proof of each state value that the result depends on.
fn prove(
    shared: &ApiContext,
    call: &Call,
    state: StateAtHeight<'_>,
    pin: Pin,
    container: String,
    key: &str,
) -> ApiResult<RowProof> {
    let mut addresses = Vec::new();
    let RowClaim { columns, status, values } =
        row_claim(&container, key, state.block_time_ms()?, |address| {
            addresses.push(address);
            records::read(state, address)
        })?;
    Ok(RowProof {
        state: addresses.into_iter().map(|it| proven_value(shared, it, pin)).collect::<ApiResult<_>>()?,
        block: final_block(shared, call, pin.height)?,
        columns,
        container,
        key: key.to_owned(),
        status: RowStatus::named(status).ok_or(ErrorKind::UnknownValidatorError)?,
        values,
    })
}

fn invalid_key(reason: &str) -> ApiError {
    ApiError::with_reason(ErrorKind::RowKeyInvalid, reason)
}
