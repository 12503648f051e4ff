//! All machines of a network, what the administrator has saved, and the procedures that take several machines.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::Instant;

use serde_json::Value;
use tests::client::Client;
use tests::membership::ADMIN;
use tests::testnet::free_ports;
use tests::wait::until;

use super::checks::Witness;
use super::deals::Deals;
use super::history::Archived;
use super::machine::{Doubt, Machine, PORTS, Room, cp};
use super::outfit::{KEPT_VERSIONS, Outfit};
use super::step::{Feature, Features, Nodes, Number, Way};

pub(super) struct Fleet {
    /// Also those that have left: a rollback may need them again.
    pub(super) machines: BTreeMap<Number, Machine>,
    pub(super) replica: Option<Machine>,
    pub(super) outfit: Outfit,
    pub(super) members: Nodes,
    pub(super) witness: Witness,
    /// The highest block that the chain had before it went back.
    highest_ever: u64,
    pub(super) deals: Deals,
    /// The newest block before each call of the contract.
    pub(super) calls: Vec<u64>,
    /// Likewise for each replacement of the admin key, and for each write of the role.
    pub(super) replacements: Vec<u64>,
    pub(super) counts: Vec<u64>,
    pub(super) archived: Option<Archived>,
    /// Oldest first.
    pub(super) copies: Vec<Saved>,
    pub(super) landmarks: Vec<Landmark>,
    /// The text of the network file, which grows with each rollback.
    pub(super) network_file: String,
    pub(super) last_start: Instant,
}

/// A copy of some nodes' data or keys.
#[derive(Clone)]
pub(super) struct Saved {
    pub(super) name: String,
    pub(super) nodes: Nodes,
    /// `None` for keys.
    pub(super) way: Option<Way>,
    pub(super) network_file: String,
    /// The network's newest block at that time, if the copy has that block and all members.
    pub(super) whole_up_to: Option<u64>,
}

/// A block at which no change of the committee was under way.
#[derive(Clone, PartialEq, Eq)]
pub(super) struct Landmark {
    pub(super) height: u64,
    pub(super) members: Nodes,
}

pub(super) fn quorum(members: &Nodes) -> usize {
    members.len() * 2 / 3 + 1
}

impl Fleet {
    pub(super) fn create(founders: Number, features: &Features) -> Self {
        let outfit = Outfit::new(features);
        let base = free_ports((founders * PORTS).into());
        let create =
            format!("dgt testnet create --out net --clusters 1 --nodes {founders} --port-base {base}");
        outfit.user.ok(&create);
        // The first admin key stays the member's id.
        outfit.user.ok("cp net/keys/admin.priv admin-0.priv; cp net/keys/admin.pub admin-0.pub");
        let machine = |number| {
            let mut machine = Machine::new(&outfit, number, true, base + (number - 1) * PORTS);
            outfit.equip(&mut machine);
            (number, machine)
        };
        let members: Nodes = (1..=founders).collect();
        Self {
            machines: (1..=founders).map(machine).collect(),
            network_file: std::fs::read_to_string(outfit.user.file("net/network.toml")).unwrap(),
            replica: None,
            outfit,
            landmarks: vec![Landmark { height: 0, members: members.clone() }],
            members,
            witness: Witness::default(),
            highest_ever: 0,
            deals: Deals::default(),
            calls: Vec::new(),
            replacements: Vec::new(),
            counts: Vec::new(),
            archived: None,
            copies: Vec::new(),
            last_start: Instant::now(),
        }
    }

    pub(super) fn has(&self, feature: Feature) -> bool {
        self.outfit.features.contains(&feature)
    }

    /// A copy of the current network file.
    pub(super) fn network_path(&self) -> PathBuf {
        self.outfit.user.save("network.toml", &self.network_file);
        self.outfit.user.file("network.toml")
    }

    pub(super) fn machine(&mut self, number: Number) -> &mut Machine {
        self.machines.get_mut(&number).unwrap()
    }

    pub(super) fn each(&mut self, nodes: &Nodes, mut act: impl FnMut(&mut Machine)) {
        nodes.iter().for_each(|number| act(self.machine(*number)));
    }

    pub(super) fn members_that(&self, is_so: impl Fn(&Machine) -> bool) -> Nodes {
        self.members.iter().copied().filter(|number| is_so(&self.machines[number])).collect()
    }

    pub(super) fn running(&self) -> Nodes {
        self.members_that(Machine::is_running)
    }

    /// The running members that have room, and whose votes nobody can doubt.
    pub(super) fn sound(&self) -> Nodes {
        self.working(Doubt::None)
    }

    /// The running members that have room, and at most this doubt.
    fn working(&self, doubt: Doubt) -> Nodes {
        self.members_that(|it| it.is_running() && it.room == Room::Plenty && it.doubt <= doubt)
    }

    /// The members that have the newest block.
    pub(super) fn keepers(&self) -> Nodes {
        self.members_that(|machine| machine.height == Some(self.witness.height()))
    }

    /// A running member that has the newest block, and room.
    pub(super) fn source(&self) -> Option<Client> {
        (&self.keepers() & &self.working(Doubt::Restored))
            .first()
            .map(|number| self.machines[number].client.clone())
    }

    pub(super) fn copy(&self, name: &str, is_of_keys: bool) -> Option<&Saved> {
        self.copies.iter().find(|copy| copy.name == name && copy.way.is_none() == is_of_keys)
    }

    /// Whether the manual promises that the network commits without anybody's help.
    pub(super) fn must_commit(&self) -> bool {
        self.sound().len() >= quorum(&self.members) || self.working(Doubt::Moved) == self.members
    }

    /// Whether a node may take itself for the whole committee, unless a running peer tells it otherwise.
    pub(super) fn needs_a_sign(&self, number: Number) -> bool {
        let was_alone = self.landmarks.iter().any(|landmark| landmark.members == [number].into());
        let is_behind = !self.keepers().contains(&number);
        was_alone && is_behind && self.members.len() > 1 && self.machines[&number].has_old_keys
    }

    /// Starts nodes at the same time.
    pub(super) fn start(&mut self, nodes: &Nodes) {
        // A node with saved keys and nothing else needs the flag, unless the others can do without it.
        let is_needed = self.sound().len() < quorum(&self.members);
        let mut starting = Vec::new();
        self.each(nodes, |machine| {
            if is_needed && machine.has_old_keys && machine.is_empty() {
                machine.declare_restored();
            }
            starting.push(machine.spawn());
        });
        nodes.iter().zip(starting).for_each(|(number, process)| self.machine(*number).await_start(process));
        self.last_start = Instant::now();
    }

    pub(super) fn note_copy(&mut self, name: &str, way: Option<Way>, nodes: &Nodes) {
        let is_whole = *nodes == self.members && self.members_that(|it| it.height.is_some()) == self.members;
        self.copies.push(Saved {
            name: name.to_owned(),
            nodes: nodes.clone(),
            way,
            network_file: self.network_file.clone(),
            whole_up_to: is_whole.then(|| self.witness.height()),
        });
    }

    pub(super) fn restore(&mut self, name: &str, nodes: &Nodes) {
        let (copy, network_file) = (self.copy(name, false).unwrap().clone(), self.network_path());
        self.each(nodes, |machine| {
            machine.restore(name, copy.way.unwrap(), &network_file);
            machine.doubt = Doubt::Restored;
        });
        // A set that is past its horizon names a snapshot instead.
        let without_ledger = nodes & &self.members_that(Machine::is_empty);
        if !without_ledger.is_empty() && self.source().is_some() {
            self.install(&without_ledger);
        }
        if *nodes == self.members {
            self.go_back(copy.whole_up_to.unwrap());
            // Later copies have blocks that no longer count, under the same network id.
            let at = self.copies.iter().rposition(|other| other.name == name).unwrap();
            self.copies.truncate(at + 1);
            self.archived = None;
            self.replica.iter_mut().for_each(Machine::empty);
        }
    }

    /// Rolls the stopped members of that time back. Those that lack the block begin again with an empty folder. For
    /// those whose horizon is above it, one of the others is started.
    pub(super) fn roll_back(&mut self, to: &Landmark) {
        let helper = *self.able_to_roll_back(to).first().unwrap();
        let network = genesis::NetworkFile::parse(&self.network_file).unwrap().lineage().current();
        let (height, block) = (to.height, self.witness.block(to.height));
        let rollback = format!(
            "rollback --to-height {height} --to-block {block} --from-network {network} --undo-safeguards"
        );
        let (mut emptied, mut past_horizon) = (Nodes::new(), Nodes::new());
        for &number in &to.members {
            let machine = self.machine(number);
            if machine.height < Some(height) {
                emptied.insert(number);
                continue;
            }
            let ran = machine.dgt(&rollback);
            if ran.code == Some(0) {
                machine.forget_data();
                machine.doubt = Doubt::None;
                continue;
            }
            assert!(number != helper && ran.stderr.contains("dgt snapshot install"), "{ran:?}");
            past_horizon.insert(number);
            // Only the original `keys/vote-generation` proves that the node has no votes to lose.
            if machine.doubt != Doubt::None {
                machine.doubt = Doubt::Restored;
            }
        }
        self.network_file = std::fs::read_to_string(self.machines[&helper].path("etc/network.toml")).unwrap();
        let network_file = self.network_path();
        self.each(&emptied, |machine| {
            machine.empty();
            machine.doubt = Doubt::Restored;
            cp(&network_file, &machine.path("etc/network.toml"));
        });
        self.each(&to.members, |machine| {
            machine.put_vote_keys_back();
            machine.has_old_keys = false;
            machine.flags.clear();
        });
        self.set_members(to.members.clone());
        self.go_back(height);
        if !past_horizon.is_empty() {
            self.start(&[helper].into());
            let source = self.machines[&helper].client.clone();
            self.each(&past_horizon, |machine| machine.install_with(&source, &network_file));
        }
    }

    /// The members of that time that certainly have the block, and a horizon below it.
    pub(super) fn able_to_roll_back(&self, to: &Landmark) -> Nodes {
        let has_block = |it: &Machine| it.base <= Some(to.height) && it.height >= Some(to.height);
        let has_state = |it: &Machine| {
            let keeps_all = it.base.is_none() || !self.has(Feature::KeepVersions);
            // A node that has been rolled back keeps fewer states for a while.
            keeps_all
                || it.height == Some(to.height)
                || self.highest_ever < to.height + KEPT_VERSIONS
                    && it.height < Some(to.height + KEPT_VERSIONS)
        };
        let is_able =
            |number: &Number| has_block(&self.machines[number]) && has_state(&self.machines[number]);
        to.members.iter().copied().filter(is_able).collect()
    }

    pub(super) fn join(&mut self, nodes: &Nodes) {
        let source = self.source().unwrap();
        self.each(nodes, |machine| machine.join(&source));
        self.note_new_bases();
    }

    /// The manual says to remove `network.join` from a node that is left alone.
    fn set_members(&mut self, members: Nodes) {
        if members.len() == 1 {
            self.each(&members, |machine| machine.sources = Some(String::new()));
        }
        self.members = members;
    }

    fn go_back(&mut self, height: u64) {
        self.highest_ever = self.highest_ever.max(self.witness.height());
        self.witness.go_back(height);
        self.deals.go_back(height);
        for deeds in [&mut self.calls, &mut self.replacements, &mut self.counts] {
            deeds.retain(|after| *after < height);
        }
        if self.has(Feature::Owners) {
            self.use_present_key();
        }
        let archived = self.archived.take().filter(|archived| *archived.start() < height);
        self.archived = archived.map(|archived| *archived.start()..=height.min(*archived.end()));
        self.replica.iter_mut().for_each(Machine::stop);
        self.landmarks.retain(|landmark| landmark.height <= height);
        self.machines
            .values_mut()
            .for_each(|machine| (machine.height, machine.saved_snapshot) = (None, None));
    }

    pub(super) fn add(&mut self, nodes: &Nodes) {
        let source = self.source().unwrap();
        let mut change = "change".to_owned();
        for &number in nodes {
            let mut machine = Machine::new(&self.outfit, number, false, free_ports(PORTS.into()));
            machine.join(&source);
            self.outfit.equip(&mut machine);
            change += &format!(" {}", machine.path("change.json").display());
            self.machines.insert(number, machine);
        }
        self.start(nodes);
        let next = &self.members | nodes;
        if self.members.len() < quorum(&next) {
            change += " --force";
        }
        self.change(&change, next);
        if self.has(Feature::Private) {
            self.list_holders();
        }
        self.note_new_bases();
    }

    pub(super) fn remove(&mut self, number: Number) {
        let change = format!("remove {}", self.machines[&number].name);
        self.change(&change, &self.members - &[number].into());
        let machine = self.machine(number);
        if machine.is_running() {
            let what = format!("{} may be switched off", machine.name);
            until(&what, || machine.status(), |status| status["leaving"]["stage"] == "done");
        }
        machine.stop();
    }

    /// Proposes a change of the committee, and waits until it has taken effect.
    fn change(&mut self, change: &str, next: Nodes) {
        self.outfit
            .user
            .clone()
            .asking(&self.source().unwrap())
            .ok(&format!("dgt topology {change} {ADMIN}"));
        self.set_members(next);
        for number in self.running() {
            let votes =
                |status: &Value| status["validators"] == self.members.len() && status["duty"] == "votes";
            until(&format!("node {number} is in the next epoch"), || self.machines[&number].status(), votes);
        }
    }
}
