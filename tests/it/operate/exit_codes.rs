//! The exit codes of governance, `dgt bgt`, `dgt batch status --wait` and `dgt verify-proof` follow from the outcome.

use ledger_types::Protocol;
use serde_json::Value;
use tests::governance::{governed_under, keygen};
use tests::load::{batch, dec, set, signed_by};
use tests::money::{Payer, emission, payout};
use tests::node::Home;
use tests::testnet::Testnet;
use tests::user::{User, assert_says};
use tests::wait::now_ms;
use txfamilies::dec::{Command, Payload, Signers};
use txfamilies::sign_batch;

/// Runs a writing command, and checks its exit code and its outcome, such as `4 awaiting_approval`.
#[track_caller]
fn expect(user: &User, command: &str, expected: &str) -> Value {
    let ran = user.run(&format!("dgt {command} -F json"));
    let object: Value = serde_json::from_str(&ran.stdout).unwrap_or_else(|_| panic!("{command}: {ran:?}"));
    let found = format!("{} {}", ran.code.unwrap(), object["outcome"].as_str().unwrap());
    assert_eq!(found, expected, "{command}: {ran:?}");
    object
}

#[test]
fn a_command_that_names_an_effect_exits_with_4_while_votes_are_missing() {
    let home = Home::new();
    let keys = ["a", "b", "c"].map(|name| keygen(&home, name, "secp256k1"));
    let node =
        governed_under(&Protocol::NEWEST.to_string(), &home, &keys.each_ref().map(String::as_str), "3");
    let user = node.user();
    let by = |name: &str, command: &str, expected: &str| {
        expect(&user, &format!("{command} --key keys/{name}.priv"), expected)
    };
    let open_proposals = || user.json("dgt proposal list").as_array().unwrap().len();

    for command in [
        "member budget set --default 10GB/day",
        "processor enable jar --versions 1 --writes a4d219",
        "topology quorum nodes",
    ] {
        by("a", command, "4 awaiting_approval");
        let repeat = by("a", command, "4 awaiting_approval");
        assert_eq!((repeat["batch_id"].is_null(), open_proposals()), (true, 1), "{command}");
        by("b", &format!("{command} --for-approval"), "0 awaiting_approval");
        by("c", command, "0 committed");
        if command.starts_with("topology") {
            node.client().wait_votes_in(1);
            node.client().wait_ready();
        }
        by("a", command, "0 unchanged");
        assert_eq!(open_proposals(), 0, "{command}");
    }

    // These commands name only their own step.
    let create = "proposal create example.motto=hello";
    let id = by("a", create, "0 awaiting_approval")["proposal_id"].take();
    assert_eq!(by("a", create, "0 awaiting_approval")["proposal_id"], id);
    let accept = format!("proposal vote {id} accept");
    by("b", &accept, "0 awaiting_approval");
    by("b", &accept, "0 awaiting_approval");
    by("c", &accept, "0 committed");
    by("a", create, "0 unchanged");

    // The last vote is committed, but the effect that the command names has failed.
    let pause = "processor pause jar";
    let id = by("a", pause, "4 awaiting_approval")["proposal_id"].take();
    let reject = format!("proposal vote {id} reject");
    by("b", &reject, "0 committed");
    by("b", &reject, "0 unchanged");
    by("c", pause, "1 rejected");
    assert_eq!(open_proposals(), 0);
}

#[test]
fn waiting_for_a_status_exits_by_the_outcome_and_a_nonce_takes_effect_once() {
    let node = Home::new().start();
    let (user, client) = (node.user(), node.client());
    let (committed, rejected) = (batch("good"), signed_by("ann", &[dec("never", 1)]));
    let pending = signed_by("ann", &[set("later", 1).after("0".repeat(128))]);
    client.commit(&committed);
    client.rejection(&rejected);
    assert_eq!(client.try_submit(std::slice::from_ref(&pending)).unwrap().status, 202);
    let unknown = batch("unsent");
    for (batch, status, code) in [
        (&committed, "COMMITTED", 0),
        (&rejected, "INVALID", 5),
        (&unknown, "UNKNOWN", 3),
        (&pending, "PENDING", 4),
    ] {
        let command = format!("dgt batch status {} {}", committed.header_signature, batch.header_signature);
        let ran = user.run(&format!("{command} --wait 1"));
        assert_eq!(ran.code, Some(code), "{ran:?}");
        assert_says(&ran.stdout, status);
        assert_says(&user.ok(&command), status);
    }
    user.run(&format!("dgt batch status {} --wait 1", rejected.header_signature)).failed(1);
    user.run("dgt batch status 12ab --wait 1").failed(2);
    let elsewhere = format!("--wait 1 --network-id {}", "e".repeat(64));
    user.run(&format!("dgt batch status {} {elsewhere}", committed.header_signature)).failed(3);

    // A rejection does not use up the nonce.
    let add = "bgt inc till 5 --nonce first";
    expect(&user, add, "1 rejected");
    assert_eq!(user.ok("dgt bgt set till 0"), "opened till with 0\n");
    expect(&user, add, "0 committed");
    expect(&user, add, "0 already_done");
    assert_eq!(user.ok("dgt bgt show till"), "till 5\n");
}

#[test]
fn the_proof_of_a_mere_approval_exits_with_4() {
    let network = Testnet::start(1, 1);
    let commit = |payer: &Payer, payload: Payload| {
        let batch = sign_batch(&payer.key, &[payload.transaction(payer.account)]);
        network.commit(0, &batch);
        batch.transactions[0].header_signature.clone()
    };
    let issuers = [1, 2].map(Payer::numbered);
    let Command::Emission(mut charter) = emission(issuers[0].account) else { unreachable!() };
    charter.issuers = Signers { needed: 2, members: issuers.iter().map(|issuer| issuer.account).collect() };
    commit(&Payer::voter_of(&network), Payload::new(Command::Emission(charter), now_ms()));
    let order = payout(Payer::numbered(3).account, 300);
    let approval = Payload { tid: "S1".parse().ok(), ..Payload::new(order, now_ms()) };
    let [first, last] = issuers.map(|issuer| commit(&issuer, approval.clone()));

    let (user, verify) = (network.user(), "dgt verify-proof proof.json --network net/network.toml");
    for (transaction, code) in [(first, 4), (last, 0)] {
        user.ok(&format!("dgt transaction proof {transaction} > proof.json"));
        let ran = user.run(verify);
        assert_eq!((ran.code, ran.stderr.contains("--for-approval")), (Some(code), false), "{ran:?}");
    }
    user.save("proof.json", r#"{"data": {}}"#);
    user.fails(verify);
}
