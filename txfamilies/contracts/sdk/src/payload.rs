use serde::de::DeserializeOwned;

use crate::{Error, Result};

/// What a contract takes from a transaction: any type that serde can read from JSON, or [`Raw`].
pub trait Payload: Sized {
    /// An error rejects the transaction before the contract's function begins.
    fn decode(bytes: Vec<u8>) -> Result<Self>;
}

impl<T: DeserializeOwned> Payload for T {
    fn decode(bytes: Vec<u8>) -> Result<Self> {
        serde_json::from_slice(&bytes).map_err(|error| Error::new(format!("Invalid payload: {error}")))
    }
}

/// The bytes of a payload that is not JSON.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Raw(pub Vec<u8>);

impl Payload for Raw {
    fn decode(bytes: Vec<u8>) -> Result<Self> {
        Ok(Self(bytes))
    }
}

#[cfg(not(target_arch = "wasm32"))]
impl schemars::JsonSchema for Raw {
    fn schema_name() -> std::borrow::Cow<'static, str> {
        "Raw".into()
    }

    fn json_schema(_: &mut schemars::SchemaGenerator) -> schemars::Schema {
        schemars::json_schema!({"description": "The payload is not JSON."})
    }
}
