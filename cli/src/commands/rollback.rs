//! `dgt rollback`.

use std::io::Write;

use anyhow::{Result, bail};
use clap::Args;
use ledger::backup::Undone;
use ledger::private::PrivateFile;
use ledger_types::{BlockId, Lineage, NetworkId};

use crate::ask::{confirm_or_refuse, tell};
use crate::local::node_flags::FolderFlags;
use crate::output::command_with;
use crate::output::progress::Progress;
use crate::recovery::moves::Moves;
use crate::recovery::rolling_back::{
    append_to_network_file, check_undone_relaunch, confirm_unfetched_relaunch, open_files, report_committee,
};
use crate::recovery::undone_safeguards::undone_safeguards;
use crate::recovery::void_votes::VoidVotes;
use dgt::home::Home;
use dgt::home::network_file::read_network;

#[derive(Debug, Args)]
pub(super) struct Rollback {
    #[command(flatten)]
    node: FolderFlags,
    /// Height of the last block to keep.
    #[arg(long, value_name = "HEIGHT")]
    to_height: u64,
    /// Id of the last block to keep, as agreed by all members.
    #[arg(long, value_name = "ID")]
    to_block: BlockId,
    /// The network's id before the rollback. Needed only to roll back to the same block a second time, or to undo a
    /// relaunch.
    #[arg(long, value_name = "ID")]
    from_network: Option<NetworkId>,
    /// Roll back even if that undoes safeguards, such as a suspension, a removed user, a frozen account or a rejected
    /// transfer id.
    #[arg(long)]
    undo_safeguards: bool,
    /// Print what would be undone, but change nothing.
    #[arg(long)]
    dry_run: bool,
}

/// The part of a rollback that remains to be done.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Step {
    /// The rollback is already complete.
    None,
    Whole,
    /// An earlier attempt at this rollback was interrupted.
    Rest,
}

impl Rollback {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<()> {
        let home = Home::new(&self.node.home)?;
        let map_bytes = self.node.resolve()?.settings.map_gib << 30;
        let network = home.network_file();
        let network_file = read_network(&network)?;
        let told = network_file.lineage();
        let files = open_files(&home, map_bytes, &told)?;
        let rollback = ledger_types::Rollback { height: self.to_height, block: self.to_block };
        let step = step(files.stored(), &told, &rollback, self.from_network)?;
        if step == Step::None {
            return report_done(out, files.stored(), &rollback, files.head().height);
        }
        let before = files.stored().current();
        let after = files.stored().clone().then(rollback).current();
        let undone = Progress::during("reading the blocks to undo", || files.check(&rollback))?;
        check_undone_relaunch(
            &undone,
            before,
            self.dry_run || self.from_network.is_some() || step == Step::Rest,
        )?;
        if step == Step::Whole {
            let is_meant = self.dry_run || self.from_network.is_some();
            confirm_unfetched_relaunch(files.stored(), files.head().height, is_meant)?;
        }
        let committee = undone.epoch.as_ref().map_or(network_file.topology(), |epoch| &epoch.topology);
        // Also if no block is undone here: after a restore or a snapshot, the private store is ahead of the ledger.
        if PrivateFile::in_folder(&home.data()).exists() {
            tell(
                "note: all private values written after this block are erased at the next start. Rows that were deleted or \
                 replaced after this block come back without their private values, and holders and nodes that were \
                 removed after it receive private values again. `--keep` never deletes backups from before a \
                 rollback, so erased values remain in those backups until you delete them",
            );
        }
        let safeguards = undone_safeguards(&files, &undone);
        safeguards.iter().for_each(|sentence| tell(format_args!("note: {sentence}")));
        // Once the network file has the rollback, the node can start only after completing it.
        if !safeguards.is_empty() && step == Step::Whole && !self.undo_safeguards {
            self.confirm_safeguards()?;
        }
        let moves = Moves::find(&files, &home, rollback.height);
        if self.dry_run {
            report(out, "would roll", &undone, before, after)?;
            report_committee(out, committee, &home)?;
            return moves.report(out, committee);
        }
        // Before the blocks that contain the addresses are gone.
        moves.keep(&home);
        // Update the network file first. Once it is updated, the node refuses to start until the rollback is complete.
        if step == Step::Whole {
            append_to_network_file(&network, &rollback)?;
        }
        Progress::during("rolling back", || files.run(&rollback, &VoidVotes))?;
        report(out, "rolled", &undone, before, after)?;
        report_committee(out, committee, &home)?;
        moves.report(out, committee)?;
        writeln!(
            out,
            "Run this on all other nodes. Start the nodes once all have printed the same network id."
        )?;
        writeln!(
            out,
            "Replace your copies of the network file, such as site/network.toml, with {}, and make a new backup.",
            network.display()
        )?;
        Ok(())
    }

    fn confirm_safeguards(&self) -> Result<()> {
        if self.dry_run {
            tell("note: without --dry-run, a script must add --undo-safeguards");
            return Ok(());
        }
        confirm_or_refuse(
            "Undo these safeguards?",
            format_args!(
                "this rollback undoes safeguards; nothing was changed. Plan to repeat them as soon as the network is \
                 back, and run:\n  {}",
                command_with(&["--undo-safeguards"])
            ),
        )
    }
}

/// Determines what remains to be done, by comparing the requested rollback with those recorded in the block store
/// (`stored`) and in the network file (`told`).
fn step(
    stored: &Lineage,
    told: &Lineage,
    wanted: &ledger_types::Rollback,
    from: Option<NetworkId>,
) -> Result<Step> {
    let done = stored.rollbacks();
    if let Some((next, _)) = told.rollbacks().get(done.len()) {
        if next != wanted {
            let ledger_types::Rollback { height, block } = next;
            if done.last().is_some_and(|(last, _)| last.height.checked_add(1) == Some(*height)) {
                bail!("{}", ledger::LedgerError::NotRelaunched { rollback: Box::new(*next) });
            }
            bail!(
                "the network file contains another rollback, which is not complete on this node. Complete that \
                 rollback first, by running: dgt rollback --to-height {height} --to-block {block}"
            );
        }
        return Ok(Step::Rest);
    }
    if stored != told {
        bail!(
            "block-01.lmdb was rolled back, but the network file was not: copy the network file from another node"
        );
    }
    let is_last = done.last().is_some_and(|(last, _)| last == wanted);
    let before_last = stored.up_to(done.len().saturating_sub(1)).current();
    match from {
        None if is_last => Ok(Step::None),
        Some(from) if is_last && from == before_last => Ok(Step::None),
        Some(from) if from != stored.current() => {
            bail!("this node belongs to network {}, not {from}", stored.current())
        }
        _ => Ok(Step::Whole),
    }
}

fn report(
    out: &mut dyn Write,
    verb: &str,
    undone: &Undone,
    before: NetworkId,
    after: NetworkId,
) -> Result<()> {
    let Undone { to, blocks, batches, transactions, .. } = undone;
    writeln!(out, "{verb} back to height {}, block {}", to.height, to.id())?;
    writeln!(out, "undone          {blocks} blocks, {batches} batches, {transactions} transactions")?;
    writeln!(out, "network before  {before}")?;
    writeln!(out, "network         {after}")?;
    writeln!(out, "epoch           {}", to.next_epoch())?;
    Ok(())
}

fn report_done(
    out: &mut dyn Write,
    stored: &Lineage,
    rollback: &ledger_types::Rollback,
    head: u64,
) -> Result<()> {
    let network = stored.current();
    writeln!(
        out,
        "already rolled back to height {}, block {}; nothing changed",
        rollback.height, rollback.block
    )?;
    writeln!(out, "network         {network}")?;
    writeln!(out, "newest block    {head}")?;
    writeln!(out, "To roll back to this block again, add --from-network {network}")?;
    Ok(())
}

#[cfg(test)]
mod tests {
    use ledger_types::{BlockId, Lineage, NetworkId, Rollback};

    use super::{Step, step};

    #[test]
    fn a_complete_rollback_is_not_repeated_and_an_interrupted_one_comes_first() {
        let to = |height| Rollback { height, block: BlockId([1; 64]) };
        let never: Lineage = NetworkId([0; 32]).into();
        let once = never.clone().then(to(5));
        let twice = never.clone().then(to(5)).then(to(5));
        assert_eq!(step(&never, &never, &to(5), None).unwrap(), Step::Whole);
        assert_eq!(step(&never, &never, &to(5), Some(never.current())).unwrap(), Step::Whole);
        assert!(step(&never, &never, &to(5), Some(once.current())).is_err(), "another network");
        assert_eq!(step(&never, &once, &to(5), None).unwrap(), Step::Rest);
        assert!(step(&never, &once, &to(4), None).unwrap_err().to_string().contains("--to-height 5"));
        assert!(
            step(&once, &never, &to(5), None).is_err(),
            "a network file without the rollback must be refused"
        );
        assert_eq!(step(&once, &once, &to(5), None).unwrap(), Step::None);
        assert_eq!(step(&once, &once, &to(5), Some(never.current())).unwrap(), Step::None);
        assert_eq!(step(&once, &once, &to(5), Some(once.current())).unwrap(), Step::Whole);
        assert_eq!(step(&once, &once, &to(4), None).unwrap(), Step::Whole);
        assert_eq!(step(&once, &twice, &to(5), None).unwrap(), Step::Rest);
        assert_eq!(step(&never, &twice, &to(5), None).unwrap(), Step::Rest, "rollbacks must run in order");
    }
}
