//! Decodes text files as editors and shells save them.

use std::io::{Error, ErrorKind, Result};

use encoding_rs::{Encoding, UTF_8};
use zeroize::Zeroizing;

/// Accepts UTF-8 with or without a byte-order mark, and UTF-16 with a byte-order mark.
pub fn decode_text(bytes: Vec<u8>) -> Result<String> {
    // Wipe the bytes afterwards, because the text may be a private key.
    let bytes = Zeroizing::new(bytes);
    let (encoding, mark_length) = Encoding::for_bom(&bytes).unwrap_or((UTF_8, 0));
    let body = &bytes[mark_length..];
    let Some(text) = encoding.decode_without_bom_handling_and_without_replacement(body) else {
        if encoding == UTF_8 {
            return Err(wrong_encoding(&body[..Encoding::utf8_valid_up_to(body)]));
        }
        return Err(invalid("the UTF-16 text is truncated or damaged"));
    };
    // UTF-16 without a byte-order mark looks like UTF-8 with NUL bytes.
    match text.find('\0') {
        Some(at) => Err(wrong_encoding(&text.as_bytes()[..at])),
        None => Ok(text.into_owned()),
    }
}

/// Builds the error for an invalid encoding. `before` is the text that precedes the first invalid byte.
fn wrong_encoding(before: &[u8]) -> Error {
    let line = 1 + before.iter().filter(|byte| **byte == b'\n').count();
    invalid(&format!("line {line} is not UTF-8"))
}

fn invalid(reason: &str) -> Error {
    Error::new(ErrorKind::InvalidData, format!("{reason}; save the file as UTF-8"))
}
