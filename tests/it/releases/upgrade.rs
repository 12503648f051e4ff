//! Tests that the current version is compatible with the previous release, including when both run in the same
//! network.

use std::ffi::OsString;
use std::sync::atomic::{AtomicBool, Ordering};

use ledger_types::proto::client::Batch;
use ledger_types::signature::Curve;
use parking_lot::FairMutex;
use tests::client::{Client, Outcome};
use tests::load::{Load, batch};
use tests::mixed_calls::MixedCalls;
use tests::node::Home;
use tests::random::Random;
use tests::refusals::Step;
use tests::released::PREVIOUS;
use tests::testnet::Testnet;
use tests::user::assert_says;
use tests::wait::wait;
use tests::{network_file, vectors};

/// A client that submits batches continuously, but not to the node that is about to stop.
struct Writing<'a> {
    nodes: &'a [Client],
    away: FairMutex<Option<usize>>,
    is_over: AtomicBool,
}

impl Writing<'_> {
    /// Submits batches to the nodes round-robin until `is_over` is set. Returns the number of batches submitted.
    fn run(&self) -> usize {
        let mut load = Load::new(Curve::Secp256k1, "load", Random::new(1));
        for number in 0.. {
            if self.is_over.load(Ordering::SeqCst) {
                return number;
            }
            // Hold the lock until the batch is committed or rejected, so that a node is stopped only between batches.
            let away = self.away.lock();
            let nodes = self.nodes.len();
            let node = (number..).map(|next| next % nodes).find(|node| Some(*node) != *away).unwrap();
            let outcome = self.nodes[node].decide(&load.next_batch());
            assert!(matches!(outcome, Outcome::Committed | Outcome::Invalid { .. }), "{number}: {outcome:?}");
        }
        unreachable!("the counter is unbounded")
    }
}

/// Sets the writer thread's stop flag on drop, so that the thread ends even if the test panics.
struct Over<'a>(&'a AtomicBool);

impl Drop for Over<'_> {
    fn drop(&mut self) {
        self.0.store(true, Ordering::SeqCst);
    }
}

/// A network of four that the previous release created and runs, with a client that writes all the time.
struct Upgrade<'a> {
    network: &'a mut Testnet,
    writing: &'a Writing<'a>,
    protocol: u64,
}

impl Upgrade<'_> {
    /// Runs `steps` on such a network, then checks that all nodes have the same chain, which both versions find valid.
    fn under(protocol: u64, steps: impl FnOnce(&mut Upgrade<'_>)) {
        let mut network = Testnet::create_by(&PREVIOUS.dgt(), 1, 4);
        network_file::begin_with(&network.path().join("network.toml"), protocol);
        for index in 0..network.len() {
            network_file::begin_with(&network.home(index).path().join("etc/network.toml"), protocol);
            network.run_under(index, PREVIOUS.instead());
        }
        network.start_all();
        network.wait_linked();
        let nodes: Vec<Client> =
            network.running().iter().map(|index| network.client(*index).clone()).collect();
        let writing = Writing { nodes: &nodes, away: FairMutex::new(None), is_over: AtomicBool::new(false) };
        let written = std::thread::scope(|scope| {
            let writer = scope.spawn(|| writing.run());
            let over = Over(&writing.is_over);
            steps(&mut Upgrade { network: &mut network, writing: &writing, protocol });
            drop(over);
            writer.join().unwrap()
        });
        eprintln!("{written} background batches were committed or rejected during the test");
        assert!(written > 10);
        assert_eq!(network.running().len(), network.len());
        network.wait_same_head();
        network.stop_all();
        network.check_same_files();
        (0..network.len()).for_each(|index| network.check_chain(index));
        let home = network.home(0);
        home.user().using(&PREVIOUS.dgt()).ok(&format!("dgt verify '{}'", home.data().display()));
    }

    /// Upgrades these nodes, one after the other.
    fn forward(&mut self, nodes: [usize; 2]) {
        nodes.into_iter().for_each(|index| self.restart(index, Vec::new()));
    }

    /// Returns these nodes to the release, one after the other.
    fn back(&mut self, nodes: [usize; 2]) {
        nodes.into_iter().for_each(|index| self.restart(index, PREVIOUS.instead()));
    }

    fn restart(&mut self, index: usize, wrapper: Vec<OsString>) {
        *self.writing.away.lock() = Some(index);
        self.network.stop(index);
        self.network.run_under(index, wrapper);
        self.network.start_node(index);
        self.network.wait_linked();
        *self.writing.away.lock() = None;
    }

    /// Submits the steps to the nodes in turn. With two nodes of each version, every block needs votes of both.
    fn submit(&self, steps: &[Step]) {
        for (number, step) in steps.iter().enumerate() {
            let outcome = self.writing.nodes[number % self.writing.nodes.len()].decide(&step.batch);
            let is_refused = matches!(outcome, Outcome::Invalid { .. });
            assert_eq!(is_refused, step.is_refused, "step {number}: {outcome:?}");
        }
    }

    /// Upgrades two nodes, and submits the vectors of the network's protocol.
    fn mix(&mut self) {
        self.forward([0, 1]);
        let admin = self.network.admin_key();
        self.submit(&vectors::steps(self.protocol, &admin, self.network.lineage(0).current()));

        let version = PREVIOUS.version();
        wait("the new node's vitals", || {
            let status = self.network.status(0);
            let seen = [0, 1, 2]
                .map(|at| &status["links"][at])
                .map(|link| (link["is_up"] == true, link["version"].as_str()));
            let expected = [(true, status["version"].as_str()), (true, Some(version)), (true, Some(version))];
            if seen == expected { Ok(()) } else { Err(status.to_string()) }
        });

        let old = self.writing.nodes[3].url();
        let found = self.network.home(0).on_folder(&format!("doctor --other {old}")).stdout;
        assert_says(&found, &format!("{old} has version {version}"));
    }

    /// Upgrades the other two nodes, and returns the first two to the release.
    fn swap_versions(&mut self) {
        self.forward([2, 3]);
        self.back([0, 1]);
        self.network.commit(0, &batch("back"));
    }

    /// Votes for each later protocol that both versions support, at the nodes in turn.
    fn adopt_later_protocols(&self) {
        for (next, node) in (self.protocol + 1..=PREVIOUS.protocol()).zip((0..4).cycle()) {
            let vote = format!("dgt proposal create dgt.protocol={next} --key net/keys/admin.priv");
            assert_eq!(self.network.user_of(node).ok(&vote), format!("applied dgt.protocol = {next}\n"));
            self.network.commit(node, &batch(&format!("under protocol {next}")));
        }
    }
}

/// Asserts that a network file gives the same block 0 as with the previous release.
fn assert_same_block_0(text: &str) {
    let home = Home::new();
    std::fs::write(home.scratch("network.toml"), text).unwrap();
    let [old, new] = [home.user().using(&PREVIOUS.dgt()), home.user()].map(|user| {
        let shown = user.ok("dgt genesis show network.toml");
        let is_pinned =
            |line: &&str| ["network ", "block 0 ", "state root "].iter().any(|name| line.starts_with(name));
        shown.lines().filter(is_pinned).map(str::to_owned).collect::<Vec<_>>()
    });
    assert_eq!((old.len(), &old), (3, &new), "{text}");
}

const ONE_NODE: &str = include_str!("../../../genesis/networks/example-1x1.toml");
const TWO_CLUSTERS: &str = include_str!("../../../genesis/networks/example-2x4.toml");

mod long {
    use super::*;

    #[test]
    #[ignore = "needs the previous release"]
    fn the_previous_release_is_upgraded_under_load_goes_back_and_is_upgraded_again() {
        Upgrade::under(PREVIOUS.protocol(), |upgrade| {
            upgrade.mix();
            upgrade.swap_versions();
            upgrade.forward([0, 1]);
        });
    }

    #[test]
    #[ignore = "needs the previous release"]
    fn both_releases_commit_together_under_protocol_4_and_vote_for_the_later_ones() {
        Upgrade::under(4, |upgrade| {
            upgrade.mix();
            upgrade.swap_versions();
            upgrade.adopt_later_protocols();
            upgrade.forward([0, 1]);
        });
    }

    #[test]
    #[ignore = "needs the previous release"]
    fn network_files_of_the_previous_release_give_the_same_block_0() {
        // Under protocol 1 this is a value like any other, and must not select protocol 3.
        let with_a_number =
            ONE_NODE.replace("[settings]", "[settings]\nother = { \"dgt.protocol\" = \"3\" }");
        for text in [ONE_NODE, TWO_CLUSTERS, &with_a_number] {
            assert_same_block_0(text);
        }

        let network = Testnet::create_by(&PREVIOUS.dgt(), 2, 4);
        let written = std::fs::read_to_string(network.home(0).path().join("etc/network.toml")).unwrap();
        // Block 0 stores a family's definition only after it has reached protocol 3.
        let family = r#"other = { "dgt.processor.jar" = '{"versions":["1.0"],"writes":["a4d219"]}' }"#;
        assert_same_block_0(&written);
        assert_same_block_0(&written.replace("[settings]", &format!("[settings]\n{family}")));

        let founder = Home::new().user().using(&PREVIOUS.dgt());
        founder.ok("for name in alpha beta; do dgt member init $name --node $name-1=$name.invalid:8101; done
            dgt genesis new --name banks --closed --budget 10GB/day --member alpha.pub beta.pub --out network.toml");
        assert_same_block_0(&founder.read("network.toml"));
    }

    #[test]
    #[ignore = "needs the previous release"]
    fn the_previous_release_takes_a_new_network_file_that_names_its_protocol() {
        let network = Testnet::create(1, 1);
        let file = network.home(0).path().join("etc/network.toml");
        network_file::begin_with(&file, PREVIOUS.protocol());
        assert_same_block_0(&std::fs::read_to_string(file).unwrap());
    }

    #[test]
    #[ignore = "needs the previous release"]
    fn a_node_of_the_previous_release_stops_at_the_vote_and_continues_after_its_upgrade() {
        let mut network = Testnet::create_by(&PREVIOUS.dgt(), 1, 4);
        network.run_under(3, PREVIOUS.instead());
        network.start_all();
        network.wait_linked();
        let (user, next) = (network.user_of(0), PREVIOUS.protocol() + 1);
        let vote = format!("dgt proposal create dgt.protocol={next} --key net/keys/admin.priv");
        wait("the old node's version", || {
            let status = network.status(0);
            let is_known = status["links"][2]["version"] == PREVIOUS.version();
            if is_known { Ok(()) } else { Err(status.to_string()) }
        });
        assert_says(&user.run(&vote).failed(2), &format!("has {}", PREVIOUS.version()));
        user.ok(&format!("{vote} --force"));
        network.client(0).commit(&batch("after the vote"));
        assert_says(&network.await_end(3).failed(1), "install a newer version");

        // The release's commands still write, also beside the record of a key that they could not use.
        user.ok("dgt container create events 'id LONG PRIMARY KEY'");
        user.ok(&format!("dgt container put events id=1 --idempotency-key {}", "k".repeat(255)));
        let released = user.clone().using(&PREVIOUS.dgt());
        for outcome in ["committed", "already_done"] {
            assert_eq!(
                released.json("dgt container put events id=2 --idempotency-key k")["outcome"],
                outcome
            );
        }

        // The release halts if it learns that the next block is final before it has committed the vote.
        let halted = network.home(3).path().join("keys/halted.json");
        if halted.exists() {
            std::fs::remove_file(halted).unwrap();
        }
        network.run_under(3, Vec::new());
        network.start_node(3);
        network.commit_until_all_vote("upgraded");
        network.wait_same_head();
        network.stop_all();
        network.check_same_files();
    }

    #[test]
    #[ignore = "needs the previous release"]
    fn the_previous_release_agrees_on_ten_thousand_mixed_calls() {
        let mut network = Testnet::create_by(&PREVIOUS.dgt(), 1, 4);
        network.run_under(3, PREVIOUS.instead());
        network.start_all();
        network.wait_linked();
        let mut load = MixedCalls::new(1, network.lineage(0).current(), network.admin_key());
        load.has_dependencies = false;
        load.setup().iter().for_each(|batch| network.commit(0, batch));
        let (mut sent, mut committed) = (0, 0);
        for node in (0..4).cycle() {
            let batches = Vec::from_iter((0..100).map(|_| load.next_batch()));
            network.client(node).submit(&batches);
            let outcome = |id: &str| network.client(node).outcome(id);
            let is_committed =
                |batch: &&Batch| matches!(outcome(&batch.header_signature), Outcome::Committed);
            committed +=
                batches.iter().filter(is_committed).map(|batch| batch.transactions.len()).sum::<usize>();
            sent += batches.iter().map(|batch| batch.transactions.len()).sum::<usize>();
            if sent >= 10_000 {
                break;
            }
        }
        eprintln!("{committed} of {sent} calls were committed");
        assert!(committed > sent / 3);
        network.wait_same_head();
        network.stop_all();
        network.check_same_files();
    }
}
