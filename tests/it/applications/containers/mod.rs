//! End-to-end tests of containers, from the user's point of view.

mod as_shown;
mod common;
mod conflicts;
mod creating;
mod exit_codes;
mod expiry;
mod files;
mod formats;
mod griddb;
mod omitted;
mod page;
mod past;
mod races;
mod rows;
mod strict;
mod types;
mod workbooks;
mod long {
    mod kills;
}
