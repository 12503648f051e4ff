//! Reads a file's records as rows of a container.

use std::collections::BTreeMap;

use txfamilies::container::{Column, ColumnType, Identifier, Row, RowError, TableSchema, Value};

use crate::clock_change::RepeatedHours;
use crate::clues::{CellTally, Clues, IgnoredNumbers, number_readings};
use crate::extras::{ExtraLines, ExtraWatch};
use crate::file::TableFile;
use crate::formulas::unescape_formulas;
use crate::header::{CsvHeader, filled, is_remark};
use crate::joined::JoinWatch;
use crate::layout::FileLayout;
use crate::names::CellUse;
use crate::notation::{
    Notation, advise_rounding, boolean_word, is_integer, is_numeric, loses_zeros, number_value,
};
use crate::options::CsvOptions;
use crate::records::{CellKind, CsvCell, CsvRecord};
use crate::source::{ImportError, SourceRow, key_times, quoted};
use crate::sums::LineNumber;
use crate::units::UnitWatch;

/// The name of a key that numbers the rows.
pub(crate) const ROW_NO: &str = "row_no";

/// How a file maps to the columns of a container.
pub struct CsvTable<'a> {
    schema: &'a TableSchema,
    options: &'a CsvOptions,
    layout: FileLayout,
    readers: Vec<ColumnReader>,
    /// The initial values of every row: the user's constants, and NULL in the other columns.
    template: Row,
    /// The position of the column that gets the row numbers.
    numbered: Option<usize>,
    /// Whether texts may have escaped formulas. Workbooks and JSON need no escape.
    has_escapes: bool,
    extras: ExtraLines,
    notes: Vec<String>,
}

struct ColumnReader {
    notation: Notation,
    options: CsvOptions,
    /// By the index of the record, whether its time means the second pass of an hour that is repeated.
    is_later: BTreeMap<u64, bool>,
}

impl<'a> CsvTable<'a> {
    /// Scans the whole file to detect its separator, header, and date and number formats.
    pub fn survey(
        file: &mut TableFile<'_>,
        schema: &'a TableSchema,
        options: &'a CsvOptions,
    ) -> Result<Self, ImportError> {
        let names: Vec<Identifier> = schema.columns().iter().map(|column| column.name.clone()).collect();
        if let Some((name, _)) = options.notations.iter().find(|(name, _)| !names.contains(name)) {
            return Err(format!("--notation: there is no column {name}").into());
        }
        if let Some(name) = options.drops_zeros.iter().find(|name| !names.contains(name)) {
            return Err(format!("--drop-zeros: there is no column {name}").into());
        }
        let header = CsvHeader::find(file, Some(schema), options)?;
        let layout = FileLayout::of_import(file, header, &names, options)?;
        let reader = |name| ColumnReader {
            notation: Notation::American,
            options: options.for_column(name),
            is_later: BTreeMap::new(),
        };
        let choice = file.separator_choice();
        let mut table = Self {
            has_escapes: !options.keeps_apostrophes && !layout.is_sheet() && !file.has_keys(),
            template: template(schema, &layout, options)?,
            readers: names.iter().map(reader).collect(),
            schema,
            options,
            layout,
            numbered: None,
            extras: ExtraLines::default(),
            notes: Vec::from_iter(choice.and_then(|it| it.note.clone())),
        };
        table.supply_missing_columns()?;
        table.survey_records(file)?;
        table.explain_skipped_text()?;
        if options.times_in_order {
            table.order_repeated_hours(file)?;
        }
        Ok(table)
    }

    pub fn header_text(&self) -> Option<&str> {
        self.layout.header.record.as_ref().map(|record| record.text.as_str())
    }

    /// Describes the assumptions that were made about the file, for display to the user.
    pub fn notes(&self) -> &[String] {
        &self.notes
    }

    /// The position of the column that gets the row numbers, if there is one.
    pub fn numbered_column(&self) -> Option<usize> {
        self.numbered
    }

    /// The positions of the columns that neither the file, nor a constant, nor row numbers supply.
    pub fn omitted_columns(&self) -> Vec<usize> {
        let is_supplied = |at: usize| {
            let name = &self.schema.columns()[at].name;
            self.options.constants.iter().any(|(constant, _)| constant == name)
                || self.numbered == Some(at)
                || self.layout.uses.contains(&CellUse::Column(at))
        };
        (0..self.template.len()).filter(|at| !is_supplied(*at)).collect()
    }

    /// Reads the rows. `file` must be the one that was passed to [`Self::survey`], and is read again from the start.
    pub fn rows<'r>(
        &'r self,
        file: &'r mut TableFile<'_>,
    ) -> Result<impl Iterator<Item = Result<SourceRow, ImportError>> + use<'r, 'a>, ImportError> {
        let row = |record: CsvRecord, index| SourceRow {
            values: self.values(&record, index),
            key_times: match self.options.times.truncates {
                true => key_times(self.schema, self.cells(&record).map(|(at, _, text)| (at, text))),
                false => String::new(),
            },
            absent: self.absent_columns(&record),
            line: record.line,
            text: record.text,
        };
        Ok(self.records(file)?.zip(0..).map(move |(record, index)| Ok(row(record?, index))))
    }

    fn absent_columns(&self, record: &CsvRecord) -> Vec<usize> {
        let position = |(cell, found): (&CsvCell, &CellUse)| match (&cell.kind, found) {
            (CellKind::Absent, CellUse::Column(at)) => Some(*at),
            _ => None,
        };
        record.cells.iter().zip(&self.layout.uses).filter_map(position).collect()
    }

    /// The records that become rows, or are reported as bad.
    fn records<'r>(
        &'r self,
        file: &'r mut TableFile<'_>,
    ) -> Result<impl Iterator<Item = Result<CsvRecord, ImportError>> + use<'r, 'a>, ImportError> {
        let is_skipped = |record: &CsvRecord| self.extras.is_skipped(record.line);
        Ok(self.layout.records(file)?.filter(move |record| !record.as_ref().is_ok_and(is_skipped)))
    }

    fn kind(&self, at: usize) -> ColumnType {
        self.schema.columns()[at].kind
    }

    fn cells<'r>(&self, record: &'r CsvRecord) -> impl Iterator<Item = (usize, &'r CsvCell, &'r str)> {
        self.layout.cells(record, self.options, |at| self.kind(at) == ColumnType::String)
    }

    /// Gives row numbers to a key that the file lacks. Fails if a column that needs a value remains without one.
    fn supply_missing_columns(&mut self) -> Result<(), String> {
        let columns = self.schema.columns();
        let omitted = self.omitted_columns();
        let lacking: Vec<_> = self.schema.key().iter().copied().filter(|at| omitted.contains(at)).collect();
        let countable =
            lacking.first().copied().filter(|at| lacking.len() == 1 && is_integer(self.kind(*at)));
        let is_asked = self.options.numbers_rows || self.options.first_row.is_some();
        let is_row_no =
            |name: &Identifier| format!("{}_", name.to_lowercase()).starts_with(&format!("{ROW_NO}_"));
        self.numbered = countable.filter(|at| is_asked || is_row_no(&columns[*at].name));
        if let Some(at) = self.omitted_columns().into_iter().find(|at| columns[*at].not_null) {
            let name = &columns[at].name;
            let other = match countable == Some(at) {
                true => ", or --number-rows to count the rows",
                false if lacking.contains(&at) => "",
                false => ", or --merge to change only existing rows",
            };
            let flags = format!(
                "add --set {name}=VALUE to give all rows the same value, or --map HEADING={name} to use \
                     another column of the file{other}"
            );
            return Err(format!("the file has no column {name}; {flags}"));
        }
        match self.numbered {
            Some(at) => {
                let first = self.options.first_row.unwrap_or(1);
                self.notes.push(format!("column {} numbers the rows, from {first}", columns[at].name));
            }
            None if is_asked => {
                return Err("row numbers need a key column that is not in the file".to_owned());
            }
            None => {}
        }
        Ok(())
    }

    fn survey_records(&mut self, file: &mut TableFile<'_>) -> Result<(), ImportError> {
        let columns = self.schema.columns();
        let of_numbers = Clues::of_numbers(self.layout.separator());
        let new_clues = |it: &Column| {
            if it.kind == ColumnType::Timestamp {
                Clues::of_dates(self.layout.separator())
            } else {
                of_numbers.clone()
            }
        };
        let mut clues: Vec<_> = columns.iter().map(new_clues).collect();
        let mut ignored = IgnoredNumbers::new(&self.layout);
        let (mut extras, mut joins) = (ExtraWatch::default(), JoinWatch::default());
        let mut units = vec![UnitWatch::default(); columns.len()];
        let mut zeros = vec![CellTally::default(); columns.len()];
        let (mut multiline, mut gap, mut escaped) = (None, None, None);
        let known_extras = file.extras.clone();
        let mut next_line = self.layout.header.record.as_ref().map_or(1, |header| header.line + 1);
        for record in self.layout.records(file)? {
            let record = record?;
            if known_extras.as_ref().is_some_and(|known| known.contains(record.line)) {
                continue;
            }
            multiline = multiline.or(record.text.contains(['\r', '\n']).then_some(record.line));
            joins.add(&record, &self.layout);
            gap = gap.or((record.line > next_line && multiline.is_none()).then_some(next_line));
            next_line = record.line + 1;
            let place = format_args!("line {}", record.line);
            let mut numbers = Vec::new();
            for (at, cell, text) in self.cells(&record).filter(|_| record.flaw.is_none()) {
                let (kind, options, text) = (self.kind(at), &self.readers[at].options, text.trim());
                if kind == ColumnType::Timestamp {
                    clues[at].add_date(text, place, &options.times);
                } else if is_numeric(kind) {
                    let readings = number_readings(cell, options);
                    clues[at].add_number(text, place, &readings, Some(kind));
                    let unit = readings.iter().flatten().find_map(|number| number.unit.as_deref());
                    units[at].add(&record, cell, unit, self.cells(&record).map(|(.., text)| text));
                    if loses_zeros(text, options) {
                        zeros[at].add(text, place);
                    }
                    if known_extras.is_none() && !self.schema.key().contains(&at) {
                        numbers.extend(LineNumber::of(at, &readings));
                    }
                }
            }
            if escaped.is_none() && self.has_escaped_text(&record) {
                escaped = Some(record.line);
            }
            ignored.add(&self.layout, &record, self.options);
            if known_extras.is_none() {
                extras.add(&self.layout, &record, numbers);
            }
        }
        if !self.options.has_multiline_cells {
            joins.conclude()?;
        }
        self.extras = known_extras.map_or_else(|| extras.conclude(self.options), Ok)?;
        if !self.options.rejects_lines {
            refuse_lost_zeros(columns, &zeros)?;
        }
        for (units, column) in units.iter().zip(columns) {
            units.conclude(&column.name, &mut self.notes)?;
        }
        let all: Vec<_> = clues.iter().chain(ignored.clues()).collect();
        for ((clues, column), reader) in clues.iter().zip(columns).zip(&mut self.readers) {
            reader.notation = clues.conclude(&column.name, &all, &mut self.notes)?;
        }
        self.notes.extend(multiline.map(|line| format!("a quoted cell in line {line} spans several lines")));
        if let Some(line) = escaped {
            self.notes.push(format!(
                "an apostrophe before =, +, - or @, as in line {line}, is taken for the escape of a formula and removed; \
                 to keep it, add --formulas keep"
            ));
        }
        // Only here could an empty line have been meant as a row of NULL.
        let has_one_column = self.numbered.is_some() && self.layout.uses.len() == 1;
        if has_one_column && let Some(line) = gap {
            self.notes.push(format!("empty lines, such as line {line}, do not become rows"));
        }
        self.notes.extend(self.extras.notes());
        Ok(())
    }

    fn has_escaped_text(&self, record: &CsvRecord) -> bool {
        self.has_escapes
            && self
                .cells(record)
                .any(|(at, _, text)| self.kind(at) == ColumnType::String && unescape_formulas(text).is_some())
    }

    /// Says which lines and columns are left out. Fails if one of the lines could be a row.
    fn explain_skipped_text(&mut self) -> Result<(), ImportError> {
        let header = &self.layout.header;
        let headings = header.headings.iter().zip(&self.layout.uses);
        let ignored = headings.filter(|(_, it)| self.options.ignores_others && **it == CellUse::Ignored);
        let ignored: Vec<_> = ignored.map(|(heading, _)| heading.describe()).collect();
        self.notes.extend((!ignored.is_empty()).then(|| format!("ignoring {}", ignored.join(", "))));
        let Some(line) = header.record.as_ref().map(|record| record.line).filter(|line| *line > 1) else {
            return Ok(());
        };
        let width = header.record.iter().flat_map(filled).count();
        let is_row = |record: &&CsvRecord| {
            let has_value = || self.cells(record).any(|(at, ..)| self.kind(at) != ColumnType::String);
            let count = filled(record).count();
            (count > 1 && (count == width || has_value()) && !is_remark(record, width))
                && self.layout.misfit(record).is_none()
                && self.values(record, 0).is_ok()
        };
        if let Some(row) = header.above.iter().find(is_row) {
            let reason = format!(
                "line {} could be a row, but is above the header. To import that row, move it below the header. To \
                 skip the row, add --header-line {line}",
                row.line
            );
            return Err(ImportError::needs(reason, [["--header-line".to_owned(), line.to_string()]]));
        }
        self.notes.push(format!("the header is on line {line}; skipping the text above it"));
        Ok(())
    }

    fn order_repeated_hours(&mut self, file: &mut TableFile<'_>) -> Result<(), ImportError> {
        let mut hours: Vec<_> = self.readers.iter().map(|_| RepeatedHours::default()).collect();
        let key = self.schema.key();
        for (record, index) in self.records(file)?.zip(0..) {
            let record = record?;
            for (at, _, text) in self.cells(&record).filter(|it| self.kind(it.0) == ColumnType::Timestamp) {
                let Ok(instants) = self.instants(at, text) else { continue };
                let rest_of_key =
                    self.cells(&record).filter(|it| key.contains(&at) && key.contains(&it.0) && it.0 != at);
                hours[at].add(index, rest_of_key.flat_map(|(.., text)| [text, "\0"]).collect(), instants);
            }
        }
        self.readers.iter_mut().zip(hours).for_each(|(reader, hours)| reader.is_later = hours.decide());
        Ok(())
    }

    fn instants(&self, at: usize, text: &str) -> Result<[i64; 2], &'static str> {
        let ColumnReader { notation, options, .. } = &self.readers[at];
        options.times.instants(text.trim(), notation.order())
    }

    /// `index` counts the records from 0.
    fn values(&self, record: &CsvRecord, index: u64) -> Result<Row, RowError> {
        if let Some(problem) = self.extras.problem(record.line).or(record.flaw.as_deref()) {
            return Err(problem.to_owned().into());
        }
        let mut row = self.template.clone();
        if let Some(at) = self.numbered {
            let number = self.options.first_row.unwrap_or(1).checked_add_unsigned(index);
            row[at] = Value::Integer(number.ok_or("the row number is too large".to_owned())?);
        }
        for (at, cell, text) in self.cells(record) {
            let column = Some(&self.schema.columns()[at].name);
            row[at] = self
                .value(at, cell, text, index)
                .map_err(|reason| RowError { column: column.cloned(), reason })?;
        }
        self.schema.check_row(row)
    }

    fn value(&self, at: usize, cell: &CsvCell, text: &str, index: u64) -> Result<Value, String> {
        let (kind, reader) = (self.kind(at), &self.readers[at]);
        cell.check(kind)?;
        if cell.is_number()
            && is_numeric(kind)
            && let Some(number) = cell.number()
        {
            let value = number_value(kind, &number);
            return value.map_err(|reason| {
                if self.layout.is_sheet() { advise_rounding(reason, kind, &number) } else { reason }
            });
        }
        let is_wanted = |shown: &&str| {
            kind == ColumnType::String || (kind == ColumnType::Bool && boolean_word(shown).is_some())
        };
        let text = cell.label().map(|label| label.shown.as_str()).filter(is_wanted).unwrap_or(text);
        if self.options.times_in_order
            && kind == ColumnType::Timestamp
            && let Ok(instants) = self.instants(at, text)
            && instants[0] != instants[1]
        {
            let undecided =
                "occurs twice in this time zone, and the order of the lines does not show which is meant";
            let is_later = reader.is_later.get(&index);
            let is_later =
                is_later.ok_or_else(|| format!("{} {undecided}; append its offset", quoted(text)))?;
            return Ok(Value::Integer(instants[usize::from(*is_later)]));
        }
        if self.has_escapes
            && kind == ColumnType::String
            && let Some(original) = unescape_formulas(text)
        {
            return kind.parse(&original);
        }
        reader.notation.parse(kind, text, &reader.options)
    }
}

/// `zeros` has, for each column, the cells with leading zeros.
fn refuse_lost_zeros(columns: &[Column], zeros: &[CellTally]) -> Result<(), ImportError> {
    let (mut reasons, mut flags) = (Vec::new(), Vec::new());
    for (Column { name, kind, .. }, cells) in columns.iter().zip(zeros) {
        let Some(first) = &cells.first else { continue };
        reasons.push(format!(
            "column {name} is a {kind}, so {first} would lose its leading zeros. Codes need a container in which the \
             column is a STRING. If these are numbers, add --drop-zeros {name}"
        ));
        flags.extend(["--drop-zeros", name.as_str()]);
    }
    if reasons.is_empty() { Ok(()) } else { Err(ImportError::needs(reasons.join("\n"), [flags])) }
}

fn template(schema: &TableSchema, layout: &FileLayout, options: &CsvOptions) -> Result<Row, String> {
    let mut row = vec![Value::Null; schema.columns().len()];
    for (name, text) in &options.constants {
        let position = schema.columns().iter().position(|column| column.name == *name);
        let at = position.ok_or_else(|| format!("--set: there is no column {name}"))?;
        if layout.uses.contains(&CellUse::Column(at)) {
            return Err(format!(
                "--set: the file already has the column {name}; add --ignore {name} to use the value of --set \
                 instead of the file's values"
            ));
        }
        if row[at] != Value::Null {
            return Err(format!("--set: the column {name} was given more than once"));
        }
        row[at] = constant(&schema.columns()[at], text, &options.for_column(name))
            .map_err(|reason| format!("--set {name}: {reason}"))?;
    }
    Ok(row)
}

/// Parses a constant as if it were the only cell in its column.
fn constant(column: &Column, text: &str, options: &CsvOptions) -> Result<Value, String> {
    let mut clues = Clues::of_numbers(Some(b','));
    if column.kind == ColumnType::Timestamp {
        clues = Clues::of_dates(None);
        clues.add_date(text.trim(), "the command", &options.times);
    } else if is_numeric(column.kind) {
        let readings = Notation::BOTH.map(|it| it.number(text.trim(), options));
        clues.add_number(text.trim(), "the command", &readings, Some(column.kind));
    }
    let notation =
        clues.conclude(&column.name, &[&clues], &mut Vec::new()).map_err(|error| error.to_string())?;
    notation.parse(column.kind, text, options)
}
