//! Saves a node's data, and puts it back, in each [`Way`].

use std::path::{Path, PathBuf};

use ledger::private::PRIVATE_FILE;
use ledger::store::FileName;
use tests::binary::Ran;
use tests::lmdb;

use super::machine::{Machine, cp, remove};
use super::step::Way;

impl Machine {
    pub(super) fn back_up(&mut self, name: &str, way: Way) {
        self.held_in.insert(name.to_owned(), self.held.clone());
        let copy = self.shelf(&format!("files/{name}"));
        match way {
            Way::Set | Way::Compressed | Way::Incremental => self.create_set(name, way),
            Way::Recipe => self.keep(&copy),
            Way::Loop => self.dump_by_loop(&copy),
            Way::MdbDump | Way::DgtDump | Way::Cp => {
                for store in stores_in(&self.home.data()) {
                    let (from, to) = (self.home.file(&store), copy.join(&store));
                    match way {
                        Way::MdbDump => std::fs::write(to, lmdb::dump(&from)).unwrap(),
                        Way::DgtDump => drop(self.user.ok(&format!("dgt dump {from:?} > {to:?}"))),
                        _ => cp(&from, &to),
                    }
                }
            }
        }
    }

    /// Lets the folder `backup`, to which a running node writes its sets, be one on the shelf.
    pub(super) fn link_backups(&mut self, kind: &str) -> PathBuf {
        let backup = self.path("backup");
        remove(&backup);
        std::os::unix::fs::symlink(self.shelf(kind), &backup).unwrap();
        backup
    }

    fn create_set(&mut self, name: &str, way: Way) {
        let backup = self.link_backups("sets");
        let set = |name: &str| match self.is_running() {
            true => name.to_owned(),
            false => backup.join(name).display().to_string(),
        };
        let options = match way {
            Way::Compressed => "--compress".to_owned(),
            Way::Incremental => format!("--since {}", set(self.last_set.as_ref().unwrap())),
            _ => String::new(),
        };
        let create = format!("backup create {} {options} --strict=false", set(name));
        match self.is_running() {
            true => self.run(&format!("dgt {create} --url {}", self.admin_url())).ok(),
            false => self.dgt(&create).ok(),
        };
        self.last_set = Some(name.to_owned());
    }

    /// Replaces the ledger with new files. The copy's private store is used only if the node has none.
    pub(super) fn restore(&mut self, name: &str, way: Way, network_file: &Path) {
        let copy = self.shelf(&format!("files/{name}"));
        let mut takes_store = way == Way::Recipe || !self.home.file(PRIVATE_FILE).exists();
        match way {
            Way::Set | Way::Compressed | Way::Incremental => {
                let command = format!("dgt backup restore {:?} --replace", self.shelf("sets").join(name));
                // It also replaces a store without values.
                takes_store |=
                    self.restore_set(&command).stdout.contains(&format!("{PRIVATE_FILE} was loaded"));
            }
            Way::Recipe => self.come_back(&copy, network_file),
            Way::Loop => self.load_by_loop(&copy),
            Way::MdbDump | Way::DgtDump | Way::Cp => {
                self.empty();
                for store in stores_in(&copy).iter().filter(|store| takes_store || *store != PRIVATE_FILE) {
                    let (from, to) = (copy.join(store), self.home.file(store));
                    match way {
                        Way::MdbDump => lmdb::load_new(&std::fs::read_to_string(from).unwrap(), &to),
                        Way::DgtDump => drop(self.user.ok(&format!("dgt load -f {from:?} {to:?}"))),
                        _ => cp(&from, &to),
                    }
                }
            }
        }
        if takes_store {
            self.held = self.held_in[name].clone();
        }
        self.forget_data();
    }

    /// Runs a `dgt backup restore`. If a rollback went below the set's horizon, the node is left without a ledger.
    pub(super) fn restore_set(&mut self, command: &str) -> Ran {
        // The backup may be older than the node's first vote.
        let mut ran = self.run(command);
        if ran.code != Some(0) && ran.stderr.contains("the backup contains no vote") {
            ran = self.run(&format!("export DGT_STRICT=false; {command}"));
        }
        if ran.code != Some(0) && ran.stderr.contains("restore this one with --no-ledger") {
            self.empty();
            ran = self.run(&format!("{command} --no-ledger"));
        }
        // A backup that was made after a loss of private values is still restored.
        let has_known_gap = ran.code == Some(5) && ran.stderr.contains("the set lacks private values");
        assert!(ran.code == Some(0) || has_known_gap, "{command}: {ran:?}");
        ran
    }

    pub(super) fn reload(&mut self, way: Way) {
        self.make_room();
        self.back_up("in-transit", way);
        self.wipe();
        self.restore("in-transit", way, &self.path("etc/network.toml"));
        remove(&self.shelf("files/in-transit"));
    }

    pub(super) fn move_house(&mut self, way: Way) {
        self.make_room();
        let old = self.path("old-machine");
        for folder in ["etc", "keys"] {
            std::fs::rename(self.path(folder), &old).unwrap();
            cp(&old, &self.path(folder));
            remove(&old);
        }
        self.reload(way);
    }
}

/// The names of the LMDB files in a folder.
fn stores_in(folder: &Path) -> Vec<String> {
    let private = folder.join(PRIVATE_FILE).exists().then(|| PRIVATE_FILE.to_owned());
    FileName::all_in(folder).unwrap().iter().map(ToString::to_string).chain(private).collect()
}
