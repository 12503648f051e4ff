//! The wording of the questions.

use serde::Serialize;

use super::answers::Topic;
use super::situation::{Condition, Keys, LedgerState, PeerState, Situation};
use crate::output::printable;

#[derive(Debug, Serialize)]
pub(super) struct Question {
    /// The NAME in `--answer NAME=VALUE`.
    name: &'static str,
    pub(super) text: String,
    /// A choice in capitals is a placeholder.
    choices: Vec<&'static str>,
    /// The flag that answers the question, with its choices separated by `|`.
    pub(super) flag: String,
}

impl Question {
    pub(super) fn about(topic: Topic, node: &Situation) -> Self {
        let (name, choices) = (topic.name(), topic.choices());
        Self {
            name,
            text: text(topic, node),
            flag: format!("--answer {name}={}", choices.join("|")),
            choices,
        }
    }

    pub(super) fn prompt(&self) -> String {
        format!("{}\n{}, or Enter to skip:", printable(&self.text), self.choices.join(", "))
    }
}

fn text(topic: Topic, node: &Situation) -> String {
    let network = node.network_id.map_or("its network".to_owned(), |id| format!("network {id}"));
    match topic {
        Topic::Address => "At which address do the other validators reach this node?".to_owned(),
        Topic::Backup => {
            let cause = match &node.ledger {
                LedgerState::Unusable(cause) | LedgerState::Rebuildable(cause) => format!(
                    "The ledger is unusable ({cause}). If a disk is only not mounted, mount that disk instead of \
                     answering"
                ),
                _ if node.is_restore_unfinished => "The last restore did not finish".to_owned(),
                _ => "The folder contains no ledger".to_owned(),
            };
            format!(
                "{cause}. Where is this node's newest backup? Answer none if no backup is usable, or new if this node \
                 has never run."
            )
        }
        Topic::Block => {
            let head = node.head.map(|head| format!(" This node's newest block is {}:{}.", head.height, head.block));
            format!(
                "The network must be rolled back. Which block have the members agreed on? To lose nothing, choose the \
                 highest block that any remaining node stores.{} Answer none if there is no agreement yet.",
                head.unwrap_or_default()
            )
        }
        Topic::Bundle => "The node's keys are missing. Where is its newest key bundle? Answer none if the keys are \
                          lost, or new to create a node that did not exist before."
            .to_owned(),
        Topic::DiskImage => "Was this machine or its disk restored from an image?".to_owned(),
        Topic::Grown => "These files list only one validator. Does the network have other validators by now?".to_owned(),
        Topic::Incremental => "Was the restored backup an incremental one, whose folder contains files that end in \
                               `.run`? Such a backup does not contain the node's latest votes. If you are not sure, \
                               answer yes."
            .to_owned(),
        Topic::Name if matches!(node.keys, Keys::Missing { .. }) => "What is the lost validator's name?".to_owned(),
        Topic::Name => "What is this node's name?".to_owned(),
        Topic::Network => {
            let cause = match &node.peer {
                _ if node.network_id.is_none() => "The network file is missing".to_owned(),
                _ if node.ledger == LedgerState::AfterRollback => "The network file is older than the ledger".to_owned(),
                _ if node.lacks_block => {
                    "This node does not store the agreed block, so another node must roll back first".to_owned()
                }
                PeerState::Known(peer) => {
                    format!("The peer belongs to network {}, so the network may have been rolled back", peer.network_id)
                }
                _ => "The network file may be outdated".to_owned(),
            };
            format!("{cause}. Where is the current network file? Confirm its id with several members, because \
                 one member alone could hand out the file of its own fork.")
        }
        Topic::NetworkId => "What is the network's current id? Confirm it with several members.".to_owned(),
        Topic::NewNetworkId => "Which network id did the dry run of `dgt relaunch` print on all remaining nodes? \
                                Answer none if you have not done the dry run yet."
            .to_owned(),
        Topic::NewerBundle => "The node's vote key was replaced by a later rotation. Where is a key bundle from after \
                               the last `dgt rotate`? Answer none if there is no such bundle."
            .to_owned(),
        Topic::OnlyThisNode => "This node has halted, because the network has forked or this node's files are wrong. \
                                Stop and back up all nodes, and compare their newest blocks (docs/operate/recovery.md, A halted node). \
                                Do only this node's blocks differ, and was no other node restored or copied?"
            .to_owned(),
        Topic::Others => {
            let absent = match node.running.as_ref().map(|running| &running.condition) {
                Some(Condition::PeersAbsent { absent, .. }) => absent,
                _ => "some validators",
            };
            format!(
                "The network has no quorum, and this node has no link to {absent}. Check with their operators. Are \
                 those validators down for now, running, or gone for good?"
            )
        }
        Topic::Peer => {
            let failure = match &node.peer {
                PeerState::Failed(failure) => format!("The peer could not be queried ({failure}). "),
                _ => String::new(),
            };
            format!(
                "{failure}What is the REST URL of another validator that is running? It shows whether the network has \
                 changed meanwhile. Answer none if you cannot reach any."
            )
        }
        Topic::Ran if node.is_alone && node.head.is_some() && node.head == node.last_rollback => format!(
            "A rollback to the newest block has made the id of {network}. Has a node with these keys ever run under that \
             id? Answer no if you have just made that rollback for the first time. Answer yes, which leads to another \
             rollback, if an earlier attempt or another machine may have started after the same rollback."
        ),
        Topic::Ran => format!(
            "Has a node with these keys ever run in {network}, on this machine or on another? If you are not sure, \
             answer yes."
        ),
        Topic::RanSinceBackup => format!(
            "No peer can confirm this node's last votes. Did the original node run in {network} while or after the \
             restored files were saved? Answer no only for a backup or a copy that was made after that node had \
             stopped for good, as in a move. A wrong no can fork the chain, so if you are not sure, answer yes."
        ),
        Topic::Rebuild => "Can the state be rebuilt from the blocks?".to_owned(),
        Topic::RecentBlock => "The peer has pruned blocks that this node needs, so the node needs a snapshot. What is \
                               the id of a recent block? Get it from a member whom you trust (`head` in `dgt status`)."
            .to_owned(),
        Topic::Relaunch => {
            let (cause, none) = match node.running {
                Some(_) => ("Without those validators, only a relaunch can continue the ledger", "there is no agreement yet"),
                None => ("The network file records a relaunch that this node has not finished", "you do not know them"),
            };
            format!(
                "{cause} (docs/operate/relaunch.md). Which flags of `dgt relaunch` have the members agreed on, such as \
                 `--validators a1,b1 --members alpha,beta --threshold 2`? Answer none if {none}."
            )
        }
    }
}
