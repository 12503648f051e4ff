//! Attacks that reveal when a mutant has broken a consensus rule.

mod boundaries;
mod families;
mod pasts;

use crate::sim::Scenario;

pub use boundaries::*;
pub use families::*;
pub use pasts::*;

/// A kind of scenario. `draw` generates a concrete scenario from a seed.
#[derive(Clone, Copy, Debug)]
pub struct Attack {
    pub name: &'static str,
    pub draw: fn(u64) -> Scenario,
}
