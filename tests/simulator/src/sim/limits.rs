//! The plan for links with a rate and a queue, and for what each node does with acknowledgements.

use serde::{Deserialize, Serialize};

use super::batches::Flaw;
use super::imports::{Import, MOST_IMPORTS};
use super::scenario::Scenario;

/// What a node does with acknowledgements. It keeps all other rules.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Manner {
    Honest,
    Withholds,
    /// Sends each peer one acknowledgement in this time.
    Trickles {
        every_ms: u64,
    },
    /// Acknowledges each frame before it has left the sender, or the next one, with any time.
    Invents,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct LimitedNode {
    /// The rates in kbit/s. They do not bind a faulty validator.
    pub up_kbit: u64,
    pub down_kbit: u64,
    /// A link has the longer delay of its two nodes, besides that of the network.
    pub delay_ms: u64,
    pub manner: Manner,
}

/// A time in which the lines of some nodes carry nothing, and which is too short for their links to go down.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Outage {
    pub nodes: u64,
    pub begin_ms: u64,
    pub end_ms: u64,
}

/// A steady load for a fixed time, under which the oracle checks L1 to L5. Pools, blocks and runs have their real sizes.
/// The first import is a probe: small writes of another signer than the load's.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Situation {
    /// In bytes per second, for the nodes at which the load is posted.
    pub capacity: u64,
    pub end_ms: u64,
    /// The validator that is cut off while the others go on. It must vote again within a minute.
    #[serde(default)]
    pub absent: Option<usize>,
}

/// How long an absent validator may take to catch up, once the faults have ended.
pub(super) const RETURN_MS: u64 = 60_000;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Limits {
    /// One for each node.
    pub nodes: Vec<LimitedNode>,
    /// The budget of a pool.
    pub room_kib: usize,
    pub imports: Vec<Import>,
    pub outage: Option<Outage>,
    pub situation: Option<Situation>,
}

impl Scenario {
    pub(super) fn manner(&self, node: usize) -> Manner {
        self.limits.as_ref().map_or(Manner::Honest, |limits| limits.nodes[node].manner)
    }

    pub(super) fn imports(&self) -> &[Import] {
        self.limits.as_ref().map_or(&[], |limits| &limits.imports)
    }

    pub(super) fn delay_ms(&self, one: usize, other: usize) -> u64 {
        self.limits.as_ref().map_or(0, |limits| limits.nodes[one].delay_ms.max(limits.nodes[other].delay_ms))
    }

    pub(super) fn situation(&self) -> Option<Situation> {
        self.limits.as_ref()?.situation
    }

    pub(super) fn check_limits(&self) -> Result<(), String> {
        let Some(Limits { nodes, room_kib, imports, .. }) = &self.limits else { return Ok(()) };
        if nodes.len() != self.size() || nodes.iter().any(|node| node.up_kbit.min(node.down_kbit) == 0) {
            return Err("`limits` needs rates for each node".into());
        }
        if imports.len() > MOST_IMPORTS || !imports.iter().all(|it| it.is_valid(self.size(), *room_kib)) {
            return Err("there are too many imports, or one is too large or names an unknown node".into());
        }
        let has_large = self.flood.iter().flat_map(|flood| &flood.flaws).copied().any(Flaw::is_large);
        if has_large || self.external.is_some() || self.drill.is_some() {
            return Err("`limits` allows no flood of large batches, no `external` and no drill".into());
        }
        Ok(())
    }
}
