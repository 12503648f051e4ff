//! Tests every feature that reads old blocks, using chains whose committee has changed.

mod common;
mod files;
mod followers;
mod proofs;
mod rollback;
