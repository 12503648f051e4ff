//! Does what the nodes say, where the manual calls that safe, until all members vote. No advice gets a second try.
//!
//! The steps follow the advice of their own commands. There and here, an error with other advice fails the test.

use std::collections::BTreeSet;

use tests::client::Client;
use tests::wait::wait;

use super::checks::{self, Complaints};
use super::fleet::{Fleet, Landmark};
use super::machine::{Doubt, Machine, Room};
use super::step::{Nodes, Number};

/// What an operator can do for one node.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Remedy {
    /// Runs the command that finishes a rollback on a copy from before it.
    FinishRollback(String),
    MakeRoom,
    PutKeyBack,
    Install,
    SetJoin,
    Join,
    DeclareRestored,
    Trust,
}

const LATER_EPOCH: &str = "the network has reached epoch";

/// The words by which a message names a remedy, or a cause for which the manual has that remedy.
const WORDS: [(&str, Remedy); 11] = [
    ("as the only validator", Remedy::Join),
    ("as the only validator", Remedy::Trust),
    ("may have changed", Remedy::Join),
    (LATER_EPOCH, Remedy::SetJoin),
    (LATER_EPOCH, Remedy::Join),
    ("the key back", Remedy::PutKeyBack),
    ("dgt snapshot install", Remedy::Install),
    ("network.join", Remedy::SetJoin),
    ("network.join suggests", Remedy::Trust),
    ("dgt join", Remedy::Join),
    ("--restored", Remedy::DeclareRestored),
];

fn named_in(words: &str) -> Vec<Remedy> {
    if let Some(command) = rollback_in(words) {
        return vec![Remedy::FinishRollback(command.to_owned())];
    }
    let named = WORDS.into_iter().filter(|(name, _)| words.contains(name)).map(|(_, remedy)| remedy);
    asks_for_room(words).then_some(Remedy::MakeRoom).into_iter().chain(named).collect()
}

/// The command with which a message says to finish a rollback.
pub(super) fn rollback_in(words: &str) -> Option<&str> {
    words.split('`').find(|part| part.starts_with("dgt rollback --to-height"))
}

pub(super) fn asks_for_room(words: &str) -> bool {
    ["free some space", "must stay free", "are free", "No space left"].iter().any(|it| words.contains(it))
}

/// A node that ends by itself must say what to do.
pub(super) fn assert_known(log: &str) {
    let error = log.rsplit_once("error: ").map_or(log, |(_, error)| error);
    assert!(!named_in(error).is_empty(), "the administrator does not know what to do about: {error}");
}

pub(super) fn mend(fleet: &mut Fleet) {
    let mut tried = BTreeSet::new();
    let mut has_rolled_back = false;
    // Each piece of advice has its own time to help: five nodes may need three remedies each.
    let mut is_mended = || {
        wait("the nodes' advice helps", || {
            start_stopped(fleet);
            let complaints = checks::after_step(fleet);
            if fleet.sound() == fleet.members && complaints.is_empty() {
                return Ok(true);
            }
            let mut remedies = complaints.iter().flat_map(|(number, words)| {
                remedies(fleet, *number, words).into_iter().map(|remedy| (*number, remedy))
            });
            if let Some((number, remedy)) = remedies.find(|remedy| !tried.contains(remedy)) {
                println!("# node {number}: {remedy:?}");
                apply(fleet, number, &remedy);
                tried.insert((number, remedy));
            } else if !has_rolled_back && all_name_a_rollback(fleet, &complaints) {
                println!("# all nodes: rollback");
                roll_back(fleet);
                has_rolled_back = true;
                tried.clear();
            } else {
                return Err(format!("{complaints:#?}"));
            }
            Ok(false)
        })
    };
    while !is_mended() {}
}

/// Starts the members that have not refused to start, and a restored founder after its peers.
fn start_stopped(fleet: &mut Fleet) {
    let stopped = fleet.members_that(|machine| !machine.is_running() && machine.last_words.is_none());
    let (last, first): (Nodes, Nodes) = stopped.into_iter().partition(|number| fleet.needs_a_sign(*number));
    if !first.is_empty() {
        fleet.start(&first);
    }
    // A peer that has run out of room gives no sign.
    let is_out_of_room = |it: &Machine| {
        it.last_words.clone().or_else(|| it.obstacle()).is_some_and(|words| asks_for_room(&words))
    };
    if !last.is_empty() && fleet.members_that(is_out_of_room).is_empty() {
        fleet.start(&last);
    }
}

/// The remedies that a complaint names, and whose conditions hold.
fn remedies(fleet: &Fleet, number: Number, words: &str) -> Vec<Remedy> {
    let machine = &fleet.machines[&number];
    let is_behind = fleet.source().is_some() && !fleet.keepers().contains(&number);
    let is_restored_alone = fleet.members.len() == 1 && machine.doubt == Doubt::Restored;
    let holds = |remedy: &Remedy| match remedy {
        Remedy::FinishRollback(_) => true,
        Remedy::MakeRoom => machine.room != Room::Plenty,
        Remedy::PutKeyBack => machine.has_rotated(),
        Remedy::Install | Remedy::SetJoin | Remedy::Join => is_behind,
        Remedy::DeclareRestored => !machine.is_running(),
        Remedy::Trust => is_restored_alone,
    };
    named_in(words).into_iter().filter(holds).collect()
}

/// Leaves the node stopped, and ready for its next start.
fn apply(fleet: &mut Fleet, number: Number, remedy: &Remedy) {
    let source = fleet.source();
    let others = fleet.members.iter().filter(|other| **other != number);
    let others: Vec<String> = others.map(|other| fleet.machines[other].client.url().to_owned()).collect();
    let machine = fleet.machine(number);
    machine.stop();
    machine.last_words = None;
    match remedy {
        Remedy::FinishRollback(command) => finish_rollback(machine, command, source.as_ref()),
        Remedy::MakeRoom => machine.make_room(),
        Remedy::PutKeyBack => machine.put_vote_keys_back(),
        Remedy::Install => fleet.install(&[number].into()),
        Remedy::SetJoin => machine.sources = Some(others.join(",")),
        Remedy::Join => fleet.join(&[number].into()),
        Remedy::DeclareRestored => machine.declare_restored(),
        Remedy::Trust => machine.flags = vec!["--trust-vote-store".to_owned()],
    }
}

pub(super) fn finish_rollback(machine: &mut Machine, command: &str, source: Option<&Client>) {
    let ran = machine.run(&format!("{command} --undo-safeguards"));
    let says = |advice| ran.stderr.contains(advice);
    match source {
        _ if ran.code == Some(0) => {}
        Some(source) if says("dgt snapshot install") => machine.install(source),
        // Without a source, the manual's way for a node that has lost its files is left.
        _ if says("empty this node's data folder") || says("dgt snapshot install") => machine.empty(),
        _ => panic!("the administrator does not know what to do about: {ran:?}"),
    }
    // With saved keys, nothing shows that the node has voted since the rollback.
    if machine.has_old_keys {
        machine.declare_restored();
    }
}

fn all_name_a_rollback(fleet: &Fleet, complaints: &Complaints) -> bool {
    let names_it = |number| {
        complaints
            .get(number)
            .is_some_and(|words| words.contains("dgt rollback") || words.contains(LATER_EPOCH))
    };
    !fleet.must_commit() && fleet.members.iter().all(names_it)
}

/// Rolls back to the newest block, so that nothing is lost.
fn roll_back(fleet: &mut Fleet) {
    fleet.each(&fleet.members.clone(), Machine::stop);
    checks::compare_chains(fleet);
    let committed = fleet.witness.committed.len();
    let newest = Landmark { height: fleet.witness.height(), members: fleet.members.clone() };
    assert!(!fleet.able_to_roll_back(&newest).is_empty(), "the nodes advise a rollback that none can do");
    fleet.roll_back(&newest);
    assert_eq!(fleet.witness.committed.len(), committed, "no node has a batch that was committed");
}
