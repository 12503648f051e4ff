//! End-to-end tests of containers, from the user's point of view.

mod common;
mod expiry;
mod files;
mod formats;
mod kills;
mod page;
mod rows;
