//! Nodes that run inside the test's process, with the family of the library's example.

use std::path::Path;

use dgt::family::{Address, ApplyError, Context, FamilyDescription, Transaction, TransactionFamily};
use dgt::{Node, NodeBuilder};
use ledger_types::signature::Curve;
use ledger_types::{Hash, transfer};
use serde_json::{Value, json};
use tempfile::tempdir;
use tests::client::Client;
use tests::load::{key, set, signed_by};
use tests::user::assert_says;
use tests::wait::until;
use txfamilies::{UnsignedTransaction, intkey};

use notary::{NAMESPACE, Notary};

#[allow(dead_code, reason = "its main function uses a fixed folder and port")]
#[path = "../../../node/examples/notary.rs"]
mod notary;

fn builder(folder: &Path) -> NodeBuilder {
    Node::builder(folder).set("api.address", "127.0.0.1:0").family(Notary)
}

fn digest(document: u8) -> String {
    format!("{document:064x}")
}

fn address(document: u8) -> Address {
    Address::from_parts(NAMESPACE, &digest(document)).unwrap()
}

fn record(document: u8) -> UnsignedTransaction {
    UnsignedTransaction::new("notary", "1.0", &[address(document)], digest(document).into_bytes())
}

fn assert_recorded(node: &Node, document: u8, signer: &str) {
    let value = Client::new(&node.url()).value(address(document));
    assert_eq!(value, Some(key(Curve::Ed25519, signer).public_key().to_string()));
}

/// The status and the body of the answer to a query.
fn query(node: &Node) -> (u16, Value) {
    let agent: ureq::Agent =
        ureq::Agent::config_builder().http_status_as_error(false).proxy(None).build().into();
    let request = agent.post(format!("{}/query", node.url())).content_type("application/json");
    let mut answer = request.send(json!({"sql": "SELECT 1"}).to_string()).unwrap();
    (answer.status().as_u16(), serde_json::from_str(&answer.body_mut().read_to_string().unwrap()).unwrap())
}

#[test]
fn a_port_beyond_loopback_needs_a_choice_of_the_login() {
    let folder = tempdir().unwrap();
    let refusal = builder(folder.path()).set("api.address", "0.0.0.0:0").start().unwrap_err();
    assert!(refusal.to_string().contains("api.login is not set"), "{refusal}");
}

#[test]
fn an_added_family_commits_and_its_state_survives_a_restart() {
    let folder = tempdir().unwrap();
    let node = builder(folder.path()).start().unwrap();
    let client = Client::new(&node.url());
    assert!(client.get("/tx_families")["data"].as_array().unwrap().iter().any(|it| it["name"] == "notary"));
    client.commit(&signed_by("alice", &[record(1)]));
    client.commit(&signed_by("alice", &[set("built-in", 1)]));
    assert_recorded(&node, 1, "alice");
    node.stop().unwrap();

    for rebuild in [false, true] {
        // Dropping the node must free its folder, too.
        let node = builder(folder.path()).rebuild(rebuild).start().unwrap();
        assert_recorded(&node, 1, "alice");
        let again = signed_by("bob", &[record(1).with_nonce(rebuild.to_string())]);
        assert!(Client::new(&node.url()).rejection(&again).contains("already recorded"));
    }
    assert!(!folder.path().join("data/node.lock").exists());
}

#[test]
fn a_validator_and_its_replica_run_in_one_process() {
    let [first, second] = [(); 2].map(|()| tempdir().unwrap());
    let validator = builder(first.path()).start().unwrap();
    let replica = builder(second.path())
        .network_file(first.path().join("etc/network.toml"))
        .set("network.follow", validator.url())
        .start()
        .unwrap();
    Client::new(&validator.url()).commit(&signed_by("alice", &[record(1)]));
    until("the replica has the block", || Client::new(&replica.url()).head(), |head| head.height > 0);
    assert_recorded(&replica, 1, "alice");

    let stopper = replica.stopper();
    let waiting = std::thread::spawn(move || replica.wait());
    stopper.stop("the test is over");
    waiting.join().unwrap().unwrap();
    Client::new(&validator.url()).commit(&signed_by("bob", &[record(2)]));
    assert!(builder(first.path()).start().is_err(), "the folder is in use");
    validator.stop().unwrap();
}

#[test]
fn sql_is_off_without_a_worker() {
    let folder = tempdir().unwrap();
    let node = builder(folder.path()).start().unwrap();
    let (status, body) = query(&node);
    assert_eq!((status, &body["error"]["title"]), (404, &json!("SQL Disabled")));
    node.stop().unwrap();

    // A busy machine may need longer than the default to create the SQL file.
    let patient = builder(folder.path()).set("query.wait_ms", "10000");
    let node = patient.sql_worker(tests::binary::dgt()).start().unwrap();
    let (status, body) = query(&node);
    assert_eq!(status, 200, "{body}");
    node.stop().unwrap();
}

#[test]
fn an_added_family_cannot_write_outside_its_namespaces() {
    let folder = tempdir().unwrap();
    let node = builder(folder.path()).start().unwrap();
    let mut transaction = record(1);
    transaction.outputs.push(intkey::NAMESPACE.to_owned());
    let message = Client::new(&node.url()).rejection(&signed_by("alice", &[transaction]));
    assert_says(&message, "outside the namespaces");
}

/// Claims the records of transfer ids, and uses one in the way that its payload names.
struct Bookkeeper;

const RECORD_KEY: Hash = Hash([1; 32]);

impl TransactionFamily for Bookkeeper {
    fn describe(&self) -> FamilyDescription {
        FamilyDescription { names: &["bookkeeper"], namespaces: &[transfer::NAMESPACE], ..Notary.describe() }
    }

    fn has_exempt_records(&self) -> bool {
        true
    }

    fn apply(&self, transaction: &Transaction, context: &mut dyn Context) -> Result<(), ApplyError> {
        match &transaction.payload[..] {
            b"set" => context.set(transfer::address(&RECORD_KEY), "paid".into())?,
            b"delete" => context.delete(transfer::address(&RECORD_KEY))?,
            _ => context.set_exempt(transfer::address(&RECORD_KEY), Some("paid".into()))?,
        }
        Ok(())
    }
}

#[test]
fn an_added_family_cannot_write_the_record_of_a_transfer_id() {
    let folder = tempdir().unwrap();
    let node = builder(folder.path()).family(Bookkeeper).start().unwrap();
    let address = transfer::address(&RECORD_KEY);
    for way in ["set", "delete", "set_exempt"] {
        let transaction = UnsignedTransaction::new("bookkeeper", "1.0", &[address], way.into());
        let message = Client::new(&node.url()).rejection(&signed_by("alice", &[transaction]));
        assert_says(&message, &format!("unauthorized address: ['{address}']"));
    }
}

/// The example's family under other names and namespaces.
struct Renamed(&'static [&'static str], &'static [&'static str]);

impl TransactionFamily for Renamed {
    fn describe(&self) -> FamilyDescription {
        FamilyDescription { names: self.0, namespaces: self.1, ..Notary.describe() }
    }

    fn apply(&self, transaction: &Transaction, context: &mut dyn Context) -> Result<(), ApplyError> {
        Notary.apply(transaction, context)
    }
}

#[test]
fn a_clash_of_families_or_a_wrong_setting_refuses_the_start() {
    let parent = tempdir().unwrap();
    let folder = parent.path().join("node");
    let with = |family: Renamed| builder(&folder).family(family);
    for (refused, expected) in [
        (with(Renamed(&["mine", "dec"], &[])), "the name dec belongs to a built-in family"),
        (with(Renamed(&["mine"], &["000000"])), "the namespace 000000 belongs to a built-in family"),
        (with(Renamed(&["mine"], &["00"])), "is not 6 lower-case hex characters"),
        (with(Renamed(&["notary"], &[])), "family notary 1.0 was added twice"),
        (with(Renamed(&[], &[])), "needs a name"),
        (builder(&folder).set("api.adress", "127.0.0.1:0"), "did you mean api.address?"),
    ] {
        let error = refused.start().unwrap_err().to_string();
        assert_says(&error, expected);
    }
    assert!(!folder.exists());
}
