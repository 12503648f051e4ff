//! How containers are mirrored as PostgreSQL tables. `Mirrored::commit` asserts that the feed catches up after each batch.

use ledger_types::hash::sha256;
use tests::feed::Mirrored;
use tests::measure::number_from_env;
use tests::tables::{act, add, batch, columns, create, delete, index, name, put, swap};
use tests::user::assert_says;
use txfamilies::container::{TableOptions, TableSchema, Value, Verb};

#[test]
#[ignore = "needs PostgreSQL"]
fn tables_follow_their_containers() {
    let site = Mirrored::start();
    site.commit(&[
        create("T", "k LONG, A LONG, select LONG"),
        put("t", &[&[1, 1, 1], &[2, 2]]),
        put("t", &[&[1, 5, 6]]),
        put("t", &[]),
    ]);
    site.sql("CREATE VIEW report AS SELECT k, a FROM containers.t ORDER BY k");
    assert_eq!(site.sql("TABLE report"), "1|5\n2|2");

    site.commit(&[swap("t", "a", "select"), add("t", "e LONG"), put("t", &[&[3, 7, 8, 9]]), delete("t", 2)]);
    assert_eq!(site.sql("SELECT k, a, e FROM containers.t ORDER BY k"), "1|6|\n3|8|9");

    site.commit(&[act("t", Verb::Drop), create("t", "other LONG"), put("t", &[&[4]])]);
    assert_eq!(
        site.sql("TABLE report; SELECT count(*) FROM containers._dropped_3_0; TABLE containers.t"),
        "1|5\n3|7\n2\n4"
    );

    let schema = TableSchema::new(columns("a LONG, b LONG, at TIMESTAMP"), &[name("at"), name("a")]).unwrap();
    site.commit(&[
        act("pairs", Verb::Create(schema, TableOptions::default())),
        put("pairs", &[&[1, 10, 2], &[2, 20, 1]]),
        act("pairs", Verb::Delete(vec![vec![Value::Integer(2), Value::Integer(1)]])),
    ]);
    assert_eq!(site.sql("SELECT b FROM containers.pairs"), "20");
    site.assert_equals_fresh("fresh", "");

    site.sql("DROP TABLE containers.t");
    site.commit(&[put("t", &[&[5]])]);
    assert_says(&site.sql("SELECT problem FROM ledger.containers"), "containers.t no longer exists");
    site.sql("SELECT ledger.refill('t')");
    site.sync();
    assert_eq!(site.sql("TABLE containers.t ORDER BY 1"), "4\n5");
}

#[test]
#[ignore = "needs PostgreSQL"]
fn a_members_table_gets_all_rows_that_it_accepts() {
    let site = Mirrored::start();
    site.commit(&[
        create("t", "k LONG, v LONG"),
        create("u", "k LONG"),
        put("t", &[&[1, 1], &[2, -2], &[3, 3]]),
        delete("t", 3),
    ]);
    site.sql(
        "CREATE TABLE mine (note text DEFAULT 'new', v int CHECK (v > 0) UNIQUE INITIALLY DEFERRED, k int PRIMARY KEY);
         CREATE TABLE narrow (k int); CREATE TABLE dated (k int, v date);
         SELECT ledger.receive('mine', 'T')",
    );
    site.commit(&[put("t", &[&[4, 1], &[5, 5], &[6, i64::MAX]])]);
    assert_eq!(site.sql("TABLE mine ORDER BY k"), "new|1|1\nnew|5|5");
    let refused = "SELECT string_agg(key[1], ' ' ORDER BY key) FROM ledger.refused";
    assert_eq!(site.sql(refused), "2 4 6");
    assert_eq!(site.sql("SELECT count(*) FROM containers.t"), "5");

    site.sql("ALTER TABLE mine DROP CONSTRAINT mine_v_check; SELECT ledger.refill('t')");
    site.commit(&[add("t", "note LONG"), put("t", &[&[5, 50, 0]])]);
    assert_eq!(site.sql("TABLE mine ORDER BY k"), "new|1|1\nnew|-2|2\nnew|50|5");
    assert_eq!(site.sql(refused), "4 6");
    assert_says(&site.sql("SELECT problem FROM ledger.containers"), "columns have changed");

    site.commit(&[act("t", Verb::Drop), create("t", "k LONG, v LONG"), put("t", &[&[9, 9]])]);
    assert_eq!(site.sql("SELECT max(k) FROM mine"), "5");
    for (arguments, words) in [
        ("'mine', 'u'", "already receives another container"),
        ("'narrow', 't'", "lacks these columns of the container t: v"),
        ("'dated', 't'", "cannot hold the container's rows"),
        ("'containers.t', 'u'", "belongs to the feed"),
        ("'fine', 'missing'", "there is no container missing"),
    ] {
        site.assert_refuses(&format!("SELECT ledger.receive({arguments})"), words);
    }
    site.sql("SELECT ledger.detach('mine'); SELECT ledger.receive('mine', 't')");
    site.sync();
    assert_eq!(site.sql("SELECT max(k) FROM mine"), "9");
}

mod long {
    use super::*;

    #[test]
    #[ignore = "needs PostgreSQL"]
    fn a_block_may_create_more_tables_than_one_transaction_can_lock() {
        let mut site = Mirrored::start();
        site.postgres.configure("max_connections = 5\nmax_locks_per_transaction = 10");
        site.postgres.restart();
        let count: usize = number_from_env("DGT_FEED_TABLES", 800);
        let all_at_once = format!(
            r"BEGIN; SELECT format('CREATE TABLE t%s (k text PRIMARY KEY)', generate_series(1, {count})) \gexec"
        );
        site.assert_refuses(&all_at_once, "out of shared memory");

        site.commit(&[create("first", "k LONG")]);
        let agreed = site.client.head();
        let creates = Vec::from_iter((0..count).map(|number| create(&format!("t{number}"), "k STRING")));
        creates.chunks(1000).for_each(|chunk| site.client.commit(&batch(chunk)));
        site.sync();
        let tables = "SELECT count(*) FROM pg_tables WHERE schemaname = 'containers'";
        assert_eq!(site.sql(tables), (count + 1).to_string());
        site.roll_back(&agreed);
        site.sync();
        assert_eq!(site.sql(tables), "1");
    }

    #[test]
    #[ignore = "needs PostgreSQL"]
    fn names_and_sizes_do_not_stop_the_feed() {
        let site = Mirrored::start();
        site.commit(&[create("t", "k LONG"), create("gone", "k LONG"), act("gone", Verb::Drop)]);
        site.sql(
            "CREATE SCHEMA auth; CREATE TABLE auth.users (k bigint); CREATE TABLE containers.mine (k bigint)",
        );
        // PostgreSQL creates an array type for each table, and derives the type's name by truncating the table's name. With
        // this many long table names that differ only at the end, it runs out of distinct type names.
        let long = (0..100).map(|number| format!("{}{number:02}", "x".repeat(61)));
        let names =
            ["t_pkey", "dropped_1_2", "table_1", "auth.users", "pg_class", "text", "mine"].map(String::from);
        let filled = names.into_iter().chain(long).flat_map(|it| [create(&it, "k LONG"), put(&it, &[&[1]])]);
        site.commit(&Vec::from_iter(filled));
        assert_eq!(
            site.sql(r"SELECT 'TABLE ' || relation FROM ledger.containers \gexec"),
            ["1"; 107].join("\n")
        );
        assert_eq!(site.sql("TABLE auth.users; TABLE containers.mine"), "");
        assert_eq!(
            site.sql("SELECT name FROM ledger.containers WHERE problem IS NOT NULL AND name < 'x'"),
            "mine"
        );

        site.sql("ALTER TABLE containers.t ADD note text");
        site.commit(&[add("t", "note LONG"), put("t", &[&[1, 2]])]);
        assert_eq!(site.sql("TABLE containers.t"), "1|");
        site.sql("ALTER TABLE containers.t RENAME note TO _note; SELECT ledger.refill('t')");
        site.sync();
        assert_eq!(site.sql("SELECT k, note FROM containers.t"), "1|2");

        // When a container is dropped, the feed renames its table. Make that rename fail by first creating a table with the
        // target name. Then drop the container's table by hand, as the member would.
        site.sql("CREATE TABLE containers._dropped_4_0 ()");
        site.commit(&[act("t", Verb::Drop)]);
        site.sql("DROP TABLE containers.t");
        site.commit(&[create("t", "k LONG"), put("t", &[&[3]])]);
        assert_eq!(site.sql("TABLE containers.t"), "3");

        let noise: String = (0..400_u32).map(|number| sha256(&[&number.to_be_bytes()]).to_string()).collect();
        let text = |length: usize| Value::Text(noise[..length].to_owned());
        let wide = Vec::from_iter((0..1000).map(|number| format!("c{number} STRING"))).join(", ");
        site.commit(&[
            create("wide", &wide),
            act("wide", Verb::Put(vec![vec![text(1); 1000], vec![text(20); 1000]])),
            create("long", "k STRING, s STRING, b BLOB"),
            act(
                "long",
                Verb::Put(vec![vec![text(1024), text(noise.len()), Value::Blob(noise.clone().into())]]),
            ),
            index("long", &["s", "b"]),
        ]);
        assert_eq!(site.sql("SELECT length(c999) FROM containers.wide"), "1");
        assert_eq!(
            site.sql("SELECT relation, left(error, 14) FROM ledger.refused"),
            "containers.wide|row is too big"
        );
        assert_eq!(site.sql("SELECT s FROM containers.long"), noise);
        assert_eq!(site.sql("SELECT count(*) FROM pg_indexes WHERE tablename = 'long'"), "3");
    }
}
