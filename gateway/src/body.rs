//! The text of a request's body.

const BYTE_ORDER_MARK: char = '\u{feff}';

#[derive(Debug, thiserror::Error)]
pub(crate) enum NotUtf8 {
    #[error("the body contains a NUL byte, as text in UTF-16 does; send it in UTF-8")]
    Nul,
    #[error("the body is not valid UTF-8 after {0} bytes; send it in UTF-8")]
    InvalidAfter(usize),
}

/// The body without the byte order mark, which .NET and PowerShell write.
pub(crate) fn text_of(body: &[u8]) -> Result<&str, NotUtf8> {
    if body.contains(&0) {
        return Err(NotUtf8::Nul);
    }
    let text = str::from_utf8(body).map_err(|error| NotUtf8::InvalidAfter(error.valid_up_to()))?;
    Ok(text.strip_prefix(BYTE_ORDER_MARK).unwrap_or(text))
}

#[cfg(test)]
mod tests {
    use super::{NotUtf8, text_of};

    #[test]
    fn only_utf_8_is_read_and_its_mark_is_dropped() {
        assert_eq!(text_of("\u{feff}\"Müller\"".as_bytes()).unwrap(), "\"Müller\"");
        assert!(matches!(text_of(b"\"M\xfcller\""), Err(NotUtf8::InvalidAfter(2))));
        for text in ["{}", "\u{feff}{}"] {
            let utf_16: Vec<u8> = text.encode_utf16().flat_map(u16::to_le_bytes).collect();
            assert!(matches!(text_of(&utf_16), Err(NotUtf8::Nul)));
        }
    }
}
