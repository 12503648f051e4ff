//! ZeroMQ's wire protocol, ZMTP 3.0 and 2.0, as far as a ROUTER socket with the mechanism NULL needs it.

use std::fmt::Display;
use std::io;

use bytes::Bytes;
use prost::Message as _;
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _};

use crate::limits::COMMAND_BYTES;
use crate::proto;

/// The flags of a frame. `MORE` is ignored, because each frame is a message of its own.
const MORE: u8 = 1;
const LONG: u8 = 2;
const COMMAND: u8 = 4;

const GREETING_BYTES: usize = 64;
/// The signature, the version and the mechanism. The rest of the greeting is zeros.
const GREETING: &[u8] = b"\xff\0\0\0\0\0\0\0\0\x7f\x03\0NULL";
/// Up to the byte with the version, all greetings have the same form.
const VERSION: usize = 10;
/// The version byte of ZMTP 2.0, which the released Java SDKs speak.
const VERSION_2: u8 = 1;
/// What follows the version in ZMTP 2.0: the socket type ROUTER, and a frame with an empty identity.
const ROUTER_2: &[u8] = b"\x06\0\0";
const MECHANISM: std::ops::Range<usize> = 12..32;
/// Commands begin with the length of their name.
const READY: &[u8] = b"\x05READY";
const PING: &[u8] = b"\x04PING";
const PONG: &[u8] = b"\x04PONG";
const ROUTER: &[u8] = b"\x0bSocket-Type\0\0\0\x06ROUTER";

/// The peer has broken the protocol or passed a limit, and loses its connection.
pub(crate) fn violation(reason: impl Display) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, reason.to_string())
}

/// Exchanges greetings and, in ZMTP 3, READY commands. The peer's properties, such as its identity, are ignored.
pub(crate) async fn greet(
    reader: &mut (impl AsyncRead + Unpin),
    writer: &mut (impl AsyncWrite + Unpin),
) -> io::Result<()> {
    // libzmq sends the rest of its greeting only when it has seen the beginning of ours.
    writer.write_all(&GREETING[..=VERSION]).await?;
    // Whoever leaves without a byte has only checked that the port is open, which is no violation.
    let first = reader.read_u8().await?;
    negotiate(first, reader, writer)
        .await
        .map_err(|error| violation(format_args!("the handshake failed: {error}")))
}

/// Each piece is checked as it arrives, because a peer that speaks something else may never send 64 bytes.
async fn negotiate(
    first: u8,
    reader: &mut (impl AsyncRead + Unpin),
    writer: &mut (impl AsyncWrite + Unpin),
) -> io::Result<()> {
    if first != GREETING[0] {
        return Err(violation("the peer does not speak ZeroMQ's protocol"));
    }
    let mut theirs = [0; GREETING_BYTES];
    reader.read_exact(&mut theirs[1..=VERSION]).await?;
    match (theirs[VERSION - 1] & 1, theirs[VERSION]) {
        (1, VERSION_2) => {
            writer.write_all(ROUTER_2).await?;
            let _socket_type = reader.read_u8().await?;
            let _identity = FrameHeader::read(reader, COMMAND_BYTES).await?.read_body(reader).await?;
            return Ok(());
        }
        (1, 3..) => {}
        _ => return Err(violation("the peer speaks neither ZMTP 2.0 nor 3")),
    }
    let mut ours = GREETING.to_vec();
    ours.resize(GREETING_BYTES, 0);
    writer.write_all(&ours[VERSION + 1..]).await?;
    reader.read_exact(&mut theirs[VERSION + 1..]).await?;
    if theirs[MECHANISM] != ours[MECHANISM] {
        return Err(violation("the peer wants a login or encryption, and this port has neither"));
    }
    writer.write_all(&command(READY, ROUTER)).await?;
    let header = FrameHeader::read(reader, COMMAND_BYTES).await?;
    match header.is_command && header.read_body(reader).await?.starts_with(READY) {
        true => Ok(()),
        false => Err(violation("the peer's first frame is not the command READY")),
    }
}

pub(crate) struct FrameHeader {
    pub(crate) is_command: bool,
    pub(crate) len: usize,
}

impl FrameHeader {
    /// Refuses a message of more than `most` bytes before any of it is read.
    pub(crate) async fn read(reader: &mut (impl AsyncRead + Unpin), most: usize) -> io::Result<Self> {
        let flags = reader.read_u8().await?;
        if flags & !(MORE | LONG | COMMAND) != 0 {
            return Err(violation(format_args!("a frame has the unknown flags {flags:#04x}")));
        }
        let len = if flags & LONG == 0 { reader.read_u8().await?.into() } else { reader.read_u64().await? };
        let is_command = flags & COMMAND != 0;
        let most = if is_command { COMMAND_BYTES } else { most };
        match usize::try_from(len) {
            Ok(len) if len <= most => Ok(Self { is_command, len }),
            _ => Err(violation(format_args!("a frame of {len} bytes exceeds the limit of {most}"))),
        }
    }

    pub(crate) async fn read_body(&self, reader: &mut (impl AsyncRead + Unpin)) -> io::Result<Bytes> {
        let mut body = vec![0; self.len];
        reader.read_exact(&mut body).await?;
        Ok(body.into())
    }
}

/// The frame that answers a command, if it needs an answer. A peer with heartbeats would otherwise disconnect.
pub(crate) fn answer_command(body: &[u8]) -> Option<Vec<u8>> {
    // Two bytes of time to live precede the context, which is echoed.
    Some(command(PONG, body.strip_prefix(PING)?.get(2..)?))
}

/// The frame of one message.
pub(crate) fn message(message_type: i32, correlation_id: String, content: Vec<u8>) -> Vec<u8> {
    let message = proto::Message { message_type, correlation_id, content: content.into() };
    let mut frame = begin_frame(0, message.encoded_len());
    message.encode(&mut frame).expect("invariant: a vector grows as needed");
    frame
}

fn command(name: &[u8], data: &[u8]) -> Vec<u8> {
    [&begin_frame(COMMAND, name.len() + data.len()), name, data].concat()
}

/// A header, in a vector with room for the body.
fn begin_frame(flags: u8, len: usize) -> Vec<u8> {
    let mut frame = Vec::with_capacity(1 + size_of::<u64>() + len);
    match u8::try_from(len) {
        Ok(len) => frame.extend([flags, len]),
        Err(_) => {
            frame.push(flags | LONG);
            frame.extend((len as u64).to_be_bytes());
        }
    }
    frame
}
