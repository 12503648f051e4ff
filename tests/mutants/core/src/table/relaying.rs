//! Mutants that trust arbitrators.

use super::{Mutant, Patch};

pub(super) const MUTANTS: &[Mutant] = &[
    Mutant {
        name: "section-unsigned",
        breaks: "the signatures in a section are not verified",
        patches: &[Patch {
            file: "message/verify.rs",
            find: "for vote in Vote::all_in(section) {",
            replace: "for vote in Vote::all_in(section).filter(|_| !MUTANT) {",
        }],
    },
    Mutant {
        name: "relay-without-fallback",
        breaks: "a node waits for its arbitrator for ever",
        patches: &[Patch {
            file: "core/relay.rs",
            find: "true => self.fall_back(withheld),",
            replace: "true if MUTANT => {} true => self.fall_back(withheld),",
        }],
    },
];
