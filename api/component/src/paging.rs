//! Reads which page of a list a client wants.

use api::ApiLimits;
use api::service::PageChoice;
use dgt_api_types::ErrorKind;

use crate::proto::{Paging, Sorting};

/// A list has one order, and `keys` are its names.
pub(crate) fn choice(
    paging: Option<Paging>,
    sorting: &[Sorting],
    keys: &[&str],
    limits: &ApiLimits,
) -> Result<PageChoice, ErrorKind> {
    let reverse = match sorting {
        [] => false,
        [order] if order.keys.iter().all(|key| keys.contains(&key.as_str())) => order.reverse,
        _ => return Err(ErrorKind::SortInvalid),
    };
    let Paging { start, limit } = paging.unwrap_or_default();
    let items = match usize::try_from(limit).map_err(|_| ErrorKind::PagingInvalid)? {
        0 => limits.page_default,
        wanted => wanted.min(limits.page_max),
    };
    Ok(PageChoice { reverse, start: Some(start).filter(|start| !start.is_empty()), items })
}
