//! What the maker learns about a file before anything is signed.

use serde_json::json;
use tests::user::{assert_says, assert_says_all};

use super::{MAKER, assert_paid_once, employee, firm, outcome, payroll};
use crate::applications::money::bank::Bank;

#[test]
fn the_faults_of_the_file_and_of_the_ledger_are_reported_together_with_or_without_strict() {
    let bank = Bank::new();
    bank.says("dgt dec send bob.pub 5 --tid old --key alice.priv; dgt keygen carol --key-dir .");
    let mistyped = employee(0).to_string().replace("0x", "0x0");
    let lines = [
        "Oktober;;",
        "",
        "Konto;Betrag;Beleg",
        "bob.pub;2;good",
        "bob.pub;1.234;two ways",
        "bob.pub;6;old",
        "alice.pub;1;to the payer",
        &format!("{mistyped};1;typo"),
        "nobody;-1;both",
        &format!("{};1;bare key", bank.key("carol")),
        "contract:shop;1;contract",
        "bob.pub;1;october",
        "bob.pub;1;\u{1b}[2J",
    ];
    bank.0.user().save("bad.csv", lines.join("\r\n"));
    for flags in ["", "--strict", "--dry-run"] {
        let (words, object) = outcome(&bank, &format!("run bad.csv --tid october --key alice.priv {flags}"));
        let bad = Vec::from_iter(
            object["bad_lines"].as_array().unwrap().iter().map(|bad| bad["line"].as_u64().unwrap()),
        );
        assert_eq!(
            (&*words, &bad[..]),
            ("1 refused invalid", &[5, 6, 7, 8, 9, 9, 10, 11, 12, 13][..]),
            "{object}"
        );
        let message = object["message"].as_str().unwrap();
        assert_says_all(message, &["9 bad lines", "line 5: the amount \"1.234\"", "--decimal comma"]);
        assert!(!message.contains('\u{1b}'));
    }
    assert_eq!(bank.balance("alice"), "995");
}

#[test]
fn payees_are_written_as_for_send_and_a_dry_run_signs_nothing() {
    let bank = Bank::new();
    bank.says("dgt dec alias 'Bob Meier' bob.pub --key admin.priv; dgt dec send bob.pub 1 --tid opening --key alice.priv");
    let payees = ["Bob Meier", "bob.pub", &bank.key("bob"), &bank.account("bob").to_string().to_uppercase()];
    let lines =
        String::from_iter((1..).zip(payees).map(|(number, payee)| format!("{number},{payee},{number}\n")));
    bank.0.user().save("list.csv", lines);
    let run = "run - --columns id,to,amount --id-prefix 2027/ --tid all --key alice.priv --strict < list.csv";
    let (words, object) = outcome(&bank, &format!("{run} --dry-run"));
    assert_eq!(
        (&*words, &object["run"]["total"], &object["batches"]),
        ("0 unchanged", &json!("10"), &json!([]))
    );
    assert_says(&bank.says(&format!("dgt dec {run}")), "\"Bob Meier\" is <bob>");
    assert_eq!(outcome(&bank, run).0, "0 already_done");
    assert_says(&bank.run("dgt dec transfer 2027/4 --by alice.pub").ok(), "status: done");
    assert_eq!(bank.balance("bob"), "11");
}

#[test]
fn overlapping_files_pay_each_invoice_once() {
    let bank = Bank::new();
    for (name, employees) in [("first", 0..5), ("second", 3..9), ("both", 0..9)] {
        bank.0.user().save(name, payroll(employees));
    }
    bank.says(&format!("dgt dec send {} 1.01 --tid L-1 --key alice.priv", employee(1)));
    for (name, flag, expected, count, left_out) in [
        ("first", "--skip-paid", "0 committed", 4, &[3][..]),
        ("second", "--skip-paid", "0 committed", 4, &[2, 3]),
        ("first", "", "0 already_done", 4, &[3]),
        ("both", "--skip-paid", "0 already_done", 0, &[2, 3, 4, 5, 6, 7, 8, 9, 10]),
    ] {
        let (words, object) =
            outcome(&bank, &format!("run {name} --tid {name} {flag} --key alice.priv --strict"));
        let lines =
            object["run"]["left_out"].as_array().unwrap().iter().map(|line| line["line"].as_u64().unwrap());
        assert_eq!(
            (&*words, &object["run"]["count"], &*Vec::from_iter(lines)),
            (expected, &json!(count), left_out)
        );
    }
    // Every line is paid by other orders, as with last month's file.
    assert_eq!(outcome(&bank, "run both --tid both --key alice.priv").0, "2 refused usage");
    let shown = bank.says("dgt dec run both --tid both --skip-paid --key alice.priv");
    let payers = ["line 2 (L-0), paid at 20", "by the run first", "by a single payment", "by the run second"];
    assert_says_all(&shown, &payers);
    assert!(!shown.contains("warning"), "{shown}");
    // The run's id is bound to its lines.
    let (words, object) = outcome(&bank, "run both --tid first --key alice.priv --id-prefix new/");
    assert_eq!(words, "5 refused not_comparable");
    let advice = ["The run first is already paid, with other lines", "check that --id-prefix is the same"];
    assert_says_all(object["message"].as_str().unwrap(), &advice);
    assert_says(object["message"].as_str().unwrap(), "add --skip-paid to the new --tid");
    assert_paid_once(&bank, 9);
}

#[test]
fn a_maker_is_stopped_from_paying_out_of_the_wrong_account_or_without_a_checker() {
    let bank = firm(100);
    bank.0.user().save("list.csv", payroll(0..3));
    bank.says("dgt dec send bank1.pub 50 --tid own --key alice.priv");
    assert_eq!(
        outcome(&bank, &format!("run list.csv --tid may {MAKER} --now")).0,
        "1 rejected approvals_missing"
    );
    let run = format!("run list.csv --tid may {MAKER}");
    assert_eq!([outcome(&bank, &run).0, outcome(&bank, &run).0], ["4 awaiting_approval"; 2]);
    assert_eq!(outcome(&bank, &format!("{run} --now")).0, "4 awaiting_approval");
    let slip = bank.exits(2, "dgt dec run list.csv --tid may --key bank1.priv");
    assert_says_all(&slip, &["--by may be missing", "--by <firm>"]);
    let mistyped = format!("dgt dec run list.csv --tid june --by {} --key bank1.priv", employee(9));
    assert_says(&bank.refuses(&mistyped), "which does not exist; check the spelling");
    assert_paid_once(&bank, 0);
}

#[test]
#[ignore = "needs script"]
fn a_person_sees_the_count_and_the_sum_and_can_decline() {
    let bank = Bank::new();
    bank.0.user().save("list.csv", payroll(0..3));
    let shown = bank.0.user().at_terminal("dgt dec run list.csv --tid may --key alice.priv", "n\n").stdout;
    assert_says_all(&shown, &["3 payments, sum 3.03", "Pay the run?", "cancelled"]);
    assert_paid_once(&bank, 0);
}
