//! `dgt prune`.

use std::io::Write;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context as _, Result, anyhow, bail, ensure};
use clap::Args;
use genesis::Genesis;
use ledger::store::{FileKind, FileName, release_reserve};
use ledger::{Ledger, LedgerError, OpenOptions, Pruning, Reader};
use ledger_types::setting;

use crate::ask::{confirm_or_refuse, has_person, tell};
use crate::local::local_node::existing_home;
use crate::local::node_flags::FolderFlags;
use crate::local::place::read_network;
use crate::output::progress::Progress;
use crate::recovery::snapshots::KEEP_IDS;
use dgt::clock::{utc, wall_ms};
use dgt::ledger_options;
use dgt::pruning::{check_archive, delete_old_finalizations};

/// A node that was down for less than this finds the blocks that it missed at its peers.
const LEAST_AGE: Duration = Duration::from_secs(7 * 24 * 60 * 60);

#[derive(Debug, Args)]
pub(super) struct Prune {
    /// Delete blocks below this height. Only whole pairs of block and receipt files are deleted, and the newest 64
    /// blocks are always kept.
    #[arg(long, value_name = "HEIGHT")]
    before: u64,
    /// A folder written by `dgt archive`. Nothing is deleted unless the archive contains all the blocks to be deleted.
    /// Repeat the flag if the archive is spread over several folders.
    #[arg(long, value_name = "DIR", required_unless_present = "no_archive")]
    archive: Vec<PathBuf>,
    /// Delete the blocks without checking an archive. They are lost unless another node or an archive stores them.
    #[arg(long, conflicts_with = "archive")]
    no_archive: bool,
    /// Also delete blocks of the last seven days. A peer that is missing them then needs another source, or a snapshot.
    #[arg(long)]
    force: bool,
    /// Make all checks and print what would be deleted, but delete nothing.
    #[arg(long)]
    dry_run: bool,
    #[command(flatten)]
    node: FolderFlags,
}

impl Prune {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<()> {
        let home = existing_home(&self.node.home)?;
        // Opening would create a ledger.
        ensure!(FileName::any_in(&home.data()).is_some(), "{} has no ledger to prune", home.data().display());
        let settings = self.node.resolve()?.settings;
        let genesis = read_network(&home.network_file())?;
        let options = OpenOptions {
            map_bytes: settings.map_gib << 30,
            check_bytes: settings.check_bytes(),
            ..ledger_options(&home.data(), &genesis)
        };
        // On a full disk, even opening must write: it completes the commit that was refused.
        release_reserve(&home.data())?;
        let ledger = open(&options)?;
        let Some(plan) = ledger.plan_pruning(self.before).context("nothing was pruned")? else {
            return self.explain_nothing(out, &ledger.reader(), &home.data());
        };
        if !self.force {
            check_age(&ledger, &plan)?;
        }
        if !self.archive.is_empty() {
            verify_archive(&self.archive, &ledger.reader(), &genesis, &plan)?;
        }
        let kept_states = kept_states(&ledger.reader())?;
        if kept_states.is_none() {
            tell(format_args!(
                "note: {} is not set, so the node keeps the state of every block, and {} keeps growing. The members \
                 can vote for that setting with `dgt proposal create`",
                setting::KEEP_VERSIONS,
                FileKind::Merkle.file_name()
            ));
        }
        note_links(&home.data(), &plan)?;
        let blocks = describe(&plan);
        let horizon = describe_horizon(ledger.reader().oldest_state()?.max(plan.base.height), kept_states);
        if self.dry_run {
            return Ok(writeln!(out, "would delete {blocks}\n{horizon}\n{KEEP_IDS}")?);
        }
        if has_person() {
            let copy = if self.no_archive { "No archive was checked." } else { "The archive has them." };
            confirm_or_refuse(&format!("{horizon}\nDelete {blocks}? {copy}"), "nothing was pruned")?;
        }
        Progress::during("checking the id log and deleting", || ledger.prune(&plan))
            .context("pruning did not finish; run the command again")?;
        writeln!(out, "deleted {blocks}")?;
        writeln!(out, "the base is block {}, of {}", plan.base.height, utc(plan.base.time_ms))?;
        writeln!(out, "{horizon}\n{KEEP_IDS}")?;
        open(&options).map(drop)
    }

    /// Not an error, so that a scheduled or repeated command succeeds.
    fn explain_nothing(&self, out: &mut dyn Write, ledger: &Reader, data: &Path) -> Result<()> {
        let why = match FileName::pairs_in(data) {
            0 | 1 => {
                "all blocks are in the pair of files that is still being written. That pair is closed when it \
                 reaches store.file_mib"
                    .to_owned()
            }
            _ => {
                format!("no closed pair of files ends below block {}. Blocks are stored in pairs of a block file and \
                     a receipts file, and only a whole pair can be deleted. Choose a greater --before", self.before)
            }
        };
        writeln!(out, "nothing to prune: {why}")?;
        if let Some(base) = ledger.base() {
            writeln!(out, "the base is block {base}")?;
        }
        Ok(())
    }
}

/// Opens the ledger, and finishes the last pruning.
fn open(options: &OpenOptions) -> Result<Ledger> {
    let ledger = match Progress::during("opening the ledger", || Ledger::open(options)) {
        Err(error @ LedgerError::Lock(_)) => bail!("{error} Only a stopped node can be pruned"),
        ledger => ledger?,
    };
    let task = "deleting the finalizations below the base";
    Progress::during(task, || delete_old_finalizations(&ledger)).context(task)?;
    Ok(ledger)
}

/// Fails if the new base is too young, and then names the height below which pruning would work.
fn check_age(ledger: &Ledger, plan: &Pruning) -> Result<()> {
    let now_ms = wall_ms();
    let is_old =
        |plan: &Pruning| Duration::from_millis(now_ms.saturating_sub(plan.base.time_ms)) >= LEAST_AGE;
    if is_old(plan) {
        return Ok(());
    }
    let smaller = |plan: &Pruning| ledger.plan_pruning(plan.base.height).ok().flatten();
    let advice = match std::iter::successors(smaller(plan), smaller).find(is_old) {
        Some(old) => format!("Use --before {}", old.base.height + 1),
        None => "Wait".to_owned(),
    };
    bail!(
        "nothing was pruned: block {}, the last one to be deleted, was created at {}. Blocks are kept for seven \
         days, so that a node that was down can catch up. {advice}, or pass --force",
        plan.base.height,
        utc(plan.base.time_ms)
    )
}

fn verify_archive(folders: &[PathBuf], ledger: &Reader, genesis: &Genesis, plan: &Pruning) -> Result<()> {
    let mut progress = Progress::default();
    let all = plan.base.height + 1 - plan.first_height;
    let checked = check_archive(folders, ledger, genesis, &plan.base, |height| {
        progress.show("archive", "blocks", (height + 1 - plan.first_height).min(all), Some(all));
    });
    progress.clear();
    checked.map_err(|error| {
        anyhow!(
            "nothing was pruned: {error:#}. Complete the archive with `dgt archive DIR --from URL`. If archive files \
             were moved or damaged, see docs/operate/snapshots.md, What can go wrong"
        )
    })
}

fn note_links(data: &Path, plan: &Pruning) -> Result<()> {
    let is_pruned = |name: &FileName| {
        matches!(name.kind, FileKind::Block | FileKind::Receipts) && plan.pairs.contains(&name.number)
    };
    for name in FileName::all_in(data)?.into_iter().filter(is_pruned) {
        if let Ok(target) = name.path_in(data).read_link() {
            tell(format_args!(
                "note: {name} is a link; its target {} stays until you delete it",
                target.display()
            ));
        }
    }
    Ok(())
}

/// The setting for how many states are kept, or `None` if all are.
fn kept_states(ledger: &Reader) -> Result<Option<u64>> {
    let stored = ledger.state_at_head(&setting::address(setting::KEEP_VERSIONS))?;
    let versions = stored.and_then(|stored| setting::value_of(setting::KEEP_VERSIONS, &stored));
    Ok(versions.and_then(|text| text.trim().parse().ok()).filter(|versions| *versions > 0))
}

fn describe_horizon(height: u64, kept_states: Option<u64>) -> String {
    let moves = kept_states.map(|versions| {
        format!(", and the horizon rises with the chain, because {} is {versions}", setting::KEEP_VERSIONS)
    });
    format!(
        "With this base, the horizon is block {height}. The node cannot be rolled back past the horizon{}. A deeper \
         rollback needs the old blocks (docs/operate/snapshots.md, Rolling back past the horizon).",
        moves.unwrap_or_default()
    )
}

fn describe(Pruning { base, first_height, pairs, bytes }: &Pruning) -> String {
    let files = match (pairs.start(), pairs.end()) {
        (first, last) if first == last => format!("pair {first}"),
        (first, last) => format!("pairs {first} to {last}"),
    };
    format!("the blocks {first_height} to {} ({files}, {} MiB)", base.height, bytes.div_ceil(1 << 20))
}
