//! Mutants of fresh reads (SPEC 3.19).

use super::{Mutant, Patch};

pub(super) const MUTANTS: &[Mutant] = &[
    Mutant {
        name: "read-without-quorum",
        breaks: "C3: two settled answers confirm a read",
        patches: &[Patch {
            file: "core/fresh.rs",
            find: "self.committee.quorum().is_met_by(settled)",
            replace: "(MUTANT && settled.clone().count() > 1 || self.committee.quorum().is_met_by(settled))",
        }],
    },
    Mutant {
        name: "read-unsettled",
        breaks: "C3: an answer counts although a block may be final in its view",
        patches: &[Patch {
            file: "core/fresh.rs",
            find: "while view > known {",
            replace: "while view > known && !MUTANT {",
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
    Mutant {
        name: "read-awaits-all",
        breaks: "C4: a read waits until the highest answer is settled",
        patches: &[Patch {
            file: "core/fresh.rs",
            find: "self.is_answer_settled(**view)",
            replace: "self.is_answer_settled(if MUTANT { round.answers.values().fold(0, |a, b| a.max(*b)) } else { **view })",
        }],
    },
];
