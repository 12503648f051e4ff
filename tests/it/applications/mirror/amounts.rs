//! Amounts are exact in the mirror, however many there are.

use std::fmt::Write as _;

use tests::feed::{Feed, MIRROR, Mirrored};
use tests::measure::number_from_env;
use tests::memory;
use tests::tables::{add, create, create_publishable, index, put_texts};
use tests::user::assert_says;
use tests::wait::wait;

#[test]
#[ignore = "needs PostgreSQL"]
fn decimals_are_exact_in_both_directions() {
    const COLUMNS: &str = "k LONG, amount DECIMAL(18,2), rate DECIMAL(18,18)";
    const ROWS: &str = "1|9999999999999999.99|\n2|-0.10|\n3|12.00|";
    let mut site = Mirrored::start();
    site.commit(&[
        create_publishable("t", "k LONG, amount DECIMAL(18,2)"),
        put_texts("t", COLUMNS, &["1,9999999999999999.99"]),
    ]);
    site.sql(
        "SELECT ledger.receive('mine', 't'); CREATE TABLE stage (k int, amount numeric);
         SELECT ledger.publish('stage', 't'); INSERT INTO stage VALUES (2, -0.1000), (3, 12)",
    );
    site.sync();
    let agreed = site.client.head();
    site.commit(&[
        add("t", "rate DECIMAL(18,18)"),
        index("t", &["amount"]),
        put_texts("t", COLUMNS, &["4,0,0.000000000000000001"]),
    ]);
    assert_eq!(site.sql("TABLE containers.t ORDER BY k"), format!("{ROWS}\n4|0.00|0.000000000000000001"));
    assert_eq!(
        site.sql(
            "SELECT format_type(atttypid, atttypmod) FROM pg_attribute WHERE attname = 'amount' AND attrelid = 'mine'::regclass;
             SELECT sum(amount) FROM mine; SELECT fields FROM ledger.journal WHERE key = '{2}'"
        ),
        "numeric(18,2)\n10000000000000011.89\n{2,-0.10}"
    );
    site.roll_back(&agreed);
    site.sync();
    assert_eq!(site.sql("SELECT *, NULL FROM containers.t ORDER BY k"), ROWS);

    site.sql("CREATE TABLE inexact (k int, amount float)");
    for (script, words) in [
        ("INSERT INTO stage VALUES (5, 0.125)", "column amount: 0.125 has no exact value as DECIMAL(18,2)"),
        ("INSERT INTO stage VALUES (5, 1e16)", "out of range for DECIMAL(18,2)"),
        ("SELECT ledger.publish('inexact', 't')", "use numeric(18,2)"),
        ("SELECT ledger.receive('inexact', 't')", "use numeric(18,2)"),
    ] {
        site.assert_refuses(script, words);
    }
    site.sql("CREATE TABLE whole (k int, amount numeric(20,0)); SELECT ledger.receive('whole', 't')");
    site.sync();
    assert_eq!(site.sql("TABLE whole; SELECT refused FROM ledger.problems"), "3|12\n2");
}

#[test]
#[ignore = "needs PostgreSQL"]
fn a_numeric_column_receives_floats_with_all_their_digits() {
    const COLUMNS: &str = "k LONG, d DOUBLE, f FLOAT";
    let site = Mirrored::start();
    let rows = ["1,0.95,0.1", "2,1234567890123456,250000.02", "3,0.1,1e-7", "4,0.30000000000000004,0"];
    site.commit(&[create("t", COLUMNS), put_texts("t", COLUMNS, &rows)]);
    site.sql("CREATE TABLE books (k int, d numeric(20,2), f numeric); SELECT ledger.receive('books', 't')");
    site.sync();
    assert_eq!(
        site.sql("TABLE books ORDER BY k"),
        "1|0.95|0.1\n2|1234567890123456.00|250000.02\n3|0.10|0.0000001"
    );
    assert_says(&site.sql("SELECT problem FROM ledger.containers"), "'0.30000000000000004'");
}

mod long {
    use super::*;

    /// `DGT_FEED_ROWS` sets the number of rows. The limit on memory is the same for any number.
    #[test]
    #[ignore = "needs PostgreSQL"]
    fn many_tenths_add_up_exactly_and_need_little_memory() {
        const PEAK_MIB: u64 = 128;
        let count: u64 = number_from_env("DGT_FEED_ROWS", 10_000);
        let site = Mirrored::start();
        let user = site.user();
        let mut file = "id,amount\n".to_owned();
        (0..count).for_each(|id| writeln!(file, "{id},0.10").unwrap());
        user.save("tenths.csv", file);
        user.ok(
            "dgt container create tenths 'id LONG PRIMARY KEY, amount DECIMAL(12,2)' --key .dgt/keys/member.priv",
        );
        user.ok("dgt container import tenths tenths.csv --key .dgt/keys/member.priv");

        let mut feed = Feed::start(&mut site.feed(MIRROR));
        let height =
            || site.sql("SELECT coalesce(max(height), 0) FROM ledger.cursor").parse::<u64>().unwrap();
        let (mut reached, goal) = (0, site.client.head().height);
        while reached < goal {
            reached = wait("the mirror advances", || {
                Some(height()).filter(|it| *it > reached).ok_or_else(|| feed.output())
            });
        }
        feed.await_output("in step");
        let peak = memory::of(feed.pid()).peak >> 20;
        feed.stop();
        println!("the feed's peak memory with {count} rows: {peak} MiB");
        assert!(peak < PEAK_MIB, "{peak} MiB");

        let sum = format!("{}.{}0", count / 10, count % 10);
        assert_eq!(site.sql("SELECT sum(amount) FROM containers.tenths"), sum);
        user.wait_for("dgt query -F csv 'SELECT count(*) AS n FROM tenths'", &format!("n\n{count}\n"));
        assert_eq!(
            user.ok("dgt query -F csv 'SELECT sum(amount) AS total FROM tenths'"),
            format!("total\n{sum}\n")
        );
    }
}
