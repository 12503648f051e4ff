//! Blobs, and the conversions between them and text.

use data_encoding::{BASE64, HEXLOWER, HEXLOWER_PERMISSIVE};
use rusqlite::Connection;
use sha2::{Digest as _, Sha256};

use crate::select::functions::signature::{cast, function, operator};
use crate::select::functions::{Computed, Signature, define, string};
use crate::select::types::SqlType::{Blob, Text};
use crate::sqlite::excerpt;

pub(super) const SIGNATURES: &[Signature] = &[
    operator("||", &[Blob, Blob], Blob, "CAST($1 || $2 AS BLOB)"),
    function("encode", &[Blob, Text], Text, "encode($1, $2)"),
    function("decode", &[Text, Text], Blob, "decode($1, $2)"),
    function("convert_from", &[Blob, Text], Text, "convert_from($1, $2)"),
    function("convert_to", &[Text, Text], Blob, "convert_to($1, $2)"),
    function("sha256", &[Blob], Blob, "sha256($1)"),
    // SQLite's `hex` makes an empty text of NULL, and its `unhex` makes NULL of a typo.
    function("hex", &[Text], Text, "_hex($1)").extension(),
    function("hex", &[Blob], Text, "_hex($1)").extension(),
    function("unhex", &[Text], Blob, "_unhex($1)").extension(),
    cast("blob", &[Blob], Blob, "$1"),
    cast("blob", &[Text], Blob, "_blob($1)"),
    cast("text", &[Blob], Text, r"'\x' || encode($1, 'hex')"),
];

/// PostgreSQL ends a line of base64 after this many bytes.
const BASE64_LINE_BYTES: usize = 57;

pub(super) fn register(db: &Connection) -> rusqlite::Result<()> {
    define(db, "encode", 2..=2, |call| {
        let bytes = call.get_raw(0).as_blob()?;
        Ok(match Encoding::named(string(call, 1)?)? {
            Encoding::Hex => HEXLOWER.encode(bytes),
            Encoding::Base64 => to_base64(bytes),
        })
    })?;
    define(db, "decode", 2..=2, |call| match Encoding::named(string(call, 1)?)? {
        Encoding::Hex => from_hex(string(call, 0)?),
        Encoding::Base64 => from_base64(string(call, 0)?),
    })?;
    define(db, "convert_from", 2..=2, |call| {
        check_charset(string(call, 1)?)?;
        match str::from_utf8(call.get_raw(0).as_blob()?) {
            Ok(text) if !text.contains('\0') => Ok(text.to_owned()),
            _ => Err("the bytes are not text in UTF-8".into()),
        }
    })?;
    define(db, "convert_to", 2..=2, |call| {
        check_charset(string(call, 1)?)?;
        Ok(call.get_raw(0).as_bytes()?.to_vec())
    })?;
    define(db, "sha256", 1..=1, |call| Ok(Sha256::digest(call.get_raw(0).as_blob()?).to_vec()))?;
    define(db, "_hex", 1..=1, |call| Ok(HEXLOWER.encode(call.get_raw(0).as_bytes()?).to_ascii_uppercase()))?;
    define(db, "_unhex", 1..=1, |call| {
        let text = string(call, 0)?;
        from_hex(text.strip_prefix(r"\x").unwrap_or(text))
    })?;
    define(db, "_blob", 1..=1, |call| from_text(string(call, 0)?))
}

enum Encoding {
    Hex,
    Base64,
}

impl Encoding {
    fn named(name: &str) -> Computed<Self> {
        if name.eq_ignore_ascii_case("hex") {
            Ok(Self::Hex)
        } else if name.eq_ignore_ascii_case("base64") {
            Ok(Self::Base64)
        } else {
            Err(format!("the format must be 'hex' or 'base64', not {}", excerpt(name)).into())
        }
    }
}

fn check_charset(name: &str) -> Computed<()> {
    if !name.eq_ignore_ascii_case("UTF8") && !name.eq_ignore_ascii_case("UTF-8") {
        return Err(format!("the encoding must be 'UTF8', not {}", excerpt(name)).into());
    }
    Ok(())
}

fn from_hex(text: &str) -> Computed<Vec<u8>> {
    let bytes = HEXLOWER_PERMISSIVE.decode(text.as_bytes());
    Ok(bytes.map_err(|_| format!("{} is not pairs of hex digits", excerpt(text)))?)
}

fn to_base64(bytes: &[u8]) -> String {
    let mut text = String::new();
    for line in bytes.chunks(BASE64_LINE_BYTES) {
        BASE64.encode_append(line, &mut text);
        if line.len() == BASE64_LINE_BYTES {
            text.push('\n');
        }
    }
    text
}

fn from_base64(text: &str) -> Computed<Vec<u8>> {
    let digits = text.replace([' ', '\t', '\r', '\n'], "");
    // The library goes on after padding, and PostgreSQL does so in another way.
    let has_inner_padding = digits.trim_end_matches('=').contains('=');
    match BASE64.decode(digits.as_bytes()) {
        Ok(bytes) if !has_inner_padding => Ok(bytes),
        _ => Err(format!("{} is not base64", excerpt(text)).into()),
    }
}

/// Text stands for its own bytes, unless it begins with `\x`. But results show a blob as bare hex, so whoever writes
/// `'0a'` may well mean one byte, where PostgreSQL reads two.
fn from_text(text: &str) -> Computed<Vec<u8>> {
    if let Some(digits) = text.strip_prefix(r"\x") {
        return from_hex(digits);
    }
    let looks_like_hex =
        !text.is_empty() && text.len().is_multiple_of(2) && text.bytes().all(|byte| byte.is_ascii_hexdigit());
    if looks_like_hex || text.contains('\\') {
        let reason = format!(
            "{} has two readings as a BLOB; write unhex(...) for hex digits, or convert_to(..., 'UTF8') for \
             the bytes of a text",
            excerpt(text)
        );
        return Err(reason.into());
    }
    Ok(text.as_bytes().to_vec())
}
