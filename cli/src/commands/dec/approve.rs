//! `dgt dec approve`. It signs the very command that it shows. If the first signer replaces the pending command in the
//! meantime, the ledger rejects the approval.

use std::io::Write;

use anyhow::{Context as _, Error, Result, anyhow, bail, ensure};
use clap::Args;
use dgt_client::PaymentError;
use ledger_types::TransactionId;
use txfamilies::dec::{
    AccountId, Coin, Command, Execution, Hold, Instruction, Label, Order, Payer, PendingCommand, RecordName,
    Tally, Trade, is_hold_name,
};

use super::delivery::{Delivery, call_words};
use super::lookup::Lookup;
use super::outcome::SignedCommand;
use super::payers::{EXAMINED, KnownId, Stage};
use super::run::{Checking, payer_of_run};
use super::standing::{awaiting, command_line, explain_use, payer_flag, rejection_lines};
use super::status_fields::signer_name;
use super::wallet::{AsKey, Wallet};
use crate::ask::{has_person, tell};
use crate::connection::pages::Window;
use crate::outcome::{self, Outcome, RefusalCode, Report, WithReport as _};
use crate::output::shell_word;
use crate::parties::names::with_names;
use dgt::clock::utc;

#[derive(Debug, Args)]
pub(crate) struct Approve {
    /// The transfer id.
    tid: Label,
    /// The account that the order belongs to [default: the only account for which the key can approve this id].
    #[arg(long, visible_alias = "from", value_name = "ACCOUNT")]
    by: Option<String>,
    /// Approve a pool payout instead of an account's order.
    #[arg(long, conflicts_with = "by")]
    payout: bool,
    /// Approve the order only if it began with this transaction, which `dgt dec approvals` shows. A script needs
    /// this, because the maker could withdraw the order that it has checked, and begin another with the same transfer id.
    #[arg(long, value_name = "ID")]
    transaction: Option<TransactionId>,
    /// Approve a hold for a contract that names no call. Whoever calls the contract can then choose the terms.
    #[arg(long)]
    without_call: bool,
    #[command(flatten)]
    key: AsKey,
    #[command(flatten)]
    checking: Checking,
}

impl Approve {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<Report> {
        let wallet = Wallet { tid: Some(self.tid.clone()), ..self.key.wallet()? };
        let by = wallet.node.optional_account(self.by.as_deref())?.map(Payer::Account);
        let named = by.or(self.payout.then_some(Payer::Pools));
        // A node that is behind would show an order that was replaced or paid since. Later reads go no further back.
        wallet.node.0.ask(|node| node.transfer(named.unwrap_or(wallet.payer()), &self.tid))?;
        self.approve(out, wallet, named).map_err(checked).with_report(Report::default().step_only())
    }

    fn approve(&self, out: &mut dyn Write, mut wallet: Wallet<'_>, named: Option<Payer>) -> Result<Report> {
        let (node, signer, tid) = (wallet.node, wallet.account(), &self.tid);
        let coin = node.coin()?;
        let mut found = match named {
            Some(payer) => Vec::from_iter(KnownId::find(node, &coin, payer, tid)?),
            None => {
                let (found, end) = KnownId::search(node, &coin, &[signer], tid, &Window::default())?;
                end.whole("accounts")?;
                found
            }
        };
        found.retain(|known| !known.is_freed());
        if let Some(account) = payer_of_run(&wallet, &found, named.is_some())? {
            return self.checking.approve(
                out,
                &wallet.of_payer(account.into()),
                tid,
                self.transaction,
                named.is_some(),
            );
        }
        self.checking.require_unused(tid, &found)?;
        let meant = |payer, first: &Execution| match self.transaction {
            Some(checked) => order_in(node, checked, (payer, tid), named.is_some()),
            // Anyone can open an account that names the key as an owner, but not give that key's approval.
            None if named.is_some() || first.approved_by.contains(&signer) => Some(first.instruction.clone()),
            None => None,
        };
        let Some((transfer, pending)) = choose(node, &found, (signer, tid))? else {
            return nothing_to_approve(out, wallet, &found, (named, tid), meant);
        };
        let first = TransactionId(pending.transaction);
        ensure!(
            self.transaction.is_none_or(|expected| expected == first),
            "nothing was approved: {tid} now belongs to another order, which began with the transaction \
             {first}"
        );
        let mut request = transfer.request(node)?.map_err(|hidden| {
            anyhow!(
                "nothing was approved: {tid} is {hidden}. To approve the order, send the same command with --tid {} \
                 {}",
                shell_word(tid.as_str()),
                payer_flag(transfer.payer).join(" ")
            )
        })?;
        let held = pin(node, &coin, &mut request.instruction)?;
        let (count, needed) = (pending.approved_by.len(), transfer.signers.needed);
        let details =
            node.transfer(transfer.payer, tid)?.pending.filter(|details| details.transaction == first);
        let (signers, rejections) =
            details.map(|details| (details.signers, details.rejections)).unwrap_or_default();
        let approver = |owner: &AccountId| match signers.iter().find(|signer| signer.owner == *owner) {
            Some(signer) if signer.key.is_none_or(|key| AccountId::of_key(&key) != *owner) => {
                format!("{owner} [{}]", signer_name(signer))
            }
            _ => owner.to_string(),
        };
        let approvers = Vec::from_iter(pending.approved_by.keys().map(approver)).join(", ");
        let (asks, lapses) = (request.asks(held.as_deref()), utc(pending.lapses_ms));
        tell(with_names(
            node.0,
            &format!("{asks}\napproved by {approvers} ({count} of {needed}); lapses at {lapses}"),
        ));
        rejection_lines(node, &rejections).iter().for_each(tell);
        ensure!(
            rejections.iter().all(|rejection| rejection.owner != signer),
            "nothing was approved: you have rejected {tid}, so only the other owners can approve this order"
        );
        match (&request.call, request.instruction.order()) {
            (Some(call), _) => tell(call_words(call)),
            (None, Some(Order::Hold { name, .. })) if is_hold_name(name) => bail!(
                "nothing was approved: this hold pays for a contract call that dgt cannot show you. Either the first \
                 approval did not include the call, or this node no longer stores the block with that approval. Try \
                 a node with a longer history; see docs/reference/trades.md"
            ),
            (None, _) => {}
        }
        // After an appointment has lowered the threshold, a repeated approval executes the command.
        if count < needed && pending.approved_by.contains_key(&signer) {
            writeln!(
                out,
                "this key has already approved {tid}, which is still pending, {count} of {needed}"
            )?;
            let next_step = command_line(node, "approve", transfer.payer, tid);
            let report = awaiting(Tally { approvals: count, needed }).with("transfer_status", "pending");
            return Ok(report.and(format!("another signer must run:\n  {next_step}")));
        }
        if self.transaction.is_none() && !has_person() {
            let message = format!(
                "nothing was approved: a script must name the order that it has checked, because the maker can replace \
                 it. If you have checked the order above, add --transaction {first}"
            );
            return Err(outcome::refusal(RefusalCode::Usage, message));
        }
        let is_last = count + 1 >= needed;
        let question = match is_last {
            true if request.instruction.is_offer() => "Approve and open it?",
            true => "Approve and execute it?",
            false => "Approve it?",
        };
        if self.transaction.is_none() {
            wallet.question = Some(question);
        }
        let is_hold = matches!(request.instruction.order(), Some(Order::Hold { .. }));
        let mut wallet = Wallet {
            reuse: request.reuse,
            approves: Some(first),
            knows_issuer: true,
            // A payment to a contract is shown above in full, but a hold leaves its terms to whoever calls.
            without_call: self.without_call || !is_hold,
            delivery: request.call.map(Delivery::Approved),
            ..wallet.of_payer(transfer.payer)
        };
        wallet.send(out, request.instruction)
    }
}

/// The command's own refusals follow a current read of the transfer id.
fn checked(error: Error) -> Error {
    let is_undecided = Report::of_error(&error).outcome() == Some(Outcome::Unknown);
    if is_undecided || Report::client_error(&error).is_some() || outcome::has_open_batch() {
        return error;
    }
    Report::default().id_checked().failing(error)
}

/// The order in the transaction that a checker has looked at, if the node shows that it has this payer and transfer id.
fn order_in(
    node: Lookup<'_>,
    checked: TransactionId,
    (payer, tid): (Payer, &Label),
    is_payer_named: bool,
) -> Option<Instruction> {
    let Ok(Ok(SignedCommand { ticket, account, .. })) = SignedCommand::fetch(node, checked) else {
        return None;
    };
    // Without `by`, a transaction shows only who signed it, and not for which role or member.
    let has_payer =
        Payer::of(&ticket.instruction, account) == Some(payer) || (is_payer_named && ticket.by.is_none());
    (has_payer && ticket.tid.as_ref() == Some(tid)).then_some(ticket.instruction)
}

/// The one pending command that the signer can approve. It fails if there are several.
fn choose<'a>(
    node: Lookup<'_>,
    found: &'a [KnownId],
    (signer, tid): (AccountId, &Label),
) -> Result<Option<(&'a KnownId, &'a PendingCommand)>> {
    let own = Vec::from_iter(found.iter().filter_map(|transfer| match &transfer.stage {
        Stage::Pending(pending) if transfer.has_signer(signer) => Some((transfer, pending)),
        _ => None,
    }));
    if own.len() <= 1 {
        return Ok(own.first().copied());
    }
    let mut lines = Vec::new();
    for (transfer, _) in own.iter().take(EXAMINED) {
        let request = transfer.request(node)?.map_or_else(|why| why.to_string(), |it| it.asks(None));
        lines.push(format!("{request}\n  {}", command_line(node, "approve", transfer.payer, tid)));
    }
    bail!(
        "nothing was approved: {tid} is pending for {} payers; choose one with --by or --payout:\n{}",
        own.len(),
        lines.join("\n")
    )
}

/// Why the signer can approve nothing under this id. If the order that is `meant` was executed, this run is a repeat.
fn nothing_to_approve(
    out: &mut dyn Write,
    wallet: Wallet<'_>,
    found: &[KnownId],
    (named, tid): (Option<Payer>, &Label),
    meant: impl Fn(Payer, &Execution) -> Option<Instruction>,
) -> Result<Report> {
    let signer = wallet.account();
    let own = || found.iter().filter(|known| known.has_signer(signer));
    if let Some(&KnownId { payer, .. }) = own().find(|known| matches!(known.stage, Stage::Used)) {
        return repeat(out, &wallet.of_payer(payer), tid, |first| meant(payer, first));
    }
    let lapsed = own().take(EXAMINED).map(|KnownId { payer, .. }| {
        format!("the approvals of {tid} for {payer} have lapsed, and nothing was paid; send the order again")
    });
    let foreign = found.iter().filter(|known| matches!(known.stage, Stage::Pending(_)));
    let foreign = foreign.take(EXAMINED).map(|KnownId { payer, .. }| {
        format!(
            "{tid} is pending for {payer}, but the key of {signer} is not one of that payer's signers; check --key \
             and --as"
        )
    });
    let lines: Vec<String> = lapsed.chain(foreign).collect();
    ensure!(lines.is_empty(), "nothing to approve: {}", lines.join("\n"));
    let error = anyhow!(
        "no order with the transfer id {tid} is pending for this key: the order was never sent, was withdrawn, has \
         lapsed, or was executed over 7 days ago. Look the id up with `dgt dec transfer ID --by ACCOUNT`"
    );
    Err(match named {
        Some(payer) => wallet.of_payer(payer).before_order(error),
        // Another account may have executed the order, so this is no proof that it is unpaid.
        None => Report::refused(RefusalCode::Usage)
            .and("check --key and --as, and name the paying account with --by")
            .failing(error),
    })
}

/// Reports a transfer id that is in use. `meant` turns the order that has used it into the one that the user means, if
/// that is known.
fn repeat(
    out: &mut dyn Write,
    wallet: &Wallet<'_>,
    tid: &Label,
    meant: impl FnOnce(&Execution) -> Option<Instruction>,
) -> Result<Report> {
    let transfer = wallet.node.transfer(wallet.payer(), tid)?;
    let Some(first) = transfer.execution.as_ref().or(transfer.offer.as_ref()) else {
        if transfer.is_sealed() || transfer.cancellation.is_none() {
            return Err(wallet.undecided(PaymentError::Unknown { reason: explain_use(&transfer) }));
        }
        let ticket = wallet.ticket(Command::Cancel)?;
        return Err(wallet.explain(&ticket, PaymentError::TransferIdUsed(transfer.into())));
    };
    let Some(order) = meant(first) else {
        return Err(wallet
            .before_order(anyhow!("nothing to approve, and dgt cannot tell whether you mean the order that has used the id. That needs --by, \
             and for --transaction a node that still has that transaction")));
    };
    let intent = wallet.intent(order)?;
    match wallet.of_library()?.recall(&intent) {
        Ok(Some(approval)) => wallet.print(out, &intent.ticket, &approval),
        Ok(None) => Err(wallet.before_order(anyhow!("nothing to approve"))),
        Err(error) => Err(wallet.explain(&intent.ticket, error)),
    }
}

/// Checks the payee as if the command had been typed. A settlement is bound to the hold as it is now, whose amount is
/// returned: the first signer may have left open which hold of that name is meant.
fn pin(node: Lookup<'_>, coin: &Coin, instruction: &mut Instruction) -> Result<Option<String>> {
    let command = match instruction {
        Instruction::Command(command) => command,
        Instruction::Trade(Trade::Offer { buyer, .. }) => return check_payee(node, *buyer).map(|()| None),
        _ => return Ok(None),
    };
    match command {
        Command::Order(Order::Settle { name, payer, made_by, .. }) => {
            let hold = node.record::<Hold>(&RecordName::Hold(*payer, name.clone()))?;
            let hold = hold.filter(|hold| *made_by.get_or_insert(hold.made_by) == hold.made_by);
            let hold =
                hold.with_context(|| format!("the hold {name} has already been released or refunded"))?;
            return Ok(Some(coin.amount(hold.units).to_string()));
        }
        Command::Payout { to, .. }
        | Command::Order(
            Order::Pay { to, .. }
            | Order::Hold { payee: to, .. }
            | Order::TokenMint { to, .. }
            | Order::TokenTransfer { to, .. },
        ) => check_payee(node, *to)?,
        _ => {}
    }
    Ok(None)
}

fn check_payee(node: Lookup<'_>, payee: AccountId) -> Result<()> {
    node.check_owned(payee)?;
    if !node.has_account(payee)? {
        tell(format_args!("note: the payee {payee} has no account yet"));
    }
    Ok(())
}
