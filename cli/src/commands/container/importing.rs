//! `dgt container import`.

use std::io::Write;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Error, Result, anyhow, bail, ensure};
use clap::Args;
use dgt_client::api::Row;
use import::{CellReading, CsvOptions, CsvTable, FileLimits, InferredSchema, TableFile};
use txfamilies::container::limits::ROWS_PER_TRANSACTION;
use txfamilies::container::{ColumnType, Identifier, TableOptions};

use super::checking::RowChecker;
use super::copies::CopiesFlag;
use super::failover::BulkSigning;
use super::file_format::{CsvFlags, TimeFlags};
use super::griddb::{ExportFlags, ExportImport};
use super::holding::{PublishFlag, SlipGuard, check_not_private};
use super::inferring::{CreationFlags, chosen_numbers, column_list};
use super::names::new_name;
use super::omitted::OmissionFlags;
use super::plain_keys::Readings;
use super::rejects::RejectsFile;
use super::target::ImportTarget;
use super::upload::{ImportTotals, upload};
use super::writer::{ContainerWriter, Needs};
use crate::ask::tell;
use crate::local::files::open_input;
use crate::outcome::{Outcome, Report, WithReport as _, interruption};
use crate::output::{command_with, file_error, printable, rows_text};

#[derive(Debug, Args)]
#[command(
    override_usage = "dgt container import [OPTIONS] <NAME> <FILE>\n       dgt container import [OPTIONS] [NAME] <GRIDDB_EXPORT>..."
)]
pub(crate) struct ImportRows {
    /// The container's name. Optional when importing a GridDB export; in that case, missing containers are created.
    #[arg(value_name = "NAME")]
    name_or_export: String,
    /// A CSV file (- for standard input), or a GridDB export: its folder, its gs_export.json, or _properties.json files.
    #[arg(value_name = "FILE")]
    files: Vec<PathBuf>,
    /// Write bad lines to this new file, and import the remaining lines. If there are bad lines, the exit code is 5.
    #[arg(long, value_name = "FILE")]
    rejects: Option<PathBuf>,
    /// Check the file, but write nothing. With --create, print the inferred columns in the syntax of `dgt container
    /// create`.
    #[arg(long, conflicts_with = "rejects")]
    dry_run: bool,
    #[command(flatten)]
    omission: OmissionFlags,
    #[command(flatten)]
    publish: PublishFlag,
    #[command(flatten)]
    copies: CopiesFlag,
    #[command(flatten)]
    bulk: BulkSigning,
    #[command(flatten)]
    creation: CreationFlags,
    #[command(flatten)]
    times: TimeFlags,
    #[command(flatten)]
    csv: CsvFlags,
    #[command(flatten)]
    griddb: ExportFlags,
}

impl ImportRows {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<Report> {
        let mut totals = ImportTotals::default();
        interruption::set_progress(totals.report());
        let imported = self.import(out, &mut totals).and_then(|()| self.check_complete(totals));
        imported.map(Report::from).with_report(totals.report())
    }

    /// Fails if lines were rejected, because the container then lacks a part of the file.
    fn check_complete(&self, totals: ImportTotals) -> Result<()> {
        let Some(path) = &self.rejects else { return Ok(()) };
        if totals.bad_lines() == 0 {
            return Ok(());
        }
        Err(Report::of(Outcome::Incomplete).failing(anyhow!(
            "the import is incomplete: it has left out {} with errors. Correct {}, and import that file",
            rows_text(totals.bad_lines()),
            printable(&path.display().to_string())
        )))
    }

    fn import(&self, out: &mut dyn Write, totals: &mut ImportTotals) -> Result<()> {
        let needs = if self.dry_run { Needs::Nothing } else { Needs::Freshness };
        let connect = || ContainerWriter::new(&self.bulk.signing, &self.bulk.fallback, needs);
        if let Some(export) = ExportImport::of(&self.name_or_export, &self.files)? {
            ensure!(
                self.csv.fit_griddb(),
                "an option for CSV files cannot be used here: only --null and --map apply to a GridDB export. Remove \
                 the other CSV options"
            );
            ensure!(
                !self.dry_run && !self.creation.shapes_schema(),
                "--dry-run, --type and --primary-key do not apply to a GridDB export"
            );
            let options = self.csv.clone().into_options(self.times.clone().into());
            let flags = (&self.griddb, self.omission, self.publish);
            return export.run(out, &connect()?, &options, flags, self.rejects.clone(), totals);
        }
        ensure!(self.griddb.is_empty(), "--map-container applies only to a GridDB export");
        let [path] = &self.files[..] else {
            bail!(
                "expected a container name and one file, or a GridDB export: its folder, gs_export.json or _properties.json files"
            )
        };
        let name = new_name(&self.name_or_export).map_err(Error::msg)?;
        self.import_file(out, &connect()?, &name, path, totals)
    }

    fn import_file(
        &self,
        out: &mut dyn Write,
        writer: &ContainerWriter,
        name: &Identifier,
        path: &Path,
        totals: &mut ImportTotals,
    ) -> Result<()> {
        let existing = (!self.creation.create).then(|| ImportTarget::existing(writer, name)).transpose()?;
        let (label, source) = open_input(path, FileLimits::IMPORT.bytes)?;
        let in_file = |error| file_error(&label, error);
        let options = self.csv.clone().into_options(self.times.clone().into());
        let mut options = CsvOptions { rejects_lines: self.rejects.is_some(), ..options };
        let mut file = TableFile::open(&source, &options).map_err(in_file)?;
        print_notes(file.notes());
        let has_formats = file.has_two_readings();
        let suggest_plain = |_: &Error| {
            if has_formats {
                tell("note: the cell formats are applied; to ignore them, add --cells plain");
            }
        };
        let target = match existing {
            Some(target) => target,
            None => {
                let inferred =
                    self.creation.infer(&mut file, &options).map_err(in_file).inspect_err(suggest_plain)?;
                options.drops_zeros.extend(chosen_numbers(&inferred));
                plan(out, writer, name, &inferred).inspect_err(suggest_plain)?
            }
        };
        if !target.exists {
            check_not_private(writer, &target.definition, self.publish, self.dry_run)?;
        }
        self.copies.check(writer, &target.definition)?;
        let whole = target.definition.whole();
        let schema = self.omission.schema_to_read(&whole.schema);
        let table =
            CsvTable::survey(&mut file, &schema, &options).map_err(in_file).inspect_err(suggest_plain)?;
        let has_text_key = schema.key_columns().any(|column| column.kind == ColumnType::String);
        if target.exists && has_text_key && has_formats {
            let mut plainly = options.clone();
            plainly.workbook.cells = Some(CellReading::Plain);
            let plain = TableFile::open(&source, &plainly).map_err(in_file)?;
            let readings =
                Readings { label: &label, shown: &mut file, plain, schema: &schema, options: &options };
            readings.check_keys(&writer.nodes, &target.definition)?;
        }
        print_notes(table.notes());
        let mut rejects = self
            .rejects
            .clone()
            .map(|path| RejectsFile::new(path, table.header_text()).of(&target.definition));
        let mut checker = RowChecker::new(&whole, writer.now_ms(), rejects.as_mut())?;
        let is_constant =
            |at: &usize| options.constants.iter().any(|(name, _)| *name == schema.columns()[*at].name);
        checker.guard_against_slips(SlipGuard {
            flag: self.publish,
            container: &target.definition,
            is_numbered: table.numbered_column().is_some(),
            constants: (0..schema.columns().len()).filter(is_constant).collect(),
        });
        checker.omit(self.omission, table.omitted_columns());
        let protection = self.protection(writer, &target, table.numbered_column())?;
        protection.iter().for_each(|reason| checker.protect_existing_rows(reason));
        if self.dry_run {
            checker.rehearse();
        }
        table
            .rows(&mut file)
            .map_err(in_file)?
            .try_for_each(|row| checker.check(&label, row.map_err(in_file)?))
            .inspect_err(suggest_plain)?;
        let rows = checker.finish(&writer.nodes, &target.definition).inspect_err(suggest_plain)?;
        if table.numbered_column().is_some() && rows.skipped.unchanged > 0 {
            tell(format_args!(
                "note: skipping {} that {name} already contains under the same row numbers; if this is a \
                 different file, add --first-row",
                rows_text(rows.skipped.unchanged)
            ));
        }
        if self.dry_run {
            let summary = format!("{name}: {} would be written", rows_text(rows.staged.count()));
            // With --create, the output is the argument of another command.
            match self.creation.create {
                true => tell(summary),
                false => writeln!(out, "{summary}")?,
            }
            return Ok(());
        }
        let definition = target.create_if_missing(out, writer)?;
        let addresses = rows.staged.addresses(ROWS_PER_TRANSACTION + 1)?;
        let recheck = |staged| {
            let checker = RowChecker::new(&whole, writer.now_ms(), None)?;
            let mut checker = checker.again(staged, self.omission, table.omitted_columns());
            protection.iter().for_each(|reason| checker.protect_existing_rows(reason));
            checker.finish(&writer.nodes, &definition)
        };
        upload(out, writer, &definition, rows, &recheck, totals)?;
        self.copies.confirm(out, writer, &definition, &addresses)
    }

    /// Why not even `--merge` or `--replace` may change existing rows, if so. `numbered` is the column of the row numbers.
    fn protection(
        &self,
        writer: &ContainerWriter,
        target: &ImportTarget,
        numbered: Option<usize>,
    ) -> Result<Option<String>> {
        let Some(at) = numbered.filter(|_| target.exists) else {
            return Ok(self.creation.create.then(|| {
                "exists already, so nothing was imported; to change its rows, omit --create and pass --merge or --replace".to_owned()
            }));
        };
        let mut next = None;
        // Rows are sorted by the first column of the key.
        if target.definition.schema.key() == [at] {
            let path = format!("/containers/{}/rows", target.definition.name);
            let rows: Vec<Row> =
                writer.nodes.retry(|node| node.data(&path, &[("reverse", ""), ("limit", "1")]))?;
            next = rows.first().and_then(|last| last.values.get(at)?.as_i64()?.checked_add(1));
        }
        let next = next.map_or("NUMBER".to_owned(), |next| next.to_string());
        Ok(Some(format!(
            "already contains other rows with these numbers, so nothing was imported. To import a file again, pass the \
             same --first-row as in its first import. For a new file, run:\n  {}",
            command_with(&["--first-row", next.as_str()])
        )))
    }
}

/// Shows the inferred schema. If an interrupted import has created the container already, finds that.
fn plan(
    out: &mut dyn Write,
    writer: &ContainerWriter,
    name: &Identifier,
    inferred: &InferredSchema,
) -> Result<ImportTarget> {
    print_notes(&inferred.notes);
    writeln!(out, "{}", column_list(&inferred.schema))?;
    out.flush()?;
    ImportTarget::find_or_plan(writer, name, &inferred.schema, &TableOptions::default())?.with_context(|| {
        format!(
            "the container {name} exists with other columns; omit --create to import into the existing \
             container, or choose another name"
        )
    })
}

fn print_notes(notes: &[String]) {
    notes.iter().for_each(|note| tell(format_args!("note: {note}")));
}
