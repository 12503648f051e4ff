//! A committee or a block that nobody voted for is visible as such in every checker.

mod checkers;
mod copies;
mod forged;
mod relaunched;
