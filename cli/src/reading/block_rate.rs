//! How fast the chain has grown lately. That follows from the blocks' times alone, so a node need not have kept count.

use std::fmt;

use anyhow::{Context as _, Result};
use dgt_client::api::Vertex;
use dgt_client::{Client, Request};
use ledger::Reader;

use crate::connection::client::Connection;

const DAY_MS: u64 = 86_400_000;
/// The higher rate of these periods counts. A week evens out a weekend, and a day shows a network that has just got busy.
const PERIODS_MS: [u64; 2] = [7 * DAY_MS, DAY_MS];
/// Fewer blocks than this say nothing about a rate.
const LEAST_BLOCKS: u64 = 20;
/// How many runs of blocks are timed to find the fastest.
const SAMPLES: u64 = 16;

/// The times of the blocks that a node has.
pub(crate) struct BlockTimes<'a> {
    /// The lowest height that counts. Block 0 never does: it has the time at which the network file was written.
    first: u64,
    newest: u64,
    /// When the recent past ends.
    until_ms: u64,
    time_ms: Box<dyn Fn(u64) -> Result<u64> + 'a>,
}

/// The blocks that were made in a period, up to the newest.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct BlockRate {
    pub(crate) blocks: u64,
    pub(crate) period_ms: u64,
}

impl<'a> BlockTimes<'a> {
    /// The time since a running node's newest block counts, so an idle chain slows down.
    pub(crate) fn of_node(connection: &Connection) -> Result<Self> {
        let connection = connection.kept()?;
        let (node, head) = (connection.node_state()?, connection.ask(Client::head)?);
        let time_ms = move |height: u64| {
            let start = format!("{height:#018x}");
            let blocks = |node: &Client| node.list(Request::get("/dag")).starting_at(start).at_most(1).next();
            let block: Option<Vertex> = connection.ask(|node| blocks(node).transpose())?;
            Ok(block.with_context(|| format!("the node is missing block {height}"))?.time_ms.0)
        };
        Ok(Self {
            first: node.base.map_or(0, |base| base.0).saturating_add(1),
            newest: head.block_num.0,
            until_ms: node.time_ms.0.max(head.time_ms.0),
            time_ms: Box::new(time_ms),
        })
    }

    /// The files of a stopped node do not tell what has happened since, so their past ends with their newest block.
    pub(crate) fn of_files(reader: &'a Reader) -> Result<Self> {
        let time_ms = |height: u64| -> Result<u64> {
            Ok(reader.header(height)?.with_context(|| format!("block {height} is missing"))?.time_ms)
        };
        let newest = reader.head().height;
        Ok(Self {
            first: reader.base().unwrap_or(0) + 1,
            newest,
            until_ms: time_ms(newest)?,
            time_ms: Box::new(time_ms),
        })
    }

    pub(crate) fn newest(&self) -> u64 {
        self.newest
    }

    /// How many blocks the node has, not counting block 0.
    pub(crate) fn count(&self) -> u64 {
        self.newest.saturating_sub(self.first - 1)
    }

    /// `None` if the chain is too young or too idle to have a rate, or the node has pruned nearly all of it.
    pub(crate) fn recent_rate(&self) -> Result<Option<BlockRate>> {
        if self.count() <= LEAST_BLOCKS {
            return Ok(None);
        }
        let age_ms = self.until_ms.saturating_sub((self.time_ms)(self.first)?).max(1);
        let mut rates = Vec::new();
        for period_ms in PERIODS_MS {
            rates.push(match period_ms < age_ms {
                true => BlockRate { blocks: self.blocks_after(self.until_ms - period_ms)?, period_ms },
                false => BlockRate { blocks: self.newest - self.first, period_ms: age_ms },
            });
        }
        let telling = rates.into_iter().filter(|rate| rate.blocks >= LEAST_BLOCKS);
        Ok(telling.max_by(|one, other| one.per_second().total_cmp(&other.per_second())))
    }

    /// A binary search, since the times of blocks never fall.
    fn blocks_after(&self, time_ms: u64) -> Result<u64> {
        let (mut last_before, mut high) = (self.first, self.newest);
        while last_before < high {
            let middle = last_before + (high - last_before).div_ceil(2);
            match (self.time_ms)(middle)? <= time_ms {
                true => last_before = middle,
                false => high = middle - 1,
            }
        }
        Ok(self.newest - last_before)
    }

    /// The shortest time in which so many of the rate's blocks were made, or `None` if it has fewer. The samples are
    /// spread by height, so a burst gets as many of them as its share of the blocks.
    pub(crate) fn fastest_ms(&self, rate: BlockRate, blocks: u64) -> Result<Option<u64>> {
        let Some(spare) = rate.blocks.checked_sub(blocks) else { return Ok(None) };
        let mut fastest_ms = u64::MAX;
        for sample in 0..SAMPLES.min(spare.saturating_add(1)) {
            let last = self.newest - sample * (spare / (SAMPLES - 1)).max(1);
            fastest_ms = fastest_ms.min((self.time_ms)(last)?.saturating_sub((self.time_ms)(last - blocks)?));
        }
        Ok(Some(fastest_ms))
    }
}

impl BlockRate {
    pub(crate) fn per_second(self) -> f64 {
        1_000.0 * self.blocks as f64 / self.period_ms as f64
    }
}

/// For example `1.5 blocks a minute over 7 days`.
impl fmt::Display for BlockRate {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let units = [(1.0, "a second"), (60.0, "a minute"), (3_600.0, "an hour")];
        let unit = units.into_iter().find(|(seconds, _)| self.per_second() * seconds >= 0.5);
        let (seconds, unit) = unit.unwrap_or((86_400.0, "a day"));
        let period = rough_time(self.period_ms as f64 / 1_000.0);
        write!(f, "{:.1} blocks {unit} over {period}", self.per_second() * seconds)
    }
}

/// A time in the largest unit of which it has at least two, such as `17 minutes`.
pub(crate) fn rough_time(seconds: f64) -> String {
    let units = [(365.25 * 86_400.0, "years"), (86_400.0, "days"), (3_600.0, "hours"), (60.0, "minutes")];
    match units.into_iter().find(|(unit, _)| seconds >= 2.0 * unit) {
        Some((unit, name)) => format!("{:.0} {name}", seconds / unit),
        None if seconds >= 2.0 => format!("{seconds:.0} seconds"),
        None => format!("{seconds:.1} seconds"),
    }
}

#[cfg(test)]
pub(crate) mod tests {
    use super::{BlockTimes, DAY_MS};

    /// A chain with runs of blocks, each given as their number and the milliseconds between them.
    pub(crate) fn chain(runs: &[(u64, u64)], base: u64, idle_ms: u64) -> BlockTimes<'_> {
        let time_ms = move |height: u64| {
            let mut left = height;
            let run_ms = |&(blocks, gap_ms): &(u64, u64)| {
                let taken = left.min(blocks);
                left -= taken;
                taken * gap_ms
            };
            runs.iter().map(run_ms).sum::<u64>()
        };
        let newest = runs.iter().map(|(blocks, _)| blocks).sum();
        let kept = move |height| {
            assert!(height > base && height <= newest, "block {height} is not there");
            Ok(time_ms(height))
        };
        BlockTimes { first: base + 1, newest, until_ms: time_ms(newest) + idle_ms, time_ms: Box::new(kept) }
    }

    fn rate(runs: &[(u64, u64)], base: u64, idle_ms: u64) -> Option<String> {
        chain(runs, base, idle_ms).recent_rate().unwrap().map(|rate| rate.to_string())
    }

    #[test]
    fn the_rate_of_blocks_is_that_of_the_recent_past() {
        let steady = [(95_000_000, 1_000)];
        assert_eq!(rate(&steady, 0, 0).unwrap(), "1.0 blocks a second over 24 hours");
        assert_eq!(rate(&steady, 0, 2 * DAY_MS).unwrap(), "0.7 blocks a second over 7 days", "a weekend");
        assert_eq!(rate(&steady, 0, 8 * DAY_MS), None, "idle");
        assert_eq!(rate(&steady, 94_999_000, 0).unwrap(), "1.0 blocks a second over 17 minutes", "pruned");
        assert_eq!(rate(&steady, 95_000_000, 0), None, "only the base");
        let launched = [(100, DAY_MS), (864_000, 100)];
        assert_eq!(rate(&launched, 0, 0).unwrap(), "10.0 blocks a second over 24 hours");
        let young = [(1, 300 * DAY_MS), (30, 10_000)];
        assert_eq!(rate(&young, 0, 0).unwrap(), "6.0 blocks a minute over 5 minutes");
        assert_eq!(rate(&[(5, 1)], 0, 0), None);
        assert_eq!(rate(&[], 0, 0), None);
    }
}
