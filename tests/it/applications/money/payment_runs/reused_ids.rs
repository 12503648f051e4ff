//! Files whose transfer ids other orders have paid.

use std::sync::atomic::{AtomicBool, Ordering};

use dgt_client::{Client, Wallet};
use rust_xlsxwriter::Workbook;
use tests::front::serve;
use tests::user::{assert_says, assert_says_all};
use txfamilies::dec::Decimal;

use super::{employee, outcome, payroll, printed_commands, received, run_printed, salary_cents};
use crate::applications::money::bank::Bank;

/// A list of employees and their salaries, in which an employee's number is the transfer id.
fn staff_list(file: &str, salaries: &[(u32, u32)]) -> Vec<u8> {
    let account = |number: u32| employee(number.into()).to_string();
    if file.ends_with(".csv") {
        let lines =
            salaries.iter().map(|(number, salary)| format!("{number},{},{salary}\n", account(*number)));
        return format!("ID,Account,Amount\n{}", lines.collect::<String>()).into_bytes();
    }
    let mut workbook = Workbook::new();
    let sheet = workbook.add_worksheet();
    sheet.write_row(0, 0, ["ID", "Account", "Amount"]).unwrap();
    for (row, (number, salary)) in (1..).zip(salaries) {
        sheet.write(row, 0, *number).unwrap();
        sheet.write(row, 1, account(*number)).unwrap();
        sheet.write(row, 2, *salary).unwrap();
    }
    workbook.save_to_buffer().unwrap()
}

#[test]
fn a_payroll_with_the_same_employee_numbers_pays_everybody_once_in_each_month() {
    let bank = Bank::new();
    for (file, staff @ [ann, ben, newcomer]) in [("staff.csv", [11, 12, 13]), ("staff.xlsx", [21, 22, 23])] {
        let save = |salaries: &[(u32, u32)]| bank.0.user().save(file, staff_list(file, salaries));
        let balances = || staff.map(|number| received(&bank, number.into()));
        let run =
            |month: &str, flags: &str| format!("run {file} --tid {month}-{file} --key alice.priv {flags}");
        let assert_repeated = |command: &str| assert_eq!(outcome(&bank, command).0, "0 already_done");

        save(&[(ann, 10), (ben, 20)]);
        assert_eq!(outcome(&bank, &run("jan", "")).0, "0 committed");
        assert_repeated(&run("jan", ""));

        save(&[(ann, 10), (ben, 20), (newcomer, 5)]);
        for flags in ["--dry-run", "--strict=false"] {
            let (words, object) = outcome(&bank, &run("feb", flags));
            let left_out = object["run"]["left_out"].as_array().unwrap();
            assert_eq!((&*words, left_out.len()), ("2 refused usage", 2), "{object}");
        }
        let refusal = bank.run(&format!("dgt dec {}", run("feb", ""))).failed(2);
        assert_says_all(&refusal, &["2 lines that other orders have already paid", "by the run jan-staff"]);
        assert_eq!(balances(), ["10", "20", "0"]);
        let commands =
            ["--skip-paid", "--id-prefix PERIOD/"].map(|flags| format!("dgt dec {}", run("feb", flags)));
        assert_eq!(printed_commands(&refusal), commands);
        assert_says_all(&bank.run(&commands[1]).failed(2), &["names the period"]);
        run_printed(&bank, &commands[1].replace("PERIOD", "2027-02"));
        assert_repeated(&run("feb", "--id-prefix 2027-02/"));
        assert_eq!(balances(), ["20", "40", "5"]);

        // Ben has a raise, and the script still has February's prefix.
        save(&[(ann, 10), (ben, 21), (newcomer, 5)]);
        let refusal = bank.run(&format!("dgt dec {}", run("mar", "--id-prefix 2027-02/"))).failed(2);
        assert_says_all(
            &refusal,
            &["line 3: The id was used for another order", "2 lines that other orders"],
        );
        assert_eq!(balances(), ["20", "40", "5"]);
        run_printed(&bank, &printed_commands(&refusal)[1].replace("PERIOD", "2027-03"));
        assert_repeated(&run("mar", "--id-prefix 2027-03/"));
        assert_eq!(balances(), ["30", "61", "10"]);

        // With a raise for everybody, nothing could be left out.
        save(&[(ann, 11), (ben, 22)]);
        let refusal = bank.run(&format!("dgt dec {}", run("apr", ""))).failed(1);
        assert_eq!(printed_commands(&refusal), [format!("dgt dec {}", run("apr", "--id-prefix PERIOD/"))]);
    }
}

#[test]
fn a_line_that_is_paid_between_the_plan_and_the_signing_is_left_out_only_with_the_flag() {
    let bank = Bank::new();
    let mut results = Vec::new();
    for (first, flag) in [(0, ""), (2, "--skip-paid")] {
        bank.0.user().save("list.csv", payroll(first..first + 2));
        let node = bank.0.client(0).url().to_owned();
        let client = Client::builder(&node).no_proxy().build().unwrap();
        let rival = Wallet::new(client.signer(&bank.private_key("alice")).unwrap());
        let has_paid = AtomicBool::new(false);
        let url = serve(move |request| {
            if request.posts_batches() && !has_paid.swap(true, Ordering::Relaxed) {
                let salary = Decimal::of(salary_cents(first), 2);
                _ = rival.pay(employee(first), salary, &format!("L-{first}")).unwrap();
            }
            request.pass_to(&node)
        });
        results.push(
            bank.run(&format!("dgt dec run list.csv --tid run-{first} {flag} --key alice.priv --url {url}")),
        );
    }
    assert_eq!([results[0].code, results[1].code], [Some(1), Some(0)], "{results:?}");
    assert_says(&results[0].stderr, "line 2 (L-0), paid at 20");
    assert_eq!([0, 1, 2, 3].map(|number| received(&bank, number)), ["1", "0", "1.02", "1.03"]);
}
