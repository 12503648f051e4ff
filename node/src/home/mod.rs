//! The layout and permissions of a node's folder: `<home>/{etc,keys,data,logs,backup}`.

pub mod announced_addresses;
pub mod company;
pub mod declared_start;
pub mod file_system;
pub mod identity;
pub mod key_bundle;
pub mod key_import;
pub mod keys;
pub mod last_settings;
pub mod member;
pub mod names;
pub mod network_file;
pub mod node_keys;
mod original_dgt;
pub mod own_token_file;
pub mod ownership;
pub mod peers;
pub mod ports_file;
pub mod refusal;
pub mod signing_key;
pub mod unexported_key;
pub mod unfinished_restore;
pub mod unfinished_switch;
pub mod unused;
pub mod volume;
pub mod vote_keys;

use std::io::ErrorKind;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result};
use ledger::durable::{create_private_folder, restrict_to_owner};
use ledger::store::{FileKind, FileName};
use rustix::fs::{Access, access};

use crate::group_access;

use crate::home::ownership::Ownership;
use crate::home::refusal::{Refusal, Subject};
use crate::home::volume::group_of_volume;
use crate::reason::SANDBOX_HINT;
use crate::text_file::write_whole;

#[derive(Clone, Debug)]
pub struct Home {
    root: PathBuf,
}

impl Home {
    /// Creates a `Home` for `root`, which is converted to an absolute path.
    pub fn new(root: &Path) -> Result<Self> {
        let root = std::path::absolute(root).with_context(|| format!("{}", root.display()))?;
        Ok(Self { root })
    }

    /// The folder that `--home` names, or else `DGT_HOME`, or else the default. For commands in which `--home` conflicts
    /// with another argument: clap would report that conflict for the variable, too.
    pub fn or_default(flag: Option<&Path>) -> Result<Self> {
        let variable = std::env::var_os("DGT_HOME").filter(|folder| !folder.is_empty());
        Self::new(flag.or(variable.as_deref().map(Path::new)).unwrap_or(Path::new("dgt_clust/c1/dgt1")))
    }

    pub fn path(&self) -> &Path {
        &self.root
    }

    /// Creates the folders that are missing.
    pub fn create(&self) -> Result<()> {
        for folder in ["keys", "data", "etc", "logs", "backup"] {
            let path = self.root.join(folder);
            // Other users may read the settings, the public keys and the node's ports.
            let is_public = ["keys", "etc"].contains(&folder);
            let made = if is_public { std::fs::create_dir_all(&path) } else { create_private_folder(&path) };
            match made {
                // Ignore failures except for `keys` and `data`: a running node needs to write only to those two.
                Err(_) if !self.written().contains(&path) => {}
                made => made.with_context(|| format!("creating {}", path.display()))?,
            }
        }
        Ok(())
    }

    /// Takes the ledger, its backups and the logs from other users, whatever has created their folders. Other programs
    /// may collect backups and logs, so a group keeps the folders that were set up for it.
    ///
    /// The node may not own a folder, such as a mount point. That is no reason to fail, because what the node writes
    /// there is private by itself.
    pub(crate) fn keep_from_others(&self) {
        let is_data_private = restrict_to_owner(&self.data()).is_ok();
        // The target of such a link may belong to other programs too, as /var/log does.
        for folder in [self.backup(), self.logs()].iter().filter(|folder| !folder.is_symlink()) {
            let _ = group_access::restrict(folder, folder);
        }
        // The folder's owner could link `data` or `backup` to any folder of the machine.
        if self.ownership().is_some_and(|ownership| ownership.is_used_by_root()) {
            return;
        }
        if !is_data_private {
            for path in entries_without_links(&self.data()) {
                let _ = restrict_to_owner(&path);
            }
        }
        for set in entries_without_links(&self.backup()) {
            if set.join("manifest.json").exists() {
                let _ = group_access::restrict(&set, &self.backup());
            }
        }
    }

    /// The folders that a running node writes to.
    fn written(&self) -> [PathBuf; 2] {
        [self.keys(), self.data()]
    }

    /// Checks that this user may write, or create, every path that a running node writes to.
    ///
    /// # Errors
    /// Fails at the first inaccessible path, and names it in the error.
    pub fn check_access(&self) -> Result<(), Refusal> {
        let data = self.data();
        let files = FileKind::ALL.map(|kind| FileName::newest_in(&data, kind).path_in(&data));
        // A lock file that this user may not write is taken over.
        let locks = [self.vote_lock(), data.join("node.lock")].into_iter().filter(|lock| !lock.is_file());
        let folders = self.written().into_iter().map(|path| (path, true));
        let others = files.into_iter().chain(locks).map(|path| (path, false));
        folders.chain(others).try_for_each(|(path, is_folder)| self.check_place(&path, is_folder))
    }

    /// Checks that the current user can write the network file. A start writes that file only to create or replace it.
    pub(crate) fn check_settling(&self) -> Result<(), Refusal> {
        self.check_place(&self.root.join("etc"), true)
    }

    fn check_place(&self, path: &Path, is_folder: bool) -> Result<(), Refusal> {
        check_access(path, is_folder).map_err(|error| {
            let what = format!("{}: {error}", path.display());
            let fix = self.fix_for_access(&error.into());
            let fix = fix.unwrap_or_else(|| {
                "move or delete it, so that the node can create this path itself".to_owned()
            });
            Refusal::new(Subject::Folder, what, fix)
        })
    }

    /// The user and group that own the node's folder. Exception: if root owns the folder, and `keys` and `data` have
    /// the same owner, returns their owner. This case is typical when `keys` and `data` are mount points. A volume
    /// that root lends to a group counts as belonging to the owner of the net key.
    pub fn owner(&self) -> Option<(u32, u32)> {
        let of = |path: &Path| std::fs::metadata(path).ok().map(|found| (found.uid(), found.gid()));
        let of_part = |folder: PathBuf| {
            group_of_volume(&folder).and_then(|_| of(&self.keys().join("net.priv"))).or_else(|| of(&folder))
        };
        let [home, keys, data] = [of(&self.root), of_part(self.keys()), of_part(self.data())];
        match home {
            Some((0, _)) if keys.is_some() && keys == data => keys,
            home => home,
        }
    }

    /// `None` if the folder does not exist.
    pub fn ownership(&self) -> Option<Ownership<'_>> {
        self.owner().map(|(user, group)| Ownership { home: &self.root, user, group })
    }

    /// A suggested fix, if the error is caused by missing permissions.
    pub fn fix_for_access(&self, error: &anyhow::Error) -> Option<String> {
        let home = self.root.display();
        let cause = error.chain().find_map(|cause| cause.downcast_ref::<std::io::Error>())?;
        match cause.kind() {
            ErrorKind::ReadOnlyFilesystem => Some(format!(
                "remount the file system read-write, because a node writes to keys/ and data/ in {home}; \
                 {SANDBOX_HINT}"
            )),
            ErrorKind::PermissionDenied => {
                let user = rustix::process::geteuid().as_raw();
                Some(match self.ownership() {
                    Some(ownership) if ownership.user == user => ownership.fix(),
                    Some(Ownership { user: owner, .. }) => format!(
                        "run this command as user {owner}, who owns {home}. If the node should run as user {user} \
                         instead, run `chown -R {user} {home}`"
                    ),
                    None => format!("give user {user} access to {home}"),
                })
            }
            _ => None,
        }
    }

    /// The folder of the LMDB files.
    pub fn data(&self) -> PathBuf {
        self.root.join("data")
    }

    /// Holds the chunks of a snapshot until they are installed.
    pub(crate) fn download(&self) -> PathBuf {
        self.data().join("download")
    }

    pub fn keys(&self) -> PathBuf {
        self.root.join("keys")
    }

    /// The file that identifies this node's most recent start. It is never backed up, so a mismatch between it and the
    /// vote store reveals that the vote store was restored.
    pub fn vote_generation_file(&self) -> PathBuf {
        self.keys().join("vote-generation")
    }

    /// The file that records the newest epoch that this node has entered. It is created at the node's first epoch
    /// boundary. Once it exists, the node's keys and peers no longer have to be listed in the network file.
    pub(crate) fn changed_committee_marker(&self) -> PathBuf {
        self.keys().join("committee-changed")
    }

    /// The file that names the epoch in which this node, as the only validator, was started from files that may be old.
    pub(crate) fn doubted_epoch_marker(&self) -> PathBuf {
        self.keys().join("doubted-epoch")
    }

    /// The file that marks a node of `dgt testnet`. It is saved and copied with `keys`, but is in no key bundle.
    pub fn test_network_marker(&self) -> PathBuf {
        self.keys().join("test-network")
    }

    /// The file that a running node locks to claim its vote key.
    pub fn vote_lock(&self) -> PathBuf {
        self.keys().join("vote.lock")
    }

    /// The folder in which a running node creates backup sets.
    pub fn backup(&self) -> PathBuf {
        self.root.join("backup")
    }

    /// The admin keys that the operator has accepted, and those that a backup set has brought.
    pub(crate) fn accepted_keys_files(&self) -> [PathBuf; 2] {
        [self.keys(), self.root.join("etc")].map(|folder| folder.join("accepted-keys.txt"))
    }

    /// The record of the last start's settings, and its copy.
    pub(crate) fn last_settings_files(&self) -> [PathBuf; 2] {
        [self.keys(), self.root.join("etc")].map(|folder| folder.join("last-settings.toml"))
    }

    /// The file that marks the keys as those of an existing network, so that no start creates one with them.
    pub fn has_network_marker(&self) -> PathBuf {
        self.keys().join("has-network")
    }

    /// Writes [`Self::has_network_marker`].
    pub fn mark_keys_as_of_a_network(&self) -> Result<()> {
        let text = "These keys belong to a network. `dgt start` creates no new one while this file exists.\n";
        write_whole(&self.has_network_marker(), text)
    }

    pub fn logs(&self) -> PathBuf {
        self.root.join("logs")
    }

    pub fn operators_file(&self) -> PathBuf {
        self.root.join("etc").join("operators.toml")
    }

    pub(crate) fn clients_file(&self) -> PathBuf {
        self.root.join("etc").join("clients.toml")
    }

    pub fn settings_file(&self) -> PathBuf {
        self.root.join("etc").join("dgt.toml")
    }

    /// The settings file, unless there is none. A dangling link counts as a file, so that reading it fails: the file is
    /// not mounted, and the defaults are not meant.
    pub fn existing_settings_file(&self) -> Option<PathBuf> {
        Some(self.settings_file()).filter(|file| file.symlink_metadata().is_ok())
    }

    pub fn network_file(&self) -> PathBuf {
        self.root.join("etc").join("network.toml")
    }
}

fn entries_without_links(folder: &Path) -> Vec<PathBuf> {
    let entries = folder.read_dir().into_iter().flatten().flatten();
    entries.map(|entry| entry.path()).filter(|path| !path.is_symlink()).collect()
}

/// Checks that this process may write to a file or folder, or may create it if it does not exist.
fn check_access(path: &Path, is_folder: bool) -> std::io::Result<()> {
    match path.metadata() {
        Ok(found) if found.is_dir() != is_folder => {
            Err(std::io::Error::other(if is_folder { "it is not a folder" } else { "it is a folder" }))
        }
        Ok(_) if is_folder => Ok(access(path, Access::READ_OK | Access::WRITE_OK | Access::EXEC_OK)?),
        Ok(_) => Ok(access(path, Access::READ_OK | Access::WRITE_OK)?),
        // A missing file is fine: the separate check of its folder shows whether it can be created.
        Err(error) if error.kind() == ErrorKind::NotFound && !is_folder => Ok(()),
        Err(error) if error.kind() == ErrorKind::NotFound => match path.parent() {
            Some(parent) => check_access(parent, true),
            None => Err(error),
        },
        Err(error) => Err(error),
    }
}
