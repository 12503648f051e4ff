//! `POST /simulate` and the contracts of `GET /tx_families`, through the Rust client.

use dgt_client::api::{ErrorKind, Simulation, SimulationRequest};
use dgt_client::{Client, Declare, Method, Request};
use ledger_types::block::RejectionReason;
use ledger_types::contract::{self, Contract, sabre};
use ledger_types::hash::sha256;
use ledger_types::proto::families::policy::EntryType;
use ledger_types::signature::Curve;
use ledger_types::{Address, PublicKey, limits, setting};
use serde_json::json;
use tests::load::{fresh, key, set};
use tests::node::Home;
use tests::notes::{NOTES, call, define, definition, module, note, store};
use tests::processors::address;
use tests::replicas::follow;
use tests::testnet::Testnet;
use tests::wait::{PATIENCE, now_ms};
use txfamilies::{UnsignedTransaction, identity, settings};

use super::batch;

fn signer() -> PublicKey {
    key(Curve::Ed25519, "application").public_key()
}

fn request(transaction: &UnsignedTransaction) -> SimulationRequest {
    let UnsignedTransaction { family_name, family_version, payload, .. } = transaction;
    SimulationRequest::new(family_name, family_version, payload.to_vec(), &signer())
}

fn first() -> Address {
    address("notes", "first")
}

fn notes(letter: u8, text: &str) -> UnsignedTransaction {
    note("notes", letter, first(), text)
}

/// [`NOTES`] with a schema.
fn described(schema: &str) -> Vec<u8> {
    contracts::strip(&module(NOTES), Some(schema)).unwrap()
}

struct Simulated {
    network: Testnet,
    client: Client,
}

impl Simulated {
    fn simulate(&self, transaction: &UnsignedTransaction) -> Simulation {
        self.client.simulate(&request(transaction)).unwrap()
    }

    fn vote(&self, key: &str, value: &str) {
        self.network.commit(0, &fresh(&self.network.admin_key(), [settings::propose(key, value, "")]));
    }

    /// Asserts that simulation and block reject the transaction with the same words.
    fn rejects(&self, transaction: UnsignedTransaction, reason: RejectionReason) -> Simulation {
        let simulation = self.simulate(&transaction);
        let found = simulation.rejection.clone().unwrap();
        assert_eq!(found.message, self.network.client(0).rejection(&batch([transaction])));
        assert_eq!(found.reason, reason as u16, "{found:?}");
        assert!(simulation.state_changes.is_empty() && simulation.events.is_empty());
        simulation
    }
}

#[test]
#[ignore = "slow"]
fn a_simulation_foretells_the_block_and_changes_nothing() {
    let network = Testnet::start(1, 1);
    let client = Client::builder(network.client(0).url()).no_proxy().build().unwrap();
    let mut site = Simulated { network, client };
    contracts_are_listed(&site);
    calls_are_foretold(&site);
    rejections_are_foretold(&site);
    bad_requests_are_refused(&site);
    the_networks_restrictions_apply(&site);

    let home = Home::new();
    let replica = follow(&home, site.network.home(0), site.client.url()).serve();
    let last =
        site.client.commit(&fresh(&site.network.admin_key(), [settings::propose("a.b", "c", "")]), PATIENCE);
    let reader = Client::builder(replica.client().url()).no_proxy().build().unwrap().after(last.unwrap());
    let query = request(&notes(b'g', ""));
    assert_eq!(reader.simulate(&query).unwrap().data[0].0, "tea1.0");
    assert_eq!(reader.contracts().unwrap(), site.client.contracts().unwrap());
    // Without its source, the replica can take no batch.
    site.network.stop(0);
    assert_eq!(reader.simulate(&query).unwrap().data[0].0, "tea1.0");
}

fn contracts_are_listed(Simulated { network, client }: &Simulated) {
    assert_eq!(client.contracts().unwrap(), []);
    let schema = json!({"oneOf": [{"const": "count"}, {"required": ["add"], "additionalProperties": false}]});
    let code = described(&schema.to_string());
    let versions = vec!["0.9".to_owned(), "1.0".to_owned()];
    let defined = Contract { sabre: true, versions, ..definition("notes", &code) };
    define(network, "notes", &defined);
    let problem = client.contracts().unwrap().remove(0).module.problem;
    assert_eq!(problem, Some(format!("the part {} is not stored", sha256(&[&code]))));
    store(network, &code);
    // Two parts, which are no module; and a schema that would be too deep for a client's parser.
    let junk = vec![7; limits::PAYLOAD_BYTES + 1];
    for (name, code) in [("junk", &junk), ("deep", &described(&("[".repeat(126) + &"]".repeat(126))))] {
        store(network, code);
        define(network, name, &definition(name, code));
    }
    let [deep, broken, notes] = &client.contracts().unwrap()[..] else { panic!("expected three contracts") };
    assert_eq!((&deep.module.problem, &deep.module.schema), (&None, &None));
    assert_eq!((broken.module.hash, broken.module.bytes), (Some(sha256(&[&junk])), Some(junk.len())));
    assert!(broken.module.problem.is_some());
    assert_eq!((&notes.module.problem, &notes.module.schema), (&None, &Some(schema)));
    assert_eq!(notes.definition.to_contract().unwrap(), defined);
    assert_eq!(notes.key, contract::signer("notes").to_string());
    let families = client.families().unwrap();
    let listed = families.last().unwrap();
    assert_eq!((&listed.version[..], &listed.commands[..]), ("1.0", &["count", "add"].map(String::from)[..]));
    assert!(families.iter().any(|family| family.name == "dgt_code"));
}

fn calls_are_foretold(site: &Simulated) {
    let Simulated { network, client } = site;
    let namespace = [contract::default_prefix("notes").to_string()];
    let head = client.head().unwrap();
    let before_ms = now_ms();
    let storing = client.prepare(&request(&notes(b's', "tea")), Declare::default()).unwrap();
    let simulation = storing.simulation;
    assert!(simulation.time_ms.0 + 100 >= before_ms && simulation.time_ms > head.time_ms);
    assert_eq!(
        (simulation.head, &simulation.reads[..], &simulation.writes[..]),
        (head.id, &[][..], &[first()][..])
    );
    assert_eq!([&storing.transaction.inputs[..], &storing.transaction.outputs], [&namespace, &namespace]);
    assert_eq!((network.client(0).value(first()), client.head().unwrap()), (None, head));
    let stored = batch([storing.transaction]);
    network.commit(0, &stored);
    let receipt = client.receipt(&stored.transactions[0].header_signature.parse().unwrap()).unwrap();
    assert_eq!((receipt.state_changes, receipt.events), (simulation.state_changes, simulation.events));

    let appending = client.prepare(&request(&notes(b'a', "")), Declare::Addresses).unwrap().transaction;
    assert_eq!(appending, notes(b'a', ""));
    network.commit(0, &batch([appending]));
    let query = site.simulate(&notes(b'g', ""));
    assert_eq!((&query.data[0].0[..], &query.writes[..]), (&b"tea1.0"[..], &[][..]));
    let payload = notes(b'g', "").payload;
    let execution = sabre::Execution { name: "notes".into(), version: "1.0".into(), payload };
    let through_sabre = site.simulate(&UnsignedTransaction::new("sabre", "1", &[], execution.into_payload()));
    assert_eq!((through_sabre.data, through_sabre.fuel), (query.data, query.fuel));

    let built_in = client.prepare(&request(&set("meter", 7)), Declare::default()).unwrap();
    assert_eq!((built_in.simulation.fuel, &built_in.transaction.outputs[0][..]), (0, "1cf126"));
    network.commit(0, &batch([built_in.transaction]));
}

fn rejections_are_foretold(site: &Simulated) {
    let detail = |simulation: Simulation| simulation.rejection.unwrap().detail;
    assert_eq!(detail(site.rejects(notes(b'r', "no"), RejectionReason::Family)), None);
    assert!(detail(site.rejects(notes(b'?', ""), RejectionReason::Family)).unwrap().contains("unreachable"));
    assert!(detail(site.rejects(call("junk", []), RejectionReason::Family)).is_some());
    assert_eq!(site.rejects(notes(b'l', ""), RejectionReason::Limit).fuel, contract::DEFAULT_FUEL);
    site.rejects(note("notes", b's', setting::address("a.b"), "c"), RejectionReason::Unauthorized);
    site.rejects(call("nobody", []), RejectionReason::UnknownFamily);
    assert_eq!(site.rejects(set("meter", 8), RejectionReason::Family).reads.len(), 1);
}

fn bad_requests_are_refused(site: &Simulated) {
    let good = request(&notes(b'g', ""));
    let send = |body: String| site.client.send(&Request::new(Method::POST, "/simulate").body(body)).unwrap();
    assert_eq!(send(format!("\u{feff}{}\r\n", json!(good))).status, 200);
    let payload = |bytes| SimulationRequest { payload: vec![0xff; bytes].into(), ..good.clone() };
    assert!(site.client.simulate(&payload(limits::PAYLOAD_BYTES)).is_ok());
    for (bad, cause) in [
        (json!(payload(limits::PAYLOAD_BYTES + 1)), "the payload has 1048577 bytes"),
        (
            json!(SimulationRequest { signer: "alice".into(), ..good.clone() }),
            "the signer must be a public key",
        ),
        (json!(SimulationRequest { family: "f".repeat(129), ..good.clone() }), "the family has 129 bytes"),
        (json!({"payload": "{}"}), "invalid base64"),
        (json!({"x".repeat(100_000): 1}), "unknown field"),
    ] {
        let error = send(bad.to_string()).into_error();
        let text = error.to_string();
        assert!(
            error.is(ErrorKind::SimulationInvalid) && text.contains(cause) && text.len() < 500,
            "{text:.500}"
        );
    }
    site.vote("dgt.processor.tally", r#"{"versions":["1.0"],"writes":["abcdef"]}"#);
    assert!(site.client.simulate(&request(&call("tally", []))).unwrap_err().is(ErrorKind::NotSimulated));
}

fn the_networks_restrictions_apply(site: &Simulated) {
    let Simulated { network, client } = site;
    let part = first().prefix(5).to_string();
    let families = json!([{"family": "notes", "version": "1.0", "namespaces": [part]}]);
    site.vote(setting::TRANSACTION_FAMILIES, &families.to_string());
    let permitted = client.prepare(&request(&notes(b's', "tea1.0")), Declare::default()).unwrap().transaction;
    assert_eq!(permitted.outputs, [part]);
    network.commit(0, &batch([permitted]));
    site.rejects(note("notes", b's', address("notes", "second"), "x"), RejectionReason::FamilyNotPermitted);
    site.rejects(set("other", 1), RejectionReason::FamilyNotPermitted);

    site.vote("sawtooth.identity.allowed_keys", &signer().to_string());
    let staff = identity::Payload::policy("staff", [(EntryType::PermitKey, signer())]);
    let role = identity::Payload::role("transactor.transaction_signer.notes", "staff");
    network.commit(0, &batch([staff.transaction(), role.transaction()]));
    let stranger = key(Curve::Secp256k1, "stranger").public_key().to_string();
    let denied =
        client.simulate(&SimulationRequest { signer: stranger, ..request(&notes(b'g', "")) }).unwrap();
    assert_eq!(denied.rejection.unwrap().reason, RejectionReason::SignerNotPermitted as u16);
}
