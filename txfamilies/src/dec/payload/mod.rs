//! Payloads in the legacy client's format. A payload is a CBOR map with a byte string under the key `val`. Those bytes
//! encode a second map, `{Verb, Name, Value, To}`. `Name` and each element of `To` have the form `[name, group, DID]`.

pub(super) mod addresses;
mod charter;
pub(super) mod decode;
pub(super) mod encode;
pub(super) mod fields;
pub(super) mod ignored;

use ledger_types::{NetworkId, TransactionId};

use super::command::Command;
use super::contract_call::ContractCall;
use super::names::{AccountId, Label};
use super::rejection::Reject;

#[rustfmt::skip]
pub(super) const VERBS: &[&str] = &[
    "emission", "appoint", "account", "opts", "send", "pay", "target", "invoice", "alias", "faucet", "burn", "govern",
    "hold", "release", "refund", "cancel", "token_define", "token_mint", "token_transfer", "token_burn",
];

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Payload {
    pub command: Command,
    /// The account on whose behalf the command runs. The default is the signer's own account.
    pub by: Option<AccountId>,
    /// The transfer id. It groups the approvals of several signers, and serves as an idempotency key.
    pub tid: Option<Label>,
    /// If set, a command without enough approvals is rejected instead of left pending.
    pub now: bool,
    pub timestamp_ms: u64,
    /// How long the command stays valid after its timestamp, in seconds.
    pub valid: u64,
    /// If set, the command is valid only in this network.
    pub network: Option<NetworkId>,
    /// The signer's public key. The legacy client repeats it in the payload.
    pub emitter: Option<String>,
}

/// The fields of `Value` that protocols 1 to 5 ignore, so no value of them may be an error.
#[derive(Default)]
pub(super) struct Additions {
    pub(super) is_record_only: bool,
    pub(super) call: Option<ContractCall>,
    /// What a `cancel` means in the family's version 1.1, from protocol 7 on. Only then are its fields read.
    pub(super) reject: Option<Reject>,
    /// The first transaction of the only pending order that this approval may join. It is read from protocol 7 on.
    pub(super) approves: Option<TransactionId>,
}

impl Payload {
    pub const DEFAULT_VALID: u64 = 3_600;

    /// A command on behalf of the signer's own account. It is valid for an hour, and is not tied to a particular
    /// network.
    pub fn new(command: impl Into<Command>, timestamp_ms: u64) -> Self {
        Self {
            command: command.into(),
            by: None,
            tid: None,
            now: false,
            timestamp_ms,
            valid: Self::DEFAULT_VALID,
            network: None,
            emitter: None,
        }
    }

    /// The latest block time at which the command is valid.
    pub fn expires_ms(&self) -> u64 {
        self.timestamp_ms.saturating_add(self.valid.saturating_mul(1_000))
    }
}

/// The key of the verb's arguments in the `Value` map: the verb itself, minus any `token_` prefix.
fn arguments_key(verb: &'static str) -> &'static str {
    verb.strip_prefix("token_").unwrap_or(verb)
}
