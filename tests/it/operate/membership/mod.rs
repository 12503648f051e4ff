//! Tests for committee changes, using the same commands as an operator would.

mod common;
mod evidence;
mod growing;
mod page;
mod quorum;
mod replacing;
mod rotating;
mod seats;
