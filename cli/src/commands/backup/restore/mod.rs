//! `dgt backup restore`. No ledger or configuration changes until the whole set has been verified.

mod gaps;
mod network;
mod private;
mod settings;
mod votes;

use std::io::Write;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, anyhow, bail, ensure};
use clap::Args;
use dgt_client::proof::Unvoted;
use genesis::Genesis;
use ledger::backup::{Manifest, OnProgress, Restoring, SetError, Staged, StoredSet};
use ledger::durable::create_private_folder;
use ledger::private::{PRIVATE_FILE, is_private_dump};
use ledger::store::FileLock;
use ledger_types::NetworkId;

use self::network::{Network, Origin, adopt_rollbacks, adopted_ids};
use self::private::{Maker, PrivateChoice, PrivateStore};
use super::create::{home_around, open_existing};
use super::report::{print_manifest, with_progress};
use super::unpack::Unpacked;
use super::verify::{is_from_validator, private_gap};
use crate::ask::{NoDoubt, refuse_gaps, refuse_incomplete, tell, warn};
use crate::local::node_flags::settings_of;
use crate::local::place::{Place, next_start};
use crate::output::printable;
use crate::output::progress::Progress;
use crate::proof::unvoted::AcceptUnvoted;
use crate::recovery::verification::verify_files;
use dgt::backup;
use dgt::backup::configuration::{Configuration, OtherNode, Placed, check_writer, put};
use dgt::home::Home;
use dgt::home::network_file::write_whole;
use dgt::home::unfinished_restore::UnfinishedRestore;
use dgt::home::unused::has_ledger;
use dgt::reason::reason;

#[derive(Debug, Args)]
pub(crate) struct Restore {
    /// The backup's folder, a tar archive of that folder, or - for an archive on standard input.
    #[arg(value_name = "BACKUP")]
    set: PathBuf,
    #[command(flatten)]
    place: Place,
    /// The network file with which the node will start. The backup is checked against this file [default:
    /// etc/network.toml in the node's folder, else the file in the backup].
    #[arg(long, env = "DGT_NETWORK_FILE", value_name = "FILE")]
    network: Option<PathBuf>,
    /// Replace the files of an existing ledger.
    #[arg(long)]
    replace: bool,
    /// Which private store the node uses after the restore [default: the node's own, or the backup's if the node has
    /// none].
    #[arg(long, value_name = "WHOSE")]
    private: Option<PrivateStore>,
    /// Let --private delete the node's own private store, which may contain the only copy of newer values.
    #[arg(long, requires = "private")]
    discard_private: bool,
    /// Restore from plain LMDB dumps. BACKUP is then a folder without a manifest, which contains a NAME.lmdb.dump for
    /// each file of a stopped node, and a copy of the node's folder `etc`.
    #[arg(long)]
    dumps: bool,
    /// Restore only the configuration and the private values, for a node whose ledger is intact or comes from another
    /// source.
    #[arg(long, conflicts_with = "dumps")]
    no_ledger: bool,
    /// Only check that the ledger can be restored, in a folder that nobody will start. The node's keys and its
    /// configuration are not needed then.
    #[arg(long, conflicts_with_all = ["no_ledger", "replace"])]
    trial: bool,
    /// Check only the backup's digests, and skip verifying the chain.
    #[arg(long)]
    no_verify: bool,
    #[command(flatten)]
    unvoted: AcceptUnvoted,
}

/// The configuration in a set, or why this node cannot have it.
type Saved = Result<Configuration>;

impl Restore {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<()> {
        let data = self.place.data()?;
        let is_home = Home::new(&data).is_ok_and(|home| home.keys().join("net.priv").exists());
        ensure!(
            !is_home,
            "{} is a node's folder, not its data folder. To restore into this node, pass the folder with --home",
            data.display()
        );
        let home = home_around(&data);
        if let Some(home) = &home {
            mark_keys(home)?;
            mark_unfinished(home, UnfinishedRestore::NoSet)?;
            if UnfinishedRestore::read(home).is_some() && !Unpacked::is_missing_or_empty(&self.set) {
                mark_unfinished(home, UnfinishedRestore::Set)?;
            }
        }
        let set = self.unpack(&data, home.as_ref())?;
        self.restore(out, &set, &data, home.as_ref()).map_err(|error| match set.explain(error) {
            error if reason(&error).contains(&format!("{PRIVATE_FILE}.dump")) => {
                anyhow!("{}. To restore everything except that dump, pass `--private node`", reason(&error))
            }
            error => error,
        })
    }

    fn unpack(&self, data: &Path, home: Option<&Home>) -> Result<Unpacked> {
        // A running node must not have its disk filled, nor another restore its files replaced.
        let lock = || {
            create_private_folder(data).with_context(|| format!("creating {}", data.display()))?;
            anyhow::Ok(FileLock::take(&data.join("node.lock"))?)
        };
        let _lock = Unpacked::is_archive(&self.set).then(lock).transpose()?;
        // If this command is killed, a purge finds the private values there.
        let folder = home.map_or_else(|| data.to_owned(), Home::backup);
        Unpacked::of(&self.set, &folder.join("unpack.tmp"))
    }

    fn restore(&self, out: &mut dyn Write, set: &Unpacked, data: &Path, home: Option<&Home>) -> Result<()> {
        let failure = || format!("{}: nothing was restored", set.name());
        let saved = self.saved(set.folder(), home)?;
        if let Some(home) = home.filter(|_| saved.as_ref().is_ok_and(Configuration::shows_login)) {
            mark_unfinished(home, UnfinishedRestore::SetWithLogin)?;
        }
        // Nothing seals the file beside dumps, so it never overrules a given one.
        let offered = saved.as_ref().ok().filter(|_| !self.dumps || self.network.is_none());
        let network = Network::choose(&self.place, self.network.as_deref(), offered)?;
        let staged = with_progress(|progress| self.stage(set, data, network.as_ref(), progress))?;
        // Nothing seals the file beside dumps, so it may be anybody's.
        let adopted = adopted_ids(&self.place, saved.as_ref().ok().filter(|_| !self.dumps));
        let notes = self.check(out, &staged, network.as_ref(), &adopted).with_context(failure)?;
        let check_votes = |network: &Network| votes::problem(staged.folder(), home, &network.genesis);
        let voteless = Progress::during("reading the votes", || {
            network.as_ref().filter(|_| !self.no_ledger).map_or(Ok(None), check_votes)
        });
        if let Some(problem) = voteless.with_context(failure)? {
            refuse_incomplete(problem).with_context(failure)?;
        }
        self.check_no_blocks_left_out(set.folder(), staged.manifest()).with_context(failure)?;
        let mut omissions = not_restored(set.folder(), staged.manifest(), &saved);
        let mut loss = None;
        if let Err(cause) = &saved
            && (self.no_ledger || home.is_none_or(|home| Configuration::in_folder(home.path()).is_bare()))
        {
            let problem = format!(
                "the node's configuration (settings, tokens, certificates) was not restored: {}",
                reason(cause)
            );
            let is_for_this_node = !self.trial && !cause.is::<OtherNode>();
            if is_for_this_node
                && home.is_some_and(|home| self.had_configuration(set.folder(), staged.manifest(), home))
            {
                loss = Some(format!("{problem}. If you only want to check the backup, add --trial"));
            } else {
                omissions.insert(0, problem);
            }
        }
        for omission in omissions {
            tell(format_args!("note: {}", printable(&omission)));
        }
        if let Some(note) = note_on_origin(network.as_ref()) {
            tell(format_args!("note: {note}"));
        }
        let maker = match &saved {
            Ok(_) if !self.dumps => Maker::This,
            Err(error) if error.is::<OtherNode>() => {
                Maker::Other { own: home.and_then(|home| settings_of(home).ok()?.private_member) }
            }
            _ => Maker::Unknown,
        };
        let private =
            PrivateChoice::new(self.private, self.discard_private, &staged, set.folder(), data, maker)
                .with_context(failure)?;

        // The configuration goes first: without it, a node would serve this ledger without its login.
        let placed = saved.as_ref().ok().zip(home).map(|(saved, home)| saved.restore(home)).transpose();
        let placed = placed.context("the ledger was not restored")?.unwrap_or_default();
        private.apply(&staged, set.folder(), home).context("the ledger was not restored")?;
        let manifest = if self.no_ledger { staged.manifest().clone() } else { staged.publish()? };
        // A ledger that stays has not had the rollbacks of a newer file.
        let is_new = |it: &&Network| it.origin != Origin::Folder && !(self.no_ledger && has_ledger(data));
        let mut gaps = Vec::new();
        gaps.extend(home.and_then(|home| UnfinishedRestore::remove(home).err()).map(|error| reason(&error)));
        if let Some((network, home)) = network.as_ref().filter(is_new).zip(home) {
            let text = network.genesis.file.to_toml();
            match check_writer(home) {
                Ok(()) => put(home, Path::new("etc/network.toml"), text.as_bytes(), 0o644)?,
                Err(error) => gaps.push(format!("etc/network.toml was not written: {error}")),
            }
        }

        if self.no_ledger {
            writeln!(out, "{}: the ledger is unchanged", data.display())?;
        } else {
            writeln!(out, "{}: restored", data.display())?;
            print_manifest(out, &manifest)?;
        }
        print_placed(out, &placed)?;
        if let Some((saved, home)) = saved.as_ref().ok().zip(home) {
            settings::print_changes(out, saved, home)?;
        }
        private.report(out)?;
        notes.iter().try_for_each(|note| writeln!(out, "{note}"))?;
        if home.is_some_and(gaps::lacks_private_store) {
            tell("note: the node has no private values; it will fetch the values that other holders store");
        }
        gaps.extend(home.into_iter().flat_map(gaps::of));
        gaps.iter().for_each(|gap| warn(NoDoubt::TooLate, printable(gap)));
        if !self.no_ledger
            && let Some(network) = network
        {
            advise(out, data, &network.genesis)?;
        }
        self.refuse_losses(loss, set.folder(), home)
    }

    /// Ends a finished restore with exit code 5 if the node lacks something. `loss` concerns its configuration.
    fn refuse_losses(&self, loss: Option<String>, set: &Path, home: Option<&Home>) -> Result<()> {
        let mut losses: Vec<String> = loss.into_iter().collect();
        losses.extend(private_gap(set).map(str::to_owned));
        if !self.trial {
            losses.extend(home.and_then(gaps::moved_certificate));
        }
        let lines: Vec<String> = losses.iter().map(|loss| printable(loss)).collect();
        if lines.is_empty() { Ok(()) } else { refuse_gaps(lines.join("\n")) }
    }

    /// Whether the backed-up node had settings, tokens or certificates, or may have had them.
    fn had_configuration(&self, set: &Path, manifest: &Manifest, home: &Home) -> bool {
        if let Ok(Some(sealed)) = StoredSet::configuration_in(set) {
            return !Configuration::open(&sealed, home).is_ok_and(|saved| saved.is_bare());
        }
        if self.dumps {
            return !Configuration::in_folder(set).is_bare();
        }
        is_from_validator(&StoredSet { folder: set.to_owned(), manifest: manifest.clone() }).unwrap_or(true)
    }

    fn saved(&self, set: &Path, home: Option<&Home>) -> Result<Saved> {
        let sealed = StoredSet::configuration_in(set)?;
        let open = || {
            let home = home.context("DATA_DIR is not in a node's folder")?;
            check_writer(home)?;
            if self.dumps {
                ensure!(set.join("etc").exists(), "there is no folder `etc` next to the dumps");
                return Ok(Configuration::in_folder(set));
            }
            let sealed = sealed.context("the backup contains none")?;
            ensure!(
                home.keys().join("net.priv").exists(),
                "it can be decrypted only with the node's keys. Run `dgt keys import`, and then restore again; add \
                 --no-ledger if the ledger is already restored"
            );
            Configuration::open(&sealed, home)
        };
        Ok(open())
    }

    /// Rebuilds the ledger's files in a staging folder, up to the set's newest block.
    fn stage(
        &self,
        unpacked: &Unpacked,
        data: &Path,
        network: Option<&Network>,
        progress: &mut OnProgress<'_>,
    ) -> Result<Staged> {
        let lineage = network.map(|network| &network.genesis.lineage);
        let with_private = self.private.is_none_or(|store| store == PrivateStore::Set);
        let restoring =
            Restoring { set: unpacked.folder(), data, lineage, replace: self.replace, with_private };
        if self.dumps {
            return Ok(restoring.stage_dumps(progress)?);
        } else if self.no_ledger {
            return Ok(restoring.stage_no_ledger(progress)?);
        }
        let set = match StoredSet::open(unpacked.folder()) {
            Err(error @ SetError::NoSet { .. }) if unpacked.folder().join("merkle-01.lmdb.dump").exists() => {
                bail!("{error}; if these are dumps of a stopped node's files, pass --dumps")
            }
            set => set?,
        };
        if set.manifest.increment.is_none() {
            return Ok(restoring.stage(progress)?);
        }
        let network = network
            .context("an incremental backup needs the node's etc/network.toml: restore that file first, or pass --network")?;
        let staged = restoring.stage(progress)?;
        let genesis = network.as_of(set.manifest.network_id);
        let ledger = open_existing(staged.folder(), &genesis)?;
        backup::apply_runs(&set, ledger, &genesis, progress)
            .with_context(|| format!("{}: nothing was restored", unpacked.name()))?;
        Ok(staged)
    }

    /// Applies the rollbacks since the set was made, and verifies the result. Returns a note on each rollback. A
    /// committee that nobody voted for causes a warning, unless the node has `adopted` it before.
    fn check(
        &self,
        out: &mut dyn Write,
        staged: &Staged,
        network: Option<&Network>,
        adopted: &[NetworkId],
    ) -> Result<Vec<String>> {
        let (mut notes, mut file) = (Vec::new(), None);
        if self.no_ledger {
            return Ok(notes);
        }
        if let Some(network) = network {
            let then = network.as_of(staged.manifest().network_id);
            notes = Progress::during("applying later rollbacks", || {
                adopt_rollbacks(staged.folder(), &then.lineage, &network.genesis.lineage)
            })?;
            write_whole(file.insert(staged.folder().join("network.toml")), &network.genesis.file.to_toml())?;
        }
        if !self.no_verify {
            verify_files(out, staged.folder(), file.as_deref(), false, |unvoted, lineage| {
                let is_new = |block: &&Unvoted| !adopted.iter().any(|id| block.is_confirmed_by(*id, lineage));
                self.unvoted.confirm(&Vec::from_iter(unvoted.iter().filter(is_new).cloned()), lineage)
            })?;
        }
        Ok(notes)
    }

    fn check_no_blocks_left_out(&self, set: &Path, restored: &Manifest) -> Result<()> {
        if self.dumps
            && let Ok(whole) = Manifest::read(set)
            && whole.height > restored.height
        {
            return refuse_incomplete(format_args!(
                "the backup also contains the blocks {} to {}, which --dumps leaves out. To restore those blocks too, \
                 run the command without --dumps",
                restored.height + 1,
                whole.height
            ));
        }
        Ok(())
    }
}

/// What the set has, or should have had, that did not reach the node.
fn not_restored(set: &Path, manifest: &Manifest, saved: &Saved) -> Vec<String> {
    let omitted = saved.iter().flat_map(|saved| &saved.omitted);
    let mut gaps: Vec<_> = omitted.map(|what| format!("the backup is missing {what}")).collect();
    let entries = std::fs::read_dir(set).and_then(Iterator::collect::<Result<Vec<_>, _>>);
    gaps.extend(entries.as_ref().err().map(|error| format!("the backup's files cannot be listed: {error}")));
    let names = entries.iter().flatten().map(|entry| entry.file_name().to_string_lossy().into_owned());
    let others = names.filter(|name| {
        name.contains(".lmdb") && !is_private_dump(name) && manifest.names().all(|own| own != name)
    });
    gaps.extend(
        others.map(|name| format!("{name} is not a dump of one of the node's files, so it was left out")),
    );
    gaps
}

/// If the restore fails, a script or a service may still start the node. That must not create a network with its keys.
fn mark_keys(home: &Home) -> Result<()> {
    let has_only_keys = home.keys().join("vote.priv").exists() && !home.network_file().exists();
    if has_only_keys && !home.has_network_marker().exists() && check_writer(home).is_ok() {
        home.mark_keys_as_of_a_network().context(
            "nothing was restored: cannot record that the node's keys belong to an existing network",
        )?;
    }
    Ok(())
}

/// Tells the next start that an empty folder is still waiting for its backup.
fn mark_unfinished(home: &Home, found: UnfinishedRestore) -> Result<()> {
    let is_empty_node = home.keys().join("net.priv").exists() && !has_ledger(&home.data());
    if is_empty_node && check_writer(home).is_ok() {
        found.write(home).context("nothing was restored: cannot record that a restore has begun")?;
    }
    Ok(())
}

/// Why the node may not get the network's current file.
fn note_on_origin(network: Option<&Network>) -> Option<&'static str> {
    match network.map(|network| network.origin) {
        None => Some("the backup was not checked against a network file; name one with --network"),
        Some(Origin::Set) => Some(
            "the network file comes from the backup; if the network was rolled back after the backup, restore again \
             with --replace --network FILE",
        ),
        Some(Origin::SetAhead) => Some(
            "the backup was made after a rollback that is missing from the given network file, so the node now uses \
             the backup's network file. Replace your copy, such as site/network.toml, with the node's \
             etc/network.toml",
        ),
        Some(Origin::Folder | Origin::Given) => None,
    }
}

fn print_placed(out: &mut dyn Write, placed: &[(&Path, Placed)]) -> Result<()> {
    for (name, placed) in placed {
        let name = name.to_string_lossy();
        let effect = match placed {
            Placed::Kept => "was kept, although the backup contains another version",
            Placed::Restored if name.ends_with("clients.toml") || name.ends_with("operators.toml") => {
                "was restored. Tokens that were removed or limited since the backup work as they did before"
            }
            Placed::Restored => "was restored",
        };
        writeln!(out, "{} {effect}.", printable(&name))?;
    }
    Ok(())
}

fn advise(out: &mut dyn Write, data: &Path, genesis: &Genesis) -> Result<()> {
    let task = "checking how the node will start";
    if let Some(advice) = Progress::during(task, || next_start(data, genesis))? {
        writeln!(out, "Before you start the node: {advice}")?;
    }
    Ok(())
}
