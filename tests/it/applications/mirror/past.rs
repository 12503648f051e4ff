//! A chain that spans a year's end, as the node and the mirror tell its past.

use serde_json::Value;
use tests::client::Client;
use tests::feed::{MIRROR, Mirrored};
use tests::node::{Home, Start};
use tests::page::Page;
use tests::postgres::Postgres;
use tests::testnet::free_ports;
use tests::tools::at_another_time;
use tests::user::{User, assert_says};
use tests::wait::now_ms;
use txfamilies::container::timestamp;

use super::zones::{CASES, SESSIONS, assert_mirror_finds};

/// When the node runs, and what is done then. `pay N` gives bob so many coins.
const HISTORY: [(&str, &str); 7] = [
    (
        "2025-10-20T09:00:00Z",
        "for name in member bank1 bank2 bank3 admin consortium alice bob; do dgt keygen $name --key-dir .; done
         dgt dec emission coin.toml --key $DGT_HOME/keys/admin.priv
         for bank in 1 2; do dgt dec payout sale 1000 --to alice.pub --tid first --for-approval --key bank$bank.priv; done
         dgt container create loans 'id LONG PRIMARY KEY, amount DECIMAL(12,2)'
         dgt container create rates 'ts TIMESTAMP PRIMARY KEY, rate LONG' --keep 30d
         for id in 1 2 3; do dgt container put loans id=$id amount=$id.50; done
         dgt container put rates ts=2025-10-20 rate=1; pay 1",
    ),
    (
        "2025-11-15T09:00:00Z",
        "dgt container delete loans 2; dgt container put rates ts=2025-11-15 rate=2; pay 2; pay 0.5",
    ),
    (
        "2025-11-30T23:50:00Z",
        "dgt container alter loans --add 'branch STRING'; dgt container put loans id=4 amount=4 branch=north; pay 4",
    ),
    (
        "2025-12-10T09:00:00Z",
        "dgt container alter rates --keep 365d; dgt container put rates ts=2025-12-10 rate=3
         dgt container alter loans --rename amount=principal; dgt container put loans id=2 principal=9; pay 8",
    ),
    ("2025-12-31T23:30:00Z", "dgt container put loans id=1 principal=0 branch=south; pay 16"),
    (
        "2026-01-01T00:10:00Z",
        "dgt container delete loans 3; dgt container alter rates --keep 25d --force; dgt container sweep rates; pay 32",
    ),
    ("2026-03-02T09:00:00Z", "dgt container put rates ts=2026-03-01 rate=4; pay 64"),
];

/// An instant, and how many loans and rates there were.
const INSTANTS: [(&str, usize, usize); 10] = [
    ("2025-10-31", 3, 1),
    ("2025-11-15T08:59:59Z", 3, 1),
    ("2025-11-15T11:00+01:00", 2, 2),
    ("2025-11-30[Europe/Berlin]", 2, 2),
    ("2025-11-30", 3, 1),
    ("2025-12-24", 4, 2),
    ("2025-12-31[Europe/Berlin]", 4, 2),
    ("2025-12-31", 4, 2),
    ("2025-12-31[America/New_York]", 3, 1),
    ("2026-03-02", 3, 1),
];

fn lived() -> Mirrored {
    let home = Home::new();
    home.user().save("coin.toml", include_str!("../../../../cli/src/commands/dec/coin.toml"));
    for (time, script) in HISTORY {
        let seconds = (timestamp::parse(time).unwrap() - now_ms().cast_signed()) / 1_000;
        let clock = at_another_time(&format!("{seconds:+}"));
        let node = Start::under(&home, &clock).serve();
        let pay = "pay() { dgt dec send bob.pub $1 --tid pay-$1 --key alice.priv; }";
        node.operator().under(clock).ok(&format!("{pay}\n{script}"));
        node.stop();
    }
    let postgres = Postgres::start();
    postgres.create_database(MIRROR);
    let client = Client::new(&format!("http://127.0.0.1:{}", free_ports(1)));
    let mut site = Mirrored { node: None, client, home, postgres };
    site.start_node();
    site.user().ok("dgt keygen member");
    site
}

fn node_rows(user: &User, container: &str, moment: &str) -> Vec<String> {
    let csv = user.ok(&format!("dgt container export {container} --at '{moment}'"));
    csv.lines().skip(1).map(|line| line.trim_end_matches(',').to_owned()).collect()
}

/// `None` if the node refuses the text.
fn height_at_node(node: &Client, moment: &str) -> Option<i64> {
    let encoded = String::from_iter(moment.bytes().map(|byte| format!("%{byte:02X}")));
    let response = node.try_get(&format!("/blocks?limit=1&head={encoded}")).unwrap();
    assert!(response.status < 500, "{moment}: {response:?}");
    response.json()["data"][0]["header"]["block_num"].as_str().map(|height| height.parse().unwrap())
}

mod long {
    use super::*;

    #[test]
    #[ignore = "needs PostgreSQL and faketime"]
    fn node_and_mirror_have_the_same_rows_at_each_instant_and_statements_join_up() {
        let site = lived();
        let user = site.user();
        // The network has been idle since, so the node knows that this day is over. The mirror needs a later block.
        assert_eq!(user.ok("dgt dec balance bob.pub --at 2026-06-30"), "127.5\n");
        site.sync();
        site.assert_refuses("SELECT ledger.height_at('2026-06-30')", "may still get blocks");
        user.ok("dgt bgt set today 1");
        site.sync();

        let heights =
            Vec::from_iter(CASES.split_whitespace().map(|text| (text, height_at_node(&site.client, text))));
        assert_mirror_finds(&site.postgres, MIRROR, SESSIONS[0], &heights);

        let bob = user.ok("dgt dec account id bob.pub").trim().to_owned();
        for (moment, loans, rates) in INSTANTS {
            let mirrored = |cells: &str, table: &str| -> Vec<String> {
                let rows = site.sql(&format!(
                    "SET timezone = 'Asia/Tokyo';
                 SELECT concat_ws(',', {cells}) FROM ledger.rows_at(NULL::containers.{table}, '{moment}') ORDER BY 1"
                ));
                rows.lines().map(str::to_owned).collect()
            };
            let found = [node_rows(&user, "loans", moment), node_rows(&user, "rates", moment)];
            let ts = r#"to_char(ts AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS.MS"Z"'), rate"#;
            assert_eq!(
                found,
                [mirrored("id, principal, branch", "loans"), mirrored(ts, "rates")],
                "{moment}"
            );
            assert_eq!(found.map(|rows| rows.len()), [loans, rates], "{moment}");

            let balance = site
                .sql(&format!("SELECT balance FROM ledger.balances_at('{moment}') WHERE account = '{bob}'"));
            assert_eq!(
                user.ok(&format!("dgt dec balance bob.pub --at '{moment}'")).trim(),
                balance,
                "{moment}"
            );
        }

        let months = ["2025-10-31", "2025-11-30", "2025-12-31", "2026-01-31", "2026-02-28", "2026-03-31"];
        for (zone, closing) in [
            ("", ["1", "7.5", "31.5", "63.5", "63.5", "127.5"]),
            ("[Europe/Berlin]", ["1", "3.5", "15.5", "63.5", "63.5", "127.5"]),
        ] {
            let mut balance = Value::from("0");
            for (last, closing) in months.into_iter().zip(closing) {
                let first = format!("{}01", &last[..8]);
                let statement = user
                    .json(&format!("dgt dec statement bob.pub --from '{first}{zone}' --to '{last}{zone}'"));
                assert_eq!(statement["opening_balance"], balance, "{last}{zone}");
                balance = statement["closing_balance"].clone();
                assert_eq!(balance, closing, "{last}{zone}");
            }
        }

        user.follow(&Page::read("docs/build/past.md").all("console"));
        assert_says(&site.sql(&Page::read("docs/build/postgresql.md").block("past")), "\n4|16.50\n");

        user.ok("dgt container drop loans && dgt container create loans 'id STRING PRIMARY KEY' && dgt bgt inc today 1");
        site.sync();
        assert_eq!(node_rows(&user, "loans", "2025-12-31").len(), 4);
        site.assert_refuses(
            "SELECT * FROM ledger.rows_at(NULL::containers.loans, '2025-12-31')",
            "did not exist at block",
        );
        site.assert_refuses("SELECT ledger.height_at('2025-10-19')", "had not begun");
    }
}
