//! Random choices that can be reproduced from a printed seed.
#![allow(clippy::print_stderr, reason = "prints the seed so that a failing run can be reproduced")]

use std::ops::Range;

/// A stream of random numbers (SplitMix64).
#[derive(Clone, Debug)]
pub struct Random(u64);

impl Random {
    pub fn new(seed: u64) -> Self {
        Self(seed)
    }

    /// Uses the seed in `DGT_SEED`, or a random one, and prints it.
    pub fn from_env() -> Self {
        let seed = match std::env::var("DGT_SEED") {
            Ok(text) => text.parse().unwrap_or_else(|_| panic!("DGT_SEED={text}: not a number")),
            Err(_) => fresh(),
        };
        eprintln!("DGT_SEED={seed}");
        Self(seed)
    }

    pub fn draw(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut mixed = self.0;
        mixed = (mixed ^ (mixed >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        mixed ^ (mixed >> 31)
    }

    /// A random number in `range`, which must not be empty.
    pub fn below(&mut self, range: Range<u64>) -> u64 {
        range.start + self.draw() % (range.end - range.start)
    }

    /// A random index into a non-empty list of length `len`.
    pub fn index(&mut self, len: usize) -> usize {
        usize::try_from(self.below(0..len as u64)).expect("invariant: a number below `len` fits in a usize")
    }

    /// `true` with a probability of one in `times`.
    pub fn once_in(&mut self, times: u64) -> bool {
        self.draw().is_multiple_of(times)
    }

    /// Returns an independent generator that is seeded from this one.
    #[must_use]
    pub fn fork(&mut self) -> Self {
        Self(self.draw())
    }
}

/// A random seed.
fn fresh() -> u64 {
    let mut bytes = [0; 4];
    getrandom::fill(&mut bytes).expect("reading OS randomness");
    u32::from_le_bytes(bytes).into()
}
