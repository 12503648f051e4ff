//! Rows in the binary format of PostgreSQL's COPY. Encoding needs no connection, so a thread can prepare the next rows
//! while the server stores the previous ones.

use std::borrow::Cow;
use std::pin::pin;

use bytes::{BufMut as _, Bytes};
use data_encoding::HEXLOWER;
use futures_util::SinkExt as _;
use tokio_postgres::Transaction;
use tokio_postgres::types::Type;
use txfamilies::container::timestamp;

use crate::error::Result;

/// The COPY file header: the signature, an empty flags field and an empty header extension.
const HEADER: &[u8] = b"PGCOPY\n\xff\r\n\0\0\0\0\0\0\0\0\0";
const TRAILER: &[u8] = b"\xff\xff";
const JSONB_VERSION: u8 = 1;
/// PostgreSQL counts time from the year 2000.
const YEAR_2000_MS: i64 = 946_684_800_000;
/// The size limit of a COPY message. The server cannot start storing a message's rows until it has received the whole
/// message, so small messages let it start sooner.
const MESSAGE_BYTES: usize = 64 * 1024;

#[derive(Clone, Copy)]
pub(crate) enum CopyField<'a> {
    Null,
    Integer(i32),
    Bigint(i64),
    TimeMs(u64),
    Text(&'a str),
    Hex(&'a [u8]),
    Bytea(&'a [u8]),
    /// Must not contain NUL.
    Jsonb(&'a serde_json::Value),
    Texts(&'a [Option<String>]),
}

impl CopyField<'_> {
    fn write(self, out: &mut Vec<u8>) {
        out.put_i32(-1);
        let start = out.len();
        match self {
            Self::Null => return,
            Self::Integer(number) => out.put_i32(number),
            Self::Bigint(number) => out.put_i64(number),
            Self::TimeMs(ms) => {
                let ms = ms.min(timestamp::RANGE.end().cast_unsigned()).cast_signed();
                out.put_i64((ms - YEAR_2000_MS) * 1000);
            }
            Self::Text(text) => out.put_slice(without_nul(text).as_bytes()),
            Self::Hex(bytes) => {
                out.resize(start + 2 * bytes.len(), 0);
                HEXLOWER.encode_mut(bytes, &mut out[start..]);
            }
            Self::Bytea(bytes) => out.put_slice(bytes),
            Self::Jsonb(value) => {
                out.put_u8(JSONB_VERSION);
                serde_json::to_writer(&mut *out, value)
                    .expect("invariant: writing to a vector does not fail");
            }
            Self::Texts(texts) => {
                let dimensions = 1;
                let has_null = texts.contains(&None).into();
                let lower_bound = 1;
                let header = [dimensions, has_null, Type::TEXT.oid(), texts.len() as u32, lower_bound];
                out.extend(header.into_iter().flat_map(u32::to_be_bytes));
                texts.iter().for_each(|text| text.as_deref().map_or(Self::Null, Self::Text).write(out));
            }
        }
        let length = (out.len() - start) as u32;
        out[start - 4..start].copy_from_slice(&length.to_be_bytes());
    }
}

/// Replaces NUL with U+FFFD, because PostgreSQL's `text` type cannot store NUL.
pub(crate) fn without_nul(text: &str) -> Cow<'_, str> {
    if text.contains('\0') { text.replace('\0', "\u{fffd}").into() } else { text.into() }
}

#[derive(Default)]
pub(crate) struct CopyRows(Vec<u8>);

impl CopyRows {
    pub(crate) fn push(&mut self, fields: &[CopyField<'_>]) {
        self.0.put_u16(fields.len() as u16);
        fields.iter().for_each(|field| field.write(&mut self.0));
    }
}

/// Adds rows to a table in the `ledger` schema.
pub(crate) async fn copy(database: &Transaction<'_>, table: &str, parts: &[&CopyRows]) -> Result<()> {
    if parts.iter().all(|rows| rows.0.is_empty()) {
        return Ok(());
    }
    let mut sink = pin!(database.copy_in(&format!("COPY ledger.{table} FROM STDIN (FORMAT binary)")).await?);
    let messages = parts.iter().flat_map(|rows| rows.0.chunks(MESSAGE_BYTES));
    for message in [HEADER].into_iter().chain(messages).chain([TRAILER]) {
        sink.feed(Bytes::copy_from_slice(message)).await?;
    }
    sink.finish().await?;
    Ok(())
}
