//! `dgt member` and closed networks. `execution::users` has the rules of blocks.

mod admin_keys;
mod admission;
mod budgets;
mod commands;
mod common;
mod defaults;
mod founding;
mod leaving;
mod neighbours;
mod opening;
mod owners;
mod page;
mod removal;
mod requests;
mod usage;
