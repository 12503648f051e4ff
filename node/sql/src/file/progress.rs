//! Tells the log how far the SQL file has come, and how long it will still take.

use std::time::{Duration, Instant};

/// Work that ends sooner logs nothing.
const EVERY: Duration = Duration::from_secs(5);

/// Times one piece of work, which may have been partly done before.
pub(super) struct Stopwatch {
    began: Instant,
    first: u64,
    logged: Instant,
}

impl Stopwatch {
    pub(super) fn start(done: u64, now: Instant) -> Self {
        Self { began: now, first: done, logged: now }
    }

    /// Returns the seconds that are left, if it is time for a line in the log.
    pub(super) fn remaining_s(&mut self, done: u64, total: u64, now: Instant) -> Option<u64> {
        if now - self.logged < EVERY || done <= self.first {
            return None;
        }
        self.logged = now;
        let seconds_each = (now - self.began).as_secs_f64() / (done - self.first) as f64;
        Some((seconds_each * total.saturating_sub(done) as f64).ceil() as u64)
    }
}

#[derive(Default)]
pub(super) struct FileProgress {
    blocks: Option<Stopwatch>,
    /// With the number of the table that is being copied.
    copy: Option<(i64, Stopwatch)>,
}

impl FileProgress {
    pub(super) fn applied(&mut self, height: u64, head: u64) {
        if height >= head {
            self.blocks = None;
            return;
        }
        let now = Instant::now();
        let watch = self.blocks.get_or_insert_with(|| Stopwatch::start(height, now));
        if let Some(remaining_s) = watch.remaining_s(height, head, now) {
            tracing::info!(height, head, remaining_s, "applying blocks to the SQL file");
        }
    }

    pub(super) fn copied(&mut self, number: i64, container: &str, percent: u8) {
        let now = Instant::now();
        self.copy.take_if(|(timed, _)| *timed != number);
        let (_, watch) = self.copy.get_or_insert_with(|| (number, Stopwatch::start(percent.into(), now)));
        if let Some(remaining_s) = watch.remaining_s(percent.into(), 100, now) {
            tracing::info!(container, percent, remaining_s, "copying a container to the SQL file");
        }
    }
}

#[cfg(test)]
mod tests {
    use std::time::{Duration, Instant};

    use super::Stopwatch;

    #[test]
    fn the_time_left_follows_from_the_work_since_the_start() {
        let began = Instant::now();
        let mut watch = Stopwatch::start(40, began);
        let mut after = |seconds, done| watch.remaining_s(done, 100, began + Duration::from_secs(seconds));
        assert_eq!(
            [after(6, 40), after(10, 60), after(14, 70), after(15, 70)],
            [None, Some(20), None, Some(15)]
        );
    }
}
