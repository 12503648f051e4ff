//! Checks the vote store: every record must be intact, and every finalization must match the chain in the block store.

use std::collections::BTreeMap;

use bytes::Bytes;
use ledger_types::{BlockId, Epoch};

use super::files::Files;
use crate::backup::read_ahead::ReadAhead;
use crate::reader::Reader;
use crate::store::{StoreError, schema};

/// The content of a valid finalization record.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Finalized {
    /// The height in the record's key.
    pub height: u64,
    /// The height of the finalized block: either `height` itself, or a greater one if the certificate is for a
    /// descendant.
    pub block_height: u64,
    /// The id of the finalized block.
    pub block: BlockId,
}

/// The result of checking the block store.
#[derive(Clone, Debug)]
pub struct CheckedChain {
    /// The height of the head.
    pub height: u64,
    /// All epochs except epoch 0, in order.
    pub epochs: Vec<Epoch>,
}

impl CheckedChain {
    /// The epoch of the block at `height`, or `None` if the block is in epoch 0.
    pub fn epoch_at(&self, height: u64) -> Option<&Epoch> {
        self.epochs[..self.epochs.partition_point(|epoch| epoch.height < height)].last()
    }
}

/// Decodes and verifies records of the vote store. The consensus crate implements this.
pub trait CertificateCheck {
    /// Checks an intact record. Returns the decoded record if it is the finalization stored for a height. Returns
    /// `None` for other records, and for a finalization above the head whose committee is not known yet.
    ///
    /// # Errors
    /// Returns an error message if the record is invalid or its certificate fails verification.
    fn check(&self, key: &[u8], record: Bytes, chain: &CheckedChain) -> Result<Option<Finalized>, String>;
}

/// Counts of the finalizations found in the vote store.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct FinalityCheck {
    /// The number of finalizations stored for heights above the base, up to the head.
    pub(super) committed: u64,
    /// The number of finalizations stored for heights above the head. The node commits those blocks at its next start.
    pub(super) ahead: u64,
    /// The epochs whose boundary has no finalization, and is final only by a rollback.
    pub(super) unvoted: Vec<Epoch>,
}

/// Checks every record of the vote store. Without a [`CertificateCheck`], checks only the records' checksums (seals).
/// Calls `progress` with the number of records that are done, and the total.
pub(super) fn check(
    files: &Files,
    chain: &CheckedChain,
    certificates: Option<&dyn CertificateCheck>,
    progress: &mut dyn FnMut(u64, u64),
) -> Result<FinalityCheck, StoreError> {
    let Files { consensus, committed, lineage, .. } = files;
    let head = chain.height;
    let reader = Reader(committed.clone());
    let file = consensus.file();
    // Anyone with access to the files can append a boundary block whose new committee consists of their own keys. A
    // committee is therefore trusted only if the previous committee finalized the boundary, or if the members agreed on
    // a rollback to the boundary or to one of its descendants. The scan below visits finalizations in ascending order
    // of height.
    let heights = lineage.rollbacks().iter().map(|(rollback, _)| rollback.height);
    let agreed = heights.filter(|height| *height <= head && lineage.agreed(*height).is_some()).max();
    let mut unproven = chain.epochs.iter().skip_while(|epoch| Some(epoch.height) <= agreed).peekable();
    let agreed_epochs =
        chain.epochs.iter().filter(|epoch| certificates.is_some() && Some(epoch.height) <= agreed);
    let mut unvoted = BTreeMap::from_iter(agreed_epochs.map(|epoch| (epoch.height, epoch)));
    let mut finality = FinalityCheck::default();
    let view = file.read()?;
    let (mut done, all) = (0, view.len()?);
    let mut ahead = ReadAhead::of(file);
    view.for_each(&[], |key, _| {
        ahead.reach(key);
        done += 1;
        progress(done, all);
        if key == schema::META {
            return Ok(());
        }
        let damaged =
            |reason: String| StoreError::damaged(file.name(), data_encoding::HEXLOWER.encode(key), reason);
        let record = consensus.get(key)?.ok_or_else(|| damaged("missing".to_owned()))?;
        let Some(certificates) = certificates else { return Ok(()) };
        let Some(found) = certificates.check(key, record, chain).map_err(damaged)? else { return Ok(()) };
        if found.block_height < found.height {
            return Err(damaged(format!("it finalizes only height {}", found.block_height)));
        }
        // Blocks above the head are not in the block store yet: the node writes them at its next start.
        if found.block_height <= head && !is_in_chain(&reader, &found)? {
            return Err(damaged(format!(
                "it finalizes a block other than the one stored at height {}",
                found.block_height
            )));
        }
        if let Some(Epoch { number, height, block, .. }) =
            unproven.next_if(|it| it.height <= found.block_height)
            && *block != found.block
        {
            let reason = format!("missing, so nothing proves the committee of epoch {number}");
            return Err(StoreError::damaged(file.name(), format!("finalization of height {height}"), reason));
        }
        unvoted.remove(&found.block_height);
        match found.height {
            0 => return Err(damaged("block 0 cannot be finalized".to_owned())),
            height if Some(height) <= reader.base() => {}
            height if height <= head => finality.committed += 1,
            _ => finality.ahead += 1,
        }
        Ok::<_, StoreError>(())
    })?;
    finality.unvoted = unvoted.into_values().cloned().collect();
    Ok(finality)
}

/// Finalizations ascend, so reading the blocks by height is sequential, unlike looking up their ids. Below a base, only
/// the id log knows a block.
fn is_in_chain(reader: &Reader, found: &Finalized) -> Result<bool, StoreError> {
    match Some(found.block_height) <= reader.base() {
        true => Ok(reader.height_of(&found.block)? == Some(found.block_height)),
        false => Ok(reader.block_id(found.block_height)? == Some(found.block)),
    }
}
