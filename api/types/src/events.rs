//! Subscriptions to the events of receipts: what a subscriber asks for, and what it gets.

use std::fmt;
use std::str::FromStr;

use ledger_types::{BlockId, NetworkId, TransactionId};
use schemars::JsonSchema;
use serde::de::Error as _;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::chain::Event;
use crate::scalars::{Hex, U64, schema, words};

/// Selects the events of one type that pass all filters.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct EventSelector {
    /// Such as `contract/token/paid`. A final `*` stands for any text.
    pub event_type: String,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub filters: Vec<EventFilter>,
}

/// A condition on the attributes of an event that have this key.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct EventFilter {
    #[serde(default = "simple_any")]
    pub filter_type: FilterType,
    pub key: String,
    pub match_string: String,
}

words! {
    /// How a filter compares.
    FilterType {
        /// One of the attributes equals the text.
        SimpleAny = "SIMPLE_ANY",
        /// All of them do, or there is none.
        SimpleAll = "SIMPLE_ALL",
        /// The regular expression matches a part of one of the attributes.
        RegexAny = "REGEX_ANY",
        /// It does so in all of them, or there is none.
        RegexAll = "REGEX_ALL",
    }
}

fn simple_any() -> FilterType {
    FilterType::SimpleAny
}

impl EventSelector {
    /// All events of a type.
    pub fn new(event_type: impl Into<String>) -> Self {
        Self { event_type: event_type.into(), filters: Vec::new() }
    }

    /// The events that a contract emits as `kind`, or all of its events with `*`.
    pub fn of_contract(name: &str, kind: &str) -> Self {
        Self::new(format!("contract/{name}/{kind}"))
    }

    /// Only events that have this attribute.
    #[must_use]
    pub fn with(self, key: &str, value: &str) -> Self {
        self.filtered(FilterType::SimpleAny, key, value)
    }

    /// Only events that pass this filter, too.
    #[must_use]
    pub fn filtered(mut self, filter_type: FilterType, key: &str, text: &str) -> Self {
        self.filters.push(EventFilter { filter_type, key: key.to_owned(), match_string: text.to_owned() });
        self
    }
}

/// The message `subscribe_events` on the WebSocket, without its `action`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct EventRequest {
    /// The height of the first block, unless there is a position.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub from: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub position: Option<Position>,
    pub select: Vec<EventSelector>,
}

/// The last block that a client has seen. Its text is `HEIGHT:BLOCK_ID:NETWORK_ID`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Position {
    pub height: u64,
    /// A rollback reuses heights.
    pub block: BlockId,
    /// The network's id at that time. With it, a node that has not reached the height can tell whether it is only
    /// behind. Without it, the node checks the block once it has one at that height.
    pub network: Option<NetworkId>,
}

schema!(Position {"type": "string", "pattern": "^[0-9]+:[0-9a-f]{128}(:[0-9a-f]{64})?$"});

impl Position {
    /// The header in which every answer has the node's newest block, as of the end of the read.
    pub const HEADER: &str = "dgt-position";
    /// The header that marks the answer to a fresh read.
    pub const FRESH_HEADER: &str = "dgt-fresh";
    /// The header in which a request names the only network that may serve it.
    pub const NETWORK_HEADER: &str = "dgt-network";
}

impl fmt::Display for Position {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}", self.height, self.block)?;
        self.network.iter().try_for_each(|network| write!(f, ":{network}"))
    }
}

impl FromStr for Position {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let mut parts = text.splitn(3, ':');
        let mut parse = || {
            let (height, block) = (parts.next()?.parse().ok()?, parts.next()?.parse().ok()?);
            Some(Self { height, block, network: parts.next().map(str::parse).transpose().ok()? })
        };
        parse().ok_or(
            "expected a position as HEIGHT:BLOCK_ID:NETWORK_ID or HEIGHT:BLOCK_ID, with unabbreviated ids",
        )
    }
}

impl Serialize for Position {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl<'de> Deserialize<'de> for Position {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        String::deserialize(deserializer)?.parse().map_err(D::Error::custom)
    }
}

/// The selected events of a block, in the order in which they were emitted. There may be none.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct EventBlock {
    #[schemars(with = "Hex<128>")]
    pub block_id: BlockId,
    pub block_num: U64,
    pub events: Vec<EmittedEvent>,
    /// Where to resume once these events are handled.
    pub position: Position,
    pub time_ms: U64,
}

/// An event, and the transaction that emitted it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub struct EmittedEvent {
    #[serde(flatten)]
    pub event: Event,
    #[schemars(with = "Hex<128>")]
    pub transaction_id: TransactionId,
}
