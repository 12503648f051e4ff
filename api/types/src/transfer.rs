//! The time limit of a transfer that may have megabytes. A limit on its whole time would never let it through a slow
//! link, and a limit on silence alone would let the other side trickle for ever. So bytes earn time.

use std::time::{Duration, Instant};

/// In bytes per second: an eighth of 2 Mbit/s.
pub const LEAST_RATE: u32 = 32 << 10;

/// How long so many bytes take at the least rate.
pub fn time_for(bytes: u64) -> Duration {
    Duration::from_secs(bytes) / LEAST_RATE
}

/// The deadline after `bytes` more have moved. They earn time only up to `patience` from now, so a fast beginning does
/// not pay for a long silence.
pub fn extended(deadline: Instant, bytes: usize, patience: Duration, now: Instant) -> Instant {
    let room = patience.saturating_sub(deadline.saturating_duration_since(now));
    deadline + time_for(bytes as u64).min(room)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_transfer_ends_once_it_is_its_patience_behind_the_least_rate() {
        let (begin, patience) = (Instant::now(), Duration::from_secs(10));
        let lasts = |bytes_in: fn(u64) -> u32| {
            let mut deadline = begin + patience;
            (1..1_000).find(|second| {
                let now = begin + Duration::from_secs(*second);
                let is_over = now > deadline;
                deadline = extended(deadline, bytes_in(*second) as usize, patience, now);
                is_over
            })
        };
        assert_eq!(lasts(|_| LEAST_RATE), None);
        assert_eq!(lasts(|_| LEAST_RATE / 2), Some(20));
        assert_eq!(lasts(|_| 1), Some(11));
        assert_eq!(lasts(|second| if second == 5 { u32::MAX } else { 0 }), Some(16));
    }
}
