//! Reads several files as one.

use std::cmp::Reverse;
use std::collections::BinaryHeap;

use super::NumberedStore;
use crate::store::{File, KeyValue, StoreError};

impl NumberedStore {
    /// Calls `visit` with each stored record whose key starts with `prefix`, in key order. If a key occurs in several
    /// files, only the newest record is visited, and `shadowed` is called once for each older file that has the key.
    pub(crate) fn for_each_merged(
        &self,
        prefix: &[u8],
        mut visit: impl FnMut(KeyValue<'_>),
        shadowed: impl Fn(&[u8], &File) -> Result<(), StoreError>,
    ) -> Result<(), StoreError> {
        let views = self.iter().map(|numbered| numbered.file.read()).collect::<Result<Vec<_>, _>>()?;
        let mut cursors = views.iter().map(|view| view.stored(prefix)).collect::<Result<Vec<_>, _>>()?;
        let mut next_of = |index: usize| {
            let record = cursors[index].next().transpose()?;
            Ok::<_, StoreError>(record.map(|(key, stored)| (Reverse(key), index, stored)))
        };
        let mut heap = BinaryHeap::new();
        for index in 0..views.len() {
            heap.extend(next_of(index)?);
        }
        let mut previous = None;
        while let Some((Reverse(key), index, stored)) = heap.pop() {
            match previous.replace(key) == Some(key) {
                true => shadowed(key, &self.get(index).file)?,
                false => visit((key, stored)),
            }
            heap.extend(next_of(index)?);
        }
        Ok(())
    }
}
