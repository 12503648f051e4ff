//! Tests that the current version is compatible with the released one, including when both run in the same network.

use std::ffi::OsStr;
use std::path::Path;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};

use ledger_types::PrivateKey;
use ledger_types::signature::Curve;
use tests::binary::run;
use tests::client::{Client, Outcome};
use tests::load::{Load, key, set};
use tests::node::Home;
use tests::random::Random;
use tests::testnet::Testnet;
use tests::{binary, refusals, released, workspace};
use txfamilies::{UnsignedTransaction, sign_batch};

/// A client that submits batches continuously, but not to the node that is about to stop.
struct Writing<'a> {
    nodes: &'a [Client],
    away: Mutex<Option<usize>>,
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
            let away = self.away.lock().unwrap();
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

/// Reads the admin key that the released version created.
fn admin_key(path: &Path) -> PrivateKey {
    let secret = data_encoding::HEXLOWER.decode(std::fs::read(path).unwrap().trim_ascii()).unwrap();
    PrivateKey::from_bytes(Curve::Ed25519, secret.try_into().unwrap()).unwrap()
}

/// Upgrades the nodes to the current version, one at a time. When two of the four have been upgraded, submits batches
/// that trigger every kind of rejection.
fn upgrade(network: &mut Testnet, writing: &Writing<'_>, admin: &PrivateKey) {
    for index in 0..network.len() {
        *writing.away.lock().unwrap() = Some(index);
        network.stop(index);
        network.run_under(index, Vec::new());
        network.start_node(index);
        network.wait_node_ready(index);
        *writing.away.lock().unwrap() = None;
        if index == 1 {
            for (number, step) in refusals::steps(admin).iter().enumerate() {
                let outcome = writing.nodes[number % writing.nodes.len()].decide(&step.batch);
                let is_refused = matches!(outcome, Outcome::Invalid { .. });
                assert_eq!(is_refused, step.is_refused, "step {number}: {outcome:?}");
            }
        }
    }
}

#[test]
fn a_released_network_is_upgraded_under_load_and_adopts_the_next_protocol() {
    let mut network = Testnet::create_by(released::FIRST.dgt(), 1, 4);
    (0..network.len()).for_each(|index| network.run_under(index, released::FIRST.instead()));
    network.start_all();
    network.wait_ready();
    let nodes: Vec<Client> = network.running().iter().map(|index| network.client(*index).clone()).collect();
    let admin = network.path().join("keys/admin.priv");
    let writing = Writing { nodes: &nodes, away: Mutex::new(None), is_over: AtomicBool::new(false) };
    let written = std::thread::scope(|scope| {
        let writer = scope.spawn(|| writing.run());
        let _over = Over(&writing.is_over);
        upgrade(&mut network, &writing, &admin_key(&admin));

        let alice = key(Curve::Ed25519, "alice");
        let number = |name: &str| {
            let transaction = set(name, 1);
            // Re-encode the payload as an indefinite-length CBOR map, as some client libraries do.
            let payload = [&[0xbf], &transaction.payload[1..], &[0xff]].concat();
            sign_batch(&alice, &[UnsignedTransaction { payload: payload.into(), ..transaction }])
        };
        assert!(matches!(nodes[0].decide(&number("before")), Outcome::Invalid { .. }));
        let proposal = |setting: &str| {
            let words = ["proposal", "create", setting, "--url", nodes[1].url(), "--key"].map(OsStr::new);
            network.home(1).dgt(words.into_iter().chain([admin.as_os_str()])).ok()
        };
        assert_eq!(proposal("dgt.protocol=2"), "applied dgt.protocol = 2\n");
        nodes[2].commit(&number("after"));
        proposal("sawtooth.validator.transaction_families=[]");
        writing.is_over.store(true, Ordering::SeqCst);
        writer.join().unwrap()
    });
    eprintln!("{written} background batches were committed or rejected during the test");
    assert!(written > 10);
    assert_eq!(network.running().len(), network.len());
    network.wait_same_head();
    network.stop_all();
    network.check_same_files();
    for index in 0..network.len() {
        let home = network.home(index);
        let [old, new] = [released::FIRST.dgt(), binary::dgt()]
            .map(|program| run(home.at_home(program).arg("digest").arg(home.data())).ok());
        assert_eq!(old, new, "{}", network.name(index));
        network.check_chain(index);
    }
}

/// A network file from the released version must still produce the same block 0.
#[test]
fn a_released_network_file_gives_the_same_block_0() {
    let home = Home::new();
    for example in ["example-1x1.toml", "example-2x4.toml"] {
        let text = std::fs::read_to_string(workspace::root().join("genesis/networks").join(example)).unwrap();
        let file = home.scratch(example);
        std::fs::write(&file, text.replace("\nprotocol = 2\n", "\n")).unwrap();
        let [old, new] = [released::FIRST.dgt(), binary::dgt()].map(|program| {
            let shown = run(home.at_home(program).args(["genesis", "show"]).arg(&file)).ok();
            let lines = shown.lines().map(str::to_owned);
            let is_pinned =
                |line: &String| ["network ", "block 0 ", "state root "].iter().any(|it| line.starts_with(it));
            lines.filter(is_pinned).collect::<Vec<_>>()
        });
        assert_eq!((old.len(), &old), (3, &new), "{example}");
    }
}

/// The tarball was created with the released version. It contains a node's ledger, its network file, and the expected
/// output of `dgt digest data`.
#[test]
fn a_folder_of_format_4_is_read_in_full() {
    let home = Home::within(&tests::node::folder(), ".");
    run(home.at_home("tar").arg("-xzf").arg(workspace::root().join("tests/vectors/format-4.tar.gz"))).ok();
    let digests = std::fs::read_to_string(home.scratch("digests.txt")).unwrap();
    assert_eq!(home.dgt(["digest", "data"]).ok(), digests);
    home.dgt(["verify", home.data().to_str().unwrap()]).ok();
    // Start the node as a replica, because the tarball has no keys.
    let node = tests::node::Start::new(&home).arg("--follow=backup").serve();
    assert_eq!(node.client().head().height, 4);
    assert!(home.dgt(["bgt", "show", "bob", "--url", node.client().url()]).ok().contains("30"));
    node.stop();
}
