//! Moves a new backup set from a running node into a folder of this machine.
//!
//! For an incremental set, the previous set's files are linked here, and the node writes only a continuation. The links
//! come first, so that the node can still be asked for a full set if they fail.

use std::fs::{self, File};
use std::io::Write as _;
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::Path;
use std::time::Duration;

use anyhow::{Context as _, Result, anyhow, ensure};
use api::{BackupOptions, BackupRequest, CreatedBackup, SafeName};
use ledger::backup::{
    CreatedSet, Manifest, OnProgress, SetError, SetFile, SetProgress, Sharing, StoredSet, check_files,
};
use ledger::durable::{GROUP_READABLE, TempFolder};
use ledger::private::is_private_dump;
use ledger_types::Hash;

use super::remote;
use super::report::with_progress;
use crate::ask::{NoDoubt, warn};
use crate::connection::admin_client::AdminClient;
use dgt::reason::reason;
use dgt::{backup, clock};

/// All downloads use the same name, so that each removes what a killed one has left.
const UNFINISHED: &str = "fetch.tmp";

pub(super) struct Fetch<'a> {
    pub(super) client: &'a AdminClient,
    /// The folder of this machine's sets.
    pub(super) folder: &'a Path,
    /// The time between full sets. `None` if the previous set is never continued.
    pub(super) full_every: Option<Duration>,
    pub(super) sharing: Sharing,
}

/// The unfinished set.
struct Draft {
    /// Inside [`UNFINISHED`], under a name of its own. Where locks do not work, another run can then delete the draft,
    /// but never put its own files in their place.
    folder: TempFolder,
    _unfinished: TempFolder,
    /// The manifest of the previous set, if its dumps and runs are linked into the folder.
    base: Option<Manifest>,
    /// The node that made that set.
    maker: Option<Hash>,
    linked_bytes: u64,
}

impl Fetch<'_> {
    /// Creates a set on the node, and moves it here. The request's `keep` applies to this machine's folder.
    pub(super) fn run(&self, request: BackupRequest) -> Result<CreatedBackup> {
        let (name, keep, no_private) = (request.name.clone(), request.keep, request.no_private);
        let target = self.folder.join(name.as_str());
        let _lock = lock(self.folder)?;
        ensure!(
            target.symlink_metadata().is_err(),
            "{}: already exists; choose a new name",
            target.display()
        );
        let (draft, why_full) = match self.full_every.map(|period| self.link_previous(&target, period)) {
            Some(Ok(draft)) => (draft, None),
            Some(Err(error)) => (self.empty_draft()?, Some(reason(&error))),
            None => (self.empty_draft()?, None),
        };
        let sharing = if why_full.is_some() { self.sharing.for_new_series() } else { self.sharing };
        let options = BackupOptions {
            after: draft.base.as_ref().map(|base| base.block_id),
            network: draft.base.as_ref().map(|base| base.network_id),
            maker: draft.maker,
            trust_linked: sharing == Sharing::Trusted,
            fetched: true,
            ..BackupOptions::default()
        };

        let mut created = remote::create(self.client, &BackupRequest { keep: None, ..request }, options)?;
        created.why_full = created.why_full.or(why_full);
        let fetched = with_progress(|progress| self.receive(draft, &created, &name, progress));
        remote::release(self.client, &name, fetched.is_ok() && !no_private);
        let fetched = fetched.with_context(|| format!("fetching the backup {name}"))?;
        let CreatedBackup { why_full, skipped, omitted, last_whole_ms, lacking_since_ms, .. } = created;
        let loss_ms = last_whole_ms.zip(lacking_since_ms).map(|(start, end)| start..end);
        let fetched = backup::finish(fetched, why_full, keep, backup::Gaps { skipped, omitted, loss_ms })?;
        Ok(CreatedBackup { is_bundle_outdated: created.is_bundle_outdated, ..fetched })
    }

    fn empty_draft(&self) -> Result<Draft> {
        let writing = || format!("writing to {}", self.folder.display());
        let unfinished =
            TempFolder::create_for_backup(&self.folder.join(UNFINISHED)).with_context(writing)?;
        let name = format!("{}-{}", clock::wall_ms(), std::process::id());
        let folder = TempFolder::create_for_backup(&unfinished.path().join(name)).with_context(writing)?;
        Ok(Draft { folder, _unfinished: unfinished, base: None, maker: None, linked_bytes: 0 })
    }

    fn link_previous(&self, target: &Path, full_every: Duration) -> Result<Draft> {
        let base = backup::previous_set(target, full_every)?;
        let maker = Some(backup::maker_of(&base)?);
        let draft = self.empty_draft()?;
        let linked_bytes =
            with_progress(|progress| base.share_ledger(draft.folder.path(), self.sharing, progress))?;
        Ok(Draft { base: Some(base.manifest), maker, linked_bytes, ..draft })
    }

    /// Completes the draft with what the node has created, and publishes it.
    fn receive(
        &self,
        mut draft: Draft,
        created: &CreatedBackup,
        name: &SafeName,
        progress: &mut OnProgress<'_>,
    ) -> Result<CreatedSet> {
        let mut missing = created.manifest.clone();
        let mut bytes = created.written_bytes.saturating_add(created.linked_bytes);
        let manifest = if missing.is_continuation() {
            let joined = draft.base.as_ref().and_then(|base| base.continued_by(&missing));
            joined.context(
                "cannot create an incremental backup, because the node's blocks do not continue the previous backup. \
                 To create a full backup instead, run the command once with --full-every 0s",
            )?
        } else {
            if draft.base.is_some() {
                // The old folder must be gone before the new one takes its name.
                drop(draft);
                draft = self.empty_draft()?;
            }
            missing.files = self.link_closed(&mut draft, created, progress)?;
            bytes = bytes.saturating_sub(draft.linked_bytes);
            created.manifest.clone()
        };

        let folder = draft.folder.path();
        let mut download = Download { client: self.client, set: name, folder, bytes, done: 0 };
        let most_bytes = bytes.saturating_add(draft.linked_bytes);
        let configuration = created.has_configuration.then_some(StoredSet::CONFIGURATION);
        for file in missing.names().map(String::as_str).chain(configuration) {
            download.file(file, most_bytes, progress)?;
        }
        check_files(folder, missing, progress)?;
        StoredSet::configuration_in(folder)?;
        manifest.write(folder)?;
        // Nothing has looked at the linked files since they were linked, and older sets are about to be deleted.
        for file in manifest.names().map(String::as_str).chain(configuration) {
            ensure!(
                folder.join(file).is_file(),
                "{file} has vanished from the unfinished backup; is another backup being fetched into {}?",
                self.folder.display()
            );
        }

        let target = self.folder.join(name.as_str());
        draft.folder.publish(&target).with_context(|| format!("creating {}", target.display()))?;
        let set = StoredSet { folder: target, manifest };
        Ok(CreatedSet { set, linked_bytes: draft.linked_bytes, is_incremental: created.is_incremental })
    }

    /// Shares each dump of a closed file with the newest set that has it. Returns the other dumps.
    fn link_closed(
        &self,
        draft: &mut Draft,
        created: &CreatedBackup,
        progress: &mut OnProgress<'_>,
    ) -> Result<Vec<SetFile>> {
        let sharing = if self.full_every.is_some() { self.sharing.for_new_series() } else { self.sharing };
        let earlier = if sharing == Sharing::Nothing { Vec::new() } else { StoredSet::all_in(self.folder)? };
        let mut others = Vec::new();
        for file in &created.manifest.files {
            let set = earlier.iter().rfind(|set| file.closed.is_some() && set.manifest.files.contains(file));
            match set.map(|set| set.share_dump(file, draft.folder.path(), sharing, progress)) {
                Some(Ok(bytes)) => draft.linked_bytes += bytes,
                None | Some(Err(SetError::NoLink { .. })) => others.push(file.clone()),
                Some(Err(error)) => {
                    warn(
                        NoDoubt::Recovering,
                        format_args!(
                            "the new backup does not reuse a file of an earlier backup, because the earlier backup \
                             may be damaged: {error}"
                        ),
                    );
                    others.push(file.clone());
                }
            }
        }
        Ok(others)
    }
}

fn lock(parent: &Path) -> Result<File> {
    let folder = fs::create_dir_all(parent).and_then(|()| File::open(parent));
    let folder = folder.with_context(|| format!("--fetch {}", parent.display()))?;
    match folder.try_lock() {
        Err(fs::TryLockError::WouldBlock) => {
            Err(anyhow!("another backup is being fetched into {}", parent.display()))
        }
        // Some network file systems cannot lock a folder. There, runs that collide fail.
        Ok(()) | Err(fs::TryLockError::Error(_)) => Ok(folder),
    }
}

struct Download<'a> {
    client: &'a AdminClient,
    set: &'a SafeName,
    folder: &'a Path,
    /// The size of all files to fetch, if the linked ones are as large as the node's.
    bytes: u64,
    done: u64,
}

impl Download<'_> {
    /// Fails if the files so far have more than `most_bytes`.
    fn file(&mut self, name: &str, most_bytes: u64, progress: &mut OnProgress<'_>) -> Result<()> {
        // This also makes sure that the name does not lead out of the folder.
        let name: SafeName =
            name.parse().map_err(|rule| anyhow!("the backup contains a file {name:?}, but {rule}"))?;
        let path = self.folder.join(name.as_str());
        let writing = || format!("writing {}", path.display());
        let mode = if is_private_dump(name.as_str()) { 0o600 } else { GROUP_READABLE };
        let mut file =
            File::options().write(true).create_new(true).mode(mode).open(&path).with_context(writing)?;
        let mut offset = 0;
        loop {
            let part = self.client.bytes(&format!("/backups/{}/{name}?offset={offset}", self.set))?;
            if part.is_empty() {
                return file.sync_all().with_context(writing);
            }
            offset += part.len() as u64;
            self.done += part.len() as u64;
            ensure!(self.done <= most_bytes, "the node sends more data than the backup contains");
            file.write_all(&part).with_context(writing)?;
            // All files are one task, so that its rate tells the time left.
            let (done, total) = (self.done.min(self.bytes), self.bytes);
            progress(SetProgress {
                action: "fetching",
                file: self.set.as_str(),
                unit: "bytes",
                done,
                total,
            })?;
        }
    }
}
