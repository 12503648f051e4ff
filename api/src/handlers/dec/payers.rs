//! `/dec/payers`: which of a key's accounts have a transfer id, so that a client notices a forgotten payer.
//!
//! Anybody can open accounts that name a key as an owner. So a shared account counts only once the key, or one of its
//! roles, has approved an order of it. The key's own account, those of its roles, and the offices to which the members
//! have appointed it always count.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::{Duration, Instant};

use axum::extract::{Request, State};
use dgt_api_types::{PayersRequest, TransferIdUse};
use ledger_types::acting::role_key;
use ledger_types::user::{self, UserRecord};
use ledger_types::{Address, PublicKey};
use txfamilies::dec::{
    Account, AccountId, Board, Coin, DecRecord, Instruction, Label, Owners, Payer, PendingTransfer,
    RecordGroup, RecordName, Run, RunPlan, Transfer, TransferRecord, TransferSource as _, TransferStatus,
};

use super::records::{decode, parse_account, record, text};
use crate::body;
use crate::http::call::Call;
use crate::http::envelope;
use crate::http::error::{ApiError, ApiResult, ErrorKind};
use crate::reading::committed::StateAtHeight;
use crate::reading::record_index::{Search, Term};
use crate::reading::shared::ApiContext;

/// How many accounts that name a key are read while the index cannot show for which of them the key has signed.
const READ_WITHOUT_INDEX: usize = 16;
/// How long one request searches.
const REQUEST_TIME: Duration = Duration::from_secs(5);

/// `POST /dec/payers`. It only reads, so a node that refuses batches serves it, too.
pub(crate) async fn find(State(shared): State<Arc<ApiContext>>, request: Request) -> ApiResult {
    let (parts, body) = request.into_parts();
    let call = Call::of(&parts);
    let body = body::read(&shared, &parts.headers, body).await?;
    shared
        .heavy(move |shared| {
            // The memory that is reserved for the body stays reserved until the search has ended.
            let body = body;
            let (key, signer, ids) = parse(&body.bytes)?;
            let (pin, state) = shared.state_at(None)?;
            let Some(coin) = record::<Coin>(state, &RecordName::Coin)? else {
                return Ok(envelope::pinned(Vec::<TransferIdUse>::new(), &call, pin.id));
            };
            let owners = owners_of(shared, state, &key, signer)?;
            let deadline = Instant::now() + REQUEST_TIME;
            let lookup = Lookup { shared, state, coin, signer, owners, ids, deadline };
            Ok(envelope::pinned(lookup.uses()?, &call, pin.id))
        })
        .await
}

fn parse(body: &[u8]) -> ApiResult<(PublicKey, AccountId, Vec<Label>)> {
    let invalid = |reason: &str| ApiError::echo(ErrorKind::PayersRequestInvalid, reason);
    let json = body.strip_prefix("\u{feff}".as_bytes()).unwrap_or(body);
    let PayersRequest { ids, key, signer } =
        serde_json::from_slice(json).map_err(|error| invalid(&error.to_string()))?;
    if ids.is_empty() || ids.len() > RunPlan::LINES + 1 {
        return Err(invalid(&format!("'ids' must have an order's id, and at most {} more", RunPlan::LINES)));
    }
    let ids = ids.iter().map(|id| id.parse()).collect::<Result<Vec<Label>, _>>();
    Ok((
        key.parse().map_err(|_| invalid("'key' must have 64 or 66 lower-case hex characters"))?,
        parse_account(&signer)?,
        ids.map_err(|_| invalid("a transfer id must have 1 to 64 bytes"))?,
    ))
}

/// An owner as which a key can sign.
struct Owner {
    account: AccountId,
    role: Option<String>,
}

/// The signer comes first, so that an account with several of these owners is reported with the signer.
fn owners_of(
    shared: &ApiContext,
    state: StateAtHeight<'_>,
    key: &PublicKey,
    signer: AccountId,
) -> ApiResult<Vec<Owner>> {
    let id = shared.permissions.admin_keys()?.id_of(key);
    let mut owners = vec![Owner { account: AccountId::of_key(&id), role: None }];
    if let Some(user) = state.state(&user::address(&id))?.and_then(|value| UserRecord::decode(&value)) {
        for role in user.roles {
            let account = AccountId::of_key(&role_key(&user.member, &role));
            owners.push(Owner { account, role: Some(role) });
        }
    }
    match owners.iter().position(|owner| owner.account == signer) {
        Some(position) => owners.swap(0, position),
        None => owners.insert(0, Owner { account: signer, role: None }),
    }
    Ok(owners)
}

struct Lookup<'a> {
    shared: &'a ApiContext,
    state: StateAtHeight<'a>,
    coin: Coin,
    signer: AccountId,
    owners: Vec<Owner>,
    /// Never empty.
    ids: Vec<Label>,
    deadline: Instant,
}

impl Lookup<'_> {
    fn uses(&self) -> ApiResult<Vec<TransferIdUse>> {
        let mut addresses = self.signed_accounts()?;
        let own_accounts = self.owners.iter().map(|owner| owner.account);
        for account in own_accounts.chain([self.coin.charter.consortium]) {
            addresses.insert(RecordName::Account(account).address());
        }
        let mut uses = self.uses_at(&addresses)?;
        if let Some(issuer) = self.owner_among(&self.coin.issuers) {
            uses.extend(self.use_of(Payer::Pools, issuer, &self.ids[0])?);
        }
        Ok(uses)
    }

    /// The shared accounts for which one of the owners has signed, except perhaps those that have none of the ids.
    fn signed_accounts(&self) -> ApiResult<BTreeSet<Address>> {
        // Most keys share no account, and a node that only these use never has to index its transfer ids.
        let naming = self.some_naming_accounts()?;
        let mut signed = BTreeSet::new();
        if naming.is_empty() {
            return Ok(signed);
        }
        for owner in &self.owners {
            match self.shared.record_index.accounts_signed_by(owner.account, self.state.height) {
                Some(addresses) => signed.extend(addresses),
                None if naming.len() <= READ_WITHOUT_INDEX && self.uses_at(&naming)?.is_empty() => break,
                None => return Err(unfinished("it is still indexing the approvals of shared accounts")),
            }
        }
        Ok(signed)
    }

    /// The shared accounts that name one of the owners: all, or one more than [`READ_WITHOUT_INDEX`].
    fn some_naming_accounts(&self) -> ApiResult<BTreeSet<Address>> {
        let mut addresses = BTreeSet::new();
        for owner in &self.owners {
            let search = Search::by(RecordGroup::Accounts, Some(Term::Party(owner.account)));
            for candidate in self.shared.record_index.candidates(self.state, search, Address::ZERO) {
                self.check_deadline()?;
                let candidate = candidate?;
                if let Some(DecRecord::Account(account)) = &candidate.record
                    && let Owners::Several(signers) = &account.owners
                    && signers.members.contains(&owner.account)
                {
                    addresses.insert(candidate.address);
                }
                if addresses.len() > READ_WITHOUT_INDEX {
                    return Ok(addresses);
                }
            }
        }
        Ok(addresses)
    }

    fn uses_at(&self, addresses: &BTreeSet<Address>) -> ApiResult<Vec<TransferIdUse>> {
        let mut uses = Vec::new();
        for address in addresses {
            if let Some(value) = self.state.state(address)? {
                uses.extend(self.first_use_in(decode(&value)?)?);
            }
        }
        Ok(uses)
    }

    fn first_use_in(&self, mut account: Account) -> ApiResult<Option<TransferIdUse>> {
        let signers = account.signers(|| Ok::<_, ApiError>(self.coin.clone()))?;
        let Some(owner) = self.owner_among(&signers) else { return Ok(None) };
        let payer = Payer::Account(account.id);
        // Only the order's own id shows that it is a retry.
        if account.id == self.signer {
            return self.use_of(payer, owner, &self.ids[0]);
        }
        let now_ms = self.state.block_time_ms()?;
        account.approvals.prune(&signers, now_ms);
        let runs = self.runs_by_line(&account, &signers)?;
        for id in &self.ids {
            self.check_deadline()?;
            // A whole status would read the account again for each line.
            let is_known = account.approvals.pending.contains_key(id)
                || account.approvals.is_used(id, now_ms)
                || self.state.state(&TransferRecord::address(account.id, id))?.is_some();
            if is_known && let Some(found) = self.use_of(payer, owner, id)? {
                return Ok(Some(found));
            }
            if let Some(run) = runs.get(id) {
                return Ok(Some(TransferIdUse { run: Some(text(run)), ..pending_use(payer, owner, id) }));
            }
        }
        Ok(None)
    }

    /// An id that has executed an order stays used, even if it could pay again after 7 days.
    fn use_of(&self, payer: Payer, owner: &Owner, id: &Label) -> ApiResult<Option<TransferIdUse>> {
        let transfer = Transfer::find(&self.state, payer, id)?;
        if transfer.status() == TransferStatus::Free && transfer.execution.is_none() {
            return Ok(None);
        }
        Ok(Some(TransferIdUse { pending: transfer.pending.is_some(), ..pending_use(payer, owner, id) }))
    }

    /// The id of the pending run that has each line. The state shows a line's id as free until its run has paid.
    fn runs_by_line(&self, account: &Account, signers: &Board) -> ApiResult<BTreeMap<Label, Label>> {
        let mut runs = BTreeMap::new();
        for (tid, approvals) in &account.approvals.pending {
            self.check_deadline()?;
            let order = PendingTransfer::find(&self.state, (account.id.into(), signers), (tid, approvals))?;
            let Some(run) = order.instruction.as_ref().and_then(Instruction::run) else { continue };
            let run_id = run.summary().run_id(tid).unwrap_or_else(|| tid.clone());
            let ticket = self.state.ticket(order.transaction)?;
            let signed = ticket.as_ref().and_then(|ticket| ticket.instruction.run());
            let Some(lines) = signed.and_then(Run::lines) else {
                let reason = format!("the lines of the pending run {run_id} of {} are missing", account.id);
                return Err(ApiError::with_reason(ErrorKind::HistoryNotKept, reason));
            };
            runs.extend(lines.iter().map(|line| (line.tid.clone(), run_id.clone())));
        }
        Ok(runs)
    }

    fn owner_among(&self, signers: &Board) -> Option<&Owner> {
        self.owners.iter().find(|owner| signers.terms.contains_key(&owner.account))
    }

    fn check_deadline(&self) -> ApiResult<()> {
        if Instant::now() < self.deadline {
            return Ok(());
        }
        Err(unfinished("the search of this key's accounts has timed out"))
    }
}

fn pending_use(payer: Payer, owner: &Owner, id: &Label) -> TransferIdUse {
    TransferIdUse {
        account: payer.account().to_string(),
        id: text(id),
        owner: owner.account.to_string(),
        pending: true,
        role: owner.role.clone(),
        run: None,
    }
}

fn unfinished(reason: &str) -> ApiError {
    ApiError::with_reason(ErrorKind::NodeNotReady, reason)
}
