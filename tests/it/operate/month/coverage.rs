//! The events that every month must contain, whatever its seed.

use std::collections::BTreeSet;

const INCIDENTS: [&str; 10] = [
    "a node is killed",
    "a node is restored",
    "a gateway is killed",
    "the key service fails",
    "a checker leaves",
    "a job is stopped",
    "a member is suspended",
    "two companies relaunch",
    "a job is stopped after the relaunch",
    "the auditor's token expires",
];

/// The outcomes of requests, and the clients that must have reported each.
const OUTCOMES: [(&str, &[&str]); 4] = [
    (
        "Command Gateway Python JavaScript",
        &[
            "payment is Done",
            "payment is NoFunds",
            "payment is Lapsed",
            "invoice is Pending",
            "invoice is Used",
            "invoice is Denied",
            "approval is Done",
            "acceptance is Pending",
            "release is Done",
            "rejection is Closed",
            "rejection is TooLate",
            "public row is Done",
            "private row is Done",
            "call is Done",
            "call is Repeat",
            "cancellation of a key is Closed",
        ],
    ),
    (
        "Command Python JavaScript",
        &[
            "payroll is Pending",
            "payroll is Repeat",
            "offer is Pending",
            "hold for days is Done",
            "purchase is Done",
            "purchase is Used",
            "cancellation is Closed",
            "withdrawal is Closed",
        ],
    ),
    ("Command Gateway", &["paid call is Done", "hold until a time is Done"]),
    ("Command", &["payout is Done", "public row is OverBudget", "invoice is OverBudget"]),
];

/// The outcomes of retries within a week, after a week, and after the relaunch.
const LASTING: [&str; 20] = [
    "payment is Repeat",
    "invoice is Repeat",
    "payroll is Repeat",
    "line of a payroll is Repeat",
    "acceptance is Repeat",
    "hold for days is Repeat",
    "hold until a time is Repeat",
    "release is Repeat",
    "purchase is Repeat",
    "payout is Repeat",
    "public row is Repeat",
    "private row is Repeat",
    "call is Repeat",
    "paid call is Repeat",
    "rejected invoice is Used",
    "rejected payment is Used",
    "cancelled payment is Used",
    "rejected payroll is Used",
    "rejected payout is Used",
    "cancelled key is Used",
];

const OTHER_RETRIES: [&str; 18] = [
    "offer is Repeat after a week",
    "payment without once is Repeat within a week",
    "payment without once is Done after a week",
    "lapsing payment is Repeat within a week",
    "lapsing payment is Lapsed after a week",
    "withdrawn payment is Used within a week",
    "withdrawn payment is Done after a week",
    "forgotten invoice is Pending after a week",
    "row over budget is Done within a week",
    "payment with another amount is Used",
    "payout with another payee is Used",
    "hold for days with another end is Used",
    "hold until a time with another end is Used",
    "purchase with another call is Used",
    "purchase with another end is Used",
    "private row with another value is Used",
    "call with another payload is Used",
    "paid call with another amount is Used",
];

#[derive(Default)]
pub(super) struct Coverage(BTreeSet<String>);

impl Coverage {
    pub(super) fn note(&mut self, event: impl Into<String>) {
        self.0.insert(event.into());
    }

    pub(super) fn check(&self) {
        let mut required = Vec::from_iter(INCIDENTS.into_iter().chain(OTHER_RETRIES).map(str::to_owned));
        for (clients, outcomes) in OUTCOMES {
            for outcome in outcomes {
                required.extend(clients.split(' ').map(|client| format!("{outcome} at {client}")));
            }
        }
        for when in ["within a week", "after a week", "after the relaunch"] {
            required.extend(LASTING.map(|outcome| format!("{outcome} {when}")));
        }
        required.retain(|event| !self.0.contains(event));
        assert!(required.is_empty(), "these events have not occurred: {required:#?}");
    }
}
