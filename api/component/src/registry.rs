//! The transaction processors that are connected, and the node's requests to them.
//!
//! The thread that executes a block owns the context, so it waits in [`Registry::process`] while the connection's task
//! passes it the processor's messages. A connection has at most one request open.
//!
//! The registry implements `Processors`, and lasts as long as the node. Each id that it gives out has a random part, so
//! none recurs after a restart.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::{BuildHasher as _, RandomState};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::mpsc::{self as blocking, RecvTimeoutError};
use std::time::{Duration, Instant, SystemTime};

use ledger_types::Transaction;
use ledger_types::family::{Context, ContextError};
use ledger_types::limits::{ADDRESS_BYTES, FAMILY_NAME_BYTES, FAMILY_VERSION_BYTES, REJECTION_MESSAGE_BYTES};
use ledger_types::processor::{ProcessorFailure, ProcessorVerdict, Processors};
use parking_lot::{Condvar, Mutex};
use prost::Message as _;
use tokio::sync::{Notify, mpsc, oneshot, watch};
use tokio::time::timeout_at;

use crate::context::{ContextOperation, ContextRequest, Interruption};
use crate::limits::{
    NAMESPACES, PROCESSOR_GRACE, PROCESSOR_PATIENCE, REGISTRATIONS, REGISTRATIONS_PER_CONNECTION,
};
use crate::proto::process_response::Status;
use crate::proto::register_request::HeaderStyle;
use crate::proto::{self, MessageType, RegisterRequest};
use crate::zmtp;

/// The newest version of the processors' protocol. Version 1 added [`HeaderStyle`].
pub(crate) const PROTOCOL_VERSION: u32 = 1;
/// Keeps a deadline within the range of [`Instant`].
const LONGEST_CALL: Duration = Duration::from_hours(24);
/// An outvoted processor that keeps running is trusted again after it has confirmed this many blocks.
const PROBATION_BLOCKS: u32 = 100;

/// The families and versions for which a processor would be asked.
pub type ServedFamilies = BTreeSet<(String, String)>;

/// The processors of one family and version. Its texts are theirs, and may contain any characters.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Registration {
    pub family: String,
    pub version: String,
    /// Those that the newest connection has named.
    pub namespaces: Vec<String>,
    pub connections: usize,
    /// Whether at least one of the connections answers.
    pub is_answering: bool,
}

/// The processors that are connected to a node.
#[derive(Debug)]
pub struct Registry {
    /// The connections that have registered, oldest first.
    peers: Mutex<Peers>,
    /// Wakes callers that wait for a connection to become idle.
    changed: Condvar,
    served: watch::Sender<ServedFamilies>,
    /// A random part of all ids, because a processor may still answer a request of the node's previous run.
    run: u64,
    /// Numbers connections and requests.
    counter: AtomicU64,
    /// For each family, the blocks that a quorum has confirmed against its processors.
    outvoted_blocks: Mutex<BTreeMap<String, u64>>,
}

type Peers = BTreeMap<u64, Peer>;

#[derive(Debug)]
struct Peer {
    /// Empty once the processor has unregistered.
    offers: Vec<RegisterRequest>,
    /// The families in which it was outvoted, and how many blocks it has yet to confirm. A processor that is repaired
    /// and restarted has a new connection, and so begins without them.
    probations: BTreeMap<String, u32>,
    work: Work,
    frames: mpsc::Sender<Vec<u8>>,
    /// Tells the connection's task that a request has expired.
    expired: Arc<Notify>,
}

/// The id of a request is both its correlation id and the id of its context.
#[derive(Debug)]
enum Work {
    Idle,
    Asked {
        id: String,
        caller: blocking::Sender<FromProcessor>,
    },
    /// The caller has stopped waiting, but the processor is still busy.
    Expired {
        id: String,
        absent_at: Instant,
        close_at: Instant,
    },
}

#[derive(Debug)]
enum FromProcessor {
    /// Dropping the sender refuses the request.
    Request(ContextOperation, oneshot::Sender<Vec<u8>>),
    Result(proto::ProcessResponse),
}

impl Peer {
    fn is_answering(&self) -> bool {
        !matches!(self.work, Work::Expired { absent_at, .. } if absent_at <= Instant::now())
    }

    /// The registration by which this connection would be asked about a family.
    fn serving(&self, family: &str, version: &str) -> Option<&RegisterRequest> {
        self.offers
            .iter()
            .find(|it| it.family == family && it.version == version)
            .filter(|_| self.is_answering())
    }
}

impl Default for Registry {
    fn default() -> Self {
        Self {
            peers: Mutex::default(),
            changed: Condvar::new(),
            served: watch::Sender::default(),
            run: RandomState::new().hash_one(SystemTime::now()),
            counter: AtomicU64::new(0),
            outvoted_blocks: Mutex::default(),
        }
    }
}

impl Registry {
    /// At most [`REGISTRATIONS`] items, in the order of family and version.
    pub fn registrations(&self) -> Vec<Registration> {
        let peers = self.peers.lock();
        let mut list = BTreeMap::new();
        for peer in peers.values().rev() {
            for offer in &peer.offers {
                let entry = list.entry((&offer.family, &offer.version)).or_insert_with(|| Registration {
                    family: offer.family.clone(),
                    version: offer.version.clone(),
                    namespaces: offer.namespaces.clone(),
                    connections: 0,
                    is_answering: false,
                });
                entry.connections += 1;
                entry.is_answering |= peer.is_answering();
            }
        }
        list.into_values().collect()
    }

    /// Notes that a quorum has confirmed a block that this node's processors of an enabled family contradict.
    pub fn note_outvoted(&self, family: &str) {
        *self.outvoted_blocks.lock().entry(family.to_owned()).or_default() += 1;
        let mut peers = self.peers.lock();
        for peer in peers.values_mut().filter(|peer| peer.offers.iter().any(|it| it.family == family)) {
            peer.probations.insert(family.to_owned(), PROBATION_BLOCKS);
        }
    }

    /// Notes that this node's processors have confirmed another leader's block.
    pub fn note_confirmed(&self, has_family: impl Fn(&str) -> bool) {
        for peer in self.peers.lock().values_mut() {
            peer.probations.retain(|family, left| {
                *left -= u32::from(has_family(family));
                *left > 0
            });
        }
    }

    /// The families for which a processor that was outvoted is still connected, and not trusted again.
    pub fn outvoted(&self) -> BTreeSet<String> {
        self.peers.lock().values().flat_map(|peer| peer.probations.keys().cloned()).collect()
    }

    pub fn outvoted_blocks(&self, family: &str) -> u64 {
        self.outvoted_blocks.lock().get(family).copied().unwrap_or(0)
    }

    /// Follows the families for which [`Processors::serves`] is true.
    pub fn served(&self) -> watch::Receiver<ServedFamilies> {
        self.served.subscribe()
    }

    /// Adds a connection. The receiver gives the frames that the node wants to send on it.
    pub(crate) fn attach(&self) -> (Attachment<'_>, mpsc::Receiver<Vec<u8>>) {
        let (frames, unsent) = mpsc::channel(1);
        let number = self.counter.fetch_add(1, Ordering::Relaxed);
        (Attachment { registry: self, number, frames, expired: Arc::default() }, unsent)
    }

    fn publish(&self, peers: &Peers) {
        let offers = peers.values().filter(|peer| peer.is_answering()).flat_map(|peer| &peer.offers);
        let now: ServedFamilies = offers.map(|it| (it.family.clone(), it.version.clone())).collect();
        if *self.served.borrow() != now {
            self.served.send_replace(now);
        }
        self.changed.notify_all();
    }

    /// Sends the transaction to the newest idle connection, and waits for one if all are busy.
    fn ask(&self, transaction: &Transaction, deadline: Instant) -> Result<Call<'_>, ProcessorFailure> {
        let (family, version) = (&transaction.header.family_name, &transaction.header.family_version);
        let mut peers = self.peers.lock();
        loop {
            if !peers.values().any(|peer| peer.serving(family, version).is_some()) {
                return Err(ProcessorFailure::Absent);
            }
            let asked_at = Instant::now();
            if asked_at >= deadline {
                return Err(ProcessorFailure::Silent);
            }
            for (&number, peer) in peers.iter_mut().rev().filter(|(_, peer)| matches!(peer.work, Work::Idle))
            {
                let Some(offer) = peer.serving(family, version) else { continue };
                let id = format!("{:016x}{:016x}", self.run, self.counter.fetch_add(1, Ordering::Relaxed));
                // There is room unless the peer has answered a request without reading it. It then falls silent.
                let _ = peer.frames.try_send(process_frame(transaction, &id, offer.header_style()));
                let (caller, inbox) = blocking::channel();
                peer.work = Work::Asked { id: id.clone(), caller };
                return Ok(Call { registry: self, number, id, asked_at, inbox });
            }
            self.changed.wait_until(&mut peers, deadline);
        }
    }
}

impl Processors for Registry {
    fn serves(&self, family: &str, version: &str) -> bool {
        self.peers.lock().values().any(|peer| peer.serving(family, version).is_some())
    }

    fn process(
        &self,
        transaction: &Transaction,
        context: &mut dyn Context,
        within: Duration,
    ) -> Result<ProcessorVerdict, ProcessorFailure> {
        let deadline = Instant::now() + within.min(LONGEST_CALL);
        let call = self.ask(transaction, deadline)?;
        while let Some(left) = deadline.checked_duration_since(Instant::now()) {
            match call.inbox.recv_timeout(left) {
                Ok(FromProcessor::Result(result)) => return verdict(&result),
                Ok(FromProcessor::Request(operation, answer)) => match operation.apply(context, deadline) {
                    Ok(content) => _ = answer.send(content),
                    // The processor would blame the transaction for this node's fault.
                    Err(Interruption::Refused(error @ ContextError::State(_))) => {
                        return Err(ProcessorFailure::Internal(error.to_string()));
                    }
                    Err(Interruption::Refused(error)) => tracing::debug!(%error, "refused to a processor"),
                    Err(Interruption::Late) => break,
                },
                Err(RecvTimeoutError::Timeout) => break,
                Err(RecvTimeoutError::Disconnected) => return Err(ProcessorFailure::Disconnected),
            }
        }
        Err(ProcessorFailure::Silent)
    }
}

fn process_frame(transaction: &Transaction, id: &str, style: HeaderStyle) -> Vec<u8> {
    let mut request = proto::ProcessRequest {
        payload: transaction.payload.clone(),
        signature: transaction.id.to_string(),
        context_id: id.to_owned(),
        ..Default::default()
    };
    match style {
        HeaderStyle::Raw => request.header_bytes = transaction.header_bytes.clone(),
        // Encoded anew, so that the processor reads the same values as the node, however odd the signed bytes are.
        _ => request.header = transaction.header.encode_to_vec().into(),
    }
    zmtp::message(MessageType::Process.into(), id.to_owned(), request.encode_to_vec())
}

fn verdict(result: &proto::ProcessResponse) -> Result<ProcessorVerdict, ProcessorFailure> {
    let text = &result.message[..result.message.floor_char_boundary(REJECTION_MESSAGE_BYTES)];
    match result.status() {
        Status::Ok => Ok(ProcessorVerdict::Valid),
        Status::InvalidTransaction => Ok(ProcessorVerdict::Invalid(text.to_owned())),
        // This text is for logs and terminals.
        Status::InternalError => Err(ProcessorFailure::Internal(text.replace(char::is_control, " "))),
        Status::Unset => Err(ProcessorFailure::Internal("its answer has no status".to_owned())),
    }
}

/// An open request. Dropping it before the processor has answered lets its context expire.
struct Call<'a> {
    registry: &'a Registry,
    number: u64,
    id: String,
    asked_at: Instant,
    inbox: blocking::Receiver<FromProcessor>,
}

impl Drop for Call<'_> {
    fn drop(&mut self) {
        let mut peers = self.registry.peers.lock();
        if let Some(peer) = peers.get_mut(&self.number)
            && matches!(&peer.work, Work::Asked { id, .. } if *id == self.id)
        {
            peer.work = Work::Expired {
                id: self.id.clone(),
                absent_at: self.asked_at + PROCESSOR_PATIENCE,
                close_at: Instant::now() + PROCESSOR_GRACE,
            };
            peer.expired.notify_one();
            self.registry.publish(&peers);
        }
    }
}

/// A connection's side of the registry. Dropping it unregisters the processor, and fails its open request.
pub(crate) struct Attachment<'a> {
    registry: &'a Registry,
    number: u64,
    frames: mpsc::Sender<Vec<u8>>,
    expired: Arc<Notify>,
}

impl Attachment<'_> {
    pub(crate) fn register(&self, offer: RegisterRequest) -> Result<(), String> {
        let mut peers = self.registry.peers.lock();
        let is_other = |it: &RegisterRequest| (&it.family, &it.version) != (&offer.family, &offer.version);
        let (mut own, mut all) = (1, 1);
        for (&number, peer) in peers.iter() {
            let kept = peer.offers.iter().filter(|it| number != self.number || is_other(it)).count();
            all += kept;
            own += if number == self.number { kept } else { 0 };
        }
        let longest = offer.namespaces.iter().map(String::len).max().unwrap_or_default();
        for (what, value, limit) in [
            ("the protocol version", offer.protocol_version as usize, PROTOCOL_VERSION as usize),
            ("the length of the family's name", offer.family.len(), FAMILY_NAME_BYTES),
            ("the length of the version", offer.version.len(), FAMILY_VERSION_BYTES),
            ("the number of namespaces", offer.namespaces.len(), NAMESPACES),
            ("the length of a namespace", longest, ADDRESS_BYTES),
            ("the number of this connection's registrations", own, REGISTRATIONS_PER_CONNECTION),
            ("the number of registrations", all, REGISTRATIONS),
        ] {
            if value > limit {
                return Err(format!("{what} exceeds the limit of {limit}"));
            }
        }
        api::rationed!(info, family = ?offer.family, version = ?offer.version, "a transaction processor has registered");
        let peer = peers.entry(self.number).or_insert_with(|| Peer {
            offers: Vec::new(),
            probations: BTreeMap::new(),
            work: Work::Idle,
            frames: self.frames.clone(),
            expired: self.expired.clone(),
        });
        peer.offers.retain(is_other);
        peer.offers.push(offer);
        self.registry.publish(&peers);
        Ok(())
    }

    /// The processor gets no further request, but may finish the open one.
    pub(crate) fn unregister(&self) {
        let mut peers = self.registry.peers.lock();
        let Some(peer) = peers.get_mut(&self.number) else { return };
        for RegisterRequest { family, version, .. } in peer.offers.drain(..) {
            api::rationed!(info, ?family, ?version, "a transaction processor has left");
        }
        self.registry.publish(&peers);
    }

    pub(crate) fn has_registered(&self) -> bool {
        self.registry.peers.lock().contains_key(&self.number)
    }

    /// Whether the node is waiting for this processor's verdict.
    pub(crate) fn is_asked(&self) -> bool {
        self.registry
            .peers
            .lock()
            .get(&self.number)
            .is_some_and(|peer| matches!(peer.work, Work::Asked { .. }))
    }

    /// Returns the content of the answer, or `None` if the context refuses the request or is not this connection's
    /// current one.
    pub(crate) async fn relay(&self, request: ContextRequest) -> Option<Vec<u8>> {
        let (answer, answered) = oneshot::channel();
        let caller = match &self.registry.peers.lock().get(&self.number)?.work {
            Work::Asked { id, caller } if *id == request.context_id => caller.clone(),
            _ => return None,
        };
        caller.send(FromProcessor::Request(request.operation, answer)).ok()?;
        answered.await.ok()
    }

    /// Takes the answer to a request. A late one only shows that the processor is idle again: it may be a rejection
    /// that the expired context has caused.
    pub(crate) fn finish(&self, request_id: &str, result: proto::ProcessResponse) {
        let mut peers = self.registry.peers.lock();
        let Some(peer) = peers.get_mut(&self.number) else { return };
        if !matches!(&peer.work, Work::Asked { id, .. } | Work::Expired { id, .. } if id == request_id) {
            return;
        }
        if let Work::Asked { caller, .. } = std::mem::replace(&mut peer.work, Work::Idle) {
            drop(peers);
            let _ = caller.send(FromProcessor::Result(result));
            self.registry.changed.notify_all();
        } else {
            self.registry.publish(&peers);
        }
    }

    /// Returns when the processor has been silent for too long. Before that, announces when it begins to count as absent.
    pub(crate) async fn stuck(&self) {
        loop {
            // Read before the review, so that a time that passes during it gets a review of its own.
            let now = Instant::now();
            match self.review().map(|times| times.into_iter().find(|at| *at > now)) {
                None => self.expired.notified().await,
                Some(Some(next)) => _ = timeout_at(next.into(), self.expired.notified()).await,
                Some(None) => return,
            }
        }
    }

    /// The times of an expired request, if there is one.
    fn review(&self) -> Option<[Instant; 2]> {
        let peers = self.registry.peers.lock();
        let Work::Expired { absent_at, close_at, .. } = peers.get(&self.number)?.work else { return None };
        self.registry.publish(&peers);
        Some([absent_at, close_at])
    }
}

impl Drop for Attachment<'_> {
    fn drop(&mut self) {
        self.unregister();
        self.registry.peers.lock().remove(&self.number);
    }
}
