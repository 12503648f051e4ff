//! Clients post single batches to all nodes of a laboratory at a steady rate, whatever the answers are.

use std::collections::BTreeMap;
use std::sync::Mutex;
use std::thread::sleep;
use std::time::{Duration, Instant};

use ledger_types::proto::client as proto;
use ledger_types::signature::Curve;
use ledger_types::{Batch, PrivateKey};
use txfamilies::sign_batch;

use super::{Lab, Links};
use crate::load::{key, set};
use crate::measure::Shape;
use crate::membership::ADMIN;
use crate::testnet::Testnet;

/// Enough to keep the rate while some wait for their answers.
const CLIENTS: usize = 16;

#[derive(Clone, Copy, Debug)]
pub struct Steady {
    /// A network of several clusters relays.
    pub shape: Shape,
    pub links: Links,
    /// The load, in multiples of what the uplinks carry.
    pub load: f64,
    /// Large enough that the links are the limit, and not the processor.
    pub batch_bytes: usize,
    pub seconds: usize,
}

/// What the network had done when a second began.
#[derive(Clone, Debug)]
pub struct Second {
    /// The most that any node had committed, in seconds of the uplinks' capacity.
    pub committed: f64,
    /// The same for what was accepted, and not committed by the slowest node.
    pub backlog: f64,
    pub height: u64,
    /// How often each HTTP status had been the answer.
    pub answers: BTreeMap<u16, u64>,
}

impl Steady {
    /// Runs the load on a new network. `each_second` gets the number of the second that begins.
    pub fn run(&self, mut each_second: impl FnMut(usize, &Lab, &Testnet)) -> Vec<Second> {
        let mut network = Testnet::create(self.shape.clusters, self.shape.nodes);
        let lab = Lab::house(&mut network, self.links, 0);
        network.start_all();
        network.wait_linked();
        if self.shape.clusters > 1 {
            network.user().ok(&format!("dgt proposal create dgt.consensus.routing=relay {ADMIN}"));
        }
        network.wait_same_head();
        let nodes = network.len();
        let keys = Vec::from_iter((0..nodes).map(|node| key(Curve::Ed25519, &format!("client-{node}"))));
        let bytes = Batch::from_proto(self.batch(&keys[0], 0)).unwrap().encoded_len();
        let capacity = self.links.bytes_per_second() * nodes as f64 / ((nodes - 1) * bytes) as f64;
        let committed = |node| network.client(node).metric("dgt_batches_committed_total");
        let (before, began) = (committed(0), Instant::now());
        let answers = Mutex::new(BTreeMap::new());
        let clients = Vec::from_iter((0..nodes).map(|node| network.client(node)));
        // These pauses set the rate, and wait for nothing.
        let at = |seconds: f64| sleep(Duration::from_secs_f64(seconds).saturating_sub(began.elapsed()));
        let post = |client: usize| {
            for number in (client..).step_by(CLIENTS) {
                at(number as f64 / (capacity * self.load));
                if began.elapsed().as_secs() >= self.seconds as u64 {
                    return;
                }
                let answer = clients[number % nodes].try_submit(&[self.batch(&keys[number % nodes], number)]);
                *answers.lock().unwrap().entry(answer.unwrap().status).or_default() += 1;
            }
        };
        let measure = |second: usize| {
            at(second as f64);
            let answers = answers.lock().unwrap().clone();
            let counts = Vec::from_iter((0..nodes).map(|node| committed(node) - before));
            let accepted = answers.get(&202).copied().unwrap_or(0) as f64;
            let height = clients[0].metric("dgt_head_height") as u64;
            each_second(second, &lab, &network);
            Second {
                committed: counts.iter().copied().fold(0.0, f64::max) / capacity,
                backlog: (accepted - counts.iter().copied().fold(f64::MAX, f64::min)) / capacity,
                height,
                answers,
            }
        };
        std::thread::scope(|scope| {
            (0..CLIENTS).for_each(|client| _ = scope.spawn(move || post(client)));
            (0..=self.seconds).map(measure).collect()
        })
    }

    fn batch(&self, key: &PrivateKey, number: usize) -> proto::Batch {
        padded(key, &format!("steady-{number:06}"), self.batch_bytes)
    }
}

/// A batch of about so many bytes that creates the entry `name` and costs little to execute.
pub fn padded(key: &PrivateKey, name: &str, bytes: usize) -> proto::Batch {
    let mut transaction = set(name, 1);
    // The payload is a map in CBOR, and intkey ignores a further entry.
    let (entries, rest) = transaction.payload.split_first().unwrap();
    let length = u32::try_from(bytes).unwrap().to_be_bytes();
    transaction.payload = [&[entries + 1], rest, b"\x63Pad\x7a", &length, &vec![b'x'; bytes]].concat().into();
    sign_batch(key, &[transaction])
}
