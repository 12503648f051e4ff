//! A run reads each column and cell, or stops until the user has ignored it by name.

use rust_xlsxwriter::Workbook;
use tests::user::{assert_says, assert_says_all};

use super::{CHECKER, MAKER, employee, firm, outcome, printed_commands, received, run_printed};
use crate::applications::money::bank::Bank;

/// Requires that the command signs nothing, and names each of `causes`. Returns the only command that it prints.
#[track_caller]
fn refused(bank: &Bank, command: &str, causes: &[&str]) -> String {
    let refusal = bank.run(command).failed(1);
    assert_says_all(&refusal, causes);
    let commands = printed_commands(&refusal);
    assert_eq!(commands.len(), 1, "{refusal}");
    assert!(refusal.trim_end().ends_with(&format!("to continue, run:\n  {}", commands[0])), "{refusal}");
    commands[0].to_owned()
}

/// A sheet with one invoice of the employee. `hidden` are the positions of its hidden columns.
fn invoice_sheet(number: u64, columns: &[(&str, &str)], hidden: &[u16]) -> Vec<u8> {
    let mut workbook = Workbook::new();
    let sheet = workbook.add_worksheet();
    sheet.write_row(0, 0, ["Payee", "Invoice"]).unwrap();
    sheet.write_row(1, 0, [employee(number).to_string(), format!("INV-{number}")]).unwrap();
    for (column, (heading, text)) in (2..).zip(columns) {
        sheet.write(0, column, *heading).unwrap();
        match text.parse::<f64>() {
            Ok(amount) => sheet.write(1, column, amount).unwrap(),
            Err(_) => sheet.write(1, column, *text).unwrap(),
        };
    }
    for column in hidden {
        sheet.set_column_hidden(*column).unwrap();
    }
    workbook.save_to_buffer().unwrap()
}

#[test]
fn a_file_with_an_unread_column_pays_nothing_and_the_printed_command_pays_for_maker_and_checker() {
    let bank = firm(1_000);
    let with_column = |number: u64, heading: &str, cell: &str| {
        format!("Payee,Amount,Invoice,{heading}\n{},15,INV-{number},{cell}\n", employee(number)).into_bytes()
    };
    let deposits = [("Amount", "100"), ("Deposit", "40"), ("To pay", "60")];
    let remark = [("Amount", "20"), ("", "DO NOT PAY")];
    let windows = [format!("to,amount,id\n{},5,M", employee(5)).as_bytes(), b"\xe4rz-1\n"].concat();
    let with_vat = format!("Invoice,Amount,VAT,Net,Payee\nINV-6,750,125,625,{}\n", employee(6));
    let cases: [(Vec<u8>, &str, &[&str], &str); 7] = [
        (with_column(0, "Currency code", "JPY"), "", &["Currency code"], "15"),
        (with_column(1, "Status", "Cancelled"), "", &["Status"], "15"),
        (with_column(2, "-Ann's $(note)", "On hold"), "", &["$(note)"], "15"),
        (invoice_sheet(3, &deposits, &[2, 3]), "--map 'To pay=amount'", &["Amount", "Deposit"], "60"),
        (invoice_sheet(4, &remark, &[]), "", &["D:D"], "20"),
        (windows, "", &["line 2", "--encoding windows-1252"], "5"),
        (with_vat.into_bytes(), "", &["VAT", "Net"], "750"),
    ];
    for (number, (content, flags, causes, amount)) in (0..).zip(cases) {
        let file = if content.starts_with(b"PK") { "list.xlsx" } else { "list.csv" };
        bank.0.user().save(file, content);
        let run = format!("dgt dec run {file} {flags} --tid run-{number} --for-approval {MAKER}");
        run_printed(&bank, &refused(&bank, &run, causes));
        let approve = format!("dgt dec approve run-{number} --file {file} {flags} {CHECKER}");
        let printed = refused(&bank, &approve, causes);
        assert_eq!(received(&bank, number), "0");
        run_printed(&bank, &printed);
        assert_eq!(received(&bank, number), amount);
    }
    assert_says(&bank.prints("dgt dec transfer März-1 --by firm.pub"), "status: done");

    // The only column that is headed as an amount is hidden, so the sheet shows another amount.
    bank.0.user().save("hidden.xlsx", invoice_sheet(7, &deposits, &[2, 3]));
    let (words, object) = outcome(&bank, &format!("run hidden.xlsx --tid hidden {MAKER}"));
    assert_eq!((&*words, object["batches"].as_array().unwrap().len()), ("1 refused invalid", 0), "{object}");

    // The command is also in the JSON object, and in the message about a run whose id is used.
    for (id, expected) in [("new", "1 refused invalid"), ("run-6", "5 refused not_comparable")] {
        let run = format!("run list.csv --tid {id} {MAKER}");
        let (words, object) = outcome(&bank, &run);
        assert_eq!(words, expected, "{object}");
        let command = format!("dgt dec {run} -F json --ignore VAT --ignore Net");
        assert_eq!(printed_commands(object["message"].as_str().unwrap()), [command.as_str()]);
    }
    assert_eq!(bank.balance("firm"), "120");
}
