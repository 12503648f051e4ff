//! Payment runs, as a maker and a checker use them. The ledger's rules for runs are tested in `tests/quick/execution`.

mod checker;
mod columns;
mod files;
mod interruptions;
mod kills;
mod library;
mod reused_ids;
mod spellings;
mod wrong_account;

use rust_xlsxwriter::{Format, Formula, Workbook};
use serde_json::Value;
use tests::page::Page;
use tests::testnet::Testnet;
use tests::user::{assert_says, assert_says_all};
use txfamilies::dec::{AccountId, Decimal};

use crate::applications::money::bank::Bank;

const MAKER: &str = "--by firm.pub --key bank1.priv";
const CHECKER: &str = "--key bank2.priv";
/// Skips the columns of [`german_workbook`] that a run does not read.
const IGNORED: &str = "--ignore Pers.-Nr. --ignore Name";

/// A bank with the account `firm`, which has this many coins and needs two of the three banks.
fn firm(coins: u64) -> Bank {
    let bank = Bank::new();
    bank.says(&format!(
        "dgt keygen firm --key-dir .
        dgt dec account open --owners 2 bank1.pub bank2.pub bank3.pub --key firm.priv
        for bank in 1 2; do dgt dec payout sale {coins} --to firm.pub --tid firm --for-approval --key bank$bank.priv; done"
    ));
    bank
}

fn employee(number: u64) -> AccountId {
    AccountId::of_text(&format!("employee {number}"))
}

/// Each salary is different, so that a payment to the wrong employee shows.
fn salary_cents(number: u64) -> u64 {
    100 + number
}

/// A CSV file with the salaries of these employees.
fn payroll(employees: impl IntoIterator<Item = u64>) -> String {
    let line = |number| format!("{},{},L-{number}\n", employee(number), Decimal::of(salary_cents(number), 2));
    "to,amount,id\n".to_owned() + &String::from_iter(employees.into_iter().map(line))
}

/// Checks the balances of the first employees, and that no further one has any coins.
#[track_caller]
fn assert_paid_once(bank: &Bank, employees: u64) {
    let client = dgt_client::Client::builder(bank.0.client(0).url()).no_proxy().build().unwrap();
    for number in 0..employees {
        let expected = Decimal::of(salary_cents(number), 2).to_string();
        assert_eq!(client.account(&employee(number)).unwrap().balance, expected, "employee {number}");
    }
    assert_eq!(client.account(&employee(employees)).unwrap_err().status().unwrap(), 404);
}

/// The exit code, the outcome and its code, and then the whole object.
fn outcome(bank: &Bank, command: &str) -> (String, Value) {
    let ran = bank.run(&format!("dgt dec {command} -F json"));
    let object: Value = serde_json::from_str(&ran.stdout).unwrap_or_else(|error| panic!("{error}: {ran:?}"));
    let words = ["outcome", "code"].map(|field| object[field].as_str().unwrap_or_default()).join(" ");
    (format!("{} {}", ran.code.unwrap(), words.trim()), object)
}

/// The commands that a refusal prints, in their order.
fn printed_commands(refusal: &str) -> Vec<&str> {
    refusal.lines().filter(|line| line.starts_with("  dgt ")).map(str::trim).collect()
}

/// Runs a printed command in a POSIX shell. It must succeed.
#[track_caller]
fn run_printed(bank: &Bank, command: &str) {
    bank.0.user().with("PRINTED", command).ok(r#"sh -c "$PRINTED""#);
}

/// The balance of an employee, who may have no account yet.
fn received(bank: &Bank, number: u64) -> String {
    let client = dgt_client::Client::builder(bank.0.client(0).url()).no_proxy().build().unwrap();
    match client.account(&employee(number)) {
        Ok(account) => account.balance,
        Err(error) => {
            assert_eq!(error.status().unwrap(), 404);
            "0".to_owned()
        }
    }
}

/// A payroll as a German spreadsheet saves it: with a title, amounts in euros that formulas have computed, and a total.
fn german_workbook(employees: u32) -> Vec<u8> {
    let mut workbook = Workbook::new();
    let (sheet, euros) = (workbook.add_worksheet(), Format::new().set_num_format("#,##0.00\\ \"€\""));
    sheet
        .set_name("Löhne")
        .unwrap()
        .merge_range(0, 0, 0, 4, "Lohnliste Januar 2027", &Format::new())
        .unwrap();
    sheet.write_row(2, 0, ["Pers.-Nr.", "Name", "Konto", "Auszahlung (€)", "Beleg-Nr."]).unwrap();
    let mut total = 0.0;
    for number in 0..employees {
        let (row, salary) = (number + 3, (salary_cents(number.into()) - 10) as f64 * 0.01 + 0.1);
        sheet.write(row, 0, number).unwrap();
        sheet.write_row(row, 1, [format!("Müller {number}"), employee(number.into()).to_string()]).unwrap();
        sheet.write_number_with_format(row, 3, salary, &euros).unwrap();
        sheet.write(row, 4, format!("L-{number}")).unwrap();
        total += salary;
    }
    let sum = Formula::new(format!("=SUM(D4:D{})", employees + 3)).set_result(total.to_string());
    sheet
        .write(employees + 4, 1, "Summe")
        .unwrap()
        .write_formula_with_format(employees + 4, 3, sum, &euros)
        .unwrap();
    workbook.save_to_buffer().unwrap()
}

#[test]
fn o3_a_payroll_that_exceeds_the_balance_pays_nobody_although_its_first_part_would_fit() {
    let bank = Bank::new();
    let lines = (0..600).map(|number| format!("{},1.8,L-{number}\n", employee(number)));
    bank.0.user().save("big.csv", "to,amount,id\n".to_owned() + &String::from_iter(lines));
    let (words, object) = outcome(&bank, "run big.csv --tid big --key alice.priv");
    assert_eq!(
        (&*words, &object["problems"][0]["kind"]),
        ("1 refused invalid", &"balance".into()),
        "{object}"
    );
    assert_says_all(object["message"].as_str().unwrap(), &["1080", "1000", "--by"]);
    assert_eq!(object["batches"], Value::Array(Vec::new()));
    assert_eq!(bank.balance("alice"), "1000");
}

#[test]
#[ignore = "needs jq"]
fn the_guide_works() {
    let (network, money) = (Testnet::start(1, 1), Page::read("docs/build/money.md"));
    let before = ["issue", "users", "company", "approve"].map(|name| money.block(name)).concat();
    network.user().follow(&(before + &Page::read("docs/build/payment-runs.md").all("console")));
    assert_eq!(network.user().ok("dgt dec balance bob.pub"), "1025.5\n");
}

mod long {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn o3_a_payroll_of_2000_from_a_german_workbook_takes_one_command_each_of_maker_and_checker() {
        let bank = firm(30_000);
        bank.0.user().save("Löhne.xlsx", german_workbook(2_000));
        let figures = "run januar from <firm>: 2000 payments, sum 21990\n";
        let entered =
            bank.says(&format!("dgt dec run Löhne.xlsx {IGNORED} --tid januar --for-approval {MAKER}"));
        assert_says_all(&entered, &[figures, "part 4 of 4", "line 2005 is a total, and agrees"]);
        assert_eq!(bank.balance("firm"), "30000");
        assert_says(
            &bank.says(&format!("dgt dec approve januar --file Löhne.xlsx {IGNORED} {CHECKER}")),
            figures,
        );
        assert_eq!(bank.balance("firm"), "8010");
        assert_paid_once(&bank, 2_000);
    }
}
