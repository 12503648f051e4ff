//! SQL on containers.
