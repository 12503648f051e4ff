//! The steps that need a running node. Their commands run on other machines, except for a backup's.

use std::path::PathBuf;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use tests::aged::{ORDERS, QUEUE, order, transactions};
use tests::client::Client;
use tests::control_group::DiskUse;
use tests::money::Payer;
use tests::node::Home;
use tests::postgres::Postgres;
use tests::random::Random;
use tests::tables;
use txfamilies::container::Verb;

use crate::Measured;
use crate::machine::{Machine, Script, Setup};
use crate::offline::START;

/// The node checks its files before it starts, while its disk is still fast, and not during a step.
pub(crate) const CHECK_FIRST: &str = "--set store.check_mib=1000000000";
const API: &str = "  API ";
const COLD_UPDATES: u64 = 1_000;
const BLOCKS_PER_DAY: u64 = 10_000;

pub(crate) struct Running {
    // Declared first, because a control group can be removed only once it is empty.
    process: Script,
    pub(crate) machine: Machine,
    pub(crate) client: Client,
    home: PathBuf,
}

impl Running {
    /// Returns when the node has loaded its filters.
    pub(crate) fn start(setup: &Setup, home: &Home) -> Result<Self> {
        let home = home.path();
        let machine = Machine::new(setup, &home);
        let mut process =
            Script::spawn(&machine.user, &format!("{START} {CHECK_FIRST}"), Duration::from_secs(3_600))?;
        ensure!(process.await_serving()?, "the node does not start");
        let client = Client::new(&address(&process, API)?);
        let mut before = DiskUse::default();
        while std::mem::replace(&mut before, machine.disk.used()) != before {
            std::thread::sleep(Duration::from_secs(1));
        }
        Ok(Self { process, machine, client, home })
    }

    pub(crate) fn make_cold(&self) {
        self.machine.make_cold(&self.home);
    }

    /// Measures the cold node while a client runs a script.
    fn serve(&self, setup: &Setup, name: &'static str, script: &str) -> Result<Measured> {
        self.make_cold();
        Ok(vec![(name, self.machine.measure_beside(&setup.user(&self.home), script)?)])
    }

    /// Makes blocks that each update a random row.
    fn update(&self, setup: &Setup, blocks: u64) {
        let mut random = Random::from_env();
        for _ in 0..blocks {
            let row = order(random.below(lasting_rows(setup)), &mut random);
            self.client.commit(&tables::batch(&transactions(ORDERS, Verb::Put, &[row])));
        }
    }
}

/// The address behind a label in the lines that a node prints when it starts.
fn address(node: &Script, label: &str) -> Result<String> {
    let output = node.output()?;
    let line = output.lines().find_map(|line| Some(line.split_once(label)?.1));
    Ok(line.and_then(|line| line.split_whitespace().next()).context("the node names no address")?.to_owned())
}

/// The keys of rows that were loaded at the beginning, and have not been deleted.
fn lasting_rows(setup: &Setup) -> std::ops::Range<u64> {
    let age = setup.network.age();
    age.blocks / 10 + 1..age.rows
}

pub(crate) fn commit(node: &Running, setup: &Setup) -> Result<Measured> {
    node.make_cold();
    let stopwatch = node.machine.stopwatch();
    node.update(setup, COLD_UPDATES);
    let mut figures = stopwatch.figures(true);
    figures.add("read_kb_per_update", (stopwatch.used().read_bytes / COLD_UPDATES) as f64 / 1e3);
    Ok(vec![("1,000 updates", figures)])
}

pub(crate) fn list(node: &Running, setup: &Setup) -> Result<Measured> {
    let page =
        |table: &str| format!("curl -fsS '{}/containers/{table}/rows?limit=100' > page", node.client.url());
    let mut measured = node.serve(setup, "page of 100 rows", &page(ORDERS))?;
    measured.extend(node.serve(setup, "page of the queue", &page(QUEUE))?);
    let began = Instant::now();
    (0..20).for_each(|_| drop(node.client.get(&format!("/containers/{QUEUE}/rows?limit=100"))));
    measured.push(("that page again", [("ms", began.elapsed().as_secs_f64() * 1e3 / 20.0)].into()));
    Ok(measured)
}

pub(crate) fn history(node: &Running, setup: &Setup) -> Result<Measured> {
    let rows = lasting_rows(setup);
    let script = format!(
        "for id in {{{}..{}}}; do dgt container history {ORDERS} $id; done",
        rows.start,
        rows.start + 19
    );
    node.serve(setup, "20 histories", &script)
}

pub(crate) fn statement(node: &Running, setup: &Setup) -> Result<Measured> {
    node.serve(
        setup,
        "statement",
        &format!("dgt dec history {} -F csv > statement.csv", Payer::numbered(0).account),
    )
}

pub(crate) fn export(node: &Running, setup: &Setup) -> Result<Measured> {
    node.serve(setup, "export", &format!("dgt container export {ORDERS} > orders.csv"))
}

/// The source prepares a snapshot. Then a new node installs it, and follows the source.
pub(crate) fn snapshot(node: &Running, setup: &Setup) -> Result<Measured> {
    let url = node.client.url();
    let prepare = format!("until curl -fs {url}/snapshot > manifest; do sleep 0.2; done");
    let mut measured = node.serve(setup, "preparing a snapshot", &prepare)?;
    if measured[0].1.get("unfinished").is_some() {
        return Ok(measured);
    }
    let scratch = setup.scratch()?;
    let joiner = Machine::new(setup, &scratch.path().join("new"));
    joiner.make_cold(scratch.path());
    let head = node.client.head();
    node.update(setup, 1);
    let stopwatch = joiner.stopwatch();
    let install = format!("dgt snapshot install {url} --network $NETWORK/network.toml --block {}", head.id);
    let ports = "--api 127.0.0.1:0 --admin 127.0.0.1:0";
    let mut replica = joiner.spawn(&format!("{install}; {START} --follow {url} {ports}"))?;
    let is_finished = replica.await_serving()? && {
        let client = Client::new(&address(&replica, API)?);
        replica.wait_until(|_| Ok(client.head().height > head.height))?
    };
    measured.push(("joining by it", stopwatch.figures(is_finished)));
    Ok(measured)
}

pub(crate) fn feed(node: &Running, setup: &Setup) -> Result<Measured> {
    let postgres = Postgres::start_durable();
    let database = postgres.create_database("mirror");
    node.serve(setup, "first feed", &format!("dgt feed '{database}' --from {} --once", node.client.url()))
}

/// Makes sets as the Helm chart does.
pub(crate) fn backup(node: &Running, setup: &Setup) -> Result<Measured> {
    let sets = setup.scratch()?;
    let admin = format!("http://{}", address(&node.process, "admin port address=")?);
    let knows_links = node.machine.user.ok("dgt backup create --help").contains("--trust-linked");
    let flags = if knows_links { "--incremental --trust-linked" } else { "" };
    let night = |name: &str| {
        node.make_cold();
        node.machine.make_cold(sets.path());
        let create = format!("dgt backup create {name} --url {admin} --compress --keep 7 {flags}");
        node.machine.measure(&format!("unset DGT_HOME; {create} --fetch {:?}", sets.path()))
    };
    let full = night("first")?;
    if full.get("unfinished").is_some() {
        return Ok(vec![("full backup", full)]);
    }
    node.update(setup, BLOCKS_PER_DAY);
    Ok(vec![("full backup", full), ("nightly backup", night("second")?)])
}
