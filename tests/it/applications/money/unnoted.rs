//! Commands whose home folder cannot remember an interrupted run, or remembers it only for one machine.

use std::sync::atomic::{AtomicBool, Ordering};

use tests::front::{response, serve};
use tests::user::{assert_says, assert_says_all, suggested};

use crate::applications::money::bank::Bank;

/// Even root can create nothing there.
const READ_ONLY: &str = "HOME=/proc/none";
const SEND: &str = "dgt dec send bob.pub 10 --by alice.pub --key alice.priv";

impl Bank {
    /// Runs a command whose batch is committed, but which gets no response from then on. Returns its standard error.
    fn loses_response(&self, line: &str) -> String {
        let (node, has_posted) = (self.0.client(0).url().to_owned(), AtomicBool::new(false));
        let url = serve(move |request| {
            let is_cut_off =
                has_posted.fetch_or(request.posts_batches(), Ordering::SeqCst) || request.posts_batches();
            let passed = request.pass_to(&node);
            if is_cut_off { Vec::new() } else { passed }
        });
        let error = self.fails(&format!("{line} --wait 1 --url {url}"));
        let batch = suggested(&error, "dgt batch status").split(' ').nth(3).unwrap();
        self.0.wait_committed(&[batch.to_owned()]);
        error
    }

    /// The URL of a relay that refuses to look up transfer ids.
    fn without_lookups(&self) -> String {
        let node = self.0.client(0).url().to_owned();
        serve(move |request| {
            if request.target().contains("/transfer?") {
                response("400 Bad Request")
            } else {
                request.pass_to(&node)
            }
        })
    }
}

#[test]
#[ignore = "slow"]
fn a_payment_that_cannot_be_noted_needs_a_transfer_id_under_strict() {
    let bank = Bank::new();
    bank.deploy_shop(None);
    let strict = |command: &str| format!("{READ_ONLY} {command} --strict");
    bank.expect_outcomes(&[
        (&strict(SEND), "1 refused strict"),
        (&strict("dgt contract call shop 1 --key alice.priv"), "1 refused strict"),
        (&strict("dgt bgt set anna 1 --key alice.priv"), "1 refused strict"),
        (&strict("dgt bgt set anna 1 --nonce N --key alice.priv"), "0 committed"),
        (&strict(&format!("{SEND} --tid T")), "0 committed"),
        (&strict(&format!("{SEND} --tid T")), "1 already_done"),
    ]);
    assert_eq!(bank.balance("bob"), "10");
    let warned = bank.says(&format!("{READ_ONLY} {SEND}"));
    assert!(warned.starts_with("warning: cannot save a record of this run"), "{warned}");

    // An earlier run with this id may still pay, and nothing remembers it.
    let too_much = strict(&format!("{} --tid U", SEND.replace(" 10 ", " 5000 ")));
    bank.expect_outcomes(&[(&too_much, "1 rejected insufficient_funds")]);
    assert_says(&bank.fails(&too_much), "nothing is paid so far, but dgt cannot check earlier runs");
}

#[test]
#[ignore = "slow"]
fn only_a_repeat_that_the_ledger_stops_is_called_safe() {
    let bank = Bank::new();
    bank.deploy_shop(None);
    bank.says("dgt proposal create dgt.dec.faucet=10 --key net/keys/admin.priv");
    for command in ["contract call shop 1 --pay 30 --hold fee", "dec faucet bob.pub 1"] {
        let advice = bank.loses_response(&format!("dgt {command} --key alice.priv"));
        assert!(!advice.contains("once") && !advice.contains("safely"), "{advice}");
        assert_says(&advice, "from anywhere else, it may take effect twice");
    }
    assert_says_all(&bank.loses_response(SEND), &["within 7 days it takes effect only once", "--tid auto-"]);
}

#[test]
#[ignore = "slow"]
fn a_note_is_not_taken_for_more_than_it_shows() {
    let bank = Bank::new();
    bank.open_joint("joint");
    let order = "dgt dec send bob.pub 10 --by joint.pub --key bank1.priv";
    let hold = "dgt dec hold H bob.pub 4 --key alice.priv --until";
    bank.loses_response(&format!("{order} --tid T"));
    bank.loses_response(&format!("{hold} 1d"));
    bank.expect_outcomes(&[(order, "0 awaiting_approval"), (&format!("{hold} 9d"), "1 incomplete")]);

    bank.loses_response(SEND);
    bank.expect_outcomes(&[(&format!("{SEND} --url {}", bank.without_lookups()), "0 unknown")]);
    for change in ["touch -d '1 day ago' $note", "echo damaged > $note"] {
        bank.says(&format!("for note in .dgt/unfinished/*; do {change}; done"));
        bank.expect_outcomes(&[(&format!("{SEND} --strict"), "1 refused strict")]);
    }
    assert_eq!(bank.balance("bob"), "10");
}

#[test]
#[ignore = "slow"]
fn a_retry_that_reports_only_exit_code_0_ends_the_attempt() {
    let bank = Bank::new();
    bank.loses_response(SEND);
    let retry = bank.says(&format!("{SEND} --url {}", bank.without_lookups()));
    assert_says(&retry, "cannot tell what the previous run did");
    assert_eq!(bank.balance("bob"), "10");
    bank.expect_outcomes(&[(SEND, "0 committed")]);
    assert_eq!(bank.balance("bob"), "20");
}

mod long {
    use tests::released::PREVIOUS;

    use super::*;

    #[test]
    #[ignore = "needs the previous release"]
    fn the_notes_of_the_previous_release_are_honoured() {
        let bank = Bank::new();
        let released = |command: &str| command.replacen("dgt", &PREVIOUS.dgt().display().to_string(), 1);
        let node = bank.0.client(0).url().to_owned();
        let holding_back =
            serve(move |request| if request.posts_batches() { Vec::new() } else { request.pass_to(&node) });
        bank.loses_response(&released(SEND));
        let other = |amount: &str| format!("dgt dec send bob.pub {amount} --tid T --key alice.priv");
        bank.fails(&released(&format!("{} --wait 1 --url {holding_back}", other("1"))));
        bank.expect_outcomes(&[(SEND, "0 already_done"), (&other("5000"), "1 unknown insufficient_funds")]);
        assert_eq!(bank.balance("bob"), "10");
    }
}
