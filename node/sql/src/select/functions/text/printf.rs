//! SQLite's `printf`, for arguments that fit their conversions. On its own, it would print 0 for a text or for NULL, and
//! drop the decimals for `%d`.

use rusqlite::Connection;
use rusqlite::functions::Context;

use crate::select::functions::signature::function;
use crate::select::functions::{Computed, FLAGS, Signature, attributed};
use crate::select::types::SqlType::{AnyAsText, Text};
use crate::sqlite::excerpt;

const SQL: &str = "CASE WHEN _printf_fits($*) THEN printf($*) END";

pub(super) const SIGNATURES: &[Signature] =
    &[function("printf", &[Text, AnyAsText], Text, SQL).variadic().extension()];

pub(super) fn register(db: &Connection) -> rusqlite::Result<()> {
    db.create_scalar_function("_printf_fits", -1, FLAGS, |call| attributed("printf", fits(call)))
}

/// Fails if an argument does not fit. It is false if the format or a number is NULL, and so is the result then.
fn fits(call: &Context<'_>) -> Computed<bool> {
    let Some(mut template) = call.get_raw(0).as_str_or_null()? else { return Ok(false) };
    let mut values = (1..call.len()).map(|index| call.get_raw(index).as_str_or_null());
    let mut has_all_numbers = true;
    while let Some((_, rest)) = template.split_once('%') {
        let mut after_options = rest.trim_start_matches(is_option).chars();
        let options = &rest[..rest.len() - after_options.as_str().len()];
        let conversion = after_options.next().ok_or("the format ends within a conversion; write % as %%")?;
        template = after_options.as_str();
        // A `*` takes the width or the precision from an argument.
        let conversions = options.matches('*').map(|_| 'd').chain([conversion]);
        for conversion in conversions.filter(|&conversion| conversion != '%') {
            let value = values.next().ok_or("there are too few arguments")??;
            has_all_numbers &= check(conversion, options, value)?;
        }
    }
    Ok(has_all_numbers)
}

/// Whether the character is a flag, or part of the width, the precision or the size.
fn is_option(character: char) -> bool {
    character.is_ascii_digit() || "-+ #,!.*l".contains(character)
}

/// It is false if a number is NULL.
fn check(conversion: char, options: &str, value: Option<&str>) -> Computed<bool> {
    let text = value.unwrap_or_default();
    let (is_fitting, expected) = match conversion {
        'd' | 'i' | 'u' | 'x' | 'X' | 'o' => {
            (matches!(text.parse::<i64>(), Ok(number) if number.to_string() == text), "an integer")
        }
        'f' | 'e' | 'E' | 'g' | 'G' => (text.parse::<f64>().is_ok_and(f64::is_finite), "a number"),
        's' | 'c' | 'q' | 'Q' | 'w' => {
            let counts_bytes = options.contains('.') && !options.contains('!');
            if counts_bytes && !text.is_ascii() {
                return Err("a precision counts bytes, and could split a character; use left".into());
            }
            return Ok(true);
        }
        _ => return Err(format!("%{conversion} is not a conversion; write % as %%").into()),
    };
    if value.is_some() && !is_fitting {
        return Err(format!("%{conversion} needs {expected}, not {}", excerpt(text)).into());
    }
    Ok(value.is_some())
}
