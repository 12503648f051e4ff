//! Writes JSON exactly as Python's `json.dumps(value, indent=2, separators=(',', ': '), sort_keys=True)` does.
//! Everything except printable ASCII is escaped. Keys come out sorted because the response types declare their fields
//! in alphabetical order.

use std::io;

use axum::http::StatusCode;
use axum::http::header::{CONTENT_TYPE, HeaderValue};
use axum::response::{IntoResponse as _, Response};
use serde::Serialize;
use serde_json::ser::{Formatter, PrettyFormatter, Serializer};

/// Builds a response with `value` as its JSON body.
pub fn response(status: StatusCode, value: &impl Serialize) -> Response {
    let text = to_text(value).expect("invariant: response types have string keys and always serialize");
    let content_type = HeaderValue::from_static("application/json; charset=utf-8");
    (status, [(CONTENT_TYPE, content_type)], text).into_response()
}

/// Serializes `value` as a single line of JSON, for a stream.
pub(crate) fn to_line(value: &impl Serialize) -> String {
    let mut line = Vec::new();
    write_line(&mut line, value);
    String::from_utf8(line).expect("invariant: JSON is UTF-8")
}

/// Appends what [`to_line`] returns. The writer must not fail.
pub(crate) fn write_line(writer: &mut impl io::Write, value: &impl Serialize) {
    value
        .serialize(&mut Serializer::with_formatter(writer, SingleLine))
        .expect("invariant: response types have string keys and always serialize");
}

/// The length of [`to_line`], without its memory.
pub(crate) fn line_bytes(value: &impl Serialize) -> usize {
    struct Counter(usize);
    impl std::io::Write for Counter {
        fn write(&mut self, bytes: &[u8]) -> std::io::Result<usize> {
            self.0 += bytes.len();
            Ok(bytes.len())
        }

        fn flush(&mut self) -> std::io::Result<()> {
            Ok(())
        }
    }
    let mut counter = Counter(0);
    write_line(&mut counter, value);
    counter.0
}

/// Fails only if the value's `Serialize` implementation fails, which never happens for this crate's response types.
fn to_text(value: &impl Serialize) -> serde_json::Result<Vec<u8>> {
    let mut text = Vec::with_capacity(1024);
    value.serialize(&mut Serializer::with_formatter(&mut text, AsciiPretty(PrettyFormatter::new())))?;
    Ok(text)
}

/// Compact JSON that no reader of lines splits.
struct SingleLine;

impl Formatter for SingleLine {
    fn write_string_fragment<W: ?Sized + io::Write>(&mut self, writer: &mut W, text: &str) -> io::Result<()> {
        if text.is_ascii() {
            return writer.write_all(text.as_bytes());
        }
        let mut written = 0;
        for (at, character) in text.char_indices() {
            // Python's `splitlines` and Java's `Scanner` end a line at these. JSON itself escapes all other line breaks.
            if matches!(character, '\u{85}' | '\u{2028}' | '\u{2029}') {
                writer.write_all(&text.as_bytes()[written..at])?;
                write!(writer, "\\u{:04x}", u32::from(character))?;
                written = at + character.len_utf8();
            }
        }
        writer.write_all(&text.as_bytes()[written..])
    }
}

/// Indents with two spaces, and writes every character above `~` as `\uXXXX`.
struct AsciiPretty<'a>(PrettyFormatter<'a>);

impl Formatter for AsciiPretty<'_> {
    fn write_string_fragment<W: ?Sized + io::Write>(&mut self, writer: &mut W, text: &str) -> io::Result<()> {
        let mut rest = text;
        while let Some(at) = rest.find(|character| character > '~') {
            let (plain, special) = rest.split_at(at);
            writer.write_all(plain.as_bytes())?;
            let mut characters = special.chars();
            if let Some(character) = characters.next() {
                for unit in character.encode_utf16(&mut [0; 2]) {
                    write!(writer, "\\u{unit:04x}")?;
                }
            }
            rest = characters.as_str();
        }
        writer.write_all(rest.as_bytes())
    }

    fn begin_array<W: ?Sized + io::Write>(&mut self, writer: &mut W) -> io::Result<()> {
        self.0.begin_array(writer)
    }

    fn end_array<W: ?Sized + io::Write>(&mut self, writer: &mut W) -> io::Result<()> {
        self.0.end_array(writer)
    }

    fn begin_array_value<W: ?Sized + io::Write>(&mut self, writer: &mut W, first: bool) -> io::Result<()> {
        self.0.begin_array_value(writer, first)
    }

    fn end_array_value<W: ?Sized + io::Write>(&mut self, writer: &mut W) -> io::Result<()> {
        self.0.end_array_value(writer)
    }

    fn begin_object<W: ?Sized + io::Write>(&mut self, writer: &mut W) -> io::Result<()> {
        self.0.begin_object(writer)
    }

    fn end_object<W: ?Sized + io::Write>(&mut self, writer: &mut W) -> io::Result<()> {
        self.0.end_object(writer)
    }

    fn begin_object_key<W: ?Sized + io::Write>(&mut self, writer: &mut W, first: bool) -> io::Result<()> {
        self.0.begin_object_key(writer, first)
    }

    fn begin_object_value<W: ?Sized + io::Write>(&mut self, writer: &mut W) -> io::Result<()> {
        self.0.begin_object_value(writer)
    }

    fn end_object_value<W: ?Sized + io::Write>(&mut self, writer: &mut W) -> io::Result<()> {
        self.0.end_object_value(writer)
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::to_text;

    #[test]
    fn the_layout_matches_python() {
        let value = json!({"a": [1, "x"], "b": [], "c": {}, "d": {"e": null, "f": false}, "g": [[], {}]});
        let expected = concat!(
            "{\n  \"a\": [\n    1,\n    \"x\"\n  ],\n  \"b\": [],\n  \"c\": {},\n",
            "  \"d\": {\n    \"e\": null,\n    \"f\": false\n  },\n  \"g\": [\n    [],\n    {}\n  ]\n}"
        );
        assert_eq!(String::from_utf8(to_text(&value).unwrap()).unwrap(), expected);
    }

    #[test]
    fn everything_but_printable_ascii_is_escaped() {
        let text = to_text(&"q\" b\\ /~ \n\r\t\u{8}\u{c} \u{1}\u{1f} \u{7f} é\u{ffff} 😀.").unwrap();
        let expected = r#""q\" b\\ /~ \n\r\t\b\f \u0001\u001f \u007f \u00e9\uffff \ud83d\ude00.""#;
        assert_eq!(String::from_utf8(text).unwrap(), expected);
        let key = to_text(&json!({"é": ""})).unwrap();
        assert_eq!(String::from_utf8(key).unwrap(), "{\n  \"\\u00e9\": \"\"\n}");
    }
}
