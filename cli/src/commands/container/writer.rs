//! Signs and submits container transactions.

use std::fmt::Display;
use std::hash::{BuildHasher as _, RandomState};
use std::io::Write;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Error, Result};
use dgt_client::api::chain_time_ms;
use dgt_client::{Bytes, Client, SealedPut};
use ledger_types::proto::client as proto;
use ledger_types::{NetworkId, PublicKey, nonce};
use txfamilies::BatchSigner as _;
use txfamilies::container::{Condition, Definition, Groups, Identifier, Payload, Row, Verb};

use super::failover::Failover;
use super::remote;
use crate::connection::client::Connection;
use crate::outcome::Report;
use crate::parties::acting::Signer;
use crate::writing::commit::{Sent, commit};
use crate::writing::signing::Signing;

/// How long a signed transaction stays valid.
pub(super) const VALID_MS: u64 = 3_600_000;
const BACK_OFF_MS: u64 = 50;

/// What a command needs of the network.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Needs {
    Nothing,
    /// It decides from what it reads, so that must be fresh.
    Freshness,
}

/// Pauses before another try after a conflict, for a random time so that rivals do not meet again. Returns `false` at
/// once if `patience` is over.
pub(super) fn back_off(since: Instant, patience: Duration) -> bool {
    let is_in_time = since.elapsed() < patience;
    if is_in_time {
        let longest_ms = BACK_OFF_MS * (1 + since.elapsed().as_secs().min(10));
        std::thread::sleep(Duration::from_millis(RandomState::new().hash_one(()) % longest_ms));
    }
    is_in_time
}

/// Prints what a write has done, unless the command has not waited for it.
pub(super) fn print_effect(out: &mut dyn Write, sent: Sent, effect: impl Display) -> Result<Report> {
    if sent == Sent::Committed {
        writeln!(out, "{effect}")?;
    }
    Ok(Report::default())
}

/// A signing key, and the nodes to which the signed batches are submitted.
pub(super) struct ContainerWriter {
    pub(super) nodes: Failover,
    has_fallbacks: bool,
    pub(super) signer: Signer,
    network: NetworkId,
    pub(super) wait: Duration,
    /// The time that the node reported, and when it was read. Expiry times are based on the node's clock, because the
    /// local clock may be wrong.
    clock: (u64, Instant),
    /// The time of the newest block, when the clock was read.
    head_ms: u64,
}

impl ContainerWriter {
    pub(super) fn connect(signing: &Signing, fallbacks: &[String]) -> Result<Self> {
        Self::new(signing, fallbacks, Needs::Nothing)
    }

    pub(super) fn new(signing: &Signing, fallbacks: &[String], needs: Needs) -> Result<Self> {
        let (nodes, status) = Failover::connect(signing, fallbacks)?;
        let clock = (status.time_ms.0, Instant::now());
        let signer = nodes.retry(|node| signing.signer_at(node))?;
        if needs == Needs::Freshness {
            nodes.retry(|node| node.ask(Client::confirm)).context("nothing was written")?;
        }
        let head_ms = nodes.retry(|node| node.ask(Client::head))?.time_ms.0;
        Ok(Self {
            nodes,
            has_fallbacks: !fallbacks.is_empty(),
            signer,
            network: status.network_id,
            wait: Duration::from_secs(signing.wait),
            clock,
            head_ms,
        })
    }

    /// The key that the family sees as the signer.
    pub(super) fn public_key(&self) -> PublicKey {
        self.signer.seen
    }

    pub(super) fn now_ms(&self) -> u64 {
        chain_time_ms(self.clock.0.saturating_add(self.clock.1.elapsed().as_millis() as u64), self.head_ms)
    }

    pub(super) fn definition(&self, name: &Identifier) -> Result<Definition> {
        self.nodes.retry(|node| remote::find(node, name))?.with_context(|| remote::unknown(name))
    }

    /// Creates a payload that identifies the container by name only, not by id.
    pub(super) fn payload(&self, name: &Identifier, verb: Verb) -> Payload {
        Payload { until_ms: Some(self.now_ms().saturating_add(VALID_MS)), ..Payload::new(name.clone(), verb) }
    }

    /// Builds a payload that is bound to this container's id, so it cannot be applied to another container with the
    /// same name.
    pub(super) fn payload_for(&self, definition: &Definition, verb: Verb) -> Payload {
        let cannot_overwrite = definition.options.insert_only && matches!(verb, Verb::Put(_));
        let payload = self.payload(&definition.name, verb);
        Payload {
            of: Some(definition.id),
            until_ms: payload.until_ms.filter(|_| !cannot_overwrite),
            ..payload
        }
    }

    /// The same payload with a deadline that counts from now.
    pub(super) fn renewed(&self, payload: &Payload) -> Payload {
        let until_ms = payload.until_ms.map(|_| self.now_ms().saturating_add(VALID_MS));
        Payload { until_ms, ..payload.clone() }
    }

    /// The groups join the payload's writers.
    pub(super) fn sign(
        &self,
        (payload, groups): (&Payload, &Groups),
        condition: Option<&Condition>,
    ) -> Result<proto::Batch> {
        let nonce = nonce::naming(self.network, dgt_client::new_nonce()?);
        let transactions =
            condition.map(Condition::transaction).into_iter().chain([payload.transaction_with(groups)]);
        Ok(self.signer.sign_round(&Vec::from_iter(transactions.map(|it| it.with_nonce(&nonce))), 1)?)
    }

    /// Fails if private values would go to a node that is no holder's. It would see them before it refuses them.
    pub(super) fn check_holder(&self, definition: &Definition) -> Result<()> {
        if definition.options.private.is_none() {
            return Ok(());
        }
        let name = definition.name.as_str();
        anyhow::ensure!(
            !self.has_fallbacks,
            "{name} has private columns, so its rows can be sent to only one node. Remove --fallback"
        );
        self.check_private_access(name)?;
        anyhow::ensure!(
            !self.nodes.retry(Connection::node_state)?.private.is_some_and(|it| it.is_unlisted),
            "nothing was sent, because this node is not registered in its member's record; register it with \
             `dgt member set`. If the member has left the network, use the node of another holder"
        );
        Ok(())
    }

    /// Fails unless the node holds this container's private values, and gives them to this client.
    pub(super) fn check_private_access(&self, name: &str) -> Result<()> {
        let request = dgt_client::Request::post("/private/bodies", &serde_json::json!({"container": name}));
        self.nodes.retry(|node| node.ask(|node| node.call::<serde_json::Value>(&request))).map(drop)
    }

    /// A put of whole rows. If the container has private columns, their values are replaced by commitments. The rows
    /// must have passed a `SlipGuard`.
    pub(super) fn put(&self, definition: &Definition, rows: Vec<Row>) -> Result<SealedPut> {
        if definition.options.private.is_some() {
            return Ok(SealedPut::publishing(definition, rows, self.now_ms())?);
        }
        Ok(SealedPut {
            payload: self.payload_for(definition, Verb::Put(rows)),
            bodies: Vec::new(),
            addresses: Vec::new(),
        })
    }

    /// Commits one transaction.
    pub(super) fn send(&self, out: &mut dyn Write, payload: &Payload) -> Result<Sent> {
        self.send_with(out, (payload, &Groups::new()), None, &[])
    }

    pub(super) fn send_with(
        &self,
        out: &mut dyn Write,
        (payload, groups): (&Payload, &Groups),
        condition: Option<&Condition>,
        bodies: &[Bytes],
    ) -> Result<Sent> {
        // Check the family's limits locally, to avoid leaving a rejection on the ledger.
        Payload::decode(&payload.transaction_with(groups).payload).map_err(Error::msg)?;
        self.commit(out, &self.sign((payload, groups), condition)?, bodies)
    }

    pub(super) fn commit(&self, out: &mut dyn Write, batch: &proto::Batch, bodies: &[Bytes]) -> Result<Sent> {
        let nodes = Connection::of(&self.nodes.client.retrying_for(self.nodes.patience));
        commit(out, &nodes, batch, bodies, self.wait)
    }
}
