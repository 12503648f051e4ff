//! Says how much time `dgt.state.keep_versions` covers. The setting counts blocks, but people plan in time.

use anyhow::Result;
use ledger_types::setting;

use crate::reading::block_rate::{BlockRate, BlockTimes, rough_time};

/// The ledger keeps so many states whatever the setting says.
const LEAST_KEPT: u64 = 64;

/// What the setting takes away.
pub(crate) const CONSEQUENCE: &str = "older histories and past states cannot be read, and a listing or export that takes longer than that \
     needs --allow-newer";

/// A backup's read transaction keeps LMDB from reusing the pages that the deletion of old states rewrites. No node knows
/// when the other members run backups, so every voter is told.
pub(crate) const DURING_BACKUPS: &str = "from the deciding vote on, each block deletes old states. During a full \
     backup, a node cannot reuse that space, so a busy node's state file can grow to several times its size, and \
     never shrinks. Check that no member is running a full backup, and run later ones at quiet times";

/// How many of the newest states a network keeps.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct KeptStates(pub(crate) u64);

impl KeptStates {
    /// `None` if the value sets no limit.
    pub(crate) fn parse(value: &str) -> Option<Self> {
        value.trim().parse::<u64>().ok().filter(|count| *count > 0).map(|count| Self(count.max(LEAST_KEPT)))
    }

    /// Reads the state value at the setting's address.
    pub(crate) fn stored(value: Option<&[u8]>) -> Option<Self> {
        Self::parse(&setting::value_of(setting::KEEP_VERSIONS, value?)?)
    }

    /// The time that they cover at a rate that `times` has given.
    pub(crate) fn coverage(self, times: &BlockTimes<'_>, rate: Option<BlockRate>) -> Result<String> {
        let Self(count) = self;
        let Some(rate) = rate else {
            return Ok(self.assumed_coverage("too few recent blocks to measure their rate"));
        };
        let seconds = count as f64 / rate.per_second();
        let mut text =
            format!("{count} states cover about {} at the recent rate ({rate})", rough_time(seconds));
        let fastest = times.fastest_ms(rate, count)?.map(|ms| ms as f64 / 1_000.0);
        if let Some(fastest) = fastest.filter(|fastest| *fastest < seconds / 2.0) {
            text += &format!(", but only {} in a burst", rough_time(fastest));
        }
        Ok(text)
    }

    /// The time that they cover at a common rate, and why the real one is unknown.
    pub(crate) fn assumed_coverage(self, why: &str) -> String {
        format!("{} states cover {} at one block a second ({why})", self.0, rough_time(self.0 as f64))
    }
}

#[cfg(test)]
mod tests {
    use super::KeptStates;
    use crate::reading::block_rate::tests::chain;

    fn coverage(value: &str, runs: &[(u64, u64)]) -> String {
        let times = chain(runs, 0, 0);
        KeptStates::parse(value).unwrap().coverage(&times, times.recent_rate().unwrap()).unwrap()
    }

    #[test]
    fn kept_states_are_told_as_a_time() {
        assert_eq!(
            coverage("1000", &[(1_000_000, 100)]),
            "1000 states cover about 100 seconds at the recent rate (10.0 blocks a second over 24 hours)"
        );
        let nightly_job = [(600, 60_000), (6_000, 100), (600, 60_000)];
        assert_eq!(
            coverage("1000", &nightly_job),
            "1000 states cover about 3 hours at the recent rate (6.0 blocks a minute over 20 hours), but only 100 \
             seconds in a burst"
        );
        assert!(
            coverage("1000000", &nightly_job)
                .ends_with("117 days at the recent rate (6.0 blocks a minute over 20 hours)")
        );
        assert!(
            coverage("16", &[(3, 1)])
                .starts_with("64 states cover 64 seconds at one block a second (too few")
        );
    }
}
