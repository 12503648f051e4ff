//! A network of `dgt` processes on this machine, created with `dgt testnet create`. The nodes are killed when the
//! network is dropped.

mod changes;
mod components;
mod moved;
mod ports;

use std::collections::BTreeMap;
use std::ffi::{OsStr, OsString};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Instant;

use consensus::Record;
use consensus::evidence::Evidence;
use genesis::NetworkFile;
use ledger::backup::{digest, has_settled_ids};
use ledger::store::{ConsensusFile, Durability, File, FileOptions};
use ledger_types::proto::client as proto;
use ledger_types::signature::Curve;
use ledger_types::{BlockId, Lineage, ValidatorId};
use rustix::process::Signal;
use serde_json::Value;
use tempfile::TempDir;
use txfamilies::sign_batch;

use crate::binary::{self, Ran, run};
use crate::client::{Client, HeadBlock, Outcome};
use crate::lmdb::{self, BLOCK, CONSENSUS, IDS, MERKLE, RECEIPTS};
use crate::load::{key, set};
use crate::node::{self, Home, Node, Start};
use crate::tools;
use crate::user::User;
use crate::wait::{PATIENCE, until, wait};

pub use ports::free_ports;

/// The number of ports on which each node listens.
pub(crate) const PORTS_PER_NODE: u64 = 3;
/// The name of the network's folder.
pub(crate) const FOLDER: &str = "net";

/// A network. Its nodes are numbered from 0, cluster by cluster.
pub struct Testnet {
    // Fields are dropped in this order: the nodes exit, then their folder is removed.
    seats: Vec<Seat>,
    folder: Arc<TempDir>,
}

/// A validator's folder, and its node process if that is running.
struct Seat {
    validator: ValidatorId,
    node: Option<Node>,
    home: Home,
    /// The wrapper command under which the node runs, with its arguments. Empty if the node runs directly.
    wrapper: Vec<OsString>,
}

impl Testnet {
    /// Creates a network with `clusters` clusters of `nodes` nodes each, without starting it.
    pub fn create(clusters: u16, nodes: u16) -> Self {
        Self::create_by(binary::dgt(), clusters, nodes)
    }

    /// Like [`Self::create`], but uses `program`, which may be another version of `dgt`.
    pub fn create_by(program: &Path, clusters: u16, nodes: u16) -> Self {
        Self::create_as(program, clusters, nodes, None)
    }

    /// Starts one node of a network in which only its member, alpha, and that member's users may write.
    pub fn start_closed() -> Self {
        let mut network = Self::create_as(binary::dgt(), 1, 1, Some("--closed"));
        network.start_all();
        network.wait_linked();
        network
    }

    fn create_as(program: &Path, clusters: u16, nodes: u16, flag: Option<&str>) -> Self {
        let folder = node::folder();
        let each = PORTS_PER_NODE + u64::from(flag == Some("--component"));
        let base = free_ports(u64::from(clusters) * u64::from(nodes) * each);
        let numbers = [clusters, nodes, base].map(|number| number.to_string());
        let [clusters, nodes, base] = numbers.each_ref().map(String::as_str);
        let create = ["testnet", "create", "--out", FOLDER, "--clusters", clusters, "--nodes", nodes];
        let mut command = Home::within(&folder, FOLDER).at_home(program);
        run(command.args(create).args(["--port-base", base]).args(flag)).ok();
        Self::read(folder)
    }

    /// Opens the stopped network in the [`FOLDER`] subfolder of `folder`.
    pub(crate) fn read(folder: Arc<TempDir>) -> Self {
        let path = folder.path().join(FOLDER).join("network.toml");
        let text = std::fs::read_to_string(&path).expect("reading network.toml");
        let file = NetworkFile::parse(&text).expect("parsing network.toml");
        let seat = |validator: ValidatorId| {
            let cluster = validator.cluster + 1;
            let node = validator.node + 1;
            let home = Home::within(&folder, format!("{FOLDER}/dgt_clust/c{cluster}/dgt{node}"));
            Seat { validator, home, node: None, wrapper: Vec::new() }
        };
        let seats = file.topology().validators().map(|(validator, _)| seat(validator)).collect();
        Self { folder, seats }
    }

    /// Creates a network, starts all its nodes and waits until they are ready and linked.
    pub fn start(clusters: u16, nodes: u16) -> Self {
        let mut network = Self::create(clusters, nodes);
        network.start_all();
        network.wait_linked();
        network
    }

    pub fn path(&self) -> PathBuf {
        self.folder.path().join(FOLDER)
    }

    pub fn len(&self) -> usize {
        self.seats.len()
    }

    /// Always false, because a network has at least one node.
    pub fn is_empty(&self) -> bool {
        self.seats.is_empty()
    }

    /// The name of a node, such as `c1-2`.
    pub fn name(&self, index: usize) -> String {
        self.seats[index].validator.to_string()
    }

    /// Gives a validator another name in all network files. No node may have run yet.
    pub fn rename(&self, old: &str, new: &str) {
        let own = self.seats.iter().map(|seat| seat.home.path().join("etc/network.toml"));
        for file in own.chain([self.path().join("network.toml")]) {
            let text = std::fs::read_to_string(&file).expect("reading network.toml");
            std::fs::write(&file, text.replace(&format!("{old:?}"), &format!("{new:?}")))
                .expect("writing network.toml");
        }
    }

    /// The nodes of a cluster. Clusters are numbered from 0.
    pub fn cluster(&self, cluster: u16) -> Vec<usize> {
        (0..self.len()).filter(|index| self.seats[*index].validator.cluster == cluster).collect()
    }

    pub fn home(&self, index: usize) -> &Home {
        &self.seats[index].home
    }

    /// The indices of the running nodes.
    pub fn running(&self) -> Vec<usize> {
        (0..self.len()).filter(|index| self.seats[*index].node.is_some()).collect()
    }

    /// The process ids of the running nodes.
    pub fn pids(&self) -> Vec<i32> {
        self.running().into_iter().map(|index| self.node(index).pid()).collect()
    }

    /// Returns the REST client for a running node.
    pub fn client(&self, index: usize) -> &Client {
        self.node(index).client()
    }

    /// A user whose commands go to the first running node, if there is one. The network is in the folder `net`.
    pub fn user(&self) -> User {
        self.running().first().map_or_else(|| self.home(0).user(), |&index| self.user_of(index))
    }

    /// A user whose commands go to this node.
    pub fn user_of(&self, index: usize) -> User {
        let node = self.client(index);
        self.home(index)
            .user()
            .asking(node)
            .pinning_if_remote(node, || self.lineage(index).current().to_string())
    }

    /// Waits until a node logs a warning with these words.
    pub fn await_warning(&mut self, index: usize, words: &str) {
        self.seats[index].node.as_mut().expect("the node should be running").await_warning(words);
    }

    fn node(&self, index: usize) -> &Node {
        self.seats[index].node.as_ref().unwrap_or_else(|| panic!("{} is not running", self.name(index)))
    }

    /// Makes a node run under a wrapper command, such as `ip netns exec NAME`. Takes effect at the node's next start.
    pub fn run_under(&mut self, index: usize, wrapper: Vec<OsString>) {
        self.seats[index].wrapper = wrapper;
    }

    /// Like [`Self::run_under`], inside the wrapper that the node already has.
    pub fn also_run_under(&mut self, index: usize, wrapper: Vec<OsString>) {
        self.seats[index].wrapper.extend(wrapper);
    }

    /// Starts a node and waits until it responds to requests.
    pub fn start_node(&mut self, index: usize) {
        self.start_with(index, &[]);
    }

    /// Like [`Self::start_node`], with additional arguments.
    pub fn start_with(&mut self, index: usize, arguments: &[&str]) {
        assert!(self.seats[index].node.is_none(), "{} is already running", self.name(index));
        let start = Start::as_settled(&self.seats[index].home, &self.seats[index].wrapper);
        self.seats[index].node = Some(arguments.iter().fold(start, Start::arg).serve());
    }

    /// Starts all stopped nodes at the same time.
    pub fn start_all(&mut self) {
        let stopped = self.seats.iter_mut().filter(|seat| seat.node.is_none());
        let starting: Vec<_> = stopped
            .map(|seat| (Start::as_settled(&seat.home, &seat.wrapper).spawn(), &mut seat.node))
            .collect();
        for (process, node) in starting {
            *node = Some(process.serving().unwrap_or_else(|ended| panic!("a node did not start: {ended:?}")));
        }
    }

    /// Stops a node with SIGTERM and returns its standard error.
    pub fn stop(&mut self, index: usize) -> String {
        self.take(index).stop()
    }

    /// Kills a node with `kill -9` and returns its standard error.
    pub fn kill(&mut self, index: usize) -> String {
        self.take(index).kill()
    }

    /// Waits for a node to exit on its own, and returns its output.
    pub fn await_end(&mut self, index: usize) -> Ran {
        self.take(index).await_end()
    }

    /// Stops all running nodes.
    pub fn stop_all(&mut self) {
        let running: Vec<Node> = self.seats.iter_mut().filter_map(|seat| seat.node.take()).collect();
        running.iter().for_each(|node| node.signal(Signal::TERM));
        // A second signal could fail, because a wrapper such as `faketime` reaps its node at once.
        for node in running {
            let ended = node.await_end();
            assert_eq!(ended.code, Some(0), "{ended:?}");
        }
    }

    /// Kills all running nodes with `kill -9`.
    pub fn kill_all(&mut self) {
        self.running().into_iter().for_each(|index| drop(self.kill(index)));
    }

    /// Suspends a node's process.
    pub fn pause(&self, index: usize) {
        self.node(index).signal(Signal::STOP);
    }

    /// Resumes a suspended process.
    pub fn resume(&self, index: usize) {
        self.node(index).signal(Signal::CONT);
    }

    fn take(&mut self, index: usize) -> Node {
        self.seats[index].node.take().unwrap_or_else(|| panic!("{} is not running", self.name(index)))
    }

    /// The `data.node` part of a node's `/status`.
    pub fn status(&self, index: usize) -> Value {
        self.client(index).status()
    }

    /// The leader of the current view, as reported by one node.
    pub fn leader(&self, seen_by: usize) -> usize {
        let status = self.status(seen_by);
        let leader = status["leader"].as_str().unwrap_or_else(|| panic!("no leader in {status}"));
        (0..self.len())
            .find(|index| self.name(*index) == leader)
            .expect("the leader should be in this network")
    }

    /// Stops a node and deletes the content of its data folder.
    pub fn wipe(&mut self, index: usize) {
        self.stop(index);
        let data = self.home(index).data();
        std::fs::remove_dir_all(&data).expect("removing the data folder");
        std::fs::create_dir(&data).expect("creating the data folder");
    }

    /// Waits until all running nodes are ready.
    pub fn wait_ready(&self) {
        self.running().into_iter().for_each(|index| self.wait_node_ready(index));
    }

    /// Waits until all running nodes are ready and hear each other. A node is ready as soon as it hears any quorum, so
    /// until then it may lose that quorum when a test stops a single node.
    pub fn wait_linked(&self) {
        self.wait_ready();
        let running = self.running();
        for index in &running {
            let what = format!("{} hears all running nodes", self.name(*index));
            until(
                &what,
                || self.status(*index),
                |status| status["heard"].as_u64() >= Some(running.len() as u64),
            );
        }
    }

    /// Waits until a node is ready.
    pub fn wait_node_ready(&self, index: usize) {
        let client = self.client(index);
        wait(&format!("{} is ready", self.name(index)), || {
            let answer = client.try_get("/readyz").unwrap_or_else(|error| panic!("/readyz: {error}"));
            if answer.status == 200 { Ok(()) } else { Err(answer.text) }
        });
    }

    /// Waits until a node's head is at `height` or above.
    pub fn wait_height(&self, index: usize, height: u64) {
        wait(&format!("{} is at height {height}", self.name(index)), || {
            let head = self.client(index).head();
            if head.height >= height { Ok(()) } else { Err(format!("{head:?}")) }
        });
    }

    /// Waits until all running nodes have committed these batches.
    pub fn wait_committed(&self, ids: &[String]) {
        for index in self.running() {
            wait(&format!("{} has committed the batches", self.name(index)), || {
                let outcomes = self.client(index).try_outcomes(ids, 1);
                let outcomes = outcomes.unwrap_or_else(|error| panic!("/batch_statuses: {error}"));
                match outcomes.iter().position(|outcome| *outcome != Outcome::Committed) {
                    None => Ok(()),
                    Some(at) => Err(format!("{} is {:?}; {}", ids[at], outcomes[at], self.status(index))),
                }
            });
        }
    }

    /// Waits until a node is ready, submits a batch to it, and waits until all running nodes have committed the batch.
    pub fn commit(&self, index: usize, batch: &proto::Batch) {
        // A node that has just started may take longer than the others to connect to a quorum.
        self.wait_node_ready(index);
        self.client(index).submit(std::slice::from_ref(batch));
        self.wait_committed(std::slice::from_ref(&batch.header_signature));
    }

    /// Commits batches until all running nodes are voting. A restarted node votes only after the view has advanced,
    /// because it abstains from any view in which it may already have voted.
    pub fn commit_until_all_vote(&self, name: &str) {
        let deadline = Instant::now() + PATIENCE;
        let alice = key(Curve::Ed25519, "alice");
        for number in 0.. {
            let running = self.running();
            let batch = sign_batch(&alice, &[set(&format!("{name}-{number}"), 1)]);
            self.commit(running[number % running.len()], &batch);
            let statuses = running.into_iter().map(|index| self.status(index));
            let silent: Vec<Value> = statuses.filter(|status| status["duty"] != "votes").collect();
            if silent.is_empty() {
                return;
            }
            assert!(
                Instant::now() < deadline,
                "{name}: these nodes are still not voting after {number} batches: {silent:?}"
            );
        }
    }

    /// Waits until all running nodes have the same head and no pending batches, and returns that head.
    pub fn wait_same_head(&self) -> HeadBlock {
        wait("all nodes are at the same block", || {
            let running = self.running();
            let waiting = |index: &usize| self.status(*index)["pool_batches"] != 0;
            let pending: Vec<String> =
                running.iter().filter(|index| waiting(index)).map(|index| self.name(*index)).collect();
            let heads: Vec<HeadBlock> = running.iter().map(|index| self.client(*index).head()).collect();
            match pending.is_empty() && heads.windows(2).all(|pair| pair[0] == pair[1]) {
                true => Ok(heads[0].clone()),
                false => Err(format!("heads: {heads:?}; nodes with pending batches: {pending:?}")),
            }
        })
    }

    /// Asserts that all nodes have the same blocks, state and receipts, and returns the digests of the three stores. The
    /// nodes must be stopped. Uses the stock LMDB tools where Linux has them, and `dgt digest` otherwise.
    pub fn check_same_files(&self) -> [String; 3] {
        let digests = |index| {
            let home = self.home(index);
            // A Mac may lack `sha256sum`, and its LMDB tools may use another kind of lock than `dgt`.
            if cfg!(target_os = "linux") && tools::find("mdb_dump").is_some() {
                return [BLOCK, MERKLE, RECEIPTS].map(|name| lmdb::digest(&home.file(name)));
            }
            let [block, merkle, receipts, _votes] = home.digests();
            [block, merkle, receipts]
        };
        let ids = |index| {
            let home = self.home(index);
            has_settled_ids(&home.data())
                .expect("reading the format")
                .then(|| digest(&home.file(IDS)).expect("a digest"))
        };
        assert!((1..self.len()).all(|index| ids(index) == ids(0)), "the id stores differ");
        let first = digests(0);
        for index in 1..self.len() {
            assert_eq!(
                digests(index),
                first,
                "{} and {} have different records",
                self.name(index),
                self.name(0)
            );
        }
        first
    }

    /// Runs `dgt verify` to assert that a stopped node's chain is valid. This re-executes every block.
    pub fn check_chain(&self, index: usize) {
        let home = self.home(index);
        let accept = crate::epochs::accept_unvoted(home);
        home.dgt([OsStr::new("verify"), home.data().as_os_str(), OsStr::new(&accept)]).ok();
    }

    /// Reads the vote stores of the stopped nodes and asserts that no validator equivocated. No store may contain
    /// conflicting votes or evidence of equivocation, and no two certificates may finalize different blocks at the same
    /// height.
    pub fn check_votes(&self) {
        let mut finals: BTreeMap<u64, (BlockId, usize)> = BTreeMap::new();
        for index in 0..self.len() {
            let mut votes = Vec::new();
            let mut proposals = BTreeMap::new();
            for record in self.consensus_records(index) {
                match record {
                    Record::Voted { vote, .. } => votes.push(vote),
                    Record::Proposed { view, block, .. } => {
                        let other = proposals.insert(view, block).filter(|other| *other != block);
                        assert_eq!(other, None, "{} proposed twice in view {view}", self.name(index));
                    }
                    Record::Evidence { evidence, .. } => {
                        panic!("{} has evidence: {evidence:?}", self.name(index));
                    }
                    Record::FinalizedAt { certificate, .. } => {
                        let block =
                            certificate.certified().candidate().expect("a finalization should name a block");
                        let (other, by) = *finals.entry(block.height).or_insert((block.block, index));
                        let who = [self.name(by), self.name(index)];
                        assert_eq!(
                            other, block.block,
                            "{who:?} finalized different blocks at height {}",
                            block.height
                        );
                    }
                    _ => {}
                }
            }
            for (at, first) in votes.iter().enumerate() {
                let double = votes[..at].iter().find_map(|second| Evidence::votes(*first, *second));
                assert_eq!(double, None, "{} voted twice", self.name(index));
            }
        }
    }

    /// All records in the vote store of a stopped node.
    fn consensus_records(&self, index: usize) -> Vec<Record> {
        let records = self.consensus_file(index).records_below(u8::MAX).expect("reading the vote store");
        assert_eq!(records.damaged, Vec::<Vec<u8>>::new(), "{}", self.name(index));
        let decode =
            |(key, value): (Vec<u8>, _)| Record::decode(&key, value).expect("cannot decode a record");
        records.sound.into_iter().map(decode).collect()
    }

    /// The network ids in a node's network file: the current id and any ids used before a rollback.
    pub fn lineage(&self, index: usize) -> Lineage {
        let text = std::fs::read_to_string(self.home(index).path().join("etc/network.toml"));
        NetworkFile::parse(&text.expect("reading network.toml")).expect("parsing network.toml").lineage()
    }

    /// Opens the vote store of a stopped node.
    pub fn consensus_file(&self, index: usize) -> ConsensusFile {
        let options =
            FileOptions { durability: Durability::EveryCommit, map_bytes: 64 << 30, must_exist: true };
        let file = File::open(&self.home(index).file(CONSENSUS), options).expect("opening the vote store");
        ConsensusFile::new(file, self.lineage(index).current()).expect("cannot load the vote store").0
    }
}

/// Stops a network and checks its files.
pub fn check_stopped(mut network: Testnet) {
    network.wait_same_head();
    network.stop_all();
    network.check_same_files();
    network.check_votes();
    network.check_chain(0);
}
