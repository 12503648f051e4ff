//! How many users of each member are about to expire. Users that were enrolled together stop together.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::{Duration, Instant};

use ledger::Reader;
use ledger::reader::{ReadError, StateQuery};
use ledger_types::PublicKey;
use ledger_types::user::{NAMESPACE, UserRecord};
use parking_lot::Mutex;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::registry::Registry;

/// How far ahead an expiry counts: time enough to collect new requests from all users.
pub const EXPIRY_NOTICE_MS: u64 = 14 * 86_400_000;
const RECORDS_PER_READ: usize = 1_000;
/// A count reads all users. So the next one waits this many times as long as it took, and at least a second.
const REST_FACTOR: u32 = 200;

#[derive(Debug, Default)]
pub(super) struct ExpiringUsers {
    by_member: Family<[(&'static str, String); 1], Gauge<u64, AtomicU64>>,
    is_counting: AtomicBool,
    due: Mutex<Option<Instant>>,
}

impl ExpiringUsers {
    pub(super) fn register(registry: &mut Registry) -> Arc<Self> {
        let users = Self::default();
        let about = "Users of a member whose rights end within 14 days";
        registry.register("users_expiring", about, users.by_member.clone());
        Arc::new(users)
    }

    /// Counts again in the background if that is due. A scrape must not wait for it.
    pub(super) fn refresh(self: &Arc<Self>, reader: &Reader, now_ms: u64) {
        let is_due = self.due.lock().is_none_or(|due| due <= Instant::now());
        if !is_due || self.is_counting.swap(true, Ordering::AcqRel) {
            return;
        }
        let (users, reader) = (Arc::clone(self), reader.clone());
        tokio::task::spawn_blocking(move || {
            let began = Instant::now();
            match count(&reader, now_ms) {
                Ok(counts) => users.publish(counts),
                Err(error) => crate::rationed!(warn, %error, "cannot count the users that expire"),
            }
            let rest = (began.elapsed() * REST_FACTOR).max(Duration::from_secs(1));
            *users.due.lock() = Some(Instant::now() + rest);
            users.is_counting.store(false, Ordering::Release);
        });
    }

    /// Records outlast their users, so no member ever vanishes from the counts.
    fn publish(&self, counts: BTreeMap<PublicKey, u64>) {
        for (member, count) in counts {
            self.by_member.get_or_create(&[("member", member.to_string())]).set(count);
        }
    }
}

fn count(reader: &Reader, now_ms: u64) -> Result<BTreeMap<PublicKey, u64>, ReadError> {
    let prefix = NAMESPACE.parse().expect("invariant: a namespace is a prefix");
    let (mut counts, mut start) = (BTreeMap::new(), None);
    loop {
        // Each read is of the newest block, since an older state may be deleted meanwhile.
        let query = StateQuery {
            prefix,
            height: reader.head().height,
            start,
            reverse: false,
            limit: RECORDS_PER_READ,
        };
        let values = reader.state_range(&query)?;
        // A later read begins with the record that ended the one before. Records are never deleted.
        for user in values
            .iter()
            .skip(usize::from(start.is_some()))
            .filter_map(|(_, value)| UserRecord::decode(value))
        {
            *counts.entry(user.member).or_default() += u64::from(expires_soon(&user, now_ms));
        }
        start = values.last().map(|(address, _)| *address);
        if values.len() < RECORDS_PER_READ {
            return Ok(counts);
        }
    }
}

/// Whether a user has its rights now, but not after [`EXPIRY_NOTICE_MS`].
pub fn expires_soon(user: &UserRecord, now_ms: u64) -> bool {
    let notice = now_ms..now_ms.saturating_add(EXPIRY_NOTICE_MS);
    !user.removed && user.expires_ms.is_some_and(|end_ms| notice.contains(&end_ms))
}
