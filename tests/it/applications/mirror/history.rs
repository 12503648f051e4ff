//! Tests the mirror's `ledger` schema, and the checks that a feed performs on its database and its source.

use tests::binary::run;
use tests::client::Outcome;
use tests::feed::{MIRROR, Mirrored, digest, feed_command};
use tests::front;
use tests::load::{inc, set};
use tests::money::{Payer, emission, pay, payout};
use tests::node::Home;
use tests::postgres::{Postgres, SUPERUSER};
use tests::tables::{batch, create, put};
use tests::testnet::Testnet;
use tests::user::assert_says;
use tests::wait::now_ms;
use txfamilies::dec::{Command, Payload, Reuse, Signers, TransferRecord};
use txfamilies::{intkey, sign_batch};

#[test]
#[ignore = "needs PostgreSQL"]
fn the_history_matches_the_node_and_is_append_only() {
    let site = Mirrored::start();
    let first = batch(&[set("a", 1), inc("a", 2), set("nul\0", 3)]);
    site.client.commit(&first);
    let rejected = batch(&[inc("missing\0", 1)]);
    assert_ne!(site.client.decide(&rejected), Outcome::Committed);
    assert_says(&site.sync(), "schema ledger created");

    let head = site.client.head();
    assert_eq!(
        site.sql("SELECT id, state_root, abs(extract(epoch FROM now() - time)) < 600 FROM ledger.blocks WHERE height = 2"),
        format!("{}|{}|t", head.id, head.state_root)
    );
    assert_eq!(
        site.sql(
            "SELECT content ->> 'Value', summary FROM ledger.transactions WHERE height = 1 ORDER BY position"
        ),
        "1|intkey: set a to 1\n2|intkey: add 2 to a\n|intkey: set \"nul\\0\" to 3"
    );
    let id = &first.transactions[1].header_signature;
    assert_eq!(
        site.sql(&format!("SELECT batch, address FROM ledger.transactions JOIN ledger.changes USING (height, position) WHERE id = '{id}'")),
        format!("{}|{}", first.header_signature, intkey::address("a"))
    );
    assert_eq!(site.sql("SELECT batch FROM ledger.rejections"), rejected.header_signature);
    let state = site.sql(
        r"SELECT json_agg(json_build_object('address', address, 'data', replace(encode(value, 'base64'), E'\n', '')))
          FROM ledger.state",
    );
    assert_eq!(serde_json::from_str::<serde_json::Value>(&state).unwrap(), site.client.get("/state")["data"]);

    let other = run(site.feed(MIRROR).args(["--once", "--checkpoint", &format!("1:{}", head.id)]));
    assert_says(&other.failed(1), "this copy has another history");

    site.assert_refuses("UPDATE ledger.blocks SET id = ''", "ledger.blocks is append-only");
    site.assert_refuses("DELETE FROM ledger.transactions", "append-only");
    site.assert_refuses("TRUNCATE ledger.journal", "append-only");
}

#[test]
#[ignore = "needs PostgreSQL"]
fn an_approval_is_not_listed_as_a_payment() {
    let (net, postgres) = (Testnet::start(1, 1), Postgres::start());
    let commit = |payer: &Payer, payload: &Payload| {
        net.commit(0, &sign_batch(&payer.key, &[payload.transaction(payer.account)]));
    };
    let issuers = [1, 2].map(Payer::numbered);
    let Command::Emission(mut charter) = emission(issuers[0].account) else { unreachable!() };
    charter.issuers = Signers { needed: 2, members: issuers.iter().map(|it| it.account).collect() };
    commit(&Payer::voter_of(&net), &Payload::new(Command::Emission(charter), now_ms()));
    let approval =
        Payload { tid: "S1".parse().ok(), ..Payload::new(payout(Payer::numbered(3).account, 300), now_ms()) };
    issuers.iter().for_each(|issuer| commit(issuer, &approval));

    run(feed_command(net.home(0), net.client(0).url(), &postgres.url(SUPERUSER)).arg("--once")).ok();
    let list = |columns: &str| {
        let query = format!(
            "SELECT {columns} FROM ledger.transactions WHERE family = 'dec' ORDER BY height OFFSET 1"
        );
        postgres.psql(SUPERUSER, &query)
    };
    assert_eq!(
        list("split_part(summary, ' from ', 1)"),
        "dec: approval 1 of 2, nothing paid: pay 300\ndec: pay 300"
    );
    assert_eq!(list("outcome"), "approval 1 of 2, nothing paid\npaid");
}

mod long {
    use tests::node::Start;
    use tests::released::PREVIOUS;

    use super::*;

    #[test]
    #[ignore = "needs PostgreSQL and the previous release"]
    fn the_feeds_of_both_releases_continue_each_others_mirror() {
        // The release founds the network, because its feed stops under a later protocol.
        let home = Home::new();
        Start::under(&home, &PREVIOUS.instead()).serve().stop();
        let site = Mirrored::start_in(home);
        let run_previous =
            || run(site.home.at_home(PREVIOUS.dgt()).args(site.feed(MIRROR).get_args()).arg("--once")).ok();
        site.client.commit(&batch(&[create("t", "k LONG"), put("t", &[&[1]])]));
        run_previous();
        site.commit(&[put("t", &[&[2]])]);
        site.client.commit(&batch(&[put("t", &[&[3]])]));
        run_previous();
        assert_eq!(site.sql("SELECT k FROM containers.t ORDER BY k"), "1\n2\n3");
        site.assert_equals_fresh("fresh", "SELECT");
    }

    #[test]
    #[ignore = "needs PostgreSQL"]
    fn databases_and_sources_are_checked() {
        let site = Mirrored::start();
        let postgres = &site.postgres;
        site.commit(&[create("t", "k LONG"), put("t", &[&[7]])]);
        let before = digest(postgres, MIRROR);

        // Install the schema by hand, as an administrator would. Then fill the mirror from an archive, running the feed
        // under an unprivileged role.
        site.sql("CREATE ROLE feed LOGIN; CREATE DATABASE lean OWNER feed");
        postgres.psql("lean", &format!("SET ROLE feed; {}", site.user().ok("dgt feed --sql")));
        site.home.on_folder(&format!("archive files --from {}", site.client.url())).ok();
        let lean = postgres.url("lean").replace("postgres@", "feed@");
        run(feed_command(&site.home, "files", &lean).args(["--once", "--no-history"])).ok();
        assert_eq!(postgres.psql("lean", "TABLE containers.t; TABLE ledger.blocks"), "7");

        site.sql(
            "CREATE DATABASE latin ENCODING LATIN1 LOCALE 'C' TEMPLATE template0; CREATE DATABASE taken",
        );
        postgres.psql("taken", "CREATE SCHEMA ledger");
        site.sql("CREATE DATABASE future TEMPLATE lean");
        postgres.psql("future", "CREATE OR REPLACE FUNCTION ledger.version() RETURNS integer RETURN 99");
        let stranger = Home::new();
        let other = stranger.start();
        (0..2).for_each(|number| other.client().commit(&batch(&[set(&format!("n{number}"), 1)])));
        for (mut feed, words) in [
            (
                site.feed("lean"),
                "was created with --no-history, and that choice cannot be changed later. Either add the flag",
            ),
            (site.feed("future"), "has version 99"),
            (site.feed("latin"), "has the encoding LATIN1"),
            (site.feed("taken"), "is not a complete mirror"),
            (
                feed_command(&stranger, other.client().url(), &postgres.url(MIRROR)),
                "the mirror belongs to network",
            ),
            (feed_command(&stranger, other.client().url(), &postgres.url(MIRROR)), "in a new database"),
            (feed_command(&site.home, other.client().url(), &postgres.url(MIRROR)), "another history"),
        ] {
            assert_says(&run(feed.arg("--once")).failed(1), words);
        }
        assert_eq!(digest(postgres, MIRROR), before);

        // A wrong network file does not bind an empty database, however often it is tried.
        site.sql("CREATE DATABASE fresh");
        for _ in 0..2 {
            let wrong = run(feed_command(&stranger, site.client.url(), &postgres.url("fresh")).arg("--once"));
            assert_says(&wrong.failed(1), "correct --network or --from");
        }
        // A source cannot send the feed elsewhere.
        let (sender, asked) = std::sync::mpsc::channel();
        let elsewhere = front::serve(move |request| {
            sender.send(request.target().to_owned()).unwrap();
            front::response("404 Not Found")
        });
        let moved =
            front::serve(move |_| front::response(&format!("302 Found\r\nLocation: {elsewhere}/network")));
        site.sql("CREATE DATABASE moved");
        run(feed_command(&site.home, &moved, &postgres.url("moved")).arg("--once")).failed(1);
        assert_eq!(asked.try_recv().ok(), None);
        run(site.feed("fresh").arg("--once")).ok();
    }

    #[test]
    #[ignore = "needs PostgreSQL"]
    fn the_mirror_and_an_export_describe_a_payment_with_once() {
        let (mut net, postgres) = (Testnet::create(1, 1), Postgres::start());
        net.start_all();
        let (admin, shop) = (Payer::voter_of(&net), Payer::numbered(1));
        for command in [emission(admin.account), payout(shop.account, 300)] {
            net.commit(0, &sign_batch(&admin.key, &[admin.gives(command).1]));
        }
        let invoice = Payload { tid: "R-1".parse().ok(), ..Payload::new(pay(admin.account, 725), now_ms()) };
        net.commit(0, &sign_batch(&shop.key, &[invoice.recorded_transaction(shop.account, Reuse::Never)]));
        run(feed_command(net.home(0), net.client(0).url(), &postgres.url(SUPERUSER)).arg("--once")).ok();

        let record = TransferRecord::address(shop.account, &invoice.tid.unwrap());
        let of_its_writer = |column: &str| {
            let tables = "ledger.transactions JOIN ledger.changes USING (height, position)";
            postgres.psql(SUPERUSER, &format!("SELECT {column} FROM {tables} WHERE address = '{record}'"))
        };
        let summary = of_its_writer("summary");
        assert!(summary.starts_with("dec: pay 7.25") && summary.ends_with(", once"), "{summary}");
        assert_eq!(of_its_writer("outcome"), "paid");

        // An export describes them as the mirror does.
        assert_says(&net.user().ok("dgt export transactions --format csv"), &summary);
        let executed = format!("transfer id R-1 of {} was executed", shop.account);
        assert_says(&net.user().ok("dgt export state --format csv"), &executed);
    }
}
