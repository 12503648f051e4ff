//! Checks the state store: roots, tree nodes, values, presence records, and the lists of unreachable records.
//!
//! The store keeps the state of every height from `oldest` onwards. At `oldest`, the whole tree is checked. Each later
//! height is compared with the previous one. For heights below `oldest`, the store has only the records that are still
//! reachable from the tree at `oldest`.

use std::collections::BTreeMap;

use ledger_types::{Address, BlockId, Hash, block_info};

use super::audit::{Audit, Scattered};
use super::oldest::OldestState;
use super::receipts::BlockChanges;
use crate::backup::read_ahead::ReadAhead;
use crate::memory;
use crate::place::Head;
use crate::state::{
    Leaf, NodeCache, NodeSource, StateError, Top, compare_with_previous, key_hash, presence, tree,
    value_hash, whole,
};
use crate::state_file::{self, Stale, StateView};
use crate::store::{File, StoreError, schema};

/// Checks the state store block by block.
pub(super) struct StateCheck<'a> {
    audit: Audit<'a>,
    /// The oldest height whose state is kept.
    oldest: u64,
    /// The number of leaves in the state tree at the previous height.
    leaves: u64,
    /// The number of values found so far that are reachable from the tree at `oldest`.
    old_values: u64,
    scattered: Scattered,
    /// The state at `oldest`, if it was checked as a whole.
    swept: Option<OldestState>,
    ahead: ReadAhead<'a>,
    /// A height is compared with nodes that any earlier one may have written. These two caches have them.
    top: Top,
    nodes: NodeCache,
}

impl<'a> StateCheck<'a> {
    pub(super) fn new(file: &'a File, scattered: Scattered) -> Result<Self, StoreError> {
        let mut audit = Audit::new(file)?.with(scattered);
        let oldest = state_file::oldest(audit.view())?;
        if oldest > 0 {
            audit.count(schema::STATE_OLDEST[0], 1);
        }
        if audit.head().is_none_or(|head| head.height < oldest) && oldest > 0 {
            return Err(audit.damaged("oldest version".to_owned(), "it is above the store's head"));
        }
        Ok(Self {
            audit,
            oldest,
            leaves: 0,
            old_values: 0,
            scattered,
            swept: None,
            ahead: ReadAhead::of(file),
            // The fewest levels, because the memory is of more use to `nodes`.
            top: Top::within(Some(0)),
            nodes: NodeCache::within(memory::limit_bytes()),
        })
    }

    /// Checks the oldest kept state as a whole, so that its values need not be looked up in its tree. Returns whether
    /// it is sound. `progress` gets the number of records that were read, and the most that there can be.
    pub(super) fn sweep_oldest(&mut self, progress: &mut dyn FnMut(u64, u64)) -> Result<bool, StoreError> {
        if self.oldest == 0 {
            return Ok(true);
        }
        let all = self.audit.view().len()?;
        let report = &mut |done| progress(done, all);
        self.swept = OldestState::sweep(self.audit.file(), self.oldest, &self.nodes, report)?;
        Ok(self.swept.is_some())
    }

    pub(super) fn head(&self) -> Option<Head> {
        self.audit.head()
    }

    pub(super) fn oldest(&self) -> u64 {
        self.oldest
    }

    /// Checks the versions up to a base. Only the base's root is in a header; an earlier one is taken from the store.
    /// `progress` gets the number of heights that are done.
    pub(super) fn check_up_to(
        &mut self,
        base: &Head,
        progress: &mut dyn FnMut(u64),
    ) -> Result<(), StoreError> {
        let first = if self.swept.is_some() { self.oldest } else { 0 };
        for height in first..base.height {
            progress(height);
            let root = self.audit.view().get(&schema::state_root(height))?;
            let state_root = root.and_then(|root| root.try_into().ok()).map_or(Hash::ZERO, Hash);
            self.check(&Head { height, id: BlockId::ZERO, state_root }, None)?;
        }
        self.check(base, None)
    }

    /// Checks the records that a block wrote. `changes` contains the state changes from the block's receipts, if they
    /// are available. The records must then match those changes too.
    pub(super) fn check(&mut self, head: &Head, changes: Option<&BlockChanges>) -> Result<(), StoreError> {
        if !self.audit.reaches(head.height) {
            return Ok(());
        }
        let height = head.height;
        self.audit.expect_head(head)?;
        if height >= self.oldest {
            let name = || format!("state root of height {height}");
            self.audit.expect(&schema::state_root(height), &head.state_root.0, name)?;
        }
        let is_compared = height > self.oldest || self.oldest == 0;
        // These are the values of one block. At a base there are no changes, and the values may be the whole state.
        let values = if is_compared || changes.is_some() { self.values(height)? } else { BTreeMap::new() };
        match is_compared {
            true => self.check_change(height, &head.state_root, &values)?,
            false => self.check_old(height, &head.state_root)?,
        }
        let Some(changes) = changes else { return Ok(()) };
        for (address, value) in changes {
            let expected = value.as_ref().map(|value| value_hash(value));
            let stored = values.get(address).copied();
            // Below the oldest kept height, the store holds only the records reachable from the oldest kept tree.
            if stored != expected && (is_compared || stored.is_some()) {
                return Err(self.differs(address, height));
            }
        }
        // Only the state root vouches for the records of `block_info`.
        match values.keys().find(|address| !changes.contains_key(*address) && !block_info::covers(address)) {
            Some(address) => Err(self.differs(address, height)),
            None => Ok(()),
        }
    }

    /// Returns the hashes of the values written at `height`.
    fn values(&mut self, height: u64) -> Result<BTreeMap<Address, Hash>, StoreError> {
        self.ahead.cover(&*schema::state_version(height)..&*schema::state_version(height.saturating_add(1)));
        let mut values = BTreeMap::new();
        self.for_each_value(height, |address, hash| {
            values.insert(address, hash);
            Ok(())
        })?;
        Ok(values)
    }

    fn for_each_value(
        &self,
        height: u64,
        mut visit: impl FnMut(Address, Hash) -> Result<(), StoreError>,
    ) -> Result<(), StoreError> {
        let prefix = schema::state_values(height);
        self.audit.view().for_each(&prefix, |key, value| {
            let address = key[prefix.len()..].try_into().map(Address).map_err(|_| {
                self.audit
                    .damaged(data_encoding::HEXLOWER.encode(key), "the key does not end with an address")
            })?;
            visit(address, value_hash(value))
        })
    }

    fn read_tree<T>(
        &self,
        read: impl FnOnce(&dyn NodeSource) -> Result<T, StateError>,
    ) -> Result<T, StoreError> {
        let stored = StateView::with_top(self.audit.view(), &self.top);
        let source = self.nodes.over(&stored);
        read(&source).map_err(|error| self.state_error(&error))
    }

    /// Checks the state at `height` by comparing it with the state at the previous height.
    fn check_change(
        &mut self,
        height: u64,
        root: &Hash,
        values: &BTreeMap<Address, Hash>,
    ) -> Result<(), StoreError> {
        let change = self.read_tree(|source| compare_with_previous(source, height))?;
        change.stale.iter().for_each(|key| self.nodes.forget(key));
        self.check_root(height, root, &change.root)?;
        self.audit.count(schema::STATE_VERSION, change.written + values.len() as u64);
        let hashes = values.iter().map(|(address, value)| (key_hash(address), *value));
        let added = change.added.iter().map(|(key, leaf)| (*key, leaf.value_hash));
        if !hashes.collect::<BTreeMap<_, _>>().into_iter().eq(added) {
            let record = format!("values of height {height}");
            return Err(self.audit.damaged(record, "they do not match the state tree"));
        }
        let stale = self.stale(height)?;
        let lost = |values: &[(u64, Address)]| {
            let lost = values.iter().map(|(set_by, address)| (key_hash(address), *set_by));
            lost.collect::<BTreeMap<_, _>>()
        };
        let versions = change.removed.iter().map(|(key, leaf)| (*key, leaf.version));
        let is_right = stale.nodes.iter().eq(&change.stale)
            && stale.values.is_sorted_by(|a, b| a < b)
            && lost(&stale.values).into_iter().eq(versions);
        if !is_right {
            return Err(self.not_lost(height));
        }
        let mut began = BTreeMap::new();
        for address in &stale.presence {
            let key = key_hash(address);
            let is_present = change.added.contains_key(&key);
            if is_present == change.removed.contains_key(&key) || began.insert(key, is_present).is_some() {
                return Err(self.not_lost(height));
            }
            let key = schema::state_presence(&presence::key(address, height));
            let name = || format!("presence of {address} from height {height}");
            self.audit.expect_scattered(&key, &presence::encode(is_present), name)?;
        }
        let differing = |a: &BTreeMap<Hash, Leaf>, b: &BTreeMap<Hash, Leaf>| {
            a.keys().filter(|key| !b.contains_key(*key)).count()
        };
        let gained = differing(&change.added, &change.removed);
        let went = differing(&change.removed, &change.added);
        if began.len() != gained + went || !stale.presence.is_sorted() {
            return Err(self.not_lost(height));
        }
        self.leaves = (self.leaves + gained as u64).saturating_sub(went as u64);
        Ok(())
    }

    /// Checks the records written at `height` that survived pruning. `height` must be at most `oldest`. If it equals
    /// `oldest`, also checks the whole tree.
    fn check_old(&mut self, height: u64, root: &Hash) -> Result<(), StoreError> {
        self.old_values = match &self.swept {
            Some(swept) => swept.tree.leaves,
            None => self.old_values + self.look_up_values(height)?,
        };
        if height < self.oldest {
            return Ok(());
        }
        let whole = match &self.swept {
            Some(swept) => swept.tree,
            None => self.read_tree(|source| whole(source, height))?,
        };
        self.check_root(height, root, &whole.root)?;
        self.audit.count(schema::STATE_VERSION, whole.nodes + self.old_values);
        self.leaves = whole.leaves;
        if self.old_values != whole.leaves {
            let reason = format!("it has {} leaves, but there are {} values", whole.leaves, self.old_values);
            return Err(self.audit.damaged(format!("state tree of height {height}"), reason));
        }
        Ok(())
    }

    /// Checks that the oldest kept tree has the values written at `height`, and counts them.
    fn look_up_values(&self, height: u64) -> Result<u64, StoreError> {
        let mut count = 0;
        self.for_each_value(height, |address, hash| {
            let leaf = self.read_tree(|source| tree::leaf(source, self.oldest, &address))?;
            if leaf.is_none_or(|leaf| (leaf.version, leaf.value_hash) != (height, hash)) {
                return Err(self.differs(&address, height));
            }
            count += 1;
            Ok(())
        })?;
        Ok(count)
    }

    fn check_root(&self, height: u64, expected: &Hash, found: &Hash) -> Result<(), StoreError> {
        match expected == found {
            true => Ok(()),
            false => {
                let record = format!("state node {height}/");
                Err(self.audit.damaged(record, "it differs from the state root in the block's header"))
            }
        }
    }

    /// Reads the list of records that became unreachable at `height`, and checks the list's encoding.
    fn stale(&mut self, height: u64) -> Result<Stale, StoreError> {
        let mut stale = Stale::default();
        let mut parts = Vec::new();
        let name = |part: usize| format!("part {part} of the unreachable records at height {height}");
        loop {
            let number =
                u32::try_from(parts.len()).expect("invariant: fewer than 2^32 parts fit into memory");
            let Some(part) = self.audit.view().get_copy(&schema::state_stale(height, number))? else { break };
            stale.extend(&part).ok_or_else(|| self.audit.damaged(name(parts.len()), "invalid encoding"))?;
            parts.push(part);
        }
        if stale.encode() != parts {
            return Err(self.audit.damaged(name(0), "the list is not split into parts correctly"));
        }
        self.audit.count(schema::STATE_VERSION, parts.len() as u64);
        Ok(stale)
    }

    /// Whether the presence records are exactly one for each address of the oldest state, and one for each later gain
    /// or loss of a value. They then agree with the tree of every kept height. Call it after checking the head block.
    /// `progress` gets the number of records that were read, and the expected total.
    pub(super) fn settle_presence(&mut self, progress: &mut dyn FnMut(u64, u64)) -> Result<bool, StoreError> {
        let all = self.audit.counted(schema::STATE_PRESENCE) + self.old_values;
        let (file, mut done) = (self.audit.file(), 0);
        file.scan(&[schema::STATE_PRESENCE][..]..&[schema::STATE_VERSION], |key, record| {
            match (&mut self.swept, presence::parse_key(&key[1..])) {
                (Some(swept), Ok((address, version)))
                    if version <= self.oldest && record == presence::encode(true) =>
                {
                    swept.settle(&address);
                }
                _ => self.audit.settle(key, record),
            }
            done += 1;
            progress(done, all);
            Ok::<_, StoreError>(())
        })?;
        Ok(self.audit.is_settled() && self.swept.as_ref().is_none_or(OldestState::is_settled))
    }

    /// Completes the check, and returns the number of addresses that have a value. Call it after checking the head
    /// block.
    pub(super) fn finish(mut self, progress: &mut dyn FnMut(u64, u64)) -> Result<u64, StoreError> {
        if let Some(head) = self.audit.head().filter(|_| self.scattered == Scattered::LookedUp) {
            self.look_up_presence(&head, progress)?;
        }
        self.audit.count(schema::STATE_PRESENCE, self.old_values);
        self.audit.finish().map(|()| self.leaves)
    }

    /// Compares each presence record with the tree.
    fn look_up_presence(&self, head: &Head, progress: &mut dyn FnMut(u64, u64)) -> Result<(), StoreError> {
        let all = self.audit.counted(schema::STATE_PRESENCE) + self.old_values;
        let mut done = 0;
        let mut old = 0;
        let mut present = 0;
        let mut newest: Option<Address> = None;
        let in_tree = |address: &Address, height: u64| {
            self.read_tree(|source| tree::leaf(source, height, address)).map(|leaf| leaf.is_some())
        };
        self.audit.file().scan(&[schema::STATE_PRESENCE][..]..&[schema::STATE_VERSION], |key, record| {
            done += 1;
            progress(done, all);
            let (address, version) =
                presence::parse_key(&key[1..]).map_err(|error| self.state_error(&error))?;
            let is_present = presence::decode(&key[1..], record).map_err(|error| self.state_error(&error))?;
            let damaged =
                |reason| self.audit.damaged(format!("presence of {address} from height {version}"), reason);
            // The newest record of an address comes first.
            if newest.replace(address) != Some(address) {
                present += u64::from(is_present);
                if in_tree(&address, head.height)? != is_present {
                    return Err(damaged("contradicts the state tree of the head"));
                }
            }
            if self.oldest > 0 && version <= self.oldest {
                old += 1;
                if !is_present || !in_tree(&address, self.oldest)? {
                    return Err(damaged("obsolete and should have been pruned"));
                }
            }
            Ok(())
        })?;
        if present != self.leaves {
            let reason =
                format!("it has {} leaves, but {present} addresses are marked as present", self.leaves);
            return Err(self.audit.damaged(format!("state tree of height {}", head.height), reason));
        }
        if old != self.old_values {
            let reason =
                format!("it has {} leaves, but {old} addresses are marked as present", self.old_values);
            return Err(self.audit.damaged(format!("state tree of height {}", self.oldest), reason));
        }
        Ok(())
    }

    fn not_lost(&self, height: u64) -> StoreError {
        let record = format!("list of unreachable records at height {height}");
        self.audit.damaged(record, "does not match the state tree")
    }

    fn differs(&self, address: &Address, height: u64) -> StoreError {
        let record = format!("value at {address} of height {height}");
        self.audit.damaged(record, "differs from what the blocks produce")
    }

    fn state_error(&self, error: &StateError) -> StoreError {
        state_file::store_error(self.audit.view().file_name(), error)
    }
}
