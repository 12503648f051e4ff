//! Tests which committee changes members may propose, and what happens to a change once it is accepted.

use ledger_types::setting::{self, APPROVAL_THRESHOLD, AUTHORIZED_KEYS, TOPOLOGY};
use ledger_types::topology::QuorumRule;
use serde_json::{Value, json};
use txfamilies::settings::vote;

use super::network::{MEMBER, Network, add, delegate, quorum, remove, replace, vote_key, with, withdraw};
use crate::public;

fn adding(nodes: std::ops::RangeInclusive<u8>, cluster: u8) -> Vec<Value> {
    nodes.map(|node| add(node, cluster)).collect()
}

#[test]
fn protocol_1_knows_no_changes() {
    let mut network = Network::with_first_protocol(&[4]);
    assert_eq!(network.propose(&[add(5, 1)]).unwrap_err(), "Setting dgt.topology is fixed at genesis");
    assert_eq!(network.rotate(1, 9).unwrap_err(), "unknown family dgt_topology 1.0");
}

#[test]
fn a_change_that_leaves_a_quorum_of_old_keys_needs_no_force() {
    for (sizes, steps, shape) in [
        (&[4][..], adding(5..=5, 1), &[5][..]),
        (&[7], adding(8..=10, 1), &[10]),
        (&[4; 4], adding(17..=20, 5), &[4; 5]),
        (&[4], vec![replace(3, 9)], &[4]),
        (&[7], (2..=7).map(remove).collect(), &[1]),
        (&[2, 2], vec![remove(1), remove(2)], &[0, 2]),
    ] {
        let mut network = Network::of(sizes);
        network.propose(&steps).unwrap();
        let membership = network.membership();
        assert_eq!(membership.committee.shape(), sizes, "the committee must not change yet");
        assert_eq!(membership.prospects().next().unwrap().1.shape(), shape);
    }
}

#[test]
fn a_change_that_depends_on_its_newcomers_must_be_forced() {
    for (size, steps, arithmetic) in [
        (1, adding(2..=4, 1), "it would have 4 validators and need 3 votes, but has 1"),
        (4, adding(5..=6, 1), "it would have 6 validators and need 5 votes, but has 4"),
        (4, adding(5..=8, 2), "it would have 8 validators and need 6 votes, but has 4"),
        (4, vec![replace(1, 8), replace(2, 9)], "it would have 4 validators and need 3 votes, but has 2"),
        (7, adding(8..=9, 2), "cluster c2 would have 2 validators and need 2 votes, but has 0"),
    ] {
        let mut network = Network::of(&[size]);
        let refusal = format!(
            "The network would stop if the new nodes failed: {arithmetic} without them. Change fewer nodes at a \
             time, or force the change"
        );
        assert_eq!(network.propose(&steps), Err(refusal));
        network.force(&steps).unwrap();
    }
}

#[test]
fn invalid_steps_are_refused_even_by_force() {
    let fifth = |field, value: &str| with(add(5, 1), field, value);
    let small_order = format!("01{}", "00".repeat(31));
    let off_curve = format!("02{}", "00".repeat(31));
    let name =
        "A new name must have 1 to 64 letters, digits, '-', '_' or '.', and begin with a letter or digit";
    for (step, refusal) in [
        (remove(9), "There is no validator n9"),
        (replace(9, 8), "There is no validator n9"),
        (delegate(9, true), "There is no validator n9"),
        (fifth("name", "n1"), "Validator n1 already exists: replace it, or choose another name"),
        (fifth("name", ""), name),
        (fifth("name", "--force"), name),
        (fifth("name", &"n".repeat(65)), name),
        (fifth("cluster", "c\n2"), name),
        (fifth("vote_key", &small_order), "The vote key of n5 is not a valid ed25519 public key"),
        (fifth("vote_key", &"00".repeat(32)), "The vote key of n5 is not a valid ed25519 public key"),
        (fifth("net_key", &off_curve), "The net key of n5 is not a valid ed25519 public key"),
        (
            fifth("vote_key", &public(1)),
            "The vote key of n5 is in use with another net key: a new machine needs a new vote key",
        ),
        (fifth("address", "n5.example"), "The address of n5 is not HOST:PORT"),
        (delegate(1, true), "The change would have no effect"),
        (withdraw(1), "The change would have no effect"),
    ] {
        assert_eq!(Network::of(&[4]).force(&[step]).unwrap_err(), refusal);
    }
}

#[test]
fn an_invalid_committee_is_refused_even_by_force() {
    let twice = "a key of n5 appears twice in the topology";
    for (sizes, steps, reason) in [
        (&[4][..], vec![with(add(5, 1), "net_key", public(121))], twice),
        (&[4], vec![with(add(5, 1), "net_key", public(5))], twice),
        (&[4], vec![with(add(1, 1), "name", "n5")], twice),
        (&[4], vec![with(add(5, 1), "name", "c1")], "the name c1 appears twice in the topology"),
        (&[1; 64], vec![add(65, 65)], "the number of clusters exceeds the limit of 64"),
        (&[64], vec![add(65, 1)], "the number of validators in cluster c1 exceeds the limit of 64"),
        (&[1; 4], vec![add(5, 1)], "cluster c1 holds more than a third of the validators"),
        (
            &[4],
            (1..=3).map(|node| delegate(node, false)).collect(),
            "cluster c1 needs at least 2 delegates, but has 1",
        ),
        (&[1], vec![remove(1)], "the topology has no validators"),
    ] {
        assert_eq!(
            Network::of(sizes).force(&steps),
            Err(format!("The next committee would be invalid: {reason}"))
        );
    }
}

#[test]
fn only_the_documented_json_is_accepted() {
    let refusal = r#"A change of dgt.topology must be JSON of the form {"changes": [{"do": "remove", "name": "c1-4"}], "force": false}"#;
    let mut network = Network::of(&[4]);
    for text in [
        "",
        "{}",
        &"[".repeat(10_000),
        r#"{"changes": [{"do": "remove", "name": "n4", "name": "n3"}]}"#,
        r#"{"changes": [{"do": "remove", "name": "n4", "cluster": "c1"}]}"#,
        r#"{"changes": [{"do": "remove", "name": "n4"}], "force": false, "force": true}"#,
        r#"[[{"do": "remove", "name": "n4"}], true]"#,
        r#"{"changes": [["remove", "n4"]]}"#,
        r#"{"changes": [{"do": "quorum", "by": {"nodes": null}}]}"#,
    ] {
        assert_eq!(network.propose_text(text), Err(refusal.to_owned()), "{text}");
    }
    let long = network.propose(&[with(remove(4), "evidence", "0".repeat(32 << 10))]);
    assert_eq!(long.unwrap_err(), "A change of dgt.topology may have at most 32768 bytes");
}

#[test]
fn a_change_is_checked_again_when_it_is_accepted() {
    let mut network = Network::of(&[4]);
    network.set(AUTHORIZED_KEYS, &format!("{},{}", public(MEMBER), public(254)));
    network.set(APPROVAL_THRESHOLD, "2");
    let first = network.propose(&[add(5, 1)]).unwrap();
    let second = network.propose(&[with(add(5, 1), "name", "twin")]).unwrap();
    assert!(network.waiting().is_empty());
    network.send(254, &vote(TOPOLOGY, &first, true)).unwrap();
    let refusal = format!("The key {} is already used by the waiting change {first}", public(5));
    assert_eq!(network.send(254, &vote(TOPOLOGY, &second, true)), Err(refusal));
    assert_eq!(network.waiting(), [first]);
}

#[test]
fn a_newer_change_for_a_name_replaces_the_waiting_one() {
    let mut network = Network::of(&[4]);
    let other = network.propose(&[quorum("nodes")]).unwrap();
    let old = network.propose(&[add(5, 1)]).unwrap();
    network.ready(&[5], &old);
    let new = network.propose(&[with(add(5, 1), "address", "new.example:1")]).unwrap();
    assert_eq!(network.dropped(), [(&*old, &*format!("Replaced by {new}"))]);
    assert!(!network.ready(&[1, 2, 3, 4], &new), "a READY for the old change must not count");
    network.propose(&[withdraw(5)]).unwrap();
    assert_eq!(network.waiting(), [&*other]);
    assert!(network.ready(&[1, 2, 3], &other));
    assert_eq!(network.membership().committee.rule(), QuorumRule::Nodes);
}

#[test]
fn the_seventeenth_change_displaces_the_oldest() {
    let mut network = Network::of(&[4]);
    let ids: Vec<String> = (5..22).map(|node| network.propose(&[add(node, 1)]).unwrap()).collect();
    assert_eq!(network.dropped(), [(&*ids[0], "More than 16 changes are waiting")]);
    assert_eq!(network.waiting(), ids[1..]);
}

#[test]
fn a_change_that_no_longer_fits_is_dropped() {
    let mut network = Network::of(&[2]);
    let [first, second] = [1, 2].map(|node| network.propose(&[remove(node)]).unwrap());
    assert!(network.ready(&[2], &first));
    assert_eq!(
        network.dropped(),
        [(&*second, "The next committee would be invalid: the topology has no validators")]
    );
    assert!(network.waiting().is_empty());
}

#[test]
fn a_newcomer_takes_the_vacant_place_and_the_others_keep_theirs() {
    let mut network = Network::of(&[5]);
    let removal = network.propose(&[remove(2)]).unwrap();
    network.ready(&[1, 3, 4], &removal);
    let vacant = network.propose(&[with(replace(2, 9), "name", "")]);
    assert_eq!(vacant.unwrap_err(), "There is no validator ");
    let addition = network.propose(&[add(6, 1)]).unwrap();
    network.ready(&[6, 1, 3, 4], &addition);
    let membership = network.membership();
    let places = [1, 6, 3, 4, 5].map(|node| membership.committee.find(&vote_key(node)).unwrap().node);
    assert_eq!(places, [0, 1, 2, 3, 4]);
    assert_eq!(json!(membership.addresses), json!({"n6": "n6.example:8101"}));
}

#[test]
fn ordinary_settings_cannot_reach_the_membership() {
    let mut network = Network::of(&[4]);
    let before = network.membership();
    for key in ["dgt.topology.agreed", "dgt.topology.addresses", "dgt.topology.rotated", "dgt.topology."] {
        network.set(key, "x");
    }
    assert_eq!(network.membership(), before);
    network.rotate(1, 9).unwrap();
    let shared = &network.context.state()[&setting::address(TOPOLOGY)];
    assert_eq!(setting::value_of("dgt.topology.", shared).as_deref(), Some("x"));
}
