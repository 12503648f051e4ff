//! Translates GridDB's SQL extensions into SQLite's dialect. This module plays no part in restricting what a query may
//! do.

use crate::lexer::{Lexeme, split};

const AFTER_FROM: [&str; 9] =
    ["WHERE", "GROUP", "HAVING", "WINDOW", "ORDER", "LIMIT", "UNION", "INTERSECT", "EXCEPT"];
const JOIN_WORDS: [&str; 9] = ["JOIN", "INNER", "LEFT", "RIGHT", "FULL", "CROSS", "NATURAL", "ON", "USING"];
const COMPOUND: [&str; 3] = ["UNION", "INTERSECT", "EXCEPT"];
const FUNCTIONS_WITH_UNIT: [&str; 3] = ["TIMESTAMP_ADD", "TIMESTAMP_DIFF", "TIMESTAMP_TRUNC"];
const RANGE_USAGE: &str = "expected FROM ... GROUP BY RANGE(column) EVERY (number, unit[, offset][, 'zone'])";

pub fn rewrite(sql: &str) -> Result<String, String> {
    let mut sql = sql.to_owned();
    for pass in [quote_table_names, quote_units, group_by_ranges] {
        let lexemes = split(&sql)?;
        let mut texts: Vec<String> = lexemes.iter().map(|lexeme| lexeme.text.to_owned()).collect();
        pass(&lexemes, &mut texts)?;
        sql = lexemes.iter().zip(&texts).flat_map(|(lexeme, text)| [lexeme.gap, text]).collect();
    }
    Ok(sql)
}

/// `FROM reference.location` becomes `FROM "reference.location" AS "location"`.
fn quote_table_names(lexemes: &[Lexeme<'_>], texts: &mut [String]) -> Result<(), String> {
    let mut in_from_at_depth = Vec::new();
    for (index, lexeme) in lexemes.iter().enumerate() {
        in_from_at_depth.resize(lexeme.depth + 1, false);
        let in_from = &mut in_from_at_depth[lexeme.depth];
        *in_from = is_from(lexemes, index) || (*in_from && !lexeme.is_any(&AFTER_FROM));
        if !(is_from(lexemes, index) || lexeme.is("JOIN") || (*in_from && lexeme.is(","))) {
            continue;
        }
        let Some((first, rest)) = lexemes[index + 1..].split_first() else { break };
        let continues =
            |next: &&Lexeme<'_>| next.gap.is_empty() && (next.is_word() || next.is_any(&[".", "-"]));
        let more = rest.iter().take_while(continues).count();
        if !first.is_word() || more == 0 || texts[index + 1] != first.text {
            continue;
        }
        let name: String = texts[index + 1..=index + 1 + more].iter_mut().map(std::mem::take).collect();
        let is_alias = |next: &Lexeme<'_>| {
            next.name().is_some() && !next.is_any(&AFTER_FROM) && !next.is_any(&JOIN_WORDS)
        };
        texts[index + 1] = match name.rsplit_once('.') {
            Some((_, last)) if !rest.get(more).is_some_and(is_alias) => format!("\"{name}\" AS \"{last}\""),
            _ => format!("\"{name}\" "),
        };
    }
    Ok(())
}

/// Whether the lexeme at `index` begins a FROM clause. The FROM in `IS DISTINCT FROM` does not.
fn is_from(lexemes: &[Lexeme<'_>], index: usize) -> bool {
    lexemes[index].is("FROM") && !lexemes[..index].last().is_some_and(|previous| previous.is("DISTINCT"))
}

/// `TIMESTAMP_ADD(DAY, ...)` becomes `TIMESTAMP_ADD('DAY', ...)`.
fn quote_units(lexemes: &[Lexeme<'_>], texts: &mut [String]) -> Result<(), String> {
    for (index, [function, open, unit, comma]) in lexemes.array_windows().enumerate() {
        if function.is_any(&FUNCTIONS_WITH_UNIT) && open.is("(") && unit.is_word() && comma.is(",") {
            texts[index + 2] = format!("'{}'", unit.text);
        }
    }
    Ok(())
}

fn group_by_ranges(lexemes: &[Lexeme<'_>], texts: &mut [String]) -> Result<(), String> {
    let begins_range = |index: &usize| strip(&lexemes[*index..], &["GROUP", "BY", "RANGE", "("]).is_some();
    (0..lexemes.len()).filter(begins_range).try_for_each(|group| group_by_range(lexemes, texts, group))
}

/// `FROM t WHERE w GROUP BY RANGE(c) EVERY (...)` becomes
/// `FROM (SELECT range_start(c, ...) AS c, * FROM t WHERE w) AS t GROUP BY c ORDER BY c`.
///
/// Outside the subquery, `c` then refers to the start of the interval, except in aggregates. With a plain `GROUP BY range_start(c, ...)`,
/// `SELECT c, max(value)` would instead return the time of the row with the maximum.
fn group_by_range(lexemes: &[Lexeme<'_>], texts: &mut [String], group: usize) -> Result<(), String> {
    let (column, arguments, rest) = range_clause(&lexemes[group + 4..]).ok_or(RANGE_USAGE)?;
    if strip(rest, &["FILL"]).is_some() {
        return Err("FILL is not supported: join with a series of times instead".to_owned());
    }
    let end = lexemes.len() - rest.len();
    let depth = lexemes[group].depth;
    let is_inside = |index: &usize| lexemes[*index].depth >= depth;
    let is_any = |index: &usize, words| lexemes[*index].depth == depth && lexemes[*index].is_any(words);
    let mut before = (0..group).rev().take_while(is_inside);
    let after = (end..lexemes.len()).take_while(is_inside);

    let from =
        before.find(|index| is_any(index, &["FROM"]) && is_from(lexemes, *index)).ok_or(RANGE_USAGE)?;
    let tables = from..(from..group).find(|index| is_any(index, &["WHERE"])).unwrap_or(group);
    // With a join, the subquery would silently mix up columns that have the same name in both tables.
    if tables.clone().any(|index| is_any(&index, &["JOIN", ","])) {
        return Err("GROUP BY RANGE takes one table: put the join into a subquery or WITH".to_owned());
    }
    let table = &lexemes[tables.end - 1];
    let alias = table.name().map(|_| format!(" AS {}", table.text)).unwrap_or_default();
    if texts[from] != lexemes[from].text {
        return Err("a SELECT can have only one GROUP BY".to_owned());
    }
    texts[from] = format!("FROM (SELECT range_start({column}, {arguments}) AS {column}, * FROM");
    // All interval starts are in the same time format, so the faster binary comparison gives the same order.
    let start = format!("{column} COLLATE BINARY");
    texts[group..end].fill(" ".to_owned());
    texts[group] = format!("){alias} GROUP BY {start}");

    if !before.chain(after.clone()).any(|index| is_any(&index, &COMPOUND) || is_any(&index, &["ORDER"])) {
        let last = after.take_while(|index| !is_any(index, &["LIMIT"])).last().unwrap_or(end - 1);
        texts[last] += &format!(" ORDER BY {start} ");
    }
    Ok(())
}

/// Parses `[table.]column) EVERY (number, unit[, offset][, 'zone'])` into the column, the other arguments of `range_start`, and
/// the lexemes that follow.
fn range_clause<'a, 'b>(clause: &'b [Lexeme<'a>]) -> Option<(&'a str, String, &'b [Lexeme<'a>])> {
    let (column, rest) = strip(clause.get(1..)?, &["."]).unwrap_or(clause).split_first()?;
    let rest = strip(rest, &[")", "EVERY", "("])?;
    let (inside, rest) = rest.split_at(rest.iter().position(|lexeme| lexeme.is(")"))?);
    let integer = |argument: &[Lexeme<'_>]| match argument {
        [digits] => digits.text.parse::<i64>().ok(),
        [sign, digits] if sign.is("-") => digits.text.parse::<i64>().ok().map(|number| -number),
        _ => None,
    };
    let mut arguments: Vec<_> = inside.split(|lexeme| lexeme.is(",")).collect();
    let zone = arguments.pop_if(|last| matches!(last, [text] if text.text.starts_with('\'')));
    let zone = zone.map(|zone| format!(", {}", zone[0].text)).unwrap_or_default();
    let (number, unit, offset) = match arguments[..] {
        [number, [unit]] => (integer(number)?, unit, 0),
        [number, [unit], offset] => (integer(number)?, unit, integer(offset)?),
        _ => return None,
    };
    let arguments = format!("{number}, '{}', {offset}{zone}", unit.text);
    (column.name().is_some() && unit.is_word()).then_some((column.text, arguments, &rest[1..]))
}

fn strip<'a, 'b>(lexemes: &'b [Lexeme<'a>], prefix: &[&str]) -> Option<&'b [Lexeme<'a>]> {
    let (start, rest) = lexemes.split_at_checked(prefix.len())?;
    start.iter().zip(prefix).all(|(lexeme, text)| lexeme.is(text)).then_some(rest)
}
