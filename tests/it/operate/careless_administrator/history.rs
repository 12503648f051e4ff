//! Archives, prunes, and saves and installs snapshots: docs/operate/snapshots.md.

use std::ops::RangeInclusive;
use std::path::Path;

use tests::client::Client;
use tests::pruning::{KEPT_BLOCKS, PRUNE_ALL};
use tests::user::assert_says_all;

use super::advice::asks_for_room;
use super::checks;
use super::fleet::Fleet;
use super::machine::{Doubt, Machine, Room};
use super::step::{Feature, Nodes, Number};

/// The archive's base or 0, and a block that it has reached.
pub(super) type Archived = RangeInclusive<u64>;

impl Machine {
    pub(super) fn install(&mut self, source: &Client) {
        self.install_with(source, &self.path("etc/network.toml"));
    }

    /// A source that has only block 0 says to begin with an empty folder instead.
    pub(super) fn install_with(&mut self, source: &Client, network: &Path) {
        let (url, block) = (source.url(), source.head().id);
        let ran =
            self.dgt(&format!("snapshot install {url} --block {block} --network {network:?} --replace"));
        if ran.code != Some(0) {
            assert_says_all(&ran.stderr, &["node has only block 0", "empty your node's data folder"]);
            self.empty();
            std::fs::write(self.path("etc/network.toml"), std::fs::read(network).unwrap()).unwrap();
            self.doubt = Doubt::Restored;
        }
        self.forget_data();
    }

    /// Asserts that the saved snapshot installs, if there is one.
    fn try_saved_snapshot(&self, network: &str) {
        let Some(block) = &self.saved_snapshot else { return };
        let install = format!("dgt snapshot install \"$DGT_HOME/snapshot\" --block {block} {network}");
        let ran = self.user.run(&format!("{install} --home trial; rm -r trial"));
        assert_eq!(ran.code, Some(0), "the saved snapshot is lost: {ran:?}");
    }
}

impl Fleet {
    /// The URLs of the running members, as an argument.
    pub(super) fn urls(&self) -> String {
        Vec::from_iter(self.running().iter().map(|number| self.machines[number].client.url())).join(",")
    }

    /// The newest block that all running members lack, or 0.
    pub(super) fn lowest_base(&self) -> u64 {
        self.running().iter().map(|number| self.machines[number].base.unwrap_or(0)).min().unwrap()
    }

    /// Begins a new archive if no running member has the block after the old one.
    pub(super) fn archive(&mut self) {
        let base = self.lowest_base();
        let old = self.archived.take().filter(|archived| *archived.end() >= base);
        if old.is_none() {
            self.outfit.user.ok("rm -rf archive");
        }
        let (urls, network) = (self.urls(), self.network_path());
        self.outfit
            .user
            .ok(&format!("dgt archive archive --from {urls} --network {network:?} --strict=false"));
        self.archived = Some(old.map_or(base, |old| *old.start())..=self.witness.height());
    }

    /// Whether a node may prune all that it can.
    pub(super) fn is_archived(&self, number: Number) -> bool {
        let Machine { base, height, .. } = &self.machines[&number];
        let has_blocks = |archived: &Archived| {
            *archived.start() <= base.unwrap_or(0) && *height <= Some(archived.end() + KEPT_BLOCKS)
        };
        !self.has(Feature::Archive) || self.archived.as_ref().is_some_and(has_blocks)
    }

    pub(super) fn prune(&mut self, nodes: &Nodes) {
        let archive = if self.has(Feature::Archive) { "--archive archive" } else { "--no-archive" };
        self.each(nodes, |machine| {
            let ran = machine.dgt(&PRUNE_ALL.replace("--no-archive", archive));
            if ran.stdout.starts_with("deleted") {
                return machine.forget_data();
            }
            assert!(
                ran.stdout.starts_with("nothing to prune") || ran.stderr.contains("must stay"),
                "{ran:?}"
            );
        });
        self.note_new_bases();
    }

    pub(super) fn install(&mut self, nodes: &Nodes) {
        let source = self.source().unwrap();
        self.each(nodes, |machine| machine.install(&source));
        self.note_new_bases();
    }

    pub(super) fn save_snapshot(&mut self, nodes: &Nodes) {
        let (source, network) = (self.source().unwrap(), format!("--network {:?}", self.network_path()));
        let (url, block) = (source.url(), source.head().id);
        let save = format!("dgt snapshot save \"$DGT_HOME/snapshot\" --from {url} --block {block} {network}");
        self.each(nodes, |machine| {
            let ran = machine.user.run(&save);
            if ran.code != Some(0) {
                assert!(machine.room == Room::Full && asks_for_room(&ran.stderr), "{ran:?}");
                machine.try_saved_snapshot(&network);
                machine.make_room();
                machine.user.ok(&save);
            }
            machine.saved_snapshot = Some(block.clone());
            machine.try_saved_snapshot(&network);
        });
    }

    /// A node that is past its saved snapshot is told to use another source.
    pub(super) fn install_saved(&mut self, nodes: &Nodes) {
        let source = self.source().unwrap();
        self.each(nodes, |machine| {
            let block = machine.saved_snapshot.as_ref().unwrap();
            let ran =
                machine.dgt(&format!("snapshot install \"$DGT_HOME/snapshot\" --block {block} --replace"));
            if ran.code != Some(0) {
                assert_says_all(&ran.stderr, &["at least block", "with other sources"]);
                machine.install(&source);
            }
            machine.forget_data();
        });
        self.note_new_bases();
    }

    /// A member that is below another one's base may find nobody to send it the blocks, and then needs help.
    pub(super) fn note_new_bases(&mut self) {
        checks::compare_chains(self);
        let highest = self.members.iter().filter_map(|number| self.machines[number].base).max();
        let behind = self.members_that(|it| it.height.is_some() && it.height < highest);
        self.each(&behind, |machine| machine.doubt = Doubt::Restored);
    }
}
