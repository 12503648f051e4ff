//! Compares what the network reports with the model's books.

mod mirror;
mod rows;
mod statements;
mod usage;

use jiff::Timestamp;
use jiff::civil::Date;
use jiff::tz::TimeZone;

use super::player::Player;

pub(super) use rows::check_deals;
pub(super) use usage::check_usage;

/// Whole days in a time zone.
struct Period {
    first: Date,
    last: Date,
    zone: &'static str,
}

impl Period {
    fn begin(&self) -> Timestamp {
        self.first.in_tz(self.zone).unwrap().timestamp()
    }

    /// The first instant after the period.
    fn end(&self) -> Timestamp {
        self.last.tomorrow().unwrap().in_tz(self.zone).unwrap().timestamp()
    }
}

/// Checks a period that has ended, and all rows as they are now.
pub(super) fn check_books(player: &mut Player, first: Date, last: Date) {
    let period = Period { first, last, zone: player.pick(&["UTC", "Europe/Berlin"]) };
    statements::check(player, &period);
    mirror::check(player, &period);
    rows::check_limited_tokens(player);
}

fn day_of(time: Timestamp) -> Date {
    time.to_zoned_datetime(TimeZone::UTC).date()
}

/// Fails with the first line that differs.
#[track_caller]
fn assert_same_lines(what: &str, reported: &[String], booked: &[String]) {
    for number in 0..reported.len().max(booked.len()) {
        assert_eq!(
            reported.get(number),
            booked.get(number),
            "line {number} of {what} (left) and of the books"
        );
    }
}
