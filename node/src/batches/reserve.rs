//! Keeps the last of the validators' disks for governance, so that the members can still vote when a flood has filled
//! them. It applies with or without a budget.
//!
//! A validator *has room* for a list if it keeps [`KEPT_BYTES`] free after that list and the pool are committed. When the
//! validators with room are no quorum, this node admits only governance. So a single full validator stops alone, and a
//! validator that lies about its disk achieves no more than by not voting.
//!
//! `validator::room_watch` measures the validators' [`Room`]. Each measurement is expressed as the total of committed
//! cost at which the disk is full. So the cost of later blocks is subtracted without a new measurement, and a check
//! is one comparison. Only the stored part of a [cost](crate::usage) counts here.
//!
//! With a budget, one member cannot fill the disks up to the reserve: `budget::shares` divides the room above it.
//!
//! # Limits
//!
//! - The reserve is a rule of admission. An altered node ignores it.
//! - The estimate is [`COST_PER_BYTE`] times the size. Batches that cost far more, and governance, can use the reserve
//!   up.
//! - Batches that wait for a dependency, a processor or a contract count only against lists that may wait, too, or else
//!   they would stop everybody's writes. So a backlog that is released on nearly full disks can use the reserve up.
//! - Once a quorum is impossible without a validator that is already below the level at which it stops, no reserve is
//!   left. Nothing is refused here then, and those validators report their fault at the next write.

use std::time::{Duration, Instant};

use api::{IntakeError, Obstacle, ObstacleKind};
use consensus::Quorum;
use ledger::store::RESERVE_BYTES;
use ledger_types::ValidatorId;
use parking_lot::Mutex;

use crate::budget::DiskShare;
use crate::clock::quorum_time_ms;

/// The free space that only governance may use. A validator stops at [`RESERVE_BYTES`], which is half of it.
const KEPT_BYTES: u64 = 2 * RESERVE_BYTES;
/// The estimated cost of each byte that is not committed yet. Small rows cost about 40.
const COST_PER_BYTE: u64 = 50;
/// For how long a refusal is reported as an obstacle.
const REPORTED_FOR: Duration = Duration::from_secs(10);

/// A measurement of one validator's free space.
#[derive(Clone, Debug)]
pub(crate) struct Room {
    pub(crate) validator: ValidatorId,
    pub(crate) name: String,
    pub(crate) free_bytes: u64,
    /// This node's total of committed cost when the space was measured.
    pub(crate) committed_cost: u64,
}

impl Room {
    /// The total of committed cost at which the disk is full.
    fn full_at(&self) -> u64 {
        self.committed_cost.saturating_add(self.free_bytes)
    }
}

#[derive(Default)]
pub(crate) struct Reserve(Mutex<Measured>);

#[derive(Default)]
struct Measured {
    rooms: Vec<Room>,
    /// The highest [`Room::full_at`] that a whole quorum reaches. `None` if there is no reserve to keep.
    quorum_full_at: Option<u64>,
    /// When a list was last refused, and why.
    refusal: Option<(Instant, String)>,
}

impl Reserve {
    /// Replaces the measurements. `rooms` has the validators on whose votes the network can count.
    pub(crate) fn set_rooms(&self, quorum: &Quorum, mut rooms: Vec<Room>) {
        rooms.retain(|room| room.free_bytes >= RESERVE_BYTES);
        let ends = rooms.iter().map(|room| (room.full_at(), room.validator)).collect();
        let quorum_full_at = quorum_time_ms(quorum, ends);
        let mut measured = self.0.lock();
        (measured.rooms, measured.quorum_full_at) = (rooms, quorum_full_at);
    }

    /// Why no quorum has room for `waiting_bytes`, which is the size of a list and of the pool. `None` if one has.
    pub(super) fn shortage(&self, committed_cost: u64, waiting_bytes: usize) -> Option<String> {
        self.0.lock().shortage(committed_cost, waiting_bytes)
    }

    /// What decides whether a list of `list_bytes` is within its payers' shares of the room beyond the reserve.
    pub(super) fn share(&self, committed_cost: u64, list_bytes: usize) -> DiskShare {
        let Some(full_at) = self.0.lock().quorum_full_at else { return DiskShare::UNLIMITED };
        DiskShare {
            spare_bytes: full_at.saturating_sub(needed(committed_cost, 0)),
            list_estimate: COST_PER_BYTE.saturating_mul(list_bytes as u64),
        }
    }

    /// Notes that a list is refused because of this shortage.
    pub(super) fn refuse(&self, shortage: String) -> IntakeError {
        self.0.lock().refusal = Some((Instant::now(), shortage.clone()));
        IntakeError::DiskReserve(shortage)
    }

    /// Present while every list would be refused, and shortly after one was.
    pub(crate) fn obstacle(&self, committed_cost: u64) -> Option<Obstacle> {
        let measured = self.0.lock();
        let recent = measured.refusal.as_ref().filter(|(at, _)| at.elapsed() < REPORTED_FOR);
        let reason = measured.shortage(committed_cost, 0).or_else(|| Some(recent?.1.clone()))?;
        Some(ObstacleKind::DiskReserve.because(reason))
    }
}

/// The [`Room::full_at`] that a validator needs to have room for `waiting_bytes`.
fn needed(committed_cost: u64, waiting_bytes: usize) -> u64 {
    let estimate = COST_PER_BYTE.saturating_mul(waiting_bytes as u64);
    committed_cost.saturating_add(estimate).saturating_add(KEPT_BYTES)
}

impl Measured {
    fn shortage(&self, committed_cost: u64, waiting_bytes: usize) -> Option<String> {
        let needed = needed(committed_cost, waiting_bytes);
        if self.quorum_full_at? >= needed {
            return None;
        }
        let short = self.rooms.iter().filter(|room| room.full_at() < needed).map(|room| {
            format!("{} ({} MiB)", room.name, room.full_at().saturating_sub(committed_cost) >> 20)
        });
        Some(format!(
            "the validators' disks are nearly full, and the rest is reserved for governance. Other batches are refused \
             until a quorum has {} MiB free. Free some space, or raise a low --map-gib, on {}; see \
             docs/operate/budgets.md",
            (needed - committed_cost).div_ceil(1 << 20),
            Vec::from_iter(short).join(", ")
        ))
    }
}

#[cfg(test)]
mod tests {
    use consensus::Quorum;
    use ledger_types::Topology;
    use ledger_types::topology::Cluster;

    use super::{Reserve, Room};
    use crate::testing;

    const MIB: u64 = 1 << 20;
    const PLENTY: u64 = 1 << 20;

    /// Four validators with so many MiB free, of which the last `split` form a second cluster. `None` does not vote.
    fn reserve(free_mib: [Option<u64>; 4], split: usize) -> Reserve {
        let mut clusters = testing::network(4).topology.clusters().to_vec();
        let validators = clusters[0].validators.split_off(4 - split);
        clusters.extend((split > 0).then(|| Cluster { name: "b".to_owned(), validators }));
        let topology = Topology::new(clusters).unwrap();
        let rooms = topology.validators().zip(free_mib).filter_map(|((validator, listed), free_mib)| {
            let free_bytes = free_mib?.saturating_mul(MIB);
            Some(Room { validator, name: listed.name.clone(), free_bytes, committed_cost: 500 * MIB })
        });
        let reserve = Reserve::default();
        reserve.set_rooms(&Quorum::of(&topology), rooms.collect());
        reserve
    }

    fn admits(free_mib: [u64; 4], split: usize) -> bool {
        reserve(free_mib.map(Some), split).shortage(500 * MIB, 0).is_none()
    }

    #[test]
    fn one_validator_alone_cannot_close_or_open_the_reserve() {
        for claim in [0, 31, 32, 63, 64, u64::MAX] {
            assert!(admits([claim, PLENTY, PLENTY, 64], 0), "{claim}");
            assert!(!admits([claim, 63, 63, PLENTY], 0), "{claim}");
        }
    }

    #[test]
    fn a_validator_that_the_quorum_needs_is_protected() {
        assert!(!admits([0, 63, PLENTY, PLENTY], 0), "the first has stopped");
        assert!(reserve([None, Some(63), Some(PLENTY), Some(PLENTY)], 0).shortage(500 * MIB, 0).is_some());
        assert!(!admits([PLENTY, PLENTY, PLENTY, 63], 2), "a cluster of two needs both");
    }

    #[test]
    fn later_blocks_and_waiting_batches_use_up_the_room() {
        let reserve = reserve([PLENTY, 114, 114, 70].map(Some), 0);
        assert!(reserve.shortage(550 * MIB, 0).is_none() && reserve.shortage(500 * MIB, 1 << 20).is_none());
        assert_eq!(reserve.obstacle(550 * MIB), None);
        assert!(reserve.obstacle(551 * MIB).is_some());
        let refusal = reserve.refuse(reserve.shortage(501 * MIB, 1 << 20).unwrap()).to_string();
        assert!(refusal.contains("114 MiB free") && refusal.contains("on c1-2 (113 MiB), c1-3"), "{refusal}");
        assert_eq!(reserve.obstacle(500 * MIB).unwrap().detail, refusal);
        assert!(reserve.shortage(u64::MAX, usize::MAX).is_some());
    }
}
