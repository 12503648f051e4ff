//! Lists contracts, and simulates transactions.

use std::fmt::Display;

use dgt_api_types::{Data, DeployedContract, SimulatedRejection, Simulation, SimulationRequest};
use ledger_types::acting::Actor;
use ledger_types::proto::client::Batch;
use ledger_types::{Address, NetworkId, PrivateKey, limits, nonce};
use serde_json::json;
use txfamilies::UnsignedTransaction;

use crate::client::Client;
use crate::error::{Error, Result};
use crate::request::Request;
use crate::signing::{new_nonce, sign_final};
use crate::time::believed_ms;

/// How long a call is valid, if its contract demands a deadline.
const CALL_VALID_MS: u64 = 15 * 60 * 1000;

/// What a transaction declares of the addresses that its simulation used.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Declare {
    /// Their namespaces. The transaction may use other addresses in them, as it must if the state has changed since.
    #[default]
    Namespaces,
    /// Exactly these. The transaction is rejected if it needs another, for example one that derives from its id, the
    /// time or a counter.
    Addresses,
}

/// A simulation, and the transaction that repeats it on the ledger.
#[derive(Clone, Debug)]
pub struct Prepared {
    /// Look at its `rejection` before you send the transaction.
    pub simulation: Simulation,
    pub transaction: UnsignedTransaction,
}

impl Client {
    /// The contracts by name, including the paused ones.
    pub fn contracts(&self) -> Result<Vec<DeployedContract>> {
        Ok(self.families()?.into_iter().filter_map(|family| family.contract).collect())
    }

    /// Executes a transaction on the node's newest state, without any effect. A rejection is part of the answer, and no
    /// error. It fails [as of](Client::as_of) any other block.
    pub fn simulate(&self, request: &SimulationRequest) -> Result<Simulation> {
        self.simulate_for(None, request)
    }

    /// Like [`Client::simulate`], for a transaction that acts for a role.
    pub fn simulate_as(&self, actor: &Actor, request: &SimulationRequest) -> Result<Simulation> {
        self.simulate_for(Some(actor), request)
    }

    pub(crate) fn simulate_for(
        &self,
        actor: Option<&Actor>,
        request: &SimulationRequest,
    ) -> Result<Simulation> {
        let request = self.pinned(Request::post("/simulate", &json!(request)));
        let request = actor.iter().fold(request, |request, actor| request.query("as", actor));
        self.call::<Data<Simulation>>(&request).map(|answer| answer.data)
    }

    /// Simulates a transaction to learn its inputs and outputs, and returns it ready to [`sign`](crate::sign). If
    /// the contract demands a deadline, it gets a nonce that expires in 15 minutes, and so can be committed only once.
    pub fn prepare(&self, request: &SimulationRequest, declare: Declare) -> Result<Prepared> {
        self.unpinned().prepare_for(None, request, declare)
    }

    /// Like [`Client::prepare`], for a transaction that acts for a role. Its nonce names the role, and expires.
    pub fn prepare_as(
        &self,
        actor: &Actor,
        request: &SimulationRequest,
        declare: Declare,
    ) -> Result<Prepared> {
        self.unpinned().prepare_for(Some(actor), request, declare)
    }

    fn prepare_for(
        &self,
        actor: Option<&Actor>,
        request: &SimulationRequest,
        declare: Declare,
    ) -> Result<Prepared> {
        self.require_pinned_network()?;
        let simulation = self.simulate_for(actor, request)?;
        let declared = |addresses: &[Address], namespaces: &[String]| match declare == Declare::Addresses
            && addresses.len() <= limits::ADDRESSES_PER_TRANSACTION
        {
            true => addresses.iter().map(Address::to_string).collect(),
            false => namespaces.to_vec(),
        };
        let mut transaction = UnsignedTransaction {
            family_name: request.family.clone(),
            family_version: request.version.clone(),
            inputs: declared(&simulation.reads, &simulation.inputs),
            outputs: declared(&simulation.writes, &simulation.outputs),
            payload: request.payload.0.clone(),
            ..UnsignedTransaction::default()
        };
        if simulation.needs_deadline || actor.is_some() {
            let until_ms = believed_ms(simulation.time_ms.0) + CALL_VALID_MS;
            let unique = new_nonce().map_err(|error| self.unsigned(&error))?;
            let network = self.pinned_network().map_or_else(|| self.reported_network(), Ok)?;
            let nonce = nonce::expiring(network, until_ms, unique);
            transaction.nonce = actor.map(|actor| nonce::acting_as(network, actor, &nonce)).unwrap_or(nonce);
        }
        Ok(Prepared { simulation, transaction })
    }

    /// Signs a call, which expires in 15 minutes and whose rejection is final. It declares all addresses, and so needs
    /// a simulation only once a minute. Where the network does not allow that, it needs one each time.
    ///
    /// Unlike [`Client::prepare`], it gives an early error only then: otherwise a block rejects an invalid call.
    pub fn sign_call(
        &self,
        key: &PrivateKey,
        contract: &str,
        version: &str,
        payload: impl Into<Vec<u8>>,
    ) -> Result<Batch> {
        self.require_write_protocol()?;
        let request = SimulationRequest::new(contract, version, payload.into(), &key.public_key());
        sign_final(key, [self.unsimulated(None, request)?]).map_err(|error| self.unsigned(&error))
    }

    /// The transaction of [`Client::sign_call`].
    pub(crate) fn unsimulated(
        &self,
        actor: Option<&Actor>,
        request: SimulationRequest,
    ) -> Result<UnsignedTransaction> {
        self.declared_call(actor, request)?
            .map_err(|rejection| self.unsigned(&format!("the call would be rejected: {}", rejection.message)))
    }

    /// Like [`Self::unsimulated`], but returns the rejection of a simulation that had to find the addresses.
    pub(crate) fn declared_call(
        &self,
        actor: Option<&Actor>,
        request: SimulationRequest,
    ) -> Result<Result<UnsignedTransaction, SimulatedRejection>> {
        let (name, all) = (format!("{} {}", request.family, request.version), || vec![String::new()]);
        let seen = self.position().and_then(|position| position.network);
        let (network, time_ms, inputs, outputs) = match self.node().known_contracts.find(&name, seen) {
            Some((network, time_ms)) => (network, time_ms, all(), all()),
            None => {
                let Simulation { may_declare_all, time_ms, inputs, outputs, rejection, .. } =
                    self.simulate_for(actor, &request)?;
                let network = self.network_id()?;
                let time_ms = believed_ms(time_ms.0);
                if may_declare_all {
                    self.node().known_contracts.add(&name, network, time_ms);
                    (network, time_ms, all(), all())
                } else if let Some(rejection) = rejection {
                    // It has not found all the addresses.
                    return Ok(Err(rejection));
                } else {
                    (network, time_ms, inputs, outputs)
                }
            }
        };
        let SimulationRequest { family: family_name, version: family_version, payload, .. } = request;
        let call = UnsignedTransaction {
            family_name,
            family_version,
            inputs,
            outputs,
            payload: payload.0,
            ..Default::default()
        };
        let unique = new_nonce().map_err(|error| self.unsigned(&error))?;
        Ok(Ok(call.with_nonce(nonce::expiring(network, time_ms + CALL_VALID_MS, unique))))
    }

    /// The id for which this client signs: the [pinned](crate::Builder::network_id) one, or else the one in the newest
    /// response. It needs a request only if there is neither.
    ///
    /// # Errors
    /// [`Error::Unpinned`] if the id is not pinned and a node is not on loopback. [`Client::status`] has the id that a
    /// node claims.
    pub fn network_id(&self) -> Result<NetworkId> {
        self.require_pinned_network()?;
        let known = self.pinned_network().or_else(|| self.position()?.network);
        known.map_or_else(|| self.reported_network(), Ok)
    }

    fn pinned_network(&self) -> Option<NetworkId> {
        self.node().network_pin.as_ref().map(|pin| pin.id)
    }

    fn reported_network(&self) -> Result<NetworkId> {
        self.status().map(|status| status.node.network_id)
    }

    pub(crate) fn unsigned(&self, error: &impl Display) -> Error {
        Error::InvalidRequest { url: self.url().to_owned(), problem: error.to_string() }
    }
}
