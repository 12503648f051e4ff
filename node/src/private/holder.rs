//! The private store of a running node, as its thread, its tasks and the REST interface share it.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use api::{BodyCounts, Draft, PrivateError, RowVersion, StatusSource};
use bytes::Bytes;
use ledger::private::{PRIVATE_FILE, PrivateFile};
use ledger::store::{Snapshot, StoreError, free_bytes};
use ledger::{Epochs, Reader};
use ledger_types::topology::NetKey;
use ledger_types::{Address, PublicKey};
use parking_lot::Mutex;
use tokio::sync::watch;
use txfamilies::container::definition_address;

use super::chain::ChainView;
use super::records::{BODY, DRAFT, DraftRecord, Position, Record as _, Records as _, version_key};
use super::update::Update;
use crate::network::Links;

/// With less free space, the store takes no more bodies, so that it cannot stop the ledger (P1).
pub(super) const FREE_BYTES: u64 = 1 << 30;
/// How many versions of one row can wait for their transactions. Each block that changes the row examines them all.
const DRAFTS_PER_ROW: usize = 64;
/// Once a page of bodies has this size, it ends.
const PAGE_BYTES: usize = 1 << 20;

pub(crate) struct Holder {
    pub(super) file: Arc<PrivateFile>,
    pub(super) reader: Reader,
    pub(super) epochs: Epochs,
    pub(super) head: watch::Receiver<u64>,
    pub(super) status: Arc<dyn StatusSource>,
    pub(super) links: Links,
    /// `None` on a replica.
    pub(super) net_key: Option<NetKey>,
    /// The setting `private.member`.
    pub(super) setting: Option<PublicKey>,
    pub(super) progress: watch::Sender<Progress>,
    pub(super) has_new_drafts: AtomicBool,
    /// The first damage that a read has met. It lasts until the node restarts.
    pub(super) damage: Mutex<Option<String>>,
}

/// What the thread `private` publishes.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Progress {
    /// Whose store it is. `None` until it is open.
    pub(super) member: Option<PublicKey>,
    /// Whether the last step has succeeded. Only then is the ledger known not to be behind the store.
    pub(super) is_following: bool,
    pub(super) followed: u64,
    /// Whether rows remain to be compared with the state.
    pub(super) is_scanning: bool,
    /// All that was erased up to this block is deleted.
    pub(super) erased_height: u64,
    /// The same for the file's free pages.
    pub(super) purged_height: u64,
    pub(super) counts: BodyCounts,
    /// Why the store does not follow the ledger.
    pub(super) halt: Option<Halt>,
    /// Why the last purge has failed.
    pub(super) purge_failure: Option<String>,
}

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub(super) enum Halt {
    /// Clients can still write, or a restored network of one would never get there.
    #[error(
        "the private store is at block {0}, so nothing is erased or fetched until the ledger is there again"
    )]
    Ahead(u64),
    #[error("{0}")]
    Failed(String),
}

impl From<StoreError> for Halt {
    fn from(error: StoreError) -> Self {
        Self::Failed(error.to_string())
    }
}

impl Holder {
    /// Fails unless the store is open, and is that of the member in the setting.
    pub(super) fn member(&self) -> Result<PublicKey, PrivateError> {
        let progress = self.progress.borrow();
        match (self.setting, progress.member) {
            (None, _) => {
                Err(PrivateError::NotHolder(format!("it has {PRIVATE_FILE}, but no setting private.member")))
            }
            (Some(set), Some(own)) if set == own => Ok(own),
            (Some(_), Some(own)) => Err(PrivateError::NotHolder(format!(
                "{PRIVATE_FILE} belongs to the member {own}: correct private.member, or move that file away"
            ))),
            (Some(_), None) => Err(PrivateError::Unavailable(
                progress
                    .halt
                    .as_ref()
                    .map_or_else(|| format!("{PRIVATE_FILE} is being checked"), Halt::to_string),
            )),
        }
    }

    /// Fails unless the store can take bodies.
    pub(super) fn check_writable(&self) -> Result<(), PrivateError> {
        self.member()?;
        let failure = self.progress.borrow().halt.clone().filter(|halt| matches!(halt, Halt::Failed(_)));
        let is_full = || free_bytes(self.file.path()).is_ok_and(|free| free < FREE_BYTES);
        let reason = self.damage.lock().clone().or(failure.map(|halt| halt.to_string()));
        let reason =
            reason.or_else(|| is_full().then(|| format!("less than 1 GiB is free for {PRIVATE_FILE}")));
        reason.map_or(Ok(()), |reason| Err(PrivateError::Unavailable(reason)))
    }

    pub(super) fn is_ready(&self) -> bool {
        self.status.status().not_ready().is_none()
    }

    pub(super) fn failed(&self, error: &StoreError) -> PrivateError {
        if matches!(error, StoreError::Damaged { file, .. } if file == PRIVATE_FILE) {
            self.damage.lock().get_or_insert_with(|| {
                tracing::error!(%error, "the private store is damaged, and takes no more values");
                error.to_string()
            });
        }
        PrivateError::Unavailable(error.to_string())
    }

    pub(super) fn read<T>(
        &self,
        look: impl FnOnce(&Snapshot<'_>) -> Result<T, StoreError>,
    ) -> Result<T, PrivateError> {
        self.file.read(look).map_err(|error| self.failed(&error))
    }

    /// Runs `work` in one transaction, against the ledger's head. The caller must know that the ledger has the
    /// position's block.
    pub(super) fn update<T>(
        &self,
        work: impl Fn(&mut Update<'_, '_>) -> Result<T, StoreError>,
    ) -> Result<(T, Position), StoreError> {
        let done = RefCell::new(None);
        let erased_height = self.progress.borrow().erased_height;
        self.file.change(|writer| {
            let position =
                writer.position()?.ok_or_else(|| StoreError::damaged(PRIVATE_FILE, "position", "missing"))?;
            let mut update = Update::new(writer, ChainView::at_head(&self.reader)?, position, erased_height);
            done.replace(Some((work(&mut update)?, update.finish()?)));
            Ok(())
        })?;
        Ok(done.into_inner().expect("invariant: a change that succeeds has run"))
    }

    pub(super) fn accept(&self, drafts: &[Draft]) -> Result<(), PrivateError> {
        self.check_writable()?;
        // A request that waited would hold one of the few threads for heavy requests.
        if self.file.is_rewriting() {
            return Err(PrivateError::Unavailable("it is being purged".to_owned()));
        }
        if self.read(|view| has_crowded_row(view, drafts))? {
            let reason =
                format!("more than {DRAFTS_PER_ROW} versions of one row would wait for their commit");
            return Err(PrivateError::Unavailable(reason));
        }
        let stored = self.file.change(|writer| {
            for Draft { row, body, transaction, until_ms } in drafts {
                let key = version_key(DRAFT, row);
                // If two transactions have this body, it must stay for the one that can be committed later.
                if writer.record::<DraftRecord>(&key)?.is_none_or(|old| old.until_ms <= *until_ms) {
                    writer.put(
                        &key,
                        &DraftRecord { transaction: *transaction, until_ms: *until_ms }.encode(),
                    )?;
                    writer.put(&version_key(BODY, row), body)?;
                }
            }
            Ok(())
        });
        self.has_new_drafts.store(true, Ordering::Relaxed);
        stored.map_err(|error| self.failed(&error))
    }

    /// Whether all that the blocks up to `height` have erased is deleted. A halted store may lag for a long time.
    fn has_erased(&self, height: u64) -> bool {
        self.progress.borrow().erased_height >= height
    }

    /// The body of a row that was committed, unless it has been erased since.
    pub(super) fn body(&self, row: &RowVersion) -> Result<Option<Bytes>, PrivateError> {
        let is_current = |body: &[u8]| -> Result<bool, StoreError> {
            let chain = ChainView::at_head(&self.reader)?;
            let container = chain.container(&definition_address(&row.address))?;
            container.map_or(Ok(false), |it| chain.is_current(&it, row, body))
        };
        let has_erased = self.has_erased(self.reader.head().height);
        self.read(|view| {
            let Some(body) = view.get_copy(&version_key(BODY, row))? else { return Ok(None) };
            let is_settled = has_erased && view.get(&version_key(DRAFT, row))?.is_none();
            Ok((is_settled || is_current(&body)?).then_some(body))
        })
    }

    /// Up to `count` bodies of a container, from `first` on. It has none of a row that is erased, or was never
    /// committed (P4).
    pub(crate) fn page(
        &self,
        first: &RowVersion,
        count: usize,
    ) -> Result<Vec<(RowVersion, Bytes)>, PrivateError> {
        let (member, address) = (self.member()?, definition_address(&first.address));
        let chain = ChainView::at_head(&self.reader).map_err(|error| self.failed(&error))?;
        let Some(container) = chain.container(&address).map_err(|error| self.failed(&error))? else {
            return Ok(Vec::new());
        };
        PrivateError::check_holder(&container, &member)?;
        let has_erased = self.has_erased(chain.height);
        self.read(|view| {
            let (mut page, mut bytes) = (Vec::new(), 0);
            for found in view.starting_at(version_key(BODY, first)).take(count) {
                let (key, body) = found?;
                let row = RowVersion::stored(key)?;
                if definition_address(&row.address) != address || bytes >= PAGE_BYTES {
                    break;
                }
                let is_settled = has_erased && view.get(&version_key(DRAFT, &row))?.is_none();
                if is_settled || chain.is_current(&container, &row, body)? {
                    bytes += body.len();
                    page.push((row, Bytes::copy_from_slice(body)));
                }
            }
            Ok(page)
        })
    }

    /// Runs work that may block.
    pub(crate) async fn blocking<T: Send + 'static>(
        self: &Arc<Self>,
        work: impl FnOnce(&Self) -> Result<T, PrivateError> + Send + 'static,
    ) -> Result<T, PrivateError> {
        let holder = self.clone();
        let done = tokio::task::spawn_blocking(move || work(&holder)).await;
        done.unwrap_or_else(|_| {
            Err(PrivateError::Unavailable("the node is stopping, or has a fault".to_owned()))
        })
    }
}

fn has_crowded_row(view: &Snapshot<'_>, drafts: &[Draft]) -> Result<bool, StoreError> {
    let mut added = BTreeMap::<Address, usize>::new();
    for Draft { row, .. } in drafts {
        *added.entry(row.address).or_default() += usize::from(view.get(&version_key(DRAFT, row))?.is_none());
    }
    Ok(added.into_iter().any(|(address, added)| {
        let stored =
            view.addresses(DRAFT, &address).take_while(|it| it.as_ref().is_ok_and(|it| *it == address));
        added > 0 && added + stored.count() > DRAFTS_PER_ROW
    }))
}
