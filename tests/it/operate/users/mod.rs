//! `dgt member` and closed networks. `execution::users` has the rules of blocks.

mod admission;
mod commands;
mod common;
mod founding;
mod page;
