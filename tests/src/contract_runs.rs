//! Runs [vectors](crate::contract_vectors) on a ledger: the transactions that deploy and call one, and an engine that
//! notes what it does, since a block does not show fuel.

use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::Bytes;
use contracts::Engine;
use data_encoding::HEXLOWER;
use ledger_types::contract::sabre::Execution;
use ledger_types::contract::{self, ContractEngine, ContractModule, Invocation, LoadError, Run, Tables};
use ledger_types::family::{Context, FamilyDescription, FamilyRegistry, TransactionFamily};
use ledger_types::{Hash, TransactionId};
use parking_lot::{Mutex, RwLock};
use txfamilies::{Registry, UnsignedTransaction, code, settings};

use crate::contract_vectors::Vector;

/// Gives the vector's contract a name and a prefix of its own. Returns the hashes of its parts, and the transactions
/// that store them, followed by the vote.
pub fn deployment(vector: &mut Vector, number: u16) -> (Vec<Hash>, Vec<UnsignedTransaction>) {
    if vector.text("name").is_empty() {
        vector.set("name", &format!("v{number:03}"));
    }
    let [high, low] = number.to_be_bytes();
    vector.set("prefix", &format!("bb{number:04x}"));
    vector.set("escaped", &format!(r"\bb\{high:02x}\{low:02x}"));
    let (hashes, mut transactions): (Vec<_>, Vec<_>) = code::parts(&vector.module()).into_iter().unzip();
    vector.set("code", &hashes.iter().map(|hash| format!(r#""{hash}""#)).collect::<Vec<_>>().join(","));
    vector.set("allowed", &vector.number("allowance").to_string());
    transactions.push(settings::propose(
        &contract::key(&vector.text("name")),
        &vector.text("definition"),
        "",
    ));
    (hashes, transactions)
}

/// The transaction that calls the vector's contract.
pub fn call(vector: &mut Vector) -> UnsignedTransaction {
    let mut payload = match vector.text("hex") {
        hex if hex.is_empty() => vector.text("payload").into_bytes(),
        hex => HEXLOWER.decode(hex.as_bytes()).unwrap(),
    };
    vector.set("payload_bytes", &payload.len().to_string());
    let version = vector.text("wrapped");
    if !version.is_empty() {
        payload = Execution { name: vector.text("name"), version, payload: payload.into() }.into_payload();
    }
    let [inputs, outputs] =
        ["inputs", "outputs"].map(|key| vector.text(key).split_whitespace().map(str::to_owned).collect());
    let transaction = UnsignedTransaction::new(&vector.text("family"), &vector.text("version"), &[], payload);
    UnsignedTransaction { inputs, outputs, ..transaction }.with_nonce(vector.text("name"))
}

/// The node's families.
#[derive(Default)]
pub struct Recorder {
    engine: RwLock<Engine>,
    notes: Arc<Mutex<Notes>>,
}

#[derive(Default)]
pub struct Notes {
    pub runs: BTreeMap<TransactionId, Run>,
    /// Why the module with these parts is invalid.
    pub refusals: BTreeMap<Vec<Hash>, String>,
    /// How many parts the engine has read, because it did not remember their module.
    pub parts_read: usize,
}

impl Recorder {
    /// What happened since the last call.
    pub fn take_notes(&self) -> Notes {
        std::mem::take(&mut self.notes.lock())
    }

    pub fn empty_cache(&self) {
        *self.engine.write() = Engine::default();
    }
}

impl FamilyRegistry for Recorder {
    fn find(&self, name: &str, version: &str) -> Option<&dyn TransactionFamily> {
        Registry.find(name, version)
    }

    fn describe_all(&self) -> Vec<FamilyDescription> {
        Registry.describe_all()
    }

    fn contracts(&self) -> Option<&dyn ContractEngine> {
        Some(self)
    }
}

impl ContractEngine for Recorder {
    fn load(
        &self,
        parts: &[Hash],
        read: &mut dyn FnMut(&Hash) -> Option<Bytes>,
    ) -> Result<Arc<dyn ContractModule>, LoadError> {
        let loaded = self.engine.read().load(parts, &mut |part| {
            self.notes.lock().parts_read += 1;
            read(part)
        });
        if let Err(LoadError::Invalid(reason)) = &loaded {
            self.notes.lock().refusals.insert(parts.to_vec(), reason.clone());
        }
        Ok(Arc::new(Recorded { module: loaded?, notes: self.notes.clone() }))
    }
}

struct Recorded {
    module: Arc<dyn ContractModule>,
    notes: Arc<Mutex<Notes>>,
}

impl ContractModule for Recorded {
    fn run(&self, invocation: &Invocation<'_>, context: &mut dyn Context) -> Run {
        self.run_with(invocation, &Tables::default(), context)
    }

    fn run_with(&self, invocation: &Invocation<'_>, tables: &Tables, context: &mut dyn Context) -> Run {
        let run = self.module.run_with(invocation, tables, context);
        self.notes.lock().runs.insert(invocation.transaction.id, run.clone());
        run
    }

    fn schema(&self) -> Option<&str> {
        self.module.schema()
    }

    fn since(&self) -> ledger_types::Protocol {
        self.module.since()
    }
}
