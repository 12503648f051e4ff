//! The interface through which the API reads containers. This crate does not know their format.

use ledger::reader::ReadError;
use ledger_types::Address;
use serde_json::Value;

use crate::coin::StateAtHeight;

/// Presents containers and their rows as JSON, following the schemas in the OpenAPI description. The node implements
/// this trait. Names, keys and positions are passed as the client sent them.
pub trait ContainerSource: Send + Sync + 'static {
    fn list(&self, state: StateAtHeight<'_>, page: PageBounds<'_>) -> Result<JsonPage, ContainerError>;

    fn definition(&self, state: StateAtHeight<'_>, name: &str) -> Result<Value, ContainerError>;

    fn rows(
        &self,
        state: StateAtHeight<'_>,
        name: &str,
        selection: RowSelection<'_>,
        page: PageBounds<'_>,
    ) -> Result<JsonPage, ContainerError>;

    fn claim(&self, state: StateAtHeight<'_>, name: &str, key: &str) -> Result<RowClaim, ContainerError>;
}

#[derive(Clone, Copy, Debug)]
pub enum RowSelection<'a> {
    Key(&'a str),
    /// The bounds are inclusive, and apply to the key's first column.
    Range {
        from: Option<&'a str>,
        to: Option<&'a str>,
        reverse: bool,
    },
}

/// Where a page begins, and how large it may be. The first item is included even if it exceeds `bytes`.
#[derive(Clone, Copy, Debug)]
pub struct PageBounds<'a> {
    pub start: Option<&'a str>,
    pub items: usize,
    pub bytes: usize,
}

#[derive(Debug, Default)]
pub struct JsonPage {
    pub items: Vec<Value>,
    /// The start of the next page. It may be set even if this page is empty.
    pub next: Option<String>,
}

/// The result of looking up a key in a container, and the addresses needed to prove that result.
#[derive(Debug)]
pub struct RowClaim {
    /// A JSON object.
    pub fields: Value,
    /// The state addresses whose values determine `fields`.
    pub addresses: Vec<Address>,
}

#[derive(Debug, thiserror::Error)]
pub enum ContainerError {
    #[error("there is no container {0}")]
    NotFound(String),
    #[error("{0}")]
    InvalidName(String),
    #[error("{0}")]
    InvalidKey(String),
    #[error("the paging start position is not valid for this list")]
    InvalidStart,
    #[error(transparent)]
    Read(#[from] ReadError),
}
