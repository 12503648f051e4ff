//! Single rules of the meter: lists, changed budgets and clocks.

use consensus::Now;
use ledger::execute::BatchKind;
use ledger::pool::Estimates;
use ledger_types::budget::Budget;

use super::super::allowance::Draw;
use super::super::meter::{Cause, Cost, Denial, Meter, Request};
use super::super::shares::DiskShare;
use super::network::{List, Network};
use super::{ALPHA, BETA, DAY, EPOCH_MS, GAMMA, GB, HOUR, MB, MINUTE, SECOND, member, table};

/// One megabyte a minute.
const BUDGET: &str = "1440MB/day 10MB";

fn job(cost: u64) -> List {
    List::job(BETA, 1_000, cost)
}

/// Beta owes 90 MB.
fn in_debt() -> Network {
    let mut network = Network::new(table(BUDGET, &[]));
    network.post(0, job(100 * MB)).unwrap();
    network.drain();
    assert_eq!(network.level(0, BETA), -90_000_000);
    network
}

fn at(elapsed_ms: u64) -> Now {
    Now { monotonic_ms: elapsed_ms, wall_ms: EPOCH_MS + elapsed_ms }
}

fn spent(bytes: u64) -> [Cost; 1] {
    [Cost { payer: BETA, kind: BatchKind::Other, is_stop: false, bytes, stored_bytes: bytes }]
}

#[test]
fn a_stop_lowers_the_level_of_payments_but_is_no_overdraft() {
    for (is_stop, overdraft) in [(true, 0), (false, 1_000)] {
        let mut meter = Meter::new(table("0", &[]), at(0));
        meter.charge(EPOCH_MS, spent(1), at(0));
        let cost = Cost { payer: BETA, kind: BatchKind::Payment, is_stop, bytes: 1_000, stored_bytes: 1_000 };
        meter.charge(EPOCH_MS + HOUR, [cost], at(HOUR));
        let status = meter.status(BETA, at(HOUR)).unwrap();
        assert_eq!((status.payment_level, status.overdraft), (-1_000, overdraft));
    }
}

#[test]
fn a_list_larger_than_the_burst_passes_whenever_a_small_one_would() {
    let mut network = in_debt();
    let large = List::job(BETA, 10_000, MB).times(1_000);
    let wait_ms = network.screen(0, large).unwrap_err().wait_ms;
    assert_eq!((wait_ms, network.screen(0, job(1)).unwrap_err().wait_ms), (Some(90 * MINUTE + 1), wait_ms));
    network.time_ms += wait_ms.unwrap();
    network.post(0, large).unwrap();
}

#[test]
fn batches_in_the_pool_count_on_every_node_until_they_are_decided() {
    let mut network = Network::new(table(BUDGET, &[]));
    network.post(0, job(100).times(9)).unwrap();
    network.post(1, job(100)).unwrap();
    assert_eq!(network.screen(2, job(100)).unwrap_err().wait_ms, Some(SECOND));
    network.post(2, List::payment(BETA).times(10)).unwrap();
    assert!(network.screen(3, List::payment(BETA)).is_err());
    network.drain();
    assert!(network.post_anywhere(job(100)) && network.post_anywhere(List::payment(BETA)));
}

#[test]
fn a_list_is_refused_for_the_payer_that_must_wait_longest() {
    let mut network = in_debt();
    network.vote(table(BUDGET, &[(GAMMA, "0")]));
    let check = |lists: &[List]| {
        let requests = Vec::from_iter(lists.iter().flat_map(|list| list.requests()));
        network.nodes[0]
            .meter
            .check(&requests, &Estimates::default(), DiskShare::UNLIMITED, network.now(0))
            .map(drop)
    };
    assert_eq!(
        check(&[List::payment(ALPHA), List::payment(BETA), List::vote(BETA), List::vote(GAMMA)]),
        Ok(())
    );
    assert_eq!(check(&[List::vote(BETA), job(1)]).unwrap_err().payer, BETA, "a vote carries no other batch");
    let suspended = Denial { payer: GAMMA, budget: Budget::Suspended, cause: Cause::Budget, wait_ms: None };
    assert_eq!(check(&[job(1), List::payment(GAMMA), job(1)]), Err(suspended));
    assert_eq!(check(&[List::vote(GAMMA).times(101)]), Err(suspended));
}

#[test]
fn governance_within_the_budget_leaves_the_allowance_full() {
    let mut network = Network::new(table("1MB/day 100MB", &[]));
    network.post(0, List::vote(BETA).times(1_000)).unwrap();
    network.drain();
    network.post(0, List::vote(BETA).times(100)).unwrap();
    assert_eq!(network.screen(0, List::vote(BETA)).unwrap_err().wait_ms, Some(MINUTE));
}

#[test]
fn a_vote_key_has_only_its_allowance() {
    let mut meter = Meter::new(table("unlimited", &[(BETA, "0")]), at(0));
    let list = [Request::OfVoteKey(Draw::of(member(9).unwrap(), 1_000)); 100];
    let permit = meter.check(&list, &Estimates::default(), DiskShare::UNLIMITED, at(0)).unwrap();
    meter.spend(permit, at(0));
    let denial = meter.check(&list[..1], &Estimates::default(), DiskShare::UNLIMITED, at(0)).unwrap_err();
    assert_eq!(denial.wait_ms, Some(MINUTE));
}

#[test]
fn only_a_change_of_the_payers_own_numbers_refills_its_level() {
    let mut network = in_debt();
    for unchanged in [
        table(BUDGET, &[(ALPHA, "0")]),
        table(BUDGET, &[(BETA, "60MB/hour 10MB")]),
        table("unlimited", &[(BETA, BUDGET)]),
        table(BUDGET, &[]),
    ] {
        network.vote(unchanged);
        assert_eq!(network.level(0, BETA), -90_000_000);
    }
    network.vote(table(BUDGET, &[(BETA, "0")]));
    network.vote(table(BUDGET, &[]));
    assert_eq!(network.level(0, BETA), 10_000_000);
}

#[test]
fn a_wall_clock_that_jumps_neither_refills_a_level_nor_stops_it() {
    let mut network = in_debt();
    for (round, skew_ms) in
        (1..).zip([DAY.cast_signed(), -DAY.cast_signed(), 3_650 * DAY.cast_signed(), i64::MIN, 0])
    {
        network.nodes[0].skew_ms = skew_ms;
        network.post(0, List::payment(ALPHA)).unwrap();
        (0..240).for_each(|_| network.step());
        assert_eq!(network.level(0, BETA), (round - 90) * 1_000_000);
    }
}

#[test]
fn a_block_from_the_future_refills_nothing() {
    let mut meter = Meter::new(table(BUDGET, &[]), at(0));
    meter.charge(EPOCH_MS, spent(100 * MB), at(0));
    meter.charge(EPOCH_MS + DAY, spent(MB), at(MINUTE));
    assert_eq!(meter.status(BETA, at(MINUTE)).unwrap().level, -90_000_000);
}

#[test]
fn catching_up_makes_no_false_debt() {
    // The node was cut off, was stopped, or its machine was suspended.
    let suspended = Now { monotonic_ms: 0, ..at(DAY) };
    for (started, now) in [(at(0), at(DAY)), (at(DAY), at(DAY)), (at(0), suspended)] {
        let mut meter = Meter::new(table(BUDGET, &[]), started);
        (1..=1_440).for_each(|minute| meter.charge(EPOCH_MS + minute * MINUTE, spent(MB), now));
        assert_eq!(meter.status(BETA, now).unwrap().level, 9_000_000);
    }
}

#[test]
fn a_restart_with_a_wrong_clock_leaves_no_lasting_harm() {
    let mut network = in_debt();
    network.nodes[0].skew_ms = i64::MIN;
    network.restart(0, true);
    network.nodes[0].skew_ms = 0;
    network.post(0, List::payment(ALPHA)).unwrap();
    network.step();
    assert!(network.level(0, BETA) < -89_000_000, "a clock that began in 1970 has forgiven the debt");

    network.nodes[1].skew_ms = 3_650 * DAY.cast_signed();
    network.restart(1, true);
    network.post(1, job(100 * MB)).unwrap();
    network.drain();
    network.nodes[1].skew_ms = 0;
    network.restart(1, true);
    network.time_ms += 2 * HOUR;
    assert_eq!(network.level(1, BETA), 10_000_000, "the level waits for a time ten years ahead");
}

#[test]
fn the_time_in_which_a_node_was_down_refills_its_levels() {
    let mut network = in_debt();
    network.time_ms += HOUR;
    network.restart(0, true);
    assert_eq!(network.level(0, BETA), -30_000_000);
}

#[test]
fn extreme_budgets_and_costs_stay_exact() {
    let mut meter = Meter::new(table("1kB/day 1kB", &[(ALPHA, "1PB/day 1PB")]), at(0));
    meter.charge(EPOCH_MS, spent(1_000), at(0));
    (1..=8_640).for_each(|step| meter.charge(EPOCH_MS + step * 5 * SECOND, spent(0), at(step * 5 * SECOND)));
    assert_eq!(meter.status(BETA, at(DAY / 2)).unwrap().level, 500, "small steps have lost their refill");
    let huge = [BETA, BETA, ALPHA].map(|payer| Cost {
        payer,
        kind: BatchKind::Payment,
        is_stop: false,
        bytes: u64::MAX,
        stored_bytes: u64::MAX,
    });
    meter.charge(u64::MAX, huge, at(DAY));
    assert_eq!(meter.status(BETA, at(DAY)).unwrap().wait_ms, Some(1_000_000 * GB));
    let end = Now { monotonic_ms: u64::MAX, wall_ms: u64::MAX };
    assert_eq!((meter.status(ALPHA, end).unwrap().wait_ms, meter.check_invariants(end)), (Some(0), Ok(())));
}
