//! Metrics for the stages that a transaction passes through. The node's engine updates them as the events occur.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use ledger_types::{Block, Topology, ValidatorId};
use parking_lot::Mutex;
use prometheus_client::encoding::EncodeLabelSet;
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::histogram::Histogram;
use prometheus_client::registry::{Registry, Unit};

use super::common::{ValidatorLabels, durations};
use super::service::ServiceTally;
use super::speed::{SpeedLog, SpeedSample};
use super::views::ViewLog;

/// A processing stage on the way from a client's request to a readable block.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Stage {
    /// A submitted batch list waits for a thread, which then verifies its signatures.
    Verify,
    /// A batch waits in the pool until this node executes a block that contains it. Measured once for each block that
    /// contains the batch.
    Pool,
    /// This node builds and executes its own block.
    Build,
    /// This node assembles and executes a block that another node proposed.
    Check,
    /// From the time this node receives or creates a proposal until the block is notarized.
    Notarize,
    /// From the notarization until this node has stored a finalization durably.
    Finalize,
    /// From the moment the finalization is stored until the block is written and readable.
    Commit,
}

const STAGES: [&str; 7] = ["verify", "pool", "build", "check", "notarize", "finalize", "commit"];

#[derive(Clone, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
struct StageLabels {
    stage: &'static str,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ViewEnd {
    /// The view has a notarized block.
    Notarized,
    /// The view has no block: its leader was offline, slow or faulty.
    Nullified,
}

/// The label for each [`ViewEnd`] variant, in declaration order.
const VIEW_ENDS: [&str; 2] = ["notarized", "nullified"];

#[derive(Clone, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
struct ViewLabels {
    outcome: &'static str,
}

/// The contents of one commit.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct CommitContents {
    pub blocks: u64,
    /// The number of committed batches, excluding rejected ones.
    pub batches: u64,
    /// The number of transactions in the committed batches.
    pub transactions: u64,
    /// The number of rejected batches.
    pub rejected: u64,
}

impl CommitContents {
    pub fn of(block: &Block) -> Self {
        Self {
            blocks: 1,
            batches: block.batches().count() as u64,
            transactions: block.batches().map(|batch| batch.transactions.len() as u64).sum(),
            rejected: block.rejections().count() as u64,
        }
    }
}

/// Records the engine's measurements. Calls are cheap: each locks a single metric for a few instructions.
#[derive(Debug)]
pub struct Pipeline {
    stages: [Histogram; STAGES.len()],
    finality: Histogram,
    decision: Histogram,
    vote_signing: Histogram,
    views: ViewLog,
    service: ServiceTally,
    started: Instant,
    speed: Mutex<SpeedLog>,
    has_heard_quorum: AtomicBool,
    blocks: Counter,
    batches: Counter,
    transactions: Counter,
    rejected: Counter,
    view_ends: [Counter; VIEW_ENDS.len()],
    missed_votes: Family<ValidatorLabels, Counter>,
    sections: Counter,
    fallbacks: Counter,
    lingers: Counter,
    validators: Mutex<BTreeMap<ValidatorId, ValidatorLabels>>,
}

impl Pipeline {
    pub(super) fn register(registry: &mut Registry) -> Arc<Self> {
        let by_stage = Family::<StageLabels, Histogram, _>::new_with_constructor(durations as fn() -> _);
        // Create all time series up front, so that their rates start at 0 instead of showing no data.
        let stages = STAGES.map(|stage| by_stage.get_or_create_owned(&StageLabels { stage }));
        let views = Family::<ViewLabels, Counter>::default();
        let view_ends = VIEW_ENDS.map(|outcome| views.get_or_create_owned(&ViewLabels { outcome }));
        let missed = Family::<ValidatorLabels, Counter>::default();
        let pipeline = Self {
            stages,
            finality: durations(),
            decision: durations(),
            vote_signing: durations(),
            views: ViewLog::default(),
            service: ServiceTally::default(),
            started: Instant::now(),
            speed: Mutex::default(),
            has_heard_quorum: AtomicBool::new(false),
            blocks: Counter::default(),
            batches: Counter::default(),
            transactions: Counter::default(),
            rejected: Counter::default(),
            view_ends,
            missed_votes: missed.clone(),
            sections: Counter::default(),
            fallbacks: Counter::default(),
            lingers: Counter::default(),
            validators: Mutex::default(),
        };
        let about = "Duration of each stage, from the arrival of a request until its block is readable";
        registry.register_with_unit("stage_duration", about, Unit::Seconds, by_stage);
        for (name, help, histogram) in [
            (
                "finality",
                "Time from a block's proposal to its finality, as seen by this node",
                &pipeline.finality,
            ),
            (
                "batch_decision",
                "Time from a batch's admission on this node until its block is readable",
                &pipeline.decision,
            ),
            ("vote_signing", "Time that the vote key takes for a signature", &pipeline.vote_signing),
        ] {
            registry.register_with_unit(name, help, Unit::Seconds, histogram.clone());
        }
        for (name, help, counter) in [
            ("blocks_committed", "Blocks committed on this node", &pipeline.blocks),
            ("batches_committed", "Batches that took effect", &pipeline.batches),
            ("transactions_committed", "Transactions that took effect", &pipeline.transactions),
            ("batches_rejected", "Batches that were rejected in a block", &pipeline.rejected),
        ] {
            registry.register(name, help, counter.clone());
        }
        registry.register("views_ended", "Views that ended, by outcome", views);
        let about =
            "Views in which this node received votes from a quorum, but none from the named validator";
        registry.register("votes_missed", about, missed);
        let about = "Sections of votes that this node sent or passed on as an arbitrator";
        registry.register("relay_sections", about, pipeline.sections.clone());
        let about = "Times that this node fell back to direct routing, because a certificate was overdue";
        registry.register("relay_fallbacks", about, pipeline.fallbacks.clone());
        let about =
            "Views in which this node, as leader, delayed its block so that more batches could share it";
        registry.register("views_lingered", about, pipeline.lingers.clone());
        Arc::new(pipeline)
    }

    /// Counts missed votes for the validators of this committee from now on. The series of a validator that has left is
    /// removed, so that each place has only one.
    pub fn set_validators(&self, topology: &Topology) {
        let current: BTreeMap<_, _> =
            topology.validators().map(|(id, _)| (id, ValidatorLabels::of(topology, id))).collect();
        current.values().for_each(|labels| drop(self.missed_votes.get_or_create(labels)));
        let mut validators = self.validators.lock();
        for (_, labels) in validators.iter().filter(|(id, labels)| current.get(id) != Some(labels)) {
            self.missed_votes.remove(labels);
        }
        *validators = current;
    }

    /// Records the duration of a completed stage.
    pub fn stage(&self, stage: Stage, took: Duration) {
        self.stages[stage as usize].observe(took.as_secs_f64());
    }

    /// Records the time from a block's proposal to its finality.
    pub fn finality(&self, took: Duration) {
        self.finality.observe(took.as_secs_f64());
        let mut speed = self.speed.lock();
        let sample = speed.at(self.uptime());
        sample.timed_blocks += 1;
        sample.total += took;
        sample.longest = sample.longest.max(took);
    }

    /// Records the time from a batch's admission to its decision.
    pub fn decision(&self, took: Duration) {
        self.decision.observe(took.as_secs_f64());
    }

    /// Records how long the vote key took for a signature.
    pub fn vote_signing(&self, took: Duration) {
        self.vote_signing.observe(took.as_secs_f64());
    }

    pub fn views(&self) -> &ViewLog {
        &self.views
    }

    pub fn service(&self) -> &ServiceTally {
        &self.service
    }

    pub fn uptime(&self) -> Duration {
        self.started.elapsed()
    }

    pub(crate) fn speed(&self) -> Vec<SpeedSample> {
        self.speed.lock().before(self.uptime())
    }

    /// Records that a quorum is reachable.
    pub fn quorum_heard(&self) {
        self.has_heard_quorum.store(true, Ordering::Relaxed);
    }

    /// Whether a quorum has been reachable at any time since the node started.
    pub(crate) fn has_heard_quorum(&self) -> bool {
        self.has_heard_quorum.load(Ordering::Relaxed)
    }

    /// The number of transactions committed since the node started.
    pub(crate) fn transactions(&self) -> u64 {
        self.transactions.get()
    }

    /// Updates the counters for a commit, once its blocks are readable.
    pub fn committed(&self, committed: CommitContents) {
        self.blocks.inc_by(committed.blocks);
        self.batches.inc_by(committed.batches);
        self.transactions.inc_by(committed.transactions);
        self.rejected.inc_by(committed.rejected);
        self.speed.lock().at(self.uptime()).transactions += committed.transactions;
    }

    pub fn view_ended(&self, outcome: ViewEnd) {
        self.view_ends[outcome as usize].inc();
    }

    pub fn section_sent(&self) {
        self.sections.inc();
    }

    pub fn fell_back(&self, times: u64) {
        self.fallbacks.inc_by(times);
    }

    pub fn lingered(&self, views: u64) {
        self.lingers.inc_by(views);
    }

    /// Counts a view in which a validator did not vote.
    pub fn vote_missed(&self, validator: ValidatorId) {
        if let Some(labels) = self.validators.lock().get(&validator) {
            self.missed_votes.get_or_create(labels).inc();
        }
    }
}
