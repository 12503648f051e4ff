//! Recognizes what is pasted from documents and from other databases, and names the way to write it here.

use crate::select::error::{Checked, invalid};

/// Two tokens, of which the second is a syntax error, and the fix. `0` stands for any number, and `*` for any token.
const FOREIGN_SYNTAX: &[(&str, &str, &str)] = &[
    (",", "FROM", "remove the comma before it, or if this is a name, put it in double quotes"),
    ("TOP", "0", "instead of TOP, end the query with LIMIT"),
    ("INTERVAL", "0", "put the interval in quotes, as in ts - INTERVAL '90 days'"),
    ("INTERVAL", "?", "for an interval from a parameter, write ?::INTERVAL or ? * INTERVAL '1 day'"),
    ("IN", "?", "for a list in a parameter, write IN (SELECT value FROM json_each(?))"),
    ("DIV", "0", "use div(a, b)"),
    ("*", "SEPARATOR", "write string_agg(x, ', ' ORDER BY x)"),
    ("&", "&", "use AND"),
    ("<=", ">", "use IS NOT DISTINCT FROM"),
];

pub(super) fn fix_for_syntax(previous: &str, unexpected: &str) -> Option<&'static str> {
    let matches = |pattern: &str, token: &str| match pattern {
        "*" => true,
        "0" => token.starts_with(|first: char| first.is_ascii_digit()),
        _ => token.eq_ignore_ascii_case(pattern),
    };
    for (first, second, fix) in FOREIGN_SYNTAX {
        if matches(first, previous) && matches(second, unexpected) {
            return Some(fix);
        }
    }
    None
}

/// Refuses a token with a look-alike of a space, a quote or an operator. PostgreSQL takes these for letters, so there
/// `SELECT amount –5` is the amount under the alias `–5`.
pub(super) fn check_typography(token: &str) -> Checked<()> {
    if token.starts_with(['\'', '"', '`', '[']) || token.ends_with('\'') {
        return Ok(());
    }
    for character in token.chars() {
        if let Some(plain) = plain_form(character) {
            let code = u32::from(character);
            return Err(invalid(format!(
                "near \"{token}\": the character U+{code:04X} is not SQL, and may come from a pasted text; \
                 write {plain} instead, or if this is a name, put it in double quotes"
            )));
        }
    }
    Ok(())
}

fn plain_form(character: char) -> Option<&'static str> {
    Some(match character {
        _ if character.is_whitespace() => "an ordinary space",
        '\u{ad}' | '\u{200b}' | '\u{200e}' | '\u{200f}' | '\u{2060}' | '\u{feff}' => "nothing",
        '\u{2010}'..='\u{2015}' | '\u{2212}' | '\u{ff0d}' => "- (or -- for a comment)",
        '\u{2018}'..='\u{201f}' | '«' | '»' | '´' | '′' | '″' => {
            "a text in straight quotes, as in 'paid',"
        }
        '×' | '⋅' | '∗' | '\u{ff0a}' => "*",
        '÷' | '⁄' | '∕' | '\u{ff0f}' => "/",
        '\u{ff0b}' => "+",
        '\u{ff0c}' => "an ordinary comma",
        '\u{ff08}' | '\u{ff09}' => "an ordinary parenthesis",
        '≥' => ">=",
        '≤' => "<=",
        '≠' => "<>",
        _ => return None,
    })
}
