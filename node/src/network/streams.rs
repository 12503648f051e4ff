//! The streams of one connection: one for each kind of frame, one for vitals and one for questions. Each is opened by
//! the side that sends on it.

use std::collections::VecDeque;
use std::convert::Infallible;
use std::future::{Ready, ready};
use std::sync::Arc;
use std::task::{Context, Poll};

use consensus::Message;
use ledger_types::NetworkId;
use libp2p::core::upgrade::{InboundUpgrade, OutboundUpgrade, UpgradeInfo};
use libp2p::swarm::handler::{
    ConnectionEvent, DialUpgradeError, FullyNegotiatedInbound, FullyNegotiatedOutbound,
};
use libp2p::swarm::{
    ConnectionHandler, ConnectionHandlerEvent, InvalidProtocol, Stream, StreamProtocol, StreamUpgradeError,
    SubstreamProtocol,
};

/// The kind of a frame. Each kind has a stream of its own, so that blocks and batches never delay a vote.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum StreamKind {
    /// Votes, certificates, proposals, requests and heartbeats.
    Consensus,
    /// Responses that carry entries or runs of blocks. They can be several megabytes long. Also the requests
    /// for compact runs, whose inventories would delay a vote.
    Blocks,
    /// Acknowledgements of the receiver's outbox.
    Batches,
    /// The frames of the sender's outbox.
    Outbox,
}

impl StreamKind {
    /// The stream on which a message travels.
    pub(crate) fn of(message: &Message) -> Self {
        match message {
            Message::Entries(_) | Message::Run(_) | Message::Fetch(_) => Self::Blocks,
            _ => Self::Consensus,
        }
    }
}

/// What a stream carries.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum StreamUse {
    Frames(StreamKind),
    Vitals,
    /// A link works without this stream. It also carries the answers.
    Questions,
}

/// The protocol name of each kind of stream. Each name ends with the protocol's version number.
const NAMES: [(StreamUse, &str); 6] = [
    (StreamUse::Frames(StreamKind::Consensus), "/dgt/consensus/1"),
    (StreamUse::Frames(StreamKind::Blocks), "/dgt/blocks/1"),
    (StreamUse::Frames(StreamKind::Batches), "/dgt/batches/1"),
    (StreamUse::Frames(StreamKind::Outbox), "/dgt/outbox/1"),
    (StreamUse::Vitals, "/dgt/vitals/1"),
    (StreamUse::Questions, "/dgt/private/1"),
];
/// Maximum number of streams waiting to be handled. An honest peer never exceeds it, so any excess streams are closed.
const MOST_WAITING: usize = 2 * NAMES.len();

/// The protocol names of the streams in a network. Cheap to clone.
#[derive(Clone, Debug)]
pub(super) struct Names(Arc<[(StreamUse, StreamProtocol)]>);

impl Names {
    /// If `bound_to` is set, that network id is appended to the names. This is for transports whose handshake does not
    /// check the network id.
    pub(super) fn new(bound_to: Option<NetworkId>) -> Result<Self, InvalidProtocol> {
        let named = NAMES.map(|(way, name)| {
            let name = bound_to.map_or_else(|| name.to_owned(), |network| format!("{name}/{network}"));
            Ok((way, StreamProtocol::try_from_owned(name)?))
        });
        Ok(Self(named.into_iter().collect::<Result<_, InvalidProtocol>>()?))
    }
}

/// The result of opening a stream. A peer refuses a stream whose protocol name it does not know.
#[derive(Debug)]
pub(super) enum StreamOutcome {
    Opened {
        way: StreamUse,
        is_inbound: bool,
        stream: Stream,
    },
    Refused,
    /// The peer is of this network, but refuses the stream of vitals.
    WithoutVitals,
}

/// Tells a connection to open its streams.
#[derive(Clone, Copy, Debug)]
pub(super) struct Open;

/// Opens and accepts streams.
#[derive(Debug)]
pub(super) struct Streams {
    names: Names,
    wanted: VecDeque<StreamUse>,
    outcomes: VecDeque<StreamOutcome>,
    /// Whether the peer has accepted any stream. With QUIC, a peer of another network refuses all of them.
    has_accepted: bool,
    has_refused_vitals: bool,
}

/// Negotiates the kind of a stream: `way` if it is set, otherwise whichever kind the peer requests.
#[derive(Clone, Debug)]
pub(super) struct Agree {
    names: Names,
    way: Option<StreamUse>,
}

impl UpgradeInfo for Agree {
    type Info = StreamProtocol;
    type InfoIter = Vec<StreamProtocol>;

    fn protocol_info(&self) -> Vec<StreamProtocol> {
        let is_meant = |way: &StreamUse| self.way.is_none_or(|meant| meant == *way);
        self.names.0.iter().filter(|(way, _)| is_meant(way)).map(|(_, name)| name.clone()).collect()
    }
}

impl Agree {
    fn on(
        self,
        stream: Stream,
        name: &StreamProtocol,
    ) -> Ready<Result<(Option<StreamUse>, Stream), Infallible>> {
        let way = self.names.0.iter().find(|(_, known)| known == name).map(|(way, _)| *way);
        ready(Ok((way, stream)))
    }
}

impl InboundUpgrade<Stream> for Agree {
    type Output = (Option<StreamUse>, Stream);
    type Error = Infallible;
    type Future = Ready<Result<Self::Output, Infallible>>;

    fn upgrade_inbound(self, stream: Stream, name: StreamProtocol) -> Self::Future {
        self.on(stream, &name)
    }
}

impl OutboundUpgrade<Stream> for Agree {
    type Output = (Option<StreamUse>, Stream);
    type Error = Infallible;
    type Future = Ready<Result<Self::Output, Infallible>>;

    fn upgrade_outbound(self, stream: Stream, name: StreamProtocol) -> Self::Future {
        self.on(stream, &name)
    }
}

impl Streams {
    /// Creates a handler that opens no streams until it receives [`Open`].
    pub(super) fn new(names: Names) -> Self {
        Self {
            names,
            wanted: VecDeque::new(),
            outcomes: VecDeque::new(),
            has_accepted: false,
            has_refused_vitals: false,
        }
    }

    fn take(&mut self, is_inbound: bool, (way, stream): (Option<StreamUse>, Stream)) {
        if let Some(way) = way {
            self.tell(StreamOutcome::Opened { way, is_inbound, stream });
        }
    }

    fn tell(&mut self, outcome: StreamOutcome) {
        if self.outcomes.len() < MOST_WAITING {
            self.outcomes.push_back(outcome);
        }
    }
}

impl ConnectionHandler for Streams {
    type FromBehaviour = Open;
    type ToBehaviour = StreamOutcome;
    type InboundProtocol = Agree;
    type OutboundProtocol = Agree;
    type InboundOpenInfo = ();
    type OutboundOpenInfo = StreamUse;

    fn listen_protocol(&self) -> SubstreamProtocol<Agree> {
        SubstreamProtocol::new(Agree { names: self.names.clone(), way: None }, ())
    }

    fn connection_keep_alive(&self) -> bool {
        // Keep idle connections alive: the connection manager decides when to close them.
        true
    }

    fn poll(&mut self, _: &mut Context<'_>) -> Poll<ConnectionHandlerEvent<Agree, StreamUse, StreamOutcome>> {
        if let Some(outcome) = self.outcomes.pop_front() {
            return Poll::Ready(ConnectionHandlerEvent::NotifyBehaviour(outcome));
        }
        match self.wanted.pop_front() {
            Some(way) => {
                let agree = Agree { names: self.names.clone(), way: Some(way) };
                let protocol = SubstreamProtocol::new(agree, way);
                Poll::Ready(ConnectionHandlerEvent::OutboundSubstreamRequest { protocol })
            }
            None => Poll::Pending,
        }
    }

    fn on_behaviour_event(&mut self, Open: Open) {
        self.wanted.extend(NAMES.map(|(way, _)| way));
    }

    fn on_connection_event(&mut self, event: ConnectionEvent<'_, Agree, Agree, (), StreamUse>) {
        match event {
            ConnectionEvent::FullyNegotiatedInbound(FullyNegotiatedInbound { protocol, .. }) => {
                self.take(true, protocol);
            }
            ConnectionEvent::FullyNegotiatedOutbound(FullyNegotiatedOutbound { protocol, .. }) => {
                self.has_accepted = true;
                self.take(false, protocol);
            }
            ConnectionEvent::DialUpgradeError(DialUpgradeError {
                error: StreamUpgradeError::NegotiationFailed,
                info: StreamUse::Frames(StreamKind::Consensus | StreamKind::Blocks | StreamKind::Batches),
            }) => self.tell(StreamOutcome::Refused),
            ConnectionEvent::DialUpgradeError(DialUpgradeError {
                error: StreamUpgradeError::NegotiationFailed,
                info: StreamUse::Vitals,
            }) => self.has_refused_vitals = true,
            // Nothing else would notice that a link lacks its stream for blocks or batches.
            ConnectionEvent::DialUpgradeError(DialUpgradeError {
                error: StreamUpgradeError::Timeout,
                info,
            }) => {
                self.wanted.push_back(info);
            }
            // If opening a stream fails for another reason, the link stays down until the peer drops the
            // silent connection.
            _ => {}
        }
        if self.has_accepted && std::mem::take(&mut self.has_refused_vitals) {
            self.tell(StreamOutcome::WithoutVitals);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{
        ConnectionEvent, ConnectionHandler as _, DialUpgradeError, Names, StreamKind, StreamUpgradeError,
        StreamUse, Streams,
    };

    #[test]
    fn a_stream_that_did_not_open_in_time_is_opened_again() {
        let mut streams = Streams::new(Names::new(None).unwrap());
        let info = StreamUse::Frames(StreamKind::Blocks);
        let error = StreamUpgradeError::Timeout;
        streams.on_connection_event(ConnectionEvent::DialUpgradeError(DialUpgradeError { info, error }));
        assert_eq!(streams.wanted, [info]);
    }
}
