use dgt_contract_sdk::container::Container;
use dgt_contract_sdk::{Key, Receipt, Result, TestHost, json};

use super::{Sale, apply, owner};

// Commitments, which on a ledger have 32 bytes.
const HIGH: &str = "aa";
const LOW: &str = "bb";
const NOT_OFFERED: &str = "A1 is not offered to your company";

/// A ledger on which alpha has offered A1 to beta on the terms `HIGH`, and the traders of alpha, beta and gamma.
fn ledger() -> (TestHost, [Key; 3]) {
    let mut host = TestHost::new(apply);
    let members = ["alpha", "beta", "gamma"].map(|name| host.add_member(name));
    let traders = members.map(|member| host.enrol(&member, "desk", &["trader"]));
    host.add_container("deals", &[("id", "STRING"), ("commitment", "BLOB")], &["id"]);
    put_terms(&mut host, HIGH);
    host.send(&traders[0], json!({"register": {"asset": "A1"}})).unwrap();
    offer(&mut host, &traders[0], HIGH).unwrap();
    (host, traders)
}

fn put_terms(host: &mut TestHost, commitment: &str) {
    Container::open(host, "deals")
        .unwrap()
        .put(host, &json!({"id": "D1", "commitment": commitment}))
        .unwrap();
}

#[track_caller]
fn offer(host: &mut TestHost, signer: &Key, commitment: &str) -> Result<Receipt> {
    let beta = TestHost::key("beta");
    let offer =
        json!({"asset": "A1", "buyer": beta, "container": "deals", "deal": "D1", "commitment": commitment});
    host.send(signer, json!({"offer": offer}))
}

#[track_caller]
fn accept(host: &mut TestHost, signer: &Key, commitment: &str) -> Result<Receipt> {
    host.send(signer, json!({"accept": {"asset": "A1", "commitment": commitment}}))
}

#[test]
fn both_must_approve_the_terms_that_the_row_has() {
    let (mut host, [seller, buyer, _]) = ledger();
    assert_eq!(offer(&mut host, &seller, LOW).unwrap_err(), "D1 does not have this commitment");
    put_terms(&mut host, LOW);
    assert_eq!(accept(&mut host, &buyer, LOW).unwrap_err(), "The seller has approved other terms");
    assert_eq!(accept(&mut host, &buyer, HIGH).unwrap_err(), "D1 does not have this commitment");
    offer(&mut host, &seller, LOW).unwrap();
    assert_eq!(accept(&mut host, &buyer, HIGH).unwrap_err(), "The seller has approved other terms");

    accept(&mut host, &buyer, LOW).unwrap();
    assert_eq!(owner(&host, "A1").unwrap(), TestHost::key("beta"));
    let sale = Sale::get(&host, "A1", LOW).unwrap().unwrap();
    assert_eq!([sale.seller, sale.buyer], ["alpha", "beta"].map(TestHost::key));
    assert_eq!(accept(&mut host, &buyer, LOW).unwrap_err(), NOT_OFFERED);
}

#[test]
fn only_traders_of_the_parties_can_approve() {
    let (mut host, [seller, _, other]) = ledger();
    let clerk = host.enrol(&TestHost::key("beta"), "clerk", &[]);
    assert_eq!(accept(&mut host, &clerk, HIGH).unwrap_err(), "Only a trader can call");
    assert_eq!(accept(&mut host, &seller, HIGH).unwrap_err(), NOT_OFFERED);
    assert_eq!(accept(&mut host, &other, HIGH).unwrap_err(), NOT_OFFERED);
    assert_eq!(offer(&mut host, &other, HIGH).unwrap_err(), "Only its owner can offer A1");
    let register = json!({"register": {"asset": "A1"}});
    assert_eq!(host.send(&other, register).unwrap_err(), "A1 is already registered");
}

#[test]
fn the_owner_can_withdraw_its_offer() {
    let (mut host, [seller, buyer, other]) = ledger();
    let withdraw = json!({"withdraw": {"asset": "A1"}});
    assert_eq!(host.send(&other, &withdraw).unwrap_err(), "Only its owner can withdraw A1");
    host.send(&seller, withdraw).unwrap();
    assert_eq!(accept(&mut host, &buyer, HIGH).unwrap_err(), NOT_OFFERED);
}
