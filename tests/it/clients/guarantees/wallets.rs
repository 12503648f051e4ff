//! The drivers' orders about money, and how the Rust library performs them. [`commands`] has the same for a script.
//!
//! Each has a transfer `id`, and may name an `account`. A payment also has `to`, an `amount`, and perhaps `once: false`.
//!
//! | `op` | `ok` of the answer |
//! |---|---|
//! | `pay` | `paid`, with `is_repeat`, the `transaction`, and a repeat's `first_time_ms` |
//! | `approve` | The same, or `pending` with a `tally` such as `1 of 2` |
//! | `check` | `checked`. The driver reads the pending order, and remembers it |
//! | `approve_checked` | As for `approve`, of the order that was last checked |
//! | `cancel` | `cancelled` |
//! | `withdraw` | `withdrawn` |
//! | `transfer` | The id's status, with `once`, and a `list` of the reasons of its rejections |
//!
//! | `error` | meaning |
//! |---|---|
//! | `not paid` | That is certain for all calls of this process. Each command is a process of its own |
//! | `id used` | The id was cancelled, or has paid another order |
//! | `id lapsed` | The id has paid this order without `once`, over 7 days ago |
//! | `still pending` | The id awaits approval, and has this `tally` |
//! | `too late` | The id has paid, and cannot be cancelled |
//! | `invalid` | The client refuses the arguments |
//! | `rejected`, `undecided`, `failed` | Nothing about the id is certain |
//!
//! [`protocol_7`] has the orders about rejections and payment runs.

mod commands;
mod protocol_7;

use dgt_client::api::LineEffect;
use dgt_client::{Approval, Error, Payment, PaymentError, Wallet};
use serde_json::{Value, json};
use txfamilies::dec::{PendingTransfer, Tally};

pub(super) use self::commands::Script;

fn text(value: &Value) -> &str {
    value.as_str().unwrap()
}

pub(super) fn is_about_money(order: &Value) -> bool {
    order.get("id").is_some()
}

/// `checked` is the order that was last checked.
pub(super) fn by_rust(
    wallet: Result<Wallet, Error>,
    order: &Value,
    checked: &mut Option<PendingTransfer>,
) -> Value {
    let answer = wallet.map_err(PaymentError::NotSent).and_then(|wallet| perform(wallet, order, checked));
    answer.unwrap_or_else(|error| failure(&error))
}

fn perform(
    mut wallet: Wallet,
    order: &Value,
    checked: &mut Option<PendingTransfer>,
) -> Result<Value, PaymentError> {
    if let Some(account) = order["account"].as_str() {
        wallet = wallet.of_account(account.parse().unwrap());
    }
    if order["once"] == false {
        wallet = wallet.reusing_ids();
    }
    if protocol_7::is_covered(order) {
        return protocol_7::by_rust(&wallet, order);
    }
    let id = order["id"].as_str().unwrap();
    let to = || order["to"].as_str().unwrap().parse().unwrap();
    let amount = || order["amount"].as_u64().unwrap().into();
    let approval = match order["op"].as_str().unwrap() {
        "pay" => Approval::Paid(wallet.pay(to(), amount(), id)?),
        "approve" => wallet.approve(to(), amount(), id)?,
        "check" => {
            *checked = wallet.transfer(id)?.pending;
            return Ok(json!({"ok": "checked"}));
        }
        "approve_checked" => wallet.approve_pending(checked.as_ref().unwrap())?,
        "cancel" => return wallet.cancel(id).map(|_| json!({"ok": "cancelled"})),
        "withdraw" => return wallet.withdraw(id).map(|_| json!({"ok": "withdrawn"})),
        "transfer" => {
            let transfer = wallet.transfer(id)?;
            let reasons =
                transfer.rejections.iter().map(|rejection| rejection.reason.clone().unwrap_or_default());
            let status = format!("{:?}", transfer.status()).to_lowercase();
            return Ok(
                json!({"ok": status, "once": transfer.is_used_for_ever(), "list": Vec::from_iter(reasons)}),
            );
        }
        _ => panic!("unknown order {order}"),
    };
    Ok(answer_of(approval))
}

pub(super) fn answer_of(approval: Approval) -> Value {
    match approval {
        Approval::Paid(Payment { is_repeat, first_time_ms, transaction, receipt, .. }) => json!({
            "ok": "paid",
            "is_repeat": is_repeat,
            "first_time_ms": first_time_ms,
            "transaction": transaction,
            "has_receipt": receipt.is_some(),
        }),
        Approval::Offered(it) => json!({"ok": "offered", "is_repeat": it.is_repeat}),
        Approval::Pending(tally) => json!({"ok": "pending", "tally": in_words(tally)}),
    }
}

pub(super) fn failure(error: &PaymentError) -> Value {
    let mut answer = json!({"text": error.to_string()});
    let kind = match error {
        PaymentError::Rejected { is_final: true, .. } => "not paid",
        PaymentError::Rejected { .. } => "rejected",
        PaymentError::TransferIdUsed(_) => "id used",
        PaymentError::TransferIdLapsed(_) => "id lapsed",
        PaymentError::StillPending { transfer, .. } => {
            answer["tally"] = json!(in_words(transfer.pending.as_ref().unwrap().tally()));
            "still pending"
        }
        PaymentError::AlreadyPaid(_) => "too late",
        PaymentError::RunRefused(plan) => {
            answer["list"] = json!(protocol_7::findings(plan, |effect| *effect == LineEffect::Fault));
            "refused"
        }
        PaymentError::Unknown { .. } => "undecided",
        PaymentError::NotSent(Error::InvalidRequest { .. }) => "invalid",
        _ => "failed",
    };
    answer["error"] = json!(kind);
    answer
}

fn in_words(Tally { approvals, needed }: Tally) -> String {
    format!("{approvals} of {needed}")
}
