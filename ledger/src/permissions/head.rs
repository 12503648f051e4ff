//! The permissions in force as of the newest committed block.

use std::sync::Arc;

use ledger_types::Batch;
use parking_lot::Mutex;

use super::check::{Denial, IsRestricted, Permissions, is_restricted};
use crate::reader::{ReadError, Reader};

/// Checks batches against the permissions at the current head. Roles and policies are read only once per block, no
/// matter how many batches are checked.
pub struct HeadPermissions {
    reader: Reader,
    /// The cached permissions, and the height to which they apply.
    cached: Mutex<(u64, Arc<Permissions>)>,
}

impl HeadPermissions {
    pub fn new(reader: Reader) -> Self {
        Self { reader, cached: Mutex::default() }
    }

    /// Returns the reason why the next block would deny the batch, or `None` if the batch is permitted. Does not verify
    /// signatures.
    pub fn denial(&self, batch: &Batch) -> Result<Option<Denial>, ReadError> {
        self.denial_of(batch, &is_restricted)
    }

    /// Like [`Self::denial`], but the caller says to which transactions the roles apply.
    pub fn denial_of(
        &self,
        batch: &Batch,
        is_restricted: IsRestricted<'_>,
    ) -> Result<Option<Denial>, ReadError> {
        loop {
            let (height, permissions) = self.at_head();
            match permissions.denial_of(batch, is_restricted, &|address| self.reader.state(address, height)) {
                // Concurrent commits have pruned the state at `height`. Retry at the new head.
                Err(ReadError::NoState { .. }) if self.reader.head().height > height => {}
                checked => return checked,
            }
        }
    }

    fn at_head(&self) -> (u64, Arc<Permissions>) {
        let height = self.reader.head().height;
        let mut cached = self.cached.lock();
        if cached.0 < height {
            *cached = (height, Arc::default());
        }
        cached.clone()
    }
}
