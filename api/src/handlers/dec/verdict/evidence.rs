//! Reads what the record of a transfer id does not show. For one request, that is at most two batches, the receipts of
//! two blocks, and [`SEARCHED_REVISIONS`] leaves of the state.

use ledger::reader::ReadError;
use ledger_types::{Address, Transaction, TransactionId};
use txfamilies::dec::{
    Account, AccountId, BalanceChange, Coin, ContractCall, Decimal, Hold, Label, RecordName, Violation,
};

use super::decision::{Evidence, LookupError, MadeCall, OpenHold};
use crate::handlers::dec::records::{damaged, record};
use crate::reading::committed::StateAtHeight;

/// How many revisions of a hold's address are read. Only holds for the very same call share an address.
const SEARCHED_REVISIONS: usize = 1_000;

const NO_CALL: &str = "the node cannot determine which call the hold was for, because the node has pruned the block \
                       with that call";
const NO_SETTLEMENT: &str = "the node cannot determine what settled the hold";
const NO_AMOUNT: &str = "the node cannot determine the amount of the settled hold, because the node has pruned the \
                         block with that settlement";

impl Evidence for StateAtHeight<'_> {
    fn approvals_needed(&self, account: AccountId) -> Result<usize, ReadError> {
        let Some(account) = record::<Account>(*self, &RecordName::Account(account))? else { return Ok(1) };
        Ok(account.signers(|| coin(*self))?.needed)
    }

    fn open_hold(&self, payer: AccountId, name: &Label) -> Result<Option<OpenHold>, ReadError> {
        let Some(hold) = record::<Hold>(*self, &RecordName::Hold(payer, name.clone()))? else {
            return Ok(None);
        };
        Ok(Some(OpenHold { made_by: hold.made_by, amount: coin(*self)?.amount(hold.units) }))
    }

    fn calls_after(&self, transaction: TransactionId) -> Result<Vec<MadeCall>, LookupError> {
        let (batch, _) = required(self.reader.batch_containing(&transaction), NO_CALL)?;
        let batch = required(self.reader.batch(&batch), NO_CALL)?;
        let later = batch.transactions.iter().skip_while(|earlier| earlier.id != transaction).skip(1);
        Ok(later.map(as_call).collect())
    }

    fn settlement_of(
        &self,
        (payer, name): (AccountId, &Label),
        made_by: TransactionId,
    ) -> Result<MadeCall, LookupError> {
        let address = RecordName::Hold(payer, name.clone()).address();
        let settlement = required(next_writer(*self, &address, made_by), NO_SETTLEMENT)?;
        Ok(as_call(&required(self.reader.transaction(&settlement), NO_SETTLEMENT)?))
    }

    fn has_credited(&self, transaction: TransactionId, amount: Decimal) -> Result<bool, LookupError> {
        let receipt = required(self.reader.receipt(&transaction), NO_AMOUNT)?;
        let mut changes = receipt.events.iter().filter_map(BalanceChange::of);
        Ok(changes.any(|moved| moved.change.parse::<Decimal>().ok() == Some(amount)))
    }
}

/// A node has nothing of a block that it has pruned, or that is older than its snapshot.
fn required<T>(found: Result<Option<T>, ReadError>, reason: &'static str) -> Result<T, LookupError> {
    match found {
        Ok(Some(item)) => Ok(item),
        Ok(None) | Err(ReadError::Pruned { .. }) => Err(LookupError::Missing(reason)),
        Err(error) => Err(error.into()),
    }
}

/// The first transaction that wrote to an address after `writer` did. `None` if the search does not reach it.
fn next_writer(
    state: StateAtHeight<'_>,
    address: &Address,
    writer: TransactionId,
) -> Result<Option<TransactionId>, ReadError> {
    let reader = state.reader;
    let Some(place) = reader.transaction_place(&writer)? else { return Ok(None) };
    let in_block = reader.writers(address, place.batch.height)?;
    if let Some(next) = in_block.into_iter().skip_while(|earlier| *earlier != writer).nth(1) {
        return Ok(Some(next));
    }
    // Revisions can only be traversed from newest to oldest.
    let (mut height, mut later_height) = (state.height, None);
    for _ in 0..SEARCHED_REVISIONS {
        let Some(revision) = reader.revision(address, height)? else { break };
        if revision.height <= place.batch.height {
            let Some(later_height) = later_height else { break };
            return Ok(reader.writers(address, later_height)?.first().copied());
        }
        (height, later_height) = (revision.height - 1, Some(revision.height));
    }
    Ok(None)
}

fn coin(state: StateAtHeight<'_>) -> Result<Coin, ReadError> {
    record(state, &RecordName::Coin)?.ok_or_else(|| damaged(Violation::NoCoin))
}

fn as_call(transaction: &Transaction) -> MadeCall {
    let call = ContractCall {
        contract: transaction.header.family_name.clone(),
        version: transaction.header.family_version.clone(),
        payload: transaction.payload.to_vec(),
    };
    MadeCall { transaction: transaction.id, call }
}
