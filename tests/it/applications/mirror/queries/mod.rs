//! Generated queries must give the same answers on a node as in its mirror, a real PostgreSQL.
//!
//! [`grammar`] has the expressions in both dialects, [`statements`] combines them, and [`samples`] has the rows and the
//! constants. The dialects differ in the text only where docs/reference/sql.md says so.

mod grammar;
mod samples;
mod statements;

use std::collections::{BTreeMap, BTreeSet};

use query::{AnswerLimits, FILE_NAME};
use serde_json::Value as Json;
use statements::Statement;
use tests::feed::Mirrored;
use tests::measure::number_from_env;
use tests::random::Random;
use txfamilies::container::timestamp;

const LIMITS: AnswerLimits = AnswerLimits { rows: 100_000, bytes: 1 << 24 };

const ANSWER: &str = "
    SET jit = off;
    SET timezone = 'UTC';
    SET search_path = public, containers;
    CREATE FUNCTION answer(query text) RETURNS json LANGUAGE plpgsql AS $$
    DECLARE result json;
    BEGIN
        EXECUTE query INTO result;
        RETURN coalesce(result, '[]');
    EXCEPTION WHEN OTHERS THEN
        RETURN to_json(SQLERRM);
    END $$;
";

#[test]
#[ignore = "needs PostgreSQL"]
fn generated_queries_give_the_answers_of_postgresql() {
    let count: usize = number_from_env("DGT_SQL_QUERIES", 1_000);
    let mut random = Random::from_env();
    let site = Mirrored::start();
    site.commit(&samples::tables(&mut random));
    site.user().ok("dgt query 'SELECT count(*) FROM items, groups'");
    let file = site.home.data().join(FILE_NAME);

    // Some have no answer in PostgreSQL, for example because an integer overflows.
    let statements: Vec<_> = (0..count + count / 5).map(|_| statements::generate(&mut random)).collect();
    let script: String = statements.iter().map(ask_postgresql).collect();
    let expected = site.sql(&format!("{ANSWER}{script}"));
    let reasons: BTreeSet<_> = expected.lines().filter(|line| line.starts_with('"')).collect();
    println!("PostgreSQL refused some queries: {reasons:?}");
    let expected = expected.lines().map(|line| serde_json::from_str::<Vec<Vec<Json>>>(line).ok());
    let answered = statements.iter().zip(expected).filter_map(|(statement, rows)| Some((statement, rows?)));

    let (mut equal, mut with_rows, mut refused, mut wrong) = (0, 0, BTreeMap::new(), Vec::new());
    for (statement, expected) in answered.take(count) {
        let Statement { sql, parameters, .. } = statement;
        let shown = format!("{sql} {}", Json::from(parameters.clone()));
        match query::select(&file, sql, parameters, LIMITS) {
            Err(error) => refused.entry(error.to_string()).or_insert_with(Vec::new).push(shown),
            Ok(result) => match difference(statement, &result.rows, &expected) {
                Some(difference) => {
                    wrong.push(format!("{shown}\n  {}\n  {difference}", statement.postgresql));
                }
                None => (equal, with_rows) = (equal + 1, with_rows + usize::from(!expected.is_empty())),
            },
        }
    }
    for (error, queries) in &refused {
        println!("{} x {error}\n  {}", queries.len(), queries.iter().min_by_key(|it| it.len()).unwrap());
    }
    let refused: usize = refused.values().map(Vec::len).sum();
    println!("{equal} equal, {with_rows} of them with rows; {refused} refused; {} wrong", wrong.len());
    wrong.sort_by_key(String::len);
    assert!(wrong.is_empty(), "the shortest wrong answers:\n{}", wrong[..wrong.len().min(20)].join("\n"));
    assert_eq!(equal + refused, count, "PostgreSQL answered too few");
    assert!(refused <= count / 10 && with_rows >= count / 2);
}

fn ask_postgresql(statement: &Statement) -> String {
    let texts: Vec<_> = (0..statement.kinds.len()).map(|index| format!("c{index}::text")).collect();
    let (texts, query) = (texts.join(", "), &statement.postgresql);
    format!("SELECT answer($q$SELECT json_agg(json_build_array({texts})) FROM ({query}) q$q$)::jsonb;\n")
}

fn difference(statement: &Statement, found: &[Vec<Json>], expected: &[Vec<Json>]) -> Option<String> {
    if found.len() != expected.len() {
        return Some(format!("{} rows instead of {}", found.len(), expected.len()));
    }
    let is_same = |(found, expected): &(&Vec<Json>, &Vec<Json>)| {
        let values = statement.kinds.iter().zip(found.iter().zip(*expected));
        found.len() == expected.len() && values.into_iter().all(|(kind, (a, b))| is_equal(*kind, a, b))
    };
    let (found, expected) = found.iter().zip(expected).find(|pair| !is_same(pair))?;
    Some(format!("{} instead of {}", Json::from(found.clone()), Json::from(expected.clone())))
}

/// Compares a value with PostgreSQL's text for it.
fn is_equal(kind: char, found: &Json, expected: &Json) -> bool {
    let (Some(expected), false) = (expected.as_str(), found.is_null()) else { return found == expected };
    let text = found.as_str().map_or_else(|| found.to_string(), str::to_owned);
    let exact = |number: &str| match number.contains('.') {
        true => number.trim_end_matches('0').trim_end_matches('.').to_owned(),
        false => number.to_owned(),
    };
    match kind {
        'b' => text == expected || text == u8::from(expected == "true").to_string(),
        'i' | 'd' => exact(&text) == exact(expected),
        'f' => text.parse::<f64>().is_ok_and(|found| {
            let expected: f64 = expected.parse().unwrap();
            (found - expected).abs() <= 1e-9 * expected.abs().max(1.0)
        }),
        't' => timestamp::parse(&text) == Some(timestamp::parse(expected).unwrap()),
        'x' => expected.strip_prefix("\\x") == Some(&text),
        _ => found.as_str() == Some(expected),
    }
}
