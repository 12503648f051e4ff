//! The payers' shares of the validators' free space, under the default budget.

use ledger::pool::Estimates;

use super::super::allowance::Draw;
use super::super::meter::{Cause, Request};
use super::super::shares::DiskShare;
use super::network::{List, Network};
use super::{ALPHA, BETA, DAY, GB, HOUR, MB, MINUTE, SHARED, table};

fn with_spare_room(spare_bytes: u64) -> Network {
    let mut network = Network::new(table("10GB/day 1GB", &[]));
    network.spare_bytes = spare_bytes;
    network
}

fn small_rows(bytes: usize) -> List {
    List::job(BETA, bytes, 48 * bytes as u64)
}

/// Posts the list until it is refused although the pool is empty.
fn flood(network: &mut Network, list: List) {
    while network.post_anywhere(list) {
        while network.post_anywhere(list) {}
        network.drain();
    }
}

#[test]
fn an_endless_job_on_tiny_disks_leaves_room_for_days_of_payments() {
    for bytes in [1_000, 20_000, 110_000, 230_000] {
        let mut network = with_spare_room(12 * MB);
        while network.time_ms < 5 * DAY {
            flood(&mut network, small_rows(bytes));
            network.post(0, List::payment(ALPHA)).unwrap();
            network.post(0, List::payment(BETA)).unwrap();
            network.drain();
            network.time_ms += 2 * HOUR;
        }
        assert!(network.spare_bytes > 2 * MB, "lists of {bytes} bytes have left {}", network.spare_bytes);
    }
}

#[test]
fn a_refusal_ends_at_its_announced_time_in_spite_of_retries_and_restarts() {
    let mut network = with_spare_room(10 * GB);
    network.post(0, List { cost: 4 * GB, ..List::payment(BETA) }).unwrap();
    network.drain();
    // The level is full again, and no block follows.
    network.time_ms += 10 * HOUR;
    network.restart(0, true);
    let denial = network.screen(0, List::payment(BETA)).unwrap_err();
    assert_eq!((denial.payer, denial.cause), (BETA, Cause::DiskShare));
    let end_ms = network.time_ms + denial.wait_ms.unwrap();
    assert_eq!(end_ms, 15 * HOUR);
    while network.time_ms < end_ms {
        network.post(0, List::payment(BETA)).unwrap_err();
        network.time_ms = end_ms.min(network.time_ms + MINUTE);
    }
    network.post(0, List::payment(BETA)).unwrap();
}

#[test]
fn only_a_list_that_exceeds_the_share_by_itself_has_no_time_to_wait() {
    let network = with_spare_room(12 * MB);
    network.screen(0, small_rows(120_000)).unwrap();
    let denial = network.screen(0, small_rows(120_001)).unwrap_err();
    assert_eq!((denial.cause, denial.wait_ms), (Cause::DiskShare, None));
}

#[test]
fn a_member_that_uses_its_whole_budget_never_reaches_its_share_of_100_gb() {
    let mut network = with_spare_room(100 * GB);
    let largest = small_rows(1 << 20).times(10);
    while network.time_ms < 30 * DAY {
        match network.post(0, largest) {
            Ok(()) => network.drain(),
            Err(denial) => {
                assert_eq!(denial.cause, Cause::Budget);
                network.time_ms += denial.wait_ms.unwrap();
            }
        }
        network.spare_bytes = 100 * GB;
    }
    assert!(network.cost_of(BETA) > 300 * GB);
}

#[test]
fn governance_and_stops_have_twice_the_share_and_then_their_allowances() {
    let payment = List::payment(BETA);
    let draw = Some(Draw::of(BETA.unwrap(), payment.bytes));
    for request in [List::vote(BETA).requests()[0], Request::Billed { billing: payment.billing(), draw }] {
        let mut network = with_spare_room(12 * MB);
        flood(&mut network, payment);
        let (share, now) = (network.share_for(payment), network.now(0));
        let meter = &mut network.nodes[0].meter;
        let permit = meter.check(&[request; 200], &Estimates::default(), share, now).unwrap();
        meter.spend(permit, now);
        let share = DiskShare { spare_bytes: share.spare_bytes / 2, ..share };
        let permit = meter.check(&[request; 100], &Estimates::default(), share, now).unwrap();
        meter.spend(permit, now);
        let denial = meter.check(&[request], &Estimates::default(), share, now).unwrap_err();
        assert_eq!((denial.cause, denial.wait_ms), (Cause::DiskShare, Some(MINUTE)));
    }
}

#[test]
fn repeats_use_up_only_the_shared_payers_share() {
    for list in [List::job(ALPHA, 1_000, 9_000), List::payment(ALPHA)] {
        let mut network = with_spare_room(12 * MB);
        flood(&mut network, list.repeated());
        let denial = network.screen(0, list.repeated()).unwrap_err();
        assert_eq!((denial.payer, denial.cause), (SHARED, Cause::DiskShare));
        assert!(network.spare_bytes > 7 * MB, "{}", network.spare_bytes);
        network.post(0, list).unwrap();
    }
}
