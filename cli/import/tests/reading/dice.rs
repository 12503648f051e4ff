//! Random choices that `DGT_SEED` reproduces.

use std::hash::{BuildHasher as _, RandomState};

/// SplitMix64.
pub(crate) struct Dice(u64);

pub(crate) fn variable(name: &str) -> Option<u64> {
    std::env::var(name).ok().map(|it| it.parse().unwrap())
}

impl Dice {
    #[allow(clippy::print_stdout, reason = "a failed test shows its seed")]
    pub(crate) fn seeded() -> Self {
        let seed = variable("DGT_SEED").unwrap_or_else(|| RandomState::new().hash_one(()));
        println!("DGT_SEED={seed}");
        Self(seed)
    }

    pub(crate) fn below(&mut self, limit: u64) -> u64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mixed = (self.0 ^ (self.0 >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        (mixed ^ (mixed >> 31)) % limit
    }

    pub(crate) fn pick<T: Copy>(&mut self, choices: &[T]) -> T {
        choices[self.below(choices.len() as u64) as usize]
    }
}
