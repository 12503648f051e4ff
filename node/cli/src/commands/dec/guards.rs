//! Stops a signer who has forgotten `--by` or `--as` from paying out of the wrong account.

use std::io::{IsTerminal as _, stdin};

use anyhow::{Result, bail, ensure};
use ledger_types::acting::role_key;
use txfamilies::dec::{
    Account, AccountId, Coin, Command, DecRecord, Instruction, Label, Payer, RecordGroup, RecordName, Reuse,
};

use super::lookup::Lookup;
use super::payers::{EXAMINED, KnownId, Stage, approvals_in, begun};
use super::standing::{command_line, payer_flag};
use crate::ask::{confirm, tell};
use crate::connection::pages::Window;
use crate::parties::acting::Signer;
use crate::parties::users;

/// How many accounts a payment searches for its transfer id. No index leads from a key to the accounts it signs for.
const SEARCHED_ACCOUNTS: u64 = 5_000;

/// Refuses a command for the key's own account if its transfer id shows that another payer was meant.
pub(super) fn check_own(
    node: Lookup<'_>,
    key: &Signer,
    tid: &Label,
    command: &Instruction,
    reuse: Reuse,
) -> Result<()> {
    let (coin, own) = (node.coin()?, AccountId::of_key(&key.seen));
    let is_cancel = command.command() == Some(&Command::Cancel);
    if !is_cancel && KnownId::find(node, &coin, own.into(), tid)?.is_some() {
        return Ok(());
    }
    let acting = [vec![own], accounts_of_roles(node, key)?].concat();
    let (mut found, accounts) =
        KnownId::search(node, &coin, &acting, tid, &Window::first(SEARCHED_ACCOUNTS))?;
    found.retain(|it| it.payer != own.into() && acting.iter().any(|signer| it.has_signer(*signer)));
    found.sort_by_key(|it| (!it.has_signer(own), !matches!(it.stage, Stage::Pending(_))));
    let otherwise = format!("To act for this key's own account, use another transfer id or --by {own}");
    for transfer in found.iter().take(EXAMINED) {
        let (payer, flag) = (transfer.payer, payer_flag(transfer.payer).join(" "));
        let theirs = transfer.request(node)?;
        let is_same = theirs.as_ref().is_ok_and(|it| command.repeats(&it.instruction));
        let is_offer = theirs.as_ref().is_ok_and(|it| it.instruction.is_offer());
        let request = theirs.map_or_else(|why| why.to_string(), |it| it.asks(None));
        match (&transfer.stage, command.command()) {
            // A refusal would let a stranger keep the key from voiding a payment.
            (Stage::Pending(_) | Stage::Used, Some(Command::Cancel)) => {
                let stage = match transfer.stage {
                    Stage::Used if is_offer => "an offer of",
                    Stage::Used => "already used for",
                    _ => "pending for",
                };
                tell(format_args!(
                    "warning: {tid} is {stage} {payer}, which this does not cancel: {flag} is missing"
                ));
                return confirm("Void the id for this key's own account instead?");
            }
            _ if !transfer.has_signer(own) && !is_same => {}
            _ if !transfer.has_signer(own) => {
                let slip = format!(
                    "--as and {flag} may be missing: a role of this key signs for the same order: {request}"
                );
                // Scripts from before `--once` keep working.
                ensure!(reuse == Reuse::AfterAWeek, "nothing was sent: {slip}\n{otherwise}");
                tell(format_args!("warning: {slip}"));
                return confirm("Use the key's own account as well?");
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
    if is_cancel { check_had_coins(node, own) } else { Ok(()) }
}

/// The accounts as which the key could sign with `--as`.
fn accounts_of_roles(node: Lookup<'_>, key: &Signer) -> Result<Vec<AccountId>> {
    let Some(user) = users::record(node.0, &key.key.public_key())? else { return Ok(Vec::new()) };
    Ok(user.roles.iter().map(|role| AccountId::of_key(&role_key(&user.member, role))).collect())
}

/// A cancellation succeeds with any key, and is then taken as proof that the invoice is not paid.
fn check_had_coins(node: Lookup<'_>, own: AccountId) -> Result<()> {
    let account = node.record::<Account>(&RecordName::Account(own))?;
    if account.is_some_and(|account| account.last_transaction.is_some()) {
        return Ok(());
    }
    tell(format_args!(
        "warning: this cancels for {own}, which has never had coins; check --key, --as and --by"
    ));
    confirm("Go on anyway?")
}

/// Warns if the key could approve the same payment for another account, whatever its transfer id. Only a person's
/// payment waits for a search of the accounts: for scripts, the consortium's account is enough.
pub(super) fn check_twin(node: Lookup<'_>, own: AccountId, command: &Instruction) -> Result<()> {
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
        if theirs.is_ok_and(|it| command.repeats(&it.instruction)) {
            let (verb, noun) = if command.is_offer() { ("offers", "offer") } else { ("pays", "payment") };
            tell(format_args!(
                "warning: this {verb} from the key's own account, but the same {noun} is pending for {payer}, and \
                 stays so. To approve that one instead:\n  {}",
                command_line(node, "approve", payer, &tid)
            ));
            return confirm("Use the key's own account as well?");
        }
    }
    Ok(())
}
