//! Lists of payments are read correctly, or refused.

use import::{CsvOptions, DecimalSign, HiddenRows, PaymentOptions, TotalLines, WorkbookOptions};
use rust_xlsxwriter::{Format, Formula, Worksheet};

use crate::assert_says;
use crate::command::{parsed, payment_options as options, payments};
use crate::workbooks::saved;

/// The faults if there are any, or else the payments.
fn read_with(file: impl AsRef<[u8]>, options: &PaymentOptions) -> String {
    payments(file.as_ref(), options).map_or_else(|refusal| refusal.reason, |lines| lines.replace('\n', "|"))
}

/// Ignores the columns that the files of these tests have beside their payments.
fn ignoring() -> CsvOptions {
    parsed(&["--ignore", "name", "--ignore", "note", "--ignore", "tax"]).0
}

fn read(file: impl AsRef<[u8]>) -> String {
    read_with(file, &options(ignoring()))
}

/// A German sheet with a title, and the header in line 3. Its first payment lacks only what `fill` writes.
fn payroll(fill: impl FnOnce(&mut Worksheet)) -> Worksheet {
    let mut sheet = Worksheet::new();
    sheet.merge_range(0, 0, 0, 3, "Gehälter Januar", &Format::new()).unwrap();
    sheet.write_row(2, 0, ["Name", "Konto", "Betrag (€)", "Beleg-Nr."]).unwrap();
    sheet.write_row(3, 0, ["Anna", "a", "", "L-1"]).unwrap().write(3, 2, 10).unwrap();
    fill(&mut sheet);
    sheet
}

fn with_cell(column: u16, number: f64, format: &str) -> Vec<u8> {
    let format = Format::new().set_num_format(format);
    saved([payroll(|sheet| _ = sheet.write_number_with_format(3, column, number, &format).unwrap())])
}

#[test]
fn the_same_payments_are_read_from_files_as_people_save_them() {
    for file in [
        &b"to,amount,id\na,1234.56,R-1\nb,7,R-2"[..],
        b"Invoice No.,Name,Payee,Amount (USD)\r\nR-1,\"Doe, J\",a,\"$1,234.56\"\r\n R-2 ,x, b ,$7.00\r\n,Total,,\"$1,241.56\"\r\n",
        "sep=;\nGehälter;;\n\nEmpfänger;Betrag in €;Referenz\na;1.234,56 €;R-1\n;;\nb;7,- EUR;R-2\nSumme;1.241,56;\n".as_bytes(),
        b"Konto:\t0x1\nReferenz:\tJanuar\n\nKonto\tBetrag\tBeleg\na\t1'234.56\tR-1\nb\t7\tR-2\n\t1241.56\t\n",
        b"to;amount;id\na;1234,56;R-1\nZwischensumme;1234,56;\nb;7;R-2\nZwischensumme;7;\nGesamt;1241,56;\n",
        br#"[{"to": "a", "amount": 1234.56, "id": "R-1"}, {"to": "b", "amount": 7, "id": "R-2"}]"#,
    ] {
        assert_eq!(read(file), "a 1234.56 R-1|b 7 R-2", "{}", String::from_utf8_lossy(file));
    }
}

#[test]
fn a_token_in_the_column_of_currencies_is_not_paid_in_coins() {
    let with = |currency| read(format!("to,amount,id,Currency\na,10,Nan-nullify,{currency}\n"));
    assert_says(&with("GOLD"), "may be a token");
    assert_eq!(["EUR", "eur", "DEC"].map(with), ["a 10 Nan-nullify"; 3]);
}

#[test]
fn a_doubtful_line_is_refused_with_its_value_and_the_fix() {
    for (line, words) in [
        ("b;2.50;R-2", "\"2.50\" has another decimal sign than the amount in line 2"),
        ("b;0,00;R-2", "is zero"),
        ("b;(5);R-2", "is negative"),
        ("b;5-;R-2", "is negative"),
        ("b;0,30000000000000004;R-2", "has more than the coin's 7 decimals"),
        ("b;99999999999999999999;R-2", "is too large"),
        ("b;5 USD;R-2", "is in \"USD\", but line 2 has \"€\""),
        ("b;five;R-2", "is not a number"),
        ("b;;R-2", "the amount is missing"),
        (";5;R-2", "the payee is missing"),
        ("b;5;", "the transfer id is missing"),
        ("b;5;R-1", "\"R-1\" is also in line 2"),
        ("b;5;1,23457E+15", "a spreadsheet has cut off"),
        ("b;5;02. Jan", "--ids-as-read"),
        ("b;5;01.02.2027", "--ids-as-read"),
        ("b;5;'007", "--ids-as-read"),
        ("b;5;#N/A", "stands for a missing value"),
        ("b;5;NULL", "stands for a missing value"),
        ("b;5;#CALC!", "stands for a missing value"),
        ("b;5;Err:502", "stands for a missing value"),
        ("b;5;#######", "stands for a missing value"),
        ("b;5;2027-01/None", "stands for a missing value"),
        ("b;5;2027-01/<NA>", "stands for a missing value"),
        ("b;5;R-2;6", "has no heading"),
        ("Summe;11;", "the total is \"11\", but the payments above it add up to 10.5"),
        ("Summe;10,5;1 Zahlung", "--totals keep"),
        ("Anna Meier;;", "--totals skip"),
        ("0x12", "in three cells"),
        ("b,5,R-2", "in three cells"),
        ("to;amount;id", "the header is repeated"),
    ] {
        let faults = read(format!("to;amount;id\na;10,50 €;R-1\n{line}\n"));
        assert!(faults.starts_with("line 3: ") && !faults.contains('\n'), "{line}: {faults}");
        assert_says(&faults, words);
    }
    for (amount, words) in [
        (
            "1.234",
            "\"1.234\" can be read in two ways; add --decimal point for 1.234, or --decimal comma for 1234",
        ),
        ("25.000", "or write 25 or 25000"),
        ("1,234 €", "or write 1,2340 or 1234"),
    ] {
        assert_says(&read(format!("to;amount;id\nb;{amount};R-2\n")), words);
    }
    assert_says(&read("a,1,R-1\nto,amount,id\nb,2,R-2"), "line 1: this could be a payment");
    assert_says(
        &read("to,amount,Währung,id\na,1,EUR,R-1\nb,2,CHF,R-2"),
        "line 3: the amount \"2\" is in \"CHF\"",
    );
    assert_eq!(read("to,amount,id\n,x,R-1\nb,0,R-2").lines().count(), 3);
    assert_says(&read("to,amount,id\na,1,März\nb,2,Ma\u{308}rz"), "\"März\" is also in line 2");
    assert_says(&read("to,amount,id\n"), "no payments");
    let many = String::from_iter((0..101).map(|number| format!("a,1,R-{number}\n")));
    assert_says(&read(format!("to,amount,id\n{many}")), "more than 100 payments");
}

#[test]
fn options_resolve_what_is_ambiguous() {
    let with = |file: &str, format| read_with(file, &options(format));
    let decimal = Some(DecimalSign::Comma);
    assert_eq!(
        with("to;amount;id\na;1.234;R-1", CsvOptions { decimal, ..CsvOptions::default() }),
        "a 1234 R-1"
    );
    let totals = |totals| CsvOptions { totals: Some(totals), ..CsvOptions::default() };
    assert_eq!(with("to,amount,id\na,1,R-1\nTotal,9,\n\nSource: HR", totals(TotalLines::Skip)), "a 1 R-1");
    assert_eq!(with("to,amount,id\na,1,R-1\nTotal,9,R-2", totals(TotalLines::Keep)), "a 1 R-1|Total 9 R-2");

    let file = "ID;Empfänger;Konto;Brutto;Netto;Lohn\n7;Anna;a;12;10;R-1";
    let refusal = read(file);
    assert_says(
        &refusal,
        "the payee may be in the column \"Empfänger\" or \"Konto\"; choose with --map HEADING=to",
    );
    assert_says(&refusal, "found no column with the amount; add --map HEADING=amount");
    let mapped = [("Konto", "to"), ("netto", "amount"), ("Lohn", "id")];
    let mapped = mapped.map(|(heading, name)| (heading.to_owned(), name.parse().unwrap())).into();
    let ignored = ["ID", "Empfänger", "Brutto"].map(String::from).into();
    assert_eq!(with(file, CsvOptions { mapped, ignored, ..CsvOptions::default() }), "a 10 R-1");
    assert_says(&read("to,amount,amount,id\na,1,2,R-1"), "two columns have the heading \"amount\"");
    assert_says(&read("R-1,Anna,a,5"), "--columns");
    let headings = ["id", "name", "to", "amount"].map(String::from).into();
    assert_eq!(with("R-1,Anna,a,5", CsvOptions { headings, ..CsvOptions::default() }), "a 5 R-1");
}

#[test]
fn a_sheet_pays_what_it_shows() {
    const EURO: &str = "#,##0.00 \"€\"";
    assert_eq!(read(with_cell(2, 0.1 + 0.2, "General")), "a 0.3 L-1");
    assert_eq!(read(with_cell(2, 100.1 - 100.0, EURO)), "a 0.1 L-1");
    assert_eq!(read(with_cell(2, 1.234, "0.###")), "a 1.234 L-1");
    assert_eq!(read(with_cell(3, 17.0, "\"L-\"0000")), "a 10 L-0017");
    assert_eq!(read(with_cell(3, 17.0, "General")), "a 10 17");
    for (column, number, format, words) in [
        (2, 1234.565, EURO, "is not what the sheet shows"),
        (2, 0.19, "0%", "percentage"),
        (2, 5.0, "0 \"k€\"", "the unit \"k€\""),
        (2, 46_000.0, "dd.mm.yyyy", "is not a number"),
        (3, 17.1, "General", "\"17.1\" is a number"),
        (3, 46_000.0, "mmm-yy", "looks like a date"),
        (3, 1.234_567_890_123_456e17, "0", "may have lost digits"),
        (1, 17.0, "General", "the payee 17 is a number"),
    ] {
        let fault = read(with_cell(column, number, format));
        assert!(fault.starts_with("line 4: "), "{fault}");
        assert_says(&fault, words);
    }
    let as_read = PaymentOptions { takes_ids_as_read: true, ..options(ignoring()) };
    assert_eq!(read_with(with_cell(3, 17.1, "General"), &as_read), "a 10 17.1");
}

#[test]
fn hidden_rows_and_other_sheets_need_a_decision_and_the_total_must_agree_with_it() {
    let file = saved([payroll(|sheet| {
        sheet.write_row(4, 0, ["Ben", "b", "", "L-2", "left in March"]).unwrap().write(4, 2, 5).unwrap();
        sheet.set_row_hidden(4).unwrap();
        sheet.merge_range(5, 0, 5, 1, "Summe", &Format::new()).unwrap();
        sheet.write_formula(5, 2, Formula::new("=SUM(C4:C5)").set_result("15")).unwrap();
    })]);
    let hidden = |rows| {
        let workbook = WorkbookOptions { hidden_rows: Some(rows), ..WorkbookOptions::default() };
        let ignored = vec!["Name".to_owned(), "E:E".to_owned()];
        read_with(&file, &options(CsvOptions { workbook, ignored, ..CsvOptions::default() }))
    };
    assert_says(&read(&file), "line 5 is hidden or filtered out; add --hidden-rows");
    assert_eq!(hidden(HiddenRows::Include), "a 10 L-1|b 5 L-2");
    assert_says(
        &hidden(HiddenRows::Skip),
        "line 6: the total is \"15\", but the payments above it add up to 10",
    );
    assert_says(&read(saved([payroll(|_| {}), payroll(|_| {})])), "add --sheet NAME");
}

#[test]
fn a_coin_that_is_named_after_a_currency_pays_no_other() {
    let francs = PaymentOptions { coin: "CHF".into(), ..options(CsvOptions::default()) };
    for file in ["to;Betrag (EUR);id\na;5;R-1", "to;amount;id\na;5 €;R-1", "to;amount;ccy;id\na;5;USD;R-1"]
    {
        assert_says(&read_with(file, &francs), "but the coin is CHF");
    }
    assert_eq!(read_with("to;Betrag (CHF);id\na;Fr. 5;R-1", &francs), "a 5 R-1");
}

#[test]
fn a_stray_quote_swallows_no_payment() {
    for (file, line) in [
        ("to,amount,id,note\nb,10,z1,\"5 inch\nb,20,z2,x\nb,30,z3,7\"\n", 2),
        ("to;amount;id;note\r\nb;5;z0;pens\r\nb;10,50;z1;\"\r\nb;20,50;z2;\"\r\n", 3),
        ("name,to,amount,id,note\n\"Doe, J\",b,10,z1,\"\nRoe,b,20,z2,\"\n", 2),
        ("note,to,amount,id\n\"5 inch,b,10,z1\n7\",b,20,z2\n", 2),
    ] {
        assert_says(&read(file), &format!("line {line}: a quote in cell"));
    }
    let in_header = "to,amount,id,\"note\nb,10,z1,7\"\nb,20,z2,x\n";
    assert_says(&read_with(in_header, &options(parsed(&["--ignore", "D:D"]).0)), "line 1: a quote in cell");
    for file in [
        "to,amount,id,note\nb,10,z1,\"Doe, J\nMain Street 5, Springfield, USA\"\n",
        "note,to,amount,id\n\"two\nlines\",b,10,z1\n",
        "to,note,amount,id\nb,\"two\nlines\",10,z1\n",
    ] {
        assert_eq!(read(file), "b 10 z1", "{file}");
    }
}

#[test]
fn an_amount_that_is_no_group_of_thousands_needs_no_option() {
    let file = "to,amount,id\na,0.500,R-1\nb,1234.000,R-2\nc,1.2340,R-3";
    let with_three_decimals = PaymentOptions { decimals: 3, ..options(CsvOptions::default()) };
    assert_eq!(read_with(file, &with_three_decimals), "a 0.5 R-1|b 1234 R-2|c 1.234 R-3");
}

#[test]
fn an_amount_is_not_cut_at_its_comma() {
    for amount in ["1,234.50", "1,234", "$1,234.50", "12,50", "1.234,50", "12,50 €"] {
        let faults = read(format!("id,to,amount,note\nz1,b,{amount}\nz2,b,5,\n"));
        assert_says(&faults, "line 2: the amount is ");
        assert_says(&faults, &format!("may be \"{amount}\" without quotes"));
    }
    assert_says(&read("to,amount,id,note\nb,1,234.50,z1\n"), "without quotes");
    assert_eq!(read("to,amount,id\nb,950,101\nb,5,17\n"), "b 950 101|b 5 17");
    assert_eq!(read("id,to,amount,tax\nz1,b,\"100\",19\nz2,b,100.00,19\n"), "b 100 z1|b 100 z2");
    let stated = options(CsvOptions { separator: "comma".parse().ok(), ..ignoring() });
    assert_eq!(read_with("id,to,amount,tax\nz1,b,100,19\nz2,b,5,\n", &stated), "b 100 z1|b 5 z2");
}

#[test]
fn a_struck_through_line_is_refused() {
    let struck = Format::new().set_font_strikethrough();
    let file = saved([payroll(|sheet| _ = sheet.write_with_format(3, 0, "Anna", &struck).unwrap())]);
    assert_says(&read(file), "line 4: the line has struck-through text");
}

#[test]
fn an_amount_beside_its_tax_is_not_taken_for_a_cut_one() {
    let skipping = options(parsed(&["--ignore", "VAT", "--ignore", "Net"]).0);
    for (lines, expected) in [
        ("a,R-1,750,125,625", "a 750 R-1"),
        ("a,R-1,750,125,625\nb,R-2,120,20,100", "a 750 R-1|b 120 R-2"),
        ("a,R-1,750,125,625\nb,R-2,12.60,2.10,", "a 750 R-1|b 12.6 R-2"),
    ] {
        assert_eq!(read_with(format!("to,id,Amount,VAT,Net\n{lines}\n"), &skipping), expected);
    }
}

#[test]
fn the_whole_column_decides_the_decimal_sign() {
    for (file, expected) in [
        ("to,amount,id\na,\"19,582\",R-1\nb,12.50,R-2", "a 19582 R-1|b 12.5 R-2"),
        ("to,amount,id\na,\"19,580\",R-1\nb,845,R-2", "a 19580 R-1|b 845 R-2"),
        ("to;amount;id\na;1.234;R-1\nb;10,50;R-2", "a 1234 R-1|b 10.5 R-2"),
    ] {
        assert_eq!(read(file), expected);
    }
    for file in [
        "to,amount,id\na,\"19,582\",R-1\nb,845,R-2",
        "to,amount,id\na,25.000,R-1\nb,12.50,R-2",
        "to;amount;id\na;1.234;R-1\nb;2.5;R-2",
    ] {
        let fault = read(file);
        assert!(
            fault.starts_with("line 2: ") && fault.contains("can be read in two ways"),
            "{file}: {fault}"
        );
    }
}
