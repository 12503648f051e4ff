//! Reads user-supplied text files: settings, network files and saved responses. Editors and shells save them in
//! various encodings, which `decode_text` recognizes. This module also replaces text files.

use std::io::{Error, Read, Result, Write as _};
use std::path::Path;

use anyhow::Context as _;
use dgt_client::decode_text;
use ledger::durable::TempFile;

/// The size limit in bytes. Any handwritten file is far smaller.
const LARGEST: u64 = 64 << 20;

/// Reads a text file of at most 64 MiB. Errors name the file.
pub fn read_text_file(path: &Path) -> anyhow::Result<String> {
    let text = std::fs::File::open(path).and_then(|file| read_text(file, LARGEST));
    text.with_context(|| format!("reading {}", path.display()))
}

/// Replaces a file atomically.
pub fn write_whole(path: &Path, text: &str) -> anyhow::Result<()> {
    write_with_mode(path, text, 0o666)
}

/// Like [`write_whole`], with the permissions `mode`.
pub fn write_with_mode(path: &Path, text: &str, mode: u32) -> anyhow::Result<()> {
    let write = || {
        let mut file = TempFile::create(path, mode)?;
        file.write_all(text.as_bytes())?;
        file.publish()
    };
    write().with_context(|| format!("writing {}", path.display()))
}

/// Like [`write_with_mode`], but ignores the umask.
pub fn write_with_exact_mode(path: &Path, text: &str, mode: u32) -> anyhow::Result<()> {
    let write = || {
        let mut file = TempFile::create(path, mode)?;
        file.set_mode(mode)?;
        file.write_all(text.as_bytes())?;
        file.publish()
    };
    write().with_context(|| format!("writing {}", path.display()))
}

/// Reads all text from `source`. Accepts UTF-8 with or without a byte-order mark, and UTF-16 with a byte-order mark.
///
/// # Errors
/// Fails if the input is too large or its encoding is invalid. For invalid UTF-8, the error gives the line number.
pub fn read_text(source: impl Read, largest_bytes: u64) -> Result<String> {
    let mut bytes = Vec::new();
    source.take(largest_bytes + 1).read_to_end(&mut bytes)?;
    match bytes.len() as u64 > largest_bytes {
        true => Err(Error::other(format!("it is larger than {} MiB", largest_bytes >> 20))),
        false => decode_text(bytes),
    }
}

#[cfg(test)]
mod tests {
    use super::{read_text, read_text_file};

    const TEXT: &str = "name = \"Müller 銀行 𝄞\"\r\n";

    fn utf16(text: &str, unit: fn(u16) -> [u8; 2]) -> Vec<u8> {
        std::iter::once(0xfeff).chain(text.encode_utf16()).flat_map(unit).collect()
    }

    #[test]
    fn every_encoding_with_a_byte_order_mark_gives_the_same_text() {
        let with_mark = [b"\xef\xbb\xbf", TEXT.as_bytes()].concat();
        let wide = [utf16(TEXT, u16::to_le_bytes), utf16(TEXT, u16::to_be_bytes)];
        for bytes in [TEXT.as_bytes().to_vec(), with_mark].into_iter().chain(wide) {
            assert_eq!(read_text(&bytes[..], 100).unwrap(), TEXT, "{bytes:02x?}");
        }
        assert_eq!(read_text(&b""[..], 100).unwrap(), "");
    }

    #[test]
    fn other_encodings_are_refused_with_the_line_number() {
        let refusal = |bytes: &[u8]| read_text(bytes, 100).unwrap_err().to_string();
        let latin = b"a = 1\nname = \"M\xfcller\"\n";
        assert_eq!(refusal(latin), "line 2 is not UTF-8; save the file as UTF-8");
        let unmarked = &utf16("a = 1\n", u16::to_le_bytes)[2..];
        assert_eq!(refusal(unmarked), "line 1 is not UTF-8; save the file as UTF-8");
        let cut = &utf16("ab", u16::to_le_bytes)[..5];
        assert!(refusal(cut).contains("save the file as UTF-8"));
        assert!(
            refusal(b"\xff\xfe\x00\xd8").contains("save the file as UTF-8"),
            "a lone surrogate must fail"
        );
    }

    #[test]
    fn too_large_and_missing_files_are_refused() {
        assert!(read_text(&[b' '; 101][..], 100).is_err());
        let refusal = read_text_file("/nowhere/network.toml".as_ref()).unwrap_err();
        assert_eq!(refusal.to_string(), "reading /nowhere/network.toml");
    }
}
