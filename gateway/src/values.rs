//! Bounds the memory of what requests build from their bodies.
//!
//! A body's size says little about that: `{}` becomes a struct of 300 bytes, or a row with 1,000 columns. So a request
//! reserves a count of values before it builds them. Its thread is already running, so it is refused instead of waiting.

use std::sync::Arc;

use tokio::sync::{Semaphore, SemaphorePermit};

/// The limit of one [`Reservation`]. A value takes about 100 bytes.
const MOST: usize = 1_000_000;
/// Fewer need no permits, because the slots bound their total.
const FEW: usize = 2_000;
/// It has room for the largest request, which reserves its JSON and its rows separately.
const PER_CALLER: usize = 2 * MOST;
const TOTAL: usize = 3 * PER_CALLER;
/// An object becomes a map or a struct, which is several times as large as a plain value.
const OBJECT_WEIGHT: usize = 4;

#[derive(Debug, thiserror::Error)]
pub(crate) enum NoRoom {
    #[error("the request has more than {MOST} values, counting every column of every row; split the request")]
    TooMany,
    #[error("too many large requests are in progress")]
    Busy,
}

/// The values that all callers share.
pub(crate) struct ValuePool(Arc<Semaphore>);

impl Default for ValuePool {
    fn default() -> Self {
        Self(Arc::new(Semaphore::new(TOTAL)))
    }
}

impl ValuePool {
    pub(crate) fn quota(&self) -> ValueQuota {
        ValueQuota { own: Semaphore::new(PER_CALLER), shared: Arc::clone(&self.0) }
    }
}

/// One caller's part of the pool.
pub(crate) struct ValueQuota {
    own: Semaphore,
    shared: Arc<Semaphore>,
}

impl ValueQuota {
    pub(crate) fn begin(&self) -> Reservation<'_> {
        Reservation { quota: self, values: 0, permits: Vec::new() }
    }

    /// Reserves what parsing this JSON may build.
    pub(crate) fn for_json(&self, text: &[u8]) -> Result<Reservation<'_>, NoRoom> {
        let weight = |byte: u8| match byte {
            b'{' => OBJECT_WEIGHT,
            b'[' | b',' => 1,
            _ => 0,
        };
        let mut reservation = self.begin();
        reservation.add(outside_strings(text).map(weight).sum())?;
        Ok(reservation)
    }
}

/// The right to some values, until it is dropped.
pub(crate) struct Reservation<'a> {
    quota: &'a ValueQuota,
    values: usize,
    permits: Vec<SemaphorePermit<'a>>,
}

impl Reservation<'_> {
    pub(crate) fn add(&mut self, values: usize) -> Result<(), NoRoom> {
        let total = self.values.saturating_add(values);
        if total > MOST {
            return Err(NoRoom::TooMany);
        }
        let needed = total.saturating_sub(self.values.max(FEW));
        let needed = u32::try_from(needed).expect("invariant: a reservation has at most MOST values");
        for semaphore in [&self.quota.own, &*self.quota.shared] {
            self.permits.push(semaphore.try_acquire_many(needed).map_err(|_| NoRoom::Busy)?);
        }
        self.values = total;
        Ok(())
    }
}

/// The bytes of a JSON text, without the contents of its strings.
pub(crate) fn outside_strings(text: &[u8]) -> impl Iterator<Item = u8> {
    let (mut is_in_string, mut is_escaped) = (false, false);
    text.iter().copied().filter(move |byte| {
        is_in_string ^= *byte == b'"' && !is_escaped;
        is_escaped = *byte == b'\\' && !is_escaped;
        !is_in_string
    })
}

#[cfg(test)]
mod tests {
    use super::{MOST, NoRoom, ValuePool};

    #[test]
    fn a_caller_that_has_used_its_quota_leaves_room_for_others_and_for_its_small_requests() {
        let pool = ValuePool::default();
        let (greedy, other) = (pool.quota(), pool.quota());
        let mut held = [greedy.begin(), greedy.begin()];
        for reservation in &mut held {
            reservation.add(MOST).unwrap();
        }
        assert!(matches!(held[0].add(1), Err(NoRoom::TooMany)));
        assert!(matches!(greedy.begin().add(MOST), Err(NoRoom::Busy)));
        greedy.begin().add(100).unwrap();
        other.begin().add(MOST).unwrap();
        drop(held);
        greedy.begin().add(MOST).unwrap();
    }
}
