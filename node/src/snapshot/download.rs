//! Fills a folder with a verified snapshot.
//!
//! The sources offer their snapshots one after the other, until one is complete. Its chunks may come from any source.
//! A chunk is stored once it is verified, and looked for in the folder before it is fetched. So nothing else records
//! the progress, and a download that is repeated, or moves to another snapshot, keeps whatever still fits.

use std::collections::{BTreeSet, VecDeque};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, anyhow, bail, ensure};
use bytes::Bytes;
use dgt_client::Credentials;
use dgt_client::api::transfer::time_for;
use ledger::ids::IdChunk;
use ledger::snapshot::StateChunk;
use ledger::store::{RESERVE_BYTES, free_bytes};
use ledger_types::{BlockHeader, Hash};

use super::folder::{SnapshotFolder, read_id_chunk};
use super::report::{Event, Outcome, Report};
use super::source::{Part, Source};
use super::trust::{Offer, Trust};
use super::turns::Turns;
use crate::runs::ChainSource;

/// How often each source may offer a snapshot. It may have dropped the last one in the middle of the download.
const ROUNDS: usize = 3;
/// How long a source may take to build a snapshot, before all sources are asked again.
const BUILDING: Duration = Duration::from_secs(3600);
/// So many rounds that end this way do not count. A large state on a slow disk takes hours.
const ROUNDS_OF_BUILDING: usize = 24;
/// The shortest and the longest pause between two requests to a source that is building.
const PAUSES: (Duration, Duration) = (Duration::from_millis(50), Duration::from_secs(2));

/// A download leaves this much of the disk to a node that may be running on it.
const FREE_BYTES: u64 = 4 * RESERVE_BYTES;
/// Only one source may have the state chunks of an offer. After this time, and that of its bytes at the least rate,
/// the other sources get to make theirs.
const GRACE: Duration = Duration::from_secs(300);

pub struct Request {
    pub sources: Vec<ChainSource>,
    pub credentials: Credentials,
    pub trust: Trust,
}

/// Downloads a snapshot into a folder. One that the folder has stays usable until the new one is complete.
pub fn save(path: &Path, request: &Request, report: &mut Report<'_>) -> Result<Outcome> {
    let folder = SnapshotFolder::new(path);
    let _lock = folder.claim()?;
    Ok(download(&folder.draft()?, request, 0, report)?.outcome())
}

/// A snapshot whose chunks are all in the folder.
pub(super) struct Downloaded {
    pub(super) offer: Offer,
    /// Ascending.
    pub(super) ids: Vec<(IdLink, PathBuf)>,
    /// The size of the chunks.
    pub(super) bytes: u64,
    fetched: usize,
}

impl Downloaded {
    pub(super) fn outcome(&self) -> Outcome {
        let chunks = self.offer.chunks.len() + self.ids.len();
        let unvoted = self.offer.unvoted.clone();
        Outcome { header: self.offer.block.header.clone(), chunks, fetched: self.fetched, unvoted }
    }
}

/// A height at which the hash of the id log is proven: by the snapshot's header, or by the chunk above.
#[derive(Clone, Copy)]
pub(super) struct IdLink {
    height: u64,
    hash: Hash,
}

impl IdLink {
    /// The lists up to this link. Any above it are dropped, because the hash does not prove them.
    pub(super) fn verify(self, encoded: Bytes) -> Result<IdChunk> {
        let Self { height, hash } = self;
        ensure!(encoded.len() <= IdChunk::MAX_BYTES, "it exceeds {} bytes", IdChunk::MAX_BYTES);
        let chunk = IdChunk::decode(encoded)?
            .up_to(height)
            .with_context(|| format!("it does not contain block {height}"))?;
        let is_proven = chunk.hash_at(height) == Some(hash)
            && (*chunk.heights().start() > 0 || chunk.hash_before() == Hash::ZERO);
        ensure!(is_proven, "the source's lists of ids do not match the hash in the snapshot's block");
        Ok(chunk)
    }

    /// `None` if the chunk begins with block 0.
    fn below(chunk: &IdChunk) -> Option<Self> {
        Some(Self { height: chunk.heights().start().checked_sub(1)?, hash: chunk.hash_before() })
    }
}

/// Fails unless a source or the folder has the anchor, and it is in the network file's chain.
pub(super) fn check_anchor(
    folder: &SnapshotFolder,
    request: &Request,
    report: &mut Report<'_>,
) -> Result<()> {
    let Request { sources, credentials, trust } = request;
    let sources = Vec::from_iter(sources.iter().map(|name| Source::new(name, credentials)));
    let turns = Turns::new(&sources, report);
    Download { folder, trust, min_height: 0, turns, fetched: 0, is_awaiting_build: false }.anchor().map(drop)
}

/// The caller must have claimed the folder.
pub(super) fn download(
    folder: &SnapshotFolder,
    request: &Request,
    min_height: u64,
    report: &mut Report<'_>,
) -> Result<Downloaded> {
    let Request { sources, credentials, trust } = request;
    let sources = Vec::from_iter(sources.iter().map(|name| Source::new(name, credentials)));
    let mut download = Download {
        folder,
        trust,
        min_height,
        turns: Turns::new(&sources, report),
        fetched: 0,
        is_awaiting_build: false,
    };
    let anchor = download.anchor()?;
    let mut rounds = 0;
    for _ in 0..ROUNDS + ROUNDS_OF_BUILDING {
        let fetched = download.fetched;
        download.is_awaiting_build = false;
        if let Some(downloaded) = download.resume(anchor.as_ref())? {
            return Ok(downloaded);
        }
        if let Some(downloaded) = download.take_offers(&sources, anchor.as_ref())? {
            return Ok(downloaded);
        }
        rounds += usize::from(!download.is_awaiting_build);
        if !download.is_awaiting_build && (download.fetched == fetched || rounds == ROUNDS) {
            break;
        }
    }
    bail!(
        "no source has a complete snapshot ({}). Run the command again, with other sources if necessary. Chunks that \
         were already verified are not downloaded again",
        download.turns.last_failure()
    )
}

struct Download<'a, 'r> {
    folder: &'a SnapshotFolder,
    trust: &'a Trust,
    min_height: u64,
    turns: Turns<'a, 'r>,
    fetched: usize,
    /// Whether a source was still building its snapshot when this round gave up on it.
    is_awaiting_build: bool,
}

impl Download<'_, '_> {
    /// The anchor's header. The block of a rollback may have no certificate with which a node would give it out. Then
    /// this is `None`, and the header is taken from a snapshot of that block.
    fn anchor(&mut self) -> Result<Option<BlockHeader>> {
        let trust = self.trust;
        let of = |source: &Source| trust.anchor(source.header(trust.block)?);
        let known = Some(trust.block_0.clone()).filter(|it| it.id() == trust.block);
        let known = known.or_else(|| of(&Source::of_folder(self.folder.clone())).ok());
        let is_origin = trust.genesis.lineage.origin().is_some_and(|it| it.block == trust.block);
        let ask = || if is_origin { self.turns.look_for(of) } else { self.turns.fetch(Part::Anchor, of) };
        match known.or_else(ask) {
            Some(anchor) => trust.check_anchor(&anchor).map(|()| Some(anchor)),
            None if is_origin => Ok(None),
            None => Err(anyhow!(
                "no source returned the header of --block ({}). Check that the block id is right, and that the \
                 sources are reachable. If the sources have pruned that block, get a more recent block id from a \
                 member",
                self.turns.last_failure()
            )),
        }
    }

    /// Goes on with the snapshot in the folder, unless the operator has named another block since.
    fn resume(&mut self, anchor: Option<&BlockHeader>) -> Result<Option<Downloaded>> {
        let is_same = self.folder.proof().is_ok_and(|proof| self.trust.anchor(proof.anchor.0).is_ok());
        let own = Source::of_folder(self.folder.clone());
        match is_same.then(|| self.trust.offer_of(&own, anchor, self.min_height)) {
            Some(Ok(Some(offer))) => self.complete(offer, &own),
            _ => Ok(None),
        }
    }

    /// Tries one offer of each source. While one is building, the next is asked.
    fn take_offers(
        &mut self,
        sources: &[Source],
        anchor: Option<&BlockHeader>,
    ) -> Result<Option<Downloaded>> {
        let mut waiting = VecDeque::from_iter(sources.iter().map(|source| (source, None::<Instant>)));
        while let Some((source, since)) = waiting.pop_front() {
            if let Some(since) = since {
                std::thread::sleep((since.elapsed() / 4).clamp(PAUSES.0, PAUSES.1));
            }
            match self.trust.offer_of(source, anchor, self.min_height) {
                Ok(Some(offer)) => {
                    if let Some(downloaded) = self.complete(offer, source)? {
                        return Ok(Some(downloaded));
                    }
                }
                Ok(None) if since.is_some_and(|since| since.elapsed() > BUILDING) => {
                    self.is_awaiting_build = true;
                    let error = anyhow!("the source is still building a snapshot after an hour");
                    self.turns.blame(source, &error.context(Part::Manifest));
                }
                Ok(None) => {
                    if since.is_none() {
                        (self.turns.report)(Event::Building(&source.name));
                    }
                    waiting.push_back((source, since.or(Some(Instant::now()))));
                }
                Err(error) => self.turns.blame(source, &error),
            }
        }
        Ok(None)
    }

    /// Gets the chunks of an offer. `None` if no source has one of them, or if the offer turns out to be forged. An
    /// error is this machine's.
    ///
    /// The state comes first, because a node keeps it only for a while.
    fn complete(&mut self, offer: Offer, offerer: &Source) -> Result<Option<Downloaded>> {
        self.folder.write_proof(&offer.proof)?;
        let (mut bytes, began) = (0, Instant::now());
        for (done, chunk) in (0..).zip(&offer.chunks) {
            if self.turns.has_choice() && began.elapsed() > GRACE + time_for(bytes) {
                let error = anyhow!("its snapshot arrives too slowly");
                self.turns.blame(offerer, &error.context(Part::State(chunk.path)));
                return Ok(None);
            }
            self.show("state", "chunks", done, offer.chunks.len() as u64);
            let Some(size) = self.state_chunk(offer.height(), chunk)? else { return Ok(None) };
            bytes += size;
        }
        let mut ids = Vec::new();
        let mut next = Some(IdLink { height: offer.height(), hash: offer.ids_hash });
        while let Some(link) = next {
            self.show("ids", "blocks", offer.height() - link.height, offer.height());
            let Some((chunk, file)) = self.id_chunk(link)? else { return Ok(None) };
            if let Err(error) = offer.check_blocks(&chunk) {
                self.turns.blame(offerer, &error.context(Part::Epochs));
                return Ok(None);
            }
            bytes += file.metadata().with_context(|| format!("reading {}", file.display()))?.len();
            ids.push((link, file));
            next = IdLink::below(&chunk);
        }
        ids.reverse();
        let state = offer.chunks.iter().map(|chunk| self.folder.state_file(chunk.path));
        self.folder.finish(&BTreeSet::from_iter(state.chain(ids.iter().map(|(_, file)| file.clone()))))?;
        Ok(Some(Downloaded { offer, ids, bytes, fetched: self.fetched }))
    }

    /// Makes sure that the folder has a state chunk, and returns its size.
    fn state_chunk(&mut self, height: u64, chunk: &StateChunk) -> Result<Option<u64>> {
        let verified = |bytes: Bytes| Ok(chunk.verify(&bytes).map(|()| bytes)?);
        if let Ok(Ok(stored)) = self.folder.state_chunk(chunk.path).map(verified) {
            return Ok(Some(stored.len() as u64));
        }
        let fetch = |source: &Source| verified(source.state_chunk(height, chunk.path)?);
        let Some(bytes) = self.turns.fetch(Part::State(chunk.path), fetch) else { return Ok(None) };
        self.store(&self.folder.new_state_file(chunk.path), &bytes)?;
        Ok(Some(bytes.len() as u64))
    }

    /// Makes sure that the folder has the lists that end at a link, and returns them with their file.
    fn id_chunk(&mut self, link: IdLink) -> Result<Option<(IdChunk, PathBuf)>> {
        let stored = |file: PathBuf| Some((link.verify(read_id_chunk(&file).ok()?).ok()?, file));
        if let Some(found) = self.folder.id_files(link.height).into_iter().find_map(stored) {
            return Ok(Some(found));
        }
        let fetch = |source: &Source| link.verify(source.id_chunk(link.height)?);
        let Some(chunk) = self.turns.fetch(Part::Ids(link.height), fetch) else { return Ok(None) };
        let file = self.folder.new_id_file(&chunk.heights());
        // Only the proven lists are stored, or a source could fill the disk with others.
        self.store(&file, &chunk.encode())?;
        Ok(Some((chunk, file)))
    }

    fn store(&mut self, file: &Path, bytes: &[u8]) -> Result<()> {
        let folder = self.folder.path();
        ensure!(
            !free_bytes(folder).is_ok_and(|free| free < FREE_BYTES),
            "less than {} MiB are free on the disk of {}: free some space, and run the command again",
            FREE_BYTES >> 20,
            folder.display()
        );
        self.fetched += 1;
        self.folder.write(file, bytes)
    }

    fn show(&mut self, task: &'static str, unit: &'static str, done: u64, all: u64) {
        (self.turns.report)(Event::Progress { task, unit, done, all });
    }
}
