//! Manages the backup sets in a running node's `backup` folder.

use std::fs::File;
use std::io::{Read as _, Seek as _, SeekFrom};
use std::ops::Range;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result};
use api::{
    AdminError, BackupOptions, BackupProgress, BackupRequest, BackupStore, BackupSummary, CreatedBackup,
    Metrics, SafeName,
};
use ledger::Ledger;
use ledger::backup::{
    CreatedSet, NewSet, OnProgress, SetError, SetProgress, Sharing, StoredSet, unknown_files,
};
use ledger::private::PrivateFile;
use ledger::store::free_bytes;
use ledger_types::Lineage;
use parking_lot::{Mutex, MutexGuard};

use super::admin_error;
use crate::backup::Gaps;
use crate::backup::configuration::Sealed;
use crate::backup::last_backup::LastBackup;
use crate::home::Home;
use crate::home::unexported_key::is_bundle_outdated;
use crate::private::Holder;
use crate::{backup, clock, thread};

/// A backup is aborted if free space on the node's disk falls below this limit. The limit is well above the level at
/// which the node stops voting.
const MIN_FREE_MIB: u64 = 256;
/// A client fetches a set in transit at once. One that is still here after this time has been abandoned, and the next
/// night's backup removes it.
const ABANDONED_AFTER_MS: u64 = 20 * 3_600_000;
/// How long a backup waits for a node that is still counting its values, or fetching lost ones.
const VALUES_PATIENCE: Duration = Duration::from_secs(5);
const VALUES_POLL: Duration = Duration::from_millis(20);

pub(crate) struct LiveBackups {
    home: Home,
    ledger: Arc<Ledger>,
    private: Arc<PrivateFile>,
    holder: Option<Arc<Holder>>,
    lineage: Lineage,
    metrics: Arc<Metrics>,
    /// Held while a backup set is being created or deleted.
    changing: Mutex<()>,
    progress: Mutex<Option<BackupProgress>>,
}

impl LiveBackups {
    /// Deletes all sets in transit, because no download outlasts a restart of the node.
    pub(crate) fn new(
        home: Home,
        ledger: Arc<Ledger>,
        private: Arc<PrivateFile>,
        holder: Option<Arc<Holder>>,
        lineage: Lineage,
        metrics: Arc<Metrics>,
    ) -> Self {
        delete_in_transit(&home, |_| true);
        metrics.set_last_backup(LastBackup::Arrived.read(&home).unwrap_or(0));
        Self {
            home,
            ledger,
            private,
            holder,
            lineage,
            metrics,
            changing: Mutex::default(),
            progress: Mutex::default(),
        }
    }

    fn lock(&self) -> Result<MutexGuard<'_, ()>, AdminError> {
        let busy = || AdminError::Conflict("another backup is being created or deleted".to_owned());
        self.changing.try_lock().ok_or_else(busy)
    }

    fn note_success(&self) {
        let time_ms = clock::wall_ms();
        self.metrics.set_last_backup(time_ms);
        warn_unless_noted(LastBackup::Arrived.write(&self.home, time_ms));
    }

    /// Tells later backups, also those of the stopped node, which sets their rotation must spare.
    fn note_values(&self, request: &BackupRequest, time_ms: u64, loss_ms: Option<&Range<u64>>) -> Result<()> {
        if let Some(loss_ms) = loss_ms {
            return LastBackup::Lacking.write(&self.home, loss_ms.end);
        }
        if self.holder.is_none() {
            LastBackup::Whole.forget(&self.home)?;
        } else if !request.no_private {
            LastBackup::Whole.write(&self.home, time_ms)?;
        }
        LastBackup::Lacking.forget(&self.home)
    }

    fn folder(&self, name: &SafeName) -> PathBuf {
        self.home.backup().join(name.as_str())
    }

    fn write(
        &self,
        request: &BackupRequest,
        options: BackupOptions,
        gap: Option<String>,
        progress: &mut OnProgress<'_>,
    ) -> Result<CreatedBackup> {
        let folder = self.folder(&request.name);
        let abandoned = clock::utc(clock::wall_ms().saturating_sub(ABANDONED_AFTER_MS));
        // A continuation with the name of the new set is from the attempt that is now repeated.
        delete_in_transit(&self.home, |set| set.folder == folder || set.manifest.time < abandoned);
        let private = (!request.no_private).then(|| self.private.backing_up());
        let time_ms = clock::wall_ms();
        let time = clock::utc(time_ms);
        let Sealed { bytes, mut omitted } = Sealed::of(&self.home);
        let (private, configuration) = (private.as_ref(), bytes.as_deref());
        let sharing = Sharing::trusted_if(options.trust_linked);
        let new =
            NewSet { folder: &folder, compress: request.compress, sharing, time, private, configuration };
        let skipped = unknown_files(&self.home.data()).context("listing the data folder")?;
        let (created, why_full) = self.write_set(&new, request.since.as_ref(), options, progress)?;
        skipped.iter().for_each(|file| {
            tracing::warn!(?file, "the backup omits a file that does not belong to the node");
        });
        omitted.iter().for_each(|what| tracing::warn!(?what, "the backup omits part of the configuration"));
        let loss_ms = gap.is_some().then(|| LastBackup::loss_ms(&self.home, time_ms));
        warn_unless_noted(self.note_values(request, time_ms, loss_ms.as_ref()));
        omitted.extend(gap.filter(|_| !request.no_private));
        let created = backup::finish(created, why_full, request.keep, Gaps { skipped, omitted, loss_ms })?;
        Ok(CreatedBackup { is_bundle_outdated: is_bundle_outdated(&self.home), ..created })
    }

    /// Also returns why the set is a full one, if the options ask for an incremental one.
    fn write_set(
        &self,
        new: &NewSet<'_>,
        since: Option<&SafeName>,
        options: BackupOptions,
        progress: &mut OnProgress<'_>,
    ) -> Result<(CreatedSet, Option<String>)> {
        let (ledger, lineage) = (&*self.ledger, &self.lineage);
        let attempt = if let Some(base) = since {
            let base = StoredSet::open(&self.folder(base))?;
            return Ok((backup::create_incremental(new, &base, ledger, lineage, progress)?, None));
        } else if let Some(base) = options.network.zip(options.after) {
            backup::create_continuation(new, base, options.maker, ledger, lineage, progress)
        } else if let Some(seconds) = options.full_every {
            backup::own_previous_set(new, Duration::from_secs(seconds))
                .and_then(|base| backup::create_incremental(new, &base, ledger, lineage, progress))
        } else {
            return Ok((backup::create_live(new, ledger, progress)?, None));
        };
        backup::or_full(attempt, new, |new| backup::create_live(new, ledger, progress))
    }

    /// Publishes the progress. Aborts the backup if it was cancelled or the disk is nearly full.
    fn report(&self, progress: SetProgress<'_>, is_cancelled: bool) -> Result<(), SetError> {
        if is_cancelled {
            return Err(SetError::Aborted("the client disconnected, or the node is stopping".to_owned()));
        }
        if free_bytes(&self.home.data()).is_ok_and(|free| free >> 20 < MIN_FREE_MIB) {
            return Err(SetError::Aborted(format!(
                "less than {MIN_FREE_MIB} MiB are free on the node's disk"
            )));
        }
        let SetProgress { done, total, unit, .. } = progress;
        *self.progress.lock() =
            Some(BackupProgress { done, task: progress.task(), total, unit: unit.to_owned() });
        Ok(())
    }
}

/// The lost private values, which only older sets may contain, in words that follow "the set lacks".
fn private_gap(holder: &Holder, is_cancelled: impl Fn() -> bool) -> Option<String> {
    let began = Instant::now();
    let mut lost = holder.lost_rows();
    while lost != Some(0) && began.elapsed() < VALUES_PATIENCE && !is_cancelled() {
        std::thread::sleep(VALUES_POLL);
        lost = holder.lost_rows();
    }
    match lost {
        Some(0) => None,
        Some(rows) => Some(format!(
            "private values that are also missing on the node; keep the older backups. Rows concerned: {rows} ({})",
            holder.losses().unwrap_or_else(|error| error.to_string())
        )),
        None => Some(
            "private values, possibly: the node cannot check for missing values until it and its private store are \
             ready; keep the older backups"
                .to_owned(),
        ),
    }
}

fn warn_unless_noted(noted: Result<()>) {
    if let Err(error) = noted {
        tracing::warn!(error = %format_args!("{error:#}"), "cannot record the time of the backup");
    }
}

fn delete_in_transit(home: &Home, is_abandoned: impl Fn(&StoredSet) -> bool) {
    if let Err(error) = backup::delete_in_transit(&home.backup(), is_abandoned) {
        tracing::warn!(%error, "cannot delete the files that an interrupted backup has left behind");
    }
}

impl BackupStore for LiveBackups {
    fn list(&self) -> Result<Vec<BackupSummary>, AdminError> {
        let sets = StoredSet::all_in(&self.home.backup()).map_err(admin_error)?;
        Ok(sets
            .iter()
            .map(|set| backup::summary(set, set.folder.file_name().unwrap_or_default().as_ref()))
            .collect())
    }

    fn unreadable(&self) -> Result<Vec<String>, AdminError> {
        let errors = StoredSet::unreadable_in(&self.home.backup()).map_err(admin_error)?;
        Ok(errors.iter().map(ToString::to_string).collect())
    }

    fn create(
        &self,
        request: &BackupRequest,
        options: BackupOptions,
        is_cancelled: &(dyn Fn() -> bool + Sync),
    ) -> Result<CreatedBackup, AdminError> {
        let _changing = self.lock()?;
        // This comes first, because values that arrive while the set is written may be too late for it.
        let gap = self.holder.as_deref().and_then(|holder| private_gap(holder, is_cancelled));
        let write =
            || self.write(request, options, gap, &mut |progress| self.report(progress, is_cancelled()));
        let created = thread::at_low_priority("backup", write).flatten().map_err(admin_error);
        *self.progress.lock() = None;
        match &created {
            Ok(created) => {
                let (height, why_full) = (created.manifest.height, created.why_full.as_deref());
                tracing::info!(set = %request.name, height, why_full, "backup created");
                if !options.fetched && !request.no_private {
                    self.note_success();
                }
            }
            Err(error) => tracing::warn!(set = %request.name, %error, "backup failed"),
        }
        created
    }

    fn read(&self, name: &SafeName, file: &SafeName, offset: u64, limit: u64) -> Result<Vec<u8>, AdminError> {
        let set = StoredSet::open(&self.folder(name)).map_err(admin_error)?;
        // An operator may have put other files into the folder, such as the node's keys.
        if !set.names().chain(["manifest.json"]).any(|own| own == file.as_str()) {
            return Err(AdminError::Conflict(format!("the backup {name} has no file {file}")));
        }
        let path = set.folder.join(file.as_str());
        let read = || {
            let mut file = File::open(&path)?;
            file.seek(SeekFrom::Start(offset.min(file.metadata()?.len())))?;
            let mut part = Vec::new();
            file.take(limit).read_to_end(&mut part).map(|_| part)
        };
        read().with_context(|| format!("reading {}", path.display())).map_err(admin_error)
    }

    fn progress(&self) -> Option<BackupProgress> {
        self.progress.lock().clone()
    }

    fn delete(&self, name: &SafeName, has_arrived: bool) -> Result<(), AdminError> {
        let _changing = self.lock()?;
        let folder = self.folder(name);
        if has_arrived {
            StoredSet::open(&folder).map_err(admin_error)?;
            self.note_success();
        }
        backup::gap_mark::delete_set(&folder).map_err(admin_error)
    }
}
