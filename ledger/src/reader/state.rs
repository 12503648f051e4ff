//! Reads the state at a height. Reading a pruned height fails with [`StoreError::NoState`].

use bytes::Bytes;
use ledger_types::Address;

use super::{ReadError, Reader};
use crate::state::{Gaps, RangeScan, StateError, StateProof, StateQuery, tree};
use crate::state_file::{self, StateView};
use crate::store::StoreError;

impl Reader {
    /// The value at an address after the block at `height`. The value is verified against its hash in the state tree.
    pub fn state(&self, address: &Address, height: u64) -> Result<Option<Bytes>, ReadError> {
        self.look_at_state(|view| self.value(view, address, height))
    }

    /// The value at an address after the newest block.
    pub fn state_at_head(&self, address: &Address) -> Result<Option<Bytes>, ReadError> {
        loop {
            let height = self.head().height;
            match self.state(address, height) {
                // Concurrent commits have pruned the state at `height`.
                Err(ReadError::NoState { .. }) if self.head().height > height => {}
                found => return found,
            }
        }
    }

    /// Like [`Reader::state`], but also verifies the tree against the state root in the block's header, so that any
    /// wrong or missing value is detected. Returns `None` if `height` is above the head.
    pub fn proven_state(&self, address: &Address, height: u64) -> Result<Option<Bytes>, ReadError> {
        let expected = match self.try_head() {
            Some(head) if head.height == height => Some(head.state_root),
            _ => self.header(height)?.map(|header| header.state_root),
        };
        let Some(expected) = expected else { return Ok(None) };
        let (root, value) =
            self.look_at_state(|view| Ok((tree::root(view, height)?, self.value(view, address, height)?)))?;
        match root == expected {
            true => Ok(value),
            false => {
                let record = format!("state node {height}/");
                Err(StoreError::damaged(
                    self.0.merkle.name(),
                    record,
                    "it differs from the state root in the block's header",
                ))
            }
        }
    }

    /// Returns the addresses and values that match a range query, in the order that the query requests.
    pub fn state_range(&self, query: &StateQuery) -> Result<Vec<(Address, Bytes)>, ReadError> {
        // The shared cache learns of a block only just before it becomes readable.
        let unshared = Gaps::default();
        let gaps = if self.is_committed(query.height) { &self.0.gaps } else { &unshared };
        let mut scan = RangeScan::new(query, gaps);
        let mut values = Vec::new();
        loop {
            let stamp = gaps.stamp();
            let snapshot = self.0.merkle.read()?;
            let view = StateView::with_top(&snapshot, &self.0.top);
            // Read the root first, so that the query fails if the height is pruned. The presence records alone do not
            // reveal pruning.
            tree::root(&view, query.height).map_err(|error| view.fault(error))?;
            loop {
                for address in scan.step(&view, stamp).map_err(|error| view.fault(error))? {
                    let value = self.present_value(&view, &address, query.height);
                    values.push((address, value.map_err(|error| view.fault(error))?));
                }
                if scan.is_done() {
                    return Ok(values);
                }
                // A long snapshot makes the file swell. But where states are pruned, a new one may lack the height.
                if state_file::oldest(&snapshot)? == 0 {
                    break;
                }
            }
        }
    }

    /// Proves the value of an address, or its absence, under the state root of a committed block. The proof does not
    /// contain the value; to read the value, call [`Reader::state`] with the same height.
    pub fn state_proof(&self, address: &Address, height: u64) -> Result<StateProof, ReadError> {
        self.look_at_state(|view| tree::prove(view, height, address))
    }

    pub fn oldest_state(&self) -> Result<u64, ReadError> {
        state_file::oldest(&self.0.merkle.read()?)
    }

    /// Brings the newest tree's branches above all key hashes with this beginning into the caches.
    pub(crate) fn load_upper_nodes(&self, prefix: u16) -> Result<(), ReadError> {
        let height = self.head().height;
        self.look_at_state(|view| tree::load_upper_nodes(&self.0.nodes.over(view), height, prefix))
    }

    fn value(
        &self,
        view: &StateView<'_>,
        address: &Address,
        height: u64,
    ) -> Result<Option<Bytes>, StateError> {
        let leaf = tree::leaf(&self.0.nodes.over(view), height, address)?;
        leaf.map(|leaf| view.value_of(address, &leaf)).transpose()
    }

    /// The value of an address that has one, according to its presence records.
    fn present_value(
        &self,
        view: &StateView<'_>,
        address: &Address,
        height: u64,
    ) -> Result<Bytes, StateError> {
        self.value(view, address, height)?.ok_or_else(|| StateError::DamagedRecord {
            record: format!("presence of {address}"),
            reason: format!("the state tree of height {height} has no value for it"),
        })
    }

    fn look_at_state<T>(
        &self,
        read: impl FnOnce(&StateView<'_>) -> Result<T, StateError>,
    ) -> Result<T, StoreError> {
        let view = self.0.merkle.read()?;
        let state = StateView::with_top(&view, &self.0.top);
        read(&state).map_err(|error| state.fault(error))
    }
}
