//! Runs a transaction of a project's test on the real module.

use std::sync::atomic::{AtomicUsize, Ordering};

use anyhow::Result;
use bytes::Bytes;
use contracts::CompiledModule;
use ledger_types::contract::{Contract, ContractError, ContractModule as _, Invocation, MAX_FUEL, Tables};
use ledger_types::external::parse_writes;
use ledger_types::family::{
    ApplyError, Context, ContextError, DecodedValues, FamilyDescription, FamilyRegistry, TransactionFamily,
};
use ledger_types::proto::client::TransactionHeader;
use ledger_types::user::User;
use ledger_types::{Address, NetworkId, Protocol, PublicKey, Transaction, TransactionId};
use serde_json::json;
use txfamilies::container::{Declaration, DefinitionSlot};

use super::manifest::Project;
use super::record::{Call, Event, Outcome, Record, Values};

/// What the module did, in the terms of a record, and its fuel.
pub(super) fn replay(
    project: &Project,
    (module, tables): (&CompiledModule, &[Declaration]),
    record: &Record,
) -> Result<(Outcome, u64)> {
    // The run would report this as a failure of the module.
    contracts::check_stack()?;
    let name = project.name();
    let contract = Contract {
        code: Vec::new(),
        versions: vec![record.version.clone()],
        writes: parse_writes(&json!(record.writes))?,
        calls: project.calls().to_vec(),
        fuel: MAX_FUEL,
        sabre: false,
        paused: false,
    };
    // A test's host adopts every container that the test has added. Those that the contract creates there have the id 0.
    let added = record.reads.values().flatten().filter_map(|value| match DefinitionSlot::decode(value) {
        Ok(DefinitionSlot::Live(definition)) if definition.id != TransactionId::ZERO => Some(definition.id),
        _ => None,
    });
    let tables =
        Tables { names: tables.iter().map(|table| table.name.to_string()).collect(), adopt: added.collect() };
    let (id, signer) = (record.transaction_id.parse()?, record.signer.parse()?);
    let transaction =
        Transaction::unsigned(id, signer, TransactionHeader::default(), record.payload.clone().into());
    let script = Script { calls: &record.calls, made: AtomicUsize::new(0) };
    let invocation = Invocation {
        name,
        contract: &contract,
        transaction: &transaction,
        version: &record.version,
        payload: &transaction.payload,
        families: &script,
    };
    let mut ledger = Ledger {
        record,
        network_id: record.network_id.parse()?,
        own_events: format!("contract/{name}/"),
        changes: Values::new(),
        events: Vec::new(),
        outputs: Vec::new(),
        decoded: DecodedValues::default(),
    };
    let run = module.run_with(&invocation, &tables, &mut ledger);
    let Ledger { changes, events, outputs, .. } = ledger;
    let outcome = match run.outcome {
        Ok(()) if script.made.into_inner() < record.calls.len() => Outcome::Rejected(OTHER_CALLS.into()),
        Ok(()) => Outcome::Applied { changes, events, outputs },
        Err(ContractError::Rejected(text)) if text.starts_with("panicked at ") => Outcome::Panicked(text),
        Err(ContractError::Rejected(text)) => Outcome::Rejected(text),
        Err(error) => Outcome::Rejected(error.message(name) + &cause(&error)),
    };
    Ok((outcome, run.fuel))
}

/// Explains the errors that only a module can have.
fn cause(error: &ContractError) -> String {
    match error {
        ContractError::MayNotCall(_) => {
            " (see `calls` in Cargo.toml; of container, only put and delete)".into()
        }
        ContractError::Failed(trap) | ContractError::Fault(trap) => {
            format!(" ({trap}; a module has 32 KiB of stack and 16 MiB of memory)")
        }
        _ => String::new(),
    }
}

const OTHER_CALLS: &str = "the module does not make the calls that the test made";

/// Plays every family that the contract calls, as the test did.
struct Script<'a> {
    calls: &'a [Call],
    made: AtomicUsize,
}

impl FamilyRegistry for Script<'_> {
    fn find(&self, _: &str, _: &str) -> Option<&dyn TransactionFamily> {
        Some(self)
    }

    fn describe_all(&self) -> Vec<FamilyDescription> {
        Vec::new()
    }
}

impl TransactionFamily for Script<'_> {
    fn describe(&self) -> FamilyDescription {
        FamilyDescription { names: &[], version: "", namespaces: &[], commands: &[] }
    }

    fn apply(&self, transaction: &Transaction, context: &mut dyn Context) -> Result<(), ApplyError> {
        let is_same = |call: &&Call| {
            call.family == transaction.header.family_name && call.payload == transaction.payload
        };
        let call = self.calls.get(self.made.fetch_add(1, Ordering::Relaxed)).filter(is_same);
        let call = call.ok_or_else(|| ApplyError::invalid(OTHER_CALLS))?;
        for (address, value) in &call.changes {
            let address =
                address.parse().map_err(|_| ApplyError::invalid("the record has an invalid address"))?;
            match value {
                Some(value) => context.set(address, value.clone().into()),
                None => context.delete(address),
            }?;
        }
        for (kind, attributes, data) in call.events.clone().map_err(ApplyError::Invalid)? {
            context.add_event(&kind, attributes.into_iter().collect(), data.into())?;
        }
        Ok(())
    }
}

/// The ledger as the test saw it.
struct Ledger<'a> {
    record: &'a Record,
    network_id: NetworkId,
    /// How the types of the contract's own events begin.
    own_events: String,
    changes: Values,
    events: Vec<Event>,
    outputs: Vec<Vec<u8>>,
    decoded: DecodedValues,
}

impl Context for Ledger<'_> {
    fn get(&mut self, address: &Address) -> Result<Option<Bytes>, ContextError> {
        let address = address.to_string();
        let value = self.changes.get(&address).or_else(|| self.record.reads.get(&address));
        let unread =
            || ContextError::State(format!("the module reads {address}, which the test did not read"));
        Ok(value.ok_or_else(unread)?.clone().map(Bytes::from))
    }

    fn set(&mut self, address: Address, value: Bytes) -> Result<(), ContextError> {
        self.changes.insert(address.to_string(), Some(value.into()));
        Ok(())
    }

    fn delete(&mut self, address: Address) -> Result<(), ContextError> {
        self.changes.insert(address.to_string(), None);
        Ok(())
    }

    fn add_event(
        &mut self,
        kind: &str,
        attributes: Vec<(String, String)>,
        data: Bytes,
    ) -> Result<(), ContextError> {
        if let Some(kind) = kind.strip_prefix(&self.own_events) {
            self.events.push((kind.into(), attributes.into_iter().collect(), data.into()));
        }
        Ok(())
    }

    fn add_receipt_data(&mut self, data: Bytes) -> Result<(), ContextError> {
        self.outputs.push(data.into());
        Ok(())
    }

    fn setting(&mut self, key: &str) -> Result<Option<String>, ContextError> {
        Ok(self.record.settings.get(key).cloned())
    }

    fn user(&mut self, key: &PublicKey) -> Result<Option<User>, ContextError> {
        Ok(self.record.users.get(&key.to_string()).and_then(|text| {
            let mut words = text.split(' ').map(str::to_owned);
            Some(User { member: words.next()?.parse().ok()?, label: words.next(), roles: words.collect() })
        }))
    }

    fn count_steps(&mut self, _: usize) -> Result<(), ContextError> {
        Ok(())
    }

    fn decoded(&mut self) -> &mut DecodedValues {
        &mut self.decoded
    }

    fn protocol(&self) -> Protocol {
        Protocol::NEWEST
    }

    fn network_id(&self) -> NetworkId {
        self.network_id
    }

    fn block_time_ms(&self) -> u64 {
        self.record.time_ms
    }
}
