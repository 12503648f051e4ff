//! Prints a list as a table, CSV, JSON or YAML.

use std::io::Write;

use anyhow::Result;
use serde_json::{Map, Value};

use super::cell::{Cell, Column, Row, short_id};
use super::format::Format;
use super::formulas::{Formulas, bytes_without_formulas, without_formulas};
use super::table::{Table, terminal_width};
use super::text::printable;
use super::yaml;

/// Streams a list row by row, so that memory use does not grow with its length.
pub(crate) struct List<'a> {
    out: &'a mut dyn Write,
    format: Format,
    /// The columns' names in JSON and YAML.
    keys: Vec<String>,
    headings: Vec<String>,
    /// Whether JSON and YAML output wraps the list in an object with the fields `data` and `head`.
    has_head: bool,
    /// The width of the terminal. `None` if the output is not a terminal, in which case values are never truncated.
    terminal: Option<usize>,
    table: Option<Table>,
    /// What CSV does with the formulas in a container's or a query's rows. `None` in other lists, which no import reads.
    formulas: Option<Formulas>,
    count: u64,
}

impl<'a> List<'a> {
    pub(crate) fn new(out: &'a mut dyn Write, format: Format, columns: &'static [Column]) -> Self {
        let (keys, headings) = columns.iter().map(|it| (it.key.to_owned(), it.heading.to_owned())).unzip();
        Self { keys, formulas: None, ..Self::named(out, format, headings, Formulas::Escape) }
    }

    /// A list of a container's or a query's rows. Its columns have the same names in all formats, and an import reads
    /// the exact values back from its CSV.
    pub(crate) fn named(
        out: &'a mut dyn Write,
        format: Format,
        headings: Vec<String>,
        formulas: Formulas,
    ) -> Self {
        let keys = headings.clone();
        let terminal = terminal_width();
        Self {
            out,
            format,
            keys,
            headings,
            has_head: false,
            terminal,
            table: None,
            formulas: Some(formulas),
            count: 0,
        }
    }

    /// Makes the list also print the head: the id of the block at which the list was read.
    #[must_use]
    pub(crate) fn with_head(self) -> Self {
        Self { has_head: true, ..self }
    }

    pub(crate) fn print(&mut self, rows: &[Row]) -> Result<()> {
        match self.format {
            // The first rows decide the widths of the columns.
            Format::Default if rows.is_empty() => {}
            Format::Default => self.print_table(rows)?,
            Format::Csv => self.print_csv(rows)?,
            Format::Json => rows.iter().try_for_each(|row| self.print_json(row))?,
            Format::Yaml => rows.iter().try_for_each(|row| self.print_yaml(row))?,
        }
        self.out.flush()?;
        Ok(())
    }

    /// Prints the whole list at once.
    pub(crate) fn print_all(mut self, rows: &[Row]) -> Result<()> {
        self.print(rows)?;
        self.finish(None)
    }

    /// Ends the list. `head` is printed only if [`List::with_head`] was called.
    pub(crate) fn finish(mut self, head: Option<&str>) -> Result<()> {
        // Print the heading even if the list is empty.
        self.print(&[])?;
        let head = head.filter(|_| self.has_head);
        match self.format {
            Format::Default => {
                self.print_table(&[])?;
                if let Some(head) = head {
                    let head = if self.terminal.is_some() { short_id(head) } else { head.to_owned() };
                    writeln!(self.out, "HEAD BLOCK: \"{head}\"")?;
                }
            }
            Format::Csv => {
                if let Some(head) = head {
                    writeln!(self.out, "(data for head block: \"{head}\")")?;
                }
            }
            Format::Json => {
                let margin = if self.has_head { "  " } else { "" };
                let end = if self.count > 0 { format!("\n{margin}]") } else { self.json_start() + "]" };
                write!(self.out, "{end}")?;
                if self.has_head {
                    write!(self.out, ",\n  \"head\": {}\n}}", Value::from(head))?;
                }
                writeln!(self.out)?;
            }
            Format::Yaml => {
                match (self.count, self.has_head) {
                    (0, true) => writeln!(self.out, "data: []")?,
                    (0, false) => writeln!(self.out, "[]")?,
                    _ => {}
                }
                if self.has_head {
                    let head = Map::from_iter([("head".to_owned(), Value::from(head))]);
                    write!(self.out, "{}", yaml::to_text(&head.into())?)?;
                }
            }
        }
        self.out.flush()?;
        Ok(())
    }

    fn print_table(&mut self, rows: &[Row]) -> Result<()> {
        let text = if self.terminal.is_some() { Cell::short_text } else { Cell::text };
        // Scripts may rely on the alignment, so only a terminal gets numbers on the right.
        let is_numeric = |at: usize| rows.iter().all(|row| row.get(at).is_some_and(Cell::suits_numbers));
        let on_right = (0..self.headings.len()).map(|at| self.terminal.is_some() && is_numeric(at)).collect();
        let rows: Vec<Vec<String>> =
            rows.iter().map(|row| row.iter().map(|cell| printable(&text(cell))).collect()).collect();
        if self.table.is_none() {
            let headings: Vec<String> = self.headings.iter().map(|heading| printable(heading)).collect();
            let table = Table::fitting(&headings, &rows, self.terminal).aligned(on_right);
            table.print(self.out, &headings)?;
            self.table = Some(table);
        }
        let table = self.table.as_ref();
        rows.iter().try_for_each(|row| table.map_or(Ok(()), |table| table.print(self.out, row)))
    }

    fn print_csv(&mut self, rows: &[Row]) -> Result<()> {
        if self.count == 0 {
            let headings: Vec<String> = self.headings.iter().map(|heading| csv_field(heading)).collect();
            writeln!(self.out, "{}", headings.join(","))?;
            self.count = 1;
        }
        for row in rows {
            let mut cells: Vec<String> = row.iter().map(|cell| csv_cell(cell, self.formulas)).collect();
            if import::resembles_header(&self.headings, &cells)
                && let Some(first) =
                    cells.first_mut().filter(|first| !first.starts_with('"') && !first.is_empty())
            {
                *first = format!("\"{first}\"");
            }
            writeln!(self.out, "{}", cells.join(","))?;
        }
        Ok(())
    }

    fn json_start(&self) -> String {
        if self.has_head { "{\n  \"data\": [".to_owned() } else { "[".to_owned() }
    }

    fn print_json(&mut self, row: &Row) -> Result<()> {
        let before = if self.count == 0 { self.json_start() } else { ",".to_owned() };
        let margin = if self.has_head { "\n    " } else { "\n  " };
        // Indent by replacing newlines. This cannot change a value, because JSON escapes newlines in strings.
        let item = serde_json::to_string_pretty(&self.object(row))?.replace('\n', margin);
        write!(self.out, "{before}{margin}{item}")?;
        self.count += 1;
        Ok(())
    }

    fn print_yaml(&mut self, row: &Row) -> Result<()> {
        if self.count == 0 && self.has_head {
            writeln!(self.out, "data:")?;
        }
        write!(self.out, "{}", yaml::to_text(&Value::Array(vec![self.object(row)]))?)?;
        self.count += 1;
        Ok(())
    }

    fn object(&self, row: &Row) -> Value {
        Value::Object(self.keys.iter().cloned().zip(row.iter().map(Cell::value)).collect())
    }
}

fn csv_cell(cell: &Cell, formulas: Option<Formulas>) -> String {
    match cell {
        // The quotes distinguish an empty string from null.
        Cell::Json(value) if value == "" => "\"\"".to_owned(),
        _ if formulas == Some(Formulas::Keep) => csv_field(&cell.text()),
        _ if formulas == Some(Formulas::Escape) => csv_field(&import::escape_formulas(&cell.text())),
        Cell::Id(id) => csv_field(id),
        Cell::Bytes { .. } => csv_field(&bytes_without_formulas(&cell.text())),
        _ => csv_field(&without_formulas(&cell.text())),
    }
}

/// Quotes a field if necessary (RFC 4180).
fn csv_field(text: &str) -> String {
    match text.contains([',', '"', '\n', '\r']) {
        true => format!("\"{}\"", text.replace('"', "\"\"")),
        false => text.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::super::cell::Cell;
    use super::{Column, Format, List, Row, csv_field};

    const COLUMNS: &[Column] = &[
        Column { key: "name", heading: "NAME" },
        Column { key: "size", heading: "SIZE" },
        Column { key: "data", heading: "DATA" },
    ];

    fn bytes(bytes: Vec<u8>) -> Cell {
        Cell::Bytes { bytes, summary: None }
    }

    fn rows() -> [Row; 2] {
        [
            vec![Cell::Text("a\"b,c".into()), Cell::Number(2), bytes(vec![0, 255])],
            vec![Cell::Text("d".into()), Cell::Number(0), bytes(vec![])],
        ]
    }

    /// Prints the rows one by one and returns the output.
    fn printed(format: Format, rows: &[Row], head: Option<&str>) -> String {
        let mut out = Vec::new();
        let list = List::new(&mut out, format, COLUMNS);
        let mut list = if head.is_some() { list.with_head() } else { list };
        rows.iter().for_each(|row| list.print(std::slice::from_ref(row)).unwrap());
        list.finish(head).unwrap();
        String::from_utf8(out).unwrap()
    }

    #[test]
    fn tables_and_csv_have_their_heading_once() {
        let table = printed(Format::Default, &rows(), Some("beef"));
        assert_eq!(
            table,
            "NAME   SIZE  DATA\na\"b,c  2     b'\\x00\\xff'\nd      0     b''\nHEAD BLOCK: \"beef\"\n"
        );
        let csv = printed(Format::Csv, &rows(), Some("beef"));
        let expected =
            "NAME,SIZE,DATA\n\"a\"\"b,c\",2,b'\\x00\\xff'\nd,0,b''\n(data for head block: \"beef\")\n";
        assert_eq!(csv, expected);
        assert_eq!(printed(Format::Default, &[], None), "NAME  SIZE  DATA\n");
        assert_eq!(printed(Format::Csv, &[], None), "NAME,SIZE,DATA\n");
    }

    #[test]
    fn csv_fields_are_quoted_only_if_necessary() {
        for (text, field) in [
            ("plain text; b'x'", "plain text; b'x'"),
            ("a,b", "\"a,b\""),
            ("a\"b", "\"a\"\"b\""),
            ("a\nb", "\"a\nb\""),
            ("a\rb", "\"a\rb\""),
        ] {
            assert_eq!(csv_field(text), field);
        }
    }

    #[test]
    fn json_equals_the_whole_list_printed_at_once() {
        let items = json!([
            {"name": "a\"b,c", "size": 2, "data": "AP8="},
            {"name": "d", "size": 0, "data": ""},
        ]);
        let pretty = |value: &Value| serde_json::to_string_pretty(value).unwrap() + "\n";
        assert_eq!(printed(Format::Json, &rows(), None), pretty(&items));
        assert_eq!(
            printed(Format::Json, &rows(), Some("beef")),
            pretty(&json!({"data": items, "head": "beef"}))
        );
        assert_eq!(printed(Format::Json, &[], None), "[]\n");
        assert_eq!(printed(Format::Json, &[], Some("beef")), pretty(&json!({"data": [], "head": "beef"})));
    }

    #[test]
    fn yaml_lists_items_with_dashes() {
        let items = "- data: AP8=\n  name: \"a\\\"b,c\"\n  size: 2\n- data: \"\"\n  name: d\n  size: 0\n";
        assert_eq!(printed(Format::Yaml, &rows(), None), items);
        assert_eq!(printed(Format::Yaml, &rows(), Some("beef")), format!("data:\n{items}head: beef\n"));
        assert_eq!(printed(Format::Yaml, &[], None), "[]\n");
        assert_eq!(printed(Format::Yaml, &[], Some("beef")), "data: []\nhead: beef\n");
    }
}
