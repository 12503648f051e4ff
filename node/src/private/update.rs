//! One write to the private store.
//!
//! [`Update::reconcile`] makes the records of one row agree with the ledger, and is the only code that deletes a body
//! (P5). Everything else only finds the rows that need it: new blocks, a new or lost holder, expiry, a draft.

mod accounts;
mod scan;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Instant;

use api::{BodyCounts, RowVersion};
use ledger::store::{StoreError, Writer};
use ledger_types::{Address, Hash};
use parking_lot::Mutex;
use txfamilies::container::{BodyStatus, Definition, Value, definition_address, is_definition_address};

use self::accounts::Tallies;
use super::chain::ChainView;
use super::custody::Custody;
use super::holder::Holder;
use super::policy::Policy;
use super::queue::Miss;
use super::records::{
    BODY, CONTAINER, ContainerRecord, DRAFT, DraftRecord, Position, ROW, Record as _, Records as _,
    RowRecord, SCAN, Unpurged, due_key, key, version_key,
};
use super::replaced::{Between, Replaced};
use crate::clock::wall_ms;

/// How many rows one update examines for each of its tasks. Clients' writes wait meanwhile.
pub(super) const PORTION: usize = 2_000;
/// The same for containers, whose definitions are much larger.
const CONTAINERS: usize = 50;
/// A comparison with the state pauses once the update has hashed this much.
const HASHED_BYTES: usize = 32 << 20;

/// Which bodies are compared with their commitments.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Check {
    NewBody,
    AnyBody,
}

pub(super) struct Update<'a, 'w> {
    writer: &'a mut Writer<'w>,
    holder: &'a Holder,
    chain: ChainView<'a>,
    pub(super) position: Position,
    custody: Custody,
    policy: Policy,
    tallies: Tallies,
    /// Everything that was erased up to this block had been deleted before this update.
    erased_height: u64,
    /// `None` if no reader can be at the blocks that this update leaves behind.
    replaced: Option<&'a Mutex<Replaced>>,
    /// The container that was used last, by its address, and its definition if the member holds it.
    last: Option<(Address, Option<Arc<Definition>>)>,
    /// Counts that are not written yet, as differences, by container.
    differences: BTreeMap<Address, [i64; 3]>,
    hashed_bytes: usize,
    pub(super) has_written: bool,
}

impl<'a, 'w> Update<'a, 'w> {
    pub(super) fn new(
        writer: &'a mut Writer<'w>,
        holder: &'a Holder,
        (position, room): (Position, u64),
        erased_height: u64,
        replaced: Option<&'a Mutex<Replaced>>,
    ) -> Result<Self, StoreError> {
        let (chain, custody) = (ChainView::at_head(&holder.reader)?, writer.custody()?);
        Ok(Self {
            policy: Policy::new(position.member, (&holder.acceptance, &custody.names), chain, room)?,
            writer,
            holder,
            chain,
            position,
            custody,
            tallies: Tallies::new(),
            erased_height,
            replaced,
            last: None,
            differences: BTreeMap::new(),
            hashed_bytes: 0,
            has_written: false,
        })
    }

    /// Writes the counts and the position, unless nothing has changed. Most blocks then cost no sync.
    pub(super) fn finish(mut self) -> Result<Position, StoreError> {
        self.write_counts()?;
        self.write_tallies()?;
        if self.has_written {
            self.position.seen = (self.chain.height, self.chain.block);
            self.position.put(self.writer)?;
            self.write_custody()?;
        }
        Ok(self.position)
    }

    fn write_counts(&mut self) -> Result<(), StoreError> {
        for (container, difference) in std::mem::take(&mut self.differences) {
            add(&mut self.position.counts, difference);
            if let Some(mut record) = self.container_record(&container)? {
                add(&mut record.counts, difference);
                self.put(&key(CONTAINER, &container), &record.encode())?;
            }
        }
        Ok(())
    }

    fn put(&mut self, key: &[u8], value: &[u8]) -> Result<(), StoreError> {
        self.has_written = true;
        self.writer.put(key, value)
    }

    fn delete(&mut self, key: &[u8]) -> Result<bool, StoreError> {
        self.writer.delete(key).inspect(|existed| self.has_written |= existed)
    }

    fn container_record(&self, container: &Address) -> Result<Option<ContainerRecord>, StoreError> {
        self.writer.record(&key(CONTAINER, container))
    }

    /// The definition of a container, if the member holds it. If that is news, all its rows will be compared.
    fn held(&mut self, container: Address) -> Result<Option<Arc<Definition>>, StoreError> {
        if let Some((_, held)) = self.last.as_ref().filter(|(last, _)| *last == container) {
            return Ok(held.clone());
        }
        let held = self.chain.container(&container)?.filter(|it| it.is_holder(&self.position.member));
        let old = self.container_record(&container)?;
        let counts = old.map(|it| it.counts).unwrap_or_default();
        let new = match &held {
            Some(definition) => Some(ContainerRecord { id: definition.id, is_held: true, counts }),
            None => old.map(|old| ContainerRecord { is_held: false, ..old }),
        };
        if let Some(new) = new.filter(|new| old != Some(*new)) {
            self.put(&key(CONTAINER, &container), &new.encode())?;
            self.put(&key(SCAN, &container), &container.0)?;
            if old.is_none() {
                self.note_joining(&container)?;
            }
            self.replaced.filter(|_| !new.is_held).inspect(|it| it.lock().forget(&container));
        }
        Ok(self.last.insert((container, held.map(Arc::new))).1.clone())
    }

    /// Follows a change that a block has made at an address of the container family.
    pub(super) fn follow(&mut self, address: Address) -> Result<(), StoreError> {
        let container = definition_address(&address);
        if is_definition_address(&address) {
            self.held(container)?;
        } else if self.container_record(&container)?.is_some() {
            self.reconcile(address)?;
        }
        Ok(())
    }

    fn reconcile(&mut self, address: Address) -> Result<(), StoreError> {
        self.reconcile_with(address, Check::NewBody)
    }

    fn reconcile_with(&mut self, address: Address, check: Check) -> Result<(), StoreError> {
        let held = self.held(definition_address(&address))?;
        let wanted = held.as_ref().map(|it| self.chain.row(it, address)).transpose()?.flatten();
        let old: Option<RowRecord> = self.writer.record(&key(ROW, &address))?;
        let mut versions = Vec::from_iter(old.map(|old| RowVersion { address, commitment: old.commitment }));
        let mut committed = versions.clone();
        for (version, draft) in self.drafts_at(address)? {
            let is_committed = self.chain.is_committed(&draft.transaction)?;
            committed.extend(is_committed.then_some(version));
            if is_committed || draft.until_ms < self.chain.time_ms {
                self.delete(&version_key(DRAFT, &version))?;
                versions.push(version);
            }
        }
        for version in committed.into_iter().filter(|version| held.is_some() && Some(*version) != wanted) {
            self.keep_for_readers(version)?;
        }
        for version in versions.into_iter().filter(|version| Some(*version) != wanted) {
            if self.writer.get(&version_key(DRAFT, &version))?.is_none() {
                self.erase(&version)?;
            }
        }
        let new = match wanted.zip(held) {
            None => None,
            Some((wanted, container)) => match old.filter(|old| old.commitment == wanted.commitment) {
                Some(known) if known.status != BodyStatus::Missing && check == Check::NewBody => Some(known),
                known => {
                    let status = self.examine(&container, &wanted)?;
                    let fresh = RowRecord { commitment: wanted.commitment, status, attempts: 0, due_ms: 0 };
                    known.filter(|known| known.status == status).or(Some(fresh))
                }
            },
        };
        let new = self.account_for(address, new)?;
        self.replace_row(address, old, new)
    }

    /// Erases a body that is not the row's. A rollback frees a container's name, and whoever takes it can put the old
    /// keys with the old commitments.
    fn examine(&mut self, container: &Definition, row: &RowVersion) -> Result<BodyStatus, StoreError> {
        let body = self.writer.get(&version_key(BODY, row))?;
        self.hashed_bytes += body.map_or(0, <[u8]>::len);
        let body = body.filter(|body| container.commitment_of(&row.address, body) == row.commitment);
        let status = container.options.private.as_ref().map_or(BodyStatus::Missing, |it| it.open(body).1);
        if status == BodyStatus::Missing {
            self.erase(row)?;
        }
        Ok(status)
    }

    fn keep_for_readers(&self, row: RowVersion) -> Result<(), StoreError> {
        if let Some((replaced, body)) = self.replaced.zip(self.writer.get(&version_key(BODY, &row))?) {
            let when = Between { after: self.erased_height, by: self.chain.height };
            replaced.lock().keep(row, body, when, Instant::now());
        }
        Ok(())
    }

    fn erase(&mut self, row: &RowVersion) -> Result<(), StoreError> {
        if self.delete(&version_key(BODY, row))? {
            let first = Unpurged { since_ms: wall_ms(), clean_height: self.erased_height };
            let unpurged = self.position.unpurged.get_or_insert(first);
            if unpurged.is_only_in_backups() {
                unpurged.since_ms = first.since_ms;
            }
        }
        Ok(())
    }

    fn drafts_at(&self, address: Address) -> Result<Vec<(RowVersion, DraftRecord)>, StoreError> {
        let mut drafts = Vec::new();
        for found in
            self.writer.starting_at(version_key(DRAFT, &RowVersion { address, commitment: Hash::ZERO }))
        {
            let (key, value) = found?;
            if !key.starts_with(&address.0) {
                break;
            }
            drafts.push((RowVersion::stored(key)?, DraftRecord::stored(value)?));
        }
        Ok(drafts)
    }

    /// Keeps the counts and the queue of missing rows in step.
    fn replace_row(
        &mut self,
        address: Address,
        old: Option<RowRecord>,
        new: Option<RowRecord>,
    ) -> Result<(), StoreError> {
        if old == new {
            return Ok(());
        }
        let difference = self.differences.entry(definition_address(&address)).or_default();
        old.into_iter().for_each(|old| difference[old.status as usize] -= 1);
        new.into_iter().for_each(|new| difference[new.status as usize] += 1);
        let is_missing = |row: &RowRecord| row.status == BodyStatus::Missing;
        if let Some(old) = old.filter(is_missing) {
            self.delete(&due_key(old.due_ms, &address))?;
        }
        if let Some(new) = new.filter(is_missing) {
            self.put(&due_key(new.due_ms, &address), &[])?;
        }
        match new {
            Some(new) => self.put(&key(ROW, &address), &new.encode()),
            None => self.delete(&key(ROW, &address)).map(drop),
        }
    }

    fn missing(&self, row: &RowVersion) -> Result<Option<RowRecord>, StoreError> {
        let found: Option<RowRecord> = self.writer.record(&key(ROW, &row.address))?;
        Ok(found.filter(|it| it.commitment == row.commitment && it.status == BodyStatus::Missing))
    }

    /// Stores a body that matches its commitment, if its row still lacks it and the policy permits.
    pub(super) fn deliver(&mut self, row: &RowVersion, body: &[u8]) -> Result<(), StoreError> {
        if self.missing(row)?.is_some() {
            if self.takes(&row.address)? {
                self.put(&version_key(BODY, row), body)?;
                self.policy.spend(body.len() as u64);
            }
            self.reconcile(row.address)?;
        }
        Ok(())
    }

    pub(super) fn postpone(
        &mut self,
        rows: impl Iterator<Item = (RowVersion, Miss)>,
    ) -> Result<(), StoreError> {
        let now_ms = wall_ms();
        for (row, miss) in rows {
            let old = self.missing(&row)?;
            self.replace_row(row.address, old, old.map(|old| miss.postpone(old, now_ms)))?;
        }
        Ok(())
    }

    fn rows_while(
        &self,
        tag: u8,
        start: Address,
        limit: usize,
        goes_on: impl Fn(&Address) -> bool,
    ) -> Result<Vec<Address>, StoreError> {
        let rows = self.writer.addresses(tag, &start).take(limit);
        rows.take_while(|row| row.as_ref().map_or(true, &goes_on)).collect()
    }

    /// Settles some drafts from `start` on, and returns where to go on.
    pub(super) fn settle_drafts(&mut self, start: Address) -> Result<Option<Address>, StoreError> {
        let mut rows: Vec<Address> = Vec::new();
        for row in self.writer.addresses(DRAFT, &start) {
            let row = row?;
            match rows.last() == Some(&row) {
                false if rows.len() > PORTION => break,
                false => rows.push(row),
                true => {}
            }
        }
        rows.iter().take(PORTION).try_for_each(|row| self.reconcile(*row))?;
        Ok(rows.get(PORTION).copied())
    }

    /// Erases some expired rows of the containers from `start` on, and returns where to go on.
    pub(super) fn expire(&mut self, start: Address) -> Result<Option<Address>, StoreError> {
        let containers = self.writer.addresses(CONTAINER, &start).take(CONTAINERS + 1);
        let containers: Vec<Address> = containers.collect::<Result<_, _>>()?;
        let mut left = PORTION;
        for container in containers.iter().take(CONTAINERS) {
            let Some(definition) = self.held(*container)? else { continue };
            let Some(limit) = definition.expiry_limit(self.chain.time_ms) else { continue };
            let last = definition.last_address(&Value::Integer(limit));
            let expired =
                self.rows_while(ROW, definition.first_address(&Value::Null), left, |row| *row <= last)?;
            expired.iter().try_for_each(|row| self.reconcile(*row))?;
            left -= expired.len();
            if left == 0 {
                return Ok(Some(*container));
            }
        }
        Ok(containers.get(CONTAINERS).copied())
    }
}

fn add(counts: &mut BodyCounts, difference: [i64; 3]) {
    for (count, more) in
        [&mut counts.ok, &mut counts.missing, &mut counts.invalid].into_iter().zip(difference)
    {
        *count = count.saturating_add_signed(more);
    }
}
