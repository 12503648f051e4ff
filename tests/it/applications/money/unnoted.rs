//! A script keeps no note of its runs. Its retries rest on the ledger alone, so any home folder will do.

use tests::front::{response, serve};
use tests::user::assert_says;

use crate::applications::money::bank::Bank;

const SEND: &str = "dgt dec send bob.pub 10 --tid rent --key alice.priv";
const CALL: &str = "dgt contract call shop 1 --idempotency-key order --key alice.priv";

#[test]
#[ignore = "slow"]
fn a_retry_after_a_lost_response_takes_effect_once_from_any_home() {
    let bank = Bank::new();
    bank.deploy_shop(None);
    for command in [SEND, CALL] {
        let advice =
            bank.exits(3, &format!("{command} --wait 1 --url {}", bank.relay_that_loses_responses()));
        assert_says(&advice, "Run the same command again: with the same id, it takes effect only once");
        // Even root can create nothing below a file.
        for home in ["$PWD", "$PWD/new", "$PWD/coin.toml"] {
            bank.expect_outcomes(&[(&format!("HOME={home} {command}"), "0 already_done")]);
        }
    }
    assert_eq!(bank.balance("bob"), "10");
    assert!(!bank.0.user().file(".dgt/unfinished").exists());

    let other = SEND.replace("rent", "fee");
    assert_eq!(bank.says(&format!("HOME=$PWD/coin.toml {other}")), "");
    assert_eq!(bank.balance("bob"), "20");
}

#[test]
#[ignore = "slow"]
fn a_retry_that_cannot_read_its_id_is_unknown_and_pays_nothing() {
    let bank = Bank::new();
    let node = bank.0.client(0).url().to_owned();
    let without_lookups = serve(move |request| {
        if request.target().contains("/transfer?") {
            response("400 Bad Request")
        } else {
            request.pass_to(&node)
        }
    });
    let send = format!("{SEND} --url {without_lookups}");
    bank.expect_outcomes(&[
        (&send, "0 committed"),
        (&send, "3 unknown transfer_id_used"),
        (SEND, "0 already_done"),
    ]);
    assert_eq!(bank.balance("bob"), "10");
}
