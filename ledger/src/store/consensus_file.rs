//! The vote store. Misreading a vote could make the node vote twice, so a read does not simply fail on damage: it
//! reports which records are damaged. The consensus crate defines what the records mean.

use bytes::Bytes;
use ledger_types::NetworkId;

use super::{File, FileKind, StoreError, Writer, schema, seal};
use crate::durable::file_id;

/// A new value for a key, or `None` to delete its record.
pub type RecordChange = (Vec<u8>, Option<Vec<u8>>);

#[derive(Clone, Debug, Default)]
pub struct Records {
    /// Keys and values of the records whose checksum is valid.
    pub sound: Vec<(Vec<u8>, Bytes)>,
    /// The keys of the records whose checksum is invalid.
    pub damaged: Vec<Vec<u8>>,
}

pub struct ConsensusFile {
    file: File,
    checked: Option<CheckedSeals>,
}

/// What the check of the file's pages has found on its way.
struct CheckedSeals {
    /// The file's newest LMDB transaction at that time.
    transaction: usize,
    broken: Vec<Vec<u8>>,
}

impl ConsensusFile {
    /// Checks that an open file is the vote store of the given network, or initializes the file if it is empty. Returns
    /// the store and whether the file was empty.
    pub fn new(file: File, network_id: NetworkId) -> Result<(Self, bool), StoreError> {
        let was_empty = schema::check_meta(&file, FileKind::Consensus, network_id)?;
        Ok((Self { file, checked: None }, was_empty))
    }

    /// Saves [`Self::records_below`] a second pass over the file, until it is written.
    pub(crate) fn with_broken_seals(self, broken: Vec<Vec<u8>>) -> Result<Self, StoreError> {
        let transaction = self.last_transaction()?;
        Ok(Self { checked: Some(CheckedSeals { transaction, broken }), ..self })
    }

    fn last_transaction(&self) -> Result<usize, StoreError> {
        Ok(self.file.read()?.stats()?.last_transaction)
    }

    /// Writes changes in one synced transaction.
    ///
    /// # Errors
    /// If the write or the sync fails, the process must stop voting.
    pub fn write(&self, changes: &[RecordChange]) -> Result<(), StoreError> {
        if changes.is_empty() {
            return Ok(());
        }
        self.file.change(|writer| change(writer, changes))
    }

    /// Switches the store to another network id and applies `changes`, in one synced transaction.
    pub(crate) fn begin_anew(
        &self,
        network_id: NetworkId,
        changes: &[RecordChange],
    ) -> Result<(), StoreError> {
        self.file.change(|writer| {
            writer.put(schema::META, &schema::meta(FileKind::Consensus, network_id))?;
            change(writer, changes)
        })
    }

    /// All intact records whose tag (the first byte of the key) is less than `tag`, in key order. Damaged records are
    /// listed regardless of their tag, since the tag itself may be damaged.
    pub fn records_below(&self, tag: u8) -> Result<Records, StoreError> {
        let transaction = self.last_transaction()?;
        let Some(checked) = self.checked.as_ref().filter(|checked| checked.transaction == transaction) else {
            let mut records = Records::default();
            return self.collect(&[], tag, &mut records).map(|()| records);
        };
        Ok(Records { damaged: checked.broken.clone(), ..self.only_records_below(tag)? })
    }

    /// Like [`Self::records_below`], but does not search the rest of the file for damage, so its running time does not
    /// grow with the chain.
    pub fn only_records_below(&self, tag: u8) -> Result<Records, StoreError> {
        let mut records = Records::default();
        (0..tag).try_for_each(|prefix| self.collect(&[prefix], tag, &mut records))?;
        Ok(records)
    }

    fn collect(&self, prefix: &[u8], tag: u8, records: &mut Records) -> Result<(), StoreError> {
        self.file.read()?.for_each_stored(prefix, |key, stored| {
            match seal::open(key, stored) {
                None => records.damaged.push(key.to_vec()),
                Some(value) if key != schema::META && key[0] < tag => {
                    records.sound.push((key.to_vec(), Bytes::copy_from_slice(value)));
                }
                Some(_) => {}
            }
            Ok(())
        })
    }

    pub fn get(&self, key: &[u8]) -> Result<Option<Bytes>, StoreError> {
        self.file.read()?.get_copy(key)
    }

    /// See [`file_id`].
    pub fn id(&self) -> std::io::Result<[u8; 8]> {
        file_id(self.file.path())
    }

    pub fn file(&self) -> &File {
        &self.file
    }
}

fn change(writer: &mut Writer<'_>, changes: &[RecordChange]) -> Result<(), StoreError> {
    changes.iter().try_for_each(|(key, value)| match value {
        None => writer.delete(key).map(drop),
        Some(value) => writer.put(key, value),
    })
}
