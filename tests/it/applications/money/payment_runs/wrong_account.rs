//! An owner of a shared account who forgets `--by` must not pay a run's lines from the owner's own account.

use tests::user::{assert_says, assert_says_all};

use super::{CHECKER, MAKER, assert_paid_once, employee, firm, outcome, payroll};
use crate::applications::money::bank::Bank;

/// The error of a command that must require `--by`, and send nothing.
#[track_caller]
fn usage_error(bank: &Bank, command: &str) -> String {
    let ran = bank.run(command);
    assert_eq!(ran.stdout, "", "{command}: {ran:?}");
    bank.named(&ran.failed(2))
}

#[test]
fn w6_the_lines_of_a_shared_accounts_run_are_not_paid_or_closed_on_the_keys_own_account() {
    let bank = firm(100);
    bank.0.user().save("may.csv", payroll(0..2));
    bank.0.user().save("more.csv", payroll(1..3));
    bank.says(&format!(
        "dgt dec send bank1.pub 50 --tid funding --key alice.priv
        dgt dec run may.csv --tid may --for-approval {MAKER}"
    ));
    let overlap = "dgt dec run more.csv --tid more --key bank1.priv";
    assert_says(&usage_error(&bank, overlap), "L-1 is a line of the pending run may of <firm>");
    let single = usage_error(&bank, &format!("dgt dec send {} 1 --tid L-0 --key bank1.priv", employee(0)));
    assert_says_all(
        &single,
        &["L-0 is a line of the pending run may of <firm>", "--by <firm>", "--by <bank1>"],
    );
    for verb in ["reject", "cancel"] {
        let error = usage_error(&bank, &format!("dgt dec {verb} L-0 --key bank1.priv"));
        assert_says(&error, "may belong to 2 payers");
    }
    assert_says(
        &usage_error(&bank, "dgt dec reject L-0 --key bank3.priv"),
        "name the paying account with --by",
    );

    bank.says(&format!("dgt dec approve may --file may.csv {CHECKER}"));
    assert_says(&usage_error(&bank, overlap), "L-1 is already used by <firm>");
    assert_paid_once(&bank, 2);
    // Naming the account shows that it is meant.
    bank.says(&format!("{overlap} --by bank1.pub"));
    assert_eq!(bank.balance("bank1"), "47.97");
}

#[test]
fn a_cancellation_does_not_report_a_line_of_a_pending_run_as_stopped() {
    let bank = firm(100);
    bank.0.user().save("may.csv", payroll(0..2));
    bank.says(&format!(
        "dgt dec run may.csv --tid may --for-approval {MAKER}
        dgt dec send {} 1 --tid L-0 --for-approval {MAKER}",
        employee(0)
    ));
    // The maker withdraws its single order, but its approval of the run still counts for that id.
    let (words, object) = outcome(&bank, &format!("cancel L-0 --withdraw {MAKER}"));
    assert_eq!(words, "5 incomplete", "{object}");
    assert_says(object["message"].as_str().unwrap(), "dgt dec reject may");
    assert_says(&bank.refuses(&format!("dgt dec cancel L-1 --by firm.pub {CHECKER}")), "dgt dec reject may");
    bank.says(&format!("dgt dec cancel other --withdraw --by firm.pub {CHECKER}"));
}

#[test]
fn w6_what_a_user_has_paid_without_its_role_is_not_paid_again_with_the_role() {
    let bank = firm(100);
    bank.0.user().save("may.csv", payroll(0..2));
    bank.says(
        "dgt member set alpha --no-nodes --key net/keys/admin.priv
        dgt member enrol alice.priv --role clerk --key net/keys/admin.priv
        dgt dec send member:alpha:clerk 50 --tid funding --key alice.priv
        dgt dec run may.csv --tid may --key alice.priv",
    );
    let clerk = "--as clerk --key alice.priv";
    let run = usage_error(&bank, &format!("dgt dec run may.csv --tid again {clerk}"));
    assert_says(&run, "L-0 is already used by <alice>");
    let single = usage_error(&bank, &format!("dgt dec send {} 1 --tid L-0 {clerk}", employee(0)));
    assert_says_all(&single, &["--by <alice>, and without --as", "--as clerk"]);
    assert_says(&usage_error(&bank, &format!("dgt dec reject L-0 {clerk}")), "may belong to 2 payers");
    assert_paid_once(&bank, 2);
}
