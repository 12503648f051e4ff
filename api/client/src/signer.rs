//! Signs for whom the ledger sees: a role, a member, or the key itself.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use dgt_api_types::{Simulation, SimulationRequest};
use ledger_types::acting::Actor;
use ledger_types::proto::client::{Batch, Transaction};
use ledger_types::{PrivateKey, PublicKey, Signature, contract, nonce};
use txfamilies::dec::{AccountId, Decimal, Label, Order, Reuse, Ticket};
use txfamilies::{BatchSigner, UnsignedTransaction};

use crate::client::Client;
use crate::error::{Error, Result};
use crate::signing::new_nonce;

/// An order whose outcome is unknown can commit until it expires.
pub(crate) const VALID_SECONDS: u64 = 300;
/// Long enough for a network to replace a leader that has failed.
pub(crate) const PATIENCE: Duration = Duration::from_secs(60);
/// Any round above 0 makes a rejection final.
const FIRST_ROUND: u64 = 1;

/// A key, and for whom it acts. Each of its batches is like those of [`sign_final`](crate::sign_final): to retry, commit
/// the same one again.
#[derive(Clone)]
pub struct Signer {
    pub(crate) client: Client,
    key: Arc<dyn BatchSigner<Error = io::Error> + Send + Sync>,
    id: PublicKey,
    pub(crate) actor: Option<Actor>,
    pub(crate) patience: Duration,
}

/// Gives all kinds of keys the same type of error.
struct AnyKey<K>(K);

impl<K: BatchSigner> BatchSigner for AnyKey<K> {
    type Error = io::Error;

    fn public_key(&self) -> PublicKey {
        self.0.public_key()
    }

    fn try_sign(&self, message: &[u8]) -> io::Result<Signature> {
        self.0.try_sign(message).map_err(|error| io::Error::other(error.to_string()))
    }
}

impl Client {
    /// A key that acts for itself, or for the member whose later admin key it is. That takes one request.
    pub fn signer(&self, key: &PrivateKey) -> Result<Signer> {
        self.signer_with(key.clone())
    }

    /// Like [`Client::signer`], with any kind of key, such as an [`ExternalKey`](crate::ExternalKey) or an `AgentKey`.
    pub fn signer_with(&self, key: impl BatchSigner + Send + Sync + 'static) -> Result<Signer> {
        let id = self.id_of(&key.public_key())?;
        Ok(self.signer_seen_as(key, id, None))
    }

    /// A user's key that signs everything for one of its roles. `member` is a name or an id.
    ///
    /// # Errors
    /// [`ErrorKind::FreshUnsupported`](dgt_api_types::ErrorKind::FreshUnsupported) before protocol 5.
    pub fn act_as(&self, key: &PrivateKey, member: &str, role: &str) -> Result<Signer> {
        self.act_as_with(key.clone(), member, role)
    }

    /// Like [`Client::act_as`], with any kind of key, such as an [`ExternalKey`](crate::ExternalKey) or an `AgentKey`.
    pub fn act_as_with(
        &self,
        key: impl BatchSigner + Send + Sync + 'static,
        member: &str,
        role: &str,
    ) -> Result<Signer> {
        let actor = self.role_of(member, role)?;
        Ok(self.signer_seen_as(key, actor.key(), Some(actor)))
    }

    /// For a caller that has found out itself for whom the key acts.
    #[doc(hidden)]
    pub fn signer_seen_as(
        &self,
        key: impl BatchSigner + Send + Sync + 'static,
        id: PublicKey,
        actor: Option<Actor>,
    ) -> Signer {
        Signer { client: self.at_newest(), key: Arc::new(AnyKey(key)), id, actor, patience: PATIENCE }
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

    /// A signer that keeps waiting and retrying for this long in the calls that commit, such as [`Signer::write`]. The
    /// default is 60 s. A [`Wallet`](crate::Wallet) has its own timeout.
    #[must_use]
    pub fn waiting_for(&self, patience: Duration) -> Self {
        Self { patience, ..self.clone() }
    }

    /// Like [`Client::simulate`].
    pub fn simulate(&self, family: &str, version: &str, payload: impl Into<Vec<u8>>) -> Result<Simulation> {
        self.client.simulate_for(self.actor.as_ref(), &self.request(family, version, payload.into()))
    }

    /// Signs transactions as one batch. Those without a nonce get a random one.
    ///
    /// # Errors
    /// [`Error::Unsupported`] if the network's protocol is too old, unless each transaction is a vote, a `cancel` or the
    /// removal of a user.
    pub fn sign(&self, transactions: impl IntoIterator<Item = UnsignedTransaction>) -> Result<Batch> {
        let signed = transactions.into_iter().map(|transaction| self.sign_transaction(transaction));
        self.batch_of(signed.collect::<Result<_>>()?)
    }

    pub(crate) fn batch_of(&self, transactions: Vec<Transaction>) -> Result<Batch> {
        self.key.round_of(transactions, FIRST_ROUND).map_err(Error::Signing)
    }

    /// Whether families see the signing key itself, as far as this signer knows.
    pub(crate) fn is_plain(&self) -> bool {
        self.actor.is_none() && self.id == self.key.public_key()
    }

    pub(crate) fn patient_client(&self) -> Client {
        self.client.retrying_for(self.patience)
    }

    /// Commits a transaction that soon expires, so that it cannot surprise anybody long after a crash.
    pub(crate) fn commit_briefly(&self, transaction: UnsignedTransaction) -> Result<()> {
        let client = self.patient_client();
        client.require_protocol_for(&transaction)?;
        let until_ms = end_ms(client.now_ms()?, Duration::from_secs(VALID_SECONDS));
        let nonce = nonce::expiring(client.network_id()?, until_ms, self.new_nonce()?);
        client.commit(&self.sign([transaction.with_nonce(nonce)])?, self.patience).map(drop)
    }

    /// The same key, for no role.
    pub(crate) fn without_role(&self) -> Self {
        match self.actor {
            Some(_) => Self { id: self.key.public_key(), actor: None, ..self.clone() },
            None => self.clone(),
        }
    }

    pub(crate) fn sign_transaction(&self, mut transaction: UnsignedTransaction) -> Result<Transaction> {
        self.client.require_protocol_for(&transaction)?;
        if transaction.nonce.is_empty() {
            transaction.nonce = self.new_nonce()?;
        }
        if let Some(actor) = &self.actor {
            transaction.nonce = nonce::acting_as(self.client.network_id()?, actor, &transaction.nonce);
        }
        self.key.sign_transaction(&transaction, &self.key.public_key()).map_err(Error::Signing)
    }

    /// Whether the ledger sees another key than the one that signs.
    pub(crate) fn is_for_another(&self) -> bool {
        self.id != self.key.public_key()
    }

    /// Like [`Client::sign_call`].
    pub fn sign_call(&self, contract: &str, version: &str, payload: impl Into<Vec<u8>>) -> Result<Batch> {
        let request = self.request(contract, version, payload.into());
        self.sign([self.client.unsimulated(self.actor.as_ref(), request)?])
    }

    /// Signs an order of [`Signer::account`], such as a payment. It is valid for 5 minutes, and is rejected if it needs
    /// more approvals, or if the account has ever used the transfer id. A [`Wallet`](crate::Wallet) also distinguishes a repeat
    /// from a failure.
    pub fn sign_order(&self, order: Order, transfer_id: Label) -> Result<Batch> {
        self.sign([self
            .ticket(order, transfer_id, self.client.signing_time_ms()?)?
            .transaction(self.account())])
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
        let now_ms = self.client.signing_time_ms()?;
        let hold = hold_for(contract, amount, transfer_id.clone(), now_ms, lasts);
        let hold = self.ticket(hold, transfer_id, now_ms)?;
        self.sign([
            hold.transaction(self.account()),
            self.call_until(hold.expires_ms(), (contract, version, payload.into()))?,
        ])
    }

    /// The call that follows a hold in its batch, and expires with it.
    pub(crate) fn call_until(
        &self,
        expires_ms: u64,
        (contract, version, payload): (&str, &str, Vec<u8>),
    ) -> Result<UnsignedTransaction> {
        Ok(UnsignedTransaction {
            // No simulation sees the hold, so none can tell the addresses.
            inputs: vec![String::new()],
            outputs: vec![String::new()],
            nonce: nonce::expiring(self.client.network_id()?, expires_ms, self.new_nonce()?),
            ..UnsignedTransaction::new(contract, version, &[], payload)
        })
    }

    fn ticket(&self, order: Order, transfer_id: Label, now_ms: u64) -> Result<Ticket> {
        Ok(Ticket {
            // Whoever reads the transaction would otherwise take the real signer's account.
            by: Some(self.account()),
            tid: Some(transfer_id),
            reuse: Reuse::Never,
            now: true,
            valid: VALID_SECONDS,
            network: Some(self.client.network_id()?),
            ..Ticket::new(order, now_ms)
        })
    }

    pub(crate) fn request(&self, family: &str, version: &str, payload: Vec<u8>) -> SimulationRequest {
        SimulationRequest::new(family, version, payload, &self.key.public_key())
    }

    pub(crate) fn new_nonce(&self) -> Result<String> {
        new_nonce().map_err(|error| self.client.unsigned(&error))
    }
}

/// A hold whose payee and arbiter is a contract.
pub(crate) fn hold_for(contract: &str, amount: Decimal, name: Label, now_ms: u64, lasts: Duration) -> Order {
    let payee = AccountId::of_key(&contract::signer(contract));
    Order::Hold { name, payee, amount, until_ms: end_ms(now_ms, lasts), arbiter: Some(payee) }
}

pub(crate) fn end_ms(now_ms: u64, lasts: Duration) -> u64 {
    now_ms.saturating_add(lasts.as_millis().try_into().unwrap_or(u64::MAX))
}
