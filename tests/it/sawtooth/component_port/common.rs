//! A node with a component port, and a caller of its processors.

use std::fmt::Display;
use std::net::SocketAddr;
use std::sync::Arc;
use std::thread::JoinHandle;
use std::time::Duration;

use bytes::Bytes;
use component::Registry;
use dgt::Node;
use ledger_types::family::{ApplyError, Context, FamilyDescription, FamilyRegistry, TransactionFamily};
use ledger_types::processor::{ProcessorFailure, ProcessorVerdict, Processors as _};
use ledger_types::{Address, Transaction};
use parking_lot::Mutex;
use tempfile::TempDir;
use tests::client::Client;
use tests::load::signed;
use tests::node::{self, Home, Start};
use tests::zmtp::Peer;
use txfamilies::{MemoryContext, UnsignedTransaction};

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

/// A node in a process of its own, whose log can be read, and the address of its port.
pub(super) fn separate_node() -> (node::Node, SocketAddr) {
    let node = Start::new(&Home::new()).arg("--component=tcp://127.0.0.1:0").arg("--log-level=info").serve();
    let address = node.greeting().iter().find_map(|line| line.split_once("ZeroMQ   tcp://")).unwrap().1;
    let address = address.parse().unwrap();
    (node, address)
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
        self.rest.wait_for("/metrics", &format!("\ndgt_component_{name} {value}\n"));
    }

    /// Asks the processors about a transaction, as the thread that executes blocks does.
    pub(super) fn ask(&self, transaction: &UnsignedTransaction, within: Duration) -> JoinHandle<Asked> {
        let transaction =
            Transaction::from_proto(signed(std::slice::from_ref(transaction)).transactions.remove(0));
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
