//! The order in which missing rows are asked for (P6).

use ledger::store::StoreError;
use ledger_types::Address;
use txfamilies::container::next_definition_address;

use super::records::{Record as _, Records, RowRecord, due_key};

/// The wait after a row's first failed attempt, which doubles up to the longest.
const FIRST_WAIT_MS: u64 = 1_000;
const LONGEST_WAIT_MS: u64 = 60_000;
/// The time of a declined row, which never comes.
pub(super) const DECLINED_MS: u64 = u64::MAX - 1;

/// Why a pass did not get a row's body.
#[derive(Clone, Copy)]
pub(super) enum Miss {
    /// A node was not asked, because it had used up its time.
    Skipped,
    /// An answer was full before this row.
    CutOff,
    /// All nodes had their chance.
    Failed,
}

impl Miss {
    /// Moves a row to the end of the queue. Skipped rows come before those whose container has just had its turn.
    pub(super) fn postpone(self, row: RowRecord, now_ms: u64) -> RowRecord {
        match self {
            _ if row.is_declined() => row,
            Self::Skipped => RowRecord { due_ms: now_ms.saturating_sub(1), ..row },
            Self::CutOff => RowRecord { due_ms: now_ms, ..row },
            Self::Failed => RowRecord {
                attempts: row.attempts.saturating_add(1),
                due_ms: now_ms + LONGEST_WAIT_MS.min(FIRST_WAIT_MS << row.attempts.min(16)),
                ..row
            },
        }
    }
}

/// Which rows lead a pass. The two kinds alternate, so that a flood of one cannot keep the other waiting.
#[derive(Clone, Copy)]
pub(super) struct Turn {
    retries_lead: bool,
    /// New rows begin here and wrap around, so that a container with many cannot keep those at higher addresses waiting.
    start: Address,
}

impl Turn {
    pub(super) const FIRST: Self = Self { retries_lead: false, start: Address::ZERO };

    /// `last` is the last container of this turn's pass.
    pub(super) fn next(self, last: Option<&Address>) -> Self {
        let start = match self.retries_lead {
            true => self.start,
            false => last.and_then(next_definition_address).unwrap_or(Address::ZERO),
        };
        Self { retries_lead: !self.retries_lead, start }
    }
}

/// The missing rows whose time has come. That of a new row is 0.
pub(super) fn due_rows(
    view: &impl Records,
    Turn { retries_lead, start }: Turn,
    now_ms: u64,
) -> impl Iterator<Item = Result<Address, StoreError>> {
    let at = |due_ms: u64| due_key(due_ms, &Address::ZERO);
    let new = [due_key(0, &start)..at(1), at(0)..due_key(0, &start)];
    // The second range was postponed by a clock that was ahead.
    let retries = [at(1)..at(now_ms + 1), at(now_ms + 2 * LONGEST_WAIT_MS)..at(DECLINED_MS)];
    let ranges = if retries_lead { [retries, new] } else { [new, retries] };
    let records = ranges.into_iter().flatten().flat_map(|range| {
        let end = range.end;
        view.starting_at(range.start)
            .take_while(move |it| it.as_ref().map_or(true, |(key, _)| **key < end[1..]))
    });
    records.map(|found| Address::stored(found?.0.get(size_of::<u64>()..).unwrap_or_default()))
}

#[cfg(test)]
mod tests {
    use ledger::private::PrivateFile;
    use ledger_types::Hash;
    use txfamilies::container::BodyStatus;

    use super::*;

    #[test]
    fn containers_and_retries_take_turns_and_skipped_rows_lead_the_retries() {
        const NOW: u64 = 1_000_000;
        let new = RowRecord { commitment: Hash::ZERO, status: BodyStatus::Missing, attempts: 0, due_ms: 0 };
        let rows = [
            Miss::Failed.postpone(new, 2 * NOW),
            Miss::Failed.postpone(new, NOW),
            Miss::CutOff.postpone(new, NOW),
            Miss::Skipped.postpone(new, NOW),
            new,
            new,
            new,
            Miss::Failed.postpone(RowRecord { due_ms: DECLINED_MS, ..new }, NOW),
        ];
        let address = |number| Address([number; Address::LEN]);
        let folder = tempfile::tempdir().unwrap();
        let file = PrivateFile::in_folder(folder.path());
        file.open().unwrap();
        for (number, row) in (0..).zip(rows) {
            file.change(|writer| writer.put(&due_key(row.due_ms, &address(number)), &[])).unwrap();
        }
        let due = |turn, now_ms| -> Vec<u8> {
            file.read(|view| {
                due_rows(view, turn, now_ms).map(|row| row.map(|it| it.0[0])).collect::<Result<_, _>>()
            })
            .unwrap()
        };
        let from = |number| Turn { start: address(number), ..Turn::FIRST };
        assert_eq!(due(Turn::FIRST, NOW), [4, 5, 6, 3, 2, 0]);
        assert_eq!(due(from(6), NOW), [6, 4, 5, 3, 2, 0]);
        assert_eq!(due(from(7), NOW + FIRST_WAIT_MS), [4, 5, 6, 3, 2, 1, 0]);

        let second = Turn::FIRST.next(Some(&address(4)));
        assert_eq!(due(second, NOW), [3, 2, 0, 5, 6, 4]);
        assert_eq!(due(second.next(Some(&address(0))), NOW), [5, 6, 4, 3, 2, 0]);
    }
}
