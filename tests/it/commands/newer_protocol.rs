//! Commands and proofs keep working under a protocol that is newer than this version. Whatever executes blocks stops.
//!
//! No node of this version runs such a protocol. So a real node stands behind a front that rewrites its responses, and
//! its proofs are signed again for a network file that names the protocol.

use std::collections::BTreeMap;

use consensus::Committee;
use data_encoding::BASE64;
use dgt_client::proof::{Anchor, TransactionProof};
use ledger_types::certificate::{Candidate, Certificate, CertificateVote, Certified};
use ledger_types::hash::sha256;
use ledger_types::proto::families::Setting;
use ledger_types::proto::families::setting::Entry;
use ledger_types::setting::{self, CHECKED, PROTOCOL, PROTOCOL_BEFORE};
use ledger_types::signature::Curve;
use ledger_types::{Address, BlockHeader, BlockId, Protocol, user};
use prost::Message as _;
use serde_json::{Value, json};
use tests::epochs::{network_file, network_id};
use tests::front::serve;
use tests::governance::{governed_under, keygen};
use tests::load::key_in;
use tests::money::{Payer, emission, payout};
use tests::node::{Home, Node, Start};
use tests::user::{User, assert_says, assert_says_all, suggested};
use txfamilies::dec::{AccountId, RecordName};
use txfamilies::sign_batch;

use super::{text, with_blocks};

const NEWER: [&str; 2] = ["dgt.protocol is 99, but this dgt supports only up to", "install a newer version"];
const NEWER_FILE: &str = "settings.protocol: 99 is invalid; this dgt supports 2 to";

/// The address of the first setting, and a state value that contains all of them.
fn stored(settings: [(&str, &str); 2]) -> (Address, Vec<u8>) {
    let entries = settings.map(|(key, value)| Entry { key: key.into(), value: value.into() }).to_vec();
    (setting::address(settings[0].0), Setting { entries }.encode_to_vec())
}

/// The node's operator, behind a front that reports protocol 99. `rewrite` gets the path and the JSON of each response.
fn under_protocol_99(node: &Node, rewrite: impl Fn(&str, &mut Value) + Send + Sync + 'static) -> User {
    let url = node.client().url().to_owned();
    let protocol = BTreeMap::from([stored([(PROTOCOL, "99"), (PROTOCOL_BEFORE, "98")])]);
    let front = serve(move |request| {
        let response = String::from_utf8(request.pass_to(&url)).unwrap();
        let (head, body) = response.split_once("\r\n\r\n").unwrap();
        let Ok(mut document) = serde_json::from_str::<Value>(body) else { return response.into_bytes() };
        let path = request.target().split('?').next().unwrap();
        replace_values(path, &mut document, &protocol);
        rewrite(path, &mut document);
        let body = document.to_string();
        let head = Vec::from_iter(head.lines().filter(|line| !line.starts_with("content-length:")));
        format!("{}\r\ncontent-length: {}\r\n\r\n{body}", head.join("\r\n"), body.len()).into_bytes()
    });
    node.operator().with("DGT_API_URL", front)
}

/// Replaces existing state values in a response, whether it contains one value or a list.
fn replace_values(path: &str, document: &mut Value, values: &BTreeMap<Address, Vec<u8>>) {
    for (address, value) in values {
        if path == format!("/state/{address}") && document["data"].is_string() {
            document["data"] = BASE64.encode(value).into();
        } else if path == "/state" {
            let items = document["data"].as_array_mut().into_iter().flatten();
            for item in items.filter(|item| item["address"] == address.to_string()) {
                item["data"] = BASE64.encode(value).into();
            }
        }
    }
}

/// A node whose member is alpha. The admin controls the coin's sale pool, and has an account with 100 coins.
fn with_coin() -> (Node, AccountId) {
    let node = Home::new().start();
    let admin = Payer::voter_in(&node.home().path());
    for command in [emission(admin.account), payout(admin.account, 100)] {
        node.client().commit(&sign_batch(&admin.key, &[admin.gives(command).1]));
    }
    node.operator().ok("cp $DGT_HOME/keys/admin.* .; dgt member set alpha --no-nodes --key admin.priv");
    (node, admin.account)
}

#[test]
fn enrolments_payments_proposals_and_proofs_work_under_protocol_99() {
    let (node, _) = with_coin();
    let user = under_protocol_99(&node, |_, _| {});
    assert_says(suggested(&user.ok("dgt status"), "protocol"), " 99 (this dgt supports only up to");

    user.ok("for role in treasury maker checker; do
            dgt keygen $role --key-dir .; dgt member enrol $role.priv --role $role --key admin.priv
        done
        dgt dec account open --owners 2 member:alpha:maker member:alpha:checker --as treasury --key treasury.priv
        dgt dec send member:alpha:treasury 30 --tid funding --key admin.priv");
    let order = "dgt dec send member:alpha:maker 10 --by member:alpha:treasury --tid T1 --for-approval";
    assert_says(&user.ok(&format!("{order} --as maker --key maker.priv")), "1 of 2 have approved T1");
    let transfer = user.json("dgt dec transfer T1 --by member:alpha:treasury");
    let first = text(&transfer, "/pending/transaction");
    user.ok(&format!("dgt dec approve T1 --transaction {first} --as checker --key checker.priv"));
    user.ok("dgt dec send member:alpha 3 --tid T2 --as maker --key maker.priv");
    assert_eq!(user.ok("for role in treasury maker; do dgt dec balance member:alpha:$role; done"), "20\n7\n");

    user.save("rows.csv", "id,n\n1,2\n");
    user.ok("dgt container create cheques 'id LONG PRIMARY KEY' --as treasury --key treasury.priv
        dgt container import orders rows.csv --create --key treasury.priv
        dgt container put orders id=1 n=3 --key treasury.priv");
    assert_eq!(user.ok("dgt proposal create example.motto=newer"), "applied example.motto = newer\n");

    user.ok("dgt dec transfer T1 --by member:alpha:treasury --proof > proof.json");
    let claim = user.json(&format!("dgt verify-proof proof.json --network-id {}", network_id(node.client())));
    assert_eq!((&claim["outcome"], &claim["tid"]), (&json!("paid"), &json!("T1")));

    let join = "dgt join $DGT_API_URL --name second --address 127.0.0.1:1 --home second --network-id";
    assert_says_all(&user.fails(&format!("{join} {}", network_id(node.client()))), &NEWER);
    user.ok("dgt member init beta --node b1=beta.example:8101");
    let deploy = "dgt deploy compose beta --join $DGT_API_URL --out site --network-id";
    assert_says_all(&user.fails(&format!("{deploy} {}", network_id(node.client()))), &NEWER);
}

#[test]
fn an_alias_is_not_paid_in_place_of_a_role_whose_user_cannot_be_decoded() {
    let (node, account) = with_coin();
    let operator = node.operator();
    operator.ok(
        "dgt keygen stranger --key-dir .; dgt dec alias member:alpha:treasury stranger.pub --key admin.priv
        dgt keygen clerk --key-dir .; dgt member enrol clerk.priv --role treasury --key admin.priv",
    );
    let clerk = user::address(&operator.read("clerk.pub").parse().unwrap());
    let values = BTreeMap::from([(clerk, b"\xffuser".to_vec())]);
    let user = under_protocol_99(&node, move |path, document| replace_values(path, document, &values));
    assert_says_all(
        &user.fails("dgt dec send member:alpha:treasury 30 --tid funding --key admin.priv"),
        &NEWER,
    );
    assert_eq!(operator.ok(&format!("dgt dec balance {account}")), "100\n");
}

#[test]
fn a_user_with_an_unknown_field_is_not_shown_without_it() {
    let (node, _) = with_coin();
    let operator = node.operator();
    operator.ok("dgt keygen clerk --key-dir .; dgt member enrol clerk.priv --key admin.priv");
    let clerk = user::address(&operator.read("clerk.pub").parse().unwrap());
    let shown = operator.json(&format!("dgt state show {clerk}"));
    let record = String::from_utf8(BASE64.decode(text(&shown, "/data").as_bytes()).unwrap()).unwrap();
    let values = BTreeMap::from([(clerk, record.replace('}', r#","suspended":true}"#).into_bytes())]);
    let user = under_protocol_99(&node, move |path, document| replace_values(path, document, &values));
    assert_says_all(&user.fails("dgt member users"), &NEWER);
}

#[test]
fn a_record_that_cannot_be_decoded_is_an_error_that_names_the_protocol() {
    let (node, account) = with_coin();
    let operator = node.operator();
    operator
        .ok(r#"dgt keygen clerk --key-dir .; dgt member enrol clerk.priv --role treasury --key admin.priv
        dgt proposal create 'dgt.processor.jar={"versions":["1"],"writes":["a4d219"]}'"#);
    let clerk = user::address(&operator.read("clerk.pub").parse().unwrap());
    let definition = r#"{"versions":["1"],"writes":["a4d219"],"shards":2}"#;
    let family = stored([("dgt.processor.jar", definition), (CHECKED, "dgt.processor.jar")]);
    let coins = RecordName::Account(account).address();
    let values =
        BTreeMap::from([family.clone(), (clerk, b"\xffuser".to_vec()), (coins, b"\xffcoins".to_vec())]);
    let user = under_protocol_99(&node, move |path, document| {
        replace_values(path, document, &values);
        if path.ends_with("/transfer") {
            document["data"]["status"] = "escheated".into();
        }
    });

    // The decoders of execution would treat the definition and the user as absent.
    for (command, address) in [
        ("dgt processor pause jar", family.0),
        ("dgt container create t 'id LONG PRIMARY KEY' --as member:alpha:treasury --key clerk.priv", clerk),
        ("dgt member users alpha", clerk),
        ("dgt dec supply --check", coins),
    ] {
        let error = user.fails(command);
        assert_says(&error, &format!("cannot decode the record at {address}"));
        assert_says_all(&error, &NEWER);
    }
    assert_says_all(&user.fails(&format!("dgt dec transfer T1 --by {account}")), &NEWER);
    let proposal = format!("dgt proposal create 'dgt.processor.other={definition}'");
    assert_says_all(&user.fails(&proposal), &["cannot decode the proposed value", NEWER[0]]);

    // These commands interpret nothing, so they show what the node has stored.
    assert_says(&user.ok("dgt settings list -F csv"), "shards");
    assert_says(&user.ok(&format!("dgt state list {coins} -F json")), &BASE64.encode(b"\xffcoins"));
}

#[test]
fn an_order_that_cannot_be_decoded_is_not_approved() {
    let (node, account) = with_coin();
    node.operator().ok(&format!(
        "for name in joint maker checker; do dgt keygen $name --key-dir .; done
        dgt dec account open --owners 2 maker.pub checker.pub --key joint.priv
        dgt dec send joint.pub 5 --tid funding --key admin.priv
        dgt dec send {account} 5 --by joint.pub --tid T1 --for-approval --key maker.priv"
    ));
    let user = under_protocol_99(&node, |path, document| {
        if path.starts_with("/transactions/") {
            document["data"]["header"]["family_version"] = "9.0".into();
        }
    });
    let error = user.fails("dgt dec approve T1 --by joint.pub --key checker.priv");
    assert_says_all(&error, &["cannot decode the transaction", NEWER[0]]);
}

/// The node's network file with protocol 99, which is also saved as `newer.toml`.
fn newer_file(node: &Node) -> String {
    let known = std::fs::read_to_string(network_file(node.home())).unwrap();
    let newer = known.replace(&format!("protocol = {}\n", Protocol::NEWEST), "protocol = 99\n");
    node.user().save("newer.toml", &newer);
    newer
}

/// Moves the block of a proof to the network of `file`, applies `change`, and finalizes it with the node's vote key.
fn sign_again(node: &Node, file: &str, block: &mut Value, change: impl FnOnce(&mut BlockHeader)) {
    let genesis = Anchor::with_file(file).unwrap().genesis().clone();
    let encoded = BASE64.decode(text(block, "/headers/0").as_bytes()).unwrap();
    let mut header = BlockHeader::decode(encoded.into()).unwrap();
    header.network_id = genesis.lineage.current();
    change(&mut header);
    let certified =
        Certified::Finalization(Candidate { view: header.view, height: header.height, block: header.id() });
    let committee = Committee::new(genesis.lineage, 0, genesis.topology, &BlockId::ZERO);
    let key = key_in(Curve::Ed25519, &node.home().path().join("keys/vote.priv"));
    let signature = key.sign(&committee.statement_bytes(&certified.statement(header.view).unwrap()));
    let vote = (header.proposer, CertificateVote { from_view: header.view, signature });
    block["certificate"] = BASE64.encode(&Certificate::new(0, certified, [vote]).unwrap().to_bytes()).into();
    block["headers"] = json!([BASE64.encode(&header.encode())]);
    block["id"] = header.id().to_string().into();
}

#[test]
fn proofs_are_verified_with_a_network_file_that_names_protocol_99() {
    let node = with_blocks(1);
    let (user, file) = (node.user(), newer_file(&node));
    let id = Anchor::with_file(&file).unwrap().network_id();
    let transaction =
        text(&node.client().get("/transactions?limit=1"), "/data/0/header_signature").to_owned();
    let mut proof: Value =
        serde_json::from_str(&user.ok(&format!("dgt transaction proof {transaction}"))).unwrap();
    proof["network"] = file.as_str().into();
    let verify =
        |proof: &Value| serde_json::from_value::<TransactionProof>(proof.clone()).unwrap().verify(id);
    assert_says(&verify(&proof).unwrap_err().to_string(), "another network");

    for part in ["data", "receipt"] {
        sign_again(&node, &file, &mut proof[part]["block"], |_| {});
    }
    assert_eq!(verify(&proof).unwrap().fact.transaction.id.to_string(), transaction);
    user.save("proof.json", proof.to_string());
    for trust in [format!("--network-id {id}"), "--network newer.toml".to_owned()] {
        let claim = user.json(&format!("dgt verify-proof proof.json {trust}"));
        assert_eq!(
            (&claim["transaction_id"], &claim["network_id"]),
            (&json!(transaction), &json!(id.to_string()))
        );
    }

    proof["data"]["block"]["headers"][0] = BASE64.encode(b"a newer header").into();
    assert_says_all(&verify(&proof).unwrap_err().to_string(), &NEWER);
}

#[test]
fn a_proven_record_that_cannot_be_decoded_is_an_error() {
    let node = with_blocks(1);
    let user = node.user();
    let (address, value) = (RecordName::Coin.address(), b"\xffcoin");
    let mut proof = node.client().get(&format!("/state/{address}?proof=true"));
    // In a state with only one value, the leaf is the root, and the path has no siblings.
    let root = sha256(&[b"JMT::LeafNode", &sha256(&[&address.0]).0, &sha256(&[value]).0]);
    proof["data"]["value"] = BASE64.encode(value).into();
    proof["data"]["proof"] = BASE64.encode(&[0, 0, 0]).into();

    let known = std::fs::read_to_string(network_file(node.home())).unwrap();
    let after_a_vote = format!("a protocol above {}", Protocol::NEWEST);
    for (file, protocol) in [(newer_file(&node), NEWER[0]), (known, after_a_vote.as_str())] {
        sign_again(&node, &file, &mut proof["data"]["block"], |header| header.state_root = root);
        user.save("proof.json", proof.to_string());
        user.save("trusted.toml", file);
        let error = user.fails("dgt verify-proof proof.json --network trusted.toml");
        assert_says_all(&error, &[&format!("cannot decode the record at {address}"), protocol, NEWER[1]]);
    }
}

#[test]
fn whatever_executes_blocks_refuses_a_network_file_that_names_protocol_99() {
    let node = Home::new().start();
    let (user, file, url) = (node.user(), newer_file(&node), node.client().url());
    let start = |name| Start::new(&node.home().beside(name)).arg("--network").arg(user.file("newer.toml"));
    assert_says(&start("validator").refusal(), NEWER_FILE);
    assert_says(&start("replica").arg("--follow").arg(url).refusal(), NEWER_FILE);
    for command in ["feed mirror", "archive blocks"] {
        user.refused(&format!("dgt {command} --from {url} --network newer.toml"), NEWER_FILE);
    }
    user.refused("dgt genesis show newer.toml", NEWER_FILE);

    // Nobody votes on block 0, so a proof about that block is compared with its execution.
    let mut proof = node.client().get(&format!("/state/{}?proof=true", RecordName::Coin.address()));
    sign_again(&node, &file, &mut proof["data"]["block"], |header| assert_eq!(header.height, 0));
    proof["data"]["block"]["certificate"] = Value::Null;
    user.save("proof.json", proof.to_string());
    let error = user.fails("dgt verify-proof proof.json --network newer.toml");
    assert_says_all(&error, &["cannot compute block 0", NEWER_FILE]);
}

#[test]
fn a_vote_for_a_protocol_warns_which_programs_stop_and_passes_strict() {
    let home = Home::new();
    let keys = ["a", "b"].map(|name| keygen(&home, name, "ed25519"));
    let newest = Protocol::NEWEST;
    let node = governed_under(&(newest.number() - 1).to_string(), &home, &[&keys[0], &keys[1]], "2");
    let user = node.user().with("DGT_STRICT", "true");

    let created = user.run(&format!("dgt proposal create dgt.protocol={newest} --key keys/a.priv"));
    assert_eq!(created.code, Some(0), "{created:?}");
    let voted = user.run(&format!("{} --key keys/b.priv", suggested(&created.stdout, "dgt proposal vote")));
    let warning = format!("note: upgrade the programs that do not support dgt.protocol={newest}");
    for printed in [&created.stderr, &voted.stderr] {
        assert_says_all(printed, &[&warning, "feeds that do not support the protocol stop"]);
    }
    assert_eq!(voted.ok(), format!("applied dgt.protocol = {newest}\n"));
}
