//! `dgt snapshot`.

use std::io::Write;
use std::path::PathBuf;

use anyhow::{Result, ensure};
use clap::{Args, Subcommand};
use genesis::Genesis;
use ledger_types::BlockId;

use crate::ask::{NoDoubt, confirm_or_refuse, has_person, warn};
use crate::connection::network_pin::read_pinned_network;
use crate::local::node_flags::settings_of;
use crate::local::place::next_start;
use crate::output::shell_word;
use crate::proof::unvoted::AcceptUnvoted;
use crate::recovery::snapshots::{KEEP_IDS, is_for_ledger, print_outcome, request, with_progress};
use dgt::exposure;
use dgt::home::Home;
use dgt::login::sources::note_login;
use dgt::runs::ChainSource;
use dgt::snapshot::{self, Outcome, Target, finish_installed};

#[derive(Debug, Subcommand)]
pub(super) enum Snapshot {
    /// Download and verify a snapshot, and keep it in a folder, from which nodes can install it offline.
    Save {
        /// The folder for the snapshot. An older snapshot in this folder is kept until the new one is complete, and
        /// unchanged chunks are not downloaded again.
        #[arg(value_name = "FOLDER")]
        folder: PathBuf,
        /// The sources to copy from, separated by commas. Each is a node's URL or another snapshot's folder.
        #[arg(long, required = true, value_delimiter = ',', value_name = "SOURCE")]
        from: Vec<ChainSource>,
        #[command(flatten)]
        trusted: Trusted,
    },
    /// Download and verify a snapshot, and build a stopped node's files from it. If the command is interrupted, run it
    /// again to resume.
    Install {
        /// The sources to copy from, separated by commas. Each is a node's URL or a folder written by `dgt snapshot
        /// save`. You need not trust them.
        #[arg(required = true, value_delimiter = ',', value_name = "SOURCE")]
        sources: Vec<ChainSource>,
        #[command(flatten)]
        trusted: Trusted,
        /// Discard the node's existing blocks, receipts and state. Its keys and votes are kept.
        #[arg(long)]
        replace: bool,
    },
}

#[derive(Debug, Args)]
pub(super) struct Trusted {
    /// The whole id of a recent block, from a member you trust (`head` in `dgt status`). It rules out a chain forged
    /// with the keys of former validators.
    #[arg(long, value_name = "ID")]
    block: BlockId,
    /// The network file used to verify the snapshot [default: etc/network.toml in --home].
    #[arg(long, value_name = "FILE")]
    network: Option<PathBuf>,
    #[command(flatten)]
    unvoted: AcceptUnvoted,
    /// The node's folder.
    #[arg(long, env = "DGT_HOME", default_value = "dgt_clust/c1/dgt1", value_name = "DIR")]
    home: PathBuf,
}

impl Trusted {
    fn genesis(&self) -> Result<Genesis> {
        if let Some(given) = &self.network {
            return read_pinned_network(given);
        }
        let own = Home::new(&self.home)?.network_file();
        ensure!(own.exists(), "a network file is needed to verify the snapshot: pass it with --network FILE");
        read_pinned_network(&own)
    }
}

impl Snapshot {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<()> {
        match self {
            Self::Save { folder, from, trusted } => {
                let request = request(from, trusted.genesis()?, trusted.block)?;
                let outcome = with_progress(|report| snapshot::save(&folder, &request, report))?;
                if let Some(warning) =
                    trusted.unvoted.warning(&outcome.unvoted, &request.trust.genesis.lineage)
                {
                    warn(NoDoubt::TooLate, warning);
                }
                writeln!(out, "{}: saved", folder.display())?;
                print_outcome(out, &outcome)
            }
            Self::Install { sources, trusted, replace } => install(out, sources, &trusted, replace),
        }
    }
}

fn install(out: &mut dyn Write, sources: Vec<ChainSource>, trusted: &Trusted, replace: bool) -> Result<()> {
    let home = Home::new(&trusted.home)?;
    let data = home.data();
    let genesis = trusted.genesis()?;
    let target = match Target::open(&home, &genesis, replace) {
        Err(refusal) if is_for_ledger(&refusal) => {
            let request = request(sources, genesis, trusted.block)?;
            let height = with_progress(|report| finish_installed(&home, &request, report))?.ok_or(refusal)?;
            let data = data.display();
            return Ok(writeln!(
                out,
                "{data}: the snapshot of block {height} is already installed; to install another, pass --replace"
            )?);
        }
        target => target?,
    };
    if replace && has_person() {
        let question = format!("This discards all blocks and receipts in {}. Go on?", data.display());
        confirm_or_refuse(&question, "nothing was installed")?;
    }
    let request = request(sources, genesis, trusted.block)?;
    let accept = |outcome: &Outcome| {
        trusted.unvoted.confirm(&outcome.unvoted, &request.trust.genesis.lineage)?;
        // The mark comes before the ledger, so that no crash leaves the ledger without it.
        note_login(&home, &request.sources, &request.credentials)
    };
    let outcome = with_progress(|report| target.install_if(&request, report, accept))?;
    writeln!(out, "{}: installed", data.display())?;
    print_outcome(out, &outcome)?;
    writeln!(out, "{KEEP_IDS}")?;
    if let Some(advice) = next_start(&data, &request.trust.genesis)? {
        writeln!(out, "Before you start the node: {advice}")?;
    }
    if let Ok(settings) = settings_of(&home) {
        for refusal in exposure::refusals(&home, &settings) {
            writeln!(out, "Before you start the node: {refusal}")?;
        }
    }
    let folder = trusted.home.to_string_lossy();
    Ok(writeln!(
        out,
        "Start the node as usual; a new replica also needs --follow URL:\n  dgt start --home {}",
        shell_word(&folder)
    )?)
}
