//! State addresses: 35 bytes, written as 70 lower-case hex characters. The first 3 bytes are the family's
//! namespace.

use crate::ids::{ParseIdError, fixed_bytes};

fixed_bytes! {
    /// The address of one value in the global state.
    Address, 35
}

impl Address {
    /// Joins a 6-character namespace and a 64-character key, both lower-case hex.
    pub fn from_parts(namespace: &str, key: &str) -> Result<Self, ParseIdError> {
        format!("{namespace}{key}").parse()
    }

    /// The first `len` bytes, or the whole address if `len` exceeds its length.
    pub fn prefix(mut self, len: usize) -> AddressPrefix {
        let len = len.min(Self::LEN);
        self.0[len..].fill(0);
        AddressPrefix { bytes: self.0, len: len as u8 }
    }
}

/// An address prefix of 0 to 35 bytes. The empty prefix covers every address. Prefixes are ordered by their bytes, so a
/// prefix sorts before everything it covers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct AddressPrefix {
    /// Padded with zeros, so that the derived `Ord` sorts prefixes lexicographically.
    bytes: [u8; Address::LEN],
    len: u8,
}

impl AddressPrefix {
    pub const ALL: Self = Self { bytes: [0; Address::LEN], len: 0 };

    pub fn as_bytes(&self) -> &[u8] {
        &self.bytes[..usize::from(self.len)]
    }

    pub fn covers(&self, address: &Address) -> bool {
        address.0.starts_with(self.as_bytes())
    }

    /// Whether this prefix covers every address that the other covers.
    pub fn covers_all_of(&self, other: &Self) -> bool {
        other.as_bytes().starts_with(self.as_bytes())
    }
}

impl From<Address> for AddressPrefix {
    fn from(address: Address) -> Self {
        Self { bytes: address.0, len: Address::LEN as u8 }
    }
}

impl std::str::FromStr for AddressPrefix {
    type Err = ParseIdError;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let error = ParseIdError { expected: 2 * Address::LEN };
        let mut bytes = [0; Address::LEN];
        let len = text.len() / 2;
        if len > Address::LEN || !text.len().is_multiple_of(2) {
            return Err(error);
        }
        data_encoding::HEXLOWER.decode_mut(text.as_bytes(), &mut bytes[..len]).map_err(|_| error)?;
        Ok(Self { bytes, len: len as u8 })
    }
}

impl std::fmt::Display for AddressPrefix {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&data_encoding::HEXLOWER.encode(self.as_bytes()))
    }
}

#[cfg(test)]
mod tests {
    use super::{Address, AddressPrefix};

    #[test]
    fn prefixes_are_whole_lower_case_bytes() {
        assert!("1cf126".parse::<Address>().is_err(), "a bare namespace must not parse as an address");
        let address = Address::from_parts("1cf126", &"0".repeat(64)).unwrap();
        for good in ["", "1c", "1cf126", &address.to_string()] {
            assert!(good.parse::<AddressPrefix>().unwrap().covers(&address), "{good}");
        }
        for bad in ["1", "1C", "zz", &"0".repeat(72)] {
            assert!(bad.parse::<AddressPrefix>().is_err(), "{bad}");
        }
        assert!(!"00".parse::<AddressPrefix>().unwrap().covers(&address));
    }

    #[test]
    fn the_order_of_prefixes_is_that_of_their_bytes() {
        let texts = ["", "00", "0000", "0001", "01", "0100", "010000", "1c", "1cf126", "ff"];
        let prefixes = texts.map(|text| text.parse::<AddressPrefix>().unwrap());
        for (a, b) in prefixes.iter().flat_map(|a| prefixes.iter().map(move |b| (a, b))) {
            assert_eq!(a.cmp(b), a.as_bytes().cmp(b.as_bytes()), "{a} {b}");
            assert_eq!(a.covers_all_of(b), b.to_string().starts_with(&a.to_string()), "{a} {b}");
        }
    }
}
