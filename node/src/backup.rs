//! The parts of backup and restore that need the node: copying a running node's vote store, the runs in incremental
//! sets, and the node's configuration. `ledger::backup` does the rest.
//!
//! The dump of a running node's vote store is not an exact copy: it gets another incarnation, since the node keeps
//! voting under its own. That also protects a node that is restored with `mdb_load`.

pub mod configuration;
pub mod gap_mark;
mod incremental;
pub mod last_backup;
mod seal;

use std::num::NonZeroUsize;
use std::ops::Range;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context as _, Result, anyhow, ensure};
use api::{BackupSummary, CreatedBackup};
use consensus::guard::Incarnation;
use consensus::{Change, Record, RecordKey};
use dgt_client::Credentials;
use genesis::Genesis;
use ledger::Ledger;
use ledger::backup::{CreatedSet, Manifest, NewSet, OnProgress, SetError, SetProgress, StoredSet};

pub(crate) use self::incremental::create_continuation;
pub use self::incremental::{create_incremental, maker_of, or_full, own_previous_set, previous_set};
use crate::clock;
use crate::follower::CertificateWriter;
use crate::runs::{ChainSource, Cursor, RunReader, RunVerifier};

/// Creates a full backup set from a running node.
pub(crate) fn create_live(
    new: &NewSet<'_>,
    ledger: &Ledger,
    progress: &mut OnProgress<'_>,
) -> Result<CreatedSet> {
    let key = RecordKey::Incarnation.encode();
    let value = outdated_incarnation(ledger)?;
    Ok(new.of_running(ledger, value.as_deref().map(|value| (&key[..], value)), progress)?)
}

/// The record that marks a copy of this ledger's vote store as outdated.
fn outdated_incarnation(ledger: &Ledger) -> Result<Option<Vec<u8>>> {
    let key = RecordKey::Incarnation.encode();
    // A node trusts a vote store whose incarnation matches `keys/vote-generation`. This node keeps voting after the
    // backup, so the backup's copy of the vote store becomes stale. Give the copy a different incarnation; otherwise a
    // node restored from it could vote twice.
    Ok(match ledger.consensus().get(&key)?.map(|value| Record::decode(&key, value)).transpose()? {
        Some(Record::Incarnation(current)) => {
            Change::Put(Record::Incarnation(Incarnation { nonce: [0; 16], ..current })).value()
        }
        _ => None,
    })
}

/// Verifies the runs of an incremental set and executes them on `ledger`, which was loaded from the set's dumps.
pub fn apply_runs(
    set: &StoredSet,
    ledger: Ledger,
    genesis: &Genesis,
    progress: &mut OnProgress<'_>,
) -> Result<()> {
    let ledger = Arc::new(ledger);
    let base = ledger.head();
    let epochs = ledger.reader().epochs(genesis.topology.clone())?;
    let verifier = RunVerifier::new(&genesis.lineage, &epochs.current());
    let cursor = Cursor { height: base.height, block: base.id };
    let mut reader = RunReader::new(
        &[ChainSource::Folder(set.folder.clone())],
        &Credentials::default(),
        verifier,
        cursor,
    )?;
    let mut certificates = CertificateWriter::open(ledger.clone(), genesis.lineage.origin())?;
    while ledger.head().height < set.manifest.height {
        progress(blocks("executing", ledger.head().height - base.height, set.manifest.height - base.height))?;
        let Some(run) = reader.fetch(Duration::ZERO).result.map_err(|reason| anyhow!(reason))?.run else {
            break;
        };
        certificates.write(&run)?;
        ledger.append(run.blocks(), |_| ())?;
    }
    // The votes are those of the dumps, and the node has run since.
    if let Some(value) = outdated_incarnation(&ledger)? {
        ledger.consensus().write(&[(RecordKey::Incarnation.encode(), Some(value))])?;
    }
    let height = ledger.sync()?;
    ensure!(
        ledger.head().id == set.manifest.block_id,
        "the backup's blocks end at block {height}, which is not the block named in the backup's manifest"
    );
    Ok(())
}

fn blocks(action: &'static str, done: u64, total: u64) -> SetProgress<'static> {
    SetProgress { action, file: "runs", unit: "blocks", done, total }
}

/// What a new set lacks. [`CreatedBackup`] explains the fields.
#[derive(Debug)]
pub struct Gaps {
    pub skipped: Vec<String>,
    pub omitted: Vec<String>,
    /// From `last_whole_ms` to `lacking_since_ms`.
    pub loss_ms: Option<Range<u64>>,
}

/// Deletes this network's older sets in excess of `keep`, and returns a report on the new backup.
pub fn finish(
    CreatedSet { set, linked_bytes, is_incremental }: CreatedSet,
    why_full: Option<String>,
    keep: Option<NonZeroUsize>,
    Gaps { skipped, mut omitted, loss_ms }: Gaps,
) -> Result<CreatedBackup> {
    let folder = set.folder.display().to_string();
    // A set from which the user has excluded private values has no such omission. The client marks a continuation's set.
    let lacks_values = omitted.iter().any(|what| what.starts_with("private values"));
    if loss_ms.is_some() && lacks_values && !set.manifest.is_continuation() {
        gap_mark::write(&set.folder)
            .with_context(|| format!("{folder} lacks private values, but cannot be marked as incomplete"))?;
    }
    let loss = loss_ms.as_ref().map(|loss| clock::utc(loss.start)..clock::utc(loss.end));
    let deleted = keep.map(|keep| set.delete_older(keep, loss)).transpose();
    let deleted =
        deleted.with_context(|| format!("{folder} was created, but deleting an older backup failed"))?;
    for folder in deleted.iter().flatten() {
        gap_mark::remove_from_deleted(folder);
    }
    // A loss has its own warning.
    if let Some(keep) = keep.filter(|_| loss_ms.is_none())
        && let Some(spared) = set.last_with_private_values(keep)?
    {
        omitted.push(format!(
            "private values, so --keep has spared {}, the newest backup that contains some. If you no longer need \
             those values, run `dgt backup delete` on that backup",
            spared.display()
        ));
    }
    let size = |name: &str| Some((name.to_owned(), set.folder.join(name).metadata().ok()?.len()));
    Ok(CreatedBackup {
        sizes: set.names().chain([gap_mark::FILE, "manifest.json"]).filter_map(size).collect(),
        deleted: deleted.iter().flatten().map(|folder| folder.display().to_string()).collect(),
        folder,
        has_configuration: set.has_configuration(),
        is_bundle_outdated: false,
        is_incremental,
        lacking_since_ms: loss_ms.as_ref().map(|loss| loss.end),
        last_whole_ms: loss_ms.map(|loss| loss.start),
        linked_bytes,
        omitted,
        why_full,
        written_bytes: set.bytes().saturating_sub(linked_bytes),
        manifest: set.manifest,
        skipped,
    })
}

/// Deletes the chosen sets in transit from a node's folder of sets. One that an interrupted client has left is of no use,
/// and may have private values that were erased since.
pub fn delete_in_transit(folder: &Path, is_abandoned: impl Fn(&StoredSet) -> bool) -> Result<(), SetError> {
    let mut sets = StoredSet::all_in(folder)?;
    sets.retain(|set| set.is_in_transit() && is_abandoned(set));
    sets.iter().try_for_each(|set| gap_mark::delete_set(&set.folder))
}

pub fn summary(set: &StoredSet, name: &Path) -> BackupSummary {
    let Manifest { height, network_id, ref time, .. } = set.manifest;
    BackupSummary {
        bytes: set.bytes(),
        height,
        lacks_private_values: gap_mark::is_in(&set.folder),
        name: name.display().to_string(),
        network_id,
        time: time.clone(),
    }
}
