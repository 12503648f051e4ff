//! Runs the examples of 0.2.0 and later releases, unchanged, against today's libraries and node.

use dgt_client::families::UnsignedTransaction;
use dgt_client::types::Address;
use dgt_client::types::signature::Curve;
use dgt_client::{Client, new_key, sign};
use tests::node::{Home, Start};
use tests::processors::{Processor, TALLY, wait_registered};
use tests::released::{PREVIOUS, Released, SIXTH, THIRD};
use tests::testnet::free_ports;
use tests::user::{User, assert_says, assert_says_all};
use tests::{binary, tools, wasm, workspace};

use super::{read, stored};

/// The releases whose examples must keep working.
fn releases() -> impl Iterator<Item = Released> {
    THIRD.and_later()
}

#[allow(dead_code, reason = "a test does not call an example's `main`")]
#[path = "../../vectors/promise/examples"]
#[rustfmt::skip]
mod released {
    pub(super) mod notary;
    pub(super) mod submit;
    pub(super) mod verify_proof;
    pub(super) mod verify_proof_0_6_0;
}

/// A user whose folder has these paths of the release.
fn with_released(home: &Home, release: Released, paths: &str) -> User {
    release.unpack(paths, &home.scratch(""));
    home.user().with("today", workspace::root())
}

#[test]
#[ignore = "needs git"]
fn the_stored_examples_are_those_of_the_release() {
    for release in releases() {
        let user = with_released(&Home::new(), release, "api/client/examples node/examples");
        let is_from_0_6_0 = SIXTH.and_later().skip(1).any(|later| later == release);
        let verify_proof = if is_from_0_6_0 { "verify_proof_0_6_0" } else { "verify_proof" };
        for (name, original) in [
            ("notary", "node/examples/notary.rs"),
            ("submit", "api/client/examples/submit.rs"),
            (verify_proof, "api/client/examples/verify_proof.rs"),
        ] {
            assert_eq!(read(&stored(&format!("examples/{name}.rs"))), read(&user.file(original)));
        }
    }
}

#[test]
fn the_rust_client_stores_a_number_and_proves_it() {
    let home = Home::new();
    let node = home.start();
    assert_eq!(released::submit::store(node.client().url(), "meter").unwrap(), "intkey: meter has 42");

    let client = Client::new(node.client().url()).unwrap();
    let id = client.transactions().next().unwrap().unwrap().header_signature;
    let network = client.status().unwrap().node.network_id.to_string();
    home.user().asking(node.client()).ok(&format!("dgt transaction proof {id} > proof.json"));
    for verify in [released::verify_proof::verify, released::verify_proof_0_6_0::verify] {
        let verified = verify(&home.scratch("proof.json"), &network).unwrap();
        assert_eq!(verified, "final in block 1, by c1-1\nintkey: meter has 42");
    }
}

#[test]
fn the_embedded_node_runs_its_own_family() {
    use released::notary::{NAMESPACE, Notary};
    let home = Home::new();
    let node =
        dgt::Node::builder(home.path()).set("api.address", "127.0.0.1:0").family(Notary).start().unwrap();
    let (key, digest) = (new_key(Curve::Ed25519).unwrap(), "ab".repeat(32));
    let address = Address::from_parts(NAMESPACE, &digest).unwrap();
    let record = UnsignedTransaction::new("notary", "1.0", &[address], digest.into_bytes());
    tests::client::Client::new(&node.url()).commit(&sign(&key, [record]).unwrap());
    let value = Client::new(&node.url()).unwrap().state(&address).unwrap().unwrap();
    assert_eq!(value, key.public_key().to_string().as_bytes());
    node.stop().unwrap();
}

/// The release's own tests run its examples and its README. One more compares the version of an installed package.
#[test]
#[ignore = "needs git and Python"]
fn the_python_client_pays_writes_rows_and_follows() {
    for release in releases() {
        assert_says(&run_python_tests(release, "", "test_examples.py -k 'not version'"), "4 passed");
    }
}

/// Runs the script `prepare`, and then some of the release's tests with today's library. Returns pytest's report.
fn run_python_tests(release: Released, prepare: &str, selection: &str) -> String {
    with_released(&Home::new(), release, "api/python/README.md api/python/examples api/python/tests")
        .with_programs(tools::installed("python-client/bin"))
        .with("PYTHONPATH", workspace::root().join("api/python/src"))
        .with("PYTHONDONTWRITEBYTECODE", "1")
        .with("DGT_BINARY", binary::dgt())
        .ok(&format!("{prepare}\npython -m pytest --basetemp temp api/python/tests/{selection}"))
}

#[test]
#[ignore = "needs git, curl and Sawtooth's SDK"]
fn the_scripts_of_the_manual_write_read_audit_and_carry_over() {
    tools::require("curl");
    let sites = [Home::new(), Home::new()].map(|home| {
        let component = format!("tcp://127.0.0.1:{}", free_ports(1));
        let node = Start::new(&home).arg("--component").arg(&component).serve();
        let user = with_released(&home, PREVIOUS, "docs/examples").asking(node.client());
        let user = user.with_programs(tools::installed("sawtooth-sdk/bin")).with("DGT_HOME", home.path());
        let processor = format!("python docs/examples/tally_processor.py {component}");
        let processor = Processor::start(&mut user.command(&processor));
        wait_registered(node.client(), TALLY, true);
        user.ok("dgt processor enable tally");
        (user, component, processor, node)
    });
    let [(old, component, _, node), (new, ..)] = &sites;
    assert_eq!(old.ok("python docs/examples/tally_client.py $DGT_API_URL alice"), "alice has 1\n");
    assert_says(&old.ok("python docs/examples/first_transaction.py $DGT_API_URL"), " is 42");
    assert_says_all(&old.ok("sh docs/examples/read.sh $DGT_API_URL"), &["\"batches\"", "\"error\""]);

    let id = &node.client().get("/transactions?limit=1")["data"][0]["header_signature"];
    let audit =
        old.ok(&format!(r#"sh docs/examples/audit.sh $DGT_API_URL {id} "$DGT_HOME/etc/network.toml""#));
    assert_says_all(&audit, &["kind: transaction", "kind: receipt", "valid: true"]);

    let carried = new.ok(&format!("python docs/examples/carry_over.py {component} $DGT_API_URL"));
    assert_says(&carried, "2 batches are committed");
}

#[test]
fn a_module_that_the_release_built_is_deployed_and_called() {
    ["token.wasm", "token-0.3.0.wasm", "token-0.4.0.wasm", "token-0.5.0.wasm", "token-0.6.0.wasm"]
        .into_iter()
        .for_each(deploy_and_call);
}

fn deploy_and_call(module: &str) {
    let home = Home::new();
    let node = home.start();
    let user = home.user().asking(node.client()).with("DGT_HOME", home.path());
    user.clone().with("module", stored(module)).ok(r#"dgt contract deploy "$module" --name token"#);
    let payee = "1".repeat(64);
    user.ok(&format!(r#"dgt contract call token '{{"transfer": {{"to": "{payee}", "amount": 25}}}}'"#));
    assert_says(&user.ok(r#"dgt contract call token '{"balance": {}}' --dry-run"#), "999975");
}

/// Runs `command` in the release's template and some `examples`, after `prepare` in the folder that has them and their SDK.
fn in_contract_projects(release: Released, examples: &str, prepare: &str, command: &str) -> Vec<String> {
    let user = wasm::equip(with_released(&Home::new(), release, "txfamilies/contracts"));
    user.ok(&format!("cd txfamilies/contracts; {prepare}"));
    let projects = user.ok(&format!("ls -d txfamilies/contracts/{{template,examples/{examples}}}"));
    projects.lines().map(|project| user.ok(&format!("cd {project}; {command}"))).collect()
}

const TODAYS_SDK: &str = r#"rm -r sdk; cp -R "$today/txfamilies/contracts/sdk" ."#;

mod long {
    use tests::released::{FIFTH, FOURTH, SIXTH};

    use super::{TODAYS_SDK, assert_says, in_contract_projects, releases, run_python_tests};

    /// The library of 0.5.0 took a pending offer with another end for a repeat, so only the checker noticed that offer.
    /// Today the unchanged example stops one step earlier, at the maker.
    const MAKER_NOTICES: &str = "sed -i 's|the checker refuses {BOND}/sale-2|belongs to a different pending command|' \
        api/python/tests/test_bond.py";

    /// The example is new in 0.5.0.
    #[test]
    #[ignore = "needs git and Python"]
    fn the_python_client_settles_a_bond() {
        for release in FIFTH.and_later().skip(1) {
            let prepare = if release == SIXTH { MAKER_NOTICES } else { "" };
            assert_says(&run_python_tests(release, prepare, "test_bond.py -k page"), "1 passed");
        }
    }

    /// A project has its own copy of the SDK, which its author may keep or replace.
    #[test]
    #[ignore = "needs git and the WebAssembly target"]
    fn the_contracts_build_and_run_with_either_sdk() {
        for prepare in ["", TODAYS_SDK] {
            for report in
                releases().flat_map(|it| in_contract_projects(it, "*", prepare, "dgt contract test"))
            {
                assert_says(&report, "The module agrees with the tests");
            }
        }
    }

    #[test]
    #[ignore = "needs git and the WebAssembly target"]
    fn the_contracts_pass_their_tests_with_todays_sdk() {
        for release in releases() {
            let counts = if [FOURTH, FIFTH].contains(&release) { [4, 4] } else { [5, 4] };
            let reports = in_contract_projects(release, "spare-parts", TODAYS_SDK, "cargo test --lib");
            assert_says(&reports[0], &format!("ok. {} passed", counts[0]));
            assert_says(&reports[1], &format!("ok. {} passed", counts[1]));
        }
    }
}
