//! A script must give each payment and call an id. A person gets one from dgt.

use std::io::Write as _;
use std::process::Stdio;

use tests::binary::Ran;
use tests::node::names;
use tests::tools;
use tests::user::{assert_says, assert_says_all};
use tests::wait::PATIENCE;

use super::SEND;
use crate::applications::money::bank::Bank;

const CALL: &str = "dgt contract call shop 1 --key alice.priv";
const NOTES: &str = ".dgt/unfinished";
/// What a shell reports for a command that SIGINT has ended.
const ENDED_BY_CTRL_C: i32 = 130;

/// All that a command shows at a terminal. It must end with this exit code.
#[track_caller]
fn at_terminal(bank: &Bank, line: &str, typed: &str, code: i32) -> String {
    let ran = bank.0.user().at_terminal(line, typed);
    assert_eq!(ran.code, Some(code), "{line}: {ran:?}");
    bank.named(&ran.stdout)
}

/// Runs a command at a terminal. Its batch is committed, but it gets no response.
#[track_caller]
fn lose_response(bank: &Bank, line: &str) -> String {
    at_terminal(bank, &format!("{line} --wait 1 --url {}", bank.relay_that_loses_responses()), "", 3)
}

fn notes(bank: &Bank) -> Vec<String> {
    names(&bank.0.user().file(NOTES))
}

/// The id in the only note, which must contain nothing else.
#[track_caller]
fn noted_id(bank: &Bank) -> String {
    let notes = notes(bank);
    assert_eq!(notes.len(), 1, "{notes:?}");
    let id = bank.0.user().read(&format!("{NOTES}/{}", notes[0]));
    assert!(id.starts_with("auto-") && id.len() == "auto-".len() + 16, "{id}");
    id
}

#[test]
fn w2_a_script_without_an_id_sends_nothing() {
    let bank = Bank::new();
    bank.deploy_shop(None);
    bank.says(
        "dgt proposal create dgt.dec.faucet=10 --key net/keys/admin.priv
        dgt dec token define GOLD --key alice.priv
        dgt dec hold H bob.pub 1 --until 1d --tid hold --key alice.priv
        dgt dec sell bike 2 --key bob.priv > bike.id",
    );
    let head = bank.0.client(0).head();
    for payment in [
        "send bob.pub 1 --key alice.priv",
        "hold other bob.pub 1 --until 1d --key alice.priv",
        "release H --key alice.priv",
        "refund H --payer alice.pub --key bob.priv",
        "buy $(cat bike.id) 2 --key alice.priv",
        "payout sale 1 --to bob.pub --key bank1.priv",
        "token mint GOLD 1 --key alice.priv",
        "token transfer GOLD 1 --to bob.pub --key alice.priv",
        "token burn GOLD 1 --key alice.priv",
    ] {
        assert_says_all(&bank.exits(2, &format!("dgt dec {payment}")), &["nothing was sent", "Add --tid"]);
    }
    assert_says_all(&bank.exits(2, CALL), &["nothing was sent", "Add --idempotency-key", "--no-key"]);
    bank.says(&format!("{CALL} --dry-run"));
    assert_eq!(bank.0.client(0).head(), head);

    bank.expect_outcomes(&[
        (&format!("{CALL} --no-key"), "0 committed"),
        ("dgt dec faucet bob.pub 1 --key alice.priv", "0 committed"),
        ("dgt bgt set anna 1", "0 committed"),
    ]);
    assert!(!bank.0.user().file(NOTES).exists());
}

#[test]
#[ignore = "needs script"]
fn w2_after_a_lost_response_a_person_says_whether_the_same_command_is_a_retry() {
    let bank = Bank::new();
    let advice = lose_response(&bank, SEND);
    let id = noted_id(&bank);
    assert_says(&advice, &format!("run the same command with --tid {id}"));
    assert_says(&at_terminal(&bank, SEND, "\n", 1), "cancelled");
    assert_eq!(noted_id(&bank), id);
    assert_says_all(&at_terminal(&bank, SEND, "y\n", 0), &[&id, "Is this a retry", "already paid at"]);
    assert_eq!((bank.balance("bob"), notes(&bank)), ("10".to_owned(), vec![]));

    assert!(!lose_response(&bank, SEND).contains("Is this a retry"));
    let second = at_terminal(&bank, SEND, "n\n", 0);
    assert_says_all(&second, &["Is this a retry", "paid 10 from <alice> to <bob>, transfer id auto-"]);
    assert_eq!((bank.balance("bob"), notes(&bank)), ("30".to_owned(), vec![]));

    bank.deploy_shop(None);
    assert_says(&lose_response(&bank, CALL), "run the same command with --idempotency-key auto-");
    let key = noted_id(&bank);
    assert_says_all(&at_terminal(&bank, CALL, "y\n", 0), &["already done at", &key]);
    assert_eq!(notes(&bank), Vec::<String>::new());
}

#[test]
#[ignore = "needs script"]
fn w2_the_retry_after_ctrl_c_has_the_same_id() {
    tools::require("script");
    let bank = Bank::new();
    let (url, held) = bank.relay_that_holds_batches();
    let line = format!("exec env --default-signal=INT {SEND} --url {url}");
    let mut terminal =
        bank.0.user().command(&format!("script --quiet --return --command '{line}' /dev/null"));
    let mut child = terminal.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
    let mut keyboard = child.stdin.take().unwrap();
    let (first, _connection) = held.recv_timeout(PATIENCE).unwrap();
    keyboard.write_all(b"\x03").unwrap();
    let interrupted = Ran::from(child.wait_with_output().unwrap());
    assert_eq!(interrupted.code, Some(ENDED_BY_CTRL_C), "{interrupted:?}");
    let id = noted_id(&bank);
    assert_says(&interrupted.stdout, &format!("run the same command with --tid {id}"));

    // The first batch can still arrive, so a retry that fails must keep the id.
    bank.says("dgt dec account set --status off --key alice.priv");
    assert_says(&at_terminal(&bank, SEND, "y\n", 1), "nothing was paid");
    assert_eq!(noted_id(&bank), id);
    bank.says("dgt dec account set --status on --key alice.priv");

    assert_says(
        &at_terminal(&bank, SEND, "y\n", 0),
        &format!("paid 10 from <alice> to <bob>, transfer id {id}"),
    );
    assert_says(&bank.0.client(0).rejection(&first), "has already been used");
    assert_eq!((bank.balance("bob"), notes(&bank)), ("10".to_owned(), vec![]));
}

#[test]
#[ignore = "needs script"]
fn w2_a_person_must_give_an_id_that_dgt_cannot_store_or_that_co_signers_need() {
    let bank = Bank::new();
    bank.open_joint("joint");
    let head = bank.0.client(0).head();
    // Even root can create nothing below a file.
    let read_only = format!("HOME=$PWD/coin.toml {SEND}");
    assert_says_all(&at_terminal(&bank, &read_only, "", 2), &["Add --tid", "cannot store one"]);
    let order = "dgt dec send bob.pub 10 --by joint.pub --key bank1.priv";
    assert_says(&at_terminal(&bank, order, "", 2), "Choose an id with --tid");
    assert_eq!(bank.0.client(0).head(), head);

    at_terminal(&bank, &format!("{read_only} --tid rent"), "", 0);
    assert_eq!(bank.balance("bob"), "10");
}

#[test]
#[ignore = "needs script"]
fn w2_a_note_in_the_format_of_0_6_0_stops_the_same_payment_for_12_hours() {
    let bank = Bank::new();
    lose_response(&bank, SEND);
    let (id, note) = (noted_id(&bank), format!("{NOTES}/{}", notes(&bank)[0]));
    let (batch, transaction) = ("b".repeat(128), "c".repeat(128));
    let (other, head) = (format!("{SEND} --tid other"), bank.0.client(0).head());
    for (token, words) in [
        ("1790000000000-0123456789abcdef", format!("had no id. Check it with `dgt batch status {batch}`")),
        ("given-6d6179", "had the id may. To finish that run, use --tid may".to_owned()),
        (id.as_str(), format!("had the id {id}")),
    ] {
        bank.0.user().save(&note, format!("{token}\n{batch}\ntransaction-{transaction}\n"));
        assert_says_all(&bank.exits(5, &other), &["nothing was sent", &words]);
    }
    bank.exits(5, &format!("touch -d '11 hours ago' {note}; {other}"));
    assert_eq!(bank.0.client(0).head(), head);

    bank.says("dgt dec send bob.pub 1 --tid smaller --key alice.priv");
    bank.says(&format!("touch -d '13 hours ago' {note}; {other}"));
    assert_says(&bank.prints(&format!("{SEND} --tid {id}")), "already paid at");
    assert_eq!((bank.balance("bob"), notes(&bank)), ("21".to_owned(), vec![]));
}

mod long {
    use tests::released::PREVIOUS;

    use super::*;

    #[test]
    #[ignore = "needs the previous release"]
    fn w2_a_note_of_the_previous_release_stops_the_same_payment() {
        let bank = Bank::new();
        let released = bank.0.user().using(&PREVIOUS.dgt());
        for (flags, balance) in [("", "10"), ("--tid may --once", "20")] {
            released.fails(&format!("{SEND} {flags} --wait 1 --url {}", bank.relay_that_loses_responses()));
            let history = bank.0.user().json("dgt dec history bob.pub");
            let id = history[0]["tid"].as_str().unwrap();
            assert_says(&bank.exits(5, &format!("{SEND} --tid other")), &format!("had the id {id}."));
            assert_says(&bank.prints(&format!("{SEND} --tid {id}")), "already paid at");
            assert_eq!(bank.balance("bob"), balance);
        }
    }
}
