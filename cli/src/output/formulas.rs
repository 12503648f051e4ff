//! Keeps a spreadsheet from running a text in CSV as a formula. Anybody can choose such texts, for example transfer ids.
//!
//! Where the comma is the decimal sign, spreadsheets split lines at semicolons. The quotes of a field then protect
//! nothing, so a cell can also begin inside a text.

use clap::{Args, ValueEnum};
use import::{CELL_BREAKS, is_formula};

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum Formulas {
    /// An apostrophe precedes each formula.
    Escape,
    /// CSV has the exact texts.
    Keep,
}

#[derive(Clone, Copy, Debug, Args)]
pub(crate) struct FormulasFlag {
    /// How CSV shows a text that a spreadsheet would run as a formula. An import removes the escape.
    #[arg(long, value_enum, value_name = "ACTION", default_value_t = Formulas::Escape)]
    pub(crate) formulas: Formulas,
}

/// Puts an apostrophe wherever a formula could begin. A negative number stays as it is.
pub(super) fn without_formulas(text: &str) -> String {
    let is_negative = text
        .strip_prefix('-')
        .is_some_and(|digits| digits.bytes().all(|byte| byte.is_ascii_digit() || byte == b'.'));
    if is_negative {
        return text.to_owned();
    }
    let cells = text.split_inclusive(CELL_BREAKS);
    cells.flat_map(|cell| [if is_formula(cell) { "'" } else { "" }, cell]).collect()
}

/// The same for bytes in Python's notation, where an escaped semicolon means the same bytes.
pub(super) fn bytes_without_formulas(text: &str) -> String {
    let mut cells = text.split(';');
    let first = cells.next().unwrap_or_default();
    let rest = cells.flat_map(|cell| [if is_formula(cell) { "\\x3b" } else { ";" }, cell]);
    [first].into_iter().chain(rest).collect()
}

#[cfg(test)]
mod tests {
    use super::{bytes_without_formulas, without_formulas};

    #[test]
    fn no_cell_begins_with_a_formula_however_the_line_is_split() {
        for (text, escaped) in [
            ("=1+1", "'=1+1"),
            (" @SUM(A1)", "' @SUM(A1)"),
            ("-1+1", "'-1+1"),
            ("x;=2+3;y", "x;'=2+3;y"),
            ("x;\"=2\n+3\t-4", "x;'\"=2\n'+3\t'-4"),
        ] {
            assert_eq!(without_formulas(text), escaped);
        }
        for harmless in ["", "-", "-12.50", "a=b; c-d", "'=1+1"] {
            assert_eq!(without_formulas(harmless), harmless);
        }
        assert_eq!(bytes_without_formulas("b'a;b;=1'"), "b'a;b\\x3b=1'");
    }
}
