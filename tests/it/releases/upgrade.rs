//! Tests that the current version is compatible with the released ones, including when both run in the same network.

use std::ffi::OsString;
use std::sync::atomic::{AtomicBool, Ordering};

use ledger_types::proto::client::Batch;
use ledger_types::signature::Curve;
use ledger_types::{Protocol, setting};
use parking_lot::FairMutex;
use tests::binary::Ran;
use tests::client::{Client, Outcome};
use tests::load::{Load, batch, set, signed};
use tests::mixed_calls::MixedCalls;
use tests::node::{Home, Start};
use tests::random::Random;
use tests::refusals::{self, Step};
use tests::released::{FIFTH, FIRST, FOURTH, PREVIOUS, Released, SECOND, THIRD};
use tests::replicas::follow;
use tests::testnet::Testnet;
use tests::user::{assert_says, assert_says_all, suggested};
use tests::wait::{until, wait};
use tests::{network_file, vectors};
use txfamilies::settings::propose;
use txfamilies::{UnsignedTransaction, sign_batch};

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

/// A network of four that a release created and runs, with a client that writes all the time.
struct Upgrade<'a> {
    network: &'a mut Testnet,
    writing: &'a Writing<'a>,
    release: Released,
}

impl Upgrade<'_> {
    /// Runs `steps` on such a network, then checks that all nodes have the same valid chain.
    fn of(release: Released, steps: impl FnOnce(&mut Upgrade<'_>)) -> Testnet {
        let mut network = Testnet::create_by(&release.dgt(), 1, 4);
        (0..network.len()).for_each(|index| network.run_under(index, release.instead()));
        network.start_all();
        network.wait_linked();
        let nodes: Vec<Client> =
            network.running().iter().map(|index| network.client(*index).clone()).collect();
        let writing = Writing { nodes: &nodes, away: FairMutex::new(None), is_over: AtomicBool::new(false) };
        let written = std::thread::scope(|scope| {
            let writer = scope.spawn(|| writing.run());
            let over = Over(&writing.is_over);
            steps(&mut Upgrade { network: &mut network, writing: &writing, release });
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
        network
    }

    /// Upgrades these nodes, one after the other.
    fn forward(&mut self, nodes: [usize; 2]) {
        nodes.into_iter().for_each(|index| self.restart(index, Vec::new()));
    }

    /// Returns these nodes to the release, one after the other.
    fn back(&mut self, nodes: [usize; 2]) {
        nodes.into_iter().for_each(|index| self.restart(index, self.release.instead()));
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

    /// Upgrades all nodes, with the vectors of the release's protocol while they are mixed. Then votes for the next
    /// protocol, if there is one. `in_vitals` is the version that the release's vitals name.
    fn complete(&mut self, in_vitals: Option<&str>) {
        let (protocol, version) = (self.release.protocol(), self.release.version());
        self.forward([0, 1]);
        let admin = self.network.admin_key();
        self.submit(&vectors::steps(protocol, &admin, self.network.lineage(0).current()));

        wait("the new node's vitals", || {
            let status = self.network.status(0);
            let seen = [0, 1, 2]
                .map(|at| &status["links"][at])
                .map(|it| (it["is_up"] == true, it["version"].as_str()));
            let expected = [(true, status["version"].as_str()), (true, in_vitals), (true, in_vitals)];
            (seen == expected).then_some(()).ok_or_else(|| status.to_string())
        });

        let old = self.writing.nodes[3].url();
        let found = self.network.home(0).on_folder(&format!("doctor --other {old}")).stdout;
        assert_says(&found, &format!("{old} has version {version}"));

        if let Some(next) = self.release.next_protocol() {
            let too_early = self.propose(3, &format!("dgt.protocol={next}"));
            assert_says(&too_early.failed(1), &format!("the node has version {version}"));
        }

        // The way back is open until the vote.
        self.forward([2, 3]);
        self.back([0, 1]);
        self.network.commit(0, &batch("back"));
        self.forward([0, 1]);

        if let Some(next) = self.release.next_protocol() {
            self.adopt(next.number());
        }
    }

    fn adopt(&mut self, next: u64) {
        let protocol = self.release.protocol();
        let vote = format!("dgt.protocol={next}");
        assert_eq!(self.propose(1, &vote).ok(), format!("applied dgt.protocol = {next}\n"));
        self.network.commit(0, &batch("under the new rules"));
        assert_eq!(
            self.propose(1, &format!("dgt.protocol={protocol}")).failed(1),
            format!("error: rejected: dgt.protocol is {next} and can only be raised to {}\n", next + 1)
        );
    }

    fn propose(&self, node: usize, setting: &str) -> Ran {
        self.network.user_of(node).run(&format!("dgt proposal create '{setting}' --key net/keys/admin.priv"))
    }
}

/// Asserts that a release refuses a node's folder with these words, and leaves its ledger as it is.
fn assert_refuses(release: Released, home: &Home, words: &str) {
    let digests = home.digests();
    assert_says(&Start::under(home, &release.instead()).refusal(), words);
    assert_eq!(home.digests()[..3], digests[..3]);
}

/// The members vote too early. The forgotten node must stop rather than disagree, and lose nothing.
fn forget_a_node(release: Released, protocol: &str) {
    let mut network = Testnet::create_by(&release.dgt(), 1, 4);
    network.run_under(3, release.instead());
    network.start_all();
    network.wait_linked();
    let admin = network.admin_key();
    network.client(0).commit(&sign_batch(&admin, &[propose(setting::PROTOCOL, protocol, "")]));
    network.client(0).commit(&batch("without it"));
    assert_says(&network.await_end(3).failed(1), "install a newer version");

    // A release halts if it learns that the next block is final before it has committed the vote.
    let halted = network.home(3).path().join("keys/halted.json");
    if halted.exists() {
        assert_says(&network.home(3).refusal(), "voted for a new protocol before this node was upgraded");
        std::fs::remove_file(halted).unwrap();
    }
    network.run_under(3, Vec::new());
    network.start_node(3);
    network.commit_until_all_vote("upgraded");
    network.wait_same_head();
    network.stop_all();
    network.check_same_files();
    network.check_votes();
}

/// Asserts that a network file gives the same block 0 as with a release.
fn assert_same_block_0(release: Released, text: &str) {
    let home = Home::new();
    std::fs::write(home.scratch("network.toml"), text).unwrap();
    let [old, new] = [home.user().using(&release.dgt()), home.user()].map(|user| {
        let shown = user.ok("dgt genesis show network.toml");
        let is_pinned =
            |line: &&str| ["network ", "block 0 ", "state root "].iter().any(|it| line.starts_with(it));
        shown.lines().filter(is_pinned).map(str::to_owned).collect::<Vec<_>>()
    });
    assert_eq!((old.len(), &old), (3, &new), "{text}");
}

const ONE_NODE: &str = include_str!("../../../genesis/networks/example-1x1.toml");
const TWO_CLUSTERS: &str = include_str!("../../../genesis/networks/example-2x4.toml");

/// For a release that has vitals and format 7.
fn upgrade_under_load(release: Released) {
    let network = Upgrade::of(release, |upgrade| upgrade.complete(Some(release.version())));
    let home = network.home(0);
    if let Some(next) = release.next_protocol() {
        let words =
            format!("dgt.protocol is {next}, but this dgt supports only up to {}", release.protocol());
        assert_refuses(release, home, &words);
    } else {
        // No vote has closed the way back.
        home.user().using(&release.dgt()).ok(&format!("dgt verify '{}'", home.data().display()));
    }
}

#[test]
#[ignore = "needs the previous release"]
fn the_previous_release_is_upgraded_under_load_and_adopts_any_new_protocol() {
    upgrade_under_load(PREVIOUS);
}

#[test]
#[ignore = "needs the previous release"]
fn a_node_of_the_previous_release_stops_at_the_vote_and_continues_after_its_upgrade() {
    forget_a_node(PREVIOUS, "7");
}

#[test]
#[ignore = "needs the previous release"]
fn a_vote_for_the_next_protocol_names_the_validators_of_the_previous_release() {
    check_warnings_of_a_vote(PREVIOUS);
}

#[test]
#[ignore = "needs the previous release"]
fn the_previous_release_refuses_the_file_of_a_new_network() {
    check_refuses_a_new_network(PREVIOUS);
}

/// Votes for the next protocol while one validator runs the release, and another is down.
fn check_warnings_of_a_vote(release: Released) {
    let next = release.next_protocol().unwrap();
    let named = &format!("c1-3 has {}", release.version());
    let old = &format!("does not support dgt.protocol={next} will stop: {named}\n");
    let unknown = &format!("unknown whether these validators support dgt.protocol={next}: c1-4.");
    let mut network = Testnet::create_by(&release.dgt(), 1, 4);
    network.run_under(2, release.instead());
    network.start_all();
    network.wait_linked();
    let user = network.user();
    user.ok("dgt keygen second --key-dir .
        create='dgt proposal create --key net/keys/admin.priv'
        $create sawtooth.settings.vote.authorized_keys=$(cat net/keys/admin.pub),$(cat second.pub)
        $create sawtooth.settings.vote.approval_threshold=2");
    network.commit_until_all_vote("before");
    network.stop(3);
    let known = |status: &serde_json::Value| [0, 1, 2].map(|at| status["links"][at]["version"].is_string());
    until("two versions are known", || network.status(0), |status| known(status) == [true, true, false]);

    let create = &format!("dgt proposal create dgt.protocol={next} --key net/keys/admin.priv");
    assert_says_all(&user.at_terminal(create, "n\n").stdout, &[named, "anyway?", "cancelled"]);
    let created = user.run(create);
    assert_says_all(&created.stderr, &[old, unknown, "there is no quorum"]);
    let vote = format!("{} --key second.priv", suggested(&created.stdout, "dgt proposal vote"));
    let show = format!("dgt proposal show {}", vote.split(' ').nth(3).unwrap());
    assert_eq!(
        user.run(&show).stderr,
        created.stderr.split("note: continuing without the prompt").next().unwrap()
    );
    assert_says_all(&user.at_terminal(&vote, "n\n").stdout, &[named, "anyway?", "cancelled"]);

    let (status, own) = (user.ok("dgt status"), env!("CARGO_PKG_VERSION"));
    for (name, version) in [("version", own), ("c1-2", own), ("c1-3", release.version()), ("c1-4", "unknown")]
    {
        assert_says(suggested(&status, name), &format!("  {version}"));
    }

    let home = Home::new();
    let replica = follow(&home, network.home(0), network.client(0).url()).serve();
    replica.client().wait_same_head(network.client(0));
    assert_says(&replica.user().run(&show).stderr, "c1-1, c1-2, c1-3, c1-4. This node does not vote");

    network.start_node(3);
    network.wait_ready();
    network.commit_until_all_vote("after");
    until("all versions are known", || network.status(0), |status| known(status) == [true; 3]);
    let voted = user.run(&vote);
    let warnings = voted.stderr.split("note: continuing without the prompt").next().unwrap();
    assert!(warnings.starts_with("warning: upgrade the programs that do not support"), "{voted:?}");
    assert!(warnings.ends_with(old) && warnings.lines().count() == 2, "{voted:?}");
    assert_eq!(voted.ok(), format!("applied dgt.protocol = {next}\n"));
}

/// For a release that has external families.
fn check_network_files(release: Released) {
    // Under protocol 1 this is a value like any other, and must not select protocol 3.
    let with_a_number = ONE_NODE.replace("[settings]", "[settings]\nother = { \"dgt.protocol\" = \"3\" }");
    for text in [ONE_NODE, TWO_CLUSTERS, &with_a_number] {
        assert_same_block_0(release, text);
    }
    let network = Testnet::create_by(&release.dgt(), 2, 4);
    let written = std::fs::read_to_string(network.home(0).path().join("etc/network.toml")).unwrap();
    // Block 0 stores a family's definition only after it has reached protocol 3.
    let family = r#"other = { "dgt.processor.jar" = '{"versions":["1.0"],"writes":["a4d219"]}' }"#;
    for text in [&written, &written.replace("[settings]", &format!("[settings]\n{family}"))] {
        assert_same_block_0(release, text);
    }
}

fn check_refuses_a_new_network(release: Released) {
    let network = Testnet::create(1, 1);
    assert_says(
        &Start::under(network.home(0), &release.instead()).refusal(),
        &format!("settings.protocol: {} is invalid", Protocol::NEWEST),
    );
}

fn check_file_of_a_closed_network(release: Released) {
    let home = Home::new();
    let founder = home.user().using(&release.dgt());
    founder.ok("for name in alpha beta; do dgt member init $name --node $name-1=$name.invalid:8101; done
        dgt genesis new --name banks --closed --member alpha.pub beta.pub --out network.toml");
    assert_same_block_0(release, &founder.read("network.toml"));
}

#[test]
#[ignore = "needs the previous release"]
fn network_files_of_the_previous_release_give_the_same_block_0() {
    check_network_files(PREVIOUS);
    check_file_of_a_closed_network(PREVIOUS);
}

#[test]
#[ignore = "needs the previous release"]
fn the_previous_release_takes_a_new_network_file_that_names_its_protocol() {
    let network = Testnet::create(1, 1);
    let file = network.home(0).path().join("etc/network.toml");
    network_file::begin_with(&file, PREVIOUS.protocol());
    assert_same_block_0(PREVIOUS, &std::fs::read_to_string(file).unwrap());
}

fn agree_on_mixed_calls(release: Released, calls: usize) {
    let mut network = Testnet::create_by(&release.dgt(), 1, 4);
    network.run_under(3, release.instead());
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
        let is_committed = |batch: &&Batch| matches!(outcome(&batch.header_signature), Outcome::Committed);
        committed += batches.iter().filter(is_committed).map(|batch| batch.transactions.len()).sum::<usize>();
        sent += batches.iter().map(|batch| batch.transactions.len()).sum::<usize>();
        if sent >= calls {
            break;
        }
    }
    eprintln!("{committed} of {sent} calls were committed");
    assert!(committed > sent / 3);
    network.wait_same_head();
    network.stop_all();
    network.check_same_files();
}

mod long {
    use super::*;

    #[test]
    #[ignore = "needs the previous release"]
    fn the_previous_release_agrees_on_ten_thousand_mixed_calls() {
        agree_on_mixed_calls(PREVIOUS, 10_000);
    }

    #[test]
    #[ignore = "needs the fifth release"]
    fn the_fifth_release_is_upgraded_under_load_and_adopts_protocol_6() {
        upgrade_under_load(FIFTH);
    }

    #[test]
    #[ignore = "needs the fifth release"]
    fn a_node_of_the_fifth_release_stops_at_the_vote_and_continues_after_its_upgrade() {
        forget_a_node(FIFTH, "6");
    }

    #[test]
    #[ignore = "needs the fifth release"]
    fn a_vote_for_the_next_protocol_names_the_validators_of_the_fifth_release() {
        check_warnings_of_a_vote(FIFTH);
    }

    #[test]
    #[ignore = "needs the fifth release"]
    fn the_fifth_release_refuses_the_file_of_a_new_network() {
        check_refuses_a_new_network(FIFTH);
    }

    #[test]
    #[ignore = "needs the fifth release"]
    fn network_files_of_the_fifth_release_give_the_same_block_0() {
        check_network_files(FIFTH);
        check_file_of_a_closed_network(FIFTH);
    }

    #[test]
    #[ignore = "needs the fifth release"]
    fn the_fifth_release_agrees_on_ten_thousand_mixed_calls() {
        agree_on_mixed_calls(FIFTH, 10_000);
    }

    /// This release executes the batches in turn, and the others guess them.
    #[test]
    #[ignore = "needs the fourth release"]
    fn the_fourth_release_agrees_on_ten_thousand_mixed_calls() {
        agree_on_mixed_calls(FOURTH, 10_000);
    }

    #[test]
    #[ignore = "needs the fourth release"]
    fn the_fourth_release_is_upgraded_under_load_and_adopts_protocol_5() {
        upgrade_under_load(FOURTH);
    }

    #[test]
    #[ignore = "needs the fourth release"]
    fn a_node_of_the_fourth_release_stops_at_the_vote_and_continues_after_its_upgrade() {
        forget_a_node(FOURTH, "5");
    }

    #[test]
    #[ignore = "needs the fourth release"]
    fn a_vote_for_a_protocol_names_the_validators_that_may_not_know_it() {
        check_warnings_of_a_vote(FOURTH);
    }

    #[test]
    #[ignore = "needs the fourth release"]
    fn network_files_of_the_fourth_release_give_the_same_block_0() {
        check_network_files(FOURTH);
        check_file_of_a_closed_network(FOURTH);
    }

    #[test]
    #[ignore = "needs the fourth release"]
    fn the_fourth_release_refuses_the_file_of_a_new_network() {
        check_refuses_a_new_network(FOURTH);
    }

    #[test]
    #[ignore = "needs the third release"]
    fn the_third_release_is_upgraded_under_load_and_adopts_protocol_4() {
        upgrade_under_load(THIRD);
    }

    #[test]
    #[ignore = "needs the third release"]
    fn a_node_of_the_third_release_stops_at_the_vote_and_continues_after_its_upgrade() {
        forget_a_node(THIRD, "4");
    }

    #[test]
    #[ignore = "needs the third release"]
    fn network_files_of_the_third_release_give_the_same_block_0() {
        check_network_files(THIRD);
    }

    #[test]
    #[ignore = "needs the third release"]
    fn the_third_release_refuses_the_file_of_a_new_network() {
        check_refuses_a_new_network(THIRD);
    }

    #[test]
    #[ignore = "needs the second release"]
    fn the_second_release_is_upgraded_under_load_and_adopts_protocol_3() {
        // This release refuses the stream of vitals, and its links stay up.
        let network = Upgrade::of(SECOND, |upgrade| upgrade.complete(None));
        assert_refuses(SECOND, network.home(0), "format version 7 is not supported");
    }

    #[test]
    #[ignore = "needs the second release"]
    fn a_node_of_the_second_release_stops_at_the_vote_and_continues_after_its_upgrade() {
        forget_a_node(SECOND, "3");
    }

    #[test]
    #[ignore = "needs the second release"]
    fn network_files_of_the_second_release_give_the_same_block_0() {
        // Under protocol 1 this is a value like any other, and must not select protocol 3.
        let with_a_number =
            ONE_NODE.replace("[settings]", "[settings]\nother = { \"dgt.protocol\" = \"3\" }");
        for text in [ONE_NODE, TWO_CLUSTERS, &with_a_number] {
            assert_same_block_0(SECOND, text);
        }
    }

    #[test]
    #[ignore = "needs the second release"]
    fn the_second_release_refuses_the_file_of_a_new_network() {
        check_refuses_a_new_network(SECOND);
    }

    #[test]
    #[ignore = "needs the first release"]
    fn the_first_release_is_upgraded_under_load_and_adopts_protocols_2_and_3() {
        let network = Upgrade::of(FIRST, |upgrade| {
            upgrade.forward([0, 1]);
            upgrade.submit(&refusals::steps(&upgrade.network.admin_key()));
            upgrade.forward([2, 3]);

            let number = |name: &str| {
                let transaction = set(name, 1);
                // Re-encode the payload as an indefinite-length CBOR map, as some client libraries do.
                let payload = [&[0xbf], &transaction.payload[1..], &[0xff]].concat();
                let transaction = UnsignedTransaction { payload: payload.into(), ..transaction };
                signed(&[transaction])
            };
            assert!(matches!(upgrade.writing.nodes[0].decide(&number("before")), Outcome::Invalid { .. }));
            assert_eq!(upgrade.propose(1, "dgt.protocol=2").ok(), "applied dgt.protocol = 2\n");
            upgrade.writing.nodes[2].commit(&number("after"));
            upgrade.propose(1, "sawtooth.validator.transaction_families=[]").ok();
            upgrade.propose(1, "dgt.protocol=3").ok();
        });
        for index in 0..network.len() {
            let home = network.home(index);
            let [old, new] = [home.user().using(&FIRST.dgt()), home.user()]
                .map(|user| user.ok(&format!("dgt digest '{}'", home.data().display())));
            assert!(new.starts_with(&old), "{}: {old} {new}", network.name(index));
        }
    }

    #[test]
    #[ignore = "needs the first release"]
    fn the_first_release_gives_the_same_block_0() {
        assert_same_block_0(FIRST, ONE_NODE);
        assert_same_block_0(FIRST, &TWO_CLUSTERS.replace("\nprotocol = 2\n", "\n"));
    }
}
