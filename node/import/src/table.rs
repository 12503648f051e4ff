//! Reads a CSV file as rows of a container.

use txfamilies::container::{Column, ColumnType, Row, RowError, TableSchema, Value};

use crate::file::TableFile;
use crate::header::{CellUse, CsvHeader};
use crate::notation::{Clues, Notation};
use crate::options::CsvOptions;
use crate::records::{CsvCell, CsvRecord};
use crate::source::{ImportError, SourceRow, key_times, quoted};

/// How a CSV file maps to the columns of a container.
pub struct CsvTable<'a> {
    schema: &'a TableSchema,
    options: &'a CsvOptions,
    header: CsvHeader,
    /// The date or number format detected for each column.
    notations: Vec<Notation>,
    /// The initial values of every row: the user's constants, and NULL in the other columns.
    template: Row,
    /// The line on which the first multi-line record begins. Such a record may be the result of two stray quotes.
    first_multiline: Option<u64>,
}

impl<'a> CsvTable<'a> {
    /// Scans the whole file to detect its encoding, separator, header, and date and number formats.
    pub fn survey(
        file: &mut TableFile<'_>,
        schema: &'a TableSchema,
        options: &'a CsvOptions,
    ) -> Result<Self, ImportError> {
        let header = CsvHeader::find(file, schema, options)?;
        let template = template(schema, &header, options)?;
        let table = Self { schema, options, header, notations: Vec::new(), template, first_multiline: None };
        if let Some(Column { name, .. }) = table.missing_columns().find(|column| column.not_null) {
            return Err(format!("the file has no column {name}; add --set {name}=VALUE").into());
        }
        table.survey_records(file)
    }

    pub fn header_text(&self) -> Option<&str> {
        self.header.record.as_ref().map(|record| record.text.as_str())
    }

    /// Describes the assumptions that were made about the file, for display to the user.
    pub fn notes(&self) -> Vec<String> {
        let below_title = self.header.record.iter().filter(|header| header.line > 1);
        let title = below_title
            .map(|header| format!("the header is on line {}; skipping the text above it", header.line));
        let multiline =
            self.first_multiline.map(|line| format!("a quoted cell in line {line} spans several lines"));
        title.chain(multiline).collect()
    }

    /// Reads the rows. `file` must be the one that was passed to [`Self::survey`], and is read again from the start.
    pub fn rows(
        &self,
        file: &mut TableFile<'_>,
    ) -> Result<impl Iterator<Item = Result<SourceRow, ImportError>>, ImportError> {
        let row = |record: CsvRecord| SourceRow {
            values: self.values(&record),
            key_times: match self.options.times.truncates {
                true => key_times(
                    self.schema,
                    self.cells(&record).into_iter().flatten().map(|(at, _, text)| (at, text)),
                ),
                false => String::new(),
            },
            line: record.line,
            text: record.text,
        };
        Ok(self.records(file)?.map(move |record| record.map(row)))
    }

    /// Returns the records that follow the header. Skips records whose cells are all empty and unquoted. Also skips
    /// lines that contain only spaces, unless the file has a single column, in which case the spaces could be a value.
    fn records(
        &self,
        file: &mut TableFile<'_>,
    ) -> Result<impl Iterator<Item = Result<CsvRecord, ImportError>>, ImportError> {
        let is_blank = |record: &CsvRecord| {
            record.cells.iter().all(CsvCell::is_null)
                || (self.header.uses.len() > 1 && record.text.trim().is_empty())
        };
        Ok(self.header.records(file)?.filter(move |record| !record.as_ref().is_ok_and(is_blank)))
    }

    /// The positions of the columns that neither the file nor a constant supplies.
    pub fn omitted_columns(&self) -> Vec<usize> {
        let is_set = |at: usize| {
            self.options.constants.iter().any(|(name, _)| *name == self.schema.columns()[at].name)
        };
        (0..self.template.len())
            .filter(|at| !is_set(*at) && !self.header.uses.contains(&CellUse::Column(*at)))
            .collect()
    }

    fn missing_columns(&self) -> impl Iterator<Item = &Column> {
        let is_missing =
            |at| self.template[at] == Value::Null && !self.header.uses.contains(&CellUse::Column(at));
        self.schema
            .columns()
            .iter()
            .enumerate()
            .filter_map(move |(at, column)| is_missing(at).then_some(column))
    }

    fn survey_records(self, file: &mut TableFile<'_>) -> Result<Self, ImportError> {
        let (mut first_multiline, has_keys) = (None, file.has_keys());
        let columns = self.schema.columns();
        let point_is_decimal = self.header.separator == b',' && self.header.uses.len() > 1;
        let mut clues = vec![Clues::default(); columns.len()];
        for record in self.records(file)? {
            let record = record?;
            first_multiline =
                first_multiline.or((!has_keys && record.text.contains(['\r', '\n'])).then_some(record.line));
            let cells = self.cells(&record).unwrap_or_default();
            for (at, _, text) in cells.into_iter().filter(|(_, cell, _)| !cell.is_number()) {
                clues[at].add(
                    columns[at].kind,
                    text.trim(),
                    format_args!("line {}", record.line),
                    point_is_decimal,
                    self.options,
                );
            }
        }
        let conclude = |(clues, column): (Clues, &Column)| {
            clues
                .conclude(column.kind)
                .map_err(|question| format!("column {}: {question}", column.name).into())
        };
        let notations = clues.into_iter().zip(columns).map(conclude).collect::<Result<_, ImportError>>()?;
        Ok(Self { notations, first_multiline, ..self })
    }

    /// The cells that are not NULL, each with the position of its column.
    fn cells<'r>(&self, record: &'r CsvRecord) -> Result<Vec<(usize, &'r CsvCell, &'r str)>, String> {
        let uses = &self.header.uses;
        if let Some(flaw) = &record.flaw {
            return Err(flaw.clone());
        }
        if uses.len() > 1 && self.header_text() == Some(&record.text) {
            return Err("the header is repeated".to_owned());
        }
        if record.cells.len() < uses.len() {
            return Err(format!("expected {} cells, found {}", uses.len(), record.cells.len()));
        }
        let mut cells = Vec::with_capacity(uses.len());
        for (index, cell) in record.cells.iter().enumerate() {
            let text = if self.header.is_padded && !cell.is_quoted { cell.text.trim() } else { &cell.text };
            let is_null = (text.is_empty() && !cell.is_quoted && !cell.is_invalid())
                || self.is_null_marker(index, cell.is_quoted, text);
            match uses.get(index).unwrap_or(&CellUse::Unnamed) {
                CellUse::Column(position) if !is_null => cells.push((*position, cell, text)),
                CellUse::Unnamed if !text.trim().is_empty() => {
                    return Err(format!("cell {} has no heading, but contains {}", index + 1, quoted(text)));
                }
                _ => {}
            }
        }
        // Even an empty extra cell suggests that a separator within a value has shifted the cells.
        match self.header.record.as_ref().map_or(uses.len(), |header| header.cells.len()) {
            width if record.cells.len() > width => {
                Err(format!("expected {width} cells, found {}", record.cells.len()))
            }
            _ => Ok(cells),
        }
    }

    /// Whether a cell matches a `--null` marker. A quoted cell in a STRING column, such as `"NA"`, never matches.
    fn is_null_marker(&self, index: usize, is_quoted: bool, text: &str) -> bool {
        let is_string = matches!(self.header.uses.get(index), Some(CellUse::Column(at)) if self.schema.columns()[*at].kind == ColumnType::String);
        !(is_quoted && is_string) && self.options.nulls.iter().any(|marker| marker == text)
    }

    fn values(&self, record: &CsvRecord) -> Result<Row, RowError> {
        let mut row = self.template.clone();
        for (at, cell, text) in self.cells(record)? {
            let column = &self.schema.columns()[at];
            let value = cell.check(column.kind).and_then(|()| match cell.is_number() {
                true => Notation::American.parse(column.kind, text, &CsvOptions::default()),
                false => self.notations[at].parse(column.kind, text, self.options),
            });
            row[at] = value.map_err(|reason| RowError { column: Some(column.name.clone()), reason })?;
        }
        self.schema.check_row(row)
    }
}

fn template(schema: &TableSchema, header: &CsvHeader, options: &CsvOptions) -> Result<Row, String> {
    let mut row = vec![Value::Null; schema.columns().len()];
    for (name, text) in &options.constants {
        let position = schema.columns().iter().position(|column| column.name == *name);
        let at = position.ok_or_else(|| format!("--set: there is no column {name}"))?;
        if header.uses.contains(&CellUse::Column(at)) {
            return Err(format!(
                "--set: the file already has the column {name}; add --ignore {name} to override it"
            ));
        }
        row[at] = constant(schema.columns()[at].kind, text, options)
            .map_err(|reason| format!("--set {name}: {reason}"))?;
    }
    Ok(row)
}

/// Parses a constant as if it were the only cell in its column.
fn constant(kind: ColumnType, text: &str, options: &CsvOptions) -> Result<Value, String> {
    let mut clues = Clues::default();
    clues.add(kind, text.trim(), "the command", true, options);
    clues.conclude(kind)?.parse(kind, text, options)
}
