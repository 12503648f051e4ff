//! What a client is told is true: docs/reference/guarantees.md, and C1 to C5 of `api/src/router/position.rs`.

mod commands;
mod drivers;
mod finality;
mod judge;
mod stage;
mod suite;
