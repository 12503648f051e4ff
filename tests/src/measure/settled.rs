//! After a start, a node reads all its large files. That would distort whatever is measured meanwhile.
#![allow(clippy::print_stdout, reason = "a benchmark prints")]

use std::time::{Duration, Instant};

use super::CpuTimes;
use crate::node::{Home, Node};

/// Starts a node and waits until it is idle.
pub fn settled(home: &Home, patience: Duration) -> Node {
    let node = home.start();
    let began = Instant::now();
    let mut is_busy = true;
    while is_busy && began.elapsed() < patience {
        let before = CpuTimes::of(node.pid());
        std::thread::sleep(Duration::from_secs(2));
        is_busy = CpuTimes::of(node.pid()).since(&before).total() > 0.03;
    }
    let state = if is_busy { "still checking its files" } else { "idle" };
    println!("  {}: {state} after {:.0?}", home.path().display(), began.elapsed());
    node
}
