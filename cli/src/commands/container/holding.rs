//! Keeps the commands from publishing or losing private values.

use std::collections::BTreeSet;
use std::path::Path;

use anyhow::{Result, bail, ensure};
use clap::Args;
use dgt_client::Error;
use dgt_client::api::{Container, HolderReport};
use import::gist;
use ledger_types::PublicKey;
use txfamilies::container::{Column, Definition, Identifier, Privacy, RowError, Slip, TableSchema, Value};

use super::writer::ContainerWriter;
use crate::ask::{confirm_or_refuse, has_person, tell};
use crate::connection::client::Connection;
use crate::outcome::{RefusalCode, refusal};
use crate::output::printable;
use crate::parties::holders::{confirmations, member_key, record_of};
use crate::parties::member_ids::as_id;
use crate::parties::names;

const COMPARED_CONTAINERS: usize = 10_000;
/// The gist of the key that `--create` adds to some files, and not to others.
const ROW_NUMBER: &str = "rowno";
/// A longer name may be only the beginning of its heading.
const UNCUT_CHARACTERS: usize = 54;

#[derive(Clone, Copy, Debug, Default, Args)]
pub(super) struct PublishFlag {
    /// For a container with private columns: write a text to a public column even if it appears to contain private
    /// values, as `D-1,price=9` does. With --create: accept a column that resembles a private one of another container.
    #[arg(long)]
    publish: bool,
}

/// Keeps the rows of a `put` or an import from publishing private values.
pub(super) struct SlipGuard<'a> {
    pub(super) flag: PublishFlag,
    /// As the ledger has it.
    pub(super) container: &'a Definition,
    /// Whether the key is only a line's number.
    pub(super) is_numbered: bool,
    /// The columns that `--set` fills. They say nothing about a line.
    pub(super) constants: Vec<usize>,
}

impl SlipGuard<'_> {
    /// Checks a whole row as the user gave it, before it is merged with an existing one. Fails on a certain slip, and
    /// returns a possible one.
    pub(super) fn check(&self, row: &[Value]) -> Result<Option<RowError>, RowError> {
        if self.flag.publish || self.container.options.private.is_none() {
            return Ok(None);
        }
        let given = |(at, value): (usize, &Value)| {
            if self.constants.contains(&at) { Value::Null } else { value.clone() }
        };
        let advised =
            |slip: RowError, advice| RowError { reason: format!("{}; {advice}", slip.reason), ..slip };
        let line: Vec<Value> = row.iter().enumerate().map(given).collect();
        let slip = self.container.slip_in(&line, self.is_numbered);
        match slip.or_else(|| dgt_client::trailing_slip_in(self.container, row)) {
            Some(Slip::Certain(slip)) => Err(advised(slip, "separate the values, or add --publish")),
            Some(Slip::Possible(slip)) => Ok(Some(advised(slip, "to write it anyway, add --publish"))),
            None => Ok(None),
        }
    }
}

/// Requires consent to a possible slip. `risk` names --publish. A dry run has no prompt, because it publishes nothing.
pub(super) fn confirm_publication(risk: &str, is_dry_run: bool) -> Result<()> {
    if is_dry_run {
        return Err(refusal(RefusalCode::Usage, risk));
    }
    confirm_or_refuse(&format!("{risk}.\nPublish?"), risk)
}

/// The privacy of a new container. `None` if it has no private columns.
pub(super) fn privacy(
    node: &Connection,
    schema: &TableSchema,
    columns: Vec<Column>,
    holders: &[String],
) -> Result<Option<Privacy>> {
    if columns.is_empty() {
        // Otherwise a forgotten word would publish the values for ever.
        ensure!(
            holders.is_empty(),
            "--holder needs a column with PRIVATE, but no column is private. Mark a column \
             as private, as in \"price LONG PRIVATE\""
        );
        return Ok(None);
    }
    let privacy = Privacy { columns, holders: keys(node, holders)? };
    privacy.ledger_schema(schema).map_err(anyhow::Error::msg)?;
    let public = Vec::from_iter(schema.columns().iter().map(|column| column.name.as_str()));
    tell(format_args!(
        "note: these columns are public, and every node stores them permanently: {}. For the key, use case \
         numbers or random ids, never names or account numbers",
        public.join(", ")
    ));
    Ok(Some(privacy))
}

pub(super) fn keys(node: &Connection, texts: &[String]) -> Result<BTreeSet<PublicKey>> {
    let key = |text: &String| match Path::new(text).is_file() {
        true => as_id(node, member_key(text)?),
        false => names::member(node, text),
    };
    texts.iter().map(key).collect()
}

/// Names the members behind new holders' keys, because a wrong key would get all values, or none. A key that is no
/// member's may even be a private one, so it is neither published nor shown.
pub(super) fn describe(writer: &ContainerWriter, holders: impl IntoIterator<Item = PublicKey>) -> Result<()> {
    for key in holders {
        match writer.nodes.retry(|node| record_of(node, &key))? {
            Some(record) if !record.nodes.is_empty() => tell(format_args!("holder {key}: {record}")),
            None if key != writer.public_key() => bail!(
                "the holder whose key begins with {:.8} is not in `dgt member list`: check the key, or have that member \
                 run `dgt member set` first",
                key.to_string()
            ),
            _ => tell(format_args!(
                "note: the holder {key} has registered no node, so it will receive no private values. That member must \
                     register its nodes with `dgt member set`"
            )),
        }
    }
    Ok(())
}

/// Names the holders that an alteration drops. One that loses the values merely by giving the container away may not
/// mean that, so a person is prompted. A script goes on, because [`check_removal`] has found a complete copy.
pub(super) fn describe_dropped(
    writer: &ContainerWriter,
    old: &Definition,
    staying: &BTreeSet<PublicKey>,
    is_forced: bool,
) -> Result<()> {
    let mut is_implied = false;
    for key in old.holders().difference(staying) {
        // A role has no nodes, and so no values.
        let Some(record) = writer.nodes.retry(|node| record_of(node, key))? else { continue };
        let member = printable(&record.name);
        if *key == old.owner && !is_forced {
            is_implied = true;
            tell(format_args!(
                "note: {member} is a holder only because it owns the container. After the change of owner, its nodes \
                     will erase the private values. To keep the values on those nodes, add --holder {key}"
            ));
        } else {
            tell(format_args!(
                "note: this drops the holder {member}, whose nodes will erase the private values"
            ));
        }
    }
    if is_implied && has_person() {
        confirm_or_refuse("Erase them?", "to erase them, add --force")?;
    }
    Ok(())
}

/// Fails unless one of the holders that stay reports that it has all values.
pub(super) fn check_removal(
    writer: &ContainerWriter,
    old: &Definition,
    mut staying: BTreeSet<PublicKey>,
) -> Result<()> {
    // A role has no nodes, and so no values.
    staying.extend(writer.signer.user.as_ref().map(|_| writer.public_key()));
    if staying.is_superset(&old.holders()) {
        return Ok(());
    }
    let stays = |report: &HolderReport| report.member.parse().is_ok_and(|key| staying.contains(&key));
    let why = match writer.nodes.client.holder_reports(old.name.as_str(), &[]) {
        Ok(mut reports) => {
            reports.retain(stays);
            match confirmations(&reports) {
                (have, _) if !have.is_empty() => return Ok(()),
                (_, lack) if lack.is_empty() => "none of the current holders remains".to_owned(),
                (_, lack) => lack.join(", "),
            }
        }
        Err(error) => error.to_string(),
    };
    bail!(
        "the private values could be lost. A removed holder erases its copy, and no remaining holder is known to \
         store all of the values: {}. Nothing was changed. To remove the holder anyway, add --force",
        printable(&why)
    )
}

/// Guards against a public copy of a container with private columns, as after a mistyped name. Anybody can create a
/// look-alike, so one does not count if another key has created it and the node denies the user its values.
pub(super) fn check_not_private(
    writer: &ContainerWriter,
    planned: &Definition,
    flag: PublishFlag,
    is_dry_run: bool,
) -> Result<()> {
    // Names are compared as an import compares them. If each line was saved as one cell, one heading has them all.
    let gists = Vec::from_iter(planned.schema.columns().iter().map(|column| gist(column.name.as_str())));
    let lone = match &gists[..] {
        [only] => Some(only),
        [first, only] if first == ROW_NUMBER => Some(only),
        _ => None,
    };
    let has = |name: &str| {
        let name = gist(name);
        gists.contains(&name) || lone.is_some_and(|heading| heading.contains(&name))
    };
    let has_exactly = |name: &str| planned.schema.columns().iter().any(|column| column.name.matches(name));
    let is_cut =
        lone.is_some() && planned.schema.columns().iter().any(|it| it.name.as_str().len() > UNCUT_CHARACTERS);
    let client = writer.nodes.client.retrying_for(writer.nodes.patience);
    // A stranger can hand its container to any key, so the owner counts only if the node cannot show the creator, as
    // after pruning.
    let is_own = |id, owner: String| {
        let creator = client.transaction(&id).map_or(owner, |it| it.header.signer_public_key);
        [writer.public_key(), writer.signer.key.public_key()].iter().any(|key| creator == key.to_string())
    };
    let mut similar = None;
    for container in client.containers() {
        let Container { name, id, key, owner, private, .. } = container?;
        let columns = private.map_or_else(Vec::new, |it| it.columns);
        let named = columns.iter().find(|column| has_exactly(&column.name));
        let is_certain = named.is_some() && key.iter().all(|name| has_exactly(name));
        let column = named.or_else(|| columns.iter().find(|column| is_cut || has(&column.name)));
        let Some(column) = column.filter(|_| key.iter().all(|name| has(name) || gist(name) == ROW_NUMBER))
        else {
            continue;
        };
        let (shown, column) = (printable(&name), printable(&column.name));
        let risk = format!(
            "the column {column} is private in {shown}, but {} would publish it permanently",
            planned.name
        );
        let access = if is_own(id, owner) { Ok(()) } else { writer.check_private_access(&name) };
        let advice = format!(
            "Did you mean to import into {shown}? If not, run `dgt container create` first, to \
             choose the new container's columns yourself"
        );
        match access {
            Err(error) if error.downcast_ref().is_some_and(is_denied) => {
                tell(format_args!(
                    "note: the column {column} is private in {shown}, which belongs to another key"
                ));
            }
            _ if !is_certain => _ = similar.get_or_insert(risk),
            Ok(()) => bail!("{risk}. {advice}"),
            Err(error) => bail!("{risk}. {advice}. The node cannot show {shown} now: {error:#}"),
        }
    }
    match similar {
        Some(risk) if !flag.publish => {
            confirm_publication(&format!("{risk}. If the values are public, add --publish"), is_dry_run)
        }
        _ => Ok(()),
    }
}

/// The container whose name is most like this one, if a slip of the fingers explains the difference.
pub(super) fn similar_container(writer: &ContainerWriter, name: &Identifier) -> Option<String> {
    let wanted = name.to_lowercase();
    let names =
        writer.nodes.client.containers().take(COMPARED_CONTAINERS).map_while(Result::ok).map(|it| it.name);
    let distances = names.map(|it| (strsim::osa_distance(&wanted, &it.to_ascii_lowercase()), it));
    distances
        .filter(|(distance, _)| *distance <= (wanted.len() / 3).min(2))
        .min()
        .map(|(_, it)| printable(&it))
}

fn is_denied(error: &Error) -> bool {
    error.status().is_some_and(|status| matches!(status.as_u16(), 401 | 403))
}
