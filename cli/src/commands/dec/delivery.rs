//! The call of a contract that follows a hold in its batch, so that both take effect or neither.

use anyhow::{Context as _, Result, ensure};
use dgt_client::api::{Base64, HeldCall};
use ledger_types::contract::{Callee, ContractSetting};
use ledger_types::receipt::Event;
use serde::de::IgnoredAny;
use serde_json::{Value, json};
use txfamilies::dec::{AccountId, BalanceChange, ContractCall, Instruction, Order};

use super::lookup::Lookup;
use crate::output::{printable, python_bytes};
use crate::parties::contract_keys;

pub(super) enum Delivery {
    /// The call of `dgt dec hold --call`, which only its signer has seen.
    Typed { name: String, contract: ContractSetting, json: String },
    /// The call after which the hold is named, and which all owners approve with it.
    Approved(ContractCall),
}

impl Delivery {
    pub(super) fn typed(node: Lookup<'_>, arbiter: &str, json: String) -> Result<Self> {
        let name = contract_keys::name_in(arbiter).context("--call needs --arbiter contract:NAME")?;
        serde_json::from_str::<IgnoredAny>(&json).context("--call is not JSON")?;
        contract_keys::resolve(node.0, arbiter)?;
        let contract = ContractSetting::find(name, |address| node.0.state(address))?;
        let contract =
            contract.with_context(|| format!("the contract {name} is proposed, but not deployed yet"))?;
        ensure!(
            contract.calls.contains(&Callee::Dec),
            "the contract {name} is not permitted to call dec, so it cannot settle a hold. Settling a hold requires \
             a call to dec, the transaction family for payments"
        );
        Ok(Self::Typed { name: name.to_owned(), contract, json })
    }

    fn contract(&self) -> &str {
        let (Self::Typed { name, .. } | Self::Approved(ContractCall { contract: name, .. })) = self;
        name
    }

    /// What the hold does not say of the call.
    pub(super) fn json(&self) -> Option<&str> {
        if let Self::Typed { json, .. } = self { Some(json) } else { None }
    }

    /// The call, if the hold's name does not stand for it.
    pub(super) fn typed_call(&self) -> Option<ContractCall> {
        let Self::Typed { name, contract, json } = self else { return None };
        let version = contract.versions.last().cloned().unwrap_or_default();
        Some(ContractCall { contract: name.clone(), version, payload: json.clone().into() })
    }

    pub(super) fn approved(&self) -> Option<&ContractCall> {
        if let Self::Approved(call) = self { Some(call) } else { None }
    }

    /// What the call did with the hold, according to its events.
    pub(super) fn outcome(&self, holder: AccountId, hold: &Instruction, events: &[Event]) -> String {
        let (name, payer) = (printable(self.contract()), holder.to_string());
        let settlement = |change: BalanceChange| {
            let Some(&Order::Hold { payee, .. }) = hold.order() else { return None };
            let BalanceChange { account, change, with, verb, .. } = change;
            match verb.as_str() {
                "release" if account == payee && with == payer => {
                    Some(format!("{name} paid {change} from {payer} to {payee}"))
                }
                "refund" if account == holder && with == payee.to_string() => {
                    Some(format!("{name} refunded {change} to {payer}"))
                }
                _ => None,
            }
        };
        let settled = events.iter().filter_map(BalanceChange::of).find_map(settlement);
        settled.unwrap_or_else(|| {
            format!("{name} has neither released nor refunded the hold, so the coins stay in the hold")
        })
    }
}

/// The whole of a call, for those who approve it.
pub(super) fn call_words(ContractCall { contract, version, payload }: &ContractCall) -> String {
    let (contract, version) = (printable(contract), printable(version));
    format!(
        "the coins are for this call of the contract {contract}, version {version}. The last approver's key will \
         sign the call:\n  {}",
        payload_text(payload)
    )
}

pub(super) fn call_shape(call: &ContractCall) -> HeldCall {
    let ContractCall { contract, version, payload } = call.clone();
    HeldCall { contract, payload: Base64(payload.into()), version }
}

/// `payload` has the exact bytes, and `text` is for people.
pub(super) fn call_document(HeldCall { contract, payload, version }: &HeldCall) -> Value {
    json!({
        "contract": printable(contract),
        "payload": payload,
        "text": payload_text(&payload.0),
        "version": printable(version),
    })
}

/// The first signer chose the payload, so it must not be able to hide a part of itself.
fn payload_text(payload: &[u8]) -> String {
    str::from_utf8(payload).map_or_else(|_| python_bytes(payload), printable)
}
