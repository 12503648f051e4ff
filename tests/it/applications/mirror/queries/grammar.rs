//! Expressions in both dialects.
//!
//! A rule has a letter for the type of its result, its text with `{letter}` for each operand, and, if that differs, the
//! text for PostgreSQL with `$1`, `$2`... for the same operands.
//!
//! | letter | operand |
//! |---|---|
//! | `b i f d s t x` | an expression: boolean, integer, float, decimal, string, time, blob |
//! | `a c` | a DECIMAL column; a STRING column that has only integers |
//! | `I F D S T X` | a constant; `A` is a small amount, `C` an integer as text, and `W` a time in whole milliseconds |
//! | others | one of the [`WORDS`] |

use serde_json::Value as Json;
use tests::random::Random;

use super::samples::{Constant, constant, pick};

pub(super) const KINDS: &[char] = &['b', 'i', 'f', 'd', 'd', 's', 't', 't', 'x'];

const WORDS: &[(char, &[&str])] = &[
    ('o', &["=", "<>", "<", "<=", ">", ">="]),
    ('n', &["0", "1", "2", "3"]),
    ('p', &["+", "-"]),
    ('m', &["min", "max"]),
    ('g', &["greatest", "least"]),
    ('u', &["YEAR", "MONTH", "DAY", "HOUR", "MINUTE", "SECOND"]),
    ('z', &["Europe/Berlin", "America/New_York", "Asia/Kolkata", "UTC"]),
    ('r', &["floor", "ceil", "sign", "abs", "sin", "cos", "atan"]),
    ('l', &["sqrt", "ln", "log", "log10"]),
    ('v', &["avg", "stddev", "stddev_samp", "stddev_pop", "variance", "var_pop"]),
    ('k', &["%o%", "B%", "_ut", "%7", "2024%"]),
];

pub(super) type Rule = (char, &'static str, &'static str);

#[rustfmt::skip]
const SCALARS: &[Rule] = &[
    ('b', "({i} {o} {I})", ""), ('b', "({i} {o} {i})", ""), ('b', "({i} {o} {A})", ""), ('b', "({f} {o} {F})", ""),
    ('b', "({d} {o} {D})", ""), ('b', "({D} {o} {d})", ""), ('b', "({d} {o} {d})", ""), ('b', "({d} {o} {i})", ""),
    ('b', "({s} {o} {S})", ""), ('b', "({s} {o} {s})", ""), ('b', "({c} = {C})", ""), ('b', "({x} {o} {X})", ""),
    ('b', "({t} {o} {T})", ""), ('b', "({T} {o} {t})", ""), ('b', "({t} {o} {t})", ""), ('b', "({f} {o} {A})", ""),
    ('b', "({t} BETWEEN {T} AND {T})", ""), ('b', "({d} NOT BETWEEN {D} AND {D})", ""),
    ('b', "({t} IN ({T}, {T}, {t}))", ""), ('b', "({d} IN ({D}, {D}, {i}))", ""), ('b', "({i} NOT IN ({I}, {I}))", ""),
    ('b', "({t} IS NOT DISTINCT FROM {T})", ""), ('b', "({d} IS DISTINCT FROM {d})", ""),
    ('b', "({b} AND {b})", ""), ('b', "({b} OR {b})", ""), ('b', "(NOT {b})", ""), ('b', "({b} = {b})", ""),
    ('b', "({d} IS NULL)", ""), ('b', "({t} IS NOT NULL)", ""),
    ('b', "({s} LIKE '{k}')", "($1 COLLATE \"C\" ILIKE '$2')"),
    ('b', "CAST({i} AS BOOL)", "($1 <> 0)"),
    ('b', "(CAST({t} AS DATE) {o} '2024-03-01')", ""),
    ('b', "({t} {o} CAST({W} AS TIMESTAMP))", "($1 $2 $3)"),
    ('b', "({t} IN (SELECT due FROM groups))", ""), ('b', "({d} IN (SELECT total FROM groups))", ""),
    ('b', "({d} {o} (SELECT {m}(price) FROM groups))", ""), ('b', "({t} {o} (SELECT {m}(ts) FROM groups))", ""),

    ('i', "({i} {p} {i})", ""), ('i', "({i} * {I})", ""), ('i', "(- {i})", ""), ('i', "abs({i})", ""),
    ('i', "({i} / {i})", "($1::bigint / nullif($2, 0)::bigint)"), ('i', "({i} % {i})", "($1 % nullif($2, 0))"),
    ('i', "length({s})", ""), ('i', "length({x})", ""), ('i', "instr({s}, {S})", "strpos($1, $2)"),
    ('i', "{g}({i}, {i})", ""), ('i', "coalesce({i}, {I})", ""),
    ('i', "CAST({c} AS LONG)", "$1::bigint"), ('i', "CAST({b} AS INTEGER)", ""),
    ('i', "CAST({f} AS BIGINT)", "trunc($1)::bigint"),
    ('i', "TO_EPOCH_MS({t})", "(extract(epoch FROM $1::timestamptz) * 1000)::bigint"),
    ('i', "TIMESTAMP_DIFF(HOUR, {t}, {t})", "trunc(extract(epoch FROM $1::timestamptz - $2) / 3600)::bigint"),
    ('i', "CASE {t} WHEN {T} THEN 1 WHEN {t} THEN 2 ELSE 0 END", ""),
    ('i', "CASE {d} WHEN {D} THEN 1 WHEN {d} THEN 2 END", ""),

    ('f', "({f} {p} {f})", ""), ('f', "({f} * {i})", ""), ('f', "({f} / {f})", "($1 / nullif($2, 0))"),
    ('f', "{r}({f})", ""), ('f', "{l}(abs({f}) + 1)", ""), ('f', "power({f}, {n})", ""),
    ('f', "CAST({i} AS DOUBLE)", "$1::float8"), ('f', "CAST({d} AS DOUBLE PRECISION)", ""),
    // A quotient is exact, and so is all that is computed from it. Only after a cast does it behave like a float.
    ('f', "CAST({a} / {i} AS DOUBLE)", "($1::numeric(70,50) / nullif($2, 0))::float8"), ('f', "({a} * {f})", ""),
    ('f', "CASE WHEN {b} THEN {f} ELSE {F} END", ""),

    ('d', "({d} {p} {d})", ""), ('d', "({d} {p} {A})", ""), ('d', "({d} * {i})", ""), ('d', "({a} * {A})", ""),
    ('d', "(- {d})", ""), ('d', "abs({d})", ""), ('d', "round({d}, {n})", ""), ('d', "{g}({d}, {d})", ""),
    ('d', "coalesce({d}, {d}, 0)", ""), ('d', "nullif({d}, {D})", ""),
    ('d', "CASE WHEN {b} THEN {d} ELSE {A} END", ""), ('d', "CASE WHEN {b} THEN {i} ELSE {d} END", ""),
    ('d', "CAST({d} AS DECIMAL(18,{n}))", ""), ('d', "CAST({i} AS NUMERIC(18,2))", ""),
    ('d', "(SELECT sum(total) FROM groups WHERE id > {n})", ""),

    ('s', "({s} || {s})", ""), ('s', "upper({s})", "upper($1 COLLATE \"C\")"), ('s', "trim({s})", ""),
    ('s', "substr({s}, 2, {n})", ""), ('s', "replace({s}, 'o', {S})", ""), ('s', "coalesce({s}, {S})", ""),
    ('s', "CAST({s} AS STRING)", "$1"), ('s', "CAST({c} AS VARCHAR(20))", ""),
    ('s', "CAST({i} AS STRING)", "$1::text"), ('s', "CAST({a} AS TEXT)", ""),
    ('s', "strftime('%Y-%m', {t})", "to_char($1, 'YYYY-MM')"),
    ('s', "strftime('%d %H:%M', {t}, '{z}')", "to_char($1::timestamptz AT TIME ZONE '$2', 'DD HH24:MI')"),

    ('t', "TIMESTAMP_TRUNC({u}, {t})", "date_trunc('$1', $2::timestamptz)"),
    // Beside a zone, a bare date would mean the local day.
    ('t', "TIMESTAMP_TRUNC(DAY, TIMESTAMP({t}), '{z}')", "date_trunc('day', $1::timestamptz, '$2')"),
    ('t', "TIMESTAMP_ADD({u}, {t}, {I})", "($2::timestamptz + $3 * interval '1 $1')"),
    ('t', "CAST({t} AS TIMESTAMP)", "$1"), ('t', "CAST({t} AS DATE)", "date_trunc('day', $1::timestamptz)"),
    ('t', "{g}({t}, {t})", ""), ('t', "coalesce({t}, {t}, {W})", ""), ('t', "nullif({t}, {T})", ""),
    ('t', "CASE WHEN {b} THEN {t} ELSE {W} END", ""),

    ('x', "coalesce({x}, {X})", ""), ('x', "CAST({x} AS BLOB)", "$1"),
];

#[rustfmt::skip]
pub(super) const AGGREGATES: &[Rule] = &[
    ('i', "count(*)", ""), ('i', "count({d})", ""), ('i', "sum({i})", ""), ('i', "{m}({i})", ""),
    ('d', "sum({d})", ""), ('d', "sum({d})", ""), ('d', "{m}({d})", ""), ('d', "sum({d}) FILTER (WHERE {b})", ""),
    // Where large floats cancel out, what remains of a sum depends on the order of its terms.
    ('f', "sum(abs({f}))", ""), ('f', "{m}({f})", ""), ('f', "{v}(abs({f}))", ""), ('f', "{v}({a})", ""),
    ('s', "{m}({s})", ""), ('t', "{m}({t})", ""), ('t', "{m}({t})", ""),
];

#[rustfmt::skip]
pub(super) const AGGREGATES_OF_GROUPS: &[Rule] = &[
    ('i', "count(DISTINCT {d})", ""), ('i', "count(DISTINCT {t})", ""), ('d', "sum(DISTINCT {d})", ""),
    ('f', "median({f})", "percentile_cont(0.5) WITHIN GROUP (ORDER BY $1)"),
];

pub(super) const WINDOW_FUNCTIONS: &[Rule] = &[
    ('i', "row_number()", ""),
    ('d', "lag({d})", ""),
    ('t', "lead({t})", ""),
    ('d', "first_value({d})", ""),
];

/// The same piece of a query in both dialects.
#[derive(Clone, Default)]
pub(super) struct Piece {
    pub(super) ours: String,
    pub(super) theirs: String,
}

impl Piece {
    pub(super) fn same(text: &str) -> Self {
        Self { ours: text.to_owned(), theirs: text.to_owned() }
    }

    /// Replaces `$1`, `$2`... in both texts.
    pub(super) fn fill(ours: &str, theirs: &str, operands: &[Self]) -> Self {
        let fill = |text: &str, side: fn(&Self) -> &str| {
            let mut parts = text.split('$');
            let start = parts.next().unwrap().to_owned();
            parts.fold(start, |text, part| {
                text + side(&operands[usize::from(part.as_bytes()[0] - b'1')]) + &part[1..]
            })
        };
        Self { ours: fill(ours, |it| &it.ours), theirs: fill(theirs, |it| &it.theirs) }
    }

    pub(super) fn of(text: &str, operands: &[Self]) -> Self {
        Self::fill(text, text, operands)
    }

    pub(super) fn list(pieces: impl IntoIterator<Item = Self>) -> Self {
        pieces.into_iter().reduce(|list, next| Self::of("$1, $2", &[list, next])).unwrap_or_default()
    }
}

/// What an expression can refer to, with the letters of the types.
pub(super) type Scope = Vec<(char, Piece)>;

pub(super) struct Generator<'a> {
    pub(super) random: &'a mut Random,
    /// The values of `?1`, `?2`...
    pub(super) parameters: Vec<Json>,
}

impl Generator<'_> {
    pub(super) fn expression(&mut self, kind: char, scope: &Scope, depth: usize) -> Piece {
        let rules: Vec<Rule> = SCALARS.iter().copied().filter(|rule| rule.0 == kind).collect();
        if depth > 0 && !rules.is_empty() && (kind == 'b' || !self.random.once_in(3)) {
            let rule = pick(self.random, &rules);
            return self.apply(rule, scope, depth - 1);
        }
        let leaves: Vec<_> = scope.iter().filter(|leaf| leaf.0 == kind).collect();
        if !leaves.is_empty() {
            return pick(self.random, &leaves).1.clone();
        }
        let (ours, theirs) = match kind {
            'b' => ("({I} > 1)", ""),
            'i' => ("({I} + 0)", ""),
            'f' => ("CAST({F} AS DOUBLE PRECISION)", ""),
            'd' | 'a' => ("CAST({A} AS DECIMAL(12,2))", ""),
            's' => ("CAST({S} AS TEXT)", ""),
            'c' => ("CAST({C} AS TEXT)", ""),
            't' => ("TIMESTAMP({W})", "$1"),
            _ => ("{X}", ""),
        };
        self.apply((kind, ours, theirs), scope, 0)
    }

    pub(super) fn apply(&mut self, (_, text, theirs): Rule, scope: &Scope, depth: usize) -> Piece {
        let mut parts = text.split('{');
        let (mut ours, mut operands) = (parts.next().unwrap().to_owned(), Vec::new());
        for part in parts {
            operands.push(self.operand(part.chars().next().unwrap(), scope, depth));
            ours += &format!("${}{}", operands.len(), &part[2..]);
        }
        Piece::fill(&ours, if theirs.is_empty() { &ours } else { theirs }, &operands)
    }

    fn operand(&mut self, kind: char, scope: &Scope, depth: usize) -> Piece {
        if let Some((_, words)) = WORDS.iter().find(|words| words.0 == kind) {
            return Piece::same(pick(self.random, words));
        }
        if kind.is_ascii_lowercase() {
            return self.expression(kind, scope, depth);
        }
        let Constant { literal, parameter, postgresql } = constant(self.random, kind);
        let ours = parameter.filter(|_| self.random.once_in(3)).map_or(literal, |parameter| {
            self.parameters.push(parameter);
            format!("?{}", self.parameters.len())
        });
        Piece { ours, theirs: postgresql }
    }
}
