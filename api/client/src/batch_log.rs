//! Records what a client has posted, for a program that may have to stop before the client's call returns.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use dgt_api_types::{BatchState, BatchStatus, RejectionCode, WaitingCode};
use ledger_types::proto::client::Batch;

use crate::error::Error;

/// The batches that clients have posted, with what is known of each. It only grows, so it suits a short process.
#[derive(Clone, Debug, Default)]
pub struct BatchLog(Arc<Mutex<Entries>>);

#[derive(Debug, Default)]
struct Entries {
    /// In the order of their first posts.
    batches: Vec<LoggedBatch>,
    /// Their positions, by id.
    positions: BTreeMap<String, usize>,
    is_closed: bool,
    last_failure: Option<Arc<Error>>,
}

/// One batch of a [`BatchLog`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LoggedBatch {
    pub id: String,
    pub delivery: Delivery,
    /// The node that has last taken the batch, or else the first one that was tried.
    pub url: String,
}

/// How far a batch has come.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Delivery {
    /// No node has taken it.
    Unsent,
    /// A node may have taken it.
    Unconfirmed,
    /// A node has taken it.
    Waiting(BatchState, Option<WaitingCode>),
    Committed,
    /// `has_copy` is set if the rejection is not final, and another copy of the batch may be on its way.
    Rejected {
        code: RejectionCode,
        is_final: bool,
        has_copy: bool,
    },
}

impl Delivery {
    /// Whether the batch may still be committed without being posted again.
    pub fn is_open(self) -> bool {
        matches!(self, Self::Unconfirmed | Self::Waiting(..) | Self::Rejected { has_copy: true, .. })
    }

    pub(crate) fn of(status: &BatchStatus, is_repeated: bool) -> Self {
        match (status.status, status.rejected_for()) {
            (BatchState::Committed, _) => Self::Committed,
            (_, Some(code)) => {
                Self::Rejected { code, is_final: status.is_final, has_copy: is_repeated && !status.is_final }
            }
            (state, None) => Self::Waiting(state, status.waits_for()),
        }
    }
}

impl BatchLog {
    /// All batches, in the order of their first posts.
    pub fn batches(&self) -> Vec<LoggedBatch> {
        self.lock().batches.clone()
    }

    /// The failed request that has last left a batch undecided. An unknown outcome has only its text.
    pub fn last_failure(&self) -> Option<Arc<Error>> {
        self.lock().last_failure.clone()
    }

    pub(crate) fn note_failure(&self, failure: Error) {
        self.lock().last_failure = Some(Arc::new(failure));
    }

    /// For a process that is about to end: a thread that wants to post a further batch waits for ever instead.
    pub fn close(&self) {
        self.lock().is_closed = true;
    }

    pub(crate) fn note(&self, batch: &Batch, delivery: Delivery, url: &str) {
        let mut entries = self.lock();
        let logged = LoggedBatch { id: batch.header_signature.clone(), delivery, url: url.to_owned() };
        if let Some(&position) = entries.positions.get(&logged.id) {
            entries.batches[position] = logged;
        } else {
            let position = entries.batches.len();
            entries.positions.insert(logged.id.clone(), position);
            entries.batches.push(logged);
        }
    }

    /// Notes a post that is about to leave, or that no node has taken. Neither undoes what an earlier post has achieved.
    pub(crate) fn note_attempt(&self, batches: &[Batch], delivery: Delivery, url: &str) {
        for batch in batches {
            if matches!(self.delivery_of(batch), None | Some(Delivery::Unsent | Delivery::Unconfirmed)) {
                self.note(batch, delivery, url);
            }
        }
        // Whoever has closed the log before this point may not have seen these batches.
        while self.lock().is_closed {
            std::thread::park();
        }
    }

    pub(crate) fn is_any_unconfirmed(&self, batches: &[Batch]) -> bool {
        batches.iter().any(|batch| self.delivery_of(batch) == Some(Delivery::Unconfirmed))
    }

    fn delivery_of(&self, batch: &Batch) -> Option<Delivery> {
        let entries = self.lock();
        let position = entries.positions.get(&batch.header_signature)?;
        Some(entries.batches[*position].delivery)
    }

    fn lock(&self) -> MutexGuard<'_, Entries> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
