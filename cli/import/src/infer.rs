//! Infers a container's columns and key from a whole file.

use std::collections::BTreeSet;
use std::mem;

use rusqlite::Connection;
use txfamilies::container::limits::KEY_BYTES;
use txfamilies::container::{Column, ColumnType, Identifier, TableSchema};

use crate::clues::{Clues, IgnoredNumbers, number_readings};
use crate::extras::{ExtraLines, ExtraWatch};
use crate::file::TableFile;
use crate::header::{CsvHeader, filled};
use crate::heading::Heading;
use crate::layout::FileLayout;
use crate::names::{self, gist};
use crate::notation::Notation;
use crate::options::{ColumnNotation, CsvOptions};
use crate::profile::{ColumnProfile, is_serial};
use crate::records::is_value;
use crate::source::{ImportError, quoted};
use crate::sums::LineNumber;
use crate::table::ROW_NO;
use crate::time::looks_like_time;

/// What the user or the network has decided about a new container. Columns are given by heading or by name.
#[derive(Clone, Debug, Default)]
pub struct SchemaWishes {
    pub types: Vec<(String, ColumnType)>,
    pub key: Vec<String>,
}

/// A schema for the file's rows, with the reasons for it.
pub struct InferredSchema {
    pub schema: TableSchema,
    pub notes: Vec<String>,
    /// The columns whose types the user has given.
    pub typed_by_user: Vec<Identifier>,
}

struct NewColumn {
    /// `None` for a column of `--set`.
    heading: Option<Heading>,
    name: Identifier,
    /// Whether it is named like a key. The id 6 is no total of the ids 1, 2 and 3.
    is_serial: bool,
    options: CsvOptions,
    profile: ColumnProfile,
}

/// What one pass over the file has found.
struct FileProfile {
    columns: Vec<NewColumn>,
    candidate: Option<KeyCandidate>,
    ignored: IgnoredNumbers,
    extras: ExtraWatch,
    rows: u64,
    first_flaw: Option<String>,
    /// The line of the first row, if it has only words, and so may be the real header.
    wordy: Option<u64>,
}

impl NewColumn {
    fn new(
        heading: Option<&Heading>,
        name: &Identifier,
        separator: Option<u8>,
        options: &CsvOptions,
    ) -> Self {
        Self {
            heading: heading.cloned(),
            name: name.clone(),
            is_serial: is_serial(name),
            options: options.for_column(name),
            profile: ColumnProfile::new(Clues::of_numbers(separator)),
        }
    }
}

impl FileProfile {
    fn read(
        &mut self,
        file: &mut TableFile<'_>,
        layout: &FileLayout,
        options: &CsvOptions,
        left_out: &ExtraLines,
    ) -> Result<(), ImportError> {
        for record in layout.records(file)? {
            let record = record?;
            if left_out.contains(record.line) {
                continue;
            }
            if let Some(flaw) = &record.flaw {
                self.first_flaw.get_or_insert_with(|| format!("line {}: {flaw}", record.line));
                self.extras.add(layout, &record, Vec::new());
                continue;
            }
            self.rows += 1;
            if self.rows == 1
                && filled(&record).count() >= self.columns.len()
                && !filled(&record).any(is_value)
            {
                self.wordy = Some(record.line);
            }
            self.ignored.add(layout, &record, options);
            let (mut key, mut numbers) = ("", Vec::new());
            for (at, cell, text) in layout.cells(&record, options, |_| false).filter(|it| !it.1.is_invalid())
            {
                let name = cell.label().filter(|it| it.is_name).map(|it| it.shown.as_str());
                let (column, text) = (&mut self.columns[at], name.unwrap_or(text).trim());
                if !text.is_empty() {
                    let readings =
                        if name.is_some() { [None, None] } else { number_readings(cell, &column.options) };
                    column.profile.add(text, format_args!("line {}", record.line), &readings);
                    if !column.is_serial {
                        numbers.extend(LineNumber::of(at, &readings));
                    }
                }
                if let Some(candidate) = &self.candidate
                    && candidate.at == at
                {
                    key = text;
                }
            }
            self.extras.add(layout, &record, numbers);
            if let Some(candidate) = &mut self.candidate {
                candidate.add(key, record.line)?;
            }
        }
        Ok(())
    }
}

impl InferredSchema {
    pub fn of(
        file: &mut TableFile<'_>,
        options: &CsvOptions,
        wishes: &SchemaWishes,
    ) -> Result<Self, ImportError> {
        let header = CsvHeader::find(file, None, options)?;
        let headed = headed_names(&header.headings, options, wishes)?;
        let names: Vec<_> = headed.iter().map(|(_, name)| name.clone()).collect();
        let layout = FileLayout::of_import(file, header, &names, options)?;
        let mut profile_without = |left_out: &ExtraLines| {
            let column = |(heading, name): &(Heading, _)| {
                NewColumn::new(Some(heading), name, layout.separator(), options)
            };
            let mut profile = FileProfile {
                columns: headed.iter().map(column).collect(),
                candidate: KeyCandidate::among(&names, options, wishes)?,
                ignored: IgnoredNumbers::new(&layout),
                extras: ExtraWatch::default(),
                rows: 0,
                first_flaw: None,
                wordy: None,
            };
            profile.read(file, &layout, options, left_out)?;
            Ok::<_, ImportError>(profile)
        };
        let mut profile = profile_without(&ExtraLines::default())?;
        // Only the end of the file shows which lines are totals, and their labels must not decide a type or the key.
        let extras = mem::take(&mut profile.extras).conclude(options)?;
        if !extras.is_empty() {
            profile = profile_without(&extras)?;
        }
        file.extras = Some(extras);

        let FileProfile { mut columns, candidate, ignored, rows, first_flaw, wordy, .. } = profile;
        if rows == 0 && wishes.types.len() < columns.len() {
            return Err(first_flaw
                .unwrap_or("the file has no rows from which to infer the types".to_owned())
                .into());
        }
        for (name, text) in options.constants.iter().filter(|(name, _)| !names.contains(name)) {
            let mut column = NewColumn::new(None, name, Some(b','), options);
            column.profile.add(
                text,
                "the command",
                &Notation::BOTH.map(|it| it.number(text, &column.options)),
            );
            columns.push(column);
        }
        let mut notes = Vec::new();
        let typed = typed_columns(&columns, &ignored, options, wishes, &mut notes)?;
        let has_values = typed.iter().any(|column| column.kind != ColumnType::String);
        let wordy = wordy.filter(|_| has_values && options.header_line.is_none() && !file.has_keys());
        notes.extend(wordy.map(|line| {
            format!(
                "line {line} contains only words, so it may be the header. If so, add --header-line {line}"
            )
        }));
        let key =
            wishes.key.iter().map(|it| Ok(columns[position(&columns, "--primary-key", it)?].name.clone()));
        let mut key = key.collect::<Result<Vec<_>, String>>()?;
        key.extend(candidate.and_then(|candidate| candidate.conclude(&typed, &mut notes)));
        let given = wishes.types.iter().filter_map(|(column, _)| position(&columns, "--type", column).ok());
        let typed_by_user = given.map(|at| columns[at].name.clone()).collect();
        Ok(Self { schema: keyed(typed, key, options)?, notes, typed_by_user })
    }
}

/// The headings that become columns, each with the column's name.
fn headed_names(
    headings: &[Heading],
    options: &CsvOptions,
    wishes: &SchemaWishes,
) -> Result<Vec<(Heading, Identifier)>, String> {
    names::check_named(headings, options.mapped.iter().map(|(heading, _)| heading))?;
    let is_wanted = |(heading, name): &(Heading, Identifier)| {
        let mut wished = wishes.types.iter().map(|(column, _)| column).chain(&wishes.key);
        !options.ignores_others
            || heading.mapped(options).is_some()
            || wished.any(|column| name.matches(column) || heading.is_named_by(column))
    };
    let named = headings.iter().cloned().zip(names::proposed_names(headings, options));
    let named: Vec<_> =
        named.filter_map(|(heading, name)| Some((heading, name?))).filter(is_wanted).collect();
    match named.is_empty() {
        true => {
            Err("no column is left; --ignore-others keeps only the columns named in --map, --type and --primary-key"
                .to_owned())
        }
        false => Ok(named),
    }
}

fn position(columns: &[NewColumn], flag: &str, given: &str) -> Result<usize, String> {
    let by_name = columns.iter().position(|column| column.name.matches(given.trim()));
    let has_heading =
        |column: &NewColumn| column.heading.as_ref().is_some_and(|heading| heading.is_named_by(given));
    by_name.or_else(|| columns.iter().position(has_heading)).ok_or_else(|| {
        let names: Vec<_> = columns.iter().map(|column| column.name.clone()).collect();
        format!("{flag}: {} is not one of the columns {}", quoted(given), names::listed_names(&names))
    })
}

fn typed_columns(
    columns: &[NewColumn],
    ignored: &IgnoredNumbers,
    options: &CsvOptions,
    wishes: &SchemaWishes,
    notes: &mut Vec<String>,
) -> Result<Vec<Column>, ImportError> {
    let mut given = vec![None; columns.len()];
    for (name, notation) in &options.notations {
        let at = position(columns, "--notation", name.as_str())?;
        given[at] = matches!(notation, ColumnNotation::Dates(_)).then_some(ColumnType::Timestamp);
    }
    for (column, kind) in &wishes.types {
        given[position(columns, "--type", column)?] = Some(*kind);
    }
    let numbers = columns
        .iter()
        .zip(&given)
        .filter(|(it, kind)| it.profile.has_numbers() && **kind != Some(ColumnType::String));
    let clues: Vec<_> = numbers.map(|(it, _)| &it.profile.clues).chain(ignored.clues()).collect();
    let (mut typed, mut questions) = (Vec::new(), Vec::new());
    for (NewColumn { heading, name, options, profile, .. }, given) in columns.iter().zip(given) {
        let heading = heading.as_ref().map_or(name.as_str(), |heading| &heading.text);
        if heading.trim() != name.as_str() {
            notes.push(format!("the heading {} becomes the column {name}", quoted(heading)));
        }
        let kind = match given.map_or_else(|| profile.infer(name, heading, &clues, options, notes), Ok) {
            Ok(ColumnType::Double) if given.is_none() => {
                notes.push(format!(
                    "column {name} is a DOUBLE, because it has too many digits for an exact type"
                ));
                ColumnType::Double
            }
            Ok(kind) => kind,
            Err(question) => {
                questions.push(question);
                continue;
            }
        };
        typed.push(Column::new(name.clone(), kind));
    }
    match questions.into_iter().reduce(|all, next| all.and(&next)) {
        Some(error) => Err(error),
        None => Ok(typed),
    }
}

/// Adds a column for row numbers if the user wants one, or if there is no other key.
fn keyed(
    mut columns: Vec<Column>,
    mut key: Vec<Identifier>,
    options: &CsvOptions,
) -> Result<TableSchema, String> {
    if key.is_empty() || options.numbers_rows || options.first_row.is_some() {
        let taken: BTreeSet<_> = columns.iter().map(|column| column.name.clone()).collect();
        let name = names::unused(&ROW_NO.parse()?, &taken, &mut 1)
            .ok_or("cannot find an unused name for the column of row numbers")?;
        columns.insert(0, Column::new(name.clone(), ColumnType::Long));
        key.push(name);
    }
    TableSchema::new(columns, &key)
}

/// The one column that may become the key unasked. Being unique in one file is not enough: a later file could repeat a
/// name or a date, and could then not be added. The column must also be named like a key, or be a first column of times.
struct KeyCandidate {
    at: usize,
    is_named: bool,
    has_clock: bool,
    /// The values so far, in a temporary file.
    seen: Connection,
    objection: Option<String>,
}

impl KeyCandidate {
    fn among(
        names: &[Identifier],
        options: &CsvOptions,
        wishes: &SchemaWishes,
    ) -> Result<Option<Self>, ImportError> {
        if !wishes.key.is_empty() || options.numbers_rows || options.first_row.is_some() {
            return Ok(None);
        }
        let named = |word: &str| names.iter().position(|name| gist(name.as_str()) == gist(word));
        let at = [ROW_NO, "id", "key"].into_iter().find_map(named).unwrap_or(0);
        let seen = Connection::open("")?;
        seen.execute_batch(
            "PRAGMA journal_mode = OFF; CREATE TABLE seen (value TEXT PRIMARY KEY, line INTEGER) WITHOUT ROWID; BEGIN",
        )?;
        Ok(Some(Self { at, is_named: is_serial(&names[at]), has_clock: false, seen, objection: None }))
    }

    fn add(&mut self, text: &str, line: u64) -> Result<(), ImportError> {
        if self.objection.is_some() {
            return Ok(());
        }
        if text.is_empty() || text.len() > KEY_BYTES || !(self.is_named || looks_like_time(text)) {
            self.objection = Some(format!("line {line} has no usable value"));
            return Ok(());
        }
        self.has_clock |= text.contains(':') && !text.contains("00:00:00");
        let mut insert = self.seen.prepare_cached("INSERT OR IGNORE INTO seen VALUES (?, ?)")?;
        if insert.execute((text, line.cast_signed()))? == 0 {
            let earlier = self
                .seen
                .query_row("SELECT line FROM seen WHERE value = ?", [text], |it| it.get::<_, i64>(0));
            self.objection = Some(format!("lines {} and {line} both have {}", earlier?, quoted(text)));
        }
        Ok(())
    }

    fn conclude(self, columns: &[Column], notes: &mut Vec<String>) -> Option<Identifier> {
        let Column { name, kind, .. } = &columns[self.at];
        let is_suited =
            kind.can_be_key() && (self.is_named || (*kind == ColumnType::Timestamp && self.has_clock));
        let choose = "to choose the key, add --primary-key COLUMNS";
        notes.push(match &self.objection {
            None if is_suited => {
                format!(
                    "the key is {name}, so no later row can have the same {name}; {choose} or --number-rows"
                )
            }
            Some(objection) if is_suited => {
                format!("{name} cannot be the key, because {objection}; {choose}")
            }
            _ => format!("no column looks like a key; {choose}"),
        });
        (is_suited && self.objection.is_none()).then(|| name.clone())
    }
}
