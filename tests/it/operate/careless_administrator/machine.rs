//! One node's folder and process, and what the manual says to do with them.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::process::Command;

use ledger::private::PRIVATE_FILE;
use ledger::store::FileName;
use rustix::process::Signal;
use serde_json::Value;
use tests::binary::{Ran, run};
use tests::client::Client;
use tests::faults::mount::Mount;
use tests::node::{Home, Node, Process, Start};
use tests::user::User;
use tests::wait::wait;

use super::advice::{asks_for_room, assert_known};
use super::deals::Held;
use super::outfit::Outfit;
use super::step::{Keys, Number};

/// A node listens for its peers, for clients and for the operator, in this order.
pub(super) const PORTS: u16 = 3;

/// What was done to a node since it was last seen to vote.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Doubt {
    None,
    /// It has lost no vote, but may need all other members to confirm that.
    Moved,
    /// It may have lost votes or keys.
    Restored,
}

/// The state of a node's disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Room {
    Plenty,
    Full,
    /// It was full, and the node may need a restart.
    Freed,
}

pub(super) struct Machine {
    // The node exits before its disk is unmounted and its folder is removed.
    node: Option<Node>,
    pub(super) disk: Option<Mount>,
    pub(super) room: Room,
    pub(super) home: Home,
    /// Has the folder in `DGT_HOME`.
    pub(super) user: User,
    /// The command under which the node runs.
    wrapper: Vec<OsString>,
    pub(super) name: String,
    pub(super) port: u16,
    pub(super) client: Client,
    /// Why the node refused to start or ended by itself, until something is done about it.
    pub(super) last_words: Option<String>,
    /// The value of `network.join`, if it overrides the settings file.
    pub(super) sources: Option<String>,
    /// Arguments for the next start only.
    pub(super) flags: Vec<String>,
    /// The newest block that it was seen to have in this network.
    pub(super) height: Option<u64>,
    /// The newest block that it was seen to lack, because it has pruned or installed a snapshot.
    pub(super) base: Option<u64>,
    pub(super) doubt: Doubt,
    /// Whether `keys` was restored since the node was last seen to vote.
    pub(super) has_old_keys: bool,
    /// The newest backup set that the present data continues.
    pub(super) last_set: Option<String>,
    /// The `--block` of the saved snapshot, if it is of the present chain.
    pub(super) saved_snapshot: Option<String>,
    pub(super) held: Held,
    /// What each copy of the private store has, by the copy's name.
    pub(super) held_in: BTreeMap<String, Held>,
}

impl Machine {
    /// Founders are named by their places. Other names must not look like a place.
    pub(super) fn new(outfit: &Outfit, number: Number, is_founder: bool, port: u16) -> Self {
        let home = outfit.root.beside(&format!("net/dgt_clust/c1/dgt{number}"));
        Self {
            node: None,
            disk: outfit.disk_for(&home),
            room: Room::Plenty,
            user: outfit.user.clone().with("DGT_HOME", home.path()),
            wrapper: outfit.wrapper.clone(),
            home,
            name: if is_founder { format!("c1-{number}") } else { format!("bank{number}") },
            port,
            client: Client::new(&format!("http://127.0.0.1:{}", port + 1)),
            last_words: None,
            sources: None,
            flags: Vec::new(),
            height: None,
            base: None,
            doubt: Doubt::None,
            has_old_keys: false,
            last_set: None,
            saved_snapshot: None,
            held: Held::default(),
            held_in: BTreeMap::new(),
        }
    }

    pub(super) fn path(&self, file: &str) -> PathBuf {
        self.home.path().join(file)
    }

    pub(super) fn is_running(&self) -> bool {
        self.node.is_some()
    }

    pub(super) fn is_empty(&self) -> bool {
        FileName::any_in(&self.home.data()).is_none()
    }

    /// The node's status, or null if it does not answer.
    pub(super) fn status(&self) -> Value {
        self.client.try_get("/status").map_or(Value::Null, |answer| answer.json()["data"]["node"].take())
    }

    pub(super) fn obstacle(&self) -> Option<String> {
        self.status()["obstacle"]["detail"].as_str().map(str::to_owned)
    }

    pub(super) fn spawn(&mut self) -> Process {
        let admin = format!("admin.address=127.0.0.1:{}", self.port + 2);
        self.flags.extend(self.sources.iter().map(|sources| format!("--set=network.join={sources}")));
        self.log(&format!("dgt start {}\n", self.flags.join(" ")));
        let start = Start::as_settled(&self.home, &self.wrapper).arg("--set").arg(admin);
        self.flags.drain(..).fold(start, Start::arg).spawn()
    }

    pub(super) fn await_start(&mut self, process: Process) {
        self.last_words = None;
        match process.serving() {
            Ok(node) => {
                self.node = Some(node);
                self.note_work();
            }
            Err(ended) => self.note_end(ended),
        }
    }

    /// Stops the node if it is running, or learns why it has ended.
    pub(super) fn stop(&mut self) {
        if let Some(node) = self.node.take() {
            self.note_end(node.terminate());
        }
    }

    pub(super) fn kill(&mut self) {
        if let Some(node) = self.node.take() {
            self.log(&node.kill());
        }
    }

    pub(super) fn signal(&self, signal: Signal) {
        self.node.as_ref().unwrap().signal(signal);
    }

    fn note_end(&mut self, ended: Ran) {
        self.log(&ended.stderr);
        if ended.code != Some(0) {
            let words = ended.failed(1);
            assert!(
                self.doubt != Doubt::None || self.room != Room::Plenty,
                "{} gave up, although its files are intact: {words}",
                self.name
            );
            assert!(!words.contains("panicked") && !self.path("keys/halted.json").exists(), "{words}");
            assert_known(&words);
            self.last_words = Some(words);
        }
    }

    pub(super) fn log_file(&self) -> PathBuf {
        self.home.scratch(&format!("{}.log", self.name))
    }

    fn log(&self, lines: &str) {
        let mut file = std::fs::File::options().create(true).append(true).open(self.log_file()).unwrap();
        file.write_all(lines.as_bytes()).unwrap();
    }

    /// Runs a script. If that asks for room on the full disk, it gets some and runs again.
    pub(super) fn run(&mut self, script: &str) -> Ran {
        let ran = self.user.run(script);
        if ran.code == Some(0) || self.room != Room::Full || !asks_for_room(&ran.stderr) {
            return ran;
        }
        self.make_room();
        self.user.run(script)
    }

    /// [Runs](Self::run) `dgt WORDS` on the node's folder.
    pub(super) fn dgt(&mut self, words: &str) -> Ran {
        self.run(&format!("dgt {words} --home \"$DGT_HOME\""))
    }

    /// A user whose commands go to this node.
    pub(super) fn asker(&self) -> User {
        self.user.clone().asking(&self.client)
    }

    pub(super) fn admin_url(&self) -> String {
        format!("http://127.0.0.1:{}", self.port + 2)
    }

    pub(super) fn fill_disk(&mut self) {
        self.disk.as_ref().unwrap().shrink();
        self.room = Room::Full;
    }

    pub(super) fn make_room(&mut self) {
        if self.room == Room::Full {
            self.disk.as_ref().unwrap().grow();
            self.room = Room::Freed;
        }
    }

    /// The node has started or committed a write, so it is no longer held up by an earlier lack of room.
    pub(super) fn note_work(&mut self) {
        if self.room == Room::Freed {
            self.room = Room::Plenty;
        }
    }

    /// Deletes the data, but keeps the private store, as the manual says.
    pub(super) fn empty(&mut self) {
        self.make_room();
        self.user.ok(&format!("find \"$DGT_HOME/data\" -mindepth 1 ! -name {PRIVATE_FILE} -delete"));
        self.forget_data();
    }

    pub(super) fn wipe(&mut self) {
        self.empty();
        remove(&self.home.file(PRIVATE_FILE));
        self.held = Held::default();
    }

    /// Forgets what was known about the data, which has been replaced.
    pub(super) fn forget_data(&mut self) {
        (self.height, self.base, self.last_set, self.last_words) = (None, None, None, None);
    }

    /// Where a copy is kept: outside the node's folder, so that it outlasts the machine.
    pub(super) fn shelf(&self, kind: &str) -> PathBuf {
        let folder = self.home.scratch("shelf").join(&self.name).join(kind);
        std::fs::create_dir_all(&folder).unwrap();
        folder
    }

    pub(super) fn save_keys(&self, name: &str, keys: Keys) {
        let copy = self.shelf("keys").join(name);
        // A running node may be replacing a file, and `cp` fails if the temporary one vanishes.
        wait("the keys are copied", || {
            remove(&copy);
            let ran = copy_files(&self.path("keys"), &copy);
            if ran.code == Some(0) { Ok(()) } else { Err(ran.stderr) }
        });
        if keys == Keys::Careful {
            remove(&copy.join("vote-generation"));
        }
    }

    pub(super) fn restore_keys(&mut self, name: &str) {
        self.make_room();
        remove(&self.path("keys"));
        cp(&self.shelf("keys").join(name), &self.path("keys"));
        (self.has_old_keys, self.last_words) = (true, None);
    }

    /// Rotates the vote key, and saves the keys as the command advises.
    pub(super) fn rotate(&mut self, options: &str) {
        self.dgt(&format!("rotate {options}")).ok();
        self.save_keys("rotated", Keys::Careful);
    }

    pub(super) fn has_rotated(&self) -> bool {
        self.shelf("keys").join("rotated").exists()
    }

    /// Puts back the vote keys that were saved after the rotation, if there was one, and any files that `keys` lacks.
    pub(super) fn put_vote_keys_back(&mut self) {
        self.make_room();
        for file in std::fs::read_dir(self.shelf("keys").join("rotated")).into_iter().flatten() {
            let file = file.unwrap();
            let place = self.path("keys").join(file.file_name());
            if file.file_name().as_encoded_bytes().starts_with(b"vote") || !place.exists() {
                cp(&file.path(), &place);
            }
        }
    }

    /// Runs `dgt join`, and does what it prints, except for the start.
    pub(super) fn join(&mut self, source: &Client) {
        self.sources = None;
        let status = source.status();
        let (url, id) = (source.url(), status["network_id"].as_str().unwrap());
        let ports = format!("--address 127.0.0.1:{} --api 127.0.0.1:{}", self.port, self.port + 1);
        let printed = self
            .dgt(&format!("join {url} --network-id {id} --name {} {ports} --allow-retired-key", self.name))
            .ok();
        if let Some(install) = printed.lines().find(|line| line.trim().starts_with("dgt snapshot install")) {
            self.run(&install.replace("BLOCK", &source.head().id)).ok();
            self.forget_data();
        }
        if printed.lines().any(|line| line.trim().starts_with("dgt start") && line.contains("--restored")) {
            self.declare_restored();
        }
    }

    pub(super) fn declare_restored(&mut self) {
        self.flags.retain(|flag| flag != "--restored");
        self.flags.push("--restored".to_owned());
    }
}

pub(super) fn cp(from: &Path, to: &Path) {
    copy_files(from, to).ok();
}

fn copy_files(from: &Path, to: &Path) -> Ran {
    run(Command::new("cp").args(["-a", "--sparse=always"]).args([from, to]))
}

pub(super) fn remove(path: &Path) {
    run(Command::new("rm").arg("-rf").arg(path)).ok();
}
