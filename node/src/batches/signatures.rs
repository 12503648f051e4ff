//! Decides by which rule, and in which groups, the signatures of batches are verified.
//!
//! Verifying is most of what a batch costs, so a client's ed25519 signatures are verified together. From protocol 3 on,
//! the rule has the cofactor, and up to 128 signatures share one weighted sum. A sum spans the batches that wait
//! together, up to 16 KiB. Before protocol 3, each signature needs an equation of its own, and 32 share an inversion.
//! `ledger/types/src/verifying/equation.rs` has both rules.
//!
//! A sum that fails does not say which signature is wrong. Each of its batches is then verified by itself, and so are
//! those of the next eight sums.
//!
//! The pool has the rule of the head, and a block that of its parent. A batch that is verified under a later rule than
//! the head's does not enter the pool. A peer that sends one is not at fault.
//!
//! Blocks that a quorum has certified, in runs and in files, are taken without verifying their clients' signatures
//! again.

use std::sync::atomic::Ordering::{Relaxed, SeqCst};
use std::sync::atomic::{AtomicBool, AtomicU64, AtomicUsize};

use ledger::Reader;
use ledger::store::StoreError;
use ledger_types::{Batch, BatchError, Protocol, Rule, Verified};

/// After a sum of several batches was in vain, so many times as many signatures are verified batch by batch. So invalid
/// signatures add at most a ninth of a sum's cost to others' batches.
const APART: usize = 8;

pub(super) type Verdict = Result<Verified<Batch>, BatchError>;

pub(super) struct Signatures {
    reader: Reader,
    /// No vote lowers the protocol, so what the pool took stays valid.
    has_cofactor: AtomicBool,
    /// The lowest height whose protocol has not been read.
    unread: AtomicU64,
    /// How many signatures are still to be verified batch by batch.
    apart: AtomicUsize,
}

impl Signatures {
    pub(super) fn new(reader: Reader) -> Self {
        Self { reader, has_cofactor: false.into(), unread: 0.into(), apart: 0.into() }
    }

    /// Adopts the head's rule. Low-priority threads must not call this, because their reads would delay a map's growth.
    pub(super) fn follow_head(&self) -> Result<(), StoreError> {
        let height = self.reader.head().height;
        if !self.has_cofactor.load(SeqCst) && self.unread.load(SeqCst) <= height {
            self.has_cofactor.fetch_or(self.reader.has_rule(Rule::CofactorSignatures)?, SeqCst);
            self.unread.fetch_max(height + 1, SeqCst);
        }
        Ok(())
    }

    /// A protocol with the rule for the pool's batches.
    pub(super) fn of_pool(&self) -> Protocol {
        if self.has_cofactor.load(SeqCst) { Rule::CofactorSignatures.since() } else { Protocol::OLDEST }
    }

    /// Whether the pool may take batches that were verified under `protocol`.
    pub(super) fn suits_pool(&self, protocol: Protocol) -> bool {
        !protocol.has(Rule::CofactorSignatures) || self.has_cofactor.load(SeqCst)
    }

    /// One verdict for each batch, in order.
    pub(super) fn verify(&self, protocol: Protocol, batches: Vec<Batch>) -> Vec<Verdict> {
        let signatures = batches.iter().map(|batch| 1 + batch.transactions.len()).sum();
        let pay = |left: usize| (left > 0).then(|| left.saturating_sub(signatures));
        if !protocol.has(Rule::CofactorSignatures)
            || self.apart.try_update(Relaxed, Relaxed, pay).is_ok()
            || batches.len() < 2
        {
            return batches.into_iter().map(|batch| batch.verify_under(protocol)).collect();
        }
        let verdicts = Batch::verify_together(batches);
        if verdicts.iter().any(Result::is_err) {
            self.apart.fetch_add(APART * signatures, Relaxed);
        }
        verdicts
    }

    #[cfg(test)]
    pub(super) fn is_summing(&self) -> bool {
        self.apart.load(Relaxed) == 0
    }
}
