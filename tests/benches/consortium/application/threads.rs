//! The callers in Rust. `callers.py` and `callers.mjs` do the same.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::thread::JoinHandle;
use std::time::Instant;

use dgt_client::api::SimulationRequest;
use dgt_client::{Client, Declare, Signer, Wallet, sign_final};
use ledger_types::signature::Curve;
use ledger_types::{NetworkId, PrivateKey};
use serde_json::json;
use tests::gateway::Gateway;
use tests::load::key;
use tests::user::User;
use tests::wait::PATIENCE;
use txfamilies::container::Value;
use txfamilies::dec::AccountId;

use super::pace::Pace;
use super::{Application, Options, Running, Work};

/// The rows that each caller creates before the load begins, and then updates in turn.
const ROWS: usize = 4;

pub(super) struct Threads {
    progress: Arc<Progress>,
    threads: Vec<JoinHandle<()>>,
    /// Stops after the threads.
    gateway: Option<Gateway>,
}

struct Progress {
    pace: Pace,
    latencies_ms: Mutex<Vec<f64>>,
    is_over: AtomicBool,
}

struct Caller {
    client: Client,
    /// It pays and puts.
    signer: Signer,
    /// It calls the contract.
    key: PrivateKey,
    number: usize,
    simulates: bool,
}

impl Threads {
    pub(super) fn with_library(
        application: &Application,
        urls: &[&str],
        id: NetworkId,
        payer: &PrivateKey,
    ) -> Self {
        let (work, simulates) = (application.work, application.options == Options::Defaults);
        let client = |url: &&str| {
            let builder = Client::builder(url).network_id(id);
            if simulates { builder } else { builder.gathering() }.build().expect("a node's URL")
        };
        let clients: Vec<Client> = urls.iter().map(client).collect();
        Self::start(application, |number| {
            let client = clients[number % clients.len()].clone();
            let signer = client.signer(payer).expect("asking for whom a key signs");
            let key = key(Curve::Ed25519, &format!("application {number}"));
            let caller = Caller { client, signer, key, number, simulates };
            move |turn| caller.perform(work, turn)
        })
    }

    /// All calls have one signer and an idempotency key, and go to the first node.
    pub(super) fn with_gateway(application: &Application, urls: &[&str], user: &User) -> Self {
        assert!(
            application.work == Work::Call && application.options == Options::Defaults,
            "--library gateway works only with --work call and --options defaults"
        );
        user.ok("[ -f app.priv ] || dgt keygen app --key-dir .");
        let gateway = Gateway::start(user, urls, "--key app.priv --contract assets");
        let caller = gateway.app();
        let mut threads = Self::start(application, |number| {
            let caller = caller.clone();
            move |turn| {
                let body =
                    json!({"steps": [{"call": {"contract": "assets", "payload": command(number, turn)}}]});
                let outcome = caller.put(&format!("/writes?key={number}-{turn}"), &body).json();
                assert_eq!(outcome["outcome"], "committed", "{outcome}");
            }
        });
        threads.gateway = Some(gateway);
        threads
    }

    /// `caller` gets a thread's number, and returns the function that makes that thread's calls.
    fn start<Call: Fn(usize) + Send + Sync + 'static>(
        application: &Application,
        caller: impl Fn(usize) -> Call,
    ) -> Self {
        let callers: Vec<Call> = (0..application.callers).map(caller).collect();
        std::thread::scope(|scope| {
            for call in &callers {
                scope.spawn(move || (0..ROWS).for_each(call));
            }
        });
        let progress = Arc::new(Progress {
            pace: Pace::of(application),
            latencies_ms: Mutex::default(),
            is_over: AtomicBool::new(false),
        });
        let spawn = |call: Call| {
            let progress = Arc::clone(&progress);
            std::thread::spawn(move || progress.run(call))
        };
        let threads = callers.into_iter().map(spawn).collect();
        Self { progress, threads, gateway: None }
    }
}

impl Progress {
    fn run(&self, call: impl Fn(usize)) {
        for turn in ROWS.. {
            let due = self.pace.next_call();
            loop {
                if self.is_over.load(Ordering::Relaxed) {
                    return;
                }
                let Some(remaining) = due.checked_duration_since(Instant::now()) else { break };
                std::thread::park_timeout(remaining);
            }
            call(turn);
            let latency_ms = due.elapsed().as_secs_f64() * 1e3;
            self.latencies_ms.lock().expect("invariant: no holder panics").push(latency_ms);
        }
    }
}

impl Running for Threads {
    fn take_latencies(&mut self) -> Vec<f64> {
        assert!(!self.threads.iter().any(JoinHandle::is_finished), "a call has failed");
        std::mem::take(&mut self.progress.latencies_ms.lock().expect("invariant: no holder panics"))
    }
}

impl Drop for Threads {
    fn drop(&mut self) {
        self.progress.is_over.store(true, Ordering::Relaxed);
        self.threads.iter().for_each(|thread| thread.thread().unpark());
        self.threads.drain(..).for_each(|thread| drop(thread.join()));
    }
}

/// The id of the row that a caller changes in a turn, and the row's new value.
fn row(number: usize, turn: usize) -> (String, String) {
    (format!("own-{number}-{}", turn % ROWS), format!("{turn}.25"))
}

/// A caller's command for the contract `assets` in a turn.
fn command(number: usize, turn: usize) -> serde_json::Value {
    let (id, value) = row(number, turn);
    if turn < ROWS { json!({"create": {"id": id}}) } else { json!({"update": {"ids": [id], "value": value}}) }
}

impl Caller {
    fn perform(&self, work: Work, turn: usize) {
        let (id, value) = row(self.number, turn);
        match work {
            Work::Call => self.call(&command(self.number, turn)),
            Work::Pay => {
                let (payee, invoice) = (AccountId::of_text(&id), format!("{}-{turn}", self.number));
                Wallet::new(self.signer.clone()).pay(payee, 1.into(), &invoice).expect("paying");
            }
            Work::Put => {
                let row = [id, "Meier".to_owned(), value].map(Value::Text).to_vec();
                let put = self.client.prepare_put("orders", vec![row]).expect("preparing a row");
                let batch = self.signer.sign([put]).expect("signing a row");
                self.client.commit(&batch, PATIENCE).expect("committing a row");
            }
        }
    }

    fn call(&self, command: &serde_json::Value) {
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
}
