//! Sweeps the rows of containers that have expired or were dropped.

pub mod sweepable;
mod sweeper;

pub use sweepable::sweepable;
pub(crate) use sweeper::Sweeper;
