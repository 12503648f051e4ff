//! Writes that are interrupted while they wait, and then repeated.

use std::io::Write as _;
use std::os::unix::process::CommandExt as _;
use std::process::Stdio;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use ledger_types::proto::client as proto;
use prost::Message as _;
use rustix::process::{Pid, Signal, kill_process};
use serde_json::json;
use tests::binary::Ran;
use tests::client::Client;
use tests::front::{response_with, serve};
use tests::load::{set, signed_by};
use tests::user::{assert_says, assert_says_all, suggested};
use tests::wait::{PATIENCE, now_ms};

use crate::applications::money::bank::Bank;

const SEND: &str = "dgt dec send bob.pub 10 --key alice.priv";

#[test]
#[ignore = "slow"]
fn a_killed_command_and_its_retry_take_effect_once_whichever_comes_first() {
    let bank = Bank::new();
    bank.says("dgt bgt set anna 100; dgt bgt set boris 0; dgt dec token define GOLD --key alice.priv");
    for (command, received) in [
        ("dgt dec send bob.pub 10 --key alice.priv --tid", "dgt dec balance bob.pub"),
        (
            "dgt dec token mint GOLD 10 --key alice.priv --tid",
            "dgt dec token list -F csv | tail -1 | cut -d, -f3",
        ),
        ("dgt bgt trans anna boris 10 --nonce", "dgt bgt show boris | cut -d' ' -f2"),
    ] {
        let height = bank.0.client(0).head().height;
        let [overtaken, early] = ["overtaken", "early"].map(|id| format!("{command} {id}-{height}"));
        let (_, first) = bank.interrupt(&overtaken, Signal::KILL);
        bank.expect_outcomes(&[(&overtaken, "0 committed")]);
        bank.0.client(0).rejection(&first);
        assert_eq!(bank.prints(received), "10\n", "{command}");

        let (_, first) = bank.interrupt(&early, Signal::KILL);
        bank.0.client(0).commit(&first);
        bank.expect_outcomes(&[(&early, "0 already_done")]);
        assert_eq!(bank.prints(received), "20\n", "{command}");
    }
}

#[test]
#[ignore = "slow"]
fn the_advice_after_an_interruption_without_an_id_can_be_followed() {
    let bank = Bank::new();
    bank.says("dgt bgt set anna 100; dgt bgt set boris 0");
    let transfer = "dgt bgt trans anna boris 10";
    let (ran, first) = bank.interrupt(transfer, Signal::TERM);
    let advice = ran.failed(3);
    bank.0.client(0).commit(&first);
    let (_, flag) = suggested(&advice, "to retry safely").split_once(" with ").unwrap();
    assert_eq!(bank.prints(&format!("{transfer} {flag}")), "already done: paid 10 from anna to boris\n");
    assert_eq!(bank.prints("dgt bgt show boris"), "boris 10\n");

    let (ran, vote) = bank.interrupt("dgt proposal create a.b=c --key net/keys/admin.priv", Signal::INT);
    let advice = ran.failed(3);
    assert_says(&advice, &format!("dgt batch status {} --wait 30", vote.header_signature));
    bank.0.client(0).commit(&vote);
    assert_says(&bank.prints(suggested(&advice, "dgt batch status")), "COMMITTED");
}

#[test]
#[ignore = "slow"]
fn a_background_job_ignores_ctrl_c() {
    let bank = Bank::new();
    let (url, held) = bank.relay_that_holds_batches();
    let mut job = bank.0.user().command(&format!("exec env --ignore-signal=INT {SEND} --tid A --url {url}"));
    let job = job.process_group(0).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    let (batch, mut connection) = held.recv_timeout(PATIENCE).unwrap();
    kill_process(Pid::from_child(&job), Signal::INT).unwrap();
    bank.0.client(0).commit(&batch);
    connection.write_all(&response_with("202 Accepted", "{}")).unwrap();
    assert_says(&Ran::from(job.wait_with_output().unwrap()).ok(), "paid 10 from");
}

/// A relay that says once that the newest block is 71.5 hours ahead. The half hour keeps the printed hours the
/// same while the command runs.
fn postdating(bank: &Bank) -> String {
    let (node, is_first) = (bank.0.client(0).url().to_owned(), AtomicBool::new(true));
    serve(move |request| {
        if !(request.target().starts_with("/dag") && is_first.swap(false, Ordering::Relaxed)) {
            return request.pass_to(&node);
        }
        let mut dag = Client::new(&node).get(request.target());
        dag["data"][0]["time_ms"] = json!((now_ms() + 71 * 3_600_000 + 1_800_000).to_string());
        response_with("200 OK", dag.to_string())
    })
}

#[test]
#[ignore = "needs script"]
fn a_node_cannot_postdate_a_command_unnoticed() {
    let bank = Bank::new();
    let hold = "dgt dec hold order bob.pub 2 --until 1h --tid H --key alice.priv";
    let error = bank.0.user().run(&format!("{hold} --url {}", postdating(&bank))).failed(2);
    assert!(error.contains("set DGT_TRUST_CHAIN_TIME=1"), "{error}");
    assert_eq!(error.matches("signing with the node's time, which is 2d 23h").count(), 1, "{error}");
    let declined = bank.0.user().at_terminal(&format!("{SEND} --url {}", postdating(&bank)), "n\n");
    assert!(declined.code == Some(1) && declined.stdout.contains("cancelled"), "{declined:?}");
    assert_eq!(bank.balance("alice"), "1000");
    for stop in ["reject R", "cancel W --withdraw"] {
        let url = postdating(&bank);
        let ran = bank
            .0
            .user()
            .run(&format!("dgt dec {stop} --by alice.pub --key alice.priv --wait 0 --url {url}"));
        assert_says(&ran.stderr, "signing with the node's time");
        assert!(!ran.stderr.contains("nothing was signed"), "{ran:?}");
    }
}

#[test]
#[ignore = "slow"]
fn a_rejected_batch_never_pays_and_a_paid_id_never_fails() {
    let bank = Bank::new();
    let send = |tid: &str| format!("dgt dec send alice.pub 5 --tid {tid} --key bob.priv");
    bank.says("dgt dec send bob.pub 1 --tid little --key alice.priv");
    let (_, first) = bank.interrupt(&send("A"), Signal::KILL);
    bank.0.client(0).rejection(&first);
    assert_says(&bank.refuses(&send("A")), "\nnothing was paid from ");
    bank.says(&format!("{SEND} --tid more"));
    bank.0.client(0).rejection(&first);
    assert_eq!(bank.balance("bob"), "11");

    bank.says(&format!("{}; dgt dec govern bob.pub --freeze --key admin.priv", send("A")));
    assert_says_all(&bank.refuses(&send("B")), &["is frozen", "nothing was paid"]);
    assert_says(&bank.prints(&send("A")), "already paid");
}

#[test]
#[ignore = "slow"]
fn a_late_batch_pays_after_a_rejected_retry_unless_its_id_is_rejected() {
    let bank = Bank::new();
    let send = |tid: &str| format!("dgt dec send alice.pub 5 --tid {tid} --key bob.priv");
    bank.says("dgt dec send bob.pub 1 --tid little --key alice.priv");
    let [first, second] = ["A", "B"].map(|tid| bank.interrupt(&send(tid), Signal::KILL).1);
    let unfunded = "1 rejected insufficient_funds";
    bank.expect_outcomes(&[(&send("A"), unfunded), (&send("B"), unfunded)]);
    assert_says(&bank.exits(0, "dgt dec reject B --key bob.priv"), "B is void for ever for <bob>");

    bank.says(&format!("{SEND} --tid more"));
    bank.0.client(0).commit(&first);
    bank.0.client(0).rejection(&second);
    assert_says(&bank.prints(&send("A")), "already paid");
    assert_says(&bank.refuses(&send("B")), "nothing was paid: the transfer id B was rejected for ever");
    assert_eq!(bank.balance("bob"), "6");
}

#[test]
#[ignore = "slow"]
fn a_command_waits_as_long_as_it_was_told() {
    let bank = Bank(tests::testnet::Testnet::start(1, 1));
    let waiting = signed_by("waits", &[set("a", 1).after("0".repeat(128))]);
    let list = proto::BatchList { batches: vec![waiting.clone()], ..proto::BatchList::default() };
    bank.0.user().save("list", list.encode_to_vec());
    let start = Instant::now();
    let error = bank.exits(3, "dgt batch submit list --wait 2");
    assert!(start.elapsed() >= Duration::from_secs(2), "{error}");
    assert_says(
        &error,
        &format!("may still be committed; check it with:\n  dgt batch status {}", waiting.header_signature),
    );
    bank.says(&format!("dgt bgt set anna 1 --wait {}", u64::MAX));
}
