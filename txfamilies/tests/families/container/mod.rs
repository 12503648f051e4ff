//! Tests of the `container` family. Payloads are written as JSON and converted to CBOR without the family's own
//! encoder.
#![allow(clippy::disallowed_types, reason = "containers store floats")]
#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

mod decimals;
mod encoding;
mod expiry;
mod limits;
mod private;
mod tables;
mod types;
mod verbs;
