//! Tests the admin port: roles, the node's own token and the audit log.

mod audit;
mod own_token;
mod roles;
mod spare;
