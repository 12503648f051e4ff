//! Asks both engines, and compares their answers.

use std::fmt;

use serde_json::Value as Json;

use super::tables::quoted;

/// `answer` gives the types and the rows of a query, with each value as text, or else its error.
const PRELUDE: &str = "
    SET jit = off;
    SET timezone = 'UTC';
    SET client_min_messages = error;
    CREATE FUNCTION pg_temp.answer(query text) RETURNS jsonb LANGUAGE plpgsql AS $$
    DECLARE width integer; names text; type_list text; text_list text; types text[]; result json;
    BEGIN
        query := '(' || query || E'\\n)';
        EXECUTE format('SELECT count(*) FROM (SELECT q.* FROM (SELECT) one LEFT JOIN %s q ON false) nulls,
            json_each(row_to_json(nulls))', query) INTO width;
        SELECT string_agg('c' || n, ','), string_agg('pg_typeof(c' || n || ')', ','),
            string_agg('c' || n || '::text', ',')
            INTO names, type_list, text_list FROM generate_series(1, width) n;
        EXECUTE format('SELECT ARRAY[%s]::text[] FROM (SELECT) one LEFT JOIN %s q(%s) ON false',
            type_list, query, names) INTO types;
        EXECUTE format('SELECT json_agg(ARRAY[%s]) FROM (SELECT * FROM %s q(%s) OFFSET 0) q',
            text_list, query, names) INTO result;
        RETURN jsonb_build_object('types', types, 'rows', coalesce(result, '[]'));
    EXCEPTION WHEN OTHERS THEN
        RETURN jsonb_build_object('error', SQLSTATE || ' ' || SQLERRM);
    END $$;
";

/// dgt and PostgreSQL, with the same tables.
pub(crate) trait Engines {
    fn dgt(&self, sql: &str, parameters: &[Json]) -> Answer;

    /// Runs a script, and returns one line for each row.
    fn psql(&self, script: &str) -> String;
}

pub(crate) enum Answer {
    Rows(Rows),
    /// PostgreSQL's message begins with the SQLSTATE.
    Refusal(String),
}

pub(crate) struct Rows {
    /// The engine's name for the type of each column.
    pub(crate) types: Vec<String>,
    pub(crate) rows: Vec<Vec<Json>>,
}

/// A query in both spellings.
pub(crate) struct Case {
    pub(crate) sql: String,
    pub(crate) parameters: Vec<Json>,
    /// It has literals in place of the parameters.
    pub(crate) postgresql: String,
    /// Whether the query determines the order of all its rows.
    pub(crate) is_ordered: bool,
}

/// A query with both answers.
pub(crate) struct Trial<'a> {
    pub(crate) case: &'a Case,
    pub(crate) dgt: Answer,
    pub(crate) postgresql: Answer,
}

pub(super) fn ask<'a>(engines: &impl Engines, cases: &[&'a Case]) -> Vec<Trial<'a>> {
    let mut script = PRELUDE.to_owned();
    script.extend(cases.iter().map(|case| format!("SELECT pg_temp.answer({});\n", quoted(&case.postgresql))));
    let output = engines.psql(&script);
    assert_eq!(output.lines().count(), cases.len(), "{output}");
    let mut trials = Vec::new();
    for (&case, line) in cases.iter().zip(output.lines()) {
        let postgresql = Answer::from_json(&serde_json::from_str(line).unwrap());
        trials.push(Trial { case, dgt: engines.dgt(&case.sql, &case.parameters), postgresql });
    }
    trials
}

/// The literal that means the same as a parameter.
pub(super) fn literal(parameter: &Json) -> String {
    match parameter.as_str() {
        Some(text) => quoted(text),
        None => parameter.to_string(),
    }
}

impl Answer {
    fn from_json(answer: &Json) -> Self {
        if let Some(message) = answer["error"].as_str() {
            return Self::Refusal(message.to_owned());
        }
        let list = |value: &Json| value.as_array().unwrap().clone();
        let types = list(&answer["types"]).iter().map(|name| name.as_str().unwrap().to_owned()).collect();
        Self::Rows(Rows { types, rows: list(&answer["rows"]).iter().map(list).collect() })
    }
}

impl Trial<'_> {
    /// How the rows differ, if both engines answered and they do.
    pub(super) fn difference(&self) -> Option<String> {
        let (Answer::Rows(found), Answer::Rows(expected)) = (&self.dgt, &self.postgresql) else {
            return None;
        };
        if found.types.len() != expected.types.len() || found.rows.len() != expected.rows.len() {
            return Some("the number of rows or columns differs".to_owned());
        }
        let is_same = |found_row: &[Json], expected_row: &[Json]| {
            (0..found.types.len()).all(|at| {
                is_same_value(&found_row[at], &found.types[at], &expected_row[at], &expected.types[at])
            })
        };
        let mut unmatched: Vec<_> = expected.rows.iter().collect();
        for row in &found.rows {
            let candidates = if self.case.is_ordered { &unmatched[..1] } else { &unmatched[..] };
            let Some(index) = candidates.iter().position(|candidate| is_same(row, candidate)) else {
                let (row, next) = (Json::Array(row.clone()), Json::Array(unmatched[0].clone()));
                return Some(format!("dgt has {row}, and PostgreSQL's first unmatched row is {next}"));
            };
            unmatched.remove(index);
        }
        None
    }
}

/// Compares a value of dgt with PostgreSQL's text.
fn is_same_value(found: &Json, found_type: &str, expected: &Json, expected_type: &str) -> bool {
    let Some(expected) = expected.as_str() else { return found.is_null() };
    if found_type.is_empty() && expected_type.starts_with("json") {
        return is_same_member(found, expected);
    }
    let text = match found {
        Json::Null => return false,
        Json::String(text) => text.clone(),
        other => other.to_string(),
    };
    match expected_type {
        "boolean" => found.is_boolean() && text == expected,
        "smallint" | "integer" | "bigint" => text == expected,
        "numeric" if found.is_f64() || found_type == "QUOTIENT" => {
            is_near(&text, expected, last_place(expected))
        }
        "numeric" => without_trailing_zeros(&text) == without_trailing_zeros(expected),
        "double precision" => found.is_number() && is_near(&text, expected, 0.0),
        "timestamp with time zone" | "timestamp without time zone" => {
            let time = text.trim_end_matches('Z').replace('T', " ");
            without_trailing_zeros(&time) == expected.trim_end_matches("+00")
        }
        "bytea" => expected.strip_prefix("\\x") == found.as_str(),
        _ => found.is_string() && text == expected,
    }
}

/// A member of a document has no type of its own in dgt. It is shown as the value that it is, or as text if it has
/// members itself.
fn is_same_member(found: &Json, expected: &str) -> bool {
    let member: Json = serde_json::from_str(expected).unwrap();
    match (found, &member) {
        (Json::String(text), Json::Array(_) | Json::Object(_)) => {
            serde_json::from_str::<Json>(text).ok() == Some(member)
        }
        (Json::Number(_), Json::Number(_)) => is_near(&found.to_string(), expected, 0.0),
        _ => *found == member,
    }
}

/// Whether two numbers agree in 15 digits, or differ by at most `margin`.
fn is_near(found: &str, expected: &str, margin: f64) -> bool {
    let (Ok(found), Ok(expected)) = (found.parse::<f64>(), expected.parse::<f64>()) else { return false };
    expected.is_finite() && (found - expected).abs() <= margin.max(expected.abs() * 1e-14)
}

/// The value of the last digit of a `numeric` that PostgreSQL may have rounded. Of a small power, that leaves fewer than
/// 15 digits.
fn last_place(number: &str) -> f64 {
    match number.split_once('.') {
        Some((_, decimals)) if decimals.len() >= 16 => 0.1_f64.powf(decimals.len() as f64),
        _ => 0.0,
    }
}

fn without_trailing_zeros(number: &str) -> &str {
    if number.contains('.') { number.trim_end_matches('0').trim_end_matches('.') } else { number }
}

impl fmt::Display for Answer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Refusal(message) => write!(f, "refused: {message}"),
            Self::Rows(Rows { types, rows }) => {
                let shown = Json::Array(rows.iter().cloned().map(Json::Array).collect()).to_string();
                write!(f, "{} rows of ({}): {shown:.600}", rows.len(), types.join(", "))
            }
        }
    }
}

impl fmt::Display for Trial<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Case { sql, parameters, postgresql, .. } = self.case;
        writeln!(f, "{sql}")?;
        if !parameters.is_empty() {
            writeln!(f, "  parameters: {}", Json::Array(parameters.clone()))?;
        }
        if postgresql != sql {
            writeln!(f, "  spelled for PostgreSQL: {postgresql}")?;
        }
        writeln!(f, "  dgt: {}\n  PostgreSQL: {}", self.dgt, self.postgresql)?;
        if let Some(difference) = self.difference() {
            writeln!(f, "  {difference}")?;
        }
        Ok(())
    }
}
