//! Clients whose waiting is measured. They call contracts and external families, with one key or many.

use std::collections::BTreeMap;

use ledger_types::PublicKey;
use serde::{Deserialize, Serialize};

pub(super) const CONTRACTS: [&str; 2] = ["c", "d"];
/// The numbers of these clients' batches have this bit, and no others do.
const MARK: u64 = 1 << 43;
/// The other parts of such a number: the lowest bit of each, and how many values it has.
const INDEX: (u32, u64) = (0, 1 << 18);
const CLIENT: (u32, u64) = (18, 8);
const KEY: (u32, u64) = (21, 512);
const COST: (u32, u64) = (30, 1_024);
const CALLEE: (u32, u64) = (44, 8);
const COST_STEP_MS: u64 = 10;
/// The client with which the oracle tests the pools. Those of a scenario come before it.
pub(super) const PROBE: usize = CLIENT.1 as usize - 1;

/// What a batch needs to run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Callee {
    BuiltIn,
    ContractC,
    ContractD,
    BothContracts,
    FamilyA,
    FamilyB,
}

impl Callee {
    const ALL: [Self; 6] =
        [Self::BuiltIn, Self::ContractC, Self::ContractD, Self::BothContracts, Self::FamilyA, Self::FamilyB];

    pub(super) fn contracts(self) -> &'static [usize] {
        match self {
            Self::ContractC => &[0],
            Self::ContractD => &[1],
            Self::BothContracts => &[0, 1],
            Self::BuiltIn | Self::FamilyA | Self::FamilyB => &[],
        }
    }

    pub(super) fn families(self) -> &'static [usize] {
        match self {
            Self::FamilyA => &[0],
            Self::FamilyB => &[1],
            Self::BuiltIn | Self::ContractC | Self::ContractD | Self::BothContracts => &[],
        }
    }
}

/// A client that posts a list of batches in each round. It posts none of them again.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Client {
    pub list: Vec<Callee>,
    /// How long each batch takes, without its processor.
    pub cost_ms: u64,
    /// How many keys it uses in turn.
    pub keys: u64,
    /// The nodes to which it posts, one bit for each.
    pub nodes: u64,
    pub begin_ms: u64,
    pub every_ms: u64,
    /// `None` for a flood that never ends.
    pub rounds: Option<u64>,
    /// Whether each batch of the list stands for a caller, which posts its next one to one of the nodes within
    /// `every_ms` of its verdict.
    #[serde(default)]
    pub is_waiting: bool,
}

impl Client {
    pub const MOST_KEYS: u64 = KEY.1;

    /// Whether the numbers of its batches can describe them.
    pub(super) fn is_valid(&self) -> bool {
        (1..=KEY.1).contains(&self.keys)
            && self.cost_ms.is_multiple_of(COST_STEP_MS)
            && self.cost_ms / COST_STEP_MS < COST.1
    }

    /// The batch that a waiting caller posts after this one.
    pub(super) fn after(&self, batch: ClientBatch) -> Option<ClientBatch> {
        let callers = self.is_waiting.then_some(self.list.len() as u64)?;
        let index = batch.index + callers;
        let is_due = index < INDEX.1 && self.rounds.is_none_or(|rounds| index / callers < rounds);
        is_due.then_some(ClientBatch { index, key: index % self.keys, ..batch })
    }

    /// The batches of a round, if this is the `client`-th client.
    pub(super) fn round(&self, client: usize, round: u64) -> impl Iterator<Item = ClientBatch> {
        let indices = round * self.list.len() as u64..INDEX.1;
        indices.zip(&self.list).map(move |(index, callee)| ClientBatch {
            client,
            index,
            key: index % self.keys,
            callee: *callee,
            cost_ms: self.cost_ms,
        })
    }
}

/// A batch of a [`Client`]. Its number holds all of this, so that any node can tell what the batch is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct ClientBatch {
    pub(super) client: usize,
    pub(super) index: u64,
    pub(super) key: u64,
    pub(super) callee: Callee,
    pub(super) cost_ms: u64,
}

impl ClientBatch {
    pub(super) fn number(self) -> u64 {
        MARK | self.index << INDEX.0
            | (self.client as u64) << CLIENT.0
            | self.key << KEY.0
            | (self.cost_ms / COST_STEP_MS) << COST.0
            | (self.callee as u64) << CALLEE.0
    }

    pub(super) fn of(number: u64) -> Option<Self> {
        let part = |(shift, values): (u32, u64)| (number >> shift) % values;
        let batch = Self {
            client: part(CLIENT) as usize,
            index: part(INDEX),
            key: part(KEY),
            callee: *Callee::ALL.get(part(CALLEE) as usize)?,
            cost_ms: part(COST) * COST_STEP_MS,
        };
        (batch.number() == number).then_some(batch)
    }

    pub(super) fn signer(self) -> PublicKey {
        let mut bytes = [0x80 | self.client as u8; 32];
        bytes[1..9].copy_from_slice(&self.key.to_be_bytes());
        PublicKey::Ed25519(bytes)
    }
}

/// How long a batch of a [`Client`] waited until the first node committed it, or else until the run ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Wait {
    pub client: usize,
    /// Counts the client's batches.
    pub index: u64,
    pub ms: u64,
}

#[derive(Default)]
pub(super) struct Waits {
    /// When each open batch was posted.
    open: BTreeMap<u64, u64>,
    ended: Vec<Wait>,
}

impl Waits {
    pub(super) fn begin(&mut self, batch: u64, now_ms: u64) {
        self.open.insert(batch, now_ms);
    }

    /// Returns the batch if it was open.
    pub(super) fn end(&mut self, number: u64, now_ms: u64) -> Option<ClientBatch> {
        let (posted_ms, batch) = self.open.remove(&number).zip(ClientBatch::of(number))?;
        self.ended.push(Wait { client: batch.client, index: batch.index, ms: now_ms - posted_ms });
        Some(batch)
    }

    /// The waits in the order of the chain, and then those of the open batches.
    pub(super) fn finish(&mut self, now_ms: u64) -> Vec<Wait> {
        while let Some((&batch, _)) = self.open.first_key_value() {
            self.end(batch, now_ms);
        }
        std::mem::take(&mut self.ended)
    }
}

/// A call that the oracle posts after the faults have ended, beside a flood.
#[derive(Clone, Copy, Debug)]
pub(super) struct Probe {
    pub(super) batch: ClientBatch,
    /// The flooding client.
    pub(super) flood: usize,
    /// The leaders of later views had the call.
    pub(super) view: u64,
    /// How many of their blocks have served the flood in the call's queue, and the height of the last.
    pub(super) turns: u64,
    pub(super) height: u64,
    pub(super) is_committed: bool,
}

impl Probe {
    /// Notes a committed block. `is_bound` if an honest node proposed it.
    pub(super) fn watch(&mut self, view: u64, height: u64, batches: &[u64], is_bound: bool) {
        self.is_committed |= batches.contains(&self.batch.number());
        let mut batches = batches.iter().copied().filter_map(ClientBatch::of);
        let has_flood = batches.any(|it| it.client == self.flood && it.callee == self.batch.callee);
        if !self.is_committed && is_bound && has_flood && view > self.view && height > self.height {
            (self.turns, self.height) = (self.turns + 1, height);
        }
    }
}
