//! Incremental sets: which set is continued, and the runs that are added to it.
//!
//! A schedule runs the same command every night. So whatever keeps it from continuing the previous set is a reason for a
//! full set, and not a failure.
//!
//! N5: with `--incremental` and `--trust-linked`, a backup reads no old dump, and restores to the same digests.

use std::path::Path;
use std::time::Duration;

use anyhow::{Context as _, Result, bail, ensure};
use api::AdminError;
use ledger::Ledger;
use ledger::backup::{CreatedSet, IncrementalSet, NewSet, OnProgress, SetError, StoredSet};
use ledger::reader::Head;
use ledger_types::{BlockId, Lineage, NetworkId};

use super::blocks;
use crate::clock;
use crate::reason::reason;
use crate::runs::export_runs;
use crate::votes::finalization;

/// A set that is dated further ahead was made with a wrong clock. It must not count as the newest until then.
const CLOCK_TOLERANCE_MS: u64 = 3_600_000;

/// The set that a new one in `folder` continues: the newest beside it.
///
/// # Errors
/// If there is none, or if its dumps are `full_every` old.
pub fn previous_set(folder: &Path, full_every: Duration) -> Result<StoredSet> {
    let latest = clock::utc(clock::wall_ms() + CLOCK_TOLERANCE_MS);
    let newest = StoredSet::beside(folder)?.into_iter().find(|set| set.manifest.time <= latest);
    let set = newest.context("there is no earlier set")?;
    let age = set.dumped_at()?.elapsed().unwrap_or_else(|ahead| ahead.duration());
    ensure!(age < full_every, "the dumps of {} are due for renewal", set.folder.display());
    Ok(set)
}

/// Returns the incremental set if the attempt succeeded. Otherwise makes a full set, and also returns the reason.
pub fn or_full<'a>(
    attempt: Result<CreatedSet>,
    new: &NewSet<'a>,
    full: impl FnOnce(&NewSet<'a>) -> Result<CreatedSet>,
) -> Result<(CreatedSet, Option<String>)> {
    match attempt {
        Ok(created) => Ok((created, None)),
        Err(error) if matches!(error.downcast_ref(), Some(SetError::Aborted(_))) => Err(error),
        Err(error) => {
            let created = full(&NewSet { sharing: new.sharing.for_new_series(), ..new.clone() })?;
            Ok((created, Some(reason(&error))))
        }
    }
}

/// Creates an incremental set from the set `base` and the blocks committed since.
pub fn create_incremental(
    new: &NewSet<'_>,
    base: &StoredSet,
    ledger: &Ledger,
    lineage: &Lineage,
    progress: &mut OnProgress<'_>,
) -> Result<CreatedSet> {
    let (found, expected) = (base.manifest.network_id, lineage.current());
    ensure!(found == expected, SetError::OtherNetwork { path: base.folder.clone(), found, expected });
    let name = base.folder.display().to_string();
    let height = height_to_continue(&name, base.manifest.block_id, ledger)?;
    ensure!(
        height == base.manifest.height,
        AdminError::Conflict(format!("{name}: block {} is not on this node's chain", base.manifest.height))
    );
    complete(IncrementalSet::begin(new, base, progress)?, new, ledger, lineage, progress)
}

/// Like [`create_incremental`], for a base that only the client has. That set belongs to `network`, and ends with
/// `block`.
pub(crate) fn create_continuation(
    new: &NewSet<'_>,
    (network, block): (NetworkId, BlockId),
    ledger: &Ledger,
    lineage: &Lineage,
    progress: &mut OnProgress<'_>,
) -> Result<CreatedSet> {
    ensure!(
        network == lineage.current(),
        "the previous set belongs to another network, or is from before a rollback"
    );
    let base = head_at(ledger, height_to_continue("the previous set", block, ledger)?)?;
    complete(IncrementalSet::begin_continuation(new, network, base)?, new, ledger, lineage, progress)
}

/// The height of a set's newest block, if that is on this node's chain and the node has all later blocks.
fn height_to_continue(set: &str, block: BlockId, ledger: &Ledger) -> Result<u64> {
    let Some(height) = ledger.reader().height_of(&block)? else {
        bail!(AdminError::Conflict(format!("{set}: its newest block is not on this node's chain")));
    };
    if let Some(pruned) = ledger.reader().base().filter(|pruned| *pruned > height) {
        bail!(AdminError::Conflict(format!(
            "{set}: this node no longer has the blocks {} to {pruned}, which follow that set; create a full set",
            height + 1
        )));
    }
    Ok(height)
}

/// Adds the private store and the blocks up to the head, and publishes the set.
fn complete(
    mut set: IncrementalSet,
    new: &NewSet<'_>,
    ledger: &Ledger,
    lineage: &Lineage,
    progress: &mut OnProgress<'_>,
) -> Result<CreatedSet> {
    let (first, target) = (set.height(), ledger.head().height);
    set.add_private(new, progress)?;
    // All files of runs are one task, so that its rate tells the time left.
    let mut report = |height: u64| progress(blocks("writing", height.min(target) - first, target - first));
    while set.height() < target {
        let after = set.height();
        let exported =
            export_runs(ledger, lineage, set.folder(), after, target, &mut |height| Ok(report(height)?))?;
        let Some((file, last)) = exported else {
            // The newest blocks may be final only through a descendant that is not committed yet. Leave them for the
            // next backup set.
            let is_pending = finalization(ledger.consensus(), after + 1)?.is_some();
            ensure!(is_pending, "the node has no certificate for block {}; create a full set", after + 1);
            break;
        };
        set.add_runs(file, head_at(ledger, last)?, &mut |_| report(last))?;
    }
    Ok(set.publish()?)
}

fn head_at(ledger: &Ledger, height: u64) -> Result<Head> {
    let header = ledger.reader().header(height)?.context("a committed block has no header")?;
    Ok(Head { height, id: header.id(), state_root: header.state_root })
}
