//! `dgt container import`.

use std::fs::File;
use std::io::{self, Read, Write};
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Error, Result, bail, ensure};
use clap::Args;
use import::{CsvTable, TableFile};
use txfamilies::container::Identifier;

use super::checking::RowChecker;
use super::failover::BulkSigning;
use super::file_format::{CsvFlags, TimeFlags};
use super::griddb::{ExportFlags, ExportImport};
use super::names::new_name;
use super::omitted::OmissionFlags;
use super::rejects::RejectsFile;
use super::target::ImportTarget;
use super::upload::upload;
use super::writer::ContainerWriter;

#[derive(Debug, Args)]
#[command(
    override_usage = "dgt container import [OPTIONS] <NAME> <FILE>\n       dgt container import [OPTIONS] [NAME] <GRIDDB_EXPORT>..."
)]
pub(in crate::cli) struct ImportRows {
    /// The container's name. Optional when importing a GridDB export; in that case, missing containers are created.
    #[arg(value_name = "NAME")]
    name_or_export: String,
    /// A CSV file (- for standard input), or a GridDB export: its folder, its gs_export.json, or _properties.json files.
    #[arg(value_name = "FILE")]
    files: Vec<PathBuf>,
    /// Write bad lines to this new file, and import the remaining lines.
    #[arg(long, value_name = "FILE")]
    rejects: Option<PathBuf>,
    #[command(flatten)]
    omission: OmissionFlags,
    #[command(flatten)]
    bulk: BulkSigning,
    #[command(flatten)]
    times: TimeFlags,
    #[command(flatten)]
    csv: CsvFlags,
    #[command(flatten)]
    griddb: ExportFlags,
}

impl ImportRows {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<()> {
        let connect = || ContainerWriter::connect(&self.bulk.signing, &self.bulk.fallback);
        if let Some(export) = ExportImport::of(&self.name_or_export, &self.files)? {
            ensure!(
                self.csv.fit_griddb(),
                "of the options for CSV files, only --null and --map apply to a GridDB export"
            );
            let options = self.csv.clone().into_options(self.times.clone().into());
            return export.run(out, &connect()?, &options, &self.griddb, self.rejects.clone());
        }
        ensure!(self.griddb.is_empty(), "--map-container applies only to a GridDB export");
        let [path] = &self.files[..] else {
            bail!(
                "expected a container name and one file, or a GridDB export: its folder, gs_export.json or _properties.json files"
            )
        };
        let name = new_name(&self.name_or_export).map_err(Error::msg)?;
        self.import_csv(out, &connect()?, &name, path)
    }

    fn import_csv(
        &self,
        out: &mut dyn Write,
        writer: &ContainerWriter,
        name: &Identifier,
        path: &Path,
    ) -> Result<()> {
        let definition = ImportTarget::existing(writer, name)?.definition;
        let (label, file) = match path.as_os_str() == "-" {
            true => ("standard input".to_owned(), spool(io::stdin())),
            false => (path.display().to_string(), open_seekable(path)),
        };
        let file = file.with_context(|| format!("reading {label}"))?;
        let options = self.csv.clone().into_options(self.times.clone().into());
        let mut file = TableFile::open(file, &options).context(label.clone())?;
        file.notes().iter().for_each(|note| eprintln!("note: {note}"));
        let schema = self.omission.schema_to_read(&definition.schema)?;
        let table = CsvTable::survey(&mut file, &schema, &options).context(label.clone())?;
        table.notes().iter().for_each(|note| eprintln!("note: {note}"));
        let mut rejects = self.rejects.clone().map(|path| RejectsFile::new(path, table.header_text()));
        let mut checker = RowChecker::new(&definition, writer.now_ms(), rejects.as_mut())?;
        checker.omit(self.omission, table.omitted_columns());
        table.rows(&mut file)?.try_for_each(|row| checker.check(&label, row?))?;
        upload(out, writer, &definition, &checker.finish(&writer.nodes)?)
    }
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
