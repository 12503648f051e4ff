//! Judges a separator by the shape that it gives to the start of a file, without regard to a header.
//!
//! The right separator gives neighbouring lines the same number of cells, and leaves no other separator in them,
//! except where values have one: in quotes, in a number, or before a space. A separator is ruled out only if
//! another one does at least as well on every line of its table. So no majority of rows can outvote their header, and
//! no title its table.

use std::ops::RangeInclusive;

use crate::number::DecimalSign;
use crate::records::{CsvCell, CsvRecord, is_value};
use crate::separator::USUAL;

/// The other separators that remain in a cell.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Leftover {
    None,
    /// As in `Smith, John`.
    Prose,
    /// As in `Baker;-33`.
    Stray,
}

/// How well a separator explains a line, from worst to best.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum LineFit {
    /// It could not be imported.
    Misfit,
    /// It could be imported as a single cell, but looks like several.
    Unsplit,
    Doubtful,
    /// Doubtful, but a number or a date gets a cell of its own.
    Telling,
    Clean,
}

/// What a separator makes of one record, without its text.
pub(crate) struct RecordOutline {
    lines: RangeInclusive<u64>,
    cells: usize,
    /// The cells up to the last one that has text.
    filled: usize,
    is_flawed: bool,
    has_value: bool,
    leftover: Leftover,
}

pub(crate) struct FileShape {
    /// The records that could be rows.
    fits: Vec<(RangeInclusive<u64>, LineFit)>,
    /// The first lines of the records in the longest stretch of equal width.
    table: Vec<u64>,
    /// How many records have several cells.
    split: usize,
    pub(crate) is_single_column: bool,
    /// Whether it is good enough to speak against another separator.
    pub(crate) is_sound: bool,
}

impl RecordOutline {
    pub(crate) fn of(record: &CsvRecord) -> Self {
        Self {
            lines: record.line..=record.line + record.text.lines().count().saturating_sub(1) as u64,
            cells: record.cells.len(),
            filled: record.filled_width(),
            is_flawed: record.flaw.is_some(),
            has_value: record.cells.iter().any(|cell| leftover(cell) == Leftover::None && is_value(cell)),
            leftover: record.cells.iter().map(leftover).max().unwrap_or(Leftover::None),
        }
    }
}

fn leftover(cell: &CsvCell) -> Leftover {
    // A tab at the end only pads the value.
    let text = cell.text.trim_end();
    let bytes = text.as_bytes();
    let of_sign = |at: usize| match at > 0 && bytes[at] != b'\t' && bytes.get(at + 1) == Some(&b' ') {
        true => Leftover::Prose,
        false => Leftover::Stray,
    };
    let worst = (0..text.len()).filter(|at| USUAL.contains(&bytes[*at])).map(of_sign).max();
    let is_number = || {
        // The reader of numbers also takes `,5` and skips tabs, which here are more likely separators.
        text.trim_matches([',', '\t']) == text
            && [DecimalSign::Point, DecimalSign::Comma].iter().any(|sign| sign.read(text.trim()).is_some())
    };
    worst.filter(|_| !cell.is_quoted && !is_number()).unwrap_or(Leftover::None)
}

impl FileShape {
    /// `width` is the number of columns, if the user has named them.
    pub(crate) fn new(records: &[RecordOutline], width: Option<usize>) -> Self {
        let is_single_column =
            width.map_or_else(|| records.iter().all(|it| it.is_flawed || it.filled <= 1), |width| width == 1);
        let has_width = |it: &RecordOutline| match width {
            None => true,
            Some(1) => it.cells == 1,
            Some(width) => (it.filled..=it.cells).contains(&width),
        };
        let fit = |it: &RecordOutline| match (it.leftover, is_single_column) {
            _ if it.is_flawed || !has_width(it) => LineFit::Misfit,
            (Leftover::None, _) | (Leftover::Prose, false) => LineFit::Clean,
            // Where the user has given the width, any reading that has it may be meant.
            (Leftover::Stray, false) if it.has_value && width.is_none() => LineFit::Telling,
            (Leftover::Prose, true) | (Leftover::Stray, false) => LineFit::Doubtful,
            (Leftover::Stray, true) => LineFit::Unsplit,
        };
        let agree = |one: &RecordOutline, other: &RecordOutline| {
            one.filled.max(other.filled) <= one.cells.min(other.cells)
                && fit(one).min(LineFit::Doubtful) == fit(other).min(LineFit::Doubtful)
        };
        let knows_width = is_single_column || width.is_some();
        let stretches = records.chunk_by(agree).filter(|stretch| {
            stretch.iter().any(|it| fit(it) > LineFit::Misfit && (knows_width || it.filled > 1))
        });
        let table = stretches.clone().max_by_key(|stretch| stretch.len()).unwrap_or_default();
        // A lone line with several cells is no sign of a table, unless there is no better one.
        let rows = stretches.filter(|stretch| knows_width || stretch.len() >= table.len().min(2)).flatten();
        Self {
            fits: rows.map(|it| (it.lines.clone(), fit(it))).collect(),
            table: table.iter().map(|it| *it.lines.start()).collect(),
            split: records.iter().filter(|it| it.cells > 1).count(),
            is_single_column,
            is_sound: !table.is_empty()
                && (!is_single_column || records.iter().all(|it| fit(it) >= LineFit::Doubtful)),
        }
    }

    pub(crate) fn first_line(&self) -> Option<u64> {
        self.table.first().copied()
    }

    pub(crate) fn rules_out(&self, other: &Self) -> bool {
        let is_title = matches!(other.table[..], [line] if self.fit(line) == LineFit::Misfit);
        self.is_sound
            && ((is_title && self.table.len() > 1) || (self.explains(other) && !other.explains(self)))
    }

    /// Whether `chosen` would import lines of this table without an error, and with other values.
    pub(crate) fn rivals(&self, chosen: &Self) -> bool {
        let is_serious = match (self.is_single_column, chosen.is_single_column) {
            (true, true) => false,
            (false, false) => self.split * 2 >= chosen.table.len(),
            _ => true,
        };
        self.is_sound && is_serious && self.table.iter().any(|line| chosen.fit(*line) > LineFit::Misfit)
    }

    fn explains(&self, other: &Self) -> bool {
        other.table.iter().all(|line| self.fit(*line) >= other.fit(*line))
    }

    fn fit(&self, line: u64) -> LineFit {
        self.fits.iter().find(|(lines, _)| lines.contains(&line)).map_or(LineFit::Misfit, |(_, fit)| *fit)
    }
}
