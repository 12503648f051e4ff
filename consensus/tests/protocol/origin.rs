//! Tests a node that does not yet have the origin (the block to which its network was rolled back; SPEC 3.15).

use std::sync::Arc;

use bytes::Bytes;
use consensus::guard::Standing;
use consensus::message::BlockRange;
use consensus::{Committee, Duty, Ed25519Verifier, Effect, Input, Message, Record, RecordKey};
use ledger_types::certificate::{Certified, VoteKind};
use ledger_types::{BlockHeader, Lineage, Rollback, ValidatorId};

use crate::common::{BODY, Subject, candidate};

/// A network after a rollback.
struct Relaunch {
    /// A node of the new network. Its chain is empty, and it is not the leader in views 1 to 4.
    node: Subject,
    /// The blocks from before the rollback.
    chain: Vec<BlockHeader>,
    /// A run of the first two blocks. It includes the second block's finalization, signed under the old network id.
    proven: BlockRange,
}

/// A network that rolled back to the third of five blocks.
fn relaunch() -> Relaunch {
    let mut node = Subject::new(&[7], |committee, place| (1..=4).all(|view| committee.leader(view) != place));
    let chain = node.chain(&node.tip, 1, 5);
    let Message::Run(proven) = node.run(&chain[..2]) else { unreachable!("a run") };
    let rollback = Rollback { height: 3, block: chain[2].id() };
    let lineage = Lineage::from(node.committee.network_id()).then(rollback);
    let topology = node.committee.topology().clone();
    node.committee = Arc::new(Committee::new(lineage, 0, topology, &node.tip.id()));
    node.restart(Standing::Trusted);
    Relaunch { node, chain, proven: *proven }
}

fn agreed(chain: &[BlockHeader]) -> BlockRange {
    BlockRange {
        headers: chain.to_vec(),
        bodies: vec![Bytes::from_static(BODY); chain.len()],
        certificate: None,
    }
}

/// Executes all blocks that the node passes to the shell. For each committed block, returns its height and whether it
/// was committed with a certificate.
fn execute(node: &mut Subject) -> Vec<(u64, bool)> {
    let mut committed = Vec::new();
    loop {
        let effects = node.take_effects();
        let mut blocks = Vec::new();
        for effect in effects {
            match effect {
                Effect::CheckStored { header, .. } => blocks.push(header.id()),
                Effect::Commit { header, certificate, .. } => {
                    committed.push((header.height, certificate.is_some()));
                }
                _ => {}
            }
        }
        if blocks.is_empty() {
            return committed;
        }
        for block in blocks {
            node.feed(Input::ProposalChecked { block, valid: true });
        }
    }
}

#[test]
fn a_node_below_the_origin_signs_nothing_and_requests_blocks_from_all_peers() {
    let Relaunch { mut node, chain, proven } = relaunch();
    assert_eq!(node.core.status().duty, Duty::Follows);
    node.feed(Input::Pending { since_ms: Some(0) });
    assert_eq!(node.wait(10_000), [], "the node must not sign any vote, not even a NULLIFY");
    node.take_effects();
    let mut peers: Vec<ValidatorId> = (0..6).map(|_| node.asked_for_run().0).collect();
    peers.sort_unstable();
    assert_eq!(peers, node.others());

    let (peer, from_height) = node.asked_for_run();
    assert_eq!(from_height, 1);
    node.hear_from(peer, Message::Run(Box::new(proven)));
    assert_eq!(execute(&mut node), [(1, true), (2, true)]);
    assert_eq!(node.core.status().duty, Duty::Follows);
    let archived = node.stored(&RecordKey::FinalizedAt { height: 2 });
    assert!(matches!(archived, Some(Record::FinalizedAt { .. })), "{archived:?}");

    // If the node restarts while catching up, it continues where it stopped. It does not conclude that it has lost
    // votes, because its floor is consistent with its stored blocks.
    node.tip = chain[1].clone();
    node.restart(Standing::Trusted);
    assert_eq!(node.core.status().duty, Duty::Follows);
    let (peer, from_height) = node.asked_for_run();
    assert_eq!(from_height, 3);
    node.hear_from(peer, Message::Run(Box::new(agreed(&chain[2..3]))));
    assert_eq!(execute(&mut node), [(3, false)]);
    let status = node.core.status();
    assert_eq!((status.duty, status.view, status.final_view), (Duty::Votes, 4, 3));
    assert_eq!(node.stored(&RecordKey::Floor), Some(Record::Floor { epoch: 0, view: 3 }));

    // The node now votes again. The next block is a child of the origin and has the new network id.
    let network_id = node.committee.network_id();
    let next = BlockHeader { network_id, ..node.child(&chain[2], 4) };
    assert_eq!(node.hear_block(&next), [(VoteKind::Notarize, 4)]);
}

#[test]
fn messages_from_before_a_rollback_are_invalid_after_it() {
    let Relaunch { node, chain, proven } = relaunch();
    let verdict = |message: Message| {
        message.verify(&node.committee, &Ed25519Verifier).map(drop).map_err(|it| it.to_string())
    };
    let run = |run: BlockRange| verdict(Message::Run(Box::new(run)));
    assert_eq!(run(proven.clone()), Ok(()));
    assert_eq!(run(agreed(&chain[..3])), Ok(()));
    let certificate = proven.certificate.unwrap();
    assert!(
        verdict(Message::Certificate(certificate.clone())).is_err(),
        "an old finalization must be refused unless it is part of a run"
    );
    assert!(run(agreed(&chain[..2])).is_err(), "a run without a certificate must end at the origin");
    assert!(run(agreed(&chain[..4])).is_err(), "a run must not include a rolled-back block");
    // A fork of the old network must not replace the origin.
    let fork = node.child(&chain[1], 5);
    let on_fork =
        BlockRange { certificate: Some(certificate), ..agreed(&[chain[0].clone(), chain[1].clone(), fork]) };
    assert!(run(on_fork).is_err());
    // No block at or below the origin can be proposed again, under either network id.
    for network_id in [node.committee.lineage().first(), node.committee.network_id()] {
        let again = BlockHeader { network_id, ..chain[2].clone() };
        assert!(verdict(node.propose(&again)).is_err());
    }
    let undone = node.certificate(Certified::Finalization(candidate(&chain[4])));
    let old = BlockRange { certificate: Some(undone), ..agreed(&chain[..5]) };
    assert!(run(old).is_err(), "blocks above the origin must have the new network id");
}
