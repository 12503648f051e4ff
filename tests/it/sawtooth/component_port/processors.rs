//! The node's side of the protocol with transaction processors.

use std::fmt::Display;
use std::time::Duration;

use component::Registration;
use component::limits::{
    GET_BYTES, NAMESPACES, PROCESSOR_PATIENCE, REGISTRATIONS, REGISTRATIONS_PER_CONNECTION,
};
use component::proto::process_response::Status;
use component::proto::register_request::HeaderStyle;
use component::proto::{self, MessageType, Outcome, ProcessRequest, RegisterRequest, RegisterResponse};
use ledger_types::limits::STATE_VALUE_BYTES;
use ledger_types::processor::{ProcessorFailure, ProcessorVerdict, Processors as _};
use prost::Message as _;
use tests::load::signed;
use tests::wait::until;
use tests::zmtp::{Peer, context_request, message};
use txfamilies::UnsignedTransaction;

use super::common::{LONG, Port, address};

fn offer(family: &str) -> RegisterRequest {
    let namespaces = vec!["f111ed".to_owned()];
    RegisterRequest { family: family.to_owned(), version: "1.0".to_owned(), namespaces, ..Default::default() }
}

fn register(peer: &mut Peer, offer: &RegisterRequest) -> Outcome {
    peer.call::<RegisterResponse>(MessageType::Register, offer).status()
}

fn processor(port: &Port) -> Peer {
    let mut peer = port.connect();
    assert_eq!(register(&mut peer, &offer("jar")), Outcome::Ok);
    peer
}

fn bake() -> UnsignedTransaction {
    UnsignedTransaction::new("jar", "1.0", &[address(1), address(2)], b"bake".to_vec())
}

/// The next request, and its correlation id.
fn question(peer: &mut Peer) -> (ProcessRequest, String) {
    let message = peer.receive();
    assert_eq!(message.message_type(), MessageType::Process);
    (ProcessRequest::decode(message.content).unwrap(), message.correlation_id)
}

fn conclude(peer: &mut Peer, id: &str, status: Status, message: &str) {
    let result = proto::ProcessResponse { status: status.into(), message: message.to_owned() };
    peer.send(MessageType::ProcessResponse, id, &result);
}

fn set(peer: &mut Peer, context_id: &str, address: impl Display) -> proto::ContextResponse {
    set_to(peer, context_id, address, b"oat")
}

fn set_to(peer: &mut Peer, context_id: &str, address: impl Display, data: &[u8]) -> proto::ContextResponse {
    let entry = proto::StateEntry { address: format!("{address}"), data: data.to_vec().into() };
    peer.call_with(MessageType::ContextSet, context_request(context_id, &[entry.encode_to_vec()]))
}

fn await_served(port: &Port, expected: bool) {
    let served = port.node.processors().served();
    let key = ("jar".to_owned(), "1.0".to_owned());
    until("the family is served", || served.borrow().contains(&key), |it| *it == expected);
    assert_eq!(port.node.processors().serves("jar", "1.0"), expected);
}

#[test]
fn requests_are_relayed_to_the_context_and_refusals_leave_the_verdict_to_the_processor() {
    let port = Port::open(&[]);
    let mut peer = processor(&port);
    let asking = port.ask(&bake(), LONG);
    let (request, id) = question(&mut peer);
    let sent = signed(&[bake()]).transactions.remove(0);
    assert_eq!((&request.header, &request.payload), (&sent.header, &sent.payload));
    assert_eq!((&request.signature, request.header_bytes.len()), (&sent.header_signature, 0));
    let context = &request.context_id;
    let [one, two] = [1, 2].map(|number| address(number).to_string());

    for address in [&one, &two] {
        assert_eq!(set(&mut peer, context, address).addresses, [address.as_str()]);
    }
    let deleted: proto::ContextResponse =
        peer.call_with(MessageType::ContextDelete, context_request(context, &[&two]));
    assert_eq!((deleted.status(), &deleted.addresses[..]), (Outcome::Ok, std::slice::from_ref(&two)));
    let got: proto::ContextGetResponse =
        peer.call_with(MessageType::ContextGet, context_request(context, &[&two, &one]));
    let entries: Vec<_> = got.entries.iter().map(|entry| (&entry.address, &entry.data[..])).collect();
    assert_eq!(entries, [(&two, &b""[..]), (&one, b"oat")]);

    for refused in [address(3).to_string(), one.to_uppercase(), "f111ed".to_owned()] {
        assert_eq!(set(&mut peer, context, &refused).status(), Outcome::Refused, "{refused}");
        let got: proto::ContextGetResponse =
            peer.call_with(MessageType::ContextGet, context_request(context, &[refused]));
        assert_eq!(got.status(), Outcome::Refused);
    }
    assert_eq!(set(&mut peer, "another context", &two).status(), Outcome::Refused);
    let mut stranger = port.connect();
    assert_eq!(set(&mut stranger, context, &two).status(), Outcome::Refused);

    conclude(&mut peer, "another request", Status::InvalidTransaction, "");
    conclude(&mut peer, &id, Status::Ok, "");
    let asked = asking.join().unwrap();
    assert_eq!(asked.outcome, Ok(ProcessorVerdict::Valid));
    assert!(asked.context.state().keys().eq([&address(1)]));
    assert_eq!(set(&mut peer, context, &two).status(), Outcome::Refused);
}

#[test]
fn a_get_of_too_many_bytes_is_refused() {
    let port = Port::open(&[]);
    let mut peer = processor(&port);
    let asking = port.ask(&bake(), LONG);
    let (ProcessRequest { context_id, .. }, id) = question(&mut peer);
    assert_eq!(set_to(&mut peer, &context_id, address(1), &vec![7; STATE_VALUE_BYTES]).status(), Outcome::Ok);
    let most = GET_BYTES / STATE_VALUE_BYTES;
    for (count, expected) in [(most + 1, (Outcome::Refused, 0)), (most, (Outcome::Ok, most))] {
        let request = context_request(&context_id, &vec![address(1).to_string(); count]);
        let got: proto::ContextGetResponse = peer.call_with(MessageType::ContextGet, request);
        assert_eq!((got.status(), got.entries.len()), expected);
    }
    conclude(&mut peer, &id, Status::Ok, "");
    assert_eq!(asking.join().unwrap().outcome, Ok(ProcessorVerdict::Valid));
}

#[test]
fn clients_that_hold_all_memory_do_not_hold_up_a_processor() {
    const BUDGET: u64 = 1 << 20;
    let budget = BUDGET.to_string();
    let port = Port::open(&[
        ("api.limits.body_bytes", budget.as_str()),
        ("api.limits.bodies_bytes", budget.as_str()),
        ("api.limits.body_timeout_ms", "3600000"),
    ]);
    // The node reads the unfinished frame right after it has answered the request before it.
    let mut client = port.connect();
    let request = message(MessageType::Unsubscribe, "first", Vec::new());
    client.write(&[&request[..], &[2], &BUDGET.to_be_bytes()].concat());
    client.receive();

    let mut peer = processor(&port);
    let asking = port.ask(&bake(), LONG);
    let (request, id) = question(&mut peer);
    assert_eq!(set_to(&mut peer, &request.context_id, address(1), &vec![7; 100_000]).status(), Outcome::Ok);
    conclude(&mut peer, &id, Status::Ok, "");
    assert_eq!(asking.join().unwrap().outcome, Ok(ProcessorVerdict::Valid));
}

#[test]
fn only_ok_and_invalid_are_verdicts() {
    let port = Port::open(&[]);
    assert_eq!(port.ask(&bake(), LONG).join().unwrap().outcome, Err(ProcessorFailure::Absent));
    let mut peer = processor(&port);
    let internal = |text: &str| Err(ProcessorFailure::Internal(text.to_owned()));
    for (status, message, expected) in [
        (Status::InvalidTransaction, "€".repeat(400), Ok(ProcessorVerdict::Invalid("€".repeat(341)))),
        (Status::InternalError, "no\x1b[2Joven".to_owned(), internal("no [2Joven")),
        (Status::Unset, String::new(), internal("its answer has no status")),
    ] {
        let asking = port.ask(&bake(), LONG);
        let (_, id) = question(&mut peer);
        conclude(&mut peer, &id, status, &message);
        assert_eq!(asking.join().unwrap().outcome, expected);
    }
    let asking = port.ask(&bake(), LONG);
    question(&mut peer);
    drop(peer);
    assert_eq!(asking.join().unwrap().outcome, Err(ProcessorFailure::Disconnected));
    await_served(&port, false);
}

#[test]
fn a_silent_processor_is_absent_until_it_answers_and_its_late_answer_is_discarded() {
    let port = Port::open(&[]);
    let mut peer = processor(&port);
    assert_eq!(
        port.ask(&bake(), PROCESSOR_PATIENCE / 2).join().unwrap().outcome,
        Err(ProcessorFailure::Silent)
    );
    let (expired, expired_id) = question(&mut peer);
    // The next caller waits for the processor, but not for its own deadline.
    assert_eq!(port.ask(&bake(), Duration::MAX).join().unwrap().outcome, Err(ProcessorFailure::Absent));
    await_served(&port, false);
    assert!(!port.node.processors().registrations()[0].is_answering);
    assert_eq!(set(&mut peer, &expired.context_id, address(1)).status(), Outcome::Refused);
    conclude(&mut peer, &expired_id, Status::InvalidTransaction, "unauthorized");
    await_served(&port, true);

    let asking = port.ask(&bake(), LONG);
    let (request, id) = question(&mut peer);
    assert!(request.context_id != expired.context_id && id != expired_id);
    conclude(&mut peer, &expired_id, Status::InvalidTransaction, "unauthorized");
    conclude(&mut peer, &id, Status::Ok, "");
    assert_eq!(asking.join().unwrap().outcome, Ok(ProcessorVerdict::Valid));

    let other = Port::open(&[]);
    let mut peer = processor(&other);
    let asking = other.ask(&bake(), LONG);
    assert_ne!(question(&mut peer).0.context_id, expired.context_id, "another run has other ids");
    other.node.stop().unwrap();
    assert_eq!(asking.join().unwrap().outcome, Err(ProcessorFailure::Disconnected));
}

#[test]
#[ignore = "timed; mostly idle"]
fn the_end_of_the_callers_time_does_not_make_a_processor_absent() {
    let port = Port::open(&[]);
    let mut peer = processor(&port);
    let served = port.node.processors().served();
    assert_eq!(port.ask(&bake(), Duration::ZERO).join().unwrap().outcome, Err(ProcessorFailure::Silent));
    assert_eq!(
        port.ask(&bake(), PROCESSOR_PATIENCE / 10).join().unwrap().outcome,
        Err(ProcessorFailure::Silent)
    );
    let asking = port.ask(&bake(), LONG);
    for status in [Status::InvalidTransaction, Status::Ok] {
        let (_, id) = question(&mut peer);
        conclude(&mut peer, &id, status, "");
    }
    assert_eq!(asking.join().unwrap().outcome, Ok(ProcessorVerdict::Valid));
    assert!(!served.has_changed().unwrap());
}

#[test]
fn the_newest_idle_connection_is_asked_and_may_finish_after_unregistering() {
    let port = Port::open(&[]);
    let mut older = processor(&port);
    let mut newer = port.connect();
    let raw = RegisterRequest { protocol_version: 1, header_style: HeaderStyle::Raw.into(), ..offer("jar") };
    assert_eq!(newer.call::<RegisterResponse>(MessageType::Register, &raw).protocol_version, 1);
    let RegisterRequest { family, version, namespaces, .. } = raw;
    let expected = Registration { family, version, namespaces, connections: 2, is_answering: true };
    assert_eq!(port.node.processors().registrations(), [expected]);

    let first = port.ask(&bake(), LONG);
    let (request, first_id) = question(&mut newer);
    assert_eq!((request.header.len(), &request.header_bytes), (0, &signed(&[bake()]).transactions[0].header));
    let second = port.ask(&bake(), LONG);
    let (_, second_id) = question(&mut older);
    for (peer, id, asking) in [(&mut newer, first_id, first), (&mut older, second_id, second)] {
        assert_eq!(peer.call::<proto::PlainResponse>(MessageType::Unregister, &()).status(), Outcome::Ok);
        conclude(peer, &id, Status::Ok, "");
        assert_eq!(asking.join().unwrap().outcome, Ok(ProcessorVerdict::Valid));
    }
    await_served(&port, false);
    assert_eq!(port.node.processors().registrations(), []);
}

#[test]
fn registrations_are_limited() {
    let port = Port::open(&[]);
    let mut peer = port.connect();
    for refused in [
        RegisterRequest { protocol_version: 2, ..offer("jar") },
        offer(&"j".repeat(129)),
        RegisterRequest { version: "1".repeat(33), ..offer("jar") },
        RegisterRequest { namespaces: vec![String::new(); NAMESPACES + 1], ..offer("jar") },
        RegisterRequest { namespaces: vec!["a".repeat(129)], ..offer("jar") },
    ] {
        assert_eq!(register(&mut peer, &refused), Outcome::Refused, "{refused:?}");
    }
    let mut full: Vec<_> =
        (0..REGISTRATIONS / REGISTRATIONS_PER_CONNECTION).map(|_| port.connect()).collect();
    for peer in &mut full {
        for number in (0..REGISTRATIONS_PER_CONNECTION).chain([0]) {
            assert_eq!(register(peer, &offer(&number.to_string())), Outcome::Ok);
        }
        assert_eq!(register(peer, &offer("jar")), Outcome::Refused);
    }
    assert_eq!(register(&mut peer, &offer("jar")), Outcome::Refused);
    assert_eq!(port.node.processors().registrations().len(), REGISTRATIONS_PER_CONNECTION);
}
