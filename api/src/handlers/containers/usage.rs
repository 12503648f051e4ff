//! Adds each container's size and its owner's member to the list of containers.

use std::time::{Duration, Instant};

use dgt_api_types::ContainerUsage;
use txfamilies::container::Definition;

use crate::http::error::{ApiResult, ErrorKind};
use crate::reading::shared::ApiContext;

/// How long one request counts rows, or waits for another request that does.
const COUNTING: Duration = Duration::from_secs(1);

/// Returns the lookup for one page. `is_first_page` limits the counting to once for each list, however long the list is.
pub(super) fn lookup(
    shared: &ApiContext,
    height: u64,
    is_first_page: bool,
) -> ApiResult<impl Fn(&Definition) -> ApiResult<ContainerUsage>> {
    let reader = &shared.api.reader;
    let mut index = shared.container_usage.try_lock_for(2 * COUNTING).ok_or(ErrorKind::Busy)?;
    let deadline = Instant::now() + COUNTING;
    // A missing member would hide a container from `dgt container drop --member`.
    while !index.membership.advance(reader)? {
        if Instant::now() >= deadline {
            return Err(ErrorKind::Busy.into());
        }
    }
    if is_first_page {
        index.sizes.advance(reader, deadline)?;
    }
    let names = shared.members.at_head(reader)?;
    Ok(move |definition: &Definition| {
        let member = index.membership.member_of(reader, &definition.owner)?;
        Ok(ContainerUsage {
            member: member.map(|id| id.to_string()),
            member_name: member.and_then(|id| names.get(&id).cloned()),
            size: index.sizes.of(&definition.name.address(), height),
        })
    })
}
