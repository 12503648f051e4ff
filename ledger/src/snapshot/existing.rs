//! What a data folder holds before an installation. Any of its files may be missing or damaged.

use std::path::{Path, PathBuf};

use ledger_types::{Lineage, NetworkId};

use super::{Marker, SnapshotError};
use crate::durable::rename;
use crate::place::Head;
use crate::store::{Durability, File, FileKind, FileName, StoreError, is_open_somewhere, pages, schema};

/// What an installation does with the vote store. Except if it is `Kept`, the store has no records afterwards.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum VoteStoreFate {
    /// It stays the same file, with all its records.
    Kept,
    /// There is none.
    Created,
    /// It is from before a rollback, so its votes are void. It stays the same file.
    Emptied,
    /// It cannot be opened. It gets the extension `.damaged`, and a new one takes its place.
    SetAside,
}

pub(super) struct Existing {
    /// A file that the installation would discard.
    pub(super) discarded: Option<PathBuf>,
    /// The highest block that the node is known to have had, and that no rollback has undone.
    pub(super) head: u64,
    /// At least `head`, and the height of an interrupted installation.
    pub(super) min_height: u64,
    pub(super) votes: VoteStoreFate,
}

impl Existing {
    /// Changes nothing. Fails if the files are of another network, or of a rollback that `lineage` lacks.
    pub(super) fn survey(directory: &Path, lineage: &Lineage) -> Result<Self, SnapshotError> {
        let names = FileName::all_in(directory).map_err(SnapshotError::io(directory))?;
        for path in names.iter().map(|name| name.path_in(directory)).filter(|path| path.exists()) {
            if is_open_somewhere(&path).map_err(SnapshotError::io(&path))? {
                return Err(SnapshotError::InUse { path });
            }
        }
        let of_votes = FileName::first(FileKind::Consensus);
        let votes = match look_at(directory, of_votes, lineage)? {
            Some(found) if found.undone_above.is_none() => VoteStoreFate::Kept,
            Some(_) => VoteStoreFate::Emptied,
            None if names.contains(&of_votes) => VoteStoreFate::SetAside,
            None => VoteStoreFate::Created,
        };
        let mut head = 0;
        for kind in [FileKind::Block, FileKind::Receipts, FileKind::Merkle] {
            let Some(newest) = names.iter().rfind(|name| name.kind == kind) else { continue };
            if let Some(Found { head: Some(found), undone_above }) = look_at(directory, *newest, lineage)? {
                head = found.min(undone_above.unwrap_or(u64::MAX));
                break;
            }
        }
        let is_discarded = |name: &&FileName| match name.kind {
            FileKind::Block | FileKind::Merkle | FileKind::Receipts => true,
            FileKind::Consensus => votes == VoteStoreFate::SetAside,
            FileKind::Ids => false,
        };
        Ok(match Marker::read(directory).map_err(SnapshotError::io(directory))? {
            // The interrupted command had the permission to discard the files.
            // Its snapshot no longer counts if a rollback has come since.
            Some(_) if votes == VoteStoreFate::Emptied => {
                Self { discarded: None, head, min_height: head, votes }
            }
            Some(marker) => Self { discarded: None, head, min_height: head.max(marker.height), votes },
            None => Self {
                discarded: names.iter().find(is_discarded).map(|it| it.path_in(directory)),
                head,
                min_height: head,
                votes,
            },
        })
    }
}

impl VoteStoreFate {
    /// Leaves a vote store of this network at `path`.
    pub(super) fn apply(self, path: &Path, network_id: NetworkId) -> Result<(), SnapshotError> {
        match self {
            Self::Kept => return Ok(()),
            Self::SetAside => {
                rename(path, &path.with_extension("damaged")).map_err(SnapshotError::io(path))?;
            }
            Self::Created | Self::Emptied => {}
        }
        Ok(File::open_growing(path, Durability::EveryCommit, 0)?.change(|writer| {
            writer.clear()?;
            writer.put(schema::META, &schema::meta(FileKind::Consensus, network_id))
        })?)
    }
}

struct Found {
    head: Option<u64>,
    /// The lowest height to which the network was rolled back since the file was written.
    undone_above: Option<u64>,
}

/// `None` if the file is missing or damaged.
fn look_at(directory: &Path, name: FileName, lineage: &Lineage) -> Result<Option<Found>, StoreError> {
    let path = name.path_in(directory);
    if !path.exists() {
        return Ok(None);
    }
    let read = || {
        // Check the pages first, because reading a damaged one could crash LMDB.
        pages::check_structure(&path)?;
        let file = File::open_existing(&path)?;
        let head = if name.kind == FileKind::Consensus { None } else { Head::of(&file)? };
        Ok((schema::network_of(&file, name.kind)?, head))
    };
    let (found, head) = match read() {
        Err(
            StoreError::DamagedPage { .. }
            | StoreError::Damaged { .. }
            | StoreError::Foreign { .. }
            | StoreError::NewerLmdb { .. }
            | StoreError::WrongKind { .. },
        ) => return Ok(None),
        read => read?,
    };
    let Some(then) = lineage.as_of(found) else {
        return Err(StoreError::OtherNetwork { file: name.to_string(), found, expected: lineage.current() });
    };
    let later = lineage.rollbacks().iter().skip(then.rollbacks().len());
    let undone_above = later.map(|(rollback, _)| rollback.height).min();
    Ok(Some(Found { head: head.map(|head| head.height), undone_above }))
}
