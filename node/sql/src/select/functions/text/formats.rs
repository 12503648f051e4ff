//! PostgreSQL's `format`.

use rusqlite::Connection;
use rusqlite::functions::Context;

use crate::select::functions::signature::function;
use crate::select::functions::{Computed, FLAGS, Signature, attributed, check_size};
use crate::select::types::SqlType::{AnyAsText, Text};
use crate::sqlite::{identifier, literal};

pub(super) const SIGNATURES: &[Signature] =
    &[function("format", &[Text, AnyAsText], Text, "_format($*)").variadic()];

/// The words that PostgreSQL 15 quotes as identifiers.
const KEYWORDS: &str = "\
    all analyse analyze and any array as asc asymmetric authorization between bigint binary bit boolean \
    both case cast char character check coalesce collate collation column concurrently constraint create \
    cross current_catalog current_date current_role current_schema current_time current_timestamp \
    current_user dec decimal default deferrable desc distinct do else end except exists extract false \
    fetch float for foreign freeze from full grant greatest group grouping having ilike in initially inner \
    inout int integer intersect interval into is isnull join lateral leading least left like limit \
    localtime localtimestamp national natural nchar none normalize not notnull null nullif numeric offset \
    on only or order out outer overlaps overlay placing position precision primary real references \
    returning right row select session_user setof similar smallint some substring symmetric table \
    tablesample then time timestamp to trailing treat trim true union unique user using values varchar \
    variadic verbose when where window with xmlattributes xmlconcat xmlelement xmlexists xmlforest \
    xmlnamespaces xmlparse xmlpi xmlroot xmlserialize xmltable";

pub(super) fn register(db: &Connection, max_bytes: usize) -> rusqlite::Result<()> {
    db.create_scalar_function("_format", -1, FLAGS, move |call| attributed("format", format(call, max_bytes)))
}

fn format(call: &Context<'_>, max_bytes: usize) -> Computed<Option<String>> {
    let Some(template) = call.get_raw(0).as_str_or_null()? else { return Ok(None) };
    let mut values = (1..call.len()).map(|index| call.get_raw(index).as_str_or_null());
    let mut next_value = || -> Computed<_> { Ok(values.next().ok_or("there are too few arguments")??) };
    let mut result = String::with_capacity(template.len());
    let mut characters = template.chars();
    while let Some(character) = characters.next() {
        if character != '%' {
            result.push(character);
            continue;
        }
        match characters.next() {
            Some('%') => result.push('%'),
            Some('s') => result += next_value()?.unwrap_or_default(),
            Some('I') => result += &quoted_identifier(next_value()?.ok_or("%I cannot take NULL")?),
            Some('L') => result += &quoted_literal(next_value()?),
            _ => return Err("only %s, %I, %L and %% are supported; for %d or %.2f, use printf".into()),
        }
        check_size(result.len(), max_bytes)?;
    }
    Ok(Some(result))
}

fn quoted_identifier(name: &str) -> String {
    let is_letter = |character: char| character.is_ascii_lowercase() || character == '_';
    let is_plain = name.starts_with(is_letter)
        && name.chars().all(|character| is_letter(character) || character.is_ascii_digit())
        && !KEYWORDS.split(' ').any(|keyword| keyword == name);
    if is_plain { name.to_owned() } else { identifier(name) }
}

fn quoted_literal(value: Option<&str>) -> String {
    match value {
        None => "NULL".to_owned(),
        Some(text) if text.contains('\\') => format!("E{}", literal(&text.replace('\\', r"\\"))),
        Some(text) => literal(text),
    }
}
