//! `dgt container put` and `delete`, and the parsing of column values given on the command line.

use std::fmt::Display;
use std::fs::File;
use std::io::{Read as _, Write};
use std::str::FromStr;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Error, Result, anyhow, bail, ensure};
use clap::Args;
use dgt_client::api::RejectionCode;
use dgt_client::{Delete, Put, Step};
use ledger_types::Hash;
use txfamilies::container::limits::BODY_BYTES;
use txfamilies::container::{
    Column, ColumnType, Condition, Definition, Groups, Identifier, Row, Slip, TableSchema, Value, Verb,
    WrittenTime,
};
use txfamilies::request::Key;

use super::copies::CopiesFlag;
use super::erasure::Erasure;
use super::existing::ExistingRow;
use super::holding::{PublishFlag, SlipGuard, confirm_publication};
use super::omitted::{Omission, OmissionFlags};
use super::remote;
use super::writer::{ContainerWriter, Needs, back_off, print_effect};
use crate::outcome::{Outcome, RefusalCode, Report, WithReport as _, refusal};
use crate::writing::commit::BatchRejected;
use crate::writing::keyed::{IdempotencyFlag, KeyedWriter, Purpose};
use crate::writing::signing::Signing;

pub(super) const VALUE_ONLY: &str = "give only the key's value, without COLUMN=";

#[derive(Debug, Args)]
struct VersionFlag {
    /// Change the row only if it still has this version, which `dgt container rows --versions` prints.
    #[arg(long, value_name = "VERSION")]
    if_version: Option<Hash>,
}

#[derive(Debug, Args)]
pub(crate) struct PutRow {
    /// The container's name.
    name: Identifier,
    /// The column values. If the existing row has a value in a column that you omit, pass --merge or --replace. Give
    /// times in ISO 8601 or as `now`, and blobs in hex or as @FILE.
    #[arg(required = true, value_name = "COLUMN=VALUE", value_parser = pair::<Identifier, String>)]
    values: Vec<(Identifier, String)>,
    #[command(flatten)]
    omission: OmissionFlags,
    /// Write only if there is no row with this key.
    #[arg(long, conflicts_with_all = ["if_version", "merge"])]
    if_absent: bool,
    #[command(flatten)]
    version: VersionFlag,
    #[command(flatten)]
    publish: PublishFlag,
    #[command(flatten)]
    copies: CopiesFlag,
    #[command(flatten)]
    idempotency: IdempotencyFlag,
    #[command(flatten)]
    signing: Signing,
}

/// A row that has passed the checks of `put`.
enum CheckedRow {
    /// An insert-only container already has the row.
    Identical(Row),
    /// The whole row, and what it may replace.
    New(Row, Option<Condition>),
}

impl PutRow {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<Report> {
        if let Some(key) = self.idempotency.key() {
            if self.omission.merges() {
                return Err(refusal(
                    RefusalCode::Usage,
                    "--merge cannot be combined with --idempotency-key, because a retry could merge other values. Give \
                     all columns, or use --merge with --if-version",
                ));
            }
            return self.run_with_key(out, key);
        }
        let writer = self.writer()?;
        self.retrying(|is_first_try| self.write(out, &writer, is_first_try))
    }

    fn run_with_key(&self, out: &mut dyn Write, key: &Key) -> Result<Report> {
        let keyed = KeyedWriter::new(key, &self.signing)?;
        let mut target = None;
        let mut steps = |purpose, is_first_try| {
            let definition = remote::existing(&self.signing.connection, &self.name)?;
            let checked = match purpose {
                Purpose::Compare => CheckedRow::New(self.given_row(&definition, None)?, None),
                Purpose::Execute => {
                    check_key_for_slip(&definition, key)?;
                    self.check(&self.writer()?, &definition, is_first_try)?
                }
            };
            let CheckedRow::New(mut row, condition) = checked else {
                bail!(
                    "{}: the row exists with these values, but this idempotency key has not written it",
                    self.name
                );
            };
            row.resize(definition.whole().schema.columns().len(), Value::Null);
            target = Some((definition.clone(), definition.row_address(&definition.schema.key_of(&row))));
            // The command checks the copies itself, to print which holders have them.
            let mut put = Put::new(definition, vec![row]).publishing().copies(1);
            // The client adds the condition on the definition itself.
            if let Some(Condition { rows, .. }) = condition
                && !rows.is_empty()
            {
                put = put.if_versions(rows.into_iter().map(|(_, version)| version).collect());
            }
            if self.omission.replaces() {
                put = put.replace();
            }
            Ok(vec![put.into()])
        };
        let write = self.retrying(|is_first_try| keyed.write(out, |purpose| steps(purpose, is_first_try)))?;
        if write.is_new() {
            writeln!(out, "{}", self.effect())?;
        }
        if let Some((definition, address)) = target
            && definition.options.private.is_some()
            && write.written.is_some()
        {
            let copied = match self.writer() {
                Ok(writer) => self.copies.confirm(out, &writer, &definition, &[address]),
                Err(error) => Err(Report::of(Outcome::Incomplete).failing(error)),
            };
            return copied.map(Report::from).with_report(write.report);
        }
        Ok(write.report)
    }

    fn effect(&self) -> String {
        format!("wrote 1 row to {}", self.name)
    }

    /// The version that the user demands of the row, if any. `Some(None)` demands that there is no row.
    fn expected(&self) -> Option<Option<Hash>> {
        self.version.if_version.map(Some).or(self.if_absent.then_some(None))
    }

    fn writer(&self) -> Result<ContainerWriter> {
        let reads_row = self.expected().is_some() || self.omission.merges();
        let needs = if reads_row { Needs::Freshness } else { Needs::Nothing };
        ContainerWriter::new(&self.signing, &[], needs)
    }

    /// Calls `write` again while other writers change the row or the definition that it has read. Its argument is true
    /// for the first try.
    fn retrying<T>(&self, mut write: impl FnMut(bool) -> Result<T>) -> Result<T> {
        let (began, mut is_first_try) = (Instant::now(), true);
        loop {
            let error = match write(std::mem::take(&mut is_first_try)) {
                Err(error) if self.expected().is_none() && is_conflict(&error) => error,
                written => return written,
            };
            if !back_off(began, Duration::from_secs(self.signing.wait)) {
                let advice =
                    "other writers kept changing the row, so nothing was written; try again, or raise --wait";
                return Err(Report::default().and(advice).failing(error));
            }
        }
    }

    /// Reads what it needs, and posts one batch.
    fn write(&self, out: &mut dyn Write, writer: &ContainerWriter, is_first_try: bool) -> Result<Report> {
        let definition = writer.definition(&self.name)?;
        let (report, addresses) = match self.check(writer, &definition, is_first_try)? {
            CheckedRow::Identical(row) => {
                writeln!(out, "{}: the row exists with these values", self.name)?;
                (
                    Report::of(Outcome::AlreadyDone),
                    vec![definition.row_address(&definition.schema.key_of(&row))],
                )
            }
            CheckedRow::New(row, condition) => {
                let put = writer.put(&definition, vec![row])?;
                let sent =
                    writer.send_with(out, (&put.payload, &Groups::new()), condition.as_ref(), &put.bodies)?;
                (print_effect(out, sent, self.effect())?, put.addresses)
            }
        };
        self.copies.confirm(out, writer, &definition, &addresses)?;
        Ok(report)
    }

    /// The whole row as the arguments give it. `now_ms` is `None` if the row must be the same in each run.
    fn given_row(&self, definition: &Definition, now_ms: Option<u64>) -> Result<Row> {
        let schema = &definition.whole().schema;
        let mut row = vec![Value::Null; schema.columns().len()];
        for (name, text) in &self.values {
            let at = position(schema, name)?;
            ensure!(row[at] == Value::Null, "the column {name} was given more than once");
            row[at] = match &schema.columns()[at] {
                Column { kind: ColumnType::Timestamp, .. } if text == "now" => {
                    let now_ms = now_ms.with_context(|| {
                        format!("{name}: with --idempotency-key, give the time itself, because `now` differs in a retry")
                    })?;
                    Value::Integer(now_ms.cast_signed())
                }
                Column { kind: ColumnType::Blob, .. } if text.starts_with('@') => read_blob(&text[1..])?,
                column => value(column, schema.key().contains(&at), text)?,
            };
            let has_lost_zero = matches!(text.as_bytes(), [b'0', b'0'..=b'9', ..])
                && text.bytes().all(|byte| byte.is_ascii_digit())
                && matches!(
                    schema.columns()[at].kind,
                    ColumnType::Byte | ColumnType::Short | ColumnType::Integer | ColumnType::Long
                );
            if has_lost_zero {
                return Err(refusal(
                    RefusalCode::Usage,
                    format_args!(
                        "{name} is a number, so the value would lose its leading zeros. Write it without them; a \
                         code needs a STRING"
                    ),
                ));
            }
        }
        Ok(row)
    }

    /// Compares the row with the one that it replaces, and makes the command's checks and prompts.
    fn check(
        &self,
        writer: &ContainerWriter,
        definition: &Definition,
        is_first_try: bool,
    ) -> Result<CheckedRow> {
        self.copies.check(writer, definition)?;
        let (whole, expected, now_ms) = (definition.whole(), self.expected(), writer.now_ms());
        let schema = &whole.schema;
        let row = self.given_row(definition, self.idempotency.key().is_none().then_some(now_ms))?;
        let guard = SlipGuard {
            flag: self.publish,
            container: definition,
            is_numbered: false,
            constants: Vec::new(),
        };
        if let Some(slip) = guard.check(&row).map_err(|slip| anyhow!("{slip}; nothing was written"))?
            && is_first_try
        {
            confirm_publication(&slip.to_string(), false)?;
        }
        let omitted = (0..row.len()).filter(|at| row[*at] == Value::Null).collect();
        let mut omission = Omission::new(&whole, self.omission.of(definition), omitted);
        let mut row = self.omission.schema_to_read(schema).check_row(row)?;
        let key = schema.key_of(&row);
        let address = definition.row_address(&key);
        // With its new salt, a repeated put would be rejected as a different row.
        let must_compare =
            definition.options.insert_only && definition.options.private.is_some() && expected.is_none();
        let reads = omission.needs_old_rows() && !self.if_absent || must_compare;
        let old = reads.then(|| ExistingRow::read(&writer.nodes, definition, address, now_ms));
        let (old, version) = old.transpose()?.flatten().map(|it| (it.values, it.version)).unzip();
        match old.as_ref().filter(|_| omission.needs_old_rows()) {
            Some(Some(old)) => omission.meet(&mut row, old),
            Some(None) => omission.meet_unreadable()?,
            None => {}
        }
        let row = schema.check_row_after(row, old.iter().flatten().next().map_or(&[], Vec::as_slice))?;
        if must_compare && old.flatten().as_ref() == Some(&row) {
            return Ok(CheckedRow::Identical(row));
        }
        omission.confirm_losses()?;
        let is_merged = omission.merges() && omission.needs_old_rows();
        if let Some(expected) = expected.filter(|it| is_merged && *it != version) {
            // The row could return to that version, and would then get the values of this one.
            let version = expected.unwrap_or(Hash::ZERO);
            return Err(conflict(format_args!("the row does not have the version {version}")));
        }
        // Without waiting, nobody reads the row again after a conflict, so only an omitted value is worth one.
        let is_guarded =
            omission.relies_on_old_rows() && (omission.omits_columns() || !writer.wait.is_zero());
        let rows = match expected {
            Some(expected) => vec![(key, expected)],
            None if is_guarded => vec![(key, version)],
            None => Vec::new(),
        };
        // A version that the user gives is older than the definition, so that row has no value in a later column.
        let needs_definition = is_merged || (expected.is_none() && omission.relies_on_columns());
        if rows.is_empty() && !needs_definition {
            return Ok(CheckedRow::New(row, None));
        }
        let was = if needs_definition { Some(definition.digest()) } else { None };
        let condition = Some(Condition { name: definition.name.clone(), was, rows });
        Ok(CheckedRow::New(row, condition))
    }
}

/// The error of a condition that a read has shown not to hold.
fn conflict(reason: impl Display) -> Error {
    Report::rejected(RejectionCode::Conflict).failing(anyhow!("{}{reason}", Condition::CONFLICT))
}

fn is_conflict(error: &Error) -> bool {
    BatchRejected::code_of(error).or(Report::of_error(error).rejection()) == Some(RejectionCode::Conflict)
}

fn read_blob(path: &str) -> Result<Value> {
    let mut bytes = Vec::new();
    let read = File::open(path).and_then(|file| file.take(BODY_BYTES as u64 + 1).read_to_end(&mut bytes));
    read.with_context(|| format!("reading {path}"))?;
    ensure!(
        bytes.len() <= BODY_BYTES,
        "{path} is larger than {} MiB, the limit for a value",
        BODY_BYTES >> 20
    );
    Ok(Value::Blob(bytes))
}

#[derive(Debug, Args)]
pub(crate) struct DeleteRow {
    /// The container's name.
    name: Identifier,
    /// The row's key: one value for each key column.
    #[arg(required = true, value_name = "VALUE", allow_negative_numbers = true)]
    row: Vec<String>,
    /// Erase private values without a prompt.
    #[arg(long)]
    force: bool,
    #[command(flatten)]
    version: VersionFlag,
    #[command(flatten)]
    idempotency: IdempotencyFlag,
    #[command(flatten)]
    signing: Signing,
}

impl DeleteRow {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<Report> {
        let effect = format!("deleted 1 row from {}", self.name);
        if let Some(key) = self.idempotency.key() {
            let write = KeyedWriter::new(key, &self.signing)?.write(out, |purpose| self.steps(purpose))?;
            if write.is_new() {
                writeln!(out, "{effect}")?;
            }
            return Ok(write.report);
        }
        let writer = self.writer()?;
        let definition = writer.definition(&self.name)?;
        let key = key(&definition.schema, &self.row)?;
        self.check(&writer, &definition, &key)?;
        let condition = |version| Condition {
            name: definition.name.clone(),
            was: None,
            rows: vec![(key.clone(), Some(version))],
        };
        let condition = self.version.if_version.map(condition);
        let payload = writer.payload_for(&definition, Verb::Delete(vec![key]));
        let sent = writer.send_with(out, (&payload, &Groups::new()), condition.as_ref(), &[])?;
        print_effect(out, sent, effect)
    }

    fn steps(&self, purpose: Purpose) -> Result<Vec<Step>> {
        let definition = remote::existing(&self.signing.connection, &self.name)?;
        let key = key(&definition.schema, &self.row)?;
        if purpose == Purpose::Execute {
            self.check(&self.writer()?, &definition, &key)?;
        }
        let mut delete = Delete::new(definition, vec![key]);
        if let Some(version) = self.version.if_version {
            delete = delete.if_versions(vec![Some(version)]);
        }
        Ok(vec![delete.into()])
    }

    fn writer(&self) -> Result<ContainerWriter> {
        ContainerWriter::new(&self.signing, &[], Needs::Freshness)
    }

    fn check(&self, writer: &ContainerWriter, definition: &Definition, key: &Row) -> Result<()> {
        // Check that the row exists. Deleting a missing row succeeds, which would hide a mistyped key.
        let address = definition.row_address(key);
        if writer.nodes.retry(|node| node.state(&address))?.is_none() {
            let missing = no_row(&self.name, &self.row);
            return Err(if self.version.if_version.is_some() { conflict(missing) } else { anyhow!(missing) });
        }
        // An insert-only container rejects it.
        if definition.options.private.is_some() && !definition.options.insert_only && !self.force {
            Erasure::Delete(&self.name).prompt()?;
        }
        Ok(())
    }
}

/// An idempotency key is as public as a row's key, so `--idempotency-key D-1,price=9` would publish the price.
fn check_key_for_slip(definition: &Definition, key: &Key) -> Result<()> {
    let slip = definition.slip_in(&[Value::Text(key.as_str().to_owned())], false);
    ensure!(
        !matches!(slip, Some(Slip::Certain(_))),
        "nothing was written: the idempotency key would be public for ever, but contains a private column's name and \
         `=`. Separate the key from the values with a space, or choose another key"
    );
    Ok(())
}

pub(super) fn no_row(name: &Identifier, key: &[String]) -> String {
    let advice =
        if key.iter().any(|text| names_column(text)) { format!("; {VALUE_ONLY}") } else { String::new() };
    format!("{name} has no row with the key {key:?}{advice}")
}

/// Whether a key's value is written as for `put`. A STRING may really have that form.
pub(super) fn names_column(text: &str) -> bool {
    pair::<Identifier, String>(text).is_ok_and(|(_, value)| !value.trim_matches('=').is_empty())
}

pub(super) fn key(schema: &TableSchema, texts: &[String]) -> Result<Row> {
    let names: Vec<_> = schema.key_columns().map(|column| column.name.as_str()).collect();
    ensure!(
        texts.len() == names.len(),
        "expected one value for each column of the key: {}",
        names.join(", ")
    );
    let parse = |(column, text): (&Column, &String)| {
        ensure!(column.kind == ColumnType::String || !names_column(text), "{text:?}: {VALUE_ONLY}");
        value(column, true, text)
    };
    schema.key_columns().zip(texts).map(parse).collect()
}

fn value(column: &Column, is_key: bool, text: &str) -> Result<Value> {
    if column.kind == ColumnType::Timestamp {
        let stored = text.parse::<WrittenTime>().and_then(|time| time.stored(is_key));
        return stored.map_err(|error| anyhow!("{}: {text:?} {error}", column.name));
    }
    let advice = match column.kind {
        ColumnType::Blob => "; write it in hex, or as @FILE",
        ColumnType::Bool | ColumnType::String => "",
        _ if text.contains([',', ' ', '\'']) => {
            "; write a decimal point and no other separator, as in 1234.50"
        }
        _ => "",
    };
    column.kind.parse(text).map_err(|reason| anyhow!("{}: {reason}{advice}", column.name))
}

pub(super) fn position(schema: &TableSchema, name: &Identifier) -> Result<usize> {
    let position = schema.columns().iter().position(|column| column.name == *name);
    position.with_context(|| format!("there is no column {name}"))
}

/// Parses `LEFT=RIGHT`.
pub(super) fn pair<L: FromStr<Err: Display>, R: FromStr<Err: Display>>(text: &str) -> Result<(L, R), String> {
    let (left, right) = text.split_once('=').ok_or("expected two parts separated by =")?;
    let left = left.parse().map_err(|error| format!("{error}"))?;
    Ok((left, right.parse().map_err(|error| format!("{error}"))?))
}
