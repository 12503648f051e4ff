//! Keeps the records of a sheet or of JSON in a temporary file. Their width is known only after the last one.

use std::fs::File;
use std::io::{self, BufRead as _, BufReader, BufWriter, Seek as _, Write as _};

use crate::records::{CellKind, CsvCell, CsvRecord};
use crate::source::ImportError;

/// The cells that are not empty, each with its position.
pub(crate) type SparseCells = Vec<(usize, CsvCell)>;

pub(crate) struct RecordSpool {
    file: BufWriter<File>,
    width: usize,
    /// The headings, if they are not one of the records.
    pub(crate) keys: Vec<String>,
}

impl RecordSpool {
    pub(crate) fn new() -> io::Result<Self> {
        Ok(Self { file: BufWriter::new(tempfile::tempfile()?), width: 1, keys: Vec::new() })
    }

    /// Without a `text`, the record gets its cells as a line of CSV.
    pub(crate) fn add(
        &mut self,
        line: u64,
        text: Option<&str>,
        cells: &SparseCells,
        flaw: Option<&str>,
    ) -> io::Result<()> {
        self.width = cells.iter().map(|(at, _)| at + 1).fold(self.width, usize::max);
        serde_json::to_writer(&mut self.file, &(line, text, cells, flaw))?;
        self.file.write_all(b"\n")
    }

    /// Reads the records from the start. All have the same number of cells.
    pub(crate) fn records(&mut self) -> io::Result<impl Iterator<Item = Result<CsvRecord, ImportError>>> {
        self.file.rewind()?;
        let width = self.width.max(self.keys.len());
        let cells = self.keys.iter().map(|key| CsvCell::plain(key)).collect();
        let header = CsvRecord { line: 0, text: String::new(), cells, flaw: None, is_footnote: false };
        let kind = if self.keys.is_empty() { CellKind::Text } else { CellKind::Absent };
        let rows = BufReader::new(self.file.get_ref()).lines().map(move |stored| {
            let (line, text, sparse, flaw): (_, Option<String>, SparseCells, _) =
                serde_json::from_str(&stored?).map_err(io::Error::from)?;
            let mut cells = vec![CsvCell { kind: kind.clone(), ..CsvCell::default() }; width];
            sparse.into_iter().for_each(|(at, cell)| cells[at] = cell);
            Ok(CsvRecord {
                line,
                text: text.unwrap_or_else(|| csv_line(&cells)),
                cells,
                flaw,
                is_footnote: false,
            })
        });
        Ok((!self.keys.is_empty()).then_some(Ok(header)).into_iter().chain(rows))
    }
}

fn csv_line(cells: &[CsvCell]) -> String {
    let mut line = String::new();
    for cell in cells {
        let text = cell.label().map_or(&cell.text, |label| &label.shown);
        match cell.is_quoted || text.contains([',', '"', '\r', '\n']) {
            true => line.extend(["\"", &text.replace('"', "\"\""), "\""]),
            false => line.push_str(text),
        }
        line.push(',');
    }
    line.pop();
    line
}
