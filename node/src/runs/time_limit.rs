//! How long one request to a source may take as a whole. A run may have hundreds of megabytes, so a faulty source could
//! hold a reader for hours at the least rate. But a fixed limit would keep large runs from ever crossing a slow link.

use std::time::Duration;

use ledger_types::limits::BLOCK_BYTES;

/// The least time that a request gets.
const SHORTEST: Duration = Duration::from_secs(10);
/// The time that a request gets at first while the other sources are of no use. They may recover.
const LAST_RESORT: Duration = Duration::from_secs(150);
/// Failures raise it up to this, in which a run of 75 MiB arrives at the least rate.
const LONGEST: Duration = Duration::from_secs(2_400);
/// The time that a smaller run takes says little about the link's rate.
const MEASURED_BYTES: usize = 1 << 20;

/// What a source would do in another's place.
#[derive(Clone, Copy, Default)]
pub(super) struct Standby {
    /// How long a run of a full block would take, judging by its last large run.
    block_time: Duration,
    /// Whether it says that it lacks recent blocks, as a replica does that waits for the same large run.
    pub(super) is_behind: bool,
}

impl Standby {
    pub(super) fn note_run(&mut self, bytes: usize, took: Duration) {
        self.is_behind = false;
        if bytes >= MEASURED_BYTES {
            self.block_time = took.mul_f64(BLOCK_BYTES as f64 / bytes as f64);
        }
    }

    /// `behind` is `None` if the source does not know how far it is behind the network.
    pub(super) fn note_no_run(&mut self, behind: Option<Duration>) {
        self.is_behind = behind.is_none_or(|behind| behind > SHORTEST);
    }
}

pub(super) struct TimeLimit {
    last_resort: Duration,
}

impl TimeLimit {
    pub(super) fn new() -> Self {
        Self { last_resort: LAST_RESORT }
    }

    /// `others` are the other sources that work.
    pub(super) fn beside(&self, others: impl Iterator<Item = Standby>) -> Duration {
        let fastest = others.filter(|other| !other.is_behind).map(|other| other.block_time).min();
        fastest.map_or(self.last_resort, |time| SHORTEST.max(4 * time))
    }

    pub(super) fn note_run(&mut self, took: Duration) {
        self.last_resort = LAST_RESORT.max(2 * took);
    }

    pub(super) fn note_failure(&mut self, took: Duration) {
        if took >= self.last_resort {
            self.last_resort = LONGEST.min(2 * self.last_resort);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_request_gets_more_time_only_if_no_other_source_would_be_faster() {
        let limit = TimeLimit::new();
        let [untried, mut slow, mut behind] = [Standby::default(); 3];
        slow.note_run(BLOCK_BYTES / 2, Duration::from_secs(20));
        slow.note_run(1_000, Duration::from_secs(2));
        behind.note_no_run(Some(2 * SHORTEST));
        assert_eq!(limit.beside([slow, untried].into_iter()), SHORTEST);
        assert_eq!(limit.beside([slow, behind].into_iter()), Duration::from_secs(160));
        assert_eq!(limit.beside([behind].into_iter()), LAST_RESORT);
        behind.note_no_run(Some(Duration::ZERO));
        assert_eq!(limit.beside([behind].into_iter()), SHORTEST);
    }

    #[test]
    fn the_last_resort_grows_until_a_run_gets_through() {
        let mut limit = TimeLimit::new();
        limit.note_failure(SHORTEST);
        limit.note_failure(LAST_RESORT);
        assert_eq!(limit.beside([].into_iter()), 2 * LAST_RESORT);
        limit.note_run(SHORTEST);
        assert_eq!(limit.beside([].into_iter()), LAST_RESORT);
    }
}
