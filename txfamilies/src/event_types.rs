//! The events that built-in code puts into receipts, so that a node can refuse a subscription with a typo.
//!
//! No result of a block depends on this table. Tests compare it with every event that a
//! [`MemoryContext`](crate::MemoryContext) gets.

use ledger_types::receipt::Event;

pub struct EventType {
    pub name: &'static str,
    /// The keys that its attributes can have, under any protocol.
    pub keys: &'static [&'static str],
}

pub static BUILT_IN_EVENTS: [EventType; 13] = [
    EventType { name: "dec/approval", keys: &["account", "approvals", "needed", "tid", "verb"] },
    EventType {
        name: "dec/balance",
        keys: &["account", "balance", "change", "previous", "run", "tid", "verb", "with"],
    },
    EventType {
        name: "dec/claim",
        keys: &["account", "claimant", "owners", "owners_needed", "status", "votes"],
    },
    EventType {
        name: "dec/holding",
        keys: &["account", "balance", "change", "item", "previous", "tid", "token", "verb", "with"],
    },
    EventType {
        name: "dec/offer",
        keys: &[
            "amount",
            "buyer",
            "buyer_tid",
            "item",
            "price",
            "seller",
            "status",
            "tid",
            "token",
            "until_ms",
        ],
    },
    EventType { name: "dec/rejection", keys: &["account", "owner", "reason", "status", "tid"] },
    EventType { name: "dgt/call", keys: &["contract"] },
    EventType { name: "identity/update", keys: &["updated"] },
    EventType { name: "settings/closed", keys: &["proposal"] },
    EventType { name: "settings/update", keys: &["updated"] },
    EventType { name: "topology/agreed", keys: &["change"] },
    EventType { name: "topology/dropped", keys: &["change", "reason"] },
    EventType { name: "topology/relaunched", keys: &["removed_member", "removed_validator"] },
];

/// Whether the event has a built-in type, and an attribute that the table lacks.
pub(crate) fn has_unlisted_key(event: &Event) -> bool {
    let Some(listed) = BUILT_IN_EVENTS.iter().find(|listed| listed.name == event.event_type) else {
        return false;
    };
    event.attributes.iter().any(|(key, _)| !listed.keys.contains(&key.as_str()))
}
