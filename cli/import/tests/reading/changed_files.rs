//! Changes clean tables as people and spreadsheets do. Each changed file gives the clean file's result, or a refusal that
//! names the change, and whose flags then give that result.
//!
//! `DGT_TABLES` sets the number of random tables (default 300). `DGT_SEED` reproduces a run's random choices.

mod table;

use import::other_spellings;
use rust_xlsxwriter::column_number_to_name;

use crate::command::{Refusal, Target};
use crate::dice::{Dice, variable};
use table::{Cell, Column, Table};

const HEADINGS: [&str; 7] = ["Status", "Currency code", "Due date", "Payer", "Bemerkung", "Devise", "備考"];
const LABELS: [&str; 12] = [
    "Total",
    "Grand total",
    "Summe",
    "Итого",
    "合計",
    "All regions",
    "Toplam",
    "Yhteensä",
    "Összesen",
    "Jumlah",
    "Σύνολο",
    "Samtals",
];

#[test]
fn a_changed_file_gives_the_clean_result_or_a_refusal_that_names_the_change() {
    let mut dice = Dice::seeded();
    let count = variable("DGT_TABLES").unwrap_or(300);
    let mut unaided = 0;
    for _ in 0..count {
        let is_list = dice.below(3) == 0;
        let mut table = if is_list { Table::of_payments(&mut dice) } else { Table::of_rows(&mut dice) };
        let container = table.container();
        let target = if is_list {
            Target::Payments
        } else {
            dice.pick(&[Target::Create, Target::Container(&container)])
        };
        let clean = table.csv();
        let mut expected = target.read(&clean, &[]).expect(&clean);
        assert_eq!(expected.lines().count(), table.height + usize::from(matches!(target, Target::Create)));

        let is_sheet = dice.below(4) == 0;
        add_columns(&mut dice, &mut table, target, is_sheet);
        if dice.below(3) == 0 {
            let label = word(&mut dice, &LABELS);
            table.add_total(label, dice.below(2) == 0);
        }
        if dice.below(2) == 0 {
            table.pad(&mut dice);
        }
        if dice.below(2) == 0 {
            for (old, new) in table.save_numbers_again(&mut dice) {
                assert!(other_spellings(&new).contains(&old), "{new} is not recognized as {old}");
                expected = expected.replace(&format!(" {old}"), &format!(" {new}"));
            }
        }

        let file = if is_sheet { table.workbook() } else { table.csv().into_bytes() };
        let (result, flags) = read_with_remedies(target, &file, &table);
        assert_eq!(result, expected, "{target:?} with {flags:?}, sheet: {is_sheet}, {table:?}");
        let has_added_column = table.columns.iter().any(|column| column.is_added);
        assert_eq!(flags.iter().any(|flag| flag == "--ignore"), has_added_column, "{target:?}, {table:?}");
        unaided += u64::from(flags.is_empty());
    }
    assert!(unaided * 4 >= count, "only {unaided} of {count} files need no flag");
}

/// One of `real`, or random letters. Without vowels, these spell no heading that is read.
fn word(dice: &mut Dice, real: &[&str]) -> String {
    if dice.below(2) == 0 {
        return dice.pick(real).to_owned();
    }
    let length = 4 + dice.below(6);
    (0..length).map(|_| char::from(dice.pick(&b"bcdfghjklmnpqrstvwxz"[..]))).collect()
}

fn add_columns(dice: &mut Dice, table: &mut Table, target: Target<'_>, is_sheet: bool) {
    let own: Vec<_> = table.columns.iter().map(|column| column.heading.clone()).collect();
    let mut added = Vec::new();
    // For a new container, a visible column with a heading is simply a further column.
    if !matches!(target, Target::Create) && dice.below(4) == 0 {
        added.push((word(dice, &HEADINGS), false));
    }
    if is_sheet && dice.below(3) == 0 {
        let twin = own[dice.below(own.len() as u64) as usize].clone();
        added.push((if dice.below(2) == 0 { twin } else { word(dice, &HEADINGS) }, true));
    }
    if dice.below(6) == 0 {
        added.push((String::new(), is_sheet && dice.below(2) == 0));
    }
    for (heading, is_hidden) in added {
        let (has_amounts, filled_row) = (dice.below(2) == 0, dice.below(table.height as u64) as usize);
        let cell = |row: usize| {
            if row != filled_row && dice.below(3) == 0 {
                Cell::Empty
            } else if has_amounts {
                Cell::Amount(1 + dice.below(500_000))
            } else {
                Cell::Text(dice.pick(&["Open", "Cancelled", "JPY", "DO NOT PAY"]).to_owned())
            }
        };
        let cells = (0..table.height).map(cell).collect();
        let at = dice.below(table.columns.len() as u64 + 1) as usize;
        table.columns.insert(at, Column { heading, cells, is_added: true, is_hidden });
    }
}

/// Returns the result, and the flags that it has needed.
fn read_with_remedies(target: Target<'_>, file: &[u8], table: &Table) -> (String, Vec<String>) {
    let mut flags: Vec<String> = Vec::new();
    loop {
        let words: Vec<_> = flags.iter().map(String::as_str).collect();
        let refusal = match target.read(file, &words) {
            Ok(result) => return (result, flags),
            Err(refusal) => refusal,
        };
        let context = format!("{target:?} with {flags:?}: {refusal:?}, {table:?}");
        let Some(remedy) = remedy(&refusal, table) else { panic!("no change is named. {context}") };
        // The faults in the lines of a list name their flags only in their text.
        let is_fault = matches!(target, Target::Payments) && refusal.reason.starts_with("line ");
        let is_offered = if is_fault {
            refusal.reason.contains(&remedy.join(" "))
        } else {
            refusal.choices.contains(&remedy)
        };
        assert!(is_offered, "{remedy:?} is not offered. {context}");
        assert!(!flags.contains(&remedy[0]), "{remedy:?} has not helped. {context}");
        flags.extend(remedy);
    }
}

/// The flags that a user who knows the table would add, if the refusal names one of its changes.
fn remedy(refusal: &Refusal, table: &Table) -> Option<Vec<String>> {
    let reason = &refusal.reason;
    let is_named = |(at, column): (usize, &Column)| {
        if column.heading.is_empty() {
            reason.contains(&format!("{0}:{0} (no heading)", column_number_to_name(at as u16)))
        } else {
            reason.contains(&format!("\n  \"{}\"", column.heading))
        }
    };
    let mut added = table.columns.iter().enumerate().filter(|(_, column)| column.is_added).peekable();
    if added.peek().is_some() && added.all(is_named) {
        return refusal.choices.first().cloned();
    }
    let names_number = table.resaved_numbers().iter().any(|text| reason.contains(&format!("\"{text}\"")));
    let names_total = table.total_line().is_some_and(|line| reason.contains(&format!("line {line}: ")));
    let flags = if names_number && reason.contains("two ways") {
        ["--decimal", if table.has_decimal_comma { "comma" } else { "point" }]
    } else if names_number && reason.contains("without quotes") {
        ["--separator", "comma"]
    } else if names_total {
        ["--totals", "skip"]
    } else {
        return None;
    };
    Some(flags.map(String::from).into())
}
