//! Paging for lists that have one item per block.

use ledger::Reader;
use ledger::reader::ReadError;

use super::committed::ensure_from;
use super::shared::Pin;
use crate::http::error::{ApiResult, ErrorKind};
use crate::http::paging::{Listed, Page};
use crate::http::query::{PageRequest, SortOrder};

/// Builds a page by calling `read` for each height. The list covers the heights from `oldest` to the pinned block.
///
/// # Errors
/// `PagingInvalid` if the page starts above the pinned block, `HistoryNotKept` if it starts below `oldest`.
pub(crate) fn page_of_heights<T: Listed>(
    reader: &Reader,
    oldest: u64,
    pin: Pin,
    order: SortOrder,
    request: &PageRequest,
    read: impl Fn(u64) -> Result<T, ReadError>,
) -> ApiResult<Page<T>> {
    let heights = heights(reader, oldest, pin, order, start_height(pin, request)?)?;
    Ok(Page::collect(heights.map(read), request)?.cut_by(reader.base()))
}

/// The heights from `oldest` to the pinned block in the order of a list, beginning at `start`.
pub(crate) fn heights(
    reader: &Reader,
    oldest: u64,
    pin: Pin,
    order: SortOrder,
    start: Option<u64>,
) -> Result<Box<dyn Iterator<Item = u64>>, ReadError> {
    start.map_or(Ok(()), |start| ensure_from(reader, oldest, start))?;
    Ok(match order {
        SortOrder::Usual => Box::new((oldest..=start.unwrap_or(pin.height)).rev()),
        SortOrder::Reversed => Box::new(start.unwrap_or(oldest)..=pin.height),
    })
}

/// The height at which a page starts, or `PagingInvalid` if it is above the pinned block.
pub(crate) fn start_height(pin: Pin, request: &PageRequest) -> ApiResult<Option<u64>> {
    let parse = |text| parse_height(text).filter(|height| *height <= pin.height);
    request.start().map(|text| parse(text).ok_or(ErrorKind::PagingInvalid.into())).transpose()
}

/// Parses a height written as `0x` and up to 16 hex digits.
pub(crate) fn parse_height(text: &str) -> Option<u64> {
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
