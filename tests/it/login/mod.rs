//! The login of the REST interface.

mod common;
mod credentials;
mod jwt;
mod routes;
mod streams;
mod users;

pub(crate) use common::Closed;
