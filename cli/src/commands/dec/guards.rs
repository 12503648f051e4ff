//! Stops a signer who has forgotten `--by` or `--as` from paying out of the wrong account.

use std::collections::BTreeSet;
use std::io::{IsTerminal as _, stdin};

use anyhow::{Result, bail, ensure};
use txfamilies::dec::{
    Account, AccountId, Coin, Command, DecRecord, Instruction, Label, Payer, RecordName, Reuse,
};

use super::key_accounts::{LOOKED_AT, doubt_payer, own_and_role_accounts, personal_account};
use super::lookup::Lookup;
use super::payers::{EXAMINED, KnownId, PendingAccounts, Stage, approvals_in, begun, pending_accounts};
use super::run_lines::runs_with_line;
use super::standing::{command_line, payer_flag};
use crate::ask::{NoDoubt, confirm, warn};
use crate::connection::pages::Window;
use crate::parties::acting::Signer;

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
    if !is_cancel && KnownId::find(node, &coin, own.into(), tid)?.is_some_and(|known| !known.is_freed()) {
        return Ok(());
    }
    let found = other_payers(node, key, &coin, tid)?;
    let otherwise = format!(
        "To send this order from the key's own account, add --by {own}, or choose a transfer id \
         that no other account has used"
    );
    for transfer in found.iter().take(EXAMINED) {
        let (payer, flag) = (transfer.payer, payer_flag(transfer.payer).join(" "));
        // This only warns, because released scripts may reuse an id after 7 days.
        if let Some(former) =
            transfer.former_request(node)?.filter(|former| command.repeats(&former.instruction))
        {
            warn(
                NoDoubt::Asked,
                format_args!(
                    "{flag} may be missing, or --as may be wrong. The same order was executed for that payer over 7 \
                     days ago, and this command would execute it again: {}",
                    former.asks(None)
                ),
            );
            return confirm("Use the key's own account as well?");
        }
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
                warn(
                    NoDoubt::Asked,
                    format_args!(
                        "{tid} is {stage} {payer}, but this command cancels the id for the key's own account. To cancel \
                 the id for that payer instead, add {flag}"
                    ),
                );
                return confirm("Cancel the id for this key's own account instead?");
            }
            // Released scripts may mean both payments.
            _ if is_same && Some(payer) == personal_account(key).map(Payer::Account) => {
                warn(
                    NoDoubt::Asked,
                    format_args!(
                        "--as may be a mistake. The same order already exists on this key's account without a role: \
                         {request}"
                    ),
                );
                return confirm("Use the role's account as well?");
            }
            _ if !transfer.has_signer(own) && !is_same => {}
            _ if !transfer.has_signer(own) => {
                let slip = format!(
                    "--as and {flag} may be missing. The same order already exists on another account, and one of \
                     this key's roles is a signer of that account. The existing order is: {request}"
                );
                // Without `--once`, a script may mean both payments.
                ensure!(reuse == Reuse::AfterAWeek, "nothing was sent: {slip}\n{otherwise}");
                warn(NoDoubt::Asked, slip);
                return confirm("Use the key's own account as well?");
            }
            (Stage::Pending(_), _) => bail!(
                "nothing was sent: this key is a signer of a pending command with this transfer id: \
                 {request}\n{}, so this command would use the key's own account. To approve the pending order, \
                 run:\n  {}\n{otherwise}",
                match payer {
                    Payer::Pools => "The pending order is a `dgt dec payout`".to_owned(),
                    Payer::Account(_) => format!("{flag} is missing"),
                },
                command_line(node, "approve", payer, tid)
            ),
            (Stage::Used, _) if is_same => bail!(
                "nothing was sent: {flag} is missing, so this command would use the key's own account. The other \
                 account has already executed this order: {request}\n{otherwise}"
            ),
            (Stage::Lapsed(_), _) if is_same => bail!(
                "nothing was sent: {flag} is missing, so this command would use the key's own account. The same \
                 order was begun on the other account, but its approvals have lapsed: {request}\n{otherwise}"
            ),
            _ => {}
        }
    }
    if found.len() > EXAMINED {
        doubt_payer(format!(
            "dgt checked only {EXAMINED} of the accounts that have used the transfer id {tid}"
        ))?;
    }
    if let Some((account, run)) = runs_with_line(node, key, tid)?.first() {
        let slip = format!(
            "--by or --as may be missing: {tid} is a line of the pending run {run} of {account}, but this command \
             uses the key's own account"
        );
        ensure!(is_cancel, "nothing was sent: {slip}\n{otherwise}");
        warn(NoDoubt::Asked, slip);
        return confirm("Cancel the id for this key's own account instead?");
    }
    if is_cancel { check_had_coins(node, own) } else { Ok(()) }
}

/// The payers that have `tid` pending or lapsed, or have ever used it, and for which the key or one of its roles signs. The key's own
/// account is left out. The key's own payers come first, and among them those with a pending order.
pub(super) fn other_payers(node: Lookup<'_>, key: &Signer, coin: &Coin, tid: &Label) -> Result<Vec<KnownId>> {
    let own = AccountId::of_key(&key.seen);
    let acting = own_and_role_accounts(node, key)?;
    let personal = personal_account(key).map(Payer::Account);
    let mut found = payers_with_id(node, coin, &acting, tid)?;
    let mut seen = vec![Payer::from(own)];
    found.retain(|known| {
        let is_new = !seen.contains(&known.payer);
        seen.push(known.payer);
        is_new && acting.iter().any(|signer| known.has_signer(*signer))
    });
    if let Some(personal) = personal.filter(|personal| !seen.contains(personal)) {
        found.extend(KnownId::find(node, coin, personal, tid)?);
    }
    found.sort_by_key(|known| (!known.has_signer(own), !matches!(known.stage, Stage::Pending(_))));
    Ok(found)
}

/// The payers that know `tid`, among them all for which one of `acting` signs. A payer may be repeated.
fn payers_with_id(node: Lookup<'_>, coin: &Coin, acting: &[AccountId], tid: &Label) -> Result<Vec<KnownId>> {
    let mut found = KnownId::of_offices(node, coin, tid)?;
    // The owners whose accounts were not all examined. Their pending orders can still be found.
    let mut unfinished = Vec::new();
    for owner in acting {
        let (owned, end) =
            KnownId::among_accounts_of(node, coin, *owner, tid, &Window::first(LOOKED_AT as u64))?;
        found.extend(owned);
        if let Some(gap) = end.gap("accounts that name this key as an owner") {
            doubt_payer(gap)?;
            unfinished.push(*owner);
        }
    }
    for owner in unfinished {
        KnownId::add_accounts(&mut found, node, coin, accounts_with_pending(node, owner, Some(tid))?, tid)?;
    }
    Ok(found)
}

/// The owner's accounts that have an order pending, with this transfer id or with any.
fn accounts_with_pending(
    node: Lookup<'_>,
    owner: AccountId,
    tid: Option<&Label>,
) -> Result<BTreeSet<AccountId>> {
    let PendingAccounts { accounts, gap } = pending_accounts(node, Some(owner), tid, LOOKED_AT);
    gap.map_or(Ok(()), doubt_payer)?;
    Ok(accounts)
}

pub(super) fn has_had_coins(node: Lookup<'_>, account: AccountId) -> Result<bool> {
    let account = node.record::<Account>(&RecordName::Account(account))?;
    Ok(account.is_some_and(|account| account.last_transaction.is_some()))
}

/// A cancellation succeeds with any key, and is then taken as proof that the invoice is not paid.
fn check_had_coins(node: Lookup<'_>, own: AccountId) -> Result<()> {
    if has_had_coins(node, own)? {
        return Ok(());
    }
    warn(
        NoDoubt::Asked,
        format_args!(
            "this command cancels the transfer id for the account {own}, which has never had coins. You may mean \
             another account, so check --key, --as and --by"
        ),
    );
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
    };
    examine(node.any_record(&RecordName::Account(coin.charter.consortium))?.as_slice());
    if stdin().is_terminal() {
        for account in accounts_with_pending(node, own, None)? {
            if account != coin.charter.consortium {
                examine(node.any_record(&RecordName::Account(account))?.as_slice());
            }
        }
    }
    let is_cut = waiting.len() > LOOKED_AT;
    for (payer, tid, first) in waiting.into_iter().take(LOOKED_AT) {
        let theirs = begun(node, payer, &tid, &first)?;
        if theirs.is_ok_and(|it| command.repeats(&it.instruction)) {
            let (verb, noun) = if command.is_offer() { ("offers", "offer") } else { ("pays", "payment") };
            warn(
                NoDoubt::Asked,
                format_args!(
                    "this command {verb} from the key's own account, but the same {noun} is pending for {payer}, and \
                     will remain pending. To approve the pending {noun} instead:\n  {}",
                    command_line(node, "approve", payer, &tid)
                ),
            );
            return confirm("Use the key's own account as well?");
        }
    }
    if is_cut { doubt_payer(format!("only {LOOKED_AT} pending orders were compared")) } else { Ok(()) }
}
