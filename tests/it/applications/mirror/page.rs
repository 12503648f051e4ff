//! Runs the commands in docs/build/postgresql.md for four members, changing only the ports and the database names.

use std::process::Command;

use tests::binary::run;
use tests::feed::{Feed, digest};
use tests::page::Page;
use tests::postgres::Postgres;
use tests::testnet::Testnet;
use tests::user::assert_says;
use tests::wait::wait;

/// The code blocks with these names.
fn blocks<const N: usize>(names: [&str; N]) -> [String; N] {
    let page = Page::read("docs/build/postgresql.md");
    names.map(|name| page.block(name))
}

struct Member<'a> {
    network: &'a Testnet,
    postgres: &'a Postgres,
    index: usize,
    name: String,
}

impl Member<'_> {
    fn shell(&self, script: &str) -> Command {
        let script = script.replace("http://127.0.0.1:8108", self.network.client(self.index).url());
        let script = script.replace("member", &self.name).replace("consortium", &self.name);
        self.postgres.equip(self.network.home(self.index).user()).command(&script)
    }

    fn sql(&self, script: &str) -> String {
        self.postgres.psql(&self.name, script)
    }
}

mod long {
    use super::*;

    #[test]
    #[ignore = "needs PostgreSQL"]
    fn four_members_follow_the_page() {
        let network = &Testnet::start(1, 4);
        let postgres = &Postgres::start();
        let members =
            [0, 1, 2, 3].map(|index| Member { network, postgres, index, name: format!("bank{index}") });
        let [history, mirror] = blocks(["history", "mirror"]);
        run(&mut members[0].shell(&history)).ok();
        // Change the committee. The feeds started below must read the new committee from their databases.
        network.commit(0, &network.rotation(3));
        network.wait_same_head();
        for member in &members {
            assert_says(&run(&mut member.shell(&mirror)).ok(), "0.95");
            assert_eq!(member.sql("SELECT count(*) FROM ledger.epochs"), "1");
        }

        let [queries, grants] = blocks(["queries", "grants"]);
        members[0].sql(&grants);
        let answers = Vec::from_iter(
            queries.split("\n\n").map(|query| members[0].sql(&format!("SET ROLE analyst; {query}"))),
        );
        assert_eq!(answers.iter().filter(|answer| !answer.is_empty()).count(), 10, "{answers:#?}");
        assert_says(&answers[4], "|bob-1042|30");

        let [create, keygen, feed, opt_in] = blocks(["create", "keygen", "feed", "opt-in"]);
        network.wait_ready();
        run(&mut members[0].shell(&create)).ok();
        network.wait_same_head();
        let _feeds = members.each_ref().map(|member| {
            let mut feed = Feed::start(&mut member.shell(&format!("{keygen}exec {feed}")));
            feed.await_output("in step");
            feed
        });
        // Three members opt in now, and one of them adds a constraint that one of the rows will violate. The fourth member
        // opts in only after the rows have been sent.
        for member in &members[..3] {
            member.sql(&opt_in);
        }
        members[2].sql(r#"ALTER TABLE containers."reference.location" ADD CHECK (name <> 'Lisboa')"#);
        let [insert, outbox] = blocks(["insert", "outbox"]);
        members[1].sql(&insert);
        postgres.await_answer(
            &members[3].name,
            r#"SELECT count(*) FROM containers."reference.location""#,
            "2",
        );
        members[3].sql(&opt_in);
        let sent = members[1].sql("TABLE stage.location ORDER BY name");
        for member in &members {
            postgres.await_answer(&member.name, "TABLE reference.location ORDER BY name", &sent);
            assert_eq!(member.sql("SELECT count(DISTINCT xmin::text) FROM reference.location"), "1");
        }
        let height = members[1].sql("SELECT max(height) FROM ledger.journal");
        assert_says(&members[1].sql(&outbox), &format!("8.5417}}|{height}|"));
        assert_eq!(members[2].sql("SELECT fields[2] FROM ledger.refused"), "Lisboa");
        // Retry the comparison. On a busy machine the chain may still grow by empty blocks, which can reach one mirror
        // before the other.
        wait("two members' mirrors are equal", || {
            let [first, last] = [0, 3].map(|index| digest(postgres, &members[index].name));
            (first == last).then_some(()).ok_or(format!("{first}\n{last}"))
        });
    }
}
