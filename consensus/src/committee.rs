//! The committee of an epoch: its keys, its leaders, and the bytes that its validators sign.

use ledger_types::certificate::Statement;
use ledger_types::codec::Encoder;
use ledger_types::{
    BlockId, ConfigHash, Epoch, Lineage, NetworkId, Rollback, Topology, ValidatorId, VoteKey,
};

use crate::leader::Schedule;
use crate::quorum::Quorum;

/// The prefix of everything that a vote key signs.
const SIGNING_DOMAIN: &[u8] = b"FBFT1";

/// The validators of one epoch of one network.
#[derive(Clone, Debug)]
pub struct Committee {
    lineage: Lineage,
    epoch: u64,
    cfg_hash: ConfigHash,
    topology: Topology,
    quorum: Quorum,
    schedule: Schedule,
    /// By cluster.
    delegates: Vec<Vec<ValidatorId>>,
}

impl Committee {
    /// Creates the committee of an epoch, using the current network id in `lineage`. `first_block` is the block that
    /// starts the epoch; for epoch 0 it is the genesis block.
    pub fn new(lineage: impl Into<Lineage>, epoch: u64, topology: Topology, first_block: &BlockId) -> Self {
        let mut delegates = vec![Vec::new(); topology.clusters().len()];
        for (id, _) in topology.validators().filter(|(_, validator)| validator.delegate) {
            delegates[usize::from(id.cluster)].push(id);
        }
        Self {
            delegates,
            lineage: lineage.into(),
            epoch,
            cfg_hash: topology.cfg_hash(),
            schedule: Schedule::new(topology.validators().map(|(id, _)| id), epoch, first_block),
            quorum: Quorum::of(&topology),
            topology,
        }
    }

    pub fn of(lineage: Lineage, epoch: &Epoch) -> Self {
        Self::new(lineage, epoch.number, epoch.topology.clone(), &epoch.block)
    }

    /// The network's current id, which all new signatures use.
    pub fn network_id(&self) -> NetworkId {
        self.lineage.current()
    }

    /// All ids that the network has had.
    pub fn lineage(&self) -> &Lineage {
        &self.lineage
    }

    /// The block to which the network was last rolled back. It is final because the members agreed on it. Only later
    /// blocks are signed under the new network id.
    pub fn origin(&self) -> Option<Rollback> {
        self.lineage.origin()
    }

    pub fn epoch(&self) -> u64 {
        self.epoch
    }

    pub fn cfg_hash(&self) -> ConfigHash {
        self.cfg_hash
    }

    pub fn topology(&self) -> &Topology {
        &self.topology
    }

    pub fn quorum(&self) -> &Quorum {
        &self.quorum
    }

    pub fn leader(&self, view: u64) -> ValidatorId {
        self.schedule.leader(view)
    }

    /// The validators of a cluster that may be its arbitrator.
    pub(crate) fn delegates(&self, cluster: u16) -> &[ValidatorId] {
        self.delegates.get(usize::from(cluster)).map_or(&[], Vec::as_slice)
    }

    pub fn vote_key(&self, id: ValidatorId) -> Option<&VoteKey> {
        self.topology.validator(id).map(|validator| &validator.vote_key)
    }

    /// The bytes that a vote's signature covers.
    pub fn statement_bytes(&self, statement: &Statement) -> Vec<u8> {
        self.statement_bytes_of(self.network_id(), statement)
    }

    /// Like [`Self::statement_bytes`], but for a given network id, such as one from before a rollback.
    pub(crate) fn statement_bytes_of(&self, network_id: NetworkId, statement: &Statement) -> Vec<u8> {
        let mut writer = self.begin(network_id, statement.kind() as u8);
        statement.encode_fields(&mut writer);
        writer.finish()
    }

    /// Starts encoding the bytes to sign. Writes the fields that bind a signature to a purpose, a network, an epoch and
    /// a committee (SPEC 3.4).
    pub(crate) fn signed_bytes(&self, kind: u8) -> Encoder {
        self.begin(self.network_id(), kind)
    }

    fn begin(&self, network_id: NetworkId, kind: u8) -> Encoder {
        let mut writer = Encoder::new();
        writer.raw(SIGNING_DOMAIN).u8(kind).raw(&network_id.0).u64(self.epoch).raw(&self.cfg_hash.0);
        writer
    }
}
