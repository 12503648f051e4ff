//! Connects the parts that only a validator has: the engine, the links and the pool.

use std::sync::Arc;

use anyhow::Result;
use api::Pipeline;
use consensus::Timing;
use consensus::store::Operator;
use genesis::Genesis;
use ledger::{Ledger, Pool};
use ledger_types::setting;
use tokio_util::sync::CancellationToken;

use crate::batches::{Admission, Broadcast, ClientAdmission, ClientIntake, PeerIntake, Verifiers};
use crate::clock::Clock;
use crate::engine::{Engine, Parts};
use crate::fault::Fault;
use crate::home::Home;
use crate::identity::Seat;
use crate::inbox::PeerInbox;
use crate::network::{self, Links};
use crate::role::{RoleServices, RunningRole};
use crate::status::EngineStatus;

pub(crate) struct RunningValidator {
    engine: Engine,
    /// Shuts down the links. `None` in a network of one.
    network: Option<CancellationToken>,
}

impl RunningValidator {
    /// Must be called within a tokio runtime.
    pub(crate) fn start(
        ledger: &Arc<Ledger>,
        genesis: &Genesis,
        seat: Seat,
        home: &Home,
        operator: Operator,
        pipeline: Arc<Pipeline>,
    ) -> Result<(Box<dyn RunningRole>, RoleServices)> {
        let links = seat.links.map(network::open).transpose()?;
        let (links, network) = links.map_or((Links::none(), None), |(links, network)| (links, Some(network)));
        let pool = Arc::new(Pool::new());
        let clock = Clock::start();
        let broadcast = Arc::new(Broadcast::new(links.clone(), pool.clone()));
        let admission = Arc::new(Admission::new(pool.clone(), ledger.reader(), clock));
        let topology = &genesis.topology;
        let engine = Engine::start(Parts {
            ledger: ledger.clone(),
            pool: pool.clone(),
            lineage: genesis.lineage.clone(),
            topology: topology.clone(),
            own: seat.own,
            vote_key: seat.vote_key,
            timing: timing_of(ledger)?,
            clock,
            links: links.clone(),
            broadcast: broadcast.clone(),
            admission: admission.clone(),
            vote_generation: home.vote_generation_file(),
            operator,
            pipeline: pipeline.clone(),
        })?;
        let handle = engine.handle();
        let hooks = handle.hooks();
        let on_panic = {
            let handle = handle.clone();
            move |reason| handle.fail(reason)
        };
        let verifiers = Arc::new(Verifiers::start(on_panic.clone())?);
        let network = match network {
            None => None,
            Some(network) => {
                let peers = topology.validators().map(|(id, _)| id);
                let verifiers = verifiers.clone();
                let admission = admission.clone();
                let batches = PeerIntake::start(peers, verifiers, admission, hooks.clone())?;
                Some(network.start(PeerInbox::new(handle.clone(), batches), on_panic))
            }
        };
        let to = ClientAdmission { admission, engine: hooks, broadcast, pipeline };
        let services = RoleServices {
            intake: Arc::new(ClientIntake::start(verifiers, to)?),
            head: engine.head(),
            status: Arc::new(EngineStatus::new(handle.clone(), pool, ledger.clone(), topology, links, clock)),
        };
        Ok((Box::new(Self { engine, network }), services))
    }
}

impl RunningRole for RunningValidator {
    fn fault(&self) -> &Arc<Fault> {
        self.engine.fault()
    }

    fn recovered_height(&self) -> u64 {
        self.engine.recovered_height()
    }

    fn disconnect(&self) {
        self.network.iter().for_each(CancellationToken::cancel);
    }

    fn stop(self: Box<Self>) {
        self.engine.stop();
    }
}

/// The network's delay estimates. They are settings in the ledger's state, so all nodes use the same ones.
fn timing_of(ledger: &Ledger) -> Result<Timing> {
    let reader = ledger.reader();
    let height = reader.head().height;
    let read = |key, default: u64| -> Result<u64> {
        let value = reader.state(&setting::address(key), height)?;
        let text = value.and_then(|value| setting::value_of(key, &value));
        Ok(text.and_then(|text| text.trim().parse().ok()).unwrap_or(default))
    };
    let delta_ms = read(setting::DELTA0_MS, Timing::LAN.delta_ms)?;
    // The two settings are changed one at a time, so the first estimate may exceed the maximum for a while.
    let delta_max_ms = read(setting::DELTA_MAX_MS, Timing::LAN.delta_max_ms)?.max(delta_ms);
    Ok(Timing { delta_ms, delta_max_ms, ..Timing::LAN })
}
