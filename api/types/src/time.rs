//! The chain's time. Blocks have their leader's clock, but never go back. So after a block from a clock that was ahead,
//! the chain's time stands still, except for 1 ms per block, until the clocks have caught up.

/// Clocks that differ by less are merely imprecise.
const TOLERANCE_MS: u64 = 5_000;

/// The time of the next block, from which deadlines count. `head_ms` is that of the newest one.
pub fn chain_time_ms(clock_ms: u64, head_ms: u64) -> u64 {
    clock_ms.max(head_ms.saturating_add(1))
}

/// How far the chain's time is ahead of a clock, if that is worth telling.
pub fn time_ahead_ms(clock_ms: u64, chain_ms: u64) -> Option<u64> {
    chain_ms.checked_sub(clock_ms).filter(|ahead_ms| *ahead_ms >= TOLERANCE_MS)
}

/// Whether a text is exactly 23:59:00.000 or 23:59:59.000. As the end of a period it is probably meant as the end of the
/// day, but omits the day's last blocks. Without the milliseconds, a time includes its whole minute or second.
pub fn omits_end_of_day(moment: &str) -> bool {
    let without_zone = moment.split('[').next().unwrap_or_default();
    let Some((_, time)) = without_zone.trim().split_once(['T', 't', ' ']) else { return false };
    let time = time.split(['Z', 'z', '+', '-']).next().unwrap_or_default().replace(':', "");
    let (seconds, fraction) = time.split_once(['.', ',']).unwrap_or((&time, ""));
    let is_zero = !fraction.is_empty() && fraction.bytes().all(|digit| digit == b'0');
    ["235900", "235959", "235960"].contains(&seconds) && is_zero
}

#[cfg(test)]
mod tests {
    use super::omits_end_of_day;

    #[test]
    fn only_the_first_millisecond_of_the_last_minute_or_second_omits_the_end_of_a_day() {
        for time in [" 23:59:00.000Z", "T23:59:59.000-05:00", "T235959.000[Asia/Tokyo]"] {
            assert!(omits_end_of_day(&format!("2026-12-31{time}")), "{time}");
        }
        for time in ["", "[Asia/Tokyo]", "T23:59:59.999Z", "T23:59", "T23:59:59", "T22:59:59.000"] {
            assert!(!omits_end_of_day(&format!("2026-12-31{time}")), "{time}");
        }
    }
}
