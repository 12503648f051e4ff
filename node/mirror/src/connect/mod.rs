//! Finds and connects to a database by the rules of libpq, so that what works for psql works for the feed.
//!
//! `parameters` merges the argument (`conninfo`), the `service_file` and the environment. [`Destination`] checks
//! the result and tries its `servers` in turn, with the `password_file` and `tls`.

mod conninfo;
mod destination;
mod error;
mod files;
mod keywords;
mod parameters;
mod password_file;
mod servers;
mod service_file;
mod session;
#[cfg(test)]
mod tests;
mod tls;
mod trust;

pub use destination::Destination;
pub use error::{ConnectError, explain};
pub use session::DatabaseSession;
