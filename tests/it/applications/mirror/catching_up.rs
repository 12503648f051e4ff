//! A feed that is far behind stores many blocks in one transaction. That saves planning, and changes nothing else.

use tests::aged::{Age, AgedNetwork};
use tests::binary::run;
use tests::feed::{Feed, MIRROR, Mirrored, digest, feed_command};
use tests::node::Start;
use tests::postgres::Postgres;
use tests::tables::{add, batch, create, delete, put};

/// `audit` shows the order of all writes, and the column `serial` even counts the failed ones.
const MEMBERS_OBJECTS: &str = "
    CREATE TABLE audit (n serial, entry text);
    CREATE FUNCTION audit() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
        INSERT INTO audit (entry) SELECT concat_ws(' ', TG_OP, OLD, NEW, count(*), sum(loop)) FROM containers.u;
        RETURN CASE WHEN NEW.v % 7 = 0 THEN NULL ELSE coalesce(NEW, OLD) END;
    END $$;
    CREATE TABLE mine (serial serial, k int, v int CHECK (v % 5 <> 0));
    CREATE TRIGGER audit BEFORE INSERT OR UPDATE OR DELETE ON mine FOR EACH ROW EXECUTE FUNCTION audit();
    SELECT ledger.receive('mine', 't');
    CREATE UNIQUE INDEX ON containers.t ((v % 4));
    ALTER TABLE containers.u ALTER found TYPE numeric(2, -1);
    CREATE RULE told AS ON UPDATE TO containers.u DO ALSO SELECT pg_notify('u', '')";

mod long {
    use super::*;

    #[test]
    #[ignore = "needs PostgreSQL"]
    fn a_first_feed_plans_and_commits_far_less_often_than_once_per_block() {
        const BLOCKS: u64 = 1_000;
        let folder = tempfile::tempdir().unwrap();
        let network =
            AgedNetwork::at(&folder.path().join("net"), Age { blocks: BLOCKS, rows: 1_000, validators: 1 });
        network.generate(&mut |_| {}).unwrap();
        let home = network.homes().remove(0);
        let node = Start::as_settled(&home, &[]).serve();
        let postgres = Postgres::start_with(
            "fsync = off\nshared_preload_libraries = pg_stat_statements\n\
         pg_stat_statements.track = all\npg_stat_statements.track_planning = on",
        );
        let database = postgres.create_database(MIRROR);
        postgres.psql(MIRROR, "CREATE EXTENSION pg_stat_statements");
        run(feed_command(&home, node.client().url(), &database).arg("--once")).ok();
        node.stop();

        let count = |query: &str| postgres.psql(MIRROR, query).parse::<u64>().unwrap();
        assert_eq!(count("SELECT count(*) FROM containers.orders"), 1_000);
        let plans = count(
            "SELECT sum(plans) FROM pg_stat_statements WHERE query ~ '^(INSERT|UPDATE|DELETE).*containers.orders'",
        );
        let statements = count("SELECT sum(calls) FROM pg_stat_statements");
        let commits = count("SELECT count(DISTINCT xmin::text) FROM ledger.blocks");
        assert!(plans < BLOCKS / 2, "{plans} plans");
        assert!(statements < 12 * BLOCKS, "{statements} statements");
        assert!(commits < BLOCKS / 25, "{commits} commits");
    }

    #[test]
    #[ignore = "needs PostgreSQL"]
    fn tables_triggers_and_refusals_are_the_same_however_blocks_are_grouped() {
        const GROUPED: &str = "grouped";
        let mut site = Mirrored::start();
        // These columns are named like words of PL/pgSQL.
        site.commit(&[
            create("t", "k LONG, v LONG"),
            create("u", "begin LONG, loop LONG, found LONG, into LONG"),
        ]);
        site.postgres.create_database(GROUPED);
        let catch_up = |site: &Mirrored| run(site.feed(GROUPED).args(["--once", "--strict=false"])).ok();
        catch_up(&site);
        for database in [MIRROR, GROUPED] {
            site.postgres.psql(database, MEMBERS_OBJECTS);
        }
        let feed = Feed::start(&mut site.feed(MIRROR));
        let mut heads = Vec::new();
        for n in 0..40 {
            let mut transactions = vec![
                put("t", &[&[n % 6, n]]),
                put("u", &[&[n % 3, n, 5 * n, n], &[10 + n, n, 10, n]]),
                delete("t", n % 4),
            ];
            transactions.extend((n == 20).then(|| add("u", "later LONG")));
            site.client.commit(&batch(&transactions));
            heads.push(site.client.head());
            site.postgres.await_answer(MIRROR, "SELECT block FROM ledger.cursor", &site.client.head().id);
        }
        feed.stop();
        catch_up(&site);
        assert_eq!(site.sql("SELECT count(DISTINCT relation) FROM ledger.refused"), "3");
        assert_eq!(digest(&site.postgres, GROUPED), digest(&site.postgres, MIRROR));

        site.roll_back(&heads[10]);
        site.sync();
        catch_up(&site);
        assert_eq!(digest(&site.postgres, GROUPED), digest(&site.postgres, MIRROR));
    }
}
