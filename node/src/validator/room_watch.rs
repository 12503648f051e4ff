//! Measures the validators' free space for the reserve for governance, whose rules are in `batches::reserve`.
//!
//! - This node's own space is measured twice a second. A peer's comes from its vitals. A report never expires while the
//!   link is up, because all cost since is subtracted from it.
//! - A validator without a report is assumed to have as much space as this node, since disks are usually alike.
//! - Only the validators that vote count. If they are no quorum, all count, so that the reserve is in place when they
//!   return.
//! - A file that nears `--map-gib` counts like a disk that fills.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::time::{Duration, Instant};

use ledger::Ledger;
use ledger::reader::FileUse;
use ledger::store::{FileName, RESERVE_BYTES};
use ledger_types::ValidatorId;
use ledger_types::topology::NetKey;
use tokio::task::spawn_blocking;

use super::shared::ValidatorContext;
use super::term::{CurrentTerm, Term};
use super::turnout::Turnout;
use crate::batches::Room;
use crate::config::Settings;
use crate::status::{disk_free_bytes, files};

const EVERY: Duration = Duration::from_millis(500);
/// A report is taken to be so many rounds older than its arrival: it may have waited, and the peer may have committed
/// a block later than this node.
const DELAY_ROUNDS: usize = 3;

/// The settings that limit the size of the ledger's files.
#[derive(Clone, Copy)]
pub(super) struct FileLimits {
    map_bytes: u64,
    file_bytes: u64,
}

impl FileLimits {
    pub(super) fn of(settings: &Settings) -> Self {
        Self { map_bytes: (settings.map_gib as u64) << 30, file_bytes: (settings.file_mib as u64) << 20 }
    }

    /// By how much the fullest file can still grow, or `None` without a limit. Blocks.
    pub(super) fn map_room(self, ledger: &Ledger) -> Option<u64> {
        (self.map_bytes > 0).then(|| self.room_of(&files(ledger)))
    }

    fn room_of(self, files: &[FileUse]) -> u64 {
        let is_closed_in_time = self.file_bytes > 0 && self.file_bytes + 2 * RESERVE_BYTES <= self.map_bytes;
        let named =
            Vec::from_iter(files.iter().filter_map(|file| Some((FileName::parse(&file.name)?, file.bytes))));
        let newest_pair = named.iter().map(|(name, _)| name.number).max();
        let can_reach_limit = |name: &FileName| {
            !name.kind.is_numbered() || (!is_closed_in_time && Some(name.number) == newest_pair)
        };
        let largest = named.iter().filter(|(name, _)| can_reach_limit(name)).map(|(_, bytes)| *bytes).max();
        self.map_bytes.saturating_sub(largest.unwrap_or(0))
    }
}

/// The free space that matters. A node stops when its disk is down to [`RESERVE_BYTES`], but uses a map to the end.
fn free_bytes(disk: Option<u64>, map: Option<u64>) -> Option<u64> {
    disk.into_iter().chain(map.map(|bytes| bytes.saturating_add(RESERVE_BYTES))).min()
}

/// Keeps the reserve's measurements up to date.
pub(super) async fn watch_room(context: Arc<ValidatorContext>, term: CurrentTerm) {
    let limits = FileLimits::of(&context.settings);
    let mut watch = RoomWatch::default();
    loop {
        let committed_cost = context.role.usage.stored_bytes();
        let ledger = context.role.ledger.clone();
        let own =
            spawn_blocking(move || free_bytes(disk_free_bytes(&ledger), limits.map_room(&ledger))).await;
        watch.round(&context, &term.get(), own.ok().flatten().unwrap_or(u64::MAX), committed_cost);
        tokio::time::sleep(EVERY).await;
    }
}

#[derive(Default)]
struct RoomWatch {
    /// The total of committed cost in the latest rounds, oldest first.
    costs: VecDeque<u64>,
    /// For each peer, when its latest report arrived, and the total of committed cost that the report includes.
    reports: BTreeMap<NetKey, (Instant, u64)>,
}

impl RoomWatch {
    fn round(&mut self, context: &ValidatorContext, term: &Term, own_free_bytes: u64, committed_cost: u64) {
        self.costs.push_back(committed_cost);
        if self.costs.len() > DELAY_ROUNDS + 1 {
            self.costs.pop_front();
        }
        let delayed_cost = self.costs.front().copied().unwrap_or(committed_cost);
        let (committee, earlier) = (&term.committee, std::mem::take(&mut self.reports));
        let voting: Vec<ValidatorId> = match term.engine() {
            Some(engine) => Turnout::of(committee, engine, &context.links).voting().collect(),
            None => context.links.reachable().into_keys().collect(),
        };
        let counts_all = !committee.quorum().is_met_by(voting.iter().copied());
        let mut rooms = Vec::new();
        for (validator, listed) in committee.topology().validators() {
            let reported = context.links.space(&listed.net_key).and_then(|(space, arrived)| {
                let known = earlier.get(&listed.net_key).filter(|(known, _)| *known == arrived);
                let cost = known.map_or(delayed_cost, |(_, cost)| *cost);
                self.reports.insert(listed.net_key, (arrived, cost));
                Some((free_bytes(space.disk_bytes, space.map_bytes)?, cost))
            });
            let (free_bytes, committed_cost) = reported.unwrap_or((own_free_bytes, committed_cost));
            if counts_all || voting.contains(&validator) {
                rooms.push(Room { validator, name: listed.name.clone(), free_bytes, committed_cost });
            }
        }
        context.admission.reserve.set_rooms(committee.quorum(), rooms);
    }
}

#[cfg(test)]
mod tests {
    use ledger::reader::FileUse;

    use super::FileLimits;

    #[test]
    fn only_files_that_can_reach_the_limit_count() {
        let files = [("block-01.lmdb", 1_020), ("block-02.lmdb", 900), ("merkle-01.lmdb", 300)].map(
            |(name, mib): (&str, u64)| FileUse { name: name.to_owned(), bytes: mib << 20, map_bytes: 0 },
        );
        let room_mib = |file_mib: u64| {
            FileLimits { map_bytes: 1 << 30, file_bytes: file_mib << 20 }.room_of(&files) >> 20
        };
        assert_eq!([0, 8_192, 1_000, 910].map(room_mib), [124, 124, 124, 724]);
    }
}
