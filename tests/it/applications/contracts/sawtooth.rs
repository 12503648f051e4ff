//! To Sawtooth's unmodified Python SDK, a contract is a family like any other.

use serde_json::{Value, json};
use tests::binary::run;
use tests::notes::{NOTES, deploy, module};
use tests::processors::{address, python};
use tests::testnet::Testnet;

#[test]
#[ignore = "needs Sawtooth's SDK"]
fn the_sawtooth_sdk_calls_a_contract_by_name_and_receives_its_event() {
    let network = Testnet::start_with_components(1, 1);
    let node = network.client(0);
    deploy(&network, "notes", &module(NOTES));
    let store = |address| -> Value {
        let mut client = python("tests/it/sawtooth/python/contract_client.py");
        client.args([node.url(), &network.component(0), "notes", &format!("{address}"), "hello"]);
        serde_json::from_str(&run(&mut client).ok()).unwrap()
    };

    let own = address("notes", "first");
    let events = [["contract/notes/stored", "hello"]];
    assert_eq!(store(own), json!({"status": "COMMITTED", "messages": [], "events": events}));
    assert_eq!(node.value(own).unwrap(), "hello");

    let foreign = address("other", "first");
    let message = format!("Contract notes may not write {foreign}");
    assert_eq!(store(foreign), json!({"status": "INVALID", "messages": [message], "events": []}));
}
