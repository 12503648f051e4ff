//! The events that the `dec` family records in its receipts.

use ledger_types::TransactionId;
use ledger_types::receipt::{Event, Receipt};

use super::approvals::Tally;
use super::names::AccountId;

/// Emitted when an approval is recorded but more are needed. The attributes are `approvals` and `needed`.
pub const APPROVAL_EVENT: &str = "dec/approval";
const BALANCE_EVENT: &str = "dec/balance";

/// A change to an account's balance. A command emits at most one such event per account, but a contract can give many
/// commands in one transaction. An account's history needs no index, because the events form a linked list: the
/// account's record points to the latest transaction, and the account's first event there points to the previous
/// transaction. Its other events point to their own.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BalanceChange {
    pub account: AccountId,
    /// The amount in coins, with a minus sign if the balance fell.
    pub change: String,
    /// The new balance in coins.
    pub balance: String,
    /// The other party: an account, or the name of a pool.
    pub with: String,
    pub verb: String,
    pub tid: Option<String>,
    pub previous: Option<TransactionId>,
}

impl BalanceChange {
    /// Finds the changes to `account`'s balance among the events of a receipt, oldest first.
    pub fn find(receipt: &Receipt, account: AccountId) -> Vec<Self> {
        receipt.events.iter().filter_map(Self::of).filter(|change| change.account == account).collect()
    }

    pub fn of(event: &Event) -> Option<Self> {
        if event.event_type != BALANCE_EVENT {
            return None;
        }
        let get = |name| event.attributes.iter().find(|(key, _)| key == name).map(|(_, value)| value.clone());
        Some(Self {
            account: get("account")?.parse().ok()?,
            change: get("change")?,
            balance: get("balance")?,
            with: get("with")?,
            verb: get("verb")?,
            tid: get("tid"),
            previous: get("previous").and_then(|id| id.parse().ok()),
        })
    }

    pub(super) fn event(self) -> Event {
        let always = [
            ("account", self.account.to_string()),
            ("change", self.change),
            ("balance", self.balance),
            ("with", self.with),
            ("verb", self.verb),
        ];
        let tid = self.tid.map(|tid| ("tid", tid));
        let previous = self.previous.map(|id| ("previous", id.to_string()));
        event(BALANCE_EVENT, always.into_iter().chain(tid).chain(previous))
    }
}

impl Tally {
    /// The approvals so far, if the transaction only recorded one. Its command was then not executed.
    pub fn of(receipt: &Receipt) -> Option<Self> {
        receipt.events.iter().find_map(Self::of_event)
    }

    pub fn of_event(event: &Event) -> Option<Self> {
        let get = |name| event.attributes.iter().find(|(key, _)| key == name)?.1.parse().ok();
        let tally = Self { approvals: get("approvals")?, needed: get("needed")? };
        (event.event_type == APPROVAL_EVENT).then_some(tally)
    }

    pub(super) fn event(self) -> Event {
        event(
            APPROVAL_EVENT,
            [("approvals", self.approvals.to_string()), ("needed", self.needed.to_string())],
        )
    }
}

fn event(event_type: &str, attributes: impl IntoIterator<Item = (&'static str, String)>) -> Event {
    let attributes = attributes.into_iter().map(|(key, value)| (key.to_owned(), value)).collect();
    Event { event_type: event_type.to_owned(), attributes, data: bytes::Bytes::new() }
}
