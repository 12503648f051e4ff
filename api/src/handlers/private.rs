//! `/private`: batches with the bodies of their rows, single bodies, and the holders' reports.

use std::sync::Arc;
use std::time::Duration;

use axum::extract::{Request, State};
use bytes::Bytes;
use dgt_api_types::{BODIES_FIELD, Base64, Copies, HolderReports, NamedRows, chain_time_ms};
use ledger::permissions::{Acting, HeadPermissions};
use ledger_types::{Address, Batch, PublicKey, Transaction};
use txfamilies::container::limits::ROWS_PER_TRANSACTION;
use txfamilies::container::{
    Definition, FAMILY, Identifier, Payload, Row, RowError, StoredRow, VERSION, Verb, find_definition,
};

use super::batches::{accepted, decode_permitted, foresee, hand_over};
use super::containers::records;
use super::json_writes::wrong_content_type;
use crate::body::{self, has_content_type};
use crate::http::audit::AuditNote;
use crate::http::call::Call;
use crate::http::envelope;
use crate::http::error::{ApiError, ApiResult, ErrorKind};
use crate::http::wire::submessages;
use crate::node::private::{Draft, RowVersion};
use crate::reading::access::{PrivateAccess, invalid};
use crate::reading::committed::StateAtHeight;
use crate::reading::private::Reading;
use crate::reading::scan::damaged;
use crate::reading::shared::ApiContext;

/// How far `Until` may be ahead. A body whose row is never committed stays until then.
const AHEAD_MS: u64 = 3_600_000;
/// Enough for the most rows that a request may name.
const NAMES_BYTES: usize = 128 << 10;
/// It is short, so that a waiting request delays no shutdown, and meets no proxy's timeout.
const LONGEST_WAIT: Duration = Duration::from_secs(5);

/// `POST /private/batches`. The bodies are durable before any other node can see the batches.
pub(crate) async fn submit(State(shared): State<Arc<ApiContext>>, request: Request) -> ApiResult {
    let (parts, body) = request.into_parts();
    let (call, note) = (Call::of(&parts), AuditNote::of(&parts.extensions));
    PrivateAccess::of(&shared.api, &call)?;
    if !has_content_type(&parts.headers, "application/octet-stream") {
        return Err(wrong_content_type(&parts.headers));
    }
    let body = body::read(&shared, &parts.headers, body).await?;
    let (list, asking) = (body.bytes.clone(), call.clone());
    let store = move |shared: &ApiContext| {
        let status = shared.api.status.status();
        if let Some(reason) = status.not_ready() {
            return Err(ApiError::batches_refused(reason));
        }
        let batches = decode_permitted(shared, list.clone(), &note)?;
        foresee(shared, &batches)?;
        // Otherwise the check of the writer would trust a mere claim.
        for batch in &batches {
            batch.clone().verify().map_err(|error| ApiError::invalid_batches(&error.to_string()))?;
        }
        let access = PrivateAccess::of(&shared.api, &asking)?;
        let (_, state) = shared.state_at(None)?;
        let now_ms = chain_time_ms(status.time_ms, state.block_time_ms()?);
        access.store.accept(&drafts((access, &shared.permissions), state, now_ms, &batches, list)?)?;
        Ok(batches)
    };
    let batches = Arc::clone(&shared).heavy(store).await?;
    let ids = hand_over(&shared, batches, None).await?;
    drop(body);
    Ok(accepted(&shared, &call, ids).await)
}

/// Pairs the private rows that the batches put with the bodies in `list`, and checks both.
fn drafts(
    (access, permissions): (PrivateAccess<'_>, &HeadPermissions),
    state: StateAtHeight<'_>,
    now_ms: u64,
    batches: &[Batch],
    list: Bytes,
) -> ApiResult<Vec<Draft>> {
    let mut bodies = submessages(list, BODIES_FIELD);
    let mut drafts = Vec::new();
    let mut known: Option<(Identifier, Option<Definition>)> = None;
    for transaction in batches.iter().flat_map(|batch| &batch.transactions).filter(|it| is_of_container(it)) {
        let payload = Payload::decode(&transaction.payload).map_err(invalid)?;
        let Payload { name, verb: Verb::Put(rows), of, until_ms } = payload else { continue };
        if known.as_ref().is_none_or(|(last, _)| *last != name) {
            let found = find_definition(name.as_str(), |address| records::read(state, address))?;
            known = Some((name.clone(), found.filter(|it| it.options.private.is_some())));
        }
        let Some((_, Some(container))) = &known else { continue };
        access.check(container)?;
        let Acting { signer, user: behind } = permissions.acting(transaction, now_ms)?.map_err(invalid)?;
        let user = |key: &PublicKey| {
            permissions.standing(key, now_ms).map(|it| behind.clone().or_else(|| it?.into_user()))
        };
        if !container.admits(&signer, user)? {
            return Err(invalid(format_args!("{signer} is not a writer of {name}")));
        }
        if of != Some(container.id) {
            return Err(invalid(format_args!(
                "the transaction's field Of must be the id of the container {name}"
            )));
        }
        let until_ms = until_ms.filter(|until_ms| *until_ms <= now_ms.saturating_add(AHEAD_MS));
        let until_ms =
            until_ms.ok_or_else(|| invalid("the field Until must be set, and at most an hour ahead"))?;
        for row in rows {
            let number = drafts.len() + 1;
            let body = bodies.next().ok_or_else(|| invalid(format_args!("row {number} has no body")))?;
            let body = body.map_err(|_| ErrorKind::BadProtobufSubmitted)?;
            let row =
                checked(container, row, &body).map_err(|it| invalid(it.at(format_args!("row {number}"))))?;
            drafts.push(Draft { row, body, transaction: transaction.id, until_ms });
        }
    }
    match bodies.next() {
        None => Ok(drafts),
        Some(_) => Err(invalid("there are more bodies than rows of containers with private columns")),
    }
}

fn is_of_container(transaction: &Transaction) -> bool {
    transaction.header.family_name == FAMILY && transaction.header.family_version == VERSION
}

fn checked(container: &Definition, row: Row, body: &[u8]) -> Result<RowVersion, RowError> {
    let row = container.schema.check_row(row)?;
    let address = container.row_address(&container.schema.key_of(&row));
    let commitment = container.commitment_of(&address, body);
    if container.commitment_in(&row) != Some(commitment) {
        return Err("the body does not match the commitment".to_owned().into());
    }
    container.options.private.iter().try_for_each(|privacy| privacy.check_body(body).map(drop))?;
    Ok(RowVersion { address, commitment })
}

/// `POST /private/bodies`. The answer ends early if it would be larger than a page.
pub(crate) async fn bodies(State(shared): State<Arc<ApiContext>>, request: Request) -> ApiResult {
    let (call, container, rows) = named_rows(&shared, request).await?;
    let read = move |shared: &ApiContext, reading: &Reading| {
        let (_, state) = reading.state_at(shared, None)?;
        let access = reading.bodies(PrivateAccess::of(&shared.api, &call)?, &container, state)?;
        let time_ms = state.block_time_ms()?;
        let (mut bodies, mut bytes) = (Vec::new(), 0);
        for &address in &rows {
            let row = records::read(state, address)?.map(|value| StoredRow::decode(&value));
            let row = row.transpose().map_err(damaged)?.filter(|row| container.holds(row, time_ms));
            let body = row.map(|row| access.body(&container, address, &row.values)).transpose()?.flatten();
            bytes += body.as_ref().map_or(0, Bytes::len);
            if bytes > shared.limits.page_bytes && !bodies.is_empty() {
                break;
            }
            bodies.push(body.map(Base64));
        }
        Ok(envelope::data(bodies, None))
    };
    Reading::run(&shared, read).await
}

/// `POST /private/reports`.
pub(crate) async fn reports(State(shared): State<Arc<ApiContext>>, request: Request) -> ApiResult {
    let (call, container, rows) = named_rows(&shared, request).await?;
    let store = PrivateAccess::of(&shared.api, &call)?.store;
    let wanted = call.query.get("copies").map(str::parse::<usize>).transpose();
    let wanted = wanted.map_err(|_| invalid("'copies' must be a whole number"))?;
    let wait = call.query.wait(&shared.limits);
    if wanted.is_none() && wait.is_none() {
        let data = store.reports(container, rows, call.query.asks_for("dropped")).await?;
        return Ok(envelope::ok(&HolderReports { copies: None, data }));
    }
    let data =
        store.await_copies(container, rows, wanted, wait.unwrap_or_default().min(LONGEST_WAIT)).await?;
    Ok(envelope::ok(&HolderReports { copies: Some(Copies::of(&data, wanted)), data }))
}

/// `GET /private/usage`. It is private, because no other client may learn the size of private values.
pub(crate) async fn usage(State(shared): State<Arc<ApiContext>>, call: Call) -> ApiResult {
    let read = move |shared: &ApiContext| {
        Ok(envelope::data(PrivateAccess::of(&shared.api, &call)?.store.usage()?, None))
    };
    shared.heavy(read).await
}

/// Reads a request that names rows of a container, and checks that this node holds it.
async fn named_rows(
    shared: &Arc<ApiContext>,
    request: Request,
) -> ApiResult<(Call, Definition, Vec<Address>)> {
    let (parts, body) = request.into_parts();
    let call = Call::of(&parts);
    PrivateAccess::of(&shared.api, &call)?;
    let body = body::read_up_to(shared, &parts.headers, body, NAMES_BYTES).await?;
    let NamedRows { container, rows } = serde_json::from_slice(&body.bytes).map_err(invalid)?;
    AuditNote::of(&parts.extensions).detail(&container);
    let find = move |shared: &ApiContext| {
        let container = records::existing(shared.state_at(None)?.1, &container)?;
        PrivateAccess::of(&shared.api, &call)?.check(&container)?;
        let prefix = container.rows_prefix();
        if rows.len() > ROWS_PER_TRANSACTION || !rows.iter().all(|row| prefix.covers(row)) {
            return Err(invalid(format_args!(
                "the request may list at most {ROWS_PER_TRANSACTION} addresses, and each must be the address of a \
                 row in this container"
            )));
        }
        Ok((call, container, rows))
    };
    Arc::clone(shared).heavy(find).await
}
