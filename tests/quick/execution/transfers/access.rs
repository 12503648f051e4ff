//! Nobody declares the address of a record, and only dec's own code writes it.

use ledger::execute::{Draft, Simulator};
use ledger_types::identity::ALLOWED_KEYS;
use ledger_types::proto::families::policy::EntryType::{DenyKey, PermitKey};
use ledger_types::setting::TRANSACTION_FAMILIES;
use ledger_types::transfer;
use serde_json::json;
use tests::load::set;
use tests::probe::put;
use tests::user::assert_says;
use txfamilies::dec::NAMESPACE;
use txfamilies::dec::Reuse::{AfterAWeek, Never};
use txfamilies::settings::propose;
use txfamilies::{UnsignedTransaction, identity};

use super::bank::{Bank, CONTRACT, call, public, record_address};

/// Permits only version 1.0 of these families, and only in dec's own namespace.
fn permit_only(bank: &Bank, families: &[&str]) {
    let rule = |family| json!({"family": family, "version": "1.0", "namespaces": [NAMESPACE]});
    bank.set(TRANSACTION_FAMILIES, &json!(Vec::from_iter(families.iter().map(rule))).to_string());
}

#[test]
fn the_permissions_of_version_1_0_decide_on_all_payments() {
    let bank = Bank::under(6);
    permit_only(&bank, &["dec"]);
    bank.set(ALLOWED_KEYS, &public("admin").to_string());
    let entries = [(DenyKey, public("carol").to_string()), (PermitKey, "*".to_owned())];
    let policy = identity::Payload::policy("payers", entries);
    let role = identity::Payload::role("transactor.transaction_signer.dec", "payers");
    bank.commit("admin", [policy.transaction(), role.transaction()]);

    assert_says(&bank.rejection("alice", [set("other", 1)]), "do not permit family");
    for (tid, reuse) in [("rent", AfterAWeek), ("fee", Never)] {
        bank.commit("alice", [bank.payment("alice", tid, reuse)]);
        assert!(bank.record("alice", tid).is_some());
        let denial = bank.rejection("carol", [bank.payment("carol", tid, reuse)]);
        assert_says(&denial, "is not permitted by policy \"payers\"");
    }
    permit_only(&bank, &["intkey"]);
    assert_says(&bank.rejection("alice", [bank.payment("alice", "tax", Never)]), "do not permit family");
    assert_eq!(bank.paid(), 2);
}

#[test]
fn a_simulation_does_not_ask_to_declare_the_record() {
    let bank = Bank::under(6);
    bank.deploy(&[]).unwrap();
    permit_only(&bank, &["dec", CONTRACT]);
    let (reader, head) = (bank.chain.reader(), bank.chain.header());
    let simulator = Simulator {
        reader: &reader,
        registry: &*bank.families,
        network_id: head.network_id,
        now_ms: head.time_ms,
    };
    let by_contract = call(&bank.listed_payment(CONTRACT, "rent").payload);
    for transaction in [bank.payment("alice", "rent", Never), by_contract] {
        let UnsignedTransaction { family_name: family, family_version: version, payload, .. } =
            transaction.clone();
        let draft = Draft { family, version, payload, signer: public("alice"), actor: None };
        let simulation = simulator.run(&draft).unwrap();
        assert_eq!(simulation.verdict.err().map(|invalid| invalid.message), None);
        assert!(!simulation.reads.union(&simulation.writes).any(transfer::is_exempt));

        let inputs = simulation.inputs.iter().map(ToString::to_string).collect();
        let outputs = simulation.outputs.iter().map(ToString::to_string).collect();
        bank.commit("alice", [UnsignedTransaction { inputs, outputs, ..transaction }]);
    }
    assert_eq!(bank.paid(), 2);
}

#[test]
fn no_contract_or_processor_is_given_the_namespace() {
    let bank = Bank::under(6);
    let processor = json!({"versions": ["1.0"], "writes": [transfer::NAMESPACE]}).to_string();
    for refusal in [
        bank.deploy(&[("writes", &json!(transfer::NAMESPACE).to_string())]).unwrap_err(),
        bank.rejection("admin", [propose("dgt.processor.jar", &processor, "")]),
    ] {
        assert_says(&refusal, "reserved for built-in families");
    }
}

#[test]
fn a_record_cannot_be_changed_by_declaring_its_address() {
    let bank = Bank::under(6);
    bank.commit("alice", [bank.payment("alice", "rent", Never)]);
    bank.deploy(&[("first", "(call $set #300 %abc)")]).unwrap();
    bank.set("dgt.processor.jar", r#"{"versions":["1.0"],"writes":["a4d219"]}"#);
    let address = record_address("alice", "rent");
    let of_family = |family, payload| UnsignedTransaction::new(family, "1.0", &[address], payload);
    let by_contract = bank.rejection("alice", [of_family(CONTRACT, address.0.to_vec())]);
    assert_eq!(by_contract, format!("Contract {CONTRACT} may not write {address}"));
    for (verb, transaction) in [
        ("set", of_family("jar", format!("set {address} abc; insist").into_bytes())),
        ("delete", of_family("jar", format!("delete {address}; insist").into_bytes())),
        ("set", put(address, b"abc")),
    ] {
        let refusal = format!("Tried to {verb} unauthorized address: ['{address}']");
        assert_eq!(bank.rejection("alice", [transaction]), refusal);
    }
    assert!(bank.record("alice", "rent").unwrap().is_used_for_ever());
}
