//! `dgt verify`.

use std::io::Write;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Result, bail};
use bytes::Bytes;
use clap::Args;
use consensus::{Committee, Ed25519Verifier, Record, certificates};
use ledger::GenesisBlock;
use ledger::backup::{CertificateCheck, CheckedChain, Finalized, Summary, VerifyOptions, VerifyStep, verify};
use ledger::store::{FileKind, FileName};
use ledger_types::BlockId;
use ledger_types::certificate::Certified;

use crate::place::read_network;
use crate::progress::Progress;
use dgt::home::Home;

#[derive(Debug, Args)]
pub(super) struct Verify {
    /// The node's data folder [default: the data folder under --home]. The network file is read from ../etc, relative
    /// to the data folder.
    #[arg(value_name = "DATA_DIR", conflicts_with = "home")]
    directory: Option<PathBuf>,
    /// The folder of the stopped node [default: $DGT_HOME, else dgt_clust/c1/dgt1].
    #[arg(long, value_name = "DIR")]
    home: Option<PathBuf>,
    /// Check only hashes, certificates, receipts, state and indexes, without executing the blocks again.
    #[arg(long)]
    quick: bool,
    /// The path of the network file, if it is not in `DATA_DIR/../etc`.
    #[arg(skip)]
    network_file: Option<PathBuf>,
}

impl Verify {
    /// A full verification of the files in `directory`.
    pub(super) fn of(directory: PathBuf, network_file: Option<PathBuf>) -> Self {
        Self { directory: Some(directory), home: None, quick: false, network_file }
    }

    pub(super) fn run(self, out: &mut dyn Write) -> Result<()> {
        let started = Instant::now();
        let (directory, network_file) = self.places()?;
        if !directory.is_dir() {
            bail!("{}: no such folder", directory.display());
        }
        let network = match network_file.exists() {
            true => Some(Network::read(&network_file)?),
            false if self.directory.is_some() => None,
            false => {
                bail!("{} is missing; to verify without it, pass the data folder", network_file.display())
            }
        };
        let options = VerifyOptions {
            directory: directory.clone(),
            genesis: network.as_ref().map(|network| &network.genesis),
            certificates: network.as_ref().map(|network| &network.committee as &dyn CertificateCheck),
            registry: (!self.quick).then(|| Arc::new(txfamilies::registry()) as Arc<_>),
        };
        let mut progress = Progress::default();
        let checked = verify(&options, &mut |step, done, all| match step {
            VerifyStep::Pages => progress.show("pages", "MiB", done >> 20, Some(all >> 20)),
            VerifyStep::Records => progress.show("records", "blocks", done, Some(all)),
            VerifyStep::Execution => progress.show("execution", "blocks", done, Some(all)),
        });
        progress.clear();
        print(out, &directory, &checked?, self.quick, started.elapsed())
    }

    /// The data folder and the network file.
    fn places(&self) -> Result<(PathBuf, PathBuf)> {
        let Some(directory) = &self.directory else {
            let home = Home::or_default(self.home.as_deref())?;
            return Ok((home.data(), home.network_file()));
        };
        let directory = std::path::absolute(directory)?;
        let home = Home::new(directory.parent().unwrap_or(&directory))?;
        let beside = || home.network_file();
        Ok((directory, self.network_file.clone().unwrap_or_else(beside)))
    }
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
    quick: bool,
    elapsed: Duration,
) -> Result<()> {
    let head = &summary.head;
    writeln!(out, "{}: clean", directory.display())?;
    writeln!(out, "  pages          {}, each free or used exactly once", summary.pages)?;
    writeln!(out, "  head           {} {}", head.height, head.id)?;
    writeln!(out, "  epoch          {}", summary.epoch)?;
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
        Some(height) if height == summary.head.height && summary.state_oldest > 0 => format!(
            "starting at height {}; the state needed to execute older blocks is no longer kept",
            summary.state_oldest + 1
        ),
        Some(height) if height == summary.head.height => "yes".to_owned(),
        height => {
            format!(
                "{} blocks; the rest are executed at the next start",
                height.map_or(0, |height| height + 1)
            )
        }
    }
}

fn finalizations(summary: &Summary) -> String {
    let Some(found) = summary.finalizations else {
        return "not checked: no network file".to_owned();
    };
    match summary.head.height.saturating_sub(found) {
        0 => found.to_string(),
        missing => format!("{found}; {missing} blocks have no finalization, which is not an error"),
    }
}
