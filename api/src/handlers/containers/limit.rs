//! Keeps a limited token from the other containers that have, or had, the name of one of its own.

use ledger_types::Address;
use txfamilies::container::{Definition, find_definition};

use super::records;
use crate::grants::{BoundContainer, ReadScope};
use crate::http::error::{ApiError, ApiResult, ErrorKind};
use crate::reading::committed::StateAtHeight;

pub(super) fn check(scope: &ReadScope, definition: &Definition) -> ApiResult<()> {
    if scope.permits(definition) {
        return Ok(());
    }
    let reason = format!(
        "the token is limited to another container of that name; this one is {}, for which the node's operator can \
         issue a token",
        BoundContainer::of(definition)
    );
    Err(ApiError::with_reason(ErrorKind::AccessDenied, reason))
}

/// Checks the container that has this name in `state`, and returns it. `None` if there is none, or no limit.
pub(super) fn check_name(
    scope: &ReadScope,
    state: StateAtHeight<'_>,
    name: &str,
) -> ApiResult<Option<Definition>> {
    if scope.limit().is_none() {
        return Ok(None);
    }
    let definition = find_definition(name, |address| records::read(state, address))?;
    if let Some(definition) = &definition {
        check(scope, definition)?;
    }
    Ok(definition)
}

/// The rows of dropped containers stay under the name's prefix until they are swept, so the prefix is not enough.
pub(crate) fn check_address(scope: &ReadScope, state: StateAtHeight<'_>, address: &Address) -> ApiResult<()> {
    let Some(limit) = scope.limit() else { return Ok(()) };
    if let Some(BoundContainer { name, .. }) = limit.iter().find(|bound| bound.name.prefix().covers(address))
    {
        let definition = check_name(scope, state, name.as_str())?;
        let is_row = definition.is_some_and(|definition| definition.rows_prefix().covers(address));
        if is_row || *address == name.address() {
            return Ok(());
        }
    }
    Err(ApiError::with_reason(ErrorKind::AccessDenied, "the address is not in one of the token's containers"))
}
