//! A table that lacks rows, or has them with other values, never goes unnoticed.

use tests::binary::{Ran, run};
use tests::feed::{Feed, MIRROR, Mirrored};
use tests::tables::{batch, create, delete, put_texts};
use tests::user::assert_says;
use txfamilies::UnsignedTransaction;

const COLUMNS: &str = "k LONG, v DOUBLE, s STRING";

fn put(container: &str, row: &str) -> UnsignedTransaction {
    put_texts(container, COLUMNS, &[row])
}

fn once(site: &Mirrored, transactions: &[UnsignedTransaction]) -> Ran {
    site.client.commit(&batch(transactions));
    run(site.feed(MIRROR).args(["--once", "--strict=false"]))
}

fn problem(site: &Mirrored, container: &str) -> String {
    site.sql(&format!("SELECT problem FROM ledger.containers WHERE name = '{container}'"))
}

fn assert_is_mended(site: &Mirrored) {
    let ran = run(site.feed(MIRROR).arg("--once"));
    assert_eq!(ran.stderr, "");
    assert!(ran.ok().ends_with(&format!("\nin step    height {}\n", site.client.head().height)));
    assert_eq!(site.sql("SELECT count(problem) FROM ledger.containers"), "0");
}

#[test]
#[ignore = "needs PostgreSQL"]
fn whatever_keeps_a_row_from_its_table_is_reported_until_it_is_mended() {
    const TRIGGER: &str = "trigger, rule or policy";
    // The damage to the table @, the reason that is reported, and the repair.
    let cases = [
        ("ALTER TABLE @ RENAME TO away", "no longer exists", "ALTER TABLE away RENAME TO @"),
        ("DROP TABLE @", "no longer exists", "CREATE TABLE @ (k int, v float, s text)"),
        ("ALTER TABLE @ RENAME v TO w", ".v no longer exists", "ALTER TABLE @ RENAME w TO v"),
        ("ALTER TABLE @ DROP s", ".s no longer exists", "ALTER TABLE @ ADD s text"),
        ("ALTER TABLE @ ALTER v TYPE int", "the type integer", "ALTER TABLE @ ALTER v TYPE float"),
        ("ALTER TABLE @ ALTER v TYPE real", "the type real", "ALTER TABLE @ ALTER v TYPE float"),
        (
            "ALTER TABLE @ ALTER v TYPE numeric(12,2)",
            "change the value '0.9449'",
            "ALTER TABLE @ ALTER v TYPE numeric",
        ),
        ("ALTER TABLE @ ALTER v TYPE cents", "change the value '0.9449'", "ALTER TABLE @ ALTER v TYPE float"),
        ("ALTER TABLE @ ALTER s TYPE varchar(1)", "change the value 'b '", "ALTER TABLE @ ALTER s TYPE text"),
        ("ALTER TABLE @ ADD CONSTRAINT big CHECK (v > 1)", "\"big\"", "ALTER TABLE @ DROP CONSTRAINT big"),
        (
            "CREATE TRIGGER t BEFORE INSERT ON @ FOR EACH ROW EXECUTE FUNCTION swallow()",
            TRIGGER,
            "DROP TRIGGER t ON @",
        ),
        (
            "CREATE TRIGGER t BEFORE INSERT ON @ FOR EACH ROW EXECUTE FUNCTION halve()",
            TRIGGER,
            "DROP TRIGGER t ON @",
        ),
        ("CREATE RULE r AS ON INSERT TO @ DO INSTEAD NOTHING", TRIGGER, "DROP RULE r ON @"),
    ];
    let names = Vec::from_iter((0..cases.len()).map(|number| format!("c{number}")));
    let site = Mirrored::start();
    let for_all = |sql: &dyn Fn(usize) -> String| {
        site.sql(&String::from_iter((0..).zip(&names).map(|(at, name)| sql(at).replace('@', name) + ";")))
    };
    site.commit(&Vec::from_iter(names.iter().flat_map(|it| [create(it, COLUMNS), put(it, "1,2.5,a")])));
    site.sql(
        "CREATE DOMAIN cents AS numeric(12,2);
         CREATE FUNCTION swallow() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END';
         CREATE FUNCTION halve() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.v := NEW.v / 2; RETURN NEW; END'",
    );
    for_all(&|_| "SELECT ledger.receive('@', '@')".to_owned());
    site.sync();
    for_all(&|at| cases[at].0.to_owned());

    let ran = once(&site, &Vec::from_iter(names.iter().map(|it| put(it, "2,0.9449,b "))));
    let problems = site.sql("SELECT problem FROM ledger.containers ORDER BY container");
    assert_eq!(problems.lines().count(), cases.len(), "{ran:?}");
    for ((name, (_, reason, _)), problem) in names.iter().zip(cases).zip(problems.lines()) {
        assert_says(problem, &format!("public.{name} has refused 1 row: "));
        assert_says(problem, reason);
        assert_says(&ran.stderr, &format!("warning: container {name}: {problem}. "));
    }
    assert!(ran.ok().ends_with("\nin step    height 2 except for 13 refused rows\n"));
    assert_eq!(site.sql("SELECT k FROM c4 UNION ALL SELECT k FROM c6"), "1\n1");
    assert_says(&run(site.feed(MIRROR).arg("--once")).failed(5), "not all rows");

    for_all(&|at| format!("{}; SELECT ledger.refill('@')", cases[at].2));
    assert_is_mended(&site);
    let rows = for_all(&|_| "SELECT k, v::float, s FROM @ ORDER BY k".to_owned());
    assert_eq!(rows, vec!["1|2.5|a\n2|0.9449|b "; cases.len()].join("\n"));
}

mod long {
    use super::*;

    #[test]
    #[ignore = "needs PostgreSQL"]
    fn default_tables_are_watched_even_while_no_rows_arrive() {
        let site = Mirrored::start();
        site.commit(&[create("t", COLUMNS), put("t", "1,0.9449,a"), create("spare", COLUMNS)]);
        let mut feed = Feed::start(&mut site.feed(MIRROR));
        feed.await_output("in step");
        site.sql("ALTER TABLE containers.t ALTER v TYPE numeric(12,2)");
        feed.await_output("the column containers.t.v was altered");
        feed.await_output("except for 1 table with a problem");
        feed.stop();

        site.sql(
            "ALTER TABLE containers.t ALTER v TYPE integer; ALTER TABLE containers.spare RENAME TO _spare",
        );
        let ran = once(&site, &[put("t", "2,2.5,a"), put("spare", "1,1,a")]);
        assert_says(&ran.stderr, "containers.t has refused 1 row: the type integer of containers.t.v");
        assert_says(&ran.stderr, "missed 1 row: the table containers.spare no longer exists");
        assert_eq!(site.sql("SELECT k FROM containers.t"), "1");

        // Undoing the changes brings back neither the digits nor the rows.
        site.sql(
            "ALTER TABLE containers.t ALTER v TYPE float; ALTER TABLE containers._spare RENAME TO spare",
        );
        once(&site, &[put("t", "2,2.5,a")]).ok();
        assert_says(&problem(&site, "t"), "was altered");
        assert_says(&problem(&site, "spare"), "missed 1 row");
        site.sql("SELECT ledger.refill(name) FROM ledger.containers");
        assert_is_mended(&site);
        assert_eq!(
            site.sql("SELECT v FROM containers.t ORDER BY k; TABLE containers.spare"),
            "0.9449\n2.5\n1|1|a"
        );

        site.sql("DROP TABLE containers.spare; SELECT ledger.detach('containers.spare')");
        site.client.commit(&batch(&[put("spare", "2,2,b")]));
        assert_is_mended(&site);
    }

    #[test]
    #[ignore = "needs PostgreSQL"]
    fn a_refusal_counts_until_its_row_changes_again() {
        let mut site = Mirrored::start();
        site.commit(&[create("t", COLUMNS)]);
        site.sql(
            "ALTER TABLE containers.t ADD CHECK (v > 0);
         CREATE FUNCTION shout() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.s := upper(NEW.s); RETURN NEW; END';
         CREATE TRIGGER shout BEFORE INSERT ON containers.t FOR EACH ROW EXECUTE FUNCTION shout()",
        );
        site.commit(&[put("t", "1,-1,A"), put("t", "1,-2,A"), put("t", "2,-1,A")]);
        assert_says(&problem(&site, "t"), "has refused 2 rows");
        let agreed = site.client.head();
        site.commit(&[put("t", "1,1,A"), delete("t", 2)]);
        assert_is_mended(&site);

        // The member's trigger keeps its effect, and a rollback removes that row like any other.
        site.commit(&[put("t", "3,3,quiet")]);
        assert_eq!(site.sql("SELECT s FROM containers.t WHERE k = 3"), "QUIET");
        assert_says(&site.sql("SELECT advice FROM ledger.problems"), "ledger.trust_triggers('containers.t')");
        site.sql("SELECT ledger.trust_triggers('containers.t')");
        site.client.commit(&batch(&[put("t", "4,4,quiet")]));
        assert_is_mended(&site);
        site.roll_back(&agreed);
        site.sync();
        assert_eq!(site.sql("TABLE containers.t"), "");
        assert_says(&problem(&site, "t"), "has refused 2 rows");
    }
}
