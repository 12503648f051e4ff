//! Decodes what a peer sends, and addresses the answers.

use std::io;

use api::service::BlockKey;
use bytes::Bytes;
use futures_util::FutureExt as _;
use prost::Message as _;

use crate::context::{ContextOperation, ContextRequest};
use crate::filters;
use crate::limits::{CORRELATION_ID_BYTES, REQUEST_BYTES};
use crate::proto::{self, MessageType, Outcome};
use crate::reads::Read;
use crate::zmtp::{self, FrameHeader, violation};

pub(crate) enum Request {
    Register(proto::RegisterRequest),
    Unregister,
    /// A processor's answer to the node's request.
    Result(proto::ProcessResponse),
    Context(ContextRequest),
    /// An encoded `BatchList`.
    Submit(Bytes),
    BatchStatus(proto::BatchStatusRequest),
    StateGet(proto::StateGetRequest),
    StateList(proto::StateListRequest),
    Read(Read),
    Peers,
    Status,
    Subscribe(proto::SubscribeRequest),
    Unsubscribe,
    /// A request of Sawtooth's clients that this port does not serve.
    Unsupported,
    /// A request whose content cannot be used, with the reason.
    Malformed(String),
}

/// What an answer must repeat of its request.
pub(crate) struct Envelope {
    pub(crate) kind: MessageType,
    pub(crate) correlation_id: String,
}

impl Request {
    /// Returns `None` for a message that no peer expects an answer to, such as the answer to a ping.
    pub(crate) fn decode(frame: Bytes) -> io::Result<Option<(Envelope, Self)>> {
        use MessageType as T;
        let message = proto::Message::decode(frame).map_err(violation)?;
        let kind = message.message_type();
        let proto::Message { correlation_id, content, .. } = message;
        if correlation_id.len() > CORRELATION_ID_BYTES {
            return Err(violation(format_args!(
                "a correlation id has more than {CORRELATION_ID_BYTES} bytes"
            )));
        }
        let context = |operation| ContextRequest::decode(&content, operation).map(Self::Context);
        let block = |key: fn(String) -> BlockKey| {
            whole(&content).map(|proto::ItemRequest { id }| Self::Read(Read::Block(key(id))))
        };
        let request = match kind {
            T::Unset | T::Process | T::BlockResponse | T::Events => return Ok(None),
            T::Register => whole(&content).map(Self::Register),
            T::Unregister => Ok(Self::Unregister),
            // Without a status, it is a failure of the processor.
            T::ProcessResponse => {
                Ok(Self::Result(proto::ProcessResponse::decode(content).unwrap_or_default()))
            }
            T::ContextGet => context(ContextOperation::get),
            T::ContextSet => context(ContextOperation::set),
            T::ContextDelete => context(ContextOperation::delete),
            T::ContextAddData => context(ContextOperation::add_data),
            T::ContextAddEvent => context(ContextOperation::add_event),
            T::Submit => Ok(Self::Submit(content)),
            T::BatchStatus => whole(&content).map(Self::BatchStatus),
            T::StateGet => whole(&content).map(Self::StateGet),
            T::StateList => whole(&content).map(Self::StateList),
            T::BlockList => whole(&content).map(Read::Blocks).map(Self::Read),
            T::BatchList => whole(&content).map(Read::Batches).map(Self::Read),
            T::TransactionList => whole(&content).map(Read::Transactions).map(Self::Read),
            T::BlockByNumber => whole(&content).map(|proto::BlockByNumberRequest { block_num }| {
                Self::Read(Read::Block(BlockKey::Height(block_num)))
            }),
            T::BlockById => block(BlockKey::Id),
            T::BlockByBatch => block(BlockKey::Batch),
            T::BlockByTransaction => block(BlockKey::Transaction),
            T::BatchGet => whole(&content).map(Read::Batch).map(Self::Read),
            T::TransactionGet => whole(&content).map(Read::Transaction).map(Self::Read),
            T::ReceiptGet => whole(&content).map(Read::Receipts).map(Self::Read),
            T::EventsGet => whole(&content).map(Read::Events).map(Self::Read),
            T::PeersGet => Ok(Self::Peers),
            T::StatusGet => Ok(Self::Status),
            T::Subscribe => whole(&content).map(Self::Subscribe),
            T::Unsubscribe => Ok(Self::Unsubscribe),
            T::StateCurrent => Ok(Self::Unsupported),
        };
        Ok(Some((Envelope { kind, correlation_id }, request.unwrap_or_else(Self::Malformed))))
    }
}

fn whole<M: prost::Message + Default>(content: &[u8]) -> Result<M, String> {
    if content.len() > REQUEST_BYTES {
        return Err(format!("it has more than {REQUEST_BYTES} bytes"));
    }
    M::decode(content).map_err(|error| error.to_string())
}

impl Envelope {
    /// The frame of the answer with this content.
    pub(crate) fn answer(&self, content: Vec<u8>) -> Vec<u8> {
        use MessageType as T;
        let message_type = match self.kind {
            T::BlockByNumber | T::BlockByTransaction | T::BlockByBatch => T::BlockResponse.into(),
            kind => i32::from(kind) + 1,
        };
        zmtp::message(message_type, self.correlation_id.clone(), content)
    }

    /// The content of an answer that has nothing but a status.
    pub(crate) fn plain(&self, outcome: Outcome) -> Vec<u8> {
        use MessageType as T;
        let status = outcome.into();
        match self.kind {
            T::ContextGet | T::ContextSet | T::ContextDelete | T::ContextAddData | T::ContextAddEvent => {
                proto::ContextResponse { status, addresses: Vec::new() }.encode_to_vec()
            }
            _ => proto::PlainResponse { status }.encode_to_vec(),
        }
    }
}

/// For fuzzing: decodes everything that a peer sends, from its greeting on. Returns whether all of it is well-formed.
pub fn decode_conversation(mut input: &[u8]) -> bool {
    let decode = async {
        zmtp::greet(&mut input, &mut Vec::new()).await?;
        while !input.is_empty() {
            let most = input.len();
            let header = FrameHeader::read(&mut input, most).await?;
            let body = header.read_body(&mut input).await?;
            if header.is_command {
                zmtp::answer_command(&body);
                continue;
            }
            match Request::decode(body)? {
                Some((_, Request::Malformed(reason))) => return Err(violation(reason)),
                Some((
                    _,
                    Request::Subscribe(proto::SubscribeRequest { subscriptions, .. })
                    | Request::Read(Read::Events(proto::EventsRequest { subscriptions, .. })),
                )) => {
                    filters::compile(subscriptions).map_err(violation)?;
                }
                _ => {}
            }
        }
        Ok(())
    };
    matches!(decode.now_or_never(), Some(Ok(())))
}
