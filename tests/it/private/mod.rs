//! Private columns, on real networks. ARCHITECTURE.md has the rules P1 to P8.

mod backups;
mod common;
mod delivery;
mod erasure;
mod example;
mod mistakes;
mod page;
mod peers;
mod reading;
mod recovery;
mod store;
mod writers;
mod long {
    mod timing;
}
