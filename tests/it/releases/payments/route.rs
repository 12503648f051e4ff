//! What a node answers for a transfer id that has a record, and for one that only the account's list has.

use data_encoding::BASE64;
use serde_json::{Value, json};
use tests::client::Client;
use tests::node::Home;
use tests::pruning::{self, KEPT_BLOCKS, PRUNE_ALL, number};
use tests::testnet::Testnet;
use tests::{pairs, schema};
use txfamilies::dec::Command;

use super::bank::{BEGIN, Bank, SEND, route};

const WEEK_MS: u64 = 7 * 86_400_000;
/// Ids that a URL could garble, and what they would become.
const ODD_IDS: [&str; 10] = ["..", "a/b", "a+b", "a b", "%2F", "/", "ä", "Ä", "a\u{308}", "a&id=/"];

/// Pays all odd ids and cancels another in one block, and checks that each leads to its own transaction.
fn check_finished_ids(bank: &Bank) {
    let admin = bank.admin.account;
    let before = bank.client().head().id;
    let payments = ODD_IDS.map(|tid| bank.payment(tid));
    let transactions = bank.commit(payments.into_iter().chain([bank.transaction(Command::Cancel, "void")]));
    pruning::add_blocks(bank.client(), 2);

    let library = dgt_client::Client::new(bank.client().url()).unwrap();
    for (tid, transaction) in ODD_IDS.into_iter().zip(&transactions) {
        let answer = bank.transfer(admin, tid);
        let execution = &answer["execution"];
        assert_eq!(
            [&answer["id"], &answer["status"], &execution["transaction_id"]],
            [tid, "done", transaction]
        );
        assert_eq!(execution["order"]["to"], bank.account("bob").to_string());
        assert_eq!(execution["order"]["amount"], "1");
        assert_eq!(number(&answer["free_ms"]), number(&execution["time_ms"]) + WEEK_MS);
        assert!(library.transfer(admin, &tid.parse().unwrap()).unwrap().execution.is_some(), "{tid}");

        let ask_with = |parameter: &str| bank.client().get(&format!("{}&{parameter}", route(admin, tid)));
        assert_eq!(ask_with("fresh=true")["data"], answer);
        assert_eq!(ask_with(&format!("head={before}"))["data"]["status"], "free");
        assert_eq!(bank.transfer(bank.account("bob"), tid)["status"], "free");
    }
    let void = bank.transfer(admin, "void");
    assert_eq!((&void["status"], &void["execution"]), (&json!("cancelled"), &Value::Null));
    assert_eq!(void["cancellation"]["transaction_id"], transactions[ODD_IDS.len()]);
}

fn check_pending_id(bank: &Bank) {
    let firm = bank.account("firm");
    let account = format!("/dec/accounts/{firm}");
    bank.user().ok(&format!("{BEGIN} --tid rent"));
    let answer = bank.transfer(firm, "rent");
    assert_eq!([&answer["status"], &answer["pending"]["order"]["amount"]], ["pending", "1"]);
    assert_eq!(answer["pending"]["approved_by"], json!([bank.account("maker").to_string()]));
    assert_eq!(answer["pending"]["needed"], 2);
    assert_eq!(bank.client().get(&account)["data"]["pending"][0]["id"], "rent");

    let document = bank.client().get("/openapi.json");
    let described = &document["components"]["schemas"]["TransferAnswer"];
    for path in [route(firm, "rent"), route(bank.admin.account, ".."), route(bank.admin.account, "void")] {
        schema::check(&document, described, &bank.client().get(&path), &path);
    }

    bank.user().ok("dgt dec approve rent --key checker.priv");
    assert_eq!(bank.transfer(firm, "rent")["execution"]["order"], answer["pending"]["order"]);
    assert_eq!(bank.client().get(&account)["data"]["pending"], json!([]));
}

#[test]
#[ignore = "slow"]
fn each_id_finds_its_own_record() {
    let bank = Bank::start();
    bank.vote_for_protocol_6();
    check_finished_ids(&bank);
    check_pending_id(&bank);
}

#[test]
#[ignore = "slow"]
fn each_id_that_only_the_list_has_finds_its_own_transaction() {
    let bank = Bank::start();
    check_finished_ids(&bank);
    check_pending_id(&bank);
    bank.vote_for_protocol_6();
    assert_eq!(bank.transfer(bank.admin.account, "..")["status"], "done");
    assert_eq!(bank.transfer(bank.admin.account, "void")["status"], "cancelled");
}

/// Why this node's own execution would reject a payment. A replica would pass a batch on instead.
fn simulated_rejection(bank: &Bank, node: &Client, tid: &str) -> Value {
    let payload = BASE64.encode(&bank.payment(tid).payload);
    let signer = bank.admin.key.public_key().to_string();
    let body = json!({"family": "dec", "version": "1.0", "payload": payload, "signer": signer});
    let agent: ureq::Agent = ureq::Agent::config_builder().proxy(None).build().into();
    let request = agent.post(format!("{}/simulate", node.url())).content_type("application/json");
    let answer = request.send(body.to_string()).unwrap().body_mut().read_to_string().unwrap();
    serde_json::from_str::<Value>(&answer).unwrap()["data"]["rejection"]["message"].take()
}

#[test]
#[ignore = "slow"]
fn a_node_without_the_blocks_shows_records_and_calls_listed_ids_used() {
    let network = Testnet::create(1, 1);
    pairs::close_at_every_mib(network.home(0));
    let mut bank = Bank::on(network);
    bank.user().ok(&format!("{BEGIN} --tid begun"));
    bank.commit([bank.transaction(Command::Cancel, "void")]);
    bank.commit([bank.payment("listed")]);
    // This node has the header of the payment's block, but not its receipts.
    let installed_at_payment = pruning::installed(&Home::new(), &bank.network);
    assert_eq!(
        installed_at_payment.client().get(&route(bank.admin.account, "listed"))["data"]["status"],
        "used"
    );
    installed_at_payment.stop();

    bank.vote_for_protocol_6();
    bank.user().ok(&format!("{SEND} --tid recorded --once"));
    let execution = bank.transfer(bank.admin.account, "recorded")["execution"].take();
    pruning::close_pair(bank.client());
    pruning::add_blocks(bank.client(), KEPT_BLOCKS);
    bank.network.stop_all();
    bank.network.home(0).on_folder(PRUNE_ALL).ok();
    bank.network.start_all();
    bank.network.wait_ready();

    let installed = pruning::installed(&Home::new(), &bank.network);
    for node in [bank.client(), installed.client()] {
        let ask = |payer, tid| node.get(&route(payer, tid))["data"].take();
        for (tid, status) in [("listed", "used"), ("void", "used"), ("recorded", "done")] {
            assert_eq!(ask(bank.admin.account, tid)["status"], status, "{tid}");
            assert_eq!(
                simulated_rejection(&bank, node, tid),
                format!("The transfer id {tid} has already been used")
            );
        }
        assert_eq!(ask(bank.admin.account, "recorded")["execution"], execution);
        let begun = ask(bank.account("firm"), "begun");
        assert_eq!((&begun["status"], &begun["pending"]["order"]), (&json!("pending"), &Value::Null));
    }
    bank.user().refused(&format!("{SEND} --tid recorded"), "already paid at");
    assert_eq!(bank.paid(), 2);
}
