//! Tests the admin port: roles and the audit log.

mod audit;
mod roles;
mod spare;
