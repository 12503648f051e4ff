//! Several validators, each on a machine of its own, take an import into a large table whose state is cold.

use std::fmt::Write as _;
use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use data_encoding::HEXLOWER;
use tests::aged::{ORDERS, owner};
use tests::measure::Figures;
use tests::random::Random;

use crate::Measured;
use crate::machine::{Script, Setup};
use crate::online::Running;

const ROWS: u64 = 50_000;

pub(crate) fn measure(setup: &Setup) -> Result<Measured> {
    let homes = setup.network.homes();
    let nodes = homes.iter().map(|home| Running::start(setup, home)).collect::<Result<Vec<_>>>()?;
    let user = setup.user(&homes[0].path());
    user.save("owner.priv", HEXLOWER.encode(owner().secret_bytes()));
    user.save("owner.pub", owner().public_key().to_string());
    user.save("rows.csv", rows(setup.network.age().rows)?);
    user.wait_for("dgt status", "ready");
    nodes.iter().for_each(Running::make_cold);

    let watched = &nodes[nodes.len() - 1];
    let (mut status, stopwatch) = (watched.client.status(), watched.machine.stopwatch());
    let (first_height, mut changed_at) = (watched.client.head().height, Instant::now());
    let mut longest_pause = Duration::ZERO;
    let script = format!(
        "dgt container import {ORDERS} rows.csv --replace --key owner.priv && echo imported everything"
    );
    let is_finished = Script::spawn(&user, &script, setup.patience)?.wait_until(|import| {
        let newer = watched.client.status();
        longest_pause = longest_pause.max(changed_at.elapsed());
        if newer["height"] != status["height"] {
            (status, changed_at) = (newer, Instant::now());
        }
        Ok(import.output()?.contains("imported everything"))
    })?;
    let mut figures: Figures = stopwatch.figures(is_finished);
    let blocks = watched.client.head().height - first_height;
    ensure!(blocks > 0, "the network has made no block");
    figures.add("blocks", blocks as f64);
    figures.add("longest_pause_seconds", longest_pause.as_secs_f64());
    Ok(vec![("import", figures)])
}

/// New values for consecutive rows. Their addresses are hashes, so they are all over the state.
fn rows(existing: u64) -> Result<String> {
    let mut random = Random::from_env();
    let first = random.below(0..existing.saturating_sub(ROWS).max(1));
    let mut csv = "id,note\n".to_owned();
    for id in first..first + ROWS {
        writeln!(csv, "{id},imported {:016x}", random.draw())?;
    }
    Ok(csv)
}
