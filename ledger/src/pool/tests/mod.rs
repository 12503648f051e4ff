mod contracts;
mod external;
mod invariants;
mod quiet;
mod unsent;

use std::collections::HashMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use bytes::Bytes;
use ledger_types::block::RejectionReason;
use ledger_types::hash::sha256;
use ledger_types::processor::NoProcessors;
use ledger_types::{Batch, BatchId, Block, Entry, PublicKey, Rejection, TransactionId, Verified, limits};

use super::{
    AdmitError, Assembler, BatchSource, Gathered, Inner, KnownChain, LeaderTurn, NamedBatch, Pool, PoolFull,
    PoolQueue, PoolSize, SignerShare,
};
use crate::Ledger;
use crate::execute::{BUILD_MS, Pace, PendingBatch, Selection, Unhurried};
use crate::store::StoreError;
use crate::testing::{address, batch, build, build_of, build_on, commit, options, put, slot};

const TURN: LeaderTurn =
    LeaderTurn { open_views: 0, lost_views: 0, is_parent_final: true, limit: usize::MAX };
const ADMIN: u8 = 200;

/// A pool with room for 80 batches, on a ledger at block 0.
struct Site {
    pool: Pool,
    ledger: Ledger,
    _directory: tempfile::TempDir,
}

impl KnownChain for Site {
    fn height(&self) -> u64 {
        self.ledger.reader().height()
    }

    fn has_batch(&self, id: &BatchId) -> Result<bool, StoreError> {
        self.ledger.reader().has_batch(id)
    }

    fn has_transaction(&self, id: &TransactionId) -> Result<bool, StoreError> {
        self.ledger.reader().has_transaction(id)
    }

    fn rejected_at(&self, id: &BatchId) -> Result<Option<u64>, StoreError> {
        self.ledger.reader().rejection_height(id)
    }

    fn governor(&self, batch: &Batch) -> Result<Option<PublicKey>, StoreError> {
        Ok(Some(batch.signer).filter(|signer| *signer == key(ADMIN)))
    }
}

impl Site {
    /// A stranger is a suspect here, so the queues never share a block.
    fn new() -> Self {
        let site = Self::quiet();
        let stranger = by(u8::MAX, put(u32::MAX, b"x"));
        site.post(&[&stranger], 0);
        site.pool.change(0, |Inner { queues, turns, .. }| {
            turns.order.suspect(queues.get(&stranger.id).unwrap(), u64::MAX);
        });
        site.pool.remove(&[stranger.id]);
        site
    }

    fn quiet() -> Self {
        let directory = tempfile::tempdir().unwrap();
        let ledger = Ledger::open(&options(directory.path())).unwrap();
        Self {
            pool: Pool::with_budget(PoolSize { batches: 80, ..PoolSize::BUDGET }),
            ledger,
            _directory: directory,
        }
    }

    fn post(&self, batches: &[&Verified<Batch>], now_ms: u64) {
        self.offer(batches, BatchSource::Client, now_ms).unwrap();
    }

    fn offer(&self, batches: &[&Verified<Batch>], source: BatchSource, now_ms: u64) -> Result<(), PoolFull> {
        let unverified: Vec<Batch> = batches.iter().map(|batch| Batch::clone(batch)).collect();
        let foreseen = self.pool.foresee(&unverified, source, self).is_ok();
        let admitted = self.pool.admit(batches.iter().copied().cloned().collect(), source, self, now_ms);
        assert!(foreseen || admitted.is_err(), "foresee must not refuse what the pool takes");
        assert_eq!(self.pool.check_invariants(), Ok(()));
        admitted.map_err(|error| match error {
            AdmitError::Full(full) => full,
            AdmitError::Store(error) => panic!("{error}"),
        })
    }

    /// Offers batches until the pool refuses one. Returns how many it took, and the reason.
    fn fill(&self, source: BatchSource, make: impl Fn(u32) -> Verified<Batch>) -> (u32, PoolFull) {
        (0..).find_map(|number| Some((number, self.offer(&[&make(number)], source, 0).err()?))).unwrap()
    }

    /// The ids of the side queue's and the main queue's candidates.
    fn draw(&self, now_ms: u64) -> (Vec<BatchId>, Vec<BatchId>) {
        self.pool.expire(now_ms);
        assert_eq!(self.pool.check_invariants(), Ok(()));
        let Selection { side, main, .. } = self.pool.draw(TURN, now_ms);
        let ids = |candidates: Vec<PendingBatch>| candidates.iter().map(|it| it.batch.id).collect();
        (ids(side), ids(main))
    }

    fn main(&self, now_ms: u64) -> Vec<BatchId> {
        self.draw(now_ms).1
    }

    fn commit(&self, batches: &[&Verified<Batch>]) {
        let executed = commit(&self.ledger, &batches.iter().copied().cloned().collect::<Vec<_>>());
        self.pool.remove_decided(executed.block());
    }
}

fn key(signer: u8) -> PublicKey {
    PublicKey::Ed25519([signer; 32])
}

/// The same batch with another signer. The pool does not check signatures.
fn by(signer: u8, batch: Verified<Batch>) -> Verified<Batch> {
    Verified::of_final_block(Batch { signer: key(signer), ..batch.into_inner() })
}

fn after(number: u32, dependency: &Batch) -> Verified<Batch> {
    batch(&[(address(number), b"x", &[dependency.transactions[0].id.to_string()])])
}

fn orphan(number: u32) -> Verified<Batch> {
    batch(&[(address(number), b"x", &["ab".repeat(64)])])
}

/// The same batch with a payload of a million bytes, which makes it invalid.
fn inflated(batch: Verified<Batch>) -> Verified<Batch> {
    static PAYLOAD: [u8; 1_000_000] = [0; 1_000_000];
    let mut batch = batch.into_inner();
    batch.transactions[0].payload = Bytes::from_static(&PAYLOAD);
    batch.transactions[0].header.family_name = "none".to_owned();
    Verified::of_final_block(batch)
}

#[test]
fn a_batch_that_cannot_run_is_no_part_of_the_load() {
    let site = Site::new();
    let ready = put(1, b"x");
    site.post(&[&ready, &orphan(2)], 0);
    assert_eq!((site.pool.size().0, site.pool.load()), (2, (1, ready.encoded_len(), 0)));
}

#[test]
fn candidates_are_unique_and_in_order_of_arrival() {
    let site = Site::new();
    let [a, b, c] = [1, 2, 3].map(|number| by(number as u8 / 3, put(number, b"x")));
    site.post(&[&b, &a, &b], 5);
    site.offer(&[&c], BatchSource::Peer, 6).unwrap();
    site.post(&[&a], 9);
    assert_eq!(site.main(9), [b.id, a.id, c.id]);
    assert_eq!(site.pool.pending_since_ms(), Some(5));
    assert_eq!(site.pool.size(), (3, a.encoded_len() + b.encoded_len() + c.encoded_len()));
}

#[test]
fn in_a_backlog_governance_clients_and_peers_alternate() {
    let site = Site::new();
    let [a, b, c, d, e] = [1, 2, 3, 4, 5].map(|number| by(number as u8, put(number, b"x")));
    let vote = by(ADMIN, put(6, b"x"));
    site.offer(&[&a, &b, &c], BatchSource::Peer, 0).unwrap();
    site.post(&[&d, &e, &vote], 1);
    assert_eq!(site.main(999), [a.id, b.id, c.id, d.id, e.id, vote.id]);
    assert_eq!(site.main(1_000), [vote.id, d.id, a.id, e.id, b.id, c.id]);
    // A client submits a batch that this node has already received from a peer.
    site.post(&[&c], 1_000);
    assert_eq!(site.main(1_000), [vote.id, c.id, a.id, d.id, b.id, e.id]);
}

#[test]
fn lanes_neither_reorder_a_signers_batches_nor_keep_a_served_signer_first() {
    let site = Site::new();
    let [a, b, c] = [1, 2, 3].map(|number| by(1, put(number, b"x")));
    let other = by(2, put(4, b"x"));
    site.post(&[&a], 0);
    site.offer(&[&b, &other], BatchSource::Peer, 0).unwrap();
    site.post(&[&c], 0);
    assert_eq!(site.main(1_000), [a.id, other.id, b.id, c.id]);
    site.pool.serve(build(&site.ledger, std::slice::from_ref(&a)).block(), 1_000);
    assert_eq!(site.main(1_000), [other.id, a.id, b.id, c.id]);
}

#[test]
fn a_signer_that_is_served_out_of_a_backlog_goes_to_the_end_of_the_line() {
    let site = Site::new();
    let [a, b, c] = [1, 2, 3].map(|number| by(1, put(number, b"x")));
    let [other, later] = [4, 5].map(|number| by(2, put(number, b"x")));
    site.post(&[&a, &b, &c, &other], 0);
    let block = build(&site.ledger, std::slice::from_ref(&a));
    site.pool.serve(block.block(), 999);
    assert_eq!(
        site.main(1_000),
        [a.id, b.id, c.id, other.id],
        "a list keeps its order unless it had to wait"
    );
    site.pool.serve(block.block(), 1_000);
    site.post(&[&later], 1_000);
    assert_eq!(site.main(1_000), [other.id, a.id, b.id, c.id, later.id]);
}

#[test]
fn committed_batches_are_not_admitted_again_but_rejected_ones_are() {
    let site = Site::new();
    let (good, bad) = (put(1, b"a"), put(2, b"refuse"));
    site.post(&[&good, &bad], 0);
    let executed = commit(&site.ledger, &[good.clone(), bad.clone()]);
    assert_eq!(site.pool.waited_ms(executed.block(), 70), [70, 70]);
    site.pool.remove_decided(executed.block());
    assert_eq!((site.pool.size(), site.pool.pending_since_ms()), ((0, 0), None));
    site.post(&[&good, &bad], 0);
    assert_eq!(site.main(0), [bad.id]);
}

#[test]
fn a_rejected_batch_is_decided_again_only_if_it_is_submitted_again() {
    let site = Site::new();
    let bad = put(2, b"refuse");
    site.post(&[&bad], 0);
    let stale = site.pool.draw(TURN, 0).main;
    let first = build_of(&site.ledger, &stale);
    assert_eq!(first.block().rejections().count(), 1);
    // A child block must not reject the same submission again, whether or not `first` is committed.
    assert_eq!(build_on(&site.ledger, &first, &stale).block().entries.len(), 0);
    site.ledger.commit(std::slice::from_ref(&first)).unwrap();
    assert_eq!(build_of(&site.ledger, &stale).block().entries.len(), 0);
    site.pool.remove_decided(first.block());
    site.post(&[&bad], 0);
    assert_eq!(build_of(&site.ledger, &site.pool.draw(TURN, 0).main).block().rejections().count(), 1);
}

#[test]
fn a_batch_runs_behind_its_dependency_and_waits_without_it() {
    let site = Site::new();
    let first = put(1, b"refuse");
    let second = after(2, &first);
    let third = after(3, &second);
    site.post(&[&third, &second], 0);
    assert_eq!((site.main(0), site.pool.pending_since_ms()), (vec![], None));
    let reason = format!("The dependency {} is not committed yet", first.transactions[0].id);
    assert_eq!(site.pool.reason(&second.id), Some(reason));
    site.post(&[&first], 7);
    assert_eq!(site.main(7), [first.id, second.id, third.id]);
    assert_eq!((site.pool.reason(&third.id), site.pool.pending_since_ms()), (None, Some(7)));
    site.commit(&[&first]);
    assert_eq!(site.main(8), [], "a rejected dependency makes the whole chain wait");
    assert_eq!(site.pool.held(PoolQueue::Dependencies).batches, 2);
}

#[test]
fn a_deferred_batch_waits_for_the_commit_of_its_dependency() {
    let site = Site::new();
    let first = put(1, b"a");
    let second = after(2, &first);
    site.post(&[&first, &second], 0);
    site.pool.defer(&[second.id]);
    assert_eq!(site.main(0), [first.id]);
    site.commit(&[&first]);
    assert_eq!(site.main(0), [second.id]);
}

#[test]
fn a_batch_is_rejected_after_waiting_too_long_for_a_dependency() {
    let site = Site::new();
    let waiting = orphan(1);
    let hopeless = batch(&[(address(2), b"b", &["abc".to_owned()])]);
    site.post(&[&waiting, &hopeless], 100);
    assert_eq!(site.draw(100 + limits::DEPENDENCY_WAIT_MS - 1), (vec![], vec![hopeless.id]));
    assert!(site.pool.expire(100 + limits::DEPENDENCY_WAIT_MS));
    let head = site.ledger.head().id;
    let crate::Proposed { executed, .. } =
        site.ledger.propose(&head, &slot(1), &site.pool.draw(TURN, 0), 9, &Unhurried, &NoProcessors).unwrap();
    let messages: Vec<&str> = executed.block().rejections().map(|it| it.message.as_str()).collect();
    let first = format!("The dependency {} is not committed", "ab".repeat(64));
    assert_eq!(messages, [&first, "The dependency abc is not committed"]);
}

#[test]
fn no_signer_takes_the_room_of_the_others() {
    for (source, first, second) in [(BatchSource::Client, 40, 20), (BatchSource::Peer, 30, 15)] {
        let site = Site::new();
        let share = |signer| PoolFull::Share { queue: PoolQueue::Main, signer: key(signer) };
        assert_eq!(site.fill(source, |number| by(1, put(number, b"1"))), (first, share(1)));
        assert_eq!(site.fill(source, |number| by(2, put(number, b"2"))), (second, share(2)));
    }
    let site = Site::new();
    assert_eq!(site.fill(BatchSource::Client, |number| by(1, inflated(put(number, b"1")))).0, 34);
    site.post(&[&by(2, inflated(put(0, b"2")))], 0);
}

#[test]
fn many_keys_leave_room_for_clients_and_for_governance() {
    let site = Site::new();
    let full = PoolFull::Queue(PoolQueue::Main);
    assert_eq!(site.fill(BatchSource::Peer, |number| by(number as u8, put(number, b"1"))), (60, full));
    assert_eq!(
        site.fill(BatchSource::Client, |number| by(100 + number as u8, put(number, b"2"))),
        (20, full)
    );
    site.offer(&[&by(ADMIN, put(0, b"vote"))], BatchSource::Peer, 0).unwrap();
}

#[test]
fn a_list_is_admitted_completely_or_not_at_all() {
    let site = Site::new();
    let list: Vec<Verified<Batch>> = (0..41).map(|number| put(number, b"x")).collect();
    assert!(site.offer(&list.iter().collect::<Vec<_>>(), BatchSource::Client, 0).is_err());
    assert_eq!((site.pool.size(), site.pool.held(PoolQueue::Main)), ((0, 0), PoolSize::default()));
    site.post(&list[1..].iter().collect::<Vec<_>>(), 0);
}

#[test]
fn waiting_batches_never_take_the_room_of_those_that_can_run() {
    let site = Site::new();
    let root = by(0, orphan(0));
    site.post(&[&root], 0);
    // These depend on a batch that is in the pool, but that waits itself.
    let (count, full) = site.fill(BatchSource::Client, |number| by(1, after(number, &root)));
    assert_eq!((count, full), (20, PoolFull::Share { queue: PoolQueue::Dependencies, signer: key(1) }));
    let (_, full) =
        site.fill(BatchSource::Client, |number| by(2 + number as u8, inflated(orphan(1 + number))));
    assert_eq!(full, PoolFull::Queue(PoolQueue::Dependencies));
    assert_eq!(site.pool.held(PoolQueue::Dependencies).batches, 40, "half is left for the other side queues");
    assert_eq!(site.fill(BatchSource::Client, |number| by(1, put(number, b"runs"))).0, 40);
    assert_eq!(site.main(0).len(), 40);
}

#[test]
fn a_batch_that_must_move_to_a_full_queue_is_dropped_with_the_reason() {
    let site = Site::new();
    let root = put(0, b"refuse");
    let chain: Vec<Verified<Batch>> = (1..=30).map(|number| after(number, &root)).collect();
    site.post(&[&root].into_iter().chain(&chain).collect::<Vec<_>>(), 0);
    site.commit(&[&root]);
    assert_eq!((site.main(59_999), site.pool.size().0), (vec![], 30));
    site.pool.expire(60_000);
    assert_eq!((site.pool.size().0, site.pool.held(PoolQueue::Main)), (20, PoolSize::default()));
    let reason = site.pool.reason(&chain[29].id).unwrap();
    assert!(
        reason.starts_with("This node dropped the batch: the signer") && !site.pool.contains(&chain[29].id)
    );
}

#[test]
fn a_long_pipeline_survives_a_failure_of_its_first_batch() {
    let site = Site::new();
    let chain: Vec<Verified<Batch>> =
        std::iter::successors(Some(put(0, b"x")), |last| Some(after(1, last))).take(40).collect();
    site.post(&chain.iter().collect::<Vec<_>>(), 0);
    site.pool.blame(&[(chain[0].id, 200)], 4, 0);
    assert_eq!(site.draw(1_000), (vec![chain[0].id], vec![]));
    site.commit(&[&chain[0]]);
    assert_eq!(site.main(100_000), chain[1..].iter().map(|batch| batch.id).collect::<Vec<_>>());
}

#[test]
fn one_batch_with_countless_inputs_closes_no_queue() {
    let site = Site::new();
    let bloated = |number| {
        let mut batch = orphan(number).into_inner();
        batch.transactions[0].header.inputs = vec![String::new(); 1_100_000];
        by(1, Verified::of_final_block(batch))
    };
    assert_eq!(site.fill(BatchSource::Peer, bloated).0, 1);
    site.offer(&[&by(2, orphan(10)), &by(2, orphan(11))], BatchSource::Peer, 0).unwrap();
}

/// A batch with made-up transactions, each with its number and those of its dependencies.
fn linked(template: &Batch, number: u8, transactions: &[(u8, Vec<u8>)]) -> Verified<Batch> {
    let transaction = |(number, dependencies): &(u8, Vec<u8>)| {
        let mut transaction = template.transactions[0].clone();
        transaction.id = TransactionId([*number; 64]);
        transaction.header.dependencies =
            dependencies.iter().map(|it| TransactionId([*it; 64]).to_string()).collect();
        transaction
    };
    let transactions = transactions.iter().map(transaction).collect();
    Verified::of_final_block(Batch { id: BatchId([number; 64]), transactions, ..template.clone() })
}

/// Decides batches without executing them.
fn decide(site: &Site, accepted: &[&Verified<Batch>], rejected: &[&Verified<Batch>]) {
    let header = site.ledger.reader().header(0).unwrap().unwrap();
    let rejection = |batch: &&Verified<Batch>| {
        let (transaction, reason) = (TransactionId::ZERO, RejectionReason::Family);
        Entry::Rejection(Rejection {
            batch: batch.id,
            transaction,
            reason,
            message: String::new(),
            is_final: false,
        })
    };
    let entries =
        accepted.iter().map(|batch| Entry::Batch(batch.share())).chain(rejected.iter().map(rejection));
    site.pool.remove_decided(&Block { header, entries: entries.collect() });
}

#[test]
fn batches_that_depend_on_each_other_in_a_ring_come_to_rest() {
    let site = Site::new();
    let template = put(0, b"x");
    let root = linked(&template, 1, &[(30, vec![])]);
    let a = linked(&template, 2, &[(10, vec![30])]);
    let b = linked(&template, 3, &[(20, vec![10, 40])]);
    let c = linked(&template, 4, &[(30, vec![]), (31, vec![20])]);
    site.post(&[&root, &a, &b, &c], 0);
    decide(&site, &[&linked(&template, 5, &[(40, vec![])])], &[&root]);
    assert_eq!((site.main(0), site.pool.held(PoolQueue::Dependencies).batches), (vec![], 3));
}

#[test]
fn random_webs_of_dependencies_leave_nothing_behind() {
    let template = put(0, b"x");
    let mut site = Site::new();
    for seed in 0..200u64 {
        site.pool = Pool::with_budget(PoolSize { batches: 24, ..PoolSize::BUDGET });
        let mut draws = 0u64;
        let mut below = |end: u8| {
            draws += 1;
            sha256(&[&seed.to_be_bytes(), &draws.to_be_bytes()]).0[0] % end
        };
        let mut transaction = |_| (below(10), (0..below(3)).map(|_| below(10)).collect());
        let web: Vec<Verified<Batch>> =
            (0..16).map(|number| linked(&template, number, &[0, 1].map(&mut transaction))).collect();
        for now_ms in (0..80).map(|step| step * 30_000) {
            let [one, other] = [below(16), below(16)].map(|index| &web[usize::from(index)]);
            match below(8) {
                0 => decide(&site, &[one], &[other]),
                1 => site.pool.defer(&[one.id]),
                2 => site.pool.blame(&[(one.id, 200)], 1, now_ms),
                _ => {
                    _ = site.pool.admit(vec![one.clone(), other.clone()], BatchSource::Client, &site, now_ms);
                }
            }
            let (side, main) = site.draw(now_ms);
            assert!(side.iter().chain(&main).all(|id| site.pool.contains(id)), "seed {seed}");
            let held = [PoolQueue::Main, PoolQueue::Dependencies, PoolQueue::Failed]
                .map(|it| site.pool.held(it).batches);
            assert_eq!(held.iter().sum::<usize>(), site.pool.size().0, "seed {seed}");
        }
        decide(&site, &[], &web.iter().collect::<Vec<_>>());
        assert_eq!((site.pool.size(), site.pool.pending_since_ms()), ((0, 0), None), "seed {seed}");
        let waiting = linked(&template, 99, &[(99, vec![below(10)])]);
        site.post(&[&waiting], 0);
        assert_eq!(site.main(0), [], "seed {seed}: a transaction is still counted as provided");
    }
}

#[test]
fn a_woken_batch_runs_from_its_side_queue_while_the_main_queue_is_full() {
    let site = Site::new();
    let first = put(0, b"first");
    let second = after(1, &first);
    site.post(&[&second], 0);
    site.fill(BatchSource::Client, |number| put(number, b"x"));
    site.commit(&[&first]);
    assert_eq!(site.draw(0).0, [second.id]);
}

#[test]
fn a_batch_that_made_its_leader_late_waits_longer_each_time_and_is_dropped_in_the_end() {
    let site = Site::new();
    let (slow, fast) = (by(1, put(1, b"x")), by(2, put(2, b"x")));
    site.post(&[&slow, &fast], 0);
    site.pool.blame(&[(slow.id, 101), (fast.id, 100)], 1, 0);
    assert_eq!(site.draw(999), (vec![], vec![fast.id]));
    assert!(site.pool.reason(&slow.id).unwrap().contains("too long"));
    site.commit(&[&fast]);
    assert_eq!(site.pool.pending_since_ms(), None, "a batch that waits arms no timer");
    assert_eq!(site.draw(1_000).0, [slow.id]);
    site.pool.blame(&[(slow.id, 200)], 1, 1_000);
    assert_eq!((site.draw(4_999).0, site.draw(5_000).0), (vec![], vec![slow.id]));
    // The queue rests for ten times what four leaders would lose, which is longer than the batch's own 16 s.
    site.pool.blame(&[(slow.id, 9_000)], 4, 5_000);
    assert_eq!((site.draw(104_999).0, site.pool.pending_since_ms()), (vec![], None));
    assert_eq!(site.draw(105_000).0, [slow.id]);
    site.pool.expire(limits::DEPENDENCY_WAIT_MS);
    assert!(!site.pool.contains(&slow.id) && site.pool.reason(&slow.id).unwrap().contains("delta_max_ms"));
}

#[test]
fn the_signer_of_a_failed_batch_yields_to_the_others_for_a_while() {
    let site = Site::new();
    let [slow, next] = [1, 2].map(|number| by(1, put(number, b"x")));
    let other = by(2, put(3, b"x"));
    site.post(&[&slow, &next], 0);
    site.pool.blame(&[(slow.id, 500)], 4, 0);
    assert_eq!(site.main(0), [next.id]);
    site.post(&[&other], 0);
    assert_eq!((site.main(19_999), site.main(20_000)), (vec![other.id], vec![next.id, other.id]));
}

#[test]
fn so_does_the_signer_of_a_batch_that_took_all_the_time_of_a_block() {
    let site = Site::new();
    let [slow, other] = [1, 2].map(|number| by(number as u8, put(number, b"x")));
    site.post(&[&slow, &other], 0);
    site.pool.note_times(&[(slow.id, BUILD_MS + 1), (other.id, BUILD_MS)], 0);
    assert_eq!(site.draw(0), (vec![], vec![other.id]));
    let vote = by(ADMIN, put(3, b"x"));
    site.post(&[&vote], 0);
    site.pool.note_times(&[(vote.id, BUILD_MS + 1)], 0);
    assert_eq!(site.main(0), [other.id, vote.id], "governance never yields");
    assert_eq!(site.main(10 * (BUILD_MS + 1)), [vote.id, slow.id, other.id]);
}

#[test]
fn while_views_keep_failing_one_signer_after_the_other_is_left_out() {
    let site = Site::new();
    let [few, many, more] = [1, 2, 3].map(|number| by(number as u8 / 2, put(number, b"x")));
    let count = |lost_views| site.pool.draw(LeaderTurn { lost_views, ..TURN }, 0).main.len();
    site.post(&[&few], 0);
    assert_eq!(count(3), 1);
    site.post(&[&many, &more], 0);
    assert_eq!([0, 1, 2, 3].map(count), [3, 1, 2, 1]);
}

#[test]
fn side_queues_take_turns_with_each_other_and_with_the_main_queue() {
    let site = Site::new();
    let waiting = orphan(0);
    let [slow, slower, plain] = [1, 2, 3].map(|number| by(number as u8, put(number, b"x")));
    let now_ms = limits::DEPENDENCY_WAIT_MS;
    site.post(&[&waiting], 0);
    site.post(&[&slow, &slower, &plain], now_ms - 1_000);
    site.pool.blame(&[(slow.id, 101), (slower.id, 101)], 1, now_ms - 1_000);
    let sides: Vec<Vec<BatchId>> = (0..5).map(|_| site.draw(now_ms).0).collect();
    assert_eq!(sides, [vec![waiting.id], vec![], vec![slow.id], vec![], vec![waiting.id]]);
    let has_side = |open_views, is_parent_final| {
        let turn = LeaderTurn { open_views, lost_views: 1, is_parent_final, ..TURN };
        (0..2).any(|_| !site.pool.draw(turn, now_ms).side.is_empty())
    };
    assert!(!has_side(1, true), "after a lost view, the main queue goes alone");
    site.commit(&[&plain]);
    assert!(!has_side(3, false) && has_side(3, true));
}

#[test]
fn only_the_node_of_its_client_resends_a_batch_of_a_side_queue() {
    let site = Site::new();
    let [own, foreign] = [1, 2].map(orphan);
    let plain = put(3, b"x");
    site.offer(&[&foreign, &plain], BatchSource::Peer, 0).unwrap();
    site.post(&[&own], 0);
    site.pool.expire(limits::DEPENDENCY_WAIT_MS);
    assert_eq!(site.pool.to_resend(9).iter().map(|batch| batch.id).collect::<Vec<_>>(), [plain.id, own.id]);
}

#[test]
fn the_pool_names_the_signers_of_its_backlogs_and_of_recent_rejections() {
    let site = Site::new();
    site.post(&[&by(9, orphan(0))], 3);
    let shares =
        (1..=7u8).flat_map(|signer| (0..signer).map(move |it| (signer, u32::from(10 * signer + it))));
    let all: Vec<Verified<Batch>> = shares.map(|(signer, number)| by(signer, put(number, b"x"))).collect();
    site.post(&all.iter().collect::<Vec<_>>(), 5);
    let named = |shares: &[SignerShare]| Vec::from_iter(shares.iter().map(|it| (it.signer, it.batches)));
    let [waiting, main] = &site.pool.backlogs()[..] else { panic!("expected two queues") };
    assert_eq!(
        (waiting.queue, waiting.oldest_ms, named(&waiting.signers)),
        (PoolQueue::Dependencies, 3, vec![(key(9), 1)])
    );
    assert_eq!((main.held.batches, main.oldest_ms), (28, 5));
    assert_eq!(named(&main.signers), [7, 6, 5, 4, 3].map(|signer| (key(signer), usize::from(signer))));
    decide(&site, &[&all[27]], &[&all[0], &all[1], &all[2]]);
    site.post(&[&all[0]], 5);
    decide(&site, &[], &[&all[0]]);
    assert_eq!(named(&site.pool.rejected_signers(600_004)), [(key(2), 2), (key(1), 1)]);
    assert_eq!(site.pool.rejected_signers(600_005), []);
}

#[test]
fn a_leader_names_no_more_rejected_batches_than_one_answer_holds() {
    let site = Site::new();
    let large: Vec<Verified<Batch>> = (0..12).map(|number| inflated(put(number, b"x"))).collect();
    site.post(&large.iter().collect::<Vec<_>>(), 0);
    let executed = build_of(&site.ledger, &site.pool.draw(TURN, 0).main);
    assert_eq!(executed.block().rejections().count(), 8);
    assert_eq!(site.pool.batches_at(executed.block(), &Vec::from_iter(0..12)).len(), 8);
}

/// A clock on which each batch takes the same time.
struct Ticking {
    each_ms: u64,
    elapsed_ms: AtomicU64,
}

impl Pace for Ticking {
    fn elapsed_ms(&self) -> u64 {
        self.elapsed_ms.load(Ordering::Relaxed)
    }

    fn is_abandoned(&self) -> bool {
        false
    }

    fn executed(&self, _: &BatchId, _: u64) {
        self.elapsed_ms.fetch_add(self.each_ms, Ordering::Relaxed);
    }
}

#[test]
fn a_leader_starts_batches_only_while_it_has_time() {
    let site = Site::new();
    let all: Vec<Verified<Batch>> = (0..20).map(|number| put(number, b"x")).collect();
    site.post(&all.iter().collect::<Vec<_>>(), 0);
    let mut main = site.pool.draw(TURN, 0).main;
    let selection = Selection { side: main.split_off(10), main, is_mixed: false };
    for (each_ms, expected) in [(BUILD_MS / 10, vec![10, 11, 0, 1, 2, 3, 4, 5, 6, 7]), (9_000, vec![10])] {
        let pace = Ticking { each_ms, elapsed_ms: AtomicU64::new(0) };
        let crate::Proposed { executed, .. } = site
            .ledger
            .propose(&site.ledger.head().id, &slot(1), &selection, 99, &pace, &NoProcessors)
            .unwrap();
        let ids: Vec<BatchId> = executed.block().batches().map(|batch| batch.id).collect();
        assert_eq!(ids, expected.into_iter().map(|index| all[index].id).collect::<Vec<_>>());
    }
}

#[test]
fn a_voter_keeps_the_parts_of_a_proposal_up_to_the_size_of_a_block() {
    let site = Site::new();
    let large: Vec<Verified<Batch>> = (0..20).map(|number| inflated(put(number, b"x"))).collect();
    let header = build(&site.ledger, &[]).header().clone();
    let named: Vec<NamedBatch> =
        large.iter().map(|batch| NamedBatch { id: batch.id, is_rejected: true }).collect();
    let mut assembler = Assembler::default();
    let mut gather = |count: usize, sent: &[Verified<Batch>], is_certified| {
        let found: HashMap<_, _> = sent.iter().map(|batch| (batch.id, Arc::new(batch.clone()))).collect();
        assembler.gather(&header, &named[..count], is_certified, |_| Ok::<_, ()>(found)).unwrap()
    };
    assert!(matches!(gather(10, &large[..8], false), Gathered::Missing(missing) if missing == [8, 9]));
    assert!(matches!(gather(10, &large[8..10], false), Gathered::Whole(found) if found.len() == 10));
    assert!(matches!(gather(20, &large[..8], false), Gathered::Missing(_)));
    assert!(matches!(gather(20, &large[8..16], false), Gathered::TooLarge));
    assert!(matches!(gather(20, &[], true), Gathered::Whole(found) if found.is_empty()));
}
