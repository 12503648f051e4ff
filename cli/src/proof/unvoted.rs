//! Refuses a committee or a block that is final only by a rollback record of the network file.
//!
//! A relaunch creates such a committee, and so can anybody who appends a record to a genuine file. The trigger is
//! therefore the missing certificate, and never the shape of the records. A plain rollback keeps its certificates, so it
//! passes.

use anyhow::{Result, bail};
use clap::Args;
use dgt_client::proof::{Anchor, Unvoted};
use ledger_types::{Lineage, NetworkId};
use serde_json::{Value, json};

use crate::ask::{confirm_or_refuse, tell};
use crate::connection::client::Connection;
use crate::output::printable;
use dgt::runs::VerifiedRun;

/// The field of a verdict that lists what nobody voted for. It is left out if there is nothing to list.
const UNVOTED: &str = "unvoted";

#[derive(Clone, Copy, Debug, Args)]
pub(crate) struct AcceptUnvoted {
    /// Accept a committee that nobody voted for, such as that of a relaunch. ID is the network id after the relaunch,
    /// which you have confirmed with the members.
    #[arg(long, env = "DGT_ACCEPT_UNVOTED", hide_env_values = true, value_name = "ID")]
    pub(crate) accept_unvoted: Option<NetworkId>,
}

impl AcceptUnvoted {
    /// For a command that checks or copies.
    pub(crate) fn check(self, unvoted: &[Unvoted], lineage: &Lineage) -> Result<()> {
        if let Some(problem) = self.warning(unvoted, lineage) {
            bail!(problem);
        }
        Ok(())
    }

    /// For a command that adopts the network file: a person may accept it at a prompt.
    pub(crate) fn confirm(self, unvoted: &[Unvoted], lineage: &Lineage) -> Result<()> {
        let Some(warning) = self.warning(unvoted, lineage) else { return Ok(()) };
        confirm_or_refuse(&format!("{warning}.\nTrust this network file without those votes?"), &warning)
    }

    /// The warning leaves out the id, because a user who copies the id from there has confirmed nothing.
    pub(crate) fn warning(self, unvoted: &[Unvoted], lineage: &Lineage) -> Option<String> {
        let is_accepted =
            |block: &Unvoted| self.accept_unvoted.is_some_and(|id| block.is_confirmed_by(id, lineage));
        let open = Vec::from_iter(unvoted.iter().filter(|block| !is_accepted(block)).map(describe));
        (!open.is_empty()).then(|| {
            format!(
                "{}. This rests only on a rollback record in the network file. A relaunch writes such a record, but \
                 anybody can forge one. If members that you already trust confirm the relaunch, pass the network id \
                 that they give you with --accept-unvoted ID",
                open.join("; ")
            )
        })
    }

    /// For a command that reads a network file without a node. The file alone cannot show whether a rollback has replaced
    /// the committee.
    pub(crate) fn note_unchecked(self, lineage: &Lineage) {
        if lineage.origin().is_some() && self.accept_unvoted != Some(lineage.current()) {
            tell(
                "note: the network file contains rollback records, which can replace the validators without a vote. \
                 To check that against a node, run `dgt genesis show FILE --from URL`",
            );
        }
    }
}

/// The names come from the proof, so they may be a forger's.
pub(crate) fn describe(unvoted: &Unvoted) -> String {
    printable(&unvoted.to_string())
}

/// Adds the list to the output of a checker.
pub(crate) fn add_unvoted(verdict: &mut Value, unvoted: &[Unvoted]) {
    let entry = |unvoted: &Unvoted| {
        json!({
            "block_id": unvoted.block,
            "block_num": unvoted.height,
            "epoch": unvoted.epoch.as_ref().map(|epoch| epoch.number),
            "validators": unvoted.validators(),
        })
    };
    if !unvoted.is_empty() {
        verdict[UNVOTED] = unvoted.iter().map(entry).collect();
    }
}

/// What nobody voted for in the whole network, whose epochs `anchor` has followed.
///
/// A forger's node can withhold the forged epoch. So the node must also show a certificate from the newest rollback on,
/// and if it cannot, that rollback is listed.
pub(crate) fn unvoted_at_node(node: &Connection, anchor: &mut Anchor) -> Vec<Unvoted> {
    let without_head = anchor.unvoted_in_network(None);
    if without_head.iter().all(|unvoted| unvoted.epoch.is_some()) {
        return without_head;
    }
    let head = node.ask(|node| {
        let proof = node.certificate(&node.head()?.id)?;
        anchor.follow(&proof.epochs)?;
        Ok(anchor.check(Some(&proof.certificate), &proof.headers)?)
    });
    anchor.unvoted_in_network(head.ok().as_ref())
}

/// Passes on the runs that an archive or a mirror may store. Neither executes blocks, so a forged block can contain anything.
pub(crate) struct UnvotedRuns {
    accepted: AcceptUnvoted,
    lineage: Lineage,
    /// The last run, if it has no certificate. A plain rollback can cut an archived run off from its certificate, but then
    /// the next run's certificate covers those blocks. A stored run would never be checked again.
    held: Option<VerifiedRun>,
}

impl UnvotedRuns {
    pub(crate) fn new(accepted: AcceptUnvoted, lineage: &Lineage) -> Self {
        Self { accepted, lineage: lineage.clone(), held: None }
    }

    /// Takes the result of each request, and returns the runs to store now, in order.
    pub(crate) fn pass(&mut self, run: Option<VerifiedRun>, is_at_end: bool) -> Result<Vec<VerifiedRun>> {
        let mut passed = Vec::new();
        match run {
            Some(run) if run.certificate().is_none() && run.next_epoch().is_none() => {
                passed.extend(self.release()?);
                self.held = Some(run);
            }
            Some(run) => {
                if let (None, Some(epoch)) = (run.certificate(), run.next_epoch()) {
                    self.accepted.check(&[Unvoted::committee(epoch.clone())], &self.lineage)?;
                }
                passed.extend(self.held.take().into_iter().chain([run]));
            }
            None => {}
        }
        if is_at_end {
            passed.extend(self.release()?);
        }
        Ok(passed)
    }

    /// Stops waiting for a certificate that covers the held run.
    fn release(&mut self) -> Result<Option<VerifiedRun>> {
        let unvoted = self.held.as_ref().map(|run| Unvoted::block(run.last().height, run.last().id()));
        self.accepted.check(unvoted.as_slice(), &self.lineage)?;
        Ok(self.held.take())
    }
}
