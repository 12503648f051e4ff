//! Files that LibreOffice itself has saved give the clean result, at once or with the choices of their refusals.

use import::other_spellings;
use rust_xlsxwriter::{Format, Formula, Worksheet};

use super::{UTF_8, converted, csv_filter};
use crate::command::Target;
use crate::workbooks::saved;

// LibreOffice's numbers for these encodings.
const UTF_16: u16 = 65_535;
const WINDOWS_1252: u16 = 1;

const AMOUNTS: [f64; 3] = [1_234.5, 600.0, 19.99];
const SUM: &str = "1854.49";
const PAYMENTS: &str = "anna 1234.5 000123\nben 600 000124\ncem 19.99 000125";
const COLUMNS: &str = "id LONG key; day TIMESTAMP; postal_code STRING; town STRING; amount DECIMAL(18,2)";
const ROWS: &str = "1|2024-03-15T00:00:00.000Z|01067|Dresden|1234.50\n\
    2|2024-03-16T00:00:00.000Z|50667|Köln|600.00\n\
    3|2024-04-15T00:00:00.000Z|80331|München|19.99";

fn payroll() -> Vec<u8> {
    let euros = Format::new().set_num_format("#,##0.00\\ \"€\"");
    let mut sheet = Worksheet::new();
    sheet.write(0, 0, "Gehälter März").unwrap();
    sheet.write_row(2, 0, ["Name", "Konto", "Vormonat", "Auszahlung", "Beleg"]).unwrap();
    sheet.write_column(3, 0, ["Müller, Anna", "Weiß, Ben", "Özdemir, Cem", "Summe"]).unwrap();
    sheet.write_column(3, 1, ["anna", "ben", "cem"]).unwrap();
    sheet.write_column(3, 2, [1_000, 900, 800]).unwrap().set_column_hidden(2).unwrap();
    sheet.write_column_with_format(3, 3, AMOUNTS, &euros).unwrap().set_column_width(3, 20).unwrap();
    sheet.write_formula_with_format(6, 3, Formula::new("SUM(D4:D6)").set_result(SUM), &euros).unwrap();
    sheet.write_column(3, 4, ["000123", "000124", "000125"]).unwrap();
    saved([sheet])
}

fn table() -> Vec<u8> {
    let [days, codes, amounts] =
        ["dd\\.mm\\.yyyy", "00000", "#,##0.00"].map(|code| Format::new().set_num_format(code));
    let mut sheet = Worksheet::new();
    sheet.write_row(0, 0, ["ID", "Day", "Postal code", "Town", "Old amount", "Amount"]).unwrap();
    sheet.write_column(1, 0, [1, 2, 3]).unwrap();
    sheet
        .write_column_with_format(1, 1, [45_366, 45_367, 45_397], &days)
        .unwrap()
        .set_column_width(1, 20)
        .unwrap();
    sheet.write_column_with_format(1, 2, [1_067, 50_667, 80_331], &codes).unwrap();
    sheet.write_column(1, 3, ["Dresden", "Köln", "München", "Yhteensä"]).unwrap();
    sheet.write_column(1, 4, [1_000, 900, 800]).unwrap().set_column_hidden(4).unwrap();
    sheet.write_column_with_format(1, 5, AMOUNTS, &amounts).unwrap().set_column_width(5, 20).unwrap();
    sheet.write_formula_with_format(4, 5, Formula::new("SUM(F2:F4)").set_result(SUM), &amounts).unwrap();
    saved([sheet])
}

/// Asserts that the file needs exactly the `advice`, and then gives `expected`. Returns these flags.
#[track_caller]
fn assert_reads(target: Target<'_>, file: &[u8], advice: &str, expected: &str) -> Vec<String> {
    let (refusals, result) = target.read_as_advised(file);
    let flags: Vec<String> = refusals.iter().flat_map(|refusal| refusal.choices[0].clone()).collect();
    assert_eq!(result.as_deref(), Ok(expected), "after {refusals:?}");
    assert_eq!(flags.join(" "), advice, "{refusals:?}");
    flags
}

#[test]
#[ignore = "needs LibreOffice"]
fn a_payroll_and_a_table_are_read_in_each_format() {
    let folder = tempfile::tempdir().unwrap();
    // Each filter comes with the flags for its encoding and for its total. CSV cannot declare a total.
    let mut formats = vec![("xlsx".to_owned(), "", "")];
    for separator in *b",;" {
        for (encoding, flag) in [(UTF_8, ""), (UTF_16, ""), (WINDOWS_1252, "--encoding windows-1252 ")] {
            formats.push((csv_filter(separator, encoding), flag, " --totals skip"));
        }
    }
    let workbooks = [payroll(), table()];
    for (filter, encoding, totals) in formats {
        println!("{filter}");
        let files = converted(&workbooks, "xlsx", &filter, folder.path());
        assert_reads(
            Target::Payments,
            &files[0],
            &format!("{encoding}--ignore Name --ignore Vormonat"),
            PAYMENTS,
        );
        let advice = format!("{encoding}--ignore Old amount{totals}");
        let flags = assert_reads(Target::Container(COLUMNS), &files[1], &advice, ROWS);
        let flags: Vec<_> = flags.iter().map(String::as_str).collect();
        assert_eq!(Target::Create.read(&files[1], &flags), Ok(format!("{COLUMNS}\n{ROWS}")));
    }
}

#[test]
#[ignore = "needs LibreOffice"]
fn the_ids_of_a_list_that_was_saved_again_are_recognized() {
    let folder = tempfile::tempdir().unwrap();
    let lists = [b"to,amount,id\nanna,1234.50,000123\nben,600.00,000124\ncem,19.99,000125\n".to_vec()];
    assert_reads(Target::Payments, &lists[0], "", PAYMENTS);
    for filter in ["xlsx".to_owned(), csv_filter(b',', UTF_8), csv_filter(b';', UTF_8)] {
        let files = converted(&lists, "csv", &filter, folder.path());
        assert_reads(Target::Payments, &files[0], "", &PAYMENTS.replace(" 000", " "));
    }
    for id in ["123", "124", "125"] {
        assert!(other_spellings(id).contains(&format!("000{id}")));
    }
}
