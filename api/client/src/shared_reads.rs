//! Request coalescing for reads: threads that need the same answer from a node at the same time share one request.
//!
//! A thread joins only a request that has not left yet. So its answer is as new as that of a request of its own, and
//! nothing is cached. A request leaves at once unless the same one is under way. Then it waits for that, but never long.

use std::collections::BTreeMap;
use std::sync::mpsc::{Sender, channel};
use std::sync::{Condvar, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use crate::error::Result;
use crate::request::Response;

const LONGEST_WAIT: Duration = Duration::from_millis(10);

/// A request's path and query, and whether it is fresh.
type Question = (String, bool);

#[derive(Default)]
pub(crate) struct SharedReads {
    reads: Mutex<Reads>,
    changed: Condvar,
}

#[derive(Default)]
struct Reads {
    /// The requests that have not left, each with the threads that have joined it.
    open: BTreeMap<Question, Vec<Sender<Result<Response>>>>,
    /// One item for each request.
    under_way: Vec<Question>,
}

/// A request that is under way. It ends also if a hook panics.
struct Turn<'a> {
    shared: &'a SharedReads,
    question: &'a Question,
}

impl Drop for Turn<'_> {
    fn drop(&mut self) {
        let mut reads = self.shared.lock();
        if let Some(at) = reads.under_way.iter().position(|other| other == self.question) {
            reads.under_way.swap_remove(at);
        }
        self.shared.changed.notify_all();
    }
}

impl SharedReads {
    /// What `ask` gets from the node at `url`, here or in another thread with the same question.
    pub(crate) fn read(
        &self,
        url: &str,
        question: &Question,
        ask: impl Fn() -> Result<Response>,
    ) -> Result<Response> {
        let mut reads = self.lock();
        if let Some(joined) = reads.open.get_mut(question) {
            let (sender, answer) = channel();
            joined.push(sender);
            drop(reads);
            // If the other thread has panicked, that says nothing about the node.
            return answer.recv().unwrap_or_else(|_| ask());
        }
        reads.open.insert(question.clone(), Vec::new());
        let waited =
            self.changed.wait_timeout_while(reads, LONGEST_WAIT, |it| it.under_way.contains(question));
        let (mut reads, _) = waited.unwrap_or_else(PoisonError::into_inner);
        let joined = reads.open.remove(question).unwrap_or_default();
        reads.under_way.push(question.clone());
        drop(reads);

        let turn = Turn { shared: self, question };
        let answer = ask();
        drop(turn);
        for thread in joined {
            let _ = thread.send(answer.as_ref().cloned().map_err(|error| error.shared(url)));
        }
        answer
    }

    fn lock(&self) -> MutexGuard<'_, Reads> {
        self.reads.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
