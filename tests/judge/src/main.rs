//! Reads a history of reads and conditional writes from standard input, and prints whether it is linearizable.
//!
//! Each key is a register that begins as 0, and no value is written twice. The history ends with a read of each key.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use porcupine_rs::{Model, Operation, check_operations_timeout};
use serde::Deserialize;

const PATIENCE: Duration = Duration::from_secs(300);

#[derive(Clone, Debug, Deserialize)]
struct Call {
    key: u64,
    begun_us: i64,
    ended_us: i64,
    #[serde(flatten)]
    outcome: Outcome,
}

#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(tag = "outcome", rename_all = "lowercase")]
enum Outcome {
    Read { value: u64 },
    Written { from: u64, value: u64 },
    Conflict { from: u64 },
    Undecided { from: u64, value: u64 },
}

#[derive(Clone)]
struct Registers;

impl Model for Registers {
    type State = u64;
    type Op = Call;
    type Metadata = ();

    fn partition_operations(history: &[Operation<Self>]) -> Vec<Vec<Operation<Self>>> {
        let mut by_key = BTreeMap::<u64, Vec<_>>::new();
        history.iter().for_each(|it| by_key.entry(it.op.key).or_default().push(it.clone()));
        by_key.into_values().collect()
    }

    fn init() -> u64 {
        0
    }

    fn step(state: &u64, call: &Call) -> (bool, u64) {
        match call.outcome {
            Outcome::Read { value } => (*state == value, *state),
            Outcome::Written { from, value } | Outcome::Undecided { from, value } => (*state == from, value),
            Outcome::Conflict { from } => (*state != from, *state),
        }
    }
}

fn main() -> Result<(), serde_json::Error> {
    let calls: Vec<Call> = serde_json::from_reader(std::io::stdin().lock())?;
    let read = |call: &Call| if let Outcome::Read { value } = call.outcome { Some(value) } else { None };
    let seen = BTreeSet::from_iter(calls.iter().filter_map(read));
    // A value stays until somebody reads it. So an undecided write has taken effect, at any later time, only if one has.
    let operation = |call: Call| {
        let return_time = match call.outcome {
            Outcome::Undecided { value, .. } => seen.contains(&value).then_some(i64::MAX)?,
            _ => call.ended_us,
        };
        Some(Operation { client_id: None, call_time: call.begun_us, return_time, op: call, metadata: None })
    };
    let history = Vec::from_iter(calls.into_iter().filter_map(operation));
    println!("{:?}", check_operations_timeout::<Registers>(&history, PATIENCE));
    Ok(())
}
