//! A mirror under PostgreSQL's logical replication.

use tests::binary::run;
use tests::feed::{MIRROR, Mirrored, digest};
use tests::postgres::{Postgres, SUPERUSER};
use tests::tables::{batch, create, delete, put, put_texts};
use tests::wait::until;

const WITHOUT_IDENTITY: &str = "
    SELECT oid::regclass FROM pg_class
    WHERE oid IN (SELECT relid FROM pg_stat_user_tables) AND relkind = 'r' AND relreplident = 'd'
        AND NOT EXISTS (SELECT FROM pg_index WHERE indrelid = pg_class.oid AND indisprimary)";

#[test]
#[ignore = "needs PostgreSQL"]
fn a_subscriber_to_all_tables_follows_the_mirror_through_a_rollback() {
    let mut site = Mirrored::start();
    site.postgres.configure("wal_level = logical");
    site.postgres.restart();
    site.commit(&[
        create("t", "k LONG, a LONG"),
        create("places", "k STRING"),
        put("t", &[&[1, 1], &[2, 2]]),
    ]);
    site.sql("SELECT ledger.receive('received', 't'); ALTER TABLE received ADD CHECK (a < 9)");
    let user = site.postgres.equip(site.user());
    user.save("zkdb.conf", "[all]\n");
    user.ok("dgt feed partition zkdb.conf --container places --by k | psql mirror");
    site.sql("CREATE PUBLICATION everything FOR ALL TABLES");
    let subscriber = Postgres::start();
    subscriber.psql(SUPERUSER, &run(site.postgres.client("pg_dump").args(["--schema-only", MIRROR])).ok());
    let source = site.postgres.url(MIRROR);
    subscriber
        .psql(SUPERUSER, &format!("CREATE SUBSCRIPTION copy CONNECTION '{source}' PUBLICATION everything"));

    let kept = site.client.head();
    site.client.rejection(&batch(&[put("missing", &[&[1]])]));
    site.commit(&[put("t", &[&[1, 9]]), delete("t", 2), put_texts("places", "k STRING", &["a"])]);
    site.commit(&[put("t", &[&[1, 3]])]);
    subscriber.await_answer(
        SUPERUSER,
        "SELECT count(*) FROM pg_subscription_rel WHERE srsubstate <> 'r'",
        "0",
    );
    site.roll_back(&kept);
    site.commit(&[put("t", &[&[3, 3]])]);
    assert_eq!(site.sql(WITHOUT_IDENTITY), "");
    let expected = digest(&site.postgres, MIRROR);
    until("the subscriber equals the mirror", || digest(&subscriber, SUPERUSER), |seen| *seen == expected);
}

mod long {
    use super::*;

    #[test]
    #[ignore = "needs PostgreSQL"]
    fn an_older_mirror_gets_its_identities() {
        let site = Mirrored::start();
        site.sync();
        for table in ["changes", "cursor", "refused", "rejections"] {
            site.sql(&format!("ALTER TABLE ledger.{table} REPLICA IDENTITY DEFAULT"));
        }
        site.sql("CREATE PUBLICATION everything FOR ALL TABLES");
        site.assert_refuses("UPDATE ledger.cursor SET height = height", "replica identity");
        site.client.commit(&tests::load::batch("first"));

        // A long report does not hold the feed up.
        let report = site.postgres.hold(MIRROR, "SELECT FROM ledger.rejections");
        site.sync();
        assert_eq!(site.sql(WITHOUT_IDENTITY), "ledger.rejections");
        drop(report);
        site.sync();
        assert_eq!(site.sql(WITHOUT_IDENTITY), "");
    }
}
