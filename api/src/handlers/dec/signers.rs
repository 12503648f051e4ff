//! Finds the keys that signed an order's approvals, so that an auditor can check that four eyes were two people.
//!
//! The state names only the owners, and one transaction: the first of a pending order, or the last of an executed one.
//! From protocol 6 on, every approval also writes the record of the transfer id, so that record's revisions lead to
//! the other transactions. An approval that is not found has no key, and is never attributed by a guess.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use dgt_api_types::OrderSigner;
use ledger::reader::ReadError;
use ledger_types::acting::Actor;
use ledger_types::admin_keys::AdminKeys;
use ledger_types::{PublicKey, Transaction, TransactionId, nonce};
use txfamilies::dec::{AccountId, Command, Label, PendingTransfer, Ticket, Transfer, TransferRecord};

use crate::handlers::names;
use crate::http::error::ApiResult;
use crate::reading::committed::StateAtHeight;
use crate::reading::shared::ApiContext;

/// Bounds the search if owners have cancelled and approved again many times. An account has at most 16 owners.
const MOST_TRANSACTIONS: usize = 64;
/// How long one request searches. Each approval can take the reading of a whole block, and a run has up to 100 parts.
const REQUEST_TIME: Duration = Duration::from_secs(5);

/// When the searches of a request that begins now must end.
pub(super) fn deadline() -> Instant {
    Instant::now() + REQUEST_TIME
}

/// The signers of the pending order, or else of the offer or the execution.
pub(super) fn of_transfer(
    shared: &ApiContext,
    state: StateAtHeight<'_>,
    (account, transfer): (AccountId, &Transfer),
    deadline: Instant,
) -> ApiResult<Vec<OrderSigner>> {
    if let Some(pending) = &transfer.pending {
        return of_pending(shared, state, (account, pending), deadline);
    }
    // The transaction that executes an offer is the buyer's.
    let Some(execution) = transfer.offer.as_ref().or(transfer.execution.as_ref()) else {
        return Ok(Vec::new());
    };
    let last = TransactionId(execution.transaction);
    let owners = if execution.approved_by.is_empty() { &[account] } else { &execution.approved_by[..] };
    let mut search = Search::new(shared, state, (account, &transfer.tid), owners, deadline)?;
    if let Some((owner, ticket)) = search.inspect(last)? {
        // An order from before protocol 6 has no list of owners, but its last approval is known.
        if execution.approved_by.is_empty() {
            search.owners = vec![owner];
        }
        // The line of a run was approved under the run's id. Earlier writers of its own record approved other orders.
        search.tid = ticket.tid.unwrap_or(search.tid);
    }
    search.walk_back(Some(last))?;
    search.finish(shared)
}

pub(super) fn of_pending(
    shared: &ApiContext,
    state: StateAtHeight<'_>,
    (account, pending): (AccountId, &PendingTransfer),
    deadline: Instant,
) -> ApiResult<Vec<OrderSigner>> {
    let mut search = Search::new(shared, state, (account, &pending.tid), &pending.approved_by, deadline)?;
    search.walk_back(None)?;
    // An order that was begun before protocol 6 has no record.
    search.inspect(pending.transaction)?;
    search.finish(shared)
}

struct Search<'a> {
    state: StateAtHeight<'a>,
    admin_keys: Arc<AdminKeys>,
    account: AccountId,
    tid: Label,
    owners: Vec<AccountId>,
    /// Each owner's latest approval.
    found: BTreeMap<AccountId, (PublicKey, TransactionId)>,
    transactions_left: usize,
    deadline: Instant,
}

impl<'a> Search<'a> {
    fn new(
        shared: &ApiContext,
        state: StateAtHeight<'a>,
        (account, tid): (AccountId, &Label),
        owners: &[AccountId],
        deadline: Instant,
    ) -> ApiResult<Self> {
        Ok(Self {
            state,
            admin_keys: shared.permissions.admin_keys()?,
            account,
            tid: tid.clone(),
            owners: owners.to_vec(),
            found: BTreeMap::new(),
            transactions_left: MOST_TRANSACTIONS,
            deadline,
        })
    }

    fn is_over(&self) -> bool {
        self.transactions_left == 0
            || Instant::now() >= self.deadline
            || self.owners.iter().all(|owner| self.found.contains_key(owner))
    }

    /// Inspects the transactions that wrote the id's record, newest first, and only those before `last`.
    fn walk_back(&mut self, last: Option<TransactionId>) -> Result<(), ReadError> {
        let (reader, address) = (self.state.reader, TransferRecord::address(self.account, &self.tid));
        let (mut next, mut awaited) = (Some(self.state.height), last);
        while let Some(height) = next.filter(|_| !self.is_over()) {
            let Some(revision) = reader.revision(&address, height)? else { break };
            self.transactions_left -= 1;
            let writers = match reader.writers(&address, revision.height) {
                // The node has just pruned that block.
                Err(ReadError::Pruned { .. }) => break,
                writers => writers?,
            };
            for writer in writers.into_iter().rev() {
                if awaited.is_some() {
                    awaited = awaited.filter(|last| *last != writer);
                } else {
                    self.inspect(writer)?;
                }
            }
            next = revision.height.checked_sub(1);
        }
        Ok(())
    }

    /// Returns the owner for whom the transaction approves an order, and that approval.
    fn inspect(&mut self, id: TransactionId) -> Result<Option<(AccountId, Ticket)>, ReadError> {
        if self.is_over() {
            return Ok(None);
        }
        self.transactions_left -= 1;
        let transaction = match self.state.reader.transaction(&id) {
            Ok(Some(transaction)) => transaction,
            Ok(None) | Err(ReadError::Pruned { .. }) => return Ok(None),
            Err(error) => return Err(error),
        };
        let header = &transaction.header;
        let ticket = Ticket::decode(&header.family_name, &header.family_version, &transaction.payload);
        let is_approval = |Ticket { instruction, .. }: &Ticket| {
            instruction.is_order() || matches!(instruction.command(), Some(Command::Payout { .. }))
        };
        let Some(ticket) = ticket.filter(is_approval) else { return Ok(None) };
        let owner = self.owner_of(&transaction);
        self.found.entry(owner).or_insert((transaction.signer, id));
        Ok(Some((owner, ticket)))
    }

    /// The transaction is committed, so the ledger has checked that its signer could act so.
    fn owner_of(&self, transaction: &Transaction) -> AccountId {
        let actor =
            nonce::actor_in(&transaction.header.nonce).and_then(|(actor, _)| actor.parse::<Actor>().ok());
        let own = AccountId::of_key(&transaction.signer);
        match actor {
            Some(actor) => AccountId::of_key(&actor.key()),
            // The key may have become a member's admin key only after it signed.
            None if self.owners.contains(&own) => own,
            None => AccountId::of_key(&self.admin_keys.id_of(&transaction.signer)),
        }
    }

    fn finish(self, shared: &ApiContext) -> ApiResult<Vec<OrderSigner>> {
        let names = names::of_keys(shared, self.found.values().map(|(key, _)| *key))?;
        let signer = |owner: &AccountId| {
            let found = self.found.get(owner);
            let key = found.map(|(key, _)| key.to_string());
            OrderSigner {
                user: key.as_ref().and_then(|key| names.get(key).cloned()),
                key,
                owner: owner.to_string(),
                transaction_id: found.map(|(_, id)| *id),
            }
        };
        Ok(self.owners.iter().map(signer).collect())
    }
}
