//! What the oracle knows about one epoch.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use consensus::Verifier;
use ledger_types::{BlockHeader, BlockId, NetworkId, Signature, Topology, ValidatorId, VoteKey};

use super::Arithmetic;
use super::votes::Past;
use super::wire::{self, Header, Place, Said};
use crate::sim::roster::Roster;

/// The information that the oracle is given at the start of an epoch.
pub(in crate::sim) struct Terms<'a> {
    pub(in crate::sim) network: NetworkId,
    pub(in crate::sim) roster: &'a Roster,
    pub(in crate::sim) topology: &'a Topology,
    pub(in crate::sim) verifier: Arc<dyn Verifier>,
    /// The block that this epoch's first proposal builds on: genesis, a boundary or the origin.
    pub(in crate::sim) base: &'a BlockHeader,
    /// The nodes that are faulty at some point in the scenario, one bit per node.
    pub(in crate::sim) liars: u64,
}

pub(in crate::sim) struct Tally {
    pub(super) epoch: u64,
    pub(super) base: BlockId,
    pub(super) base_view: u64,
    pub(super) arithmetic: Arithmetic,
    pub(super) places: Vec<Place>,
    /// For each place, the node that holds it and that node's vote key.
    seats: BTreeMap<Place, (usize, VoteKey)>,
    pub(super) verifier: Arc<dyn Verifier>,
    pub(super) network: [u8; 32],
    pub(super) cfg_hash: [u8; 32],
    pub(super) liars: u64,
    pub(super) is_beyond: bool,
    pub(super) pasts: Vec<Past>,
    /// Every proposed block.
    pub(super) headers: BTreeMap<BlockId, Header>,
    /// The backdated blocks. When first proposed, each already had a timestamp too old for an honest node to vote for
    /// it.
    pub(super) backdated: BTreeSet<BlockId>,
    /// The blocks with records that an honest node has executed, and the nodes whose processors confirmed them.
    pub(super) confirmed: BTreeMap<BlockId, u64>,
    /// For each view, the proposer of the block that received honest NOTARIZE votes.
    pub(super) leaders: BTreeMap<u64, Place>,
    pub(super) entered: u64,
    /// Votes of honest nodes, one bit per node.
    pub(super) notarized: BTreeMap<(u64, BlockId), u64>,
    pub(super) finalized: BTreeMap<(u64, BlockId), u64>,
    pub(super) nullified: BTreeMap<u64, Vec<(u64, u64)>>,
    pub(super) violation: Option<String>,
}

impl Tally {
    pub(super) fn new(terms: Terms<'_>, places: &[ValidatorId], is_beyond: bool) -> Self {
        let Terms { network, roster, topology, verifier, base, liars } = terms;
        let seats = roster.seats().zip(topology.validators());
        let seats =
            seats.map(|((place, seat), (_, it))| ((place.cluster, place.node), (seat.node, it.vote_key)));
        Self {
            epoch: base.next_epoch(),
            base: base.id(),
            base_view: base.view,
            arithmetic: roster.arithmetic(),
            places: places.iter().map(|place| (place.cluster, place.node)).collect(),
            seats: seats.collect(),
            verifier,
            network: network.0,
            cfg_hash: topology.cfg_hash().0,
            liars,
            is_beyond,
            pasts: places.iter().map(|_| Past::default()).collect(),
            headers: BTreeMap::from([(base.id(), base.into())]),
            backdated: BTreeSet::new(),
            confirmed: BTreeMap::new(),
            leaders: BTreeMap::new(),
            entered: base.view,
            notarized: BTreeMap::new(),
            finalized: BTreeMap::new(),
            nullified: BTreeMap::new(),
            violation: None,
        }
    }

    pub(super) fn violate(&mut self, text: String) {
        self.violation.get_or_insert(text);
    }

    pub(super) fn name(&self, node: usize) -> String {
        let (cluster, node) = self.places[node];
        ValidatorId { cluster, node }.to_string()
    }

    /// Checks that the certificate finalizes block `id` or a descendant, and that a quorum of distinct validators
    /// signed it.
    pub(super) fn check_certificate(&self, id: BlockId, height: u64, bytes: &[u8]) -> Result<(), String> {
        let (about, signers) = wire::read_certificate(bytes).ok_or("the certificate is unreadable")?;
        if about.kind != 2 {
            return Err(format!("expected a finalization, found a certificate of kind {}", about.kind));
        }
        let mut ancestor = about.block;
        for _ in height..about.height {
            match self.headers.get(&ancestor) {
                Some(header) => ancestor = header.parent,
                // If the fault bounds are exceeded, faulty validators can finalize a block that no honest node has
                // seen.
                None if self.is_beyond => break,
                None => return Err("the certificate is for an unknown block".to_owned()),
            }
        }
        // After a fork, the nearest finalization above this block may belong to the other branch.
        if (ancestor != id && !self.is_beyond) || about.height < height {
            return Err("the certificate is for a different block".to_owned());
        }
        let mut set = 0u64;
        for signer in &signers {
            let (node, key) =
                *self.seats.get(&signer.place).ok_or("the certificate has an unknown signer")?;
            set |= 1 << node;
            let said = Said { from_view: signer.from_view, ..about };
            if self.liars >> node & 1 == 1 {
                let signed = wire::signed_bytes(&self.network, self.epoch, &self.cfg_hash, &said);
                let signature = Signature(signer.signature);
                if !self.verifier.verify(&key, &signed, &signature) {
                    return Err(format!("{} did not sign the certificate", self.name(node)));
                }
            } else if self.pasts[node].signature(&said) != Some(signer.signature) {
                return Err(format!("{} never signed the vote in the certificate", self.name(node)));
            }
        }
        match self.arithmetic.is_quorum(set) {
            true => Ok(()),
            false => Err("the certificate's signers are not a quorum".to_owned()),
        }
    }
}
