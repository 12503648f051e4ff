//! Calls that try to harm the network of [`super::governance`].

use ledger_types::contract::code_address;
use ledger_types::{Hash, setting};
use tests::client::Outcome;
use tests::load::set;
use tests::notes::note;
use tests::processors::address;
use tests::testnet::Testnet;
use txfamilies::{dec, intkey};

use super::batch;
use super::governance::NAME;

/// The nodes would need many seconds to execute this many endless calls.
const FLOOD: usize = 600;
const OUT_OF_FUEL: &str = "Contract notes ran out of fuel";

pub(super) fn bad_calls_are_rejected(network: &Testnet) {
    let (node, own) = (network.client(0), address(NAME, "undone"));
    for (letter, message) in [(b'l', OUT_OF_FUEL), (b'd', "Contract notes nests calls too deeply")] {
        let calls = [note(NAME, b's', own, "half done"), note(NAME, letter, own, "")];
        assert_eq!(node.rejection(&batch(calls)), message);
    }
    assert_eq!(node.value(own), None);
    let voters = setting::address(setting::AUTHORIZED_KEYS);
    for foreign in
        [voters, code_address(&Hash([0; 32])), dec::RecordName::Coin.address(), intkey::address("a")]
    {
        let before = node.value(foreign);
        let message = node.rejection(&batch([note(NAME, b's', foreign, "mine")]));
        assert_eq!(message, format!("Contract notes may not write {foreign}"));
        assert_eq!(node.value(foreign), before);
    }
}

pub(super) fn a_flood_holds_up_nothing_else(network: &Testnet, pause: impl FnOnce()) {
    let node = network.client(0);
    let flood = Vec::from_iter((0..FLOOD).map(|_| batch([note(NAME, b'l', address(NAME, "flood"), "")])));
    flood.chunks(100).for_each(|list| node.submit(list));
    let message = |index: usize| match node.outcome(&flood[index].header_signature) {
        Outcome::Invalid { message, .. } => message,
        other => panic!("{other:?}"),
    };
    assert_eq!(message(0), OUT_OF_FUEL);
    // The flood has the same signer.
    network.commit(0, &batch([set("meanwhile", 1)]));

    let metrics = node.metrics();
    let waiting =
        metrics.lines().find_map(|it| it.strip_prefix("dgt_contract_waiting_batches{family=\"notes\"} "));
    assert!(waiting.is_some_and(|count| count != "0"), "{metrics}");
    assert!(!metrics.contains("dgt_processor_") && network.status(0)["processors"].is_null(), "{metrics}");

    pause();
    assert_eq!(message(FLOOD - 1), "Contract notes is paused");
    network.wait_same_head();
}
