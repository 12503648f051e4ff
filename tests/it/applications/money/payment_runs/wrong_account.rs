//! An owner of a shared account who forgets `--by` must not pay a run's lines from the owner's own account.

use tests::user::{assert_says, assert_says_all};

use super::{CHECKER, MAKER, assert_paid_once, employee, firm, outcome, payroll};

#[test]
fn the_lines_of_a_shared_accounts_run_are_not_paid_or_closed_on_the_keys_own_account() {
    let bank = firm(100);
    bank.0.user().save("may.csv", payroll(0..2));
    bank.0.user().save("more.csv", payroll(1..3));
    bank.says(&format!(
        "dgt dec send bank1.pub 50 --key alice.priv
        dgt dec run may.csv --tid may {MAKER}"
    ));
    let overlap = "dgt dec run more.csv --tid more --key bank1.priv";
    assert_says(&bank.refuses(overlap), "<firm>, which is about to pay the transfer id L-1");
    let single = bank.refuses(&format!("dgt dec send {} 1 --tid L-0 --key bank1.priv", employee(0)));
    assert_says_all(&single, &["L-0 is a line of the pending run may of <firm>", "--by <bank1>"]);
    assert_says(&bank.refuses("dgt dec reject L-0 --key bank1.priv"), "may belong to 2 payers");
    assert_says(&bank.refuses("dgt dec reject L-0 --key bank3.priv"), "is a line of the pending run may");
    assert_says(
        &bank.refuses("dgt dec cancel L-0 --key bank1.priv --strict"),
        "is a line of the pending run may",
    );

    bank.says(&format!("dgt dec approve may {CHECKER}"));
    assert_says(&bank.refuses(overlap), "<firm>, which has already paid the transfer id L-1");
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
        "dgt dec run may.csv --tid may {MAKER}
        dgt dec send {} 1 --tid L-0 {MAKER}",
        employee(0)
    ));
    // The maker withdraws its single order, and the checker has nothing to withdraw.
    for cancel in [format!("cancel L-0 {MAKER}"), format!("cancel L-1 --by firm.pub {CHECKER}")] {
        let (words, object) = outcome(&bank, &cancel);
        assert_eq!(words, "1 incomplete", "{object}");
        assert_says(object["message"].as_str().unwrap(), "dgt dec reject may");
    }
    bank.says(&format!("dgt dec cancel other --by firm.pub {CHECKER}"));
}

#[test]
fn what_a_user_has_paid_without_its_role_is_not_paid_again_with_the_role() {
    let bank = firm(100);
    bank.0.user().save("may.csv", payroll(0..2));
    bank.says(
        "dgt member set alpha --no-nodes --key net/keys/admin.priv
        dgt member enrol alice.priv --role clerk --key net/keys/admin.priv
        dgt dec send member:alpha:clerk 50 --key alice.priv
        dgt dec run may.csv --tid may --key alice.priv",
    );
    let clerk = "--as clerk --key alice.priv";
    assert_says(&bank.refuses(&format!("dgt dec run may.csv --tid again {clerk}")), "has already paid");
    let single = format!("dgt dec send {} 1 --tid L-0 --once {clerk} --strict", employee(0));
    assert_says(&bank.refuses(&single), "--as may be a mistake");
    assert_says(&bank.refuses(&format!("dgt dec reject L-0 {clerk}")), "may belong to 2 payers");
    assert_paid_once(&bank, 2);
}
