//! Greetings, frames, and connections that do not behave.

use component::limits::{COMMAND_BYTES, CORRELATION_ID_BYTES, REQUEST_BYTES};
use component::proto::{MessageType, Outcome, PlainResponse, StateGetRequest};
use tests::zmtp::{COMMAND, Peer, frame, message, opening, opening_2};

use super::common::Port;

fn expect_service(peer: &mut Peer) {
    assert_eq!(peer.call::<PlainResponse>(MessageType::Unsubscribe, &()).status(), Outcome::Ok);
}

#[test]
fn a_greeting_may_come_in_pieces_and_pings_are_answered() {
    let port = Port::open(&[]);
    for minor in [0, 1] {
        let (mut peer, bytes) = (Peer::silent(port.address), opening(minor));
        // Like libzmq, which waits for our signature and version before it goes on.
        peer.write(&bytes[..10]);
        assert_eq!(peer.read(11)[10], 3);
        peer.write(&bytes[10..11]);
        assert_eq!(peer.read(53)[..6], *b"\0NULL\0");
        bytes[11..].iter().for_each(|byte| peer.write(&[*byte]));
        peer.expect_ready();
        peer.write(
            &[frame(COMMAND, b"\x05OTHER"), frame(0, b""), frame(COMMAND, b"\x04PING\0\x09echo")].concat(),
        );
        assert_eq!(peer.frame(), (COMMAND, b"\x04PONGecho".to_vec()));
        expect_service(&mut peer);
    }
}

#[test]
fn a_peer_of_zmtp_2_is_served_and_its_identity_is_no_request() {
    let port = Port::open(&[]);
    let mut peer = Peer::silent(port.address);
    opening_2().iter().for_each(|byte| peer.write(&[*byte]));
    assert_eq!(peer.read(14)[9..], *b"\x7f\x03\x06\0\0");
    expect_service(&mut peer);
}

#[test]
fn garbage_and_large_frames_end_the_connection_at_once() {
    // No time limit can end these connections.
    let hour = "3600000";
    let port = Port::open(&[("api.limits.header_timeout_ms", hour), ("api.limits.body_timeout_ms", hour)]);
    let greeted = |bytes: &[u8]| [&opening(0), bytes].concat();
    let announced =
        |flags: u8, len: usize| greeted(&[&[flags | 2][..], &(len as u64).to_be_bytes()].concat());
    let mut curve = opening(0);
    curve[12..17].copy_from_slice(b"CURVE");
    for bytes in [
        b"G".to_vec(),
        b"\xff\0\0\0\0\0\0\0\x01\x7f\0".to_vec(),
        [&opening_2()[..12], &[2], &(COMMAND_BYTES as u64 + 1).to_be_bytes()].concat(),
        [&opening_2()[..], &[2], &u64::MAX.to_be_bytes()].concat(),
        curve,
        [&opening(0)[..64], &frame(0, b"\x05READY")].concat(),
        greeted(&[0x80]),
        greeted(&frame(0, b"\xff\xff")),
        greeted(&message(MessageType::Unsubscribe, &"i".repeat(CORRELATION_ID_BYTES + 1), Vec::new())),
        announced(0, usize::MAX),
        announced(0, ledger_types::limits::REST_BODY_BYTES + 1),
        announced(COMMAND, COMMAND_BYTES + 1),
    ] {
        let mut peer = Peer::silent(port.address);
        peer.write(&bytes);
        peer.expect_end();
    }
    expect_service(&mut port.connect());
    port.await_metric("connections", 0);
}

#[test]
fn an_idle_connection_stays_but_an_unfinished_greeting_or_frame_loses_its_place() {
    let limits =
        ["header_timeout_ms", "body_timeout_ms", "idle_timeout_ms"].map(|it| format!("api.limits.{it}"));
    let mut settings: Vec<_> = limits.iter().map(|key| (key.as_str(), "400")).collect();
    settings.push(("api.limits.connections", "2"));
    let port = Port::open(&settings);
    let mut idle = port.connect();
    let mut nameless = Peer::silent(port.address);
    nameless.write(&opening_2()[..12]);
    nameless.expect_end();
    let silent = Peer::silent(port.address);
    // It is accepted only when the silent one has gone.
    let mut halting = port.connect();
    silent.expect_end();
    halting.write(&[0, 5, 1]);
    halting.expect_end();
    expect_service(&mut idle);
}

#[test]
fn other_and_malformed_requests_get_their_answer_type_with_an_error() {
    let port = Port::open(&[]);
    let mut peer = port.connect();
    assert_eq!(peer.call::<PlainResponse>(MessageType::StateCurrent, &()).status(), Outcome::Refused);
    for kind in [1, 102, 104, 106, 108, 110, 112, 116, 118, 120, 122, 124, 127, 128, 500, 505] {
        assert_eq!(
            peer.call_with::<PlainResponse>(kind.try_into().unwrap(), vec![0xff]).status(),
            Outcome::Refused
        );
    }
    let large = StateGetRequest { address: "a".repeat(REQUEST_BYTES), ..Default::default() };
    assert_eq!(peer.call::<PlainResponse>(MessageType::StateGet, &large).status(), Outcome::Refused);
}
