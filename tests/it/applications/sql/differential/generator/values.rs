//! Rows, columns and constants. All come from the same few values, so that comparisons often find equal ones.

use query::SqlType::{
    self, Blob, Bool, Clock, Date, Decimal, Double, Integer, Interval, Json, Long, PlainTime, Quotient,
    Rounded, Text, Time, Total,
};

use super::super::tables::{Table, quoted};
use super::super::{Random, pick};
use super::spelling::{ATOM, PRODUCT, SUM, Term, either};
use super::{Generator, Scope};

pub(super) const ITEMS: usize = 24;
const LOTS: usize = 7;

/// The types that have an order. The common ones are listed twice.
pub(super) const COMPARABLE: &[SqlType] = &[
    Bool, Integer, Integer, Long, Total, Decimal, Decimal, Rounded, Quotient, Double, Text, Text, Blob, Date,
    PlainTime, Time, Time, Clock, Interval,
];
/// Each family from the narrowest type to the widest.
const FAMILIES: [&[SqlType]; 2] =
    [&[Integer, Long, Total, Decimal, Rounded, Quotient, Double], &[Date, PlainTime, Time]];

pub(super) type Pool = &'static [&'static str];

const INTEGERS: Pool = &["0", "1", "2", "3", "7", "10", "12", "100", "-1", "-5", "-128", "127"];
const LONGS: Pool = &["0", "1", "7", "-5", "12", "1000", "4294967296", "-9007199254740993"];
const AMOUNTS: Pool =
    &["0.00", "0.10", "0.30", "0.50", "1.00", "2.50", "7.00", "9.99", "10.50", "-0.10", "-2.50", "25000.01"];
const TOTALS: Pool = &["0.0", "0.1", "0.3", "1.5", "2.5", "10.5", "-0.0050", "7.0001", "99999999999.9999"];
/// Their sums are exact in any order.
const QUARTERS: Pool = &["0", "0.25", "0.5", "1", "1.5", "2.5", "7", "-0.75", "-2.5", "-5"];
const DOUBLES: Pool =
    &["0", "0.1", "0.3", "0.5", "1", "2.5", "3.5", "7", "9.99", "-0.75", "-5", "1e-7", "1234.5"];
const NAMES: Pool = &[
    "",
    " a ",
    "Bolt",
    "bolt",
    "nut m8",
    "O'Hara",
    "Größe",
    "ÉCLAIR",
    "東京",
    "a,b,,c",
    "50%",
    "a_b",
    "007",
    "😀x",
    "say \"hi\"",
    "a\\b",
];
const CODES: Pool = &["007", "7", "10", "-5", "0", " 12 "];
const BLOBS: Pool = &["", "00", "00ff", "41", "426f6c74", "c3a9"];
/// The ends of months and years, and the hours in which Berlin and New York change their clocks.
const TIMES: Pool = &[
    "1969-12-31T23:59:59.999Z",
    "2021-01-03T12:00:00Z",
    "2023-12-31T23:30:00Z",
    "2024-01-31T00:00:00Z",
    "2024-02-29T12:00:00Z",
    "2024-03-01T00:00:00Z",
    "2024-03-01T00:00:00.123Z",
    "2024-03-10T07:30:00Z",
    "2024-03-31T02:30:00Z",
    "2024-10-27T00:30:00Z",
    "2024-10-27T02:30:00Z",
    "2024-12-30T08:15:07.5Z",
];
const SPELLED_TIMES: Pool = &[
    "2024-03-01",
    "2024-01-31 00:00",
    "2024-02-29 12:00:00",
    "2024-03-01T01:00:00+01:00",
    "2024-02-29 21:00:00+09",
    "2024-03-01 00:00:00.123456",
    "2024-10-27T02:30:00Z",
];
const PLAIN_TIMES: Pool = &[
    "2024-03-01",
    "2024-02-29 12:00",
    "2024-03-31 02:30:00",
    "2024-10-27T02:30:00",
    "1999-12-31 23:59:59.999999",
];
const DATES: Pool = &["1969-12-31", "2023-12-31", "2024-01-31", "2024-02-29", "2024-03-01", "2024-12-30"];
const CLOCKS: Pool = &["00:00", "02:30:00", "08:15:07.5", "12:00", "23:59:59.999999"];
/// No two are equal.
const SPANS: Pool = &[
    "0 seconds",
    "1 day",
    "-3 days",
    "1 month",
    "1 year 2 months",
    "90 minutes",
    "36 hours",
    "1 mon -1 day 0.25 s",
];
const INTERVALS: Pool =
    &["1 day", "24 hours", "30 days", "1 month", "-1 year", "2 weeks", "01:30:00", "1.5 seconds"];
const OBJECTS: Pool = &[
    r#"{"n": 10, "ok": true, "tags": ["a", "b"], "name": "Größe"}"#,
    r#"{"n":"10","ok":null,"p":1.10,"inner":{"n":-2,"list":[1,[2]]}}"#,
    r#"{"name":"a\"\u00e9","a.b":1,"n":2.5,"tags":[]}"#,
    "{}",
];
const ARRAYS: Pool = &["[]", "[1, 2.50, -3]", r#"["a",null,true,{"n":1},[0]]"#];
const DOCUMENTS: Pool =
    &[OBJECTS[0], OBJECTS[1], OBJECTS[2], OBJECTS[3], ARRAYS[0], ARRAYS[1], ARRAYS[2], "7", "\"x\"", "null"];

const COLUMNS: &str = "id LONG, place INTEGER NOT NULL, flag BOOL, tiny BYTE, small SHORT, qty INTEGER, big LONG, \
    weight FLOAT, rate DOUBLE, price DECIMAL(12,2), amount DECIMAL(18,4), name STRING, code STRING, span STRING, \
    doc STRING, data BLOB, ts TIMESTAMP, due TIMESTAMP";
/// The values of the columns that can be NULL.
const POOLS: [Pool; 16] = [
    &["true", "false"],
    INTEGERS,
    INTEGERS,
    INTEGERS,
    LONGS,
    QUARTERS,
    DOUBLES,
    AMOUNTS,
    TOTALS,
    NAMES,
    CODES,
    SPANS,
    DOCUMENTS,
    BLOBS,
    TIMES,
    TIMES,
];

/// The values of each type that a row has. `@` stands for the table's alias.
const OF_A_ROW: &[(SqlType, u8, Pool)] = &[
    (Bool, ATOM, &["@.flag"]),
    (Integer, ATOM, &["@.place", "@.tiny", "@.small", "@.qty"]),
    (Long, ATOM, &["@.id", "@.big"]),
    (Decimal, ATOM, &["@.price", "@.amount"]),
    (Decimal, PRODUCT, &["@.qty * 0.5"]),
    // A single division of small numbers is either exactly between two results, or far from that.
    (
        Rounded,
        ATOM,
        &["round(@.price / 3, 2)", "round(@.qty / 8.0, 2)", "round(@.price / nullif(@.qty, 0), 1)"],
    ),
    (Quotient, PRODUCT, &["@.price / 4", "@.qty / 8.0", "@.price / -5"]),
    (Double, ATOM, &["@.weight", "@.rate"]),
    (Text, ATOM, &["@.name", "@.name", "@.code"]),
    (Blob, ATOM, &["@.data"]),
    (Date, ATOM, &["CAST(@.ts AS DATE)", "@.due::date"]),
    (PlainTime, ATOM, &["@.ts::timestamp", "(@.due AT TIME ZONE 'UTC')"]),
    (Time, ATOM, &["@.ts", "@.due"]),
    (Clock, ATOM, &["@.ts::time", "CAST(@.due AS TIME)"]),
    (Interval, ATOM, &["@.span::interval"]),
    (Interval, SUM, &["@.ts - @.due"]),
    (Json, ATOM, &["@.doc::json"]),
];

/// The tables `items` and `lots`.
pub(crate) fn tables(random: &mut Random) -> Vec<Table> {
    let mut table = |name, count: usize, indexes| {
        let mut rows = Vec::new();
        for id in 1..=count {
            let mut row = vec![Some(id.to_string()), Some(random.index(4).to_string())];
            for pool in POOLS {
                row.push(if random.once_in(7) { None } else { Some(pick(random, pool).to_owned()) });
            }
            rows.push(row);
        }
        Table { name, columns: COLUMNS, key_length: 1, indexes, rows }
    };
    vec![table("items", ITEMS, &["qty", "rate", "price", "name", "ts"]), table("lots", LOTS, &["big"])]
}

/// The types that a value of this type can be compared with.
pub(super) fn family(kind: SqlType) -> Vec<SqlType> {
    match FAMILIES.into_iter().find(|family| family.contains(&kind)) {
        Some(family) => family.to_vec(),
        None => vec![kind],
    }
}

/// The type, and those that become it without a cast.
pub(super) fn up_to(kind: SqlType) -> Vec<SqlType> {
    family(kind).into_iter().filter(|other| *other <= kind).collect()
}

/// The name in a cast.
pub(super) fn type_name(kind: SqlType) -> Option<&'static str> {
    Some(match kind {
        Bool => "BOOLEAN",
        Integer => "INTEGER",
        Long => "BIGINT",
        Decimal => "NUMERIC",
        Double => "DOUBLE PRECISION",
        Text => "TEXT",
        Blob => "BYTEA",
        Date => "DATE",
        PlainTime => "TIMESTAMP",
        Time => "TIMESTAMPTZ",
        Clock => "TIME",
        Interval => "INTERVAL",
        Json => "JSON",
        _ => return None,
    })
}

impl Generator {
    /// A column, something that the scope has, or a constant.
    pub(super) fn leaf(&mut self, scope: &Scope, kind: SqlType, is_exact: bool) -> Term {
        let fits = |term: &&Term| term.kind == kind && (term.is_exact || !is_exact);
        let mut choices: Vec<_> = scope.terms.iter().filter(fits).cloned().collect();
        if !scope.tables.is_empty() && (choices.is_empty() || self.once_in(2)) {
            let alias = self.pick(&scope.tables);
            for (_, level, templates) in OF_A_ROW.iter().filter(|(of, ..)| *of == kind) {
                choices.extend(templates.iter().map(|sql| Term::new(sql.replace('@', &alias), kind, *level)));
            }
            if kind == Total {
                let sql = format!("(SELECT sum(id) FROM lots WHERE id < {alias}.id)");
                choices.push(Term::new(sql, kind, ATOM));
            }
        }
        if choices.is_empty() || self.once_in(4) { self.constant(kind) } else { self.pick(&choices) }
    }

    /// A constant that has exactly this type.
    pub(super) fn constant(&mut self, kind: SqlType) -> Term {
        let text = self.text_of(kind);
        let computed = |sql| Term::new(sql, kind, ATOM);
        let Some(name) = type_name(kind) else {
            return match kind {
                Total => computed(format!("(SELECT sum(id) - {} FROM lots)", self.pick(&[21, 28, 33]))),
                Rounded => computed(format!("round({text} / 3, 2)")),
                Quotient => Term::new(format!("{text} / 4"), kind, PRODUCT),
                _ => panic!("no constant has the type {kind:?}"),
            };
        };
        if self.once_in(25) {
            return computed(format!("CAST(NULL AS {name})"));
        }
        if self.once_in(6) {
            match kind {
                Bool | Integer => return Term::parameter(&serde_json::from_str(text).unwrap(), kind),
                Text => return Term::parameter(&text.into(), kind),
                Blob => {}
                _ => return computed(format!("CAST({} AS {name})", Term::parameter(&text.into(), Text).sql)),
            }
        }
        match kind {
            Bool | Integer | Decimal => Term::literal(text.to_owned(), kind),
            Text => Term::literal(quoted(text), kind),
            Blob => Term::literal(either(&format!("x'{text}'"), &format!("'\\x{text}'::bytea")), kind),
            Long | Double => computed(format!("CAST({text} AS {name})")),
            Json => computed(format!("{}::json", quoted(text))),
            _ => computed(format!("{name} {}", quoted(text))),
        }
    }

    /// A quoted literal, a text parameter or NULL, which takes the type from the value beside it.
    pub(super) fn untyped(&mut self, kind: SqlType) -> Term {
        let text = self.text_of(kind);
        if kind == Blob || self.once_in(8) {
            Term::literal("NULL".to_owned(), kind)
        } else if self.once_in(3) {
            Term::parameter(&text.into(), kind)
        } else {
            Term::literal(quoted(text), kind)
        }
    }

    /// Text that can be read as a value of the type.
    pub(super) fn text_of(&mut self, kind: SqlType) -> &'static str {
        let pools: &[Pool] = match kind {
            Bool => &[&["true", "false"]],
            Integer | Total => &[INTEGERS],
            Long => &[LONGS],
            Decimal => &[AMOUNTS, TOTALS],
            Rounded | Quotient => &[AMOUNTS],
            Double => &[DOUBLES, QUARTERS],
            Blob => &[BLOBS],
            Date => &[DATES],
            PlainTime => &[PLAIN_TIMES],
            Time => &[TIMES, SPELLED_TIMES],
            Clock => &[CLOCKS],
            Interval => &[SPANS, INTERVALS],
            Json => &[DOCUMENTS],
            _ => &[NAMES],
        };
        let pool = self.pick(pools);
        self.pick(pool)
    }
}
