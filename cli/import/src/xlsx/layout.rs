//! What a sheet states about its rows, columns and cells, apart from their values.

use std::collections::{BTreeMap, BTreeSet};

use quick_xml::events::{BytesStart, Event};

use super::package::{ROWS, attribute, damaged, is_set};
use crate::limits::WIDEST;
use crate::source::ImportError;

/// Rows and columns are counted from 0.
#[derive(Default)]
pub(super) struct SheetLayout {
    pub(super) hidden_rows: BTreeSet<u32>,
    /// For each cell in the order of the file, whether it has a formula.
    pub(super) formulas: Vec<bool>,
    /// How many rows have a value.
    pub(super) filled_rows: u64,
    /// The start and the end of each range of hidden columns. A file can repeat wide ranges any number of times.
    hidden_ranges: BTreeMap<usize, usize>,
    /// The number of the current row, as the sheet shows it.
    line: u32,
    is_row_filled: bool,
    is_in_cell: bool,
    is_in_value: bool,
}

impl SheetLayout {
    /// Takes the next event of the sheet's XML.
    pub(super) fn add(&mut self, event: &Event<'_>) -> Result<(), ImportError> {
        match event {
            Event::Start(element) | Event::Empty(element) => {
                self.add_element(element.local_name().as_ref(), element)?;
            }
            // A formula that is filled down below the table often has the empty text as its result.
            Event::Text(text) if text.trim_ascii().is_empty() => {}
            Event::Text(_) | Event::CData(_) | Event::GeneralRef(_) if self.is_in_value => {
                self.filled_rows += u64::from(!self.is_row_filled);
                self.is_row_filled = true;
            }
            _ => {}
        }
        Ok(())
    }

    fn add_element(&mut self, tag: &str, element: &BytesStart<'_>) -> Result<(), ImportError> {
        match tag {
            "col" if is_hidden(element, "width") => self.hide_columns(element)?,
            "row" => {
                self.line =
                    attribute(element, "r").and_then(|line| line.parse().ok()).unwrap_or(self.line + 1);
                if !(1..=ROWS).contains(&self.line) {
                    return Err(damaged("it has too many rows"));
                }
                if is_hidden(element, "ht") {
                    self.hidden_rows.insert(self.line - 1);
                }
                self.is_row_filled = false;
            }
            "c" => self.formulas.push(false),
            // Rules for validation and colours have formulas, too.
            "f" if self.is_in_cell => self.formulas.last_mut().into_iter().for_each(|last| *last = true),
            _ => {}
        }
        self.is_in_cell = tag == "c";
        self.is_in_value = matches!(tag, "v" | "t");
        Ok(())
    }

    fn hide_columns(&mut self, element: &BytesStart<'_>) -> Result<(), ImportError> {
        let number = |name: &str| attribute(element, name)?.parse::<usize>().ok();
        let (Some(first), Some(last)) = (number("min"), number("max")) else {
            return Err(damaged("a hidden column has no position"));
        };
        let end = self.hidden_ranges.entry(first.saturating_sub(1).min(WIDEST)).or_default();
        *end = last.min(WIDEST).max(*end);
        Ok(())
    }

    /// Only those below [`WIDEST`].
    pub(super) fn hidden_columns(&self) -> BTreeSet<usize> {
        self.hidden_ranges.iter().flat_map(|(start, end)| *start..*end).collect()
    }

    /// Whether a value or a formula has been seen, if this is called after each event.
    pub(super) fn has_found_data(&self) -> bool {
        self.filled_rows > 0 || self.formulas.last() == Some(&true)
    }
}

/// `size` names the attribute with the height of a row or the width of a column. Below 0.5, neither shows a character.
fn is_hidden(element: &BytesStart<'_>, size: &str) -> bool {
    let size = attribute(element, size).and_then(|size| size.parse::<f64>().ok());
    is_set(element, "hidden") || size.is_some_and(|size| size < 0.5)
}
