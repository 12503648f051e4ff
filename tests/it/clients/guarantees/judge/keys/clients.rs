//! Gives the orders about jobs to each kind of client, and translates the responses into those of the libraries'
//! [`drivers`](crate::clients::guarantees::drivers).

use std::io::ErrorKind;
use std::time::Duration;

use data_encoding::{BASE64, HEXLOWER};
use serde_json::{Value, json};
use tests::gateway::Caller;
use tests::homes::ChangingHomes;
use tests::user::User;
use txfamilies::dec::AccountId;

use super::audit::{Report, Request, Work};
use super::{CONTAINER, CONTRACT};
use crate::clients::guarantees::drivers::{self, Driver, Kind, Options};

#[derive(Clone, Copy, Debug)]
pub(super) struct Order {
    pub(super) job: u64,
    /// `None` cancels the job's key.
    pub(super) request: Option<Request>,
}

/// An order's content, which each kind of client wraps in its own syntax.
enum Content {
    Row(Value),
    Payload(Value),
    Cancellation,
}

impl Order {
    /// The slash must survive URLs and proxies.
    fn key(self) -> String {
        format!("job/{}", self.job)
    }

    fn content(self) -> Content {
        let Some(Request { work, variant }) = self.request else { return Content::Cancellation };
        match work {
            Work::Row => Content::Row(json!({"id": self.job, "v": variant})),
            Work::Call => Content::Payload(json!({"job": self.job, "variant": variant})),
            Work::FailingCall => Content::Payload(json!({"fail": variant})),
        }
    }

    /// A condition makes the retry of a row fail in a second way. The other rows would be written again unnoticed,
    /// if not for the key.
    fn is_conditional(self) -> bool {
        self.request.is_some_and(|request| request.variant % 3 == 1)
    }
}

pub(super) type Writer = Box<dyn FnMut(Order) -> Value + Send>;

pub(super) fn report_of(response: &Value) -> Report {
    match response["ok"].as_str().or(response["error"].as_str()) {
        Some("committed") => Report::Committed,
        Some("already_done") => Report::AlreadyDone,
        Some("key_used") => Report::KeyUsed,
        Some("key_cancelled") => Report::KeyCancelled,
        Some("cancelled") => Report::Cancelled,
        Some("too_late") => Report::TooLate,
        Some("rejected") => Report::Rejected,
        Some("failed") => Report::Refused,
        Some("undecided") => Report::Unknown,
        _ => panic!("no order about a job should give {response}"),
    }
}

/// It signs with the user's `m0.priv`.
pub(super) fn writer(kind: Kind, user: &User, options: &Options) -> Writer {
    if kind == Kind::Commands {
        return commands(user.clone().with("DGT_API_URL", &options.urls[0]), options.patience());
    }
    let mut driver = drivers::start(kind, user, options);
    Box::new(move |order| {
        let mut fields = match order.content() {
            Content::Row(row) => {
                json!({"op": "keyed_put", "table": CONTAINER, "rows": [row], "if_absent": order.is_conditional()})
            }
            Content::Payload(payload) => {
                json!({"op": "keyed_call", "contract": CONTRACT, "version": "1.0", "payload": payload})
            }
            Content::Cancellation => json!({"op": "cancel_key"}),
        };
        fields["idempotency_key"] = order.key().into();
        let mut response = driver(&fields);
        if let Some(hex) = response["output"].as_str() {
            response["output"] = String::from_utf8(HEXLOWER.decode(hex.as_bytes()).unwrap()).unwrap().into();
        }
        response
    })
}

/// The command for a row or a call that a retry would execute again.
pub(super) fn command_without_key(order: Order) -> String {
    let flag = if matches!(order.content(), Content::Payload(_)) { "--no-key" } else { "" };
    format!("{} {flag}", command_for(order))
}

fn command_for(order: Order) -> String {
    match order.content() {
        Content::Row(row) => {
            let condition = if order.is_conditional() { "--if-absent" } else { "" };
            format!("dgt container put {CONTAINER} id={} v={} {condition} --key m0.priv", row["id"], row["v"])
        }
        Content::Payload(payload) => format!("dgt contract call {CONTRACT} '{payload}' --key m0.priv"),
        Content::Cancellation => panic!("a cancellation needs a key"),
    }
}

fn commands(user: User, patience: Duration) -> Writer {
    let mut homes = ChangingHomes::default();
    Box::new(move |order| {
        let command = match order.request {
            Some(_) => format!("{} --idempotency-key {}", command_for(order), order.key()),
            None => format!("dgt batch cancel-key {} --key m0.priv", order.key()),
        };
        let ran = homes.run(&user, &format!("{command} --wait {} -F json", patience.as_secs()));
        let outcome: Value = serde_json::from_str(&ran.stdout).unwrap();
        let mut response = response_of(&outcome);
        // A script looks only at the exit code.
        let codes: &[i32] = match response["error"].as_str() {
            None => &[0],
            Some("undecided") => &[3],
            Some("failed") => &[1, 3],
            Some(_) => &[1],
        };
        assert!(codes.contains(&ran.code.unwrap()), "{command}: {ran:?}");
        if order.request.is_none() && response.get("ok").is_some() {
            response["ok"] = "cancelled".into();
        }
        response["output"] = outcome["output"][0].clone();
        response["admits_missing_output"] = (outcome["output_unknown"] == true).into();
        response
    })
}

/// Translates an outcome of a command or a gateway. Both use the same words.
fn response_of(outcome: &Value) -> Value {
    let error = match (outcome["outcome"].as_str(), outcome["code"].as_str()) {
        (Some(ok @ ("committed" | "already_done" | "cancelled")), _) => {
            return json!({"ok": ok, "batch": outcome["batch_id"], "transaction": outcome["transaction_id"]});
        }
        (_, Some(code @ ("key_used" | "key_cancelled" | "not_comparable" | "too_late"))) => code,
        (Some("rejected"), _) => "rejected",
        (Some("refused" | "unreachable"), _) => "failed",
        (Some("unknown"), _) => "undecided",
        _ => panic!("unexpected outcome: {outcome}"),
    };
    json!({"error": error, "text": outcome["message"]})
}

/// Sends a request to a gateway, and returns its outcome. The error is the driver's response if none has arrived.
fn exchange(caller: &Caller, path: &str, body: Option<Value>) -> Result<Value, Value> {
    let sent = match body {
        Some(body) => caller.try_send("PUT", path, &body.to_string()),
        None => caller.try_send("DELETE", path, ""),
    };
    let response = sent.map_err(|error| match &error {
        ureq::Error::Io(cause) if cause.kind() == ErrorKind::ConnectionRefused => json!({"error": "failed"}),
        ureq::Error::Timeout(_) => json!({"error": "undecided", "text": error.to_string()}),
        _ => json!({"error": "undecided", "text": error.to_string(), "is_killed": true}),
    })?;
    // Many callers look only at the status.
    let outcome = response.json();
    let statuses = match outcome["outcome"].as_str() {
        Some("committed" | "already_done" | "cancelled") => 200..201,
        Some("rejected" | "refused") => 404..500,
        _ => 500..600,
    };
    assert!(statuses.contains(&response.status), "{path}: status {} with {outcome}", response.status);
    Ok(outcome)
}

pub(super) fn gateway_writer(caller: Caller) -> Writer {
    Box::new(move |order| {
        let step = match order.content() {
            Content::Row(row) => Some(
                json!({"put": {"container": CONTAINER, "rows": [row], "if_absent": order.is_conditional()}}),
            ),
            Content::Payload(payload) => Some(json!({"call": {"contract": CONTRACT, "payload": payload}})),
            Content::Cancellation => None,
        };
        let path = format!("/writes?key={}", order.key().replace('/', "%2F"));
        let outcome = match exchange(&caller, &path, step.map(|step| json!({"steps": [step]}))) {
            Ok(outcome) => outcome,
            Err(response) => return response,
        };
        let mut response = response_of(&outcome);
        if let Some(output) = outcome["results"][0]["data"][0].as_str() {
            response["output"] = String::from_utf8(BASE64.decode(output.as_bytes()).unwrap()).unwrap().into();
        }
        response
    })
}

/// Performs the orders `pay` and `cancel` of [`wallets`](crate::clients::guarantees::wallets). A token stands for
/// one account, so each account has its caller.
///
/// The callers must outwait the gateway. The audit attributes a payment by the time of its signature, and so cannot
/// allow for a request that the gateway continues after its caller has left.
pub(super) fn gateway_payer(callers: [(AccountId, Caller); 2]) -> Driver {
    Box::new(move |order| {
        let (_, caller) =
            callers.iter().find(|(account, _)| order["account"] == account.to_string()).unwrap();
        let send =
            json!({"order": {"verb": "send", "to": order["to"], "amount": order["amount"].to_string()}});
        let path = format!("/orders?id={}", order["id"].as_str().unwrap());
        let outcome = match exchange(caller, &path, (order["op"] == "pay").then_some(send)) {
            Ok(outcome) => outcome,
            Err(response) => return response,
        };
        let error = match (outcome["outcome"].as_str(), outcome["code"].as_str()) {
            (Some(word @ ("committed" | "already_done")), _) => {
                return json!({"ok": "paid", "is_repeat": word == "already_done", "transaction": outcome["transaction_id"]});
            }
            (Some("cancelled"), _) => return json!({"ok": "cancelled"}),
            (Some("refused"), Some("transfer_id_used" | "transfer_id_cancelled")) => "id used",
            (Some("refused"), Some("too_late")) => "too late",
            // A gateway keeps no state, so it makes no claim about its earlier attempts.
            (Some("rejected" | "refused"), _) => "failed",
            _ => "undecided",
        };
        json!({"error": error, "text": outcome["message"]})
    })
}
