//! Private columns, on real networks. node/src/private/mod.rs has the rules P1 to P8.

mod backups;
mod common;
mod consent;
mod delivery;
mod erasure;
mod example;
mod former;
mod losses;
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
