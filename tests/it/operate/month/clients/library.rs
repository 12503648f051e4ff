//! Requests as calls of the Python and JavaScript libraries. `driver.py` and `driver.mjs` each read one request in JSON
//! from a line, and print one line with the name of its [`Outcome`].

use std::io::{BufRead as _, BufReader, Write as _};
use std::process::{Child, ChildStdout, Command, Stdio};
use std::sync::Arc;

use data_encoding::HEXLOWER;
use jiff::Timestamp;
use serde_json::{Value, json};
use tests::key_service::KeyService;
use tests::{tools, workspace};

use super::{Attempt, OFFER_DAYS, Reply, call_of};
use crate::operate::month::founding::Names;
use crate::operate::month::request::{Action, Company, End, Job, Order, Outcome, Request, Write, decimal};
use crate::operate::month::site::Site;

pub(super) struct Library {
    process: Child,
    replies: BufReader<ChildStdout>,
}

/// Starts the drivers for Python and JavaScript.
pub(super) fn start(site: &Site, key_service: &Arc<KeyService>) -> [Library; 2] {
    tools::require("node");
    let user = site.user(Company::Alpha);
    let options = json!({
        "token": user.read("staff.token"),
        "service_key": HEXLOWER.encode(key_service.public_key()),
        "service_url": key_service.clone().serve(),
    });
    let programs =
        [(tools::installed("python-client/bin/python"), "driver.py"), ("node".into(), "driver.mjs")];
    programs.map(|(program, driver)| {
        let mut command = Command::new(program);
        command.arg(workspace::root().join("tests/it/operate/month/clients").join(driver));
        command.arg(options.to_string()).current_dir(user.file(""));
        command.env("PYTHONPATH", workspace::root().join("api/python/src"));
        command.env("PYTHONPYCACHEPREFIX", tools::python_cache());
        let mut process = command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
        Library { replies: BufReader::new(process.stdout.take().unwrap()), process }
    })
}

impl Library {
    pub(super) fn set_clock(&mut self, now: Timestamp) {
        let ahead_ms = 1000 * (now.as_second() - Timestamp::now().as_second());
        self.ask(&json!({"do": "set_clock", "ahead_ms": ahead_ms}));
    }

    pub(super) fn send(&mut self, names: &Names, attempt: &Attempt<'_>) -> Reply {
        let request @ Request { by, id, .. } = attempt.request;
        let is_at_service = by.company == Company::Alpha && matches!(by.job, Job::Maker | Job::Clerk);
        let mut call = arguments(names, request);
        call["id"] = json!(id);
        call["client"] = json!({"urls": attempt.urls, "timeout": attempt.timeout_seconds});
        call["signer"] = json!({
            "key": (!is_at_service).then(|| by.name()),
            "member": attempt.user.read(&format!("{}/admin.pub", by.company.name())),
            "role": by.role(),
            "account": names[&by.account()],
            "is_own_account": by.job == Job::Clerk,
        });
        let reply = self.ask(&call);
        let outcome = match reply["outcome"].as_str().unwrap_or_default() {
            "Done" => Outcome::Done,
            "Repeat" => Outcome::Repeat,
            "Pending" => Outcome::Pending,
            "Closed" => Outcome::Closed,
            "TooLate" => Outcome::TooLate,
            "Used" => Outcome::Used,
            "Lapsed" => Outcome::Lapsed,
            "NoFunds" => Outcome::NoFunds,
            "Denied" => Outcome::Denied,
            "OverBudget" => Outcome::OverBudget,
            "NotSigned" => Outcome::NotSigned,
            "Unknown" => Outcome::Unknown,
            _ => panic!("{request:?} has an outcome that the model never predicts: {reply}"),
        };
        Reply { outcome, output: reply["output"].as_u64(), text: reply.to_string() }
    }

    fn ask(&mut self, call: &Value) -> Value {
        writeln!(self.process.stdin.as_mut().unwrap(), "{call}").unwrap();
        let mut line = String::new();
        self.replies.read_line(&mut line).unwrap();
        serde_json::from_str(&line).unwrap_or_else(|_| panic!("the driver has crashed at {call}"))
    }
}

impl Drop for Library {
    fn drop(&mut self) {
        let _ = (self.process.kill(), self.process.wait());
    }
}

fn arguments(names: &Names, request: &Request) -> Value {
    match &request.action {
        Action::Give(Order::Send { to, cents, once: true }) => {
            json!({"do": "send", "to": names[to], "amount": decimal(*cents)})
        }
        Action::Give(Order::Send { to, cents, once: false }) => {
            json!({"do": "send", "to": names[to], "amount": decimal(*cents), "once": false})
        }
        Action::Give(Order::Run(lines)) => {
            let lines = lines
                .iter()
                .map(|line| json!({"to": names[&line.to], "amount": decimal(line.cents), "id": line.id}));
            json!({"do": "run", "lines": Vec::from_iter(lines)})
        }
        Action::Give(Order::Offer { buyer, bonds, cents }) => {
            json!({"do": "offer", "to": names[buyer], "bonds": bonds, "amount": decimal(*cents), "days": OFFER_DAYS})
        }
        Action::Give(Order::Accept { seller, offer, bonds, cents }) => {
            json!({"do": "accept", "to": names[seller], "offer": offer, "bonds": bonds, "amount": decimal(*cents)})
        }
        Action::Give(Order::Hold { to, cents, end: End::AfterDays(days) }) => {
            json!({"do": "hold", "to": names[to], "amount": decimal(*cents), "days": days})
        }
        Action::Give(Order::Release { hold, to }) => json!({"do": "release", "hold": hold, "to": names[to]}),
        Action::Give(Order::Purchase { item, cents, days }) => {
            let payload = call_of(names, request, *item, true).to_string();
            json!({"do": "purchase", "payload": payload, "amount": decimal(*cents), "days": days})
        }
        Action::Approve => json!({"do": "approve"}),
        Action::Reject => json!({"do": "reject"}),
        Action::Cancel => json!({"do": "cancel"}),
        Action::Withdraw => json!({"do": "withdraw"}),
        Action::CancelKey => json!({"do": "cancel_key"}),
        Action::Write(Write::Price { item, cents }) => {
            json!({"do": "put", "container": "prices", "row": {"item": item, "cents": cents}})
        }
        Action::Write(Write::Deal { cents }) => {
            json!({"do": "put", "container": "deals", "row": {"id": request.id, "cents": cents}})
        }
        Action::Write(Write::Call { item, cents: None }) => {
            json!({"do": "call", "payload": call_of(names, request, *item, false).to_string()})
        }
        other => panic!("a library cannot give {other:?}"),
    }
}
