//! One network lives through everything that a contract brings, because each start takes seconds.

use ledger_types::contract::{self, Contract};
use ledger_types::signature::Curve;
use ledger_types::{PrivateKey, setting};
use tests::load::{fresh, key};
use tests::node::Home;
use tests::notes::{NOTES, definition, module, note, store};
use tests::processors::address;
use tests::replicas::follow;
use tests::testnet::{Testnet, check_stopped};
use txfamilies::{UnsignedTransaction, settings};

use super::{batch, hostile};

pub(super) const NAME: &str = "notes";

fn second_member() -> PrivateKey {
    key(Curve::Ed25519, "second member")
}

/// Commits the first member's proposal, and returns the second member's vote for it.
fn propose(network: &Testnet, contract: &Contract) -> UnsignedTransaction {
    let (key, json, nonce) = (contract::key(NAME), contract.to_json(), dgt_client::new_nonce().unwrap());
    network.commit(0, &fresh(&network.admin_key(), [settings::propose(&key, &json, &nonce)]));
    settings::vote(&key, &settings::proposal_id(&key, &json, &nonce), true)
}

/// Commits the second vote. Calls behind it in its batch are in the same block.
fn accept(network: &Testnet, transactions: impl IntoIterator<Item = UnsignedTransaction>) {
    network.commit(1, &fresh(&second_member(), transactions));
}

fn append() -> UnsignedTransaction {
    note(NAME, b'a', address(NAME, "log"), "")
}

fn assert_log(network: &Testnet, expected: &str) {
    for index in network.running() {
        assert_eq!(network.client(index).value(address(NAME, "log")).unwrap(), expected);
    }
}

#[test]
#[ignore = "slow"]
fn two_votes_deploy_upgrade_and_pause_a_contract_whatever_its_calls_do() {
    let mut network = Testnet::start(1, 4);
    let admin = network.admin_key();
    let members = format!("{},{}", admin.public_key(), second_member().public_key());
    let rules = [(setting::AUTHORIZED_KEYS, &*members), (setting::APPROVAL_THRESHOLD, "2")];
    network.commit(0, &fresh(&admin, rules.map(|(key, value)| settings::propose(key, value, ""))));

    // The old code appends its version, the new one its prefix.
    let [old, new] = [NOTES, &NOTES.replace("$input (i32.const 6)", "$input (i32.const 5)")].map(module);
    let prefix = contract::default_prefix(NAME);
    store(&network, &old);
    let vote = propose(&network, &definition(NAME, &old));
    let too_early = fresh(&second_member(), [vote.clone(), append()]);
    assert_eq!(network.client(2).rejection(&too_early), "There is no transaction family notes 1.0");
    accept(&network, [vote]);
    network.commit(2, &batch([append()]));
    assert_log(&network, "1.0");

    store(&network, &new);
    // With more fuel, an endless call of a debug build would cost views, and then wait for minutes.
    let running = Contract { fuel: 300_000, ..definition(NAME, &new) };
    accept(&network, [propose(&network, &running), append()]);
    network.commit(3, &batch([append()]));
    assert_log(&network, &format!("1.01.0{prefix}"));

    hostile::bad_calls_are_rejected(&network);
    hostile::a_flood_holds_up_nothing_else(&network, || {
        accept(&network, [propose(&network, &Contract { paused: true, ..running.clone() })]);
    });

    // The restarted node has only its files to tell the definition and the code.
    network.stop(3);
    network.start_node(3);
    network.wait_node_ready(3);
    let vote = propose(&network, &running);
    let too_early = fresh(&second_member(), [vote.clone(), append()]);
    assert_eq!(network.client(3).rejection(&too_early), "Contract notes is paused");
    accept(&network, [vote]);
    network.commit(3, &batch([append()]));
    accept(&network, [propose(&network, &Contract { paused: true, ..running }), append()]);
    assert_eq!(network.client(2).rejection(&batch([append()])), "Contract notes is paused");
    assert_log(&network, &format!("1.01.0{prefix}{prefix}{prefix}"));

    a_replica_reaches_the_head(&network);
    check_stopped(network);
}

fn a_replica_reaches_the_head(network: &Testnet) {
    let source = network.client(1);
    let replica = follow(&Home::new(), network.home(1), source.url()).serve();
    replica.client().wait_same_head(source);
    replica.stop();
}
