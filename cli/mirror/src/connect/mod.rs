//! Locates a database and connects to it following libpq's rules, so that the feed can use the same settings as psql.
//! The exceptions are listed in `keywords`.
//!
//! `parameters` merges the command-line argument (parsed by `conninfo`), the `service_file` and the environment.
//! [`Destination`] checks the result and tries its `servers` in order, using `password_file` and `tls` to log in.
//! The `watchdog` looks after the `socket` of an open `session`.

mod capabilities;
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
mod socket;
#[cfg(test)]
mod tests;
mod tls;
mod trust;
mod watchdog;

pub use destination::Destination;
pub use error::{ConnectError, explain};
pub use session::DatabaseSession;
