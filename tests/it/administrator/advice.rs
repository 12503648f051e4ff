//! Does what the nodes say, where the manual calls that safe, until all members vote. No advice gets a second try.

use std::collections::BTreeSet;

use tests::testnet::wait;

use super::checks::{self, Complaints};
use super::machine::{Doubt, Machine};
use super::site::{Landmark, Site};
use super::step::{Nodes, Number};

/// What an operator can do for one node.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Remedy {
    /// Runs the command that finishes a rollback on a copy from before it.
    FinishRollback(String),
    PutKeyBack,
    Install,
    SetJoin,
    Join,
    DeclareRestored,
    Trust,
}

pub(super) fn mend(site: &mut Site) {
    let mut tried = BTreeSet::new();
    let mut has_rolled_back = false;
    wait("the nodes' advice helps", || {
        start_stopped(site);
        let complaints = checks::after_step(site);
        if site.sound() == site.members && complaints.is_empty() {
            return Ok(());
        }
        let mut remedies = complaints.iter().flat_map(|(number, words)| {
            remedies(site, *number, words).into_iter().map(|remedy| (*number, remedy))
        });
        if let Some((number, remedy)) = remedies.find(|remedy| !tried.contains(remedy)) {
            println!("# node {number}: {remedy:?}");
            apply(site, number, &remedy);
            tried.insert((number, remedy));
        } else if !has_rolled_back && all_name_a_rollback(site, &complaints) {
            println!("# all nodes: rollback");
            roll_back(site);
            has_rolled_back = true;
            tried.clear();
        }
        Err(format!("{complaints:#?}"))
    });
}

/// Starts the members that have not refused to start, and a restored founder after its peers.
fn start_stopped(site: &mut Site) {
    let stopped = site.members_that(|machine| !machine.is_running() && machine.last_words.is_none());
    let (last, first): (Nodes, Nodes) = stopped.into_iter().partition(|number| site.needs_a_sign(*number));
    for nodes in [first, last].iter().filter(|nodes| !nodes.is_empty()) {
        site.start(nodes);
    }
}

/// The remedies that a complaint names, and whose conditions hold.
fn remedies(site: &Site, number: Number, words: &str) -> Vec<Remedy> {
    let machine = &site.machines[&number];
    if let Some(command) = words.split('`').find(|part| part.starts_with("dgt rollback --to-height")) {
        return vec![Remedy::FinishRollback(command.trim_start_matches("dgt ").to_owned())];
    }
    let is_behind = site.source().is_some() && !site.keepers().contains(&number);
    let is_restored_alone = site.members.len() == 1 && machine.doubt == Doubt::Restored;
    let known = [
        ("the key back", machine.has_rotated(), Remedy::PutKeyBack),
        ("dgt snapshot install", is_behind, Remedy::Install),
        ("network.join", is_behind, Remedy::SetJoin),
        ("dgt join", is_behind, Remedy::Join),
        ("--restored", !machine.is_running(), Remedy::DeclareRestored),
        ("--trust-vote-store", is_restored_alone, Remedy::Trust),
    ];
    known.into_iter().filter(|(named, holds, _)| *holds && words.contains(named)).map(|it| it.2).collect()
}

/// Leaves the node stopped, and ready for its next start.
fn apply(site: &mut Site, number: Number, remedy: &Remedy) {
    let source = site.source();
    let others = site.members.iter().filter(|other| **other != number);
    let others: Vec<String> = others.map(|other| site.machines[other].client.url().to_owned()).collect();
    let machine = site.machine(number);
    machine.stop();
    machine.last_words = None;
    match remedy {
        Remedy::FinishRollback(command) => finish_rollback(machine, command),
        Remedy::PutKeyBack => machine.put_vote_keys_back(),
        Remedy::Install => site.install(&[number].into()),
        Remedy::SetJoin => machine.sources = Some(others.join(",")),
        Remedy::Join => machine.join(&source.unwrap()),
        Remedy::DeclareRestored => machine.declare_restored(),
        Remedy::Trust => machine.flags = vec!["--trust-vote-store".to_owned()],
    }
}

fn finish_rollback(machine: &mut Machine, command: &str) {
    let ran = machine.dgt_at_home(command);
    if ran.code != Some(0) {
        // A node that does not have the block begins again with an empty folder.
        assert!(["newest block is", "no blocks up to"].iter().any(|it| ran.stderr.contains(it)), "{ran:?}");
        machine.empty();
    }
    // With saved keys, nothing shows that the node has voted since the rollback.
    if machine.has_old_keys {
        machine.declare_restored();
    }
}

fn all_name_a_rollback(site: &Site, complaints: &Complaints) -> bool {
    let names_it = |number| complaints.get(number).is_some_and(|words| words.contains("dgt rollback"));
    !site.must_commit() && site.members.iter().all(names_it)
}

/// Rolls back to the newest block, so that nothing is lost.
fn roll_back(site: &mut Site) {
    site.each(&site.members.clone(), Machine::stop);
    checks::compare_chains(site);
    let committed = site.witness.committed.len();
    let newest = Landmark { height: site.witness.height(), members: site.members.clone() };
    assert!(!site.able_to_roll_back(&newest).is_empty(), "the nodes advise a rollback that none can do");
    site.roll_back(&newest);
    assert_eq!(site.witness.committed.len(), committed, "no node has a batch that was committed");
}
