//! Mutants of the rollback guard (SPEC 3.10).
//!
//! A node that may have lost vote history is *guarded*. It asks each peer for its *mark*, the highest view in which
//! that peer may have signed. From the marks it derives its *bound*, the view up to which it must not vote.

use super::{Mutant, Patch};

pub(super) const MUTANTS: &[Mutant] = &[
    Mutant {
        name: "guard-absent",
        breaks: "a node with lost vote history keeps voting",
        patches: &[
            Patch {
                file: "core/guard.rs",
                find: "Standing::Old => Phase::Forgot,",
                replace: "Standing::Old if MUTANT => Phase::Voting,
                Standing::Old => Phase::Forgot,",
            },
            Patch {
                file: "core/guard.rs",
                find: "let is_answered_for = self.guard.start.standing == Standing::Trusted;",
                replace: "let is_answered_for = MUTANT || self.guard.start.standing == Standing::Trusted;",
            },
            Patch {
                file: "core/guard.rs",
                find: "None if self.phase != Phase::Observing",
                replace: "None if !MUTANT && self.phase != Phase::Observing",
            },
        ],
    },
    Mutant {
        name: "guard-no-margin",
        breaks: "a guarded node resumes voting one view too early, just after the highest mark",
        patches: &[Patch {
            file: "core/guard.rs",
            find: "Some(marks.max().unwrap_or(0).saturating_add(1)",
            replace: "Some(marks.max().unwrap_or(0).saturating_add(u64::from(!MUTANT))",
        }],
    },
    Mutant {
        name: "guard-counts-itself",
        breaks: "a guarded node counts itself among the answering peers",
        patches: &[Patch {
            file: "core/guard.rs",
            find: "is_met_by(counted.iter().map(|(peer, _)| *peer))",
            replace: "is_met_by(counted.iter().map(|(peer, _)| *peer).chain(MUTANT.then_some(self.own)))",
        }],
    },
    Mutant {
        name: "guard-counts-guarded",
        breaks: "a guarded node counts the answers of other guarded nodes",
        patches: &[Patch {
            file: "core/guard.rs",
            find: "heard.standing == AnswerStanding::Voting",
            replace: "MUTANT || heard.standing == AnswerStanding::Voting",
        }],
    },
    Mutant {
        name: "guard-believes-marks",
        breaks: "a mark is accepted without its certificate",
        patches: &[Patch {
            file: "core/guard.rs",
            find: "if answer.mark > proven {",
            replace: "if answer.mark > proven && !MUTANT {",
        }],
    },
    Mutant {
        name: "guard-hides-bound",
        breaks: "a node that was guarded ignores its own bound when it reports its mark",
        patches: &[
            Patch {
                file: "safety.rs",
                find: ".unwrap_or(0).max(bound).max(self.floor)",
                replace: ".unwrap_or(0).max(if MUTANT { 0 } else { bound }).max(self.floor)",
            },
            Patch {
                file: "core/guard.rs",
                find: "self.safety.mark().max(self.guard.bound)",
                replace: "self.safety.mark().max(if MUTANT { 0 } else { self.guard.bound })",
            },
        ],
    },
    Mutant {
        name: "guard-range-below-bound",
        breaks: "the view range of a NULLIFY extends below the guard's bound",
        patches: &[Patch {
            file: "safety.rs",
            find: "locked.max(bound).max(",
            replace: "locked.max(if MUTANT { 0 } else { bound }).max(",
        }],
    },
    Mutant {
        name: "guard-blind-to-own-votes",
        breaks: "a node ignores its own lost votes when it receives them from peers",
        patches: &[Patch {
            file: "core/guard.rs",
            find: "|| matches!(self.guard.phase, Phase::Observing | Phase::Forgot) {",
            replace: "|| MUTANT || matches!(self.guard.phase, Phase::Observing | Phase::Forgot) {",
        }],
    },
    Mutant {
        name: "guard-lost-at-crash",
        breaks: "after a crash, a node no longer knows that it lost its vote history",
        patches: &[
            Patch {
                file: "core/guard.rs",
                find: "|| matches!(self.guard.phase, Phase::Observing | Phase::Forgot) {",
                replace: "|| MUTANT || matches!(self.guard.phase, Phase::Observing | Phase::Forgot) {",
            },
            Patch {
                file: "store.rs",
                find: "Standing::Observer | Standing::Old => {",
                replace: "Standing::Observer | Standing::Old if MUTANT => {}
                Standing::Observer | Standing::Old => {",
            },
        ],
    },
    Mutant {
        name: "guard-trusts-copies",
        breaks: "a vote store restored on a new machine is trusted to be up to date",
        patches: &[Patch {
            file: "guard.rs",
            find: "} else if is_copy && has_votes {",
            replace: "} else if is_copy && has_votes && !MUTANT {",
        }],
    },
    Mutant {
        name: "guard-trusts-copied-keys",
        breaks: "a vote store that is restored together with `vote-generation` is trusted to be up to date",
        patches: &[Patch {
            file: "guard.rs",
            find: "(agrees && !host.is_file_copy)",
            replace: "(agrees && (MUTANT || !host.is_file_copy))",
        }],
    },
    Mutant {
        name: "guard-copy-asks-a-quorum",
        breaks: "a copy votes before every validator has answered",
        patches: &[Patch {
            file: "core/guard.rs",
            find: "id == self.own || self.guard.answers.contains_key(&id);",
            replace: "id == self.own || self.guard.answers.contains_key(&id) || (MUTANT && self.guard.answers.len() > 1);",
        }],
    },
    Mutant {
        name: "guard-stuck-in-idle-view",
        breaks: "an idle network stays in a view in which a restored node must not vote",
        patches: &[Patch {
            file: "core/peers.rs",
            find: "is_quiet && !is_proposed && is_near",
            replace: "is_quiet && !is_proposed && is_near && !MUTANT",
        }],
    },
    Mutant {
        name: "guard-keeps-low-counter",
        breaks: "a machine that recovered from a rollback is guarded again at its next start",
        patches: &[Patch {
            file: "core/guard.rs",
            find: "life.counter >= start.current.counter",
            replace: "life.counter >= start.current.counter && !MUTANT",
        }],
    },
    Mutant {
        name: "guard-keeps-damage",
        breaks: "`--restored` does not delete a damaged record, so the node cannot vote after its next start",
        patches: &[Patch {
            file: "store.rs",
            find: "if operator != Operator::Silent {",
            replace: "if operator != Operator::Silent && !MUTANT {",
        }],
    },
];
