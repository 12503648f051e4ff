//! Clients post single batches to all nodes of a laboratory at a steady rate, whatever the answers are.

use std::collections::BTreeMap;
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

/// What a padding input adds to a transaction.
const INPUT_BYTES: usize = 72;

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
        let (mut answers, mut seconds) = (BTreeMap::new(), Vec::new());
        for number in 0.. {
            let due = Duration::from_secs_f64(number as f64 / (capacity * self.load));
            // This sets the rate, and waits for nothing.
            std::thread::sleep(due.saturating_sub(began.elapsed()));
            if began.elapsed().as_secs() >= seconds.len() as u64 {
                let counts = Vec::from_iter((0..nodes).map(|node| committed(node) - before));
                let accepted = answers.get(&202).copied().unwrap_or(0) as f64;
                seconds.push(Second {
                    committed: counts.iter().copied().fold(0.0, f64::max) / capacity,
                    backlog: (accepted - counts.iter().copied().fold(f64::MAX, f64::min)) / capacity,
                    height: (0..nodes).map(|node| network.client(node).head().height).max().unwrap(),
                    answers: answers.clone(),
                });
                if seconds.len() > self.seconds {
                    break;
                }
                each_second(seconds.len() - 1, &lab, &network);
            }
            let answer =
                network.client(number % nodes).try_submit(&[self.batch(&keys[number % nodes], number)]);
            *answers.entry(answer.unwrap().status).or_default() += 1;
        }
        seconds
    }

    fn batch(&self, key: &PrivateKey, number: usize) -> proto::Batch {
        padded(key, &format!("steady-{number:06}"), self.batch_bytes)
    }
}

/// A batch of about so many bytes, up to 70 kB, that creates the entry `name` and costs little to execute.
pub fn padded(key: &PrivateKey, name: &str, bytes: usize) -> proto::Batch {
    let mut transaction = set(name, 1);
    transaction.inputs.extend((0..bytes / INPUT_BYTES).map(|at| format!("{at:070}")));
    sign_batch(key, &[transaction])
}
