//! Attacks that use a validator's keys. They target connections, streams, frames and limits rather than the consensus
//! protocol. Each attack continues until its future is dropped.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use consensus::Message;
use consensus::message::Entries;
use ledger::outbox::Acknowledgement;
use ledger_types::codec::Encoder;
use ledger_types::signature::Curve;
use ledger_types::{Batch, BlockId};
use tests::load::{key, set};
use tokio::io::AsyncWriteExt as _;
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};
use txfamilies::sign_batch;

use super::Acts;
use super::dial::proposal;
use super::liar::{Door, HOME, Liar};
use super::link::{BLOCKS, CONSENSUS, Ears, OUTBOX, say};
use super::raw::{self, CREDIT, Raw, Said};

/// How long one action may take before the attack moves on to the next connection.
const PATIENCE: Duration = Duration::from_secs(5);
/// The delay before reconnecting, except in attacks that consist of reconnecting.
const PAUSE: Duration = Duration::from_millis(20);
/// The number of streams that are left half open at a time.
const HALF_OPEN: usize = 200;
/// The number of distinct useless messages (valid but irrelevant) to generate.
const USELESS: usize = 2_000;
/// The number of batches in a frame.
const BATCHES_PER_FRAME: u64 = 100;
/// The number of frames of new batches to send over one link. The batches are valid, so the network must commit them
/// all. A small number limits that work.
const FRAMES: u64 = 4;
/// How many times each frame of batches is sent.
const COPIES: usize = 20;
/// The size of an unsolicited `Entries` message.
const LARGE: usize = 8 << 20;
/// The number of pings in one write.
const PINGS: u32 = 200;
/// If a write blocks for longer than this, the socket's buffers are considered full.
const STUCK: Duration = Duration::from_secs(1);
/// The maximum number of stalled connections to keep open at a time. It is below the limit on open files.
const FULL: usize = 400;
/// How long to delay each pong, to simulate a long round-trip time.
const LATE: Duration = Duration::from_secs(1);
/// The ids of the first two streams on a raw connection.
const FIRST: u32 = 1;
const SECOND: u32 = 3;

/// The attacks of a faulty validator. Each is repeated continuously.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Member {
    /// Sends only heartbeats and keep-alives. This is the harmless control case. It never acknowledges a batch.
    Passive,
    /// Sends made-up acknowledgements, and pieces of batches that never end, as fast as possible.
    InventsNotes,
    /// Opens streams, and on each one either leaves the negotiation incomplete, proposes an unknown protocol, or
    /// proposes a protocol that is already in use.
    OpensStreams,
    /// Sends frames that are too long, arrive byte by byte, or contain garbage.
    BreaksFrames,
    /// Sends useless signed messages as fast as possible.
    SaysUseless,
    /// Sends requests without reading the responses.
    IsDeaf,
    /// Sends new, repeated and invalid batches.
    SendsBatches,
    /// Reconnects continuously, each time with a different process identifier.
    IsRestless,
    /// Fills the buffers of the node's sockets, so that the node cannot close the sockets cleanly.
    FillsSockets,
    /// Answers pings late, so that the node grants large stream windows, and then fills those windows.
    SeemsFarAway,
}

impl Member {
    pub(crate) async fn attack(self, liar: Arc<Liar>, acts: Acts) {
        let count = if matches!(self, Self::SaysUseless | Self::IsDeaf) { USELESS } else { 0 };
        let useless: Arc<[Bytes]> = liar.useless(count).into();
        let mut all = JoinSet::new();
        for door in liar.doors.clone() {
            let attacker = Attacker {
                liar: liar.clone(),
                door,
                useless: useless.clone(),
                acts: acts.clone(),
                number: 0,
            };
            all.spawn(attacker.go_on(self));
        }
        while all.join_next().await.is_some() {}
    }
}

/// One faulty validator's attack on one node.
struct Attacker {
    liar: Arc<Liar>,
    door: Door,
    useless: Arc<[Bytes]>,
    acts: Acts,
    number: u64,
}

impl Attacker {
    async fn go_on(mut self, member: Member) {
        let mut full = Vec::new();
        loop {
            self.number += 1;
            let _ended = match member {
                Member::Passive => self.stay_passive().await,
                Member::InventsNotes => self.invent_notes().await,
                Member::OpensStreams => self.open_streams().await,
                Member::BreaksFrames => timeout(PATIENCE, self.break_frames()).await.unwrap_or(Ok(())),
                Member::SaysUseless => self.say_useless(Ears::Open).await,
                Member::IsDeaf => self.say_useless(Ears::Closed).await,
                Member::SendsBatches => self.send_batches().await,
                Member::IsRestless => timeout(PATIENCE, self.be_restless()).await.unwrap_or(Ok(())),
                Member::FillsSockets => self.fill_a_socket(&mut full).await,
                Member::SeemsFarAway => self.seem_far_away().await,
            };
            if !matches!(member, Member::IsRestless | Member::FillsSockets | Member::BreaksFrames) {
                sleep(PAUSE).await;
            }
        }
    }

    async fn stay_passive(&self) -> io::Result<()> {
        let (mut link, mut ways) = self.liar.link(self.door, Ears::Open).await?;
        let heartbeat = self.liar.heartbeat();
        let mut life = tokio::time::interval(Duration::from_secs(1));
        loop {
            tokio::select! {
                heard = link.heard() => if heard.is_none() { return Ok(()) },
                _ = life.tick() => {
                    say(&mut ways.consensus, &heartbeat).await?;
                    say(&mut ways.blocks, &[]).await?;
                    say(&mut ways.batches, &[]).await?;
                    self.acts.add();
                }
            }
        }
    }

    async fn invent_notes(&self) -> io::Result<()> {
        let (link, mut ways) = self.liar.link(self.door, Ears::Open).await?;
        let mut outbox = link.open_way(OUTBOX).await?;
        for number in 0_u64.. {
            let (received_ms, total) = (number.wrapping_mul(0x9e37_79b9_7f4a_7c15), 8 << 20);
            say(
                &mut ways.batches,
                &Acknowledgement { number: received_ms >> (number % 64), received_ms }.encode(),
            )
            .await?;
            let mut piece = Encoder::new();
            piece
                .u64(number)
                .u64(0)
                .u8(1)
                .u64(number / 2_000)
                .u64(number % 2_000 * 4_096)
                .u64(total)
                .raw(&[7; 4_096]);
            say(&mut outbox, piece.as_bytes()).await?;
            if number % 1_000 == 0 {
                say(&mut ways.consensus, &self.liar.heartbeat()).await?;
            }
            self.acts.add();
        }
        Ok(())
    }

    async fn open_streams(&self) -> io::Result<()> {
        let link = self.liar.dial(self.door, Ears::Open).await?;
        let mut held = Vec::new();
        for number in 0_u64.. {
            let mut stream = link.open().await?;
            match number % 4 {
                0 => stream.write_all(b"\x13/multistream").await?,
                1 => stream.write_all(&proposal("/dgt/unknown/1")).await?,
                2 => stream.write_all(&proposal(CONSENSUS)).await?,
                // Nearly fills the stream's initial window, which limits how much can be sent before the node reads.
                _ => stream.write_all(&[&proposal(BLOCKS)[..], &[0; 200 << 10]].concat()).await?,
            }
            stream.flush().await?;
            held.push(stream);
            if held.len() > HALF_OPEN {
                held.clear();
            }
            self.acts.add();
        }
        Ok(())
    }

    async fn break_frames(&self) -> io::Result<()> {
        let (link, mut ways) = self.liar.link(self.door, Ears::Open).await?;
        self.acts.add();
        match self.number % 4 {
            0 => ways.blocks.write_all(&u32::MAX.to_be_bytes()).await?,
            1 => {
                ways.consensus
                    .write_all(&u32::try_from(LARGE).expect("the length should fit in u32").to_be_bytes())
                    .await?;
                for _ in 0..100 {
                    ways.consensus.write_all(&[0]).await?;
                    ways.consensus.flush().await?;
                    sleep(PAUSE).await;
                }
            }
            2 => say(&mut ways.consensus, b"junk").await?,
            _ => say(&mut link.open_way(OUTBOX).await?, &[0xff; 1_000]).await?,
        }
        ways.blocks.flush().await?;
        // Keep the connection open until the caller's timeout expires.
        std::future::pending().await
    }

    async fn say_useless(&self, ears: Ears) -> io::Result<()> {
        let (_link, mut ways) = self.liar.link(self.door, ears).await?;
        let unasked =
            Message::Entries(Entries { block: BlockId([3; 64]), entries: vec![7; LARGE].into() }).encode();
        for round in 0_u64.. {
            for word in &*self.useless {
                say(&mut ways.consensus, word).await?;
                self.acts.add();
            }
            if round % 4 == 0 && ears == Ears::Open {
                say(&mut ways.blocks, &unasked).await?;
            }
        }
        Ok(())
    }

    async fn send_batches(&self) -> io::Result<()> {
        let (link, _ways) = self.liar.link(self.door, Ears::Open).await?;
        let mut outbox = link.open_way(OUTBOX).await?;
        // The node drops a frame whose number it has seen, also on an earlier link.
        let mut frame_number = self.number << 32;
        let mut whole = |list: &[u8]| {
            frame_number += 1;
            [&frame_number.to_be_bytes()[..], &0_u64.to_be_bytes(), &[0], list].concat()
        };
        let signer = key(Curve::Ed25519, "mallory");
        let mut frame = Bytes::new();
        for number in 0..FRAMES {
            frame = batches(&signer, &format!("{}-{}-{number}", self.door.validator, self.number));
            for _ in 0..COPIES {
                say(&mut outbox, &whole(&frame)).await?;
                self.acts.add();
            }
        }
        // Corrupt the last byte, which is part of a payload. That payload no longer matches the hash in its signed
        // header.
        let mut wrong = frame.to_vec();
        if let Some(last) = wrong.last_mut() {
            *last ^= 1;
        }
        say(&mut outbox, &whole(&wrong)).await?;
        std::future::pending().await
    }

    async fn be_restless(&self) -> io::Result<()> {
        let link = self.liar.dial(self.door, Ears::Open).await?;
        let process = (self.number / 2).to_be_bytes();
        let mut name = [1; 16];
        name[..process.len()].copy_from_slice(&process);
        self.acts.add();
        let _ways = link.introduce(name).await?;
        Ok(())
    }

    async fn fill_a_socket(&self, full: &mut Vec<(Raw, raw::Ears)>) -> io::Result<()> {
        let liar = &self.liar;
        let (mut raw, ears) = Raw::dial(HOME, self.door.address, liar.network, &liar.key).await?;
        // The pongs are never read, so eventually neither side can write.
        while let Ok(sent) = timeout(STUCK, raw.pings(PINGS)).await {
            sent?;
        }
        full.push((raw, ears));
        if full.len() > FULL {
            full.clear();
        }
        self.acts.add();
        // Opening a new link lets the node close the stalled connections.
        let (_link, _ways) = liar.link(self.door, Ears::Open).await?;
        Ok(())
    }

    async fn seem_far_away(&self) -> io::Result<()> {
        let liar = &self.liar;
        let (mut raw, mut ears) = Raw::dial(HOME, self.door.address, liar.network, &liar.key).await?;
        raw.open(FIRST).await?;
        raw.data(FIRST, &[&proposal(CONSENSUS)[..], &liar.process].concat()).await?;
        raw.open(SECOND).await?;
        let begin = proposal(BLOCKS);
        raw.data(SECOND, &begin).await?;
        let mut credit = CREDIT - u32::try_from(begin.len()).expect("the length should fit in u32");
        let entries = Entries { block: BlockId([3; 64]), entries: vec![7; LARGE].into() };
        let message = Message::Entries(entries).encode();
        let length = u32::try_from(message.len()).expect("the length should fit in u32").to_be_bytes();
        let frame = [&length[..], &message].concat();
        let mut rest = &frame[..];
        loop {
            while credit > 0 {
                let size = rest
                    .len()
                    .min(usize::try_from(credit).expect("the credit should fit in usize"))
                    .min(64 << 10);
                raw.data(SECOND, &rest[..size]).await?;
                credit -= u32::try_from(size).expect("the chunk size should fit in u32");
                rest = if size == rest.len() { &frame[..] } else { &rest[size..] };
                self.acts.add();
            }
            match ears.read().await? {
                Said::Ping(number) => {
                    sleep(LATE).await;
                    raw.pong(number).await?;
                }
                Said::Window(SECOND, more) => credit = credit.saturating_add(more),
                Said::Window(..) | Said::Other => {}
            }
        }
    }
}

/// Encodes a frame of new valid batches.
fn batches(signer: &ledger_types::PrivateKey, name: &str) -> Bytes {
    let mut writer = Encoder::new();
    for number in 0..BATCHES_PER_FRAME {
        let batch = sign_batch(signer, &[set(&format!("{name}-{number}"), 1)]);
        Batch::from_proto(batch).expect("the batch should be valid").encode(&mut writer);
    }
    writer.finish().into()
}
