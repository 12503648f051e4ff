use dgt_contract_sdk::dec::{Account, Amount};
use dgt_contract_sdk::{Receipt, Result, TestHost, json};
use serde::Serialize;

use super::{Part, Step, apply, find};

/// A ledger on which the maker has registered P1.
fn ledger() -> TestHost {
    let mut host = TestHost::new(apply);
    act(&mut host, "maker", json!({"register": {"part": "P1", "name": "Fuel pump"}})).unwrap();
    host
}

#[track_caller]
fn act(host: &mut TestHost, member: &str, action: impl Serialize) -> Result<Receipt> {
    host.send(&TestHost::key(member), action)
}

fn account(host: &TestHost, member: &str) -> Account {
    Account::of(host, &TestHost::key(member))
}

fn p1(host: &TestHost) -> Part {
    find(host, "P1").unwrap()
}

#[test]
fn a_part_is_sold_once_and_only_for_its_price() {
    let mut host = ledger();
    let [maker, dealer, workshop] = ["maker", "dealer", "workshop"].map(|member| account(&host, member));
    let buy = |hold| json!({"buy": {"part": "P1", "hold": hold}});
    host.add_hold("short", &dealer, &maker, "39.99");
    host.add_hold("right", &dealer, &maker, "40");
    host.add_hold("astray", &dealer, &workshop, "40");
    assert_eq!(act(&mut host, "dealer", buy("right")).unwrap_err(), "P1 is not for sale");
    let offer = json!({"offer": {"part": "P1", "price": "40"}});
    assert_eq!(act(&mut host, "dealer", &offer).unwrap_err(), "Only the owner can offer P1");
    act(&mut host, "maker", offer).unwrap();

    assert_eq!(act(&mut host, "dealer", buy("short")).unwrap_err(), "P1 costs 40, not 39.99");
    assert!(act(&mut host, "dealer", buy("astray")).is_err());
    assert!(act(&mut host, "workshop", buy("right")).is_err());
    assert_eq!((p1(&host).owner, host.balance(&maker)), (maker.clone(), Amount::from(0)));

    act(&mut host, "dealer", buy("right")).unwrap();
    assert_eq!((p1(&host).owner, host.balance(&maker)), (dealer, Amount::from(40)));
    assert_eq!(act(&mut host, "workshop", buy("right")).unwrap_err(), "P1 is not for sale");
    let sale = Step::get(&host, "P1", 3).unwrap().unwrap();
    assert_eq!((&sale.action[..], sale.other, sale.price), ("buy", Some(maker), Some(Amount::from(40))));
}

#[test]
fn a_key_that_has_no_say_in_its_account_cannot_spend_its_hold() {
    let mut host = ledger();
    let [maker, dealer, first, second] = ["maker", "dealer", "first", "second"].map(|it| account(&host, it));
    act(&mut host, "maker", json!({"offer": {"part": "P1", "price": "40"}})).unwrap();
    host.set_owners(&dealer, 2, &[first, second]);
    host.add_hold("for-another-part", &dealer, &maker, "40");
    let bought = act(&mut host, "dealer", json!({"buy": {"part": "P1", "hold": "for-another-part"}}));
    assert!(bought.unwrap_err().message().starts_with("The signer alone cannot spend"));
}

#[test]
fn a_shipment_needs_its_holder_and_its_receiver() {
    let mut host = ledger();
    let dealer = account(&host, "dealer");
    let (ship, receive) = (json!({"ship": {"part": "P1", "to": dealer}}), json!({"receive": {"part": "P1"}}));
    assert_eq!(act(&mut host, "dealer", &ship).unwrap_err(), "Only the holder can ship P1");
    let mistyped = json!({"ship": {"part": "P1", "to": format!("0x{}", "1".repeat(44))}});
    assert!(act(&mut host, "maker", mistyped).unwrap_err().message().ends_with("is mistyped"));
    act(&mut host, "maker", ship).unwrap();
    assert_eq!(act(&mut host, "workshop", &receive).unwrap_err(), "P1 was not shipped to the signer");
    act(&mut host, "dealer", receive).unwrap();
    assert_eq!((p1(&host).holder, p1(&host).owner), (dealer, account(&host, "maker")));
}

#[test]
fn an_id_is_registered_once() {
    let copy = json!({"register": {"part": "P1", "name": "Copy"}});
    assert_eq!(act(&mut ledger(), "dealer", copy).unwrap_err(), "P1 is already registered");
}
