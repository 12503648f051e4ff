//! Looks after the agent of the vote key, for one engine.

use std::time::{Duration, Instant};

use crate::engine::{EngineHandle, Occasion};
use dgt_client::AgentKey;

const INTERVAL: Duration = Duration::from_secs(1);

pub(super) struct AgentWatch {
    key: AgentKey,
    engine: EngineHandle,
    next_occasion: Occasion,
    due: Instant,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum AgentState {
    Works,
    /// The engine is of no more use.
    Fails,
    /// A new engine can sign.
    IsBack,
}

impl AgentWatch {
    /// `engine` has just started, on this occasion.
    pub(super) fn new(key: AgentKey, engine: EngineHandle, occasion: Occasion) -> Self {
        // What the operator has said about the vote store waits for an engine that can sign. It must not apply to a
        // later one: `--trust-vote-store` would then clear a guard that the peers have raised since.
        let next_occasion = if engine.signer().has_connected() { Occasion::Boundary } else { occasion };
        Self { key, engine, next_occasion, due: Instant::now() + INTERVAL }
    }

    pub(super) fn next_occasion(&self) -> Occasion {
        self.next_occasion
    }

    /// The time until [`Self::look`] asks the agent again.
    pub(super) fn pause(&self) -> Duration {
        self.due.saturating_duration_since(Instant::now())
    }

    /// Asks the agent at most once per interval. It does so even while nothing is signed, because an idle node without
    /// peers would otherwise count as ready until a write gets stuck.
    pub(super) fn look(&mut self) -> AgentState {
        let health = self.engine.signer();
        if self.due <= Instant::now() {
            let had_failed = health.has_failed();
            match if had_failed { self.key.connect() } else { self.key.check_offer() } {
                Ok(()) if had_failed => return AgentState::IsBack,
                Ok(()) => {}
                Err(error) => health.fail(&error),
            }
            self.due = Instant::now() + INTERVAL;
        }
        if health.has_failed() { AgentState::Fails } else { AgentState::Works }
    }
}
