//! Tests the `dec` family at three levels: in blocks, on a node and in a network. The family's rules are tested in
//! isolation in `txfamilies`.

mod bank;
mod blocks;
mod by_hand;
mod calls;
mod claims;
mod defaults;
mod emission;
mod four_eyes;
mod guards;
mod indexes;
mod interruptions;
mod invoices;
mod lists;
mod network;
mod old_protocols;
mod other_orders;
mod outcomes;
mod payment_runs;
mod periods;
mod rejections;
mod relays;
mod reports;
mod rest;
mod roles;
mod run_routes;
mod scripts;
mod statements;
mod trades;
mod unnoted;
#[path = "../../../../txfamilies/tests/families/dec/vectors.rs"]
mod vectors;
mod verdicts;
mod wallet;
