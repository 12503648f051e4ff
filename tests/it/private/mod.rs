//! Private columns, on real networks. ARCHITECTURE.md has the rules P1 to P7.

mod common;
mod delivery;
mod erasure;
mod example;
mod peers;
mod store;
mod timing;
mod writers;
