//! The views `ledger.payments` and `ledger.token_moves`.

use std::process::Command as Process;

use ledger_types::contract::{self, Callee, Contract};
use tests::binary::run;
use tests::feed::{MIRROR, feed_command};
use tests::load::{fresh, signed};
use tests::money::{Payer, emission, pay, payout};
use tests::notes::{call, define, definition, module, store};
use tests::page::Page;
use tests::postgres::{Postgres, SUPERUSER};
use tests::testnet::Testnet;
use tests::user::assert_says;
use tests::wait::now_ms;
use txfamilies::dec::{
    AccountId, AccountOptions, Command, Decimal, Instruction, Order, Payload, Quantity, Settlement, Signers,
    Ticket, TokenKind, Trade, TradeTerms,
};

const DAY_MS: u64 = 86_400_000;

/// Each of `signers` approves an order of the account `by`.
fn order(network: &Testnet, signers: &[&Payer], by: &Payer, tid: &str, instruction: impl Into<Instruction>) {
    let ticket = Ticket { by: Some(by.account), tid: tid.parse().ok(), ..Ticket::new(instruction, now_ms()) };
    for signer in signers {
        network.commit(0, &fresh(&signer.key, [ticket.transaction(signer.account)]));
    }
}

fn give(network: &Testnet, signer: &Payer, command: Command) {
    network.commit(0, &fresh(&signer.key, [signer.gives(command).1]));
}

fn feed(network: &Testnet, database: &str) -> Process {
    let mut feed = feed_command(network.home(0), network.client(0).url(), database);
    feed.arg("--once");
    feed
}

fn hold(name: &str, payee: &Payer, coins: u64) -> Order {
    let (name, until_ms) = (name.parse().unwrap(), now_ms() + DAY_MS);
    Order::Hold { name, payee: payee.account, amount: coins.into(), until_ms, arbiter: None }
}

/// A contract with 100 coins pays 12 and 0.5 in one transaction. Returns its account.
fn let_a_contract_pay(network: &Testnet, payee: &Payer) -> AccountId {
    let code = module(include_str!("../contracts/relay.wat"));
    store(network, &code);
    define(network, "relay", &Contract { calls: Callee::ALL.into(), ..definition("relay", &code) });
    let account = AccountId::of_key(&contract::signer("relay"));
    give(network, &Payer::voter_of(network), payout(account, 100));
    let payments = [1_200, 50].map(|cents| {
        let payload = Payload::new(pay(payee.account, cents), now_ms()).transaction(account).payload;
        [b"d", &u16::try_from(payload.len()).unwrap().to_le_bytes()[..], &payload].concat()
    });
    network.commit(0, &signed(&[call("relay", payments.concat())]));
    account
}

#[test]
#[ignore = "needs PostgreSQL"]
fn each_movement_is_one_row_and_the_rows_add_up_to_the_balances() {
    let (network, postgres) = (&Testnet::start(1, 1), Postgres::start());
    let admin = Payer::voter_of(network);
    let [seller, buyer, maker, checker] = &[0, 1, 2, 3].map(Payer::numbered);
    let owners = Some(Signers { needed: 2, members: vec![maker.account, checker.account] });
    give(network, &admin, emission(admin.account));
    give(network, buyer, Command::Open { options: AccountOptions::default(), owners });
    give(network, &admin, payout(buyer.account, 5_000));
    let buys = |tid: &str, it: Instruction| order(network, &[maker, checker], buyer, tid, it);
    let sells = |tid: &str, it: Instruction| order(network, &[seller], seller, tid, it);

    buys("rent '\"ä", pay(seller.account, 120_050).into());
    order(network, &[maker], buyer, "only-approved", pay(seller.account, 700));
    sells("to-itself", pay(seller.account, 100).into());
    for (name, coins) in [("kept", 10), ("released", 20), ("refunded", 30)] {
        buys(name, hold(name, seller, coins).into());
    }
    let settle = |how, name: &str| {
        let (name, payer, payee) = (name.parse().unwrap(), buyer.account, seller.account);
        Order::Settle { how, name, payer, payee, made_by: None }.into()
    };
    buys("release", settle(Settlement::Release, "released"));
    sells("refund", settle(Settlement::Refund, "refunded"));

    let [bond, art] = ["BOND27", "ART"].map(|name| move || name.parse().unwrap());
    let (amount, item) =
        (|it| Quantity::Amount(Decimal::of(it, 1)), || Quantity::Item("-1".parse().unwrap()));
    for (tid, order) in [
        ("d1", Order::TokenDefine { token: bond(), kind: TokenKind::Fungible { decimals: 2 }, cap: None }),
        ("d2", Order::TokenDefine { token: art(), kind: TokenKind::Unique, cap: None }),
        ("m1", Order::TokenMint { token: bond(), to: seller.account, quantity: amount(1_000) }),
        ("m2", Order::TokenMint { token: art(), to: seller.account, quantity: item() }),
        ("gift", Order::TokenTransfer { token: art(), to: buyer.account, quantity: item(), price: None }),
        ("burn", Order::TokenBurn { token: bond(), quantity: amount(25) }),
    ] {
        sells(tid, order.into());
    }
    let terms = TradeTerms { token: bond(), quantity: amount(400), price: 3_000.into() };
    let offer = Trade::Offer { buyer: buyer.account, terms: terms.clone(), until_ms: now_ms() + DAY_MS };
    sells("only-offered", offer.clone().into());
    sells("sale", offer.into());
    buys("purchase", Trade::Accept { seller: seller.account, offer: "sale".parse().unwrap(), terms }.into());
    let relay = let_a_contract_pay(network, seller);

    run(&mut feed(network, &postgres.url(SUPERUSER))).ok();
    let parties = [("seller", seller.account), ("buyer", buyer.account), ("relay", relay)];
    let sql = |query: &str| {
        let answer = postgres.psql(SUPERUSER, query);
        parties.iter().fold(answer, |answer, (name, account)| answer.replace(&account.to_string(), name))
    };
    let rows = |view: &str, more: &str| {
        let columns = format!("payer, payee, amount, verb, transfer_id, {more}");
        sql(&format!("SELECT {columns} FROM ledger.{view} ORDER BY height, position, number"))
    };
    let payments = [
        "sale|buyer|5000|send||",
        "buyer|seller|1200.5|send|rent '\"ä|",
        "buyer|hold|10|hold|kept|seller",
        "buyer|hold|20|hold|released|seller",
        "buyer|hold|30|hold|refunded|seller",
        "hold|seller|20|release|release|buyer",
        "hold|buyer|30|refund|refund|seller",
        "buyer|seller|3000|accept|purchase|",
        "sale|relay|100|send||",
        "relay|seller|12|send||",
        "relay|seller|0.5|send||",
    ];
    assert_eq!(rows("payments", "hold_party"), payments.join("\n"));
    let moves = [
        "supply|seller|100|token_mint|m1|BOND27|",
        "supply|seller|1|token_mint|m2|ART|-1",
        "seller|buyer|1|token_transfer|gift|ART|-1",
        "seller|supply|2.5|token_burn|burn|BOND27|",
        "seller|buyer|40|accept|sale|BOND27|",
    ];
    assert_eq!(rows("token_moves", "token, item"), moves.join("\n"));
    let trade = "SELECT p.amount, m.amount, family, now() - time < '10 min'
        FROM ledger.payments p JOIN ledger.token_moves m USING (transaction, time)
        JOIN ledger.transactions ON id = transaction";
    assert_eq!(sql(trade), "3000|40|dgt_trade|t");

    let statement = Page::read("docs/build/postgresql.md").block("statement");
    for (name, account) in parties {
        let last = sql(&format!("\\set account {account}\n{statement}"));
        let balance = last.rsplit('|').next().unwrap().parse::<Decimal>().unwrap().to_string();
        let known = network.client(0).get(&format!("/dec/accounts/{account}"));
        assert_eq!(known["data"]["balance"], balance, "{name}");
    }
}

/// 20,000 transfers among 500 accounts. A tenth are of 100 tokens.
const MANY_EVENTS: &str = "
    INSERT INTO ledger.events
    SELECT 10 + n / 10, n % 10, side, CASE n % 10 WHEN 0 THEN 'dec/holding' ELSE 'dec/balance' END,
        format($$[{\"key\": \"account\", \"value\": \"a%s\"}, {\"key\": \"change\", \"value\": \"%s\"},
            {\"key\": \"balance\", \"value\": \"5\"}, {\"key\": \"with\", \"value\": \"a%s\"},
            {\"key\": \"verb\", \"value\": \"send\"}, {\"key\": \"token\", \"value\": \"T%s\"}]$$,
            n % (499 + side), 10 * side - 5, n % (500 - side), n / 10 % 100)::jsonb, ''
    FROM generate_series(0, 19999) n, generate_series(0, 1) side;
    ANALYZE ledger.events";

mod long {
    use super::*;

    #[test]
    #[ignore = "needs PostgreSQL"]
    fn an_older_mirror_gets_the_views_with_its_owner_and_its_readers() {
        let (mut network, postgres) = (Testnet::create(1, 1), Postgres::start());
        network.start_all();
        let (admin, shop) = (Payer::voter_of(&network), Payer::numbered(1));
        give(&network, &admin, emission(admin.account));
        give(&network, &admin, payout(shop.account, 300));
        postgres.psql(
            SUPERUSER,
            "CREATE ROLE feed LOGIN; CREATE ROLE guest LOGIN; CREATE ROLE \"the analyst\"; CREATE ROLE clerk;
            CREATE DATABASE mirror OWNER feed",
        );
        let feed_as =
            |role: &str| feed(&network, &postgres.url(MIRROR).replace("postgres@", &format!("{role}@")));
        let sql = |script: &str| postgres.psql(MIRROR, script);
        run(&mut feed_as("feed")).ok();
        sql(
            "DROP VIEW ledger.movements CASCADE; DROP INDEX ledger.payments_by_payer, ledger.payments_by_payee",
        );
        sql("GRANT USAGE ON SCHEMA ledger TO \"the analyst\", clerk, guest;
            GRANT SELECT ON ALL TABLES IN SCHEMA ledger TO \"the analyst\";
            GRANT SELECT ON ledger.blocks, ledger.transactions TO clerk;
            GRANT ALL ON ALL TABLES IN SCHEMA ledger TO guest;
            GRANT ALL ON ALL FUNCTIONS IN SCHEMA ledger TO guest;
            CREATE VIEW ledger.payments AS SELECT 'ours' AS whose");

        // Neither a lack of rights nor a name that is taken stops the feed.
        for (role, cause) in [("guest", "permission denied"), ("feed", "\"payments\" already exists")] {
            give(&network, &shop, pay(admin.account, 100));
            let warning = run(feed_as(role).arg("--strict=false")).stderr;
            assert!(warning.contains("cannot be added") && warning.contains(cause), "{warning}");
            assert_eq!(sql("SELECT block FROM ledger.cursor"), network.client(0).head().id, "{warning}");
        }
        sql(
            "ALTER VIEW ledger.payments RENAME TO our_payments; CREATE PUBLICATION everything FOR ALL TABLES",
        );

        // A long report does not hold the feed up.
        let report = postgres.hold(MIRROR, "SELECT FROM ledger.events, ledger.transactions, ledger.blocks");
        assert_says(&run(&mut feed_as("postgres")).stderr, "ledger.token_moves have been added");
        drop(report);
        assert_eq!(run(&mut feed_as("feed")).stderr, "");
        assert_eq!(sql("SELECT viewowner FROM pg_views WHERE viewname = 'payments'"), "feed");
        let refused = postgres.try_psql(MIRROR, "SET ROLE clerk; TABLE ledger.payments");
        assert_says(&refused.failed(3), "permission denied");

        give(&network, &shop, pay(admin.account, 725));
        run(&mut feed_as("feed")).ok();
        let amounts = "SELECT amount FROM ledger.payments ORDER BY height; TABLE ledger.token_moves";
        assert_eq!(sql(&format!("SET ROLE \"the analyst\"; {amounts}")), "300\n1\n1\n7.25");
    }

    #[test]
    #[ignore = "needs PostgreSQL"]
    fn a_query_for_one_account_or_token_reads_only_its_events() {
        let postgres = Postgres::start();
        postgres.psql(SUPERUSER, &tests::node::Home::new().user().ok("dgt feed --sql"));
        postgres.psql(SUPERUSER, MANY_EVENTS);
        for (view, condition, indexes) in [
            ("payments", "'a7' IN (payer, payee)", ["payer", "payee"].as_slice()),
            ("payments", "'unknown' IN (payer, payee)", &["payer", "payee"]),
            ("payments", "payer = 'a7' AND transfer_id = 'rent'", &["payer"]),
            ("token_moves", "'a7' IN (payer, payee)", &["payer", "payee"]),
            ("token_moves", "token = 'T7'", &["token"]),
        ] {
            for order in ["", "ORDER BY height DESC LIMIT 10"] {
                let query = format!("EXPLAIN SELECT * FROM ledger.{view} WHERE {condition} {order}");
                let plan = postgres.psql(SUPERUSER, &query);
                assert!(
                    indexes.iter().all(|it| plan.contains(&format!("{view}_by_{it}"))),
                    "{query}\n{plan}"
                );
            }
        }
    }
}
