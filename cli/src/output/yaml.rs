//! Prints JSON values as YAML, in block style.
//!
//! The library quotes the text that a reader of YAML 1.1 or 1.2 would take for another type. But it leaves invisible
//! characters and bidirectional overrides as they are, and it cannot be told to quote a key. So text that must be in
//! double quotes gets a [suffix](FORCE_QUOTES), which is removed from the output.

use anyhow::Result;
use serde_json::Value;

use super::text::is_printable;

/// The library can write NUL only in double quotes.
const FORCE_QUOTES: &str = "\0\u{200b}";
/// That suffix in the output, with the closing quote. A user's text cannot imitate it, because text that contains
/// U+200B gets the suffix too, and quotes within the text are escaped.
const WRITTEN_SUFFIX: &str = "\\0\u{200b}\"";

/// Formats a value as a YAML document that ends with a newline. Each scalar stays on one line.
pub(super) fn to_text(value: &Value) -> Result<String> {
    let options = serde_saphyr::ser_options! { prefer_block_scalars: false };
    let yaml = serde_saphyr::to_string_with_options(&with_suffixes(value), options)?;
    let mut escaped = String::with_capacity(yaml.len());
    for character in yaml.replace(WRITTEN_SUFFIX, "\"").chars() {
        if character == '\n' || is_printable(character) {
            escaped.push(character);
        } else {
            escaped += &format!("\\U{:08x}", u32::from(character));
        }
    }
    Ok(escaped)
}

fn with_suffixes(value: &Value) -> Value {
    match value {
        Value::String(text) => with_suffix(text).into(),
        Value::Array(items) => items.iter().map(with_suffixes).collect(),
        Value::Object(members) => {
            members.iter().map(|(key, value)| (with_suffix(key), with_suffixes(value))).collect()
        }
        other => other.clone(),
    }
}

/// Only a single word may be written without quotes.
fn with_suffix(text: &str) -> String {
    let is_word = text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"_./@+=-".contains(&byte));
    if is_word { text.to_owned() } else { format!("{text}{FORCE_QUOTES}") }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    fn to_text(value: &Value) -> String {
        super::to_text(value).unwrap()
    }

    #[test]
    fn the_layout_matches_pyyaml() {
        let value = json!({
            "a": [1, "x", [], {"k": "v", "l": [[2, 3], [4]]}],
            "b": {}, "c": null, "d": {"e": true},
        });
        let expected =
            "a:\n- 1\n- x\n- []\n- k: v\n  l:\n  - - 2\n    - 3\n  - - 4\nb: {}\nc: null\nd:\n  e: true\n";
        assert_eq!(to_text(&value), expected);
        assert_eq!(to_text(&json!([])), "[]\n");
        assert_eq!(to_text(&json!("text")), "text\n");
    }

    #[test]
    fn ambiguous_text_is_quoted() {
        for (text, expected) in [
            ("plain_text-1.0/x=", "plain_text-1.0/x="),
            ("", r#""""#),
            ("0123", r#""0123""#),
            ("1e5", r#""1e5""#),
            ("0b11", r#""0b11""#),
            ("00e1d5", "00e1d5"),
            ("0xab", r#""0xab""#),
            ("0x1F", r#""0x1F""#),
            ("1_000", r#""1_000""#),
            ("100.25", r#""100.25""#),
            ("2027-01-09", r#""2027-01-09""#),
            ("1:30", r#""1:30""#),
            ("y", r#""y""#),
            ("null", r#""null""#),
            ("=", r#""=""#),
            ("two words", r#""two words""#),
            ("No", r#""No""#),
            ("~", r#""~""#),
            ("- x", r#""- x""#),
            ("a: b", r#""a: b""#),
            ("tcp://127.0.0.1:1", r#""tcp://127.0.0.1:1""#),
        ] {
            assert_eq!(to_text(&json!(text)), format!("{expected}\n"));
            assert_eq!(to_text(&json!({text: [text]})), format!("{expected}:\n- {expected}\n"));
        }
    }

    #[test]
    fn long_text_stays_on_one_line() {
        for text in ["1".repeat(128), "word ".repeat(40)] {
            assert_eq!(to_text(&json!({"id": text})), format!("id: \"{text}\"\n"));
        }
    }

    #[test]
    fn control_and_invisible_characters_are_escaped_in_keys_and_values() {
        for (text, expected) in [
            ("q\"\\\n\u{1b}\u{2028}ä", r#""q\"\\\n\e\Lä""#),
            ("a\u{202e}b", r#""a\U0000202eb""#),
            // Text that resembles the suffix.
            ("\0\u{200b}", r#""\0\U0000200b""#),
            ("\\0\u{200b}\"", r#""\\0\U0000200b\"""#),
        ] {
            assert_eq!(to_text(&json!({text: text})), format!("{expected}: {expected}\n"));
        }
    }

    #[test]
    fn keys_are_in_the_same_order_as_in_json() {
        assert_eq!(
            to_text(&json!({"a": 1, "a b": 2, "a!": 3, "ab": 4})),
            "a: 1\n\"a b\": 2\n\"a!\": 3\nab: 4\n"
        );
    }
}
