//! The ways in which a request reaches the network. Each reports the outcome as a script or a program would read it.

mod command;
mod gateway;
mod library;

use std::collections::BTreeMap;
use std::sync::Arc;

use jiff::Timestamp;
use serde_json::Value;
use tests::gateway::Caller;
use tests::homes::ChangingHomes;
use tests::key_service::KeyService;
use tests::user::User;

use super::founding::Names;
use super::request::{Action, End, Job, Order, Outcome, Person, Request, Write};
use super::shop;
use super::site::Site;
use library::Library;

/// How long an offer is open.
const OFFER_DAYS: i64 = 5;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Via {
    Command,
    Gateway,
    Python,
    JavaScript,
}

impl Via {
    /// The clients that can express this request.
    pub(super) fn all_for(request: &Request) -> &'static [Self] {
        match &request.action {
            _ if request.by.job == Job::Issuer => &[Self::Command],
            Action::Give(Order::Hold { end: End::At(_), .. })
            | Action::Write(Write::Call { cents: Some(_), .. }) => &[Self::Command, Self::Gateway],
            Action::Give(
                Order::Send { once: false, .. }
                | Order::Run(_)
                | Order::Offer { .. }
                | Order::Hold { .. }
                | Order::Purchase { .. },
            )
            | Action::Cancel
            | Action::Withdraw => &[Self::Command, Self::Python, Self::JavaScript],
            _ => &[Self::Command, Self::Gateway, Self::Python, Self::JavaScript],
        }
    }
}

#[derive(Debug)]
pub(super) struct Reply {
    pub(super) outcome: Outcome,
    /// The output of a call with an idempotency key.
    pub(super) output: Option<u64>,
    /// All that the client has reported, for the message of a failed test.
    pub(super) text: String,
}

/// One try of a request.
pub(super) struct Attempt<'a> {
    pub(super) request: &'a Request,
    /// For commands, which ask one node.
    pub(super) user: User,
    /// For the libraries, in the order of failover.
    pub(super) urls: Vec<String>,
    pub(super) timeout_seconds: u64,
}

pub(super) struct Clients {
    pub(super) names: Names,
    /// Signs what alpha's maker and clerk send through a library.
    pub(super) key_service: Arc<KeyService>,
    callers: BTreeMap<Person, Caller>,
    homes: ChangingHomes,
    python: Library,
    javascript: Library,
}

impl Clients {
    /// Also starts the site's gateways.
    pub(super) fn start(site: &mut Site, names: Names, key_service: Arc<KeyService>) -> Self {
        let callers = gateway::start(site, &names);
        let [python, javascript] = library::start(site, &key_service);
        Self { names, key_service, callers, homes: ChangingHomes::default(), python, javascript }
    }

    /// Gives a new checker a token of the checkers' gateway.
    pub(super) fn add_checker(&mut self, site: &Site, person: Person) {
        self.callers.insert(person, gateway::add(site, &self.names, person));
    }

    /// Python does not run under libfaketime, so both drivers move their own clocks.
    pub(super) fn set_clocks(&mut self, now: Timestamp) {
        self.python.set_clock(now);
        self.javascript.set_clock(now);
    }

    pub(super) fn send(&mut self, via: Via, attempt: &Attempt<'_>) -> Reply {
        match via {
            Via::Command => command::send(&mut self.homes, &self.names, attempt),
            Via::Gateway => gateway::send(&self.callers[&attempt.request.by], &self.names, attempt.request),
            Via::Python => self.python.send(&self.names, attempt),
            Via::JavaScript => self.javascript.send(&self.names, attempt),
        }
    }
}

/// The payload with which a request calls the shop.
fn call_of(names: &Names, request: &Request, item: u64, is_paid: bool) -> Value {
    shop::payload(item, is_paid.then(|| (request.id.as_str(), names[&request.by.account()].as_str())))
}

/// The meaning of the words in docs/reference/outcomes.md, which the command and the gateway share. `None` if the model
/// never predicts it.
fn outcome_of(request: &Request, report: &Value) -> Option<Outcome> {
    let is_closing = request.is_stop() || request.action == Action::CancelKey;
    let word = |field: &str| report[field].as_str().unwrap_or_default();
    Some(match (word("outcome"), word("code")) {
        ("committed" | "already_done" | "unchanged" | "cancelled", _) if is_closing => Outcome::Closed,
        ("incomplete", _) if is_closing && word("transfer_status") == "done" => Outcome::TooLate,
        ("refused", "too_late") => Outcome::TooLate,
        ("refused", "not_comparable") if report["transfer_status"] == "free" => Outcome::Lapsed,
        ("committed", _) => Outcome::Done,
        ("already_done", _) => Outcome::Repeat,
        ("awaiting_approval", _) => Outcome::Pending,
        (
            "rejected" | "refused",
            "transfer_id_used" | "transfer_id_cancelled" | "key_used" | "key_cancelled",
        ) => Outcome::Used,
        ("refused", _) if report["problems"][0]["kind"] == "void" => Outcome::Used,
        ("rejected", "insufficient_funds") => Outcome::NoFunds,
        ("rejected", "signer_not_permitted") => Outcome::Denied,
        ("refused", _) if report["error"]["cause"] == "signer_not_permitted" => Outcome::Denied,
        // A gateway passes on only the node's message.
        ("refused", "node") if word("message").contains("is not permitted by policy") => Outcome::Denied,
        // A client that checks the role before it signs has no code for this.
        ("refused", "invalid") if word("message").contains("is no user of") => Outcome::Denied,
        ("refused", _) if report["error"]["cause"] == "over_budget" => Outcome::OverBudget,
        ("unknown" | "unreachable" | "pending", _) | ("refused", "node_busy") => Outcome::Unknown,
        _ => return None,
    })
}
