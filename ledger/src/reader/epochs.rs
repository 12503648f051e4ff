//! The committees of a chain, past and present.

use std::sync::Arc;

use ledger_types::{Epoch, Topology};

use super::{ReadError, Reader};
use crate::store::epochs;

/// Read access to the ledger's epochs. Cheap to clone.
#[derive(Clone)]
pub struct Epochs {
    reader: Reader,
    first: Arc<Epoch>,
}

impl Reader {
    /// Creates an [`Epochs`] reader. The caller passes the initial committee from the network file as `first`, because
    /// the block store records only the later committees.
    pub fn epochs(&self, first: Topology) -> Result<Epochs, ReadError> {
        let block_0 = self.block_id(0)?.ok_or_else(|| self.damaged(0, "missing"))?;
        Ok(Epochs { reader: self.clone(), first: Arc::new(Epoch::first(first, block_0)) })
    }

    /// Loads the current epoch. Called when the files are opened.
    pub(crate) fn load_epoch(&self) -> Result<(), ReadError> {
        let number = self.header(self.head().height)?.map_or(0, |head| head.next_epoch());
        if number > 0 {
            *self.0.epoch.write() = Some(Arc::new(epochs::read(self.0.block.newest(), number)?));
        }
        Ok(())
    }
}

impl Epochs {
    /// The epoch of the block that follows the head.
    pub fn current(&self) -> Arc<Epoch> {
        self.reader.0.epoch.read().as_ref().unwrap_or(&self.first).clone()
    }

    /// The epoch with this number, which must not be later than the current epoch.
    pub fn get(&self, number: u64) -> Result<Arc<Epoch>, ReadError> {
        match [self.first.clone(), self.current()].into_iter().find(|epoch| epoch.number == number) {
            Some(epoch) => Ok(epoch),
            None => epochs::read(self.reader.0.block.newest(), number).map(Arc::new),
        }
    }
}
