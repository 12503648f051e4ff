//! Performs steps while a client writes, and runs the checks after each.

use std::sync::mpsc::{RecvTimeoutError, channel};
use std::time::{Duration, Instant};

use tests::client::Client;
use tests::workspace;

use super::machine::{Doubt, Machine};
use super::site::{Landmark, Site};
use super::step::{Action, Nodes, Number, Scenario, Step};
use super::{advice, checks, rules};
use crate::pruning::common::{KEPT_BLOCKS, add_blocks, close_pair};

/// The client's pause between two writes.
const PAUSE: Duration = Duration::from_millis(100);

pub(super) struct Player {
    site: Site,
    played: Scenario,
}

impl Player {
    /// Creates and starts a network.
    pub(super) fn found(founders: Number) -> Self {
        println!("\nnetwork of {founders}");
        let mut player =
            Self { site: Site::create(founders), played: Scenario { founders, steps: Vec::new() } };
        player.site.start(&player.site.members.clone());
        checks::after_step(&mut player.site);
        player
    }

    pub(super) fn site(&self) -> &Site {
        &self.site
    }

    pub(super) fn played(&self) -> usize {
        self.played.steps.len()
    }

    /// Plays a step, or returns the rule that forbids it.
    pub(super) fn play(&mut self, step: &Step) -> Result<(), &'static str> {
        rules::check(&self.site, step)?;
        self.played.push(step);
        let (site, began) = (&mut self.site, Instant::now());
        let targets = match step.action {
            // It may roll back, which would undo what the client was told. Its checks write all the time.
            Action::Mend => Nodes::new(),
            Action::Start => &site.running() | &step.nodes,
            _ => site.running(),
        };
        let clients: Vec<Client> =
            targets.iter().map(|number| site.machines[number].client.clone()).collect();
        let committed = write_during(&clients, || perform(site, step));
        site.witness.committed.extend(committed);
        let silent: Nodes = checks::after_step(site).into_keys().collect();
        let (seconds, height) = (began.elapsed().as_secs_f32(), site.witness.height());
        println!("{:44} # {seconds:.1} s, height {height}, not ready: {silent:?}", step.to_string());
        Ok(())
    }

    /// However a scenario ends, the nodes' advice must lead back to a network in which all members vote.
    pub(super) fn finish(mut self) {
        self.play(&Action::Mend.on(&Nodes::new())).unwrap();
    }
}

impl Drop for Player {
    fn drop(&mut self) {
        if std::thread::panicking() {
            let logs = workspace::cache_dir().join(format!("administrator-{}", std::process::id()));
            std::fs::create_dir_all(&logs).unwrap();
            for machine in self.site.machines.values_mut() {
                machine.kill();
                let _ = std::fs::copy(machine.log_file(), logs.join(&machine.name));
            }
            eprintln!("The nodes' logs are in {}. The steps so far:\n\n{}", logs.display(), self.played);
        }
    }
}

fn perform(site: &mut Site, Step { action, nodes }: &Step) {
    match action {
        Action::Start => site.start(nodes),
        Action::Stop => site.each(nodes, Machine::stop),
        Action::Kill => site.each(nodes, Machine::kill),
        Action::BackUp(name, way) => {
            site.each(nodes, |machine| machine.back_up(name, *way));
            site.note_copy(name, Some(*way), nodes);
        }
        Action::Restore(name) => site.restore(name, nodes),
        Action::SaveKeys(name, keys) => {
            site.each(nodes, |machine| machine.save_keys(name, *keys));
            site.note_copy(name, None, nodes);
        }
        Action::RestoreKeys(name) => site.each(nodes, |machine| {
            machine.restore_keys(name);
            machine.doubt = Doubt::Restored;
        }),
        Action::Empty => site.each(nodes, |machine| {
            machine.empty();
            machine.doubt = Doubt::Restored;
        }),
        Action::Reload(way) => site.each(nodes, |machine| machine.reload(*way)),
        Action::Move(way) => site.each(nodes, |machine| {
            machine.move_house(*way);
            machine.doubt = machine.doubt.max(Doubt::Moved);
        }),
        Action::Join => {
            let source = site.source().unwrap();
            site.each(nodes, |machine| machine.join(&source));
        }
        Action::Fill => {
            let source = site.source().unwrap();
            close_pair(&source);
            // A node may write the next few blocks into the full pair, too.
            add_blocks(&source, KEPT_BLOCKS + 4);
        }
        Action::Prune => {
            site.each(nodes, Machine::prune);
            site.note_new_bases();
        }
        Action::Install => site.install(nodes),
        Action::Add => site.add(nodes),
        Action::Remove => site.remove(*nodes.first().unwrap()),
        Action::Rotate => site.each(nodes, |machine| machine.rotate()),
        Action::RollBack(count) => {
            let to: Landmark = site.landmarks.iter().rev().nth(*count).unwrap().clone();
            site.roll_back(&to);
        }
        Action::Mend => advice::mend(site),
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
