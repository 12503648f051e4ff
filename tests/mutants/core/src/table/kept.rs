//! Mutants that the simulator does not detect. They are caught by `consensus/tests/protocol/kept.rs`, whose tests drive
//! a single core.

use super::{Mutant, Patch};

pub(super) const MUTANTS: &[Mutant] = &[
    Mutant {
        name: "bodies-deleted-early",
        breaks: "the body of a final block is deleted before the block file has it",
        patches: &[Patch {
            file: "core/decide.rs",
            find: "self.blocks.take_decided(height)",
            replace: "self.blocks.take_decided(if MUTANT { u64::MAX - 1 } else { height })",
        }],
    },
    Mutant {
        name: "epoch-again-uncovered",
        breaks: "E3: a node votes for a boundary again although the views in between are not nullified",
        patches: &[Patch {
            file: "core/boundary.rs",
            find: "self.uncovered_view(boundary.view)",
            replace: "self.uncovered_view(boundary.view).filter(|_| !MUTANT)",
        }],
    },
    Mutant {
        name: "guard-repeats-below-bound",
        breaks: "stored votes up to the rollback guard's bound are resent at startup",
        patches: &[Patch {
            file: "core/guard.rs",
            find: "view > self.bound && !matches!",
            replace: "(MUTANT || view > self.bound) && !matches!",
        }],
    },
    Mutant {
        name: "guard-forgives-nothing",
        breaks: "lost votes in views up to the guard's bound trigger the rollback guard again",
        patches: &[Patch {
            file: "core/guard.rs",
            find: "self.safety.set_silence(silence, self.guard.bound);",
            replace: "self.safety.set_silence(silence, if MUTANT { 0 } else { self.guard.bound });",
        }],
    },
    Mutant {
        name: "read-ends-at-boundary",
        breaks: "C3: a committee confirms a read after its epoch has ended",
        patches: &[Patch {
            file: "core/fresh.rs",
            find: "&& !self.is_epoch_over()",
            replace: "&& (MUTANT || !self.is_epoch_over())",
        }],
    },
];
