//! Payments that are interrupted while they wait, and then repeated.

use std::io;
use std::net::{Shutdown, TcpStream};
use std::os::unix::process::ExitStatusExt as _;
use std::process::{Child, Stdio};
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::mpsc::channel;
use std::time::{Duration, Instant};

use ledger_types::proto::client as proto;
use prost::Message as _;
use rustix::process::{Pid, Signal, kill_process};
use serde_json::json;
use tests::binary::Ran;
use tests::client::Client;
use tests::front::{response, response_with, serve, serve_at};
use tests::load::{set, signed_by};
use tests::user::{assert_says, assert_says_all, suggested};
use tests::wait::{PATIENCE, now_ms};

use crate::applications::money::bank::Bank;

/// A command that waits for the answer to its post of a batch. The node has not seen the batch.
struct Stalled {
    command: Child,
    connection: TcpStream,
    batch: proto::Batch,
}

impl Stalled {
    /// Runs a command through a relay that holds back its first batch.
    fn start(bank: &Bank, line: &str) -> Self {
        let node = bank.0.client(0).url().to_owned();
        let ((hold, held), is_first) = (channel(), AtomicBool::new(true));
        let url = serve_at("127.0.0.1:0", move |request, client| {
            if request.posts_batches() && is_first.swap(false, Ordering::Relaxed) {
                return hold.send((client, request.body)).map_err(io::Error::other);
            }
            request.pipe(&node, client)
        });
        let user = bank.0.user().with("DGT_API_URL", url);
        let mut command = user.command(&format!("exec env --default-signal=INT {line}"));
        let command = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
        let (connection, body) = held.recv_timeout(PATIENCE).unwrap();
        let batch = proto::BatchList::decode(&body[..]).unwrap().batches.remove(0);
        Self { command, connection, batch }
    }

    /// Ends the command by a signal, or else by closing its connection. Returns its standard error and its batch.
    fn end(self, signal: Option<Signal>) -> (String, proto::Batch) {
        match signal {
            Some(signal) => kill_process(Pid::from_child(&self.command), signal).unwrap(),
            None => self.connection.shutdown(Shutdown::Both).unwrap(),
        }
        let output = self.command.wait_with_output().unwrap();
        assert_eq!(output.status.signal(), signal.map(Signal::as_raw), "{output:?}");
        assert!(!output.status.success());
        (Ran::from(output).stderr, self.batch)
    }
}

const SEND: &str = "dgt dec send bob.pub 10 --key alice.priv";

#[test]
#[ignore = "slow"]
fn a_rejected_new_attempt_keeps_the_record_of_an_old_run() {
    let bank = Bank::new();
    bank.0.client(0).commit(&Stalled::start(&bank, SEND).end(Some(Signal::TERM)).1);
    bank.says("dgt dec send bank1.pub 990 --key alice.priv; touch -d '1 day ago' .dgt/unfinished/*");
    for _ in 0..2 {
        assert_says_all(
            &bank.fails(SEND),
            &["goes on as a new attempt", "this run has failed, but the last run"],
        );
    }
    let failed = bank.run(&format!("{SEND} -F json"));
    let outcome: serde_json::Value = serde_json::from_str(&failed.stdout).unwrap();
    assert_eq!((outcome["outcome"].as_str(), outcome.get("final")), (Some("unknown"), None));
    assert!(!failed.stdout.contains("nothing was paid"), "{failed:?}");
    assert_says(&bank.refuses(&format!("{SEND} --strict")), "To run the command anyway, remove");
    // The record only seemed old, because the clock was wrong.
    assert_says(&bank.says(&format!("touch .dgt/unfinished/*; {SEND}")), "already done by the last run");
    assert_eq!(bank.balance("bob"), "10");
}

#[test]
#[ignore = "slow"]
fn a_retry_after_an_unread_receipt_pays_once() {
    let bank = Bank::new();
    let node = bank.0.client(0).url().to_owned();
    let without_receipts = serve(move |request| {
        if request.target().starts_with("/receipts") {
            response("403 Forbidden")
        } else {
            request.pass_to(&node)
        }
    });
    bank.expect_outcomes(&[
        (&format!("{SEND} --url {without_receipts}"), "0 unknown"),
        (SEND, "0 already_done"),
    ]);
    assert_eq!(bank.balance("bob"), "10");

    // Without `-F json`, exit code 0 is the outcome, so each run is a new payment.
    for _ in 0..2 {
        assert_says(&bank.says(&format!("{SEND} --url {without_receipts}")), "cannot tell whether");
    }
    bank.expect_outcomes(&[(SEND, "0 committed")]);
    assert_eq!(bank.balance("bob"), "40");

    // Only a run that has a record may advise a retry.
    let unread = format!("{SEND} -F json --url {without_receipts}");
    assert_says(&bank.says(&format!("HOME=/proc/none {unread}")), "do not run the command again");
    assert_says(&bank.says(&unread), "run the same command again");
}

#[test]
#[ignore = "slow"]
fn a_retry_after_a_kill_while_the_receipt_is_read_takes_effect_once() {
    let bank = Bank::new();
    bank.deploy_shop(None);
    for line in [SEND, "dgt contract call shop 1 --key alice.priv"] {
        let (node, (hold, held)) = (bank.0.client(0).url().to_owned(), channel());
        let url = serve_at("127.0.0.1:0", move |request, client| {
            if request.target().starts_with("/receipts") {
                return hold.send(client).map_err(io::Error::other);
            }
            request.pipe(&node, client)
        });
        let mut command = bank.0.user().command(&format!("exec {line} -F json --url {url}")).spawn().unwrap();
        let _connection = held.recv_timeout(PATIENCE).unwrap();
        command.kill().unwrap();
        command.wait().unwrap();
        bank.expect_outcomes(&[(line, "0 already_done"), (line, "0 committed")]);
    }
    assert_eq!(bank.balance("bob"), "20");
}

/// A relay that says once that the newest block is 71 hours ahead.
fn postdating(bank: &Bank) -> String {
    let (node, is_first) = (bank.0.client(0).url().to_owned(), AtomicBool::new(true));
    serve(move |request| {
        if !(request.target().starts_with("/dag") && is_first.swap(false, Ordering::Relaxed)) {
            return request.pass_to(&node);
        }
        let mut dag = Client::new(&node).get(request.target());
        dag["data"][0]["time_ms"] = json!((now_ms() + 71 * 3_600_000).to_string());
        response_with("200 OK", dag.to_string())
    })
}

#[test]
#[ignore = "needs script"]
fn a_node_cannot_postdate_a_command_unnoticed() {
    let bank = Bank::new();
    let hold = "dgt dec hold order bob.pub 2 --until 1h --key alice.priv";
    let error = bank.fails(&format!("{hold} --url {}", postdating(&bank)));
    assert_eq!(error.matches("signing with the node's time, which is 2days 2").count(), 1, "{error}");
    let asked = bank.0.user().at_terminal(&format!("{SEND} --url {}", postdating(&bank)), "n\n").stdout;
    assert!(asked.contains("cancelled") && !asked.contains("posting batch"), "{asked}");
    assert_eq!(bank.balance("alice"), "1000");
}

#[test]
#[ignore = "slow"]
fn nothing_was_paid_is_certain() {
    let bank = Bank::new();
    let (send, other) =
        ("dgt dec send alice.pub 5 --tid A --key bob.priv", "dgt dec send alice.pub 1 --key bob.priv");
    bank.says("dgt dec send bob.pub 1 --key alice.priv");
    let (_, first) = Stalled::start(&bank, send).end(Some(Signal::KILL));
    bank.0.client(0).rejection(&first);
    assert!(bank.fails(send).ends_with("\nnothing was paid\n"));
    bank.says(SEND);
    bank.0.client(0).rejection(&first);
    assert_eq!(bank.balance("bob"), "11");

    bank.says(&format!("{send}; dgt dec govern bob.pub --freeze --key admin.priv"));
    assert_says_all(&bank.fails(other), &["is frozen", "nothing was paid"]);
    let repeated = bank.fails(send);
    assert!(repeated.contains("already paid") && !repeated.contains("nothing was paid"), "{repeated}");
}

#[test]
#[ignore = "slow"]
fn no_repeat_says_that_nothing_was_paid_while_an_earlier_run_can_pay() {
    let bank = Bank::new();
    let send = |tid: &str| format!("dgt dec send alice.pub 5 --tid {tid} --key bob.priv");
    let (_, first) = Stalled::start(&bank, &send("A")).end(Some(Signal::KILL));
    let running = Stalled::start(&bank, &send("B"));
    assert_says(&bank.fails(&send("B")), "may still be made");
    let (_, second) = running.end(Some(Signal::KILL));
    for tid in ["A", "B", "A", "B"] {
        let error = bank.fails(&send(tid));
        assert!(error.contains("may still be made") && !error.contains("nothing was paid"), "{error}");
    }
    let reject = format!("{} --key bob.priv", suggested(&bank.run(&send("B")).stderr, "dgt dec reject"));
    assert_says(&bank.says(&reject), "B is void for ever for <bob>");

    bank.says(SEND);
    bank.0.client(0).commit(&first);
    assert_says(&bank.fails(&send("A")), "already paid");
    assert_says(&bank.fails(&send("B")), "nothing was paid: the transfer id B was rejected for ever");
    bank.0.client(0).rejection(&second);
    assert_eq!(bank.balance("bob"), "5");
    assert_eq!(bank.run("ls .dgt/unfinished").ok(), "");
}

#[test]
#[ignore = "slow"]
fn a_lost_run_leaves_no_doubt_once_it_has_expired() {
    let bank = Bank::new();
    let send = "dgt dec send alice.pub 5 --tid A --key bob.priv";
    Stalled::start(&bank, &format!("{send} --valid 2")).end(Some(Signal::KILL));
    bank.0.user().wait_for(&format!("{send} 2>&1 || true"), "\nnothing was paid\n");
    assert_eq!(bank.run("ls .dgt/unfinished").ok(), "");
}

#[test]
#[ignore = "slow"]
fn a_payment_that_was_posted_twice_is_made_once_after_a_rejection() {
    let bank = Bank::new();
    let (node, (hold, held), posts) = (bank.0.client(0).url().to_owned(), channel(), AtomicUsize::new(0));
    // It has lost the first copy, and then learns of its rejection while the second is on its way.
    let restarted = serve(move |request| {
        if request.posts_batches() {
            posts.fetch_add(1, Ordering::Relaxed);
            hold.send(request.body).unwrap();
            return response("202 Accepted");
        }
        if !request.target().starts_with("/batch_statuses") {
            return request.pass_to(&node);
        }
        let [id]: [String; 1] = serde_json::from_slice(&request.body).unwrap();
        let status = if posts.load(Ordering::Relaxed) < 2 { "UNKNOWN" } else { "INVALID" };
        let statuses = json!({"data": [{"id": id, "invalid_transactions": [], "status": status}]});
        response_with("200 OK", statuses.to_string())
    });
    let error = bank.fails(&format!("{SEND} --url {restarted}"));
    bank.0.client(0).commit(&proto::BatchList::decode(&held.recv().unwrap()[..]).unwrap().batches[0]);
    bank.says(SEND);
    assert_eq!(bank.balance("bob"), "10");
    assert_says_all(&error, &["INVALID", "may still be made"]);
}

#[test]
#[ignore = "slow"]
fn a_retry_that_drops_its_id_pays_once() {
    let bank = Bank::new();
    bank.says("dgt bgt set anna 100; dgt bgt set boris 0");
    for (command, flag, received) in [
        (SEND, "--tid", "dgt dec balance bob.pub"),
        ("dgt bgt trans anna boris 10", "--nonce", "dgt bgt show boris | cut -d' ' -f2"),
    ] {
        let (_, first) = Stalled::start(&bank, &format!("{command} {flag} 2024-5")).end(Some(Signal::KILL));
        let (advice, _) = Stalled::start(&bank, command).end(Some(Signal::INT));
        assert_says(&advice, &format!("{flag} 2024-5"));
        bank.0.client(0).commit(&first);
        assert_says(&bank.says(command), "already done by the last run");
        assert_eq!(bank.run(received).ok(), "10\n", "{command}");
    }
    Stalled::start(&bank, &format!("{SEND} --tid may")).end(Some(Signal::KILL));
    assert_says(
        &bank.says(&format!("{SEND} --tid mya")),
        "had the id may. This run uses another transfer id, so this is a second payment",
    );
    bank.says(&format!("{SEND} --tid may"));
    assert_eq!(bank.run("ls .dgt/unfinished").ok(), "");
}

#[test]
#[ignore = "slow"]
fn the_same_command_again_pays_once() {
    let bank = Bank::new();
    bank.says(
        "dgt proposal create dgt.dec.faucet=10 --key net/keys/admin.priv
        dgt bgt set anna 100; dgt bgt set boris 0
        dgt dec token define GOLD --key alice.priv",
    );
    for (command, received) in [
        (SEND, "dgt dec balance bob.pub"),
        ("dgt dec faucet bank1.pub 10 --key alice.priv", "dgt dec balance bank1.pub"),
        ("dgt dec token mint GOLD 10 --key alice.priv", "dgt dec token list -F csv | tail -1 | cut -d, -f3"),
        ("dgt bgt trans anna boris 10", "dgt bgt show boris | cut -d' ' -f2"),
    ] {
        // The repeat overtakes the first run.
        let (_, first) = Stalled::start(&bank, command).end(Some(Signal::INT));
        bank.says(&format!("{command} --wait 20"));
        bank.0.client(0).decide(&first);
        assert_eq!(bank.run(received).ok(), "10\n", "{command}");
        // The first run is committed before the repeat, and had no time for advice.
        let (_, first) = Stalled::start(&bank, command).end(Some(Signal::KILL));
        bank.0.client(0).commit(&first);
        let retry = bank.run(command);
        assert_says(&retry.stderr, "already done by the last run");
        assert_eq!(retry.ok(), format!("COMMITTED {}\n", first.header_signature));
        assert_eq!(bank.run(received).ok(), "20\n", "{command}");
    }
    assert_eq!(bank.run("ls .dgt/unfinished").ok(), "");

    // A script may well make two equal payments at once.
    let running = Stalled::start(&bank, SEND);
    assert_says(&bank.says(SEND), "another process is running the same command");
    bank.0.client(0).commit(&running.end(None).1);
    assert_eq!(bank.balance("bob"), "40");

    // An hour later, it may as well be meant as a second payment.
    bank.says("touch -d '1 hour ago' .dgt/unfinished/*");
    for _ in 0..2 {
        assert_says(&bank.refuses(SEND), "to pay a second time, remove");
    }
    bank.says(&format!("touch -d '1 day ago' .dgt/unfinished/*; {SEND}"));
    assert_eq!(bank.balance("bob"), "50");

    // Without a transfer id, other options would make a second transaction.
    let faucet = "dgt dec faucet bank2.pub 1 --key alice.priv";
    Stalled::start(&bank, faucet).end(None);
    assert_says(
        &bank.refuses(&format!("{faucet} --valid 900")),
        "Repeat the last run with its original options",
    );

    let ignoring = Stalled::start(&bank, &format!("env --ignore-signal=INT {SEND}"));
    kill_process(Pid::from_child(&ignoring.command), Signal::INT).unwrap();
    ignoring.end(None);

    let (advice, first) = Stalled::start(&bank, "dgt bgt trans anna boris 1").end(None);
    bank.0.client(0).commit(&first);
    assert_says(&bank.fails(suggested(&advice, "dgt bgt trans anna boris 1 --nonce")), "already done");
    let (advice, _) =
        Stalled::start(&bank, "dgt proposal create a.b=c --key net/keys/admin.priv").end(Some(Signal::INT));
    assert_says(&advice, "dgt batch status");
}

#[test]
#[ignore = "slow"]
fn a_command_waits_as_long_as_it_was_told() {
    let bank = Bank(tests::testnet::Testnet::start(1, 1));
    let waiting = signed_by("waits", &[set("a", 1).after("0".repeat(128))]);
    let list = proto::BatchList { batches: vec![waiting.clone()], ..proto::BatchList::default() };
    bank.0.user().save("list", list.encode_to_vec());
    let start = Instant::now();
    let error = bank.fails("dgt batch submit list --wait 2");
    assert!(start.elapsed() >= Duration::from_secs(2), "{error}");
    assert_says(
        &error,
        &format!("may still be committed; check it with:\n  dgt batch status {}", waiting.header_signature),
    );
    bank.says(&format!("dgt bgt set anna 1 --wait {}", u64::MAX));
}

mod long {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn the_advice_after_an_interruption_pays_once() {
        let bank = Bank::new();
        for (round, signal) in [Some(Signal::INT), Some(Signal::TERM), None].into_iter().enumerate() {
            let (advice, batch) = Stalled::start(&bank, SEND).end(signal);
            assert!(
                advice.starts_with(&format!("posting batch {}: pay 10", batch.header_signature)),
                "{advice}"
            );
            assert_eq!(advice.matches("may still be committed").count(), 1, "{advice}");
            // Another machine has only the advice.
            let repeat = format!("HOME=$PWD/other {}", suggested(&advice, "dgt dec send"));
            bank.0.client(0).commit(&batch);
            assert_says(&bank.run(suggested(&advice, "dgt batch status")).ok(), "COMMITTED");
            let retried = bank.fails(&repeat);
            let verdict =
                retried.split_once('\n').filter(|(progress, _)| progress.starts_with("posting batch"));
            let (first, rest) = verdict.and_then(|(_, verdict)| verdict.split_once('\n')).expect(&retried);
            assert!(first.starts_with("already paid at "), "{retried}");
            assert_says(first, " sent 10 from <alice> to <bob>. This retry changed nothing.");
            assert!(rest.starts_with("error: ") && !rest.contains("already paid"), "{retried}");
            let outcome = bank.run(&format!("{repeat} -F json"));
            assert_eq!(outcome.code, Some(1));
            assert_says_all(&outcome.stdout, &["\"already_done\"", "\\nalready paid at "]);
            for other in [repeat.replace(" 10 ", " 11 "), repeat.replace("bob.pub", "bank1.pub")] {
                let refusal = bank.fails(&other);
                assert!(refusal.contains("NOT executed") && !refusal.contains("already paid"), "{refusal}");
            }
            assert_says(&bank.fails(suggested(&advice, "dgt dec send")), "already paid");
            assert_eq!(bank.balance("bob"), (10 * round + 10).to_string());
        }
        // Every outcome has been reported, so this is a new payment.
        bank.says(SEND);
        assert_eq!(bank.balance("bob"), "40");
        Stalled::start(&bank, SEND).end(Some(Signal::INT));
        assert_says(&bank.says(&format!("{SEND} --tid chosen-later")), "so this is a second payment");
    }
}
