//! Decides by the order of the lines which instant a local time means in the hour that is repeated when the clocks go
//! back.

use std::collections::BTreeMap;

use crate::time::DAY_MS;

/// The most repeated times that are kept in memory. Any further ones stay undecided.
const REMEMBERED: usize = 1_000_000;

/// Consecutive times of one series that lie in a repeated hour: each record's index, and the earlier instant.
type RepeatedRun = Vec<(u64, i64)>;

/// Collects the repeated times of one column.
#[derive(Default)]
pub(crate) struct RepeatedHours {
    open: BTreeMap<String, RepeatedRun>,
    closed: Vec<RepeatedRun>,
    count: usize,
    previous: Option<i64>,
    /// The steps forward in time minus the steps back. It is negative in a file that begins with the newest line.
    trend: i64,
    /// Whether the same time occurs twice in a row even when the clocks do not change.
    has_repeats: bool,
}

impl RepeatedHours {
    /// `series` tells apart what was measured at the same time, such as the meter.
    pub(crate) fn add(&mut self, index: u64, series: String, [earlier, later]: [i64; 2]) {
        let has_ended = |run: &RepeatedRun| earlier == later || (run[0].1 - earlier).abs() > DAY_MS;
        if self.open.get(&series).is_some_and(has_ended) {
            self.closed.extend(self.open.remove(&series));
        }
        if earlier == later {
            self.has_repeats |= series.is_empty() && self.previous == Some(earlier);
            self.trend += self.previous.replace(earlier).map_or(0, |previous| (earlier - previous).signum());
        } else if self.count < REMEMBERED {
            self.count += 1;
            self.open.entry(series).or_default().push((index, earlier));
        }
    }

    /// For each record that the order decides, whether it means the later instant. The order decides if the clock goes
    /// back exactly once.
    pub(crate) fn decide(self) -> BTreeMap<u64, bool> {
        let mut decided = BTreeMap::new();
        for mut run in self.closed.into_iter().chain(self.open.into_values()) {
            if self.trend < 0 {
                run.reverse();
            }
            // Hourly readings show the change only by a time that comes twice.
            let is_pair = run.len() == 2 && run[0].1 == run[1].1 && !self.has_repeats;
            let mut steps_back = (1..run.len()).filter(|at| is_pair || run[*at].1 < run[at - 1].1);
            if let (Some(change), None) = (steps_back.next(), steps_back.next()) {
                decided.extend(run.iter().enumerate().map(|(at, (index, _))| (*index, at >= change)));
            }
        }
        decided
    }
}
