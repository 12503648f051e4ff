//! Tests that no member can take tables, or the writer's time, away from another.

use query::{QueryFile, TableLimits, UsedShare};
use serde_json::json;
use tests::load::fresh;
use txfamilies::container::{Alteration, Verb};

use super::{SqlChain, create, put_keys, transaction};
use crate::execution::members::{Site, named, public};

/// The members are `admin` and `beta`, so a share is a third. Beta has the users `job` and `task`, and admin has `ann`.
fn consortium(limits: TableLimits) -> SqlChain {
    let mut site = Site::open(6);
    site.enrol("beta", "job", &[], None);
    site.enrol("beta", "task", &[], None);
    site.enrol("admin", "ann", &["treasury"], None);
    SqlChain { chain: site.chain, ..SqlChain::new(limits) }
}

fn six_tables() -> TableLimits {
    TableLimits { tables: 6, ..TableLimits::default() }
}

impl SqlChain {
    /// Applies `verb` to these containers, in one block.
    fn send(&mut self, signer: &str, names: &str, verb: &Verb) {
        let batch = fresh(&named(signer), names.split(' ').map(|name| transaction(name, verb.clone())));
        self.chain.commit(std::slice::from_ref(&batch));
        assert_eq!(self.chain.rejection(&batch), None);
    }

    fn create(&mut self, signer: &str, names: &str) {
        self.send(signer, names, &create("k LONG PRIMARY KEY"));
    }

    fn served(&mut self) -> String {
        let sql = "SELECT group_concat(name, ' ' ORDER BY name) FROM _containers WHERE number NOT NULL";
        self.catch_up();
        self.internal(sql).remove(0)
    }

    fn rebuild(&mut self) {
        self.file = None;
        QueryFile::remove(self.folder.path()).unwrap();
    }
}

fn give_to(owner: ledger_types::PublicKey) -> Verb {
    Verb::Alter(Alteration { owner: Some(owner), ..Alteration::default() })
}

#[test]
fn each_member_gets_its_share_of_a_full_file_and_again_after_a_rebuild() {
    for limits in [six_tables(), TableLimits { columns: 6, ..TableLimits::default() }] {
        let mut tables = consortium(limits);
        tables.catch_up();
        tables.create("job", "b1 b2 b3 b4 b5 b6 b7");
        tables.create("task", "b8");
        tables.create("ann", "a1");
        tables.send("ann", "a1", &put_keys(0..3));
        tables.create("admin", "a2 a3");
        tables.create("stranger", "s1");
        tables.create("other", "s2 s3");
        for _ in 0..2 {
            assert_eq!(tables.served(), "a1 a2 b1 b2 b3 b4 b5 b6 s1 s2");
            assert_eq!(tables.rows("SELECT count(*) FROM a1"), json!([[3]]));
            let refusal = |name| tables.select(&format!("SELECT * FROM {name}")).unwrap_err().to_string();
            assert!(refusal("b8").contains(&format!("the member {} has used its share", public("beta"))));
            assert!(refusal("s3").contains("the keys without a member have used their share"));
            let mut waiting =
                Vec::from_iter(UsedShare::all_in(&tables.path()).unwrap().iter().map(|used| used.1));
            waiting.sort_unstable();
            assert_eq!(waiting, [1, 1, 2]);
            tables.rebuild();
        }
        tables.send("job", "b1 b2 b3 b4", &Verb::Drop);
        assert_eq!(tables.served(), "a1 a2 a3 b5 b6 b7 b8 s1 s2 s3");
        assert_eq!(UsedShare::all_in(&tables.path()), Ok(Vec::new()));
    }
}

#[test]
fn a_role_uses_the_share_of_its_member() {
    let mut tables = consortium(six_tables());
    tables.create("stranger", "s1 s2 s3 s4 s5 s6 s7");
    assert_eq!(tables.served(), "s1 s2 s3 s4 s5 s6");
    tables.send("stranger", "s7", &give_to(ledger_types::acting::role_key(&public("admin"), "treasury")));
    assert_eq!(tables.served(), "s1 s2 s3 s4 s5 s6 s7");
}

#[test]
fn tables_that_were_given_away_yield_the_reserve_to_a_member() {
    let mut tables = consortium(six_tables());
    tables.create("stranger", "s1 s2 s3 s4 s5 s6");
    for names in ["b1 b2", "b3 b4", "b5 b6"] {
        tables.create("job", names);
        tables.catch_up();
        tables.send("job", names, &give_to(public("stranger")));
    }
    assert_eq!(tables.served(), "b1 b2 b3 b4 b5 b6 s1 s2 s3 s4 s5 s6");
    tables.create("ann", "a1 a2");
    assert_eq!(tables.served(), "a1 a2 b1 b2 b3 b4 s1 s2 s3 s4 s5 s6");
}

#[test]
fn blocks_and_other_members_do_not_wait_for_many_new_tables() {
    let mut tables = consortium(TableLimits::default());
    tables.create("ann", "old");
    tables.catch_up();
    tables.create("job", &Vec::from_iter((0..200).map(|number| format!("m{number}"))).join(" "));
    tables.send("ann", "old", &put_keys(0..3));
    tables.create("ann", "new");
    tables.step();
    assert_eq!(tables.select("SELECT count(*) FROM old"), Ok(json!([[3]])));
    assert_eq!(tables.select("SELECT count(*) FROM new"), Ok(json!([[0]])));
    assert_eq!(tables.internal::<i64>("SELECT count(*) FROM _tables"), [6]);
    tables.catch_up();
    assert_eq!(tables.internal::<i64>("SELECT count(*) FROM _tables"), [202]);
    assert!(tables.path().with_extension("sqlite-wal").metadata().unwrap().len() < 2 << 20);
    // What SQLite has learnt about the file with one table must not make it scan for each lookup.
    let plan: Vec<String> = tables.internal(
        "EXPLAIN QUERY PLAN SELECT * FROM _containers LEFT JOIN _tables USING (number) WHERE name = 'new'",
    );
    assert!(plan.len() == 2 && !plan.concat().contains("SCAN"), "{plan:?}");
}

#[test]
fn a_stream_of_new_tables_does_not_halt_a_longer_copy() {
    let mut tables = consortium(TableLimits { portion: 100, ..TableLimits::default() });
    tables.catch_up();
    tables.create("job", &Vec::from_iter((0..80).map(|number| format!("m{number}"))).join(" "));
    tables.create("ann", "large");
    tables.send("ann", "large", &put_keys(0..500));
    (0..20).for_each(|_| assert!(tables.step()));
    assert_eq!(tables.select("SELECT count(*) FROM large"), Ok(json!([[500]])));
}
