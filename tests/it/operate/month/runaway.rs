//! Beta's job, which stores large rows as fast as any node admits them, and the bounds that its budget sets.

use std::ops::RangeInclusive;
use std::time::Duration;

use ledger_types::PrivateKey;
use ledger_types::signature::Curve;
use tests::client::{Client, Outcome};
use tests::random::Random;
use tests::{load, tables};
use txfamilies::container::{Value, Verb};

use super::request::Company;

pub(super) const WILD: Company = Company::Beta;
const BYTES_PER_DAY: u64 = 10_000_000;
/// The level regains it overnight.
const BURST: u64 = 2_000_000;
const ROW_BYTES: u64 = 50_000;
/// A row is stored in a block, in a receipt and in the state, and each has some overhead.
const MOST_COST_OF_A_ROW: u64 = 4 * ROW_BYTES;
/// The job ignores `Retry-After`, and pauses only so long.
const PAUSE: Duration = Duration::from_millis(50);
/// The job ends with a debt that outlasts the day's remaining requests.
const LASTING_DEBT_MS: u64 = 120_000;

pub(super) fn budget() -> String {
    format!("{BYTES_PER_DAY}B/day {BURST}B")
}

/// The member's cost on a day on which the job runs for less than an hour. Each of the four nodes may admit one row more
/// than the level covers. The level is used up, apart from rejected batches that a node could not measure.
pub(super) fn cost_of_a_day() -> RangeInclusive<u64> {
    BURST * 9 / 10..=BURST + BYTES_PER_DAY / 24 + 4 * MOST_COST_OF_A_ROW
}

pub(super) struct Job {
    pub(super) key_file: std::path::PathBuf,
    pub(super) nodes: Vec<Client>,
    pub(super) random: Random,
    pub(super) first_id: u64,
}

impl Job {
    /// Runs until the budget stops the job. Returns the number of rows, each of which was one batch.
    pub(super) fn run(mut self) -> u64 {
        let key: PrivateKey = load::key_in(Curve::Ed25519, &self.key_file);
        let mut rows = 0;
        loop {
            assert!(
                rows * ROW_BYTES <= *cost_of_a_day().end(),
                "the job has stored {} bytes today, although its budget is {}",
                rows * ROW_BYTES,
                budget()
            );
            let id = Value::Integer((self.first_id + rows).cast_signed());
            let row = vec![id, Value::Blob(vec![rows as u8; ROW_BYTES as usize])];
            let batch = load::fresh(&key, [tables::act("readings", Verb::Put(vec![row]))]);
            let node = &self.nodes[self.random.index(self.nodes.len())];
            let response = node.try_submit(std::slice::from_ref(&batch)).unwrap();
            if response.status == 202 {
                assert_eq!(node.outcome(&batch.header_signature), Outcome::Committed);
                rows += 1;
                continue;
            }
            assert!([429, 503].contains(&response.status), "{response:?}");
            let refusal = &response.json()["error"]["over_budget"];
            if refusal["wait_ms"].as_u64() > Some(LASTING_DEBT_MS) {
                assert_eq!(refusal["name"], WILD.name());
                return rows;
            }
            std::thread::sleep(PAUSE);
        }
    }
}
