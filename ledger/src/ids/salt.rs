//! The secret by which a node shortens keys for its segments.
//!
//! A signer chooses the first four bytes of a key, and could try signatures until four more agree. Every lookup of one
//! such key would have to confirm them all. So the second half of a short key is a hash that only this node knows.

use std::hash::{BuildHasher as _, RandomState};
use std::io::{self, Write as _};
use std::path::Path;

use siphasher::sip::SipHasher13;

use super::IdKey;
use crate::durable::TempFile;

const FILE: &str = "salt";

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) struct Salt(pub(super) [u8; 16]);

impl Salt {
    /// The salt of the segments in a folder. If it is lost, no segment matches the new one, and all are built again.
    pub(super) fn of(folder: &Path) -> Self {
        Self::read(folder).unwrap_or_else(|| {
            let half = |number: u8| u128::from(RandomState::new().hash_one(number));
            Self((half(0) << 64 | half(1)).to_be_bytes())
        })
    }

    fn read(folder: &Path) -> Option<Self> {
        let path = folder.join(FILE);
        let bytes = path.metadata().is_ok_and(|found| found.len() == 16).then(|| std::fs::read(path))?;
        bytes.ok()?.try_into().ok().map(Self)
    }

    /// Writes the salt, unless the folder has it.
    pub(super) fn store(self, folder: &Path) -> io::Result<()> {
        if Self::read(folder) == Some(self) {
            return Ok(());
        }
        let mut file = TempFile::create(&folder.join(FILE), 0o600)?;
        file.write_all(&self.0)?;
        file.publish()
    }

    /// The eight bytes by which a key is sorted: its own first four, and four of the hash.
    pub(super) fn short(self, key: &IdKey) -> u64 {
        let own = u32::from_be_bytes(std::array::from_fn(|at| key.0[at]));
        u64::from(own) << 32 | SipHasher13::new_with_key(&self.0).hash(&key.0) >> 32
    }
}
