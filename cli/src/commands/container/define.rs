//! `dgt container create` and `alter`.

use std::collections::BTreeSet;
use std::io::Write;
use std::path::Path;
use std::str::FromStr;

use anyhow::{Context as _, Error, Result, bail, ensure};
use clap::Args;
use dgt_client::ContainerChanges;
use ledger_types::user::Group;
use ledger_types::{Protocol, PublicKey};
use query::ColumnList;
use txfamilies::container::{
    Alteration, Column, Definition, Groups, Identifier, TableOptions, TableSchema, Verb, Writers,
};

use super::edit::{pair, position};
use super::erasure::{age_in_words, confirm_expiry};
use super::holding;
use super::names::new_name;
use super::remote;
use super::writer::{ContainerWriter, print_effect};
use crate::ask::tell;
use crate::connection::client::Connection;
use crate::duration::{self, DurationError};
use crate::outcome::{Outcome, Report};
use crate::output::printable;
use crate::parties::acting;
use crate::parties::member_ids::as_id;
use crate::parties::{contract_keys, names};
use crate::writing::commit::BatchRejected;
use crate::writing::signing::Signing;
use dgt::home::keys::read_public;

#[derive(Debug, Args)]
pub(crate) struct CreateContainer {
    /// The container's name.
    #[arg(value_parser = new_name)]
    name: Identifier,
    /// The columns in SQL syntax, such as "ts TIMESTAMP, meter STRING, value DOUBLE, PRIMARY KEY (ts, meter)". For
    /// amounts, use a type such as DECIMAL(12,2). The values of a column with PRIVATE stay off the ledger.
    columns: String,
    /// Expire rows at this age, such as 90d. The primary key must begin with a TIMESTAMP column.
    #[arg(long, value_name = "AGE", default_value = "forever")]
    keep: KeepTime,
    /// Index a column for SQL queries; may be repeated.
    #[arg(long, value_name = "COLUMN", value_delimiter = ',')]
    index: Vec<Identifier>,
    /// Forbid changing or deleting rows.
    #[arg(long)]
    insert_only: bool,
    /// Allow this key to write, in addition to the owner: a public key, a public key file, a name such as alpha/teller-7,
    /// contract:NAME, the users of member:NAME or member:NAME:ROLE, or '*' for anyone; may be repeated.
    #[arg(long, value_name = "KEY")]
    writer: Vec<String>,
    /// A member whose nodes get the private values, in addition to the owner: its name, public key or .pub file; may
    /// be repeated.
    #[arg(long, value_name = "KEY")]
    holder: Vec<String>,
    #[command(flatten)]
    signing: Signing,
}

impl CreateContainer {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<Report> {
        let list = column_list(&self.columns)?;
        let parsed = list.schema().map_err(Error::msg)?;
        let mut columns = parsed.columns().to_vec();
        for name in &self.index {
            ensure!(
                list.private.iter().all(|it| it.name != *name),
                "the private column {name} cannot be indexed"
            );
            columns[position(&parsed, name)?].indexed = true;
        }
        let key: Vec<_> = parsed.key_columns().map(|column| column.name.clone()).collect();
        let schema = TableSchema::new(columns, &key).map_err(Error::msg)?;
        let writers = new_writers(&self.signing.connection, &self.writer)?;
        let (writers, groups) = Writers::parse_under(Protocol::NEWEST, &writers).map_err(Error::msg)?;
        let private = holding::privacy(&self.signing.connection, &schema, list.private, &self.holder)?;
        let options = TableOptions { keep_ms: self.keep.0, insert_only: self.insert_only, writers, private };
        options.check(&schema).map_err(Error::msg)?;
        let writer = ContainerWriter::connect(&self.signing, &[])?;
        if self.exists_as(&writer, &schema, &options, &groups)? {
            return self.unchanged(out);
        }
        if let Some(privacy) = &options.private {
            let is_role = writer.signer.actor().is_some();
            ensure!(
                !is_role || !privacy.holders.is_empty(),
                "no node would store the private values, because the container's owner would be a role, and a role \
                 has no nodes. Add --holder with the name of the role's member"
            );
            if writer.signer.user.as_ref().is_some_and(|user| !privacy.holders.contains(&user.member)) {
                tell(
                    "note: the role's own member is not a --holder, so that member's nodes can neither write nor \
                     read the private values",
                );
            }
            let holders = privacy.holders.iter().copied().chain((!is_role).then(|| writer.public_key()));
            holding::describe(&writer, BTreeSet::from_iter(holders))?;
            if let Some(age) = options.keep_ms.map(age_in_words) {
                tell(format_args!(
                    "note: all holders will erase the private values of each row at the age of {age}"
                ));
            }
        }
        let payload = writer.payload(&self.name, Verb::Create(schema.clone(), options.clone()));
        let error = match writer.send_with(out, (&payload, &groups), None, &[]) {
            Ok(sent) => return print_effect(out, sent, format_args!("created the container {}", self.name)),
            Err(error) => error,
        };
        // The batch of another run may have come first.
        if BatchRejected::code_of(&error).is_some() && self.exists_as(&writer, &schema, &options, &groups)? {
            return self.unchanged(out);
        }
        Err(error)
    }

    /// Whether the signer owns a container that is exactly as the command would create it.
    fn exists_as(
        &self,
        writer: &ContainerWriter,
        public: &TableSchema,
        options: &TableOptions,
        groups: &Groups,
    ) -> Result<bool> {
        let Some(found) = writer.nodes.retry(|node| remote::find(node, &self.name))? else {
            return Ok(false);
        };
        let schema = match &options.private {
            Some(privacy) => privacy.ledger_schema(public).map_err(Error::msg)?,
            None => public.clone(),
        };
        let is_own = found.owner == writer.public_key() && found.contract.is_none();
        Ok(is_own && found.schema == schema && found.options == *options && found.groups == *groups)
    }

    fn unchanged(&self, out: &mut dyn Write) -> Result<Report> {
        writeln!(out, "the container {} already exists with this definition", self.name)?;
        Ok(Report::of(Outcome::Unchanged))
    }
}

#[derive(Debug, Args)]
pub(crate) struct AlterContainer {
    /// The container's name.
    name: Identifier,
    /// Append columns, such as "unit STRING, checked BOOL". They are NULL in existing rows.
    #[arg(long, value_name = "COLUMNS")]
    add: Vec<String>,
    /// Rename a column; may be repeated.
    #[arg(long, value_name = "OLD=NEW", value_parser = renaming)]
    rename: Vec<(Identifier, Identifier)>,
    /// Add an index; may be repeated.
    #[arg(long, value_name = "COLUMN", value_delimiter = ',')]
    index: Vec<Identifier>,
    /// Remove the index on a column; may be repeated.
    #[arg(long, value_name = "COLUMN", value_delimiter = ',')]
    drop_index: Vec<Identifier>,
    /// Expire rows at this age, such as 90d, or keep them `forever`.
    #[arg(long, value_name = "AGE")]
    keep: Option<KeepTime>,
    /// Add a writer: a public key, a public key file, a name such as alpha/teller-7, contract:NAME, the users of
    /// member:NAME or member:NAME:ROLE, or '*' for anyone; may be repeated.
    #[arg(long, value_name = "KEY")]
    writer: Vec<String>,
    /// Remove a writer; may be repeated.
    #[arg(long, value_name = "KEY")]
    drop_writer: Vec<String>,
    /// Transfer the container to a new owner, given as a public key, a public key file, a name such as alpha,
    /// the role member:NAME:ROLE, or contract:NAME.
    #[arg(long, value_name = "KEY")]
    owner: Option<String>,
    /// Add a holder, who gets all private values, also the older ones; may be repeated.
    #[arg(long, value_name = "KEY")]
    holder: Vec<String>,
    /// Remove a holder, whose nodes then erase the private values; may be repeated.
    #[arg(long, value_name = "KEY")]
    drop_holder: Vec<String>,
    /// Remove a holder even if no other holder is known to store all private values. Also let --keep expire
    /// stored rows.
    #[arg(long)]
    force: bool,
    #[command(flatten)]
    signing: Signing,
}

impl AlterContainer {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<Report> {
        let writer = ContainerWriter::connect(&self.signing, &[])?;
        let definition = writer.definition(&self.name)?;
        let node = &self.signing.connection;
        let changes = self.changes(&definition)?;
        if changes.are_made(&definition) {
            writeln!(out, "the container {} already has these changes", self.name)?;
            return Ok(Report::of(Outcome::Unchanged));
        }
        let plan = changes.plan(&definition).map_err(Error::msg)?;
        let alteration = &plan.alteration;
        ensure!(*alteration != Alteration::default(), "nothing to change; see `dgt container alter --help`");
        if definition.options.private.is_some() {
            let owner =
                self.owner.as_deref().map(|owner| contract_keys::named_by(node, owner)).transpose()?;
            ensure!(
                owner.flatten().is_none(),
                "a contract cannot own a container with private columns. The owner is always a holder of the private \
                 values. A contract runs on every validator, so the values would not stay private"
            );
            if plan.keeps_old_owner {
                tell(format_args!(
                    "note: {} is insert-only, so its previous owner remains a holder of the private values",
                    definition.name
                ));
            }
            // A role has no nodes.
            let is_role = self.owner.as_ref().is_some_and(|owner| owner.starts_with(Group::PREFIX));
            let owner = alteration.owner.filter(|_| !is_role);
            let holders = alteration.holders.iter().flatten().copied().chain(owner);
            holding::describe(&writer, holders.filter(|key| !definition.is_holder(key)))?;
        }
        if let Some(staying) = plan.holders_after_loss(&definition) {
            if !self.force {
                holding::check_removal(&writer, &definition, staying.clone())?;
            }
            holding::describe_dropped(&writer, &definition, &staying, self.force)?;
        }
        let old_age_ms = definition.options.keep_ms.unwrap_or(u64::MAX);
        // An insert-only container rejects a lower age.
        if let Some(age_ms) = alteration.keep_ms.flatten()
            && age_ms < old_age_ms
            && !definition.options.insert_only
            && !self.force
        {
            TableOptions { keep_ms: Some(age_ms), ..Default::default() }
                .check(&definition.schema)
                .map_err(Error::msg)?;
            node.require_current()?;
            confirm_expiry(&writer, &definition, age_ms)?;
        }
        let payload = writer.payload_for(&definition, Verb::Alter(plan.alteration));
        let sent = writer.send_with(out, (&payload, &plan.groups), None, &[])?;
        print_effect(out, sent, format_args!("altered the container {}", self.name))
    }

    /// The flags, with keys in place of names and files.
    fn changes(&self, definition: &Definition) -> Result<ContainerChanges> {
        let (node, present) = (&self.signing.connection, definition.writer_texts());
        let has_holders = self.holder.len() + self.drop_holder.len() > 0;
        ensure!(
            !has_holders || definition.options.private.is_some(),
            "{} has no private columns",
            definition.name
        );
        let mut changes = ContainerChanges {
            rename: self.rename.clone(),
            writers: new_writers(node, &self.writer)?,
            drop_writers: self
                .drop_writer
                .iter()
                .map(|it| old_writer(node, &present, it))
                .collect::<Result<_>>()?,
            add: self.add.iter().map(|text| new_columns(text)).collect::<Result<Vec<_>>>()?.concat(),
            index: self.index.clone(),
            drop_index: self.drop_index.clone(),
            keep_ms: self.keep.map(|keep| keep.0),
            holders: Vec::from_iter(holding::keys(node, &self.holder)?),
            drop_holders: Vec::from_iter(holding::keys(node, &self.drop_holder)?),
            owner: self.owner.as_deref().map(|owner| signer(node, owner)).transpose()?,
            erase: self.force,
        };
        ensure!(
            !changes.holders.iter().any(|key| changes.drop_holders.contains(key)),
            "--holder and --drop-holder name the same key"
        );
        // A role has no nodes. Its member's are the ones that it writes and reads the values at.
        let role = self.owner.as_deref().map(|owner| names::group(node, owner)).transpose()?.flatten();
        if definition.options.private.is_some() && role.is_some_and(|it| it.member == Some(definition.owner))
        {
            changes.holders.push(definition.owner);
        }
        Ok(changes)
    }
}

/// Parses a list of columns, and prints its notes.
fn column_list(text: &str) -> Result<ColumnList> {
    let list = ColumnList::parse(text, new_name).map_err(Error::msg)?;
    list.notes.iter().for_each(|note| tell(format_args!("note: {}", printable(note))));
    Ok(list)
}

fn new_columns(text: &str) -> Result<Vec<Column>> {
    let list = column_list(text)?;
    ensure!(list.key.is_empty(), "the PRIMARY KEY of a container cannot be changed");
    ensure!(list.private.is_empty(), "private columns cannot be added later; create another container");
    Ok(list.columns)
}

fn renaming(text: &str) -> Result<(Identifier, Identifier), String> {
    let (old, new) = pair::<Identifier, String>(text)?;
    Ok((old, new_name(&new)?))
}

/// How long rows are kept, in milliseconds, or `None` if they never expire.
#[derive(Clone, Copy, Debug)]
struct KeepTime(Option<u64>);

impl FromStr for KeepTime {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self> {
        if text == "forever" {
            return Ok(Self(None));
        }
        match duration::parse(text) {
            Ok(age) => Ok(Self(Some(age.as_millis().try_into()?))),
            Err(DurationError::Invalid) => {
                bail!("expected an age such as 60s, 12h, 90d or 6mo, or `forever`")
            }
            Err(error) => Err(error.into()),
        }
    }
}

fn new_writers(node: &Connection, texts: &[String]) -> Result<Vec<String>> {
    let new = |text: &String| match names::new_group(node, text)? {
        Some(group) => Ok(group.to_string()),
        None if text == "*" => Ok(text.clone()),
        None => signer(node, text).map(|key| key.to_string()),
    };
    texts.iter().map(new).collect()
}

fn old_writer(node: &Connection, present: &[String], text: &str) -> Result<String> {
    match names::group(node, text)? {
        Some(group) => Ok(group.to_string()),
        None if text == "*" => Ok(text.to_owned()),
        // Another client may have added a later admin key itself.
        None => match public_key(node, text)? {
            key if present.contains(&key.to_string()) => Ok(key.to_string()),
            key => as_id(node, key).map(|id| id.to_string()),
        },
    }
}

/// A key that is to own or write a container. With a mistyped owner, the container would be lost.
fn signer(node: &Connection, text: &str) -> Result<PublicKey> {
    if let Some(key) = contract_keys::resolve(node, text)? {
        return Ok(key);
    }
    if let Some(key) = acting::receiving_role(node, text)? {
        return Ok(key);
    }
    let key = public_key(node, text)?;
    ensure!(key.has_private_key(), "{key} is not a valid public key; is it mistyped?");
    as_id(node, key)
}

fn public_key(node: &Connection, text: &str) -> Result<PublicKey> {
    if let Some(name) = contract_keys::name_in(text) {
        return Ok(ledger_types::contract::signer(name));
    }
    if let Some(key) = names::key(node, text)? {
        return Ok(key);
    }
    // A private key could be mistaken for a public one, and would then be published on the ledger permanently.
    ensure!(!text.ends_with(".priv"), "{text} is a private key; use the .pub file");
    let key = text.parse().or_else(|_| read_public(Path::new(text)));
    key.with_context(|| {
        format!("{text:?} is not a public key, a public key file, or the name of a member or user")
    })
}
