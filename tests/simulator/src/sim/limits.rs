//! The plan for links with a rate and a queue, and for what each node does with bulk.

use serde::{Deserialize, Serialize};

use super::batches::Flaw;
use super::imports::{Import, MOST_IMPORTS};
use super::scenario::Scenario;

/// What a node does with bulk. It keeps all other rules. No vote may depend on this, so any number of nodes can have
/// any manner, for good.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Manner {
    Honest,
    /// Runs version 0.2.0: it has no stream for bulk, resends to everybody, and answers every request.
    Old,
    /// Acknowledges nothing.
    Withholds,
    /// Acknowledges each parcel before its first byte has left the sender.
    Invents,
    /// Sends many acknowledgements of parcels that it did not get, and none of the others.
    Floods,
    /// As a carrier, it acknowledges and passes nothing on.
    CarriesNothing,
    ReleasesAtOnce,
    /// Releases its bulk only in its own pool, so it proposes what its peers still hold.
    ReleasesAlone,
    NeverReleases,
    /// Releases nothing either, but keeps saying that earlier bulk has been spread.
    Stalls,
}

impl Manner {
    /// Whether its own bulk waits until the holds run out.
    pub(super) fn keeps_back(self) -> bool {
        matches!(self, Self::NeverReleases | Self::Stalls)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct LimitedNode {
    /// The rate of its uplink, in kbit/s. It does not bind a faulty validator.
    pub kbit: u64,
    pub manner: Manner,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Limits {
    /// One for each node.
    pub nodes: Vec<LimitedNode>,
    /// The budget of a pool. The lanes are as large in proportion as a real node's.
    pub room_kib: usize,
    pub imports: Vec<Import>,
}

impl Scenario {
    pub(super) fn manner(&self, node: usize) -> Manner {
        self.limits.as_ref().map_or(Manner::Honest, |limits| limits.nodes[node].manner)
    }

    pub(super) fn imports(&self) -> &[Import] {
        self.limits.as_ref().map_or(&[], |limits| &limits.imports)
    }

    pub(super) fn check_limits(&self) -> Result<(), String> {
        let Some(Limits { nodes, room_kib, imports }) = &self.limits else { return Ok(()) };
        if nodes.len() != self.size() || nodes.iter().any(|node| node.kbit == 0) {
            return Err("`limits` needs a rate for each node".into());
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
