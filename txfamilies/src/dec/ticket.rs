//! A ticket is an instruction as somebody signs it. It hides which family carries the instruction: `dec` 1.0 or 1.1 for a
//! command or a rejection, `dgt_trade` for a trade, and `dgt_run` for a payment run.
//!
//! A payload of `dgt_trade` is one flat CBOR map (docs/reference/trades.md). An unknown field is an error, so that a later
//! protocol can add one without being misunderstood.

use ledger_types::transfer::{RUN_FAMILY, TRADE_FAMILY};
use ledger_types::{NetworkId, Protocol, Rule, TransactionId};

use super::address::RecordName;
use super::contract_call::ContractCall;
use super::instruction::{Instruction, Trade, TradeTerms};
use super::names::{AccountId, Label};
use super::payload::addresses::{declaring, of_holder};
use super::payload::decode::{quantity, valid};
use super::payload::encode::{Numbers, quantity_fields};
use super::payload::fields::{PayloadField, PayloadMap};
use super::payload::{Additions, Payload};
use super::run::payload::{self as run_payload, RUN_VERSION};
use super::transfer_record::Reuse;
use super::violation::Violation;
use crate::cbor::Item;
use crate::cbor_writer::{encode, map, merged};
use crate::client::UnsignedTransaction;

const TRADE_VERSION: &str = "1.0";

/// The fields that it shares with a [`Payload`] mean the same.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Ticket {
    pub instruction: Instruction,
    pub by: Option<AccountId>,
    pub tid: Option<Label>,
    /// A trade, a run and a rejection always have [`Reuse::Never`].
    pub reuse: Reuse,
    pub now: bool,
    pub timestamp_ms: u64,
    pub valid: u64,
    pub network: Option<NetworkId>,
    pub emitter: Option<String>,
    /// The call that a hold is for, so that the other owners can read it. The rules ignore it.
    pub call: Option<ContractCall>,
}

/// A ticket, and the fields of its payload that only the rules read.
#[derive(PartialEq, Eq)]
pub(super) struct DecodedTicket {
    pub(super) ticket: Ticket,
    /// Whether the transfer id stays out of the account's list.
    pub(super) is_record_only: bool,
    /// See [`Ticket::approval_of`].
    pub(super) approves: Option<TransactionId>,
}

impl Ticket {
    /// An instruction for the signer's own account. It is valid for an hour, in any network.
    pub fn new(instruction: impl Into<Instruction>, timestamp_ms: u64) -> Self {
        let instruction = instruction.into();
        Self {
            reuse: if instruction.command().is_some() { Reuse::AfterAWeek } else { Reuse::Never },
            instruction,
            by: None,
            tid: None,
            now: false,
            timestamp_ms,
            valid: Payload::DEFAULT_VALID,
            network: None,
            emitter: None,
            call: None,
        }
    }

    /// `None` for an invalid payload, and for a transaction of another family.
    pub fn decode(family: &str, version: &str, payload: &[u8]) -> Option<Self> {
        let decoded = match (family, version) {
            ("dec", _) => Self::of_dec(payload, Reuse::of_version(version)?, Protocol::NEWEST),
            (RUN_FAMILY, RUN_VERSION) => run_payload::decode(payload),
            (TRADE_FAMILY, TRADE_VERSION) => Self::of_trade(payload, Protocol::NEWEST),
            _ => return None,
        };
        decoded.ok().map(|decoded| decoded.ticket)
    }

    /// The latest block time at which it is valid.
    pub fn expires_ms(&self) -> u64 {
        self.timestamp_ms.saturating_add(self.valid.saturating_mul(1_000))
    }

    /// Builds the transaction. `signer` is the account of the key that will sign it. A transfer id gets `record_only`.
    pub fn transaction(&self, signer: AccountId) -> UnsignedTransaction {
        self.build(signer, None)
    }

    /// Like [`Self::transaction`], for an approval of the pending order that began with the transaction `first`. From
    /// protocol 7 on, the ledger rejects the approval unless that very order is still pending, so a late approval cannot
    /// enter a withdrawn order again. Earlier protocols ignore that condition, but reject a trade that has it.
    pub fn approval_of(&self, first: TransactionId, signer: AccountId) -> UnsignedTransaction {
        self.build(signer, Some(first))
    }

    fn build(&self, signer: AccountId, approves: Option<TransactionId>) -> UnsignedTransaction {
        let Self { by, tid, reuse, now, timestamp_ms, valid, network, emitter, call, instruction } =
            self.clone();
        match instruction {
            Instruction::Command(command) => {
                let payload = Payload { command, by, tid, now, timestamp_ms, valid, network, emitter };
                payload.transaction_with(signer, reuse, Additions { call, approves, ..Additions::default() })
            }
            Instruction::Trade(trade) => self.trade_transaction(&trade, by.unwrap_or(signer), approves),
            Instruction::Run(run) => run_payload::transaction(self, &run, by.unwrap_or(signer), approves),
            Instruction::Reject(reject) => reject.transaction(self, signer),
        }
    }

    pub(super) fn of_dec(bytes: &[u8], reuse: Reuse, protocol: Protocol) -> Result<DecodedTicket, Violation> {
        let (payload, additions) = Payload::decode_with_additions(bytes, reuse, protocol)?;
        let ticket = Self::from(payload);
        // Whoever signed the payload could show the other owners any call.
        let call = additions.call.filter(|call| ticket.instruction.order().is_some_and(|it| call.is_for(it)));
        let instruction = additions.reject.map_or(ticket.instruction, Instruction::Reject);
        Ok(DecodedTicket {
            ticket: Self { instruction, reuse, call, ..ticket },
            is_record_only: additions.is_record_only,
            approves: additions.approves,
        })
    }

    pub(super) fn of_trade(bytes: &[u8], protocol: Protocol) -> Result<DecodedTicket, Violation> {
        let mut fields = PayloadMap::read(bytes)?;
        let verb = fields.required("verb")?;
        let terms = TradeTerms {
            token: fields.required("token")?.parse()?,
            quantity: quantity(&mut fields)?,
            price: fields.required("price")?.decimal()?,
        };
        let trade = match verb.as_str()? {
            "offer" => Trade::Offer {
                buyer: fields.required("buyer")?.parse()?,
                terms,
                until_ms: fields.required("until")?.time_ms()?,
            },
            "accept" => Trade::Accept {
                seller: fields.required("seller")?.parse()?,
                offer: fields.required("offer")?.parse()?,
                terms,
            },
            _ => return Err(verb.invalid("offer or accept")),
        };
        Self::of_flat_map(trade.into(), fields, protocol)
    }

    /// Reads the fields that trades and runs share. The map must have no others left.
    pub(super) fn of_flat_map(
        instruction: Instruction,
        mut fields: PayloadMap<'_>,
        protocol: Protocol,
    ) -> Result<DecodedTicket, Violation> {
        let ticket = Self {
            by: Some(fields.required("by")?.parse()?),
            tid: Some(fields.optional("tid", PayloadField::parse)?.ok_or(Violation::NoTid)?),
            now: fields.optional("now", PayloadField::flag)?.unwrap_or(false),
            valid: fields.optional("valid", valid)?.unwrap_or(Payload::DEFAULT_VALID),
            network: fields.optional("network", PayloadField::hex_id)?,
            ..Self::new(instruction, fields.required("timestamp")?.time_ms()?)
        };
        let approves = if protocol.has(Rule::NamedApprovals) {
            fields.optional("approves", PayloadField::hex_id)?
        } else {
            None
        };
        fields.end()?;
        Ok(DecodedTicket { ticket, is_record_only: true, approves })
    }

    /// The fields that trades and runs share.
    pub(super) fn flat_map(&self, by: AccountId, approves: Option<TransactionId>) -> Item<'static> {
        map! {
            "approves" => approves.map(|id| id.to_string()),
            "by" => by,
            "network" => self.network.map(|id| id.to_string()),
            "now" => self.now.then_some(true),
            "tid" => self.tid.as_ref(),
            "timestamp" => Numbers::Exact.seconds(self.timestamp_ms),
            "valid" => self.valid,
            "verb" => self.instruction.verb(),
        }
    }

    fn trade_transaction(
        &self,
        trade: &Trade,
        by: AccountId,
        approves: Option<TransactionId>,
    ) -> UnsignedTransaction {
        let (terms, own, outputs) = match trade {
            Trade::Offer { buyer, terms, until_ms } => {
                let own = map! { "buyer" => *buyer, "until" => Numbers::Exact.seconds(*until_ms) };
                (terms, own, vec![RecordName::Account(by)])
            }
            Trade::Accept { seller, offer, terms } => {
                let holders = [by, *seller].map(|holder| of_holder(holder, &terms.token, &terms.quantity));
                (terms, map! { "offer" => offer, "seller" => *seller }, holders.concat())
            }
        };
        let lot = map! { "price" => terms.price, "token" => terms.token.to_string() };
        let lot = merged(lot, quantity_fields(&terms.quantity));
        let payload = encode(&merged(merged(self.flat_map(by, approves), own), lot));
        declaring(
            UnsignedTransaction::new(TRADE_FAMILY, TRADE_VERSION, &[], payload),
            outputs,
            Some(&terms.token),
        )
    }
}

impl From<Payload> for Ticket {
    fn from(payload: Payload) -> Self {
        let Payload { command, by, tid, now, timestamp_ms, valid, network, emitter } = payload;
        Self { by, tid, now, valid, network, emitter, ..Self::new(command, timestamp_ms) }
    }
}
