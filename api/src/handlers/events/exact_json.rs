//! Parses a contract's JSON without rounding its numbers.
//!
//! Most clients read an untyped number as a double, and `serde_json` does so beyond 64 bits. So, as in a row, a number
//! that a double could round becomes a string.

use serde::de::IgnoredAny;
use serde_json::Value;

/// A double keeps this many decimal digits of any number.
const EXACT_DIGITS: usize = 15;

/// `None` unless the text is JSON.
pub(super) fn parse_exactly(text: &str) -> Option<Value> {
    // Quoting could turn invalid JSON into valid JSON, such as an object with a number as its key.
    serde_json::from_str::<IgnoredAny>(text).ok()?;
    let mut quoted = String::with_capacity(text.len());
    let mut rest = text;
    while let Some(start) = rest.find(|next: char| next == '"' || next == '-' || next.is_ascii_digit()) {
        let (before, from_token) = rest.split_at(start);
        let (token, after) = from_token.split_at(token_length(from_token)?);
        let quote = if token.starts_with('"') || fits_a_double(token) { "" } else { "\"" };
        quoted.extend([before, quote, token, quote]);
        rest = after;
    }
    quoted.push_str(rest);
    serde_json::from_str(&quoted).ok()
}

/// The length of the string or number with which the text begins.
fn token_length(text: &str) -> Option<usize> {
    if !text.starts_with('"') {
        let is_in_number = |next: char| next.is_ascii_digit() || "+-.eE".contains(next);
        return Some(text.find(|next| !is_in_number(next)).unwrap_or(text.len()));
    }
    let mut strings = serde_json::Deserializer::from_str(text).into_iter::<IgnoredAny>();
    strings.next()?.ok()?;
    Some(strings.byte_offset())
}

fn fits_a_double(number: &str) -> bool {
    match number.parse::<i64>() {
        Ok(integer) => integer.unsigned_abs() <= 1 << 53,
        Err(_) => {
            !number.contains(['e', 'E']) && number.bytes().filter(u8::is_ascii_digit).count() <= EXACT_DIGITS
        }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use serde_json::json;

    use super::parse_exactly;

    #[test]
    fn a_number_that_a_double_could_round_becomes_a_string() {
        let text = r#"{"a\"1": [9007199254740992, -9007199254740993, 340282366920938463463374607431768211455],
            "b": [0.1, 0.12345678901234567, 1e400, true], "c": "é 12345678901234567890 \\"}"#;
        let expected = json!({
            "a\"1": [9_007_199_254_740_992_u64, "-9007199254740993", "340282366920938463463374607431768211455"],
            "b": [0.1, "0.12345678901234567", "1e400", true],
            "c": "é 12345678901234567890 \\",
        });
        assert_eq!(parse_exactly(text), Some(expected));
    }

    #[test]
    fn other_text_is_not_parsed() {
        let deep = "[".repeat(30_000) + &"]".repeat(30_000);
        for text in ["", "paid", "{12345678901234567890: 1}", "012345678901234567890", "1 2", "\"", &deep] {
            assert_eq!(parse_exactly(text), None, "{text:.40}");
        }
    }

    proptest! {
        #[test]
        fn no_text_causes_a_panic(text in r#"[-0-9"\\\[\]{}:,.eé ]{0,12}"#) {
            let _ = parse_exactly(&text);
        }
    }
}
