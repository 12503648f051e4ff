//! A node's vote keys. `vote` is the current key, `vote.next` is the new key during a rotation, and `vote-EPOCH` is a
//! key that was retired after that epoch. The node signs with whichever key the committee lists, so no step of a
//! rotation can lock it out.

use std::path::PathBuf;

use anyhow::{Context as _, Result, bail, ensure};
use ledger::durable::{sync_folder, unless_missing};
use ledger_types::signature::Curve;
use ledger_types::{Topology, ValidatorId, VoteKey};

use crate::home::Home;
use crate::home::keys::KeyFiles;
use crate::home::node_keys::ed25519;
use crate::home::signing_key::SigningKey;

const CURRENT: &str = "vote";
const NEXT: &str = "vote.next";
const RETIRED: &str = "vote-";

pub struct VoteKeys {
    folder: PathBuf,
    keys: Vec<StoredVoteKey>,
}

pub struct StoredVoteKey {
    /// The name of the key's files, without the extension.
    pub name: String,
    pub private: SigningKey,
    pub public: VoteKey,
}

impl StoredVoteKey {
    fn new(name: &str, private: SigningKey) -> Result<Self> {
        Ok(Self { name: name.to_owned(), public: VoteKey(ed25519(&private)?), private: private.for_votes() })
    }
}

impl VoteKeys {
    /// Reads all vote keys. Tries twice, because the node and `dgt rotate` each remove key files while the other may be
    /// reading them.
    pub fn read(home: &Home) -> Result<Self> {
        Self::read_once(home).or_else(|_| Self::read_once(home))
    }

    fn read_once(home: &Home) -> Result<Self> {
        let folder = home.keys();
        let listing = || format!("reading {}", folder.display());
        let mut keys = Vec::new();
        for entry in std::fs::read_dir(&folder).with_context(listing)? {
            let file = entry.with_context(listing)?.file_name();
            let name = file.to_str().and_then(|file| file.strip_suffix(".priv"));
            if let Some(name) = name.filter(|name| [CURRENT, NEXT].contains(name) || is_retired(name))
                && let Some(private) = KeyFiles::new(&folder, name).read_of(Curve::Ed25519)?
            {
                keys.push(StoredVoteKey::new(name, private)?);
            }
        }
        Ok(Self { folder, keys })
    }

    /// This node's place in a committee, and the vote key that the committee lists for that place.
    pub fn seat_in(&self, topology: &Topology) -> Option<(ValidatorId, &StoredVoteKey)> {
        let seats = self.keys.iter().filter_map(|key| Some((topology.find(&key.public)?, key)));
        seats.min_by_key(|(_, key)| &key.name)
    }

    /// If this epoch's committee lists `vote.next`, retires the old key and renames `vote.next` to `vote`. If a crash
    /// interrupts this, the next call completes it.
    pub(crate) fn finish_rotation(&self, epoch: u64, topology: &Topology) -> Result<()> {
        let Some(next) = self.named(NEXT).filter(|next| topology.find(&next.public).is_some()) else {
            return Ok(());
        };
        let is_only_copy =
            |key: &&StoredVoteKey| self.keys.iter().filter(|it| it.public == key.public).count() == 1;
        if let Some(old) = self.named(CURRENT).filter(is_only_copy) {
            let mut name = format!("{RETIRED}{}", epoch.saturating_sub(1));
            // The name may already be in use, because epoch numbers repeat after a rollback.
            while self.named(&name).is_some() {
                name.push_str("-1");
            }
            self.files(&name).write(&old.private, true)?;
        }
        super::unexported_key::note(&self.folder, next.public)?;
        // Remove the old .pub file first. A private key still loads if its .pub file is missing, but not if that file
        // contains a different key.
        self.remove(&[self.files(CURRENT).public])?;
        self.files(CURRENT).write(&next.private, true)?;
        self.remove(&[self.files(NEXT).public, self.files(NEXT).private])
    }

    /// The private key files of all keys except the current one, which is named `vote`.
    pub fn rotation_files(&self) -> Vec<PathBuf> {
        self.keys.iter().filter(|key| key.name != CURRENT).map(|key| self.files(&key.name).private).collect()
    }

    pub fn current(&self) -> Option<&StoredVoteKey> {
        self.named(CURRENT)
    }

    /// The new key from an unfinished rotation, if there is one.
    pub fn next(&self) -> Option<&StoredVoteKey> {
        self.named(NEXT)
    }

    /// Whether the `vote.next` key file still exists. Unlike [`Self::next`], this checks the disk.
    pub fn is_next_on_disk(&self) -> bool {
        self.files(NEXT).private.exists()
    }

    /// Returns the key of an unfinished rotation, or creates a new key and stores it durably. An existing key is never
    /// replaced, because a pending declaration may already name it.
    pub fn read_or_make_next(&self) -> Result<StoredVoteKey> {
        let private = match self.next() {
            Some(next) => next.private.clone(),
            None => self.files(NEXT).read_or_make(Curve::Ed25519)?.0,
        };
        StoredVoteKey::new(NEXT, private)
    }

    /// Stores `key` durably as the new key of a rotation. Fails if an unfinished rotation has another one.
    pub fn write_next(&self, key: &SigningKey) -> Result<StoredVoteKey> {
        let new = StoredVoteKey::new(NEXT, key.clone())?;
        if let Some(next) = self.next().filter(|next| next.public != new.public) {
            bail!(
                "a rotation to the key {} is not finished. Finish the rotation by running `dgt rotate` without a new \
                 key. To abandon the rotation, wait 15 minutes until the announcement of the new key has expired. \
                 Then delete keys/{NEXT}.* if those files are still there",
                next.public
            );
        }
        self.files(NEXT).write(key, true)?;
        Ok(new)
    }

    /// Whether this is the current key or a retired one.
    pub fn has_used(&self, key: VoteKey) -> bool {
        self.keys.iter().any(|own| own.public == key && own.name != NEXT)
    }

    /// Deletes the retired keys that are neither in the committee nor in `awaited` (the keys of pending changes), and
    /// returns their names.
    pub fn forget(&self, committee: &Topology, awaited: &[VoteKey]) -> Result<Vec<&str>> {
        let is_listed = |key: &StoredVoteKey| committee.find(&key.public).is_some();
        ensure!(
            self.named(CURRENT).is_some_and(is_listed),
            "the committee does not list keys/{CURRENT}.priv, so the node may still need an older key, and no key \
             was deleted. Wait until the node has caught up. If the network was rolled back, run `dgt rotate` \
             first"
        );
        let is_obsolete =
            |key: &&StoredVoteKey| is_retired(&key.name) && !is_listed(key) && !awaited.contains(&key.public);
        let mut names: Vec<&str> =
            self.keys.iter().filter(is_obsolete).map(|key| key.name.as_str()).collect();
        names.sort_unstable();
        for files in names.iter().map(|name| self.files(name)) {
            self.remove(&[files.public, files.private])?;
        }
        Ok(names)
    }

    fn named(&self, name: &str) -> Option<&StoredVoteKey> {
        self.keys.iter().find(|key| key.name == name)
    }

    fn files(&self, name: &str) -> KeyFiles {
        KeyFiles::new(&self.folder, name)
    }

    /// Removes files durably, in order.
    fn remove(&self, paths: &[PathBuf]) -> Result<()> {
        paths.iter().try_for_each(|path| {
            let removed = unless_missing(std::fs::remove_file(path)).and_then(|_| sync_folder(&self.folder));
            removed.with_context(|| format!("removing {}", path.display()))
        })
    }
}

pub(super) fn is_retired(name: &str) -> bool {
    name.strip_prefix(RETIRED).is_some_and(|epoch| epoch.split('-').all(|part| part.parse::<u64>().is_ok()))
}
