//! Id prefixes, as users enter them in a search.

use data_encoding::HEXLOWER;

/// A hex prefix of the id of a block, batch or transaction.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct IdPrefix {
    /// The decoded prefix, padded with a zero digit if it has an odd number of digits. No matching id sorts before
    /// these bytes.
    bytes: Vec<u8>,
    digits: usize,
}

impl IdPrefix {
    /// Parses 8 to 128 lower-case hex digits.
    pub fn parse(text: &str) -> Option<Self> {
        let digits = Some(text.len()).filter(|digits| (8..=128).contains(digits))?;
        let padded = format!("{text}{}", "0".repeat(digits % 2));
        Some(Self { bytes: HEXLOWER.decode(padded.as_bytes()).ok()?, digits })
    }

    pub fn matches(&self, id: &[u8; 64]) -> bool {
        let (whole, half) = self.bytes.split_at(self.digits / 2);
        id.starts_with(whole) && half.first().is_none_or(|half| id[whole.len()] & 0xf0 == *half)
    }

    /// The first four bytes, which every prefix has.
    pub(crate) fn first_bytes(&self) -> [u8; 4] {
        std::array::from_fn(|at| self.bytes[at])
    }

    /// The id, if the prefix is all of it.
    pub(crate) fn whole(&self) -> Option<[u8; 64]> {
        (self.digits == 128).then(|| self.lowest())
    }

    /// The lowest id with this prefix.
    pub(crate) fn lowest(&self) -> [u8; 64] {
        std::array::from_fn(|at| self.bytes.get(at).copied().unwrap_or(0))
    }
}
