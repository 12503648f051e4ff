use dgt_contract_sdk::container::Container;
use dgt_contract_sdk::dec::{Account, Amount};
use dgt_contract_sdk::{Host, Receipt, Result, TestHost, json};
use serde::Serialize;

use super::{Part, Step, apply, find};

const PARTS: [(&str, &str); 8] = [
    ("id", "STRING"),
    ("name", "STRING"),
    ("maker", "STRING"),
    ("owner", "STRING"),
    ("holder", "STRING"),
    ("shipped_to", "STRING"),
    ("price", "DECIMAL(12,2)"),
    ("steps", "LONG"),
];
const HISTORY: [(&str, &str); 7] = [
    ("part", "STRING"),
    ("step", "LONG"),
    ("time", "TIMESTAMP"),
    ("action", "STRING"),
    ("member", "STRING"),
    ("other", "STRING"),
    ("price", "DECIMAL(12,2)"),
];

/// A ledger on which the maker has registered P1.
fn ledger() -> TestHost {
    let mut host = TestHost::new(apply);
    host.add_container("parts", &PARTS, &["id"]);
    host.add_container("part_history", &HISTORY, &["part", "step"]);
    act(&mut host, "maker", json!({"register": {"part": "P1", "name": "Fuel pump"}})).unwrap();
    host
}

#[track_caller]
fn act(host: &mut TestHost, member: &str, action: impl Serialize) -> Result<Receipt> {
    let call = json!({"network": host.network_id(), "until": host.time_ms() / 1_000, "action": action});
    host.send(&TestHost::key(member), call)
}

fn account(host: &TestHost, member: &str) -> Account {
    Account::of(host, &TestHost::key(member))
}

fn p1(host: &TestHost) -> Part {
    find(host, &Container::open(host, "parts").unwrap(), "P1").unwrap()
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
    let sale: Step = Container::open(&host, "part_history").unwrap().get(&host, ("P1", 3)).unwrap().unwrap();
    assert_eq!((&sale.action[..], sale.other, sale.price), ("buy", Some(maker), Some(Amount::from(40))));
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

#[test]
fn a_call_is_valid_on_one_network_until_its_deadline() {
    let (mut host, maker) = (ledger(), TestHost::key("maker"));
    let (network, now) = (host.network_id(), host.time_ms() / 1_000);
    let call = |network: &str, until| json!({"network": network, "until": until, "action": {"offer": {"part": "P1"}}});
    assert_eq!(host.send(&maker, call("other", now)).unwrap_err(), "The call is for another network");
    assert_eq!(host.send(&maker, call(&network, now - 1)).unwrap_err(), "The call's deadline has passed");
    host.send(&maker, call(&network, now)).unwrap();
}
