//! The container into which rows are imported.

use std::io::Write;

use anyhow::{Context as _, Result, bail, ensure};
use ledger_types::{PublicKey, TransactionId};
use txfamilies::container::{
    Column, Definition, DefinitionSlot, Identifier, TableOptions, TableSchema, Verb,
};

use super::holding::similar_container;
use super::pipeline::BatchPipeline;
use super::remote;
use super::writer::ContainerWriter;
use crate::parties::users;

/// A container that the signing key may write to. It might not exist on the ledger yet.
pub(super) struct ImportTarget {
    pub(super) definition: Definition,
    pub(super) exists: bool,
}

impl ImportTarget {
    pub(super) fn existing(writer: &ContainerWriter, name: &Identifier) -> Result<Self> {
        let found = writer.nodes.retry(|node| remote::find(node, name))?;
        // After a typo, `--create` could publish what is private in the container that was meant.
        let unknown = || match similar_container(writer, name) {
            Some(similar) => format!("there is no container {name}; did you mean {similar}?"),
            None => format!("{}, or add --create to create it from the file", remote::unknown(name)),
        };
        Self::writable(writer, found.with_context(unknown)?)
    }

    /// The container with this name and schema, or the plan for one. Returns `None` if the name is taken by a container
    /// with other columns or another key.
    pub(super) fn find_or_plan(
        writer: &ContainerWriter,
        name: &Identifier,
        schema: &TableSchema,
        options: &TableOptions,
    ) -> Result<Option<Self>> {
        let drops = match writer.nodes.retry(|node| remote::slot(node, name))? {
            None => 0,
            Some(DefinitionSlot::Dropped { was_private: true, .. }) => {
                bail!("a dropped container {name} had private columns, so its name cannot be used again")
            }
            Some(DefinitionSlot::Dropped { drops, .. }) => drops,
            // The callers' advice to choose another name would publish the values.
            Some(DefinitionSlot::Live(found)) if found.options.private.is_some() => {
                bail!("{name} exists and has private columns: import a file into it, without --create")
            }
            Some(DefinitionSlot::Live(found)) => {
                let fits = found.name == *name && has_same_rows(&found.schema, schema);
                return fits.then(|| Self::writable(writer, *found)).transpose();
            }
        };
        let creator = (TransactionId::ZERO, writer.public_key(), writer.now_ms());
        let definition = Definition::first((name.clone(), drops), creator, schema.clone(), options.clone());
        Ok(Some(Self { definition, exists: false }))
    }

    pub(super) fn create_if_missing(
        self,
        out: &mut dyn Write,
        writer: &ContainerWriter,
    ) -> Result<Definition> {
        if self.exists {
            return Ok(self.definition);
        }
        let Definition { name, schema, options, .. } = self.definition;
        BatchPipeline::commit_one(writer, &writer.payload(&name, Verb::Create(schema, options)))?;
        writeln!(out, "{name}: created")?;
        writer.definition(&name)
    }

    fn writable(writer: &ContainerWriter, definition: Definition) -> Result<Self> {
        let key = writer.public_key();
        let name = &definition.name;
        if let Some(contract) = &definition.contract {
            bail!(
                "{name} is a table of contract {contract:?}, and only calls of that contract can change it"
            );
        }
        let user = |key: &PublicKey| match &writer.signer.user {
            Some(user) => Ok(Some(user.clone())),
            None => writer.nodes.retry(|node| users::find(node, key, writer.now_ms())),
        };
        ensure!(
            definition.admits(&key, user)?,
            "{key} is not a writer of {name}; see `dgt container show {name}`"
        );
        Ok(Self { definition, exists: true })
    }
}

/// Whether the schemas are equal except for their indexes.
fn has_same_rows(one: &TableSchema, other: &TableSchema) -> bool {
    let unindexed = |column: &Column| Column { indexed: false, ..column.clone() };
    one.key() == other.key() && one.columns().iter().map(unindexed).eq(other.columns().iter().map(unindexed))
}
