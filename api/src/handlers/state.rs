//! `/state`: lists values by address prefix, and returns single values.

use std::sync::Arc;

use axum::extract::State;
use bytes::Bytes;
use dgt_api_types::{Base64, StateValue};
use ledger::reader::{ReadError, StateQuery};
use ledger_types::{Address, AddressPrefix};

use crate::handlers::containers::limit::check_address;
use crate::handlers::proofs;
use crate::http::call::Call;
use crate::http::envelope;
use crate::http::error::{ApiResult, ErrorKind};
use crate::http::paging::{Listed, Page};
use crate::http::query::{PageRequest, SortOrder, parse_prefix};
use crate::reading::committed::StateAtHeight;
use crate::reading::shared::{ApiContext, Pin};

/// How many values are read from the ledger at a time. Kept small, because a value may be as large as 1 MiB and a page
/// may end early.
pub(crate) const CHUNK: usize = 16;

type AddressedValue = (Address, Bytes);

/// `GET /state`.
pub(crate) async fn list(State(shared): State<Arc<ApiContext>>, call: Call) -> ApiResult {
    shared
        .heavy(move |shared| {
            let request = call.query.page(&shared.limits)?;
            let pin = shared.pin(call.query.head()?, ErrorKind::BlockNotFound)?;
            let prefix = parse_prefix(call.query.get("address").unwrap_or_default())?;
            let from = call.query.get("from").map(str::parse).transpose();
            let from = from.map_err(|_| ErrorKind::InvalidStateAddress)?;
            let page = page_under(shared, &call, prefix, from, pin, &request)?;
            page.respond(&call, &request, pin.id, |(address, value)| {
                Ok(StateValue { address, data: Base64(value) })
            })
        })
        .await
}

/// A page of the values under a prefix, in the requested order.
pub(super) fn page_under(
    shared: &ApiContext,
    call: &Call,
    prefix: AddressPrefix,
    from: Option<Address>,
    pin: Pin,
    request: &PageRequest,
) -> ApiResult<Page<AddressedValue>> {
    let reverse = call.query.order("default")? == SortOrder::Reversed;
    let all = StateQuery { prefix, height: pin.height, start: from, reverse, limit: CHUNK + 1 };
    page_of_values(shared, &all, request)
}

/// # Errors
/// `PagingInvalid` if the page starts at an address that is not in the list, unless the list is resumable.
pub(crate) fn page_of_values(
    shared: &ApiContext,
    all: &StateQuery,
    request: &PageRequest,
) -> ApiResult<Page<AddressedValue>> {
    let Some(text) = request.start() else {
        return Ok(Page::collect(Values::of(shared, all.clone()), request)?);
    };
    let start = text.parse::<Address>().ok().filter(|start| all.prefix.covers(start));
    if let Some(start) = start {
        let mut values = Values::of(shared, StateQuery { start: Some(start), ..all.clone() }).peekable();
        if request.is_resumable || matches!(values.peek(), Some(Ok((address, _))) if *address == start) {
            return Ok(Page::collect(values, request)?);
        }
    }
    // As in Sawtooth, an invalid `start` parameter is not an error if the list is empty.
    match Values::of(shared, all.clone()).next().transpose()? {
        None => Ok(Page::empty()),
        Some(_) => Err(ErrorKind::PagingInvalid.into()),
    }
}

/// `GET /state/{address}`. With `proof=true`, see [`proofs::of_state`].
pub(crate) async fn fetch(State(shared): State<Arc<ApiContext>>, call: Call) -> ApiResult {
    let pin = shared.pin(call.query.head()?, ErrorKind::BlockNotFound)?;
    let prefix = parse_prefix(call.last_segment())?;
    // An incomplete address is reported as `StateNotFound` rather than as an invalid address.
    let address = Address(prefix.as_bytes().try_into().map_err(|_| ErrorKind::StateNotFound)?);
    check_address(&call.scope, StateAtHeight { reader: &shared.api.reader, height: pin.height }, &address)?;
    if call.query.asks_for("proof") {
        return proofs::of_state(shared, call, address, pin).await;
    }
    let value = shared.api.reader.proven_state(&address, pin.height)?.ok_or(ErrorKind::StateNotFound)?;
    Ok(envelope::pinned(Base64(value), &call, pin.id))
}

impl Listed for AddressedValue {
    fn position(&self) -> String {
        self.0.to_string()
    }

    fn content_bytes(&self) -> usize {
        Address::LEN + self.1.len()
    }
}

/// Iterates over all values that match a query, reading them in chunks. Ends after an error.
struct Values<'a> {
    shared: &'a ApiContext,
    /// The query for the next chunk. It requests one extra value, whose address is the start of the following chunk.
    next: Option<StateQuery>,
    read: std::vec::IntoIter<AddressedValue>,
}

impl<'a> Values<'a> {
    fn of(shared: &'a ApiContext, query: StateQuery) -> Self {
        Self { shared, next: Some(query), read: Vec::new().into_iter() }
    }
}

impl Iterator for Values<'_> {
    type Item = Result<AddressedValue, ReadError>;

    fn next(&mut self) -> Option<Self::Item> {
        if let Some(value) = self.read.next() {
            return Some(Ok(value));
        }
        let query = self.next.take()?;
        let mut values = match self.shared.api.reader.state_range(&query) {
            Ok(values) => values,
            Err(error) => return Some(Err(error)),
        };
        if values.len() > CHUNK {
            let start = values.pop().map(|(address, _)| address);
            self.next = Some(StateQuery { start, ..query });
        }
        self.read = values.into_iter();
        self.read.next().map(Ok)
    }
}
