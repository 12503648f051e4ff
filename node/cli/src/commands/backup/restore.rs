//! `dgt backup restore`.

use std::io::Write;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result};
use clap::Args;
use genesis::Genesis;
use ledger::backup::{OnProgress, Restoring, Rollbacks, Staged, StoredSet};
use ledger::private::{PRIVATE_FILE, PrivateFile};
use ledger_types::{Lineage, NetworkId, Rollback};

use super::create::open_existing;
use super::report::{print_manifest, with_progress};
use crate::place::{Place, committee_in, next_start, read_network};
use crate::verification::verify_files;
use crate::void_votes::RestoredVotes;
use dgt::backup;

#[derive(Debug, Args)]
pub(crate) struct Restore {
    /// The folder of the backup set.
    set: PathBuf,
    #[command(flatten)]
    place: Place,
    /// The network file to check the set against, if the node's folder has none yet.
    #[arg(long, value_name = "FILE")]
    network: Option<PathBuf>,
    /// Replace existing files.
    #[arg(long)]
    replace: bool,
    /// Check only the backup set's digests, and skip verifying the chain.
    #[arg(long)]
    no_verify: bool,
}

impl Restore {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<()> {
        let data = self.place.data()?;
        let network_file = self.place.network_file()?.or_else(|| self.network.clone());
        let network = network_file.as_deref().map(read_network).transpose()?;
        let set = StoredSet::open(&self.set)?;
        // The network as it was when the set was made. For a set of another network, staging fails.
        let then = network.clone().map(|genesis| Genesis {
            lineage: genesis.lineage.as_of(set.manifest.network_id).unwrap_or(genesis.lineage),
            ..genesis
        });
        let staged = with_progress(|progress| self.stage(&set, &data, then.as_ref(), progress))?;
        let notes = match then.as_ref().zip(network.as_ref()) {
            Some((then, now)) => adopt_rollbacks(staged.folder(), &then.lineage, &now.lineage),
            None => Ok(Vec::new()),
        };
        let notes = notes.with_context(|| self.failure())?;
        if !self.no_verify {
            // Verify before replacing any file, so that an invalid backup set leaves the node unchanged.
            verify_files(out, staged.folder(), network_file.as_deref(), false)
                .with_context(|| self.failure())?;
        }
        let has_private = PrivateFile::in_folder(&data).exists();
        with_progress(|progress| staged.restore_private(&self.set, progress))
            .with_context(|| self.failure())?;
        let manifest = staged.publish()?;
        writeln!(out, "{}: restored", data.display())?;
        print_manifest(out, &manifest)?;
        if has_private {
            writeln!(out, "{PRIVATE_FILE} was kept, because it may have the only copy of newer values.")?;
            if let Some(private) = &manifest.private {
                writeln!(
                    out,
                    "The set's {} was NOT loaded. To load it, move {PRIVATE_FILE} away and restore again.",
                    private.dump
                )?;
            }
        } else if manifest.private.is_some() {
            writeln!(
                out,
                "{PRIVATE_FILE} was loaded. If the set is from another member's node, delete that file before the start."
            )?;
        }
        notes.iter().try_for_each(|note| writeln!(out, "{note}"))?;
        let Some(genesis) = network else { return Ok(()) };
        if let Some(advice) = next_start(&data, &genesis)? {
            writeln!(out, "Before you start the node: {advice}")?;
        } else if committee_in(&data, &genesis)?.validators().count() == 1 {
            writeln!(
                out,
                "This backup is from a network of one. If other validators have joined since, run `dgt join` for this \
                 folder before you start it as a validator: it would fork the chain."
            )?;
        }
        Ok(())
    }

    /// Rebuilds the ledger's files in a staging folder, up to the set's newest block.
    fn stage(
        &self,
        set: &StoredSet,
        data: &Path,
        network: Option<&Genesis>,
        progress: &mut OnProgress<'_>,
    ) -> Result<Staged> {
        let network_id = network.map(|genesis| genesis.lineage.current());
        let restoring = Restoring { set: &self.set, data, network_id, replace: self.replace };
        if set.manifest.increment.is_none() {
            return Ok(restoring.stage(progress)?);
        }
        let genesis = network
            .context("an incremental set needs the node's etc/network.toml: restore that file first, or pass --network")?;
        let staged = restoring.stage(progress)?;
        let ledger = open_existing(staged.folder(), genesis)?;
        backup::apply_runs(set, ledger, genesis, progress).with_context(|| self.failure())?;
        Ok(staged)
    }

    fn failure(&self) -> String {
        format!("{}: nothing was restored", self.set.display())
    }
}

/// Applies the rollbacks that were agreed between `then` and `now` to the staged files in `folder`. Returns a note for
/// the operator on each.
fn adopt_rollbacks(folder: &Path, then: &Lineage, now: &Lineage) -> Result<Vec<String>> {
    let adopt = |(rollback, network_id): &(Rollback, NetworkId)| {
        let Rollback { height, .. } = *rollback;
        let files = Rollbacks::open(folder, 0, now)?;
        let head = files.head();
        let effect = match head.height.checked_sub(height) {
            Some(undone) => format!("{undone} of its blocks are undone"),
            None => format!(
                "the node must fetch the blocks up to there from its peers. If no other node has them, as in a \
                 network of one, restore a later set, or give them up with `dgt rollback --to-height {} --to-block {}`",
                head.height, head.id
            ),
        };
        files
            .adopt(rollback, &RestoredVotes)
            .with_context(|| format!("applying the rollback to height {height}"))?;
        Ok(format!(
            "The set is older than the rollback to height {height}, which began network {network_id}: {effect}."
        ))
    };
    now.rollbacks()[then.rollbacks().len()..].iter().map(adopt).collect()
}
