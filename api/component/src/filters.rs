//! Reads which events a subscriber wants.

use api::service::Selection;
use dgt_api_types::{EventFilter, EventSelector, FilterType};

use crate::proto::event_filter::FilterType as Kind;
use crate::proto::{self, EventSubscription};

/// The error is for the subscriber.
pub(crate) fn compile(subscriptions: Vec<EventSubscription>) -> Result<Selection, String> {
    let selector = |EventSubscription { event_type, filters }| {
        Ok(EventSelector { event_type, filters: filters.into_iter().map(filter).collect::<Result<_, _>>()? })
    };
    Selection::compile(subscriptions.into_iter().map(selector).collect::<Result<_, String>>()?)
}

fn filter(filter: proto::EventFilter) -> Result<EventFilter, String> {
    let filter_type = match filter.filter_type() {
        Kind::Unset => return Err("a filter has no known type".to_owned()),
        Kind::SimpleAny => FilterType::SimpleAny,
        Kind::SimpleAll => FilterType::SimpleAll,
        Kind::RegexAny => FilterType::RegexAny,
        Kind::RegexAll => FilterType::RegexAll,
    };
    Ok(EventFilter { filter_type, key: filter.key, match_string: filter.match_string })
}
