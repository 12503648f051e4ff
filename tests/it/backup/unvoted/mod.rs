//! A committee or a block that nobody voted for is invalid in every checker, unless the user accepts it.

mod checkers;
mod copies;
mod forged;
mod relaunched;
