//! Tests the dashboard in a real Chromium browser. With `DGT_SCREENSHOTS=`, screenshots of every page in each of its
//! states are saved in `target/screenshots`.

mod application;
mod browser;
mod calls;
mod containers;
mod files;
mod first_screen;
mod large;
mod login;
mod lone;
mod money;
mod names;
mod outcomes;
mod proofs;
mod proxy;
mod pruned;
mod runs;
mod sample;
mod trades;
mod transfer_ids;
mod unvoted;
mod usage;
mod long {
    mod busy;
    mod consortium;
    mod epochs;
}
