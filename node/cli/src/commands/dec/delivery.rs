//! `dgt dec hold --call`: delivery versus payment. One batch has the hold, and a call of the contract that arbitrates it.

use anyhow::{Context as _, Result, ensure};
use ledger_types::contract::{Callee, ContractSetting};
use ledger_types::nonce;
use ledger_types::proto::client as proto;
use ledger_types::receipt::Event;
use serde::de::IgnoredAny;
use txfamilies::BatchSigner as _;
use txfamilies::dec::{BalanceChange, Order};

use super::lookup::Lookup;
use super::outcome::SignedCommand;
use crate::acting::Signer;
use crate::contract_keys;
use crate::families::unsimulated_call;

pub(super) struct Delivery {
    name: String,
    contract: ContractSetting,
    json: String,
}

impl Delivery {
    pub(super) fn new(node: Lookup<'_>, arbiter: &str, json: String) -> Result<Self> {
        let name = contract_keys::name_in(arbiter).context("--call needs --arbiter contract:NAME")?;
        serde_json::from_str::<IgnoredAny>(&json).context("--call is not JSON")?;
        contract_keys::resolve(node.0, arbiter)?;
        let contract = ContractSetting::find(name, |address| node.0.state(address))?;
        let contract =
            contract.with_context(|| format!("the contract {name} is proposed, but not deployed yet"))?;
        ensure!(
            contract.calls.contains(&Callee::Dec),
            "the contract {name} may not call dec, so it cannot settle a hold"
        );
        Ok(Self { name: name.to_owned(), contract, json })
    }

    pub(super) fn json(&self) -> &str {
        &self.json
    }

    pub(super) fn request(&self) -> String {
        format!("call {}", self.name)
    }

    /// The call's nonce comes from the hold, so that the same hold always gives the same batch.
    pub(super) fn sign(&self, key: &Signer, hold: &proto::Transaction) -> Result<proto::Transaction> {
        let ticket = SignedCommand::of(hold)?.ticket;
        // A role takes much of a nonce's room.
        let unique =
            if key.actor().is_some() { &hold.header_signature[..48] } else { &hold.header_signature };
        let nonce = match ticket.network.filter(|_| self.contract.deadline) {
            Some(network) => nonce::expiring(network, ticket.expires_ms(), unique),
            None => unique.to_owned(),
        };
        let version = self.contract.versions.last().map_or("", String::as_str);
        let call =
            unsimulated_call(&self.contract, &self.name, version, self.json.clone().into()).with_nonce(nonce);
        Ok(key.sign_transaction(&call, &key.public_key())?)
    }

    /// What the call did with the hold, according to its events.
    pub(super) fn outcome(&self, hold: &SignedCommand, events: &[Event]) -> String {
        let (name, payer) = (&self.name, hold.account.to_string());
        let settlement = |change: BalanceChange| {
            let Some(&Order::Hold { payee, .. }) = hold.ticket.instruction.order() else { return None };
            let BalanceChange { account, change, with, verb, .. } = change;
            match verb.as_str() {
                "release" if account == payee && with == payer => {
                    Some(format!("{name} paid {change} from {payer} to {payee}"))
                }
                "refund" if account == hold.account && with == payee.to_string() => {
                    Some(format!("{name} refunded {change} to {payer}"))
                }
                _ => None,
            }
        };
        let settled = events.iter().filter_map(BalanceChange::of).find_map(settlement);
        settled.unwrap_or_else(|| {
            format!("{name} has neither released nor refunded the hold, so the coins stay in it")
        })
    }
}
