//! The fields with which `dgt dec transfer`, `dgt dec approvals` and the JSON outcome show an id's status, rejections,
//! signers and payment runs.

use dgt_client::api::{PartState, PaymentRun, RunStatus};
use serde_json::{Value, json};
use txfamilies::dec::{ApprovalSigner, OrderRejection, Transfer, TransferStatus};

use crate::output::printable;
use dgt::clock::utc;

pub(super) fn status(transfer: &Transfer) -> &'static str {
    match transfer.status() {
        TransferStatus::Free => "free",
        TransferStatus::Pending => "pending",
        TransferStatus::Offered => "offered",
        TransferStatus::Expired => "expired",
        TransferStatus::Cancelled => "cancelled",
        TransferStatus::Done => "done",
        TransferStatus::Used => "used",
    }
}

pub(super) fn rejections(rejections: &[OrderRejection]) -> Value {
    let document = |OrderRejection { owner, transaction, time_ms, reason }: &OrderRejection| json!({"owner": owner.to_string(), "reason": reason, "time": utc(*time_ms), "transaction": transaction});
    rejections.iter().map(document).collect()
}

pub(super) fn signers(signers: &[ApprovalSigner]) -> Value {
    let document = |ApprovalSigner { owner, key, transaction, user }: &ApprovalSigner| {
        let key = key.as_ref().map(ToString::to_string);
        json!({"key": key, "owner": owner.to_string(), "transaction": transaction, "user": user})
    };
    signers.iter().map(document).collect()
}

/// The user who signed, or else the key.
pub(super) fn signer_name(signer: &ApprovalSigner) -> String {
    match (&signer.user, signer.key) {
        (Some(user), _) => printable(user),
        (None, Some(key)) => format!("the key {key}"),
        (None, None) => "signer unknown".to_owned(),
    }
}

/// A remark if one key has given the approvals of several owners, so that four eyes were only two.
pub(super) fn shared_key_remark(signers: &[ApprovalSigner]) -> Option<String> {
    signers.iter().filter(|signer| signer.key.is_some()).find_map(|signer| {
        let owners = signers.iter().filter(|other| other.key == signer.key).count();
        (owners > 1).then(|| format!("one key signed for {owners} owners: {}", signer_name(signer)))
    })
}

/// All parts of a run. `count` and `total` cover the parts that are pending or paid.
pub(super) fn run(run: &PaymentRun) -> Value {
    let parts = run.parts.iter().map(|part| {
        let summary = part.transfer.run.as_ref();
        json!({
            "count": summary.map(|summary| summary.count),
            "part": part.part,
            "state": part.state,
            "tid": part.transfer.id,
            "total": summary.map(|summary| &summary.total),
        })
    });
    json!({
        "count": run.count,
        "id": run.id,
        "paid": run.paid,
        "parts": Value::from_iter(parts),
        "status": run.status,
        "total": run.total,
    })
}

/// The status of a whole run, in the words for a transfer id. A run that is neither is `incomplete`.
pub(super) fn status_of_run(run: &PaymentRun) -> &'static str {
    match run.status {
        RunStatus::Paid => "done",
        RunStatus::Pending => "pending",
        _ if run.parts.iter().all(|part| part.state == PartState::Void) => "cancelled",
        _ => "incomplete",
    }
}
