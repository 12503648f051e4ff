//! Which cells of a file belong to which column.

use txfamilies::container::Identifier;

use crate::file::TableFile;
use crate::footnotes;
use crate::header::{CsvHeader, HeaderEcho, LaterHeader, filled};
use crate::heading::Heading;
use crate::names::{CellUse, checked_uses, listed_names};
use crate::options::CsvOptions;
use crate::records::{CsvCell, CsvRecord};
use crate::row_end::RowEnd;
use crate::separator::Separator;
use crate::source::{ImportError, quoted};
use crate::totals::TotalLines;
use crate::unread::UnreadColumns;

pub(crate) struct FileLayout {
    pub(crate) header: CsvHeader,
    /// How the cells of a line are used: one entry per column, up to the last non-empty heading.
    pub(crate) uses: Vec<CellUse>,
    /// Whether a space follows each separator in the header. If so, all lines are assumed to be padded this way.
    is_padded: bool,
    row_end: Option<RowEnd>,
    /// `None` if the format has no header that could come again.
    echo: Option<HeaderEcho>,
    /// Whether totals and footnotes are told from rows.
    pub(crate) minds_totals: bool,
}

impl FileLayout {
    /// The layout for an import into these columns. Fails if the file has another column that is not ignored.
    pub(crate) fn of_import(
        file: &mut TableFile<'_>,
        header: CsvHeader,
        columns: &[Identifier],
        options: &CsvOptions,
    ) -> Result<Self, ImportError> {
        header.check()?;
        let uses = checked_uses(&header.headings, columns, options)?;
        // The values under a heading may be private. With --rejects, a value without a heading spoils only its line.
        let is_sampled = |found| found == CellUse::Unnamed && !options.rejects_lines;
        UnreadColumns::find(file, &header, &uses, is_sampled)?.refuse(&format!(
            "the container has the columns {}. To import a column, add --map HEADING=COLUMN. To skip it, add --ignore \
             HEADING",
            listed_names(columns)
        ))?;
        Self::new(file, header, uses, columns, options)
    }

    /// The caller has refused any [`UnreadColumns`].
    pub(crate) fn new(
        file: &mut TableFile<'_>,
        header: CsvHeader,
        mut uses: Vec<CellUse>,
        columns: &[Identifier],
        options: &CsvOptions,
    ) -> Result<Self, ImportError> {
        assert!(!uses.contains(&CellUse::Unread));
        while uses.pop_if(|last| *last == CellUse::Unnamed).is_some() {}
        let is_padded = header.record.is_some()
            && uses.len() > 1
            && header.headings[1..uses.len()].iter().all(|heading| heading.text.starts_with(' '));
        let echo = (!file.has_keys()).then(|| HeaderEcho::new(&header, columns));
        let minds_totals = !file.has_keys() && options.totals != Some(TotalLines::Keep);
        let row_end = RowEnd::find(header.records(file)?, header.headings.len(), header.separator, is_padded)
            .filter(|_| uses.len() > 1)
            .map(|end| RowEnd { cut_value: end.cut_value.filter(|_| options.separator.is_none()), ..end });
        Ok(Self { header, uses, is_padded, row_end, echo, minds_totals })
    }

    /// The separator between the cells, if there are several.
    pub(crate) fn separator(&self) -> Option<u8> {
        (self.uses.len() > 1).then_some(self.header.separator)
    }

    pub(crate) fn is_sheet(&self) -> bool {
        self.header.separator == 0
    }

    /// The cells that are read, even if they are empty.
    pub(crate) fn imported_cells<'r>(&self, record: &'r CsvRecord) -> impl Iterator<Item = &'r CsvCell> {
        let cells = record.cells.iter().zip(&self.uses);
        cells.filter(|(_, found)| matches!(found, CellUse::Column(_))).map(|(cell, _)| cell)
    }

    /// Returns the records that follow the header. One that cannot be a row has a `flaw`.
    ///
    /// Skips records whose cells are all empty and unquoted. Also skips lines that contain only spaces, unless the file
    /// has a single column, in which case the spaces could be a value.
    pub(crate) fn records<'a>(
        &'a self,
        file: &'a mut TableFile<'_>,
    ) -> Result<impl Iterator<Item = Result<CsvRecord, ImportError>> + use<'a>, ImportError> {
        let is_blank = |record: &CsvRecord| {
            record.cells.iter().all(CsvCell::is_null)
                || (self.uses.len() > 1 && record.text.trim().is_empty())
        };
        let mut other_header = None;
        let mut mark = move |mut record: CsvRecord| {
            let flaw = match (self.echo.as_ref().and_then(|echo| echo.recognize(&record)), other_header) {
                (Some(LaterHeader::Same), _) => {
                    other_header = None;
                    Some(self.repeated_header().to_owned())
                }
                (Some(LaterHeader::Different), _) => {
                    other_header = Some(record.line);
                    Some(
                        "this is a header with other columns; move the rows below it to a separate file"
                            .to_owned(),
                    )
                }
                (None, Some(line)) => {
                    Some(format!("the row belongs to a second table, whose header is in line {line}"))
                }
                (None, None) if self.is_sheet() && filled(&record).any(|cell| cell.is_struck) => Some(
                    "the line has struck-through text; delete the line, or remove that format".to_owned(),
                ),
                (None, None) => record.flaw.take().or_else(|| self.misfit(&record)),
            };
            CsvRecord { flaw, ..record }
        };
        let records = self.header.records(file)?.filter(move |record| !record.as_ref().is_ok_and(is_blank));
        let width = Some(self.uses.len()).filter(|width| self.minds_totals && *width > 1);
        let end =
            |it: &CsvRecord| it.line + if self.is_sheet() { 0 } else { it.text.matches('\n').count() as u64 };
        Ok(footnotes::marked(records, width, end).map(move |record| record.map(&mut mark)))
    }

    fn repeated_header(&self) -> &'static str {
        match self.header.record {
            Some(_) => {
                "the header is repeated; delete the line or, if it is a row, put its first cell in quotes"
            }
            None => "this is a header, so omit --columns; to rename a column, add --map HEADING=COLUMN",
        }
    }

    /// Why the record's cells do not fit under the headings.
    pub(crate) fn misfit(&self, record: &CsvRecord) -> Option<String> {
        let found = record.cells.len();
        if found < self.uses.len() {
            let flag =
                if found == 1 { "; if the file has another separator, add --separator SIGN" } else { "" };
            return Some(format!("expected {} cells, found {found}{flag}", self.uses.len()));
        }
        let width = self.header.headings.len();
        let is_unnamed = |index| self.uses.get(index).is_none_or(|it| *it == CellUse::Unnamed);
        match record
            .cells
            .iter()
            .enumerate()
            .find(|(index, cell)| is_unnamed(*index) && !cell.text.trim().is_empty())
        {
            Some((index, cell)) => {
                let flags = match self.header.headings.get(index).map(Heading::letters) {
                    Some(letters) => format!("; add --map {letters}=COLUMN or --ignore {letters}"),
                    None if width == 1 => {
                        "; add --header-line NUMBER if another line is the header, or --separator SIGN".to_owned()
                    }
                    None => String::new(),
                };
                Some(format!("cell {} has no heading, but contains {}{flags}", index + 1, quoted(&cell.text)))
            }
            // Even an empty extra cell suggests that a separator within a value has shifted the cells.
            None if found > width => match self.row_end.as_ref().filter(|end| end.cells == found) {
                Some(RowEnd { cut_value, .. }) => cut_value.as_ref().map(|value| {
                    let separator = Separator(self.header.separator);
                    format!(
                        "expected {width} cells, found {found}; put values such as {value} in quotes. If the extra \
                         cell is only caused by a {separator} at the end of each row, add --separator {separator}"
                    )
                }),
                None => Some(format!("expected {width} cells, found {found}")),
            },
            None => None,
        }
    }

    /// The cells that are not NULL: the position of each one's column, the cell, and its text. `is_string` tells the
    /// STRING columns, in which a quoted cell such as `"NA"` never matches a `--null` marker.
    pub(crate) fn cells<'r>(
        &self,
        record: &'r CsvRecord,
        options: &CsvOptions,
        is_string: impl Fn(usize) -> bool,
    ) -> impl Iterator<Item = (usize, &'r CsvCell, &'r str)> {
        record.cells.iter().zip(&self.uses).filter_map(move |(cell, found)| {
            let CellUse::Column(at) = *found else { return None };
            let text = if self.is_padded && !cell.is_quoted { cell.text.trim() } else { &cell.text };
            let is_marker = |marker: &String| match is_string(at) {
                true => marker == text && !cell.is_quoted,
                false => marker == text || marker == text.trim(),
            };
            let is_null = (text.is_empty() && !cell.is_quoted && !cell.is_invalid())
                || options.nulls.iter().any(is_marker);
            (!is_null).then_some((at, cell, text))
        })
    }

    /// The cells that are not imported, each with its position in the record.
    pub(crate) fn ignored_cells<'r>(
        &self,
        record: &'r CsvRecord,
    ) -> impl Iterator<Item = (usize, &'r CsvCell)> {
        record.cells.iter().enumerate().filter(|(index, _)| self.uses.get(*index) == Some(&CellUse::Ignored))
    }
}
