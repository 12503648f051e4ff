//! The side queues of contracts.

use ledger_types::processor::NoProcessors;
use ledger_types::{Batch, Verified, limits};

use super::external::{BOTH, families, of};
use super::{ADMIN, Site, by, decide, put};
use crate::pool::{BatchSource, FailedBatch, PoolFull, PoolQueue, QueuedFamilies};

/// The external family `a`, the contracts `c` and `d`, and the paused contract `p`.
fn settings() -> QueuedFamilies {
    let contracts = families(&[("c", &["1"]), ("d", &["1"]), ("p", &[]), ("v", &["2"])]).versions;
    QueuedFamilies { contracts, ..families(&[("a", &["1"])]) }
}

fn site() -> Site {
    let site = Site::new();
    site.pool.set_families(&settings(), &NoProcessors, 0);
    site
}

fn calls(names: &[&str], number: u32) -> Verified<Batch> {
    of(names, put(number, b"x"))
}

#[test]
fn each_contract_has_a_queue_that_needs_no_processor() {
    let site = site();
    let (c, d, both, external) =
        (calls(&["put", "c"], 1), calls(&["d"], 2), calls(&["c", "d"], 3), calls(&["c", "d", "a"], 4));
    site.post(&[&external, &both, &d, &c], 7);
    assert_eq!([7; 4].map(|now_ms| site.draw(now_ms)), [&c, &d, &both, &c].map(|it| (vec![it.id], vec![])));
    assert_eq!(site.pool.built_in_since_ms(), Some(7), "a network that does not take them has stalled");
    assert_eq!(site.pool.held(PoolQueue::Mixed).batches, 1);
    assert_eq!(Vec::from_iter(site.pool.contracts().iter().map(|it| it.waiting)), [3, 3, 0, 0]);
    assert_eq!(Vec::from_iter(site.pool.families().into_iter().map(|it| it.name)), ["a"]);
    site.pool.expire(5_007);
    assert!(site.pool.reason(&c.id).unwrap().contains("its contract's turn"));
    let (_, full) = site.fill(BatchSource::Client, |number| by(number as u8, calls(&["c"], 10 + number)));
    assert!(matches!(full, PoolFull::Queue(PoolQueue::Contract(_))), "{full}");
    site.post(&[&calls(&["d"], 5), &put(6, b"x")], 5_007);
}

#[test]
fn only_a_batch_that_is_rejected_before_any_call_is_in_the_main_queue() {
    let site = site();
    let (paused, unlisted, costly) =
        (calls(&["p", "c"], 1), calls(&["v", "c"], 2), calls(&["c", "p", "a"], 3));
    site.post(&[&paused, &unlisted, &costly], 0);
    assert_eq!(site.draw(0), (vec![costly.id], vec![paused.id, unlisted.id]));
}

#[test]
fn a_lost_view_fails_only_slow_calls_and_rests_only_their_contract() {
    let site = site();
    let (slow, quick, other, plain) = (calls(&["c"], 1), calls(&["c"], 2), calls(&["d"], 3), put(4, b"x"));
    site.post(&[&slow, &quick, &other], 0);
    let lose = |took_ms| {
        site.pool.blame(&[(slow.id, took_ms), (quick.id, 1)], 4, 0);
        site.pool.blame_external(&[slow.id, quick.id], 1_000, 4, 0);
    };
    lose(100);
    assert_eq!(site.side(0), [slow.id, quick.id]);
    lose(900);
    let stranger = by(1, put(5, b"x"));
    site.post(&[&plain, &stranger], 0);
    assert_eq!(site.main(0), [plain.id, stranger.id], "the signer's built-in batches go on");
    decide(&site, &[&other, &plain, &stranger], &[]);
    // More time for processors does not help a contract.
    site.pool.set_families(&QueuedFamilies { processor_ms: 2_000, ..settings() }, &NoProcessors, 0);
    assert_eq!(site.pool.contracts()[0].resting_until_ms, Some(36_000));
    assert_eq!((site.side(35_999), site.pool.pending_since_ms()), (vec![], None));
    assert_eq!(site.side(36_000), [quick.id]);
    site.pool.expire(limits::DEPENDENCY_WAIT_MS);
    assert!(site.pool.reason(&slow.id).unwrap().contains("takes too long to execute"));
    assert_eq!((site.pool.contracts()[0].waiting, site.pool.contracts()[0].dropped), (0, 2));
}

#[test]
fn after_a_slow_call_a_contract_gets_only_the_turns_that_nobody_else_needs() {
    let site = site();
    let (slow, other, vote) = (calls(&["c"], 1), calls(&["d"], 2), by(ADMIN, put(3, b"x")));
    site.post(&[&slow, &other], 0);
    site.pool.note_times(&[(slow.id, 900)], 0);
    assert_eq!([0; 2].map(|now_ms| site.side(now_ms)), [[other.id]; 2]);
    decide(&site, &[&other], &[]);
    assert_eq!(site.side(0), [slow.id]);
    site.post(&[&vote], 0);
    assert!((0..3).all(|_| site.draw(8_999) == (vec![], vec![vote.id])));
    assert_eq!(site.draw(9_000), (vec![slow.id], vec![vote.id]));
    site.pool.note_times(&[(slow.id, 900)], 9_000);
    decide(&site, &[&vote], &[]);
    assert_eq!(
        [17_999, 18_000].map(|now_ms| site.side(now_ms)),
        [vec![], vec![slow.id]],
        "it held up the vote"
    );
}

#[test]
fn a_contract_that_replaces_an_external_family_inherits_no_failure() {
    let site = Site::new();
    site.pool.set_families(&families(&[("c", &["1"])]), &BOTH, 0);
    let call = calls(&["c"], 1);
    site.post(&[&call], 0);
    site.pool.fail(FailedBatch { batch: call.id, family: "c", cause: "It crashed", lost_ms: 900 }, 4, 0);
    site.pool.set_families(&settings(), &BOTH, 0);
    assert_eq!((site.side(0), site.pool.contracts()[0].waiting), (vec![call.id], 1));
}
