//! A node's executor: builds, assembles and executes blocks, and serves entries and runs to peers.

use bytes::Bytes;
use consensus::message::Entries;
use consensus::{Input, Message, Recipients};
use ledger_types::{BlockHeader, BlockId, ValidatorId};

use super::common::Common;
use super::execution::{self, Order};
use super::pool::{Assembled, Pool};
use super::queue::Event;
use super::shell::Shell;

/// The maximum number of bodies in one RUN message. It is small so that longer runs need several requests.
const RUN_BODIES: usize = 4;

/// A task of the execution thread.
#[derive(Debug)]
pub(super) enum Task {
    /// Builds a proposal; the flag allows an empty block.
    Build(Order, bool),
    /// Assembles a peer's block from refs and received entries, and executes it.
    Check(BlockHeader, Bytes, Bytes),
    /// Executes a block whose body is stored.
    CheckStored(BlockHeader, Bytes),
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
        let is_healed = common.late_batch.is_some();
        let is_slow = !is_healed && self.random.below(0..1_000) < slowness.slow_permille;
        let most_ms = if is_slow { slowness.slow_sync_ms } else { slowness.execution_ms };
        if is_slow {
            common.recorder.count("fault: executed late");
        }
        let delay_ms = self.random.below(0..most_ms + 1);
        common.plan_in(delay_ms, Event::Execute { node: self.node, life: self.life });
    }

    /// Completes the first task in the execution thread's queue.
    pub(super) fn on_executed(&mut self, common: &mut Common) {
        let Some(task) = self.tasks.pop_front() else { return };
        // A newer build task replaces an older one.
        let is_void =
            matches!(task, Task::Build(..)) && self.tasks.iter().any(|it| matches!(it, Task::Build(..)));
        if !self.tasks.is_empty() {
            self.begin_execution(common);
        }
        match task {
            Task::Build(..) if is_void => {}
            Task::Build(order, allow_empty) => self.build(common, order, allow_empty),
            Task::Check(header, refs, entries) => self.check(common, &header, &refs, &entries),
            Task::CheckStored(header, body) => {
                common.recorder.count("rule: stored block checked");
                let block = header.id();
                if execution::is_body_of(&header, &body) {
                    self.execute(common, block, &header, &body);
                } else {
                    self.handle(common, Input::ProposalMissing { block, missing: Vec::new() });
                }
            }
        }
    }

    fn build(&mut self, common: &mut Common, order: Order, allow_empty: bool) {
        if self.pool.executed(&order.parent).is_none() {
            common.recorder.count("rule: built on a block that was abandoned");
        }
        let Some(block) = self.pool.build(common.era(self.epoch), order, allow_empty) else {
            common.recorder.count("rule: nothing to propose");
            return self.handle(common, Input::NothingToPropose { view: order.view });
        };
        let batches = execution::batches(&block.body).unwrap_or_default();
        common.recorder.count(if batches.is_empty() {
            "rule: empty block built"
        } else {
            "rule: block built"
        });
        common.recorder.tell(|| {
            let view = order.view;
            let height = block.header.height;
            format!("{} builds block {height} for view {view} with {} batches", self.place, batches.len())
        });
        let header = block.header.clone();
        let body = block.body.clone();
        let refs = execution::refs(&batches);
        self.handle(common, Input::ProposalBuilt { view: order.view, header, refs, body });
    }

    fn check(&mut self, common: &mut Common, header: &BlockHeader, refs: &Bytes, entries: &Bytes) {
        let block = header.id();
        match self.pool.assemble(header, refs, entries) {
            Assembled::Whole(body) => {
                if !entries.is_empty() {
                    common.recorder.count("rule: assembled with a peer's entries");
                }
                self.handle(common, Input::ProposalAssembled { block, body: body.clone() });
                self.execute(common, block, header, &body);
            }
            Assembled::Missing(missing) => {
                common.recorder.count(match missing.is_empty() {
                    true => "rule: unassemblable",
                    false => "rule: entries missing",
                });
                self.handle(common, Input::ProposalMissing { block, missing });
            }
        }
    }

    fn execute(&mut self, common: &mut Common, block: BlockId, header: &BlockHeader, body: &Bytes) {
        // If the parent was abandoned meanwhile, this block cannot become final, so report it as invalid.
        let valid = self.pool.execute(common.era(self.epoch), block, header, body).unwrap_or(false);
        if !valid {
            common.recorder.count("rule: executed and refused");
        }
        self.handle(common, Input::ProposalChecked { block, valid });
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
        let entries = Pool::entries(&found.body, indices);
        common.recorder.count("rule: entries served");
        self.send(common, Recipients::One(to), &Message::Entries(Entries { block, entries }));
    }

    pub(super) fn send_run(&mut self, common: &mut Common, to: usize, from_height: u64) {
        let Some(mut run) = self.disk.run(from_height, common.origin()) else { return };
        run.bodies.truncate(RUN_BODIES);
        common.recorder.count("rule: run served");
        self.reply(common, to, &Message::Run(Box::new(run)));
    }
}
