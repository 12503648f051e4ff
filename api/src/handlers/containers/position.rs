//! Where a page of rows begins. It depends only on the state, so any node can serve the next page.

use std::fmt;
use std::str::FromStr;

use data_encoding::HEXLOWER;
use ledger_types::Address;

use crate::http::error::ErrorKind;

pub(super) struct Position {
    /// The first address of a group that a scan in the page's direction finds.
    pub(super) group: Address,
    pub(super) within: Within,
}

/// Where the page begins within its group.
pub(super) enum Within {
    /// `GROUP`
    Start,
    /// `GROUP-ROW`, in a small group.
    Row(Address),
    /// `GROUP:KEY:WORK`, in a large group or a resumable list. The sort key limits the rest of the range. Clients take
    /// a position that recurs for a circle, so it also says how far the node has come with its index.
    Key(Vec<u8>, u64),
}

impl fmt::Display for Position {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let group = self.group;
        match &self.within {
            Within::Start => write!(f, "{group}"),
            Within::Row(row) => write!(f, "{group}-{row}"),
            Within::Key(key, work) => write!(f, "{group}:{}:{work}", HEXLOWER.encode(key)),
        }
    }
}

impl FromStr for Position {
    type Err = ErrorKind;

    fn from_str(text: &str) -> Result<Self, ErrorKind> {
        let parsed = || {
            let (group, rest) = text.split_at_checked(2 * Address::LEN)?;
            let within = match (rest.strip_prefix('-'), rest.strip_prefix(':')) {
                (Some(row), _) => Within::Row(row.parse().ok()?),
                (_, Some(rest)) => {
                    let (key, work) = rest.split_once(':')?;
                    Within::Key(HEXLOWER.decode(key.as_bytes()).ok()?, work.parse().ok()?)
                }
                _ => rest.is_empty().then_some(Within::Start)?,
            };
            Some(Self { group: group.parse().ok()?, within })
        };
        parsed().ok_or(ErrorKind::PagingInvalid)
    }
}
