//! Makes the ledger of a network that has run for a long time: many rows, and then one transaction in each block.
//!
//! The product executes and commits the blocks, and the validators' keys sign their finalizations. Only the waiting for
//! votes is left out. The network has the protocol of the newest release, so that release runs on the same folders.
//!
//! The blocks are committed in groups, so the pages of all files but the vote store are more orderly than a real
//! node's.

mod votes;
mod workload;

use std::path::{Path, PathBuf};
use std::sync::Arc;

use anyhow::{Context as _, Result, ensure};
use consensus::Committee;
use genesis::{Genesis, NetworkFile};
use ledger::execute::{BlockTemplate, Executed, PendingBatch};
use ledger::store::{FileKind, FileName};
use ledger::{GenesisBlock, Ledger, OpenOptions};
use ledger_types::certificate::Candidate;
use ledger_types::proto::client as proto;
use ledger_types::{Batch, BlockHeader, Verified};

use self::workload::Workload;
pub use self::workload::{ORDERS, QUEUE, QUEUED_ROWS, order, owner, transactions};
use crate::binary::run;
use crate::money::Payer;
use crate::node::{Home, Start};
use crate::released::PREVIOUS;
use crate::testnet::{PORTS_PER_NODE, free_ports};
use crate::{network_file, node, wait};

const BLOCK_INTERVAL_MS: u64 = 1_000;
/// The ledger writes at most so many blocks in one transaction.
const BLOCKS_PER_COMMIT: usize = 32;
/// A pair is closed at about a quarter of the chain, so that there is something to prune.
const FILE_BYTES_PER_BLOCK: u64 = 600;

/// How large a ledger is.
#[derive(Clone, Copy, Debug)]
pub struct Age {
    /// The blocks that have one transaction. A few large ones precede them, and load the rows.
    pub blocks: u64,
    /// The rows of [`ORDERS`]. The small blocks insert as many as they delete.
    pub rows: u64,
    pub validators: u16,
}

impl Age {
    /// The ledger for tests that only need each kind of record.
    pub const TINY: Self = Self { blocks: 2_000, rows: 6_000, validators: 1 };
}

/// The folder of a stopped network with one cluster, as `dgt testnet create` makes it.
#[derive(Clone, Debug)]
pub struct AgedNetwork {
    folder: PathBuf,
    age: Age,
}

impl AgedNetwork {
    /// A network that [`Self::generate`] has made, or will make, in a folder with an absolute path.
    pub fn at(folder: &Path, age: Age) -> Self {
        Self { folder: folder.to_owned(), age }
    }

    pub fn folder(&self) -> &Path {
        &self.folder
    }

    pub fn age(&self) -> Age {
        self.age
    }

    /// The folders of the validators.
    pub fn homes(&self) -> Vec<Home> {
        let scratch = node::folder();
        let home = |number| Home::within(&scratch, self.folder.join(format!("dgt_clust/c1/dgt{number}")));
        (1..=self.age.validators).map(home).collect()
    }

    /// Creates the folder, which must not exist. `progress` gets the number of small blocks so far.
    pub fn generate(&self, progress: &mut dyn FnMut(u64)) -> Result<()> {
        let genesis = self.found()?;
        let homes = self.homes();
        // A vote store in which its node has never run would count as restored.
        for home in &homes {
            Start::as_settled(home, &[]).arg("--trust-vote-store").serve().stop();
        }
        let mut chain = Chain::begin(&homes[0], &genesis, self.age)?;
        let mut workload = Workload::new(self.age, Payer::voter_in(&self.folder));
        for step in 0..workload.first_blocks() {
            chain.extend(workload.first_block(step, chain.next_time_ms()))?;
            chain.commit()?;
        }
        for done in 1..=self.age.blocks {
            chain.extend(workload.small_block(chain.next_time_ms()))?;
            if chain.uncommitted.len() == BLOCKS_PER_COMMIT {
                chain.commit()?;
                progress(done);
            }
        }
        let (committee, blocks) = chain.close()?;
        votes::write(&homes, &committee, &blocks)?;
        homes[1..].iter().try_for_each(|other| copy_ledger(&homes[0], other))
    }

    /// Creates a network whose block 0 is so old that the last generated block lies in the past.
    fn found(&self) -> Result<Genesis> {
        let validators = self.age.validators;
        let port = free_ports(u64::from(validators) * PORTS_PER_NODE);
        let words = format!("testnet create --nodes {validators} --port-base {port} --out");
        run(Home::new().command().args(words.split(' ')).arg(&self.folder)).ok();
        let shared = self.folder.join("network.toml");
        network_file::begin_with(&shared, PREVIOUS.protocol());
        let text = std::fs::read_to_string(&shared)?;
        let founded_ms = NetworkFile::parse(&text)?.genesis()?.time_ms;
        let blocks = self.age.blocks + self.age.rows / 1_000 + 100;
        let time = |ms: u64| format!("time_ms = {ms}");
        let text = text.replace(&time(founded_ms), &time(wait::now_ms() - blocks * BLOCK_INTERVAL_MS));
        let own = self.homes().into_iter().map(|home| home.path().join("etc/network.toml"));
        own.chain([shared]).try_for_each(|file| std::fs::write(file, &text))?;
        Ok(NetworkFile::parse(&text)?.genesis()?)
    }
}

/// Copies the stores that are equal on all nodes.
fn copy_ledger(from: &Home, to: &Home) -> Result<()> {
    for name in FileName::all_in(&from.data())?.into_iter().filter(|name| name.kind != FileKind::Consensus) {
        std::fs::copy(name.path_in(&from.data()), name.path_in(&to.data()))?;
    }
    Ok(())
}

/// A ledger that is being extended.
struct Chain {
    ledger: Ledger,
    committee: Committee,
    /// The newest block, which may not be committed yet.
    tip: BlockHeader,
    uncommitted: Vec<Arc<Executed>>,
    /// All blocks above block 0, for their finalizations.
    blocks: Vec<Candidate>,
}

impl Chain {
    fn begin(home: &Home, genesis: &Genesis, age: Age) -> Result<Self> {
        let ledger = Ledger::open(&OpenOptions {
            directory: home.data(),
            map_bytes: 0,
            file_bytes: age.blocks * FILE_BYTES_PER_BLOCK,
            rebuild: false,
            check_bytes: 0,
            genesis: GenesisBlock {
                lineage: genesis.lineage.clone(),
                cfg_hash: genesis.cfg_hash,
                time_ms: genesis.time_ms,
                batches: genesis.batches.clone(),
            },
            registry: Arc::new(contracts::Families::default()),
        })?;
        let tip = ledger.reader().header(0)?.context("block 0")?;
        let committee = Committee::new(genesis.lineage.clone(), 0, genesis.topology.clone(), &tip.id());
        Ok(Self { ledger, committee, tip, uncommitted: Vec::new(), blocks: Vec::new() })
    }

    fn next_time_ms(&self) -> u64 {
        self.tip.time_ms + BLOCK_INTERVAL_MS
    }

    /// Executes a block with this batch, which must be valid.
    fn extend(&mut self, batch: proto::Batch) -> Result<()> {
        let view = self.tip.view + 1;
        let template = BlockTemplate {
            view,
            proposer: self.committee.leader(view),
            time_ms: self.next_time_ms(),
            ..BlockTemplate::from(&self.tip)
        };
        // The signatures were made a moment ago, and verifying them would double the time.
        let batch = Arc::new(Verified::of_final_block(Batch::from_proto(batch)?));
        let pending = PendingBatch { batch, waited_enough: true, since_height: self.tip.height };
        let (executed, _) = self.ledger.build(&self.tip.id(), &template, &[pending], usize::MAX)?;
        self.tip = executed.header().clone();
        let rejection = executed.block().rejections().next().map(|rejection| &rejection.message);
        ensure!(self.tip.receipt_count > 0, "block {} has no transaction: {rejection:?}", self.tip.height);
        self.blocks.push(Candidate { view, height: self.tip.height, block: executed.id() });
        self.uncommitted.push(executed);
        Ok(())
    }

    fn commit(&mut self) -> Result<()> {
        self.ledger.commit(&std::mem::take(&mut self.uncommitted))?;
        while self.ledger.tend_ids(&|| true)? {}
        Ok(())
    }

    fn close(mut self) -> Result<(Committee, Vec<Candidate>)> {
        self.commit()?;
        self.ledger.store_filters(&|| true)?;
        self.ledger.sync()?;
        Ok((self.committee, self.blocks))
    }
}
