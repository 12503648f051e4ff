//! One network lives through everything that an external family brings, because each start takes seconds.

use ledger_types::proto::client as proto;
use ledger_types::setting;
use prost::Message as _;
use serde_json::{Value, json};
use tests::binary::run;
use tests::client::Outcome;
use tests::node::{Home, Start};
use tests::processors::{Processor, address, python, wait_registered};
use tests::testnet::Testnet;
use tests::user::assert_says;
use tests::wait::{until, wait};
use txfamilies::{bgt, dec};

use super::common::{batch, decoded, enable, pending_reason, rejection, script, scripted, wallet};

const FAMILY: &str = "notes";

fn note(name: &str) -> proto::Batch {
    batch([script(FAMILY, &json!([["set", address(FAMILY, name).to_string(), name]]))])
}

#[test]
#[ignore = "needs Sawtooth's SDK"]
fn four_nodes_run_a_family_and_replay_it_without_processors() {
    let mut network = Testnet::start_with_components(1, 4);
    let mut processors = Vec::from_iter((0..4).map(|index| scripted(&network, index, &[FAMILY])));
    network.wait_registered(FAMILY);
    let refusal = rejection(&network, &note("registering grants nothing"));
    assert_says(&refusal, FAMILY);
    enable(&network, FAMILY);

    let mixed = a_mixed_batch_commits_with_receipts_and_events(&network);
    a_transaction_is_proven(&network, &mixed.transactions[1].header_signature);
    a_rejection_has_the_leaders_text(&network, &processors);
    other_families_are_out_of_reach(&network);
    a_client_works_over_the_port(&network);

    // The processor stays. Below, this node's vote is needed.
    network.stop(0);
    network.start_node(0);
    network.commit_until_all_vote("restarted");
    network.wait_registered(FAMILY);

    stop_last(&network, &mut processors);
    network.commit(3, &note("three processors"));
    stop_last(&network, &mut processors);
    let waiting = note("two processors");
    the_family_waits(&network, &waiting);
    processors.extend((2..4).map(|index| scripted(&network, index, &[FAMILY])));
    network.wait_committed(&[waiting.header_signature]);

    drop(processors);
    others_reach_the_head(&mut network);
    the_files_need_no_processor(&mut network);
}

fn stop_last(network: &Testnet, processors: &mut Vec<Processor>) {
    processors.pop();
    wait_registered(network.client(processors.len()), FAMILY, false);
}

fn a_mixed_batch_commits_with_receipts_and_events(network: &Testnet) -> proto::Batch {
    let [copy, draft] = ["copy", "draft"].map(|name| address(FAMILY, name));
    let first = json!([
        ["copy", bgt::address("mixed").to_string(), copy.to_string()],
        ["set", draft.to_string(), "soon gone"],
        ["event", "notes/written", "name", "draft"],
        ["data", "for the receipt"],
    ]);
    let second = json!([["delete", draft.to_string()]]);
    let mixed = batch([wallet("mixed"), script(FAMILY, &first), script(FAMILY, &second)]);
    network.commit(1, &mixed);
    let [_, first, second] = [0, 1, 2].map(|at| &mixed.transactions[at].header_signature);
    for node in (0..4).map(|index| network.client(index)) {
        assert_eq!(node.value(copy).unwrap(), node.value(bgt::address("mixed")).unwrap());
        assert_eq!(node.value(draft), None);
        let receipts = node.get(&format!("/receipts?id={first},{second}"))["data"].take();
        let event = json!({"event_type": "notes/written", "attributes": [{"key": "name", "value": "draft"}]});
        assert_eq!(receipts[0]["events"], json!([event]));
        assert_eq!(decoded(&receipts[0]["data"][0]), "for the receipt");
        assert_eq!(receipts[0]["state_changes"].as_array().unwrap().len(), 2);
        assert_eq!(receipts[1]["state_changes"][0]["type"], "DELETE");
    }
    mixed
}

fn a_transaction_is_proven(network: &Testnet, transaction: &str) {
    let auditor = Home::new().user();
    auditor
        .ok(&format!("dgt transaction proof {transaction} --url {} > proof.json", network.client(2).url()));
    let found =
        auditor.json(&format!("dgt verify-proof proof.json --network-id {}", network.lineage(0).current()));
    assert_eq!((&found["valid"], &found["transaction_id"]), (&json!(true), &json!(transaction)));
    assert!(found["receipt"].to_string().contains("notes/written"), "{found}");
}

fn a_rejection_has_the_leaders_text(network: &Testnet, processors: &[Processor]) {
    let rejected = batch([wallet("undone"), script(FAMILY, &json!([["reject", "refused by {pid}"]]))]);
    let message = rejection(network, &rejected);
    assert!(processors.iter().any(|it| message == format!("refused by {}", it.pid())), "{message}");
    assert_eq!(network.client(0).value(bgt::address("undone")), None);
}

fn other_families_are_out_of_reach(network: &Testnet) {
    let coin = dec::RecordName::Coin.address();
    let voters = setting::address(setting::AUTHORIZED_KEYS);
    let values = || [coin, voters].map(|address| network.client(0).value(address));
    let before = values();
    let [coin, voters] = [coin, voters].map(|address| address.to_string());
    for (step, named) in [
        (json!(["set", coin, "mine"]), coin.as_str()),
        (json!(["set", voters, "me"]), &voters),
        (json!(["delete", voters]), &voters),
        (json!(["ignoring_errors", "event", "dec/balance", "account", "mine"]), "dec/"),
        (json!(["event", "dec/balance", "account", "mine"]), "dec/"),
    ] {
        let message = rejection(network, &batch([script(FAMILY, &json!([step]))]));
        assert!(message.contains(named), "{step}: {message}");
    }
    // After a refused write the verdict is still the processor's, but the write has no effect.
    let steps = json!([["ignoring_errors", "set", coin, "mine"], ["ignoring_errors", "delete", voters]]);
    network.commit(0, &batch([script(FAMILY, &steps)]));
    assert_eq!(values(), before);
}

fn a_client_works_over_the_port(network: &Testnet) {
    let address = address(FAMILY, "port").to_string();
    let steps = json!([["set", address, "by ZeroMQ"], ["event", "notes/written", "name", "port"]]);
    let file = network.home(0).scratch("batch.bin");
    std::fs::write(&file, batch([script(FAMILY, &steps)]).encode_to_vec()).unwrap();
    let mut client = python("tests/it/sawtooth/python/component_client.py");
    let seen = run(client.arg(network.component(3)).arg(file).args([&address, "notes/written"])).ok();
    assert_eq!(
        serde_json::from_str::<Value>(&seen).unwrap(),
        json!({"status": "COMMITTED", "value": "by ZeroMQ", "attributes": [["name", "port"]]})
    );
}

/// Nodes 2 and 3 have no processor.
fn the_family_waits(network: &Testnet, waiting: &proto::Batch) {
    network.client(2).submit(std::slice::from_ref(waiting));
    let reason = pending_reason(network.client(2), waiting).expect("the batch should have a reason");
    assert!(reason.contains("processor") && reason.contains(FAMILY), "{reason}");
    // So has a node with a processor, whether or not it has led a view meanwhile.
    until("the batch has a reason", || pending_reason(network.client(0), waiting), Option::is_some);
    // Other batches commit, and so pass the lead on.
    let mut wallets = 0..;
    wait("a leader with a processor has proposed the batch in vain", || {
        network.commit(0, &batch([wallet(&format!("meanwhile{}", wallets.next().unwrap()))]));
        let families = [0, 1].map(|index| network.status(index)["processors"][0].take());
        let has_failed =
            families.iter().any(|it| it["last_failure"]["batch_id"] == *waiting.header_signature);
        if has_failed { Ok(()) } else { Err(format!("{families:?}")) }
    });
    for index in 0..4 {
        let outcomes = network.client(index).try_outcomes(std::slice::from_ref(&waiting.header_signature), 0);
        assert_eq!(outcomes.unwrap(), [Outcome::Pending]);
    }
    let report = network.home(2).on_folder("doctor");
    assert_eq!(report.code, Some(1), "{report:?}");
    assert!(report.stdout.contains("cannot run notes 1.0: no processor has registered"), "{report:?}");
}

/// An emptied validator, a replica of a node, and a replica of an archive.
fn others_reach_the_head(network: &mut Testnet) {
    let head = network.wait_same_head();
    network.wipe(3);
    network.start_node(3);
    let file = network.path().join("network.toml");
    let archivist = Home::new();
    let archive = archivist.scratch("archive").display().to_string();
    let source = network.client(1).url();
    archivist.user().ok(&format!("dgt archive archive --from {source} --network '{}'", file.display()));
    for source in [source, &archive] {
        let home = Home::new();
        let replica = Start::new(&home).arg("--network").arg(&file).arg("--follow").arg(source).serve();
        until("the replica reaches the head", || replica.client().head(), |it| *it == head);
        replica.stop();
    }
    assert_eq!(network.wait_same_head(), head);
}

fn the_files_need_no_processor(network: &mut Testnet) {
    let head = network.client(0).head();
    network.stop_all();
    let digests = network.check_same_files();
    network.check_votes();
    network.check_chain(0);

    network.home(1).on_folder("backup create set").ok();
    network.home(1).on_folder("backup restore --replace set").ok();
    network.start_with(2, &["--rebuild"]);
    assert_eq!(network.client(2).head(), head);
    network.stop(2);
    assert_eq!(network.check_same_files(), digests);
}
