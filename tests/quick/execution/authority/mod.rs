//! Who may move coins and tokens, on a ledger with members, users and contracts.

mod calls;
mod claims;
mod crossing;
mod generator;
mod model;
mod trades;
mod world;
