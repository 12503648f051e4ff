//! Orders the candidates of a queue, so that no signer keeps the others waiting. All queues use the same rules.
//!
//! Candidates keep their order of arrival until one in their queue has waited a second. From then on, a signer that a
//! block has served goes to the end of that queue's line, and governance, clients and peers alternate. So a key with a
//! thousand waiting batches does not make another key's one batch wait for them all.
//!
//! One signer's batches keep their order. A batch that overtakes its dependency waits for that one's commit.

use std::cmp::Reverse;
use std::collections::{BTreeMap, HashMap};

use ledger_types::PublicKey;

use super::queues::{PoolQueues, Pooled};
use super::room::{BatchSource, PoolQueue, Ticket};

/// Candidates keep their order of arrival until one has waited this long, in milliseconds. Then they take turns.
const BACKLOG_MS: u64 = 1_000;

/// A batch that may go into a block, and its place in line.
pub(super) type Candidate<'a> = (Ticket, &'a Pooled);

#[derive(Default)]
pub(super) struct Order {
    /// The signers that were served out of a queue's backlog. Their batches there count as if they had arrived with
    /// this ticket.
    sent_back: HashMap<(PoolQueue, PublicKey), Ticket>,
    /// The signers of slow batches, and until when their other batches yield to everybody else's. The flag tells
    /// whether that concerns the built-in ones or the rest, since one key may sign a slow call and urgent payments.
    suspects: HashMap<(PublicKey, bool), u64>,
}

impl Order {
    /// Puts the candidates of some queues in order. After lost views, one signer is left out.
    pub(super) fn arrange<'a>(
        &self,
        queues: &PoolQueues,
        mut chosen: Vec<Candidate<'a>>,
        of: &[PoolQueue],
        lost_views: u64,
    ) -> Vec<&'a Pooled> {
        if let Some(tries) = lost_views.checked_sub(1) {
            leave_one_out(&mut chosen, tries);
        }
        if !of.iter().any(|queue| has_backlog(queues, *queue)) {
            chosen.sort_by_key(|(place, _)| *place);
            return chosen.into_iter().map(|(_, pooled)| pooled).collect();
        }
        chosen.sort_by_cached_key(|(place, pooled)| {
            self.sent_back.get(&pooled.claim.holder()).map_or(*place, |back| *back.max(place))
        });
        // Governance, clients and peers alternate, so that not even many keys of one of them delay the others. A signer
        // stays in one lane, which keeps its batches in order.
        let mut lanes = HashMap::new();
        let mut lengths = [0; 3];
        let ranked = chosen.into_iter().map(|(_, pooled)| {
            let (lane, served) = *lanes.entry(pooled.claim.holder()).or_insert_with(|| {
                let lane = match (pooled.claim.queue, pooled.source) {
                    (PoolQueue::Governance, _) => 0,
                    (_, BatchSource::Client) => 1,
                    (_, BatchSource::Peer) => 2,
                };
                (lane, self.sent_back.get(&pooled.claim.holder()).copied())
            });
            lengths[lane] += 1;
            // A turn may end after one batch, so no lane may always come first.
            ((lengths[lane], lane > 0, served, lane), pooled)
        });
        let mut ranked = Vec::from_iter(ranked);
        ranked.sort_by_key(|(rank, _)| *rank);
        ranked.into_iter().map(|(_, pooled)| pooled).collect()
    }

    /// Notes that a block has a batch. If the batch had to wait, its signer goes to the end of the line.
    pub(super) fn serve(&mut self, queues: &PoolQueues, pooled: &Pooled) {
        if pooled.arrived_ms + BACKLOG_MS <= queues.now_ms {
            self.sent_back.insert(pooled.claim.holder(), queues.next_ticket);
        }
    }

    pub(super) fn suspect(&mut self, slow: &Pooled, until_ms: u64) {
        let end_ms = self.suspects.entry(suspicion(slow)).or_default();
        *end_ms = until_ms.max(*end_ms);
    }

    pub(super) fn has_suspects(&self) -> bool {
        !self.suspects.is_empty()
    }

    /// Until when a batch yields because its signer is a suspect. Governance never does: an admin key may also sign a
    /// slow import. Nor does the queue of failed batches, which has its own waits.
    pub(super) fn yields_until_ms(&self, pooled: &Pooled) -> Option<u64> {
        let is_exempt = matches!(pooled.claim.queue, PoolQueue::Governance | PoolQueue::Failed);
        self.suspects.get(&suspicion(pooled)).copied().filter(|_| !is_exempt)
    }

    /// Forgets what no longer applies. Returns whether a signer has ceased to be a suspect.
    pub(super) fn expire(&mut self, queues: &PoolQueues) -> bool {
        self.sent_back.retain(|(queue, signer), _| queues.room.has_signer(*queue, *signer));
        let suspects = self.suspects.len();
        self.suspects.retain(|_, until_ms| queues.now_ms < *until_ms);
        self.suspects.len() < suspects
    }
}

fn suspicion(pooled: &Pooled) -> (PublicKey, bool) {
    (pooled.claim.signer, pooled.demand.is_none())
}

pub(super) fn has_backlog(queues: &PoolQueues, queue: PoolQueue) -> bool {
    queues.since_ms(queue).is_some_and(|since_ms| since_ms + BACKLOG_MS <= queues.now_ms)
}

/// Leaves out the batches of one signer, unless there is no other: first the one with the most, then each in turn. A
/// batch that no leader finishes is never proposed, so otherwise every leader would have to lose a view to it.
fn leave_one_out(chosen: &mut Vec<Candidate<'_>>, tries: u64) {
    let mut counts: BTreeMap<(PoolQueue, PublicKey), usize> = BTreeMap::new();
    chosen.iter().for_each(|(_, pooled)| *counts.entry(pooled.claim.holder()).or_default() += 1);
    let mut signers = Vec::from_iter(counts);
    if signers.len() > 1 {
        signers.sort_by_key(|((queue, _), count)| (*queue == PoolQueue::Governance, Reverse(*count)));
        let (left_out, _) = signers[(tries % signers.len() as u64) as usize];
        chosen.retain(|(_, pooled)| pooled.claim.holder() != left_out);
    }
}
