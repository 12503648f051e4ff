//! `dgt dec approve` for a run.

use dgt_client::{Client, Wallet};
use tests::front::serve;
use tests::node::Home;
use tests::pruning::{end_epoch, installed};
use tests::user::{assert_says, assert_says_all};
use tests::wait::{PATIENCE, now_ms};
use txfamilies::dec::{Run, RunLine};

use super::{CHECKER, MAKER, assert_paid_once, employee, firm, outcome, payroll, printed_commands};

#[test]
fn a_checker_approves_only_the_payments_of_its_own_file() {
    let bank = firm(100);
    let user = bank.0.user();
    user.save("maker.csv", payroll(0..4));
    let single = format!("{} 1 --tid L-0 --by firm.pub --for-approval", employee(0));
    bank.says(&format!("for bank in 1 2; do dgt dec send {single} --key bank$bank.priv; done"));
    bank.says(&format!("dgt dec run maker.csv --tid may --skip-paid --for-approval {MAKER}"));

    user.save("other.csv", payroll([0, 1, 2, 7]).replace(",1.02,", ",1.2,"));
    let refusal = bank.refuses(&format!("dgt dec approve may --file other.csv {CHECKER}"));
    assert_says_all(&refusal, &["line 4: L-2 is 1.2 to", "but 1.02 to", "line 5: L-7", "the run pays L-3"]);
    let approve = format!("approve may {CHECKER}");
    assert_eq!(outcome(&bank, &approve).0, "2 refused usage");
    assert_eq!(outcome(&bank, &format!("{approve} --digest 00")).0, "1 refused invalid");
    assert_eq!(outcome(&bank, "approve may --key bank1.priv").0, "0 awaiting_approval");
    assert_eq!(outcome(&bank, "approve may --by firm.pub --key bob.priv").0, "1 refused invalid");
    assert_paid_once(&bank, 1);

    user.save("sorted.csv", payroll([3, 0, 2, 1]));
    let (words, object) = outcome(&bank, &format!("{approve} --file sorted.csv"));
    assert_eq!((&*words, &object["run"]["left_out"][0]["line"]), ("2 refused usage", &3.into()), "{object}");
    let message = object["message"].as_str().unwrap();
    assert_says_all(message, &["line 3 (L-0), paid at 20", "Its maker must enter the file again"]);
    let skipping = format!("dgt dec {approve} --file sorted.csv -F json --skip-paid");
    assert_eq!(printed_commands(message), [skipping.as_str()]);
    assert_paid_once(&bank, 1);
    let (words, object) = outcome(&bank, &format!("{approve} --file sorted.csv --skip-paid"));
    assert_eq!((&*words, &object["run"]["left_out"][0]["line"]), ("0 committed", &3.into()), "{object}");
    assert_eq!(outcome(&bank, &approve).0, "0 already_done");
    assert_paid_once(&bank, 4);
}

#[test]
fn exported_lines_are_no_formulas_and_the_flags_of_runs_approve_no_other_order() {
    let bank = firm(100);
    bank.0.user().save("list.csv", payroll(0..2).replace("L-1", "=1+1"));
    bank.says(&format!(
        "dgt dec run list.csv --tid may --for-approval {MAKER}; dgt dec send bob.pub 1 --tid single --for-approval {MAKER}"
    ));
    for name in ["lines.csv", "lines.xlsx"] {
        assert_eq!(outcome(&bank, &format!("approve may --export {name} {CHECKER}")).0, "0 unchanged");
    }
    assert_eq!(
        bank.0.user().read("lines.csv").replace('\r', ""),
        payroll(0..2).replace("L-1", "'=1+1").trim()
    );
    assert_says(&bank.says(&format!("dgt dec approve may --file lines.xlsx --dry-run {CHECKER}")), "agrees");
    assert_says(&bank.refuses(&format!("dgt dec approve may --export list.csv {CHECKER}")), "another name");
    let again = bank.says(&format!("dgt dec approve may --export lines.csv {CHECKER}"));
    assert_says_all(&again, &["line 2: The payee has no account yet", "(L-0: 1 to 0x"]);
    assert_says(
        &bank.refuses(&format!("dgt dec approve june --file list.csv {CHECKER}")),
        "lapsed after 7 days",
    );
    for flag in ["--dry-run", "--file list.csv", "--export new.csv", "--digest 00"] {
        assert_says(
            &bank.refuses(&format!("dgt dec approve single {flag} {CHECKER}")),
            "only for payment runs",
        );
    }
    assert_eq!(bank.balance("firm"), "100");
}

#[test]
fn a_checker_sees_a_rejection_and_a_rejected_run_is_entered_again_under_a_new_id() {
    let bank = firm(100);
    bank.0.user().save("list.csv", payroll(0..2));
    bank.says(&format!("dgt dec run list.csv --tid may --for-approval {MAKER}"));
    bank.exits(5, "dgt dec reject may --reason 'wrong month' --by firm.pub --key bank3.priv");
    assert_says(
        &bank.says(&format!("dgt dec approve may --dry-run {CHECKER}")),
        "rejected by <bank3>: \"wrong month\"",
    );
    assert_eq!(outcome(&bank, "approve may --key bank3.priv").0, "1 refused invalid");
    bank.says(&format!("dgt dec reject may --by firm.pub {CHECKER}"));
    assert_says(&bank.refuses(&format!("dgt dec approve may {CHECKER}")), "rejected");
    assert_eq!(
        outcome(&bank, &format!("run list.csv --tid may --for-approval {MAKER}")).1["problems"][0]["kind"],
        "void"
    );
    bank.says(&format!(
        "dgt dec run list.csv --tid may-2 --for-approval {MAKER}; dgt dec approve may-2 --file list.csv {CHECKER}"
    ));
    assert_paid_once(&bank, 2);
}

#[test]
#[ignore = "slow"]
fn a_run_whose_block_the_node_lacks_is_approved_from_the_checkers_own_file() {
    let bank = firm(100);
    bank.0.user().save("list.csv", payroll(0..3));
    bank.0.user().save("other.csv", payroll(1..4));
    bank.says(&format!("dgt dec run list.csv --tid may --for-approval {MAKER}"));
    end_epoch(&bank.0);
    let home = Home::new();
    let pruned = installed(&home, &bank.0);
    let approve = format!("dgt dec approve may {CHECKER} --url {}", pruned.client().url());
    assert_says(&bank.refuses(&approve), "Pass your own copy of the list with --file");
    bank.refuses(&format!("{approve} --file other.csv"));
    bank.says(&format!("{approve} --file list.csv"));
    assert_paid_once(&bank, 3);
}

#[test]
fn a_strangers_paid_run_with_the_same_id_does_not_pass_for_the_checkers() {
    let bank = firm(100);
    bank.0.user().save("list.csv", payroll(0..1));
    bank.says(
        "dgt keygen decoy --key-dir .
        dgt dec account open --owners 1 bob.pub bank2.pub --key decoy.priv
        dgt dec send decoy.pub 5 --tid opening --key alice.priv
        dgt dec run list.csv --tid may --by decoy.pub --key bob.priv",
    );
    assert_says(
        &bank.refuses(&format!("dgt dec approve may {CHECKER}")),
        "Name the account that you mean with --by",
    );
    assert_eq!(outcome(&bank, &format!("approve may --by decoy.pub {CHECKER}")).0, "0 already_done");
}

#[test]
fn a_run_with_one_id_in_two_parts_does_not_agree_with_the_file() {
    let bank = firm(100);
    bank.0.user().save("list.csv", payroll(0..1));
    let client = Client::builder(bank.0.client(0).url()).no_proxy().build().unwrap();
    let signer = client.signer(&bank.private_key("bank1")).unwrap();
    let maker = Wallet::new(signer.clone()).of_account(bank.account("firm"));
    for (part, id, to) in [(1, "may", bank.account("bob")), (2, "may.2", employee(0))] {
        let run =
            Run::new(vec![RunLine { to, amount: 1.into(), tid: "L-0".parse().unwrap() }], part, 2).unwrap();
        let ticket = maker.ticket(run.into(), id.parse().ok(), now_ms()).unwrap();
        client.commit(&signer.sign([ticket.transaction(maker.account())]).unwrap(), PATIENCE).unwrap();
    }
    assert_says(
        &bank.refuses(&format!("dgt dec approve may --file list.csv {CHECKER}")),
        "the run has L-0 twice",
    );
}

#[test]
fn a_checker_does_not_enter_a_run_again_that_is_withdrawn_before_the_plan() {
    let bank = firm(100);
    bank.0.user().save("list.csv", payroll(0..2));
    bank.says(&format!("dgt dec run list.csv --tid may --for-approval {MAKER}"));
    let node = bank.0.client(0).url().to_owned();
    let client = Client::builder(&node).no_proxy().build().unwrap();
    let maker =
        Wallet::new(client.signer(&bank.private_key("bank1")).unwrap()).of_account(bank.account("firm"));
    let withdrawing = maker.clone();
    let url = serve(move |request| {
        if request.target().contains("/run-plan") {
            withdrawing.withdraw("may").unwrap();
        }
        request.pass_to(&node)
    });
    let refusal = bank.refuses(&format!("dgt dec approve may --file list.csv {CHECKER} --url {url}"));
    assert_says(&refusal, "has just lapsed or been withdrawn");
    assert_eq!(maker.pending().count(), 0);
}

#[test]
fn the_proof_of_a_rejection_shows_its_reason_and_is_no_proof_of_a_payment() {
    let bank = firm(100);
    bank.0.user().save("may.csv", payroll(0..2));
    bank.says(&format!(
        "dgt dec run may.csv --tid may --for-approval {MAKER}
        dgt dec reject may --reason 'wrong month' {MAKER}"
    ));
    let refusal = bank.run("dgt dec transfer may --by firm.pub --proof").failed(1);
    assert_says(&refusal, "To prove the rejection");
    bank.says(&format!("{} > may.json", refusal.lines().last().unwrap()));
    let proven = bank.0.user().json("dgt verify-proof may.json --network net/network.toml");
    assert_eq!((&proven["outcome"], &proven["executed"]), (&"rejection".into(), &false.into()));
    let rejection = ["tid", "status", "reason"].map(|field| proven["rejection"][field].as_str());
    assert_eq!(rejection, ["may", "void", "wrong month"].map(Some));
}
