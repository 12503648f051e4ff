//! Judges the answers to generated queries.

use std::collections::{BTreeMap, BTreeSet};

use super::Random;
use super::answers::{Answer, Engines, Trial, ask};
use super::generator::{EXTENSIONS, Generated, Generator};

/// How PostgreSQL's errors begin where the manual says that dgt answers.
const ANSWERED_ONLY_BY_DGT: &[&str] = &[
    // Integers have 64 bits.
    "22003 integer out of range",
    // A double that is too small is 0.
    "22003 value out of range: underflow",
];

/// The SQLSTATEs of errors that depend on a value: a subquery with several rows, and data exceptions. SQL leaves open in
/// which order conditions are checked, so an engine may never get to the row or the branch that has such an error.
const ERRORS_OF_VALUES: &[&str] = &["21000", "22"];

const MAX_REFUSED_PERCENT: usize = 3;
const MIN_COMPARED_PERCENT: usize = 70;
/// How often a row of the table of functions gets another query, if none had results.
const EXTRA_ROUNDS: usize = 40;
const SHOWN_DIFFERENCES: usize = 30;

#[derive(Default)]
struct Tally {
    asked: usize,
    compared: usize,
    /// The positions in `signatures()` of the rows that were part of a compared result.
    used_rows: BTreeSet<usize>,
    /// For each message, the queries that only dgt refused.
    refused_by_dgt: BTreeMap<String, Vec<String>>,
    refused_by_postgresql: BTreeMap<String, Vec<String>>,
    /// The length of each query, and the description of the difference.
    differences: Vec<(usize, String)>,
}

/// The engines must have the generator's [tables](super::generator::tables).
pub(crate) fn check_generated(engines: &impl Engines, random: Random, count: usize) {
    engines.psql(EXTENSIONS);
    let signatures: Vec<_> = query::signatures().collect();
    let mut generator = Generator::new(random);
    let mut tally = Tally::default();

    let mut rows_in_turn = (0..signatures.len()).cycle();
    let mut queries = Vec::new();
    for number in 0..count {
        if number % 3 == 0 {
            queries.push(generator.query_around(rows_in_turn.next().unwrap()));
        } else {
            queries.push(generator.any_query());
        }
    }
    for portion in queries.chunks(1_000) {
        tally.add(engines, portion);
    }
    let mut unused: Vec<_> = (0..signatures.len()).collect();
    for _ in 0..EXTRA_ROUNDS {
        unused.retain(|row| !tally.used_rows.contains(row));
        if unused.is_empty() {
            break;
        }
        tally.add(engines, &unused.iter().map(|row| generator.query_around(*row)).collect::<Vec<_>>());
    }
    unused.retain(|row| !tally.used_rows.contains(row));

    let Tally { asked, compared, mut differences, .. } = tally;
    print_refusals("PostgreSQL refused", &tally.refused_by_postgresql);
    let refused = print_refusals("only dgt refused", &tally.refused_by_dgt);
    for row in &unused {
        let signature = signatures[*row];
        println!("never compared: {} {:?}", signature.name, signature.parameters);
    }
    differences.sort();
    for (_, difference) in differences.iter().take(SHOWN_DIFFERENCES) {
        println!("\n{difference}");
    }
    println!("{asked} queries: {compared} compared, {refused} refused only by dgt");
    assert!(differences.is_empty(), "{} answers differ; the shortest queries are above", differences.len());
    assert!(unused.is_empty(), "{} rows of the table of functions were never compared", unused.len());
    assert!(refused * 100 <= asked * MAX_REFUSED_PERCENT, "dgt refused too many");
    assert!(compared * 100 >= asked * MIN_COMPARED_PERCENT, "too few were answered by both");
}

impl Tally {
    fn add(&mut self, engines: &impl Engines, queries: &[Generated]) {
        let cases: Vec<_> = queries.iter().map(|query| &query.case).collect();
        for (query, trial) in queries.iter().zip(ask(engines, &cases)) {
            self.asked += 1;
            if is_difference(query, &trial) {
                self.differences.push((query.case.sql.len(), trial.to_string()));
            }
            match (&trial.dgt, &trial.postgresql) {
                (Answer::Rows(_), Answer::Rows(expected)) => {
                    self.compared += 1;
                    if !expected.rows.is_empty() {
                        self.used_rows.extend(&query.rows);
                    }
                }
                (Answer::Refusal(message), Answer::Rows(_)) => {
                    self.refused_by_dgt
                        .entry(without_values(message))
                        .or_default()
                        .push(query.case.sql.clone());
                }
                (_, Answer::Refusal(_)) if query.is_mistake => {}
                (_, Answer::Refusal(message)) => {
                    let queries = self.refused_by_postgresql.entry(without_values(message)).or_default();
                    queries.push(query.case.postgresql.clone());
                }
            }
        }
    }
}

fn is_difference(query: &Generated, trial: &Trial<'_>) -> bool {
    let (Answer::Rows(_), Answer::Refusal(message)) = (&trial.dgt, &trial.postgresql) else {
        return trial.difference().is_some();
    };
    let is_among = |beginnings: &[&str]| beginnings.iter().any(|beginning| message.starts_with(beginning));
    let may_be_skipped = !query.evaluates_everything && is_among(ERRORS_OF_VALUES);
    !is_among(ANSWERED_ONLY_BY_DGT) && !may_be_skipped
}

/// A message without what it quotes, so that similar ones are counted together.
fn without_values(message: &str) -> String {
    message.split(['"', '\'']).step_by(2).collect::<Vec<_>>().join("…")
}

/// Prints each message with its shortest query, and returns the number of queries.
fn print_refusals(heading: &str, refusals: &BTreeMap<String, Vec<String>>) -> usize {
    for (message, queries) in refusals {
        let shortest = queries.iter().min_by_key(|query| query.len()).unwrap();
        println!("{heading} {} x: {message}\n  {shortest}", queries.len());
    }
    refusals.values().map(Vec::len).sum()
}
