//! Escapes text for terminals and other programs.

use std::fmt::Write as _;

/// Bytes in Python's notation, such as `b'\xa1c'`. The `sawtooth` command shows payloads and values like this.
pub(crate) fn python_bytes(bytes: &[u8]) -> String {
    let quote = if bytes.contains(&b'\'') && !bytes.contains(&b'"') { '"' } else { '\'' };
    let mut text = format!("b{quote}");
    for byte in bytes {
        match byte {
            b'\\' => text += "\\\\",
            b'\t' => text += "\\t",
            b'\n' => text += "\\n",
            b'\r' => text += "\\r",
            b' '..=b'~' if char::from(*byte) == quote => _ = write!(text, "\\{quote}"),
            b' '..=b'~' => text.push(char::from(*byte)),
            _ => _ = write!(text, "\\x{byte:02x}"),
        }
    }
    text.push(quote);
    text
}

/// Escapes untrusted text, so that it cannot move the cursor or change colours.
pub(crate) fn printable(text: &str) -> String {
    let mut shown = String::with_capacity(text.len());
    for character in text.chars() {
        match is_printable(character) {
            true => shown.push(character),
            false => shown.extend(character.escape_default()),
        }
    }
    shown
}

/// Quotes text, if necessary, so that a shell reads it as one word.
pub(crate) fn shell_word(text: &str) -> String {
    let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || b"-_./:".contains(&byte);
    match !text.is_empty() && text.bytes().all(is_plain) {
        true => text.to_owned(),
        false => format!("'{}'", printable(text).replace('\'', r"'\''")),
    }
}

/// Whether a character is safe to print. Control characters, invisible characters and bidirectional overrides are not.
pub(super) fn is_printable(character: char) -> bool {
    let is_special = matches!(character,
        '\u{200b}'..='\u{200f}' | '\u{2028}'..='\u{202e}' | '\u{2060}'..='\u{206f}' | '\u{feff}' | '\u{fff9}'..='\u{ffff}');
    !character.is_control() && !is_special
}

pub(crate) fn rows_text(count: u64) -> String {
    format!("{count} {}", if count == 1 { "row" } else { "rows" })
}

#[cfg(test)]
mod tests {
    use super::{printable, python_bytes, shell_word};

    #[test]
    fn a_word_in_a_suggested_command_is_never_code() {
        assert_eq!(["c1-5", "", "a'; $(b)"].map(shell_word), ["c1-5", "''", r"'a'\''; $(b)'"]);
    }

    #[test]
    fn bytes_are_printed_as_in_python() {
        for (bytes, text) in [
            (&b""[..], "b''"),
            (b"abc ~", "b'abc ~'"),
            (b"\xa1\x00\x7f\n\r\t\\", r"b'\xa1\x00\x7f\n\r\t\\'"),
            (b"it's", "b\"it's\""),
            (b"it's \"so\"", "b'it\\'s \"so\"'"),
        ] {
            assert_eq!(python_bytes(bytes), text);
        }
    }

    #[test]
    fn control_characters_are_escaped() {
        assert_eq!(printable("\u{1b}[2Jä\n\u{202e}x"), "\\u{1b}[2Jä\\n\\u{202e}x");
    }
}
