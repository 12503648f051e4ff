//! The lines of an import that are no rows: totals, which would double every sum, and notes below the table.

use std::collections::BTreeMap;

use crate::footnotes::is_prose;
use crate::header::filled;
use crate::layout::FileLayout;
use crate::options::CsvOptions;
use crate::records::{CsvRecord, is_value};
use crate::source::ImportError;
use crate::sums::{ColumnSums, LineNumber, SumEvidence};
use crate::totals::{TotalLines, ends_with_total, is_only_total, total_label};

/// How many lines a message names.
const NAMED_LINES: usize = 5;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Extra {
    /// The sheet computes all its numbers from the cells above.
    Declared,
    Total,
    /// It has the label of a total, but no sum. The label could also be a company's name.
    Labelled,
    /// It has the sums of the lines above, but no label.
    Sums,
    /// Like `Sums`, but a later total contradicts that.
    Doubtful,
    Note,
}

/// Looks at each line below the header.
#[derive(Default)]
pub(crate) struct ExtraWatch {
    found: BTreeMap<u64, Extra>,
    sums: ColumnSums,
    /// The first line with numbers, since a total may also stand above its lines, and the sums of the later ones.
    first: Option<(u64, Vec<LineNumber>)>,
    sums_below_first: ColumnSums,
    /// The latest line with numbers, if it would be a total as the last one.
    last_total: Option<u64>,
    /// The latest line, if its label is like `Transactions Total`.
    last_label: Option<u64>,
    /// The lines that are [`Extra::Sums`].
    unlabelled: Vec<u64>,
    /// The latest line, if it would be a note as the last one.
    last_note: Option<u64>,
    /// The number of filled cells in the latest row, and the fewest in any.
    last_filled: usize,
    fewest_filled: Option<usize>,
}

/// What becomes of the extra lines. Each is either skipped or bad.
#[derive(Clone, Default)]
pub(crate) struct ExtraLines {
    lines: BTreeMap<u64, Extra>,
    skips: bool,
}

impl ExtraWatch {
    /// `numbers` are those of the record's imported cells.
    pub(crate) fn add(&mut self, layout: &FileLayout, record: &CsvRecord, numbers: Vec<LineNumber>) {
        if !layout.minds_totals {
            return;
        }
        let label = total_label(record);
        let evidence = self.sums.evidence(&numbers, label.is_some());
        if let Some(extra) = certain_extra(layout, record, label, evidence) {
            self.found.insert(record.line, extra);
            self.sums.begin_group();
            if extra == Extra::Sums {
                self.unlabelled.push(record.line);
            }
            self.last_note = None;
            if extra != Extra::Note {
                (self.last_total, self.last_label) = (None, None);
            }
            return;
        }
        let filled_cells = filled(record).count();
        let is_labelled = label.is_some_and(is_only_total);
        if is_labelled || (label.is_some() && evidence == SumEvidence::Faint) {
            self.found.insert(record.line, Extra::Labelled);
        }
        if is_labelled {
            // This total may fail to add up only because those lines are rows.
            for line in self.unlabelled.drain(..) {
                self.found.insert(line, Extra::Doubtful);
            }
        }
        self.last_label = label.is_some_and(ends_with_total).then_some(record.line);
        if !numbers.is_empty() || label.is_some() {
            // Beside a text, a short number may only count the lines: 1, 2, 3.
            let is_odd = filled_cells == numbers.len() || numbers.iter().any(LineNumber::is_long);
            let has_gap = filled_cells < self.last_filled;
            let needed = if is_odd && has_gap { SumEvidence::Fair } else { SumEvidence::Strong };
            let is_total = is_labelled || evidence >= needed;
            self.last_total = is_total.then_some(record.line);
        }
        let is_alone = filled_cells == 1 && self.fewest_filled.is_some_and(|fewest| fewest > 1);
        let is_note =
            is_alone && record.flaw.is_none() && filled(record).all(|cell| is_prose(cell.text.trim()));
        self.last_note = is_note.then_some(record.line);
        self.last_filled = filled_cells;
        self.fewest_filled = Some(self.fewest_filled.unwrap_or(filled_cells).min(filled_cells));

        self.sums.add(&numbers);
        if self.first.is_some() {
            self.sums_below_first.add(&numbers);
        } else if !numbers.is_empty() {
            self.first = Some((record.line, numbers));
        }
    }

    /// Fails if a line is neither skipped nor left to `--rejects`.
    pub(crate) fn conclude(mut self, options: &CsvOptions) -> Result<ExtraLines, ImportError> {
        if let Some((line, numbers)) = &self.first {
            let is_labelled = self.found.contains_key(line);
            let needed = if is_labelled { SumEvidence::Weak } else { SumEvidence::Certain };
            if self.sums_below_first.evidence(numbers, is_labelled) >= needed {
                self.found.insert(*line, Extra::Total);
            }
        }
        self.found.extend(self.last_label.map(|line| (line, Extra::Labelled)));
        self.found.extend(self.last_total.map(|line| (line, Extra::Total)));
        self.found.extend(self.last_note.map(|line| (line, Extra::Note)));
        let extras = ExtraLines { lines: self.found, skips: options.totals == Some(TotalLines::Skip) };
        let bad: Vec<_> = extras.lines.iter().filter(|(line, _)| !extras.is_skipped(**line)).collect();
        if bad.is_empty() || options.rejects_lines {
            return Ok(extras);
        }
        let mut reasons: Vec<_> = bad
            .iter()
            .take(NAMED_LINES)
            .map(|(line, extra)| format!("line {line}: {}", extra.problem()))
            .collect();
        if bad.len() > NAMED_LINES {
            reasons.push(format!("and {} more such lines", bad.len() - NAMED_LINES));
        }
        let mut choices = vec![["--totals", "skip"], ["--totals", "keep"]];
        if bad.iter().any(|(_, extra)| matches!(extra, Extra::Labelled | Extra::Doubtful)) {
            choices.remove(0);
        }
        Err(ImportError::needs(reasons.join("\n"), choices))
    }
}

/// What the line is, if later lines cannot change that.
fn certain_extra(
    layout: &FileLayout,
    record: &CsvRecord,
    label: Option<&str>,
    evidence: SumEvidence,
) -> Option<Extra> {
    if record.is_footnote {
        return Some(Extra::Note);
    }
    // A sum in a column that is not imported may stand beside a row.
    if layout.imported_cells(record).any(|cell| cell.is_total) {
        // A row can have a formula too, such as the average of the lines above for a missing value.
        let has_own_value =
            layout.imported_cells(record).any(|cell| !cell.is_total && !cell.is_formula && is_value(cell));
        return Some(if has_own_value { Extra::Total } else { Extra::Declared });
    }
    let is_plain = |text: &str| is_only_total(text) || ends_with_total(text);
    let is_total = match label {
        Some(label) => evidence >= if is_plain(label) { SumEvidence::Faint } else { SumEvidence::Weak },
        // A pivot table has the label in a later column.
        None => evidence >= SumEvidence::Weak && filled(record).any(|cell| ends_with_total(cell.text.trim())),
    };
    if is_total { Some(Extra::Total) } else { (evidence == SumEvidence::Certain).then_some(Extra::Sums) }
}

impl ExtraLines {
    pub(crate) fn is_empty(&self) -> bool {
        self.lines.is_empty()
    }

    pub(crate) fn contains(&self, line: u64) -> bool {
        self.lines.contains_key(&line)
    }

    pub(crate) fn is_skipped(&self, line: u64) -> bool {
        match self.lines.get(&line) {
            Some(Extra::Declared) => true,
            Some(Extra::Total | Extra::Sums | Extra::Note) => self.skips,
            Some(Extra::Labelled | Extra::Doubtful) | None => false,
        }
    }

    /// Why a line that is not skipped cannot be a row.
    pub(crate) fn problem(&self, line: u64) -> Option<&'static str> {
        self.lines.get(&line).map(|extra| extra.problem())
    }

    /// Names the skipped lines.
    pub(crate) fn notes(&self) -> Vec<String> {
        let skipped = self.lines.iter().filter(|(line, _)| self.is_skipped(**line));
        let (notes, totals): (Vec<_>, Vec<_>) = skipped.partition(|(_, extra)| **extra == Extra::Note);
        let mut texts = Vec::new();
        if let Some((line, _)) = totals.first() {
            let lines =
                if totals.len() == 1 { "1 line".to_owned() } else { format!("{} lines", totals.len()) };
            texts.push(format!("skipping {lines} with totals, from line {line} on"));
        }
        if let Some((line, _)) = notes.first() {
            texts.push(format!("skipping the notes below the table, from line {line} on"));
        }
        texts
    }
}

impl Extra {
    fn problem(self) -> &'static str {
        match self {
            Self::Declared | Self::Total | Self::Sums => {
                "this is a total of other lines; add --totals skip, or --totals keep to store it as a row"
            }
            Self::Labelled => {
                "this is labelled as a total, but is not the sum of the lines above; delete the line, or add --totals \
                 keep to store it as a row"
            }
            Self::Doubtful => {
                "this is the sum of the lines above, but may be a row; delete the totals, or add --totals keep to store \
                 them as rows"
            }
            Self::Note => {
                "this is a note below the table; add --totals skip, or --totals keep to read it as a row"
            }
        }
    }
}
