//! Real nodes among failing disks, links, peers and clients.

mod committee_changes;
mod crafted_signatures;
mod damage;
mod disks;
mod durability;
mod fairness;
mod fuzz;
mod fuzz_rest;
mod hostile_clients;
mod hostile_peers;
mod networks;
mod outdated_peers;
mod partitions;
mod power_loss;
mod process;
mod slow_links;
