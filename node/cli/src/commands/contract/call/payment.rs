//! `dgt contract call --pay`: one batch has a hold whose payee and arbiter is the contract, and the call that takes it.

use anyhow::Result;
use clap::Args;
use dgt_client::api::SimulationRequest;
use ledger_types::NetworkId;
use ledger_types::contract::{self, ContractSetting};
use ledger_types::proto::client as proto;
use txfamilies::dec::{AccountId, Decimal, Label, Order, Payload, RecordName};
use txfamilies::{BatchSigner as _, UnsignedTransaction};

use crate::acting::Signer;
use crate::ask::tell;
use crate::client::Connection;
use crate::families::unsimulated_call;
use crate::governance::LIFETIME_MS;
use dgt::clock::utc;

#[derive(Debug, Args)]
pub(super) struct Payment {
    /// Pay the contract these coins, through a hold that it must take. If it rejects the call, nothing is paid.
    #[arg(long, value_name = "AMOUNT", required = false, requires = "hold", conflicts_with = "dry_run")]
    pay: Decimal,
    /// The name of that hold, under which the contract looks for it.
    #[arg(long, value_name = "NAME", required = false, requires = "pay")]
    hold: Label,
}

impl Payment {
    /// What follows the words "call NAME".
    pub(super) fn words(&self) -> String {
        format!(" with {} in the hold {}", self.pay, self.hold)
    }

    /// The hold and the call. Both follow from the call's nonce, so that a repeat signs the same batch.
    pub(super) fn transactions(
        &self,
        contract: &ContractSetting,
        request: &SimulationRequest,
        key: &Signer,
        (network, until_ms, nonce): (NetworkId, u64, &str),
    ) -> Result<Vec<proto::Transaction>> {
        let [payer, payee] = [key.seen, contract::signer(&request.family)].map(|key| AccountId::of_key(&key));
        let (name, amount) = (self.hold.clone(), self.pay);
        let hold = Order::Hold { name, payee, amount, until_ms, arbiter: Some(payee) };
        // The call must not run after a mere approval of the hold.
        let hold = Payload {
            by: Some(payer),
            now: true,
            network: Some(network),
            ..Payload::new(hold, until_ms.saturating_sub(LIFETIME_MS))
        };
        let call = unsimulated_call(contract, &request.family, &request.version, request.payload.0.to_vec());
        let sign =
            |it: UnsignedTransaction| Ok(key.sign_transaction(&it.with_nonce(nonce), &key.public_key())?);
        [hold.transaction(payer), call].map(sign).into_iter().collect()
    }

    pub(super) fn warn_if_left(&self, connection: &Connection, key: &Signer, until_ms: u64) {
        let address = RecordName::Hold(AccountId::of_key(&key.seen), self.hold.clone()).address();
        if connection.state(&address).is_ok_and(|hold| hold.is_some()) {
            tell(format_args!(
                "warning: the contract has not taken the hold {}, and still can. From {} on, `dgt dec refund` returns the coins",
                self.hold,
                utc(until_ms)
            ));
        }
    }
}
