//! Signs for whom the ledger sees: a role, a member, or the key itself.

use std::time::Duration;

use dgt_api_types::{Simulation, SimulationRequest};
use ledger_types::acting::Actor;
use ledger_types::proto::client::Batch;
use ledger_types::{PrivateKey, PublicKey, contract, nonce};
use txfamilies::UnsignedTransaction;
use txfamilies::dec::{AccountId, Decimal, Label, Order, Payload};

use crate::client::Client;
use crate::error::Result;
use crate::signing::{new_nonce, sign_final};

/// Before protocol 5, anybody can post a rejected order again until it expires.
const VALID_SECONDS: u64 = 300;

/// A key, and for whom it acts. Each of its batches is like those of [`sign_final`]: to retry, commit the same one again.
#[derive(Clone)]
pub struct Signer {
    client: Client,
    key: PrivateKey,
    id: PublicKey,
    actor: Option<Actor>,
}

impl Client {
    /// A key that acts for itself, or for the member whose later admin key it is. That takes one request.
    pub fn signer(&self, key: &PrivateKey) -> Result<Signer> {
        let id = self.id_of(&key.public_key())?;
        Ok(Signer { client: self.at_newest(), key: key.clone(), id, actor: None })
    }

    /// A user's key that signs everything for one of its roles. `member` is a name or an id.
    ///
    /// # Errors
    /// [`ErrorKind::FreshUnsupported`](dgt_api_types::ErrorKind::FreshUnsupported) before protocol 5.
    pub fn act_as(&self, key: &PrivateKey, member: &str, role: &str) -> Result<Signer> {
        let actor = self.role_of(member, role)?;
        Ok(Signer { client: self.at_newest(), key: key.clone(), id: actor.key(), actor: Some(actor) })
    }
}

impl Signer {
    /// What families and contracts see as the signer. Derive addresses from this.
    pub fn id(&self) -> PublicKey {
        self.id
    }

    pub fn account(&self) -> AccountId {
        AccountId::of_key(&self.id)
    }

    /// Like [`Client::simulate`].
    pub fn simulate(&self, family: &str, version: &str, payload: impl Into<Vec<u8>>) -> Result<Simulation> {
        self.client.simulate_for(self.actor.as_ref(), &self.request(family, version, payload.into()))
    }

    /// Signs transactions as one batch. Those without a nonce get a random one.
    pub fn sign(&self, transactions: impl IntoIterator<Item = UnsignedTransaction>) -> Result<Batch> {
        let mut transactions = Vec::from_iter(transactions);
        if let Some(actor) = &self.actor {
            let network = self.client.network_id()?;
            for UnsignedTransaction { nonce: own, .. } in &mut transactions {
                let unique = if own.is_empty() { self.new_nonce()? } else { own.clone() };
                *own = nonce::acting_as(network, actor, &unique);
            }
        }
        sign_final(&self.key, transactions).map_err(|error| self.client.unsigned(&error))
    }

    /// Like [`Client::sign_call`].
    pub fn sign_call(&self, contract: &str, version: &str, payload: impl Into<Vec<u8>>) -> Result<Batch> {
        let request = self.request(contract, version, payload.into());
        self.sign([self.client.unsimulated(self.actor.as_ref(), request)?])
    }

    /// Signs an order of [`Signer::account`], such as a payment. It is valid for 5 minutes, and is rejected if it needs
    /// more approvals, or if the account has used the transfer id within 7 days.
    pub fn sign_order(&self, order: Order, transfer_id: Label) -> Result<Batch> {
        self.sign([self.payload(order, transfer_id, self.client.now_ms()?)?.transaction(self.account())])
    }

    /// Pays a contract: holds the coins for it, and makes a call, which is its name, a version and a payload. Both take
    /// effect or neither.
    ///
    /// The hold is [an order](Signer::sign_order), and has its transfer id as its name. If the contract leaves the coins
    /// in it, the payer can refund them once the time `lasts` is over.
    pub fn sign_hold(
        &self,
        amount: Decimal,
        transfer_id: Label,
        lasts: Duration,
        (contract, version, payload): (&str, &str, impl Into<Vec<u8>>),
    ) -> Result<Batch> {
        let (payee, now_ms) = (AccountId::of_key(&contract::signer(contract)), self.client.now_ms()?);
        let until_ms = now_ms.saturating_add(lasts.as_millis().try_into().unwrap_or(u64::MAX));
        let hold = Order::Hold { name: transfer_id.clone(), payee, amount, until_ms, arbiter: Some(payee) };
        let hold = self.payload(hold, transfer_id, now_ms)?;
        let call = UnsignedTransaction {
            // No simulation sees the hold, so none can tell the addresses.
            inputs: vec![String::new()],
            outputs: vec![String::new()],
            nonce: nonce::expiring(self.client.network_id()?, hold.expires_ms(), self.new_nonce()?),
            ..UnsignedTransaction::new(contract, version, &[], payload.into())
        };
        self.sign([hold.transaction(self.account()), call])
    }

    fn payload(&self, order: Order, transfer_id: Label, now_ms: u64) -> Result<Payload> {
        Ok(Payload {
            // Whoever reads the transaction would otherwise take the real signer's account.
            by: Some(self.account()),
            tid: Some(transfer_id),
            now: true,
            valid: VALID_SECONDS,
            network: Some(self.client.network_id()?),
            ..Payload::new(order, now_ms)
        })
    }

    fn request(&self, family: &str, version: &str, payload: Vec<u8>) -> SimulationRequest {
        SimulationRequest::new(family, version, payload, &self.key.public_key())
    }

    fn new_nonce(&self) -> Result<String> {
        new_nonce().map_err(|error| self.client.unsigned(&error))
    }
}
