//! `dgt dec approve`. It signs the very command that it shows. If the first signer replaces the pending command in the
//! meantime, the ledger rejects the approval.

use std::io::Write;

use anyhow::{Context as _, Result, anyhow, bail, ensure};
use clap::Args;
use ledger_types::TransactionId;
use txfamilies::dec::{
    AccountId, Coin, Command, Hold, Instruction, Label, Order, Payer, PendingCommand, RecordName, Tally,
    Trade, is_hold_name,
};

use super::cautions::EXPECTED_ISSUER;
use super::conclusion::Conclusion;
use super::delivery::{Delivery, call_words};
use super::lookup::Lookup;
use super::outcome::SignedCommand;
use super::payers::{EXAMINED, KnownId, Stage};
use super::run::{Checking, payer_of_run};
use super::standing::{command_line, payer_flag, rejection_lines};
use super::status_fields::signer_name;
use super::wallet::{AsKey, Wallet};
use crate::ask::{NoDoubt, is_strict, tell, warn};
use crate::connection::pages::Window;
use crate::outcome::{self, RefusalCode};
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
    /// Approve the order only if it began with this transaction, which `dgt dec approvals` shows. A script that
    /// checks an order before approving it needs this, because the signers could cancel the order and begin another
    /// with the same transfer id. Required with --strict.
    #[arg(long, value_name = "ID")]
    transaction: Option<TransactionId>,
    #[command(flatten)]
    key: AsKey,
    #[command(flatten)]
    checking: Checking,
}

impl Approve {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<()> {
        let wallet = self.key.wallet()?;
        let (node, signer, tid) = (wallet.node, wallet.account(), &self.tid);
        outcome::add("transfer_id", tid.as_str());
        let coin = node.coin()?;
        let by = node.optional_account(self.by.as_deref())?.map(Payer::Account);
        let named = by.or(self.payout.then_some(Payer::Pools));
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
            let repeat_with = if named.is_some() { Vec::new() } else { payer_flag(account.into()) };
            let wallet = Wallet { by: Some(account), repeat_with, ..wallet };
            return self.checking.approve(out, wallet, tid, self.transaction, named.is_some());
        }
        self.checking.require_unused(tid, &found)?;
        let meant = |payer, executed: &Instruction| match self.transaction {
            Some(checked) => order_in(node, checked, (payer, tid), named.is_some()),
            None => named.is_some().then(|| executed.clone()),
        };
        let Some((transfer, pending)) = choose(node, &found, (signer, tid))? else {
            return nothing_to_approve(&wallet, &found, tid, meant)?.publish();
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
        let by = if let Payer::Account(id) = transfer.payer { Some(id) } else { None };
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
            let error = anyhow!(
                "this key has already approved {tid}, which is still pending, {count} of {needed}; another signer must run:\n  {}",
                command_line(node, "approve", transfer.payer, tid)
            );
            return Conclusion::awaiting(Tally { approvals: count, needed }).failing(error).publish();
        }
        let mut repeat_with = if named.is_some() { Vec::new() } else { payer_flag(transfer.payer) };
        if self.transaction.is_none() {
            repeat_with.extend(["--transaction".to_owned(), first.to_string()]);
        }
        if self.transaction.is_none() && is_strict() {
            outcome::note_refusal(RefusalCode::Strict);
            bail!(
                "with --strict, you must identify the order that you have checked: add --transaction {first}"
            );
        }
        let is_last = count + 1 >= needed;
        let question = match is_last {
            true if request.instruction.is_offer() => "Approve and open it?",
            true => "Approve and execute it?",
            false => "Approve it?",
        };
        let wallet = Wallet {
            by,
            tid: Some(self.tid.clone()),
            reuse: request.reuse,
            approves: Some(first),
            // The call must not run after a mere approval of its hold.
            now: is_last && request.call.is_some(),
            repeat_with,
            // A script that names the transaction has looked at it.
            question: (!is_strict()).then_some(question),
            answered: self.transaction.map(|_| EXPECTED_ISSUER),
            delivery: request.call.map(Delivery::Approved),
            ..wallet
        };
        wallet.send(out, request.instruction)
    }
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
    wallet: &Wallet<'_>,
    found: &[KnownId],
    tid: &Label,
    meant: impl Fn(Payer, &Instruction) -> Option<Instruction>,
) -> Result<Conclusion> {
    let (signer, mut conclusion, mut lines) = (wallet.account(), Conclusion::default(), Vec::new());
    for KnownId { payer, stage, .. } in found.iter().filter(|it| it.has_signer(signer)).take(EXAMINED) {
        if !matches!(stage, Stage::Used) {
            lines.push(format!(
                "the approvals of {tid} for {payer} have lapsed, and nothing was paid; send the order again"
            ));
            continue;
        }
        let mut earlier = wallet.earlier_use((*payer, tid), |first| meant(*payer, first))?;
        lines.append(&mut earlier.lines);
        if conclusion.outcome.is_none() {
            conclusion = earlier;
        }
    }
    let foreign = found.iter().filter(|known| matches!(known.stage, Stage::Pending(_)));
    lines.extend(foreign.take(EXAMINED).map(|KnownId { payer, .. }| {
        format!(
            "{tid} is pending for {payer}, but the key of {signer} is not one of that payer's signers; check --key \
             and --as"
        )
    }));
    ensure!(
        !lines.is_empty(),
        "no order with the transfer id {tid} is pending for this key: the order was never sent, was cancelled, has \
         lapsed, or was executed over 7 days ago. Look the id up with `dgt dec transfer ID --by ACCOUNT`"
    );
    Ok(conclusion.failing(anyhow!("nothing to approve: {}", lines.join("\n"))))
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
        warn(NoDoubt::Certain, format_args!("the payee {payee} has no account yet"));
    }
    Ok(())
}
