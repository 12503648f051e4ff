//! The hold, the invoice and the run of a payment, which a node's history and the mirror must name alike.

use std::process::Command as Process;

use ledger_types::contract::{self, Callee, Contract};
use tests::binary::run;
use tests::feed::feed_command;
use tests::money::{Payer, batches, emission, payout};
use tests::notes::{call, define, definition, module, store};
use tests::postgres::{Postgres, SUPERUSER};
use tests::testnet::Testnet;
use tests::wait::now_ms;
use txfamilies::UnsignedTransaction;
use txfamilies::dec::{
    AccountId, Command, Invoice, Listing, Order, Payload, Purchase, Run, RunLine, Settlement, Ticket,
};

const DAY_MS: u64 = 86_400_000;

struct Shop {
    network: Testnet,
    seller: Payer,
    buyer: Payer,
}

impl Shop {
    fn on(network: Testnet) -> Self {
        let (admin, [seller, buyer]) = (Payer::voter_of(&network), [0, 1].map(Payer::numbered));
        let shop = Self { network, seller, buyer };
        shop.commit([emission(admin.account), payout(shop.buyer.account, 1_000)].map(|it| admin.gives(it)));
        shop
    }

    /// Commits the transactions in one block.
    fn commit<'a>(&self, transactions: impl IntoIterator<Item = (&'a Payer, UnsignedTransaction)>) {
        self.network.commit(0, &batches(transactions)[0]);
    }

    fn hold(&self, name: &str, coins: u64, arbiter: Option<AccountId>) -> Command {
        let (name, payee, until_ms) = (name.parse().unwrap(), self.seller.account, now_ms() + DAY_MS);
        Order::Hold { name, payee, amount: coins.into(), until_ms, arbiter }.into()
    }

    fn settle(&self, how: Settlement, name: &str) -> Command {
        let (name, payer, payee) = (name.parse().unwrap(), self.buyer.account, self.seller.account);
        Order::Settle { how, name, payer, payee, made_by: None }.into()
    }

    fn target(&self, name: &str) -> AccountId {
        AccountId::of_target(&self.seller.key.public_key(), &name.parse().unwrap())
    }

    fn sell(&self, name: &str, number: &str) -> Command {
        let listing = Listing { name: name.parse().unwrap(), price: 12.into(), texts: [].into() };
        Order::Target { id: self.target(name), listing, invoice: Some(invoice(number)) }.into()
    }

    fn buy(&self, name: &str, number: &str) -> Command {
        let purchase = Some(Purchase { target: self.target(name), number: number.parse().ok() });
        Order::Pay { to: self.seller.account, amount: 12.into(), purchase }.into()
    }

    /// The buyer holds and releases 1 coin, and buys something. Both have this name.
    fn trade(&self, name: &str) {
        self.commit([self.buyer.gives(self.hold(name, 1, None)), self.seller.gives(self.sell(name, name))]);
        self.commit(
            [self.settle(Settlement::Release, name), self.buy(name, name)].map(|it| self.buyer.gives(it)),
        );
    }

    fn feed(&self, database: &str) -> Process {
        let mut feed = feed_command(self.network.home(0), self.network.client(0).url(), database);
        feed.arg("--once");
        feed
    }

    /// The account's history at the node, oldest first.
    fn history(&self, account: AccountId) -> String {
        let page = self.network.client(0).get(&format!("/dec/accounts/{account}/history"));
        let lines = page["data"].as_array().unwrap().iter().rev().map(|entry| {
            let fields = ["verb", "change", "hold", "invoice", "run"];
            fields.map(|field| entry[field].as_str().unwrap_or_default().trim_start_matches('-')).join("|")
        });
        Vec::from_iter(lines).join("\n")
    }
}

fn invoice(number: &str) -> Invoice {
    Invoice { price: 12.into(), number: number.parse().ok(), customer: None, until_ms: None }
}

/// The query for what [`Shop::history`] returns.
fn payments_of(account: AccountId) -> String {
    format!(
        "SELECT verb, amount, hold, invoice, run FROM ledger.payments WHERE '{account}' IN (payer, payee)
        ORDER BY height, position, number"
    )
}

mod long {
    use tests::feed::MIRROR;
    use tests::user::{assert_says, assert_says_all};

    use super::*;

    /// Removes the references. The views keep only the columns that they had without them, and have no rows.
    const WITHOUT_REFERENCES: &str = "
        SET ROLE feed;
        CREATE TABLE ledger.old_movements AS TABLE ledger.movements WITH NO DATA;
        CREATE TABLE ledger.old_payments AS TABLE ledger.payments WITH NO DATA;
        ALTER TABLE ledger.old_movements DROP hold, DROP invoice, DROP run;
        ALTER TABLE ledger.old_payments DROP hold, DROP invoice, DROP run;
        DROP TABLE ledger.payment_references CASCADE;
        CREATE VIEW ledger.movements AS TABLE ledger.old_movements;
        CREATE VIEW ledger.payments AS TABLE ledger.old_payments";

    #[test]
    #[ignore = "needs PostgreSQL"]
    fn o6_an_older_mirror_gets_the_references_of_its_past_and_of_blocks_that_were_stored_without_them() {
        let (mut network, postgres) = (Testnet::create(1, 1), Postgres::start());
        network.start_all();
        network.wait_ready();
        let shop = Shop::on(network);
        postgres.psql(
            SUPERUSER,
            "CREATE ROLE feed LOGIN; CREATE ROLE guest LOGIN; CREATE ROLE analyst; CREATE DATABASE mirror OWNER feed",
        );
        let feed_as = |role: &str| shop.feed(&postgres.url(MIRROR).replace("postgres@", &format!("{role}@")));
        let sql = |script: &str| postgres.psql(MIRROR, script);
        let assert_complete = |trades: usize| {
            let history = shop.history(shop.seller.account);
            assert_eq!(history.matches("order-").count(), 2 * trades, "{history}");
            assert_eq!(sql(&format!("SET ROLE analyst; {}", payments_of(shop.seller.account))), history);
        };
        shop.trade("order-1");
        run(&mut feed_as("feed")).ok();
        sql(WITHOUT_REFERENCES);
        sql("GRANT USAGE ON SCHEMA ledger TO analyst, guest;
            GRANT SELECT ON ledger.payments TO analyst;
            GRANT ALL ON ALL TABLES IN SCHEMA ledger TO guest;
            GRANT ALL ON ALL FUNCTIONS IN SCHEMA ledger TO guest;
            CREATE VIEW public.income AS SELECT * FROM ledger.payments;
            DROP INDEX ledger.token_moves_by_token");

        // Neither a lack of rights nor a long report stops the feed.
        shop.trade("order-2");
        assert_says_all(
            &run(feed_as("guest").arg("--strict=false")).stderr,
            &["payment_references", "permission denied"],
        );
        let report = postgres.hold(MIRROR, "SELECT FROM ledger.payments");
        assert_says_all(
            &run(&mut feed_as("feed")).stderr,
            &["payment_references has been added", "tries again"],
        );
        drop(report);
        assert_eq!(sql("SELECT block FROM ledger.cursor"), shop.network.client(0).head().id);
        assert_says(&run(&mut feed_as("postgres")).stderr, "hold, invoice and run have been added");
        assert_complete(2);
        assert_eq!(sql("SELECT count(*), to_regclass('ledger.token_moves_by_token') FROM income"), "7|");

        shop.trade("order-3");
        assert_eq!(run(&mut feed_as("guest")).stderr, "");
        assert_complete(3);

        sql("REVOKE INSERT ON ledger.payment_references FROM guest");
        shop.trade("order-4");
        assert_says(&run(&mut feed_as("guest")).stderr, "new payments get no hold or invoice");
        assert_eq!(run(&mut feed_as("feed")).stderr, "");
        assert_complete(4);
    }

    #[test]
    #[ignore = "needs PostgreSQL"]
    fn o6_node_and_mirror_name_the_holds_invoices_and_runs_also_of_a_contract() {
        let (shop, postgres) = (&Shop::on(Testnet::start(1, 1)), Postgres::start());
        let Shop { network, seller, buyer } = shop;
        let code = module(include_str!("../contracts/relay.wat"));
        store(network, &code);
        define(network, "relay", &Contract { calls: Callee::ALL.into(), ..definition("relay", &code) });
        let relay = AccountId::of_key(&contract::signer("relay"));
        shop.commit([Payer::voter_of(network).gives(payout(relay, 100))]);
        shop.trade("'ä\"");
        let holds = [("a", 10), ("b", 10), ("d", 5), ("e", 5), ("f", 6)];
        shop.commit(holds.map(|(name, coins)| buyer.gives(shop.hold(name, coins, Some(relay)))));
        shop.commit([seller.gives(shop.sell("bicycle", "replaced"))]);
        run(&mut shop.feed(&postgres.url(SUPERUSER))).ok();

        let releases = ["c", "b", "a", "d"].map(|name| shop.settle(Settlement::Release, name));
        let refunds = ["e", "f"].map(|name| shop.settle(Settlement::Refund, name));
        let own = [shop.hold("own", 3, None), shop.buy("bicycle", "current")];
        let commands = releases.into_iter().chain(refunds).chain(own).flat_map(|command| {
            let payload = Payload::new(command, now_ms()).transaction(relay).payload;
            [b"d", &u16::try_from(payload.len()).unwrap().to_le_bytes()[..], &payload].concat()
        });
        // The hold c and the invoice never reach the state after a block.
        shop.commit([
            buyer.gives(shop.hold("c", 7, Some(relay))),
            seller.gives(Command::Invoice { target: shop.target("bicycle"), invoice: invoice("current") }),
            (buyer, call("relay", commands.collect::<Vec<u8>>())),
        ]);
        let line = |coins: u64| RunLine {
            to: seller.account,
            amount: coins.into(),
            tid: format!("line-{coins}").parse().unwrap(),
        };
        let payroll = Run::new(vec![line(20), line(21)], 1, 1).unwrap();
        let ticket =
            Ticket { by: Some(buyer.account), tid: "may".parse().ok(), ..Ticket::new(payroll, now_ms()) };
        shop.commit([(buyer, ticket.transaction(buyer.account))]);
        run(&mut shop.feed(&postgres.url(SUPERUSER))).ok();

        // The records do not show which of the equal holds d and e was released.
        let of_seller = "release|1|'ä\"||\npay|12||'ä\"|\nrelease|7|c||\nrelease|10|a||\nrelease|10|b||\nrelease|5|||\n\
                     pay|12||current|\nsend|20|||may\nsend|21|||may";
        assert_eq!(shop.history(seller.account), of_seller);
        assert_eq!(shop.history(relay), "send|100|||\nhold|3|own||\npay|12||current|");
        let of_buyer = shop.history(buyer.account);
        assert!(of_buyer.contains("hold|7|c||\nrefund|5|||\nrefund|6|f||\nsend|20|||may"), "{of_buyer}");
        for account in [seller.account, buyer.account, relay] {
            assert_eq!(postgres.psql(SUPERUSER, &payments_of(account)), shop.history(account));
        }

        let after_rollback =
            "SELECT count(*) FROM ledger.roll_back(1); SELECT count(*) FROM ledger.payment_references";
        assert_eq!(postgres.psql(SUPERUSER, after_rollback), "1\n0");
    }
}
