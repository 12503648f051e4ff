//! `dgt dec transfer`: what has become of a transfer id.

use std::io::Write;

use anyhow::{Result, bail};
use clap::Args;
use dgt_client::api::{PaymentRun, RunPart};
use ledger_types::TransactionId;
use serde_json::{Value, json};
use txfamilies::dec::{
    AccountId, Instruction, Label, Payer, Reuse, Transfer, TransferRecord, TransferStatus,
};

use super::delivery::{call_document, call_shape};
use super::lookup::Lookup;
use super::namesakes::{PendingNames, has_order, open_hold};
use super::reports::Whose;
use super::standing::can_reject;
use super::status_fields::{self, status};
use crate::ask::tell;
use crate::output::{DocumentFormat, DocumentStyle, print_document};
use crate::proof::{fetch_proof, fetch_state_proof};
use crate::reading::readable::{execution_document, order_document, order_shape};
use dgt::clock::utc;

#[derive(Debug, Args)]
#[command(mut_arg("account", |account| account.long("by").visible_alias("from").help(BY_HELP)))]
pub(crate) struct ShowTransfer {
    /// The transfer id.
    tid: Label,
    #[command(flatten)]
    whose: Whose,
    /// Show a pool payout instead of an account's order.
    #[arg(long, conflicts_with_all = ["account", "acting"])]
    payout: bool,
    /// Print a proof of the payment, which `dgt verify-proof` checks offline. Fails if the id has not paid.
    #[arg(long)]
    proof: bool,
    #[command(flatten)]
    block: crate::connection::chosen_block::BlockFlag,
    #[command(flatten)]
    style: DocumentStyle,
}

const BY_HELP: &str = "The account that pays, or offers [default: the key's account]";

impl ShowTransfer {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<()> {
        let connection = self.block.pin(&self.whose.connection)?;
        let node = Lookup(&connection);
        let payer = if self.payout { Payer::Pools } else { Payer::Account(self.whose.id()?) };
        let current = || connection.ask(|client| client.transfer(payer, &self.tid));
        if self.proof {
            // The proof of a payment is valid from any node, so only a missing payment needs confirmation.
            let known = node.transfer(payer, &self.tid)?;
            let transfer = if known.execution.is_some() { known } else { current()? };
            return print_document(out, DocumentFormat::Json, &proof(node, &transfer)?);
        }
        let transfer = current()?;
        if transfer.status() == TransferStatus::Free && transfer.execution.is_none() {
            tell(format_args!(
                "note: no payment of {payer} is known under this id. Transfer ids are separate for each payer; to \
                 look up another payer's id, pass --by. The ledger has forgotten ids that paid before protocol 6"
            ));
        }
        if let Payer::Account(account) = payer
            && !has_order(&transfer)
        {
            for remark in namesakes(node, account, &transfer) {
                tell(format_args!("note: {remark}"));
            }
        }
        let mut document = document(&transfer);
        if let Some(remark) = status_fields::shared_key_remark(&transfer.signers) {
            tell(format_args!("note: {remark}"));
        }
        if let Some(run) = run_of(node, &transfer)? {
            // The other fields are those of the first part, which may be the only one that has paid.
            if run.id == self.tid.as_str() && run.parts.len() > 1 {
                document["status"] = status_fields::status_of_run(&run).into();
                let is_void = |part: &RunPart| part.transfer.once && part.transfer.cancellation.is_some();
                document["void"] = run.parts.iter().all(is_void).into();
            }
            document["run"] = status_fields::run(&run);
        }
        print_document(out, self.style.format, &document)
    }
}

/// What the user may mean by an id without an order. The status is right without this, so a failed lookup is only noted.
fn namesakes(node: Lookup<'_>, account: AccountId, transfer: &Transfer) -> Vec<String> {
    let (tid, mut remarks) = (&transfer.tid, Vec::new());
    if transfer.is_void() {
        remarks.push("the id is closed, but the ledger shows no order under it".to_owned());
    }
    remarks.extend(
        open_hold(node, account, tid)
            .unwrap_or_else(|error| Some(format!("cannot check whether {tid} names a hold: {error:#}"))),
    );
    if can_reject(node) {
        let pending = PendingNames::of(node, account);
        let gap = |gap| format!("cannot check whether {tid} is part of a pending order: {gap}");
        remarks.extend(pending.describe(node, account, tid).or_else(|| pending.gap.as_ref().map(gap)));
    }
    remarks
}

/// The payment run of which the id names a part. A first part may have lapsed while later ones are pending or paid.
fn run_of(node: Lookup<'_>, transfer: &Transfer) -> Result<Option<PaymentRun>> {
    let Payer::Account(account) = transfer.payer else { return Ok(None) };
    let pending = transfer.pending.as_ref().and_then(|pending| pending.instruction.as_ref());
    let executed = transfer.execution.as_ref().map(|execution| &execution.instruction);
    let may_be_run = match pending.or(executed).or(transfer.rejected.as_ref()) {
        Some(instruction) => instruction.run().is_some(),
        None => transfer.offer.is_none() && can_reject(node),
    };
    if !may_be_run {
        return Ok(None);
    }
    node.0.ask(|node| node.payment_run(&account, &transfer.tid))
}

/// Proves the id's record, which a node has even after it has pruned the block. Without one, proves the transaction.
fn proof(node: Lookup<'_>, transfer: &Transfer) -> Result<Value> {
    let Transfer { payer, tid, .. } = transfer;
    let Some(execution) = &transfer.execution else {
        let advice = transfer.rejections.last().map(|rejection| {
            format!(
                "\nTo prove the rejection and its reason, run:\n  dgt transaction proof {}",
                rejection.transaction
            )
        });
        bail!(
            "this node has found no payment to prove: the transfer id {tid} of {payer} is {}{}",
            status(transfer),
            advice.unwrap_or_default()
        );
    };
    let address = TransferRecord::address(payer.account(), tid);
    let record = node.0.state(&address)?.map(|value| TransferRecord::decode(&value)).transpose()?;
    if record.is_some_and(|record| record.execution.is_some()) {
        return fetch_state_proof(node.0, &address);
    }
    fetch_proof(node.0, &TransactionId(execution.transaction).to_string(), None)
}

fn document(transfer: &Transfer) -> Value {
    let once = transfer.is_used_for_ever();
    let pending = transfer.pending.as_ref().map(|pending| {
        json!({
            "approved_by": Value::from_iter(pending.approved_by.iter().map(AccountId::to_string)),
            "call": pending.call.as_ref().map(|call| call_document(&call_shape(call))),
            "command": pending.instruction.as_ref().map(ToString::to_string),
            "lapses": utc(pending.lapses_ms),
            "needed": pending.needed,
            "once": pending.reuse == Reuse::Never,
            "order": pending.instruction.as_ref().map(|it| order_document(&order_shape(it))),
            "transaction": pending.transaction,
        })
    });
    let cancellation = transfer
        .cancellation
        .map(|it| json!({"time": utc(it.time_ms), "transaction": TransactionId(it.transaction)}));
    json!({
        "cancellation": cancellation,
        "execution": transfer.execution.as_ref().map(execution_document),
        "free_from": (transfer.free_ms > 0 && !once).then(|| utc(transfer.free_ms)),
        "offer": transfer.offer.as_ref().map(execution_document),
        "once": once,
        "payer": if transfer.payer == Payer::Pools { "pools".to_owned() } else { transfer.payer.to_string() },
        "pending": pending,
        "rejected": transfer.rejected.as_ref().map(Instruction::to_string),
        "rejections": status_fields::rejections(&transfer.rejections),
        "signers": status_fields::signers(&transfer.signers),
        "status": status(transfer),
        "tid": transfer.tid.as_str(),
        "void": transfer.is_void(),
    })
}
