use std::marker::PhantomData;

use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::{Address, Error, Host, Result, finite};

/// A map in the contract's namespace, with values in JSON. Keys are texts, bytes or a [`Key`](crate::Key).
///
/// Nobody can list it. Data that people search belongs in a [`Row`](trait@crate::Row), which has SQL.
///
/// Values outlive upgrades. So never reuse a table's number, and give a new field `#[serde(default)]`.
pub struct Table<V> {
    number: u8,
    values: PhantomData<fn() -> V>,
}

impl<V> Table<V> {
    /// Each table of a contract needs a number of its own.
    pub const fn new(number: u8) -> Self {
        Self { number, values: PhantomData }
    }

    /// The contract's first prefix, the table's number, and as much of the key's SHA-256 as fits.
    pub fn address(&self, host: &impl Host, key: impl AsRef<[u8]>) -> Address {
        Address::from_parts(&[host.prefix(), &[self.number], &host.sha256(key.as_ref())])
    }

    /// Removes the value, if there is one.
    pub fn delete(&self, host: &mut impl Host, key: impl AsRef<[u8]>) {
        host.delete(&self.address(host, key));
    }
}

impl<V: Serialize + DeserializeOwned> Table<V> {
    /// Fails if the stored value is no `V`.
    pub fn get(&self, host: &impl Host, key: impl AsRef<[u8]>) -> Result<Option<V>> {
        let Some(bytes) = host.get(&self.address(host, key)) else { return Ok(None) };
        let unreadable = |error| Error::new(format!("Invalid value in table {}: {error}", self.number));
        serde_json::from_slice(&bytes).map(Some).map_err(unreadable)
    }

    /// Adds or replaces a value. Fails if JSON cannot express it, as for NaN.
    pub fn set(&self, host: &mut impl Host, key: impl AsRef<[u8]>, value: &V) -> Result {
        finite::check(value)?;
        host.set(&self.address(host, key), &serde_json::to_vec(value)?);
        Ok(())
    }
}
