//! `dgt container import` of a GridDB export, which may have many containers.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsStr;
use std::io::Write;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Error, Result, anyhow, bail, ensure};
use clap::Args;
use import::{CsvOptions, GridDbIndex, GridDbTable};
use txfamilies::container::Identifier;

use super::checking::{CheckedRows, RowChecker};
use super::edit::pair;
use super::holding::{PublishFlag, check_not_private};
use super::names::new_name;
use super::omitted::OmissionFlags;
use super::rejects::RejectsFile;
use super::target::ImportTarget;
use super::upload::{ImportTotals, upload};
use super::writer::ContainerWriter;
use crate::ask::tell;
use crate::output::{printable, shell_word};
use dgt::text_file::read_text_file;

const PROPERTIES: &str = "_properties.json";
const KEYLESS: &str = "already holds rows from a different keyless export";

/// The files with GridDB's views and users, which `*.json` also matches.
const WITHOUT_ROWS: [&str; 2] = ["gs_export_view.json", "gs_export_acl.json"];

#[derive(Debug, Args)]
#[command(next_help_heading = "GridDB exports")]
pub(super) struct ExportFlags {
    /// Import a GridDB container under another name; may be repeated.
    #[arg(long, value_name = "OLD=NEW", value_parser = pair::<String, Identifier>)]
    map_container: Vec<(String, Identifier)>,
}

impl ExportFlags {
    pub(super) fn is_empty(&self) -> bool {
        self.map_container.is_empty()
    }
}

pub(super) struct ExportImport {
    /// The name that the user chose for the export's only container.
    name: Option<Identifier>,
    /// Folders, indexes and properties files.
    paths: Vec<PathBuf>,
}

/// One container of an export, with the properties file that describes it.
struct ExportedContainer {
    table: GridDbTable,
    file: PathBuf,
}

impl ExportImport {
    /// Reads the command's arguments. Returns `None` if they do not name a GridDB export.
    pub(super) fn of(first: &str, rest: &[PathBuf]) -> Result<Option<Self>> {
        let path = Path::new(first);
        if !rest.last().map_or(is_json(path) || path.is_dir(), |last| is_export(last)) {
            return Ok(None);
        }
        // `a_properties.json` and the name of a folder would be valid names, too.
        let is_path = rest.first().is_none_or(|second| {
            is_json(path) || first.contains('/') || (path.is_dir() && second.is_dir() && path != second)
        });
        let name = (!is_path).then(|| new_name(first)).transpose().map_err(Error::msg)?;
        let paths = is_path.then(|| path.to_owned()).into_iter().chain(rest.iter().cloned()).collect();
        Ok(Some(Self { name, paths }))
    }

    pub(super) fn run(
        self,
        out: &mut dyn Write,
        writer: &ContainerWriter,
        options: &CsvOptions,
        (flags, omission, publish): (&ExportFlags, OmissionFlags, PublishFlag),
        rejects: Option<PathBuf>,
        totals: &mut ImportTotals,
    ) -> Result<()> {
        let containers = self.containers(options)?;
        let mut targets = Vec::new();
        for (name, container) in self.names(&containers, flags)?.iter().zip(&containers) {
            let table = &container.table;
            let target = ImportTarget::find_or_plan(writer, name, &table.schema, &table.options)?;
            let advice = renaming(table);
            let taken =
                || format!("the container {name} exists with different columns or a different key; {advice}");
            let target = target.with_context(taken)?;
            if !target.exists {
                check_not_private(writer, &target.definition, publish, false)?;
            }
            targets.push((container, target));
            table.notes.iter().for_each(|note| tell(format_args!("note: {name}: {note}")));
        }
        let mut rejects = rejects.map(|path| RejectsFile::new(path, None));
        let mut check =
            |container: &ExportedContainer, target: &ImportTarget, is_again| -> Result<CheckedRows> {
                let has_reported = is_again && rejects.is_some();
                let mut checker = RowChecker::new(&target.definition, writer.now_ms(), rejects.as_mut())?;
                checker.omit(omission, Vec::new());
                if has_reported {
                    checker.skip_reported_lines();
                }
                if container.table.numbers_rows() {
                    checker.protect_existing_rows(KEYLESS);
                }
                let folder = container.file.with_file_name("");
                container.table.read(&folder, options, |file, row| checker.check(file, row))?;
                checker.finish(&writer.nodes, &target.definition)
            };
        // Check all containers before writing any. Only one is staged at a time, so several are read twice.
        let are_several = targets.len() > 1;
        if are_several {
            targets.iter().try_for_each(|(container, target)| check(container, target, false).map(drop))?;
        }
        for (container, target) in targets {
            let rows = check(container, &target, are_several)?;
            let definition = target.create_if_missing(out, writer)?;
            let recheck = |staged| {
                let checker = RowChecker::new(&definition, writer.now_ms(), None)?;
                let mut checker = checker.again(staged, omission, Vec::new());
                if container.table.numbers_rows() {
                    checker.protect_existing_rows(KEYLESS);
                }
                checker.finish(&writer.nodes, &definition)
            };
            upload(out, writer, &definition, rows, &recheck, totals)?;
        }
        Ok(())
    }

    fn containers(&self, options: &CsvOptions) -> Result<Vec<ExportedContainer>> {
        let mut containers = Vec::new();
        let mut seen = BTreeSet::new();
        for path in &self.paths {
            for file in properties_files(path)? {
                if seen.insert(file.canonicalize().unwrap_or_else(|_| file.clone())) {
                    let tables = GridDbTable::parse_all(&read_text_file(&file)?, &options.mapped);
                    let tables = tables.with_context(|| shown(&file))?;
                    containers.extend(
                        tables.into_iter().map(|table| ExportedContainer { table, file: file.clone() }),
                    );
                }
            }
        }
        ensure!(!containers.is_empty(), "the export has no containers");
        for (old, _) in &options.mapped {
            ensure!(
                containers.iter().any(|it| it.table.has_column(old)),
                "--map: the export has no column {old}"
            );
        }
        Ok(containers)
    }

    /// The name of each container on the ledger.
    fn names(&self, containers: &[ExportedContainer], flags: &ExportFlags) -> Result<Vec<Identifier>> {
        for (old, _) in &flags.map_container {
            let is_known = containers.iter().any(|it| it.table.name.eq_ignore_ascii_case(old));
            ensure!(is_known, "--map-container: the export has no container {old}");
        }
        if let Some(name) = &self.name {
            ensure!(
                containers.len() == 1,
                "the export has several containers, and each is imported under its own \
                 name. Remove {name} from the command"
            );
            ensure!(
                flags.is_empty(),
                "the container name {name} cannot be combined with --map-container. Remove \
                 either the name or the option"
            );
            return Ok(vec![name.clone()]);
        }
        let mut files = BTreeMap::new();
        let name_of = |ExportedContainer { table, file }: &ExportedContainer| {
            let name = match flags.map_container.iter().find(|(old, _)| table.name.eq_ignore_ascii_case(old))
            {
                Some((_, new)) => new.clone(),
                None => new_name(&table.name).map_err(|reason| anyhow!("{reason}; {}", renaming(table)))?,
            };
            if let Some(other) = files.insert(name.clone(), shown(file)) {
                bail!(
                    "{other} and {} both have rows for {name}; import the two files one after the other",
                    shown(file)
                );
            }
            Ok(name)
        };
        containers.iter().map(name_of).collect()
    }
}

/// The properties files that a folder or an index stands for; otherwise the path itself.
fn properties_files(path: &Path) -> Result<Vec<PathBuf>> {
    if path.file_name().and_then(OsStr::to_str).is_some_and(|name| WITHOUT_ROWS.contains(&name)) {
        tell(format_args!("note: skipping {}: views and users are not imported", shown(path)));
        return Ok(Vec::new());
    }
    if !path.is_dir() {
        let Some(index) = GridDbIndex::parse(&read_text_file(path)?) else {
            ensure!(
                !path.ends_with(GridDbIndex::FILE_NAME),
                "{} is not valid JSON, or lists no files; pass the _properties.json files instead",
                shown(path)
            );
            return Ok(vec![path.to_owned()]);
        };
        let names = index.files().with_context(|| shown(path))?;
        return Ok(names.into_iter().map(|name| path.with_file_name(name)).collect());
    }
    let entries = path.read_dir().and_then(|entries| entries.map(|entry| Ok(entry?.path())).collect());
    let mut files: Vec<PathBuf> = entries.with_context(|| format!("reading {}", shown(path)))?;
    // macOS adds hidden files such as `._a_properties.json` to archives.
    let is_properties = |name: &str| name.ends_with(PROPERTIES) && !name.starts_with('.');
    files.retain(|file| file.file_name().and_then(OsStr::to_str).is_some_and(is_properties));
    files.sort();
    // The index reveals a file that was lost when the folder was copied.
    let index = path.join(GridDbIndex::FILE_NAME);
    if index.is_file() {
        files.extend(properties_files(&index)?);
    }
    ensure!(!files.is_empty(), "{} is a folder, but has no _properties.json of a GridDB export", shown(path));
    Ok(files)
}

/// Tells an export from a file with rows, which can be JSON, too.
fn is_export(path: &Path) -> bool {
    let name = path.file_name().and_then(OsStr::to_str).unwrap_or_default();
    if path.is_dir() || name == GridDbIndex::FILE_NAME || WITHOUT_ROWS.contains(&name) {
        return true;
    }
    let describes_containers = |json: String| {
        GridDbIndex::parse(&json).is_some()
            || (json.contains("\"columnSet\"") && json.contains("\"columnName\""))
    };
    match path.is_file() {
        true => is_json(path) && read_text_file(path).is_ok_and(describes_containers),
        false => name.ends_with(PROPERTIES),
    }
}

fn is_json(path: &Path) -> bool {
    path.extension().is_some_and(|extension| extension.eq_ignore_ascii_case("json"))
}

fn renaming(table: &GridDbTable) -> String {
    format!("choose another name with --map-container {}=NAME", printable(&shell_word(&table.name)))
}

fn shown(path: &Path) -> String {
    printable(&path.display().to_string())
}
