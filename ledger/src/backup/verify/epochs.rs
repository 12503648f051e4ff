//! Checks that each block specifies the right epoch and committee, and that the block store records every new
//! committee.

use ledger_types::{BlockHeader, ConfigHash, Epoch};

use super::audit::Audit;
use crate::store::{StoreError, epochs, schema};

#[derive(Default)]
pub(super) struct EpochCheck {
    /// The hash of the next block's committee. `None` before block 0.
    cfg_hash: Option<ConfigHash>,
    /// The epochs found so far, starting with epoch 1.
    epochs: Vec<Epoch>,
}

impl EpochCheck {
    /// Checks the next block (SPEC 3.16 E2). `audits[0]` is the audit of the file that contains the block; the rest are
    /// the audits of all later files.
    pub(super) fn check(&mut self, audits: &mut [Audit<'_>], header: &BlockHeader) -> Result<(), StoreError> {
        let rules = [
            (header.epoch == self.epochs.len() as u64, "the header belongs to another epoch"),
            (self.cfg_hash.is_none_or(|hash| hash == header.cfg_hash), "the header names another committee"),
            (header.height > 0 || !header.is_boundary(), "block 0 must not be a boundary"),
        ];
        if let Some((_, reason)) = rules.iter().find(|(holds, _)| !holds) {
            return Err(audits[0].damaged(format!("block {}", header.height), reason));
        }
        self.cfg_hash = header.next_cfg_hash.or(Some(header.cfg_hash));
        if header.is_boundary() {
            self.epochs.push(check_record(&mut audits[0], header)?);
            audits[1..].iter_mut().try_for_each(|audit| check_record(audit, header).map(drop))?;
        }
        Ok(())
    }

    /// Checks the newest file's format version, and returns all epochs except epoch 0.
    pub(super) fn finish(self, audit: &Audit<'_>, head: &BlockHeader) -> Result<Vec<Epoch>, StoreError> {
        let found = schema::format_of(audit.view())?;
        let expected = schema::block_format(head);
        if found != expected {
            let reason = format!("the format version is {found}, but the blocks require {expected}");
            return Err(audit.damaged("meta".to_owned(), reason));
        }
        Ok(self.epochs)
    }
}

fn check_record(audit: &mut Audit<'_>, boundary: &BlockHeader) -> Result<Epoch, StoreError> {
    let number = boundary.next_epoch();
    let key = schema::epoch(number);
    let name = || format!("epoch {number}");
    let stored =
        epochs::decode(number, audit.get(&key, name)?).map_err(|error| audit.damaged(name(), error))?;
    let epoch = Epoch::after(boundary, stored.topology)
        .ok_or_else(|| audit.damaged(name(), "not the committee that its boundary names"))?;
    audit.expect(&key, &epochs::encode(&epoch), name)?;
    Ok(epoch)
}
