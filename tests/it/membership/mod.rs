//! Tests for committee changes, using the same commands as an operator would.

pub(crate) mod common;
mod evidence;
pub(crate) mod growing;
mod page;
mod quorum;
mod replacing;
mod rotating;
mod seats;
