//! Measures whether the prices of contracts fit their time: `cargo bench --bench fuel [-- WORD]`.
//!
//! Each case of `fuel.txt` is a contract that repeats one operation. A ledger with real files builds and commits blocks
//! that call it, so the CPU time includes the state tree and the stores, but no signatures. The first cases fill the
//! state and measure ordinary code. Of the others, WORD selects those that have it in their title.
#![allow(
    clippy::print_stdout,
    clippy::unwrap_used,
    clippy::panic,
    reason = "a benchmark prints its results and panics on failure"
)]

#[path = "../quick/execution/chain.rs"]
#[allow(dead_code, reason = "only the tests need the rest")]
mod chain;

use std::sync::Arc;

use chain::{Chain, network_with};
use data_encoding::HEXLOWER;
use ledger_types::signature::Curve;
use ledger_types::{PrivateKey, contract};
use tests::contract_runs::{Recorder, call, deployment};
use tests::contract_vectors::{Vector, parse};
use tests::load::key;
use tests::measure::{CpuTimes, calibrate, words};
use tests::money::{emission, pay, payout};
use tests::workspace;
use txfamilies::container::{self, Column, ColumnType, Identifier, TableOptions, TableSchema, Value, Verb};
use txfamilies::dec::{self, AccountId};
use txfamilies::{UnsignedTransaction, sign_batch};

/// The CPU time for each case.
const SECONDS: f64 = 0.7;
const ORDINARY: usize = 1;

fn main() {
    let word = words().nth(1).unwrap_or_default();
    let text = std::fs::read_to_string(workspace::root().join("tests/benches/fuel.txt")).unwrap();
    println!("calibration, this run");
    calibrate();
    let bench = Bench::new();
    let payloads = bench.prepare_callees();
    let mut ordinary = f64::NAN;
    println!("ns/fuel  ratio  µs each  fuel each");
    for (number, mut case) in parse(&text).into_iter().enumerate() {
        if number > ORDINARY && !case.title.contains(&word) {
            continue;
        }
        payloads.iter().for_each(|(key, payload)| case.set(key, &HEXLOWER.encode(payload)));
        let (seconds, fuel, operations) = bench.measure(&mut case, number as u16);
        let ns = seconds * 1e9 / fuel;
        if number == ORDINARY {
            ordinary = ns;
        }
        let ratio = if number < ORDINARY { String::new() } else { format!("{:.1}", ns / ordinary) };
        let (us_each, fuel_each) = (seconds * 1e6 / operations, fuel / operations);
        println!("{ns:>7.2} {ratio:>6} {us_each:>8.3} {fuel_each:>10.0}  {}", case.title);
    }
}

struct Bench {
    chain: Chain,
    recorder: Arc<Recorder>,
    admin: PrivateKey,
}

impl Bench {
    fn new() -> Self {
        let recorder = Arc::new(Recorder::default());
        let chain = Chain::with_families(&network_with(Some(3), &[]).unwrap(), recorder.clone());
        Self { chain, recorder, admin: key(Curve::Ed25519, "admin") }
    }

    /// Gives the contract `rich` coins, and creates a container. Returns the payloads for calls and signatures.
    fn prepare_callees(&self) -> Vec<(&'static str, Vec<u8>)> {
        let [own, rich] =
            [self.admin.public_key(), contract::signer("rich")].map(|key| AccountId::of_key(&key));
        let order = |command| dec::Payload::new(command, self.chain.header().time_ms);
        self.block(&[emission(own), payout(rich, 1_000_000)].map(|it| order(it).transaction(own)));

        let [name, id, text] = ["rows", "id", "text"].map(|name| name.parse::<Identifier>().unwrap());
        let columns = vec![Column::new(id.clone(), ColumnType::Long), Column::new(text, ColumnType::String)];
        let options = TableOptions { writers: container::Writers::Anyone, ..TableOptions::default() };
        let payload = |verb| container::Payload::new(name.clone(), verb);
        self.block(
            &[payload(Verb::Create(TableSchema::new(columns, &[id]).unwrap(), options)).transaction()],
        );
        let row = |id| vec![Value::Integer(id), Value::Text("text".into())];
        let put = |rows| payload(Verb::Put((0..rows).map(row).collect())).encode();

        // Each takes 100 bytes: a signature, then its key.
        let signed = |curve| -> Vec<u8> {
            let keys = (0..500).map(|number| key(curve, &number.to_string()));
            let hex: String = keys
                .map(|key| format!("{}{:0<72}", key.sign(b"abc"), key.public_key().to_string()))
                .collect();
            HEXLOWER.decode(hex.as_bytes()).unwrap()
        };
        vec![
            ("pay", order(pay(own, 1)).encode(rich)),
            ("put_one", put(1)),
            ("put_many", put(1_000)),
            ("ed25519", signed(Curve::Ed25519)),
            ("secp256k1", signed(Curve::Secp256k1)),
        ]
    }

    /// Returns the seconds, the fuel and the number of operations.
    fn measure(&self, case: &mut Vector, number: u16) -> (f64, f64, f64) {
        self.block(&deployment(case, number).1);
        let call = call(case);
        let count = case.number("transactions");
        let block = |block| {
            let numbered = |index| call.clone().with_nonce(format!("{block} {index}"));
            self.block(&(0..count).map(numbered).collect::<Vec<_>>())
        };
        // The first block loads the module.
        block(0);
        self.recorder.take_notes();
        let (mut seconds, mut blocks) = (0.0, 0);
        while seconds < SECONDS || blocks < case.number("blocks") {
            blocks += 1;
            seconds += block(blocks);
        }
        let fuel: u64 = self.recorder.take_notes().runs.values().map(|run| run.fuel).sum();
        (seconds, fuel as f64, (blocks * count * case.number("times")) as f64)
    }

    /// Commits one batch, which is executed on one thread. Returns the CPU time.
    fn block(&self, transactions: &[UnsignedTransaction]) -> f64 {
        let Self { chain, admin, .. } = self;
        let candidates = chain.candidates(&[sign_batch(admin, transactions)], true);
        let slot = chain.slot(chain.header().time_ms + 1);
        let cpu = || CpuTimes::of(std::process::id().cast_signed()).total();
        let before = cpu();
        let (built, _) = chain.ledger().build(&chain.head().id, &slot, &candidates, usize::MAX).unwrap();
        assert_eq!(built.block().rejections().next(), None);
        chain.ledger().commit(&[built]).unwrap();
        cpu() - before
    }
}
