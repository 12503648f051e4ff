//! The ways in which nodes are damaged. Each leaves the operators with what they have kept and what they know.

use std::os::unix::fs::FileExt as _;
use std::path::PathBuf;

use genesis::NetworkFile;
use ledger_types::NetworkId;
use serde_json::json;
use tests::client::HeadBlock;
use tests::lmdb::{self, BLOCK, CONSENSUS, MERKLE};
use tests::load::batch;
use tests::random::Random;
use tests::testnet::Testnet;

use super::operator::Operator;
use super::witness::Witness;

pub(super) struct Scene {
    pub(super) network: Testnet,
    pub(super) operators: Vec<Operator>,
    pub(super) witness: Witness,
    pub(super) damaged: Vec<usize>,
    /// As `HEIGHT:ID`.
    pub(super) agreed_block: Option<String>,
    pub(super) relaunch_flags: Option<String>,
    pub(super) relaunched_id: Option<NetworkId>,
    victim: usize,
    random: Random,
    batches: u64,
}

impl Scene {
    /// Starts a network that has a few blocks.
    pub(super) fn new(nodes: u16, mut random: Random) -> Self {
        let network = Testnet::start(1, nodes);
        let mut scene = Self {
            victim: random.index(network.len()),
            network,
            operators: Vec::new(),
            witness: Witness::default(),
            damaged: Vec::new(),
            agreed_block: None,
            relaunch_flags: None,
            relaunched_id: None,
            random,
            batches: 0,
        };
        scene.hire_operators();
        scene.network.commit_until_all_vote("first");
        scene.commit();
        scene
    }

    fn hire_operators(&mut self) {
        for index in self.operators.len()..self.network.len() {
            let mut operator = Operator::default();
            operator.address = self.settings(index)["network"]["address"].as_str().unwrap().to_owned();
            operator.call = format!("dgt doctor --home {}", self.network.home(index).path().display());
            operator.ran_in.push(self.network.lineage(index).current());
            self.operators.push(operator);
        }
    }

    pub(super) fn start(&mut self, index: usize, flags: &[&str]) {
        self.network.start_with(index, flags);
        self.operators[index].ran_in.push(self.network.lineage(index).current());
    }

    /// The members' copy of the network file, or a node's own file if that has more rollbacks, and its network id.
    pub(super) fn newest_network_file(&self) -> (PathBuf, NetworkId) {
        let own =
            (0..self.network.len()).map(|index| self.network.home(index).path().join("etc/network.toml"));
        let read = |file: PathBuf| {
            Some((NetworkFile::parse(&std::fs::read_to_string(&file).ok()?).ok()?.lineage(), file))
        };
        let files = own.chain([self.network.path().join("network.toml")]).filter_map(read);
        let (lineage, file) = files.max_by_key(|(lineage, _)| lineage.rollbacks().len()).unwrap();
        (file, lineage.current())
    }

    fn settings(&self, index: usize) -> toml::Table {
        std::fs::read_to_string(self.network.home(index).path().join("etc/dgt.toml"))
            .unwrap()
            .parse()
            .unwrap()
    }

    fn run(&self, index: usize, script: &str) -> String {
        let home = self.network.home(index);
        home.user().with("DGT_HOME", home.path()).ok(script)
    }

    fn commit(&mut self) -> HeadBlock {
        let running = self.network.running();
        for _ in 0..self.random.below(1..4) {
            self.batches += 1;
            let node = running[self.random.index(running.len())];
            self.network.commit(node, &batch(&format!("batch {}", self.batches)));
        }
        self.witness.read_blocks(&self.network, running[0]);
        self.network.wait_same_head()
    }

    fn stop(&mut self, index: usize) {
        self.network.stop(index);
        self.witness.read_votes(&self.network, index);
        self.damaged.push(index);
    }

    fn stop_all(&mut self) {
        self.network.running().into_iter().for_each(|index| self.stop(index));
    }

    fn restart(&mut self, index: usize) {
        self.start(index, &[]);
        self.network.wait_linked();
    }

    /// Saves the bundle and a backup, whether or not the node is running.
    fn save(&mut self, index: usize) {
        let name = self.network.name(index);
        self.run(index, &format!("dgt keys export {name}.keys; dgt backup create $DGT_HOME/backup/set; mv $DGT_HOME/backup/set {name}.set"));
        self.operators[index].bundle = Some(format!("{name}.keys"));
        self.operators[index].backup = Some(format!("{name}.set"));
    }

    /// Saves the running or the stopped node, which then goes on to vote for more blocks.
    fn save_and_go_on(&mut self, index: usize) {
        if self.random.once_in(2) {
            self.save(index);
        } else {
            self.network.stop(index);
            self.save(index);
            self.restart(index);
        }
        self.operators[index].ran_after_backup_in = Some(self.network.lineage(index).current());
        self.commit();
    }

    fn lose_machine(&self, index: usize) {
        self.run(index, "rm -r $DGT_HOME");
    }

    /// The new machine is given the old one's REST and admin ports, because other tests use the default ports.
    fn lose_machine_and_settings(&self, index: usize) {
        let mut settings = self.settings(index);
        settings.retain(|table, _| ["api", "admin"].contains(&table));
        self.run(index, "rm -r $DGT_HOME; mkdir -p $DGT_HOME/etc");
        std::fs::write(self.network.home(index).path().join("etc/dgt.toml"), settings.to_string()).unwrap();
    }

    fn rotate(&mut self, index: usize) {
        self.run(index, "dgt rotate");
        self.network.commit_until_all_vote("rotated");
    }

    /// Overwrites everything after LMDB's two meta pages.
    fn overwrite(&self, name: &str) {
        let path = self.network.home(self.victim).file(name);
        let file = std::fs::OpenOptions::new().write(true).open(path).unwrap();
        let length = file.metadata().unwrap().len().min(1 << 20);
        file.write_all_at(&vec![0xa5; usize::try_from(length).unwrap() - 8192], 8192).unwrap();
    }

    /// Leaves the proof that a node writes when it halts.
    fn halt(&mut self) {
        self.stop(self.victim);
        let id = self.network.lineage(self.victim).current().to_string();
        let proof = json!({"network_id": id, "time": "now", "reason": "a fork", "certificates": []});
        std::fs::write(self.network.home(self.victim).path().join("keys/halted.json"), proof.to_string())
            .unwrap();
    }

    fn others(&self) -> Vec<usize> {
        (0..self.network.len()).filter(|index| *index != self.victim).collect()
    }

    /// Rolls all nodes but the victim back, and starts them again.
    fn roll_others_back(&mut self, block: &HeadBlock) {
        self.stop_all();
        for index in self.others() {
            self.run(index, &format!("dgt {}", block.rollback()));
            self.start(index, &[]);
        }
        self.network.wait_linked();
    }

    fn lose_partners(&mut self) {
        for index in [2, 3] {
            self.stop(index);
            self.operators[index].is_gone = true;
        }
        let member = self.network.admin_key().public_key();
        self.relaunch_flags = Some(format!("--validators c1-1,c1-2 --members {member} --threshold 1"));
    }
}

pub(super) fn machine_dies(scene: &mut Scene) {
    scene.save_and_go_on(scene.victim);
    scene.stop(scene.victim);
    scene.lose_machine(scene.victim);
}

pub(super) fn data_disk_dies(scene: &mut Scene) {
    scene.save_and_go_on(scene.victim);
    scene.stop(scene.victim);
    scene.run(scene.victim, "rm -r $DGT_HOME/data");
}

pub(super) fn there_is_no_backup(scene: &mut Scene) {
    scene.save_and_go_on(scene.victim);
    scene.stop(scene.victim);
    scene.lose_machine_and_settings(scene.victim);
    scene.operators[scene.victim].backup = None;
}

pub(super) fn keys_are_lost(scene: &mut Scene) {
    scene.save_and_go_on(scene.victim);
    scene.stop(scene.victim);
    scene.lose_machine_and_settings(scene.victim);
    scene.operators[scene.victim].bundle = None;
}

pub(super) fn bundle_is_superseded(scene: &mut Scene) {
    scene.save_and_go_on(scene.victim);
    scene.rotate(scene.victim);
    scene.run(scene.victim, "dgt keys export newer.keys");
    scene.operators[scene.victim].newer_bundle = Some("newer.keys".to_owned());
    scene.stop(scene.victim);
    scene.lose_machine(scene.victim);
}

pub(super) fn only_bundle_is_outdated(scene: &mut Scene) {
    bundle_is_superseded(scene);
    scene.operators[scene.victim].newer_bundle = None;
}

pub(super) fn committee_changes(scene: &mut Scene) {
    scene.save_and_go_on(scene.victim);
    scene.others().into_iter().for_each(|index| scene.rotate(index));
    scene.stop(scene.victim);
    scene.lose_machine(scene.victim);
}

pub(super) fn restore_fails(scene: &mut Scene) {
    machine_dies(scene);
    let name = scene.network.name(scene.victim);
    let script = format!(
        "dgt keys import {name}.keys; tar -C {name}.set -cf whole.tar .; head -c 3000 whole.tar > cut.tar
         if dgt backup restore cut.tar; then exit 1; fi"
    );
    scene.run(scene.victim, &script);
}

/// The restore has moved only some of its files into place.
pub(super) fn restore_is_killed(scene: &mut Scene) {
    machine_dies(scene);
    let name = scene.network.name(scene.victim);
    let missing = [BLOCK, CONSENSUS][scene.random.index(2)];
    let script = format!(
        "dgt keys import {name}.keys; dgt backup restore {name}.set; cd $DGT_HOME
         mkdir data/restore.tmp; mv data/{missing} data/restore.tmp; echo set > keys/unfinished-restore"
    );
    scene.run(scene.victim, &script);
}

pub(super) fn blocks_are_damaged(scene: &mut Scene) {
    if scene.random.once_in(2) {
        scene.save_and_go_on(scene.victim);
    }
    scene.stop(scene.victim);
    scene.overwrite(BLOCK);
}

pub(super) fn state_is_damaged(scene: &mut Scene) {
    scene.stop(scene.victim);
    scene.overwrite(MERKLE);
}

pub(super) fn votes_are_damaged(scene: &mut Scene) {
    const FLOOR: &str = "06";
    scene.stop(scene.victim);
    let file = scene.network.home(scene.victim).file(CONSENSUS);
    let flip = |value: &str| format!("{}{}", u8::from(value.starts_with('0')), &value[1..]);
    lmdb::load(&lmdb::with_value(&lmdb::dump(&file), FLOOR, flip), &file);
    if scene.random.once_in(2) {
        scene.start(scene.victim, &[]);
    }
}

pub(super) fn dump_is_merged(scene: &mut Scene) {
    let files = lmdb::FILES.map(|name| scene.network.home(scene.victim).file(name));
    scene.stop(scene.victim);
    let dumps = files.each_ref().map(|file| lmdb::dump(file));
    scene.restart(scene.victim);
    scene.commit();
    scene.stop(scene.victim);
    dumps.iter().zip(&files).for_each(|(dump, file)| lmdb::load(dump, file));
}

/// The original files return after a copy of them has run, so nothing in the folder shows that they are old.
pub(super) fn disk_image_returns(scene: &mut Scene) {
    scene.stop(scene.victim);
    scene.run(scene.victim, "mv $DGT_HOME image; cp -a --sparse=always image $DGT_HOME");
    scene.restart(scene.victim);
    scene.network.commit_until_all_vote("after the image");
    scene.commit();
    scene.stop(scene.victim);
    scene.run(scene.victim, "rm -r $DGT_HOME; mv image $DGT_HOME");
    scene.operators[scene.victim].used_disk_image = true;
}

pub(super) fn one_node_halts(scene: &mut Scene) {
    scene.halt();
}

/// The members of the nodes that still run have nothing but the agreement to tell `dgt doctor`.
pub(super) fn network_forks(scene: &mut Scene) {
    let agreed = scene.commit();
    scene.commit();
    scene.halt();
    let block = format!("{}:{}", agreed.height, agreed.id);
    scene
        .others()
        .into_iter()
        .for_each(|index| scene.operators[index].call += &format!(" --answer block={block}"));
    scene.agreed_block = Some(block);
}

pub(super) fn rollback_is_missed(scene: &mut Scene) {
    let agreed = scene.commit();
    scene.commit();
    scene.roll_others_back(&agreed);
}

pub(super) fn block_of_rollback_is_missing(scene: &mut Scene) {
    scene.stop(scene.victim);
    let agreed = scene.commit();
    scene.roll_others_back(&agreed);
}

/// `dgt rollback` writes the network file first.
pub(super) fn rollback_is_interrupted(scene: &mut Scene) {
    rollback_is_missed(scene);
    let (file, _) = scene.newest_network_file();
    scene.run(scene.victim, &format!("cp {file:?} $DGT_HOME/etc/network.toml"));
}

fn machines_die(scene: &mut Scene, nodes: &[usize]) {
    nodes.iter().for_each(|index| scene.save_and_go_on(*index));
    for index in nodes {
        scene.stop(*index);
        scene.lose_machine(*index);
    }
}

pub(super) fn two_machines_die(scene: &mut Scene) {
    machines_die(scene, &[scene.victim, (scene.victim + 1) % 4]);
}

pub(super) fn all_machines_die(scene: &mut Scene) {
    machines_die(scene, &[0, 1, 2, 3]);
}

/// The backups are made after the nodes have stopped for good.
pub(super) fn all_nodes_move(scene: &mut Scene) {
    scene.stop_all();
    for index in 0..scene.network.len() {
        scene.save(index);
        scene.lose_machine(index);
    }
}

/// The bundle and the backup are from the time when the node was the whole committee.
pub(super) fn founder_dies(scene: &mut Scene) {
    scene.save_and_go_on(0);
    let steps = Vec::from_iter((0..3).map(|_| scene.network.start_newcomer(0)));
    scene.network.commit(0, &scene.network.proposal(steps, true));
    (0..4).for_each(|index| scene.network.client(index).wait_votes_in(1));
    scene.hire_operators();
    scene.network.wait_linked();
    scene.network.commit_until_all_vote("grown");
    scene.stop(0);
    scene.lose_machine(0);
}

pub(super) fn partners_vanish(scene: &mut Scene) {
    scene.lose_partners();
}

/// `dgt relaunch` writes the network file first.
pub(super) fn relaunch_is_interrupted(scene: &mut Scene) {
    let head = scene.commit();
    scene.lose_partners();
    scene.stop_all();
    (0..2).for_each(|index| drop(scene.run(index, &format!("dgt {}", head.rollback()))));
    let relaunch = format!("dgt relaunch {}", scene.relaunch_flags.as_ref().unwrap());
    let id = scene
        .run(0, &format!("{relaunch} --dry-run | sed -n 's/^network  *\\([0-9a-f]\\{{64\\}}\\)$/\\1/p'"));
    scene.run(0, &format!("{relaunch} --to-network {id}"));
    let (file, _) = scene.newest_network_file();
    scene.run(1, &format!("cp {file:?} $DGT_HOME/etc/network.toml"));
}
