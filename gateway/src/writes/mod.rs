//! `PUT`, `GET` and `DELETE` of `/writes` and `/orders`, as docs/reference/gateway-api.md lists them. Each function
//! blocks until the outcome is known or the caller's timeout is over.
//!
//! The Rust client decides what a retry means, so nothing here stores anything. This module only turns JSON into the
//! client's types, checks the caller's rights, and turns the client's result into a status.
//!
//! The invariants I1 to I5 stand at the top of the crate. `rights` enforces I2 and I5, and `json`, `order_request`,
//! `step_request` and `rows` enforce I3.
//!
//! A 4xx status means that this attempt certainly had no effect. Any doubt is a 5xx status with the outcome `unknown`.

mod budget;
mod ids;
mod json;
mod order_request;
mod orders;
mod outcome;
mod payees;
mod problem;
mod rights;
mod rows;
mod step_request;
mod steps;

pub(crate) use budget::BUDGET_WAITS;
pub(crate) use ids::BodyParameters;
pub(crate) use order_request::OrderRequest;
pub(crate) use orders::{delete_order, get_order, put_order};
pub(crate) use outcome::{Outcome, Reply};
pub(crate) use problem::Problem;
pub(crate) use rights::order_rights;
pub(crate) use step_request::WriteRequest;
pub(crate) use steps::{delete_write, get_write, put_write};
