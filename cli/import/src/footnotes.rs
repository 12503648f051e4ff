//! Recognizes the remarks below a table, such as `Source: ...`.

use std::collections::VecDeque;
use std::iter;

use crate::header::{filled, is_remark};
use crate::records::{CsvRecord, is_value};
use crate::source::ImportError;

/// The most lines that the footnotes are taken to have.
const FOOTNOTE_LINES: usize = 30;
/// A value with this many words is rarely alone in its row.
const SENTENCE_WORDS: usize = 5;

/// Marks the last records if they follow an empty line, have nothing but a text each, and one of them reads like a
/// remark, or is a phrase unlike any earlier row. `width` is that of the table, or `None` to mark nothing. `end` gives the last line of a record.
pub(crate) fn marked(
    records: impl Iterator<Item = Result<CsvRecord, ImportError>>,
    width: Option<usize>,
    end: impl Fn(&CsvRecord) -> u64,
) -> impl Iterator<Item = Result<CsvRecord, ImportError>> {
    let mut records = records.peekable();
    let mut ahead = VecDeque::new();
    let mut has_lone_text = false;
    iter::from_fn(move || {
        if let Some(record) = ahead.pop_front() {
            return Some(Ok(record));
        }
        let record = records.next()?;
        let (Ok(row), Some(width)) = (&record, width) else { return Some(record) };
        let is_text =
            |it: &CsvRecord| is_remark(it, width) || (filled(it).count() == 1 && !filled(it).any(is_value));
        has_lone_text = has_lone_text || (filled(row).count() == 1 && is_text(row));
        if matches!(records.peek(), Some(Ok(next)) if next.line > row.line + 1 && next.line > end(row) + 1) {
            let texts = iter::from_fn(|| records.next_if(|it| it.as_ref().is_ok_and(is_text))?.ok());
            ahead.extend(texts.take(FOOTNOTE_LINES));
            let has_prose = ahead.iter().flat_map(filled).any(|cell| is_prose(cell.text.trim()));
            let has_phrase =
                ahead.iter().flat_map(filled).any(|cell| cell.text.split_whitespace().count() >= 3);
            has_lone_text |= records.peek().is_some() && !ahead.is_empty();
            if records.peek().is_none() && (has_prose || (has_phrase && !has_lone_text)) {
                ahead.iter_mut().for_each(|it| it.is_footnote = true);
            }
        }
        Some(record)
    })
}

pub(crate) fn is_prose(text: &str) -> bool {
    text.starts_with(['*', '©'])
        || text.contains('：')
        || text.split_whitespace().any(|word| word.ends_with(':'))
        || text.split_whitespace().count() >= SENTENCE_WORDS
}
