//! Tests of how execution decides whether a block is an epoch boundary (SPEC 3.16 E1).

use ledger_types::proto::client as proto;
use ledger_types::signature::Curve;
use ledger_types::{BlockHeader, ConfigHash, setting};
use tests::load::{dec, key, signed_by};
use txfamilies::UnsignedTransaction;
use txfamilies::settings::{proposal_id, propose};
use txfamilies::topology::{Declaration, Membership, TopologyFamily};

use crate::execution::chain::{Chain, vote_key};

const BY_NODES: &str = r#"{"changes": [{"do": "quorum", "by": "nodes"}]}"#;

fn proposal() -> proto::Batch {
    signed_by("admin", &[propose(setting::TOPOLOGY, BY_NODES, "")])
}

fn ready(chain: &Chain) -> proto::Batch {
    let change = proposal_id(setting::TOPOLOGY, BY_NODES, "");
    signed_by(
        "vote",
        &[Declaration::Ready { change, until_ms: chain.header().time_ms + 60_000 }.transaction()],
    )
}

fn rotation(chain: &Chain) -> UnsignedTransaction {
    let bytes = Declaration::rotation_bytes(chain.header().network_id, vote_key("vote"));
    Declaration::Rotate { vote_key: vote_key("next"), proof: key(Curve::Ed25519, "next").sign(&bytes) }
        .transaction()
}

fn committee_in_state(chain: &Chain) -> ConfigHash {
    let stored = chain.state(&setting::address(setting::TOPOLOGY).to_string()).unwrap();
    Membership::decode(&stored).unwrap().committee.cfg_hash()
}

#[test]
fn only_the_block_that_changes_the_committee_is_a_boundary() {
    let mut chain = Chain::new();
    assert!(!chain.header().is_boundary());
    let address = signed_by("vote", &[Declaration::Address("a.example:1".into()).transaction()]);
    let failing = signed_by("vote", &[rotation(&chain), dec("nothing", 1)]);
    chain.commit(&[proposal(), address.clone(), failing]);
    assert!(chain.is_committed(&address) && !chain.header().is_boundary());

    let second = signed_by("vote", &[rotation(&chain)]);
    chain.commit(&[ready(&chain), second.clone()]);
    assert_eq!(chain.header().next_cfg_hash, Some(committee_in_state(&chain)));
    assert_eq!(chain.rejection(&second).unwrap().message, TopologyFamily::SECOND_CHANGE);

    chain.commit(&[second]);
    assert_eq!((chain.header().epoch, chain.header().next_cfg_hash), (1, Some(committee_in_state(&chain))));
    let digests = chain.digests();
    chain.rebuild();
    assert_eq!(chain.digests(), digests);
}

#[test]
fn a_header_can_neither_hide_nor_invent_a_boundary() {
    let voter = &mut Chain::new();
    let voter = voter.try_open(false).unwrap();
    let mut rotated = Chain::new();
    rotated.commit(&[signed_by("vote", &[rotation(&rotated)])]);
    let mut unchanged = Chain::new();
    unchanged.commit(&[proposal()]);
    let other = Some(ConfigHash([1; 32]));
    for (leader, next_cfg_hash) in [(&rotated, None), (&rotated, other), (&unchanged, other)] {
        let mut block = leader.reader().block(1).unwrap().unwrap();
        assert!(voter.replay(&block).is_ok());
        block.header = BlockHeader { next_cfg_hash, ..block.header };
        assert!(voter.replay(&block).is_err(), "{next_cfg_hash:?}");
    }
}

#[test]
fn the_block_that_adopts_protocol_2_cannot_be_a_boundary_yet() {
    let mut chain = Chain::with_first_protocol();
    let rotation = signed_by("vote", &[rotation(&chain)]);
    chain.commit(&[signed_by("admin", &[propose(setting::PROTOCOL, "2", "")]), proposal(), rotation.clone()]);
    assert_eq!(chain.rejection(&proposal()).unwrap().message, "Setting dgt.topology is fixed at genesis");
    assert_eq!(
        chain.rejection(&rotation).unwrap().message,
        "There is no transaction family dgt_topology 1.0"
    );
    assert!(!chain.header().is_boundary());
    chain.commit(&[rotation]);
    assert!(chain.header().is_boundary());
}
