//! Runs the scripts of docs/reference/backups.md and docs/operate/recovery.md, as the pages have them.

use std::path::{Path, PathBuf};

use ledger::store::{FileKind, FileName};
use tests::lmdb::{self, dump_loop, load_loop};
use tests::node::names;
use tests::page::Page;
use tests::user::assert_says;
use tests::wait::until;

use super::advice::rollback_in;
use super::machine::{Machine, cp, remove};

impl Machine {
    /// Runs the nightly script, always in the same folder, and copies the bundle and the newest set to `copy`.
    pub(super) fn keep(&mut self, copy: &Path) {
        let (backup, folder) = (self.link_backups("nightly"), self.shelf("kept"));
        let now = || self.user.ok("date -u +%Y%m%dT%H%M%S");
        until("the script has a new name for the set", now, |now| !backup.join(now.trim()).exists());
        let script = Page::read("docs/reference/backups.md")
            .block("back-up")
            .replace("--compress", "--compress --strict=false");
        // The refusal for a stopped node advises this.
        let script = if self.is_running() { script } else { script.replace(" --running", "") };
        self.run(&format!("cd {folder:?}\n{script}")).ok();
        let newest = names(&folder.join("sets")).pop().unwrap();
        cp(&folder.join("sets").join(newest), &copy.join("SET"));
        cp(&folder.join("node.keys"), copy);
    }

    /// Loses the machine, and does on an empty one what comes before the start.
    pub(super) fn come_back(&mut self, copy: &Path, network_file: &Path) {
        self.make_room();
        self.user.ok("find \"$DGT_HOME\" -mindepth 1 -delete");
        (self.has_old_keys, self.saved_snapshot) = (true, None);
        self.flags.clear();
        cp(network_file, &copy.join("network.toml"));
        let [import, restore, start] = Page::read("docs/operate/recovery.md").commands("come-back");
        assert_eq!(start, "dgt start");
        self.run(&format!("cd {copy:?}; {import}")).ok();
        self.restore_set(&format!("cd {copy:?}; {restore}"));
    }

    pub(super) fn dump_by_loop(&mut self, copy: &Path) {
        self.run(&dump_loop()).ok();
        cp(&self.path("dumps/newest"), copy);
    }

    pub(super) fn load_by_loop(&mut self, copy: &Path) {
        self.empty();
        remove(&self.path("dumps/newest"));
        std::fs::create_dir_all(self.path("dumps")).unwrap();
        cp(&copy.join("newest"), &self.path("dumps"));
        let ran = self.run(&load_loop());
        // The next start repeats that advice, and then it is followed.
        assert!(ran.code == Some(0) || rollback_in(&ran.stderr).is_some(), "{ran:?}");
    }

    /// The last dumps of the pairs that have been pruned since, each with the place of its file.
    pub(super) fn pruned_dumps(&self) -> Vec<(PathBuf, PathBuf)> {
        let files = FileName::all_in(&self.home.data()).unwrap_or_default();
        let oldest = files.iter().filter(|it| it.kind == FileKind::Block).map(|it| it.number).min();
        let pair = |number| [FileKind::Block, FileKind::Receipts].map(|kind| FileName { kind, number });
        let pruned = (1..oldest.unwrap_or(0)).flat_map(pair);
        let places = pruned
            .map(|name| (self.path(&format!("dumps/newest/{name}.dump")), name.path_in(&self.home.data())));
        places.filter(|(dump, _)| dump.exists()).collect()
    }

    /// This is what a script does that mixes the dumps of several nights. The checks must agree with a start.
    pub(super) fn put_pruned_pairs_back(&mut self) {
        const ADVICE: &str = "Move the pair out of the folder";
        let dumps = self.pruned_dumps();
        dumps.iter().for_each(|(dump, file)| lmdb::load_new(&std::fs::read_to_string(dump).unwrap(), file));
        let refusal = self.spawn().serving().err().expect("the node has taken a pruned pair back");
        assert_says(&refusal.failed(1), ADVICE);
        for check in ["verify --quick", "doctor -F json"] {
            let ran = self.dgt(check);
            assert_eq!(ran.code, Some(1), "`dgt {check}` passes files that a start refuses: {ran:?}");
            assert_says(&(ran.stdout + &ran.stderr), ADVICE);
        }
        dumps.iter().for_each(|(_, file)| lmdb::remove(file));
    }
}
