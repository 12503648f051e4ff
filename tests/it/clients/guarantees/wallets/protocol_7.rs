//! The drivers' orders about rejections and payment runs. A run's `lines` each have `to`, `amount` and `id`.
//!
//! | `op` | `ok` of the answer |
//! |---|---|
//! | `reject` | `void`. The order may have a `reason` |
//! | `seal` | `sealed` |
//! | `pay_run` | `paid`, if all lines are, now or before |
//! | `approve_run` | The same, or `pending` with the `tally` of the first pending part. Without `lines`, it is `invalid` |
//! | `approve_listed_run` | The same, for the lines that the driver has just read from the node |
//! | `plan_run` | `planned`, with the number of `parts`, and a `list` of each note as `INDEX KIND` and each problem's kind |
//! | `run` | `run`, with a `list` of each part as `ID STATUS` |
//!
//! The error `refused` means that the plan is not payable. Its `list` has only the faults and problems. The commands give
//! no kind for a line, and no `list` for a plan.

use dgt_client::api::{LineEffect, RunPlan};
use dgt_client::{PaymentError, Wallet};
use serde_json::{Value, json};
use txfamilies::dec::RunLine;

use super::{in_words, text};

pub(super) fn is_covered(order: &Value) -> bool {
    let op = text(&order["op"]);
    matches!(op, "reject" | "seal") || op.ends_with("run")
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
        "approve_listed_run" => wallet.approve_run(id, wallet.run_lines(&wallet.run(id)?)?.as_deref())?,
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
