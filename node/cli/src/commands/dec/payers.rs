//! Finds the payers that know a transfer id, for a signer who has named none.

use std::io::{IsTerminal as _, stdin};

use anyhow::{Result, bail};
use ledger_types::{Protocol, TransactionId};
use txfamilies::dec::{
    AccountId, Approvals, Board, Coin, Command, DecRecord, Label, Payer, PendingCommand, RecordGroup,
    RecordName,
};

use super::lookup::Lookup;
use super::outcome::{Hidden, Request, SignedCommand};
use super::standing::{self, command_line, payer_flag};
use crate::ask::{confirm, tell};
use crate::pages::Window;

/// How many accounts a payment searches for its transfer id. No index leads from a key to the accounts it signs for.
const SEARCHED_ACCOUNTS: u64 = 5_000;
/// How many payers with the same id are examined. Anyone can open accounts that name a key as an owner.
pub(super) const EXAMINED: usize = 10;
/// For how many of a signer's accounts the node is asked about an id that they do not list. Each takes a request.
const ASKED: usize = 100;

/// The payer, the signers and the approvals in a record.
pub(super) fn approvals_in<'r>(record: &'r DecRecord, coin: &Coin) -> Option<(Payer, Board, &'r Approvals)> {
    match record {
        DecRecord::Account(account) => {
            let signers = account.signers(|| anyhow::Ok(coin.clone())).ok()?;
            Some((Payer::Account(account.id), signers, &account.approvals))
        }
        DecRecord::PayoutApprovals(payout) => Some((Payer::Pools, coin.issuers.clone(), &payout.approvals)),
        _ => None,
    }
}

/// A transfer id that one payer knows.
pub(super) struct KnownId {
    pub(super) tid: Label,
    pub(super) payer: Payer,
    pub(super) signers: Board,
    pub(super) stage: Stage,
}

pub(super) enum Stage {
    Pending(PendingCommand),
    /// Its time is over, or all who approved it have been replaced.
    Lapsed(PendingCommand),
    /// Its command was executed, or the id was cancelled.
    Used,
}

impl KnownId {
    fn within(record: &DecRecord, coin: &Coin, tid: &Label, now_ms: u64) -> Option<Self> {
        let (payer, signers, approvals) = approvals_in(record, coin)?;
        let stage = match approvals.pending.get(tid) {
            Some(stored) => {
                let mut current = approvals.clone();
                current.prune(&signers, now_ms);
                current.pending.remove(tid).map_or_else(|| Stage::Lapsed(stored.clone()), Stage::Pending)
            }
            None => approvals.is_used(tid, now_ms).then_some(Stage::Used)?,
        };
        Some(Self { tid: tid.clone(), payer, signers, stage })
    }

    /// Asks the node about an id that the payer's own record does not have.
    fn unlisted(
        node: Lookup<'_>,
        (payer, signers): (Payer, Board),
        tid: &Label,
        now_ms: u64,
    ) -> Result<Option<Self>> {
        let is_used = now_ms < node.transfer(payer, tid)?.free_ms;
        Ok(is_used.then(|| Self { tid: tid.clone(), payer, signers, stage: Stage::Used }))
    }

    pub(super) fn find(node: Lookup<'_>, coin: &Coin, payer: Payer, tid: &Label) -> Result<Option<Self>> {
        let Some(record) = node.any_record(&payer.record(tid))? else { return Ok(None) };
        let now_ms = node.0.now_ms()?;
        match (Self::within(&record, coin, tid, now_ms), approvals_in(&record, coin)) {
            (None, Some((_, signers, _))) if has_records(node)? => {
                Self::unlisted(node, (payer, signers), tid, now_ms)
            }
            (found, _) => Ok(found),
        }
    }

    /// Looks for the id among the pools, the consortium's account and the accounts in `window`. Also returns the number
    /// of these accounts.
    pub(super) fn search(
        node: Lookup<'_>,
        coin: &Coin,
        signer: AccountId,
        tid: &Label,
        window: &Window,
    ) -> Result<(Vec<Self>, u64)> {
        let consortium = Payer::Account(coin.charter.consortium);
        let mut found = Vec::from_iter(Self::find(node, coin, Payer::Pools, tid)?);
        found.extend(Self::find(node, coin, consortium, tid)?);
        let (mut accounts, now_ms) = (0, node.0.now_ms()?);
        let mut to_ask = Vec::new();
        node.scan(RecordGroup::Accounts.prefix(), window, |records| {
            accounts += records.len() as u64;
            for record in records {
                let Some((payer, signers, _)) = approvals_in(record, coin) else { continue };
                match Self::within(record, coin, tid, now_ms) {
                    _ if payer == consortium => {}
                    Some(known) => found.push(known),
                    None if signers.terms.contains_key(&signer) => to_ask.push((payer, signers)),
                    None => {}
                }
            }
            Ok(())
        })?;
        if has_records(node)? {
            if to_ask.len() > ASKED {
                tell(format_args!(
                    "warning: only {ASKED} of this key's {} accounts were asked whether they have used {tid}; --by names \
                     the account",
                    to_ask.len()
                ));
            }
            for payer in to_ask.into_iter().take(ASKED) {
                found.extend(Self::unlisted(node, payer, tid, now_ms)?);
            }
        }
        Ok((found, accounts))
    }

    pub(super) fn has_signer(&self, signer: AccountId) -> bool {
        self.signers.terms.contains_key(&signer)
    }

    pub(super) fn request(&self, node: Lookup<'_>) -> Result<Result<Request, Hidden>> {
        match &self.stage {
            Stage::Pending(first) | Stage::Lapsed(first) => begun(node, self.payer, &self.tid, first),
            Stage::Used => {
                let transfer = node.transfer(self.payer, &self.tid)?;
                let execution = transfer.execution.as_ref().filter(|_| transfer.cancellation.is_none());
                Ok(execution.map(|it| standing::executed(&transfer, it)).ok_or(Hidden::Pruned))
            }
        }
    }
}

/// Whether transfer ids have records of their own, and no quota.
pub(super) fn has_records(node: Lookup<'_>) -> Result<bool> {
    Ok(node.0.protocol()? >= Protocol::V6)
}

/// The command that these approvals are for.
pub(super) fn begun(
    node: Lookup<'_>,
    payer: Payer,
    tid: &Label,
    approvals: &PendingCommand,
) -> Result<Result<Request, Hidden>> {
    let first = TransactionId(approvals.transaction);
    let hidden = match SignedCommand::fetch(node, first)? {
        // A command without `by` shows only who really signed it, which may be a role's user or a later admin key.
        Ok(signed) => return Ok(Ok(Request { payer, ..signed.request() })),
        Err(hidden) => hidden,
    };
    let transfer = node.transfer(payer, tid)?;
    let is_same = transfer.pending.as_ref().is_some_and(|pending| pending.transaction == first);
    Ok(standing::pending(&transfer).filter(|_| is_same).ok_or(hidden))
}

/// Refuses a command for the key's own account if its transfer id shows that another payer was meant.
pub(super) fn check_own(node: Lookup<'_>, own: AccountId, tid: &Label, command: &Command) -> Result<()> {
    let coin = node.coin()?;
    if KnownId::find(node, &coin, Payer::Account(own), tid)?.is_some() {
        return Ok(());
    }
    let (mut found, accounts) = KnownId::search(node, &coin, own, tid, &Window::first(SEARCHED_ACCOUNTS))?;
    found.sort_by_key(|transfer| !matches!(transfer.stage, Stage::Pending(_)));
    let otherwise = format!("To act for this key's own account, use another transfer id or --by {own}");
    for transfer in found.iter().filter(|transfer| transfer.has_signer(own)).take(EXAMINED) {
        let (payer, flag) = (transfer.payer, payer_flag(transfer.payer).join(" "));
        let theirs = transfer.request(node)?;
        let is_same = theirs.as_ref().is_ok_and(|it| command.repeats(&it.command));
        let request = theirs.map_or_else(|why| why.to_string(), |it| it.asks(None));
        match (&transfer.stage, command) {
            // A refusal would let a stranger keep the key from voiding a payment.
            (Stage::Pending(_), Command::Cancel) => {
                tell(format_args!(
                    "warning: {tid} is pending for {payer}, and stays so because {flag} is missing"
                ));
                return confirm("Void the id for this key's own account instead?");
            }
            (Stage::Pending(_), _) => bail!(
                "nothing was sent: this key is a signer of a pending command with this transfer id: {request}\n\
                 {}, so this command would use the key's own account. To approve the pending one, run:\n  {}\n{otherwise}",
                match payer {
                    Payer::Pools => "That is a `dgt dec payout`".to_owned(),
                    Payer::Account(_) => format!("{flag} is missing"),
                },
                command_line(node, "approve", payer, tid)
            ),
            (Stage::Used, _) if is_same => bail!(
                "nothing was sent: {flag} is missing, and that account has already done this: {request}\n{otherwise}"
            ),
            (Stage::Lapsed(_), _) if is_same => bail!(
                "nothing was sent: {flag} is missing, and the approvals for that account have lapsed: {request}\n\
                 {otherwise}"
            ),
            _ => {}
        }
    }
    if accounts >= SEARCHED_ACCOUNTS {
        tell(format_args!(
            "warning: only {accounts} accounts were searched for a pending {tid}, and this command uses the key's \
             own account; --by names the account and saves the search"
        ));
    }
    Ok(())
}

/// Warns if the key could approve the same payment for another account, whatever its transfer id. Only a person's
/// payment waits for a search of the accounts: for scripts, the consortium's account is enough.
pub(super) fn check_twin(node: Lookup<'_>, own: AccountId, command: &Command) -> Result<()> {
    let Some(coin) = node.record::<Coin>(&RecordName::Coin)? else { return Ok(()) };
    let (mut waiting, now_ms) = (Vec::new(), node.0.now_ms()?);
    let mut examine = |records: &[DecRecord]| {
        for (payer, signers, approvals) in records.iter().filter_map(|record| approvals_in(record, &coin)) {
            let is_shared = signers.terms.contains_key(&own) && payer != Payer::Account(own);
            let open = approvals.pending.iter().filter(|(_, first)| is_shared && now_ms < first.lapses_ms);
            waiting.extend(open.map(|(tid, first)| (payer, tid.clone(), first.clone())));
        }
        Ok(())
    };
    examine(node.any_record(&RecordName::Account(coin.charter.consortium))?.as_slice())?;
    if stdin().is_terminal() {
        node.scan(RecordGroup::Accounts.prefix(), &Window::first(SEARCHED_ACCOUNTS), examine)?;
    }
    for (payer, tid, first) in waiting.into_iter().take(EXAMINED) {
        let theirs = begun(node, payer, &tid, &first)?;
        if theirs.is_ok_and(|it| command.repeats(&it.command)) {
            tell(format_args!(
                "warning: this pays from the key's own account, but the same payment is pending for {payer}, and \
                 stays so. To approve that one instead:\n  {}",
                command_line(node, "approve", payer, &tid)
            ));
            return confirm("Pay from the key's own account as well?");
        }
    }
    Ok(())
}
