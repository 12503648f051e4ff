//! How a script gives the orders about money. It sets no option for safety, and its home folder changes with each command.
//!
//! The exit code decides what has become of an order. The JSON object only adds the details that the libraries report, too.

use std::time::Duration;

use jiff::Timestamp;
use serde_json::{Value, json};
use tests::binary::Ran;
use tests::homes::ChangingHomes;
use tests::user::User;

use super::text;

pub(in crate::clients::guarantees) struct Script {
    user: User,
    patience: Duration,
    homes: ChangingHomes,
    /// The first transaction of the order that was last checked.
    checked: String,
}

impl Script {
    pub(in crate::clients::guarantees) fn new(user: User, patience: Duration) -> Self {
        Self { user, patience, homes: ChangingHomes::default(), checked: String::new() }
    }

    pub(in crate::clients::guarantees) fn perform(&mut self, order: &Value) -> Value {
        let op = text(&order["op"]);
        let is_read = matches!(op, "transfer" | "run" | "check");
        let words = if is_read { "transfer \"$ID\"".to_owned() } else { self.words_of_write(op, order) };
        let ran = self.run(&words, order);
        let mut answer = if is_read { self.meaning_of_read(op, &ran) } else { meaning_of_write(op, &ran) };
        answer["text"] = json!(ran.stderr);
        answer
    }

    fn run(&mut self, words: &str, order: &Value) -> Ran {
        let by = order["account"].as_str().map(|account| format!("--by {account}")).unwrap_or_default();
        let reason = order["reason"].as_str().unwrap_or_default();
        let user = self.user.clone().with("ID", text(&order["id"])).with("REASON", reason);
        self.homes.run(&user, &format!("dgt dec {words} {by} --key m0.priv -F json"))
    }

    fn words_of_write(&mut self, op: &str, order: &Value) -> String {
        if let Some(lines) = order["lines"].as_array() {
            let row =
                |line: &Value| format!("{},{},{}\n", text(&line["to"]), line["amount"], text(&line["id"]));
            self.user.save("run.csv", format!("to,amount,id\n{}", lines.iter().map(row).collect::<String>()));
        }
        let once = if order["once"] == false { "--once=false" } else { "" };
        let send = format!("send {} {} --tid \"$ID\" {once}", order["to"], order["amount"]);
        // The libraries always leave out the paid lines of a run, which a script requests with `--skip-paid`.
        let words = match op {
            "pay" => format!("{send} --now"),
            "approve" => send,
            "approve_checked" => format!("approve \"$ID\" --transaction {}", self.checked),
            "cancel" => "cancel \"$ID\"".to_owned(),
            "withdraw" => "cancel \"$ID\" --withdraw".to_owned(),
            "reject" if order.get("reason").is_some() => "reject \"$ID\" --reason \"$REASON\"".to_owned(),
            "reject" => "reject \"$ID\"".to_owned(),
            "seal" => "reject \"$ID\" --used --yes".to_owned(),
            "pay_run" => "run run.csv --tid \"$ID\" --skip-paid --now".to_owned(),
            "plan_run" => "run run.csv --tid \"$ID\" --skip-paid --dry-run".to_owned(),
            "approve_run" if order.get("lines").is_some() => {
                "run run.csv --tid \"$ID\" --skip-paid".to_owned()
            }
            "approve_run" => "approve \"$ID\"".to_owned(),
            "approve_listed_run" => {
                let shown = object_of(&self.run("approve \"$ID\" --dry-run", order));
                format!("approve \"$ID\" --digest {}", text(&shown["run"]["digest"]))
            }
            _ => panic!("unknown order {order}"),
        };
        format!("{words} --wait {}", self.patience.as_secs())
    }

    fn meaning_of_read(&mut self, op: &str, ran: &Ran) -> Value {
        match ran.code {
            Some(0) => {}
            Some(1) => return json!({"error": "undecided"}),
            _ => panic!("a read has another exit code: {ran:?}"),
        }
        let transfer = object_of(ran);
        if op == "check" {
            text(&transfer["pending"]["transaction"]).clone_into(&mut self.checked);
            return json!({"ok": "checked"});
        }
        if op == "run" {
            let line = |part: &Value| {
                let status = text(&part["state"]).replace("paid", "done").replace("void", "cancelled");
                format!("{} {status}", text(&part["tid"]))
            };
            return json!({"ok": "run", "list": items(&transfer["run"]["parts"]).map(line).collect::<Value>()});
        }
        let reasons =
            items(&transfer["rejections"]).map(|rejection| rejection["reason"].as_str().unwrap_or_default());
        json!({"ok": transfer["status"], "once": transfer["once"], "list": reasons.collect::<Value>()})
    }
}

fn meaning_of_write(op: &str, ran: &Ran) -> Value {
    let printed = object_of(ran);
    assert_eq!(printed["exit_code"], json!(ran.code), "{ran:?}");
    let closed = match op {
        "cancel" => Some("cancelled"),
        "withdraw" => Some("withdrawn"),
        "reject" => Some("void"),
        "seal" => Some("sealed"),
        _ => None,
    };
    let is_run = op.ends_with("run");
    let is_pending = printed["transfer_status"] == "pending";
    let has_paid = printed["executed"].is_string();
    let tally = format!("{} of {}", printed["approvals"], printed["approvals_needed"]);
    match (ran.code, closed) {
        (Some(0), Some(word)) => json!({"ok": word}),
        (Some(0), None) if op == "plan_run" => {
            json!({"ok": "planned", "parts": items(&printed["run"]["parts"]).count()})
        }
        // `dgt dec approve` names only that step.
        (Some(0), None)
            if matches!(op, "approve_checked" | "approve_listed_run")
                && printed["outcome"] == "awaiting_approval" =>
        {
            json!({"ok": "pending", "tally": tally})
        }
        (Some(0), None) if is_run => json!({"ok": "paid"}),
        (Some(0), None) => payment(&printed),
        (Some(2), _) => json!({"error": "invalid"}),
        // The audits also check the claim that this very run has had no effect.
        (Some(3), _) if printed["outcome"] != "unknown" => json!({"error": "failed"}),
        (Some(3), _) => json!({"error": "undecided"}),
        (Some(4), None) if op == "pay_run" => json!({"error": "still pending", "tally": tally}),
        (Some(4), None) => json!({"ok": "pending", "tally": tally}),
        (Some(1 | 5), None) if printed.get("problems").is_some() => refusal_of_run(&printed),
        (Some(1), _) | (Some(5), Some(_)) if is_pending => {
            json!({"error": "still pending", "tally": printed["message"]})
        }
        (Some(1), None) if has_paid || printed["transfer_status"] == "cancelled" => {
            json!({"error": "id used"})
        }
        (Some(1), None) if printed["final"] == true => json!({"error": "not paid"}),
        (Some(1), _) if printed["outcome"] == "rejected" => json!({"error": "rejected"}),
        (Some(1), _) => json!({"error": "failed"}),
        (Some(5), Some(_)) if has_paid => json!({"error": "too late"}),
        (Some(5), None) if has_paid && !is_run => json!({"error": "id lapsed"}),
        (Some(5), _) => json!({"error": "undecided"}),
        _ => panic!("{op} should not end like this: {ran:?}"),
    }
}

fn payment(printed: &Value) -> Value {
    let first_time = printed["executed"].as_str().map(|time| time.parse::<Timestamp>().unwrap());
    json!({
        "ok": "paid",
        "is_repeat": printed["outcome"] == "already_done",
        "transaction": text(&printed["transaction_id"]),
        "first_time_ms": first_time.map(Timestamp::as_millisecond),
    })
}

fn refusal_of_run(printed: &Value) -> Value {
    // The file's first line is its heading.
    let faults =
        items(&printed["bad_lines"]).map(|fault| json!((fault["line"].as_u64().unwrap() - 2).to_string()));
    let problems = items(&printed["problems"]).map(|problem| problem["kind"].clone());
    json!({"error": "refused", "list": faults.chain(problems).collect::<Value>()})
}

fn object_of(ran: &Ran) -> Value {
    serde_json::from_str(&ran.stdout).unwrap_or_else(|_| panic!("the command has printed no object: {ran:?}"))
}

fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}
