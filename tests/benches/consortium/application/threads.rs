//! The callers in Rust. `callers.py` and `callers.mjs` do the same.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::thread::JoinHandle;

use dgt_client::api::SimulationRequest;
use dgt_client::{Client, Declare, Signer, Wallet, sign_final};
use ledger_types::PrivateKey;
use ledger_types::signature::Curve;
use serde_json::json;
use tests::load::key;
use tests::wait::PATIENCE;
use txfamilies::container::Value;
use txfamilies::dec::AccountId;

use super::{Application, Running, Work};

/// The rows that each caller creates, and then updates in turn.
const ROWS: usize = 4;

pub(super) struct Threads {
    progress: Arc<Progress>,
    threads: Vec<JoinHandle<()>>,
}

#[derive(Default)]
struct Progress {
    calls: AtomicU64,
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
    pub(super) fn start(application: &Application, urls: &[&str], payer: &PrivateKey) -> Self {
        let Application { callers, work, simulate_each, .. } = *application;
        let client = |url: &&str| {
            let builder = Client::builder(url);
            if simulate_each { builder } else { builder.gathering() }.build().expect("a node's URL")
        };
        let clients: Vec<Client> = urls.iter().map(client).collect();
        let progress = Arc::new(Progress::default());
        let spawn = |(number, client): (usize, &Client)| {
            let caller = Caller {
                client: client.clone(),
                signer: client.signer(payer).expect("asking for whom a key signs"),
                key: key(Curve::Ed25519, &format!("application {number}")),
                number,
                simulates: simulate_each,
            };
            let progress = Arc::clone(&progress);
            #[allow(clippy::disallowed_methods, reason = "`calls` notices a thread that has panicked")]
            std::thread::spawn(move || {
                for turn in (0..).take_while(|_| !progress.is_over.load(Ordering::Relaxed)) {
                    caller.perform(work, turn);
                    progress.calls.fetch_add(1, Ordering::Relaxed);
                }
            })
        };
        let threads = (0..callers).zip(clients.iter().cycle()).map(spawn).collect();
        Self { progress, threads }
    }
}

impl Running for Threads {
    fn calls(&mut self) -> u64 {
        assert!(!self.threads.iter().any(JoinHandle::is_finished), "a call has failed");
        self.progress.calls.load(Ordering::Relaxed)
    }
}

impl Drop for Threads {
    fn drop(&mut self) {
        self.progress.is_over.store(true, Ordering::Relaxed);
        self.threads.drain(..).for_each(|thread| drop(thread.join()));
    }
}

impl Caller {
    fn perform(&self, work: Work, turn: usize) {
        let (id, value) = (format!("own-{}-{}", self.number, turn % ROWS), format!("{turn}.25"));
        match work {
            Work::Call if turn < ROWS => self.call(&json!({"create": {"id": id}})),
            Work::Call => self.call(&json!({"update": {"ids": [id], "value": value}})),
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
