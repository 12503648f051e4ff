//! Runs the consensus core and performs its effects in order. Nothing else accesses the core.
//!
//! There are four threads. The *driver* (thread `consensus`) feeds the core and syncs the vote store. The
//! *executor* (`execute`) builds and checks blocks. The *committer* (`commit`) writes final blocks and
//! publishes the new head. The *answerer* (`answer`) serves peers' requests. The driver never waits for the
//! others. Code outside the engine uses an [`EngineHandle`]. An engine lasts for one epoch.

mod answers;
mod attendance;
mod backlog;
mod block_sizer;
mod committer;
mod driver;
mod event;
mod executor;
mod guard_pace;
mod halt;
mod handle;
mod meter;
mod outlook;
mod pace;
mod processors;
mod recovery;
mod refs;
mod signer;
#[cfg(test)]
mod tests;
mod view_recorder;
mod vote_generation;
mod vote_store;

use std::path::PathBuf;
use std::sync::Arc;
use std::sync::mpsc::channel;
use std::thread::JoinHandle;

use anyhow::{Context as _, Result};
use api::Pipeline;
use component::Registry;
use consensus::store::Operator;
use consensus::{CommittedHead, Committee, Core, Input, Params, Timing};
use ledger::pool::Assembler;
use ledger::store::ConsensusFile;
use ledger::{Ledger, Pool};
use ledger_types::{NetworkId, Topology, ValidatorId};
use parking_lot::Mutex;
use tokio::sync::watch;

use crate::batches::{Admission, Collector};
use crate::clock::Clock;
use crate::fault::Fault;
use crate::home::Home;
use crate::home::declared_start::DeclaredStart;
use crate::home::signing_key::SigningKey;
use crate::network::Links;
use crate::thread;
use crate::usage::Accounts;
use crate::votes::LedgerVotes;
use block_sizer::BlockSizer;
use event::EngineEvent;
pub(crate) use handle::EngineHandle;
use handle::{Going, Shown};
pub use outlook::OwnVotes;
pub(crate) use outlook::{is_halted, own_votes};
use signer::VoteSigner;
pub(crate) use vote_generation::last_ran_before_rollback;
pub(crate) use vote_store::{Occasion, VoteHistory, begin_incarnation, vote_history};

pub(crate) struct Parts {
    pub ledger: Arc<Ledger>,
    pub pool: Arc<Pool>,
    pub committee: Arc<Committee>,
    pub own: ValidatorId,
    pub vote_key: SigningKey,
    pub(crate) timing: Timing,
    pub clock: Clock,
    pub links: Links,
    pub(crate) admission: Arc<Admission>,
    pub(crate) processors: Arc<Registry>,
    /// The file in the keys folder that reveals whether the vote store was restored (see `vote_store.rs`).
    pub(crate) vote_generation: PathBuf,
    pub(crate) occasion: Occasion,
    pub fault: Arc<Fault>,
    /// Publishes the height of each new readable block.
    pub head: watch::Sender<u64>,
    pub pipeline: Arc<Pipeline>,
    pub(crate) usage: Arc<Accounts>,
}

pub(crate) struct Engine {
    handle: EngineHandle,
    /// Once the head is at this height, everything that was final before the restart is committed.
    recovered_height: u64,
    threads: Vec<JoinHandle<()>>,
}

/// Fails if a fork has halted the node under this network id.
pub(crate) fn ensure_not_halted(home: &Home, network_id: NetworkId) -> Result<()> {
    halt::HaltFile::new(&home.keys(), network_id).check()
}

/// Predicts whether a stopped node's votes let it vote right after its next start. Returns `None` if they do, or the
/// reason why they do not.
///
/// # Errors
/// Fails if the node would refuse to start.
pub(crate) fn foresee(
    votes: &ConsensusFile,
    home: &Home,
    network_id: NetworkId,
    committee: &Topology,
) -> Result<Option<String>> {
    ensure_not_halted(home, network_id)?;
    let operator = DeclaredStart::read(home)?.operator();
    vote_store::foresee(votes, &home.vote_generation_file(), network_id, committee, operator)
}

impl Engine {
    /// Restores the core from the vote store and starts the threads. If the vote key's agent cannot be used, they end at
    /// once, and the handle says why.
    pub(crate) fn start(parts: Parts) -> Result<Self> {
        let Parts { ledger, pool, committee, own, vote_key, timing, clock, links, .. } = parts;
        let Parts { vote_generation, occasion, fault, head, pipeline, admission, processors, .. } = parts;
        let (inputs, events) = channel();
        let (work, tasks) = channel();
        let (decided, commits) = channel();

        let keys = vote_generation.parent().context("the vote-generation file has no parent folder")?;
        let halt_file = halt::HaltFile::new(keys, committee.network_id());
        halt_file.check()?;
        let guard_pace = vote_key.agent().map(|_| guard_pace::GuardPace::default());
        let signer = VoteSigner::connect(vote_key, pipeline.clone());
        let health = signer.health();
        let votes = LedgerVotes(ledger.clone());
        // That the store was restored must be recorded at once, since the next start may lack the flag.
        let (start, loaded) = match health.has_connected() || occasion == Occasion::Launch(Operator::Restored)
        {
            true => begin_incarnation(&ledger, &vote_generation, &committee, Some(own), occasion)?,
            false => vote_store::rehearse_incarnation(&ledger, &vote_generation, &committee, occasion)?,
        };
        let doubt = vote_store::doubt(&start, &loaded, committee.topology());
        match &doubt {
            // If that takes long, the log of obstacles has the advice.
            Some(_) if vote_store::passes_by_itself(&start, committee.topology()) => {
                tracing::info!("this node was restored or moved: it votes once its peers have responded");
            }
            Some(doubt) => tracing::error!(doubt, "this node does not vote"),
            None => {}
        }
        let params = Params { committee: committee.clone(), own, timing, start };
        let records = loaded.records;
        let committed = committed_head(&ledger)?;
        let recovered_height = recovery::height_of(&records, &committed);
        let (mut core, mut effects) =
            Core::restore(params, Box::new(signer), records, committed, clock.now());
        if occasion == Occasion::Boundary {
            effects
                .extend(core.handle(clock.now(), Input::Reachable(links.reachable().into_keys().collect())));
        }
        // Without a signer nothing is recovered, and reads must not wait for that.
        let recovered_height = if health.has_failed() { 0 } else { recovered_height };
        let shown = Arc::new(Mutex::new(Shown::of(&core)));

        let (questions, answerer) = {
            let ledger = ledger.clone();
            let pool = pool.clone();
            let links = links.clone();
            answers::Answerer::new(ledger, pool, links)
        };
        let backlog = Arc::new(backlog::Backlog::default());
        let failed_view = Arc::new(pace::FailedView::default());
        let (confirming, confirmed) = watch::channel(None);
        let driver = driver::Driver {
            confirmed: confirming,
            failed_view: failed_view.clone(),
            core,
            votes,
            ledger: ledger.clone(),
            pool: pool.clone(),
            clock,
            work,
            decided,
            questions,
            links,
            shown: shown.clone(),
            meter: meter::BlockTimer::new(pipeline.clone(), committee.clone(), own),
            fault: fault.clone(),
            halt_file,
            signer: health.clone(),
            guard_pace,
            backlog: backlog.clone(),
        };
        let collector = {
            let inputs = inputs.clone();
            // Sending fails only if the driver has stopped.
            Collector::new(admission, move || _ = inputs.send(EngineEvent::PoolChanged))
        };
        let executor = executor::ExecutionThread {
            ledger: ledger.clone(),
            pool: pool.clone(),
            committee: committee.clone(),
            own,
            clock,
            answers: inputs.clone(),
            pipeline: pipeline.clone(),
            collector,
            fault: fault.clone(),
            backlog: backlog.clone(),
            sizer: BlockSizer::new(BlockSizer::BUDGET),
            failed_view,
            assembler: Assembler::default(),
            processors: processors::TimedProcessors::new(processors.clone()),
            dissent: processors::Dissent::new(processors),
            built: None,
        };
        let going = Going::default();
        let committer = committer::Committer {
            ledger,
            pool,
            clock,
            shown: head,
            consensus: shown.clone(),
            going: going.clone(),
            answers: inputs.clone(),
            pipeline,
            usage: parts.usage,
            fault: fault.clone(),
            backlog,
        };
        let threads = vec![
            spawn("consensus", &fault, events, move |events| driver.run(events, effects))?,
            spawn("execute", &fault, tasks, move |tasks| executor.run(tasks))?,
            spawn("commit", &fault, commits, move |commits| committer.run(commits))?,
            spawn("answer", &fault, (), move |()| answerer.run())?,
        ];
        let handle =
            EngineHandle { inputs, committee, own, shown, confirmed, going, doubt, fault, signer: health };
        Ok(Self { handle, recovered_height, threads })
    }

    pub(crate) fn handle(&self) -> &EngineHandle {
        &self.handle
    }

    pub(crate) fn recovered_height(&self) -> u64 {
        self.recovered_height
    }
}

impl Drop for Engine {
    /// Stops the threads. The node casts no more votes, but final blocks are still written and synced.
    fn drop(&mut self) {
        let _ = self.handle.inputs.send(EngineEvent::Stop);
        // Ignore join errors: any panic has already been reported.
        self.threads.drain(..).for_each(|thread| _ = thread.join());
    }
}

fn committed_head(ledger: &Ledger) -> Result<CommittedHead> {
    let head = ledger.head();
    let header = ledger.reader().header(head.height)?.context("the head block's header is missing")?;
    Ok(CommittedHead { height: head.height, block: head.id, header })
}

/// Starts a thread that reads `queue`. If the thread panics, the process stops.
fn spawn<Q: Send + 'static>(
    name: &str,
    fault: &Arc<Fault>,
    queue: Q,
    run: impl FnOnce(&Q) + Send + 'static,
) -> Result<JoinHandle<()>> {
    let fault = fault.clone();
    thread::spawn(name, queue, run, move |reason| fault.set_fatal(reason)).context("starting a thread")
}
