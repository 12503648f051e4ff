//! Verifies proofs of state values, transactions and receipts.

use bytes::Bytes;
use dgt_api_types::{Base64, Inclusion, RootKind, StateProof};
use ledger_types::receipt::Receipt;
use ledger_types::{Address, BlockHeader, Entry, NetworkId, Transaction};
use serde::{Deserialize, Serialize};
use txfamilies::dec::{Tally, Ticket};

use super::anchor::{Anchor, Final};
use super::check::{Place, check_inclusion, check_state};
use super::error::{ProofError, Result, ensure};

/// A fact, and the final block of which it is true.
#[derive(Clone, Debug)]
pub struct Proven<T> {
    pub fact: T,
    pub block: Final,
}

/// Everything that proves a transaction and what it did, except the network's id. As JSON, it is the output of
/// `dgt transaction proof`.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct TransactionProof {
    #[serde(rename = "data")]
    pub transaction: Inclusion,
    /// The text of the network file.
    pub network: String,
    pub receipt: Inclusion,
}

/// A committed transaction. Its receipt shows what it did.
#[derive(Clone, Debug)]
pub struct Committed {
    pub transaction: Transaction,
    pub receipt: Receipt,
}

impl TransactionProof {
    /// Verifies the proof against the network's current id, which must come from a source that you trust. After a
    /// relaunch, use [`Anchor::accept_unvoted`] and [`Anchor::verify_committed`] instead.
    pub fn verify(&self, trusted: NetworkId) -> Result<Proven<Committed>> {
        Anchor::with_id(trusted, &self.network)?.verify_committed(&self.transaction, &self.receipt)
    }
}

impl Anchor {
    /// Verifies the value at `proof.address`, or that there is none. The caller must check that this is the address
    /// that it asked for, and that the block is recent enough.
    pub fn verify_state(&mut self, proof: &StateProof) -> Result<Proven<Option<Bytes>>> {
        let block = self.verify_block(&proof.block)?;
        let fact = proven_value(&proof.address, proof.value.as_ref(), &proof.proof, &block.header)?;
        Ok(Proven { fact, block })
    }

    /// Verifies that the transaction `proof.id` is committed.
    pub fn verify_transaction(&mut self, proof: &Inclusion) -> Result<Proven<Transaction>> {
        let block = self.verify_inclusion(proof, RootKind::Entries)?;
        let entry =
            Entry::decode(proof.content.0.clone()).map_err(|error| self.undecodable("entry", &error))?;
        let found = entry.batch().and_then(|batch| batch.transactions.iter().find(|it| it.id == proof.id));
        Ok(Proven { fact: found.ok_or(ProofError::OtherTransaction)?.clone(), block })
    }

    /// Verifies the receipt of the transaction `proof.id`.
    pub fn verify_receipt(&mut self, proof: &Inclusion) -> Result<Proven<Receipt>> {
        let block = self.verify_inclusion(proof, RootKind::Receipts)?;
        let fact =
            Receipt::decode(proof.content.0.clone()).map_err(|error| self.undecodable("receipt", &error))?;
        ensure(fact.transaction == proof.id, ProofError::OtherTransaction)?;
        Ok(Proven { fact, block })
    }

    /// Verifies a transaction and its receipt. Fails for an approval that has not executed its order.
    pub fn verify_committed(
        &mut self,
        transaction: &Inclusion,
        receipt: &Inclusion,
    ) -> Result<Proven<Committed>> {
        let Proven { fact: transaction, mut block } = self.verify_transaction(transaction)?;
        let Proven { fact: receipt, block: of_receipt } =
            self.verify_receipt(receipt).map_err(|error| ProofError::Receipt(error.into()))?;
        let is_same_block = of_receipt.header.id() == block.header.id();
        ensure(is_same_block && receipt.transaction == transaction.id, ProofError::OtherReceipt)?;
        block.rely_on(of_receipt);
        let header = &transaction.header;
        let is_order =
            Ticket::decode(&header.family_name, &header.family_version, &transaction.payload).is_some();
        if is_order && let Some(Tally { approvals, needed }) = Tally::of(&receipt) {
            return Err(ProofError::MereApproval { approvals, needed });
        }
        Ok(Proven { fact: Committed { transaction, receipt }, block })
    }

    fn verify_inclusion(&mut self, proof: &Inclusion, list: RootKind) -> Result<Final> {
        ensure(proof.root == list, ProofError::OtherList(list))?;
        let block = self.verify_block(&proof.block)?;
        let header = &block.header;
        let (domain, root, count) = match list {
            RootKind::Entries => (&b"dgt-entries"[..], header.entries_root, header.entry_count),
            RootKind::Receipts => (&b"dgt-receipts"[..], header.receipts_root, header.receipt_count),
        };
        let place = Place { domain, index: proof.leaf_index as u64, count: count.into() };
        let path = Vec::from_iter(proof.path.iter().map(|hash| hash.0));
        check_inclusion(&proof.content.0, place, &path, &root.0)?;
        Ok(block)
    }
}

pub(super) fn proven_value(
    address: &Address,
    value: Option<&Base64>,
    proof: &Base64,
    header: &BlockHeader,
) -> Result<Option<Bytes>> {
    let value = value.map(|value| value.0.clone());
    check_state(&proof.0, &header.state_root.0, &address.0, value.as_deref())?;
    Ok(value)
}
