//! Attacks on committee changes.

use super::Attack;
use crate::byzantine::Casting;
use crate::sim::{BoundaryFault, Cut, Family, Harm, Mishap, Model, Moment, Scenario, Share, Trouble};

pub const CHANGES: Attack = Attack { name: "changes, 1x4", draw: |seed| Scenario::draw(seed, &changing(4)) };

/// Some validators are down at a boundary, and one of them might never restart.
pub const BOUNDARY_CRASHES: Attack = Attack {
    name: "changes, crashes, 1x4",
    draw: |seed| Scenario::draw(seed, &Family { crashes: Share::Always, ..changing(4) }),
};

pub const BOUNDARY_RESTORES: Attack = Attack {
    name: "changes, restores, crashes, 1x5",
    draw: |seed| {
        Scenario::draw(seed, &Family { restores: Share::Always, crashes: Share::Always, ..changing(5) })
    },
};

pub const BOUNDARY_EXTENDED: Attack = Attack {
    name: "changes, forking leader, 1x4",
    draw: |seed| {
        let castings = Some(vec![Casting::ForkingLeader]);
        Scenario::draw(seed, &Family { model: Some(Model::M1), castings, ..changing(4) })
    },
};

/// Half of the nodes receive the proposal for a boundary block but no votes. They give up on the view while the other
/// nodes finalize it.
pub const BOUNDARY_SPLIT: Attack = Attack {
    name: "half of the nodes miss the votes for a boundary, 1x4",
    draw: |seed| {
        let mut scenario = Scenario::draw(seed, &changing(4));
        scenario.membership.faults.push(cut(0, u64::MAX, 0b0011, 1_000));
        scenario
    },
};

/// Only node 0 sees the notarization of a boundary block. The others abandon the view and continue without that block.
/// Heavy message loss makes node 0 skip views.
pub const BOUNDARY_WITNESS: Attack = Attack {
    name: "only one node sees a boundary notarized, message loss, 1x4",
    draw: |seed| {
        let mut scenario = Scenario::draw(seed, &changing(4));
        scenario.membership.faults = vec![cut(0, u64::MAX, !1, 300), cut(0, 1, !1, 20_000)];
        if seed % 2 == 1 {
            scenario.membership.faults.push(cut(300, !1, 1, 500 + 10 * (seed % 300)));
        }
        (scenario.network.loss_permille, scenario.heal_ms) = (200, 20_000);
        scenario
    },
};

/// A restored node crosses an epoch boundary while its guard requests reach no peer. It is killed before it learns its
/// bound (the view up to which it must not vote).
pub const CROSSES_GUARDED: Attack = Attack {
    name: "a guarded node is killed after a boundary, 1x5",
    draw: |seed| {
        let mut scenario = Scenario::draw(seed, &changing(5));
        let troubles = [(30, Trouble::CopiedAtRest), (60, Trouble::Restored), (2_000, Trouble::Killed)];
        scenario.mishaps =
            troubles.map(|(at_ms, trouble)| Mishap { at_ms, node: 0, trouble, down_ms: 5 }).into();
        scenario.network.cuts.push(Cut { from: 1, to: !1, begin_ms: 0, end_ms: 2_400 });
        (scenario.network.begin_ms, scenario.load.batches) = (0, 0);
        scenario
    },
};

/// Cuts links after the first boundary block is proposed.
fn cut(delay_ms: u64, from: u64, to: u64, lasts_ms: u64) -> BoundaryFault {
    BoundaryFault { epoch: 0, moment: Moment::Proposed, delay_ms, harm: Harm::Cut { from, to, lasts_ms } }
}

fn changing(nodes: usize) -> Family {
    Family { changes: true, shape: Some(vec![nodes]), ..Family::calm() }
}
