//! `dgt relaunch`: continues a network without the validators and members that are gone for good.
//!
//! Nobody votes on a relaunch. Each remaining node computes the same block from the agreed block and the flags, and the
//! network's new id covers that block. So the command writes nothing unless it arrives at the id in `--to-network`.
//!
//! It writes in three steps: the network file, the block, and a rollback to that block. From the first step until the end
//! of the last, the node refuses to start. Each step is skipped if it is done, so repeating the command resumes it.

mod cautions;
mod flags;
mod members;
mod report;

use std::io::Write;

use anyhow::{Context as _, Error, Result, anyhow, bail, ensure};
use clap::Args;
use ledger::store::{FileName, release_reserve};
use ledger::{LedgerError, OpenOptions};
use ledger_types::{Lineage, NetworkId, Rollback, Topology};

use self::cautions::Cautions;
use self::flags::Survivors;
use self::members::Members;
use crate::ask::tell;
use crate::local::local_node::existing_home;
use crate::local::node_flags::FolderFlags;
use crate::local::place::read_network;
use crate::output::progress::Progress;
use crate::recovery::rolling_back::{append_to_network_file, open_files};
use crate::recovery::void_votes::VoidVotes;
use dgt::config::Settings;
use dgt::home::vote_keys::VoteKeys;
use dgt::home::{Home, names};
use dgt::ledger_options;
use dgt::relaunch::{Prepared, RelaunchFailure, Relaunching};
use genesis::Genesis;
use txfamilies::relaunch::RelaunchError;

const UNFINISHED: &str = "the relaunch did not finish, and the node will not start until it does. Fix the cause, and \
                          run the same command again";
const GUIDE: &str = "docs/operate/relaunch.md";

#[derive(Debug, Args)]
pub(super) struct Relaunch {
    #[command(flatten)]
    survivors: Survivors,
    /// The network's id after the relaunch, as --dry-run prints it and as agreed by all who stay. Nothing is changed
    /// unless this node computes the same id.
    #[arg(long, value_name = "ID", required_unless_present = "dry_run")]
    to_network: Option<NetworkId>,
    /// Print the new network id and what the relaunch would do, but change nothing.
    #[arg(long)]
    dry_run: bool,
    /// Relaunch although a removed member's key can still change the policies or drop containers, until a vote takes it
    /// out of the setting that the dry run names.
    #[arg(long)]
    accept_remaining_rights: bool,
    #[command(flatten)]
    node: FolderFlags,
}

/// The stopped node on which the command runs.
struct Folder {
    home: Home,
    settings: Settings,
    /// From the network file, as it was when the command began.
    genesis: Genesis,
}

impl Relaunch {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<()> {
        let folder = Folder::read(&self.node)?;
        let ledger = match folder.open() {
            Err(RelaunchFailure::Unfinished { rollback, relaunch }) => {
                return self.resume(out, &folder, &rollback, &relaunch);
            }
            opened => opened.map_err(explained)?,
        };
        let Some((rollback, earlier)) = ledger.completed().map_err(explained)? else {
            return self.relaunch(out, &folder, ledger);
        };
        if self.repeats(&folder, &ledger, &earlier) {
            return report::already_done(out, &rollback, &earlier, folder.genesis.lineage.current());
        }
        tell(format_args!(
            "note: this node was already relaunched at height {}, with other flags: {earlier}. Another relaunch \
                 follows that one, and does not replace it. To correct one node, see {GUIDE}#the-ids-differ",
            rollback.height
        ));
        self.relaunch(out, &folder, ledger)
    }

    /// Whether the command asks for the relaunch that the node has completed last.
    fn repeats(&self, folder: &Folder, ledger: &Relaunching, done: &txfamilies::relaunch::Relaunch) -> bool {
        if let Some(id) = self.to_network {
            return id == folder.genesis.lineage.current();
        }
        let reader = ledger.reader();
        let members = Members::read(&reader, reader.head().height, &folder.genesis.file);
        members.is_ok_and(|members| self.survivors.describe(done, &members))
    }

    fn relaunch(&self, out: &mut dyn Write, folder: &Folder, ledger: Relaunching) -> Result<()> {
        let reader = ledger.reader();
        let (agreed, committee) = ledger.base().map_err(explained).with_context(|| {
            let head = reader.head();
            format!("cannot relaunch from this node's newest block, {} at height {}", head.id, head.height)
        })?;
        let members = Members::read(&reader, agreed.height, &folder.genesis.file)?;
        let change = self.survivors.resolve(&committee, &members)?;
        let prepared = ledger.prepare(&change).map_err(|failure| folder.explained(failure))?;
        folder.check_own_seat(&prepared.consequences.before, &prepared.consequences.committee)?;
        self.check_id(&prepared.lineage, &Rollback { height: agreed.height, block: agreed.id() })?;
        let cautions = Cautions::read(&reader, &agreed, &prepared.consequences, (&change, &members))?;
        // The last step opens the files again.
        drop(reader);
        if !self.dry_run {
            // A relaunch that has begun keeps the node down until it is complete.
            if !self.accept_remaining_rights && !prepared.is_named {
                cautions.confirm_rights()?;
            }
            folder.write(ledger, &prepared)?;
        }
        let verb = if self.dry_run { "would relaunch" } else { "relaunched" };
        report::change(out, verb, &prepared, (&change, &members), &folder.home)?;
        report::cautions(out, &cautions)?;
        if self.dry_run {
            return report::how_to_confirm(out, prepared.lineage.current());
        }
        report::next_steps(out, &folder.home)?;
        cautions.print_first_votes(out)
    }

    /// Completes a relaunch that was interrupted in its last step. The state cannot be read then, so the id alone shows
    /// that the command is the same.
    fn resume(
        &self,
        out: &mut dyn Write,
        folder: &Folder,
        rollback: &Rollback,
        change: &txfamilies::relaunch::Relaunch,
    ) -> Result<()> {
        let mut records = folder.genesis.lineage.rollbacks().iter();
        let (_, id) =
            *records.rfind(|(named, _)| named == rollback).context("the network file has changed")?;
        if let Some(expected) = self.to_network.filter(|expected| *expected != id) {
            bail!(
                "this node is in the middle of the relaunch to network {id}, not {expected}: {change}. Nothing was \
                 changed. To complete that relaunch, pass its id; otherwise see {GUIDE}#the-ids-differ"
            );
        }
        if self.dry_run {
            report::summary(out, "would complete the interrupted relaunch", rollback, change, id)?;
            return report::how_to_confirm(out, id);
        }
        folder.make_final(rollback).context(UNFINISHED)?;
        report::summary(out, "relaunched", rollback, change, id)?;
        report::next_steps(out, &folder.home)
    }

    fn check_id(&self, computed: &Lineage, agreed: &Rollback) -> Result<()> {
        let Some(expected) = self.to_network.filter(|expected| *expected != computed.current()) else {
            return Ok(());
        };
        ensure!(
            computed.as_of(expected).is_none(),
            "{expected} is the network's id from before the relaunch; nothing was changed. --to-network needs the new \
             id, which --dry-run prints in the line `network`"
        );
        // The computed id is not shown, because pasting it would defeat the check.
        bail!(
            "these flags do not lead to network {expected} on this node; nothing was changed. All nodes need the same \
             --validators, --members, --threshold and --address, after the same rollbacks. This node was rolled back \
             to height {}, block {}. Compare the output of --dry-run with that of the other members",
            agreed.height,
            agreed.block
        )
    }
}

impl Folder {
    fn read(flags: &FolderFlags) -> Result<Self> {
        let home = existing_home(&flags.home)?;
        // Opening would create a ledger.
        ensure!(
            FileName::any_in(&home.data()).is_some(),
            "{} has no ledger to relaunch. Restore a backup, or start the node with the network file of a node that \
             was relaunched",
            home.data().display()
        );
        let settings = flags.resolve()?.settings;
        let genesis = read_network(&home.network_file())?;
        // The network may have stood still because the disks are full.
        release_reserve(&home.data())?;
        Ok(Self { home, settings, genesis })
    }

    fn map_bytes(&self) -> usize {
        self.settings.map_gib << 30
    }

    fn open(&self) -> Result<Relaunching, RelaunchFailure> {
        let options = OpenOptions {
            map_bytes: self.map_bytes(),
            check_bytes: self.settings.check_bytes(),
            ..ledger_options(&self.home.data(), &self.genesis)
        };
        Progress::during("opening the ledger", || Relaunching::open(options, &self.genesis))
    }

    /// Whoever repeats the guide from its top rolls a relaunched node back to its newest block. That gives the node an id
    /// of its own, and only the refusal that follows can say so.
    fn explained(&self, failure: RelaunchFailure) -> Error {
        let lineage = &self.genesis.lineage;
        let is_repeated = matches!(failure, RelaunchFailure::Change(RelaunchError::NobodyRemoved))
            && lineage.possible_relaunches().any(|(_, id)| id != lineage.current());
        let error = explained(failure);
        match lineage.origin().filter(|_| is_repeated) {
            Some(Rollback { height, block }) => anyhow!(
                "{error}. If the network was already relaunched, it needs no second relaunch. But the last rollback has \
                 given this node a new network id, so run `dgt rollback --to-height {height} --to-block {block}` on all \
                 other nodes too. If they have committed later blocks, see {GUIDE}#the-steps-were-repeated instead"
            ),
            None => error,
        }
    }

    /// Refuses a list of validators that omits the node on which it was typed.
    fn check_own_seat(&self, before: &Topology, after: &Topology) -> Result<()> {
        // A relaunch needs no keys. The report shows that they are unreadable.
        let Ok(keys) = VoteKeys::read(&self.home) else { return Ok(()) };
        if let Some((own, _)) = keys.seat_in(before)
            && keys.seat_in(after).is_none()
            && self.settings.follow.is_empty()
        {
            bail!(
                "this node is the validator {}, which --validators omits; nothing was changed. The flag lists the \
                 validators that stay. If this node is meant to continue as a replica, set network.follow first",
                names::both(before, own)
            );
        }
        Ok(())
    }

    fn write(&self, ledger: Relaunching, prepared: &Prepared) -> Result<()> {
        let file = self.home.network_file();
        if !prepared.is_named {
            append_to_network_file(&file, &prepared.rollback).context("the ledger was not changed")?;
        }
        let append_and_finalize = || {
            let told = read_network(&file)?.lineage;
            Progress::during("appending the block", || ledger.append(prepared, &told))?;
            self.make_final(&prepared.rollback)
        };
        append_and_finalize().context(UNFINISHED)
    }

    /// Rolls back to the appended block. That removes no block, but makes this one final under the new id.
    fn make_final(&self, rollback: &Rollback) -> Result<()> {
        let told = read_network(&self.home.network_file())?.lineage;
        let files = open_files(&self.home, self.map_bytes(), &told)?;
        Ok(Progress::during("changing the network id", || files.run(rollback, &VoidVotes))?)
    }
}

/// Adds the operator's next step to a refusal.
fn explained(failure: RelaunchFailure) -> Error {
    let roll_back = "Agree on a block with the members who stay, and run `dgt rollback --to-height HEIGHT --to-block \
                     ID` on every node first";
    match failure {
        RelaunchFailure::Ledger(error @ LedgerError::Lock(_)) => {
            anyhow!("only a stopped node can be relaunched: {error}")
        }
        RelaunchFailure::NoRollback => {
            anyhow!(
                "a relaunch follows a rollback, and this node was not rolled back. {roll_back}; see {GUIDE}"
            )
        }
        RelaunchFailure::BlocksAfter { origin, .. } => anyhow!(
            "a relaunch directly follows a rollback, but blocks were committed after this node's last rollback, to \
             height {origin}. {roll_back}; see {GUIDE}"
        ),
        RelaunchFailure::BelowOrigin { origin, .. } => anyhow!(
            "this node is missing the blocks up to height {origin}, to which the network was rolled back. Relaunch a \
             node that stores them, and then see {GUIDE}#a-node-lacks-the-agreed-block"
        ),
        RelaunchFailure::OtherBlock { named, .. } => anyhow!(
            "the network file already names the block {} at height {}, and these flags produce another; nothing was \
             changed. Repeat the flags of the relaunch that was begun, or see {GUIDE}#the-ids-differ",
            named.block,
            named.height
        ),
        RelaunchFailure::Change(error) => anyhow!("{error}; nothing was changed"),
        other => other.into(),
    }
}
