//! A random table, and the files that a spreadsheet would save of it.

use rust_xlsxwriter::{Format, Formula, Worksheet, cell_range};

use crate::dice::Dice;
use crate::workbooks::saved;

const NAMES: [&str; 6] = ["anna", "ben", "cem", "dora", "emil", "fritz"];

#[derive(Debug)]
pub(super) enum Cell {
    Empty,
    Text(String),
    /// In cents.
    Amount(u64),
    Count(u64),
    /// A number that never gets thousands separators.
    Serial(u64),
}

#[derive(Debug)]
pub(super) struct Column {
    pub(super) heading: String,
    pub(super) cells: Vec<Cell>,
    /// Whether the clean table lacks it.
    pub(super) is_added: bool,
    pub(super) is_hidden: bool,
}

#[derive(Debug, Default)]
pub(super) struct Table {
    pub(super) columns: Vec<Column>,
    /// The number of rows, without the header and the total.
    pub(super) height: usize,
    pub(super) has_decimal_comma: bool,
    separator: &'static str,
    /// The lines of the header, the rows and the total, counted from 0.
    lines: Vec<u32>,
    has_formulas: bool,
    /// Empty cells fill each line up to this width.
    padded_width: usize,
    /// Whether an empty line has its separators too.
    pads_empty_lines: bool,
    drops_zeros: bool,
    groups_digits: bool,
}

impl Column {
    fn new(heading: &str, height: usize, cell: impl FnMut(u64) -> Cell) -> Self {
        let cells = (0..height as u64).map(cell).collect();
        Self { heading: heading.to_owned(), cells, is_added: false, is_hidden: false }
    }

    fn of_names(dice: &mut Dice, heading: &str, height: usize) -> Self {
        Self::new(heading, height, |_| Cell::Text(dice.pick(&NAMES).to_owned()))
    }

    fn of_days(height: usize) -> Self {
        Self::new("day", height, |row| Cell::Text(format!("2024-03-{:02}", 8 + row)))
    }

    fn of_amounts(dice: &mut Dice, height: usize) -> Self {
        let (limit, step) = (dice.pick(&[90, 4_000, 200_000]), dice.pick(&[1, 10, 100]));
        Self::new("amount", height, |row| {
            Cell::Amount(100 * quantity(dice, row, limit) + step * dice.below(100 / step))
        })
    }
}

/// The second row has by far the largest number, so that no row is the sum of those above or below it.
fn quantity(dice: &mut Dice, row: u64, limit: u64) -> u64 {
    1 + dice.below(limit) + if row == 1 { 2 * limit } else { 0 }
}

impl Table {
    pub(super) fn of_rows(dice: &mut Dice) -> Self {
        let height = dice.pick(&[3, 4, 5, 8]);
        let mut columns = vec![match dice.below(4) {
            0 => Column::new("id", height, |row| Cell::Serial(1_001 + row)),
            1 => Column::new("order_no", height, |row| Cell::Text(format!("A{}", 17 + row))),
            2 => Column::of_days(height),
            _ => Column::of_names(dice, "seller", height),
        }];
        if dice.below(2) == 0 {
            columns.push(Column::of_names(dice, "name", height));
        }
        if dice.below(2) == 0 {
            let limit = dice.pick(&[9, 3_000]);
            columns.push(Column::new("qty", height, |row| Cell::Count(quantity(dice, row, limit))));
        }
        let at = 1 + dice.below(columns.len() as u64) as usize;
        columns.insert(at, Column::of_amounts(dice, height));
        Self::new(dice, columns, height)
    }

    pub(super) fn of_payments(dice: &mut Dice) -> Self {
        let (height, first) = (dice.pick(&[3, 4, 5, 8]), dice.pick(&[1, 95, 4_711]));
        let prefix = dice.pick(&["", "R-"]);
        let ids = Column::new("id", height, |row| Cell::Text(format!("{prefix}{:06}", first + row)));
        let mut columns = vec![Column::of_names(dice, "to", height), Column::of_amounts(dice, height)];
        columns.insert(dice.below(3) as usize, ids);
        Self::new(dice, columns, height)
    }

    fn new(dice: &mut Dice, columns: Vec<Column>, height: usize) -> Self {
        let separator = dice.pick(&[",", ",", ";", ";", "\t", "|"]);
        // Between commas, `1.234` is an ordinary number with decimals, so nothing could reveal another meaning.
        let has_decimal_comma = separator != "," && dice.below(2) == 0;
        let lines = (0..=height as u32).collect();
        Self { columns, height, has_decimal_comma, separator, lines, ..Self::default() }
    }

    /// The columns of a container for the table. The first is the key.
    pub(super) fn container(&self) -> String {
        let typed = |column: &Column| match column.cells[0] {
            Cell::Amount(_) => format!("{} DECIMAL(18,2)", column.heading),
            Cell::Count(_) | Cell::Serial(_) => format!("{} LONG", column.heading),
            _ if column.heading == "day" => "day TIMESTAMP".to_owned(),
            _ => format!("{} STRING", column.heading),
        };
        self.columns.iter().map(typed).collect::<Vec<_>>().join("; ")
    }

    /// The label goes into the first of the clean columns. Only a workbook can have the formulas.
    pub(super) fn add_total(&mut self, label: String, has_formulas: bool) {
        let mut label = Some(label);
        for column in &mut self.columns {
            let number =
                |cell: &Cell| if let Cell::Amount(number) | Cell::Count(number) = cell { *number } else { 0 };
            let sum: u64 = column.cells.iter().map(number).sum();
            let total = match column.cells[0] {
                _ if column.is_added => Cell::Empty,
                Cell::Amount(_) => Cell::Amount(sum),
                Cell::Count(_) => Cell::Count(sum),
                _ => label.take().map_or(Cell::Empty, Cell::Text),
            };
            column.cells.push(total);
        }
        self.lines.push(self.lines[self.height] + 1);
        self.has_formulas = has_formulas;
    }

    /// Counted from 1.
    pub(super) fn total_line(&self) -> Option<u32> {
        self.lines.get(self.height + 1).map(|line| line + 1)
    }

    pub(super) fn pad(&mut self, dice: &mut Dice) {
        // The widest lines take long to read, so they are rare.
        self.padded_width = match dice.below(60) {
            0 => 16_384,
            1 | 2 => 1_020 + dice.below(10) as usize,
            _ => dice.below(30) as usize,
        };
        self.pads_empty_lines = dice.below(2) == 0;
        let mut empty_lines = 0;
        for line in &mut self.lines {
            empty_lines += dice.pick(&[0, 0, 0, 0, 1, 2]);
            *line += empty_lines;
        }
    }

    /// Drops trailing zeros, groups digits, or both. Returns the ids that have lost their leading zeros, before and after.
    pub(super) fn save_numbers_again(&mut self, dice: &mut Dice) -> Vec<(String, String)> {
        (self.drops_zeros, self.groups_digits) = dice.pick(&[(true, false), (false, true), (true, true)]);
        let mut ids = Vec::new();
        for cell in self.columns.iter_mut().flat_map(|column| &mut column.cells) {
            if let Cell::Text(text) = cell
                && let Ok(number) = text.parse::<u64>()
            {
                ids.push((text.clone(), number.to_string()));
                *cell = Cell::Serial(number);
            }
        }
        ids
    }

    /// The amounts and counts as they are shown, if they were saved again.
    pub(super) fn resaved_numbers(&self) -> Vec<String> {
        if !self.drops_zeros && !self.groups_digits {
            return Vec::new();
        }
        let cells = self.columns.iter().flat_map(|column| &column.cells);
        cells
            .filter(|cell| matches!(cell, Cell::Amount(_) | Cell::Count(_)))
            .map(|cell| self.shown(cell))
            .collect()
    }

    fn shown(&self, cell: &Cell) -> String {
        let (decimal, thousands) = if self.has_decimal_comma { (',', '.') } else { ('.', ',') };
        let whole = |number: u64| {
            let mut digits = number.to_string();
            if self.groups_digits {
                for at in (1..digits.len().saturating_sub(2)).rev().step_by(3) {
                    digits.insert(at, thousands);
                }
            }
            digits
        };
        match cell {
            Cell::Empty => String::new(),
            Cell::Text(text) => text.clone(),
            Cell::Serial(number) => number.to_string(),
            Cell::Count(number) => whole(*number),
            Cell::Amount(cents) => {
                let fraction = format!("{decimal}{:02}", cents % 100);
                let kept = if self.drops_zeros {
                    fraction.trim_end_matches(['0', decimal])
                } else {
                    fraction.as_str()
                };
                format!("{}{kept}", whole(cents / 100))
            }
        }
    }

    pub(super) fn csv(&self) -> String {
        let quoted = |text: String| if text.contains(self.separator) { format!("\"{text}\"") } else { text };
        let joined = |mut cells: Vec<String>| {
            cells.resize(self.padded_width.max(self.columns.len()), String::new());
            cells.join(self.separator)
        };
        let empty = if self.pads_empty_lines { joined(Vec::new()) } else { String::new() };
        let mut lines = Vec::new();
        for (at, line) in self.lines.iter().enumerate() {
            let text = |column: &Column| {
                if at == 0 { column.heading.clone() } else { self.shown(&column.cells[at - 1]) }
            };
            lines.resize(*line as usize, empty.clone());
            lines.push(joined(self.columns.iter().map(text).map(quoted).collect()));
        }
        lines.push(empty);
        lines.join("\r\n")
    }

    pub(super) fn workbook(&self) -> Vec<u8> {
        let whole = if self.groups_digits { "#,##0" } else { "0" };
        let fraction = if self.drops_zeros { ".##" } else { ".00" };
        let counts = Format::new().set_num_format(whole);
        let amounts = Format::new().set_num_format(format!("{whole}{fraction}"));
        let plain = Format::new();
        let mut sheet = Worksheet::new();
        for (at, column) in (0_u16..).zip(&self.columns) {
            sheet.write_string(self.lines[0], at, &column.heading).unwrap();
            if column.is_hidden {
                sheet.set_column_hidden(at).unwrap();
            }
            for (cell, &line) in column.cells.iter().zip(&self.lines[1..]) {
                let (number, format) = match cell {
                    Cell::Empty => continue,
                    Cell::Text(text) => {
                        sheet.write_string(line, at, text).unwrap();
                        continue;
                    }
                    Cell::Amount(cents) => (*cents as f64 / 100.0, &amounts),
                    Cell::Count(number) => (*number as f64, &counts),
                    Cell::Serial(number) => (*number as f64, &plain),
                };
                if self.has_formulas && self.total_line() == Some(line + 1) {
                    let range = cell_range(self.lines[1], at, line - 1, at);
                    let sum = Formula::new(format!("SUM({range})")).set_result(number.to_string());
                    sheet.write_formula_with_format(line, at, sum, format).unwrap();
                } else {
                    sheet.write_number_with_format(line, at, number, format).unwrap();
                }
            }
        }
        if self.padded_width > self.columns.len() {
            let bold = Format::new().set_bold();
            for line in &self.lines {
                sheet.write_blank(*line, self.padded_width as u16 - 1, &bold).unwrap();
            }
        }
        saved([sheet])
    }
}
