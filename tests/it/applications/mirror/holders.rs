//! `ledger.balances_at` on a network whose tokens are older than their events.

use std::process::Command;

use tests::binary::run;
use tests::feed::{MIRROR, feed_command};
use tests::governance::governed_under;
use tests::load::fresh;
use tests::money::{Payer, emission};
use tests::node::Home;
use tests::postgres::{Postgres, SUPERUSER};
use tests::user::assert_says;
use txfamilies::dec::{self, Order, Quantity, TokenKind};
use txfamilies::settings::propose;

#[test]
#[ignore = "needs PostgreSQL"]
fn an_older_mirror_gets_the_holders_who_have_not_moved_tokens_since_the_vote() {
    let (home, postgres) = (Home::new(), Postgres::start());
    let [admin, fund, insurer, dealer, leaver, buyer] = std::array::from_fn(Payer::numbered);
    let node = governed_under("5", &home, &[&admin.key.public_key().to_string()], "1");
    let give = |signer: &Payer, command: dec::Command| {
        node.client().commit(&fresh(&signer.key, [signer.gives(command).1]));
    };
    let [bond, artwork] = ["BOND", "ARTWORK12345"].map(|name| move || name.parse().unwrap());
    let amount = |text: &str| Quantity::Amount(text.parse().unwrap());
    let transfer = |from: &Payer, to: &Payer, bonds: &str| {
        let order =
            Order::TokenTransfer { token: bond(), to: to.account, quantity: amount(bonds), price: None };
        give(from, order.into());
    };
    give(&admin, emission(admin.account));
    for (token, kind) in [(bond(), TokenKind::Fungible { decimals: 2 }), (artwork(), TokenKind::Unique)] {
        give(&admin, Order::TokenDefine { token, kind, cap: None }.into());
    }
    for (token, holder, quantity) in [
        (bond(), &fund, amount("90000000000000.01")),
        (bond(), &insurer, amount("300")),
        (bond(), &dealer, amount("100")),
        (bond(), &leaver, amount("0.5")),
        (artwork(), &fund, Quantity::Item("sunrise".parse().unwrap())),
    ] {
        give(&admin, Order::TokenMint { token, to: holder.account, quantity }.into());
    }
    transfer(&leaver, &insurer, "0.5");
    let before_vote = node.client().head().height;
    node.client().commit(&fresh(&admin.key, [propose("dgt.protocol", "6", "")]));
    transfer(&dealer, &buyer, "40");
    transfer(&dealer, &buyer, "60");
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
    run(&mut feed_as("feed")).ok();
    // A feed recognizes the old functions by the lack of this one.
    postgres.psql(MIRROR, "DROP FUNCTION ledger.clock_unit");
    postgres.psql(
        MIRROR,
        "GRANT USAGE ON SCHEMA ledger TO analyst, guest;
        GRANT ALL ON ALL TABLES IN SCHEMA ledger TO guest; GRANT ALL ON ALL FUNCTIONS IN SCHEMA ledger TO guest;
        CREATE VIEW holdings AS
        SELECT height, balances.* FROM ledger.blocks, ledger.balances_at(height) balances WHERE token IS NOT NULL;
        GRANT SELECT ON ALL TABLES IN SCHEMA ledger, public TO analyst;
        REVOKE EXECUTE ON FUNCTION ledger.rows_at FROM PUBLIC",
    );
    let by_guest = [run(feed_as("guest").arg("--strict=false")), run(&mut feed_as("guest"))];
    let by_owner = run(feed_as("postgres").arg("--strict"));
    assert_eq!(by_owner.code, Some(0), "{by_owner:?}");
    assert!(by_owner.stderr.lines().all(|line| line.starts_with("note: ")), "{by_owner:?}");

    let holdings = |height: u64| {
        let query = format!(
            "SET ROLE analyst; SELECT account, token, balance FROM holdings WHERE height = {height} ORDER BY token, balance"
        );
        let holders = [("fund", &fund), ("insurer", &insurer), ("dealer", &dealer), ("buyer", &buyer)];
        holders.iter().fold(postgres.psql(MIRROR, &query), |rows, (name, holder)| {
            rows.replace(&holder.account.to_string(), name)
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
    assert_says(&strict.failed(1), "may not replace ledger.balances_at");
}
