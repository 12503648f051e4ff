//! `POST /simulate`: what a transaction would do.

use ledger_types::{Address, BlockId, PublicKey};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::chain::{Event, StateChange};
use crate::scalars::{Base64, Hex, U64, schema};

/// A transaction without a signature and without declared addresses.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline)]
pub struct SimulationRequest {
    /// A contract, `sabre` or a built-in family.
    pub family: String,
    pub payload: Base64,
    /// The public key that would sign the transaction and its batch.
    #[schemars(with = "Signer")]
    pub signer: String,
    pub version: String,
}

impl SimulationRequest {
    /// The arguments are those of a transaction.
    pub fn new(family: &str, version: &str, payload: impl Into<Vec<u8>>, signer: &PublicKey) -> Self {
        Self {
            family: family.to_owned(),
            payload: payload.into().into(),
            signer: signer.to_string(),
            version: version.to_owned(),
        }
    }
}

/// What the transaction would do as the only one of the next block. Nothing of it took effect.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Simulation {
    /// The receipt data, with which a contract answers a query.
    pub data: Vec<Base64>,
    pub events: Vec<Event>,
    /// The fuel used. Only contracts use any.
    pub fuel: u64,
    /// The block on whose state it ran.
    #[schemars(with = "Hex<128>")]
    pub head: BlockId,
    /// The fields of a `dec` payload that have no effect, such as `val.Value.tid` for a misplaced transfer id.
    #[serde(default)]
    pub ignored_fields: Vec<String>,
    /// The prefixes to declare as inputs: the namespaces read, and the outputs.
    pub inputs: Vec<String>,
    /// Whether any call of this contract may declare all addresses, with the empty prefix as its input and output. It
    /// then needs no simulation.
    #[serde(default)]
    pub may_declare_all: bool,
    /// Whether the contract takes only calls whose nonce names the network and a deadline.
    #[serde(default)]
    pub needs_deadline: bool,
    /// The prefixes to declare as outputs: the namespaces written and a contract's own, as far as the network permits.
    pub outputs: Vec<String>,
    /// The addresses that it read, also if it is rejected.
    #[schemars(with = "Vec<Hex<70>>")]
    pub reads: Vec<Address>,
    /// Null if the transaction is valid. Otherwise it has no data, events or changes.
    pub rejection: Option<SimulatedRejection>,
    pub state_changes: Vec<StateChange>,
    /// The block time that it saw, in milliseconds since 1970.
    pub time_ms: U64,
    /// The addresses that it set or deleted, also if it is rejected.
    #[schemars(with = "Vec<Hex<70>>")]
    pub writes: Vec<Address>,
}

/// Why a block would reject the transaction. The texts may quote a contract.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub struct SimulatedRejection {
    /// The engine's own words, which no block has. They may change with any release.
    pub detail: Option<String>,
    /// As a block would have it.
    pub message: String,
    pub reason: u16,
    /// The code of `message`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rejection_code: Option<crate::RejectionCode>,
}

struct Signer;
schema!(Signer {"type": "string", "pattern": "^(0[23])?[0-9a-f]{64}$"});
