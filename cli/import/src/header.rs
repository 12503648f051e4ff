//! Finds the separator and the header of a file, and recognizes a header that comes again.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use txfamilies::container::{Identifier, TableSchema};

use crate::file::TableFile;
use crate::heading::Heading;
use crate::limits::RECORD_BYTES;
use crate::names::{self, CellUse, gist};
use crate::options::CsvOptions;
use crate::records::{CsvCell, CsvRecord, is_value};
use crate::separator::{RARE, Separator, SeparatorChoice};
use crate::shape::{FileShape, RecordOutline};
use crate::source::ImportError;

/// How many records at the start of the file are searched for the header. The header need not be the first record,
/// because a title may precede it.
const SEARCHED: usize = 20;
/// How many records show the shape of the file. They also end after [`RECORD_BYTES`].
const SAMPLED: usize = 200;
/// The most lines that a title is taken to have.
const TITLE_LINES: usize = 10;
/// Words that are headings far more often than values.
const USUAL_HEADINGS: &str = "id key code name firstname lastname surname city country address street type status \
    category description vorname nachname ort adresse nom prenom ville nombre ciudad";

pub(crate) struct CsvHeader {
    pub(crate) separator: u8,
    /// `None` if the user has supplied the headings.
    pub(crate) record: Option<CsvRecord>,
    pub(crate) headings: Vec<Heading>,
    /// The records that are skipped as a title.
    pub(crate) above: Vec<CsvRecord>,
}

/// The first records of a file, as split at one of the candidate separators.
struct FileStart {
    separator: u8,
    /// Never empty.
    records: Vec<CsvRecord>,
    shape: FileShape,
}

impl CsvHeader {
    /// Finds the header by the names of the schema's columns, which also prove the separator. Without such names, the
    /// shape of the file decides the separator first.
    pub(crate) fn find(
        file: &mut TableFile<'_>,
        schema: Option<&TableSchema>,
        options: &CsvOptions,
    ) -> Result<Self, ImportError> {
        let mut starts = FileStart::read_all(file, options)?;
        if !options.headings.is_empty() {
            let fits = |_: &FileStart, record: &CsvRecord| record.cells.len() == options.headings.len();
            let (start, ambiguity) = by_shape(file, starts, |starts| best(starts, fits).0);
            if let Some(ambiguity) = ambiguity {
                return Err(ambiguity);
            }
            return Ok(Self {
                separator: start.separator,
                record: None,
                headings: file.headings(&options.headings),
                above: Vec::new(),
            });
        }
        let is_first = file.has_keys() || options.header_line.is_some();
        let (start, at) = match schema {
            Some(schema) => {
                starts.iter_mut().filter(|_| is_first).for_each(|start| start.records.truncate(1));
                let (start, at) = by_names(file, &starts, schema, options)?;
                (starts.swap_remove(start), at)
            }
            None => {
                let most_regular = |starts: &[FileStart]| {
                    (0..starts.len()).rev().max_by_key(|at| starts[*at].regularity()).unwrap_or(0)
                };
                let (start, ambiguity) = by_shape(file, starts, most_regular);
                let header = if is_first { Ok(0) } else { start.only_header() };
                match (header, ambiguity) {
                    (Ok(at), None) => (start, at),
                    (Err(error), None) | (Ok(_), Some(error)) => return Err(error),
                    // Either may be the cause of the other.
                    (Err(error), Some(ambiguity)) => return Err(error.and(&ambiguity)),
                }
            }
        };
        Ok(Self::among(file, start.separator, start.records, at))
    }

    /// The header that is at this position among the first records of the file.
    pub(crate) fn among(file: &TableFile<'_>, separator: u8, mut above: Vec<CsvRecord>, at: usize) -> Self {
        let record = above.drain(at..).next();
        let headings = file.headings(record.iter().flat_map(|record| &record.cells).map(|cell| &cell.text));
        Self { separator, record, headings, above }
    }

    pub(crate) fn check(&self) -> Result<(), String> {
        match &self.record {
            Some(CsvRecord { line, flaw: Some(flaw), .. }) => Err(format!("line {line}: {flaw}")),
            _ => Ok(()),
        }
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

/// The records in which a header is searched, and the error that has ended them early. Such an error may be due to a
/// wrong separator, so it matters only if no other one gives a table.
pub(crate) fn first_records(
    file: &mut TableFile<'_>,
    separator: u8,
    options: &CsvOptions,
    most: usize,
) -> Result<(Vec<CsvRecord>, Option<ImportError>), ImportError> {
    let (mut records, mut bytes) = (Vec::new(), 0);
    for record in file.records(separator)? {
        let record = match record {
            Ok(record) => record,
            Err(error @ ImportError::Invalid(_)) => return Ok((records, Some(error))),
            Err(error) => return Err(error),
        };
        if options.header_line.is_some_and(|line| record.line < line) {
            continue;
        }
        bytes += record.text.len();
        records.push(record);
        if records.len() == most || bytes > RECORD_BYTES {
            break;
        }
    }
    Ok((records, None))
}

impl FileStart {
    fn read_all(file: &mut TableFile<'_>, options: &CsvOptions) -> Result<Vec<Self>, ImportError> {
        let (header_line, width) = (options.header_line, Some(options.headings.len()).filter(|it| *it > 0));
        let mut starts = Vec::new();
        let mut failure = None;
        for separator in file.separators() {
            let (mut records, error) = first_records(file, separator, options, SAMPLED)?;
            failure = failure.or(error);
            let outlines: Vec<_> = records
                .iter()
                .filter(|record| !record.text.trim().is_empty())
                .map(RecordOutline::of)
                .collect();
            records.truncate(SEARCHED);
            if records.first().is_some_and(|first| header_line.is_none_or(|line| first.line == line)) {
                starts.push(Self { separator, records, shape: FileShape::new(&outlines, width) });
            }
        }
        // Any sign that the file lacks gives one column, so that must not win because the right sign has met a limit.
        if failure.is_some() {
            starts.retain(|start| !start.shape.is_single_column);
        }
        let empty =
            header_line.map_or("the file is empty".to_owned(), |line| format!("line {line} is empty"));
        if starts.is_empty() { Err(failure.unwrap_or(empty.into())) } else { Ok(starts) }
    }

    /// What the separator makes of the file, and the flags that choose this reading.
    fn reading(&self) -> (String, Vec<String>) {
        let separator = Separator(self.separator);
        let mut flags = vec!["--separator".to_owned(), separator.to_string()];
        match self.shape.first_line().filter(|line| *line > SEARCHED as u64) {
            _ if self.shape.is_single_column => ("one column".to_owned(), flags),
            Some(line) => {
                flags.extend(["--header-line".to_owned(), line.to_string()]);
                (format!("{separator}s from line {line} on"), flags)
            }
            None => (format!("{separator}s between its cells"), flags),
        }
    }

    /// Ranks plausible separators: the right one gives many records with the same number of cells, and splits the header
    /// too. Commas also occur in values, so they lose a tie.
    fn regularity(&self) -> impl Ord + use<> {
        let widths = self.records.iter().filter(|it| it.flaw.is_none()).map(|it| it.cells.len());
        let count = |width| widths.clone().filter(|it| *it == width).count();
        let (count, width) =
            widths.clone().filter(|it| *it > 1).map(|it| (count(it), it)).max().unwrap_or_default();
        let has_header = self.header_by_shape().is_ok_and(|at| self.records[at].cells.len() == width);
        (has_header, self.is_single_column(), count, self.separator != b',' && width > 1, width)
    }

    /// Whether each record is one cell, in which no other separator occurs, except in a value such as `1,5`.
    fn is_single_column(&self) -> bool {
        let is_one_value = |record: &CsvRecord| match &record.cells[..] {
            [only] => {
                record.flaw.is_none()
                    && (only.is_quoted || is_value(only) || !only.text.contains([',', ';', '\t', '|']))
            }
            _ => false,
        };
        self.records.iter().all(is_one_value)
    }

    /// The position of the first record that is about as wide as the rows. It must consist of words.
    fn header_by_shape(&self) -> Result<usize, String> {
        let mut widths: Vec<_> =
            self.records.iter().map(|it| filled(it).count()).filter(|it| *it > 1).collect();
        widths.sort_unstable();
        let width = widths.get(widths.len() / 2).copied().unwrap_or(1);
        let is_wide = |record: &CsvRecord| filled(record).count() * 2 > width && !is_remark(record, width);
        let at = self.records.iter().position(is_wide).ok_or("found no header; add --header-line NUMBER")?;
        let record = &self.records[at];
        let is_year = |cell: &&CsvCell| cell.text.trim().parse().is_ok_and(|it| (1900..2100).contains(&it));
        if filled(record).all(|cell| is_year(&cell)) || filled(record).filter(|it| !is_year(it)).any(is_value)
        {
            let flags = "add --columns NAMES if the file has no header, or --header-line NUMBER";
            return Err(format!(
                "line {} contains a number or a date, so it does not look like a header; {flags}",
                record.line
            ));
        }
        Ok(at)
    }

    /// Like [`Self::header_by_shape`], but fails if that record may begin a title. Above a table of text, nothing else
    /// would show the mistake.
    fn only_header(&self) -> Result<usize, ImportError> {
        let at = self.header_by_shape()?;
        let lines: Vec<&CsvRecord> = self.records[at..].iter().filter(|it| filled(it).count() > 0).collect();
        let usual = |record: &CsvRecord| {
            let is_usual =
                |cell: &&CsvCell| USUAL_HEADINGS.split_whitespace().any(|it| it == gist(&cell.text));
            filled(record).filter(is_usual).count()
        };
        let follows_gap = |at: usize| {
            let height = lines[at - 1].text.trim_end().lines().count().max(1) as u64;
            lines[at].line > lines[at - 1].line + height
        };
        let is_rival = |&at: &usize| {
            let (first, record) = (lines[0], lines[at]);
            // A header is followed by a row, unless every line is followed by an empty one.
            let begins_block = follows_gap(at) && at + 1 < lines.len() && !follows_gap(at + 1);
            filled(record).count() >= filled(first).count()
                && !filled(record).any(is_value)
                && (usual(record) > usual(first) || begins_block && usual(first) < 2)
        };
        match (1..lines.len().min(TITLE_LINES + 1)).find(is_rival) {
            Some(rival) => {
                let is_wider = lines[rival].filled_width() > lines[0].filled_width();
                let [first, rival] = [lines[0].line, lines[rival].line];
                let likelier_first = if is_wider { [rival, first] } else { [first, rival] };
                let reason = format!(
                    "the header may be line {first} or line {rival}. Choose with --header-line {first} or \
                     --header-line {rival}. The lines above the header are skipped"
                );
                Err(ImportError::needs(
                    reason,
                    likelier_first.map(|line| ["--header-line".to_owned(), line.to_string()]),
                ))
            }
            None => Ok(at),
        }
    }
}

/// Chooses among the separators that the shape of the file does not rule out, and settles the file on it.
///
/// If another separator fits too, the file is left as it is, and the second value is the reason to refuse it.
fn by_shape(
    file: &mut TableFile<'_>,
    mut starts: Vec<FileStart>,
    prefer: impl Fn(&[FileStart]) -> usize,
) -> (FileStart, Option<ImportError>) {
    let preferred = starts[prefer(&starts)].separator;
    let is_plausible = |it: &&FileStart| {
        (it.shape.is_sound || it.separator == preferred)
            && !starts.iter().any(|other| other.shape.rules_out(&it.shape))
    };
    let plausible: Vec<_> = starts.iter().filter(is_plausible).map(|it| it.separator).collect();
    starts.retain(|it| plausible.is_empty() || plausible.contains(&it.separator));
    let chosen = starts.remove(prefer(&starts));
    let (reading, flags) = chosen.reading();
    // All separators that the file lacks give the same single column.
    starts.sort_by_key(|it| it.shape.is_single_column);
    starts.dedup_by(|one, other| one.shape.is_single_column && other.shape.is_single_column);
    let rivals = starts.iter().filter(|it| it.shape.rivals(&chosen.shape));
    let (others, mut choices): (Vec<_>, Vec<_>) = rivals.map(FileStart::reading).unzip();
    if !others.is_empty() {
        choices.insert(0, flags);
        let listed: Vec<_> = choices.iter().map(|flags| flags.join(" ")).collect();
        let reason = format!(
            "the file seems to have {reading}, but may have {} instead. To choose, add {}",
            others.join(" or "),
            listed.join(", or ")
        );
        return (chosen, Some(ImportError::needs(reason, choices)));
    }
    let is_in_every_line = |sign: &&str| {
        let counts = Vec::from_iter(chosen.records.iter().map(|it| it.text.matches(sign).count()));
        counts.len() > 1 && counts.iter().all(|count| *count > 0 && *count == counts[0])
    };
    if file.separator_choice().is_none()
        && chosen.shape.is_single_column
        && let Some(sign) = RARE.into_iter().find(is_in_every_line)
    {
        let reason = format!(
            "every line has the sign {sign}. If it separates the cells, add --separator '{sign}'. If the file has one \
             column, add {}",
            flags.join(" ")
        );
        return (
            chosen,
            Some(ImportError::needs(reason, [vec!["--separator".to_owned(), sign.to_owned()], flags])),
        );
    }
    let note = (chosen.separator != preferred).then(|| {
        format!(
            "the file has {reading}. If the file uses another separator, add --separator \
             SIGN"
        )
    });
    file.settle(SeparatorChoice { separator: chosen.separator, note });
    (chosen, None)
}

/// The positions of the file start and of the record with the highest score. On a tie, the earliest record wins.
fn best<S: Ord>(starts: &[FileStart], score: impl Fn(&FileStart, &CsvRecord) -> S) -> (usize, usize) {
    let places =
        starts.iter().enumerate().flat_map(|(start, it)| (0..it.records.len()).map(move |at| (start, at)));
    let is_single: Vec<_> = starts.iter().map(FileStart::is_single_column).collect();
    let rank = |&(start, at): &(usize, usize)| {
        let record = &starts[start].records[at];
        (
            score(&starts[start], record),
            Reverse(record.line),
            record.flaw.is_none(),
            is_single[start],
            Reverse(start),
        )
    };
    places.max_by_key(rank).unwrap_or_default()
}

/// Chooses the record that names the most columns, unless an earlier one could be the header of rows of its own.
fn by_names(
    file: &TableFile<'_>,
    starts: &[FileStart],
    schema: &TableSchema,
    options: &CsvOptions,
) -> Result<(usize, usize), String> {
    let columns: Vec<Identifier> = schema.columns().iter().map(|column| column.name.clone()).collect();
    let named = |record: &CsvRecord| -> Vec<usize> {
        let mut headings =
            file.headings(record.cells.iter().take(record.filled_width()).map(|cell| &cell.text));
        // A hidden column shows where the header is, although it is not read.
        headings.iter_mut().for_each(|heading| heading.is_hidden = false);
        // Any sign would match a column that was named after its position, so only words count.
        let uses = names::uses(&headings, &columns, options).into_iter().zip(&headings);
        let positions = uses.filter_map(|it| match it {
            (CellUse::Column(at), heading) if !gist(&heading.text).is_empty() => Some(at),
            _ => None,
        });
        positions.collect()
    };
    let (start, at) = best(starts, |_, record| (named(record).len(), !record.cells.iter().any(is_value)));
    let chosen = &starts[start].records[at];
    if named(chosen).is_empty() && options.header_line.is_none() {
        let flags = "add --map HEADING=COLUMN, --header-line NUMBER if it is further down, --separator SIGN, or \
            --columns NAMES if the file has no header";
        return Err(format!(
            "found no header with any of the columns {} in the first {SEARCHED} lines; {flags}",
            names::listed_names(&columns)
        ));
    }
    let is_usable = |start: &FileStart, record: &CsvRecord| {
        let named = if record.line < chosen.line { named(record) } else { Vec::new() };
        let is_row = |it: &CsvRecord| {
            (record.line + 1..chosen.line).contains(&it.line)
                && it.cells.len() == record.cells.len()
                && filled(it).count() > 0
        };
        (named.len() > 1 || schema.key().iter().all(|at| named.contains(at)))
            && !record.cells.iter().any(is_value)
            && match (filled(record).count(), record.cells.len()) {
                (2.., _) => start.records.iter().any(is_row),
                // One word is more likely a title, with or without a subtitle.
                (_, width) => width == 1 && start.records.iter().filter(|it| is_row(it)).count() > 1,
            }
    };
    let earlier = best(starts, |start, record| {
        is_usable(start, record).then(|| (Reverse(record.line), named(record).len()))
    });
    Ok(if is_usable(&starts[earlier.0], &starts[earlier.0].records[earlier.1]) {
        earlier
    } else {
        (start, at)
    })
}

/// Recognizes lines that consist of column names, however they are spelled.
pub(crate) struct HeaderEcho {
    headings: Vec<String>,
    names: BTreeSet<String>,
    /// Whether quotes around the first cell can mark such a line as a row, as `export` does.
    has_bare_start: bool,
}

#[derive(Clone, Copy, PartialEq)]
pub(crate) enum LaterHeader {
    Same,
    /// The rows below it have other columns, or another order.
    Different,
}

impl HeaderEcho {
    pub(crate) fn new(header: &CsvHeader, columns: &[Identifier]) -> Self {
        let headings: Vec<_> = header.headings.iter().map(|heading| gist(&heading.text)).collect();
        let names = headings.iter().cloned().chain(columns.iter().map(|column| gist(column.as_str())));
        let names = names.filter(|name| !name.is_empty()).collect();
        Self {
            headings,
            names,
            has_bare_start: header.record.as_ref().is_some_and(|it| !it.cells[0].is_quoted),
        }
    }

    pub(crate) fn recognize(&self, record: &CsvRecord) -> Option<LaterHeader> {
        // Most lines have a number or a time, which spares the rest of the work. Digits sort first among the names.
        let is_figure = |text: &str| {
            text.bytes().any(|byte| byte.is_ascii_digit())
                && text.bytes().all(|byte| matches!(byte, b'+'..=b':' | b' ' | b'T' | b'Z'))
                && !text.starts_with(['T', 'Z'])
        };
        let has_numeric_name = self.names.first().is_some_and(|name| name.starts_with(char::is_numeric));
        if !has_numeric_name && record.cells.iter().any(|cell| is_figure(&cell.text)) {
            return None;
        }
        let width = filled(record).count();
        let mut found = BTreeSet::new();
        let mut others = 0;
        for cell in filled(record) {
            let is_digits = cell.text.bytes().all(|byte| byte.is_ascii_digit());
            match if is_digits { self.names.get(&cell.text) } else { self.names.get(&gist(&cell.text)) } {
                Some(name) => drop(found.insert(name)),
                None if is_digits || (others + 1) * 2 >= width || is_value(cell) => return None,
                None => others += 1,
            }
        }
        let is_marked = self.has_bare_start
            && record.cells[0].is_quoted
            && (width == 1 || filled(record).any(|it| !it.is_quoted));
        let named = self.headings.iter().filter(|heading| !heading.is_empty()).count();
        if is_marked || found.len() < named.clamp(1, 2) {
            return None;
        }
        let is_same =
            record.cells.iter().zip(&self.headings).all(|(cell, heading)| gist(&cell.text) == *heading);
        Some(if is_same { LaterHeader::Same } else { LaterHeader::Different })
    }
}

/// Whether an exported row could be taken for a header. If so, its first cell must be quoted.
pub fn resembles_header(headings: &[String], cells: &[impl AsRef<str>]) -> bool {
    let gists: Vec<_> =
        cells.iter().map(AsRef::as_ref).filter(|it| it.contains(char::is_alphabetic)).map(gist).collect();
    let needed = headings.len().min(2);
    gists.len() >= needed
        && headings.iter().filter(|heading| gists.contains(&gist(heading))).count() >= needed
}

pub(crate) fn filled(record: &CsvRecord) -> impl Iterator<Item = &CsvCell> {
    record.cells.iter().filter(|cell| !cell.text.trim().is_empty())
}

/// Whether the record is like `# exported today` or `Account:,123`. `width` is that of the file's rows.
pub(crate) fn is_remark(record: &CsvRecord, width: usize) -> bool {
    let is_label = |cell: &CsvCell| cell.text.trim_end().ends_with(':');
    let first = &record.cells[0];
    (first.text.starts_with("# ") && filled(record).count() < width)
        || (is_label(first) && filled(record).count() == 2 && !filled(record).all(is_label))
}
