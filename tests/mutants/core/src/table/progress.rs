//! Mutants that break the rules for finality and liveness.
//!
//! Two rules have no mutant, because other rules have the same effect a little later:
//! - Helping lagging peers. Certificates are resent anyway, and each node forwards them when it enters a view.
//! - A leader's request for the nullifications that it lacks. The next leader has those nullifications anyway.

use super::{Mutant, Patch};

pub(super) const MUTANTS: &[Mutant] = &[
    Mutant {
        name: "proposes-twice",
        breaks: "a leader proposes a second time in its view",
        patches: &[
            Patch {
                file: "safety.rs",
                find: "|| self.proposed.contains_key(&view)",
                replace: "|| (!MUTANT && self.proposed.contains_key(&view))",
            },
            Patch {
                file: "core/propose.rs",
                find: "&& !self.safety.has_proposed(self.view)",
                replace: "&& (MUTANT || !self.safety.has_proposed(self.view))",
            },
            Patch {
                file: "core/propose.rs",
                find: "matches!(self.building, Building::Asked { .. })",
                replace: "matches!(self.building, Building::Asked { allow_empty: asked, .. }
                if !MUTANT || asked || !allow_empty)",
            },
        ],
    },
    Mutant {
        name: "conflict-ignored",
        breaks: "a finalization that contradicts the committed chain does not stop the node",
        patches: &[Patch {
            file: "core/decide.rs",
            find: "Some(Path::Conflict) => {",
            replace: "Some(Path::Conflict) if MUTANT => false, Some(Path::Conflict) => {",
        }],
    },
    Mutant {
        name: "nothing-repeated",
        breaks: "messages that may have been lost are never resent",
        patches: &[Patch {
            file: "core/enter.rs",
            find: "if !self.timers.is_time_to_repeat(self.now.monotonic_ms, is_needed) {",
            replace: "if MUTANT || !self.timers.is_time_to_repeat(self.now.monotonic_ms, is_needed) {",
        }],
    },
    Mutant {
        name: "runs-not-asked-for",
        breaks: "missed final blocks are never requested",
        patches: &[Patch {
            file: "core/catch_up.rs",
            find: "let Some(sources) = self.who_has_more() else {",
            replace: "let Some(sources) = self.who_has_more().filter(|_| !MUTANT) else {",
        }],
    },
    Mutant {
        name: "proposals-not-fetched",
        breaks: "a node that missed a notarized block's proposal never requests it",
        patches: &[Patch {
            file: "core/fetch.rs",
            find: "Some((peer, Wanted::Proposal { block }))",
            replace: "(!MUTANT).then_some((peer, Wanted::Proposal { block }))",
        }],
    },
    Mutant {
        name: "entries-not-gathered",
        breaks: "missing entries of a block are never requested",
        patches: &[Patch {
            file: "core/gather.rs",
            find: "gather.due_ms = retry_at_ms;",
            replace: "gather.due_ms = retry_at_ms;
                if MUTANT { return None; }",
        }],
    },
    Mutant {
        name: "certified-blocks-checked",
        breaks: "a node needs the rejected batches of a certified block",
        patches: &[Patch {
            file: "core/check.rs",
            find: "for (id, block) in self.blocks.iter() {",
            replace: "for (id, block) in self.blocks.iter().filter(|(_, block)| !MUTANT || block.is_final) {",
        }],
    },
    Mutant {
        name: "timers-off",
        breaks: "a node never abandons a view that makes no progress",
        patches: &[Patch {
            file: "core/enter.rs",
            find: "if is_given_up || self.safety.locked_up_to(self.view) >= self.view {",
            replace: "if MUTANT || is_given_up || self.safety.locked_up_to(self.view) >= self.view {",
        }],
    },
];
