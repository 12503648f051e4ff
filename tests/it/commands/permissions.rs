//! Tests `dgt identity` and the errors that a client receives when it is denied permission. Also replays requests that
//! were recorded from `sawtooth identity`.

use data_encoding::HEXLOWER;
use ledger_types::proto::client as proto;
use ledger_types::signature::Curve;
use ledger_types::{PrivateKey, Transaction};
use prost::Message as _;
use serde_json::{Value, json};
use tests::client::{Client, Outcome};
use tests::load::{key, set};
use tests::node::{Home, Node};
use tests::page::Page;
use tests::replicas::follow;
use txfamilies::identity::Payload;
use txfamilies::sign_batch;

/// Starts a node in the default folder.
fn start() -> Node {
    Home::new().beside("dgt_clust/c1/dgt1").start()
}

fn allow(node: &Node, key: &str) {
    node.user().ok(&format!("dgt proposal create sawtooth.identity.allowed_keys={key}"));
}

/// Replays the recorded `sawtooth identity` requests. Afterwards, the `transactor` role permits only the key "teller".
fn replay_sawtooth(node: &Node) {
    allow(node, &test_key("officer").public_key().to_string());
    recorded_batches().iter().for_each(|batch| node.client().commit(batch));
}

fn test_key(name: &str) -> PrivateKey {
    key(Curve::Secp256k1, name)
}

fn by(signer: &str, name: &str) -> proto::Batch {
    sign_batch(&test_key(signer), &[set(name, 1)])
}

/// The batches that `sawtooth identity` posted.
fn recorded_batches() -> [proto::Batch; 4] {
    let vectors: Value = serde_json::from_str(include_str!("../../vectors/identity.json")).unwrap();
    let batches = vectors["requests"].as_array().unwrap().iter().flat_map(|request| {
        let body = HEXLOWER.decode(request["body_hex"].as_str().unwrap().as_bytes()).unwrap();
        let list = proto::BatchList::decode(&body[..]).unwrap();
        assert_eq!(list.encode_to_vec(), body, "re-encoding must reproduce the recorded bytes");
        list.batches
    });
    batches.collect::<Vec<_>>().try_into().unwrap()
}

fn denial(signer: &str) -> String {
    let key = test_key(signer).public_key();
    format!("The batch signer {key} is not permitted by policy \"clients\" of role \"transactor\"")
}

fn assert_refused(client: &Client, batches: &[proto::Batch], reason: &str) {
    let answer = client.try_submit(batches).unwrap();
    let error = &answer.json()["error"];
    assert_eq!((answer.status, &error["code"]), (400, &json!(30)), "{error}");
    assert!(error["message"].as_str().unwrap().ends_with(&format!("Reason: {reason}")), "{error}");
}

#[test]
fn our_batches_equal_those_of_sawtooth() {
    for recorded in recorded_batches() {
        let theirs = Transaction::from_proto(recorded.transactions[0].clone()).unwrap();
        let ours = Payload::decode(&theirs.payload).unwrap().transaction().with_nonce(theirs.header.nonce);
        assert_eq!(sign_batch(&test_key("officer"), &[ours]), recorded);
    }
}

#[test]
fn after_sawtooths_requests_an_unknown_key_is_refused_and_its_pending_batch_rejected() {
    let node = start();
    let client = node.client();
    let early = by("stranger", "early");
    let dependency = by("teller", "dependency");
    let waiting = set("pending", 1).after(&dependency.transactions[0].header_signature);
    let pending = sign_batch(&test_key("stranger"), &[waiting]);
    client.commit(&early);
    client.submit(std::slice::from_ref(&pending));

    replay_sawtooth(&node);
    assert_refused(client, &[by("stranger", "late")], &denial("stranger"));
    let list = [by("teller", "first"), by("stranger", "second")];
    assert_refused(client, &list, &format!("batch 1: {}", denial("stranger")));
    assert_eq!(client.try_outcomes(&[list[0].header_signature.clone()], 0).unwrap(), [Outcome::Unknown]);
    assert_eq!(client.decide(&early), Outcome::Committed, "resubmitting a committed batch must succeed");

    client.commit(&dependency);
    let transaction = pending.transactions[0].header_signature.clone();
    assert_eq!(
        client.outcome(&pending.header_signature),
        Outcome::Invalid { transaction, message: denial("stranger") }
    );
    node.stop();
}

#[test]
fn a_replica_refuses_unknown_keys_and_forwards_permitted_ones() {
    let node = start();
    replay_sawtooth(&node);
    let source = node.client();
    let replica = follow(&Home::new(), node.home(), source.url()).serve();
    replica.client().wait_same_head(source);
    replica.client().wait_ready();
    assert_refused(replica.client(), &[by("stranger", "a")], &denial("stranger"));
    replica.client().commit(&by("teller", "a"));
    replica.stop();
    node.stop();
}

#[test]
fn policies_and_roles_are_listed_by_name() {
    let node = start();
    assert_eq!(node.user().ok("dgt identity policy list"), "POLICY  TYPE  KEY\n");
    replay_sawtooth(&node);
    let [teller, notary] = ["teller", "notary"].map(|name| test_key(name).public_key());
    assert_eq!(
        node.user().ok("dgt identity policy list --format csv"),
        format!(
            "POLICY,TYPE,KEY\nclients,PERMIT_KEY,{teller}\nclients,DENY_KEY,*\nnotaries,PERMIT_KEY,{notary}\n"
        )
    );
    let roles: Value = node.user().ok("dgt identity role list --format json").parse().unwrap();
    let expected = json!([
        {"role": "transactor", "policy": "clients"},
        {"role": "transactor.transaction_signer.xcert", "policy": "notaries"},
    ]);
    assert_eq!(roles, expected);
    node.stop();
}

#[test]
fn mistakes_are_explained() {
    let node = start();
    let says = |words: &str, code, text: &str| {
        let ran = node.user().run(&format!("dgt identity {words}"));
        assert!(ran.code == Some(code) && ran.stderr.contains(text), "{words}: {ran:?}");
    };
    says("policy create p PERMIT_KEY '*'", 2, "in quotes");
    says("policy create p 'DENY_KEY 02ab'", 2, "a public key is");
    says("role create transactor p", 1, "dgt proposal create sawtooth.identity.allowed_keys=");
    allow(&node, &test_key("officer").public_key().to_string());
    says("role create transactor p", 1, "is not authorized to change policies and roles");
    allow(&node, "$(cat dgt_clust/c1/dgt1/keys/admin.pub)");
    says("role create transactor p", 1, "the Policy: p is not set");
    node.user().ok("dgt identity policy create p 'DENY_KEY *'");
    let key = test_key("officer").public_key();
    says(&format!("policy create q 'DENY_KEY {key}'"), 2, "this policy denies all keys");
    says(&format!("policy create q 'PERMIT_KEY *' 'DENY_KEY {key}'"), 2, "an earlier entry already matches");
    says("role create transactors p", 2, "the role \"transactors\" has no effect");
    assert_eq!(node.user().json("dgt identity role list"), json!([]));
    node.user().ok("dgt identity role create transactor.transaction_signer.planned p --force");
    node.user().ok(&format!("dgt identity policy create q 'PERMIT_KEY {key}' 'PERMIT_KEY {key}'"));
    assert_eq!(node.user().run("dgt identity role create transactor.transaction_signer.xo p").stderr, "");
    let emptied = node.user().run("dgt proposal create sawtooth.identity.allowed_keys=");
    assert_eq!((emptied.code, emptied.stderr.as_str()), (Some(0), ""));
    node.stop();
}

#[test]
fn the_recipe_in_the_manual_works() {
    let page = Page::read("docs/build/permissions.md");
    let node = start();
    let user = node.user();
    user.ok(&page.block("authorize"));
    user.ok(&page.block("restrict"));
    user.refused(&page.block("try-guest"), "is not permitted by policy \"clients\" of role \"transactor\"");
    assert!(user.ok(&page.block("add-guest")).ends_with("transactor  clients\n"));
    user.ok(&page.block("open"));
    node.client().commit(&by("stranger", "a"));
    node.stop();
}
