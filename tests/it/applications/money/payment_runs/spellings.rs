//! Lists that a spreadsheet has saved again, so that their ids have lost or gained zeros.

use serde_json::Value;
use tests::user::{assert_says, assert_says_all};

use super::{CHECKER, MAKER, employee, firm, outcome, printed_commands, received, run_printed};
use crate::applications::money::bank::Bank;

/// Saves invoices of one supplier, each with its id and its amount.
fn save(bank: &Bank, invoices: &[(&str, u32)]) {
    let lines = invoices.iter().map(|(id, amount)| format!("{},{amount},{id}\n", employee(0)));
    bank.0.user().save("list.csv", format!("to,amount,id\n{}", lines.collect::<String>()));
}

/// The bad lines and the message of a command that must be refused.
#[track_caller]
fn refused(bank: &Bank, command: &str) -> (Vec<u64>, String) {
    let (words, object) = outcome(bank, command);
    assert_eq!(words, "1 refused invalid", "{object}");
    let line = |fault: &Value| fault["line"].as_u64().unwrap();
    let lines = object["bad_lines"].as_array().unwrap().iter().map(line).collect();
    (lines, object["message"].as_str().unwrap().to_owned())
}

#[test]
fn a_payment_is_not_repeated_under_another_spelling_of_its_number() {
    let bank = Bank::new();
    for (name, prefix) in [("plain", ""), ("prefixed", "2027/")] {
        let run =
            |id: &str| format!("run list.csv --tid {name}-{id} --id-prefix '{prefix}' --key alice.priv");
        save(&bank, &[("000123", 1), ("45", 2), ("07", 3)]);
        assert_eq!(outcome(&bank, &run("first")).0, "0 committed");

        // Both of the lines `7` and `007` must be compared with `07`.
        save(&bank, &[("123", 1), ("0045", 2), ("7", 4), ("007", 3), ("8", 0), ("9", 5)]);
        let (lines, message) = refused(&bank, &run("again"));
        assert_eq!(lines, [2, 3, 4, 5, 6], "{message}");
        let spellings = format!("\"{prefix}123\" is the same number as \"{prefix}000123\"");
        assert_says_all(&message, &[&spellings, "paid this amount to this payee at 20", "restore the id"]);
        let (lines, message) = refused(&bank, &(run("again") + " --ids-as-read --skip-paid --strict=false"));
        assert_eq!(lines, [2, 3, 5, 6], "{message}");
    }
    assert_eq!(received(&bank, 0), "12");
}

#[test]
fn maker_and_checker_stop_at_a_number_that_is_used_pending_or_rejected_in_another_spelling() {
    let bank = firm(100);
    save(&bank, &[("001", 1)]);
    bank.says(&format!(
        "dgt dec run list.csv --tid paid --for-approval {MAKER}; dgt dec approve paid --file list.csv {CHECKER}
        dgt dec send bob.pub 1 --tid 003 --for-approval {MAKER}; dgt dec reject 003 {MAKER}"
    ));
    save(&bank, &[("002", 2)]);
    bank.says(&format!("dgt dec run list.csv --tid waiting --for-approval {MAKER}"));

    save(&bank, &[("1", 10), ("2", 20), ("3", 30), ("4", 4)]);
    let run = format!("run list.csv --tid may --for-approval {MAKER}");
    let approve = format!("approve may --file list.csv {CHECKER}");
    for command in [&run, &approve] {
        let (lines, message) = refused(&bank, command);
        assert_eq!(lines, [2, 3, 4], "{message}");
        let uses =
            ["\"001\", which was used for", "\"002\", which awaits approval", "\"003\", which was rejected"];
        assert_says_all(&message, &uses);
        assert_eq!(received(&bank, 0), "1");
        run_printed(&bank, printed_commands(&message)[0]);
    }
    // A retry has nothing left to sign.
    assert_eq!([outcome(&bank, &run).0, outcome(&bank, &approve).0], ["0 already_done"; 2]);
    assert_eq!(received(&bank, 0), "65");

    // The other spelling pays after the maker has entered the run.
    save(&bank, &[("5", 5)]);
    bank.says(&format!(
        "dgt dec run list.csv --tid june --for-approval {MAKER}
        for bank in 1 2; do dgt dec send {} 5 --tid 005 --by firm.pub --for-approval --key bank$bank.priv; done",
        employee(0)
    ));
    let (_, message) = refused(&bank, &format!("approve june --file list.csv --ids-as-read {CHECKER}"));
    assert_says(&message, "\"005\", which paid this amount to this payee");
    assert_eq!(received(&bank, 0), "70");
}
