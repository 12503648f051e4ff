//! `dgt dec emission --name --total`, which issues the coin without a terms file.

use std::sync::Mutex;

use ledger_types::proto::client as proto;
use prost::Message as _;
use tests::client::Client;
use tests::front::{response, serve};
use tests::node::{Home, Node, Start, folder};
use tests::testnet::{Testnet, free_ports};
use tests::user::{User, assert_says, assert_says_all, suggested};

const ISSUE: &str = "dgt dec emission --name Credit --total 1000000";
const ADMIN: &str = "--key net/keys/admin.priv";

/// A node in the folder that `dgt start` uses by default.
fn lone_node() -> Node {
    Home::within(&folder(), "dgt_clust/c1/dgt1").start()
}

/// One node of a network in which two of three members must vote.
fn node_of_three_members() -> Node {
    let home = Home::new();
    home.user()
        .ok(&format!("dgt testnet create --nodes 1 --voters 3 --port-base {} --out net", free_ports(3)));
    let node = Start::as_settled(&home.beside("net/dgt_clust/c1/dgt1"), &[]).serve();
    node.client().wait_ready();
    node
}

#[track_caller]
fn balance(user: &User, key: &str) -> String {
    user.ok(&format!("dgt dec balance {key}.pub")).trim().to_owned()
}

#[track_caller]
fn assert_no_coin(user: &User) {
    user.refused("dgt dec supply --check", "no coin yet");
}

#[test]
fn the_default_key_can_spend_the_total_at_once_and_holds_every_office() {
    let node = lone_node();
    let user = node.user();
    user.ok(&format!("{ISSUE} --strict; dgt keygen bob --key-dir ."));
    // The consortium's account would refuse both the amount and a second payment within a second.
    user.ok("dgt dec send bob.pub 200000.25 --tid A; dgt dec send bob.pub 0.01 --tid B");
    assert_eq!([balance(&user, "bob"), balance(&user, ".dgt/keys/default")], ["200000.26", "799999.74"]);
    user.refused("dgt dec send bob.pub 0.001 --tid C", "decimal");
    user.ok("dgt dec govern bob.pub --freeze");

    assert_eq!(user.json(ISSUE)["outcome"], "already_done");
    assert_eq!(balance(&user, ".dgt/keys/default"), "799999.74");
    user.refused(&format!("{ISSUE} --decimals 3"), "already has a coin with other terms: 1000000 Credit");
    user.refused(&format!("{ISSUE} --key bob.priv"), "another key controls it");
}

#[test]
fn a_doubtful_total_or_name_issues_nothing() {
    let node = lone_node();
    let user = node.user();
    let usage = |arguments: &str| user.run(&format!("dgt dec emission {arguments}")).failed(2);
    for total in ["1.000", "1,000,000", "1_000", "0", "-5", "+5", "1e6", "''"] {
        assert_says(&usage(&format!("--name Credit --total={total}")), "whole number above 0");
    }
    for name in ["''", "' Credit'", "$'a\\nb'", "$'a\\e[0m'", &"x".repeat(65)] {
        assert_says(&usage(&format!("--name {name} --total 5")), "printable text");
    }
    for flag in ["--name Credit --total 5", "--decimals 2", "--yes"] {
        assert_says(&usage(&format!("coin.toml {flag}")), "cannot be used with");
    }
    for (arguments, words) in [
        ("", "required"),
        ("--name Credit", "--total"),
        ("--total 5", "--name"),
        ("--name Credit --total 5 --decimals 10", "--decimals"),
        ("--name Credit --total 5 --as treasurer", "cannot be used with"),
        ("--name Credit --total 99999999999999999999", "too large"),
    ] {
        assert_says(&usage(arguments), words);
    }
    let large = "dgt dec emission --name Credit --decimals 9 --total";
    user.refused(&format!("{large} 9223372037"), "at most 9223372036.854775807");
    user.refused(&format!("mkdir -p a/b; cd a/b; {ISSUE}"), "pass the node's folder with --home");
    assert_no_coin(&user);

    user.ok(&format!("cd a; {large} 9223372036"));
    assert_eq!(balance(&user, ".dgt/keys/default"), "9223372036");
}

#[test]
fn a_retry_that_the_first_batch_overtakes_reports_the_coin_as_issued() {
    let node = lone_node();
    let (url, first) = (node.client().url().to_owned(), Mutex::new(None));
    // The relay keeps the first batch, and commits it just before the retry's batch.
    let relay = serve(move |request| {
        if request.posts_batches() {
            let posted = proto::BatchList::decode(&request.body[..]).unwrap().batches.remove(0);
            let mut first = first.lock().unwrap();
            let kept: &proto::Batch = first.get_or_insert_with(|| posted.clone());
            if *kept == posted {
                return response("504 Gateway Timeout");
            }
            Client::new(&url).commit(kept);
        }
        request.pass_to(&url)
    });
    let user = node.user().with("DGT_API_URL", relay);
    assert_says(&user.run(&format!("{ISSUE} --wait 1")).failed(3), "may still be committed");
    assert_no_coin(&user);
    assert_says(&user.ok(ISSUE), "already issued: 1000000 Credit");
    assert_eq!(balance(&user, ".dgt/keys/default"), "1000000");
}

#[test]
fn a_closed_network_issues_nothing_to_a_key_that_may_not_write() {
    let network = Testnet::start_closed();
    let user = network.user();
    user.ok("cp net/keys/admin.p* net/dgt_clust/c1/dgt1/keys");
    user.refused(&format!("{ISSUE} --home net/dgt_clust/c1/dgt1"), "no member has enrolled it");
    assert_no_coin(&user);
    user.ok(&format!("{ISSUE} {ADMIN}"));
    assert_eq!(balance(&user, "net/keys/admin"), "1000000");
}

#[test]
fn several_members_vote_for_the_printed_terms_after_a_warning() {
    let node = node_of_three_members();
    let user = node.user();
    let issue = format!(r#"dgt dec emission --name "Bob's \"Gold\" \\ €" --total 500 {ADMIN}"#);
    assert_says_all(&user.run(&issue).failed(2), &["3 members", "can never be changed", "add --yes"]);
    assert_eq!(node.client().head().height, 0);

    let vote = user.json(&format!("{issue} --yes --strict"));
    assert_eq!(vote["outcome"], "awaiting_approval");
    let terms = vote["terms"].as_str().unwrap();
    // A retry is the same member's vote again.
    let advice = user.ok(&format!("{issue} --yes 2>&1"));
    assert_says_all(&advice, &["1 of 2 have voted, nothing changed yet", terms]);
    assert_no_coin(&user);

    user.save("coin.toml", terms);
    let split = user.ok(&format!("{} --yes 2>&1", issue.replace("admin.priv", "admin2.priv")));
    assert_says_all(&split, &["1 of 2 have voted", "has voted for other terms", "agree on one terms file"]);
    assert_says(&user.ok("dgt dec emission coin.toml --key net/keys/admin2.priv 2>&1"), "issued: 500");
    let payout = suggested(&advice, "dgt dec payout");
    assert_says_all(&user.ok(&format!("{issue} 2>&1")), &["already issued", payout]);
    user.refused(&payout.replace(ADMIN, ""), "pass an issuer's key");
    user.ok(payout);
    assert_eq!(balance(&user, "net/keys/admin"), "500");

    for (voter, outcome) in [("admin", "awaiting_approval"), ("admin2", "committed")] {
        let vote = format!("dgt dec appoint --admin net/keys/admin2.pub --key net/keys/{voter}.priv");
        assert_eq!(user.json(&vote)["outcome"], outcome);
    }
}

#[test]
#[ignore = "needs script"]
fn a_person_is_prompted_even_if_one_of_several_members_suffices() {
    let node = lone_node();
    let user = node.user();
    user.ok("dgt keygen beta --key-dir .
        keys=$(cat dgt_clust/c1/dgt1/keys/admin.pub),$(cat beta.pub)
        dgt proposal create sawtooth.settings.vote.authorized_keys=$keys");
    assert_says_all(&user.at_terminal(ISSUE, "n\n").stdout, &["2 members", "[y/N]", "cancelled"]);
    assert_no_coin(&user);

    let printed = user.at_terminal(ISSUE, "y\n").ok();
    assert_eq!(balance(&user, ".dgt/keys/default"), "0");
    user.ok(suggested(&printed, "dgt dec payout"));
    assert_eq!(balance(&user, ".dgt/keys/default"), "1000000");
}
