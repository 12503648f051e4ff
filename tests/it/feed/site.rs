//! A test fixture with one node and one PostgreSQL server, and helpers that build container transactions.

use std::process::Command;
use std::sync::atomic::{AtomicU64, Ordering};

use ledger_types::proto::client as proto;
use ledger_types::signature::Curve;
use tests::binary::run;
use tests::client::{Client, HeadBlock};
use tests::feed::feed_command;
use tests::load::key;
use tests::node::{Home, Node, Start};
use tests::postgres::Postgres;
use tests::testnet::free_ports;
use txfamilies::container::{
    Alteration, Column, Identifier, Payload, Row, TableOptions, TableSchema, Value, Verb, Writers,
};
use txfamilies::{UnsignedTransaction, sign_batch};

pub(crate) const MIRROR: &str = "mirror";

pub(crate) struct Site {
    pub(crate) node: Option<Node>,
    pub(crate) client: Client,
    pub(crate) home: Home,
    pub(crate) postgres: Postgres,
}

impl Site {
    pub(crate) fn start() -> Self {
        let postgres = Postgres::start();
        postgres.create_database(MIRROR);
        let client = Client::new(&format!("http://127.0.0.1:{}", free_ports(1)));
        let mut site = Self { node: None, client, home: Home::new(), postgres };
        site.start_node();
        site.home.dgt(["keygen", "member"]).ok();
        site
    }

    /// Starts the node, always on the same port, so that a running feed can reconnect.
    pub(crate) fn start_node(&mut self) {
        let start =
            Start::as_settled(&self.home, &[]).arg("--api").arg(self.client.url().replace("http://", ""));
        // Queries run only while a core is idle, and other tests may keep all of them busy.
        self.node = Some(start.arg("--set=query.timeout_ms=600000").serve());
    }

    pub(crate) fn roll_back(&mut self, to: &HeadBlock) {
        self.node.take().unwrap().stop();
        let height = to.height.to_string();
        self.home.dgt(["rollback", "--home=c1/dgt1", "--to-height", &height, "--to-block", &to.id]).ok();
        self.start_node();
    }

    pub(crate) fn feed(&self, database: &str) -> Command {
        feed_command(&self.home, self.client.url(), &self.postgres.url(database))
    }

    pub(crate) fn publishing_feed(&self) -> Command {
        let mut feed = self.feed(MIRROR);
        feed.args(["--key", ".dgt/keys/member.priv"]);
        feed
    }

    /// Runs the feed until it has caught up with the node, and returns its output.
    pub(crate) fn sync(&self) -> String {
        let output = run(self.publishing_feed().arg("--once")).ok();
        assert_eq!(self.sql("SELECT block FROM ledger.cursor; TABLE ledger.backlog"), self.client.head().id);
        output
    }

    /// Commits one batch and mirrors it.
    pub(crate) fn commit(&self, transactions: &[UnsignedTransaction]) {
        self.client.commit(&batch(transactions));
        self.sync();
    }

    pub(crate) fn sql(&self, script: &str) -> String {
        self.postgres.psql(MIRROR, script)
    }

    #[track_caller]
    pub(crate) fn assert_refuses(&self, script: &str, words: &str) {
        assert_contains(&self.postgres.try_psql(MIRROR, script).failed(3), words);
    }

    /// Builds a fresh mirror in `database` and runs the SQL script `setup` on it. Then asserts that the fresh mirror
    /// equals the site's mirror.
    pub(crate) fn assert_equals_fresh(&self, database: &str, setup: &str) {
        self.postgres.create_database(database);
        run(self.feed(database).arg("--once")).ok();
        self.postgres.psql(database, setup);
        run(self.feed(database).arg("--once")).ok();
        assert_eq!(digest(&self.postgres, MIRROR), digest(&self.postgres, database));
    }
}

pub(crate) fn digest(postgres: &Postgres, database: &str) -> String {
    let digest = postgres.psql(database, include_str!("digest.sql"));
    assert_contains(&digest, "ledger.transactions|");
    digest
}

#[track_caller]
pub(crate) fn assert_contains(text: &str, words: &str) {
    assert!(text.contains(words), "{words:?} is not in: {text}");
}

pub(crate) fn batch(transactions: &[UnsignedTransaction]) -> proto::Batch {
    static NONCE: AtomicU64 = AtomicU64::new(0);
    let unique = transactions
        .iter()
        .map(|it| it.clone().with_nonce(NONCE.fetch_add(1, Ordering::Relaxed).to_string()));
    sign_batch(&key(Curve::Ed25519, "owner"), &Vec::from_iter(unique))
}

pub(crate) fn name(text: &str) -> Identifier {
    text.parse().unwrap()
}

pub(crate) fn act(container: &str, verb: Verb) -> UnsignedTransaction {
    Payload::new(name(container), verb).transaction()
}

/// Parses a list such as `k LONG, v STRING`.
pub(crate) fn columns(list: &str) -> Vec<Column> {
    let pairs = list.split(", ").map(|column| column.split_once(' ').unwrap());
    pairs.map(|(column, kind)| Column::new(name(column), kind.parse().unwrap())).collect()
}

/// A transaction that creates a container whose key is the first column in `list`.
pub(crate) fn create(container: &str, list: &str) -> UnsignedTransaction {
    create_with(container, list, TableOptions::default())
}

pub(crate) fn create_publishable(container: &str, list: &str) -> UnsignedTransaction {
    create_with(
        container,
        list,
        TableOptions { insert_only: true, writers: Writers::Anyone, ..TableOptions::default() },
    )
}

fn create_with(container: &str, list: &str, options: TableOptions) -> UnsignedTransaction {
    let columns = columns(list);
    let key = [columns[0].name.clone()];
    act(container, Verb::Create(TableSchema::new(columns, &key).unwrap(), options))
}

pub(crate) fn put(container: &str, rows: &[&[i64]]) -> UnsignedTransaction {
    act(container, Verb::Put(rows.iter().copied().map(integers).collect()))
}

pub(crate) fn delete(container: &str, key: i64) -> UnsignedTransaction {
    act(container, Verb::Delete(vec![integers(&[key])]))
}

/// Puts rows that are given as text, with commas between the values. `list` has the container's columns.
pub(crate) fn put_texts(container: &str, list: &str, rows: &[&str]) -> UnsignedTransaction {
    let columns = columns(list);
    let parse =
        |row: &&str| row.split(',').zip(&columns).map(|(text, it)| it.kind.parse(text).unwrap()).collect();
    act(container, Verb::Put(rows.iter().map(parse).collect()))
}

fn integers(numbers: &[i64]) -> Row {
    numbers.iter().copied().map(Value::Integer).collect()
}

pub(crate) fn add(container: &str, list: &str) -> UnsignedTransaction {
    act(container, Verb::Alter(Alteration { add: columns(list), ..Alteration::default() }))
}

pub(crate) fn swap(container: &str, a: &str, b: &str) -> UnsignedTransaction {
    let rename = vec![(name(a), name(b)), (name(b), name(a))];
    act(container, Verb::Alter(Alteration { rename, ..Alteration::default() }))
}

pub(crate) fn index(container: &str, columns: &[&str]) -> UnsignedTransaction {
    let index = Some(columns.iter().copied().map(name).collect());
    act(container, Verb::Alter(Alteration { index, ..Alteration::default() }))
}
