//! Confirms fresh reads and the quorum's time on a node that has keys, in whichever epoch it is.

use std::sync::Arc;
use std::time::Duration;

use api::{Confirmation, FreshSource};
use tokio::time::{Instant, sleep, sleep_until};

use super::reports::Reports;
use super::term::{Activity, CurrentTerm};

/// A round takes at least this long for each validator, so that clients cannot crowd the votes off the links.
const PACE: Duration = Duration::from_micros(500);
/// How often to look again while heartbeats are missing, as after a start, or a block is open.
const RECHECK: Duration = Duration::from_millis(50);

pub(super) struct ValidatorRounds {
    pub(super) term: CurrentTerm,
    pub(super) reports: Arc<Reports>,
    pub(super) next_at: parking_lot::Mutex<Instant>,
}

impl FreshSource for ValidatorRounds {
    fn confirm(&self) -> Confirmation {
        let terms = self.term.clone();
        let pace = PACE * terms.get().committee.topology().validators().count() as u32;
        let begin_at = {
            let mut next_at = self.next_at.lock();
            let begin_at = Instant::now().max(*next_at);
            *next_at = begin_at + pace;
            begin_at
        };
        Box::pin(async move {
            if begin_at > Instant::now() {
                sleep_until(begin_at).await;
            }
            loop {
                let term = terms.get();
                let engine = match &term.activity {
                    Activity::Votes { engine, .. } => engine,
                    Activity::Follows { services, .. } => return services.fresh.confirm().await,
                };
                if let Some(height) = engine.confirm(getrandom::u64().map_err(|it| it.to_string())?).await {
                    return Ok(height);
                }
                terms.replaced(&term).await?;
            }
        })
    }

    fn quorum_time(&self) -> Confirmation {
        let (terms, reports) = (self.term.clone(), self.reports.clone());
        Box::pin(async move {
            loop {
                let term = terms.get();
                let engine = match &term.activity {
                    Activity::Votes { engine, .. } => engine,
                    Activity::Follows { services, .. } => return services.fresh.quorum_time().await,
                };
                let (status, now) = (engine.status(), Instant::now().into_std());
                // A block that an outage has interrupted keeps its old time, however late it becomes final.
                if !status.has_open_block
                    && let Some(time_ms) =
                        reports.quorum_time_ms(&term.committee, engine.own(), status.view, now)
                {
                    return Ok(time_ms);
                }
                drop(term);
                sleep(RECHECK).await;
            }
        })
    }
}
