//! Performs steps while a client writes, and runs the checks after each.

use std::sync::mpsc::{RecvTimeoutError, channel};
use std::time::{Duration, Instant};

use tests::client::Client;
use tests::pruning::{KEPT_BLOCKS, add_blocks, close_pair};
use tests::workspace;

use super::fleet::{Fleet, Landmark};
use super::machine::{Doubt, Machine};
use super::step::{Action, Feature, Nodes, Scenario, Step};
use super::{advice, checks, outfit, rules};

/// The client's pause between two writes.
const PAUSE: Duration = Duration::from_millis(100);

pub(super) struct Player {
    fleet: Fleet,
    played: Scenario,
}

impl Player {
    /// Creates and starts the network of a scenario that has no steps yet.
    pub(super) fn found(played: Scenario) -> Self {
        print!("\n{played}");
        let mut player = Self { fleet: Fleet::create(played.founders, &played.features), played };
        player.fleet.start(&player.fleet.members.clone());
        checks::after_step(&mut player.fleet);
        outfit::prepare_chain(&mut player.fleet);
        player
    }

    pub(super) fn fleet(&self) -> &Fleet {
        &self.fleet
    }

    pub(super) fn played(&self) -> usize {
        self.played.steps.len()
    }

    /// Plays a step, or returns the rule that forbids it.
    pub(super) fn play(&mut self, step: &Step) -> Result<(), &'static str> {
        rules::check(&self.fleet, step)?;
        self.played.push(step);
        let (fleet, began) = (&mut self.fleet, Instant::now());
        let targets = match step.action {
            // It may roll back, which would undo what the client was told. Its checks write all the time.
            Action::Mend => Nodes::new(),
            Action::Start => &fleet.running() | &step.nodes,
            _ => fleet.running(),
        };
        let clients: Vec<Client> =
            targets.iter().map(|number| fleet.machines[number].client.clone()).collect();
        let committed = write_during(&clients, || perform(fleet, step));
        fleet.witness.committed.extend(committed);
        // A node measures its disk only every few seconds.
        if step.action != Action::FillDisk {
            checks::spared_nodes_are_not_needed(fleet, self.played.steps.len());
        }
        let silent: Nodes = checks::after_step(fleet).into_keys().collect();
        let (seconds, height) = (began.elapsed().as_secs_f32(), fleet.witness.height());
        println!("{:44} # {seconds:.1} s, height {height}, not ready: {silent:?}", step.to_string());
        Ok(())
    }

    /// However a scenario ends, the nodes' advice must lead back to a network in which all members vote.
    pub(super) fn finish(mut self) {
        self.play(&Action::Mend.on(&Nodes::new())).unwrap();
        if self.fleet.has(Feature::Replica) {
            self.play(&Action::Follow.on(&Nodes::new())).unwrap();
        }
    }
}

impl Drop for Player {
    fn drop(&mut self) {
        if std::thread::panicking() {
            let logs = workspace::cache_dir().join(format!("administrator-{}", std::process::id()));
            std::fs::create_dir_all(&logs).unwrap();
            for machine in self.fleet.machines.values_mut().chain(&mut self.fleet.replica) {
                machine.kill();
                let _ = std::fs::copy(machine.log_file(), logs.join(&machine.name));
            }
            eprintln!("The nodes' logs are in {}. The steps so far:\n\n{}", logs.display(), self.played);
        }
    }
}

fn perform(fleet: &mut Fleet, Step { action, nodes }: &Step) {
    match action {
        Action::Start => fleet.start(nodes),
        Action::Stop => fleet.each(nodes, Machine::stop),
        Action::Kill => fleet.each(nodes, Machine::kill),
        Action::BackUp(name, way) => {
            fleet.each(nodes, |machine| machine.back_up(name, *way));
            fleet.note_copy(name, Some(*way), nodes);
        }
        Action::Restore(name) => fleet.restore(name, nodes),
        Action::SaveKeys(name, keys) => {
            fleet.each(nodes, |machine| machine.save_keys(name, *keys));
            fleet.note_copy(name, None, nodes);
        }
        Action::RestoreKeys(name) => fleet.each(nodes, |machine| {
            machine.restore_keys(name);
            machine.doubt = Doubt::Restored;
        }),
        Action::Empty | Action::Wipe => fleet.each(nodes, |machine| {
            match action {
                Action::Wipe => machine.wipe(),
                _ => machine.empty(),
            }
            machine.doubt = Doubt::Restored;
        }),
        Action::Reload(way) => fleet.each(nodes, |machine| machine.reload(*way)),
        Action::Move(way) => fleet.each(nodes, |machine| {
            machine.move_house(*way);
            machine.doubt = machine.doubt.max(Doubt::Moved);
        }),
        Action::Join => fleet.join(nodes),
        Action::Fill => {
            let source = fleet.source().unwrap();
            close_pair(&source);
            // A node may write the next few blocks into the full pair, too.
            add_blocks(&source, KEPT_BLOCKS + 4);
        }
        Action::Archive => fleet.archive(),
        Action::Prune => fleet.prune(nodes),
        Action::PutBack => fleet.each(nodes, Machine::put_pruned_pairs_back),
        Action::Install => fleet.install(nodes),
        Action::SaveSnapshot => fleet.save_snapshot(nodes),
        Action::InstallSaved => fleet.install_saved(nodes),
        Action::Put(key) => fleet.put(key, *nodes.first().unwrap()),
        Action::Delete(key) => fleet.delete(key, *nodes.first().unwrap()),
        Action::Purge => fleet.purge(nodes),
        Action::Call => fleet.call(*nodes.first().unwrap()),
        Action::ReplaceKey => fleet.replace_key(*nodes.first().unwrap()),
        Action::Count => fleet.count(*nodes.first().unwrap()),
        Action::RestartAgent => outfit::restart_agent(fleet),
        Action::Follow => fleet.follow(),
        Action::FillDisk => fleet.each(nodes, Machine::fill_disk),
        Action::Add => fleet.add(nodes),
        Action::Remove => fleet.remove(*nodes.first().unwrap()),
        Action::Rotate => fleet.each(nodes, |machine| machine.rotate("")),
        Action::RollBack(count) => {
            let to: Landmark = fleet.landmarks.iter().rev().nth(*count).unwrap().clone();
            fleet.roll_back(&to);
        }
        Action::Mend => advice::mend(fleet),
    }
}

/// Writes to the nodes in turn while `act` runs. Returns the batches that were reported as committed.
fn write_during(clients: &[Client], act: impl FnOnce()) -> Vec<String> {
    let (acting, acted) = channel::<()>();
    std::thread::scope(|scope| {
        let writer = scope.spawn(move || {
            let mut committed = Vec::new();
            for client in clients.iter().cycle() {
                committed.extend(checks::write(client));
                if acted.recv_timeout(PAUSE) == Err(RecvTimeoutError::Disconnected) {
                    break;
                }
            }
            committed
        });
        // A panic drops it, too.
        let acting = acting;
        act();
        drop(acting);
        writer.join().unwrap()
    })
}
