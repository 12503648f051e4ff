//! Mutants that break the rules for checking and replaying, and those for processors.

use super::{Mutant, Patch};

pub(super) const MUTANTS: &[Mutant] = &[
    Mutant { name: "uncertified-blocks-replayed", breaks: "V2: a node votes for a block without asking its processors", patches: &[Patch { file: "core/check.rs", find: "{ Scrutiny::Replay } else { Scrutiny::Check }", replace: "{ Scrutiny::Replay } else if MUTANT { Scrutiny::Replay } else { Scrutiny::Check }" },] },
    Mutant { name: "cluster-certificate-certifies", breaks: "V2: a node takes the word of the leader's cluster for a record", patches: &[Patch { file: "core/check.rs", find: "self.is_certified(candidate).then_some", replace: "(self.is_certified(candidate) || MUTANT && self.own.cluster != block.header().proposer.cluster
                && self.views.get(candidate.view).is_some_and(|slot| crate::arbitration::is_open(self.own.cluster,
                candidate, slot.ballot(ledger_types::certificate::VoteKind::Notarize), &self.committee))).then_some" },] },
    Mutant { name: "failed-check-invalidates", breaks: "a failed check makes a block invalid", patches: &[Patch { file: "core/check.rs", find: "block.check = match scrutiny {", replace: "block.check = match if MUTANT { Scrutiny::Replay } else { scrutiny } {" },] },
];

/// These only cost time, or need an order of messages that is rare in the simulator. Tests of a single core catch them.
pub(super) const SEEN_BY_TESTS: &[Mutant] = &[
    Mutant {
        name: "descendants-certify-nothing",
        breaks: "a block is not replayed for its descendant's certificate",
        patches: &[Patch {
            file: "core/check.rs",
            find: "next = self.blocks.get(&id)",
            replace: "next = self.blocks.get(&id).filter(|_| !MUTANT)",
        }],
    },
    Mutant {
        name: "later-views-certify-nothing",
        breaks: "a boundary is not replayed for its notarization in a later view",
        patches: &[Patch {
            file: "core/check.rs",
            find: "self.views.notarization_of(candidate).is_some() ||",
            replace: "self.views.notarization_of(candidate).is_some_and(|it| !MUTANT || it.view() == candidate.view) ||",
        }],
    },
    Mutant {
        name: "late-check-fails-replay",
        breaks: "the late answer to a check is taken for that to the replay",
        patches: &[Patch {
            file: "core/check.rs",
            find: "if asked == scrutiny)",
            replace: "if MUTANT || asked == scrutiny)",
        }],
    },
    Mutant {
        name: "incomplete-check-not-replayed",
        breaks: "a check that lacks batches goes on after the certificate has come",
        patches: &[Patch {
            file: "core/check.rs",
            find: "if !self.gathers.contains(id) =>",
            replace: "if MUTANT || !self.gathers.contains(id) =>",
        }],
    },
    Mutant {
        name: "left-view-checked",
        breaks: "a check begins for a view that the node has left",
        patches: &[Patch {
            file: "core/check.rs",
            find: "header.view < self.view && block.check.is_stored()",
            replace: "header.view < self.view && (MUTANT || block.check.is_stored())",
        }],
    },
    Mutant {
        name: "check-outlives-view",
        breaks: "a check goes on after the node has skipped its view",
        patches: &[Patch {
            file: "core/enter.rs",
            find: "|| self.is_checking_in_vain()",
            replace: "|| !MUTANT && self.is_checking_in_vain()",
        }],
    },
    Mutant {
        name: "build-outlives-view",
        breaks: "a build goes on after the node has skipped its view",
        patches: &[Patch {
            file: "core/enter.rs",
            find: "{ is_built: false, .. })",
            replace: "{ is_built: false, .. } if !MUTANT)",
        }],
    },
    Mutant {
        name: "no-time-for-processors",
        breaks: "the timers do not allow for processors",
        patches: &[Patch {
            file: "timers.rs",
            find: "processor_ms.saturating_mul(3)",
            replace: "processor_ms.saturating_mul(if MUTANT { 0 } else { 3 })",
        }],
    },
    Mutant {
        name: "deserted-view-kept",
        breaks: "a node waits for its timer in a view that cannot become final",
        patches: &[Patch {
            file: "core/vote.rs",
            find: "|| is_deserted()",
            replace: "|| !MUTANT && is_deserted()",
        }],
    },
    Mutant {
        name: "deserted-views-race",
        breaks: "a view that cannot become final is given up at once",
        patches: &[Patch {
            file: "core/vote.rs",
            find: "is_deserted.then(|| self.timers.tip_deadline())",
            replace: "is_deserted.then(|| if MUTANT { 0 } else { self.timers.tip_deadline() })",
        }],
    },
    Mutant {
        name: "stall-without-end",
        breaks: "failed views pile up in an idle network",
        patches: &[Patch {
            file: "core/propose.rs",
            find: "|| self.is_stalled()",
            replace: "|| !MUTANT && self.is_stalled()",
        }],
    },
    Mutant {
        name: "empty-blocks-race",
        breaks: "empty blocks follow each other at once while FINALIZE votes are missing",
        patches: &[Patch {
            file: "core/propose.rs",
            find: "&& self.open_tip().is_none()",
            replace: "&& (MUTANT || self.open_tip().is_none())",
        }],
    },
    Mutant {
        name: "failed-checks-stretch-timers",
        breaks: "a failed check counts as a timeout",
        patches: &[Patch {
            file: "core/vote.rs",
            find: "if has_given_up && is_over &&",
            replace: "if has_given_up && (is_over || MUTANT) &&",
        }],
    },
    Mutant {
        name: "tip-timer-discards-build",
        breaks: "a running build is replaced when the tip timer fires",
        patches: &[Patch {
            file: "core/propose.rs",
            find: "if is_asked || !(",
            replace: "if is_asked && !(MUTANT && allow_empty
                && matches!(self.building, Building::Asked { allow_empty: false, .. })) || !(",
        }],
    },
    Mutant {
        name: "sole-validator-impatient",
        breaks: "a sole validator gives up a view while it builds",
        patches: &[Patch {
            file: "core/enter.rs",
            find: "if is_busy && self.is_sole() &&",
            replace: "if !MUTANT && is_busy && self.is_sole() &&",
        }],
    },
];
