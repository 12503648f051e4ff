//! Verifies the chain in a node's files, for `dgt verify` and before a restore.

use std::io::Write;
use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::Result;
use bytes::Bytes;
use consensus::{Committee, Ed25519Verifier, Record, certificates};
use dgt_client::proof::Unvoted;
use ledger::GenesisBlock;
use ledger::backup::{CertificateCheck, CheckedChain, Finalized, Summary, VerifyOptions, VerifyStep, verify};
use ledger::store::{FileKind, FileName};
use ledger_types::certificate::Certified;
use ledger_types::{BlockId, Lineage};

use crate::local::place::read_network;
use crate::output::progress::Progress;
use crate::proof::unvoted::describe;

/// Verifies the files in `directory`, and prints a summary. Unless `quick` is set, the blocks are executed again.
/// Before the files are called clean, `accept` sees the committees that nobody voted for.
pub(crate) fn verify_files(
    out: &mut dyn Write,
    directory: &Path,
    network_file: Option<&Path>,
    quick: bool,
    accept: impl FnOnce(&[Unvoted], &Lineage) -> Result<()>,
) -> Result<()> {
    let started = Instant::now();
    let network = network_file.map(Network::read).transpose()?;
    let options = VerifyOptions {
        directory: directory.to_owned(),
        genesis: network.as_ref().map(|network| &network.genesis),
        certificates: network.as_ref().map(|network| &network.committee as &dyn CertificateCheck),
        registry: (!quick).then(|| Arc::new(contracts::Families::default()) as Arc<_>),
    };
    let mut progress = Progress::default();
    let checked = verify(&options, &mut |step, done, all| match step {
        VerifyStep::Pages => progress.show("pages", "MiB", done >> 20, Some(all >> 20)),
        VerifyStep::OldestState => progress.show("oldest state", "records", done, Some(all)),
        VerifyStep::Records => progress.show("records", "blocks", done, Some(all)),
        VerifyStep::Index => progress.show("index", "records", done, Some(all)),
        VerifyStep::Presence => progress.show("addresses", "records", done, Some(all)),
        VerifyStep::Ids => progress.show("ids", "blocks", done, Some(all)),
        VerifyStep::Votes => progress.show("votes", "records", done, Some(all)),
        VerifyStep::Execution => progress.show("execution", "blocks", done, Some(all)),
    });
    progress.clear();
    let summary = checked?;
    let unvoted = Vec::from_iter(summary.unvoted.iter().cloned().map(Unvoted::committee));
    if let Some(network) = &network {
        accept(&unvoted, &network.genesis.lineage)?;
    }
    print(out, directory, &summary, &unvoted, quick, started.elapsed())
}

/// The network data against which the files are verified.
struct Network {
    genesis: GenesisBlock,
    committee: Certificates,
}

impl Network {
    fn read(path: &Path) -> Result<Self> {
        let genesis = read_network(path)?;
        // Pass a zero block id. The id only determines the order of leaders, which does not affect certificates.
        let committee = Committee::new(genesis.lineage.clone(), 0, genesis.topology, &BlockId::ZERO);
        let genesis = GenesisBlock {
            lineage: genesis.lineage,
            cfg_hash: genesis.cfg_hash,
            time_ms: genesis.time_ms,
            batches: genesis.batches,
        };
        Ok(Self { genesis, committee: Certificates(committee) })
    }
}

/// Checks certificates against the consensus rules. The field is the committee of epoch 0.
struct Certificates(Committee);

impl CertificateCheck for Certificates {
    fn check(&self, key: &[u8], record: Bytes, chain: &CheckedChain) -> Result<Option<Finalized>, String> {
        let record = Record::decode(key, record).map_err(|error| error.to_string())?;
        let Record::FinalizedAt { height, certificate } = record else { return Ok(None) };
        let Certified::Finalization(candidate) = certificate.certified() else {
            return Err("the certificate is not a finalization".to_owned());
        };
        // If the vote store is newer than the block store, it may contain votes from committees that the stored blocks
        // do not define yet. Skip those votes.
        if height > chain.height && certificate.epoch() > chain.epochs.len() as u64 {
            return Ok(None);
        }
        let later =
            chain.epoch_at(candidate.height).map(|epoch| Committee::of(self.0.lineage().clone(), epoch));
        certificates::check_history(&certificate, later.as_ref().unwrap_or(&self.0), &Ed25519Verifier)
            .map_err(|error| error.to_string())?;
        Ok(Some(Finalized { height, block_height: candidate.height, block: candidate.block }))
    }
}

fn print(
    out: &mut dyn Write,
    directory: &Path,
    summary: &Summary,
    unvoted: &[Unvoted],
    quick: bool,
    elapsed: Duration,
) -> Result<()> {
    let head = &summary.head;
    writeln!(out, "{}: clean", directory.display())?;
    writeln!(out, "  pages          {}, each free or used exactly once", summary.pages)?;
    writeln!(out, "  head           {} {}", head.height, head.id)?;
    if let Some(base) = summary.base {
        writeln!(out, "  base           {base}; up to it, the id log and the kept headers were checked")?;
    }
    writeln!(out, "  epoch          {}", summary.epoch)?;
    for committee in unvoted {
        writeln!(out, "  unvoted        {}", describe(committee))?;
    }
    writeln!(out, "  batches        {}", summary.batches)?;
    writeln!(out, "  transactions   {}", summary.transactions)?;
    writeln!(out, "  rejections     {}", summary.rejections)?;
    writeln!(out, "  state values   {}", summary.state_values)?;
    writeln!(out, "  finalizations  {}", finalizations(summary))?;
    writeln!(out, "  executed again {}", executed(summary, quick))?;
    writeln!(out, "  time           {:.1} s", elapsed.as_secs_f64())?;
    for (kind, height) in
        [(FileKind::Receipts, summary.receipts_height), (FileKind::Merkle, summary.state_height)]
    {
        let missing = (head.height + 1).saturating_sub(height.map_or(0, |height| height + 1));
        if missing > 0 {
            writeln!(
                out,
                "{}: the last {missing} blocks are missing from this file; the node will add them at its next start",
                FileName::newest_in(directory, kind)
            )?;
        }
    }
    if summary.finalized_ahead > 0 {
        writeln!(
            out,
            "{}: the node will add {} finalized blocks at its next start",
            FileName::newest_in(directory, FileKind::Block),
            summary.finalized_ahead
        )?;
    }
    Ok(())
}

fn executed(summary: &Summary, quick: bool) -> String {
    match summary.executed_height {
        _ if quick => "no (--quick)".to_owned(),
        Some(height)
            if height == summary.head.height
                && let Some(base) = summary.base
                && base >= summary.state_oldest =>
        {
            "the blocks above the base".to_owned()
        }
        Some(height) if height == summary.head.height && summary.state_oldest > 0 => format!(
            "starting at height {}; the state needed to execute older blocks is no longer kept",
            summary.state_oldest + 1
        ),
        Some(height) if height == summary.head.height => "yes".to_owned(),
        height => {
            format!(
                "{} blocks; the remaining blocks are executed at the next start",
                height.map_or(0, |height| height + 1)
            )
        }
    }
}

fn finalizations(summary: &Summary) -> String {
    let Some(found) = summary.finalizations else {
        return "not checked: no network file".to_owned();
    };
    match summary.head.height.saturating_sub(found + summary.base.unwrap_or(0)) {
        0 => found.to_string(),
        missing => format!("{found}; {missing} blocks have no finalization, which is not an error"),
    }
}
