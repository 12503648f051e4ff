//! Decides the next step from the situation and the answers. Nothing here reads a file or contacts a node.
//!
//! A stopped node is repaired in the order in which its parts depend on each other: keys, network file, ledger, peers,
//! votes. [`may_trust`] is the only way to `--trust-vote-store`.

use super::answers::{Answers, NEW, NONE, Topic};
use super::situation::{Condition, Keys, LedgerState, Peer, PeerState, Running, Situation};
use super::step::{AsideReason, Awaited, Loss, Step, Task};
use dgt::OwnVotes;
use dgt::home::declared_start::DeclaredStart;

/// A step, no step if the examined part needs none, or the question that must be answered first.
type Decision = Result<Option<Step>, Topic>;

pub(super) fn decide(node: &Situation, answers: &Answers) -> Decision {
    if let Some(running) = &node.running {
        return of_running(node, running, answers);
    }
    if node.ledger == LedgerState::InUse {
        return Ok(Some(Step::ExamineRunning));
    }
    if let Some(problem) = &node.unreadable {
        return Ok(Some(Step::Fix(problem.clone())));
    }
    if !node.is_founder {
        for part in [of_keys, of_network_file, of_halt, of_ledger, of_agreement, of_peers, of_votes] {
            if let Some(step) = part(node, answers)? {
                return Ok(Some(step));
            }
        }
    }
    Ok(Some(node.obstacle.clone().map_or(Step::Start, Step::Fix)))
}

/// Every repair needs a stopped node. The questions come before the stop, so that the node keeps serving reads meanwhile.
fn of_running(node: &Situation, running: &Running, answers: &Answers) -> Decision {
    let has_plan = [Topic::Block, Topic::Network].into_iter().any(|topic| answers.offered(topic).is_some());
    Ok(Some(match &running.condition {
        Condition::NeedsRepair => Step::Stop,
        Condition::PeersAbsent { is_quorum_heard: false, .. } if answers.is(Topic::Others, "gone") => {
            match answers.value(Topic::Relaunch)? {
                Some(_) if answers.block()?.is_some() => Step::Stop,
                _ => Step::Wait(Awaited::Agreement),
            }
        }
        _ if has_plan => Step::Stop,
        Condition::Ready => return Ok(None),
        Condition::Passing => Step::Wait(Awaited::Node),
        Condition::Unproposed(arguments) => Step::ProposeKeys(arguments.clone()),
        Condition::Stuck => match peer(node, answers)? {
            Some(peer) if is_left_behind(node, peer, answers)? => Step::Stop,
            None if node.is_alone => Step::Stop,
            _ => Step::Wait(Awaited::Node),
        },
        Condition::PeersAbsent { absent, .. } => match answers.word(Topic::Others)? {
            "down" => Step::Wait(Awaited::Validators(absent.clone())),
            "running" => match peer(node, answers)? {
                Some(peer) if is_left_behind(node, peer, answers)? => Step::Stop,
                _ => Step::Manual(Task::RepairLinks),
            },
            _ => without_witnesses(node, answers)?,
        },
        Condition::TooManyRestored => without_witnesses(node, answers)?,
    }))
}

/// Too few validators are left that could tell the restored ones how far they have voted.
fn without_witnesses(node: &Situation, answers: &Answers) -> Result<Step, Topic> {
    // Only the operators of the restored nodes know whether a rollback can be avoided.
    if node.votes == OwnVotes::Complete {
        return Ok(Step::Wait(Awaited::RestoredPeers));
    }
    if may_trust(node, answers)? {
        return Ok(Step::Stop);
    }
    Ok(answers.block()?.map_or(Step::Wait(Awaited::Agreement), |_| Step::Stop))
}

/// Whether the vote store is complete although the node doubts it. Only the operator can know that, and the operator is
/// not believed where the files show a later start, or where records are damaged or missing.
fn may_trust(node: &Situation, answers: &Answers) -> Result<bool, Topic> {
    let is_possible = matches!(node.votes, OwnVotes::Restored | OwnVotes::Moved)
        && node.ledger == LedgerState::Present
        && !node.are_keys_newer
        && !node.is_halted;
    if !is_possible || answers.is_yes(Topic::RanSinceBackup)? {
        return Ok(false);
    }
    // An incremental backup has the vote store of its base. Its restore marks that store as outdated, unless the
    // backup adds no blocks, or the folder was restored before that mark existed.
    Ok(node.votes == OwnVotes::Moved || !answers.is_yes(Topic::Incremental)?)
}

/// `None` if the operator has no access to any peer. A URL that does not work is requested again.
fn peer<'a>(node: &'a Situation, answers: &Answers) -> Result<Option<&'a Peer>, Topic> {
    match &node.peer {
        PeerState::Known(peer) => Ok(Some(peer)),
        _ if answers.is(Topic::Peer, NONE) => Ok(None),
        PeerState::Unnamed | PeerState::Failed(_) => Err(Topic::Peer),
    }
}

/// Whether the node cannot catch up with the peer by itself.
fn is_left_behind(node: &Situation, peer: &Peer, answers: &Answers) -> Result<bool, Topic> {
    if Some(peer.network_id) != node.network_id {
        answers.word(Topic::Network)?;
        return Ok(true);
    }
    Ok(needs_join(node, peer) || needs_snapshot(node, peer))
}

fn needs_join(node: &Situation, peer: &Peer) -> bool {
    !node.is_replica && !peer.is_source && (peer.epoch > node.epoch || node.listen.is_none())
}

fn needs_snapshot(node: &Situation, peer: &Peer) -> bool {
    peer.base > node.head.map_or(0, |head| head.height)
}

fn of_keys(node: &Situation, answers: &Answers) -> Decision {
    let import = |bundle: &str, replace| Some(Step::ImportKeys { bundle: bundle.to_owned(), replace });
    let has_remains = match node.keys {
        _ if node.is_replica => return Ok(None),
        Keys::Present => return Ok(None),
        Keys::Outdated => match answers.value(Topic::NewerBundle)? {
            Some(bundle) => return Ok(import(bundle, true)),
            None => true,
        },
        Keys::Missing { has_remains } if answers.is(Topic::NewerBundle, NONE) => has_remains,
        Keys::Missing { has_remains } => match answers.value(Topic::Bundle)? {
            Some(bundle) => return Ok(import(bundle, false)),
            None if answers.is(Topic::Bundle, NEW) => return Ok(Some(Step::Init)),
            None => has_remains,
        },
    };
    // The node needs new keys, which only a network that still works can vote in.
    if node.is_alone && !answers.is_yes(Topic::Grown)? {
        return Ok(Some(Step::Lost(Loss::Keys)));
    }
    Ok(Some(match peer(node, answers)? {
        None if node.network_id.is_none() => Step::Lost(Loss::Keys),
        None => Step::Manual(Task::GetPeer),
        Some(peer) if !peer.has_quorum => Step::Wait(Awaited::PeersQuorum),
        Some(_) if has_remains => Step::SetKeysAside,
        Some(peer) => join(node, peer, answers)?,
    }))
}

fn join(node: &Situation, peer: &Peer, answers: &Answers) -> Result<Step, Topic> {
    let known =
        |observed: Option<String>, topic| observed.map_or_else(|| answers.word(topic).map(str::to_owned), Ok);
    // The id is what `dgt join` verifies the peer against, so it must never come from the peer.
    let own_id = node.network_id.filter(|id| *id == peer.network_id).map(|id| id.to_string());
    Ok(Step::Join {
        url: peer.url.clone(),
        network_id: known(own_id, Topic::NetworkId)?,
        name: known(node.name.clone(), Topic::Name)?,
        address: known(node.address.clone(), Topic::Address)?,
    })
}

fn of_network_file(node: &Situation, answers: &Answers) -> Decision {
    if let Some(file) = answers.offered(Topic::Network) {
        return Ok(Some(Step::PutNetworkFile(file.to_owned())));
    }
    if node.network_id.is_some() && node.ledger != LedgerState::AfterRollback {
        return Ok(None);
    }
    answers.word(Topic::Network)?;
    // A backup contains the network file of its time.
    let has_backup = node.ledger == LedgerState::Missing && answers.value(Topic::Backup)?.is_some();
    Ok((!has_backup).then_some(Step::Manual(Task::GetNetworkFile)))
}

fn of_halt(node: &Situation, answers: &Answers) -> Decision {
    if !node.is_halted || matches!(node.ledger, LedgerState::BeforeRollback { .. }) {
        return Ok(None);
    }
    if !node.is_alone && answers.is_yes(Topic::OnlyThisNode)? {
        return Ok(Some(Step::SetLedgerAside(AsideReason::Halted)));
    }
    Ok(answers.block()?.is_none().then_some(Step::Wait(Awaited::Agreement)))
}

fn of_ledger(node: &Situation, answers: &Answers) -> Decision {
    let damage = match &node.ledger {
        LedgerState::Present | LedgerState::InUse | LedgerState::AfterRollback => return Ok(None),
        LedgerState::BeforeRollback { rollback, relaunched } => {
            if let Some(network_id) = relaunched
                && let Some(flags) = answers.value(Topic::Relaunch)?
            {
                return Ok(Some(Step::Relaunch {
                    flags: flags.to_owned(),
                    network_id: Some(network_id.to_string()),
                }));
            }
            let step = if node.lacks_block {
                Step::SetLedgerAside(AsideReason::LacksBlock)
            } else {
                Step::RollBack(*rollback)
            };
            return Ok(Some(step));
        }
        LedgerState::Rebuildable(cause) if !answers.is(Topic::Rebuild, "no") => {
            return Ok(Some(Step::Rebuild(cause.clone())));
        }
        LedgerState::Rebuildable(cause) | LedgerState::Unusable(cause) => Some(cause),
        // The operator has already chosen to do without a backup.
        LedgerState::Missing if node.declared == DeclaredStart::Restored && !node.is_alone => {
            return Ok(answers.offered(Topic::Backup).map(|backup| Step::Restore(backup.to_owned())));
        }
        LedgerState::Missing => None,
    };
    let backup = answers.value(Topic::Backup)?;
    let has_only_copy = node.is_alone && !node.is_replica && !is_new(node, answers);
    if backup.is_none() && has_only_copy && !answers.is_yes(Topic::Grown)? {
        return Ok(Some(Step::Lost(Loss::Ledger)));
    }
    Ok(match damage {
        Some(cause) => Some(Step::SetLedgerAside(AsideReason::Unusable(cause.clone()))),
        None => backup.map(|backup| Step::Restore(backup.to_owned())),
    })
}

/// Whether the operator has declared the node new, and the files do not contradict that.
fn is_new(node: &Situation, answers: &Answers) -> bool {
    answers.is(Topic::Backup, NEW) && node.ledger == LedgerState::Missing && node.votes == OwnVotes::Blank
}

/// Carries out the rollback or the relaunch that the members have agreed on.
fn of_agreement(node: &Situation, answers: &Answers) -> Decision {
    if let Ok(Some(block)) = answers.block() {
        // Repeating a call of `dgt doctor` must not lead to a second rollback, which would change the id again.
        let has_lost_votes = !matches!(node.votes, OwnVotes::Complete | OwnVotes::Blank);
        let is_done = node.last_rollback == Some(block)
            && node.head == Some(block)
            && !has_lost_votes
            && !node.is_halted;
        if node.lacks_block {
            answers.word(Topic::Network)?;
            return Ok(Some(Step::Manual(Task::GetNetworkFile)));
        } else if !is_done {
            return Ok(Some(Step::RollBack(block)));
        }
    }
    let Some(flags) = answers.offered(Topic::Relaunch) else { return Ok(None) };
    if node.last_rollback.is_none() || node.last_rollback != node.head {
        return Ok(answers.block()?.is_none().then_some(Step::Wait(Awaited::Agreement)));
    }
    let network_id = answers.value(Topic::NewNetworkId)?.map(str::to_owned);
    Ok(Some(Step::Relaunch { flags: flags.to_owned(), network_id }))
}

/// Compares a restored node with a running peer, because the network may have changed since the files were saved.
fn of_peers(node: &Situation, answers: &Answers) -> Decision {
    let is_restored = match node.votes {
        _ if node.is_replica || node.declared == DeclaredStart::Trusts => false,
        OwnVotes::Complete => answers.is(Topic::DiskImage, "yes"),
        OwnVotes::Blank => has_run(node, answers)?,
        OwnVotes::Moved | OwnVotes::Restored | OwnVotes::Outdated | OwnVotes::Damaged => true,
    };
    let needs_peer = if node.is_alone {
        (is_restored || node.are_keys_newer) && answers.is_yes(Topic::Grown)?
    } else {
        // The peers of a node that is about to be trusted are restored too, and may be stopped.
        let is_claimed = answers.is(Topic::RanSinceBackup, "no") && !answers.is(Topic::Incremental, "yes");
        is_restored && node.votes != OwnVotes::Moved && !is_claimed
    };
    // A replica has no links, so only the node in `--other` can show it a rollback.
    let was_asked = (answers.offered(Topic::Peer).is_some() || node.is_replica)
        && matches!(node.peer, PeerState::Known(_));
    if !needs_peer && !was_asked {
        return Ok(None);
    }
    let Some(peer) = peer(node, answers)? else {
        // Started without its peers' addresses, such a node could act as the whole committee.
        return Ok((node.is_alone && !node.joins).then_some(Step::Manual(Task::GetPeer)));
    };
    Ok(if Some(peer.network_id) != node.network_id {
        answers.word(Topic::Network)?;
        Some(Step::Manual(Task::CompareNetworks(peer.network_id)))
    } else if peer.is_linked_to_us {
        Some(Step::Manual(Task::StopTwin))
    } else if needs_join(node, peer) {
        Some(join(node, peer, answers)?)
    } else if needs_snapshot(node, peer) {
        Some(Step::InstallSnapshot {
            url: peer.url.clone(),
            block: answers.word(Topic::RecentBlock)?.to_owned(),
        })
    } else {
        None
    })
}

/// For a node whose files show no start under the current network id.
fn has_run(node: &Situation, answers: &Answers) -> Result<bool, Topic> {
    if node.declared == DeclaredStart::Restored {
        return Ok(true);
    }
    if node.ledger == LedgerState::Missing && (is_new(node, answers) || node.last_rollback.is_none()) {
        return Ok(!is_new(node, answers));
    }
    answers.is_yes(Topic::Ran)
}

fn of_votes(node: &Situation, answers: &Answers) -> Decision {
    if node.is_replica || node.declared == DeclaredStart::Trusts {
        return Ok(None);
    }
    let is_unnoticed = match node.votes {
        OwnVotes::Complete => answers.is(Topic::DiskImage, "yes"),
        OwnVotes::Blank => has_run(node, answers)?,
        OwnVotes::Damaged => true,
        OwnVotes::Moved | OwnVotes::Restored | OwnVotes::Outdated => false,
    };
    let is_doubtful = is_unnoticed || !matches!(node.votes, OwnVotes::Complete | OwnVotes::Blank);
    if node.is_alone && (is_doubtful || node.are_keys_newer) && !answers.is_yes(Topic::Grown)? {
        return of_only_validator(node, answers);
    }
    // Normally the peers tell the node how far it has voted. So this question is raised only by a running node whose
    // peers have failed to.
    if !node.is_alone && answers.word(Topic::RanSinceBackup).is_ok() && may_trust(node, answers)? {
        return Ok(Some(Step::TrustVotes));
    }
    // Without a ledger, a start also needs the declaration to accept an unfinished restore, or a rotated key.
    let lacks_ledger = node.ledger == LedgerState::Missing && (is_doubtful || node.is_restore_unfinished);
    let needs_declaration = (is_unnoticed || lacks_ledger) && node.declared != DeclaredStart::Restored;
    Ok(needs_declaration.then_some(Step::DeclareRestored))
}

/// No peer knows this node's votes. If the node has run since its backup, it may have signed later blocks, which
/// clients and replicas hold. Continuing under the same network id would sign other blocks at those heights.
fn of_only_validator(node: &Situation, answers: &Answers) -> Decision {
    let Some(head) = node.head else { return Ok(Some(Step::Lost(Loss::Ledger))) };
    if node.joins {
        return Ok(Some(Step::Manual(Task::RemoveJoin)));
    }
    let lacks_origin = node.last_rollback.is_some_and(|origin| origin.height > head.height);
    if lacks_origin || !may_trust(node, answers)? {
        return Ok(Some(Step::RollBack(head)));
    }
    Ok(Some(Step::TrustVotes))
}

#[cfg(test)]
mod tests {
    use ledger_types::{BlockId, NetworkId, Rollback};

    use super::super::answers::{Answers, Topic};
    use super::super::situation::{Keys, LedgerState, PeerState, Situation};
    use super::super::step::Step;
    use super::decide;
    use dgt::OwnVotes;
    use dgt::home::declared_start::DeclaredStart;

    fn stopped(votes: OwnVotes, ledger: LedgerState, switches: u8) -> Situation {
        let is_on = |bit: u8| switches >> bit & 1 == 1;
        Situation {
            unreadable: None,
            obstacle: None,
            running: None,
            is_replica: false,
            keys: Keys::Present,
            is_founder: false,
            network_id: Some(NetworkId::ZERO),
            last_rollback: None,
            head: (ledger == LedgerState::Present).then_some(Rollback { height: 5, block: BlockId::ZERO }),
            ledger,
            lacks_block: false,
            is_alone: is_on(0),
            epoch: 0,
            are_keys_newer: is_on(1),
            is_halted: is_on(2),
            is_restore_unfinished: false,
            votes,
            declared: DeclaredStart::Nothing,
            joins: is_on(3),
            listen: None,
            name: None,
            address: None,
            peer: PeerState::Unnamed,
        }
    }

    /// The steps that any sequence of fixed choices leads to, with the answers that were given.
    fn outcomes(node: &Situation, answers: Answers) -> Vec<(Step, Answers)> {
        let topic = match decide(node, &answers) {
            Ok(step) => return vec![(step.expect("a stopped node always has a step"), answers)],
            Err(topic) => topic,
        };
        assert!(answers.word(topic).is_err(), "{topic:?} is asked again: {node:?} {answers:?}");
        let fixed = topic.choices().into_iter().filter(|choice| choice.chars().all(char::is_lowercase));
        let follow = |choice| {
            let mut answers = answers.clone();
            answers.set(topic.answer(choice).unwrap());
            outcomes(node, answers)
        };
        fixed.flat_map(follow).collect()
    }

    #[test]
    fn only_a_sound_vote_store_that_the_operator_calls_complete_is_trusted() {
        use OwnVotes::{Blank, Complete, Damaged, Moved, Outdated, Restored};
        let mut trusted = 0;
        for votes in [Complete, Blank, Moved, Restored, Outdated, Damaged] {
            for ledger in [LedgerState::Present, LedgerState::Missing, LedgerState::Unusable(String::new())] {
                for switches in 0..16 {
                    let node = stopped(votes, ledger.clone(), switches);
                    let claimed = Answers::of(&["ran-since-backup=no".parse().unwrap()]);
                    for (step, answers) in
                        [Answers::default(), claimed].into_iter().flat_map(|given| outcomes(&node, given))
                    {
                        let is_safe = matches!(votes, Moved | Restored)
                            && ledger == LedgerState::Present
                            && answers.is(Topic::RanSinceBackup, "no")
                            && (votes == Moved || answers.is(Topic::Incremental, "no"))
                            && !(node.is_halted || node.are_keys_newer)
                            && !(node.is_alone && (node.joins || answers.is(Topic::Grown, "yes")));
                        assert!(step != Step::TrustVotes || is_safe, "{node:?} {answers:?}");
                        trusted += usize::from(step == Step::TrustVotes);
                    }
                }
            }
        }
        assert!(trusted > 0);
    }
}
