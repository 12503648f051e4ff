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
        name: "read-asks-once",
        breaks: "C4: a lost ASK is not repeated",
        patches: &[Patch {
            file: "core/fresh.rs",
            find: "self.timers.pause_ms(0)",
            replace: "if MUTANT { 1 << 40 } else { self.timers.pause_ms(0) }",
        }],
    },
];
