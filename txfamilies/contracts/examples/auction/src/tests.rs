use dgt_contract_sdk::{Key, Receipt, Result, TestHost, json};
use serde::Serialize;

use super::{MOST_BIDDERS, apply, seal};

const BID_UNTIL: u64 = 2000;
const REVEAL_UNTIL: u64 = 3000;

/// A ledger on which alpha has invited beta and gamma to bid for L1.
fn ledger() -> TestHost {
    let mut host = TestHost::new(apply);
    host.set_time_ms(1000);
    open(&mut host, "L1", &["beta", "gamma"].map(TestHost::key)).unwrap();
    host
}

/// Sends a call as a trader of this company.
#[track_caller]
fn call(host: &mut TestHost, company: &str, call: impl Serialize) -> Result<Receipt> {
    let member = host.add_member(company);
    let trader = host.enrol(&member, "desk", &["trader"]);
    host.send(&trader, call)
}

#[track_caller]
fn open(host: &mut TestHost, lot: &str, bidders: &[Key]) -> Result<Receipt> {
    let open = json!({"lot": lot, "bidders": bidders, "bid_until": BID_UNTIL, "reveal_until": REVEAL_UNTIL});
    call(host, "alpha", json!({"open": open}))
}

#[track_caller]
fn bid(host: &mut TestHost, company: &str, amount: u64) -> Result<Receipt> {
    let seal = seal(host, "L1", &TestHost::key(company), amount, "salt");
    call(host, company, json!({"bid": {"lot": "L1", "seal": seal}}))
}

#[track_caller]
fn reveal(host: &mut TestHost, company: &str, amount: u64) -> Result<Receipt> {
    call(host, company, json!({"reveal": {"lot": "L1", "amount": amount, "salt": "salt"}}))
}

/// The winner, if there is one.
#[track_caller]
fn close(host: &mut TestHost) -> Result<Option<Key>> {
    let receipt = call(host, "gamma", json!({"close": {"lot": "L1"}}))?;
    Ok(receipt.events[0].attribute("winner").unwrap().parse().ok())
}

#[test]
fn the_highest_bid_wins_and_of_equal_ones_the_first() {
    for (second_bid, winner) in [(69, "beta"), (70, "beta"), (71, "gamma")] {
        for reveals in [[("beta", 70), ("gamma", second_bid)], [("gamma", second_bid), ("beta", 70)]] {
            let mut host = ledger();
            bid(&mut host, "beta", 70).unwrap();
            bid(&mut host, "gamma", second_bid).unwrap();
            for (company, amount) in reveals {
                reveal(&mut host, company, amount).unwrap();
            }
            assert_eq!(close(&mut host), Ok(Some(TestHost::key(winner))));
            assert_eq!(close(&mut host).unwrap_err(), "L1 is closed");
        }
    }
}

#[test]
fn a_bid_can_be_neither_changed_nor_copied() {
    let mut host = ledger();
    bid(&mut host, "beta", 70).unwrap();
    assert_eq!(bid(&mut host, "beta", 80).unwrap_err(), "Your company has already bid");
    let copy = seal(&host, "L1", &TestHost::key("beta"), 70, "salt");
    call(&mut host, "gamma", json!({"bid": {"lot": "L1", "seal": copy}})).unwrap();
    assert_eq!(reveal(&mut host, "beta", 60).unwrap_err(), "That is not what you sealed");
    reveal(&mut host, "beta", 70).unwrap();
    assert_eq!(reveal(&mut host, "beta", 70).unwrap_err(), "Your company has already revealed its bid");
    assert_eq!(reveal(&mut host, "gamma", 70).unwrap_err(), "That is not what you sealed");
}

#[test]
fn a_company_that_never_bids_delays_only_until_the_deadline() {
    let mut host = ledger();
    bid(&mut host, "beta", 70).unwrap();
    host.set_time_ms(BID_UNTIL - 1);
    assert_eq!(reveal(&mut host, "beta", 70).unwrap_err(), "The bidding is not over");
    assert_eq!(close(&mut host).unwrap_err(), "The bidding is not over");
    host.set_time_ms(BID_UNTIL);
    reveal(&mut host, "beta", 70).unwrap();
    assert_eq!(bid(&mut host, "gamma", 71).unwrap_err(), "The bidding is over");
    assert_eq!(close(&mut host), Ok(Some(TestHost::key("beta"))));
}

#[test]
fn a_bid_that_is_not_revealed_in_time_does_not_count() {
    let mut host = ledger();
    bid(&mut host, "beta", 70).unwrap();
    bid(&mut host, "gamma", 90).unwrap();
    host.set_time_ms(REVEAL_UNTIL - 1);
    reveal(&mut host, "beta", 70).unwrap();
    assert_eq!(close(&mut host).unwrap_err(), "Not all have revealed");
    host.set_time_ms(REVEAL_UNTIL);
    assert_eq!(reveal(&mut host, "gamma", 90).unwrap_err(), "It is too late to reveal");
    assert_eq!(close(&mut host), Ok(Some(TestHost::key("beta"))));
}

#[test]
fn without_bids_there_is_no_winner() {
    let mut host = ledger();
    assert_eq!(bid(&mut host, "delta", 70).unwrap_err(), "Your company is not invited");
    let clerk = host.enrol(&TestHost::key("beta"), "clerk", &[]);
    let by_clerk = host.send(&clerk, json!({"bid": {"lot": "L1", "seal": ""}}));
    assert_eq!(by_clerk.unwrap_err(), "Only a trader can call");
    host.set_time_ms(BID_UNTIL);
    assert_eq!(close(&mut host), Ok(None));
}

#[test]
fn an_auction_needs_a_new_lot_other_companies_and_time() {
    let mut host = ledger();
    let many = Vec::from_iter((0..=MOST_BIDDERS).map(|number| TestHost::key(&number.to_string())));
    assert_eq!(open(&mut host, "L1", &many[..1]).unwrap_err(), "L1 already exists");
    assert_eq!(open(&mut host, "L2", &[TestHost::key("alpha")]).unwrap_err(), "The seller cannot bid");
    assert_eq!(open(&mut host, "L2", &many).unwrap_err(), "Invite 1 to 50 companies");
    open(&mut host, "L2", &many[1..]).unwrap();
    host.set_time_ms(BID_UNTIL);
    assert_eq!(open(&mut host, "L3", &many[..1]).unwrap_err(), "The deadlines are out of order");
}
