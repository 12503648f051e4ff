//! Reads the rows of one exported container.

use std::path::Path;
use std::rc::Rc;

use txfamilies::container::{Identifier, Row, RowError, TableOptions, TableSchema, Value};

use super::cells::ExportFolder;
use super::properties::GridDbProperties;
use crate::encoding::TextEncoding;
use crate::options::CsvOptions;
use crate::records::{CsvRecord, CsvRecords, Dialect};
use crate::source::{ImportError, SourceRow, key_times, quoted};

pub struct GridDbTable {
    /// The container's name in GridDB. It may be invalid on the ledger, whose rules for names are stricter.
    pub name: String,
    pub schema: TableSchema,
    pub options: TableOptions,
    /// Notes on how the imported container will differ from the original in GridDB.
    pub notes: Vec<String>,
    files: Vec<String>,
    properties: Rc<GridDbProperties>,
    /// The properties of every container in the export.
    export: Rc<[Rc<GridDbProperties>]>,
}

impl GridDbTable {
    /// Parses the text of a `_properties.json` file. `mapped` gives columns other names.
    pub fn parse_all(json: &str, mapped: &[(String, Identifier)]) -> Result<Vec<Self>, ImportError> {
        let export: Rc<[_]> = GridDbProperties::parse_all(json)?.into_iter().map(Rc::new).collect();
        let table = |properties: Rc<GridDbProperties>| {
            let name = quoted(&properties.name());
            Self::new(properties, export.clone(), mapped)
                .map_err(|reason| format!("container {name}: {reason}").into())
        };
        export.iter().cloned().map(table).collect()
    }

    fn new(
        properties: Rc<GridDbProperties>,
        export: Rc<[Rc<GridDbProperties>]>,
        mapped: &[(String, Identifier)],
    ) -> Result<Self, String> {
        let mut notes = Vec::new();
        let schema = properties.schema(mapped, &mut notes)?;
        let options = TableOptions { keep_ms: properties.keep_ms(&mut notes)?, ..TableOptions::default() };
        options.check(&schema)?;
        let files = properties.files()?;
        notes.extend(files.is_empty().then(|| "the export lists no data file".to_owned()));
        Ok(Self { name: properties.name(), schema, options, notes, files, properties, export })
    }

    /// Whether the container has no key of its own, so that each row's position in the export serves as its key.
    pub fn numbers_rows(&self) -> bool {
        self.schema.columns().len() > self.properties.types().len()
    }

    /// Whether the container has a column of this name in GridDB.
    pub fn has_column(&self, name: &str) -> bool {
        self.properties.has_column(name)
    }

    /// Reads the data files in `folder`. Calls `visit` for each row, passing the file name and the row.
    pub fn read<E: From<ImportError>>(
        &self,
        folder: &Path,
        options: &CsvOptions,
        mut visit: impl FnMut(&str, SourceRow) -> Result<(), E>,
    ) -> Result<(), E> {
        let dialect = Dialect {
            encoding: TextEncoding::UTF_8,
            separator: b',',
            has_escapes: self.properties.has_escapes(),
        };
        let folder = ExportFolder { path: folder, dialect, options };
        // A row whose only value is NULL is an empty line.
        let has_empty_rows =
            matches!(self.schema.columns(), [only, _] if self.numbers_rows() && !only.not_null);
        let mut number = 0;
        for name in &self.files {
            let in_file = |error| ImportError::Invalid(format!("{}: {error}", quoted(name)));
            let records = CsvRecords::new(folder.open(name).map_err(ImportError::from)?, dialect);
            let records = if has_empty_rows { records.with_empty_lines() } else { records };
            for record in self.section(records).map_err(in_file)? {
                let record = record.map_err(in_file)?;
                number += 1;
                let values = self.values(&folder, &record, number);
                let cells = record.cells.iter().map(|cell| &*cell.text).enumerate();
                let key_times = key_times(&self.schema, cells.filter(|_| options.times.truncates));
                visit(
                    name,
                    SourceRow { line: record.line, text: record.text, values, key_times, absent: Vec::new() },
                )?;
            }
        }
        Ok(())
    }

    /// The rows between this container's label (the line `"$","NAME"`) and the next label.
    fn section(
        &self,
        mut records: CsvRecords<'_>,
    ) -> Result<impl Iterator<Item = Result<CsvRecord, ImportError>>, ImportError> {
        let missing = || format!("found no \"$\" line that starts the rows of {}", quoted(&self.name));
        while !label(&records.next().ok_or_else(missing)??).is_some_and(|it| self.properties.has_label(it)) {}
        let section =
            records.take_while(|record| !record.as_ref().is_ok_and(|record| self.ends_section(record)));
        Ok(section.filter(|record| !record.as_ref().is_ok_and(|record| self.is_comment(record))))
    }

    /// Whether a record is a label. A data row such as `"$","dollar"` looks like a label, so a record with as many
    /// cells as a row is treated as a label only if it names a container in the export.
    fn ends_section(&self, record: &CsvRecord) -> bool {
        label(record).is_some_and(|label| {
            !self.has_width_of_row(record) || self.export.iter().any(|it| it.has_label(label))
        })
    }

    /// Comments begin with `#`, but so can a row's first value. A record is therefore never treated as a comment if it
    /// has the same number of cells as a row.
    fn is_comment(&self, record: &CsvRecord) -> bool {
        matches!(&record.cells[..], [only] if only.text.starts_with('#')) && !self.has_width_of_row(record)
    }

    fn has_width_of_row(&self, record: &CsvRecord) -> bool {
        record.cells.len() == self.properties.types().len()
    }

    fn values(&self, folder: &ExportFolder<'_>, record: &CsvRecord, number: i64) -> Result<Row, RowError> {
        let types = self.properties.types();
        let columns = self.schema.columns();
        if let Some(flaw) = &record.flaw {
            return Err(flaw.clone().into());
        }
        if !self.has_width_of_row(record) {
            return Err(format!("expected {} cells, found {}", types.len(), record.cells.len()).into());
        }
        let values = types.zip(&record.cells).zip(columns).map(|((kind, cell), column)| {
            folder.value(kind, cell).map_err(|reason| RowError { column: Some(column.name.clone()), reason })
        });
        let mut row = values.collect::<Result<Row, _>>()?;
        // If the GridDB container has no key of its own, `resize` appends the row number. If it has a key, the row is
        // already complete.
        row.resize(columns.len(), Value::Integer(number));
        self.schema.check_row(row)
    }
}

fn label(record: &CsvRecord) -> Option<&str> {
    match &record.cells[..] {
        [mark, label] if mark.text == "$" => Some(&label.text),
        _ => None,
    }
}
