//! What must hold after each step:
//!
//! 1. No two nodes have different blocks at one height, whether they are running or not.
//! 2. Nothing that was reported as committed is gone, unless all members went back together.
//! 3. A node that says that it is ready votes, and commits a write. Any other node says why not, and only if the
//!    manual allows for that. Whether its advice helps is checked by [`super::advice`].
//! 4. A ready node can read every private value that it, or another ready node, has had. No file in `data` has a value
//!    that the node has purged.
//! 5. A running node accepts its client's token. With a login, it serves nobody without one.
//! 6. If `dgt healthcheck --spare` succeeds on a node, the others commit without it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use rustix::process::Signal;
use serde_json::Value;
use tests::client::{Client, Outcome};
use tests::load::batch;
use tests::wait::wait;

use super::fleet::{Fleet, Landmark, quorum};
use super::machine::{Doubt, Machine, Room};
use super::step::{Feature, Number};

/// How long after a start a node's complaint may be a passing one. If the check accepts a complaint too early, it only
/// checks less.
const SETTLING: Duration = Duration::from_secs(4);

/// What the members that are not ready say.
pub(super) type Complaints = BTreeMap<Number, String>;

/// All that any node has shown or promised.
#[derive(Default)]
pub(super) struct Witness {
    chain: Vec<Block>,
    /// The ids of the batches that were reported as committed.
    pub(super) committed: Vec<String>,
}

struct Block {
    id: String,
    batches: Vec<String>,
    /// The node that showed it first.
    shown_by: String,
}

impl Witness {
    pub(super) fn height(&self) -> u64 {
        self.chain.len() as u64 - 1
    }

    pub(super) fn block(&self, height: u64) -> &str {
        &self.chain[height as usize].id
    }

    /// Gives up the blocks above a height, and their batches.
    pub(super) fn go_back(&mut self, height: u64) {
        self.chain.truncate(height as usize + 1);
        let kept: BTreeSet<&String> = self.chain.iter().flat_map(|block| &block.batches).collect();
        self.committed.retain(|id| kept.contains(id));
    }

    /// Compares a node's blocks with those that were shown before. A block's id covers all earlier blocks.
    pub(super) fn compare(&mut self, machine: &mut Machine) {
        let export = |machine: &Machine, flags: &str| match machine.is_running() {
            true => machine.user.run(&format!("dgt export blocks {flags} --url {}", machine.client.url())),
            false => machine.home.on_folder(&format!("export blocks {flags}")),
        };
        let from = machine.height.take().unwrap_or(0);
        let mut ran = export(machine, &format!("--from {from} --strict=false"));
        if let Some((_, rest)) = ran.stderr.split_once("no longer has the blocks up to ") {
            machine.base = Some(rest.split(';').next().unwrap().parse().unwrap());
            machine.height = machine.base;
            ran = export(machine, "--strict=false");
        }
        // A stopped node prints nothing if its folder is empty, or if its files need a rollback or a start first.
        let blocks = if machine.is_running() { ran.ok() } else { ran.stdout };
        for line in blocks.lines() {
            let block: Value = serde_json::from_str(line).unwrap();
            let height: usize = block["header"]["block_num"].as_str().unwrap().parse().unwrap();
            let id = block["header_signature"].as_str().unwrap();
            if height == self.chain.len() {
                let batches = serde_json::from_value(block["header"]["batch_ids"].clone()).unwrap();
                self.chain.push(Block { id: id.to_owned(), batches, shown_by: machine.name.clone() });
            }
            let Block { id: known, shown_by, .. } = &self.chain[height];
            assert!(
                id == known,
                "fork: {} and {shown_by} have different blocks at height {height}",
                machine.name
            );
            machine.height = Some(height as u64);
        }
    }

    /// Writes through a node. Once that is committed, the node must have all that was committed before.
    fn write_through(&mut self, machine: &Machine) -> Result<(), String> {
        let id = write(&machine.client).ok_or("it is ready, but commits no write")?;
        self.committed.push(id);
        let outcomes = machine.client.try_outcomes(&self.committed, 0).unwrap();
        let gone = outcomes.iter().filter(|outcome| **outcome != Outcome::Committed).count();
        assert!(gone == 0, "{} commits writes, but lacks {gone} that were committed before", machine.name);
        Ok(())
    }
}

/// Posts a new batch, and returns its id if the node reports it as committed in time.
pub(super) fn write(client: &Client) -> Option<String> {
    static WRITES: AtomicU64 = AtomicU64::new(0);
    let name = WRITES.fetch_add(1, Ordering::Relaxed).to_string();
    let batch = batch(&name);
    let id = batch.header_signature.clone();
    client.try_submit(&[batch]).ok().filter(|answer| answer.status == 202)?;
    let answer = client.try_get(&format!("/batch_statuses?id={id}&wait=2")).ok()?;
    (answer.json()["data"][0]["status"] == "COMMITTED").then_some(id)
}

/// Runs before the network has settled, when a wrong yes is most likely. A node that may go is only suspended, so that
/// the scenario stays what it is. While nothing is amiss, the nodes take turns, because each answer takes a second.
pub(super) fn spared_nodes_are_not_needed(fleet: &mut Fleet, turn: usize) {
    let running = fleet.running();
    let is_all_well = fleet.sound() == fleet.members;
    for (at, number) in running.iter().enumerate() {
        let machine = &fleet.machines[number];
        if is_all_well && at != turn % running.len()
            || machine.user.run("dgt healthcheck --spare").code != Some(0)
        {
            continue;
        }
        machine.signal(Signal::STOP);
        let mut others = running.iter().filter(|other| *other != number).cycle();
        let id = wait(&format!("the network commits without {}, which it can spare", machine.name), || {
            write(&fleet.machines[others.next().unwrap()].client).ok_or_else(String::new)
        });
        machine.signal(Signal::CONT);
        fleet.witness.committed.push(id);
    }
}

pub(super) fn after_step(fleet: &mut Fleet) -> Complaints {
    let complaints = wait("each node commits a write, or has a reason not to", || look(fleet));
    compare_chains(fleet);
    for machine in fleet.members.iter().map(|number| &fleet.machines[number]) {
        fleet.deals.check_purged(machine);
        check_tokens(machine, fleet.has(Feature::Login));
    }
    if fleet.must_commit() {
        fleet.landmarks.push(Landmark { height: fleet.witness.height(), members: fleet.members.clone() });
        fleet.landmarks.dedup();
    }
    complaints
}

pub(super) fn compare_chains(fleet: &mut Fleet) {
    for number in &fleet.members {
        fleet.witness.compare(fleet.machines.get_mut(number).unwrap());
    }
}

fn check_tokens(machine: &Machine, has_login: bool) {
    let stranger = Client::insecure(machine.client.url(), None);
    for (client, status) in [(&machine.client, 200), (&stranger, if has_login { 401 } else { 200 })] {
        if let Some(Ok(answer)) = machine.is_running().then(|| client.try_get("/status")) {
            assert_eq!(answer.status, status, "the login of {}: {}", machine.name, answer.text);
        }
    }
}

/// Asks each running member once. Fails with what is still missing.
fn look(fleet: &mut Fleet) -> Result<Complaints, String> {
    let (mut complaints, mut missing) = (Complaints::new(), Vec::new());
    let may_settle = fleet.last_start.elapsed() < SETTLING && fleet.running().len() >= quorum(&fleet.members);
    for number in fleet.members.clone() {
        let machine = fleet.machines.get_mut(&number).unwrap();
        if let Some(complaint) = complaint(machine) {
            complaints.insert(number, complaint);
        } else if machine.is_running() {
            match fleet.witness.write_through(machine).and_then(|()| votes(machine)) {
                Ok(()) => {
                    (machine.doubt, machine.has_old_keys) = (Doubt::None, false);
                    machine.note_work();
                }
                Err(fault) => missing.push(format!("{}: {fault}", machine.name)),
            }
        }
    }
    let has_sound_quorum = fleet.sound().len() >= quorum(&fleet.members);
    for (number, complaint) in &complaints {
        let machine = &fleet.machines[number];
        let has_trouble = machine.doubt == Doubt::Restored || machine.room != Room::Plenty;
        let is_excused = !fleet.must_commit() || has_sound_quorum && has_trouble;
        if !is_excused || may_settle && machine.is_running() {
            missing.push(format!("{}: {complaint}", machine.name));
        }
    }
    if missing.is_empty() && !fleet.deals.is_empty() {
        let ready = fleet.sound().into_iter().filter(|number| !complaints.contains_key(number));
        fleet.read_deals(&ready.collect())?;
    }
    if missing.is_empty() { Ok(complaints) } else { Err(missing.join("\n")) }
}

/// Why a node is not ready, or why it has ended by itself.
fn complaint(machine: &mut Machine) -> Option<String> {
    if machine.is_running() {
        match machine.client.try_get("/readyz") {
            Ok(answer) if answer.status == 200 => return None,
            Ok(answer) => {
                let reason = answer.json()["error"]["message"].as_str().map(str::to_owned);
                // With a login, strangers are not told the reason.
                let hidden =
                    reason.as_ref().filter(|reason| reason.contains("run `dgt status` for the reason"));
                let reason = hidden.and_then(|_| machine.obstacle()).or(reason);
                return Some(
                    reason.unwrap_or_else(|| panic!("{} gives no reason: {answer:?}", machine.name)),
                );
            }
            Err(error) => {
                machine.stop();
                assert!(machine.last_words.is_some(), "{}: /readyz: {error}", machine.name);
            }
        }
    }
    machine.last_words.clone()
}

fn votes(machine: &Machine) -> Result<(), String> {
    let status = machine.status();
    assert!(status["offenders"][0].is_null(), "a validator has signed twice: {status}");
    if status["duty"] == "votes" { Ok(()) } else { Err(format!("it is ready, but does not vote: {status}")) }
}
