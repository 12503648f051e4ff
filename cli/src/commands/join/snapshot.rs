//! `dgt join --snapshot`.

use std::io::Write;

use anyhow::Result;

use super::flags::Join;
use crate::joining::ServedNetwork;
use crate::recovery::snapshots::{KEEP_IDS, is_for_ledger, request, with_progress};
use dgt::home::Home;
use dgt::runs::ChainSource;
use dgt::snapshot::{Request, Target, finish_installed};

/// What the joining node's ledger begins with.
pub(super) enum Beginning {
    /// No snapshot was asked for.
    Blocks,
    Snapshot(Box<(Target, Request)>),
    /// An earlier command has installed the snapshot at this height.
    Installed(u64),
    /// `dgt join` never discards data.
    OwnLedger,
}

impl Beginning {
    /// Fails if a snapshot is asked for, and the folder cannot take one.
    pub(super) fn choose(home: &Home, join: &Join, network: &ServedNetwork) -> Result<Self> {
        let Some(block) = join.block.filter(|_| join.snapshot) else { return Ok(Self::Blocks) };
        let genesis = network.file.genesis()?;
        let target = Target::open(home, &genesis, false);
        let request = request(join.urls.iter().cloned().map(ChainSource::Node).collect(), genesis, block)?;
        match target {
            Err(refusal) if is_for_ledger(&refusal) => {
                let installed = with_progress(|report| finish_installed(home, &request, report))?;
                Ok(installed.map_or(Self::OwnLedger, Self::Installed))
            }
            target => Ok(Self::Snapshot(Box::new((target?, request)))),
        }
    }

    /// Installs the snapshot, if there is one to install.
    pub(super) fn prepare(self, out: &mut dyn Write) -> Result<()> {
        let height = match self {
            Self::Blocks => return Ok(()),
            Self::OwnLedger => {
                let advice = "`dgt snapshot install --replace` discards it";
                return Ok(writeln!(
                    out,
                    "snapshot  not installed: the node keeps its existing ledger; {advice}"
                )?);
            }
            Self::Installed(height) => height,
            Self::Snapshot(download) => {
                let (target, request) = *download;
                out.flush()?;
                with_progress(|report| target.install(&request, report))?.header.height
            }
        };
        Ok(writeln!(out, "snapshot  of block {height}, installed\n\n{KEEP_IDS}")?)
    }
}
