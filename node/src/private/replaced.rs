//! The bodies that blocks have replaced or deleted a moment ago. A read sees one block, so it may still need them (P8).
//! They are only in memory: no file or backup has them, and a restart ends them.
//!
//! A holder may never fetch a value that the next block replaces, so it must be able to ask for that one, too. The
//! price is that a holder can read an erased value for up to 15 minutes, unless its operator purges.

use std::collections::{BTreeMap, VecDeque};
use std::time::{Duration, Instant};

use api::RowVersion;
use bytes::Bytes;
use ledger_types::Address;
use txfamilies::container::definition_address;

/// Every body stays this long, because a client learns of a block before it begins to read at it.
const SHORTEST: Duration = Duration::from_secs(10);
/// A read goes on if its next request comes within this time. It is forgotten within twice the time.
const PAUSE: Duration = Duration::from_secs(60);
/// No reader keeps a body longer.
pub(super) const LONGEST: Duration = Duration::from_secs(15 * 60);
const MOST_BYTES: usize = 256 << 20;
/// What a body takes besides its bytes.
const OVERHEAD_BYTES: usize = 320;
/// How often the other holders are told that a read goes on.
const TELL_EVERY: Duration = Duration::from_secs(5);

#[derive(Default)]
pub(super) struct Replaced {
    containers: BTreeMap<Address, Kept>,
    bytes: usize,
    /// A purge has ended the reads below this height.
    purged_height: u64,
}

/// When a body was replaced: after the block `after`, and at the latest by the block `by`.
#[derive(Clone, Copy)]
pub(super) struct Between {
    pub(super) after: u64,
    pub(super) by: u64,
}

struct Kept {
    bodies: BTreeMap<RowVersion, (Bytes, Between)>,
    /// The oldest first.
    queue: VecDeque<(RowVersion, Between, Instant)>,
    bytes: usize,
    /// The lowest height that was read since `period`, and in the period before.
    lowest: [Option<u64>; 2],
    period: Instant,
    told: Option<(u64, Instant)>,
}

impl Kept {
    fn new(now: Instant) -> Self {
        let (bodies, queue, bytes, lowest, told) = Default::default();
        Self { bodies, queue, bytes, lowest, period: now, told }
    }

    fn lowest(&self) -> Option<u64> {
        self.lowest.into_iter().flatten().min()
    }

    /// Drops the oldest bodies, given the bytes freed so far. Returns those bytes.
    fn drop_while(&mut self, is_over: impl Fn(usize, Between, Instant) -> bool) -> usize {
        let mut freed = 0;
        while let Some((row, ..)) = self.queue.pop_front_if(|(_, when, since)| is_over(freed, *when, *since))
        {
            freed += self.bodies.remove(&row).map_or(0, |(body, _)| body.len() + OVERHEAD_BYTES);
        }
        self.bytes -= freed;
        freed
    }
}

impl Replaced {
    pub(super) fn keep(&mut self, row: RowVersion, body: &[u8], when: Between, now: Instant) {
        let kept = self.containers.entry(definition_address(&row.address)).or_insert_with(|| Kept::new(now));
        if kept.bodies.contains_key(&row) {
            return;
        }
        kept.bodies.insert(row, (Bytes::copy_from_slice(body), when));
        kept.queue.push_back((row, when, now));
        kept.bytes += body.len() + OVERHEAD_BYTES;
        self.bytes += body.len() + OVERHEAD_BYTES;
        // A flood in one container must not end the reads of the others.
        while self.bytes > MOST_BYTES
            && let Some(largest) = self.containers.values_mut().max_by_key(|kept| kept.bytes)
        {
            self.bytes -= largest.drop_while(|freed, _, _| freed < MOST_BYTES / 256);
        }
    }

    pub(super) fn body(&self, row: &RowVersion) -> Option<Bytes> {
        Some(self.containers.get(&definition_address(&row.address))?.bodies.get(row)?.0.clone())
    }

    /// The bodies of a row's container that may have been current at `height`: those below the row in descending order,
    /// and the others in ascending order.
    pub(super) fn beside(
        &self,
        row: &RowVersion,
        height: u64,
    ) -> (impl Iterator<Item = (RowVersion, Bytes)>, impl Iterator<Item = (RowVersion, Bytes)>) {
        let (row, kept) = (*row, self.containers.get(&definition_address(&row.address)));
        let current = move |(row, (body, when)): (&RowVersion, &(Bytes, Between))| {
            (when.by > height).then(|| (*row, body.clone()))
        };
        let below = kept.into_iter().flat_map(move |kept| kept.bodies.range(..row).rev());
        let above = kept.into_iter().flat_map(move |kept| kept.bodies.range(row..));
        (below.filter_map(current), above.filter_map(current))
    }

    /// Notes a request that reads a container at `height`.
    pub(super) fn note_read(&mut self, container: Address, height: u64, now: Instant) {
        let lowest = &mut self.containers.entry(container).or_insert_with(|| Kept::new(now)).lowest[0];
        *lowest = Some(lowest.map_or(height, |lowest| lowest.min(height)));
    }

    /// Whether the other holders must hear of a read that was just noted. They may have bodies that this node lacks.
    pub(super) fn must_tell(&mut self, container: &Address, height: u64, now: Instant) -> bool {
        let Some(kept) = self.containers.get_mut(container) else { return false };
        let is_news = kept.told.is_none_or(|(told, at)| height < told || now - at >= TELL_EVERY);
        kept.told = is_news.then_some((height, now)).or(kept.told);
        is_news
    }

    pub(super) fn expire(&mut self, now: Instant) {
        self.containers.retain(|_, kept| {
            if now - kept.period >= PAUSE {
                (kept.lowest, kept.period) = ([None, kept.lowest[0]], now);
            }
            let lowest = kept.lowest();
            self.bytes -= kept.drop_while(|_, when, since| {
                now - since >= if lowest.is_some_and(|lowest| lowest < when.by) { LONGEST } else { SHORTEST }
            });
            lowest.is_some() || !kept.queue.is_empty()
        });
    }

    /// Drops what may have been erased up to this block, whoever reads it.
    pub(super) fn purge(&mut self, height: u64) {
        self.purged_height = self.purged_height.max(height);
        for kept in self.containers.values_mut() {
            self.bytes -= kept.drop_while(|_, when, _| when.after < height);
        }
    }

    pub(super) fn is_purged(&self, height: u64) -> bool {
        height < self.purged_height
    }

    /// Drops the bodies of a container that the member no longer holds.
    pub(super) fn forget(&mut self, container: &Address) {
        self.bytes -= self.containers.remove(container).map_or(0, |kept| kept.bytes);
    }

    /// Nothing that was erased up to this block is kept. `None` if nothing is kept at all.
    pub(super) fn clean_height(&self) -> Option<u64> {
        self.containers.values().filter_map(|kept| Some(kept.queue.front()?.1.after)).min()
    }
}

#[cfg(test)]
mod tests {
    use ledger_types::Hash;

    use super::*;

    const WHEN: Between = Between { after: 7, by: 9 };

    fn row(container: u8, version: u8) -> RowVersion {
        RowVersion { address: Address([container; Address::LEN]), commitment: Hash([version; 32]) }
    }

    /// For how many seconds a body stays while its container is read at `height` in the seconds that `reads` accepts.
    fn lifetime(container: u8, height: u64, reads: impl Fn(u64) -> bool) -> u64 {
        let (mut replaced, began) = (Replaced::default(), Instant::now());
        replaced.keep(row(1, 1), b"old", WHEN, began);
        let gone = (0..10_000).find(|second| {
            let now = began + Duration::from_secs(*second);
            if reads(*second) {
                replaced.note_read(definition_address(&row(container, 0).address), height, now);
            }
            replaced.expire(now);
            replaced.body(&row(1, 1)).is_none()
        });
        assert_eq!((replaced.bytes, replaced.clean_height()), (0, None));
        gone.unwrap()
    }

    #[test]
    fn only_a_read_that_may_need_a_body_keeps_it_and_not_for_ever() {
        assert_eq!(lifetime(1, 8, |_| false), 10);
        assert_eq!(lifetime(1, 9, |_| true), 10, "the read is at a later block");
        assert_eq!(lifetime(2, 8, |_| true), 10, "the read is of another container");
        assert_eq!(lifetime(1, 8, |second| second == 9), 120);
        assert_eq!(lifetime(1, 8, |second| second % 59 == 0), 900);
    }

    #[test]
    fn a_purge_drops_what_may_be_older_than_its_block() {
        let (mut replaced, now) = (Replaced::default(), Instant::now());
        replaced.keep(row(1, 1), b"old", WHEN, now);
        replaced.keep(row(1, 2), b"new", Between { after: 8, by: 9 }, now);
        assert_eq!(replaced.clean_height(), Some(7));
        replaced.purge(8);
        assert_eq!([1, 2].map(|version| replaced.body(&row(1, version)).is_some()), [false, true]);
        assert_eq!(replaced.clean_height(), Some(8));
    }

    #[test]
    fn a_flood_takes_bounded_memory_and_only_from_its_own_container() {
        let (mut replaced, now, large) = (Replaced::default(), Instant::now(), vec![0; 4 << 20]);
        replaced.keep(row(1, 0), b"old", WHEN, now);
        (0..70).for_each(|version| replaced.keep(row(2, version), &large, WHEN, now));
        assert!(replaced.bytes <= MOST_BYTES);
        let kept = [row(1, 0), row(2, 0), row(2, 69)].map(|row| replaced.body(&row).is_some());
        assert_eq!(kept, [true, false, true]);
    }
}
