//! The thread that serves peers' requests for blocks and batches. A response may require reading megabytes from disk,
//! which must not block the driver. For the same reason it also lists the pool for this node's own requests.

use std::collections::BTreeMap;
use std::hash::{BuildHasher as _, RandomState};
use std::sync::Arc;
use std::sync::mpsc::{Receiver, Sender, channel};

use bytes::Bytes;
use consensus::message::{BlockRange, Entries, INVENTORY_BYTES};
use consensus::{Message, Recipients, RunRequest};
use ledger::pool::Inventory;
use ledger::store::StoreError;
use ledger::{Ledger, Pool};
use ledger_types::{Block, BlockId, ValidatorId, batch_list};
use parking_lot::Mutex;

use crate::network::{Links, StreamKind};
use crate::runs::range;

/// Maximum number of queued requests per peer. Further requests are dropped, and the peer retries them.
const WAITING_PER_PEER: usize = 8;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Question {
    /// Some of a block's batches, selected by their indices.
    Entries { block: BlockId, indices: Vec<u32> },
    /// Consecutive committed blocks.
    Run(RunRequest),
    /// This node's own request for a compact run, which still lacks its inventory.
    Fetch { from_height: u64, count: usize },
}

impl Question {
    /// The same without an inventory, which is large and differs each time.
    fn subject(&self) -> Self {
        match self {
            Self::Run(wanted) => Self::Run(RunRequest { inventory: Bytes::new(), ..*wanted }),
            other => other.clone(),
        }
    }
}

/// The request queue. Each peer may queue only a few requests, so that one peer cannot delay the others.
pub(super) struct Questions {
    queue: Sender<(ValidatorId, Question)>,
    pub(super) waiting: Arc<Mutex<BTreeMap<ValidatorId, usize>>>,
}

pub(super) struct Answerer {
    ledger: Arc<Ledger>,
    pool: Arc<Pool>,
    links: Links,
    queue: Receiver<(ValidatorId, Question)>,
    waiting: Arc<Mutex<BTreeMap<ValidatorId, usize>>>,
}

impl Questions {
    /// Queues a request, unless the peer has reached its limit.
    pub(super) fn ask(&self, from: ValidatorId, question: Question) {
        {
            let mut waiting = self.waiting.lock();
            let count = waiting.entry(from).or_default();
            if *count >= WAITING_PER_PEER {
                return;
            }
            *count += 1;
        }
        // Fails only if the thread has stopped.
        let _ = self.queue.send((from, question));
    }
}

impl Answerer {
    pub(super) fn new(ledger: Arc<Ledger>, pool: Arc<Pool>, links: Links) -> (Questions, Self) {
        let (sender, queue) = channel();
        let waiting = Arc::<Mutex<BTreeMap<_, _>>>::default();
        let questions = Questions { queue: sender, waiting: waiting.clone() };
        (questions, Self { ledger, pool, links, queue, waiting })
    }

    /// Answers requests until all senders are gone.
    pub(super) fn run(self) {
        let mut answered = BTreeMap::new();
        while let Ok((peer, question)) = self.queue.recv() {
            if let Some(count) = self.waiting.lock().get_mut(&peer) {
                *count -= 1;
            }
            if self.is_repeated(peer, &question, answered.entry(peer).or_default()) {
                continue;
            }
            match self.answer(question) {
                Ok(Some(message)) => self.links.send(Recipients::One(peer), &message),
                // The peer asks another node, which may keep more history.
                Ok(None) | Err(StoreError::Pruned { .. }) => {}
                // Only log the error. The peer will ask another node, and any other code that reads the damaged record
                // will report the error again.
                Err(error) => tracing::error!(%peer, %error, "cannot respond to a peer's request"),
            }
        }
    }

    /// Whether the answer to the same question may still wait for a slow link. `answered` has the peer's questions
    /// since its lane was last found empty.
    pub(super) fn is_repeated(
        &self,
        peer: ValidatorId,
        question: &Question,
        answered: &mut Vec<Question>,
    ) -> bool {
        if !self
            .links
            .reachable()
            .get(&peer)
            .is_some_and(|key| self.links.is_sending(key, StreamKind::Blocks))
        {
            answered.clear();
        }
        let subject = question.subject();
        if answered.contains(&subject) {
            return true;
        }
        answered.truncate(WAITING_PER_PEER - 1);
        answered.insert(0, subject);
        false
    }

    /// Builds the response to a request. `None` if this node does not have the requested data.
    pub(super) fn answer(&self, question: Question) -> Result<Option<Message>, StoreError> {
        Ok(match question {
            Question::Entries { block, indices } => self.entries(block, &indices)?.map(Message::Entries),
            Question::Run(wanted) => self.run_for(&wanted)?.map(|run| Message::Run(Box::new(run))),
            Question::Fetch { from_height, count } => {
                let salt = RandomState::new().hash_one(from_height);
                let inventory = self.pool.inventory(from_height + count as u64, salt, INVENTORY_BYTES);
                Some(Message::Fetch(RunRequest { from_height, count, inventory }))
            }
        })
    }

    fn run_for(&self, wanted: &RunRequest) -> Result<Option<BlockRange>, StoreError> {
        let mut run = range::read_up_to(&self.ledger, wanted.from_height, wanted.count)?;
        let inventory = Inventory::read(&wanted.inventory);
        if let Some(run) = run.as_mut().filter(|_| !inventory.is_empty()) {
            for body in &mut run.bodies {
                // A body that is damaged goes as it is, and its receiver asks another peer.
                *body = inventory.leave_out_of(body.clone()).unwrap_or_else(|_| body.clone());
            }
        }
        Ok(run)
    }

    /// Returns the block's batches at `indices`, as many as fit into one message.
    fn entries(&self, id: BlockId, indices: &[u32]) -> Result<Option<Entries>, StoreError> {
        // Look among the executed blocks first, then among the committed ones. A commit publishes the new head before
        // it drops the executed block, so this order cannot miss a block.
        let executed = self.ledger.executed(&id);
        let committed = match &executed {
            Some(_) => None,
            None => self.committed(&id)?,
        };
        let Some(block) = executed.as_ref().map(|executed| executed.block()).or(committed.as_ref()) else {
            return Ok(None);
        };
        let entries = batch_list::encode(self.pool.batches_at(block, indices).iter().map(Arc::as_ref));
        Ok((!entries.is_empty()).then_some(Entries { block: id, entries }))
    }

    fn committed(&self, id: &BlockId) -> Result<Option<Block>, StoreError> {
        let reader = self.ledger.reader();
        let Some(height) = reader.height_of(id)? else { return Ok(None) };
        reader.block(height)
    }
}
