//! The id filter of one file. The filter is either held in memory or stored beside the file.

use std::sync::Arc;

use super::{Fingerprint, GrowingFilter, StoredFilter};

pub(in crate::store) enum FileIds {
    /// Used for the newest file, and for a closed file until its filter is stored.
    InMemory {
        /// The ids written since the file was opened.
        added: GrowingFilter,
        /// The ids that the file contained when it was opened. `None` until they are loaded.
        older: Option<GrowingFilter>,
    },
    Stored(Arc<StoredFilter>),
}

impl FileIds {
    pub(in crate::store) fn unknown() -> Self {
        Self::InMemory { added: GrowingFilter::default(), older: None }
    }

    pub(in crate::store) fn empty() -> Self {
        Self::InMemory { added: GrowingFilter::default(), older: Some(GrowingFilter::default()) }
    }

    pub(in crate::store) fn add(&mut self, ids: &[Fingerprint]) {
        let Self::InMemory { added, .. } = self else { unreachable!("a closed file is never written") };
        ids.iter().for_each(|id| added.add(*id));
    }

    pub(in crate::store) fn may_have(&self, id: Fingerprint) -> bool {
        match self {
            Self::InMemory { added, older } => {
                older.as_ref().is_none_or(|older| older.may_have(id)) || added.may_have(id)
            }
            Self::Stored(filter) => filter.may_have(id),
        }
    }

    pub(in crate::store) fn stored(&self) -> Option<Arc<StoredFilter>> {
        match self {
            Self::Stored(filter) if !filter.is_damaged() => Some(filter.clone()),
            _ => None,
        }
    }
}
