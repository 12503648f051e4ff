//! The parts of a validator that persist across epochs.

use std::sync::Arc;

use anyhow::{Context as _, Result};
use api::SeatStatus;
use bytes::Bytes;
use consensus::Timing;
use ledger::Pool;
use ledger::pool::QueuedFamilies;
use ledger::store::StoreError;
use ledger_types::topology::NetKey;
use ledger_types::{Epoch, Rule, setting};
use parking_lot::Mutex;
use txfamilies::topology::Membership;

use super::reports::Reports;
use super::term::CurrentTerm;
use crate::batches::{Admission, Broadcast, ClientAdmission};
use crate::clock::Clock;
use crate::clusters;
use crate::config::Settings;
use crate::home::Home;
use crate::network::{Handover, Links};
use crate::role::RoleContext;

/// The duration of a [`Handover`].
const HANDOVER_MS: u64 = 3_600_000;
/// Up to this many validators, arbitrators save too few messages to be worth their hops.
const FEW_VALIDATORS: usize = 8;

pub(super) struct ValidatorContext {
    pub(super) role: RoleContext,
    pub(super) home: Home,
    pub(super) settings: Settings,
    pub(super) net_key: NetKey,
    pub(super) clock: Clock,
    pub(super) links: Links,
    pub(super) reports: Arc<Reports>,
    pub(super) pool: Arc<Pool>,
    pub(super) admission: Arc<Admission>,
    pub(super) broadcast: Arc<Broadcast>,
    /// Written by the supervisor, for `/status`.
    pub(super) seat: Mutex<SeatStatus>,
}

impl ValidatorContext {
    pub(super) fn new(
        role: RoleContext,
        links: Links,
        net_key: NetKey,
        home: &Home,
        settings: &Settings,
    ) -> Self {
        let pool = Arc::new(Pool::new());
        let clock = Clock::start();
        Self {
            admission: Arc::new(
                Admission::new(pool.clone(), role.ledger.reader(), clock)
                    .with_budgets(role.budgets.clone())
                    .with_reserve(role.usage.clone()),
            ),
            broadcast: Arc::new(Broadcast::new(links.clone(), pool.clone(), clock)),
            home: home.clone(),
            settings: settings.clone(),
            seat: Mutex::default(),
            reports: Arc::default(),
            role,
            net_key,
            clock,
            links,
            pool,
        }
    }

    pub(super) fn client_admission(&self, term: &CurrentTerm) -> ClientAdmission {
        ClientAdmission {
            admission: self.admission.clone(),
            engine: term.hooks(),
            broadcast: self.broadcast.clone(),
            pipeline: self.role.pipeline.clone(),
            backlog: self.settings.backlog,
        }
    }

    /// The handover period for the validators that left the committee when this epoch began.
    pub(super) fn handover(&self, epoch: &Epoch) -> Result<Handover> {
        let boundary =
            self.role.ledger.reader().header(epoch.height)?.context("a boundary block is missing")?;
        Ok(Handover { height: epoch.height, ends_ms: boundary.time_ms.saturating_add(HANDOVER_MS) })
    }

    pub(super) fn began_with_relaunch(&self, epoch: &Epoch) -> Result<bool, StoreError> {
        let boundary = self.role.ledger.reader().header(epoch.height)?;
        Ok(boundary.is_some_and(|boundary| self.role.lineage.names_relaunch(&boundary)))
    }

    /// The value at a setting's address in the newest state; empty if there is none.
    pub(super) fn state_of(&self, key: &str) -> Result<Bytes, StoreError> {
        let reader = self.role.ledger.reader();
        loop {
            let height = reader.head().height;
            match reader.state(&setting::address(key), height) {
                // Concurrent commits have pruned the state at that height: retry at the new head.
                Err(StoreError::NoState { .. }) if reader.head().height > height => {}
                value => return value.map(Option::unwrap_or_default),
            }
        }
    }

    pub(super) fn setting(&self, key: &str) -> Result<Option<String>, StoreError> {
        Ok(setting::value_of(key, &self.state_of(key)?))
    }

    pub(super) fn membership(&self) -> Result<Membership> {
        Membership::decode(&self.state_of(setting::TOPOLOGY)?).context("the state has no valid dgt.topology")
    }

    /// The network's delay estimates. They are settings in the ledger's state, so all nodes use the same ones.
    pub(super) fn delays(&self) -> Result<Timing, StoreError> {
        let read = |key| self.setting(key).map(|text| text.and_then(|text| text.trim().parse().ok()));
        let delta_ms = read(setting::DELTA0_MS)?.unwrap_or(Timing::LAN.delta_ms);
        // The two settings are changed one at a time, so the initial estimate may exceed the maximum for a while.
        let delta_max_ms = read(setting::DELTA_MAX_MS)?.unwrap_or(Timing::LAN.delta_max_ms).max(delta_ms);
        Ok(Timing { delta_ms, delta_max_ms, ..Timing::LAN })
    }

    /// The delays, with time for processors if any family needs one, and the ways of sending.
    pub(super) fn timing(&self, families: &QueuedFamilies) -> Result<Timing, StoreError> {
        let relays = self.relays()?;
        let lingers = self.role.ledger.reader().has_rule(Rule::Lingering)?;
        let linger_ms = lingers.then_some(self.settings.linger.as_millis() as u64);
        let block_interval_ms = self.settings.block_interval.as_millis() as u64;
        let processor_ms = families.processor_ms;
        Ok(Timing { processor_ms, linger_ms, block_interval_ms, relays, compacts: true, ..self.delays()? })
    }

    fn relays(&self) -> Result<bool, StoreError> {
        let topology = &self.role.epochs.current().topology;
        if clusters::count(topology) < 2 || !self.role.ledger.reader().has_rule(Rule::Relaying)? {
            return Ok(false);
        }
        Ok(match self.setting(setting::ROUTING)?.as_deref() {
            Some("direct") => false,
            Some("relay") => true,
            _ => topology.validators().count() > FEW_VALIDATORS,
        })
    }

    pub(super) fn families(&self) -> Result<QueuedFamilies, StoreError> {
        QueuedFamilies::at_head(&self.role.ledger.reader())
    }
}
