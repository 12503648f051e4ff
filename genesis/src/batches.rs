//! Builds the signed batches that block 0 executes.
//!
//! They are signed by keys derived from the network's id. Anybody can derive these keys, so they must have no
//! authority left when the block ends. The settings family makes no exception for genesis, so the batches follow the
//! ordinary rules:
//! 1. They authorize enough derived keys to meet the network's approval threshold.
//! 2. They write the initial settings, with `dgt.protocol` at most 2.
//! 3. They raise `dgt.protocol` one by one. Each step begins a new batch, which runs under the rules of the step before.
//! 4. They write the settings of external families, if there are any, in a new batch.
//! 5. They record the members, close the network if the file says so, and open the members' lines of admin keys, in a
//!    new batch.
//! 6. They raise the threshold.
//! 7. They vote to replace the derived keys with the real ones.

use ledger_types::family::Context as _;
use ledger_types::hash::sha512_256;
use ledger_types::identity::ALLOWED_KEYS;
use ledger_types::setting::{ADMIN_KEYS, APPROVAL_THRESHOLD, AUTHORIZED_KEYS, PROTOCOL, TOPOLOGY};
use ledger_types::signature::Curve;
use ledger_types::{Batch, ConfigHash, Lineage, NetworkId, PrivateKey, Protocol, Rule, Topology, Verified};
use txfamilies::settings::{needs_a_majority, proposal_id, propose, vote};
use txfamilies::{MemoryContext, UnsignedTransaction, batch_of, registry};

use crate::founders::closing;
use crate::network_file::{NetworkFile, NetworkFileError};

/// The consensus algorithm's name and version, as recorded in the ledger's settings.
pub const ALGORITHM: (&str, &str) = ("fbft", "1.0");

/// Everything that block 0 is made of.
#[derive(Clone, Debug)]
pub struct Genesis {
    /// The network file from which all other fields are derived.
    pub file: NetworkFile,
    /// The network's ids: the original id, which is in block 0, and a new id for each agreed rollback.
    pub lineage: Lineage,
    pub topology: Topology,
    /// The id of the first committee.
    pub cfg_hash: ConfigHash,
    /// The time of block 0, in milliseconds since 1970.
    pub time_ms: u64,
    /// The rules for block 1.
    pub protocol: Protocol,
    /// The batches of block 0, in order. Each is valid in the state produced by the previous ones.
    pub batches: Vec<Verified<Batch>>,
}

impl Genesis {
    /// Parses a network file in order to verify proofs, which need only the network's ids and its first committee.
    ///
    /// The file may therefore name a newer protocol. This version cannot build block 0 of such a network, so `batches`
    /// is then empty, `protocol` is the newest supported one, and [`NetworkFile::genesis`] refuses `file`.
    #[doc(hidden)]
    pub fn for_proofs(network_file: &str) -> Result<Self, NetworkFileError> {
        let file = NetworkFile::parse_any_protocol(network_file)?;
        if file.settings.unknown_protocol().is_some() {
            return Ok(Self::new(&file, Protocol::NEWEST, Vec::new()));
        }
        file.genesis()
    }

    fn new(file: &NetworkFile, protocol: Protocol, batches: Vec<Verified<Batch>>) -> Self {
        Self {
            file: file.clone(),
            lineage: file.lineage(),
            topology: file.topology.clone(),
            cfg_hash: file.cfg_hash(),
            time_ms: file.time_ms,
            protocol,
            batches,
        }
    }
}

/// A transaction of a genesis batch. `setting` is the setting that it changes, and `signer` is the index of the
/// derived key that signs it.
struct GenesisTransaction {
    setting: String,
    signer: usize,
    transaction: UnsignedTransaction,
}

impl NetworkFile {
    /// Builds the genesis, and executes its transactions on an empty state to check them.
    pub fn genesis(&self) -> Result<Genesis, NetworkFileError> {
        self.settings.check_executable()?;
        let network_id = self.network_id();
        let keys: Vec<PrivateKey> =
            (0..self.settings.approval_threshold).map(|index| derived_key(&network_id, index)).collect();
        let batcher = keys[0].public_key();
        let mut context = MemoryContext::new(self.time_ms);
        let mut nonces = 0u32..;
        let mut batches = Vec::new();
        for steps in self.steps(&keys) {
            let signed = steps.iter().zip(&mut nonces).map(|(step, nonce)| {
                step.transaction.clone().with_nonce(nonce.to_string()).sign(&keys[step.signer], &batcher)
            });
            let batch = Batch::from_proto(batch_of(&keys[0], signed.collect()))?.verify()?;
            try_out(&mut context, &batch, &steps)?;
            batches.push(batch);
        }
        Ok(Genesis::new(self, context.protocol(), batches))
    }

    pub fn batches(&self) -> Result<Vec<Verified<Batch>>, NetworkFileError> {
        self.genesis().map(|genesis| genesis.batches)
    }

    /// The transactions of each batch.
    fn steps(&self, keys: &[PrivateKey]) -> Vec<Vec<GenesisTransaction>> {
        let proposal = |setting: &str, value: &str| GenesisTransaction {
            setting: setting.to_owned(),
            signer: 0,
            transaction: propose(setting, value, ""),
        };
        let topology =
            serde_json::to_string(&self.topology).expect("invariant: a topology always serializes");
        let derived: Vec<String> = keys.iter().map(|key| key.public_key().to_string()).collect();
        let mut batches = Vec::new();
        let mut batch = vec![proposal(AUTHORIZED_KEYS, &derived.join(","))];
        let initial =
            self.settings.on_ledger().into_iter().map(|(setting, value)| proposal(&setting, &value));
        let (late, early): (Vec<_>, Vec<_>) =
            initial.partition(|it| self.settings.waits_for_checked_definitions(&it.setting));
        batch.extend(early);
        batch.push(proposal(TOPOLOGY, &topology));
        for protocol in self.settings.protocols().skip(1) {
            batches.push(batch);
            batch = vec![proposal(PROTOCOL, &protocol.to_string())];
        }
        if !late.is_empty() {
            batches.push(std::mem::replace(&mut batch, late));
        }
        let step = |transaction| GenesisTransaction { setting: "members".to_owned(), signer: 0, transaction };
        let records = self.founders.records(&self.topology);
        let mut founding = Vec::from_iter(records.iter().map(|record| step(record.transaction())));
        if self.is_closed() {
            // By default nobody keeps this power: its holder could shut out any member's users without a vote.
            let afterwards = self.settings.other.get(ALLOWED_KEYS).map_or("", String::as_str);
            founding.push(proposal(ALLOWED_KEYS, &derived[0]));
            founding.extend(closing().map(step));
            founding.push(proposal(ALLOWED_KEYS, afterwards));
        }
        let members = &self.settings.authorized_keys;
        if self.settings.protocol >= Some(Rule::ReplacedAdminKeys.since().number())
            && needs_a_majority(keys.len(), members.len())
        {
            founding.extend(members.iter().map(|id| proposal(ADMIN_KEYS, &id.to_string())));
        }
        if !founding.is_empty() {
            batches.push(std::mem::replace(&mut batch, founding));
        }
        batch.push(proposal(APPROVAL_THRESHOLD, &self.settings.approval_threshold.to_string()));
        let real_keys = self.settings.authorized_keys_value();
        let hand_over = proposal_id(AUTHORIZED_KEYS, &real_keys, "");
        batch.push(proposal(AUTHORIZED_KEYS, &real_keys));
        batch.extend((1..keys.len()).map(|signer| {
            let transaction = vote(AUTHORIZED_KEYS, &hand_over, true);
            GenesisTransaction { setting: AUTHORIZED_KEYS.to_owned(), signer, transaction }
        }));
        batches.push(batch);
        batches
    }
}

/// Executes a batch, and then adopts the protocol that it selects.
fn try_out(
    context: &mut MemoryContext,
    batch: &Batch,
    steps: &[GenesisTransaction],
) -> Result<(), NetworkFileError> {
    for (transaction, step) in batch.transactions.iter().zip(steps) {
        context.apply(&registry(), transaction).map_err(|error| NetworkFileError::Refused {
            setting: step.setting.clone(),
            message: error.to_string(),
        })?;
    }
    Ok(context.adopt_protocol()?)
}

/// A key that can be derived by anyone who knows the network id.
fn derived_key(network_id: &NetworkId, index: u32) -> PrivateKey {
    let secret = sha512_256(&[b"dgt-genesis-key", network_id.as_bytes(), &index.to_be_bytes()]);
    PrivateKey::from_bytes(Curve::Ed25519, secret.0).expect("invariant: any 32 bytes are an ed25519 key")
}
