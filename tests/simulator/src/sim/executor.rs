//! A node's executor: builds, assembles and executes blocks, and serves entries and runs to peers.

use bytes::Bytes;
use consensus::message::{self, BlockRange, Entries};
use consensus::{Input, Message, Recipients, RunRequest, Scrutiny};
use ledger::pool::{FailedBatch, Inventory, LeaderTurn};
use ledger_types::limits::BLOCK_BYTES;
use ledger_types::{BatchId, BlockHeader, BlockId, ValidatorId};

use super::batches;
use super::common::Common;
use super::compact;
use super::execution::{self, Order};
use super::pool::Assembled;
use super::processors::{Answer, FAMILIES};
use super::queue::Event;
use super::shell::Shell;

/// The maximum number of bodies in one RUN message. It is small so that longer runs need several requests.
const RUN_BODIES: usize = 4;
/// How long one transaction of a slow batch takes. The execution can be abandoned between two of them.
const TRANSACTION_MS: u64 = 100;

/// A task of the execution thread.
#[derive(Debug)]
pub(super) enum Task {
    /// Builds a proposal.
    Build { order: Order, allow_empty: bool, lost_views: u64 },
    /// Leaves the slow and the external batches behind that this node proposed in a view that has failed.
    Blame(u64),
    /// Assembles a peer's block from refs and received entries, and executes it.
    Check(BlockHeader, Scrutiny, Bytes, Bytes),
    /// Executes a block whose body is stored.
    CheckStored(BlockHeader, Bytes),
    /// The rest of a build or check that has slow batches.
    Finish(Box<Unfinished>),
}

#[derive(Debug)]
pub(super) struct Unfinished {
    view: u64,
    due_ms: u64,
    answer: Input,
    /// The answer if the view fails first. A replay has none, since it is never abandoned.
    otherwise: Option<Input>,
}

/// What the execution thread remembers between tasks.
#[derive(Debug, Default)]
pub(super) struct ExecutorState {
    /// When the running task began.
    began_ms: u64,
    /// How long the running task waits for processors.
    waits_ms: u64,
    /// Whether the running task has changed the pool's candidates, as the failure of a processor does.
    has_pool_changed: bool,
    pub(super) failed_view: u64,
    /// The last view in which this node built a block, and how long its batches took.
    built: (u64, Vec<(BatchId, u64)>),
    /// When that build began, and the external batches of its block.
    proposed: (u64, Vec<BatchId>),
}

impl Shell {
    /// Queues a task for the execution thread. By the time the task runs, the core may no longer need its result.
    pub(super) fn order(&mut self, common: &mut Common, task: Task) {
        self.tasks.push_back(task);
        if self.tasks.len() == 1 {
            self.begin_execution(common);
        }
    }

    fn begin_execution(&mut self, common: &mut Common) {
        let slowness = common.scenario.slowness;
        let delay_ms = match self.tasks.front() {
            None => return,
            Some(Task::Blame(_)) => 0,
            Some(Task::Finish(_)) => TRANSACTION_MS,
            Some(_) => {
                let is_healed = common.late_batch.is_some();
                let is_slow = !is_healed && self.random.below(0..1_000) < slowness.slow_permille;
                let most_ms = if is_slow { slowness.slow_sync_ms } else { slowness.execution_ms };
                if is_slow {
                    common.recorder.count("fault: executed late");
                }
                (self.executor.began_ms, self.executor.waits_ms) = (common.now_ms, 0);
                self.random.below(0..most_ms + 1)
            }
        };
        common.plan_in(delay_ms, Event::Execute { node: self.node, life: self.life });
    }

    /// Completes the first task in the execution thread's queue.
    pub(super) fn on_executed(&mut self, common: &mut Common) {
        let Some(task) = self.tasks.pop_front() else { return };
        let took_ms = (common.now_ms - self.executor.began_ms).saturating_sub(self.executor.waits_ms);
        let is_timed = matches!(task, Task::Build { .. } | Task::Check(..) | Task::Finish(_));
        let answer = match task {
            // A newer build task replaces an older one.
            Task::Build { .. } if self.tasks.iter().any(|it| matches!(it, Task::Build { .. })) => None,
            Task::Build { order, allow_empty, lost_views } => {
                self.build(common, order, allow_empty, lost_views)
            }
            Task::Blame(view) => self.blame(common, view),
            Task::Check(header, scrutiny, refs, entries) => {
                self.check(common, &header, scrutiny, &refs, &entries)
            }
            Task::CheckStored(header, body) => {
                common.recorder.count("rule: stored block checked");
                let block = header.id();
                let body = compact::fill_in(&body, |batch| self.pool.pending.contains(&batches::id(batch)));
                Some(match execution::is_body_of(&header, &body) {
                    true => {
                        Input::ProposalChecked { block, valid: self.execute(common, block, &header, &body) }
                    }
                    false => Input::ProposalMissing { block, missing: Vec::new() },
                })
            }
            Task::Finish(unfinished) => self.finish(common, *unfinished),
        };
        self.begin_execution(common);
        let Some(answer) = answer else { return };
        if is_timed && took_ms > common.scenario.timing.execution_ms {
            self.handle(common, Input::ExecutionTook { ms: took_ms });
        }
        if let Input::ProposalFailed { block, scrutiny: Scrutiny::Check } = &answer {
            self.sightings.on_failure(block, &mut common.recorder);
        }
        if std::mem::take(&mut self.executor.has_pool_changed) {
            self.tell_pending(common);
        }
        self.handle(common, answer);
    }

    /// Returns the answer once the slow batches are executed or abandoned.
    fn finish(&mut self, common: &mut Common, unfinished: Unfinished) -> Option<Input> {
        if unfinished.due_ms <= common.now_ms {
            return Some(unfinished.answer);
        }
        if self.executor.failed_view >= unfinished.view && unfinished.otherwise.is_some() {
            common.recorder.count("rule: execution abandoned");
            let (view, took_ms) = &mut self.executor.built;
            let ran_ms = common.now_ms - self.executor.began_ms;
            took_ms.iter_mut().filter(|_| *view == unfinished.view).for_each(|(_, ms)| *ms = ran_ms.min(*ms));
            return unfinished.otherwise;
        }
        self.tasks.push_front(Task::Finish(Box::new(unfinished)));
        None
    }

    fn blame(&mut self, common: &mut Common, view: u64) -> Option<Input> {
        let (built, took_ms) = &self.executor.built;
        let (began_ms, external) = &self.executor.proposed;
        if *built != view || took_ms.is_empty() && external.is_empty() {
            return None;
        }
        common.recorder.count(match external.is_empty() {
            true => "rule: slow batch left behind",
            false => "processor: batches of a lost view left behind",
        });
        let (validators, now_ms) = (self.validators(common), common.clocks(self.node).monotonic_ms);
        self.pool.pending.blame(took_ms, validators, now_ms);
        self.pool.pending.blame_external(external, common.now_ms - began_ms, validators, now_ms);
        Some(Input::Pending { since_ms: self.pool.pending.pending_since_ms() })
    }

    fn validators(&self, common: &Common) -> usize {
        common.roster(self.epoch).nodes().count_ones() as usize
    }

    fn build(
        &mut self,
        common: &mut Common,
        order: Order,
        allow_empty: bool,
        lost_views: u64,
    ) -> Option<Input> {
        if self.pool.executed(&order.parent).is_none() {
            common.recorder.count("rule: built on a block that was abandoned");
        }
        let view = order.view;
        let turn = LeaderTurn {
            open_views: view.saturating_sub(self.core.as_ref()?.status().final_view + 1),
            lost_views,
            is_parent_final: order.parent == self.disk.head().id,
            limit: usize::MAX,
        };
        let now_ms = common.clocks(self.node).monotonic_ms;
        let processors = self.processors(common);
        let mut failures = Vec::new();
        let process = |batch| {
            let Answer { took_ms, record } =
                processors.ask(batch, common.scenario.timing.processor_ms, &mut self.random);
            self.executor.waits_ms += took_ms;
            let record = record.map_err(|(family, failure)| failures.push((batch, family, failure, took_ms)));
            (took_ms, record.ok().map(|record| execution::with_record(batch, record)))
        };
        let block = self.pool.build(common.era(self.epoch), order, (turn, allow_empty), now_ms, process);
        for (batch, family, failure, lost_ms) in failures {
            common.recorder.count("processor: failed for the leader");
            let (batch, family, cause) = (batches::id(batch), FAMILIES[family], &failure.to_string());
            self.pool.pending.fail(
                FailedBatch { batch, family, cause, lost_ms },
                self.validators(common),
                now_ms,
            );
            self.executor.has_pool_changed = true;
        }
        let nothing = || Input::NothingToPropose { view };
        let Some(block) = block else {
            common.recorder.count("rule: nothing to propose");
            let due_ms = self.due_ms(common, &[]);
            return self
                .finish(common, Unfinished { view, due_ms, answer: nothing(), otherwise: Some(nothing()) });
        };
        let batches = execution::entries(&block.body).unwrap_or_default();
        let external = batches.iter().copied().filter(|entry| execution::is_external(*entry));
        let external: Vec<BatchId> = external.map(execution::batch_of).map(batches::id).collect();
        if !external.is_empty() {
            common.oracle.check(self.epoch, |tally| tally.on_records(self.node, block.id, true));
        }
        self.executor.proposed = (self.executor.began_ms, external);
        common.recorder.count(if batches.is_empty() {
            "rule: empty block built"
        } else {
            "rule: block built"
        });
        common.recorder.tell(|| {
            let height = block.header.height;
            format!("{} builds block {height} for view {view} with {} batches", self.place, batches.len())
        });
        let header = block.header.clone();
        let body = block.body.clone();
        self.pool.pending.serve(&batches::block(&header, &body), now_ms);
        self.executor.built = (view, times_ms(&body));
        self.pool.pending.note_times(&self.executor.built.1, now_ms);
        let due_ms = self.due_ms(common, &body);
        let answer = Input::ProposalBuilt { view, header, refs: execution::refs(&batches), body };
        self.finish(common, Unfinished { view, due_ms, answer, otherwise: Some(nothing()) })
    }

    fn check(
        &mut self,
        common: &mut Common,
        header: &BlockHeader,
        scrutiny: Scrutiny,
        refs: &Bytes,
        entries: &Bytes,
    ) -> Option<Input> {
        let block = header.id();
        let failed = Input::ProposalFailed { block, scrutiny };
        let is_certified = scrutiny == Scrutiny::Replay;
        let now_ms = common.clocks(self.node).monotonic_ms;
        let assembled = self.pool.assemble(header, refs, (entries, is_certified), now_ms);
        if common.is_limited() {
            // Elsewhere the next client's batch tells the core. Here the clients pause.
            self.executor.has_pool_changed = !entries.is_empty();
        }
        let body = match assembled {
            Assembled::Whole(body) => body,
            Assembled::TooLarge => return Some(failed),
            Assembled::Missing(missing) => {
                common.recorder.count(match missing.is_empty() {
                    true => "rule: unassemblable",
                    false => "rule: entries missing",
                });
                return Some(Input::ProposalMissing { block, missing });
            }
        };
        if !entries.is_empty() {
            common.recorder.count("rule: assembled with a peer's entries");
        }
        let real = batches::block(header, &body);
        if is_certified && real.rejections().any(|it| !self.pool.pending.contains(&it.batch)) {
            common.recorder.count("rule: replayed without a rejected batch");
        }
        if !self.confirm(common, block, &body, scrutiny) {
            common.recorder.count("processor: did not confirm");
            let due_ms = self.due_ms(common, &[]);
            let otherwise = Some(failed.clone());
            return self.finish(common, Unfinished { view: header.view, due_ms, answer: failed, otherwise });
        }
        if !self.execute(common, block, header, &body) {
            return Some(failed);
        }
        self.pool.pending.serve(&real, now_ms);
        if !is_certified {
            self.pool.pending.note_times(&times_ms(&body), now_ms);
        }
        let due_ms = self.due_ms(common, &body);
        let answer = Input::ProposalExecuted { block, body };
        let otherwise = (!is_certified).then_some(failed);
        self.finish(common, Unfinished { view: header.view, due_ms, answer, otherwise })
    }

    /// Whether a block's records may be applied. For a check, this node's processors must give the same.
    fn confirm(&mut self, common: &mut Common, block: BlockId, body: &[u8], scrutiny: Scrutiny) -> bool {
        let mut entries = execution::entries(body).unwrap_or_default();
        entries.retain(|entry| execution::is_external(*entry));
        if entries.is_empty() {
            return true;
        }
        let processors = self.processors(common);
        let is_confirmed = scrutiny == Scrutiny::Check
            && entries.into_iter().all(|entry| {
                let left_ms = 2 * common.scenario.timing.processor_ms - self.executor.waits_ms;
                let answer = processors.ask(execution::batch_of(entry), left_ms, &mut self.random);
                self.executor.waits_ms += answer.took_ms;
                answer.record.ok() == execution::record_of(entry)
            });
        common.oracle.check(self.epoch, |tally| tally.on_records(self.node, block, is_confirmed));
        is_confirmed || scrutiny == Scrutiny::Replay
    }

    /// When the processors have answered and the slow batches of a block are executed, if they begin now.
    fn due_ms(&self, common: &Common, body: &[u8]) -> u64 {
        common.now_ms + self.executor.waits_ms + times_ms(body).iter().map(|(_, ms)| ms).sum::<u64>()
    }

    fn execute(&mut self, common: &mut Common, block: BlockId, header: &BlockHeader, body: &Bytes) -> bool {
        // If the parent was abandoned meanwhile, this block cannot become final, so report it as invalid.
        let valid = self.pool.execute(common.era(self.epoch), block, header, body).unwrap_or(false);
        if !valid {
            common.recorder.count("rule: executed and refused");
        }
        valid
    }

    pub(super) fn send_entries(
        &mut self,
        common: &mut Common,
        to: ValidatorId,
        block: BlockId,
        indices: &[u32],
    ) {
        let committed = || self.disk.chain.iter().rev().find(|it| it.id == block);
        let Some(found) = self.pool.executed(&block).or_else(committed) else { return };
        let entries = self.pool.entries(found, indices);
        if entries.is_empty() {
            return;
        }
        common.recorder.count("rule: entries served");
        self.send(common, Recipients::One(to), &Message::Entries(Entries { block, entries }));
    }

    pub(super) fn fetch(&mut self, common: &mut Common, to: ValidatorId, from_height: u64, count: usize) {
        let end_height = from_height + count as u64;
        let inventory = self.pool.pending.inventory(end_height, common.now_ms, message::INVENTORY_BYTES);
        self.send(common, Recipients::One(to), &Message::Fetch(RunRequest { from_height, count, inventory }));
    }

    pub(super) fn send_run(&mut self, common: &mut Common, to: usize, wanted: &RunRequest) {
        let Some(mut run) = self.disk.run(wanted.from_height, common.origin()) else { return };
        if common.scenario.situation().is_some() {
            self.fill_run(&mut run, wanted.count);
        } else {
            run.bodies.truncate(RUN_BODIES);
        }
        run.bodies.truncate(wanted.count);
        let inventory = Inventory::read(&wanted.inventory);
        let is_known = |batch| !batches::is_rejected(batch) && inventory.contains(&batches::id(batch));
        for body in &mut run.bodies {
            let compact = compact::leave_out(body, is_known);
            if std::mem::replace(body, compact) != *body {
                common.recorder.count("rule: batches left out of a body");
            }
        }
        common.recorder.count("rule: run served");
        self.reply(common, to, &Message::Run(Box::new(run)));
    }

    /// Makes a run as long as a real node's.
    fn fill_run(&self, run: &mut BlockRange, count: usize) {
        let bytes = |bodies: &[Bytes]| -> usize {
            bodies
                .iter()
                .flat_map(|body| execution::batches(body).unwrap_or_default())
                .map(batches::bytes)
                .sum()
        };
        let mut taken = bytes(&run.bodies);
        while let Some(more) = run.headers.last().and_then(|last| self.disk.run(last.height + 1, 0)) {
            taken += bytes(&more.bodies);
            if taken > BLOCK_BYTES || run.bodies.len() + more.bodies.len() > count {
                break;
            }
            run.headers.extend(more.headers);
            run.bodies.extend(more.bodies);
            run.certificate = more.certificate;
        }
    }
}

/// How long the slow batches of a block take.
fn times_ms(body: &[u8]) -> Vec<(BatchId, u64)> {
    let batches = execution::batches(body).unwrap_or_default().into_iter();
    batches
        .map(|batch| (batches::id(batch), batches::execution_ms(batch)))
        .filter(|(_, ms)| *ms > 0)
        .collect()
}
