//! `/events/json`: the selected events of receipts, one by one, with their data in readable forms.

use std::ops::ControlFlow;
use std::sync::Arc;

use axum::extract::State;
use axum::http::request::Parts;
use dgt_api_types::{DecodedEvent, EventPage, U64};
use ledger_types::TransactionId;
use ledger_types::receipt::Event;

use super::exact_json::parse_exactly;
use super::parse_selectors;
use crate::handlers::following::{self, PageSource};
use crate::http::call::Call;
use crate::http::error::{ApiError, ApiResult, ErrorKind};
use crate::reading::bookmark::Subject;
use crate::reading::cursor::selection_of;
use crate::reading::item_scan::{ItemScan, PageEnd, ScannedBlock};
use crate::reading::private::Reading;
use crate::reading::selection::Selection;
use crate::reading::shapes;
use crate::reading::shared::ApiContext;

/// Parsed JSON takes many times the memory of its text.
const JSON_BYTES: usize = 64 << 10;

/// `GET /events/json?select=`.
pub(crate) async fn follow(State(shared): State<Arc<ApiContext>>, request: Parts) -> ApiResult {
    let open = |_: &ApiContext, call: Call| {
        let selectors = parse_selectors(call.query.get("select").unwrap_or_default())
            .map_err(|error| ApiError::echo(ErrorKind::SubscriptionInvalid, &format!("'select': {error}")))?;
        Ok(SelectedEvents(selection_of(selectors)?))
    };
    following::serve(shared, request, open).await
}

struct SelectedEvents(Selection);

impl PageSource for SelectedEvents {
    type Page = EventPage;

    /// An index counts all events of its block, so a position stays valid if the selection changes.
    fn subject(&self) -> Subject {
        Subject::named("/events")
    }

    fn reads_private(&self) -> bool {
        false
    }

    fn read(&self, scan: ItemScan<'_>, _: &Reading) -> ApiResult<(EventPage, PageEnd)> {
        let (data, end) = scan.run(|block, page| {
            for (index, (transaction_id, event)) in (0..).zip(&block.delta.events) {
                if index < page.first_index() || !self.0.selects(&event.event_type, &event.attributes) {
                    continue;
                }
                let flow = page.offer(index, || Ok(decode(block, *transaction_id, event)))?;
                if flow.is_break() {
                    return Ok(flow);
                }
            }
            Ok(ControlFlow::Continue(()))
        })?;
        let page = EventPage {
            block_num: U64(end.next.seen_height()),
            data,
            more: end.has_more,
            partial: end.next.index.is_some(),
            position: end.position.clone(),
        };
        Ok((page, end))
    }
}

fn decode(block: &ScannedBlock, transaction_id: TransactionId, event: &Event) -> DecodedEvent {
    let dgt_api_types::Event { attributes, data, event_type } = shapes::event(event.clone());
    let text = str::from_utf8(&data.0).ok().filter(|text| !text.is_empty()).map(str::to_owned);
    DecodedEvent {
        attributes,
        block_id: block.id,
        block_num: U64(block.height),
        data,
        event_type,
        json: text.as_deref().filter(|text| text.len() <= JSON_BYTES).and_then(parse_exactly),
        text,
        time_ms: U64(block.time_ms),
        transaction_id,
    }
}
