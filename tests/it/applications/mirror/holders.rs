//! `ledger.balances_at` on a network whose tokens are older than their events.

use std::process::Command;

use tests::binary::run;
use tests::feed::{MIRROR, feed_command};
use tests::governance::{governed_under, keygen};
use tests::node::Home;
use tests::postgres::{Postgres, SUPERUSER};
use tests::released::PREVIOUS;
use tests::user::assert_says;

const UNDER_PROTOCOL_5: &str = "
    for name in bank1 bank2 bank3 consortium fund insurer dealer leaver buyer; do dgt keygen $name --key-dir .; done
    cp keys/admin.* .
    dgt dec emission coin.toml --key admin.priv
    token() { dgt dec token \"$@\" --key admin.priv; }
    token define BOND --decimals 2; token define ARTWORK12345 --unique
    token mint BOND 90000000000000.01 --to fund.pub; token mint BOND 300 --to insurer.pub
    token mint BOND 100 --to dealer.pub; token mint BOND 0.5 --to leaver.pub
    token mint ARTWORK12345 --item sunrise --to fund.pub
    dgt dec token transfer BOND 0.5 --to insurer.pub --key leaver.priv";

const UNDER_PROTOCOL_6: &str = "
    dgt proposal create dgt.protocol=6 --key admin.priv
    dgt dec token transfer BOND 40 --to buyer.pub --key dealer.priv
    dgt dec token transfer BOND 60 --to buyer.pub --key dealer.priv";

#[test]
#[ignore = "needs PostgreSQL and the previous release"]
fn a_released_mirror_gets_the_holders_who_have_not_moved_tokens_since_the_vote() {
    let (home, postgres) = (Home::new(), Postgres::start());
    let node = governed_under("5", &home, &[&keygen(&home, "admin", "secp256k1")], "1");
    let user = node.user();
    user.save("coin.toml", include_str!("../../../../cli/src/commands/dec/coin.toml"));
    user.ok(UNDER_PROTOCOL_5);
    let before_vote = node.client().head().height;
    user.ok(UNDER_PROTOCOL_6);
    let newest = node.client().head().height;

    postgres.psql(
        SUPERUSER,
        "CREATE ROLE feed LOGIN; CREATE ROLE guest LOGIN; CREATE ROLE analyst; CREATE DATABASE mirror OWNER feed",
    );
    let feed_as = |role: &str| -> Command {
        let database = postgres.url(MIRROR).replace("postgres@", &format!("{role}@"));
        let mut feed = feed_command(&home, node.client().url(), &database);
        feed.arg("--once");
        feed
    };
    let run_released = || run(home.at_home(PREVIOUS.dgt()).args(feed_as("feed").get_args())).ok();
    run_released();
    postgres.psql(
        MIRROR,
        "GRANT USAGE ON SCHEMA ledger TO analyst, guest;
        GRANT ALL ON ALL TABLES IN SCHEMA ledger TO guest; GRANT ALL ON ALL FUNCTIONS IN SCHEMA ledger TO guest;
        CREATE VIEW holdings AS
        SELECT height, balances.* FROM ledger.blocks, ledger.balances_at(height) balances WHERE token IS NOT NULL;
        GRANT SELECT ON ALL TABLES IN SCHEMA ledger, public TO analyst;
        REVOKE EXECUTE ON FUNCTION ledger.rows_at FROM PUBLIC",
    );
    let by_guest = [run(&mut feed_as("guest")), run(feed_as("guest").arg("--strict"))];
    let by_owner = run(feed_as("postgres").arg("--strict"));
    assert_eq!(by_owner.code, Some(0), "{by_owner:?}");
    assert!(by_owner.stderr.lines().all(|line| line.starts_with("note: ")), "{by_owner:?}");
    // The way back stays open, and does not bring the old functions back.
    run_released();

    let holdings = |height: u64| {
        let query = format!(
            "SET ROLE analyst; SELECT account, token, balance FROM holdings WHERE height = {height} ORDER BY token, balance"
        );
        ["fund", "insurer", "dealer", "buyer"].iter().fold(postgres.psql(MIRROR, &query), |rows, name| {
            rows.replace(user.ok(&format!("dgt dec account id {name}.pub")).trim(), name)
        })
    };
    let (item, unmoved) = ("fund|ARTWORK12345|1", "insurer|BOND|300.5\nfund|BOND|90000000000000.01");
    assert_eq!(holdings(newest), format!("{item}\ndealer|BOND|0\nbuyer|BOND|100\n{unmoved}"));
    assert_eq!(holdings(before_vote), format!("{item}\ndealer|BOND|100\n{unmoved}"));
    assert_eq!(
        postgres
            .psql(MIRROR, "SELECT has_function_privilege('analyst', 'ledger.rows_at'::regproc, 'EXECUTE')"),
        "f"
    );

    // A role that cannot correct the functions does not keep quiet about them.
    let [lenient, strict] = by_guest;
    assert_says(&lenient.stderr, "may not replace ledger.balances_at");
    lenient.ok();
    assert_says(&strict.failed(1), "--strict refuses this");
}
