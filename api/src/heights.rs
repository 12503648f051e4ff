//! Paging for lists that have one item per block.

use ledger::reader::ReadError;

use crate::error::{ApiResult, ErrorKind};
use crate::paging::{Listed, Page};
use crate::query::{PageRequest, SortOrder};
use crate::shared::Pin;

/// Builds a page by calling `read` for each height. The list covers all blocks up to and including the pinned block.
///
/// # Errors
/// `PagingInvalid` if the page starts above the pinned block.
pub(crate) fn page_of_heights<T: Listed>(
    pin: Pin,
    order: SortOrder,
    request: &PageRequest,
    read: impl Fn(u64) -> Result<T, ReadError>,
) -> ApiResult<Page<T>> {
    let heights: Box<dyn Iterator<Item = u64>> = match (order, start_height(pin, request)?) {
        (SortOrder::Usual, from) => Box::new((0..=from.unwrap_or(pin.height)).rev()),
        (SortOrder::Reversed, from) => Box::new(from.unwrap_or(0)..=pin.height),
    };
    Ok(Page::collect(heights.map(read), request)?)
}

/// The height at which a page starts, or `PagingInvalid` if it is above the pinned block.
pub(crate) fn start_height(pin: Pin, request: &PageRequest) -> ApiResult<Option<u64>> {
    let parse = |text| parse_height(text).filter(|height| *height <= pin.height);
    request.start().map(|text| parse(text).ok_or(ErrorKind::PagingInvalid.into())).transpose()
}

/// Parses a height written as `0x` and up to 16 hex digits.
fn parse_height(text: &str) -> Option<u64> {
    let digits = text.strip_prefix("0x").filter(|digits| !digits.starts_with('+'))?;
    u64::from_str_radix(digits, 16).ok()
}

#[cfg(test)]
mod tests {
    use super::parse_height;

    #[test]
    fn heights_are_hex_numbers_after_0x() {
        assert_eq!(parse_height("0x00000000000000ff"), Some(255));
        assert_eq!(parse_height("0xffffffffffffffff"), Some(u64::MAX));
        for bad in ["", "0x", "3", "0x+3", "0x-3", "0x1ffffffffffffffff", "0xg", "0X3"] {
            assert_eq!(parse_height(bad), None, "{bad}");
        }
    }
}
