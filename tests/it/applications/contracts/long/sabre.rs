//! Runs `tests/sabre-module`, which is built with Sabre's unmodified SDK.

use data_encoding::{BASE64, HEXLOWER};
use ledger_types::contract::sabre::{self, Execution};
use ledger_types::contract::{Contract, default_prefix};
use ledger_types::hash::sha512;
use ledger_types::signature::Curve;
use serde_json::json;
use tests::binary::run;
use tests::load::{fresh, key};
use tests::notes::{call, define, definition, store};
use tests::processors::address;
use tests::testnet::Testnet;
use tests::{tools, wasm, workspace};
use txfamilies::UnsignedTransaction;

use crate::applications::contracts::batch;

const NAME: &str = "notes";

/// Builds the module as docs/build/sawtooth.md says.
fn build() -> Vec<u8> {
    tools::require("protoc");
    let mut cargo = wasm::cargo();
    cargo.current_dir(workspace::root().join("tests/sabre-module"));
    cargo.env("RUSTFLAGS", "-C link-arg=--allow-undefined");
    run(cargo.args(["build", "--release", "--locked", "--target", wasm::TARGET])).ok();
    std::fs::read(wasm::target_dir().join(wasm::TARGET).join("release/sabre_module.wasm")).unwrap()
}

/// A transaction as `sabre exec` sends it. Besides the contract's namespace, it declares Sabre's registries and the
/// place where Sabre keeps the code.
fn through_sabre(version: &str, payload: String) -> UnsignedTransaction {
    let namespace = default_prefix(NAME).to_string();
    let entries = [("00ec01", NAME), ("00ec02", &format!("{NAME},1.0")), ("00ec00", &namespace)];
    let entry = |(prefix, name): (&str, &str)| {
        format!("{prefix}{}", HEXLOWER.encode(&sha512(&[name.as_bytes()])[..32]))
    };
    let declared = Vec::from_iter(entries.map(entry).into_iter().chain([namespace]));
    let execution = Execution { name: NAME.into(), version: "1.0".into(), payload: payload.into() };
    let transaction = UnsignedTransaction::new(sabre::FAMILY, version, &[], execution.into_payload());
    UnsignedTransaction { inputs: declared.clone(), outputs: declared, ..transaction }
}

#[test]
#[ignore = "needs the WebAssembly target and protoc"]
fn the_rust_sdk_of_sabre_builds_a_module_that_commits_through_sabre_and_by_name() {
    let module = build();
    let mut network = Testnet::start(1, 4);
    let node = network.client(0);
    let [a, b, c, empty] = ["a", "b", "c", "empty"].map(|name| address(NAME, name));
    let put = || through_sabre("1", format!("put {a} first note"));
    store(&network, &module);
    define(&network, NAME, &definition(NAME, &module));
    assert_eq!(node.rejection(&batch([put()])), "There is no transaction family notes 1.0");

    define(&network, NAME, &Contract { sabre: true, ..definition(NAME, &module) });
    network.commit(0, &batch([put()]));
    assert_eq!(node.value(a).unwrap(), "first note");
    assert_eq!(node.rejection(&batch([put()])), "Contract notes returned -3");

    let signer = key(Curve::Secp256k1, "application");
    let by_name = call(NAME, format!("move {b} {c}"));
    for (from, to, transaction) in [(a, b, through_sabre("0.5", format!("move {a} {b}"))), (b, c, by_name)] {
        let batch = fresh(&signer, [transaction]);
        network.commit(0, &batch);
        assert_eq!((node.value(from), node.value(to).unwrap()), (None, "first note".into()));
        let id = &batch.transactions[0].header_signature;
        let events = json!([{
            "event_type": "contract/notes/moved",
            "attributes": [
                {"key": "from", "value": from.to_string()},
                {"key": "signer", "value": signer.public_key().to_string()},
                {"key": "transaction", "value": id},
            ],
            "data": BASE64.encode(b"first note"),
        }]);
        assert_eq!(node.get(&format!("/receipts?id={id}"))["data"][0]["events"], events);
    }
    assert_eq!(node.rejection(&batch([call(NAME, format!("move {a} {b}"))])), "Contract notes returned 0");

    // An empty value counts as none, so it can be replaced.
    network.commit(0, &batch(["", "text"].map(|text| call(NAME, format!("put {empty} {text}")))));
    assert_eq!(node.value(empty).unwrap(), "text");

    let foreign = address("other", "a");
    let stray = batch([call(NAME, format!("put {foreign} text"))]);
    assert_eq!(node.rejection(&stray), format!("Contract notes may not write {foreign}"));
    network.wait_same_head();
    network.stop_all();
    network.check_same_files();
}
