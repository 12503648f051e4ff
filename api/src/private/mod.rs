//! Private values: who may ask for them, and where they come from.

pub(crate) mod access;
pub(crate) mod reading;
pub(crate) mod requests;
pub(crate) mod store;
