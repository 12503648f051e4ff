//! A script can decide by the exit code alone.

use rustix::process::Signal;
use serde_json::{Value, json};
use tests::binary::run;
use tests::front;
use tests::testnet::free_ports;
use tests::user::{assert_says, assert_says_all};
use txfamilies::dec::TransferRecord;

use super::SEND;
use crate::applications::money::bank::Bank;

#[test]
fn w3_a_first_run_and_its_retry_have_the_same_exit_code() {
    let bank = Bank::new();
    bank.open_joint("joint");
    bank.says("dgt dec reject old --used --key alice.priv");
    let order = "dgt dec send bob.pub 1 --by joint.pub --key bank1.priv";
    for (command, code, outcome) in [
        (format!("{SEND} --tid rent"), 0, "already_done"),
        (format!("{order} --tid entered --for-approval"), 0, "awaiting_approval"),
        ("dgt dec send bob.pub 5000 --tid much --key alice.priv".to_owned(), 1, "rejected"),
        ("dgt dec send bob.pub 11 --tid rent --key alice.priv".to_owned(), 1, "rejected"),
        ("dgt dec token define GOLD --key missing.priv".to_owned(), 1, "refused"),
        (SEND.to_owned(), 2, "refused"),
        (format!("{SEND} --tid rent --url http://127.0.0.1:{}", free_ports(1)), 3, "unreachable"),
        // An earlier run may have paid, as one has here.
        ("dgt dec send bob.pub 10 --tid rent --key missing.priv".to_owned(), 3, "refused"),
        (format!("{order} --tid unpaid"), 4, "awaiting_approval"),
        ("dgt dec cancel rent --key alice.priv".to_owned(), 5, "incomplete"),
        (format!("{SEND} --tid old"), 5, "unknown"),
    ] {
        bank.exits(code, &command);
        let retry = bank.run(&format!("{command} -F json"));
        let object: Value = serde_json::from_str(&retry.stdout).unwrap();
        assert_eq!(
            json!([retry.code, object["exit_code"], object["outcome"]]),
            json!([code, code, outcome]),
            "{command}: {retry:?}"
        );
    }
    assert_eq!(bank.balance("bob"), "10");
    bank.0.user().refused("dgt dec transfer old --by alice.pub --proof", "no payment to prove");
    let record = TransferRecord::address(bank.account("alice"), &"old".parse().unwrap());
    let proof = bank.0.client(0).get(&format!("/state/{record}?proof=true"));
    bank.0.user().save("old.json", proof.to_string());
    let sealed = bank.exits(5, "dgt verify-proof old.json --network net/network.toml");
    assert_says(&sealed, "proves only that an owner sealed the transfer id");
}

#[test]
fn a_node_that_cannot_confirm_its_data_checks_no_payee_but_stops_a_payment() {
    let bank = Bank::new();
    let url = front::unconfirming(bank.0.client(0).url());
    let send = format!("{SEND} --tid rent --by alice.pub");
    assert_says(&bank.exits(3, &format!("{send} --url {url}")), "this command's checks need the newest data");
    bank.says(&format!("dgt dec reject rent --by alice.pub --key alice.priv --wait 0 --url {url}"));
}

#[test]
fn w3_a_signal_asks_for_a_retry_and_a_closed_output_changes_no_outcome() {
    let bank = Bank::new();
    for (tid, signal) in [("A", Signal::INT), ("B", Signal::TERM)] {
        let send = format!("{SEND} --tid {tid}");
        let (ran, first) = bank.interrupt(&format!("{send} -F json"), signal);
        let object: Value = serde_json::from_str(&ran.stdout).unwrap();
        assert_eq!([&object["outcome"], &object["code"]], ["unknown", "interrupted"], "{ran:?}");
        assert_says_all(&ran.failed(3), &["interrupted", "Run the same command again"]);
        bank.0.client(0).commit(&first);
        assert_says(&bank.prints(&send), "already paid");
    }

    for (command, code) in [
        (format!("{SEND} --tid C"), 0),
        (format!("{SEND} --tid C"), 0),
        (format!("{SEND} --tid D -F json"), 0),
        ("dgt dec send bob.pub 5000 --tid much --key alice.priv".to_owned(), 1),
        ("dgt dec history bob.pub".to_owned(), 0),
    ] {
        let (reader, writer) = std::io::pipe().unwrap();
        drop(reader);
        let ran = run(bank.0.user().command(&command).stdout(writer));
        assert_eq!(ran.code, Some(code), "{command}: {ran:?}");
    }
    assert_eq!(bank.balance("bob"), "40");
}
