//! Finds the block that a client means by an id, a height, a day or an instant.
//!
//! Block times rise strictly, so the ledger as of an instant is the state after the last block at or before it. A time
//! stands for the whole unit in which it is written, such as a day or a second: its end closes a period, and its
//! beginning opens one. Without a zone, it is in UTC.

use std::ops::RangeInclusive;
use std::pin::Pin;
use std::str::FromStr;
use std::sync::Arc;

use jiff::Timestamp;
use jiff::civil::Time;
use jiff::fmt::temporal::{Pieces, PiecesOffset};
use jiff::tz::TimeZone;
use ledger::Reader;
use ledger_types::BlockId;

use super::committed::{header_at, oldest_header};
use crate::http::error::{ApiError, ApiResult, ErrorKind};

const FORMS: &str = "expected a block's id or height, a day such as 2026-12-31 or 2026-12-31[Europe/Berlin], or an \
                     instant such as 2026-12-31T18:00:00+01:00";

const UNKNOWN_ZONE: &str = "unknown time zone; expected a name such as Europe/Berlin";

/// How a client names a block.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Moment {
    Id(BlockId),
    Height(u64),
    /// The first and the last millisecond of the day, hour, minute, second or fraction that was written.
    Time(RangeInclusive<i64>),
}

impl Moment {
    /// Whether a text is meant as a day or an instant, even if it is no valid one.
    pub fn looks_like_time(text: &str) -> bool {
        text.starts_with(|first: char| first.is_ascii_digit()) && text.contains(['-', ':', '/', '.'])
    }

    /// Whether a text is a well-formed day or instant. Its zone may still be unknown, or its time ambiguous.
    pub fn has_syntax_of_time(text: &str) -> bool {
        Pieces::parse(text).is_ok()
    }

    /// Whether a text is a day without a time.
    pub fn is_day(text: &str) -> bool {
        Pieces::parse(text).is_ok_and(|pieces| pieces.time().is_none())
    }

    /// Whether both are times, and this one begins after the other has ended.
    pub fn is_later_than(&self, other: &Self) -> bool {
        matches!((self, other), (Self::Time(own), Self::Time(other)) if own.start() > other.end())
    }
}

/// A time zone in which to show the times of blocks.
#[derive(Clone, Debug)]
pub struct Zone(TimeZone);

impl Zone {
    /// The zone or the offset that a day or an instant is written with, if any.
    pub fn of_moment(text: &str) -> Option<Self> {
        let pieces = Pieces::parse(text).ok()?;
        pieces.to_time_zone().ok()?.or_else(|| pieces.to_numeric_offset().map(TimeZone::fixed)).map(Self)
    }

    /// Formats a time as in RFC 3339, to the second: `2026-12-01T00:30:00+01:00`.
    pub fn format(&self, time_ms: u64) -> String {
        match Timestamp::from_millisecond(time_ms.cast_signed()) {
            Ok(time) if self.0.to_offset(time).is_zero() => format!("{time:.0}"),
            Ok(time) => format!("{:.0}", time.display_with_offset(self.0.to_offset(time))),
            Err(_) => time_ms.to_string(),
        }
    }
}

impl FromStr for Zone {
    type Err = &'static str;

    fn from_str(name: &str) -> Result<Self, Self::Err> {
        TimeZone::get(name).ok().filter(is_known).map(Self).ok_or(UNKNOWN_ZONE)
    }
}

/// The database also has `Etc/Unknown`, which would pass for UTC.
fn is_known(zone: &TimeZone) -> bool {
    !zone.is_unknown()
}

impl FromStr for Moment {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        if let Ok(id) = text.parse() {
            return Ok(Self::Id(id));
        }
        if Self::looks_like_time(text) {
            return milliseconds(text).map(Self::Time);
        }
        let height = text.parse().ok().filter(|_| text.bytes().all(|byte| byte.is_ascii_digit()));
        height.map(Self::Height).ok_or_else(|| FORMS.to_owned())
    }
}

fn milliseconds(text: &str) -> Result<RangeInclusive<i64>, String> {
    // In a URL, a space may have been the + of an offset, which must not be taken for a time of day.
    if text.contains(' ') {
        return Err("write T between the day and the time, and in a URL %2B for +".to_owned());
    }
    let pieces = Pieces::parse(text).map_err(|_| FORMS)?;
    let zone = pieces.to_time_zone().ok().filter(|zone| zone.iter().all(is_known)).ok_or(UNKNOWN_ZONE)?;
    let (day, offset) = (pieces.date(), pieces.to_numeric_offset());
    let out_of_range = |_| "the time is out of range".to_owned();
    let Some(time) = pieces.time() else {
        let zone = zone.unwrap_or(TimeZone::UTC);
        let start = |day: jiff::civil::Date| zone.to_timestamp(day.to_datetime(Time::midnight()));
        let end = day.tomorrow().and_then(start).map_err(out_of_range)?;
        return Ok(start(day).map_err(out_of_range)?.as_millisecond()..=end.as_millisecond() - 1);
    };
    let clock = offset.map(TimeZone::fixed).or(zone.clone()).unwrap_or(TimeZone::UTC);
    let local = clock.to_ambiguous_timestamp(day.to_datetime(time));
    if local.is_ambiguous() {
        return Err("the clocks of that zone skip or repeat this time; give its offset instead".to_owned());
    }
    let instant = local.unambiguous().map_err(out_of_range)?;
    let is_utc = matches!(pieces.offset(), Some(PiecesOffset::Zulu));
    if !is_utc && offset.zip(zone).is_some_and(|(offset, zone)| zone.to_offset(instant) != offset) {
        return Err("the zone has another offset at that time; give only one of them".to_owned());
    }
    Ok(instant.as_millisecond()..=instant.as_millisecond() + unit_ms(text) - 1)
}

/// The unit of the last digit in a well-formed time of day.
fn unit_ms(text: &str) -> i64 {
    let (_, clock) = text.split_once(['T', 't']).unwrap_or_default();
    let digits = clock.bytes().filter(|byte| !b":.,".contains(byte)).take_while(u8::is_ascii_digit);
    match digits.count() {
        2 => 3_600_000,
        4 => 60_000,
        6 => 1_000,
        7 => 100,
        8 => 10,
        _ => 1,
    }
}

/// Finds the height of the last block that the chain will ever have at or before an instant, also on an idle network.
pub(crate) type Settler =
    Arc<dyn Fn(i64) -> Pin<Box<dyn Future<Output = ApiResult<Option<u64>>> + Send>> + Send + Sync>;

/// Where an instant lies in the chain that this node has.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Place {
    BeforeFirstBlock,
    /// This height has the last block at or before the instant, and a later block exists.
    Settled(u64),
    /// The same for the newest block, but the next one might not be after the instant either.
    Open(u64),
}

impl Place {
    /// # Errors
    /// `HistoryNotKept` if the instant lies before the node's base.
    pub fn of(reader: &Reader, instant_ms: i64) -> ApiResult<Self> {
        let time_at = |height| header_at(reader, height).map(|header| header.time_ms.cast_signed());
        let (mut low, mut high) = (oldest_header(reader), reader.head().height);
        let (oldest_ms, newest_ms) = (time_at(low)?, time_at(high)?);
        if instant_ms < oldest_ms {
            let reason = format!("this node's oldest block, {low}, is dated {}", shown(oldest_ms));
            return if low == 0 {
                Ok(Self::BeforeFirstBlock)
            } else {
                Err(ApiError::with_reason(ErrorKind::HistoryNotKept, reason))
            };
        }
        if instant_ms > newest_ms {
            return Ok(Self::Open(high));
        }
        while low < high {
            let middle = (low + high).div_ceil(2);
            if time_at(middle)? <= instant_ms {
                low = middle;
            } else {
                high = middle - 1;
            }
        }
        Ok(Self::Settled(low))
    }

    /// The height of the last block, or `None` if there is none that early.
    ///
    /// # Errors
    /// `InstantOpen`, unless the place is certain.
    pub fn settled(self, reader: &Reader) -> ApiResult<Option<u64>> {
        match self {
            Self::BeforeFirstBlock => Ok(None),
            Self::Settled(height) => Ok(Some(height)),
            Self::Open(height) => Err(still_open(reader, height, None)),
        }
    }
}

/// The error for an instant after the newest block, at `height`. `cause` explains why an old instant is not settled.
pub(crate) fn still_open(reader: &Reader, height: u64, cause: Option<&str>) -> ApiError {
    let time = match header_at(reader, height) {
        Ok(header) => shown(header.time_ms.cast_signed()),
        Err(error) => return error.into(),
    };
    let cause = cause.map(|cause| format!(". {cause}")).unwrap_or_default();
    let reason = format!(
        "this node's newest block is {height}, dated {time}. To read that block, specify its height{cause}"
    );
    ApiError::with_reason(ErrorKind::InstantOpen, reason)
}

/// The error for an instant at which a block is needed, but the chain had none yet.
pub fn before_first_block(reader: &Reader) -> ApiError {
    match header_at(reader, 0) {
        Ok(first) => ApiError::with_reason(ErrorKind::InstantTooEarly, shown(first.time_ms.cast_signed())),
        Err(error) => error.into(),
    }
}

fn shown(time_ms: i64) -> String {
    Timestamp::from_millisecond(time_ms).map_or_else(|_| time_ms.to_string(), |time| format!("{time:.3}"))
}

#[cfg(test)]
mod tests {
    use super::{Moment, Zone, shown};

    fn span(text: &str) -> Result<[String; 2], String> {
        let Moment::Time(span) = text.parse()? else { panic!("{text} is no time") };
        Ok([*span.start(), *span.end()].map(shown))
    }

    #[test]
    fn a_time_spans_the_unit_in_which_it_is_written() {
        for (text, first, last) in [
            ("2026-12-31", "2026-12-31T00:00:00.000Z", "2026-12-31T23:59:59.999Z"),
            ("2026-12-31[Europe/Berlin]", "2026-12-30T23:00:00.000Z", "2026-12-31T22:59:59.999Z"),
            ("2026-10-25[Europe/Berlin]", "2026-10-24T22:00:00.000Z", "2026-10-25T22:59:59.999Z"),
            ("2026-12-31T18:00", "2026-12-31T18:00:00.000Z", "2026-12-31T18:00:59.999Z"),
            ("2026-12-31t18-01", "2026-12-31T19:00:00.000Z", "2026-12-31T19:59:59.999Z"),
            ("2026-12-31T235959Z", "2026-12-31T23:59:59.000Z", "2026-12-31T23:59:59.999Z"),
            ("2026-12-31T23:59:59,5", "2026-12-31T23:59:59.500Z", "2026-12-31T23:59:59.599Z"),
            ("2026-12-31T23:59:59.000Z", "2026-12-31T23:59:59.000Z", "2026-12-31T23:59:59.000Z"),
            ("2026-12-31T18:00:00.1239+01:00", "2026-12-31T17:00:00.123Z", "2026-12-31T17:00:00.123Z"),
            ("2026-07-01T18:00[Europe/Berlin]", "2026-07-01T16:00:00.000Z", "2026-07-01T16:00:59.999Z"),
        ] {
            assert_eq!(span(text).unwrap(), [first, last], "{text}");
        }
    }

    #[test]
    fn a_time_is_shown_in_the_zone_of_a_moment_and_never_rounded_up() {
        let shown_as = |moment| Zone::of_moment(moment).map(|zone| zone.format(1_796_081_400_999));
        assert_eq!(shown_as("2026-07-01[Europe/Berlin]").unwrap(), "2026-12-01T00:30:00+01:00");
        assert_eq!(shown_as("2026-07-01T10:00-05:00").unwrap(), "2026-11-30T18:30:00-05:00");
        assert_eq!(shown_as("2026-07-01T10:00Z").unwrap(), "2026-11-30T23:30:00Z");
        assert_eq!((shown_as("2026-07-01"), shown_as("17")), (None, None));
    }

    #[test]
    fn what_could_mean_two_things_is_refused() {
        for (text, cause) in [
            ("2026-12-31 01:00", "%2B"),
            ("2026-10-25T02:30[Europe/Berlin]", "skip or repeat"),
            ("2026-12-31[Europe/Berlim]", "unknown time zone"),
            ("2026-12-31[localtime]", "unknown time zone"),
            ("2026-12-31[Etc/Unknown]", "unknown time zone"),
            ("2026-12-31T18:00+00:00[Europe/Berlin]", "another offset"),
            ("9999-12-31", "out of range"),
            ("2026-02-30", "expected"),
            ("31.12.2026", "expected"),
            ("12/31/2026", "expected"),
            ("2026-12", "expected"),
            ("+5", "expected"),
            ("", "expected"),
        ] {
            let error = text.parse::<Moment>().unwrap_err();
            assert!(error.contains(cause), "{text}: {error}");
        }
        assert_eq!("17".parse(), Ok(Moment::Height(17)));
    }
}
