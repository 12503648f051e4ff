//! `dgt member budget` and `dgt member usage`, and commands that a budget slows down.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use ledger_types::Protocol;
use ledger_types::proto::client as proto;
use prost::Message as _;
use serde_json::{Value, json};
use tests::front::{response_with, serve};
use tests::governance::{governed_under, keygen};
use tests::load::batch;
use tests::node::{Home, Node};
use tests::user::{User, assert_says, assert_says_all, suggested};

const AS_ALPHA: &str = "--key keys/alpha.priv";
const AS_BETA: &str = "--key keys/beta.priv";

/// A node whose members are alpha and beta, of which `threshold` must accept a proposal.
fn two_members(threshold: &str) -> (Node, User) {
    let home = Home::new();
    let [alpha, beta] = ["alpha", "beta"].map(|name| keygen(&home, name, "secp256k1"));
    let node = governed_under(&Protocol::NEWEST.to_string(), &home, &[&alpha, &beta], threshold);
    let user = node.operator();
    user.ok(&format!("dgt member set alpha --no-nodes {AS_ALPHA}; dgt member set beta --no-nodes {AS_BETA}"));
    (node, user)
}

fn row_of(user: &User, command: &str, name: &str) -> Value {
    let rows = user.json(command);
    let row = rows.as_array().unwrap().iter().find(|row| row["name"] == name);
    row.unwrap_or_else(|| panic!("no row of {name} in {rows}")).clone()
}

/// A proxy that refuses the first `refusals` posts with this error 31. Also returns the count of all posts.
fn refusing(node: &Node, refusals: usize, cause: &str, over_budget: &Value) -> (String, Arc<AtomicUsize>) {
    let (url, posts) = (node.client().url().to_owned(), Arc::new(AtomicUsize::new(0)));
    let message = format!("The queue is full. Reason: the node reports {cause}");
    let error =
        json!({"cause": cause, "code": 31, "message": message, "over_budget": over_budget, "title": "Full"});
    let (body, counted) = (json!({"error": error}).to_string(), posts.clone());
    let proxy = serve(move |request| {
        if request.posts_batches() && counted.fetch_add(1, Ordering::SeqCst) < refusals {
            response_with("429 Too Many Requests\r\nretry-after: 1", &body)
        } else {
            request.pass_to(&url)
        }
    });
    (proxy, posts)
}

fn over_budget() -> Value {
    json!({"budget": "1GB/day 1MB", "member": "02ab", "name": "beta", "wait_ms": 900})
}

fn save_rows(user: &User, count: usize) {
    user.save("rows.csv", String::from_iter((0..count).map(|id| format!("{id},{}\n", "x".repeat(1_000)))));
    user.ok("sed -i '1i id,text' rows.csv");
}

#[test]
fn members_vote_on_a_budget_by_name_and_a_new_name_changes_nothing() {
    let (_node, user) = two_members("2");
    let beta = row_of(&user, "dgt member budget", "beta");
    assert_eq!((&beta["budget"], &beta["state"]), (&json!("unlimited"), &json!("ok")));
    let id = beta["member_id"].as_str().unwrap();

    // The same command with another key is a vote.
    let set = "dgt --strict member budget set --default '10 gb/day'";
    assert_eq!(user.json(&format!("{set} --for-approval {AS_ALPHA}"))["outcome"], "awaiting_approval");
    assert_says(&user.ok(&format!("{set} {AS_BETA}")), "applied a budget of 10GB/day 1GB for each member");
    assert_eq!(user.json(&format!("{set} {AS_BETA}"))["outcome"], "unchanged");

    let proposed = user.ok(&format!("dgt --strict member budget suspend beta --for-approval {AS_ALPHA}"));
    user.ok(&format!("dgt member set gamma --no-nodes {AS_BETA}"));
    let words = format!("the suspension of the member {id:.16} (gamma)");
    assert_says(&user.ok("dgt proposal list"), &words);
    let vote = format!("{} {AS_BETA}", suggested(&proposed, "dgt proposal vote"));
    assert_says(&user.ok(&vote), &format!("applied {words}"));
    assert_says(&user.ok("dgt settings list"), &format!("dgt.budget.{id}: 0 ({words})"));
    assert_eq!(row_of(&user, "dgt member budget", "gamma")["state"], "suspended");

    user.run(&format!("dgt member budget resume gamma {AS_ALPHA}")).failed(4);
    user.ok(&format!("dgt member budget resume {id} {AS_BETA}"));
    let resumed = row_of(&user, "dgt member budget", "gamma");
    assert_eq!((&resumed["source"], &resumed["burst"]), (&json!("default"), &json!(1_000_000_000)));
    user.run(&format!("dgt member budget remove --default {AS_ALPHA}")).failed(4);
    user.ok(&format!("dgt member budget remove --default {AS_BETA}"));
    assert_eq!(row_of(&user, "dgt member budget", "gamma")["budget"], "unlimited");
}

#[test]
fn a_budget_that_is_probably_a_mistake_is_refused() {
    let (_node, user) = two_members("1");
    for (words, cause) in [
        ("member budget set beta 10GB", "needs a period"),
        ("member budget set --default 0", "suspends every member"),
        ("member budget set 10GB/day", "required"),
        ("member budget suspend betta", "no member is called"),
        ("proposal create dgt.budget=10GB", "sets no limit"),
        ("proposal create dgt.budget.beta=0", "a member's id"),
        ("proposal create dgt.budgets=1GB/day", "did you mean dgt.budget?"),
    ] {
        let ran = user.run(&format!("dgt {words} {AS_ALPHA}"));
        assert_ne!(ran.code, Some(0), "{ran:?}");
        assert_says(&ran.stderr, cause);
    }
    assert_eq!(user.ok("dgt settings list --filter dgt.budget"), "");
    user.ok(&format!("dgt proposal create dgt.budget=10GB --force {AS_ALPHA}"));
    assert_says(&user.ok("dgt member budget 2>&1"), "sets no limit");
}

#[test]
fn a_new_consortium_has_a_budget_unless_the_founder_declines_it() {
    let user = Home::new().user();
    user.ok("dgt member init alpha --node a1=alpha.example:8101; dgt genesis new --member alpha.pub --out plain.toml");
    assert_says(&user.ok("dgt genesis show plain.toml"), "budget      10GB/day 1GB for each member");
    user.ok("dgt genesis new --member alpha.pub --budget '20 GB/day'");
    assert_says(&user.ok("dgt genesis show network.toml"), "budget      20GB/day 2GB for each member");
    let open = user.ok("dgt genesis new --member alpha.pub --open --out open.toml");
    assert_says(&open, "writers     any key\nbudget      10GB/day 1GB");
    let unlimited = user.ok("dgt genesis new --member alpha.pub --budget none --out unlimited.toml");
    assert_says(&unlimited, "their users\nbudget      none");
    user.ok("dgt genesis new --home lone --out lone.toml");
    assert_says(&user.ok("dgt genesis show lone.toml"), "writers     any key\nbudget      none");
    assert_says(
        &user.run("dgt genesis new --member alpha.pub --budget 0 --out none.toml").failed(2),
        "suspends every member",
    );
    user.ok("dgt testnet create --nodes 1 --budget 1GB/day --out net");
    assert_says(&user.ok("dgt genesis show net/network.toml"), "1GB/day 100MB");
}

#[test]
fn usage_has_exact_sums_and_marks_a_period_that_has_not_ended() {
    let (node, user) = two_members("1");
    user.ok(&format!("dgt container create notes 'id LONG PRIMARY KEY' {AS_BETA}"));
    let report = node.client().get("/usage")["data"].clone();
    let payer = report["payers"].as_array().unwrap().iter().find(|payer| payer["name"] == "beta").unwrap();
    for by in ["member", "day", "signer"] {
        let row = row_of(&user, &format!("dgt member usage beta --by {by}"), "beta");
        assert_eq!(json!(row["cost"].to_string()), payer["total"]["cost"], "{row}");
        assert_eq!((&row["member_id"], &row["coverage"]), (&payer["member"], &json!("so_far")));
        assert_says_all(&user.ok(&format!("dgt member usage --by {by}")), &["so far", "beta", " kB"]);
    }
    let past = row_of(&user, "dgt --strict member usage --month 2024-02", "beta");
    assert_eq!(
        [&past["to"], &past["cost"], &past["coverage"]],
        [&json!("2024-02-29"), &json!(0), &json!("final")]
    );
    user.wait_for("dgt member usage --validators --by day", "c1-1");
    assert_says(&user.ok("dgt member usage --validators -F csv"), "FROM,TO,VALIDATOR,OBSERVED_MS");
}

#[test]
fn a_report_with_a_gap_and_a_missing_one_are_errors() {
    let (node, user) = two_members("1");
    let mut report = node.client().get("/usage");
    let day = report["data"]["to"].clone();
    report["data"]["coverage"]["is_complete"] = false.into();
    report["data"]["coverage"]["gaps"] =
        json!([{"first_day": day, "first_height": "1", "last_day": day, "last_height": "2"}]);
    report["data"]["payers"][0]["name"] = "=1+1".into();
    let serving = |usage: Vec<u8>| {
        let url = node.client().url().to_owned();
        serve(
            move |request| {
                if request.target().starts_with("/usage") { usage.clone() } else { request.pass_to(&url) }
            },
        )
    };
    let partial = serving(response_with("200 OK", report.to_string()));
    user.refused(&format!("dgt member usage --url {partial}"), "has not counted some blocks");
    let csv = user.ok(&format!("dgt member usage -F csv --strict=false --url {partial}"));
    assert!(csv.contains(",'=1+1,") && csv.lines().skip(1).all(|line| line.ends_with(",partial")), "{csv}");
    let missing = serving(response_with("404 Not Found", ""));
    user.refused(&format!("dgt member usage --url {missing}"), "not found");
}

#[test]
#[ignore = "slow"]
fn a_write_prints_its_slowdown_once_and_waits_no_longer_than_allowed() {
    let node = Home::new().start();
    let user = node.operator();
    for (cause, details) in [("over_budget", over_budget()), ("disk_reserve", Value::Null)] {
        let create = format!("dgt container create {cause} 'id LONG PRIMARY KEY'");
        let (url, posts) = refusing(&node, usize::MAX, cause, &details);
        let outcome: Value =
            serde_json::from_str(&user.run(&format!("{create} --wait 1 -F json --url {url}")).stdout)
                .unwrap();
        assert_eq!([&outcome["outcome"], &outcome["code"]], ["refused", "node_busy"], "{outcome}");
        assert_eq!((&outcome["error"]["cause"], &outcome["error"]["over_budget"]), (&json!(cause), &details));
        assert!(posts.load(Ordering::SeqCst) <= 3);

        let (url, _) = refusing(&node, 2, cause, &details);
        let ran = user.run(&format!("{create} --url {url}"));
        assert_eq!(
            (ran.code, ran.stderr.matches(&format!("reports {cause}")).count()),
            (Some(0), 1),
            "{ran:?}"
        );
    }
}

#[test]
fn a_suspended_payment_is_refused_and_its_retry_pays_once() {
    let (_node, user) = two_members("1");
    let issued = user.ok(&format!("dgt dec emission --name Credit --total 100 --yes {AS_BETA} 2>&1"));
    user.ok(suggested(&issued, "dgt dec payout"));
    user.ok(&format!("dgt member budget suspend beta {AS_ALPHA}"));
    let pay = format!("dgt dec send keys/alpha.pub 7 --tid rent {AS_BETA} -F json");
    let outcome: Value = serde_json::from_str(&user.run(&pay).stdout).unwrap();
    assert_eq!(
        [&outcome["outcome"], &outcome["error"]["over_budget"]["name"]],
        ["refused", "beta"],
        "{outcome}"
    );
    assert_eq!(outcome["exit_code"], 3, "{outcome}");
    assert_says_all(outcome["message"].as_str().unwrap(), &["is suspended", "has not taken effect so far"]);
    user.ok(&format!("dgt member budget resume beta {AS_ALPHA}; {pay}"));
    assert_says(&user.ok("dgt dec balance keys/beta.pub"), "93");
}

#[test]
#[ignore = "slow"]
fn an_import_retries_while_a_budget_refuses_it() {
    let node = Home::new().start();
    let user = node.operator();
    user.ok("dgt container create notes 'id LONG PRIMARY KEY, text STRING'");
    save_rows(&user, 3);
    let (url, _) = refusing(&node, 6, "over_budget", &over_budget());
    let ran = user.run(&format!("dgt container import notes rows.csv --url {url}"));
    assert_eq!((ran.code, ran.stderr.matches("waiting, because").count()), (Some(0), 1), "{ran:?}");
    assert_says(&ran.stdout, "3 rows written");
}

mod long {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn a_suspended_member_is_refused_at_once_and_later_continues_at_its_pace() {
        let (_node, user) = two_members("1");
        user.ok(&format!("dgt container create notes 'id LONG PRIMARY KEY, text STRING' {AS_BETA}"));
        save_rows(&user, 100);
        user.ok(&format!(
            "dgt member budget suspend beta {AS_ALPHA}; dgt member budget suspend --shared {AS_ALPHA}"
        ));
        let import = format!("dgt container import notes rows.csv {AS_BETA}");
        // Both would retry for 300 s after any other refusal.
        let ran = user.run(&format!("timeout 60 {import}"));
        assert_says_all(&ran.stderr, &["member beta is suspended", "run the import again"]);
        let batches = (0..100).map(|number| batch(&format!("n{number}"))).collect();
        user.save("list", proto::BatchList { batches, ..proto::BatchList::default() }.encode_to_vec());
        assert_says(&user.run("timeout 60 dgt batch submit list").stderr, "is suspended");

        user.ok(&format!(
            "for payer in beta --shared; do dgt member budget set $payer '100kB/s 50kB' {AS_ALPHA}; done"
        ));
        let ran = user.run(&import);
        assert_says(&ran.stdout, "100 rows written");
        assert_eq!(ran.stderr.matches("member beta is over its budget").count(), 1, "{ran:?}");
        let ran = user.run("dgt batch submit list --wait 30");
        assert_eq!(ran.stdout.matches("COMMITTED").count(), 100, "{ran:?}");
        assert_says(&ran.stderr, "over its budget");
    }
}
