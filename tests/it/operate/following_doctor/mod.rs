//! Damages nodes in each way that docs/operate/recovery.md lists, and then only follows `dgt doctor`.
//!
//! `damage` prepares a network, `operator` runs the printed commands and answers truthfully, and `witness` checks that no
//! node has voted twice. `DGT_SEED` chooses the damaged node, the number of blocks, and the kind of backup.

mod damage;
mod operator;
mod witness;
mod wording;

use tests::random::Random;

use self::damage::Scene;

/// Follows the advice until all nodes vote, and returns the kinds of steps that were taken.
fn recover(nodes: u16, damage: fn(&mut Scene)) -> Vec<String> {
    let mut scene = Scene::new(nodes, Random::from_env());
    damage(&mut scene);
    let steps = operator::follow(&mut scene);
    assert!(!steps.iter().any(|step| step == "lost"), "{steps:?}");
    scene.network.commit_until_all_vote("recovered");
    scene.witness.check(&mut scene.network);
    steps
}

/// Like [`recover`], and asserts which of the two drastic steps were advised.
#[track_caller]
fn recover_by(nodes: u16, damage: fn(&mut Scene), expected: &[&str]) {
    let steps = recover(nodes, damage);
    let drastic = ["trust_votes", "roll_back", "relaunch"].into_iter();
    let taken = Vec::from_iter(drastic.filter(|kind| steps.iter().any(|step| step == kind)));
    assert_eq!(taken, expected, "{steps:?}");
}

#[test]
#[ignore = "slow"]
fn a_machine_dies() {
    recover_by(4, damage::machine_dies, &[]);
}

#[test]
#[ignore = "slow"]
fn the_only_node_continues_under_a_new_id_if_it_ran_after_its_backup() {
    recover_by(1, damage::machine_dies, &["roll_back"]);
}

#[test]
#[ignore = "slow"]
fn the_only_node_without_keys_or_without_a_backup_is_lost() {
    let cases: [(fn(&mut Scene), _); 2] = [
        (damage::keys_are_lost, "its current keys are missing"),
        (damage::there_is_no_backup, "only copy of the ledger"),
    ];
    for (damage, missing) in cases {
        let mut scene = Scene::new(1, Random::from_env());
        damage(&mut scene);
        assert_eq!(operator::follow(&mut scene).last().unwrap(), "lost");
        tests::user::assert_says(&scene.operators[0].last_reason, missing);
    }
}

mod long {
    use super::{damage, recover_by};

    /// Each line is a damage, the number of nodes, and the drastic steps that the recovery needs.
    macro_rules! cases {
        ($($name:ident: $damage:ident, $nodes:literal, $steps:expr;)*) => {$(
            #[test]
            #[ignore = "needs the LMDB tools"]
            fn $name() {
                recover_by($nodes, damage::$damage, &$steps);
            }
        )*};
    }

    cases! {
        the_data_disk_dies: data_disk_dies, 4, [];
        there_is_no_backup: there_is_no_backup, 4, [];
        the_keys_are_lost: keys_are_lost, 4, [];
        the_bundle_is_outdated_and_a_newer_one_exists: bundle_is_superseded, 4, [];
        the_only_bundle_is_outdated: only_bundle_is_outdated, 4, [];
        the_committee_has_changed_since_the_backup: committee_changes, 4, [];
        the_restore_has_failed: restore_fails, 4, [];
        the_restore_was_killed: restore_is_killed, 4, [];
        the_blocks_are_damaged: blocks_are_damaged, 4, [];
        the_state_is_damaged: state_is_damaged, 4, [];
        the_votes_are_damaged: votes_are_damaged, 4, [];
        the_votes_of_the_only_node_are_damaged: votes_are_damaged, 1, ["roll_back"];
        a_dump_was_merged_into_newer_files: dump_is_merged, 4, [];
        the_machine_comes_back_from_a_disk_image: disk_image_returns, 4, [];
        one_node_halts: one_node_halts, 4, [];
        a_node_halts_and_the_members_roll_back: network_forks, 4, ["roll_back"];
        a_node_has_missed_a_rollback: rollback_is_missed, 4, ["roll_back"];
        a_node_is_missing_the_block_of_a_rollback: block_of_rollback_is_missing, 4, [];
        a_rollback_was_interrupted: rollback_is_interrupted, 4, ["roll_back"];
        a_node_that_the_quorum_needs_dies: machine_dies, 3, ["roll_back"];
        two_of_four_machines_die: two_machines_die, 4, ["roll_back"];
        all_machines_die: all_machines_die, 4, ["roll_back"];
        all_nodes_move_without_their_keys_folder: all_nodes_move, 4, ["trust_votes"];
        the_founder_of_a_grown_network_dies: founder_dies, 1, [];
        half_of_the_validators_are_gone_for_good: partners_vanish, 4, ["roll_back", "relaunch"];
        a_relaunch_was_interrupted: relaunch_is_interrupted, 4, ["relaunch"];
    }

    #[test]
    #[ignore = "slow"]
    fn the_only_node_keeps_its_id_after_a_move() {
        recover_by(1, damage::all_nodes_move, &["trust_votes"]);
    }
}
