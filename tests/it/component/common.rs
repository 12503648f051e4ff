//! A node with a component port, a peer that speaks to it, and a caller of its processors.

use std::fmt::Display;
use std::io::{ErrorKind, Read as _, Write as _};
use std::net::{SocketAddr, TcpStream};
use std::sync::Arc;
use std::thread::JoinHandle;
use std::time::Duration;

use bytes::Bytes;
use component::Registry;
use component::proto::{Message, MessageType};
use dgt::Node;
use ledger_types::family::{ApplyError, Context, FamilyDescription, FamilyRegistry, TransactionFamily};
use ledger_types::processor::{ProcessorFailure, ProcessorVerdict, Processors as _};
use ledger_types::proto::client::Batch;
use ledger_types::signature::Curve;
use ledger_types::{Address, Transaction};
use parking_lot::Mutex;
use prost::Message as _;
use tempfile::TempDir;
use tests::client::Client;
use tests::load::key;
use tests::testnet::wait;
use tests::zmtp;
use txfamilies::{MemoryContext, UnsignedTransaction, sign_batch};

/// Longer than anything takes that a test expects.
pub(super) const LONG: Duration = Duration::from_secs(60);

/// The family `fill`: writes as many bytes as its payload says to its first output, and emits the event `fill/done`.
struct Fill;

impl TransactionFamily for Fill {
    fn describe(&self) -> FamilyDescription {
        FamilyDescription { names: &["fill"], version: "1.0", namespaces: &["f111ed"], commands: &[] }
    }

    fn apply(&self, transaction: &Transaction, context: &mut dyn Context) -> Result<(), ApplyError> {
        let address = transaction.header.outputs[0].parse().unwrap();
        let size = String::from_utf8_lossy(&transaction.payload).into_owned();
        match size.parse().map_err(|_| ApplyError::invalid("no size"))? {
            0 => context.delete(address)?,
            size => context
                .set(address, (0..251).collect::<Vec<u8>>().repeat(size / 251 + 1)[..size].to_vec().into())?,
        }
        let attributes = vec![("size".to_owned(), size), ("size".to_owned(), "some".to_owned())];
        Ok(context.add_event("fill/done", attributes, Bytes::from_static(b"data"))?)
    }
}

pub(super) fn address(number: u32) -> Address {
    format!("f111ed{number:064x}").parse().unwrap()
}

pub(super) fn fill(number: u32, size: impl Display) -> UnsignedTransaction {
    UnsignedTransaction::new("fill", "1.0", &[address(number)], format!("{size}").into_bytes())
}

pub(super) fn batch(transactions: &[UnsignedTransaction]) -> Batch {
    sign_batch(&key(Curve::Ed25519, "alice"), transactions)
}

pub(super) struct Port {
    pub(super) node: Node,
    pub(super) rest: Client,
    pub(super) address: SocketAddr,
    pub(super) folder: TempDir,
}

impl Port {
    pub(super) fn open(settings: &[(&str, &str)]) -> Self {
        Self::with(settings, |builder| builder)
    }

    pub(super) fn with(
        settings: &[(&str, &str)],
        change: impl FnOnce(dgt::NodeBuilder) -> dgt::NodeBuilder,
    ) -> Self {
        let folder = tempfile::tempdir().unwrap();
        let usual = [("api.address", "127.0.0.1:0"), ("component.address", "tcp://localhost:0")];
        let builder = change(Node::builder(folder.path()).family(Fill));
        let node = usual
            .iter()
            .chain(settings)
            .fold(builder, |it, (key, value)| it.set(*key, *value))
            .start()
            .unwrap();
        Self { rest: Client::new(&node.url()), address: node.component_address().unwrap(), node, folder }
    }

    pub(super) fn connect(&self) -> Peer {
        Peer::connect(self.address)
    }

    /// Waits until `dgt_component_NAME` has this value.
    pub(super) fn await_metric(&self, name: &str, value: usize) {
        let line = format!("\ndgt_component_{name} {value}\n");
        wait(&line, || {
            self.rest.try_get("/metrics").unwrap().text.contains(&line).then_some(()).ok_or_else(String::new)
        });
    }

    /// Asks the processors about a transaction, as the thread that executes blocks does.
    pub(super) fn ask(&self, transaction: &UnsignedTransaction, within: Duration) -> JoinHandle<Asked> {
        let transaction =
            Transaction::from_proto(batch(std::slice::from_ref(transaction)).transactions.remove(0));
        let caller = Caller { registry: self.node.processors().clone(), within, outcome: Mutex::default() };
        std::thread::spawn(move || {
            let mut context = MemoryContext::new(0);
            context.apply(&caller, &transaction.unwrap()).unwrap();
            Asked { outcome: caller.outcome.into_inner().unwrap(), context }
        })
    }
}

pub(super) struct Asked {
    pub(super) outcome: Result<ProcessorVerdict, ProcessorFailure>,
    pub(super) context: MemoryContext,
}

/// Stands in for every family, so that a [`MemoryContext`] lends itself to the processors.
struct Caller {
    registry: Arc<Registry>,
    within: Duration,
    outcome: Mutex<Option<Result<ProcessorVerdict, ProcessorFailure>>>,
}

impl FamilyRegistry for Caller {
    fn find(&self, _: &str, _: &str) -> Option<&dyn TransactionFamily> {
        Some(self)
    }

    fn describe_all(&self) -> Vec<FamilyDescription> {
        vec![self.describe()]
    }
}

impl TransactionFamily for Caller {
    fn describe(&self) -> FamilyDescription {
        Fill.describe()
    }

    fn apply(&self, transaction: &Transaction, context: &mut dyn Context) -> Result<(), ApplyError> {
        *self.outcome.lock() = Some(self.registry.process(transaction, context, self.within));
        Ok(())
    }
}

pub(crate) struct Peer(TcpStream);

impl Peer {
    pub(crate) fn connect(address: SocketAddr) -> Self {
        let mut peer = Self::silent(address);
        peer.write(&zmtp::opening(1));
        peer.expect_opening();
        peer
    }

    /// Connects, and sends nothing.
    pub(crate) fn silent(address: SocketAddr) -> Self {
        let stream = TcpStream::connect(address).unwrap();
        stream.set_read_timeout(Some(LONG)).unwrap();
        stream.set_nodelay(true).unwrap();
        Self(stream)
    }

    pub(crate) fn write(&mut self, bytes: &[u8]) {
        self.0.write_all(bytes).unwrap();
    }

    pub(crate) fn read(&mut self, len: usize) -> Vec<u8> {
        let mut bytes = vec![0; len];
        self.0.read_exact(&mut bytes).unwrap();
        bytes
    }

    pub(crate) fn expect_opening(&mut self) {
        assert_eq!(self.read(64)[9..17], *b"\x7f\x03\0NULL\0");
        self.expect_ready();
    }

    pub(crate) fn expect_ready(&mut self) {
        assert_eq!(self.frame(), (zmtp::COMMAND, b"\x05READY\x0bSocket-Type\0\0\0\x06ROUTER".to_vec()));
    }

    /// The flags and the body of the next frame.
    pub(crate) fn frame(&mut self) -> (u8, Vec<u8>) {
        let flags = self.read(1)[0];
        let len = self
            .read(if flags & 2 == 0 { 1 } else { 8 })
            .iter()
            .fold(0, |len, byte| len << 8 | usize::from(*byte));
        (flags, self.read(len))
    }

    pub(crate) fn receive(&mut self) -> Message {
        Message::decode(Bytes::from(self.frame().1)).unwrap()
    }

    pub(crate) fn send(&mut self, kind: MessageType, id: &str, content: &impl prost::Message) {
        self.write(&zmtp::message(kind, id, content.encode_to_vec()));
    }

    /// Sends a request, and expects its answer as the next message.
    pub(crate) fn call<A: prost::Message + Default>(
        &mut self,
        kind: MessageType,
        content: &impl prost::Message,
    ) -> A {
        self.call_with(kind, content.encode_to_vec())
    }

    pub(crate) fn call_with<A: prost::Message + Default>(
        &mut self,
        kind: MessageType,
        content: Vec<u8>,
    ) -> A {
        self.write(&zmtp::message(kind, "call", content));
        let answer = self.receive();
        let expected = if matches!(kind as i32, 124 | 127 | 128) { 105 } else { kind as i32 + 1 };
        assert_eq!((answer.message_type, answer.correlation_id.as_str()), (expected, "call"));
        A::decode(answer.content).unwrap()
    }

    /// Waits until the node has closed the connection.
    pub(crate) fn expect_end(mut self) {
        let ended = self.0.read_to_end(&mut Vec::new()).map(drop).map_err(|error| error.kind());
        assert!(matches!(ended, Ok(()) | Err(ErrorKind::ConnectionReset)), "{ended:?}");
    }
}
