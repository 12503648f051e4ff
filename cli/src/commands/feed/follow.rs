//! The feed's main loop. All of the feed's state is in the database, so reconnecting is the same as restarting.

use std::io::Write;
use std::time::Duration;

use anyhow::{Context as _, Result, anyhow, ensure};
use ledger_types::BatchId;
use mirror::connect::{ConnectError, DatabaseSession};
use mirror::{Mirror, MirrorCursor, MirrorError, MirrorScope, SchemaRemark};
use tokio::signal::unix::{SignalKind, signal};
use tokio::time::{Instant, MissedTickBehavior, interval, sleep, sleep_until};

use super::fetch::{self, Arrival};
use super::plan::FeedPlan;
use super::post::PostResult;
use super::publish::Publisher;
use super::report::FeedReport;
use crate::ask::{NoDoubt, refuse_gaps, refuse_incomplete, tell, warn};
use crate::connection::slowdown;
use crate::connection::sources::check_copied;
use crate::outcome::{Outcome, Report};
use crate::output::printable;
use dgt::home::signing_key::SigningKey;
use dgt::runs::Cursor;

const REFUSED_ROWS: &str = "ledger.outbox contains refused rows: review them, then delete them";
const RECONNECT: Duration = Duration::from_millis(500);
/// How often the feed polls for work, in case a connection pooler drops notifications. The connection's watchdog
/// relies on this traffic.
const CHECK: Duration = Duration::from_secs(2);
/// With many tables or refused rows, the pause after an inspection is this many times its duration.
const INSPECTION_PAUSE: u32 = 20;
/// An inspection may also be slow because it has waited for a lock.
const LONGEST_INSPECTION_PAUSE: Duration = Duration::from_secs(60);

pub(super) async fn run(plan: &FeedPlan, out: &mut dyn Write) -> Result<()> {
    let mut terminate = signal(SignalKind::terminate())?;
    let mut report = FeedReport::new(out);
    tokio::select! {
        result = keep_following(plan, &mut report) => return result,
        _ = terminate.recv() => {}
        _ = tokio::signal::ctrl_c() => {}
    }
    ensure!(!plan.once, "stopped before the mirror had caught up");
    Ok(())
}

async fn keep_following(plan: &FeedPlan, report: &mut FeedReport<'_>) -> Result<()> {
    let mut session = connect(plan).await?;
    // Install the schema only at startup. If the database is empty after a reconnect, someone is about to restore it
    // from a dump, so it must stay empty.
    let is_new = mirror::install(&mut session.client).await?;
    // Opening an empty mirror binds it to the network for good. It also reports why the cursor is unreadable.
    if let Ok(None) = session.client.query_typed_opt("SELECT 1 FROM ledger.cursor", &[]).await {
        plan.check_network()?;
    }
    report.line(
        "database",
        format!("{}{}", session.description, if is_new { "; schema ledger created" } else { "" }),
    )?;
    let mut server = session.description.clone();
    let mut opened = match open(plan, session).await {
        Err(MirrorError::CursorMoved) => Err(MirrorError::CursorMoved),
        first => Ok(first?),
    };
    loop {
        let Err(error) = async { Following::start(plan, opened?, report)?.run().await }.await else {
            return Ok(());
        };
        match error.downcast_ref() {
            Some(MirrorError::Incompatible(_)) | None => return Err(error),
            Some(cause) if plan.once && !matches!(cause, MirrorError::CursorMoved) => return Err(error),
            Some(_) => report.interrupted(&error),
        }
        sleep(RECONNECT).await;
        opened = match connect(plan).await {
            Ok(session) => {
                if session.description != server {
                    server.clone_from(&session.description);
                    report.line("database", &server)?;
                }
                open(plan, session).await
            }
            Err(error) => Err(error.into()),
        };
    }
}

async fn connect(plan: &FeedPlan) -> Result<DatabaseSession, ConnectError> {
    plan.destination
        .connect_watched(|warning| warn(NoDoubt::Recovering, format_args!("database: {warning}")))
        .await
}

async fn open(plan: &FeedPlan, session: DatabaseSession) -> Result<Mirror, MirrorError> {
    Mirror::open(session, plan.lineage.current(), &plan.block_0).await
}

/// The feed's state for one database connection.
struct Following<'a, 'out> {
    plan: &'a FeedPlan,
    report: &'a mut FeedReport<'out>,
    mirror: Mirror,
    publisher: Publisher,
    is_in_step: bool,
    has_current_source: bool,
    next_inspection: Instant,
    /// The indexes of the sources that are known to serve this network's chain. Batches are posted only to these,
    /// because a signed batch would also be valid in another network.
    working: Vec<usize>,
}

impl<'a, 'out> Following<'a, 'out> {
    fn start(plan: &'a FeedPlan, mirror: Mirror, report: &'a mut FeedReport<'out>) -> Result<Self> {
        for remark in mirror.remarks() {
            match remark {
                SchemaRemark::Updated(text) => tell(format_args!("note: {text}")),
                SchemaRemark::Missing(text) => warn(NoDoubt::Certain, text),
                SchemaRemark::Outdated(text) => refuse_incomplete(text)?,
            }
        }
        let publisher = Publisher::start(&plan.sources, plan.lineage.current())?;
        Ok(Self {
            plan,
            report,
            mirror,
            publisher,
            is_in_step: false,
            has_current_source: false,
            next_inspection: Instant::now() + CHECK,
            working: Vec::new(),
        })
    }

    async fn run(mut self) -> Result<()> {
        let cursor = self.follow_rollbacks().await?;
        if let Some(passed) = self.plan.checkpoint.filter(|it| it.height <= cursor.height) {
            check_copied(passed, self.mirror.block_at(passed.height).await?)?;
        }
        if let Some(key) = &self.plan.key {
            self.mirror.outbox().sign_all(key).await?;
        }
        let epoch = self.mirror.epoch().await?;
        let mut queue = fetch::start(self.plan, epoch.as_ref().unwrap_or(&self.plan.first_epoch), cursor)?;
        let notifications = self.mirror.notifications();
        let mut checks = interval(CHECK);
        checks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        while !self.is_done().await? {
            let mut arrivals = Vec::new();
            tokio::select! {
                _ = queue.recv_many(&mut arrivals, fetch::QUEUE) => self.store(arrivals).await?,
                result = self.publisher.poster.result() => self.record(result?).await?,
                () = notifications.notified() => checks.reset_immediately(),
                () = sleep_until(self.next_inspection) => self.inspect().await?,
                _ = checks.tick() => {
                    self.mirror.refresh().await?;
                    self.publish().await?;
                }
            }
        }
        self.conclude().await
    }

    /// Ends a run with `--once`.
    async fn conclude(mut self) -> Result<()> {
        let found = self.mirror.inspect().await?;
        let (has_bad_table, has_unpublished) = (!found.tables.is_empty(), found.has_unpublished);
        self.report.inspected(found, true);
        let height = self.mirror.cursor().height;
        self.report.progress(height, height, true)?;
        // These rows are lost writes, which --strict=false must not hide from the feed that publishes them.
        if has_unpublished && self.plan.key.is_some() {
            return Err(Report::of(Outcome::Incomplete).failing(anyhow!(REFUSED_ROWS)));
        }
        if !self.has_current_source {
            refuse_gaps(format_args!(
                "there may be blocks after {height} that the mirror lacks, because no source can confirm that it has \
                 the newest block"
            ))?;
        }
        if has_bad_table {
            refuse_gaps(
                "not all rows have arrived in the mirror. The table ledger.problems lists the reasons",
            )?;
        }
        if has_unpublished {
            refuse_gaps(REFUSED_ROWS)?;
        }
        Ok(())
    }

    async fn inspect(&mut self) -> Result<()> {
        let began = Instant::now();
        self.report.inspected(self.mirror.inspect().await?, false);
        let pause = (began.elapsed() * INSPECTION_PAUSE).clamp(CHECK, LONGEST_INSPECTION_PAUSE);
        self.next_inspection = Instant::now() + pause;
        Ok(())
    }

    async fn follow_rollbacks(&mut self) -> Result<Cursor> {
        let MirrorCursor { network, height, block } = self.mirror.cursor();
        let current = self.plan.lineage.current();
        let cursor = Cursor { height, block }.rewound(network, &self.plan.lineage).with_context(|| {
            format!(
                "the mirror belongs to network {network}, but the network file belongs to {current}. Pass the newest \
                 network file of the mirror's network, or start another mirror in a new database"
            )
        })?;
        if network != current {
            self.mirror
                .roll_back(MirrorCursor { network: current, height: cursor.height, block: cursor.block })
                .await?;
            self.report.line("rollback", format!("from height {height} to {}", cursor.height))?;
        }
        Ok(cursor)
    }

    async fn is_done(&mut self) -> Result<bool> {
        let may_end = self.plan.once && self.is_in_step;
        Ok(may_end && (self.plan.key.is_none() || !self.mirror.outbox().has_pending().await?))
    }

    async fn store(&mut self, arrivals: Vec<Result<Arrival>>) -> Result<()> {
        ensure!(!arrivals.is_empty(), "the fetch thread panicked");
        let was_in_step = self.is_in_step;
        let mut runs = Vec::new();
        let mut goal = None;
        // The fetch thread must not refill the queue before these rows are gone.
        let mut shares = Vec::new();
        let fetched = arrivals.into_iter().try_for_each(|arrival| {
            let Arrival { rows, source_height, is_in_step, has_current_source, working } = arrival?;
            if let Some((rows, share)) = rows {
                runs.push(rows);
                shares.push(share);
            }
            (goal, self.is_in_step, self.working) = (source_height, is_in_step, working);
            self.has_current_source = has_current_source;
            anyhow::Ok(())
        });
        // A commit is recognized by its signer, or later in the history. Without both, it would be missed for good.
        if self.plan.scope == MirrorScope::ContainersOnly && self.plan.key.is_none() {
            ensure!(
                !self.mirror.outbox().has_pending().await?,
                "rows are waiting in ledger.outbox, and a mirror with --no-history cannot recognize their commits \
                 without the key that publishes them. Pass --key"
            );
        }
        // Even if a fetch failed, the runs that arrived before the failure are valid, so store them.
        self.mirror.apply(&runs, self.plan.key.as_ref().map(SigningKey::public_key)).await?;
        let is_decided = self.publisher.mirrored(&mut self.mirror, &runs).await?;
        drop((runs, shares));
        fetched?;
        if self.is_in_step && !was_in_step {
            self.inspect().await?;
        }
        let height = self.mirror.cursor().height;
        self.report.progress(height, goal.unwrap_or(height), self.is_in_step)?;
        if was_in_step && !is_decided { Ok(()) } else { self.publish().await }
    }

    /// Posts the rows that are due. Does nothing until the mirror has caught up, because a block that is not
    /// mirrored yet may already have rejected a pending batch.
    async fn publish(&mut self) -> Result<()> {
        if !self.is_in_step {
            return Ok(());
        }
        if let Some(key) = &self.plan.key {
            self.publisher.publish(&mut self.mirror, key, &self.working).await?;
        } else if self.mirror.outbox().has_pending().await? {
            self.report.warn(
                NoDoubt::Certain,
                "rows are waiting in ledger.outbox; pass --key to publish them".to_owned(),
            );
        }
        Ok(())
    }

    async fn record(&mut self, (batch, result): (BatchId, PostResult)) -> Result<()> {
        let may_shrink = self.publisher.answered(&mut self.mirror, batch, &result).await?;
        let trouble = match result {
            PostResult::OverBudget(refusal) if refusal.wait_ms.is_some() => {
                slowdown::remind(&refusal);
                return Ok(());
            }
            // Without `--once`, the mirror stays up to date meanwhile, and the rows wait in the outbox.
            PostResult::OverBudget(suspension) => printable(&suspension.to_string()),
            PostResult::Failed { trouble, .. } if !may_shrink => trouble,
            _ => return self.publish().await,
        };
        ensure!(!self.plan.once, "cannot publish: {trouble}");
        self.report.warn(NoDoubt::Recovering, format!("cannot publish: {trouble}; retrying"));
        Ok(())
    }
}
