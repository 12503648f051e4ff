//! Downloads a snapshot into a stopped node's folder, and makes it the node's ledger.

use std::io;
use std::sync::Arc;

use anyhow::{Context as _, Result, ensure};
use consensus::store::VoteStore as _;
use consensus::{Change, Record};
use genesis::{Genesis, NetworkFile};
use ledger::snapshot::{InstallProgress, InstallStep, Installation, SnapshotContent, StateChunk};
use ledger::{Ledger, Reader};
use ledger_types::{BlockHeader, Lineage};

use super::download::{Downloaded, Request, check_anchor, download};
use super::folder::{SnapshotFolder, read_id_chunk};
use super::report::{Event, Outcome, Report};
use super::trust::{Offer, Trust};
use crate::engine::last_ran_before_rollback;
use crate::follower::CertificateWriter;
use crate::home::Home;
use crate::home::network_file::{read_network, write_whole};
use crate::ledger_options;
use crate::reason::reason;
use crate::votes::{LiveVotes, finalization};

/// The locked folder of a stopped node that may take a snapshot.
pub struct Target {
    home: Home,
    installation: Installation,
    /// The network file to write, unless the node has it.
    network_file: Option<NetworkFile>,
}

impl Target {
    /// Refuses whatever can be refused without a source: a running node, another network's folder, and a ledger unless
    /// it is to be replaced.
    pub fn open(home: &Home, genesis: &Genesis, replace: bool) -> Result<Self> {
        home.check_access()?;
        let network_file = newer_network_file(home, &genesis.file)?;
        if network_file.is_some() {
            home.check_settling()?;
        }
        let installation = Installation::begin(ledger_options(&home.data(), genesis), replace)?;
        Ok(Self { home: home.clone(), installation, network_file })
    }

    pub fn install(self, request: &Request, report: &mut Report<'_>) -> Result<Outcome> {
        self.install_if(request, report, |_| Ok(()))
    }

    /// Like [`Self::install`], but `accept` sees the verified snapshot before the node's files change, and may refuse it.
    /// The download is kept either way.
    pub fn install_if(
        self,
        request: &Request,
        report: &mut Report<'_>,
        accept: impl FnOnce(&Outcome) -> Result<()>,
    ) -> Result<Outcome> {
        let Self { home, installation, network_file } = self;
        let folder = download_folder(&home);
        let _lock = folder.claim()?;
        let downloaded = download(&folder, request, installation.min_height(), report)?;
        report(Event::Downloaded);
        accept(&downloaded.outcome())?;
        let Downloaded { offer, ids, bytes, .. } = &downloaded;
        let proven = offer.boundaries.iter().chain([&offer.block]).map(|it| &it.header);
        let headers: Vec<BlockHeader> = [&request.trust.block_0].into_iter().chain(proven).cloned().collect();
        let content = SnapshotContent {
            headers: &headers,
            epochs: &offer.epochs,
            manifest: &offer.manifest,
            state: &mut |chunk: &StateChunk| folder.state_chunk(chunk.path),
            ids: &mut ids.iter().map(|(link, file)| {
                let changed = |error| io::Error::other(format!("{}: {}", file.display(), reason(&error)));
                link.verify(read_id_chunk(file)?).map_err(changed)
            }),
            bytes: *bytes,
        };
        let old_head = installation.head();
        let staged = installation.stage(content, &mut |progress| report(event_of(progress)))?;
        home.create()?;
        // A ledger without its network file would not start. With a newer file, the old one refuses to, and says why.
        if let Some(file) = network_file {
            write_whole(&home.network_file(), &file.to_toml())?;
        }
        let lineage = &request.trust.genesis.lineage;
        staged.publish(|ledger| {
            write_votes(ledger, &home, lineage, offer, old_head).context("writing the vote store")
        })?;
        folder.remove()?;
        Ok(downloaded.outcome())
    }
}

/// If a stopped node has an installed snapshot and no later block, removes what is left of the download, and returns
/// the snapshot's height. Fails if the request's anchor is of another chain.
pub fn finish_installed(home: &Home, request: &Request, report: &mut Report<'_>) -> Result<Option<u64>> {
    let Trust { genesis, block, .. } = &request.trust;
    let Ok(reader) = Reader::of_stopped(&home.data(), genesis.lineage.current()) else { return Ok(None) };
    let Some(base) = reader.base().filter(|base| *base == reader.head().height) else { return Ok(None) };
    let folder = download_folder(home);
    // The anchor may be above the snapshot.
    if reader.height_of(block)?.is_none() {
        check_anchor(&folder, request, report)?;
    }
    folder.remove()?;
    Ok(Some(base))
}

fn download_folder(home: &Home) -> SnapshotFolder {
    SnapshotFolder::new(&home.download())
}

/// The file that the node needs instead of its own: `given`, if the node has none, or lacks a rollback.
fn newer_network_file(home: &Home, given: &NetworkFile) -> Result<Option<NetworkFile>> {
    let path = home.network_file();
    if !path.exists() {
        return Ok(Some(given.clone()));
    }
    let own = read_network(&path)?;
    let (stored, told) = (own.lineage(), given.lineage());
    if stored == told {
        return Ok(None);
    }
    ensure!(
        !told.is_begin_of(&stored),
        "{} records a rollback that is missing from the given network file: omit --network, so that dgt uses the \
         node's own, newer file",
        path.display()
    );
    ensure!(
        stored.is_begin_of(&told),
        "{} belongs to network {}, not to {}: use another folder",
        home.path().display(),
        stored.current(),
        told.current()
    );
    let addresses = if own.addresses().is_empty() { given.addresses() } else { own.addresses() };
    Ok(Some(given.clone().with_addresses(addresses.clone())?))
}

fn event_of(InstallProgress { step, done, total }: InstallProgress) -> Event<'static> {
    let (task, unit) = match step {
        InstallStep::SortingState => ("sorting the state", "chunks"),
        InstallStep::WritingState => ("writing the state", "records"),
        InstallStep::WritingIds => ("writing the ids", "blocks"),
    };
    Event::Progress { task, unit, done, all: total }
}

/// Stores the finalizations, with which the node proves its epochs and its head to others, and raises the floor.
///
/// That would cover up two signs of lost votes: a damaged record, and a store that does not know the node's old head.
/// So either of them is recorded as a guard.
fn write_votes(
    ledger: &Arc<Ledger>,
    home: &Home,
    lineage: &Lineage,
    offer: &Offer,
    old_head: u64,
) -> Result<()> {
    let origin = lineage.origin();
    let is_older = old_head > origin.map_or(0, |origin| origin.height)
        && !finalization(ledger.consensus(), old_head).is_ok_and(|found| found.is_some());
    let has_lost_votes = is_older || !LiveVotes(ledger.clone()).load()?.damaged.is_empty();
    let guard =
        has_lost_votes.then_some(Record::Guard { epoch: offer.block.header.next_epoch(), bound: None });
    let finalizations = offer.boundaries.iter().chain([&offer.block]).filter_map(|it| {
        Some(Record::FinalizedAt { height: it.header.height, certificate: it.certificate.clone()? })
    });
    let changes = guard.into_iter().chain(finalizations).map(Change::Put).collect();
    // A store without an incarnation normally lacks votes. But a node that last ran before the rollback has none to
    // lack: they all name an earlier network id, and are void. It then starts as after `dgt rollback`, unproven, and
    // still asks its peers (SPEC 3.15). A guard would stall a network in which several nodes take this way. Once there
    // is a later block, it does not: a quorum has voted without this node, and can lift the guard.
    let is_at_origin = origin.is_some_and(|origin| offer.height() <= origin.height);
    let mut writer = match is_at_origin && last_ran_before_rollback(&home.vote_generation_file(), lineage) {
        true => CertificateWriter::open_unguarded(ledger.clone(), origin)?,
        false => CertificateWriter::open(ledger.clone(), origin)?,
    };
    Ok(writer.write_with_floor(changes, &offer.block.header, offer.block.certificate.as_ref())?)
}
