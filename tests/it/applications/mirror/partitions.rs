//! `dgt feed partition`, with the configurations and commands of docs/build/partitions.md.

use tests::binary::Ran;
use tests::feed::{Feed, MIRROR, Mirrored};
use tests::node::Home;
use tests::page::Page;
use tests::postgres::{Postgres, SUPERUSER};
use tests::tables::{act, add, batch, create, index, swap};
use tests::user::{User, assert_says};
use txfamilies::UnsignedTransaction;
use txfamilies::container::{Value, Verb};

const CONTAINER: &str = "reference.location";
const DEFAULT_TABLE: &str = r#"containers."reference.location""#;
const KEYS: &str = "Keya KeyK KeyP KeyQ";
const ODD_KEYS: &str = "K Key0 Key_ Key{ Keyl Keyz Key´ Keyµ KeyÉ Key銀 éééM";

fn page_block(name: &str) -> String {
    Page::read("docs/build/partitions.md").block(name)
}

/// The guide's configuration by letters, and the reference's configuration by character codes.
fn letters_and_codes() -> [String; 2] {
    [page_block("letters"), Page::read("docs/reference/partitions.md").block("codes")]
}

/// A user who has saved a configuration.
fn configured(home: &Home, configuration: impl AsRef<[u8]>) -> User {
    home.user().save("zkdb.conf", configuration);
    home.user()
}

fn try_keys(configuration: &str, keys: &str) -> Ran {
    let script = format!("printf '%s\\n' {keys} > keys.txt; dgt feed partition zkdb.conf --try keys.txt");
    configured(&Home::new(), configuration).run(&script)
}

/// Runs the partitioning command from docs/build/partitions.md, with `word` replaced by `replacement`.
fn partition_with(site: &Mirrored, configuration: &str, (word, replacement): (&str, &str)) -> Ran {
    let script = page_block("partition").replace(word, replacement).replace("consortium", MIRROR);
    let user = site.postgres.equip(configured(&site.home, configuration));
    user.with("DGT_PARTITION_PASSWORD", "test'password").run(&script)
}

fn partition(site: &Mirrored, configuration: &str) -> Ran {
    partition_with(site, configuration, ("consortium", MIRROR))
}

/// Builds one row per key: the key followed by `values`.
fn rows(keys: &str, values: &[&str]) -> Vec<Vec<Value>> {
    keys.split(' ')
        .map(|key| [&key].into_iter().chain(values).map(|text| Value::Text((*text).to_owned())).collect())
        .collect()
}

fn put(keys: &str, values: &[&str]) -> UnsignedTransaction {
    act(CONTAINER, Verb::Put(rows(keys, values)))
}

/// Starts a site and a feed that connects without superuser rights. The mirror has one row for each key in [`KEYS`].
fn start() -> (Mirrored, Feed) {
    let site = Mirrored::start();
    site.sql("CREATE USER feed; GRANT CREATE ON DATABASE mirror TO feed");
    let feed = Feed::start(&mut site.feed(&format!("{MIRROR}?user=feed")));
    commit(&site, &[create(CONTAINER, "locationid STRING, name STRING"), put(KEYS, &["old"])]);
    (site, feed)
}

fn commit(site: &Mirrored, transactions: &[UnsignedTransaction]) {
    site.client.commit(&batch(transactions));
    await_in_step(site);
}

fn await_in_step(site: &Mirrored) {
    site.postgres.await_answer(
        MIRROR,
        "SELECT block FROM ledger.cursor; TABLE ledger.backlog",
        &site.client.head().id,
    );
    assert_eq!(site.sql("TABLE ledger.refused; SELECT problem FROM ledger.targets"), "");
}

/// For each key, the number of the partition in which PostgreSQL has stored it.
fn places(site: &Mirrored, table: &str, keys: &str) -> String {
    site.sql(&format!(
        "SELECT string_agg(split_part(t.tableoid::regclass::text, '_', -1), ' ' ORDER BY n)
         FROM string_to_table('{keys}', ' ') WITH ORDINALITY k (locationid, n) JOIN {table} t USING (locationid)"
    ))
}

fn one_per_code(count: usize) -> String {
    (0..count)
        .map(|code| {
            format!(
                "[part_{code}]\nIsHashed = Yes\nLimitStartPos = 3\nMinLimit = {code}\nMaxLimit = {code}\n"
            )
        })
        .collect()
}

#[test]
#[ignore = "needs PostgreSQL"]
fn configurations_are_read_as_people_save_them() {
    let [letters, transcript] = ["letters", "try"].map(page_block);
    let utf16 = format!("\u{feff}{letters}").encode_utf16().flat_map(u16::to_le_bytes).collect();
    let texts = ["\n", "\r\n", "\r", "\u{a0}\n\n\t"].map(|end| letters.replace('\n', end).into_bytes());
    for configuration in texts.into_iter().chain([utf16]) {
        let tried = configured(&Home::new(), configuration).follow(&transcript).pop().unwrap();
        assert_eq!(tried.printed, tried.shown);
    }
    let uneven = try_keys(&letters, "Key{1..9} Keyz");
    assert_eq!(uneven.stderr, "");
    assert_eq!(uneven.ok().matches("part_1").count(), 9);
}

#[test]
#[ignore = "needs PostgreSQL"]
fn faulty_configurations_are_rejected_by_name() {
    let [letters, codes] = letters_and_codes();
    for (configuration, words) in [
        (letters.replace("= l", "= m"), r#"gap between part_1 and part_2: no partition takes "l""#),
        (letters.replace("= q", "= P"), r#"part_2 and part_3 overlap: both take "p""#),
        (codes.replace("181", "182"), "gap between part_2 and part_3"),
        (codes.replace("97", "96"), "part_1 and part_2 overlap"),
        (letters.replace("= q", "= qa"), "partition part_3: the length of a limit differs"),
        (format!("{letters}IsRemote = Yes"), "partition part_3: it is remote, but has no address"),
        (one_per_code(257), "partition part_256 is number 257"),
    ] {
        let ran =
            configured(&Home::new(), configuration).run("dgt feed partition zkdb.conf --container c --by k");
        assert_eq!(ran.stdout, "");
        assert_says(&ran.failed(1), words);
    }
}

#[test]
#[ignore = "needs PostgreSQL"]
fn a_members_table_keeps_what_it_has_or_stays_unchanged() {
    let (site, _feed) = start();
    let letters = &page_block("letters");
    site.sql(
        "SELECT ledger.receive('location', 'reference.location');
         CREATE TABLE names (name text PRIMARY KEY); INSERT INTO names VALUES ('old'), ('new');
         ALTER TABLE location ADD CHECK (name <> ''), ADD FOREIGN KEY (name) REFERENCES names,
             ADD size int GENERATED ALWAYS AS (length(name)) STORED;
         CREATE INDEX by_name ON location (name);
         CREATE TRIGGER quiet BEFORE UPDATE ON location FOR EACH ROW EXECUTE FUNCTION suppress_redundant_updates_trigger();
         GRANT SELECT (name) ON location TO PUBLIC",
    );
    await_in_step(&site);
    for (add, remove, words) in [
        ("CREATE VIEW v AS TABLE location", "DROP VIEW v", "view public.v"),
        ("CREATE UNIQUE INDEX u ON location (lower(locationid))", "DROP INDEX u", "index public.u"),
        ("CREATE POLICY p ON location", "DROP POLICY p ON location", "policy p"),
    ] {
        site.sql(add);
        assert_says(&partition(&site, letters).failed(3), words);
        site.sql(remove);
    }
    for (change, words) in [
        (("locationid", "name"), "name is not a text column in the key"),
        ((CONTAINER, r#""it's \q :x""#), r"no table for the container it's \q :x"),
        (("consortium", SUPERUSER), "run dgt feed first"),
    ] {
        assert_says(&partition_with(&site, letters, change).failed(3), words);
    }
    assert_eq!(site.sql("SELECT count(*), to_regnamespace('partitions') FROM location"), "4|");

    let describe = || {
        site.sql("\\t off\n\\d location\nSELECT * FROM information_schema.column_privileges WHERE table_name = 'location'")
    };
    let before = describe();
    for _ in 0..2 {
        partition(&site, letters).ok();
        let after = describe();
        before
            .lines()
            .skip(1)
            .filter(|line| !line.contains("PRIMARY KEY"))
            .for_each(|line| assert_says(&after, line.trim()));
        assert!(!after.contains("INVALID"), "{after}");
    }
    commit(&site, &[put("Keya Keyz", &["new"])]);
    assert_eq!(places(&site, "location", "Keya KeyP Keyz"), "1 2 3");
    site.assert_refuses("INSERT INTO location VALUES ('Keya')", "duplicate key");
    let plan =
        site.sql(r#"EXPLAIN SELECT FROM location WHERE lower(substr(locationid COLLATE "C", 4, 1)) = 'p'"#);
    assert!(plan.contains("part_2") && !plan.contains("part_1"), "{plan}");
}

mod long {
    use super::*;

    #[test]
    #[ignore = "needs PostgreSQL"]
    fn postgresql_puts_keys_into_the_partitions_that_the_limits_name() {
        let (site, feed) = start();
        let [letters, codes] = letters_and_codes();
        for (configuration, expected) in
            [(letters, "1 1 2 3"), (codes, "2 1 1 1"), (one_per_code(256), "97 75 80 81")]
        {
            partition(&site, &configuration.replace(' ', "\u{a0}")).ok();
            assert_eq!(places(&site, DEFAULT_TABLE, KEYS), expected);

            commit(&site, &[put(ODD_KEYS, &[expected])]);
            let tried = try_keys(&configuration, ODD_KEYS).ok();
            let predicted =
                Vec::from_iter(tried.split_whitespace().filter_map(|word| word.strip_prefix("part_")));
            assert_eq!(places(&site, DEFAULT_TABLE, ODD_KEYS), predicted.join(" "));
        }
        feed.stop();
    }

    #[test]
    #[ignore = "needs PostgreSQL"]
    fn the_feed_fills_partitions_on_another_disk_and_another_server() {
        let (site, mut feed) = start();
        let mut second = Postgres::start();
        second.psql(
            SUPERUSER,
            "CREATE USER keeper PASSWORD 'test''password'; CREATE DATABASE overflow OWNER keeper",
        );
        second.set_access_rules("host all all all scram-sha-256");
        let disk = site.postgres.create_folder("disk № 2");
        let configuration = page_block("remote").replace("5432", &second.port().to_string());
        let configuration = configuration
            .replace("db2.example", "127.0.0.1")
            .replace("/mnt/disk2/postgresql", &format!("{}/", disk.display()));
        let select = || site.sql(&format!("TABLE {DEFAULT_TABLE} ORDER BY 1"));
        let remote_rows = |second: &Postgres| {
            second.psql("overflow", r"SELECT format('TABLE partitions.%I ORDER BY 1', tablename) FROM pg_tables WHERE schemaname = 'partitions' \gexec")
        };

        let before = select();
        assert_says(
            &partition(&site, &configuration.replace("keeper", "stranger")).failed(3),
            "authentication failed",
        );
        partition(&site, &configuration).ok();
        assert_eq!((select(), remote_rows(&second)), (before, "KeyQ|old".to_owned()));
        let location =
            "SELECT pg_tablespace_location(reltablespace) FROM pg_class WHERE relname LIKE '%part_2'";
        assert_eq!(site.sql(location), disk.to_str().unwrap());
        let older = site.postgres.dump(MIRROR);

        // `add` creates a column in a transaction that has already written to the second server.
        let delete = act(CONTAINER, Verb::Delete(rows("KeyK Keyx", &[])));
        commit(
            &site,
            &[put("KeyQ Keyx", &["new"]), add(CONTAINER, "city STRING"), put("Keyy", &["a", "b"]), delete],
        );
        commit(&site, &[swap(CONTAINER, "name", "city"), index(CONTAINER, &["name"])]);
        second.kill();
        site.client.commit(&batch(&[put("Keya Keyz", &["c", "d"])]));
        feed.await_output("could not connect to server");
        second.restart();
        await_in_step(&site);
        let expected = "KeyP|old|\nKeyQ|new|\nKeya|c|d\nKeyy|a|b\nKeyz|c|d";
        assert_eq!(select(), expected);

        // Restore the mirror from the older dump, so that it is behind the second server. This simulates a crash after the
        // second server has committed but before the mirror has.
        site.postgres.restore(MIRROR, &older);
        await_in_step(&site);
        assert_eq!(select(), expected);
        site.sql(
            "DELETE FROM partitions.reference_location_part_3; SELECT ledger.refill('reference.location')",
        );
        await_in_step(&site);
        assert_eq!(remote_rows(&second), "KeyQ|new|\nKeyy|a|b\nKeyz|c|d");

        partition(&site, &format!("[all]\nServer = {}", site.sql("SELECT srvname FROM pg_foreign_server")))
            .ok();
        assert_eq!(select(), expected);
        assert_says(&remote_rows(&second), expected);
        feed.stop();
    }
}
