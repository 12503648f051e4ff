//! Converts consecutive blocks into rows. This is the part of mirroring that needs no database connection.

use bytes::Bytes;
use ledger_types::receipt::Receipt;
use ledger_types::{
    BatchId, Block, BlockHeader, BlockId, Epoch, Protocol, PublicKey, Rejection, Transaction, setting,
};
use txfamilies::container::{self, ContainerChange};

use crate::error::{MirrorError, Result, undecodable};
use crate::history::{HistoryRows, MirrorPosition};
use crate::submission;

/// What a mirror stores. The scope cannot be changed later, so the history never has gaps.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MirrorScope {
    Everything,
    ContainersOnly,
}

pub struct BatchDecision {
    pub(crate) batch: BatchId,
    pub(crate) height: i64,
    /// `None` for a commit.
    pub rejection: Option<Rejection>,
}

/// A committed transaction that may be the first of a submission.
pub(crate) struct CommittedSubmission {
    pub(crate) name: String,
    pub(crate) signer: PublicKey,
    pub(crate) batch: BatchId,
    pub(crate) height: i64,
}

pub struct RunRows {
    pub(crate) parent: BlockId,
    pub(crate) last: BlockHeader,
    pub(crate) next_epoch: Option<Epoch>,
    pub(crate) history: Option<HistoryRows>,
    /// These transactions are decoded later, one at a time, because their rows can take much more memory once decoded.
    pub(crate) container_transactions: Vec<(MirrorPosition, Transaction, Receipt)>,
    pub(crate) verdicts: Vec<BatchDecision>,
    pub(crate) submissions: Vec<CommittedSubmission>,
}

impl RunRows {
    /// Converts verified blocks into rows. `receipts[i]` contains the encoded receipts of `blocks[i]`. `blocks` must
    /// not be empty.
    pub fn new(
        blocks: &[Block],
        receipts: &[Vec<Bytes>],
        next_epoch: Option<&Epoch>,
        scope: MirrorScope,
    ) -> Result<Self> {
        assert_eq!(blocks.len(), receipts.len(), "expected one list of receipts per block");
        let mut run = Self {
            parent: blocks[0].header.parent,
            last: blocks[blocks.len() - 1].header.clone(),
            next_epoch: next_epoch.cloned(),
            history: (scope == MirrorScope::Everything).then(HistoryRows::default),
            container_transactions: Vec::new(),
            verdicts: Vec::new(),
            submissions: Vec::new(),
        };
        for (block, receipts) in blocks.iter().zip(receipts) {
            run.add_block(block);
            run.add_transactions(block, receipts)?;
        }
        Ok(run)
    }

    pub fn decision_on(&self, batch: BatchId) -> Option<&BatchDecision> {
        self.verdicts.iter().find(|decision| decision.batch == batch)
    }

    fn add_block(&mut self, block: &Block) {
        if let Some(history) = &mut self.history {
            history.add_block(block);
        }
        self.verdicts.extend(block.entries.iter().map(|entry| BatchDecision {
            batch: entry.batch_id(),
            height: block.header.height.cast_signed(),
            rejection: entry.rejection().cloned(),
        }));
    }

    fn add_transactions(&mut self, block: &Block, receipts: &[Bytes]) -> Result<()> {
        let protocol = setting::address(setting::PROTOCOL);
        let transactions =
            block.batches().flat_map(|batch| batch.transactions.iter().map(|it| (&batch.id, it)));
        for (position, ((batch, transaction), receipt)) in (0..).zip(transactions.zip(receipts)) {
            let at = MirrorPosition { height: block.header.height.cast_signed(), position };
            let receipt =
                Receipt::decode(receipt.clone()).map_err(|error| undecodable("a receipt", error))?;
            // Stop if the protocol changes to an unknown version: this program could silently misread containers.
            if let Some(change) = receipt.state_changes.iter().find(|change| change.address == protocol) {
                Protocol::read(change.value.as_deref())
                    .map_err(|error| MirrorError::Incompatible(error.to_string()))?;
            }
            if let Some(history) = &mut self.history {
                history.add_transaction(at, batch, transaction, &receipt);
            }
            if transaction.header.family_name == container::FAMILY
                && let Some((name, 0)) = submission::place_of(transaction)
            {
                let (name, signer) = (name.to_owned(), transaction.signer);
                self.submissions.push(CommittedSubmission { name, signer, batch: *batch, height: at.height });
            }
            if ContainerChange::may_be_in(transaction, &receipt) {
                self.container_transactions.push((at, transaction.clone(), receipt));
            }
        }
        Ok(())
    }
}
