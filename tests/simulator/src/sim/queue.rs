//! The event queue, in virtual time. The order of events depends only on the seed.

use std::cmp::Reverse;
use std::collections::BinaryHeap;

use bytes::Bytes;
use ledger::outbox::Outgoing;

use super::membership::Harm;

#[derive(Clone, Debug)]
pub(super) enum Event {
    /// A message arrives.
    Deliver { from: usize, to: usize, bytes: Bytes },
    /// A busy node gets to a message that arrived earlier.
    Read { from: usize, to: usize, bytes: Bytes },
    /// The hostile client posts its `index`-th round of batches.
    Flood { index: u64 },
    /// The client of the external families posts its `index`-th batch.
    External { index: u64 },
    /// One of `Scenario::clients` posts a list.
    Round { client: usize, round: u64 },
    /// A waiting caller posts its next batch.
    Call { batch: u64 },
    /// A fault of processors begins or ends, or the definitions change.
    Processors,
    /// A batch arrives from a client or from a peer's pool.
    Batch { to: usize, batch: u64, is_forwarded: bool },
    /// One of the imports posts a list.
    Import { import: usize, post: u64 },
    /// A node's uplink can send its next piece.
    Uplink { node: usize },
    /// Batches or an acknowledgement arrive, unless their link has gone down since it had this many `breaks`.
    Cargo { from: usize, to: usize, breaks: u64, cargo: Outgoing },
    /// An outbox's deadline has passed.
    Outbox { node: usize },
    /// The planned outage begins.
    Outage,
    /// A node's execution thread completes the task at the front of its queue.
    Execute { node: usize, life: u64 },
    /// A node's vote store completes a sync.
    Synced { node: usize, life: u64 },
    /// A node's block store is due for a sync.
    SyncChain { node: usize, life: u64 },
    /// A core's deadline has passed.
    Tick { node: usize, life: u64 },
    /// A faulty validator acts on its own initiative.
    LiarTick { node: usize },
    /// A planned node fault occurs. `index` refers to `Scenario::mishaps`.
    Mishap { index: usize },
    /// A stopped node starts.
    Start { node: usize, life: u64 },
    /// The operator restarts a node that runs as an observer.
    Operator { node: usize, life: u64 },
    /// A node becomes faulty. `index` is the position of its entry in `Scenario::cast`.
    Turn { index: usize },
    /// A client submits the next batch.
    Submit,
    /// Clients resubmit uncommitted batches.
    Resubmit,
    /// A client begins a fresh read at some node.
    FreshRead,
    /// All faults end.
    Heal,
    /// The periodic poll, in which nodes without a seat copy blocks and nodes may declare themselves READY.
    Poll,
    /// A fault that is timed to coincide with a boundary.
    Harm(Harm),
}

struct Entry {
    at_ms: u64,
    sequence: u64,
    event: Event,
}

impl PartialEq for Entry {
    fn eq(&self, other: &Self) -> bool {
        (self.at_ms, self.sequence) == (other.at_ms, other.sequence)
    }
}

impl Eq for Entry {}

impl PartialOrd for Entry {
    fn partial_cmp(&self, other: &Self) -> Option<std::cmp::Ordering> {
        Some(self.cmp(other))
    }
}

impl Ord for Entry {
    fn cmp(&self, other: &Self) -> std::cmp::Ordering {
        (self.at_ms, self.sequence).cmp(&(other.at_ms, other.sequence))
    }
}

/// Scheduled events, ordered by time. Events with the same time keep the order in which they were scheduled.
#[derive(Default)]
pub(super) struct Queue {
    heap: BinaryHeap<Reverse<Entry>>,
    sequence: u64,
}

impl Queue {
    pub(super) fn plan(&mut self, at_ms: u64, event: Event) {
        self.sequence += 1;
        self.heap.push(Reverse(Entry { at_ms, sequence: self.sequence, event }));
    }

    pub(super) fn drop_messages(&mut self) {
        self.heap.retain(|Reverse(entry)| !matches!(entry.event, Event::Deliver { .. } | Event::Read { .. }));
    }

    pub(super) fn next(&mut self) -> Option<(u64, Event)> {
        self.heap.pop().map(|Reverse(entry)| (entry.at_ms, entry.event))
    }
}
