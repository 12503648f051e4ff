//! A faulty validator. It uses a real validator's keys, keeps links to all other nodes, and runs the simulator's
//! Byzantine strategies (implementations of `Character`).

use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;
use std::sync::mpsc::{Receiver, RecvTimeoutError, SyncSender, sync_channel};
use std::time::{Duration, Instant};

use bytes::Bytes;
use consensus::{Committee, Ed25519Signer, Ed25519Verifier, Message, Signer, Timing};
use data_encoding::HEXLOWER;
use genesis::NetworkFile;
use ledger::{GenesisBlock, Ledger, OpenOptions};
use ledger_types::certificate::Statement;
use ledger_types::signature::Curve;
use ledger_types::{BlockHeader, NetworkId, PrivateKey, Signature, ValidatorId};
use libp2p::identity::{Keypair, ed25519};
use simulator::byzantine::{Casting, Character, Stage, cast};
use simulator::random::Random;
use tests::testnet::Testnet;
use tokio::sync::mpsc;
use tokio::task::JoinSet;

use super::Acts;
use super::link::{Ears, Link, Ways, say};

/// The source address of the faulty validator's connections. Honest nodes use the same one.
pub(crate) const HOME: Ipv4Addr = Ipv4Addr::LOCALHOST;
/// The interval between calls to a strategy's `on_tick`.
const TICK: Duration = Duration::from_millis(20);
/// How often a keep-alive is sent.
const LIFE: Duration = Duration::from_secs(1);
/// The pause between two attempts to connect to a node.
const RETRY: Duration = Duration::from_millis(50);
/// The capacity of the inbound message queue and of each outbound one.
const WAITING: usize = 4_096;
/// The LMDB map size of the temporary ledger that is used to create block 0.
const MAP_BYTES: usize = 1 << 28;

/// A node under attack.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Door {
    pub(crate) validator: ValidatorId,
    /// The address on which the node accepts links.
    pub(crate) address: SocketAddr,
}

/// A validator's keys, together with the addresses of the other nodes.
pub(crate) struct Liar {
    pub(crate) network: NetworkId,
    /// The net key.
    pub(crate) key: Keypair,
    /// The identifier that this process presents on its links.
    pub(crate) process: [u8; 16],
    /// How to reach each of the other nodes.
    pub(crate) doors: Vec<Door>,
    own: ValidatorId,
    vote_key: PrivateKey,
    committee: Arc<Committee>,
    genesis: BlockHeader,
}

/// The nodes of a network with their addresses, in order.
pub(crate) fn doors(network: &Testnet) -> Vec<Door> {
    let file = network_file(network);
    let door = |(index, (validator, _)): (usize, _)| {
        let path = network.home(index).path().join("etc/dgt.toml");
        let text = std::fs::read_to_string(&path).expect("reading the node's settings");
        let settings = text.lines().skip_while(|line| *line != "[network]");
        let address = settings.filter_map(|line| line.strip_prefix("address = ")).next();
        let address =
            address.expect("the [network] section should have an address").trim_matches('"').parse();
        Door { validator, address: address.expect("the address should be valid") }
    };
    file.topology().validators().enumerate().map(door).collect()
}

pub(crate) fn network_file(network: &Testnet) -> NetworkFile {
    let text = std::fs::read_to_string(network.path().join("network.toml")).expect("reading network.toml");
    NetworkFile::parse(&text).expect("parsing network.toml")
}

impl Liar {
    /// Impersonates the node at `index`. That node must not be running.
    pub(crate) fn instead_of(network: &Testnet, index: usize) -> Self {
        let file = network_file(network);
        let genesis = genesis_header(&file);
        let topology = file.topology().clone();
        let doors = doors(network);
        let read = |name: &str| {
            let path = network.home(index).path().join("keys").join(name);
            let text = std::fs::read_to_string(path).expect("reading the node's key");
            let secret = HEXLOWER.decode(text.trim().as_bytes()).expect("the key should be valid hex");
            <[u8; 32]>::try_from(secret).expect("the key should have 32 bytes")
        };
        let secret =
            ed25519::SecretKey::try_from_bytes(&mut read("net.priv")).expect("the net key should be valid");
        Self {
            network: file.network_id(),
            key: ed25519::Keypair::from(secret).into(),
            process: [7; 16],
            own: doors[index].validator,
            doors: doors.into_iter().enumerate().filter(|(at, _)| *at != index).map(|(_, it)| it).collect(),
            vote_key: PrivateKey::from_bytes(Curve::Ed25519, read("vote.priv"))
                .expect("vote.priv should be valid"),
            committee: Arc::new(Committee::new(file.network_id(), 0, topology, &genesis.id())),
            genesis,
        }
    }

    /// Opens a link and its three streams. The node treats this process as the impersonated validator.
    ///
    /// # Errors
    /// If the node refuses the link.
    pub(crate) async fn link(&self, door: Door, ears: Ears) -> io::Result<(Link, Ways)> {
        let link = self.dial(door, ears).await?;
        let ways = link.introduce(self.process).await?;
        Ok((link, ways))
    }

    /// Opens a connection without any streams.
    ///
    /// # Errors
    /// If the node refuses the connection.
    pub(crate) async fn dial(&self, door: Door, ears: Ears) -> io::Result<Link> {
        Link::dial((HOME, door.address), self.network, &self.key, ears).await
    }

    fn signer(&self) -> Box<dyn Signer> {
        Box::new(Ed25519Signer::new(self.vote_key.clone()).expect("invariant: vote keys are ed25519"))
    }

    /// Runs one step of a strategy.
    fn on_stage(&self, now_ms: u64, random: &mut Random, act: impl FnOnce(&mut Stage<'_>)) -> Turn {
        let signer = |of: ValidatorId| (of == self.own).then(|| self.signer());
        let elsewhere = |of: ValidatorId, committee: &Committee, statement: &Statement| match of == self.own {
            true => self.vote_key.sign(&committee.statement_bytes(statement)),
            // This process has only its own key, so it cannot produce an honest node's signature for another network.
            false => Signature::ZERO,
        };
        let mut turn = Turn::default();
        act(&mut Stage {
            handover: None,
            committee: &self.committee,
            genesis: &self.genesis,
            timing: Timing::LAN,
            own: self.own,
            liars: &[self.own],
            now_ms,
            random,
            signer: &signer,
            elsewhere: &elsewhere,
            outbox: &mut turn.outbox,
            acts: &mut turn.acts,
        });
        turn
    }

    /// Creates validly signed but useless messages: votes for distant views, requests, early proposals.
    pub(crate) fn useless(&self, count: usize) -> Vec<Bytes> {
        let mut random = Random::new(5);
        let mut flooder = cast(Casting::Flooder, &random.fork());
        let mut words: Vec<Bytes> = Vec::new();
        for tick in 0.. {
            let turn = self.on_stage(tick * 50, &mut random, |stage| flooder.on_tick(stage));
            words.extend(turn.outbox.into_iter().map(|(_, word)| word).filter(|word| self.is_sound(word)));
            if words.len() >= count {
                break;
            }
        }
        words
    }

    fn is_sound(&self, word: &Bytes) -> bool {
        let message = Message::decode(word.clone());
        message.is_ok_and(|message| message.verify(&self.committee, &Ed25519Verifier).is_ok())
    }

    /// Creates a heartbeat, which is harmless.
    pub(crate) fn heartbeat(&self) -> Bytes {
        let is_heartbeat = |word: &Bytes| matches!(Message::decode(word.clone()), Ok(Message::Heartbeat(_)));
        let words = self.useless(400);
        words.into_iter().find(is_heartbeat).expect("the useless messages should include a heartbeat")
    }

    /// Runs a strategy against all nodes indefinitely. `acts` counts the actions that the strategy reports. It also
    /// counts every message sent, because some strategies rarely report an action.
    pub(crate) async fn play(self: Arc<Self>, casting: Casting, acts: Acts) {
        let (tell, told) = sync_channel(WAITING);
        let mut carriers = JoinSet::new();
        let mut outs = Vec::new();
        for door in self.doors.clone() {
            let (out, say) = mpsc::channel(WAITING);
            outs.push((door.validator, out));
            carriers.spawn(self.clone().carry(door, say, tell.clone()));
        }
        let liar = self.clone();
        // The thread exits once all `carry` tasks have finished.
        std::thread::spawn(move || liar.act(casting, &told, &outs, &acts));
        drop(tell);
        while carriers.join_next().await.is_some() {}
    }

    fn act(
        &self,
        casting: Casting,
        told: &Receiver<(ValidatorId, Bytes)>,
        outs: &[(ValidatorId, mpsc::Sender<Bytes>)],
        acts: &Acts,
    ) {
        let mut random = Random::from_env();
        let mut character: Box<dyn Character> = cast(casting, &random.fork());
        let begin = Instant::now();
        let mut tick_at = begin;
        loop {
            let next = told.recv_timeout(tick_at.saturating_duration_since(Instant::now()));
            let now_ms =
                u64::try_from(begin.elapsed().as_millis()).expect("the elapsed time should fit in u64");
            let turn = match next {
                Ok((from, bytes)) => {
                    self.on_stage(now_ms, &mut random, |stage| character.on_message(stage, from, &bytes))
                }
                Err(RecvTimeoutError::Timeout) => {
                    tick_at = Instant::now() + TICK;
                    self.on_stage(now_ms, &mut random, |stage| character.on_tick(stage))
                }
                Err(RecvTimeoutError::Disconnected) => return,
            };
            turn.acts.iter().for_each(|_| acts.add());
            for (to, bytes) in turn.outbox {
                acts.add();
                let out = outs.iter().find(|(validator, _)| *validator == to);
                let _ = out.map(|(_, out)| out.try_send(bytes));
            }
        }
    }

    /// Exchanges messages with a node, reconnecting whenever the link ends.
    async fn carry(
        self: Arc<Self>,
        door: Door,
        mut say: mpsc::Receiver<Bytes>,
        tell: SyncSender<(ValidatorId, Bytes)>,
    ) {
        loop {
            let _ended = self.carry_once(door, &mut say, &tell).await;
            if say.is_closed() {
                return;
            }
            tokio::time::sleep(RETRY).await;
        }
    }

    async fn carry_once(
        &self,
        door: Door,
        out: &mut mpsc::Receiver<Bytes>,
        tell: &SyncSender<(ValidatorId, Bytes)>,
    ) -> io::Result<()> {
        let (mut link, mut ways) = self.link(door, Ears::Open).await?;
        let mut life = tokio::time::interval(LIFE);
        loop {
            tokio::select! {
                heard = link.heard() => match heard {
                    Some(frame) => drop(tell.try_send((door.validator, frame))),
                    None => return Ok(()),
                },
                Some(frame) = out.recv() => {
                    let is_large = matches!(Message::decode(frame.clone()), Ok(Message::Entries(_) | Message::Run(_)));
                    let way = if is_large { &mut ways.blocks } else { &mut ways.consensus };
                    say(way, &frame).await?;
                }
                _ = life.tick() => {
                    for way in [&mut ways.consensus, &mut ways.blocks, &mut ways.batches] {
                        say(way, &[]).await?;
                    }
                }
            }
        }
    }
}

/// The messages and actions of one step.
#[derive(Default)]
struct Turn {
    outbox: Vec<(ValidatorId, Bytes)>,
    acts: Vec<&'static str>,
}

/// The header of block 0, which every node creates independently.
fn genesis_header(file: &NetworkFile) -> BlockHeader {
    let folder = tempfile::tempdir().expect("creating a temporary folder");
    let made = file.genesis().expect("cannot create the genesis batches");
    let ledger = Ledger::open(&OpenOptions {
        directory: folder.path().to_owned(),
        map_bytes: MAP_BYTES,
        rebuild: false,
        file_bytes: 0,
        check_bytes: u64::MAX,
        genesis: GenesisBlock {
            lineage: made.lineage,
            cfg_hash: made.cfg_hash,
            time_ms: made.time_ms,
            batches: made.batches,
        },
        registry: Arc::new(txfamilies::registry()),
    });
    let ledger = ledger.expect("a new ledger should open");
    ledger.reader().header(0).expect("the store should be readable").expect("block 0 should exist")
}
