//! Payments that are interrupted while they wait, and then repeated.

use std::io::{BufRead as _, BufReader, Read as _, copy};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::os::unix::process::ExitStatusExt as _;
use std::process::{Child, Stdio};
use std::sync::mpsc::channel;
use std::time::{Duration, Instant};

use ledger_types::proto::client as proto;
use ledger_types::signature::Curve;
use prost::Message as _;
use rustix::process::{Pid, Signal, kill_process};
use tests::binary::Ran;
use tests::load::{key, set};
use txfamilies::sign_batch;

use crate::money::bank::{Bank, has, suggested};
use crate::money::network::shell_command;

/// A command that waits for the answer to its post of a batch. The node has not seen the batch.
struct Stalled {
    command: Child,
    connection: TcpStream,
    batch: proto::Batch,
}

impl Stalled {
    /// Runs a command through a relay that holds back its first batch.
    fn start(bank: &Bank, line: &str) -> Self {
        let node = bank.0.client(0).url().trim_start_matches("http://").to_owned();
        let relay = TcpListener::bind("127.0.0.1:0").unwrap();
        let url = format!("http://{}", relay.local_addr().unwrap());
        let (hold, held) = channel();
        std::thread::spawn(move || {
            let mut hold = Some(hold);
            for client in relay.incoming().map(Result::unwrap) {
                let mut reader = BufReader::new(client.try_clone().unwrap());
                match hold.take_if(|_| reader.fill_buf().unwrap().starts_with(b"POST /batches")) {
                    Some(hold) => hold.send((client, posted_batch(reader))).unwrap(),
                    None => pass_on(reader, client, &node),
                }
            }
        });
        let mut command = shell_command(&bank.0, 0, &format!("exec env --default-signal=INT {line}"));
        let command =
            command.env("DGT_API_URL", url).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
        let (connection, batch) = held.recv_timeout(Duration::from_secs(60)).unwrap();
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

fn posted_batch(mut request: BufReader<TcpStream>) -> proto::Batch {
    let headers = (&mut request).lines().map(Result::unwrap).take_while(|line| !line.is_empty());
    let length = headers.filter_map(|line| line.strip_prefix("content-length: ")?.parse().ok()).last();
    let mut body = vec![0; length.unwrap()];
    request.read_exact(&mut body).unwrap();
    proto::BatchList::decode(&body[..]).unwrap().batches.remove(0)
}

fn pass_on(mut request: BufReader<TcpStream>, client: TcpStream, node: &str) {
    let node = TcpStream::connect(node).unwrap();
    let answer = node.try_clone().unwrap();
    std::thread::spawn(move || copy(&mut &answer, &mut &client));
    std::thread::spawn(move || copy(&mut request, &mut &node).and_then(|_| node.shutdown(Shutdown::Both)));
}

const SEND: &str = "dgt dec send bob.pub 10 --key alice.priv";

#[test]
#[ignore = "slow"]
fn the_advice_after_an_interruption_pays_once() {
    let bank = Bank::new();
    for (round, signal) in [Some(Signal::INT), Some(Signal::TERM), None].into_iter().enumerate() {
        let (advice, batch) = Stalled::start(&bank, SEND).end(signal);
        assert!(advice.starts_with(&format!("posting batch {}: pay 10", batch.header_signature)), "{advice}");
        assert_eq!(advice.matches("may still be committed").count(), 1, "{advice}");
        // Another machine has only the advice.
        let repeat = format!("HOME=$PWD/other {}", suggested(&advice, "dgt dec send"));
        bank.0.client(0).commit(&batch);
        has(&bank.run(suggested(&advice, "dgt batch status")).ok(), "COMMITTED");
        has(&bank.fails(&repeat), "and not paid again: paid 10 from <alice> to <bob>");
        for other in [repeat.replace(" 10 ", " 11 "), repeat.replace("bob.pub", "bank1.pub")] {
            let refusal = bank.fails(&other);
            assert!(refusal.contains("NOT executed") && !refusal.contains("already paid"), "{refusal}");
        }
        has(&bank.fails(suggested(&advice, "dgt dec send")), "already paid");
        assert_eq!(bank.balance("bob"), (10 * round + 10).to_string());
    }
    // Every outcome has been reported, so this is a new payment.
    bank.says(SEND);
    assert_eq!(bank.balance("bob"), "40");
    Stalled::start(&bank, SEND).end(Some(Signal::INT));
    has(&bank.says(&format!("{SEND} --tid chosen-later")), "so this is a second payment");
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
        has(&advice, &format!("{flag} 2024-5"));
        bank.0.client(0).commit(&first);
        has(&bank.says(command), "already done by the last run");
        assert_eq!(bank.run(received).ok(), "10\n", "{command}");
    }
    Stalled::start(&bank, &format!("{SEND} --tid may")).end(Some(Signal::KILL));
    has(&bank.says(&format!("{SEND} --tid mya")), "had the id may, so this is a second payment");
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
        has(&retry.stderr, "already done by the last run");
        assert_eq!(retry.ok(), format!("COMMITTED {}\n", first.header_signature));
        assert_eq!(bank.run(received).ok(), "20\n", "{command}");
    }
    assert_eq!(bank.run("ls .dgt/unfinished").ok(), "");

    // A script may well make two equal payments at once.
    let running = Stalled::start(&bank, SEND);
    has(&bank.says(SEND), "another process is running the same command");
    bank.0.client(0).commit(&running.end(None).1);
    assert_eq!(bank.balance("bob"), "40");

    // An hour later, it may as well be meant as a second payment.
    bank.says("touch -d '1 hour ago' .dgt/unfinished/*");
    for _ in 0..2 {
        has(&bank.refuses(SEND), "to pay a second time, remove");
    }
    bank.says(&format!("touch -d '1 day ago' .dgt/unfinished/*; {SEND}"));
    assert_eq!(bank.balance("bob"), "50");

    // Without a transfer id, other options would make a second transaction.
    let faucet = "dgt dec faucet bank2.pub 1 --key alice.priv";
    Stalled::start(&bank, faucet).end(None);
    has(&bank.refuses(&format!("{faucet} --valid 900")), "repeat it unchanged");

    let ignoring = Stalled::start(&bank, &format!("env --ignore-signal=INT {SEND}"));
    kill_process(Pid::from_child(&ignoring.command), Signal::INT).unwrap();
    ignoring.end(None);

    let (advice, first) = Stalled::start(&bank, "dgt bgt trans anna boris 1").end(None);
    bank.0.client(0).commit(&first);
    has(&bank.fails(suggested(&advice, "dgt bgt trans anna boris 1 --nonce")), "already done");
    let (advice, _) =
        Stalled::start(&bank, "dgt proposal create a.b=c --key net/keys/admin.priv").end(Some(Signal::INT));
    has(&advice, "dgt batch status");
}

#[test]
#[ignore = "slow"]
fn a_command_waits_as_long_as_it_was_told() {
    let bank = Bank(tests::testnet::Testnet::start(1, 1));
    let waiting = sign_batch(&key(Curve::Ed25519, "waits"), &[set("a", 1).after("0".repeat(128))]);
    let list = proto::BatchList { batches: vec![waiting.clone()], ..proto::BatchList::default() };
    std::fs::write(bank.0.home(0).scratch("list"), list.encode_to_vec()).unwrap();
    let start = Instant::now();
    let error = bank.fails("dgt batch submit list --wait 2");
    assert!(start.elapsed() >= Duration::from_secs(2), "{error}");
    has(
        &error,
        &format!("may still be committed; check it with:\n  dgt batch status {}", waiting.header_signature),
    );
    bank.says(&format!("dgt bgt set anna 1 --wait {}", u64::MAX));
}
