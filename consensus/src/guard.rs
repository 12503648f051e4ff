//! What a node knows about its vote history when it starts (SPEC 3.10).

use ledger_types::codec::{CodecError, Decoder, Encoder};

/// Identifies one lifetime of a node's process, from start to stop. Before the node sends anything, it writes the
/// incarnation to the vote store and then to `vote-generation`, a file that backups exclude.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Incarnation {
    /// Increases with each start.
    pub counter: u64,
    /// 8 unique bytes followed by the id of the vote store. The unique bytes distinguish incarnations with the same
    /// counter.
    pub nonce: [u8; 16],
}

/// Takes the place of the store's id in the stored incarnation of a copy that may not vote yet.
const UNCONFIRMED: [u8; 8] = [0xff; 8];

/// Facts about the vote store that do not come from its records.
#[derive(Clone, Copy, Debug)]
pub struct Host {
    /// The incarnation recorded in the `vote-generation` file, which is stored next to the keys and excluded from
    /// backups.
    pub file: Option<Incarnation>,
    /// Whether `vote-generation` is a copy of the file that the node wrote. A copy says nothing about later starts.
    pub is_file_copy: bool,
    /// Identifies the store. Any copy has a different id, whether it is a restored backup, a loaded dump or a copied
    /// file.
    pub store_id: [u8; 8],
    /// Bytes that differ at each start.
    pub random: [u8; 8],
    /// Whether there are other validators. If so, this node may have sent them votes that are missing from its store.
    pub has_peers: bool,
    /// The epoch of the next block after the committed head.
    pub epoch: u64,
}

impl Incarnation {
    /// The content of `vote-generation`: 24 bytes.
    pub fn to_bytes(self) -> Vec<u8> {
        let mut writer = Encoder::new();
        self.encode(&mut writer);
        writer.finish()
    }

    /// Reads the content of `vote-generation`.
    pub fn from_bytes(bytes: bytes::Bytes) -> Result<Self, CodecError> {
        let mut reader = Decoder::new(bytes);
        let incarnation = Self::decode(&mut reader)?;
        reader.finish()?;
        Ok(incarnation)
    }
}

/// How much a node can trust its vote store at startup, when it has not yet asked any peer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Standing {
    /// The store and `vote-generation` agree. The store therefore has all votes, unless it was reverted to an older
    /// copy together with `vote-generation`. Only peers can detect that case.
    Current,
    /// The store and `vote-generation` agree, but that file is a copy. Either the node was moved, or it was restored
    /// together with its keys. Only peers can tell which.
    Copied,
    /// `vote-generation` is missing or behind the store, and the store is not a copy. There is no way to tell whether
    /// the store is outdated.
    Unproven,
    /// The store is older than `vote-generation`, is a copy of unknown age, or has lost records. Also used when the
    /// operator says that the store was restored.
    Old,
    /// The store is damaged. This node signs nothing until the operator acts.
    Observer,
    /// The operator vouches for the store, regardless of the result of the startup check.
    Trusted,
}

/// The result of comparing the vote store with `vote-generation` at startup.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Start {
    /// The incarnation that was in the store before this start.
    pub previous: Option<Incarnation>,
    /// The new incarnation. Before the shell calls `Core::restore`, it writes the incarnation to the store, syncs the
    /// store, and then updates `vote-generation`.
    pub current: Incarnation,
    pub standing: Standing,
}

impl Start {
    /// Compares the incarnation in the store with the one in `vote-generation`. A copied store that contains no votes
    /// is treated like a missing store.
    pub fn new(stored: Option<Incarnation>, has_votes: bool, host: &Host) -> Self {
        let last = stored.max(host.file).map_or(0, |incarnation| incarnation.counter);
        let mut nonce = [0; 16];
        nonce[..8].copy_from_slice(&host.random);
        nonce[8..].copy_from_slice(&host.store_id);
        let current = Incarnation { counter: last.saturating_add(1), nonce };
        // The file's counter is one behind the store's in two cases: after a crash between the two writes, and after an
        // `Unproven` start for which the rollback guard never recorded a result.
        let may_be_newest =
            host.file.is_none_or(|file| stored.is_some_and(|stored| stored.counter > file.counter));
        let is_copy = stored.is_some_and(|life| life.nonce[8..] != host.store_id);
        let is_unconfirmed = host.file.and(stored).is_some_and(|life| life.nonce[8..] == UNCONFIRMED);
        let agrees = stored.is_some() && stored == host.file;
        let standing = if !agrees && !may_be_newest {
            Standing::Old
        } else if !host.has_peers || (agrees && !host.is_file_copy) {
            Standing::Current
        } else if agrees || is_unconfirmed {
            Standing::Copied
        } else if is_copy && has_votes {
            Standing::Old
        } else if is_copy && host.is_file_copy {
            Standing::Copied
        } else {
            Standing::Unproven
        };
        Self { previous: stored, current, standing }
    }

    /// Whether the stored incarnation differs from the current one until the rollback guard lets the node vote.
    pub(crate) fn is_provisional(&self) -> bool {
        matches!(self.standing, Standing::Unproven | Standing::Copied)
    }

    /// The incarnation to write to the store. If the standing is provisional, it is chosen so that the next start has
    /// the same standing, although `vote-generation` is then an original again.
    pub(crate) fn to_store(self) -> Incarnation {
        let Incarnation { counter, mut nonce } = self.current;
        if self.standing == Standing::Copied {
            nonce[8..].copy_from_slice(&UNCONFIRMED);
        }
        Incarnation { counter: counter.saturating_add(u64::from(self.is_provisional())), nonce }
    }
}
