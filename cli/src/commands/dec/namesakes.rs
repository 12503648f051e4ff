//! Finds what a user may mean by a text that is the transfer id of no order: a hold's name, or a line of a pending run.
//!
//! The ledger closes any text as a transfer id, and reports any text as free. Neither shows anything about these.

use std::collections::BTreeMap;

use anyhow::{Context as _, Result, ensure};
use dgt_client::api::PaymentRun;
use ledger_types::TransactionId;
use txfamilies::dec::{AccountId, Hold, Instruction, Label, Order, RecordName, Transfer, TransferStatus};

use super::lookup::Lookup;
use super::outcome::SignedCommand;
use super::standing::command_line;
use dgt::clock::utc;

/// How many pending parts of runs are read. Each takes a request.
const SEARCHED_PARTS: usize = 200;

/// Whether the ledger shows an order under the id: pending, executed, offered or rejected.
pub(super) fn has_order(transfer: &Transfer) -> bool {
    let is_unused = matches!(transfer.status(), TransferStatus::Free | TransferStatus::Cancelled);
    !is_unused || transfer.execution.is_some() || transfer.offer.is_some() || transfer.rejected.is_some()
}

/// Describes the payer's open hold with this name, and the way to get its coins back.
pub(super) fn open_hold(node: Lookup<'_>, payer: AccountId, name: &Label) -> Result<Option<String>> {
    let Some(hold) = node.record::<Hold>(&RecordName::Hold(payer, name.clone()))? else { return Ok(None) };
    let made_by = TransactionId(hold.made_by);
    let origin = match SignedCommand::fetch(node, made_by)?.ok().and_then(|signed| signed.ticket.tid) {
        Some(tid) => format!("under the transfer id {tid}"),
        None => format!("by the transaction {made_by}"),
    };
    Ok(Some(format!(
        "{name} is the name of an open hold of {payer}, which was made {origin}. Closing a transfer id does not stop \
         the hold, which can still be released. To return the coins, use `dgt dec refund`: the payee or arbiter can \
         do so now, and the payer after {}",
        utc(hold.until_ms)
    )))
}

/// The names inside an account's pending orders.
#[derive(Default)]
pub(super) struct PendingNames {
    /// The transfer id of the order that would make each hold.
    holds: BTreeMap<Label, Label>,
    /// The id of the run that has each line.
    lines: BTreeMap<String, Label>,
    /// Why names may be missing.
    pub(super) gap: Option<String>,
}

impl PendingNames {
    pub(super) fn of(node: Lookup<'_>, account: AccountId) -> Self {
        let mut names = Self::default();
        if let Err(error) = names.read(node, account) {
            names.gap = Some(format!("{error:#}"));
        }
        names
    }

    fn read(&mut self, node: Lookup<'_>, account: AccountId) -> Result<()> {
        let mut parts = Vec::new();
        for pending in node.0.client()?.pending_orders(Some(&account), None) {
            let pending = pending?;
            let order = pending.order.map(|order| Instruction::from_bytes(&order.encoded.0)).transpose()?;
            if let Some(Order::Hold { name, .. }) = order.as_ref().and_then(Instruction::order) {
                self.holds.insert(name.clone(), pending.id.parse()?);
            }
            parts.extend(pending.run);
        }
        let path = format!("/dec/accounts/{account}/run");
        for part in parts.iter().take(SEARCHED_PARTS) {
            let (id, number) = (part.id.parse::<Label>()?, part.part.to_string());
            let run: PaymentRun = node.0.data(&path, &[("id", id.as_str()), ("part", number.as_str())])?;
            let lines =
                run.lines.with_context(|| format!("this node does not have the lines of the run {id}"))?;
            self.lines.extend(lines.into_iter().map(|line| (line.id, id.clone())));
        }
        ensure!(parts.len() <= SEARCHED_PARTS, "only {SEARCHED_PARTS} pending parts of runs were searched");
        Ok(())
    }

    pub(super) fn run_with_line(&self, tid: &Label) -> Option<&Label> {
        self.lines.get(tid.as_str())
    }

    /// Describes the pending order that contains this name, and the way to stop that order.
    pub(super) fn describe(&self, node: Lookup<'_>, account: AccountId, name: &Label) -> Option<String> {
        let reject = |tid| command_line(node, "reject", account.into(), tid);
        if let Some(run) = self.run_with_line(name) {
            return Some(format!(
                "{name} is a line of the pending run {run}, and cannot be stopped without blocking that run. To stop \
                 the line, reject the run, and enter the other lines under a new --tid:\n  {}",
                reject(run)
            ));
        }
        let tid = self.holds.get(name)?;
        Some(format!(
            "{name} is the name of a hold that awaits approval under the transfer id {tid}. To stop the hold, run:\n  {}",
            reject(tid)
        ))
    }
}
