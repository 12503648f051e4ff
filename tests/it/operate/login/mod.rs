//! The login of the REST interface.

mod credentials;
mod exposure;
mod jwt;
mod limits;
mod lost;
mod routes;
mod streams;
mod turns;
mod users;
