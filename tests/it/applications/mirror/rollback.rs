//! Tests how a mirror behaves after `dgt rollback`.

use tests::feed::{MIRROR, Mirrored};
use tests::tables::{act, add, create, create_publishable, delete, index, put, swap};
use tests::user::assert_says;
use txfamilies::container::Verb;

#[test]
#[ignore = "needs PostgreSQL"]
fn views_survive_a_rollback_and_published_rows_are_sent_again() {
    let mut site = Mirrored::start();
    site.commit(&[create_publishable("kept", "k LONG")]);
    site.sql("CREATE TABLE to_kept (k int); SELECT ledger.publish('to_kept', 'kept')");
    let agreed = site.client.head();
    site.commit(&[add("kept", "v LONG"), create_publishable("undone", "k LONG")]);
    site.sql(
        "CREATE VIEW report AS SELECT v FROM containers.kept UNION ALL TABLE containers.undone;
         CREATE TABLE to_undone (k int); SELECT ledger.publish('to_undone', 'undone');
         INSERT INTO to_kept VALUES (1); INSERT INTO to_undone VALUES (2)",
    );
    site.commit(&[put("kept", &[&[3, 3]])]);
    assert_eq!(site.sql("SELECT sum(v) FROM report"), "5");

    site.roll_back(&agreed);
    site.commit(&[
        add("kept", "v INTEGER"),
        put("kept", &[&[4, 4]]),
        create("undone", "n LONG"),
        put("undone", &[&[5]]),
    ]);
    assert_eq!(site.sql("SELECT count(v) FROM report"), "0");
    assert_eq!(
        site.sql("SELECT k, v FROM containers.kept ORDER BY k; SELECT n FROM containers.undone"),
        "1|\n4|4\n5"
    );
    assert_eq!(
        site.sql("SELECT height, refusal FROM ledger.outbox ORDER BY number"),
        "3|\n|a rollback has undone the container undone"
    );
}

#[test]
#[ignore = "needs PostgreSQL"]
fn values_of_an_undone_column_are_not_published_in_its_successor() {
    let mut site = Mirrored::start();
    site.commit(&[create_publishable("t", "k LONG")]);
    let agreed = site.client.head();
    site.commit(&[add("t", "iban STRING")]);
    site.sql("CREATE TABLE stage (k int, iban text); SELECT ledger.publish('stage', 't'); INSERT INTO stage VALUES (1, 'a')");
    site.sync();
    site.roll_back(&agreed);
    site.commit(&[add("t", "comment STRING")]);
    site.sql("INSERT INTO stage VALUES (2, 'b')");
    site.sync();
    assert_eq!(site.sql("TABLE containers.t"), "2|");
    assert_says(&site.sql("SELECT refusal FROM ledger.outbox"), "a column that a rollback has undone");
}

mod long {
    use super::*;

    #[test]
    #[ignore = "needs PostgreSQL"]
    fn a_rollback_undoes_rows_and_definitions() {
        const SETUP: &str = "SELECT ledger.receive('parent', 'a'); SELECT ledger.receive('child', 'b');
                         ALTER TABLE child ADD FOREIGN KEY (v) REFERENCES parent";
        let mut site = Mirrored::start();
        site.commit(&[
            create("a", "k LONG, x LONG, y LONG"),
            create("b", "k LONG, v LONG"),
            put("a", &[&[1, 1, 2], &[2, 3, 4]]),
            put("b", &[&[1, 2], &[2, 1]]),
            // These rows violate the foreign key, so the rollback must not restore them.
            put("b", &[&[2, 99], &[3, 99]]),
        ]);
        site.sql(SETUP);
        let agreed = site.client.head();
        site.commit(&[
            swap("a", "x", "y"),
            add("a", "z LONG"),
            index("a", &["x", "z"]),
            put("a", &[&[1, 7, 8, 9], &[3]]),
        ]);
        let midway = site.client.head();
        site.commit(&[put("b", &[&[2, 3], &[3, 3], &[4, 99]]), delete("b", 1), delete("a", 2)]);
        site.commit(&[
            act("a", Verb::Drop),
            create("a", "other LONG"),
            put("a", &[&[5]]),
            create("c", "k LONG"),
        ]);
        let before_both = site.postgres.dump(MIRROR);

        site.roll_back(&midway);
        assert_says(&site.sync(), "rollback   from height 4 to 2");
        assert_eq!(
            site.sql("TABLE child ORDER BY k; TABLE containers.a ORDER BY k"),
            "1|2\n2|1\n1|7|8|9\n2|3|4|\n3|||"
        );
        site.roll_back(&agreed);
        site.sync();
        site.assert_equals_fresh("fresh", SETUP);

        site.postgres.restore(MIRROR, &before_both);
        site.sync();
        site.assert_equals_fresh("fresh_again", SETUP);
        site.assert_refuses("DELETE FROM ledger.blocks", "append-only");
    }

    #[test]
    #[ignore = "needs PostgreSQL"]
    fn a_refill_repairs_a_table_and_keeps_the_members_data() {
        let mut site = Mirrored::start();
        site.commit(&[create("t", "k LONG"), put("t", &[&[1]]), delete("t", 1), put("t", &[&[1]])]);
        site.sql("CREATE TABLE mine (k int PRIMARY KEY, note text); SELECT ledger.receive('mine', 't')");
        let agreed = site.client.head();
        site.commit(&[put("t", &[&[2]])]);
        site.sql("UPDATE mine SET note = 'kept'; CREATE TABLE child (k int REFERENCES mine); INSERT INTO child VALUES (2)");
        site.roll_back(&agreed);
        site.sync();
        site.sql("DROP TABLE child; ALTER TABLE mine RENAME TO away");
        site.commit(&[put("t", &[&[3]])]);
        assert_eq!(site.sql("SELECT verb, key FROM ledger.refused ORDER BY key"), "delete|{2}\nput|{3}");
        site.sql("ALTER TABLE away RENAME TO mine; SELECT ledger.refill('t')");
        site.sync();
        assert_eq!(site.sql("TABLE mine ORDER BY k; TABLE ledger.refused"), "1|kept\n3|");
    }
}
