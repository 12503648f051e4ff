//! Builds the entries from the state, in short steps, and knows for which heights they are complete.
//!
//! A value at some height was written either before the source's scan began, or by a later block. In the first case, the
//! scan finds the value, provided that the scan reads no later height. In the second case, the walk through the blocks
//! finds the value, unless the value was pruned; then no readable state contains it.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;
use std::path::Path;
use std::time::{Duration, Instant};

use ledger::Reader;
use ledger::reader::{ReadError, StateQuery, ValueWalk};
use ledger_types::{Address, AddressPrefix, transfer};
use txfamilies::dec::{DecRecord, RecordGroup, RecordName, TransferRecord, Violation};

use super::entries::{Entries, Entry};
use super::terms::Term;
use crate::reading::scan::addresses_under;
use crate::reading::scratch_database::ScratchError;

/// How many values or blocks one step reads. Lists wait for the index meanwhile.
const STEP: u16 = 128;
/// The index serves a block for at least this long, so that a client can read all pages of a list from the index.
const RETENTION: Duration = Duration::from_secs(300);
/// How many entries are checked for each new entry. Obsolete entries that no list reads are thus found faster than new
/// ones arrive, and the file stays proportional to the state.
const CHECKS_PER_ENTRY: usize = 2;

#[derive(Debug, thiserror::Error)]
pub(super) enum IndexError {
    #[error(transparent)]
    Database(#[from] ScratchError),
    #[error(transparent)]
    Ledger(#[from] ReadError),
    #[error("the record at {0} is damaged: {1}")]
    Record(Address, Violation),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Work {
    Remains,
    Done,
}

/// The values from which some entries are derived.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Source {
    Records(RecordGroup),
    /// The records of transfer ids. Their entries have the addresses of their accounts, so they add few.
    Transfers,
}

impl Source {
    fn prefix(self) -> AddressPrefix {
        match self {
            Self::Records(group) => group.prefix(),
            Self::Transfers => transfer::NAMESPACE.parse().expect("invariant: a namespace is a valid prefix"),
        }
    }

    fn entries_of(self, address: Address, value: &[u8]) -> Result<Vec<Entry>, IndexError> {
        let damaged = |violation| IndexError::Record(address, violation);
        let (terms, indexed) = match self {
            Self::Records(_) => (Term::of(&DecRecord::decode(value).map_err(damaged)?), address),
            Self::Transfers => {
                let record = TransferRecord::decode(value).map_err(damaged)?;
                (Term::of_transfer(&record), RecordName::Account(record.account).address())
            }
        };
        Ok(terms.iter().map(|term| (term.key(), indexed)).collect())
    }
}

pub(super) struct Index {
    reader: Reader,
    entries: Entries,
    sources: BTreeMap<Source, Progress>,
    /// Entries that only lower heights need may have been deleted.
    oldest: u64,
    /// The next value of `oldest`, and when that height was the head.
    next_oldest: (u64, Instant),
    checks_due: usize,
    last_checked: Option<Entry>,
}

/// How far one source is indexed.
struct Progress {
    /// The highest state that the scan has read. Lower heights are not served.
    scanned_height: u64,
    unscanned: Option<Address>,
    later_blocks: ValueWalk,
}

impl Progress {
    fn has_reached(&self, height: u64) -> bool {
        self.unscanned.is_none() && self.later_blocks.covers(height)
    }
}

impl Index {
    pub(super) fn create(reader: &Reader, folder: &Path) -> Result<Self, IndexError> {
        Ok(Self {
            reader: reader.clone(),
            entries: Entries::create(folder)?,
            sources: BTreeMap::new(),
            oldest: 0,
            next_oldest: (0, Instant::now()),
            checks_due: 0,
            last_checked: None,
        })
    }

    /// Takes one step towards a committed height.
    pub(super) fn advance(&mut self, source: Source, height: u64) -> Result<Work, IndexError> {
        let head = self.reader.head().height;
        let progress = self.sources.entry(source).or_insert_with(|| {
            let addresses = addresses_under(source.prefix());
            let unscanned = Some(*addresses.start());
            Progress { scanned_height: head, unscanned, later_blocks: ValueWalk::after(head, addresses) }
        });
        if height < progress.scanned_height || progress.has_reached(height) {
            return Ok(Work::Done);
        }
        let mut found = BTreeSet::new();
        if let Some(start) = progress.unscanned {
            let (prefix, height, limit) = (source.prefix(), progress.scanned_height, usize::from(STEP));
            let query = StateQuery { prefix, height, start: Some(start), reverse: false, limit: limit + 1 };
            let values = match self.reader.state_range(&query) {
                Err(ReadError::NoState { .. }) => {
                    progress.scanned_height = head;
                    return Ok(Work::Remains);
                }
                values => values?,
            };
            for (address, value) in values.iter().take(limit) {
                found.extend(source.entries_of(*address, value)?);
            }
            progress.unscanned = values.get(limit).map(|(address, _)| *address);
            self.entries.put(found, height)?;
        } else {
            let mut outcome = Ok(());
            progress.later_blocks.advance(&self.reader, height, STEP.into(), |address, value| {
                match source.entries_of(address, value) {
                    Ok(entries) => found.extend(entries),
                    Err(error) => outcome = Err(error),
                }
                true
            })?;
            outcome?;
            self.checks_due += CHECKS_PER_ENTRY * self.entries.put(found, height)?;
        }
        Ok(Work::Remains)
    }

    pub(super) fn serves(&self, source: Source, height: u64) -> bool {
        let is_complete =
            |progress: &Progress| height >= progress.scanned_height && progress.has_reached(height);
        height >= self.oldest && self.sources.get(&source).is_some_and(is_complete)
    }

    pub(super) fn addresses(
        &self,
        (group, term): (RecordGroup, &Term),
        range: &RangeInclusive<Address>,
        height: u64,
        limit: usize,
    ) -> Result<Option<Vec<Address>>, IndexError> {
        // The walk may have missed the values of a pruned state, whose list must fail rather than seem empty.
        if !self.serves(Source::Records(group), height) || height < self.reader.oldest_state()? {
            return Ok(None);
        }
        Ok(Some(self.entries.addresses(term.key(), range, height, limit)?))
    }

    pub(super) fn report_absent(&self, term: &Term, address: Address, height: u64) -> Result<(), IndexError> {
        Ok(self.entries.mark_absent((term.key(), address), height)?)
    }

    /// Takes one step of the background work: for each source towards the head, and in removing obsolete entries.
    pub(super) fn maintain(&mut self) -> Result<Work, IndexError> {
        let head = self.reader.head().height;
        let mut is_behind = false;
        for source in Vec::from_iter(self.sources.keys().copied()) {
            is_behind |= self.advance(source, head)? == Work::Remains;
        }
        if self.next_oldest.1.elapsed() >= RETENTION {
            (self.oldest, self.next_oldest) = (self.next_oldest.0, (head, Instant::now()));
        }
        let deleted = self.entries.delete_obsolete(self.oldest, STEP)?;
        if self.checks_due > 0 {
            self.check_entries(head)?;
        }
        Ok(if is_behind || deleted > 0 || self.checks_due > 0 { Work::Remains } else { Work::Done })
    }

    /// Compares the next entries with the state, and marks those that are obsolete.
    fn check_entries(&mut self, height: u64) -> Result<(), IndexError> {
        let count = self.checks_due.min(STEP.into());
        let entries = self.entries.after(self.last_checked, count)?;
        self.checks_due -= count;
        self.last_checked = entries.get(count - 1).copied();
        for entry @ (key, address) in entries {
            let value = match self.reader.state(&address, height) {
                Err(ReadError::NoState { .. }) => break,
                value => value?,
            };
            let record = value.as_deref().map(DecRecord::decode).transpose();
            let record = record.map_err(|violation| IndexError::Record(address, violation))?;
            let is_kept = record.iter().flat_map(Term::kept_by).any(|term| term.key() == key);
            // A block that the walk has yet to visit removes the mark again if it writes the term.
            if !is_kept {
                self.entries.mark_absent(entry, height)?;
            }
        }
        Ok(())
    }
}
