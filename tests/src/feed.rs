//! Starts and controls a `dgt feed` process, and provides a node with a mirror.

use std::process::{Child, Command};

use rustix::process::{Pid, Signal, kill_process};
use tempfile::NamedTempFile;
use txfamilies::UnsignedTransaction;

use crate::binary::run;
use crate::client::{Client, HeadBlock};
use crate::node::{Home, Node, Start};
use crate::postgres::Postgres;
use crate::tables::batch;
use crate::testnet::free_ports;
use crate::user::{User, assert_says};
use crate::wait::wait;

/// Builds a `dgt feed` command that mirrors the ledger into `database`. The node folder `home` identifies the network.
pub fn feed_command(home: &Home, sources: &str, database: &str) -> Command {
    let mut command = home.command();
    command.args(["feed", database, "--from", sources, "--home"]).arg(home.path());
    command
}

/// A `dgt feed` process. Dropping it kills the process with SIGKILL.
pub struct Feed {
    process: Child,
    log: NamedTempFile,
}

impl Feed {
    /// Starts a feed and waits until it has connected to its database.
    pub fn start(command: &mut Command) -> Self {
        let log = NamedTempFile::new().expect("creating a temporary file");
        let output = || log.as_file().try_clone().expect("duplicating the log file's descriptor");
        let process = command.stdout(output()).stderr(output()).spawn().expect("starting dgt feed");
        let mut feed = Self { process, log };
        feed.await_output("database   ");
        feed
    }

    pub fn pid(&self) -> i32 {
        self.process.id().cast_signed()
    }

    /// Standard output and standard error so far.
    pub fn output(&self) -> String {
        std::fs::read_to_string(&self.log).expect("cannot read the feed's output")
    }

    pub fn await_output(&mut self, words: &str) {
        wait(&format!("the feed prints {words}"), || {
            self.assert_running();
            let output = self.output();
            output.contains(words).then_some(()).ok_or(output)
        });
    }

    pub fn assert_running(&mut self) {
        assert_eq!(self.process.try_wait().expect("the feed's status"), None);
    }

    /// Stops the feed with SIGTERM, asserts exit code 0 and returns its output.
    pub fn stop(mut self) -> String {
        kill_process(Pid::from_child(&self.process), Signal::TERM).expect("signalling the feed");
        assert_eq!(self.process.wait().expect("waiting for the feed").code(), Some(0));
        self.output()
    }
}

impl Drop for Feed {
    #[allow(clippy::print_stderr, reason = "the output helps to diagnose a failed test")]
    fn drop(&mut self) {
        // The process may have ended already.
        let _ = self.process.kill().and_then(|()| self.process.wait());
        if std::thread::panicking() {
            eprintln!("dgt feed printed:\n{}", self.output());
        }
    }
}

pub const MIRROR: &str = "mirror";

/// A node, and a PostgreSQL server with the database [`MIRROR`]. The key `member` publishes rows.
pub struct Mirrored {
    pub node: Option<Node>,
    pub client: Client,
    pub home: Home,
    pub postgres: Postgres,
}

impl Mirrored {
    pub fn start() -> Self {
        Self::start_in(Home::new())
    }

    /// The node continues the network that `home` may already have.
    pub fn start_in(home: Home) -> Self {
        let postgres = Postgres::start();
        postgres.create_database(MIRROR);
        let client = Client::new(&format!("http://127.0.0.1:{}", free_ports(1)));
        let mut site = Self { node: None, client, home, postgres };
        site.start_node();
        site.user().ok("dgt keygen member");
        site
    }

    /// Starts the node, always on the same port, so that a running feed can reconnect.
    pub fn start_node(&mut self) {
        let start =
            Start::as_settled(&self.home, &[]).arg("--api").arg(self.client.url().replace("http://", ""));
        // Queries get only a small share of the cores that other tests keep busy.
        self.node = Some(start.arg("--set=query.timeout_ms=600000").serve());
    }

    pub fn user(&self) -> User {
        self.home.user().asking(&self.client)
    }

    pub fn roll_back(&mut self, to: &HeadBlock) {
        self.node.take().unwrap().stop();
        self.home.on_folder(&to.rollback()).ok();
        self.start_node();
    }

    pub fn feed(&self, database: &str) -> Command {
        feed_command(&self.home, self.client.url(), &self.postgres.url(database))
    }

    pub fn publishing_feed(&self) -> Command {
        let mut feed = self.feed(MIRROR);
        feed.args(["--key", ".dgt/keys/member.priv"]);
        feed
    }

    /// Runs the feed until it has caught up with the node, and returns its output. Tables and the outbox may have
    /// refused rows.
    pub fn sync(&self) -> String {
        let ran = run(self.publishing_feed().args(["--once", "--strict=false"]));
        let has_refused_rows = ran.stderr.contains("ledger.outbox contains refused rows");
        let output = if has_refused_rows { ran.stdout } else { ran.ok() };
        assert_eq!(self.sql("SELECT block FROM ledger.cursor; TABLE ledger.backlog"), self.client.head().id);
        output
    }

    /// Commits one batch and mirrors it.
    pub fn commit(&self, transactions: &[UnsignedTransaction]) {
        self.client.commit(&batch(transactions));
        self.sync();
    }

    pub fn sql(&self, script: &str) -> String {
        self.postgres.psql(MIRROR, script)
    }

    #[track_caller]
    pub fn assert_refuses(&self, script: &str, words: &str) {
        assert_says(&self.postgres.try_psql(MIRROR, script).failed(3), words);
    }

    /// Builds a fresh mirror in `database` and runs the SQL script `setup` on it. Then asserts that the fresh mirror
    /// equals this one.
    pub fn assert_equals_fresh(&self, database: &str, setup: &str) {
        self.postgres.create_database(database);
        run(self.feed(database).args(["--once", "--strict=false"])).ok();
        self.postgres.psql(database, setup);
        run(self.feed(database).args(["--once", "--strict=false"])).ok();
        assert_eq!(digest(&self.postgres, MIRROR), digest(&self.postgres, database));
    }
}

pub fn digest(postgres: &Postgres, database: &str) -> String {
    let digest = postgres.psql(database, include_str!("mirror_digest.sql"));
    assert_says(&digest, "ledger.transactions|");
    digest
}
