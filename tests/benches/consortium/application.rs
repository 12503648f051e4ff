//! Measures a contract as an application calls it through the library: each call is a batch of its own, and returns its
//! receipt.

use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::time::{Duration, Instant};

use dgt_client::api::SimulationRequest;
use dgt_client::{Client, Declare, sign_final};
use ledger_types::PrivateKey;
use ledger_types::signature::Curve;
use serde_json::{Value, json};
use tests::load::key;
use tests::measure::{Figures, Gauge, Output, Shape, number_from_env};
use tests::testnet::Testnet;
use tests::wait::PATIENCE;

use super::{Full, contracts, runs};

const THREADS: usize = 64;
/// The rows that each thread creates, and then updates in turn.
const ROWS: usize = 4;
const LONE_CALLS: usize = 51;
const SECONDS: u64 = 30;

pub(super) fn measure(full: &Full, shape: Shape, output: &mut Output) {
    let mut stand = contracts::prepare(shape, full.shaping.links(), &["assets"], false);
    let run = |_| {
        stand.begin();
        run_once(stand.network(), full.simulate_each)
    };
    let runs: Vec<Figures> = (0..runs()).map(run).collect();
    let setting = [("what", "application".to_owned()), ("shape", shape.to_string())];
    output.show(&format!("{shape}, {THREADS} threads that call through the library"), &setting, &runs);
}

/// A thread of the application.
struct Caller {
    client: Client,
    key: PrivateKey,
    number: usize,
    simulates: bool,
}

impl Caller {
    fn call(&self, command: &Value) {
        let batch = if self.simulates {
            let request =
                SimulationRequest::new("assets", "1.0", command.to_string(), &self.key.public_key());
            let prepared = self.client.prepare(&request, Declare::Namespaces).expect("simulating a call");
            sign_final(&self.key, [prepared.transaction]).expect("signing a call")
        } else {
            self.client.sign_call(&self.key, "assets", "1.0", command.to_string()).expect("signing a call")
        };
        self.client.commit_for_receipts(&batch, PATIENCE).expect("committing a call");
    }

    fn id(&self, turn: usize) -> String {
        format!("own-{}-{}", self.number, turn % ROWS)
    }

    fn update(&self, turn: usize) {
        self.call(&json!({"update": {"ids": [self.id(turn)], "value": format!("{turn}.25")}}));
    }
}

fn run_once(network: &Testnet, simulates: bool) -> Figures {
    let client = |node: usize| {
        let builder = Client::builder(network.client(node).url());
        if simulates { builder } else { builder.gathering() }.build().expect("a node's URL")
    };
    let clients: Vec<Client> = network.running().into_iter().map(client).collect();
    let caller = |(number, client): (usize, &Client)| Caller {
        client: client.clone(),
        key: key(Curve::Ed25519, &format!("application {number}")),
        number,
        simulates,
    };
    let callers: Vec<Caller> = (0..THREADS).zip(clients.iter().cycle()).map(caller).collect();
    std::thread::scope(|scope| {
        for caller in &callers {
            scope.spawn(|| (0..ROWS).for_each(|row| caller.call(&json!({"create": {"id": caller.id(row)}}))));
        }
    });

    let (gauge, calls, is_over) = (Gauge::on(network), AtomicU32::new(0), AtomicBool::new(false));
    let span = Duration::from_secs(number_from_env("DGT_BENCH_SECONDS", SECONDS));
    let (before, began) = (gauge.look(), Instant::now());
    std::thread::scope(|scope| {
        for caller in &callers {
            scope.spawn(|| {
                for turn in (0..).take_while(|_| !is_over.load(Ordering::Relaxed)) {
                    caller.update(turn);
                    calls.fetch_add(1, Ordering::Relaxed);
                }
            });
        }
        std::thread::sleep(span);
        is_over.store(true, Ordering::Relaxed);
    });
    let (seconds, used, calls) =
        (began.elapsed().as_secs_f64(), gauge.look().since(&before), f64::from(calls.into_inner()));

    let lone = |turn: usize| {
        let began = Instant::now();
        callers[0].update(turn);
        began.elapsed()
    };
    let mut times: Vec<Duration> = (0..LONE_CALLS).map(lone).collect();
    times.sort();
    let mut figures = Figures::from([
        ("committed_per_second", calls / seconds),
        ("cpu_us_per_tx", used.cpu.total() * 1e6 / calls),
        ("lone_call_ms", times[LONE_CALLS / 2].as_secs_f64() * 1e3),
    ]);
    for (thread, seconds) in used.cpu.threads() {
        figures.add(format!("cpu_us_per_tx/{thread}"), seconds * 1e6 / calls);
    }
    figures
}
