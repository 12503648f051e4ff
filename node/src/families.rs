//! The transaction families of a node: the built-in ones, and those of the program that embeds it.

use std::path::Path;
use std::sync::Arc;

use anyhow::{Result, bail, ensure};
use genesis::Genesis;
use ledger::{GenesisBlock, OpenOptions};
use ledger_types::contract::{ContractEngine, sabre};
use ledger_types::family::{ApplyError, Context, FamilyDescription, FamilyRegistry, TransactionFamily};
use ledger_types::{Protocol, Transaction};

const NAMESPACE_CHARS: usize = 6;

/// Returns the options for opening a ledger with no size limits and with the built-in transaction families.
pub fn ledger_options(directory: &Path, genesis: &Genesis) -> OpenOptions {
    OpenOptions {
        directory: directory.to_owned(),
        map_bytes: 0,
        file_bytes: 0,
        rebuild: false,
        check_bytes: u64::MAX,
        genesis: GenesisBlock {
            lineage: genesis.lineage.clone(),
            cfg_hash: genesis.cfg_hash,
            time_ms: genesis.time_ms,
            batches: genesis.batches.clone(),
        },
        registry: Arc::new(contracts::Families::default()),
    }
}

pub(crate) struct Families {
    built_in: contracts::Families,
    added: Vec<AddedFamily>,
}

impl Families {
    /// Fails if an added family could be mistaken for another one, or could change the state of a built-in one. Added
    /// families may share a namespace, as two versions of one family do.
    pub(crate) fn with(added: Vec<Box<dyn TransactionFamily>>) -> Result<Self> {
        let mut families = Self { built_in: contracts::Families::default(), added: Vec::new() };
        for family in added {
            let description = family.describe();
            families.check(&description)?;
            families.added.push(AddedFamily { description, family });
        }
        Ok(families)
    }

    fn check(&self, new: &FamilyDescription) -> Result<()> {
        let FamilyDescription { names, version, namespaces, .. } = *new;
        let Some(family) = names.first() else { bail!("a transaction family needs a name") };
        let built_in = self.built_in.describe_all();
        for name in names {
            let is_built_in =
                *name == sabre::FAMILY || built_in.iter().any(|other| other.names.contains(name));
            ensure!(!is_built_in, "family {family}: the name {name} belongs to a built-in family");
            ensure!(self.find(name, version).is_none(), "family {name} {version} was added twice");
        }
        for namespace in namespaces {
            let is_hex = namespace.bytes().all(|byte| matches!(byte, b'0'..=b'9' | b'a'..=b'f'));
            ensure!(
                is_hex && namespace.len() == NAMESPACE_CHARS,
                "family {family}: the namespace {namespace:?} is not {NAMESPACE_CHARS} lower-case hex characters"
            );
            let is_built_in = built_in.iter().any(|other| other.namespaces.contains(namespace));
            ensure!(!is_built_in, "family {family}: the namespace {namespace} belongs to a built-in family");
        }
        Ok(())
    }
}

impl FamilyRegistry for Families {
    fn find(&self, name: &str, version: &str) -> Option<&dyn TransactionFamily> {
        let is_meant =
            |it: &&AddedFamily| it.description.version == version && it.description.names.contains(&name);
        self.built_in.find(name, version).or_else(|| self.added.iter().find(is_meant).map(|it| it as _))
    }

    fn describe_all(&self) -> Vec<FamilyDescription> {
        let added = self.added.iter().map(|it| it.description);
        self.built_in.describe_all().into_iter().chain(added).collect()
    }

    fn contracts(&self) -> Option<&dyn ContractEngine> {
        self.built_in.contracts()
    }

    fn relaunch(&self) -> Option<&dyn TransactionFamily> {
        self.built_in.relaunch()
    }
}

/// Confines a family to its namespaces. The ledger lets it write to any output that a client declares, so a mistake in
/// it could otherwise change the committee or a balance.
struct AddedFamily {
    description: FamilyDescription,
    family: Box<dyn TransactionFamily>,
}

impl TransactionFamily for AddedFamily {
    fn describe(&self) -> FamilyDescription {
        self.description
    }

    fn since(&self) -> Protocol {
        self.family.since()
    }

    fn takes_roles(&self) -> bool {
        self.family.takes_roles()
    }

    fn steps_per_byte(&self) -> usize {
        self.family.steps_per_byte()
    }

    fn apply(&self, transaction: &Transaction, context: &mut dyn Context) -> Result<(), ApplyError> {
        let is_own = |output: &String| self.description.namespaces.iter().any(|own| output.starts_with(own));
        if !transaction.header.outputs.iter().all(is_own) {
            return Err(ApplyError::invalid("An output is outside the namespaces of the family"));
        }
        self.family.apply(transaction, context)
    }
}
