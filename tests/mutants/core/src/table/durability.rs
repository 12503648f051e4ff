//! Mutants of the rules for durability (SPEC 3.5, V5 and V6) and for restarts: what must be durable before a message is
//! sent, and what a restart must restore.
//!
//! There is no mutant that loses the stored floor, because losing it would have no effect. The finalization that raised
//! the floor is written together with the floor, and is kept until there is a higher finalization. A restart would
//! derive the same floor from it.
//!
//! The mutants that lose votes at a restart also disable the rollback guard. Otherwise the guard would detect the loss
//! of any vote that a peer has received.

use super::{Mutant, Patch};

pub(super) const SUPPORT: &[Patch] = &[Patch {
    file: "journal.rs",
    find: "impl<T> Unsynced<T> {",
    replace: "impl<T> Unsynced<T> {
                /// Skips the wait for the `Persist` effect if the mutant is active.
                pub(crate) fn unless(self, is_on: bool) -> Self {
                if is_on { Self { needs: PersistId(0), ..self } } else { self }
                }",
}];

pub(super) const MUTANTS: &[Mutant] = &[
    Mutant {
        name: "v5-propose-unsynced",
        breaks: "V5: a PROPOSE is sent before its record is durable",
        patches: &[Patch {
            file: "safety.rs",
            find: "Some(journal.hold(propose))",
            replace: "Some(journal.hold(propose).unless(MUTANT))",
        }],
    },
    Mutant {
        name: "v5-notarize-unsynced",
        breaks: "V5: a NOTARIZE is sent before its record is durable",
        patches: &[Patch {
            file: "safety.rs",
            find: "is_allowed.then(|| self.sign_vote(journal, Statement::Notarize(candidate)))",
            replace: "is_allowed.then(|| self.sign_vote(journal,
                Statement::Notarize(candidate)).unless(MUTANT))",
        }],
    },
    Mutant {
        name: "v5-finalize-unsynced",
        breaks: "V5: a FINALIZE is sent before its record is durable",
        patches: &[Patch {
            file: "safety.rs",
            find: ".then(|| self.sign_vote(journal, Statement::Finalize(candidate)))",
            replace: ".then(|| self.sign_vote(journal, Statement::Finalize(candidate)).unless(MUTANT))",
        }],
    },
    Mutant {
        name: "v5-nullify-unsynced",
        breaks: "V5: a NULLIFY is sent before its record is durable",
        patches: &[Patch {
            file: "safety.rs",
            find: "is_allowed.then(|| self.sign_vote(journal, Statement::Nullify { from_view, view }))",
            replace: "is_allowed.then(|| self.sign_vote(journal, Statement::Nullify { from_view, view
                }).unless(MUTANT))",
        }],
    },
    Mutant {
        name: "v5-commit-unsynced",
        breaks: "V5: a block is committed before its finalization is durable",
        patches: &[Patch {
            file: "core/decide.rs",
            find: "self.held.push_back(self.journal.hold(commit));",
            replace: "self.held.push_back(self.journal.hold(commit).unless(MUTANT));",
        }],
    },
    Mutant {
        name: "v6-nullify-below-floor",
        breaks: "V6: the view range of a NULLIFY extends below the floor",
        patches: &[Patch {
            file: "safety.rs",
            find: "locked.max(bound).max(self.floor)",
            replace: "locked.max(bound).max(if MUTANT { 0 } else { self.floor })",
        }],
    },
    Mutant {
        name: "v6-votes-dropped-without-floor",
        breaks: "V6: this node's old votes are deleted, but the floor is not raised",
        patches: &[
            Patch {
                file: "safety.rs",
                find: "self.floor = view;",
                replace: "let floor = std::mem::replace(&mut self.floor, view);",
            },
            Patch {
                file: "safety.rs",
                find: "self.forget_below_floor(journal);",
                replace: "self.forget_below_floor(journal); if MUTANT { self.floor = floor; }",
            },
        ],
    },
    Mutant {
        name: "restart-forgets-proposed",
        breaks: "a restart loses the records of this node's proposals",
        patches: &[
            Patch {
                file: "core/guard.rs",
                find: "|| matches!(self.guard.phase, Phase::Observing | Phase::Forgot) {",
                replace: "|| MUTANT || matches!(self.guard.phase, Phase::Observing | Phase::Forgot) {",
            },
            Patch {
                file: "core/restore.rs",
                find: "Record::Proposed { epoch: of, view, block } if of == epoch =>",
                replace: "Record::Proposed { epoch: of, view, block } if of == epoch && !MUTANT =>",
            },
            Patch {
                file: "safety.rs",
                find: "Record::Proposed { epoch: of, view, block } if *of == epoch =>",
                replace: "Record::Proposed { epoch: of, view, block } if *of == epoch && !MUTANT =>",
            },
        ],
    },
    Mutant {
        name: "restart-forgets-notarize",
        breaks: "a restart loses this node's NOTARIZE votes",
        patches: &[
            Patch {
                file: "core/guard.rs",
                find: "|| matches!(self.guard.phase, Phase::Observing | Phase::Forgot) {",
                replace: "|| MUTANT || matches!(self.guard.phase, Phase::Observing | Phase::Forgot) {",
            },
            Patch {
                file: "safety.rs",
                find: "Record::Voted { epoch: of, vote } if *of == epoch =>",
                replace: "Record::Voted { vote, .. } if MUTANT && vote.statement.kind() == VoteKind::Notarize
                => {}
                Record::Voted { epoch: of, vote } if *of == epoch =>",
            },
            Patch {
                file: "core/restore.rs",
                find: "self.views.slot(candidate.view).proposal.get_or_insert(candidate.block);",
                replace: "if !MUTANT {
                self.views.slot(candidate.view).proposal.get_or_insert(candidate.block); }",
            },
        ],
    },
    Mutant {
        name: "restart-forgets-finalize",
        breaks: "a restart loses this node's FINALIZE votes and its stored notarizations",
        patches: &[
            Patch {
                file: "core/guard.rs",
                find: "|| matches!(self.guard.phase, Phase::Observing | Phase::Forgot) {",
                replace: "|| MUTANT || matches!(self.guard.phase, Phase::Observing | Phase::Forgot) {",
            },
            Patch {
                file: "safety.rs",
                find: "Record::Voted { epoch: of, vote } if *of == epoch =>",
                replace: "Record::Voted { vote, .. } if MUTANT && vote.statement.kind() == VoteKind::Finalize
                => {}
                Record::Voted { epoch: of, vote } if *of == epoch =>",
            },
            Patch {
                file: "core/restore.rs",
                find: "Record::Certificate(certificate) if certificate.epoch() == epoch =>",
                replace: "Record::Certificate(certificate) if MUTANT && matches!(certificate.certified(),
                Certified::Notarization(_)) => {}
                Record::Certificate(certificate) if certificate.epoch() == epoch =>",
            },
        ],
    },
    Mutant {
        name: "restart-forgets-nullify",
        breaks: "a restart loses this node's NULLIFY votes",
        patches: &[
            Patch {
                file: "core/guard.rs",
                find: "|| matches!(self.guard.phase, Phase::Observing | Phase::Forgot) {",
                replace: "|| MUTANT || matches!(self.guard.phase, Phase::Observing | Phase::Forgot) {",
            },
            Patch {
                file: "safety.rs",
                find: "Record::Voted { epoch: of, vote } if *of == epoch =>",
                replace: "Record::Voted { vote, .. } if MUTANT && vote.statement.kind() == VoteKind::Nullify
                => {}
                Record::Voted { epoch: of, vote } if *of == epoch =>",
            },
        ],
    },
    Mutant {
        name: "restart-forgets-all",
        breaks: "votes are kept in memory only, as with sawtooth-pbft's default storage",
        patches: &[
            Patch {
                file: "core/guard.rs",
                find: "|| matches!(self.guard.phase, Phase::Observing | Phase::Forgot) {",
                replace: "|| MUTANT || matches!(self.guard.phase, Phase::Observing | Phase::Forgot) {",
            },
            Patch {
                file: "safety.rs",
                find: "match record {",
                replace: "match record {
                Record::Voted { .. } | Record::Proposed { .. } if MUTANT => {}",
            },
            Patch {
                file: "core/restore.rs",
                find: "match record {",
                replace: "match record {
                Record::Proposed { .. } | Record::Body { .. } if MUTANT => {}",
            },
        ],
    },
];
