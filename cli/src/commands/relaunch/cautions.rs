//! Warns of a relaunch that is probably a mistake, and of what the departed members keep.

use anyhow::Context as _;
use ledger::Reader;
use ledger_types::{BlockHeader, Quorum};
use txfamilies::relaunch::{Consequences, Relaunch};

use super::members::Members;
use crate::ask::{NoDoubt, warn};
use crate::output::progress::Progress;
use crate::parties::stored_belongings;
use dgt::home::names;

pub(super) fn warn_of_committee(consequences: &Consequences, change: &Relaunch, members: &Members) {
    let Consequences { before, committee, threshold_before, removed_members, .. } = consequences;
    let (staying, removed): (Vec<_>, Vec<_>) =
        before.validators().map(|(id, _)| id).partition(|id| committee.validator(*id).is_some());
    let old_quorum = Quorum::of(before);
    if old_quorum.is_met_by(removed.iter().copied()) {
        warn(
            NoDoubt::Certain,
            format_args!(
                "the removed validators are a quorum themselves: {}. If they still run, they can continue the old \
                 network, and the same coins then exist in two networks",
                names::list(before, removed.into_iter())
            ),
        );
    }
    if old_quorum.is_met_by(staying) && change.members.len() >= *threshold_before {
        warn(
            NoDoubt::Certain,
            "those who stay are a quorum, and have enough admin keys, so they need no relaunch. They can start their \
             nodes and vote with `dgt topology remove`",
        );
    }
    for (id, validator) in committee.validators() {
        let owners = Vec::from_iter(members.of_node(validator.net_key));
        if let Some(owner) = owners.first()
            && owners.iter().all(|owner| removed_members.contains(owner))
        {
            warn(
                NoDoubt::Certain,
                format_args!(
                    "the validator {} stays, but its member {} is removed. If that node is gone too, the new \
                     committee may have no quorum",
                    names::both(committee, id),
                    members.label(owner)
                ),
            );
        }
    }
    if change.threshold <= change.members.len() / 2 {
        warn(
            NoDoubt::Certain,
            format_args!(
                "with a threshold of {} of {}, members who are no majority can change any setting, and remove the others",
                change.threshold,
                change.members.len()
            ),
        );
    }
}

/// Lists what the removed members own after the agreed block. A relaunch takes none of it away.
pub(super) fn warn_of_belongings(
    reader: &Reader,
    agreed: &BlockHeader,
    consequences: &Consequences,
    members: &Members,
) {
    let departed = consequences.removed_members.iter().map(|id| (*id, members.label(id))).collect();
    let task = "listing what the removed members own";
    let found = Progress::during(task, || stored_belongings::of_members(reader, agreed, &departed));
    match found.context(task) {
        Ok(sentences) => sentences.iter().for_each(|sentence| warn(NoDoubt::Certain, sentence)),
        // The list is only advice. A record that cannot be read must not keep the network down for good.
        Err(error) => warn(NoDoubt::Certain, format_args!("{error:#}")),
    }
}
