//! The order in which missing rows are asked for (P6).

use ledger::store::StoreError;
use ledger_types::Address;

use super::records::{Record as _, Records, RowRecord, due_key};

/// The wait after a row's first failed attempt, which doubles up to the longest.
const FIRST_WAIT_MS: u64 = 1_000;
const LONGEST_WAIT_MS: u64 = 60_000;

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

/// The missing rows whose time has come. New rows, whose time is 0, come first. They begin at `turn` and wrap around, so
/// that a container with many cannot keep those at higher addresses waiting.
pub(super) fn due_rows(
    view: &impl Records,
    turn: Address,
    now_ms: u64,
) -> impl Iterator<Item = Result<Address, StoreError>> {
    let at = |due_ms: u64| due_key(due_ms, &Address::ZERO);
    let ranges = [
        due_key(0, &turn)..at(1),
        at(0)..due_key(0, &turn),
        at(1)..at(now_ms + 1),
        // These were postponed by a clock that was ahead.
        at(now_ms + 2 * LONGEST_WAIT_MS)..at(u64::MAX),
    ];
    let records = ranges.into_iter().flat_map(|range| {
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
    fn new_rows_take_turns_and_skipped_rows_lead_the_rest() {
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
                due_rows(view, address(turn), now_ms)
                    .map(|row| row.map(|it| it.0[0]))
                    .collect::<Result<_, _>>()
            })
            .unwrap()
        };
        assert_eq!(due(0, NOW), [4, 5, 6, 3, 2, 0]);
        assert_eq!(due(6, NOW), [6, 4, 5, 3, 2, 0]);
        assert_eq!(due(7, NOW + FIRST_WAIT_MS), [4, 5, 6, 3, 2, 1, 0]);
    }
}
