//! Tables with aligned columns. Columns are separated by two spaces, or by one if the terminal is too narrow.

use std::io::{IsTerminal as _, Write};

use anyhow::Result;
use unicode_width::{UnicodeWidthChar as _, UnicodeWidthStr as _};

/// The suffix of a truncated cell.
const MORE: &str = "...";
/// The maximum width of a column. A longer cell pushes the rest of its line to the right.
const WIDEST: usize = 1_000;

/// A table whose column widths come from its first rows. Wider cells in later rows are not truncated.
pub(super) struct Table {
    widths: Vec<usize>,
    /// For each column, whether its cells are aligned on the right.
    on_right: Vec<bool>,
    /// The number of spaces between columns.
    gutter: usize,
    /// The width of the terminal. `None` if the output is not a terminal, in which case values are never truncated.
    terminal: Option<usize>,
}

impl Table {
    /// Chooses column widths for a heading and rows.
    pub(super) fn fitting(heading: &[String], rows: &[Vec<String>], terminal: Option<usize>) -> Self {
        let width = |at: usize| {
            let cells = std::iter::once(heading).chain(rows.iter().map(Vec::as_slice));
            cells.filter_map(|row| row.get(at)).map(|cell| cell.width()).max().unwrap_or(0)
        };
        let widths: Vec<usize> = (0..heading.len()).map(|at| width(at).min(WIDEST)).collect();
        // The last column may be truncated, but its heading should fit.
        let last = heading.last().map_or(0, |last| last.width());
        let narrowest = widths.iter().rev().skip(1).map(|width| width + 2).sum::<usize>() + last;
        let gutter = if terminal.is_some_and(|columns| narrowest > columns) { 1 } else { 2 };
        Self { widths, on_right: Vec::new(), gutter, terminal }
    }

    pub(super) fn aligned(self, on_right: Vec<bool>) -> Self {
        Self { on_right, ..self }
    }

    pub(super) fn print(&self, out: &mut dyn Write, row: &[String]) -> Result<()> {
        let mut row = row.to_vec();
        for ((cell, width), _) in row.iter_mut().zip(&self.widths).zip(&self.on_right).filter(|(_, is)| **is)
        {
            cell.insert_str(0, &padding(cell, *width));
        }
        let Some((last, cells)) = row.split_last() else { return Ok(()) };
        let mut line = String::new();
        let gutter = self.gutter;
        for (cell, width) in cells.iter().zip(&self.widths) {
            line += &format!("{cell}{}{:gutter$}", padding(cell, *width), "");
        }
        line += &self.last_cell(last, line.width());
        writeln!(out, "{}", line.trim_end())?;
        Ok(())
    }

    /// The last cell of a row, truncated so that the row fits the terminal's width.
    fn last_cell(&self, cell: &str, before: usize) -> String {
        let Some(terminal) = self.terminal else { return cell.to_owned() };
        let room = terminal.saturating_sub(before).max(MORE.len() + 1);
        if cell.width() <= room {
            return cell.to_owned();
        }
        let mut used = MORE.len();
        let fitting = cell.chars().take_while(|character| {
            used += character.width().unwrap_or(0);
            used <= room
        });
        fitting.chain(MORE.chars()).collect()
    }
}

/// The spaces that fill a column. `format!` would count characters, but a Chinese one is as wide as two.
fn padding(cell: &str, width: usize) -> String {
    " ".repeat(width.saturating_sub(cell.width()))
}

/// The width of the terminal, or `None` if standard output is not a terminal.
pub(crate) fn terminal_width() -> Option<usize> {
    let stdout = std::io::stdout();
    let size = stdout.is_terminal().then(|| rustix::termios::tcgetwinsize(&stdout).ok()).flatten()?;
    Some(usize::from(size.ws_col)).filter(|columns| *columns > 0)
}

#[cfg(test)]
mod tests {
    use super::Table;

    fn printed(terminal: Option<usize>) -> String {
        let row = |cells: [&str; 3]| cells.map(str::to_owned).to_vec();
        let heading = row(["NUM", "ID", "SIGNER"]);
        let rows = [row(["0", "abcd", "0123456789"]), row(["10", "e", ""])];
        let table = Table::fitting(&heading, &rows, terminal);
        let mut out = Vec::new();
        for row in std::iter::once(&heading).chain(&rows) {
            table.print(&mut out, row).unwrap();
        }
        String::from_utf8(out).unwrap()
    }

    #[test]
    fn columns_are_aligned_with_their_headings() {
        assert_eq!(printed(None), "NUM  ID    SIGNER\n0    abcd  0123456789\n10   e\n");
        assert_eq!(printed(Some(21)), printed(None));
    }

    #[test]
    fn amounts_can_be_aligned_on_the_right() {
        let rows = [["a", "0.10"], ["b", "-1200.00"]].map(|row| row.map(str::to_owned).to_vec());
        let table = Table::fitting(&rows[0], &rows, Some(80)).aligned(vec![false, true]);
        let mut out = Vec::new();
        rows.iter().for_each(|row| table.print(&mut out, row).unwrap());
        assert_eq!(String::from_utf8(out).unwrap(), "a      0.10\nb  -1200.00\n");
    }

    #[test]
    fn text_is_measured_as_a_terminal_shows_it() {
        let rows = [["東京", "円", "あいうえお"], ["Ko\u{308}ln", "EUR", "abcdefgh"]]
            .map(|row| row.map(str::to_owned).to_vec());
        let table = Table::fitting(&rows[1], &rows, Some(19)).aligned(vec![false, true]);
        let mut out = Vec::new();
        rows.iter().for_each(|row| table.print(&mut out, row).unwrap());
        assert_eq!(String::from_utf8(out).unwrap(), "東京   円  あい...\nKo\u{308}ln  EUR  abcdefgh\n");
    }

    #[test]
    fn the_last_column_is_truncated_only_in_a_terminal() {
        assert_eq!(printed(Some(18)), "NUM  ID    SIGNER\n0    abcd  0123...\n10   e\n");
        assert_eq!(printed(Some(1)), "NUM ID   S...\n0   abcd 0...\n10  e\n");
    }

    #[test]
    fn the_gutter_shrinks_before_a_heading_is_truncated() {
        assert_eq!(printed(Some(17)), "NUM  ID    SIGNER\n0    abcd  012...\n10   e\n");
        assert_eq!(printed(Some(16)), "NUM ID   SIGNER\n0   abcd 0123...\n10  e\n");
    }
}
