//! Each payer's share of the validators' free space. A budget assumes large disks, so on small or nearly full ones a
//! job within its budget would reach the reserve for governance, and that stops every member's payments.
//!
//! A payer must leave [`LEFT_PER_BYTE`] times as much spare room as it has stored today. So a runaway job stops after a
//! third of the room. As with the levels, payments are counted apart from other batches.
//!
//! The count starts anew with each day of the chain, or a member's normal use would add up over the years. But the
//! count of a payer that was refused is carried into the next day, or a job would take another third each day.

use std::collections::HashMap;

use ledger::pool::PayerId;

const LEFT_PER_BYTE: u64 = 2;
const DAY_MS: u64 = 86_400_000;

#[derive(Default)]
pub(super) struct DiskShares {
    day: u64,
    /// By payer, and by whether the batches are payments.
    counts: HashMap<(PayerId, bool), Count>,
}

#[derive(Default)]
struct Count {
    stored_bytes: u64,
    was_refused_today: bool,
}

impl DiskShares {
    /// Counts an entry of a committed block.
    pub(super) fn add(&mut self, block_ms: u64, payer: PayerId, is_payment: bool, stored_bytes: u64) {
        let day = block_ms / DAY_MS;
        if day > self.day {
            self.day = day;
            self.counts.retain(|_, count| std::mem::take(&mut count.was_refused_today));
        }
        let count = self.counts.entry((payer, is_payment)).or_default();
        count.stored_bytes = count.stored_bytes.saturating_add(stored_bytes);
    }

    /// Returns what the payer has stored if that exceeds its share, and notes the refusal.
    pub(super) fn excess(&mut self, payer: PayerId, is_payment: bool, spare_bytes: u64) -> Option<u64> {
        let count = self.counts.get_mut(&(payer, is_payment))?;
        if count.stored_bytes.saturating_mul(LEFT_PER_BYTE) <= spare_bytes {
            return None;
        }
        count.was_refused_today = true;
        Some(count.stored_bytes)
    }
}

#[cfg(test)]
mod tests {
    use ledger_types::PublicKey;

    use super::{DAY_MS, DiskShares};

    const OTHER: Option<PublicKey> = Some(PublicKey::Ed25519([1; 32]));

    #[test]
    fn a_job_gets_a_third_of_the_room_however_many_days_it_runs() {
        let (mut shares, mut spare_bytes) = (DiskShares::default(), 3_000);
        for day in 1..10 {
            shares.add(day * DAY_MS, OTHER, true, 100);
            while shares.excess(None, false, spare_bytes).is_none() {
                shares.add(day * DAY_MS, None, false, 10);
                spare_bytes -= 10;
            }
        }
        assert_eq!(spare_bytes, 1_990);
        assert_eq!(shares.excess(None, true, spare_bytes), None, "its member's payments");
        assert_eq!(shares.excess(OTHER, true, 200), None, "earlier days do not count");
        assert_eq!(shares.excess(None, false, 3_000), None, "the disks were enlarged");
    }
}
