//! A column is read, or is ignored by name, or stops the command.

use rust_xlsxwriter::Worksheet;

use crate::assert_says;
use crate::command::Target::{Container, Create, Payments};
use crate::workbooks::saved;

/// A sheet with one row, whose second column is hidden.
fn with_hidden_column<const WIDTH: usize>(headings: [&str; WIDTH], cells: [&str; WIDTH]) -> Vec<u8> {
    let mut sheet = Worksheet::new();
    sheet.write_row(0, 0, headings).unwrap().write_row(1, 0, cells).unwrap().set_column_hidden(1).unwrap();
    saved([sheet])
}

#[test]
fn any_other_column_stops_a_run_until_it_is_ignored() {
    let currencies = "Currency code|Payment currency|amountCurrency|Curr.|CUR|ISO|Unit|Währungscode|Devise|Moneda|\
        Valuta|Waluta|Para birimi|Валюта|通貨";
    let others = [
        ("Token", "BOND"),
        ("Status", "Cancelled"),
        ("State", "On hold"),
        ("Payment block", "X"),
        ("Zahlsperre", "A"),
        ("Document type", "Credit note"),
        ("Soll/Haben", "H"),
        ("D/C", "C"),
        ("Paid?", "yes"),
        ("Payer", "c"),
        ("From", "c"),
        ("Execution date", "2099-06-01"),
        ("Fällig", "30.06.2099"),
        ("Name", "Anna"),
        ("xqzt", "?"),
    ];
    for (heading, value) in currencies.split('|').map(|heading| (heading, "JPY")).chain(others) {
        let words = format!("1 column is not read:\n  \"{heading}\": \"{value}\" in line 2");
        for file in [
            format!("to,amount,id,{heading}\na,15000,#1042,{value}\n"),
            format!("{heading};id;to;amount\n{value};#1042;a;15000\n"),
        ] {
            Payments.assert_resolved(file, &words, &[&format!("--ignore {heading}")], "a 15000 #1042");
        }
    }
    let json = r#"{"to":"a","amount":5,"id":"R-1","status":"void"}"#;
    Payments.assert_resolved(json, "\"status\": \"void\" in line 1", &["--ignore status"], "a 5 R-1");
    let twice = "to,amount,id,Currency,Ccy\na,5,R-1,EUR,JPY";
    Payments.assert_resolved(twice, "\"Ccy\": \"JPY\"", &["--ignore Ccy"], "a 5 R-1");
}

#[test]
fn the_refusal_shows_what_was_understood_and_the_values_that_were_not() {
    let file = "Email,Amount,Currency code,Reference ID,Status\na,10,USD,R-1,Open\nb,20,USD,R-2,Open\n\
        c,15000,JPY,R-3,Cancelled\n";
    let mapping = ["--map", "Email=to", "--map", "Reference ID=id"];
    let refusal = Payments.refusal(file, &mapping);
    for words in [
        "2 columns are not read",
        "\"Currency code\": \"USD\" in line 2, \"JPY\" in line 4\n",
        "\"Status\": \"Open\" in line 2, \"Cancelled\" in line 4\n",
        "the payee is in the column \"Email\", the amount is in the column \"Amount\"",
    ] {
        assert_says(&refusal.reason, words);
    }
    assert_eq!(refusal.choices, [["--ignore", "Currency code", "--ignore", "Status"]]);
    let one_ignored = Payments.refusal(file, &[&mapping[..], &["--ignore", "status"][..]].concat());
    assert_eq!(one_ignored.choices, [["--ignore", "Currency code"]]);
}

#[test]
fn a_hidden_amount_is_paid_only_on_request() {
    let cells = ["a", "1000", "600", "R-1"];
    let file = with_hidden_column(["to", "Amount", "To pay", "id"], cells);
    let refusal = Payments.refusal(&file, &[]);
    assert_says(&refusal.reason, "found no column with the amount");
    assert_says(&refusal.reason, "\"Amount\" (hidden): \"1000\" in line 2");
    assert_eq!(refusal.choices, [["--map", "To pay=amount", "--ignore", "Amount"]]);
    for (mapping, payment) in [("To pay=amount", "a 600 R-1"), ("Amount=amount", "a 1000 R-1")] {
        let flags = ["--map", mapping, "--ignore", "Amount", "--ignore", "To pay"];
        assert_eq!(Payments.read(&file, &flags).unwrap(), payment);
    }
    assert_eq!(Payments.refusal(&file, &["--map", "To pay=amount"]).choices, [["--ignore", "Amount"]]);

    let twins = with_hidden_column(["to", "Amount", "Amount", "id"], cells);
    Payments.assert_resolved(twins, "\"Amount\" (hidden)", &["--ignore B:B"], "a 600 R-1");
}

#[test]
fn a_hidden_column_is_not_imported_in_place_of_a_visible_one() {
    let file = with_hidden_column(["id", "qty", "qty"], ["1", "1000", "600"]);
    let stock = Container("id LONG; qty LONG");
    stock.assert_resolved(&file, "\"qty\" (hidden)", &["--ignore B:B"], "1|600");
    Create.assert_resolved(&file, "\"qty\" (hidden)", &["--ignore B:B"], "id LONG key; qty LONG\n1|600");
    // Otherwise, the column would silently stay empty.
    let only_hidden = with_hidden_column(["id", "qty"], ["1", "1000"]);
    assert_says(&stock.refusal(only_hidden, &["--ignore-others"]).reason, "\"qty\" (hidden)");
}

#[test]
fn a_cell_without_a_heading_is_accounted_for() {
    let mut sheet = Worksheet::new();
    sheet.write_row(0, 0, ["to", "amount", "id"]).unwrap().write_row(1, 0, ["a", "5", "R-1"]).unwrap();
    sheet.write_row(2, 0, ["b", "7", "R-2", "DO NOT PAY"]).unwrap();
    let csv = "to,amount,id,\na,5,R-1,\nb,7,R-2,DO NOT PAY\n";
    let words = "D:D (no heading): \"DO NOT PAY\" in line 3";
    for file in [saved([sheet]), csv.as_bytes().to_vec()] {
        Payments.assert_resolved(&file, words, &["--ignore D:D"], "a 5 R-1\nb 7 R-2");
        let orders = Container("id STRING; to STRING; amount LONG");
        orders.assert_resolved(&file, words, &["--ignore D:D"], "R-1|a|5\nR-2|b|7");
    }
    let beyond_the_header = Payments.refusal("to,amount,id\na,5,R-1\nb,7,R-2,DO NOT PAY\n", &[]);
    assert_says(&beyond_the_header.reason, "line 3: cell 4 has no heading, but contains \"DO NOT PAY\"");
    assert_eq!(Payments.read("to,,amount,id,\na,,5,R-1,\n", &[]).unwrap(), "a 5 R-1");
}

#[test]
fn an_import_does_not_print_the_values_under_a_heading() {
    let refusal = Container("id LONG").refusal("id,Salary\n1,98765\n", &[]);
    assert!(!refusal.reason.contains("98765"), "{refusal:?}");
    assert_eq!(refusal.choices, [["--ignore", "Salary"]]);
}

#[test]
fn an_ignored_column_hides_neither_a_cut_amount_nor_a_missing_currency() {
    for lines in ["a,k1,1,234.50\nb,k2,2,500.00", "a,k1,1,234\nb,k2,7.50,4711\nc,k3,8,"] {
        let refusal = Payments.refusal(format!("to,id,amount,note\n{lines}"), &["--ignore", "note"]);
        assert_says(&refusal.reason, "line 2: the amount is \"1\", but may be");
    }
    let refusal = Payments.refusal("to,amount,id,Currency\na,10,k1,USD\nb,15000,k2,\n", &[]);
    assert_says(&refusal.reason, "line 3: the currency is missing");
}

#[test]
fn a_mistyped_map_is_named_instead_of_ignoring_its_column() {
    let refusal =
        Container("name STRING; amount DOUBLE").refusal("name,Betrag\nZ,1.5", &["--map", "Betrag=amont"]);
    assert_says(&refusal.reason, "--map: amont is not one of the columns");
    let refusal = Payments.refusal("to,amount,id\na,5,k1", &["--map", "Netto=amount"]);
    assert_says(&refusal.reason, "there is no heading \"Netto\"");
}

#[test]
fn each_column_that_may_be_the_amount_is_offered() {
    let file = "to,Name,Brutto,Netto,id\na,Ann,12.50,10.25,k1";
    let choices = [
        "--map Brutto=amount --ignore Name --ignore Netto",
        "--map Netto=amount --ignore Name --ignore Brutto",
    ];
    Payments.assert_resolved(file, "found no column with the amount", &choices, "a 12.5 k1");
}
