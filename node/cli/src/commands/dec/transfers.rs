//! Finds out what has become of a transfer id. Each payer has its own ids, approvals and signers.

use std::fmt;
use std::io::{IsTerminal as _, stdin};

use anyhow::{Result, bail};
use ledger_types::TransactionId;
use txfamilies::dec::{
    Account, AccountId, Approvals, Board, Coin, Command, DecRecord, Label, PendingCommand, RecordGroup,
    RecordName,
};

use super::lookup::Lookup;
use super::outcome::{Hidden, Outcome, SignedCommand, as_typed};
use crate::ask::{confirm, tell};
use crate::output::shell_word;
use crate::pages::Window;
use dgt::clock::utc;

/// How many accounts a payment searches for its transfer id. No index leads from a key to the accounts it signs for.
const SEARCHED_ACCOUNTS: u64 = 5_000;
/// How many payers with the same id are examined. Anyone can open accounts that name a key as an owner.
pub(super) const EXAMINED: usize = 10;
/// How many revisions of a payer's record are searched for the command that used an id.
const SEARCHED_REVISIONS: u64 = 5_000;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Payer {
    Pools,
    Account(AccountId),
}

impl Payer {
    /// The payer among whose ids the command's transfer id counts. Other commands ignore theirs.
    pub(super) fn of(command: &Command, account: AccountId) -> Option<Self> {
        match command {
            Command::Payout { .. } | Command::CancelPayout => Some(Self::Pools),
            Command::Order(_) | Command::Cancel => Some(Self::Account(account)),
            _ => None,
        }
    }

    /// The arguments that select this payer in `approve` and `cancel`.
    pub(super) fn flag(self) -> Vec<String> {
        match self {
            Self::Pools => vec!["--payout".to_owned()],
            Self::Account(id) => vec!["--by".to_owned(), id.to_string()],
        }
    }

    fn record(self, tid: &Label) -> RecordName {
        match self {
            Self::Pools => RecordName::PayoutApprovals(tid.clone()),
            Self::Account(id) => RecordName::Account(id),
        }
    }
}

impl fmt::Display for Payer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Pools => f.write_str("the pools"),
            Self::Account(id) => id.fmt(f),
        }
    }
}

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
pub(super) struct Transfer {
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

impl Transfer {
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

    pub(super) fn find(node: Lookup<'_>, coin: &Coin, payer: Payer, tid: &Label) -> Result<Option<Self>> {
        let Some(record) = node.any_record(&payer.record(tid))? else { return Ok(None) };
        Ok(Self::within(&record, coin, tid, node.0.now_ms()?))
    }

    /// Looks for the id among the pools, the consortium's account and the accounts in `window`. Also returns the number
    /// of these accounts.
    pub(super) fn search(
        node: Lookup<'_>,
        coin: &Coin,
        tid: &Label,
        window: &Window,
    ) -> Result<(Vec<Self>, u64)> {
        let consortium = Payer::Account(coin.charter.consortium);
        let mut found = Vec::from_iter(Self::find(node, coin, Payer::Pools, tid)?);
        found.extend(Self::find(node, coin, consortium, tid)?);
        let (mut accounts, now_ms) = (0, node.0.now_ms()?);
        node.scan(RecordGroup::Accounts.prefix(), window, |records| {
            accounts += records.len() as u64;
            let transfers = records.iter().filter_map(|record| Self::within(record, coin, tid, now_ms));
            found.extend(transfers.filter(|transfer| transfer.payer != consortium));
            Ok(())
        })?;
        Ok((found, accounts))
    }

    pub(super) fn has_signer(&self, signer: AccountId) -> bool {
        self.signers.terms.contains_key(&signer)
    }

    fn command(&self, node: Lookup<'_>) -> Result<Result<SignedCommand, Hidden>> {
        match &self.stage {
            Stage::Pending(first) | Stage::Lapsed(first) => {
                SignedCommand::fetch(node, TransactionId(first.transaction))
            }
            Stage::Used => {
                let used = last_use(node, self.payer, &self.tid)?;
                Ok(used.map(|(command, _)| command).ok_or(Hidden::OfContract))
            }
        }
    }
}

/// The command with which a signer approves a payer's pending command.
pub(super) fn approve_command(node: Lookup<'_>, payer: Payer, tid: &Label) -> String {
    let (word, flags) = (shell_word(tid.as_str()), payer.flag().join(" ") + &node.0.flag());
    match tid.as_str().starts_with('-') {
        true => format!("dgt dec approve {flags} -- {word}"),
        false => format!("dgt dec approve {word} {flags}"),
    }
}

/// Refuses a command for the key's own account if its transfer id shows that another payer was meant.
pub(super) fn check_own(node: Lookup<'_>, own: AccountId, tid: &Label, command: &Command) -> Result<()> {
    let coin = node.coin()?;
    if Transfer::find(node, &coin, Payer::Account(own), tid)?.is_some() {
        return Ok(());
    }
    let (mut found, accounts) = Transfer::search(node, &coin, tid, &Window::first(SEARCHED_ACCOUNTS))?;
    found.sort_by_key(|transfer| !matches!(transfer.stage, Stage::Pending(_)));
    let otherwise = format!("To act for this key's own account, use another transfer id or --by {own}");
    for transfer in found.iter().filter(|transfer| transfer.has_signer(own)).take(EXAMINED) {
        let (payer, flag) = (transfer.payer, transfer.payer.flag().join(" "));
        let theirs = transfer.command(node)?;
        let is_same = theirs.as_ref().is_ok_and(|it| as_typed(&it.payload.command) == as_typed(command));
        let request = theirs.map_or_else(|why| why.to_string(), |it| it.request(None));
        match (&transfer.stage, command) {
            // A refusal would let a stranger keep the key from voiding a payment.
            (Stage::Pending(_), Command::Cancel) => {
                tell(format_args!(
                    "warning: {tid} is pending for {payer}, and stays so because {flag} is missing"
                ));
                return confirm("Void the id for this key's own account instead?");
            }
            (Stage::Pending(_), _) => bail!(
                "nothing was paid: this key is a signer of a pending command with this transfer id: {request}\n\
                 {}, so this command would use the key's own account. To approve the pending one, run:\n  {}\n{otherwise}",
                match payer {
                    Payer::Pools => "That is a `dgt dec payout`".to_owned(),
                    Payer::Account(_) => format!("{flag} is missing"),
                },
                approve_command(node, payer, tid)
            ),
            (Stage::Used, _) if is_same => bail!(
                "nothing was paid: {flag} is missing, and that account has already done this: {request}\n{otherwise}"
            ),
            (Stage::Lapsed(_), _) if is_same => bail!(
                "nothing was paid: {flag} is missing, and the approvals for that account have lapsed: {request}\n\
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
            waiting.extend(open.map(|(tid, first)| (payer, tid.clone(), first.transaction)));
        }
        Ok(())
    };
    examine(node.any_record(&RecordName::Account(coin.charter.consortium))?.as_slice())?;
    if stdin().is_terminal() {
        node.scan(RecordGroup::Accounts.prefix(), &Window::first(SEARCHED_ACCOUNTS), examine)?;
    }
    for (payer, tid, first) in waiting.into_iter().take(EXAMINED) {
        let theirs = SignedCommand::fetch(node, TransactionId(first))?;
        if theirs.is_ok_and(|it| as_typed(&it.payload.command) == as_typed(command)) {
            tell(format_args!(
                "warning: this pays from the key's own account, but the same payment is pending for {payer}, and \
                 stays so. To approve that one instead:\n  {}",
                approve_command(node, payer, &tid)
            ));
            return confirm("Pay from the key's own account as well?");
        }
    }
    Ok(())
}

pub(super) fn is_used(node: Lookup<'_>, payer: Payer, tid: &Label) -> Result<bool> {
    let Some(record) = node.0.state(&payer.record(tid).address())? else { return Ok(false) };
    let transfer = Transfer::within(&DecRecord::decode(&record)?, &node.coin()?, tid, node.0.now_ms()?);
    Ok(matches!(transfer, Some(Transfer { stage: Stage::Used, .. })))
}

/// Says what a used transfer id was used for, and whether that is the `repeated` command.
pub(super) fn explain_use(
    node: Lookup<'_>,
    payer: Payer,
    tid: &Label,
    repeated: Option<&Command>,
) -> Result<String> {
    let Some((used, time_ms)) = last_use(node, payer, tid)? else {
        return Ok(format!(
            "{payer} used the transfer id {tid} earlier; `dgt dec history` may show for what"
        ));
    };
    let time = utc(time_ms);
    if matches!(used.payload.command, Command::Cancel | Command::CancelPayout) {
        return Ok(format!("nothing was paid: the transfer id {tid} was cancelled at {time}"));
    }
    let (done, what) = match used.outcome(node, None)? {
        Outcome::Moved(what) => ("paid", what),
        _ => ("done", used.request(None)),
    };
    if matches!(repeated, Some(Command::Cancel | Command::CancelPayout)) {
        return Ok(format!("too late to cancel: already {done} at {time}: {what}"));
    }
    Ok(match repeated.is_none_or(|command| as_typed(command) == as_typed(&used.payload.command)) {
        true => format!("already {done} at {time}, and not {done} again: {what}"),
        false => format!(
            "this command was NOT executed, and needs a transfer id of its own. {tid} belongs to a different one, of \
             {time}: {what}"
        ),
    })
}

/// The command that used up an id, and its time. It is in the oldest block after which the payer's record has the id.
fn last_use(node: Lookup<'_>, payer: Payer, tid: &Label) -> Result<Option<(SignedCommand, u64)>> {
    let coin = node.coin()?;
    let (mut oldest, now_ms) = (None, node.0.now_ms()?);
    for revision in node.0.client()?.revisions(&payer.record(tid).address()).at_most(SEARCHED_REVISIONS) {
        let revision = revision?;
        let record = DecRecord::decode(&revision.value.clone().unwrap_or_default().0)?;
        match Transfer::within(&record, &coin, tid, now_ms) {
            Some(Transfer { stage: Stage::Used, .. }) => oldest = Some(revision),
            _ => break,
        }
    }
    let Some(revision) = oldest else { return Ok(None) };
    // Earlier transactions of the block with this id were only approvals. A contract may have given the last one.
    let mut may_be_contracts = false;
    for id in revision.transactions.into_iter().rev() {
        let Ok(signed) = SignedCommand::fetch(node, id)? else {
            may_be_contracts = true;
            continue;
        };
        let is_payer = Payer::of(&signed.payload.command, signed.account) == Some(payer);
        if is_payer && signed.payload.tid.as_ref() == Some(tid) {
            let is_approval = may_be_contracts && matches!(signed.outcome(node, None)?, Outcome::Approval(_));
            return Ok((!is_approval).then_some((signed, revision.time_ms.0)));
        }
    }
    Ok(None)
}

/// Whether a payment should get a transfer id that the user did not ask for.
pub(super) fn can_spare_id(node: Lookup<'_>, payer: Payer) -> Result<bool> {
    /// An account has 1,000 ids a week. Most are left to payments that name theirs.
    const RESERVED: usize = 900;
    let coin = node.coin()?;
    // Co-signers must agree on an id. If each got its own, they would begin one payment each.
    let Payer::Account(id) = payer else { return Ok(coin.issuers.needed == 1) };
    let account = node.record(&RecordName::Account(id))?.unwrap_or_else(|| Account::new(id, &coin, 0));
    let signers = account.signers(|| anyhow::Ok(coin))?;
    Ok(signers.needed == 1 && account.approvals.tids_left(node.0.now_ms()?) > RESERVED)
}
