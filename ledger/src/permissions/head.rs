//! The permissions in force as of the newest committed block.

use std::sync::Arc;

use ledger_types::admin_keys::AdminKeys;
use ledger_types::user::Standing;
use ledger_types::{Batch, PublicKey, Transaction, nonce};
use parking_lot::Mutex;

use super::check::{Acting, Denial, IsRestricted, Permissions};
use super::roles::ReadState;
use crate::reader::{ReadError, Reader};

/// Checks batches against the permissions at the current head. Roles and policies are read only once per block, no
/// matter how many batches are checked.
pub struct HeadPermissions {
    reader: Reader,
    cached: Mutex<Option<Arc<AtHeight>>>,
}

struct AtHeight {
    height: u64,
    /// The earliest time that the next block can have.
    next_ms: u64,
    permissions: Permissions,
}

impl HeadPermissions {
    pub fn new(reader: Reader) -> Self {
        Self { reader, cached: Mutex::default() }
    }

    /// Returns the reason why the next block would deny the batch, or `None` if the batch is permitted. Does not verify
    /// signatures. Expiry goes by the clock, `now_ms`, because the head of an idle network can be days old.
    pub fn denial(&self, batch: &Batch, now_ms: u64) -> Result<Option<Denial>, ReadError> {
        self.ask(now_ms, |permissions, time_ms, state| permissions.denial(batch, time_ms, state))
    }

    /// Like [`Self::denial`], but the caller says to which transactions the roles apply.
    pub fn denial_of(
        &self,
        batch: &Batch,
        is_restricted: IsRestricted<'_>,
        now_ms: u64,
    ) -> Result<Option<Denial>, ReadError> {
        self.ask(now_ms, |permissions, time_ms, state| {
            permissions.denial_of(batch, is_restricted, time_ms, state)
        })
    }

    /// What a key would be in the next block. `None` if the protocol has no users.
    pub fn standing(&self, key: &PublicKey, now_ms: u64) -> Result<Option<Standing>, ReadError> {
        self.ask(now_ms, |permissions, time_ms, state| permissions.standing(key, time_ms, state))
    }

    /// For whom a transaction would act in the next block. The inner error would reject it.
    pub fn acting(
        &self,
        transaction: &Transaction,
        now_ms: u64,
    ) -> Result<Result<Acting, String>, ReadError> {
        let actor = nonce::actor_in(&transaction.header.nonce).map(|(actor, _)| actor);
        self.ask(now_ms, |permissions, time_ms, state| {
            permissions.acting(&transaction.signer, actor, time_ms, state)
        })
    }

    pub fn admin_keys(&self) -> Result<Arc<AdminKeys>, ReadError> {
        self.ask(0, |permissions, _, state| Ok(permissions.people(state)?.admin_keys.clone()))
    }

    fn ask<T>(
        &self,
        now_ms: u64,
        question: impl Fn(&Permissions, u64, ReadState<'_>) -> Result<T, ReadError>,
    ) -> Result<T, ReadError> {
        loop {
            let AtHeight { height, next_ms, permissions } = &*self.at_head()?;
            match question(permissions, now_ms.max(*next_ms), &|address| self.reader.state(address, *height))
            {
                // Concurrent commits have pruned the state at `height`. Retry at the new head.
                Err(ReadError::NoState { .. }) if self.reader.head().height > *height => {}
                answer => return answer,
            }
        }
    }

    fn at_head(&self) -> Result<Arc<AtHeight>, ReadError> {
        let height = self.reader.head().height;
        let mut cached = self.cached.lock();
        if let Some(known) = cached.as_ref().filter(|known| known.height >= height) {
            return Ok(known.clone());
        }
        let next_ms = self.reader.header(height)?.map_or(0, |head| head.time_ms.saturating_add(1));
        Ok(cached.insert(Arc::new(AtHeight { height, next_ms, permissions: Permissions::default() })).clone())
    }
}
