//! Reads the key or id in a request's body.
//!
//! The id is a field of the body itself. Rows are nested in steps, so a column may have the same name.

use serde::Deserialize;

use super::json::parse_body;
use super::problem::Problem;
use crate::caller::Caller;

/// What a body can state in place of the query.
#[derive(Default)]
pub(crate) struct BodyParameters {
    pub(crate) id: Option<String>,
    pub(crate) reason: Option<String>,
}

/// The other fields are checked when the steps are read.
#[derive(Deserialize)]
struct PutWrite {
    key: Option<String>,
}

/// The other fields are checked when the order is read.
#[derive(Deserialize)]
struct PutOrder {
    id: Option<String>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct DeleteWrite {
    key: Option<String>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct DeleteOrder {
    id: Option<String>,
    reason: Option<String>,
}

impl BodyParameters {
    pub(crate) fn of_put_write(caller: &Caller, body: &[u8]) -> Result<Self, Problem> {
        let PutWrite { key } = parse_body(body, &caller.values)?.0;
        Ok(Self { id: key, reason: None })
    }

    pub(crate) fn of_put_order(caller: &Caller, body: &[u8]) -> Result<Self, Problem> {
        let PutOrder { id } = parse_body(body, &caller.values)?.0;
        Ok(Self { id, reason: None })
    }

    pub(crate) fn of_delete_write(caller: &Caller, body: &[u8]) -> Result<Self, Problem> {
        let DeleteWrite { key } = parse_body(body, &caller.values)?.0;
        Ok(Self { id: key, reason: None })
    }

    pub(crate) fn of_delete_order(caller: &Caller, body: &[u8]) -> Result<Self, Problem> {
        let DeleteOrder { id, reason } = parse_body(body, &caller.values)?.0;
        Ok(Self { id, reason })
    }
}
