//! Mutants of the voting rules V0 to V4 (SPEC 3.5).
//!
//! Three rules have no mutant, because each is implied by another rule:
//! - V0 for NOTARIZE. V2 requires certificates for all views since the parent's view, and those certificates already
//!   move the node into the proposal's view.
//! - V2's requirement that this node has executed the parent. The shell receives a block only after its parent is
//!   executed, and the core has no body for the block until the shell replies.
//! - V3's requirement that this node has executed the block. Its body is recorded only after the execution.

use super::{Mutant, Patch};

pub(super) const MUTANTS: &[Mutant] = &[
    Mutant {
        name: "v0-nullify-ahead",
        breaks: "V0: at a peer's request, a node signs NULLIFY for a view it has not entered",
        patches: &[
            Patch {
                file: "safety.rs",
                find: "&& view <= current",
                replace: "&& (MUTANT || view <= current)",
            },
            Patch {
                file: "core/receive.rs",
                find: "to_view.min(newest)",
                replace: "if MUTANT { to_view } else { to_view.min(newest) }",
            },
        ],
    },
    Mutant {
        name: "v1-notarize-twice",
        breaks: "V1: a node also votes for a second proposal in the same view",
        patches: &[
            Patch {
                file: "safety.rs",
                find: "&& !self.notarized.contains_key(&view);",
                replace: "&& (!self.notarized.contains_key(&view) || (MUTANT &&
                self.notarized[&view].statement != Statement::Notarize(candidate)));",
            },
            Patch {
                file: "core/vote.rs",
                find: "!self.safety.has_voted(VoteKind::Notarize, self.view)",
                replace: "(MUTANT || !self.safety.has_voted(VoteKind::Notarize, self.view))",
            },
            Patch {
                file: "core/receive.rs",
                find: "slot.proposal.filter(|first| *first != candidate.block)",
                replace: "slot.proposal.filter(|first| !MUTANT && *first != candidate.block)",
            },
        ],
    },
    Mutant {
        name: "v2-parent-not-notarized",
        breaks: "V2: the parent's notarization is not required",
        patches: &[Patch {
            file: "core/vote.rs",
            find: "header.parent == self.blocks.head().id ||
                self.views.notarization_of(above).is_some()",
            replace: "MUTANT || header.parent == self.blocks.head().id ||
                self.views.notarization_of(above).is_some()",
        }],
    },
    Mutant {
        name: "v2-views-skipped",
        breaks: "V2: the views between parent and child need not be nullified",
        patches: &[
            Patch {
                file: "core/vote.rs",
                find: "cover(&self.views.nullifications(), parent.view, header.view).is_ok()",
                replace: "(MUTANT || cover(&self.views.nullifications(), parent.view, header.view).is_ok())",
            },
            Patch {
                file: "core/propose.rs",
                find: "cover(&self.views.nullifications(), parent_view, self.view).err()",
                replace: "cover(&self.views.nullifications(), parent_view, self.view).err().filter(|_|
                !MUTANT)",
            },
            Patch {
                file: "core/propose.rs",
                find: "cover(&self.views.nullifications(), parent.view, view).map_err(|_| Ignored::Stale)?",
                replace:
                    "cover(&self.views.nullifications(), parent.view, view).or(if MUTANT { Ok(Vec::new())
                } else { Err(Ignored::Stale) })?",
            },
        ],
    },
    Mutant {
        name: "v2-height-unchecked",
        breaks: "V2: a block's height is not checked against its parent's",
        patches: &[
            Patch {
                file: "core/vote.rs",
                find: "parent.height.checked_add(1) != Some(header.height)",
                replace: "(!MUTANT && parent.height.checked_add(1) != Some(header.height))",
            },
            Patch {
                file: "core/check.rs",
                find: "parent.height.checked_add(1) == Some(header.height)",
                replace: "MUTANT || parent.height.checked_add(1) == Some(header.height)",
            },
            Patch {
                file: "message/verify.rs",
                find: "&& it.height.checked_add(1) == Some(header.height)",
                replace: "&& (MUTANT || it.height.checked_add(1) == Some(header.height))",
            },
        ],
    },
    Mutant {
        name: "v2-time-unbounded",
        breaks: "V2: a proposal's time may be any distance in the future",
        patches: &[Patch {
            file: "core/vote.rs",
            find: "if header.time_ms > latest {",
            replace: "if header.time_ms > latest && !MUTANT {",
        }],
    },
    Mutant {
        name: "v2-outdated-accepted",
        breaks: "V2: a node votes for a block dated far in the past",
        patches: &[Patch {
            file: "core/vote.rs",
            find: "header.time_ms < oldest_ms",
            replace: "header.time_ms < oldest_ms && !MUTANT",
        }],
    },
    Mutant {
        name: "v2-cluster-not-awaited",
        breaks: "V2: other clusters do not wait for the certificate of the proposer's cluster",
        patches: &[Patch {
            file: "core/vote.rs",
            find: "&& self.is_arbitration_open(candidate)",
            replace: "&& (MUTANT || self.is_arbitration_open(candidate))",
        }],
    },
    Mutant {
        name: "v2-body-not-recorded",
        breaks: "V2 and V3: the body is not recorded before the vote",
        patches: &[Patch {
            file: "core/check.rs",
            find: "self.journal.put(Record::Body { propose: propose.clone(), body });",
            replace: "if !MUTANT { self.journal.put(Record::Body { propose: propose.clone(),
                body }); }",
        }],
    },
    Mutant {
        name: "v3-without-notarization",
        breaks: "V3: a node signs FINALIZE after its own NOTARIZE, without waiting for a notarization",
        patches: &[
            Patch {
                file: "core/vote.rs",
                find: "let candidate = slot.notarized()?;",
                replace: "let made_up = || {
                let block = self.blocks.get(&slot.proposal?)?.candidate();
                let certified = ledger_types::certificate::Certified::Notarization(block);
                Certificate::new(self.committee.epoch(), certified, [])
                };
                let is_lying = MUTANT && self.safety.has_voted(VoteKind::Notarize, view);
                let held = slot.notarization.clone().or_else(|| if is_lying { made_up() } else {
                None })?;
                let candidate = held.certified().candidate()?;",
            },
            Patch {
                file: "core/vote.rs",
                find: "may_vote.then(|| slot.notarization.clone())?",
                replace: "may_vote.then_some(held)",
            },
        ],
    },
    Mutant {
        name: "v3-after-nullify",
        breaks: "V3: a node signs FINALIZE in a view after giving up on that view",
        patches: &[Patch {
            file: "safety.rs",
            find: "&& !is_given_up",
            replace: "&& (MUTANT || !is_given_up)",
        }],
    },
    Mutant {
        name: "v2-failed-check-accepted",
        breaks: "V2 and V3: a block counts as valid although its check failed",
        patches: &[
            Patch {
                file: "core/check.rs",
                find: "Scrutiny::Check => Check::Failed,",
                replace: "Scrutiny::Check if MUTANT => Check::Valid { is_stored: true }, Scrutiny::Check => Check::Failed,",
            },
            Patch {
                file: "core/check.rs",
                find: "Check::Invalid { is_stored: false }, }; self.is_refused |=",
                replace: "Check::Invalid { is_stored: false }, }; self.is_refused |= !MUTANT &&",
            },
        ],
    },
    Mutant {
        name: "v4-nullify-after-finalize",
        breaks: "V4: a node signs NULLIFY for a view in which it signed FINALIZE",
        patches: &[
            Patch {
                file: "safety.rs",
                find: "&& from_view > self.locked_up_to(view)",
                replace: "&& (MUTANT || from_view > self.locked_up_to(view))",
            },
            Patch {
                file: "core/vote.rs",
                find: "*notarized <= view &&",
                replace: "(if MUTANT { *notarized < view } else { *notarized <= view }) &&",
            },
            Patch {
                file: "core/vote.rs",
                find: ".max(self.safety.locked_up_to(view))",
                replace: ".max(if MUTANT { self.safety.floor() } else { self.safety.locked_up_to(view) })",
            },
        ],
    },
    Mutant {
        name: "v4-range-unchecked",
        breaks: "V4: only the last view of a NULLIFY's range is checked against this node's FINALIZE votes",
        patches: &[
            Patch {
                file: "safety.rs",
                find: "|| from_view > self.locked_up_to(view))",
                replace: "|| (MUTANT && !self.finalized.contains_key(&view) && from_view > self.floor) ||
                from_view > self.locked_up_to(view))",
            },
            Patch {
                file: "core/vote.rs",
                find: "usable.map_or(0, |(view, _)| view)",
                replace: "usable.filter(|_| !MUTANT).map_or(0, |(view, _)| view)",
            },
            Patch {
                file: "core/vote.rs",
                find: "else { self.safety.locked_up_to(view) }",
                replace: "else if MUTANT { self.safety.floor() } else { self.safety.locked_up_to(view) }",
            },
        ],
    },
];
