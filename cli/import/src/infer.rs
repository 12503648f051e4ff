//! Infers a container's columns and key from a whole file.

use std::collections::BTreeSet;

use rusqlite::Connection;
use txfamilies::container::limits::KEY_BYTES;
use txfamilies::container::{Column, ColumnType, Identifier, TableSchema};

use crate::clues::{Clues, IgnoredNumbers, number_readings};
use crate::file::TableFile;
use crate::header::{CsvHeader, filled};
use crate::layout::FileLayout;
use crate::names::{self, gist, is_heading};
use crate::notation::Notation;
use crate::options::{ColumnNotation, CsvOptions};
use crate::profile::ends_like_code;
use crate::profile::{ColumnProfile, is_serial};
use crate::records::is_value;
use crate::source::{ImportError, quoted};
use crate::table::ROW_NO;
use crate::time::looks_like_time;
use crate::totals::total_label;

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
    /// The guesses that may lose data.
    pub doubts: Vec<String>,
}

struct NewColumn {
    heading: String,
    name: Identifier,
    options: CsvOptions,
    profile: ColumnProfile,
}

impl InferredSchema {
    pub fn of(
        file: &mut TableFile<'_>,
        options: &CsvOptions,
        wishes: &SchemaWishes,
    ) -> Result<Self, ImportError> {
        Self::infer(file, options, wishes).map_err(|error| file.explain(error))
    }

    fn infer(
        file: &mut TableFile<'_>,
        options: &CsvOptions,
        wishes: &SchemaWishes,
    ) -> Result<Self, ImportError> {
        let header = CsvHeader::find(file, None, options)?;
        let headed = headed_names(&header.headings, options, wishes)?;
        let names: Vec<_> = headed.iter().map(|(_, name)| name.clone()).collect();
        let layout = FileLayout::new(file, header, &names, options)?;
        let new = |heading: &str, name: &Identifier, separator| NewColumn {
            heading: heading.to_owned(),
            name: name.clone(),
            options: options.for_column(name),
            profile: ColumnProfile::new(Clues::of_numbers(separator)),
        };
        let mut columns: Vec<_> =
            headed.iter().map(|(heading, name)| new(heading, name, layout.separator())).collect();
        let mut candidate = KeyCandidate::among(&names, options, wishes)?;
        let mut ignored = IgnoredNumbers::new(&layout);
        let (mut rows, mut first_flaw) = (0, None);
        // A first row of words may be the real header.
        let mut wordy = None;
        for record in layout.records(file)? {
            let record = record?;
            if let Some(flaw) = &record.flaw {
                first_flaw.get_or_insert_with(|| format!("line {}: {flaw}", record.line));
                continue;
            }
            rows += 1;
            if rows == 1 && filled(&record).count() >= names.len() && !filled(&record).any(is_value) {
                wordy = Some(record.line);
            }
            ignored.add(&layout, &record, options);
            let label = total_label(&record).filter(|_| layout.minds_totals);
            let is_total = layout.drops_extras && layout.is_total(&record);
            let mut key = "";
            for (at, cell, text) in layout.cells(&record, options, |_| false).filter(|it| !it.1.is_invalid())
            {
                let name = cell.label().filter(|it| it.is_name).map(|it| it.shown.as_str());
                let (column, text) = (&mut columns[at], name.unwrap_or(text).trim());
                if !text.is_empty() && label != Some(text) && !is_total {
                    let readings =
                        if name.is_some() { [None, None] } else { number_readings(cell, &column.options) };
                    column.profile.add(text, format_args!("line {}", record.line), &readings);
                }
                key = if candidate.as_ref().is_some_and(|it| it.at == at) { text } else { key };
            }
            if let Some(candidate) =
                candidate.as_mut().filter(|_| (label.is_none() && !is_total) || options.totals.is_none())
            {
                candidate.add(key, record.line)?;
            }
        }
        if rows == 0 && wishes.types.len() < columns.len() {
            return Err(first_flaw
                .unwrap_or("the file has no rows from which to infer the types".to_owned())
                .into());
        }
        for (name, text) in options.constants.iter().filter(|(name, _)| !names.contains(name)) {
            let mut column = new(name.as_str(), name, Some(b','));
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
        let is_given = |at| wishes.types.iter().any(|(it, _)| position(&columns, "--type", it) == Ok(at));
        let is_doubtful = |(at, it): &(usize, &Column)| {
            it.kind == ColumnType::Long && !is_given(*at) && ends_like_code(&columns[*at].heading)
        };
        let doubts = typed.iter().enumerate().filter(is_doubtful).map(|(_, Column { name, .. })| {
            format!("column {name} is a LONG, which drops the leading zeros of codes; add --type {name}=STRING to \
                 keep leading zeros, or --type {name}=LONG to confirm the type")
        });
        Ok(Self { doubts: doubts.collect(), schema: keyed(typed, key, options)?, notes })
    }
}

/// The headings that become columns, each with the column's name.
fn headed_names(
    headings: &[String],
    options: &CsvOptions,
    wishes: &SchemaWishes,
) -> Result<Vec<(String, Identifier)>, String> {
    // After a typing error in --ignore, a column that was to stay private would be on the ledger for ever.
    let mut flagged = options.ignored.iter().chain(options.mapped.iter().map(|(heading, _)| heading));
    if let Some(unknown) = flagged.find(|it| !headings.iter().any(|heading| is_heading(it, heading))) {
        let headings = headings.iter().map(|heading| quoted(heading)).collect::<Vec<_>>().join(", ");
        return Err(format!("there is no heading {}; the file has {headings}", quoted(unknown)));
    }
    let is_wanted = |(heading, name): &(String, Identifier)| {
        let mut wished = wishes.types.iter().map(|(column, _)| column).chain(&wishes.key);
        !options.ignores_others
            || names::mapped(heading, options).is_some()
            || wished.any(|it| name.matches(it) || is_heading(it, heading))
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
    by_name.or_else(|| columns.iter().position(|column| is_heading(given, &column.heading))).ok_or_else(
        || {
            let names: Vec<_> = columns.iter().map(|column| column.name.clone()).collect();
            format!("{flag}: {} is not one of the columns {}", quoted(given), names::listed_names(&names))
        },
    )
}

fn typed_columns(
    columns: &[NewColumn],
    ignored: &IgnoredNumbers,
    options: &CsvOptions,
    wishes: &SchemaWishes,
    notes: &mut Vec<String>,
) -> Result<Vec<Column>, String> {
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
    for (NewColumn { heading, name, options, profile }, given) in columns.iter().zip(given) {
        if heading.trim() != name.as_str() {
            notes.push(format!("the heading {} becomes the column {name}", quoted(heading)));
        }
        let kind = match given.map_or_else(|| profile.infer(name, &clues, options, notes), Ok) {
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
    if questions.is_empty() { Ok(typed) } else { Err(questions.join("\n")) }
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
/// name or a date, and so replace a row. The column must also be named like a key, or be a first column of times.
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
                format!("the key is {name}. A later import therefore replaces any existing row with the same {name}; \
                     {choose} or --number-rows")
            }
            Some(objection) if is_suited => format!("{name} cannot be the key, because {objection}; {choose}"),
            _ => format!("no column looks like a key; {choose}"),
        });
        (is_suited && self.objection.is_none()).then(|| name.clone())
    }
}
