//! The mutants. Each breaks one rule of SPEC.md or reproduces a defect found in another implementation.
//!
//! Each patch's `find` text must occur exactly once in its file in `consensus/src`, ignoring white space; otherwise the
//! build fails. In the replacement, `MUTANT` stands for a condition that is true while the mutant is active.

mod durability;
mod epochs;
mod guard;
mod kept;
mod progress;
mod quorums;
mod reads;
mod relaying;
mod scrutiny;
mod signatures;
mod voting;

#[derive(Clone, Copy, Debug)]
pub struct Mutant {
    pub name: &'static str,
    /// The rule that this mutant breaks, as printed in the test's report.
    pub breaks: &'static str,
    pub patches: &'static [Patch],
}

#[derive(Clone, Copy, Debug)]
pub struct Patch {
    /// The path relative to `consensus/src`.
    pub file: &'static str,
    /// The text to replace. Matching ignores whitespace.
    pub find: &'static str,
    pub replace: &'static str,
}

/// The mutants that the simulator misses. Only tests of a single core detect them.
pub fn seen_by_tests() -> impl Iterator<Item = &'static Mutant> {
    kept::MUTANTS.iter().chain(scrutiny::SEEN_BY_TESTS)
}

/// The mutants that the simulator detects.
pub fn mutants() -> impl Iterator<Item = &'static Mutant> {
    let themes = [
        voting::MUTANTS,
        durability::MUTANTS,
        quorums::MUTANTS,
        signatures::MUTANTS,
        guard::MUTANTS,
        progress::MUTANTS,
        epochs::MUTANTS,
        scrutiny::MUTANTS,
        relaying::MUTANTS,
        reads::MUTANTS,
    ];
    themes.into_iter().flatten()
}

/// Patches that add code used by several mutants. They change no behaviour by themselves.
pub fn support() -> &'static [Patch] {
    durability::SUPPORT
}
