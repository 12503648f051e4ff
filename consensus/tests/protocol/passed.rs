//! Tests that a message has no effect on the core, in any state, if `CoreStatus::has_passed` reports it as obsolete.

use std::collections::BTreeMap;

use consensus::Message;
use ledger_types::BlockHeader;
use ledger_types::certificate::{Certified, Statement};

use crate::common::{Subject, candidate};

/// A node that has decided the first `decided` blocks of a chain. The chain's blocks are in even-numbered views, and
/// the node leads only odd-numbered views.
fn node(decided: usize) -> (Subject, Vec<BlockHeader>) {
    let mut node = Subject::new(&[4], |committee, place| committee.leader(1) == place);
    let mut chain: Vec<BlockHeader> = Vec::new();
    for view in (1..=8).map(|number| 2 * number) {
        chain.push(node.child(chain.last().unwrap_or(&node.tip.clone()), view));
    }
    for header in chain.iter().take(decided) {
        let skipped = node.certificate(Certified::Nullification { view: header.view - 1 });
        node.hear(skipped);
        node.hear_block(header);
        let certified =
            [Certified::Notarization(candidate(header)), Certified::Finalization(candidate(header))];
        for certified in certified {
            let certificate = node.certificate(certified);
            node.hear(certificate);
        }
    }
    assert_eq!(node.core.status().decided_height, decided as u64);
    (node, chain)
}

/// Every message that peers could send about the chain, with its kind and view.
fn possible_messages(node: &Subject, chain: &[BlockHeader]) -> Vec<(&'static str, u64, Message)> {
    let mut possible_messages = Vec::new();
    for header in chain {
        let candidate = candidate(header);
        for (name, certified) in [
            ("notarization", Certified::Notarization(candidate)),
            ("finalization", Certified::Finalization(candidate)),
            ("nullification", Certified::Nullification { view: header.view }),
            ("nullification", Certified::Nullification { view: header.view - 1 }),
        ] {
            possible_messages.push((
                name,
                certified.view(),
                Message::Certificate(node.certificate(certified)),
            ));
        }
        possible_messages.push(("proposal", header.view, node.propose(header)));
    }
    for from in 0..chain.len() {
        possible_messages.push(("run", chain[from].view, node.run(&chain[..=from])));
    }
    possible_messages
}

#[test]
fn passed_messages_change_nothing() {
    let mut passed = BTreeMap::new();
    for decided in 0..6 {
        let (mut node, chain) = node(decided);
        for (name, view, message) in possible_messages(&node, &chain) {
            let before = node.core.status();
            if !before.has_passed(&message) {
                continue;
            }
            *passed.entry(name).or_insert(0) += 1;
            node.take_effects();
            let writes = node.store.clone();
            let votes = node.hear(message);
            assert!(votes.is_empty() && node.take_effects().is_empty(), "{name} of view {view}");
            assert!(node.store == writes, "{name} of view {view} changed the vote store");
            assert_eq!(node.core.status(), before, "{name} of view {view}");
        }
    }
    // The counts are summed over the cases with 0 to 5 decided blocks. Each block below the highest final block
    // contributes one obsolete message of each kind, and each skipped view adds a nullification. A run that ends at
    // the highest final block is obsolete too.
    let expected =
        [("finalization", 10), ("notarization", 10), ("nullification", 25), ("proposal", 10), ("run", 15)];
    assert_eq!(passed, expected.into());
}

#[test]
fn messages_that_may_matter_have_not_passed() {
    let (mut node, chain) = node(3);
    let status = node.core.status();
    let newest = candidate(&chain[2]);
    for message in [
        Message::Certificate(node.certificate(Certified::Finalization(newest))),
        Message::Certificate(node.certificate(Certified::Notarization(candidate(&chain[3])))),
        node.propose(&chain[3]),
        node.run(&chain[3..]),
        Message::Vote(node.vote(node.others()[0], Statement::Finalize(candidate(&chain[0])))),
    ] {
        assert!(!status.has_passed(&message), "{message:?}");
    }
    // Deliver a later finalization, so that the node is missing a final block. The missing block's proposal is below
    // the floor but above the head.
    let finalization = node.certificate(Certified::Finalization(candidate(&chain[5])));
    node.hear(finalization);
    let status = node.core.status();
    assert_eq!((status.decided_height, status.final_view), (3, chain[5].view));
    assert!(!status.has_passed(&node.propose(&chain[4])));
}
