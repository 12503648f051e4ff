//! Which sign separates the cells.
//!
//! `DGT_TABLES` sets the number of random tables (default 200). `DGT_SEED` reproduces a run's random choices.

use std::io::Cursor;

use import::{CsvOptions, CsvTable, ImportError, InferredSchema, SchemaWishes, TableFile, TotalLines};
use txfamilies::container::{Column, ColumnType, TableSchema};

use crate::command::Target;
use crate::dice::{Dice, variable};
use crate::{assert_says, describe, into};

const SEPARATORS: [(&str, &str); 4] = [(",", "comma"), (";", "semicolon"), ("\t", "tab"), ("|", "bar")];
const HEADINGS: [&str; 5] = ["alpha", "beta", "gamma", "delta", "omega"];

/// What an import tells the user, and what it stores.
#[derive(Debug, Default)]
struct Outcome {
    errors: String,
    columns: Vec<String>,
    rows: Vec<String>,
}

/// Imports into a container with these columns, or else with `--create`. Keeps each cell as the text that it is.
fn import(file: &str, columns: Option<&[&str]>, options: &CsvOptions) -> Outcome {
    // A random number can be the sum of those above it.
    let options = CsvOptions { numbers_rows: true, totals: Some(TotalLines::Keep), ..options.clone() };
    let mut outcome = Outcome::default();
    let result = TableFile::open(Cursor::new(file), &options).and_then(|mut file| {
        outcome.columns = match columns {
            Some(columns) => columns.iter().map(ToString::to_string).collect(),
            None => {
                let schema = InferredSchema::of(&mut file, &options, &SchemaWishes::default())?.schema;
                schema.columns()[1..].iter().map(|column| column.name.to_string()).collect()
            }
        };
        let key = Column::new("row_no".parse().unwrap(), ColumnType::Long);
        let texts = outcome.columns.iter().map(|name| Column::new(name.parse().unwrap(), ColumnType::String));
        let schema = TableSchema::new([key.clone()].into_iter().chain(texts).collect(), &[key.name]).unwrap();
        let table = CsvTable::survey(&mut file, &schema, &options)?;
        for row in table.rows(&mut file)? {
            match row? {
                row if row.values.is_ok() => outcome.rows.push(describe(&schema, row)),
                row => outcome.errors += &describe(&schema, row),
            }
        }
        Ok::<_, ImportError>(())
    });
    outcome.errors.extend(result.err().map(|error| error.to_string()));
    outcome
}

fn create(file: &str) -> Outcome {
    import(file, None, &CsvOptions::default())
}

fn separated_by(sign: &str) -> CsvOptions {
    CsvOptions { separator: Some(sign.parse().unwrap()), ..CsvOptions::default() }
}

struct RandomTable {
    separator: &'static str,
    width: usize,
    has_header: bool,
    rows: Vec<Vec<String>>,
    file: String,
}

impl RandomTable {
    fn new(dice: &mut Dice) -> Self {
        let (sign, separator) = dice.pick(&SEPARATORS);
        let (width, height) = (dice.pick(&[2, 2, 3, 4, 5]), dice.pick(&[1, 2, 3, 5, 8, 25]));
        // Without a number or a date, nothing tells a first row from a header.
        let figures = dice.below(width as u64) as usize;
        let point = dice.pick(&[".", ","]);
        let columns: Vec<_> = (0..width).map(|at| column(dice, height, at == figures, point)).collect();
        let rows: Vec<Vec<_>> =
            (0..height).map(|at| columns.iter().map(|it| it[at].clone()).collect()).collect();

        let has_header = dice.pick(&[true, true, false]);
        let (header_end, row_end) = dice.pick(&[("", ""), ("", ""), ("", sign), (sign, sign)]);
        let quotes_all = dice.pick(&[false, false, true]);
        let guard = if sign == "\t" { "" } else { dice.pick(&["", "", "\t"]) };
        let written = |cell: &String| match quotes_all || cell.contains(sign) {
            true => format!("\"{cell}\"{guard}"),
            false => cell.clone(),
        };
        let title = dice.pick(&["", "", "", "Statement\n", "Statement, May\n\n", "Bank;Bonn\nPage|one\n"]);
        let title = if title.contains(sign) { "" } else { title };
        let mut file = String::new();
        if has_header {
            file.extend([title, &HEADINGS[..width].join(sign), header_end, "\n"]);
        }
        for row in &rows {
            file.extend([&row.iter().map(written).collect::<Vec<_>>().join(sign), row_end, "\n"]);
        }
        Self { separator, width, has_header, rows, file }
    }

    fn is_read_in(&self, outcome: &Outcome) -> bool {
        let rows = (1..).zip(&self.rows).map(|(number, row)| format!("{number}|{}", row.join("|")));
        outcome.errors.is_empty()
            && outcome.columns == HEADINGS[..self.width]
            && rows.eq(outcome.rows.iter().cloned())
    }
}

/// The cells of a column. Its texts have separators within them and at their ends: the same in each row, or any.
fn column(dice: &mut Dice, height: usize, has_figures: bool, point: &str) -> Vec<String> {
    let signs = |dice: &mut Dice| {
        let within = dice.pick(&[" ", " ", " ", ", ", "; ", ",", ";", "|", "\t"]);
        (within, dice.pick(&["", "", "", "", ",", ";", "|", "\t"]))
    };
    let (kind, usual) = (dice.below(if has_figures { 4 } else { 8 }), signs(dice));
    let cell = |_| match kind {
        0 => (1 + dice.below(999)).to_string(),
        1 => format!("{}{}{point}{}", dice.pick(&["", "-"]), dice.below(3_000), 10 + dice.below(90)),
        2 => format!("{}.09.2017", 13 + dice.below(17)),
        3 => format!("2021-02-{} 09:56:20", 10 + dice.below(18)),
        _ => {
            let (within, end) = if kind < 6 { usual } else { signs(dice) };
            [dice.pick(&["Baker", "Rent", "Shop"]), within, dice.pick(&["Bonn", "Ltd"]), end].concat()
        }
    };
    (0..height).map(cell).collect()
}

#[test]
fn a_random_table_imports_as_written_or_names_the_flag_that_helps() {
    let mut dice = Dice::seeded();
    let count = variable("DGT_TABLES").unwrap_or(200);
    let mut unaided = 0;
    for _ in 0..count {
        let table = RandomTable::new(&mut dice);
        let (file, columns) = (&table.file, &HEADINGS[..table.width]);
        let flag = format!("--separator {}", table.separator);
        let mut options = CsvOptions::default();
        if !table.has_header {
            let outcome = create(file);
            assert!(
                outcome.errors.contains("--columns") || outcome.errors.contains(&flag),
                "{file:?}: {outcome:?}"
            );
            options.headings = columns.iter().map(ToString::to_string).collect();
        }
        let container = dice.pick(&[None, None, Some(columns)]);
        let outcome = import(file, container, &options);
        if table.is_read_in(&outcome) {
            unaided += 1;
            continue;
        }
        assert!(outcome.errors.contains(&flag), "{file:?}: {outcome:?}");
        options.separator = table.separator.parse().ok();
        let outcome = import(file, container, &options);
        assert!(table.is_read_in(&outcome), "{file:?} with {flag}: {outcome:?}");
    }
    assert!(unaided * 10 >= count * 8, "only {unaided} of {count} tables need no --separator");
}

#[test]
fn a_file_of_one_column_is_not_split() {
    for cells in [["1,5", "2,5"], ["\"a;b\"", "\"c;d\""], ["Bonn", "Rom"]] {
        let outcome = create(&format!("alpha\n{}\n", cells.join("\n")));
        assert_eq!((outcome.columns, outcome.rows.len()), (vec!["alpha".to_owned()], 2));
        assert_eq!(outcome.errors, "");
    }
    assert_says(&create("alpha~beta\nRent~850.00\nPay~10.00\n").errors, "add --separator '~'");
    let names = "alpha\nSmith, John\nDoe, Jane\n";
    assert_says(
        &create(names).errors,
        "may have one column instead. To choose, add --separator comma, or --separator semicolon",
    );
    assert_eq!(import(names, None, &separated_by("semicolon")).rows, ["1|Smith, John", "2|Doe, Jane"]);
    assert_says(&into("alpha STRING", names, &CsvOptions::default()), "--separator");
}

#[test]
fn two_plausible_separators_are_refused() {
    let options = CsvOptions { headings: vec!["alpha".into(), "beta".into()], ..CsvOptions::default() };
    let outcome = import("a,b;c\nd,e;f\n", None, &options);
    assert!(outcome.rows.is_empty(), "{outcome:?}");
    assert_says(&outcome.errors, "add --separator comma, or --separator semicolon");
    assert_says(
        &import("a;b|1,5\nd;e|f\n", None, &options).errors,
        "add --separator semicolon, or --separator bar",
    );
    assert_eq!(
        import("a~b;c\n", None, &CsvOptions { separator: "~".parse().ok(), ..options }).rows,
        ["1|a|b;c"]
    );
}

#[test]
fn a_long_title_is_not_imported_and_names_its_flag() {
    for (sign, _) in SEPARATORS {
        for rows in [2, 40] {
            let table = format!("alpha,beta\n{}", "Bolt,3\n".repeat(rows)).replace(',', sign);
            let file = format!("Statement\n{}{table}", "of our bank\n".repeat(23));
            for columns in [None, Some(&HEADINGS[..2])] {
                let outcome = import(&file, columns, &CsvOptions::default());
                assert_says(&outcome.errors, "--header-line");
                let options = CsvOptions { header_line: Some(25), ..CsvOptions::default() };
                assert_eq!(import(&file, columns, &options).rows[1], "2|Bolt|3");
            }
        }
    }
}

#[test]
fn rows_may_end_with_a_separator_unless_it_can_come_from_a_value() {
    let outcome = create("alpha,beta,gamma,delta\nBTC,5.38,1,2,\nETH,5.60,3,4,\n");
    assert_eq!(outcome.rows, ["1|BTC|5.38|1|2", "2|ETH|5.60|3|4"], "{outcome:?}");
    let outcome = create("alpha,beta\nRent,850.00,\nPay,2.10,\nBalance,7.00\n");
    assert_eq!(outcome.rows, ["1|Rent|850.00", "2|Pay|2.10", "3|Balance|7.00"], "{outcome:?}");
    for (rows, value) in [
        ("a,1,5,\nb,2,5,", "1,5"),
        ("a,1,250.50,", "1,250.50"),
        ("Doe, Jane,5.5,", "Doe, Jane"),
        ("a,1.250,50,\nb,19,90,", "1.250,50"),
        ("a,19,90 EUR,\nb,5,10 S,", "19,90 EUR"),
        ("1.5,19,90,\n2.5,850,50,", "19,90"),
    ] {
        let outcome = create(&format!("alpha,beta,gamma\n{rows}"));
        assert_says(&outcome.errors, &format!("put values such as {value:?} in quotes"));
    }
}

#[test]
fn stray_quotes_that_join_rows_are_refused() {
    let errors = |file| create(file).errors;
    for file in [
        "id,note,who\na,new,me\nb,\",me\nc,\",you\n",
        "id,note,price\r\n1,new,4\r\n2,\"Big one,5\r\n3,old,6\r\n4,Pipe 3\",7\r\n",
    ] {
        assert_says(&errors(file), "a quote in line 3 joins several rows");
    }
    for file in [
        "id,address\n1,Bonn\n2,\"Meier\nMain Street, Bonn\"\n",
        "id,address\n1,\"Huber\nBonn\"\n2,\"Meier\n12, Main Street\"\n",
    ] {
        assert_eq!(errors(file), "", "{file}");
    }
}

#[test]
fn empty_cells_at_the_end_of_each_line_change_nothing() {
    let padded = |sign: &str, width: usize| {
        let end = sign.repeat(width - 3);
        format!("id,to,amount{end}\nR-1,a,5.50{end}\n").replace(',', sign)
    };
    for target in [Target::Create, Target::Container("id STRING; to STRING; amount DOUBLE"), Target::Payments]
    {
        let clean = target.read(padded(",", 3), &[]).unwrap();
        for (sign, width) in [(",", 1_025), (",", 16_384), (";", 16_384), ("\t", 16_384)] {
            assert_eq!(target.read(padded(sign, width), &[]).as_ref(), Ok(&clean), "{width} times {sign:?}");
        }
        assert_says(&target.refusal(padded(",", 16_385), &[]).reason, "line 1 has more than 16384 cells");
        let far_value = padded(",", 1_025).replace(",\n", ",x\n");
        assert_says(&target.refusal(far_value, &[]).reason, "line 1 has more than 1024 columns");
    }
}
