//! Finds the pending order that an approval means, for a signer who has named no payer.

use std::collections::BTreeSet;

use anyhow::Result;
use dgt_client::api::PendingOrder;
use ledger_types::TransactionId;
use txfamilies::dec::{
    AccountId, Approvals, Board, Coin, DecRecord, Label, Payer, PendingCommand, RecordGroup,
};

use super::lookup::Lookup;
use super::outcome::{Hidden, Request, SignedCommand};
use super::standing;
use crate::connection::pages::{End, Window, read_list};
use crate::outcome::{RefusalCode, refusal};
use crate::parties::record_lists;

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

/// Accounts that have an order pending.
struct PendingAccounts {
    accounts: BTreeSet<AccountId>,
    /// Whether no account is missing.
    is_complete: bool,
}

/// Up to `most` accounts that have `tid` pending: those of one owner, or all.
fn pending_accounts(node: Lookup<'_>, owner: Option<AccountId>, tid: &Label, most: usize) -> PendingAccounts {
    let owner = owner.map(|owner| owner.to_string());
    let mut query = Vec::from_iter(owner.as_deref().map(|owner| ("owner", owner)));
    query.push(("id", tid.as_str()));
    let (mut accounts, mut is_cut) = (BTreeSet::new(), false);
    // Without an owner, anybody can make the list long.
    let window = if owner.is_some() { Window::default() } else { Window::first(most as u64) };
    let end = read_list(node.0, "/dec/pending", &query, &window, |orders: Vec<PendingOrder>| {
        for order in &orders {
            let account: AccountId = order.account.parse()?;
            if accounts.len() < most {
                accounts.insert(account);
            }
            is_cut |= !accounts.contains(&account);
        }
        Ok(())
    });
    let is_complete = !is_cut && matches!(end, Ok(end) if end.is_whole());
    PendingAccounts { accounts, is_complete }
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
    /// Its command was executed without `once` over 7 days ago, so the id is free again.
    Freed,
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
        let transfer = node.transfer(payer, tid)?;
        let stage = if now_ms < transfer.free_ms {
            Some(Stage::Used)
        } else {
            transfer.execution.map(|_| Stage::Freed)
        };
        Ok(stage.map(|stage| Self { tid: tid.clone(), payer, signers, stage }))
    }

    pub(super) fn find(node: Lookup<'_>, coin: &Coin, payer: Payer, tid: &Label) -> Result<Option<Self>> {
        let Some(record) = node.any_record(&payer.record(tid))? else { return Ok(None) };
        let now_ms = node.0.now_ms()?;
        match (Self::within(&record, coin, tid, now_ms), approvals_in(&record, coin)) {
            (None, Some((_, signers, _))) => Self::unlisted(node, (payer, signers), tid, now_ms),
            (found, _) => Ok(found),
        }
    }

    /// Finds the payers that an approval of `tid` by one of `acting` may mean. If none of them awaits that approval, the
    /// result explains why: it also has their used and lapsed ids, and other payers for which the id is pending. Also
    /// returns how the list of accounts in `window` has ended.
    pub(super) fn search(
        node: Lookup<'_>,
        coin: &Coin,
        acting: &[AccountId],
        tid: &Label,
        window: &Window,
    ) -> Result<(Vec<Self>, End)> {
        if let Some(awaiting) = Self::awaiting(node, coin, acting, tid)? {
            return Ok((awaiting, End::default()));
        }
        let (mut found, mut end) = (Self::of_offices(node, coin, tid)?, End::default());
        for owner in acting {
            let (owned, owned_end) = Self::among_accounts_of(node, coin, *owner, tid, window)?;
            found.extend(owned);
            if !owned_end.is_whole() {
                end = owned_end;
            }
        }
        // These only explain a failure, so a few are enough.
        let others = pending_accounts(node, None, tid, EXAMINED).accounts;
        Self::add_accounts(&mut found, node, coin, others, tid)?;
        Ok((found, end))
    }

    /// The payers with `tid` pending for which one of `acting` signs. `None` if there are none, or some may be missing.
    fn awaiting(
        node: Lookup<'_>,
        coin: &Coin,
        acting: &[AccountId],
        tid: &Label,
    ) -> Result<Option<Vec<Self>>> {
        let mut found = Vec::from_iter(Self::find(node, coin, Payer::Pools, tid)?);
        for owner in acting {
            let PendingAccounts { accounts, is_complete: true } =
                pending_accounts(node, Some(*owner), tid, ASKED)
            else {
                return Ok(None);
            };
            Self::add_accounts(&mut found, node, coin, accounts, tid)?;
        }
        found.retain(|known| {
            matches!(known.stage, Stage::Pending(_)) && acting.iter().any(|owner| known.has_signer(*owner))
        });
        Ok(Some(found).filter(|found| !found.is_empty()))
    }

    /// Looks for the id in the pools and the consortium's account.
    fn of_offices(node: Lookup<'_>, coin: &Coin, tid: &Label) -> Result<Vec<Self>> {
        let payers = [Payer::Pools, Payer::Account(coin.charter.consortium)];
        payers.into_iter().filter_map(|payer| Self::find(node, coin, payer, tid).transpose()).collect()
    }

    /// Looks for the id in those of the accounts that `found` does not have yet.
    fn add_accounts(
        found: &mut Vec<Self>,
        node: Lookup<'_>,
        coin: &Coin,
        accounts: BTreeSet<AccountId>,
        tid: &Label,
    ) -> Result<()> {
        for payer in accounts.into_iter().map(Payer::Account) {
            if found.iter().all(|known| known.payer != payer) {
                found.extend(Self::find(node, coin, payer, tid)?);
            }
        }
        Ok(())
    }

    /// Looks for the id in one owner's accounts, except the consortium's.
    fn among_accounts_of(
        node: Lookup<'_>,
        coin: &Coin,
        owner: AccountId,
        tid: &Label,
        window: &Window,
    ) -> Result<(Vec<Self>, End)> {
        let (consortium, now_ms) = (Payer::Account(coin.charter.consortium), node.0.now_ms()?);
        let (mut found, mut to_ask) = (Vec::new(), Vec::new());
        let end = record_lists::naming(node.0, (owner, RecordGroup::Accounts.prefix()), window, |records| {
            for record in &records {
                let Some((payer, signers, _)) = approvals_in(record, coin) else { continue };
                match Self::within(record, coin, tid, now_ms) {
                    _ if payer == consortium => {}
                    Some(known) => found.push(known),
                    None if signers.terms.contains_key(&owner) => to_ask.push((payer, signers)),
                    None => {}
                }
            }
            Ok(())
        })?;
        let accounts = to_ask.len();
        for payer in to_ask.into_iter().take(ASKED) {
            found.extend(Self::unlisted(node, payer, tid, now_ms)?);
        }
        // Anybody can add accounts that name the key, so their number must not stop an order that was found.
        if found.is_empty() && accounts > ASKED {
            return Err(refusal(
                RefusalCode::Usage,
                format_args!(
                    "only {ASKED} of this key's {accounts} accounts were checked for the transfer id {tid}. Name the \
                     payer with --by or --payout"
                ),
            ));
        }
        Ok((found, end))
    }

    pub(super) fn has_signer(&self, signer: AccountId) -> bool {
        self.signers.terms.contains_key(&signer)
    }

    pub(super) fn is_freed(&self) -> bool {
        matches!(self.stage, Stage::Freed)
    }

    pub(super) fn request(&self, node: Lookup<'_>) -> Result<Result<Request, Hidden>> {
        match &self.stage {
            Stage::Pending(first) | Stage::Lapsed(first) => begun(node, self.payer, &self.tid, first),
            Stage::Used | Stage::Freed => {
                let transfer = node.transfer(self.payer, &self.tid)?;
                let execution = transfer.execution.as_ref().filter(|_| transfer.cancellation.is_none());
                let execution = execution.or(transfer.offer.as_ref());
                Ok(execution.map(|it| standing::executed(&transfer, it)).ok_or(Hidden::Pruned))
            }
        }
    }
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
