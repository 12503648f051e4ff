//! Mutants of the rules for epochs (SPEC 3.16).

use super::{Mutant, Patch};

pub(super) const MUTANTS: &[Mutant] = &[
    Mutant {
        name: "epoch-child-on-boundary",
        breaks: "E3: a node votes for a child of a boundary block without changing epoch",
        patches: &[
            Patch {
                file: "core/vote.rs",
                find: "|| self.ends_epoch(parent)",
                replace: "|| (!MUTANT && self.ends_epoch(parent))",
            },
            Patch {
                file: "core/check.rs",
                find: "!self.ends_epoch(parent)",
                replace: "MUTANT || !self.ends_epoch(parent)",
            },
        ],
    },
    Mutant {
        name: "epoch-entered-by-notarization",
        breaks: "E4: an epoch ends when its boundary is only notarized, not yet final",
        patches: &[Patch {
            file: "core/decide.rs",
            find: "if let Some(block) = self.blocks.next_final() {",
            replace: "if MUTANT && let Some(boundary) = self.open_boundary()
                && let Some(notarization) = self.views.notarization_of(boundary) {
                self.finalizations.insert(boundary.height, notarization.clone()); }
                if let Some(block) = self.blocks.next_final() {",
        }],
    },
    Mutant {
        name: "epoch-not-signed",
        breaks: "E2: signatures always cover epoch 0 instead of the current epoch",
        patches: &[Patch {
            file: "committee.rs",
            find: "else { self.epoch }",
            replace: "else if MUTANT { 0 } else { self.epoch }",
        }],
    },
    Mutant {
        name: "epoch-again-second-vote",
        breaks: "E3 and V1: a node votes for a view's proposal, then for a boundary in the same view",
        patches: &[
            Patch {
                file: "core/boundary.rs",
                find: "self.safety.has_voted(VoteKind::Notarize, self.view)",
                replace: "(!MUTANT && self.safety.has_voted(VoteKind::Notarize, self.view))",
            },
            Patch {
                file: "safety.rs",
                find: "!self.notarized.contains_key(&view) ||",
                replace: "!self.notarized.contains_key(&view) ||
                (MUTANT && self.notarized[&view].statement != Statement::Notarize(candidate)) ||",
            },
        ],
    },
    Mutant {
        name: "epoch-no-again",
        breaks: "E3: a boundary that did not become final is never voted for again",
        patches: &[Patch {
            file: "core/boundary.rs",
            find: "if !self.is_tip_overdue()",
            replace: "if MUTANT || !self.is_tip_overdue()",
        }],
    },
    Mutant {
        name: "epoch-late-not-answered",
        breaks: "E6: frames of earlier epochs are dropped",
        patches: &[Patch {
            file: "message/frame.rs",
            find: "let own_epoch = committee.epoch();",
            replace: "let own_epoch = committee.epoch();
                if MUTANT && self.epoch < own_epoch { return Route::Drop; }",
        }],
    },
    Mutant {
        name: "ready-without-quorum",
        breaks: "a change takes effect as soon as its newcomers are READY",
        patches: &[Patch {
            file: "quorum.rs",
            find: "&& self.is_met_by(ready.iter().copied())",
            replace: "&& (MUTANT || self.is_met_by(ready.iter().copied()))",
        }],
    },
    Mutant {
        name: "guard-not-carried",
        breaks: "E5: the guard record of the previous epoch is ignored",
        patches: &[Patch {
            file: "core/boundary.rs",
            find: "if self.reaches_past_boundary(record) {",
            replace: "if self.reaches_past_boundary(record) && !MUTANT {",
        }],
    },
    Mutant {
        name: "guard-ends-with-epoch",
        breaks: "E5: the guard is carried over in memory only, so a crash loses it",
        patches: &[Patch {
            file: "core/boundary.rs",
            find: "self.journal.put(Record::Guard { epoch, bound: None });",
            replace: "if !MUTANT { self.journal.put(Record::Guard { epoch, bound: None }); }",
        }],
    },
];
