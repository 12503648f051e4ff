//! An in-memory network. Node N is named `nN`, and uses test key N as its vote key and test key N + 120 as its net key.

use ledger_types::setting::{self, AUTHORIZED_KEYS, PROTOCOL, TOPOLOGY};
use ledger_types::{NetworkId, VoteKey};
use serde_json::{Value, json};
use txfamilies::settings::{proposal_id, propose};
use txfamilies::topology::{Declaration, Membership, READY_MS};
use txfamilies::{MemoryContext, UnsignedTransaction};

use crate::{apply, key, public};

/// The key that is authorized to change settings.
pub(super) const MEMBER: u8 = 255;

#[derive(Clone)]
pub(super) struct Network {
    pub(super) context: MemoryContext,
    pub(super) now_ms: u64,
}

impl Network {
    /// Creates a network whose clusters `c1`, `c2`, ... have the given sizes. Nodes are numbered from 1, and all are
    /// delegates.
    pub(super) fn of(sizes: &[usize]) -> Self {
        let mut network = Self::with_first_protocol(sizes);
        network.set(PROTOCOL, "2");
        network
    }

    pub(super) fn with_first_protocol(sizes: &[usize]) -> Self {
        let mut nodes = (1..).map(|node| with(keys(node), "delegate", true));
        let cluster = |(number, size): (u8, &usize)| json!({"name": format!("c{number}"), "validators": nodes.by_ref().take(*size).collect::<Value>()});
        let topology = json!({"clusters": (1..).zip(sizes).map(cluster).collect::<Value>()});
        let mut network = Self { context: MemoryContext::new(0), now_ms: 1_000 };
        network.set(AUTHORIZED_KEYS, &public(MEMBER));
        network.set(TOPOLOGY, &topology.to_string());
        network
    }

    pub(super) fn set(&mut self, key: &str, value: &str) {
        self.send(MEMBER, &propose(key, value, "")).expect("the setting should be accepted");
    }

    /// Applies a transaction in a new block.
    pub(super) fn send(&mut self, signer: u8, transaction: &UnsignedTransaction) -> Result<(), String> {
        self.context.begin_block_at(self.now_ms).expect("the protocol version should be supported");
        apply(&mut self.context, signer, transaction)
    }

    /// Proposes `value` for `dgt.topology`, and returns the proposal's id.
    pub(super) fn propose_text(&mut self, value: &str) -> Result<String, String> {
        self.send(MEMBER, &propose(TOPOLOGY, value, "")).map(|()| proposal_id(TOPOLOGY, value, ""))
    }

    pub(super) fn propose(&mut self, steps: &[Value]) -> Result<String, String> {
        self.propose_text(&json!({"changes": steps}).to_string())
    }

    pub(super) fn force(&mut self, steps: &[Value]) -> Result<String, String> {
        self.propose_text(&json!({"changes": steps, "force": true}).to_string())
    }

    /// Declares nodes ready, with the latest permitted expiry time. Returns whether the committee has changed.
    pub(super) fn ready(&mut self, nodes: &[u8], change: &str) -> bool {
        let before = self.membership().committee;
        for node in nodes {
            self.send(*node, &ready(change, self.now_ms + READY_MS)).expect("a valid READY");
        }
        self.membership().committee != before
    }

    pub(super) fn rotate(&mut self, old: u8, new: u8) -> Result<(), String> {
        self.send(old, &rotation(NetworkId::ZERO, old, new))
    }

    pub(super) fn membership(&self) -> Membership {
        Membership::decode(&self.context.state()[&setting::address(TOPOLOGY)])
            .expect("the membership should be valid")
    }

    pub(super) fn waiting(&self) -> Vec<String> {
        self.membership().agreed.into_iter().map(|agreed| agreed.id).collect()
    }

    /// The changes that the latest transaction dropped, as (id, reason) pairs.
    pub(super) fn dropped(&self) -> Vec<(&str, &str)> {
        let events = self.context.events().iter().filter(|event| event.event_type == "topology/dropped");
        events.map(|event| (&*event.attributes[0].1, &*event.attributes[1].1)).collect()
    }
}

pub(super) fn vote_key(number: u8) -> VoteKey {
    public(number).parse().expect("an ed25519 key")
}

pub(super) fn with(mut step: Value, field: &str, value: impl Into<Value>) -> Value {
    step[field] = value.into();
    step
}

fn keys(node: u8) -> Value {
    json!({"name": format!("n{node}"), "vote_key": public(node), "net_key": public(node + 120)})
}

fn machine(verb: &str, node: u8) -> Value {
    with(with(keys(node), "do", verb), "address", format!("n{node}.example:8101"))
}

pub(super) fn add(node: u8, cluster: u8) -> Value {
    with(machine("add", node), "cluster", format!("c{cluster}"))
}

/// A step that gives validator `node` the keys and the address of node `by`.
pub(super) fn replace(node: u8, by: u8) -> Value {
    with(machine("replace", by), "name", format!("n{node}"))
}

pub(super) fn remove(node: u8) -> Value {
    json!({"do": "remove", "name": format!("n{node}")})
}

pub(super) fn delegate(node: u8, delegate: bool) -> Value {
    json!({"do": "delegate", "name": format!("n{node}"), "delegate": delegate})
}

pub(super) fn withdraw(node: u8) -> Value {
    with(remove(node), "do", "withdraw")
}

pub(super) fn quorum(by: &str) -> Value {
    json!({"do": "quorum", "by": by})
}

pub(super) fn ready(change: &str, until_ms: u64) -> UnsignedTransaction {
    Declaration::Ready { change: change.to_owned(), until_ms }.transaction()
}

pub(super) fn rotation(network_id: NetworkId, old: u8, new: u8) -> UnsignedTransaction {
    let proof = key(new).sign(&Declaration::rotation_bytes(network_id, vote_key(old)));
    Declaration::Rotate { vote_key: vote_key(new), proof }.transaction()
}
