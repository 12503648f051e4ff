//! Publishing: rows that a user inserts in PostgreSQL are sent to the ledger and then arrive back in the mirror.

use tests::binary::run;
use tests::feed::{Feed, MIRROR, Mirrored, feed_command};
use tests::front::delaying_first_post;
use tests::governance::{governed_under, keygen};
use tests::node::Home;
use tests::postgres::Postgres;
use tests::tables::{batch, create, create_publishable, put};
use tests::user::{assert_says, assert_says_all};

/// A site that publishes the table `stage` to the container `t`. The table `reference` receives the rows of `t`.
fn publishing(columns: &str) -> Mirrored {
    let site = Mirrored::start();
    site.commit(&[create_publishable("t", columns), create("mutable", "k LONG")]);
    site.sql("SELECT ledger.receive('reference', 't'); CREATE TABLE stage (LIKE reference); SELECT ledger.publish('stage', 't')");
    site
}

#[test]
#[ignore = "needs PostgreSQL"]
fn the_feed_warns_of_a_table_that_is_published_to_a_private_container() {
    let site = publishing("k LONG");
    site.user().ok(
        "dgt container create deals 'k LONG PRIMARY KEY, price LONG PRIVATE' --insert-only --key .dgt/keys/member.priv",
    );
    site.sync();
    site.sql("CREATE TABLE own (LIKE containers.deals); SELECT ledger.publish('own', 'deals')");
    let said = run(site.publishing_feed().arg("--once")).stderr;
    assert_says(
        &said,
        "container deals: no holder can read the private values. The feed publishes this container's rows",
    );
    assert_eq!(said.lines().count(), 1, "{said}");
}

#[test]
#[ignore = "needs PostgreSQL"]
fn rows_wait_in_the_outbox_during_a_suspension_and_then_follow_the_budget() {
    let site = publishing("k LONG");
    let budget =
        |words: &str| site.node.as_ref().unwrap().operator().ok(&format!("dgt member budget {words}"));
    let publish = || run(site.publishing_feed().arg("--once"));
    site.sql("INSERT INTO stage VALUES (1)");
    budget("set --default 0 --force");
    let ran = publish();
    assert_eq!(ran.code, Some(1), "{ran:?}");
    assert_says(&ran.stderr, "is suspended");

    budget("set --default '1kB/s 1kB'");
    publish().ok();
    site.sql("INSERT INTO stage VALUES (2)");
    let ran = publish();
    assert_eq!((ran.code, ran.stderr.matches("over its budget").count()), (Some(0), 1), "{ran:?}");
    assert_eq!(site.sql("TABLE reference ORDER BY k"), "1\n2");
}

#[test]
#[ignore = "needs PostgreSQL"]
fn nothing_is_sent_twice_after_a_kill_or_a_restore() {
    let site = publishing("k LONG");
    // The constraint stalls the feed after it posts the batch and before it records the commit. The test kills the feed
    // at that point. The two transactions share the batch.
    site.sql(
        "INSERT INTO stage VALUES (1); INSERT INTO stage VALUES (2);
         ALTER TABLE ledger.outbox ADD CONSTRAINT hold CHECK (height IS NULL)",
    );
    let unsigned = site.postgres.dump(MIRROR);
    let mut feed = Feed::start(&mut site.publishing_feed());
    feed.await_output("\"hold\"");
    drop(feed);
    let release = || site.sql("ALTER TABLE ledger.outbox DROP CONSTRAINT hold");
    let assert_sent_once = || {
        site.sync();
        assert_eq!(site.sql("SELECT height FROM ledger.outbox; TABLE reference ORDER BY k"), "2\n2\n1\n2");
        assert_eq!(
            site.sql("SELECT count(*) FROM ledger.transactions WHERE height > 1; TABLE ledger.rejections"),
            "2"
        );
    };
    release();
    assert_sent_once();

    site.postgres.restore(MIRROR, &unsigned);
    release();
    assert_sent_once();

    site.postgres.restore(MIRROR, &unsigned);
    release();
    assert_says(&run(site.feed(MIRROR).arg("--once")).stderr, "pass --key");
    assert_sent_once();
}

#[test]
#[ignore = "needs PostgreSQL"]
fn a_mirror_without_history_needs_the_key_while_rows_are_pending() {
    let site = Mirrored::start();
    site.client.commit(&batch(&[create_publishable("t", "k LONG")]));
    let keyless = || run(site.feed(MIRROR).args(["--once", "--no-history"]));
    let publish = || run(site.publishing_feed().args(["--once", "--no-history"])).ok();
    keyless().ok();
    site.sql(
        "CREATE TABLE stage (LIKE containers.t); SELECT ledger.publish('stage', 't'); INSERT INTO stage VALUES (1)",
    );
    let unsigned = site.postgres.dump(MIRROR);
    publish();

    site.postgres.restore(MIRROR, &unsigned);
    assert_says_all(&keyless().failed(1), &["cannot recognize their commits", "--key"]);
    publish();
    assert_eq!(site.sql("SELECT height FROM ledger.outbox WHERE refusal IS NULL"), "2");
    keyless().ok();
}

#[test]
#[ignore = "needs PostgreSQL"]
fn transactions_arrive_in_order_and_an_invalid_one_fails_alone() {
    let site = publishing("k LONG, v LONG");
    site.client.commit(&batch(&[put("t", &[&[40, 1]])]));
    site.sql(
        "DO $$ BEGIN FOR k IN 1..60 LOOP INSERT INTO stage VALUES (k, 0); COMMIT; END LOOP; END $$;
         -- As if the first transaction had stayed open, and had added a row after the second one was committed.
         UPDATE ledger.outbox SET (submission, rows_so_far) = ((SELECT submission FROM ledger.outbox WHERE number = 1), 2)
         WHERE number = 3",
    );
    let source = delaying_first_post(site.client.url());
    let mut feed = feed_command(&site.home, &source, &site.postgres.url(MIRROR));
    assert_says(&run(feed.args(["--key", ".dgt/keys/member.priv", "--once"])).failed(5), "refused rows");

    let expected = [40, 2, 1].into_iter().chain(3..40).chain(41..=60);
    assert_eq!(
        site.sql(
            "SELECT string_agg(key[1], ' ' ORDER BY step, number) FROM ledger.journal WHERE verb = 'put'"
        ),
        Vec::from_iter(expected.map(|k| k.to_string())).join(" ")
    );
    assert_eq!(
        site.sql("SELECT fields[1], refusal FROM ledger.outbox WHERE height IS NULL"),
        "40|row 1: a different row with this key exists, and t is insert-only"
    );
    let blocks = site.client.head().height;
    assert!(blocks < 20, "transactions must share batches, but there are {blocks} blocks");
}

mod long {
    use super::*;

    #[test]
    #[ignore = "needs PostgreSQL"]
    fn values_arrive_unchanged_whatever_the_clerks_settings() {
        let site = publishing(
            "k LONG, o BOOL, y BYTE, h SHORT, i INTEGER, f FLOAT, d DOUBLE, s STRING, b BLOB, t TIMESTAMP",
        );
        site.sql(
        r#"CREATE ROLE clerk; GRANT INSERT ON stage TO clerk; SET SESSION AUTHORIZATION clerk; SET ledger.filling = on;
        SET TimeZone = 'Asia/Kolkata'; SET DateStyle = German; SET extra_float_digits = -10; SET bytea_output = escape;
        INSERT INTO stage VALUES
            (-9223372036854775808, false, -128, -32768, -2147483648, 1e-45, 5e-324, '', '', '0001-01-01Z'),
            (9223372036854775807, true, 127, 32767, 2147483647, 3.4028235e38, pi(), E'{"é\n\\'';--%s', '\x00ff', '9999-12-31 23:59:59.999Z');
        INSERT INTO stage (k, s, f, d) VALUES (0, 'NULL', 3e10, 1e23), (1, NULL, NULL, NULL)"#,
    );
        site.sync();
        assert_eq!(site.sql("TABLE reference ORDER BY k"), site.sql("TABLE stage ORDER BY k"));
        assert_eq!(site.sql("SELECT k FROM reference WHERE s IS NULL"), "1");
        assert_eq!(
            site.sql("SELECT author, count(height), count(DISTINCT batch) FROM ledger.outbox GROUP BY 1"),
            "clerk|4|1"
        );

        site.sql("GRANT USAGE ON SCHEMA ledger TO clerk");
        for (script, words) in [
        (
            "SET ROLE clerk; CREATE TEMP TABLE own (k int);
             CREATE TRIGGER own AFTER INSERT ON own FOR EACH ROW EXECUTE FUNCTION ledger.add_to_outbox()",
            "permission denied for function",
        ),
        (
            "GRANT EXECUTE ON FUNCTION ledger.add_to_outbox TO PUBLIC; SET ROLE clerk; CREATE TEMP TABLE own (k int);
             CREATE TRIGGER own AFTER INSERT ON own FOR EACH ROW EXECUTE FUNCTION ledger.add_to_outbox();
             INSERT INTO own VALUES (1)", "is not published"),
("CREATE TABLE rounded (LIKE stage); ALTER TABLE rounded ALTER d TYPE int; SELECT ledger.receive('rounded', 't')", "could change values"),
("SELECT ledger.publish('stage', 'mutable')", "is not insert-only"),
        ("SELECT ledger.publish('reference', 't')", "cannot be published"),
        ("SELECT ledger.receive('stage', 't')", "cannot receive"),
        ("INSERT INTO stage (k) SELECT generate_series(1, 10001)", "at most 10,000 rows"),
        ("INSERT INTO stage (k, s) SELECT generate_series(2, 111), repeat('x', 60000)", "6 MiB"),
    ] {
        site.assert_refuses(script, words);
    }
    }

    #[test]
    #[ignore = "needs PostgreSQL"]
    fn a_transaction_arrives_whole_or_the_outbox_says_why_not() {
        let site = publishing("k BYTE, s STRING");
        site.commit(&[create_publishable("many", "k LONG")]);
        site.sql(
            "CREATE FUNCTION echo() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO stage SELECT NEW.*; RETURN NULL; END';
         CREATE TRIGGER echo AFTER INSERT ON reference FOR EACH ROW EXECUTE FUNCTION echo();
         CREATE TABLE many (k int); SELECT ledger.publish('many', 'many');
         BEGIN; INSERT INTO stage VALUES (99); ROLLBACK;
         BEGIN;
         INSERT INTO stage SELECT generate_series(1, 20), repeat('x', 60000);
         INSERT INTO many SELECT generate_series(1, 1500);
         COMMIT",
        );
        site.sync();
        assert_eq!(
            site.sql("SELECT count(*), count(height), count(DISTINCT batch) FROM ledger.outbox"),
            "1520|1520|1"
        );
        // The mirror does not know the other writer's row yet, so only the ledger can reject this.
        site.client.commit(&batch(&[put("t", &[&[51]])]));
        site.sql("INSERT INTO stage VALUES (50, 'fine'), (51, 'different')");
        let publish = || run(site.publishing_feed().arg("--once"));
        let reason = "row 2: a different row with this key exists";
        assert_says(
            &publish().failed(5),
            &format!("2 rows of ledger.outbox could not be published: {reason}"),
        );
        assert_says(
            &site.sql("SELECT refusal FROM ledger.outbox WHERE fields[1] = '50' AND height IS NULL"),
            reason,
        );
        let again = run(site.publishing_feed().args(["--once", "--strict=false"])).failed(5);
        assert!(
            again.contains("ledger.outbox contains refused rows") && !again.contains("warning"),
            "{again}"
        );
        assert_eq!(
            site.sql("SELECT count(*) FROM reference; SELECT count(*) FROM containers.many"),
            "21\n1500"
        );
    }

    #[test]
    #[ignore = "needs PostgreSQL"]
    fn under_an_old_protocol_the_feed_mirrors_and_its_outbox_waits_for_the_vote() {
        let (home, postgres) = (Home::new(), Postgres::start());
        let node = governed_under("6", &home, &[&keygen(&home, "admin", "secp256k1")], "1");
        keygen(&home, "member", "ed25519");
        postgres.create_database(MIRROR);
        let feed =
            |flags: &[&str]| run(feed_command(&home, node.client().url(), &postgres.url(MIRROR)).args(flags));
        node.client().commit(&batch(&[create_publishable("t", "k LONG"), put("t", &[&[1]])]));
        feed(&["--once"]).ok();
        assert_eq!(postgres.psql(MIRROR, "SELECT k FROM containers.t"), "1");

        postgres.psql(
            MIRROR,
            "CREATE TABLE stage (k int); SELECT ledger.publish('stage', 't'); INSERT INTO stage VALUES (2)",
        );
        let head = node.client().head();
        let refusal = feed(&["--once", "--key", "keys/member.priv"]).failed(1);
        assert_says_all(&refusal, &["cannot publish", "dgt proposal create dgt.protocol=7"]);
        assert_eq!(
            postgres.psql(MIRROR, "SELECT count(*), count(height), count(refusal) FROM ledger.outbox"),
            "1|0|0"
        );
        assert_eq!(node.client().head(), head);

        let mut running = Feed::start(
            feed_command(&home, node.client().url(), &postgres.url(MIRROR))
                .args(["--key", "keys/member.priv"]),
        );
        running.await_output("cannot publish");
        node.user().ok("dgt proposal create dgt.protocol=7 --key keys/admin.priv");
        postgres.await_answer(MIRROR, "SELECT count(*) FROM containers.t", "2");
        running.stop();
    }

    #[test]
    #[ignore = "needs PostgreSQL"]
    fn an_insert_fails_if_the_ledger_would_refuse_or_round_it() {
        let site = Mirrored::start();
        site.commit(&[
            create_publishable("t", "k LONG, y BYTE, f FLOAT, d DOUBLE, at TIMESTAMP, s STRING, b BLOB"),
            put("t", &[&[1]]),
        ]);
        let publish =
            "CREATE TABLE stage (k numeric(30,2), y int, f numeric, d numeric, at timestamptz, s text, b text);
        SELECT ledger.publish('stage', 't')";
        let published = site.postgres.try_psql(MIRROR, publish);
        site.sql(
            "INSERT INTO stage (k, f, d, at, b) VALUES (12.00, 0.1, 1 / 3.0, '2024-03-01 00:00:00.123Z', '00FF')",
        );
        for (columns, values, words) in [
            (
                "k, at",
                "2, '2024-03-01 00:00:00.123456Z'",
                "column at: '2024-03-01 00:00:00.123456+00' must be whole milliseconds",
            ),
            ("k, at", "2, 'infinity'", "between the years 1 and 9999"),
            ("k, at", "2, '0044-03-15 BC'", "between the years 1 and 9999"),
            ("k", "2.5", "column k: 2.50 has no exact value as LONG"),
            ("k", "9223372036854775808", "out of range for LONG"),
            ("k", "NULL", "column k: NULL is not allowed"),
            ("k, y", "2, 128", "out of range for BYTE"),
            ("k, d", "2, 'NaN'", "not a finite number"),
            ("k, d", "2, 1e400", "out of range"),
            ("k, d", "2, 9007199254740993", "would lose digits as a DOUBLE"),
            ("k, d", "2, 99999999999999.99", "would lose digits as a DOUBLE"),
            ("k, f", "2, 16777217", "would lose digits as a FLOAT"),
            ("k, f", "2, 250000.010000", "would lose digits as a FLOAT"),
            ("k, f", "2, 1234567.187654", "would lose digits as a FLOAT"),
            ("k, b", "2, 'xy'", "column b: invalid hexadecimal digit"),
            ("k, s", "2, repeat('x', 70000)", "a row can have at most"),
            ("k", "2), (2.0", "the key (2) occurs twice"),
            ("k", "12", "a different row that waits in ledger.outbox"),
            ("k, s", "1, 'other'", "a different row on the ledger"),
        ] {
            site.assert_refuses(&format!("INSERT INTO stage ({columns}) VALUES ({values})"), words);
        }
        assert_says(&published.stderr, "timestamptz(3)");
        site.assert_refuses(
            "CREATE TABLE other (LIKE stage); ALTER TABLE other ALTER d TYPE money; SELECT ledger.publish('other', 't')",
            "the type money of public.other.d cannot be published as DOUBLE",
        );

        let locks = "SELECT count(*) FROM pg_locks WHERE relation = 'containers.t'::regclass AND pid = pg_backend_pid()";
        assert_eq!(site.sql(&format!("BEGIN; INSERT INTO stage (k, f) VALUES (3, 3e10); {locks}")), "0");

        // Repeating a row does no harm, whether it is on the ledger or waits.
        site.sql("INSERT INTO stage TABLE stage; INSERT INTO stage (k) VALUES (1)");
        assert_says(&site.postgres.try_psql(MIRROR, "UPDATE stage SET s = 'new'").stderr, "is not published");
        site.sync();
        assert_eq!(
            site.sql("SET TimeZone = UTC; TABLE containers.t ORDER BY k; SELECT count(height), count(refusal) FROM ledger.outbox"),
            "1||||||\n12||0.1|0.3333333333333333|2024-03-01 00:00:00.123+00||\\x00ff\n3|0"
        );
    }
}
