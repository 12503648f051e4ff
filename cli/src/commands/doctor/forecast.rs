//! Says when the disk will be full, and how much time the kept states cover.
//!
//! One run has no earlier size to compare with. So the growth is the recent rate of blocks, times the bytes that the
//! node's files have for each block on average. That takes half an hour to show, and misses blocks that have become
//! larger. So a running node's usage of the last minute gives a second, short forecast.

use std::path::Path;

use anyhow::Result;
use dgt_client::api::{PayerUsage, Usage};
use ledger::private::PRIVATE_FILE;
use ledger::store::{FileKind, FileName, RESERVE_BYTES, free_bytes};
use ledger::{Reader, ids};
use ledger_types::setting;

use super::budgets::BUSY_COST;
use super::report::{Finding, Report};
use crate::connection::client::Connection;
use crate::reading::block_rate::{BlockRate, BlockTimes, rough_time};
use crate::reading::kept_states::{CONSEQUENCE, KeptStates};
use dgt::reason::reason;

const DAY_SECONDS: f64 = 86_400.0;
/// A disk that is full sooner gets a warning. Members need that long to order disks, or to agree on a setting.
const NEAR_SECONDS: f64 = 30.0 * DAY_SECONDS;
/// A shorter chain is mostly its setting up: a burst of blocks, in files that are mostly overhead.
const LEAST_PERIOD_MS: u64 = 30 * 60_000;
const LEAST_BLOCKS: u64 = 200;
/// A small block's state takes about so many times the bytes of the block, its receipts and its certificate.
const STATE_PER_HISTORY: f64 = 1.5;

/// What a forecast needs to know of the chain.
pub(super) struct Chain {
    height: u64,
    /// How many blocks the node has.
    blocks: u64,
    oldest_state: u64,
    rate: Option<BlockRate>,
    kept: Option<KeptStates>,
    /// The time that the kept states cover, in words.
    coverage: Option<String>,
}

impl Chain {
    pub(super) fn of_node(node: &Connection) -> Result<Self> {
        let address = setting::address(setting::KEEP_VERSIONS);
        let kept = KeptStates::stored(node.state(&address)?.as_deref());
        // Only a history tells the oldest state.
        let page = node.ask(|node| node.revisions(&address).at_most(1).next_page().transpose())?;
        Self::of(&BlockTimes::of_node(node)?, kept, page.and_then(|page| page.oldest_state).unwrap_or(0))
    }

    pub(super) fn of_files(reader: &Reader) -> Result<Self> {
        let stored = reader.state_at_head(&setting::address(setting::KEEP_VERSIONS))?;
        Self::of(
            &BlockTimes::of_files(reader)?,
            KeptStates::stored(stored.as_deref()),
            reader.oldest_state()?,
        )
    }

    fn of(times: &BlockTimes<'_>, kept: Option<KeptStates>, oldest_state: u64) -> Result<Self> {
        let rate = times.recent_rate()?;
        let coverage = kept.map(|kept| kept.coverage(times, rate)).transpose()?;
        Ok(Self { height: times.newest(), blocks: times.count(), oldest_state, rate, kept, coverage })
    }
}

/// The bytes of a node's files, by what limits them.
struct Sizes {
    /// Blocks, receipts and certificates, which `dgt prune` deletes.
    history: u64,
    /// The state, of which `dgt.state.keep_versions` deletes the old versions.
    state: u64,
    /// The ids, the SQL file and the private store, which have grown with the whole chain.
    rest: u64,
}

impl Sizes {
    /// A file that cannot be read counts as empty. Other checks report it.
    fn in_folder(data: &Path) -> Self {
        let bytes = |path: &Path| std::fs::metadata(path).map_or(0, |found| found.len());
        let files_in =
            |folder: &Path| std::fs::read_dir(folder).into_iter().flatten().flatten().map(|it| it.path());
        let sql = files_in(data).filter(|path| path.extension().is_some_and(|it| it == "sqlite"));
        let derived = files_in(&data.join(ids::FOLDER)).chain(sql).chain([data.join(PRIVATE_FILE)]);
        let mut sizes = Self { history: 0, state: 0, rest: derived.map(|path| bytes(&path)).sum() };
        for name in FileName::all_in(data).unwrap_or_default() {
            let sum = match name.kind {
                FileKind::Block | FileKind::Receipts | FileKind::Consensus => &mut sizes.history,
                FileKind::Merkle => &mut sizes.state,
                FileKind::Ids => &mut sizes.rest,
            };
            *sum += bytes(&name.path_in(data));
        }
        sizes
    }
}

/// The bytes that each further block takes.
struct Growth {
    lasting: f64,
    /// The state's share, until the state file has all the versions that are kept. From then on it reuses its space.
    state: f64,
    blocks_until_reuse: f64,
}

impl Growth {
    fn of(chain: &Chain, sizes: &Sizes) -> Self {
        let history = sizes.history as f64 / chain.blocks as f64;
        let versions = chain.height.saturating_sub(chain.oldest_state).saturating_add(1);
        let mut state = sizes.state as f64 / versions as f64;
        if chain.oldest_state > 0 {
            // Most of the file may be the oldest state, as after a snapshot, and the versions since then very few.
            state = state.min(STATE_PER_HISTORY * history);
        }
        Self {
            lasting: history + sizes.rest as f64 / chain.height as f64,
            state,
            blocks_until_reuse: chain
                .kept
                .map_or(f64::INFINITY, |kept| kept.0.saturating_sub(versions) as f64),
        }
    }

    fn of_next_block(&self) -> f64 {
        self.lasting + if self.blocks_until_reuse > 0.0 { self.state } else { 0.0 }
    }

    fn blocks_that_fit(&self, bytes: f64) -> f64 {
        let before_reuse = (bytes / (self.lasting + self.state)).min(self.blocks_until_reuse);
        before_reuse + (bytes - before_reuse * (self.lasting + self.state)).max(0.0) / self.lasting
    }
}

/// Adds the checks `growth` and `states`. What keeps the chain from being read is for other checks to report.
pub(super) fn examine(report: &mut Report, data: &Path, chain: Result<Chain>, usage: Option<&Usage>) {
    let (chain, free) = match chain.and_then(|chain| Ok((chain, free_bytes(data)?))) {
        Ok(found) => found,
        Err(error) => return report.add("growth", format!("no forecast: {}", reason(&error)), Vec::new()),
    };
    let (text, warning) = disk(&chain, &Sizes::in_folder(data), free);
    let sudden = usage.and_then(|usage| sudden_growth(usage.payers.iter().map(recently_stored).sum(), free));
    report.add("growth", text, sudden.or(warning).into_iter().collect());
    if let Some(coverage) = chain.coverage {
        report.add("states", format!("{coverage}; {CONSEQUENCE}"), Vec::new());
    }
}

/// The part of a payer's cost in the last minute that is stored, by its ratio in the report's period.
fn recently_stored(payer: &PayerUsage) -> f64 {
    payer.recent_cost.0 as f64 * payer.total.stored_bytes.0 as f64 / payer.total.cost.0.max(1) as f64
}

/// A warning if the disk is full within a day, at the pace of the last minute.
fn sudden_growth(bytes_per_minute: f64, free: u64) -> Option<Finding> {
    let seconds = 60.0 * free.saturating_sub(RESERVE_BYTES) as f64 / bytes_per_minute;
    (bytes_per_minute > BUSY_COST as f64 && seconds < DAY_SECONDS).then(|| {
        Finding::warning(
            format!(
                "at the last minute's pace, the disk is full in about {}: {} MiB are free, and the ledger grew by \
                 about {:.0} MiB",
                rough_time(seconds),
                free >> 20,
                bytes_per_minute / f64::from(1 << 20)
            ),
            "unless this is an import that ends in time, find its member with `dgt member usage`; see \
             docs/operate/budgets.md",
        )
    })
}

/// The forecast in words, and a warning if the disk is full soon.
fn disk(chain: &Chain, sizes: &Sizes, free: u64) -> (String, Option<Finding>) {
    let is_telling = |rate: &BlockRate| rate.period_ms >= LEAST_PERIOD_MS && chain.blocks >= LEAST_BLOCKS;
    let Some(rate) = chain.rate.filter(is_telling) else {
        return ("no forecast: too few recent blocks, or too short a time".to_owned(), None);
    };
    let growth = Growth::of(chain, sizes);
    let seconds = growth.blocks_that_fit(free.saturating_sub(RESERVE_BYTES) as f64) / rate.per_second();
    let daily_mib = growth.of_next_block() * rate.per_second() * DAY_SECONDS / f64::from(1 << 20);
    let text = format!(
        "the disk will be full in about {}: {} MiB are free, and the ledger grows by {daily_mib:.0} MiB a day at the \
         recent rate ({rate})",
        rough_time(seconds),
        free >> 20
    );
    let fix = match chain.kept {
        None => {
            "enlarge the disk, or vote for dgt.state.keep_versions and run `dgt prune`; see docs/operate/sizing.md"
        }
        Some(_) => "enlarge the disk, or run `dgt prune`; see docs/operate/sizing.md",
    };
    let warning = (seconds < NEAR_SECONDS).then(|| Finding::warning(&text, fix));
    (text, warning)
}

#[cfg(test)]
mod tests {
    use super::{BlockRate, Chain, KeptStates, RESERVE_BYTES, Sizes, disk, sudden_growth};

    const DAY: u64 = 86_400;
    const HEIGHT: u64 = 100 * DAY;

    /// At one block a second, each of which adds 2,000 bytes of history and 3,000 of state.
    fn forecast(
        blocks: u64,
        oldest_state: u64,
        kept: Option<u64>,
        state: u64,
        days_free: u64,
    ) -> (String, bool) {
        let rate = Some(BlockRate { blocks: DAY, period_ms: 1_000 * DAY });
        let chain =
            Chain { height: HEIGHT, blocks, oldest_state, rate, kept: kept.map(KeptStates), coverage: None };
        let sizes = Sizes { history: 2_000 * blocks, state, rest: 0 };
        let (text, warning) = disk(&chain, &sizes, RESERVE_BYTES + 5_000 * DAY * days_free);
        let time = text.strip_prefix("the disk will be full in about ").and_then(|rest| rest.split_once(':'));
        (time.map_or(text.as_str(), |(time, _)| time).to_owned(), warning.is_some())
    }

    #[test]
    fn a_flood_shows_within_its_first_minute() {
        let warning = sudden_growth(60.0 * 16e6, 200_000_000_000).unwrap();
        assert!(warning.what.contains("full in about 3 hours"), "{warning:?}");
        assert_eq!(sudden_growth(60.0 * 1e6, 200_000_000_000), None);
        assert_eq!(sudden_growth(0.0, 0), None);
    }

    #[test]
    fn the_forecast_allows_for_pruning_and_kept_states() {
        let state = 3_000 * HEIGHT;
        let days = |count: u64| (format!("{count} days"), count < 30);
        assert_eq!(forecast(HEIGHT, 0, None, state, 100), days(100));
        assert_eq!(forecast(HEIGHT, 0, None, state, 20), days(20));
        assert_eq!(forecast(DAY, 0, None, state, 100), days(100), "pruned");
        assert_eq!(forecast(DAY, HEIGHT - DAY, None, state, 100), days(100), "from a snapshot");
        assert_eq!(forecast(HEIGHT, HEIGHT - 999, Some(1_000), state, 20), days(50), "the state has stopped");
        assert_eq!(forecast(HEIGHT, 0, Some(HEIGHT + 10 * DAY), state, 20), days(35), "it stops in ten days");
        assert!(forecast(50, 0, None, state, 0).0.starts_with("no forecast"));
    }
}
