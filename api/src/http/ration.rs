//! Limits the lines that anybody can cause in a log, so that they cannot fill the disk.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::num::NonZeroU64;
use std::time::{Duration, Instant};

use parking_lot::Mutex;

const PERIOD: Duration = Duration::from_secs(60);
/// The lines of one address in a period. So a flood from one address does not hide the others.
const LINES_PER_ADDRESS: u32 = 60;
const LINES: u32 = 300;

/// Counts lines, and those that were left out.
#[derive(Default)]
pub struct Ration(Mutex<Used>);

#[derive(Default)]
struct Used {
    since: Option<Instant>,
    lines: BTreeMap<Option<IpAddr>, u32>,
    omitted: u64,
}

impl Ration {
    /// Whether a line may be written. Lines without an address count as those of one address.
    pub fn allows(&self, address: Option<IpAddr>) -> bool {
        self.allows_at(address, Instant::now())
    }

    fn allows_at(&self, address: Option<IpAddr>, now: Instant) -> bool {
        let mut used = self.0.lock();
        if used.since.is_none_or(|since| now - since >= PERIOD) {
            (used.since, used.lines) = (Some(now), BTreeMap::new());
        }
        let has_room = used.lines.values().sum::<u32>() < LINES
            && used.lines.get(&address).is_none_or(|lines| *lines < LINES_PER_ADDRESS);
        match has_room {
            true => *used.lines.entry(address).or_default() += 1,
            false => used.omitted += 1,
        }
        has_room
    }

    /// How many lines were left out since the last call.
    pub fn take_omitted(&self) -> Option<NonZeroU64> {
        NonZeroU64::new(std::mem::take(&mut self.0.lock().omitted))
    }
}

/// Logs a line that a request can cause: `rationed!(warn, ...)` stands for `tracing::warn!(...)`. Each place that uses
/// it has a [`Ration`] of its own, and the field `omitted` counts the lines that it left out before.
#[macro_export]
macro_rules! rationed {
    ($level:ident, $($line:tt)+) => {{
        static RATION: std::sync::LazyLock<$crate::Ration> = std::sync::LazyLock::new($crate::Ration::default);
        if RATION.allows(None) {
            tracing::$level!(omitted = RATION.take_omitted(), $($line)+);
        }
    }};
}

#[cfg(test)]
mod tests {
    use super::{Instant, NonZeroU64, PERIOD, Ration};

    #[test]
    fn each_address_and_all_together_have_a_limit_in_each_period() {
        let (ration, began) = (Ration::default(), Instant::now());
        let lines = |last: u8, now| {
            (0..100).filter(|_| ration.allows_at(Some([192, 0, 2, last].into()), now)).count()
        };
        assert_eq!([1, 1, 2, 3, 4, 5, 6].map(|last| lines(last, began)), [60, 0, 60, 60, 60, 60, 0]);
        assert_eq!([ration.take_omitted(), ration.take_omitted()], [NonZeroU64::new(400), None]);
        assert_eq!(lines(1, began + PERIOD), 60);
    }
}
