//! Posts batches, either with a fixed number in flight or at a fixed rate.

use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context as _, Result};
use tokio::task::{JoinError, JoinSet};
use tokio::time::{Instant, sleep, sleep_until, timeout_at};

use super::node::{Node, Posted};
use super::observer::Observer;
use super::progress::Counters;
use super::workload::Prepared;

/// The pause before a refused batch is posted again.
const BUSY_PAUSE: Duration = Duration::from_millis(5);

/// Decides when the next batch is posted.
#[derive(Clone, Copy, Debug)]
pub(super) enum Pace {
    /// Posts the next batch as soon as fewer than `window` batches are in flight.
    Closed { window: usize },
    /// Posts a fixed number of transactions per second, in batches of `batch_size`.
    Open { rate: u32, batch_size: u32 },
}

/// Why the driver stopped posting batches.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Stopped {
    Time,
    /// All pre-signed batches have been posted.
    Supply,
}

/// The outcome of one batch.
#[derive(Clone, Debug)]
pub(super) struct Carried {
    /// The index of the batch in the driver's `supply`.
    pub(super) batch: usize,
    /// When the batch was scheduled to be sent. Its latency is measured from here.
    pub(super) due: Instant,
    /// The time by which all nodes had reported the batch as decided.
    pub(super) decided: Instant,
    /// The rejection reason, if any.
    pub(super) rejection: Option<String>,
    /// How many times a busy node refused the batch.
    pub(super) refusals: u64,
}

/// Posts pre-signed batches (the supply) in order.
pub(super) struct Driver {
    routes: Arc<Routes>,
    supply: Arc<[Prepared]>,
    next: usize,
    in_flight: JoinSet<Result<Carried>>,
    carried: Vec<Carried>,
    /// In an open-loop run, the furthest that the driver fell behind its posting schedule.
    lag: Duration,
}

/// The nodes with their observers.
pub(super) struct Routes {
    nodes: Vec<(Arc<Node>, Observer)>,
    counters: Arc<Counters>,
}

impl Routes {
    pub(super) fn new(nodes: &[Arc<Node>], counters: Arc<Counters>) -> Arc<Self> {
        let nodes = nodes.iter().map(|node| (Arc::clone(node), Observer::start(Arc::clone(node))));
        Arc::new(Self { nodes: nodes.collect(), counters })
    }

    /// Posts a batch to one node and waits until all nodes have decided it.
    async fn carry(&self, batch: usize, prepared: &Prepared, due: Instant) -> Result<Carried> {
        let (node, _) = &self.nodes[batch % self.nodes.len()];
        let mut refusals = 0;
        self.counters.count_posted(prepared.transactions.len());
        while node.post(prepared.body.clone()).await? == Posted::Busy {
            refusals += 1;
            sleep(BUSY_PAUSE).await;
        }
        let mut carried = Carried { batch, due, decided: due, rejection: None, refusals };
        // Register the batch with all observers before awaiting any of them. Each decision records when it arrived, so
        // awaiting the decisions one by one does not distort the latency.
        let answers: Vec<_> = self.nodes.iter().map(|(_, observer)| observer.ask(prepared.id)).collect();
        for answer in answers {
            let decision = answer.wait().await?;
            carried.decided = carried.decided.max(decision.at);
            carried.rejection = carried.rejection.or(decision.rejection);
        }
        self.counters.count_decided(prepared.transactions.len());
        Ok(carried)
    }
}

impl Driver {
    pub(super) fn new(routes: Arc<Routes>, supply: Vec<Prepared>) -> Self {
        Self {
            routes,
            supply: supply.into(),
            next: 0,
            in_flight: JoinSet::new(),
            carried: Vec::new(),
            lag: Duration::ZERO,
        }
    }

    /// Posts batches until the deadline passes or there are none left to post.
    ///
    /// # Errors
    /// The first error from any node.
    pub(super) async fn drive(&mut self, pace: Pace, from: Instant, until: Instant) -> Result<Stopped> {
        let stopped = match pace {
            Pace::Closed { window } => self.keep_in_flight(window, until).await?,
            Pace::Open { rate, batch_size } => self.keep_time(rate, batch_size, from, until).await?,
        };
        if stopped == Stopped::Time {
            sleep_until(until).await;
        }
        Ok(stopped)
    }

    async fn keep_in_flight(&mut self, window: usize, until: Instant) -> Result<Stopped> {
        while Instant::now() < until {
            if self.next == self.supply.len() {
                return Ok(Stopped::Supply);
            }
            if self.in_flight.len() < window {
                self.launch(Instant::now());
            } else if let Ok(Some(ended)) = timeout_at(until, self.in_flight.join_next()).await {
                self.note(ended)?;
            }
        }
        Ok(Stopped::Time)
    }

    /// Posts every batch that is due before `until`, even if this process is behind schedule, so that no latency sample
    /// is omitted.
    async fn keep_time(
        &mut self,
        rate: u32,
        batch_size: u32,
        from: Instant,
        until: Instant,
    ) -> Result<Stopped> {
        for number in 0.. {
            let due = from + due_after(number, rate, batch_size);
            if due >= until {
                break;
            }
            if self.next == self.supply.len() {
                return Ok(Stopped::Supply);
            }
            sleep_until(due).await;
            self.lag = self.lag.max(due.elapsed());
            self.launch(due);
            while let Some(ended) = self.in_flight.try_join_next() {
                self.note(ended)?;
            }
        }
        Ok(Stopped::Time)
    }

    fn launch(&mut self, due: Instant) {
        let routes = Arc::clone(&self.routes);
        let supply = Arc::clone(&self.supply);
        let batch = self.next;
        self.in_flight.spawn(async move { routes.carry(batch, &supply[batch], due).await });
        self.next += 1;
    }

    fn note(&mut self, ended: Result<Result<Carried>, JoinError>) -> Result<()> {
        self.carried.push(ended.context("a batch's task")??);
        Ok(())
    }

    /// Waits up to `patience` for the batches in flight to be decided. Any that remain are left undecided.
    ///
    /// # Errors
    /// Fails with the first error from any node.
    pub(super) async fn drain(&mut self, patience: Duration) -> Result<()> {
        let until = Instant::now() + patience;
        while let Ok(Some(ended)) = timeout_at(until, self.in_flight.join_next()).await {
            self.note(ended)?;
        }
        self.in_flight.abort_all();
        Ok(())
    }

    /// The batches posted so far.
    pub(super) fn posted(&self) -> &[Prepared] {
        &self.supply[..self.next]
    }

    /// The decided batches, in the order in which they were decided.
    pub(super) fn carried(&self) -> &[Carried] {
        &self.carried
    }

    /// The longest delay in an open-loop run between the time a batch was due and the time it was posted.
    pub(super) fn lag(&self) -> Duration {
        self.lag
    }
}

/// The time from the start until batch `number` is due. Rounding errors do not accumulate.
fn due_after(number: u64, rate: u32, batch_size: u32) -> Duration {
    let transactions = number * u64::from(batch_size);
    let rate = u64::from(rate);
    let seconds = transactions / rate;
    let rest = transactions % rate;
    Duration::from_secs(seconds) + Duration::from_nanos(rest * 1_000_000_000 / rate)
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::due_after;

    #[test]
    fn due_times_do_not_drift() {
        assert_eq!(due_after(0, 3, 1), Duration::ZERO);
        assert_eq!(due_after(1, 3, 1), Duration::from_nanos(333_333_333));
        assert_eq!(due_after(3 * 86_400, 3, 1), Duration::from_secs(86_400));
        assert_eq!(due_after(7, 50, 100), Duration::from_secs(14));
    }
}
