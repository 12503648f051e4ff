//! The range of keys in each partition.
//!
//! Range limits are represented as numbers. A limit is either a character code, which is used as is, or a string of
//! letters and digits. Such a string is read as a base-36 number, which preserves its sort order. Two ranges are
//! therefore adjacent if the second begins one above the end of the first.

use std::cmp::Ordering;

use super::sections::{PartitionError, PartitionResult, PartitionSection};

const DIGITS: &[u8; 36] = b"0123456789abcdefghijklmnopqrstuvwxyz";
/// The maximum number of base-36 digits that fit in a `u128`.
const LONGEST_LIMIT: usize = 24;
const LIMITS: [&str; 2] = ["MinLimit", "MaxLimit"];

/// The part of a key that selects its partition.
#[derive(Clone, Copy)]
pub(super) enum KeySlice {
    /// A substring, compared case-insensitively.
    Text { start: u16, length: usize },
    /// The code point of the character at `start`.
    Code { start: u16 },
}

impl KeySlice {
    /// Reads the key slice from the sections. They must all specify the same slice, since a table has only one
    /// partition key.
    pub(super) fn of(sections: &[PartitionSection<'_>]) -> PartitionResult<Self> {
        let start = common(sections, "LimitStartPos", |section| {
            Ok([section.parse("LimitStartPos", "0 to 65535", |text| text.parse().ok())?.unwrap_or(0)])
        })?;
        let start = start.ok_or_else(|| {
            PartitionError("no partitions are defined; begin each with a [NAME] line".into())
        })?;
        if common(sections, "IsHashed", |section| Ok([section.flag("IsHashed")? == Some(true)]))?
            == Some(true)
        {
            return Ok(Self::Code { start });
        }
        let expected = format!("up to {LONGEST_LIMIT} letters A to Z and digits");
        let length = |text: &str| {
            (text.len() <= LONGEST_LIMIT && text.chars().all(|c| c.is_ascii_alphanumeric()))
                .then_some(text.len())
        };
        let length = common(sections, "the length of a limit", |section| {
            let [min, max] = LIMITS.map(|key| section.parse(key, &expected, length));
            Ok(min?.into_iter().chain(max?))
        })?;
        Ok(Self::Text { start, length: length.unwrap_or(1) })
    }

    /// Returns the partition key expression as a template for SQL's `format`, which inserts the column name. The
    /// explicit collation makes the expression independent of the server's locale.
    pub(super) fn expression(self) -> String {
        match self {
            Self::Text { start, length } => {
                format!(r#"lower(substr(%I COLLATE "C", {}, {length}))"#, u32::from(start) + 1)
            }
            Self::Code { start } => format!("ascii(substr(%I, {}, 1))", u32::from(start) + 1),
        }
    }

    /// Whether [`Self::expression`], evaluated on `key`, is at least `limit`.
    pub(super) fn reaches(self, key: &str, limit: u128) -> bool {
        match self {
            Self::Text { start, .. } => {
                key.chars().skip(start.into()).map(|c| c.to_ascii_lowercase()).ge(self.spell(limit).chars())
            }
            Self::Code { start } => key.chars().nth(start.into()).map_or(0, u128::from) >= limit,
        }
    }

    pub(super) fn spell(self, limit: u128) -> String {
        let digit = |place: usize| char::from(DIGITS[(limit / 36u128.pow(place as u32) % 36) as usize]);
        match self {
            Self::Text { length, .. } => (0..length).rev().map(digit).collect(),
            Self::Code { .. } => limit.to_string(),
        }
    }

    fn highest(self) -> u128 {
        match self {
            Self::Text { length, .. } => 36u128.pow(length as u32) - 1,
            Self::Code { .. } => u8::MAX.into(),
        }
    }

    /// The lowest and the highest value in a partition.
    fn limits(self, section: &PartitionSection<'_>) -> PartitionResult<(u128, u128)> {
        let [min, max] = LIMITS.map(|key| match self {
            Self::Text { .. } => {
                section.parse(key, "letters and digits", |text| u128::from_str_radix(text, 36).ok())
            }
            Self::Code { .. } => {
                section.parse(key, "0 to 255", |text| text.parse::<u8>().ok().map(u128::from))
            }
        });
        let min = min?.unwrap_or(0);
        let max = max?.unwrap_or(self.highest());
        if min <= max { Ok((min, max)) } else { Err(section.error("MinLimit is above MaxLimit")) }
    }

    /// Sorts the sections by range, and fails on gaps and overlaps. Returns each section with its lower limit.
    pub(super) fn arrange<'a>(
        self,
        sections: &'a [PartitionSection<'a>],
    ) -> PartitionResult<Vec<(u128, &'a PartitionSection<'a>)>> {
        let mut ranges = sections
            .iter()
            .map(|section| Ok((self.limits(section)?, section)))
            .collect::<PartitionResult<Vec<_>>>()?;
        ranges.sort_by_key(|(limits, _)| *limits);
        let gap = |place: String, value| {
            PartitionError(format!("gap {place}: no partition takes {:?}", self.spell(value)))
        };
        let mut next = 0;
        let mut previous = "";
        for &((min, max), &PartitionSection { name, .. }) in &ranges {
            match min.cmp(&next) {
                Ordering::Equal => (next, previous) = (max + 1, name),
                Ordering::Greater if next == 0 => return Err(gap(format!("before {name}"), next)),
                Ordering::Greater => return Err(gap(format!("between {previous} and {name}"), next)),
                Ordering::Less => {
                    return Err(PartitionError(format!(
                        "{previous} and {name} overlap: both take {:?}",
                        self.spell(min)
                    )));
                }
            }
        }
        if next <= self.highest() {
            return Err(gap(format!("after {previous}"), next));
        }
        Ok(ranges.into_iter().map(|((min, _), section)| (min, section)).collect())
    }
}

/// Extracts values from each section with `read`, and returns their common value. Fails if any two differ.
fn common<T: Copy + PartialEq, I: IntoIterator<Item = T>>(
    sections: &[PartitionSection<'_>],
    what: &str,
    read: impl Fn(&PartitionSection<'_>) -> PartitionResult<I>,
) -> PartitionResult<Option<T>> {
    let mut first = None;
    for section in sections {
        for value in read(section)? {
            let (expected, name) = *first.get_or_insert((value, section.name));
            if value != expected {
                return Err(section.error(format!(
                    "{what} differs from partition {name}. The value must be the same in all partitions"
                )));
            }
        }
    }
    Ok(first.map(|(value, _)| value))
}
