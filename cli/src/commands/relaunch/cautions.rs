//! What a relaunch cannot take from the departed members: their quorum, their property and their rights.

use std::io::Write;

use anyhow::Result;
use ledger::Reader;
use ledger_types::{BlockHeader, Quorum, setting};
use txfamilies::relaunch::{Consequences, Relaunch};

use super::members::Members;
use crate::ask::{NoDoubt, confirm_or_refuse, warn};
use crate::output::progress::Progress;
use crate::parties::remaining_rights::RemainingRights;
use crate::parties::stored_belongings;
use dgt::home::names;

const KEY: &str = "a removed member's key";

pub(super) struct Cautions {
    /// The lines of the report, each with its label.
    pub(super) lines: Vec<(&'static str, String)>,
    rights: Vec<RemainingRights>,
}

impl Cautions {
    pub(super) fn read(
        reader: &Reader,
        agreed: &BlockHeader,
        consequences: &Consequences,
        (change, members): (&Relaunch, &Members),
    ) -> Result<Self> {
        let mut lines = of_committee(consequences, change);
        let departed = consequences.removed_members.iter().map(|id| (*id, members.label(id))).collect();
        let task = "listing what the removed members own";
        match Progress::during(task, || stored_belongings::of_members(reader, agreed, &departed)) {
            Ok(sentences) => lines.extend(sentences.into_iter().map(|sentence| ("left behind", sentence))),
            // The list is only advice. A record that cannot be read must not keep the network down for good.
            Err(error) => warn(NoDoubt::Certain, format_args!("{task}: {error:#}")),
        }
        let removed: Vec<String> = consequences.removed_members.iter().map(ToString::to_string).collect();
        let removed: Vec<&str> = removed.iter().map(String::as_str).collect();
        let rights = RemainingRights::find(&removed, |name| {
            let value = reader.state(&setting::address(name), agreed.height)?;
            Ok(value.and_then(|value| setting::value_of(name, &value)))
        })?;
        lines.extend(rights.iter().map(|rights| ("rights", rights.describe(KEY))));
        Ok(Self { lines, rights })
    }

    /// The relaunch block cannot change these settings, and nobody can vote before the network is back.
    pub(super) fn confirm_rights(&self) -> Result<()> {
        if self.rights.is_empty() {
            return Ok(());
        }
        let problems: Vec<String> = self.rights.iter().map(|rights| rights.describe(KEY)).collect();
        let problem = problems.join(". Also, ");
        confirm_or_refuse(
            &format!("{problem}.\nRelaunch anyway?"),
            format_args!(
                "nothing was changed: {problem}. Keep the departed members away from your REST ports until that vote, \
                 and add --accept-remaining-rights"
            ),
        )
    }

    pub(super) fn print_first_votes(&self, out: &mut dyn Write) -> Result<()> {
        for rights in &self.rights {
            writeln!(out, "As soon as the network is back, vote for:\n  {}", rights.proposal())?;
        }
        Ok(())
    }
}

fn of_committee(consequences: &Consequences, change: &Relaunch) -> Vec<(&'static str, String)> {
    let Consequences { before, committee, threshold_before, .. } = consequences;
    let (staying, removed): (Vec<_>, Vec<_>) =
        before.validators().map(|(id, _)| id).partition(|id| committee.validator(*id).is_some());
    let old_quorum = Quorum::of(before);
    let mut lines = Vec::new();
    if old_quorum.is_met_by(removed.iter().copied()) {
        let text = format!(
            "the removed validators are a quorum themselves: {}. If they still run, they can continue the old \
             network, and the same coins then exist in two networks",
            names::list(before, removed.into_iter())
        );
        lines.push(("old network", text));
    }
    if old_quorum.is_met_by(staying) && change.members.len() >= *threshold_before {
        let text = "those who stay are a quorum, and have enough admin keys, so they need no relaunch. They can start \
                    their nodes and vote with `dgt topology remove`";
        lines.push(("alternative", text.to_owned()));
    }
    lines
}
