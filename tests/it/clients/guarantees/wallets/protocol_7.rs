//! The drivers' orders about rejections and payment runs. A run's `lines` each have `to`, `amount` and `id`.
//!
//! | `op` | `ok` of the answer |
//! |---|---|
//! | `reject` | `void`. The order may have a `reason` |
//! | `seal` | `sealed` |
//! | `pay_run` | `paid`, if all lines are, now or before |
//! | `approve_run` | The same, or `pending` with the `tally` of the first pending part. Without `lines`, they come from the node |
//! | `plan_run` | `planned`, with the number of `parts`, and a `list` of each note as `INDEX KIND` and each problem's kind |
//! | `run` | `run`, with a `list` of each part as `ID STATUS` |
//!
//! The error `refused` means that the plan is not payable. Its `list` has only the faults and problems. The commands give
//! no kind for a line, and no `list` for a plan.

use dgt_client::api::{LineEffect, RunPlan};
use dgt_client::{PaymentError, Wallet};
use serde_json::{Value, json};
use tests::user::User;
use txfamilies::dec::RunLine;

use super::in_words;

pub(super) fn is_covered(order: &Value) -> bool {
    ["reject", "seal", "pay_run", "approve_run", "plan_run", "run"].iter().any(|op| order["op"] == *op)
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap()
}

pub(super) fn by_rust(wallet: &Wallet, order: &Value) -> Result<Value, PaymentError> {
    let id = text(&order["id"]);
    let line = |line: &Value| RunLine {
        to: text(&line["to"]).parse().unwrap(),
        amount: line["amount"].as_u64().unwrap().into(),
        tid: text(&line["id"]).parse().unwrap(),
    };
    let lines = order["lines"].as_array().map(|lines| Vec::from_iter(lines.iter().map(line)));
    let outcome = match text(&order["op"]) {
        "reject" => return wallet.reject(id, order["reason"].as_str()).map(|_| json!({"ok": "void"})),
        "seal" => return wallet.seal(id).map(|_| json!({"ok": "sealed"})),
        "plan_run" => {
            let plan = wallet.plan_run(id, &lines.unwrap())?;
            return Ok(
                json!({"ok": "planned", "parts": plan.parts.len(), "list": findings(&plan, |_| true)}),
            );
        }
        "run" => {
            let parts = wallet.run(id)?.parts.into_iter().map(|part| part.transfer);
            let list = Vec::from_iter(parts.map(|part| format!("{} {}", part.id, text(&json!(part.status)))));
            return Ok(json!({"ok": "run", "list": list}));
        }
        "pay_run" => wallet.pay_run(id, &lines.unwrap())?,
        _ => wallet.approve_run(id, lines.as_deref())?,
    };
    let tally = outcome.parts.iter().find_map(|part| part.tally);
    assert_eq!(outcome.is_paid, tally.is_none(), "{outcome:?}");
    Ok(tally.map_or(json!({"ok": "paid"}), |tally| json!({"ok": "pending", "tally": in_words(tally)})))
}

pub(super) fn findings(plan: &RunPlan, is_wanted: impl Fn(&LineEffect) -> bool) -> Vec<String> {
    let notes = plan.notes.iter().filter(|note| is_wanted(&note.effect));
    let notes = notes.map(|note| format!("{} {}", note.index, text(&json!(note.kind))));
    notes.chain(plan.problems.iter().map(|problem| text(&json!(problem.kind)).to_owned())).collect()
}

/// The user has the variable `ID`. `flags` name the account and the key.
pub(super) fn by_command(user: &User, flags: &str, wait: &str, order: &Value) -> Value {
    let op = text(&order["op"]);
    if let Some(lines) = order["lines"].as_array() {
        let row = |line: &Value| format!("{},{},{}\n", text(&line["to"]), line["amount"], text(&line["id"]));
        user.save("run.csv", format!("to,amount,id\n{}", String::from_iter(lines.iter().map(row))));
    }
    let words = match op {
        "reject" if order.get("reason").is_some() => format!("reject \"$ID\" --reason \"$REASON\" {wait}"),
        "reject" => format!("reject \"$ID\" {wait}"),
        "seal" => format!("reject \"$ID\" --used --yes {wait}"),
        "pay_run" => format!("run run.csv --tid \"$ID\" --now {wait}"),
        "approve_run" if order.get("lines").is_some() => format!("run run.csv --tid \"$ID\" {wait}"),
        "approve_run" => format!("approve \"$ID\" {wait}"),
        "plan_run" => "run run.csv --tid \"$ID\" --dry-run".to_owned(),
        _ => "transfer \"$ID\"".to_owned(),
    };
    let user = user.clone().with("REASON", order["reason"].as_str().unwrap_or_default());
    let ran = user.run(&format!("dgt dec {words} {flags} -F json"));
    // A read that fails prints no JSON.
    if op == "run" && ran.code == Some(1) {
        return json!({"error": "undecided", "text": ran.stderr});
    }
    let printed: Value = serde_json::from_str(&ran.stdout).unwrap_or_else(|_| panic!("{order}: {ran:?}"));
    let mut answer = meaning_of(op, &printed);
    // The repeat of an approval has the exit code 1.
    assert!(
        answer["ok"] == "pending" || (ran.code == Some(0)) == answer.get("ok").is_some(),
        "{order} means {answer}: {ran:?}"
    );
    answer["text"] = json!(ran.stderr);
    answer
}

/// Reads a command's JSON as a script would.
fn meaning_of(op: &str, printed: &Value) -> Value {
    let items = |list: &Value| list.as_array().cloned().unwrap_or_default();
    if op == "run" {
        let status = |part: &Value| text(&part["state"]).replace("paid", "done").replace("void", "cancelled");
        let parts = items(&printed["run"]["parts"]);
        let list = parts.iter().map(|part| format!("{} {}", text(&part["tid"]), status(part)));
        return json!({"ok": "run", "list": Vec::from_iter(list)});
    }
    let tally = format!("{} of {}", printed["approvals"], printed["approvals_needed"]);
    let is_rejection = matches!(op, "reject" | "seal");
    match (text(&printed["outcome"]), printed["transfer_status"].as_str()) {
        ("committed", _) if is_rejection => json!({"ok": if op == "seal" { "sealed" } else { "void" }}),
        ("incomplete", Some("pending")) if is_rejection => {
            json!({"error": "still pending", "tally": printed["message"]})
        }
        ("incomplete", Some("done")) if is_rejection => json!({"error": "too late"}),
        ("committed" | "already_done", _) => json!({"ok": "paid"}),
        ("awaiting_approval", _) if op == "pay_run" => json!({"error": "still pending", "tally": tally}),
        ("awaiting_approval", _) => json!({"ok": "pending", "tally": tally}),
        ("unchanged", _) => json!({"ok": "planned", "parts": items(&printed["run"]["parts"]).len()}),
        ("refused" | "invalid", _) if printed.get("problems").is_some() => {
            // The file's first line is its heading.
            let faults = items(&printed["bad_lines"])
                .into_iter()
                .map(|fault| json!((fault["line"].as_u64().unwrap() - 2).to_string()));
            let problems = items(&printed["problems"]).into_iter().map(|problem| problem["kind"].clone());
            json!({"error": "refused", "list": Vec::from_iter(faults.chain(problems))})
        }
        ("refused" | "invalid" | "unreachable", _) => json!({"error": "failed"}),
        ("rejected", _) => json!({"error": if printed["final"] == true { "not paid" } else { "rejected" }}),
        _ => json!({"error": "undecided"}),
    }
}
