//! The steps that begin with a stopped node. Those that would change its ledger work on a copy.

use std::path::{Path, PathBuf};

use anyhow::{Result, ensure};
use tempfile::TempDir;
use tests::aged::ORDERS;
use tests::workspace;

use crate::Measured;
use crate::machine::{Machine, Setup};

/// Building the SQL file is a step of its own, and would distort the others.
pub(crate) const START: &str = "exec dgt start --set query.enabled=false";

fn cold_machine(setup: &Setup, home: &Path) -> Machine {
    let machine = Machine::new(setup, home);
    machine.make_cold(home);
    machine
}

/// A copy of the node's folder, without the files that match `excluded`.
fn copy(setup: &Setup, excluded: &[&str]) -> Result<(TempDir, PathBuf)> {
    let scratch = setup.scratch()?;
    let home = scratch.path().join("node");
    let excluded: String = excluded.iter().map(|pattern| format!(" --exclude='{pattern}'")).collect();
    let script = format!("mkdir {home:?}; tar -cC $DGT_HOME --exclude=backup{excluded} . | tar -xC {home:?}");
    setup.user(&setup.home().path()).ok(&script);
    Ok((scratch, home))
}

pub(crate) fn command(setup: &Setup, name: &'static str, script: &str) -> Result<Measured> {
    Ok(vec![(name, cold_machine(setup, &setup.home().path()).measure(script)?)])
}

pub(crate) fn start(setup: &Setup) -> Result<Measured> {
    let machine = cold_machine(setup, &setup.home().path());
    let stopwatch = machine.stopwatch();
    let mut node = machine.spawn(START)?;
    Ok(vec![("start", stopwatch.figures(node.await_serving()?))])
}

pub(crate) fn restore(setup: &Setup) -> Result<Measured> {
    let (scratch, home) = copy(setup, &["data"])?;
    let set = scratch.path().join("set");
    setup.user(&setup.home().path()).ok(&format!("dgt backup create {set:?}"));
    let machine = Machine::new(setup, &home);
    machine.make_cold(scratch.path());
    Ok(vec![("restore", machine.measure(&format!("dgt backup restore {set:?}"))?)])
}

/// Takes one file after the other, so that the disk needs room for only one dump.
pub(crate) fn stock(setup: &Setup) -> Result<Measured> {
    let scratch = setup.scratch()?;
    let script = format!(
        "cd {:?}
        for file in $DGT_HOME/data/*.lmdb; do
            mdb_dump -n $file > dump; sync dump; rm -f $file-lock
            mdb_load -n -f dump loaded; rm dump loaded*
        done",
        scratch.path()
    );
    command(setup, "stock dump and load", &script)
}

pub(crate) fn rebuild(setup: &Setup) -> Result<Measured> {
    let (scratch, home) = copy(setup, &["merkle-*", "txn-receipts-*", "ids*"])?;
    let library = scratch.path().join("slow_sync.so");
    let source = workspace::root().join("tests/benches/aged/slow_sync.c");
    setup.user(&home).ok(&format!("cc -shared -fPIC -O2 -o {library:?} {source:?}"));
    let machine = cold_machine(setup, &home);
    let stopwatch = machine.stopwatch();
    let mut node =
        machine.spawn(&format!("export LD_PRELOAD={library:?}; {START} --rebuild --trust-vote-store"))?;
    Ok(vec![("rebuild", stopwatch.figures(node.await_serving()?))])
}

pub(crate) fn prune(setup: &Setup) -> Result<Measured> {
    let (_scratch, home) = copy(setup, &[])?;
    let script = format!("dgt prune --before {} --no-archive --force", setup.network.age().blocks);
    Ok(vec![("prune", cold_machine(setup, &home).measure(&script)?)])
}

/// Measures from a start without a SQL file until a query has its answer.
pub(crate) fn sql(setup: &Setup) -> Result<Measured> {
    let (_scratch, home) = copy(setup, &[])?;
    let machine = Machine::new(setup, &home);
    let mut node =
        machine.spawn(&format!("exec dgt start --trust-vote-store {}", crate::online::CHECK_FIRST))?;
    ensure!(node.await_serving()?, "the node does not start");
    machine.make_cold(&home);
    let query = format!("until dgt query 'SELECT id FROM {ORDERS} LIMIT 1'; do sleep 2; done");
    Ok(vec![("SQL file", machine.measure_beside(&setup.user(&home), &query)?)])
}
