//! Fuzzes the modules of contracts.

use std::sync::OnceLock;

use contracts::{CompiledModule, strip};
use ledger_types::contract::{Contract, ContractError, ContractModule as _, Invocation, LoadError, Run};
use ledger_types::family::{ApplyError, Context, FamilyDescription, FamilyRegistry, TransactionFamily};
use ledger_types::proto::client::TransactionHeader;
use ledger_types::{PublicKey, Transaction, TransactionId};
use txfamilies::{MemoryContext, Registry};

const FUEL: u64 = 400_000;
/// The vectors' contracts write here.
const PREFIX: &str = "bb0000";

/// A module that one node accepts and another cannot compile or run would stop the chain. So would one whose result
/// depends on anything but its code.
pub fn contract_module(input: &[u8]) -> bool {
    let stripped = strip(input, None);
    let module = match CompiledModule::new(input) {
        Err(LoadError::Invalid(reason)) => {
            assert!(!reason.contains(char::is_control), "{reason:?}");
            return false;
        }
        module => module.expect("an accepted module must compile"),
    };
    let first = run(&module);
    assert!(!matches!(first.outcome, Err(ContractError::Fault(_))), "{first:?}");
    assert!(first.fuel == FUEL || first.fuel < FUEL && first.outcome != Err(ContractError::OutOfFuel));
    assert_eq!(run(&module), first, "the second instance was not fresh");
    let stripped = stripped.expect("an accepted module can be stripped");
    if stripped != input {
        assert_eq!(run(&CompiledModule::new(&stripped).expect("stripping must do no harm")), first);
    }
    true
}

fn run(module: &CompiledModule) -> Run {
    let everything = vec![String::new()];
    let header = TransactionHeader { inputs: everything.clone(), outputs: everything, ..Default::default() };
    // An address in hex is of most use to a module of Sabre.
    let payload = format!("{PREFIX:0<70}").into();
    let transaction =
        Transaction::unsigned(TransactionId::ZERO, PublicKey::Ed25519([1; 32]), header, payload);
    let family = AsFamily { module, run: OnceLock::new() };
    MemoryContext::new(0).apply(&family, &transaction).expect("the family accepts everything");
    family.run.into_inner().expect("the family should have run")
}

/// A [`MemoryContext`] declares addresses only for a family.
struct AsFamily<'a> {
    module: &'a CompiledModule,
    run: OnceLock<Run>,
}

impl TransactionFamily for AsFamily<'_> {
    fn describe(&self) -> FamilyDescription {
        FamilyDescription { names: &[], version: "", namespaces: &[], commands: &[] }
    }

    fn apply(&self, transaction: &Transaction, context: &mut dyn Context) -> Result<(), ApplyError> {
        let contract = Contract {
            code: Vec::new(),
            versions: Vec::new(),
            writes: vec![PREFIX.parse().expect("the prefix should be valid")],
            calls: ledger_types::contract::Callee::ALL.to_vec(),
            fuel: FUEL,
            sabre: false,
            paused: false,
        };
        let (name, version, payload) = ("fuzz", "1", &transaction.payload);
        let tables = &ledger_types::contract::Tables { names: vec!["t".to_owned()], adopt: Vec::new() };
        let invocation =
            Invocation { name, contract: &contract, transaction, version, payload, families: &Registry };
        self.run.get_or_init(|| self.module.run_with(&invocation, tables, context));
        Ok(())
    }
}

impl FamilyRegistry for AsFamily<'_> {
    fn find(&self, _: &str, _: &str) -> Option<&dyn TransactionFamily> {
        Some(self)
    }

    fn describe_all(&self) -> Vec<FamilyDescription> {
        Vec::new()
    }
}
