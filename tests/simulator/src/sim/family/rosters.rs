//! Generates a random next committee.

use ledger_types::topology::QuorumRule;

use super::super::crypto::Signatures;
use super::super::roster::{Roster, Seat};
use crate::random::Random;

/// Committees do not grow beyond this size, because larger ones take too long to simulate.
const MOST_VALIDATORS: usize = 8;

impl Roster {
    /// Draws a valid committee that differs from this one. Newcomers are numbered starting at `first_newcomer`.
    pub(super) fn draw_next(&self, first_newcomer: usize, random: &mut Random) -> Self {
        loop {
            let mut next = self.clone();
            next.change((first_newcomer..).map(Seat::new), random);
            let is_small = next.seats().count() <= MOST_VALIDATORS.max(self.seats().count());
            if next != *self && is_small && next.topology(Signatures::Simulated).is_ok() {
                return next;
            }
        }
    }

    fn change(&mut self, mut newcomers: impl Iterator<Item = Seat>, random: &mut Random) {
        let seats: Vec<_> = self.seats().collect();
        let (place, seat) = seats[random.index(seats.len())];
        let cluster = usize::from(place.cluster);
        let node = usize::from(place.node);
        match random.below(0..20) {
            0..=9 if seats.len() == 1 => newcomers.take(3).for_each(|new| self.add(cluster, new)),
            0..=3 => newcomers.take(1).for_each(|new| self.add(random.index(self.clusters.len()), new)),
            4..=7 => self.clusters[cluster][node] = None,
            8..=9 => self.clusters[cluster][node] = newcomers.next(),
            10..=12 => self.clusters[cluster][node] = Some(Seat { rotations: seat.rotations + 1, ..seat }),
            13 => self.clusters.push(newcomers.take(1 + random.index(4)).map(Some).collect()),
            14..=15 => self.clusters[cluster].fill(None),
            16 => self.clusters[cluster].fill_with(|| newcomers.next()),
            17 => {
                self.clusters.iter_mut().flatten().for_each(|other| *other = other.filter(|it| *it == seat));
            }
            _ if self.rule == QuorumRule::Nodes => self.rule = QuorumRule::Clusters,
            _ => self.rule = QuorumRule::Nodes,
        }
    }

    fn add(&mut self, cluster: usize, seat: Seat) {
        match self.clusters[cluster].iter_mut().find(|place| place.is_none()) {
            Some(vacant) => *vacant = Some(seat),
            None => self.clusters[cluster].push(Some(seat)),
        }
    }
}
