//! Where a new archive begins if its sources no longer have the first blocks.
//!
//! The blocks above a base need none below it: the epoch proofs lead from the network file to their committee.

use std::path::Path;
use std::time::Duration;

use anyhow::{Context as _, Result, anyhow, ensure};
use dgt_client::proof::{Anchor, ProofError, Unvoted};
use dgt_client::{Credentials, api};
use genesis::Genesis;
use ledger_types::{Epoch, Lineage};
use serde::{Deserialize, Serialize};

use super::folder::RunFolder;
use super::format::EncodedRun;
use super::remote::RemoteNode;
use super::source::ChainSource;
use super::verify::{Cursor, RunVerifier};
use crate::text_file::{read_text_file, write_whole};

const FILE: &str = "base.json";
/// Size limit of a page of epoch proofs.
const ANSWER_BYTES: u64 = 32 << 20;

/// The contents of [`FILE`], with which an archive that has a base can be the source of another. A folder without that
/// file has no base: its first files may still arrive.
#[derive(Deserialize, Serialize)]
struct BaseFile {
    height: u64,
    epochs: Vec<api::Epoch>,
}

/// A final block, and the committees up to that of its child.
pub struct ArchiveBase {
    pub block: Cursor,
    /// Those of the committees that nobody voted for.
    pub unvoted: Vec<Unvoted>,
    /// From epoch 1 on.
    pub(super) epochs: Vec<Epoch>,
    proofs: Vec<api::Epoch>,
}

enum PartialSource {
    Node(RemoteNode),
    Folder(RunFolder, BaseFile),
}

impl ArchiveBase {
    /// The lowest base of the sources. `None` if one of them has block 1, or may have it because it does not answer.
    pub fn of(
        sources: &[ChainSource],
        credentials: &Credentials,
        genesis: &Genesis,
        first_epoch: &Epoch,
    ) -> Result<Option<Self>> {
        let mut partial = Vec::new();
        for name in sources {
            let Some(source) = PartialSource::open(name, credentials, &genesis.lineage)? else {
                return Ok(None);
            };
            partial.push((name, source));
        }
        let lowest = partial.into_iter().min_by_key(|(_, (height, _))| *height);
        let Some((name, (height, mut source))) = lowest else { return Ok(None) };
        let base = Self::prove(&mut source, height, genesis, first_epoch);
        base.map(Some).with_context(|| {
            format!("{name}: this source has pruned its blocks up to block {height}, and the archive cannot begin \
                 after that block")
        })
    }

    fn prove(
        source: &mut PartialSource,
        height: u64,
        genesis: &Genesis,
        first_epoch: &Epoch,
    ) -> Result<Self> {
        let next = height.saturating_add(1);
        let run = source.run(&genesis.lineage, next)?.context("the source has no later block yet")?;
        let child =
            run.claimed_header(next)?.with_context(|| format!("the run does not contain block {next}"))?;
        let mut committees = Anchor::of(genesis.clone());
        let (mut proofs, mut page) = (Vec::new(), Vec::new().into_iter());
        for number in 1..=child.epoch {
            if page.len() == 0 {
                page = source.epochs(number)?.into_iter();
            }
            let proof =
                page.next().filter(|it| it.epoch.0 == number).ok_or(ProofError::WithheldEpoch(number))?;
            committees.follow(std::slice::from_ref(&proof))?;
            proofs.push(proof);
        }
        let epochs = Vec::from_iter((1..).map_while(|number| committees.epoch(number).cloned()));
        let epoch = epochs.last().unwrap_or(first_epoch);
        ensure!(epoch.height <= height, ProofError::OutsideEpoch { height: next, epoch: epoch.number });
        let block = Cursor { height, block: child.parent };
        RunVerifier::new(&genesis.lineage, epoch).verify(run, block)?;
        let uncertified = epochs.iter().zip(&proofs).filter(|(_, proof)| proof.certificate.is_none());
        let unvoted = uncertified.map(|(epoch, _)| Unvoted::committee(epoch.clone())).collect();
        Ok(Self { block, unvoted, epochs, proofs })
    }

    pub(super) fn write_to(&self, folder: &Path) -> Result<()> {
        let file = BaseFile { height: self.block.height, epochs: self.proofs.clone() };
        write_whole(&folder.join(FILE), &serde_json::to_string(&file)?)
    }
}

impl PartialSource {
    /// The source with the height of its base, unless it has none or does not answer.
    fn open(name: &ChainSource, credentials: &Credentials, lineage: &Lineage) -> Result<Option<(u64, Self)>> {
        let (height, source) = match name {
            ChainSource::Node(url) => {
                let node = RemoteNode::with_limit(url, credentials, ANSWER_BYTES);
                (node.base().unwrap_or(0), Self::Node(node))
            }
            ChainSource::Folder(path) if path.join(FILE).is_file() => {
                let file = path.join(FILE);
                let file: BaseFile = serde_json::from_str(&read_text_file(&file)?)
                    .with_context(|| format!("{} is damaged", file.display()))?;
                let mut folder = RunFolder::new(path.clone());
                // Older files may have been added since.
                let below_files = folder.first_above(lineage, 0)?.map_or(u64::MAX, |first| first - 1);
                (file.height.min(below_files), Self::Folder(folder, file))
            }
            ChainSource::Folder(_) => return Ok(None),
        };
        Ok((height > 0).then_some((height, source)))
    }

    fn run(&mut self, lineage: &Lineage, height: u64) -> Result<Option<EncodedRun>> {
        match self {
            Self::Node(node) => Ok(node.run(height, Duration::ZERO, None)?.run),
            Self::Folder(folder, _) => folder.peek(lineage, height),
        }
    }

    /// The proofs of some epochs, beginning with `first`.
    fn epochs(&self, first: u64) -> Result<Vec<api::Epoch>> {
        match self {
            Self::Node(node) => {
                node.ask(|client| client.epochs(first)).map_err(|failure| anyhow!(failure.message))
            }
            Self::Folder(_, file) => {
                Ok(file.epochs.iter().filter(|it| it.epoch.0 >= first).cloned().collect())
            }
        }
    }
}
