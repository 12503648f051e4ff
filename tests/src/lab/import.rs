//! The first node of a laboratory takes a large import, while clients of the first two write single values.

use std::fmt::Write as _;
use std::path::PathBuf;
use std::sync::mpsc::{Receiver, RecvTimeoutError, channel};
use std::time::{Duration, Instant};

use data_encoding::HEXLOWER;
use ledger_types::proto::client as proto;
use prost::Message as _;

use super::{Lab, Links};
use crate::binary;
use crate::client::Outcome;
use crate::load::{set, signed_by};
use crate::measure::{Figures, Shape, Spread};
use crate::membership::ADMIN;
use crate::testnet::Testnet;
use crate::user::User;
use crate::wait::{until, wait};

/// Rows are long, so that the link limits the import and not the processor.
const ROW_BYTES: usize = 10_000;
/// The pause between two writes at the importing node, and at the second one.
const PAUSES: [Duration; 2] = [Duration::from_secs(1), Duration::from_millis(200)];

#[derive(Clone, Debug)]
pub struct Import {
    pub shape: Shape,
    pub links: Links,
    pub content: Content,
    /// Whether the routing of votes between clusters is `relay` or `direct`.
    pub is_relayed: bool,
    /// A node that runs another `dgt`. That program also creates the network, so the protocol is one that it knows.
    pub other: Option<(usize, PathBuf)>,
    /// How many writes are timed before the import. At least 1.
    pub idle_writes: usize,
}

#[derive(Clone, Copy, Debug)]
pub enum Content {
    /// A CSV file, for `dgt container import`.
    File { megabytes: f64 },
    /// Batches of one transaction and one signer. Each list is posted once the previous one is accepted.
    Batches { count: usize, per_list: usize },
}

/// What an import has cost.
#[derive(Clone, Debug)]
pub struct Imported {
    pub seconds: f64,
    /// The share of the importing node's uplink that the necessary copies took. `None` if it has no rate.
    pub uplink_share: Option<f64>,
    /// What each node sent through its uplink, in multiples of the content's size.
    pub copies: Vec<f64>,
    pub views_without_block: i64,
    /// Those of the last 256 views that had a proposal, but no block.
    pub failed_proposals: usize,
    /// Writes at the second node before the import.
    pub idle: Writes,
    /// Writes at the second node during the import.
    pub beside: Writes,
    pub at_importer: Writes,
}

#[derive(Clone, Debug, Default)]
pub struct Writes {
    /// How long each command took, whether it failed or not.
    pub ms: Vec<f64>,
    /// The messages of those that failed.
    pub failures: Vec<String>,
}

impl Import {
    /// A file for one cluster of four.
    pub fn of(megabytes: f64, links: Links) -> Self {
        let (shape, content) = (Shape { clusters: 1, nodes: 4 }, Content::File { megabytes });
        Self { shape, links, content, is_relayed: false, other: None, idle_writes: 1 }
    }

    /// Runs the import on a new network.
    ///
    /// # Panics
    /// If the import fails, or the nodes do not reach the same block afterwards.
    pub fn run(&self) -> Imported {
        let (network, lab) = self.start();
        let [mut first, mut second] = [0, 1].map(|node| Clerk::at(&network, node));
        let (bytes, post) = self.content.prepare(&network);
        let mut idle = Writes::default();
        (0..self.idle_writes).for_each(|_| second.write(&mut idle));

        let (lost_before, sent_before) = (views_without_block(&network), lab.sent());
        let (seconds, [at_importer, beside]) = std::thread::scope(|scope| {
            let [(go_first, first_end), (go_second, second_end)] = [channel(), channel()];
            let writers = [
                scope.spawn(move || first.write_until(&first_end, PAUSES[0])),
                scope.spawn(move || second.write_until(&second_end, PAUSES[1])),
            ];
            let began = Instant::now();
            post();
            let seconds = began.elapsed().as_secs_f64();
            drop((go_first, go_second));
            (seconds, writers.map(|writer| writer.join().unwrap()))
        });
        let views_without_block = views_without_block(&network) - lost_before;
        let copies = lab.sent_since(&sent_before).iter().map(|sent| *sent as f64 / bytes).collect();
        let needed = f64::from(self.needed_copies()) * bytes / seconds;
        let uplink_share = (self.links.mbit > 0.0).then(|| needed / self.links.bytes_per_second());
        let failed_proposals = failed_proposals(&network);
        Imported {
            seconds,
            uplink_share,
            copies,
            views_without_block,
            failed_proposals,
            idle,
            beside,
            at_importer,
        }
    }

    fn start(&self) -> (Testnet, Lab) {
        let creator = self.other.as_ref().map_or(binary::dgt(), |(_, program)| program.as_path());
        let mut network = Testnet::create_by(creator, self.shape.clusters, self.shape.nodes);
        let lab = Lab::house(&mut network, self.links, 0);
        if let Some((node, program)) = &self.other {
            lab.run_instead(&mut network, *node, program);
        }
        network.start_all();
        network.wait_linked();
        if self.shape.clusters > 1 {
            let routing = if self.is_relayed { "relay" } else { "direct" };
            network.user().ok(&format!("dgt proposal create dgt.consensus.routing={routing} {ADMIN}"));
        }
        (network, lab)
    }

    /// How many copies must pass the importing node's uplink.
    fn needed_copies(&self) -> u16 {
        let Shape { clusters, nodes } = self.shape;
        let near = if self.links.is_per_cluster { 0 } else { nodes - 1 };
        near + (clusters - 1) * nodes
    }
}

impl Content {
    /// Returns the size in bytes, and a function that posts everything and waits until the first node has committed it.
    fn prepare(self, network: &Testnet) -> (f64, Box<dyn FnOnce() + '_>) {
        match self {
            Self::File { megabytes } => {
                let (user, rows) = (network.user_of(0), rows(megabytes));
                user.save("rows.csv", &rows);
                user.ok("dgt container create big 'id LONG PRIMARY KEY, note STRING'");
                (rows.len() as f64, Box::new(move || _ = user.ok("dgt container import big rows.csv")))
            }
            Self::Batches { count, per_list } => {
                let sign = |number| signed_by("importer", &[set(&format!("bulk-{number}"), 1)]);
                let batches: Vec<proto::Batch> = (0..count).map(sign).collect();
                let bytes: usize = batches.iter().map(proto::Batch::encoded_len).sum();
                (bytes as f64, Box::new(move || commit(network, &batches, per_list)))
            }
        }
    }
}

/// A CSV file for the columns `id` and `note`.
pub fn rows(megabytes: f64) -> String {
    let mut text = "id,note\n".to_owned();
    let mut note = [0; ROW_BYTES / 2];
    for id in 0..(megabytes * 1e6) as usize / ROW_BYTES {
        getrandom::fill(&mut note).expect("reading OS randomness");
        writeln!(text, "{id},x{}", HEXLOWER.encode(&note)).unwrap();
    }
    text
}

fn commit(network: &Testnet, batches: &[proto::Batch], per_list: usize) {
    let client = network.client(0);
    for list in batches.chunks(per_list) {
        let post = || client.try_submit(list).unwrap();
        let answer = until("the pool has room", post, |answer| ![429, 503].contains(&answer.status));
        assert_eq!(answer.status, 202, "{answer:?}");
    }
    let ids: Vec<String> = batches.iter().map(|batch| batch.header_signature.clone()).collect();
    // Asking for few at a time costs the node little.
    for ids in ids.chunks(100) {
        wait("the batches are committed", || {
            let outcomes = client.try_outcomes(ids, 10).unwrap();
            let open = outcomes.iter().find(|outcome| **outcome != Outcome::Committed);
            open.map_or(Ok(()), |outcome| Err(format!("{outcome:?}")))
        });
    }
}

/// Waits until the network is idle, since a view that is under way has no block yet.
fn views_without_block(network: &Testnet) -> i64 {
    network.wait_same_head();
    let status = network.status(1);
    let number = |field: &str| status[field].as_str().unwrap().parse::<i64>().unwrap();
    number("view") - number("height")
}

fn failed_proposals(network: &Testnet) -> usize {
    let views = network.client(1).get("/views?limit=256");
    let views = views["data"].as_array().unwrap().iter();
    views.filter(|view| view["outcome"] == "NULLIFIED" && !view["block_id"].is_null()).count()
}

/// A client of one node, with a key of its own.
struct Clerk {
    user: User,
    name: String,
    written: u32,
}

impl Clerk {
    fn at(network: &Testnet, node: usize) -> Self {
        let (user, name) = (network.user_of(node), format!("clerk{node}"));
        user.ok(&format!("dgt keygen {name} --key-dir ."));
        Self { user, name, written: 0 }
    }

    fn write(&mut self, writes: &mut Writes) {
        self.written += 1;
        let Self { user, name, written } = self;
        let began = Instant::now();
        let ran = user.run(&format!("dgt bgt set {name}-{written} 1 --key {name}.priv --wait 60"));
        writes.ms.push(began.elapsed().as_secs_f64() * 1e3);
        writes.failures.extend((ran.code != Some(0)).then_some(ran.stderr));
    }

    /// Writes at least once, and until the sender of `end` is dropped.
    fn write_until(&mut self, end: &Receiver<()>, pause: Duration) -> Writes {
        let mut writes = Writes::default();
        self.write(&mut writes);
        while end.recv_timeout(pause) == Err(RecvTimeoutError::Timeout) {
            self.write(&mut writes);
        }
        writes
    }
}

impl Imported {
    /// The copies that all nodes together have sent.
    pub fn all_copies(&self) -> f64 {
        self.copies.iter().sum()
    }

    pub fn failed_writes(&self) -> usize {
        [&self.idle, &self.beside, &self.at_importer].iter().map(|writes| writes.failures.len()).sum()
    }

    pub fn figures(&self) -> Figures {
        let [idle, beside, at_importer] = [&self.idle, &self.beside, &self.at_importer]
            .map(|writes| Spread::of(writes.ms.clone()).expect("invariant: there is at least one write"));
        let mut figures = Figures::from([
            ("import_seconds", self.seconds),
            ("copies", self.all_copies()),
            ("copies_of_importer", self.copies[0]),
            ("views_without_block", self.views_without_block as f64),
            ("idle_write_p50_ms", idle.median),
            ("write_p50_ms", beside.median),
            ("write_max_ms", beside.max),
            ("write_at_importer_p50_ms", at_importer.median),
            ("write_at_importer_max_ms", at_importer.max),
            ("failed_writes", self.failed_writes() as f64),
        ]);
        if let Some(share) = self.uplink_share {
            figures.add("share_of_uplink", share);
        }
        figures
    }
}
