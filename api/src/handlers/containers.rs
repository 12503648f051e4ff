//! `/containers`: definitions, rows, and proofs of rows.

pub(crate) mod changes;
pub(crate) mod column_type;
pub(crate) mod history;
pub(super) mod limit;
mod object;
mod page;
mod position;
mod range;
pub(super) mod records;
mod usage;

use std::sync::Arc;
use std::time::{Duration, Instant};

use axum::extract::State;
use axum::response::Response;
use dgt_api_types::{Base64, Row, RowProof, RowStatus};
use txfamilies::container::{
    BodyStatus, Definition, RowClaim, Value, parse_lower_bound, parse_upper_bound, row_claim,
};

use crate::handlers::proofs::{final_block, proven_value};
use crate::http::call::Call;
use crate::http::envelope;
use crate::http::error::{ApiError, ApiResult, ErrorKind};
use crate::http::paging::Page;
use crate::http::private::{asks_for_private, check_complete};
use crate::http::query::SortOrder;
use crate::node::private::PrivateError;
use crate::reading::access::PrivateAccess;
use crate::reading::committed::StateAtHeight;
use crate::reading::private::{BodyReader, Reading};
use crate::reading::shared::{ApiContext, Pin};
use object::with_object;
use range::{Progress, RowRange};

/// How long a request works on the index of its rows before it answers with an empty page. Clients take a
/// connection for dead after 10 s of silence.
const SORTING: Duration = Duration::from_secs(3);
/// A page's size is counted without objects. They repeat the values, and add the columns' names to each row.
const GROWTH_BY_OBJECTS: usize = 4;

/// `GET /containers`.
pub(crate) async fn list(State(shared): State<Arc<ApiContext>>, call: Call) -> ApiResult {
    shared
        .heavy(move |shared| {
            let request = call.query.page(&shared.limits)?;
            let (pin, state) = shared.state_at(call.query.head()?)?;
            let lookup = || usage::lookup(shared, pin.height, request.start().is_none());
            let usage = call.query.asks_for("usage").then(lookup).transpose()?;
            let page = records::list(state, &call.scope.public, &request, usage.as_ref())?;
            page.respond(&call, &request, pin.id, Ok)
        })
        .await
}

/// `GET /containers/{name}`.
pub(crate) async fn fetch(State(shared): State<Arc<ApiContext>>, call: Call) -> ApiResult {
    shared
        .heavy(move |shared| {
            let (pin, state) = shared.state_at(call.query.head()?)?;
            let definition = records::existing(state, call.last_segment())?;
            limit::check(&call.scope, &definition)?;
            Ok(envelope::pinned(records::shape(&definition), &call, pin.id))
        })
        .await
}

/// `GET /containers/{name}/rows`.
pub(crate) async fn rows(State(shared): State<Arc<ApiContext>>, call: Call) -> ApiResult {
    let deadline = Instant::now() + SORTING;
    // Each attempt adds a portion to the index, and then gives its slot to the other requests.
    loop {
        let call = call.clone();
        match Reading::run(&shared, move |shared, reading| read_rows(shared, &call, reading)).await? {
            Progress::Sorting(_) if Instant::now() < deadline => {}
            Progress::Sorting(response) | Progress::Done(response) => return Ok(response),
        }
    }
}

fn read_rows(shared: &ApiContext, call: &Call, reading: &Reading) -> ApiResult<Progress<Response>> {
    let mut request = call.query.page(&shared.limits)?;
    let wants_objects = call.query.asks_for("objects");
    if wants_objects {
        request.bytes /= GROWTH_BY_OBJECTS;
    }
    let (pin, state) = reading.state_at(shared, call.query.head()?)?;
    let name: String = call.id_before_last()?;
    limit::check_name(&call.scope, state, &name)?;
    let linked = call.percent_encoded();
    let reverse = call.query.order("default")? == SortOrder::Reversed;
    let [key, from, to] = ["key", "from", "to"].map(|name| call.query.get(name));
    if key.is_some() && from.or(to).is_some() {
        return Err(invalid_key("'key' cannot be combined with 'from' or 'to'"));
    }
    // The holders are those of the newest block, whichever block the request is pinned to.
    let bodies = || {
        let access = PrivateAccess::of(&shared.api, call)?;
        reading.bodies(access, &records::existing(shared.state_at(None)?.1, &name)?, state)
    };
    let access = asks_for_private(&call.query).then(bodies).transpose()?;
    if call.query.asks_for("proof") {
        let key = key.ok_or_else(|| invalid_key("'proof' requires 'key'"))?;
        let proof = prove(shared, &linked, (state, access), pin, name, key)?;
        check_complete(
            &call.query,
            u64::from(proof.body.is_some() && proof.values.as_deref().is_some_and(is_unreadable)),
        )?;
        return Ok(Progress::Done(envelope::pinned(proof, &linked, pin.id)));
    }
    let definition = &records::existing(state, &name)?;
    let block_time_ms = state.block_time_ms()?;
    let page = match key {
        Some(key) => {
            let row = records::row(state, (definition, access), key, block_time_ms)?;
            Progress::Done(Page::of(row.into_iter().collect(), None, &request))
        }
        None => {
            let schema = &definition.schema;
            let first_of_key = &schema.columns()[schema.key()[0]];
            let from = from.map(|text| parse_lower_bound(first_of_key, text)).transpose()?;
            let to = to.map(|text| parse_upper_bound(first_of_key, text)).transpose()?;
            let order = &shared.key_order;
            RowRange { state, order, definition, access, block_time_ms, from, to, reverse }.page(&request)?
        }
    };
    let respond = |page: Page<Row>| {
        let is_private = access.is_some() && definition.options.private.is_some();
        let unreadable = page.items().iter().filter(|row| is_private && is_unreadable(&row.values));
        check_complete(&call.query, unreadable.count() as u64)?;
        let shape = |row| Ok(if wants_objects { with_object(definition, row) } else { row });
        page.respond(&linked, &request, pin.id, shape)
    };
    match page {
        Progress::Sorting(page) => respond(page).map(Progress::Sorting),
        Progress::Done(page) => respond(page).map(Progress::Done),
    }
}

fn is_unreadable(values: &[serde_json::Value]) -> bool {
    values.last().is_some_and(|status| status != BodyStatus::Ok.name())
}

/// The result of looking up a key, with a proof of each state value that the result depends on.
fn prove(
    shared: &ApiContext,
    call: &Call,
    (state, access): (StateAtHeight<'_>, Option<BodyReader<'_>>),
    pin: Pin,
    container: String,
    key: &str,
) -> ApiResult<RowProof> {
    let mut addresses = Vec::new();
    let mut body = None;
    let read = |address| {
        addresses.push(address);
        records::read(state, address)
    };
    let find_body = |definition: &Definition, address, row: &[Value]| -> ApiResult<_> {
        let Some(access) = access else { return Ok(None) };
        let lacking =
            || PrivateError::Unavailable("this node does not have the private values of that row".to_owned());
        body = Some(access.body(definition, address, row)?.ok_or_else(lacking)?);
        Ok(body.clone())
    };
    let RowClaim { columns, status, values } =
        row_claim(&container, key, state.block_time_ms()?, read, find_body)?;
    Ok(RowProof {
        state: addresses.into_iter().map(|it| proven_value(shared, it, pin)).collect::<ApiResult<_>>()?,
        block: final_block(shared, call, pin.height)?,
        body: body.map(Base64),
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
