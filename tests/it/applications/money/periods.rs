//! The days and instants that begin and end statements, reads and holds, and histories that begin late.

use serde_json::{Value, json};
use tests::user::assert_says;
use tests::wait::until;
use txfamilies::container::timestamp::format as instant;
use txfamilies::dec::{Order, Quantity, TokenId, TokenKind};

use crate::applications::money::bank::{Bank, ticket};

/// Pays 1 to bob, and returns the time of the payment's block.
fn pay(bank: &Bank) -> i64 {
    let height = bank.0.client(0).head().height;
    bank.says(&format!("dgt dec send bob.pub 1 --tid after-{height} --key alice.priv"));
    time_of(&bank.0.client(0).get("/dag?limit=1")["data"][0])
}

fn time_of(block: &Value) -> i64 {
    block["time_ms"].as_str().unwrap().parse().unwrap()
}

#[test]
fn a_time_includes_the_whole_second_in_which_it_is_printed() {
    let bank = Bank::new();
    let user = bank.0.user();
    let paid_ms = until("a payment is within a second", || pay(&bank), |time_ms| time_ms % 1_000 > 0);
    let newest = user.json("dgt dec history bob.pub")[0].take();
    let printed = newest["time"].as_str().unwrap();
    // A second can be read once a later block exists.
    let next_second_ms = (paid_ms / 1_000 + 1) * 1_000;
    let write = || {
        user.ok("dgt dec send bank1.pub 0.01 --tid $(date +%s%N) --key alice.priv");
        time_of(&bank.0.client(0).get("/dag?limit=1")["data"][0])
    };
    until("a block is in a later second", write, |time_ms| *time_ms >= next_second_ms);

    assert_eq!(user.json(&format!("dgt dec balance bob.pub --at {printed}"))["balance"], newest["balance"]);
    let before = user.json(&format!("dgt dec statement bob.pub --to {printed}"));
    let after = user.json(&format!("dgt dec statement bob.pub --from {}Z", &instant(next_second_ms)[..19]));
    assert_eq!([&before["closing_balance"], &after["opening_balance"]], [&newest["balance"]; 2]);

    // The day is not over, and nothing else is wrong with this end.
    let error = bank.fails("dgt dec statement bob.pub --to 2099-12-31T23:59:59");
    assert!(error.contains("may still get blocks") && !error.contains("omits"), "{error}");
}

#[test]
fn a_route_takes_at_for_head() {
    let bank = Bank::new();
    let (node, paid_ms) = (bank.0.client(0), pay(&bank));
    let (path, chosen) = (format!("/dec/accounts/{}", bank.account("bob")), node.head());
    pay(&bank);
    for at in [instant(paid_ms), chosen.height.to_string(), chosen.id.clone()] {
        let read = node.get(&format!("{path}?at={at}"));
        assert_eq!([&read["data"]["balance"], &read["head"]], ["1", chosen.id.as_str()]);
    }
    for (path, code) in [(format!("{path}?at=1&head=2"), 160), ("/topology?at=1".to_owned(), 163)] {
        assert_eq!(node.try_get(&path).unwrap().json()["error"]["code"], code, "{path}");
    }
}

#[test]
fn a_statement_names_its_account_and_period_and_has_the_times_of_its_zone() {
    let bank = Bank::new();
    pay(&bank);
    let printed = |flags: &str| {
        bank.named(
            &bank
                .0
                .user()
                .ok(&format!("dgt dec statement bob.pub --from '2020-01-01[Asia/Kolkata]' {flags}")),
        )
    };
    let table = printed("");
    let height = bank.0.client(0).head().height;
    let title = format!("Statement of <bob>, in coins, from 2020-01-01[Asia/Kolkata] to block {height}\n");
    assert!(table.starts_with(&title) && table.matches("+05:30").count() == 2, "{table}");
    assert_eq!(printed("-F csv").matches("Z,").count(), 2);
    assert_eq!(printed("-F csv --zone Asia/Tokyo").matches("+09:00,").count(), 2);
    assert_says(&printed("-F json"), r#""from":"2020-01-01[Asia/Kolkata]""#);
}

#[test]
fn a_period_that_ends_before_it_begins_is_refused_also_between_two_blocks() {
    let bank = Bank::new();
    let (first_ms, second_ms) = (pay(&bank), pay(&bank));
    let period = format!("--from {} --to {}", instant(second_ms), instant(first_ms));
    assert_says(&bank.refuses(&format!("dgt dec statement bob.pub {period}")), "begins after its end");
    assert_says(&bank.refuses(&format!("dgt export blocks {period}")), "--from is later than --to");
}

#[test]
fn an_unused_account_has_a_statement() {
    let statement = Bank::new().0.user().json("dgt dec statement bob.pub");
    assert_eq!(
        [&statement["opening_balance"], &statement["closing_balance"], &statement["lines"]],
        [&json!("0"), &json!("0"), &json!([])]
    );
}

#[test]
fn a_hold_ends_at_a_day_or_an_instant_as_a_read_does() {
    let bank = Bank::new();
    let year = &instant(pay(&bank) + 366 * 86_400_000)[..4];
    let forms = [
        ("", "T23:59:59.999Z"),
        ("[Asia/Tokyo]", "T14:59:59.999Z"),
        ("T17:00+01:00", "T16:00:00.000Z"),
        (" 17:00", "T17:00:00.000Z"),
    ];
    for (number, (given, _)) in forms.iter().enumerate() {
        bank.says(&format!(
            "dgt dec hold h{number} bob.pub 1 --until '{year}-01-02{given}' --tid h{number} --key alice.priv"
        ));
    }
    let account = bank.0.client(0).get(&format!("/dec/accounts/{}", bank.account("alice")));
    for (number, (_, meant)) in forms.iter().enumerate() {
        let mut holds = account["data"]["holds"].as_array().unwrap().iter();
        let hold = holds.find(|hold| hold["name"] == format!("h{number}")).unwrap();
        assert_eq!(
            instant(hold["until_ms"].as_str().unwrap().parse().unwrap()),
            format!("{year}-01-02{meant}")
        );
    }
    for (given, cause) in [("2099-01-02[Asia/Tokio]", "unknown time zone"), ("17", "expected a time")] {
        let ran = bank.run(&format!("dgt dec hold h bob.pub 1 --until '{given}' --tid h --key alice.priv"));
        assert_says(&ran.failed(2), cause);
    }
}

/// Alice and bob get bonds before the vote for protocol 6. After it, alice gives some to bank2.
fn with_older_holders() -> Bank {
    let bank = Bank::under_protocol(5);
    let token: TokenId = "BOND".parse().unwrap();
    let kind = TokenKind::Fungible { decimals: 0 };
    bank.commit("bank1", &ticket("define", Order::TokenDefine { token: token.clone(), kind, cap: None }));
    for holder in ["alice", "bob"] {
        let (to, quantity) = (bank.account(holder), Quantity::Amount(100.into()));
        bank.commit("bank1", &ticket(holder, Order::TokenMint { token: token.clone(), to, quantity }));
    }
    bank.says(
        "set -e
        for number in 6 7; do dgt proposal create dgt.protocol=$number --key net/keys/admin.priv; done
        dgt dec token transfer BOND 40 --to bank2.pub --tid bonds --key alice.priv",
    );
    bank
}

#[test]
fn a_history_of_tokens_that_lacks_their_arrival_is_an_error() {
    let bank = with_older_holders();
    assert_says(&bank.refuses("dgt dec history bob.pub --token BOND"), "has held 100 BOND since before");
    let accepted = bank.says("dgt dec history alice.pub --token BOND --strict=false");
    assert_says(&accepted, "warning: the history is incomplete");
    assert_says(&bank.fails("dgt dec history alice.pub --token BOND"), "already held BOND");
    for complete in ["bank2", "bank1"] {
        assert_eq!(bank.says(&format!("dgt dec history {complete}.pub --token BOND --strict")), "");
    }
    let first = bank.0.client(0).head().height;
    let statement = bank.0.user().json(&format!("dgt dec statement bob.pub --token BOND --from {first}"));
    assert_eq!([&statement["opening_balance"], &statement["closing_balance"]], ["100", "100"]);
}

mod long {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn a_statement_of_many_pages_needs_no_temporary_file() {
        let mut bank = Bank::new();
        bank.says(
            "for amount in $(seq 24); do dgt dec send bob.pub $amount --tid $amount --key alice.priv; done",
        );
        let whole = bank.0.user().ok("dgt dec statement bob.pub -F csv");
        assert_eq!(whole.lines().count(), 27);
        bank.0.stop(0);
        bank.0.start_with(0, &["--set", "api.limits.page_default=1", "--set", "api.limits.page_max=1"]);
        bank.0.wait_ready();
        assert_eq!(bank.0.user().ok("TMPDIR=/nonexistent dgt dec statement bob.pub -F csv"), whole);
    }
}
