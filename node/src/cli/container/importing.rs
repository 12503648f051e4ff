//! `dgt container import`.

use std::fs::File;
use std::io::{self, Read, Write};
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Error, Result, anyhow, bail, ensure};
use clap::Args;
use import::{CsvTable, GridDbTable, TableFile};
use ledger_types::TransactionId;
use txfamilies::container::{Column, Definition, DefinitionSlot, Identifier, TableSchema, Verb};

use super::checking::{CheckedRows, RowChecker};
use super::failover::BulkSigning;
use super::file_format::{CsvFlags, TimeFlags};
use super::pipeline::BatchPipeline;
use super::rejects::RejectsFile;
use super::remote;
use super::upload::upload;
use super::writer::ContainerWriter;
use crate::text_file::read_text_file;

#[derive(Debug, Args)]
#[command(
    override_usage = "dgt container import [OPTIONS] <NAME> <FILE>\n       dgt container import [OPTIONS] <FILE_properties.json>"
)]
pub(in crate::cli) struct ImportRows {
    /// The container's name. Optional when importing a GridDB export; in that case, missing containers are created.
    #[arg(value_name = "NAME")]
    name_or_export: String,
    /// A CSV file (- for standard input), or the _properties.json of a GridDB export.
    file: Option<PathBuf>,
    /// Write bad lines to this new file, and import the remaining lines.
    #[arg(long, value_name = "FILE")]
    rejects: Option<PathBuf>,
    #[command(flatten)]
    bulk: BulkSigning,
    #[command(flatten)]
    times: TimeFlags,
    #[command(flatten)]
    csv: CsvFlags,
}

impl ImportRows {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<()> {
        let (name, path) = match &self.file {
            Some(file) => (Some(self.name_or_export.parse().map_err(Error::msg)?), file.as_path()),
            None => (None, Path::new(&self.name_or_export)),
        };
        let writer = ContainerWriter::connect(&self.bulk.signing, &self.bulk.fallback)?;
        match (name, path.extension().is_some_and(|extension| extension.eq_ignore_ascii_case("json"))) {
            (name, true) => self.import_export(out, &writer, name.as_ref(), path),
            (Some(name), false) => self.import_csv(out, &writer, &name, path),
            (None, false) => {
                bail!("expected a container name and a CSV file, or the _properties.json of a GridDB export")
            }
        }
    }

    fn import_csv(
        &self,
        out: &mut dyn Write,
        writer: &ContainerWriter,
        name: &Identifier,
        path: &Path,
    ) -> Result<()> {
        let definition = writable(writer, writer.definition(name)?)?;
        let (label, file) = match path.as_os_str() == "-" {
            true => ("standard input".to_owned(), spool(io::stdin())),
            false => (path.display().to_string(), open_seekable(path)),
        };
        let file = file.with_context(|| format!("reading {label}"))?;
        let options = self.csv.clone().into_options(self.times.clone().into());
        let mut file = TableFile::open(file, &options).context(label.clone())?;
        file.notes().iter().for_each(|note| eprintln!("note: {note}"));
        let table = CsvTable::survey(&mut file, &definition.schema, &options).context(label.clone())?;
        table.notes().iter().for_each(|note| eprintln!("note: {note}"));
        let mut rejects = self.rejects.clone().map(|path| RejectsFile::new(path, table.header_text()));
        let mut checker = RowChecker::new(&definition, writer.now_ms(), rejects.as_mut())?;
        table.rows(&mut file)?.try_for_each(|row| checker.check(&label, row?))?;
        upload(out, writer, &definition, &checker.finish(&writer.nodes)?)
    }

    fn import_export(
        &self,
        out: &mut dyn Write,
        writer: &ContainerWriter,
        name: Option<&Identifier>,
        path: &Path,
    ) -> Result<()> {
        ensure!(self.csv == CsvFlags::default(), "the options for CSV files do not apply to a GridDB export");
        let tables =
            GridDbTable::parse_all(&read_text_file(path)?).with_context(|| path.display().to_string())?;
        ensure!(name.is_none() || tables.len() == 1, "the export has several containers, so omit the name");
        let targets = tables.iter().map(|table| Ok((table, target(writer, table, name)?)));
        let targets = targets.collect::<Result<Vec<_>>>()?;
        let mut rejects = self.rejects.clone().map(|path| RejectsFile::new(path, None));
        let mut check = |table: &GridDbTable, definition: &Definition| -> Result<CheckedRows> {
            let mut checker = RowChecker::new(definition, writer.now_ms(), rejects.as_mut())?;
            if table.numbers_rows() {
                checker.protect_existing_rows("already holds rows from a different keyless export");
            }
            table.read(&path.with_file_name(""), &self.times.clone().into(), |file, row| {
                checker.check(file, row)
            })?;
            checker.finish(&writer.nodes)
        };
        // Check all containers before writing any. Only one container is staged at a time, so all but the first are
        // read twice.
        if self.rejects.is_none() {
            targets[1..].iter().try_for_each(|(table, target)| check(table, &target.definition).map(drop))?;
        }
        for (table, target) in targets {
            table.notes.iter().for_each(|note| eprintln!("note: {}: {note}", target.definition.name));
            let rows = check(table, &target.definition)?;
            let definition =
                if target.exists { target.definition } else { create(out, writer, target.definition)? };
            upload(out, writer, &definition, &rows)?;
        }
        Ok(())
    }
}

/// The container into which a GridDB container is imported. It might not exist on the ledger yet.
struct ImportTarget {
    definition: Definition,
    exists: bool,
}

fn target(writer: &ContainerWriter, table: &GridDbTable, name: Option<&Identifier>) -> Result<ImportTarget> {
    const RENAME: &str = "choose another name with `dgt container import NAME FILE`";
    let name = name
        .cloned()
        .map_or_else(|| table.name.parse(), Ok)
        .map_err(|reason| anyhow!("{reason}; {RENAME}"))?;
    let drops = match writer.nodes.retry(|node| remote::slot(node, &name))? {
        None => 0,
        Some(DefinitionSlot::Dropped { drops, .. }) => drops,
        Some(DefinitionSlot::Live(found)) => {
            let fits = found.name == name && has_same_rows(&found.schema, &table.schema);
            ensure!(
                fits,
                "the container {} exists with different columns or a different key; {RENAME}",
                found.name
            );
            return Ok(ImportTarget { definition: writable(writer, *found)?, exists: true });
        }
    };
    let definition = Definition {
        name,
        id: TransactionId::ZERO,
        created_ms: writer.now_ms(),
        drops,
        owner: writer.public_key(),
        schema: table.schema.clone(),
        options: table.options.clone(),
        expired_until: None,
    };
    Ok(ImportTarget { definition, exists: false })
}

/// Whether the schemas are equal except for their indexes.
fn has_same_rows(one: &TableSchema, other: &TableSchema) -> bool {
    let unindexed = |column: &Column| Column { indexed: false, ..column.clone() };
    one.key() == other.key() && one.columns().iter().map(unindexed).eq(other.columns().iter().map(unindexed))
}

fn create(out: &mut dyn Write, writer: &ContainerWriter, planned: Definition) -> Result<Definition> {
    let Definition { name, schema, options, .. } = planned;
    BatchPipeline::commit_one(writer, &writer.payload(&name, Verb::Create(schema, options)))?;
    writeln!(out, "{name}: created")?;
    writer.definition(&name)
}

fn writable(writer: &ContainerWriter, definition: Definition) -> Result<Definition> {
    let key = writer.public_key();
    let name = &definition.name;
    ensure!(definition.may_write(&key), "{key} is not a writer of {name}; see `dgt container show {name}`");
    Ok(definition)
}

fn open_seekable(path: &Path) -> io::Result<File> {
    let file = File::open(path)?;
    if file.metadata()?.is_file() { Ok(file) } else { spool(file) }
}

/// Copies the data from a pipe to a temporary file, because the input is read several times.
fn spool(mut pipe: impl Read) -> io::Result<File> {
    let mut file = tempfile::tempfile()?;
    io::copy(&mut pipe, &mut file)?;
    Ok(file)
}
