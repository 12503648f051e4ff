//! What even a careless administrator does not do: what cannot be done, what the manual forbids, and what is beyond
//! the known limits in consensus/SPEC.md.

use super::fleet::{Fleet, quorum};
use super::machine::{Doubt, Machine, Room};
use super::step::{Action, Feature, Nodes, Step, Way};

/// More would be slow on a small machine.
const MOST_MEMBERS: usize = 5;

/// Returns the rule that a step would break.
pub(super) fn check(fleet: &Fleet, Step { action, nodes }: &Step) -> Result<(), &'static str> {
    let (members, running) = (&fleet.members, &fleet.running());
    let all = |is_so: fn(&Machine) -> bool| nodes.is_subset(&fleet.members_that(is_so));
    let stopped = need(nodes.is_disjoint(running), "the nodes must be stopped");
    let has_data = need(all(|it| it.height.is_some()), "the nodes must have data of this network");
    let keeps_newest = need(!fleet.keepers().is_subset(nodes), "another node must keep the newest block");
    let commits = need(fleet.must_commit() && fleet.sound() == *running, "all running nodes must vote");
    let copy = |name: &str, is_of_keys| {
        fleet
            .copy(name, is_of_keys)
            .filter(|copy| nodes.is_subset(&copy.nodes))
            .ok_or("there is no such copy")
    };
    let unused = |name: &str, is_of_keys| need(fleet.copy(name, is_of_keys).is_none(), "the name is in use");
    let has_source = need(fleet.source().is_some(), "a running node must have the newest block");
    let through_one =
        commits.and(need(nodes.len() == 1 && nodes.is_subset(running), "one node must be asked"));
    let is_trusted = need(all(|it| it.doubt == Doubt::None && !it.has_old_keys), "the nodes must have voted");
    let has_room = need(all(|it| it.room != Room::Full), "the disks must have room");
    let may_have_old_keys = || {
        let old = &fleet.members_that(|it| it.has_old_keys) | nodes;
        let could_resume = |past: &Nodes| past != members && past.len() > 1 && past.is_subset(&old);
        let is_safe = !fleet.landmarks.iter().any(|landmark| could_resume(&landmark.members));
        need(is_safe, "a past committee must not return as a whole")
    };
    need(feature_for(action).is_none_or(|feature| fleet.has(feature)), "the network lacks the feature")?;
    match action {
        Action::Fill
        | Action::Archive
        | Action::RestartAgent
        | Action::Follow
        | Action::RollBack(_)
        | Action::Mend => need(nodes.is_empty(), "this concerns all members"),
        Action::Add => need(nodes.first() > fleet.machines.keys().last(), "the nodes must be new"),
        _ => need(!nodes.is_empty() && nodes.is_subset(members), "the nodes must be members"),
    }?;
    match action {
        Action::Start => {
            let has_sign =
                fleet.source().is_some() || !nodes.iter().any(|number| fleet.needs_a_sign(*number));
            stopped.and(need(has_sign, "a restored founder needs a running peer that has the newest block"))
        }
        Action::Stop | Action::Kill => need(!nodes.is_disjoint(running), "a node must be running"),
        Action::BackUp(name, way) => {
            need(
                *way != Way::Incremental || all(|it| it.last_set.is_some()),
                "there must be an earlier set",
            )?;
            unused(name, false).and(has_data).and(match way {
                Way::Set | Way::Compressed | Way::Incremental => Ok(()),
                // Old keys must not replace the bundle.
                Way::Recipe => is_trusted,
                Way::Loop | Way::Cp => stopped,
                Way::MdbDump | Way::DgtDump => stopped.and(has_room),
            })
        }
        Action::Restore(name) => {
            let copy = copy(name, false)?;
            if copy.way == Some(Way::Recipe) {
                may_have_old_keys()?;
            }
            let is_whole = copy.whole_up_to.is_some() && copy.nodes == *members;
            stopped.and(match nodes == members {
                true => {
                    need(is_whole && copy.network_file == fleet.network_file, "all must go back together")
                }
                false => keeps_newest,
            })
        }
        Action::SaveKeys(name, _) => unused(name, true),
        Action::RestoreKeys(name) => copy(name, true).and(stopped).and(may_have_old_keys()),
        Action::Empty | Action::Wipe => stopped.and(keeps_newest),
        Action::Reload(way) | Action::Move(way) => {
            stopped.and(has_data).and(need(!way.is_set(), "the manual moves dumps and files"))
        }
        Action::Fill | Action::Archive | Action::Follow => commits,
        Action::Prune => {
            let is_archived = nodes.iter().all(|number| fleet.is_archived(*number));
            stopped.and(has_data).and(need(is_archived, "the archive must have the blocks"))
        }
        Action::PutBack => {
            need(all(|it| !it.pruned_dumps().is_empty()), "there must be dumps of pruned pairs")?;
            stopped.and(has_data).and(is_trusted).and(has_room)
        }
        Action::SaveSnapshot => has_source.and(need(fleet.witness.height() > 0, "block 0 has no snapshot")),
        Action::Put(_) | Action::Call | Action::ReplaceKey | Action::Count => through_one,
        Action::Delete(key) => through_one.and(need(fleet.deals.has(key), "there is no such row")),
        Action::Purge => commits.and(need(nodes.is_subset(running), "the nodes must be running")),
        Action::RestartAgent => commits.and(need(running.contains(&1), "the agent's node must be running")),
        Action::FillDisk => has_room,
        Action::Join | Action::Install | Action::InstallSaved => {
            let is_saved = *action != Action::InstallSaved || all(|it| it.saved_snapshot.is_some());
            need(is_saved, "there must be a saved snapshot")?;
            need(all(|it| it.height.is_some() || it.is_empty()), "the data must be of this network")?;
            stopped.and(has_source)
        }
        Action::Add => {
            let next = members | nodes;
            need(next.len() <= MOST_MEMBERS, "the network is large enough")?;
            commits
                .and(need(running.len() + nodes.len() >= quorum(&next), "the next committee needs a quorum"))
        }
        Action::Remove => {
            need(nodes.len() == 1, "nodes leave one at a time")?;
            let has_quorum = (running - nodes).len() >= quorum(&(members - nodes));
            commits.and(need(has_quorum, "the next committee needs a quorum"))
        }
        Action::Rotate => {
            commits.and(need(all(|it| it.is_running() && !it.has_rotated()), "a node rotates once"))
        }
        Action::RollBack(count) => {
            let to = fleet.landmarks.iter().rev().nth(*count).ok_or("the chain is too short")?;
            need(running.is_empty(), "all nodes must be stopped")?;
            need(!fleet.able_to_roll_back(to).is_empty(), "a member of that time must have the block")
        }
        Action::Mend => Ok(()),
    }
}

fn feature_for(action: &Action) -> Option<Feature> {
    Some(match action {
        Action::Put(_) | Action::Delete(_) | Action::Purge => Feature::Private,
        Action::Call => Feature::Contract,
        Action::ReplaceKey | Action::Count => Feature::Owners,
        Action::RestartAgent => Feature::Agent,
        Action::Prune | Action::PutBack => Feature::Pruning,
        Action::Install | Action::SaveSnapshot | Action::InstallSaved => Feature::Snapshots,
        Action::Archive => Feature::Archive,
        Action::Follow => Feature::Replica,
        Action::FillDisk => Feature::Disks,
        _ => return None,
    })
}

fn need(is_so: bool, rule: &'static str) -> Result<(), &'static str> {
    if is_so { Ok(()) } else { Err(rule) }
}
