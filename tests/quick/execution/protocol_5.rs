//! The results of protocol 5, which release 0.4.0 has.

use genesis::{NetworkFile, NetworkSettings};
use ledger::outbox::{Acknowledgement, FrameHead, Piece};
use ledger_types::PrivateKey;
use ledger_types::signature::Curve;
use tests::load::key;

use super::chain::Chain;
use super::vectors::{chains, check_steps};

chains!(5: executor, first_families, settings, topology, identity, xcert, dec, dec_legacy, container);
chains!(5: nonces, governance, work, values, private, contracts, external, users, tables, block_info);
chains!(5: from_4, rounds, conditions, admin_keys, roles, unlisted);

#[test]
fn the_steps_for_a_running_network_need_no_particular_admin_or_time() {
    check_steps(5);
}

/// Only a threshold of 2 opens the founders' lines.
#[test]
fn block_0_of_three_founders() {
    let founders = ["admin", "beta", "gamma"].map(|name| key(Curve::Ed25519, name));
    let lone = tests::vectors::network(5, &founders[0]);
    let blocks = [1, 2, 3].map(|approval_threshold| {
        let authorized_keys = founders.iter().map(PrivateKey::public_key).collect();
        let settings = NetworkSettings { authorized_keys, approval_threshold, ..lone.settings().clone() };
        let file =
            NetworkFile::new(lone.name(), lone.time_ms(), settings, lone.topology().clusters().to_vec());
        format!("{:.16}", Chain::of(&file.unwrap()).head().id.to_string())
    });
    assert_eq!(blocks, ["b61cf6fda459080b", "c4e61cdf124003b2", "e8e3f7f8c67f4fac"]);
}

#[test]
fn the_frames_of_an_outbox_are_frozen() {
    let numbers = |all: &[u64]| Vec::from_iter(all.iter().flat_map(|it| it.to_be_bytes()));
    let piece = Piece { first: 3, offset: 4, total: 6 };
    for (middle, piece) in [(vec![0], None), ([vec![1], numbers(&[3, 4, 6])].concat(), Some(piece))] {
        let frame = [numbers(&[7, 9]), middle, b"ab".into()].concat();
        assert_eq!(
            FrameHead::decode(&frame.into()).unwrap(),
            (FrameHead { number: 7, height: 9, piece }, "ab".into())
        );
    }
    let acknowledgement = [vec![0; 64], vec![5], numbers(&[7, 9])].concat();
    assert_eq!(Acknowledgement { number: 7, received_ms: 9 }.encode(), acknowledgement);
}
