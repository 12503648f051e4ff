//! Finds the separator and the header of a CSV file, and matches its headings with columns.

use std::cmp::Reverse;

use txfamilies::container::TableSchema;

use crate::file::TableFile;
use crate::options::CsvOptions;
use crate::records::CsvRecord;
use crate::source::{ImportError, quoted};

/// How many records at the start of the file are searched for the header. The header need not be the first record,
/// because a title may precede it.
const SEARCHED: usize = 20;

/// How the cells under a heading are used.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum CellUse {
    Column(usize),
    Ignored,
    /// The column has no heading, so its cells must be empty.
    Unnamed,
}

pub(crate) struct CsvHeader {
    pub(crate) separator: u8,
    /// `None` if the user has supplied the headings.
    pub(crate) record: Option<CsvRecord>,
    /// How the cells of a line are used: one entry per column, up to the last non-empty heading.
    pub(crate) uses: Vec<CellUse>,
    /// Whether a space follows each separator in the header. If so, all lines are assumed to be padded this way.
    pub(crate) is_padded: bool,
}

impl CsvHeader {
    pub(crate) fn find(
        file: &mut TableFile<'_>,
        schema: &TableSchema,
        options: &CsvOptions,
    ) -> Result<Self, ImportError> {
        if !options.headings.is_empty() {
            let fits = |record: &CsvRecord| usize::from(record.cells.len() == options.headings.len());
            let (separator, _) = best_record(file, fits)?;
            let uses = uses(options.headings.iter(), schema, options)?;
            return Ok(Self { separator, record: None, uses, is_padded: false });
        }
        let known = |record: &CsvRecord| {
            let uses = record.cells.iter().map(|cell| use_of(&cell.text, schema, options));
            uses.filter(|it| matches!(it, Some(CellUse::Column(_)))).count()
        };
        // A line that consists only of column names gets the top score, so no later line can beat it.
        let score = |record: &CsvRecord| match known(record) {
            count @ 2.. if count == record.cells.len() => usize::MAX,
            count => count,
        };
        let (separator, record) = best_record(file, score)?;
        if known(&record) == 0 {
            let flags = "add --map HEADING=COLUMN, or --columns if the file has no header";
            return Err(format!("found no header with any of the columns {}; {flags}", names(schema)).into());
        }
        let uses = uses(record.cells.iter().map(|cell| &cell.text), schema, options)?;
        let is_padded =
            uses.len() > 1 && record.cells[1..uses.len()].iter().all(|cell| cell.text.starts_with(' '));
        Ok(Self { separator, record: Some(record), uses, is_padded })
    }

    /// The records below the header.
    pub(crate) fn records<'a>(
        &self,
        file: &'a mut TableFile<'_>,
    ) -> Result<impl Iterator<Item = Result<CsvRecord, ImportError>> + use<'a>, ImportError> {
        let header_line = self.record.as_ref().map_or(0, |record| record.line);
        let records = file.records(self.separator)?;
        Ok(records.skip_while(move |record| record.as_ref().is_ok_and(|record| record.line <= header_line)))
    }
}

/// Parses the start of the file once with each candidate separator, and returns the highest-scoring record. On a tie,
/// the earliest record wins.
fn best_record(
    file: &mut TableFile<'_>,
    score: impl Fn(&CsvRecord) -> usize,
) -> Result<(u8, CsvRecord), ImportError> {
    let mut best = Err("the file is empty".to_owned().into());
    let mut best_rank = None;
    let searched = if file.has_keys() { 1 } else { SEARCHED };
    for &separator in file.separators() {
        for record in file.records(separator)?.take(searched) {
            let record = match record {
                Ok(record) => record,
                // The error may be due to a wrong separator, so try the next one. Report the error only if no record is
                // found.
                Err(error) => {
                    best = best.or(Err(error));
                    break;
                }
            };
            let rank = Some((score(&record), Reverse(record.line), record.flaw.is_none()));
            if rank > best_rank {
                (best, best_rank) = (Ok((separator, record)), rank);
            }
        }
    }
    best
}

fn uses<'a>(
    headings: impl Iterator<Item = &'a String>,
    schema: &TableSchema,
    options: &CsvOptions,
) -> Result<Vec<CellUse>, String> {
    let mut uses = Vec::new();
    for heading in headings {
        let Some(found) = use_of(heading, schema, options) else {
            let flags = "add --map HEADING=COLUMN or --ignore HEADING";
            return Err(format!(
                "the heading {} is not one of the columns {}; {flags}",
                quoted(heading),
                names(schema)
            ));
        };
        if let CellUse::Column(position) = found
            && uses.contains(&found)
        {
            return Err(format!("the header names the column {} twice", schema.columns()[position].name));
        }
        uses.push(found);
    }
    while uses.pop_if(|last| *last == CellUse::Unnamed).is_some() {}
    Ok(uses)
}

fn use_of(heading: &str, schema: &TableSchema, options: &CsvOptions) -> Option<CellUse> {
    let heading = folded(heading);
    if options.ignored.iter().any(|ignored| folded(ignored) == heading) {
        return Some(CellUse::Ignored);
    }
    let mapped = options.mapped.iter().find(|(mapped, _)| folded(mapped) == heading);
    match mapped.map_or(heading.as_str(), |(_, column)| column.as_str()) {
        "" => Some(CellUse::Unnamed),
        name => schema.columns().iter().position(|column| column.name.matches(name)).map(CellUse::Column),
    }
}

/// Normalizes a heading, so that `Meter ID` matches `meter_id`.
fn folded(heading: &str) -> String {
    heading.trim().to_lowercase().replace(char::is_whitespace, "_")
}

fn names(schema: &TableSchema) -> String {
    schema.columns().iter().map(|column| column.name.as_str()).collect::<Vec<_>>().join(", ")
}
