//! `dgt backup create`.

use std::io::Write;
use std::num::NonZeroUsize;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use anyhow::{Context as _, Error, Result, anyhow, bail, ensure};
use api::{BackupOptions, BackupRequest, CreatedBackup};
use clap::{ArgGroup, Args};
use genesis::Genesis;
use ledger::backup::{CreatedSet, NewSet, OnProgress, SetError, Sharing, StoredSet, unknown_files};
use ledger::durable::TempFolder;
use ledger::private::PrivateFile;
use ledger::store::FileName;
use ledger::{Ledger, OpenOptions};

use super::fetch::Fetch;
use super::report::{print_configuration, print_manifest, with_progress};
use super::{remote, stream};
use crate::ask::{NoDoubt, refuse_gaps, tell, warn};
use crate::connection::admin_client::{AdminClient, OptionalAdmin};
use crate::local::own_node::open_ports;
use crate::local::place::{Place, read_network};
use crate::local::process::wait_until;
use crate::outcome::{RefusalCode, refusal};
use crate::output::printable;
use dgt::backup::configuration::{Sealed, check_writer};
use dgt::backup::last_backup::LastBackup;
use dgt::home::{Home, unexported_key};
use dgt::reason::reason;
use dgt::{backup, clock};

#[derive(Debug, Args)]
#[command(group = ArgGroup::new("node").args(["url", "home", "directory"]))]
pub(crate) struct Create {
    /// The folder to create for the backup, which must not exist yet. A running node writes only into the subfolder
    /// `backup` of the node's folder; with --url, pass only the backup's name. With -, a full backup is written to
    /// standard output as a tar archive.
    #[arg(value_name = "BACKUP")]
    set: PathBuf,
    #[command(flatten)]
    place: Place,
    #[command(flatten)]
    admin: OptionalAdmin,
    /// Compress the dumps with gzip.
    #[arg(long)]
    compress: bool,
    /// Leave out the values of private columns.
    #[arg(long)]
    no_private: bool,
    /// Create an incremental backup: hard-link the files of this earlier backup, and write only the newer blocks.
    #[arg(long, value_name = "BACKUP")]
    since: Option<PathBuf>,
    /// Like --since, but continue the newest backup in the destination folder (with --fetch, in DIR). If there is none,
    /// or it cannot be continued, create a full backup.
    #[arg(long, conflicts_with = "since")]
    incremental: bool,
    /// With --incremental, create a full backup once the last full backup is this old.
    #[arg(long, value_name = "TIME", value_parser = crate::duration::parse)]
    #[arg(default_value = "30d", requires = "incremental")]
    full_every: Duration,
    /// Link the files of earlier backups without reading them again, so damage to them goes unnoticed. When
    /// --incremental creates a full backup, that backup then links no files.
    #[arg(long)]
    trust_linked: bool,
    /// Afterwards, keep only the newest N backups of this network in the destination folder, and delete the others.
    #[arg(long, value_name = "N")]
    keep: Option<NonZeroUsize>,
    /// Move the new backup from the node into this folder, and verify it there. --keep then applies to this folder.
    #[arg(long, value_name = "DIR", requires = "url", conflicts_with_all = ["home", "directory"])]
    fetch: Option<PathBuf>,
    /// Fail unless the node is running. Use this in scheduled jobs: the backup of a stopped node locks the node's folder,
    /// so the node cannot start until the backup ends.
    #[arg(long)]
    running: bool,
    /// With --running, first wait up to this long for the node to start.
    #[arg(long, value_name = "SECONDS", requires = "running", conflicts_with = "url")]
    wait: Option<u32>,
}

impl Create {
    pub(super) fn run(mut self, out: &mut dyn Write) -> Result<()> {
        self.wait_for_node()?;
        if self.set == Path::new("-") {
            let created = self.streamed()?;
            return self.report(
                &mut std::io::stderr(),
                &CreatedBackup { folder: "standard output".to_owned(), ..created },
            );
        }
        if let Some(path) = self.fetch.iter().chain([&self.set]).find(|path| looks_remote(path)) {
            let path = printable(&path.to_string_lossy());
            return Err(refusal(
                RefusalCode::Usage,
                format_args!(
                    "{path} is a folder on this machine. If you mean that folder, write ./{path}. To write to remote \
                     storage, see docs/reference/backups.md#to-a-bucket"
                ),
            ));
        }
        let created = match (self.client()?, &self.fetch) {
            (Some(client), Some(folder)) => {
                let fetch =
                    Fetch { client: &client, folder, full_every: self.period(), sharing: self.sharing() };
                fetch.run(self.request()?)?
            }
            (Some(client), None) => {
                let options = BackupOptions {
                    full_every: self.period().map(|period| period.as_secs()),
                    trust_linked: self.trust_linked,
                    ..BackupOptions::default()
                };
                remote::create(&client, &self.request()?, options)?
            }
            (None, _) => {
                self.check_may_lock()?;
                let created = self.of_stopped_node()?;
                self.note_success();
                created
            }
        };
        self.report(out, &created)
    }

    /// Whoever starts a node and its backup together cannot know when the node will have opened its ports.
    fn wait_for_node(&self) -> Result<()> {
        if let Some(seconds) = self.wait
            && let Some(home) = home_around(&self.place.data()?)
            && open_ports(&home).is_none()
        {
            eprintln!("waiting up to {seconds} s for the node in {} to start", home.path().display());
            let deadline = Instant::now() + Duration::from_secs(seconds.into());
            wait_until(deadline, || Ok(open_ports(&home).is_some()))?;
        }
        Ok(())
    }

    /// Creates the set where the node keeps its own, and moves it to standard output.
    fn streamed(&mut self) -> Result<CreatedBackup> {
        ensure!(
            self.since.is_none() && !self.incremental && self.keep.is_none() && self.fetch.is_none(),
            "a backup on standard output is always a full backup, and is not stored on the node: leave out --since, \
             --incremental, --keep and --fetch"
        );
        let (name, data) = (stream::begin()?, self.place.data()?);
        let home = home_around(&data);
        if let Some(client) = self.admin.client_or_running(home.as_ref())? {
            self.set = name.into();
            let (request, options) =
                (self.request()?, BackupOptions { fetched: true, ..BackupOptions::default() });
            let created = remote::create(&client, &request, options)?;
            return stream::from_node(&client, &request, &created).map(|()| created);
        }
        self.check_may_lock()?;
        let scratch;
        self.set = match home {
            Some(home) => home.backup().join(name),
            None => {
                let folder = std::env::temp_dir().join(format!("dgt-{}-{name}", std::process::id()));
                scratch =
                    TempFolder::create(&folder).with_context(|| format!("creating {}", folder.display()))?;
                scratch.path().join(name)
            }
        };
        let created = self.of_stopped_node()?;
        stream::from_folder(&self.set, &created)?;
        self.note_success();
        Ok(created)
    }

    /// Call this before the node's files are read directly, which takes the lock on the data folder.
    fn check_may_lock(&self) -> Result<()> {
        if !self.running {
            return Ok(());
        }
        let data = self.place.data()?;
        let home = home_around(&data);
        if let Some(home) = home.as_ref().filter(|home| open_ports(home).is_some()) {
            bail!("a running node can write a backup only to {}", home.backup().join("NAME").display());
        }
        bail!(
            "no node is running in {}, so no backup was made. Start the node, or leave out --running to back up the \
             stopped node",
            home.as_ref().map_or(data.as_path(), Home::path).display()
        )
    }

    fn of_stopped_node(&self) -> Result<CreatedBackup> {
        let home = home_around(&self.place.data()?);
        let Sealed { bytes, mut omitted } = home.as_ref().map(Sealed::of).unwrap_or_default();
        let created = with_progress(|progress| self.of_stopped(bytes.as_deref(), progress));
        let (created, why_full) = created.map_err(|error| with_advice(error, home.as_ref()))?;
        // The node has proved to be stopped, so nobody is fetching from it.
        if let Some(home) = &home
            && let Err(error) = backup::delete_in_transit(&home.backup(), |set| set.folder != self.set)
        {
            warn(
                NoDoubt::TooLate,
                format_args!("cannot delete the leftover files of an interrupted backup: {error}"),
            );
        }
        let skipped = unknown_files(&self.place.data()?).context("listing the data folder")?;
        let is_bundle_outdated = home.as_ref().is_some_and(unexported_key::is_bundle_outdated);
        let loss_ms = home.and_then(|home| LastBackup::known_loss_ms(&home, clock::wall_ms()));
        if loss_ms.is_some() && !self.no_private {
            omitted.push(
                "private values, because the node was missing some at its last backup, or its private store was lost \
                 or replaced; keep the older backups until a backup of the running node no longer reports this"
                    .to_owned(),
            );
        }
        let created =
            backup::finish(created, why_full, self.keep, backup::Gaps { skipped, omitted, loss_ms })?;
        Ok(CreatedBackup { is_bundle_outdated, ..created })
    }

    /// Tells a stopped node of its backup. Its folder may be read-only, which is no fault of the set.
    fn note_success(&self) {
        let home = self.place.data().ok().and_then(|data| home_around(&data));
        let Some(home) = home.filter(|home| check_writer(home).is_ok()) else { return };
        let now_ms = clock::wall_ms();
        let mut noted = LastBackup::note_store(&home, now_ms);
        if !self.no_private {
            noted = noted.and(LastBackup::Arrived.write(&home, now_ms));
        }
        if let Err(error) = noted
            && home.fix_for_access(&error).is_none()
        {
            warn(NoDoubt::TooLate, format_args!("cannot record the time of the backup: {}", reason(&error)));
        }
    }

    fn report(&self, out: &mut dyn Write, created: &CreatedBackup) -> Result<()> {
        for file in &created.skipped {
            tell(format_args!(
                "note: {} is not one of the node's files, so the backup does not contain it; `dgt dump` can save \
                 that file separately",
                printable(file)
            ));
        }
        writeln!(out, "{}: created", printable(&created.folder))?;
        if let Some(reason) = &created.why_full {
            writeln!(out, "  full     {}", printable(reason))?;
        }
        print_manifest(out, &created.manifest)?;
        print_configuration(out, created.has_configuration)?;
        writeln!(out, "  bytes    {} written, {} linked", created.written_bytes, created.linked_bytes)?;
        created.deleted.iter().try_for_each(|folder| writeln!(out, "{}: deleted", printable(folder)))?;
        let mut gaps = Vec::new();
        for what in &created.omitted {
            // The node lists a spared backup among the omissions, although nothing is lost.
            if what.starts_with("private values, so --keep has spared") {
                tell(format_args!("note: the set contains no {}", printable(what)));
            } else {
                // Scripts from the manual search for "warning: the set lacks" before they delete older backups.
                gaps.push(format!("the set lacks {}", printable(what)));
            }
        }
        if created.is_bundle_outdated {
            gaps.push(format!(
                "the set lacks a current key bundle: {}. Save a new bundle with `dgt keys export FILE`",
                unexported_key::WARNING
            ));
        }
        if gaps.is_empty() { Ok(()) } else { refuse_gaps(gaps.join("\n")) }
    }

    /// The time between full sets, if the others are to be incremental.
    fn period(&self) -> Option<Duration> {
        self.incremental.then_some(self.full_every)
    }

    fn sharing(&self) -> Sharing {
        Sharing::trusted_if(self.trust_linked)
    }

    /// A client for --url, or for the node that runs in the folder, if the set is one that it can write. The paths
    /// then become names.
    fn client(&mut self) -> Result<Option<AdminClient>> {
        let home = home_around(&self.place.data()?);
        let name_in = |home: &Home, set: &Path| {
            let is_there = std::path::absolute(set).ok()?.parent()?.canonicalize().ok()?
                == home.backup().canonicalize().ok()?;
            set.file_name().filter(|_| is_there).map(PathBuf::from)
        };
        let Some((name, home)) = home.and_then(|home| Some((name_in(&home, &self.set)?, home))) else {
            return self.admin.client();
        };
        let client = self.admin.client_or_running(Some(&home))?;
        if client.is_some() {
            self.set = name;
            self.since = self.since.take().map(|base| name_in(&home, &base).unwrap_or(base));
        }
        Ok(client)
    }

    fn request(&self) -> Result<BackupRequest> {
        let since = self.since.as_deref().map(remote::name_of).transpose()?;
        Ok(BackupRequest {
            name: remote::name_of(&self.set)?,
            compress: self.compress,
            since,
            keep: self.keep,
            no_private: self.no_private,
        })
    }

    /// Also returns why the set is a full one in spite of --incremental.
    fn of_stopped(
        &self,
        configuration: Option<&[u8]>,
        progress: &mut OnProgress<'_>,
    ) -> Result<(CreatedSet, Option<String>)> {
        let data = self.place.data()?;
        let (time, store) = (clock::utc(clock::wall_ms()), PrivateFile::in_folder(&data));
        let private = (!self.no_private).then(|| store.backing_up());
        let private = private.as_ref();
        let (compress, sharing) = (self.compress, self.sharing());
        let new = NewSet { folder: &self.set, compress, sharing, time, private, configuration };
        if let Some(base) = &self.since {
            return Ok((self.continue_set(&new, &StoredSet::open(base)?, progress)?, None));
        }
        let Some(period) = self.period() else { return Ok((new.of_stopped(&data, progress)?, None)) };
        let attempt =
            backup::own_previous_set(&new, period).and_then(|base| self.continue_set(&new, &base, progress));
        backup::or_full(attempt, &new, |new| Ok(new.of_stopped(&data, progress)?))
    }

    fn continue_set(
        &self,
        new: &NewSet<'_>,
        base: &StoredSet,
        progress: &mut OnProgress<'_>,
    ) -> Result<CreatedSet> {
        let file = self.place.network_file()?;
        let genesis =
            read_network(&file.context("an incremental backup needs the node's etc/network.toml")?)?;
        let mut options = dgt::ledger_options(&self.place.data()?, &genesis);
        if self.trust_linked {
            // Checking all pages would read more than the linked files have. A node opens large stores this way, too.
            options.check_bytes = 0;
        }
        backup::create_incremental(new, base, &open_with(&options)?, &genesis.lineage, progress)
    }
}

/// Whether a path is written as rclone and scp write a remote one, such as `vault:sets`, or stands for a stream.
fn looks_remote(path: &Path) -> bool {
    let text = path.to_string_lossy();
    let is_name = |name: &str| !name.is_empty() && name.bytes().all(|byte| byte.is_ascii_alphabetic());
    text == "-" || text.split_once(':').is_some_and(|(name, _)| is_name(name) || name == "s3")
}

fn with_advice(error: Error, home: Option<&Home>) -> Error {
    match (error.downcast_ref(), home) {
        (Some(SetError::Lock(lock)), Some(home)) if lock.may_be_node() => {
            anyhow!(
                "{error} A running node can write a backup to its own folder: run `dgt backup create {}`. For another \
                 folder, run `dgt backup create NAME --fetch FOLDER --url URL` with the URL of the node's admin port",
                home.backup().join("NAME").display()
            )
        }
        _ => error,
    }
}

/// The node's folder to which a data folder belongs. A DATA_DIR need not be in one, and beside `/data` is the machine's
/// own `/etc`.
pub(super) fn home_around(data: &Path) -> Option<Home> {
    let folder = data.parent().filter(|folder| folder.parent().is_some())?;
    Home::new(folder).ok().filter(|home| home.data() == data)
}

/// Opens a ledger as a starting node would, but never creates one.
pub(super) fn open_existing(data: &Path, genesis: &Genesis) -> Result<Ledger> {
    open_with(&dgt::ledger_options(data, genesis))
}

fn open_with(options: &OpenOptions) -> Result<Ledger> {
    let data = &options.directory;
    ensure!(FileName::pairs_in(data) > 0, "there is no ledger in {}", data.display());
    Ok(Ledger::open(options)?)
}
