//! What applications are built from.

mod containers;
mod contracts;
mod mirror;
mod money;
mod private_columns;
mod sql;
