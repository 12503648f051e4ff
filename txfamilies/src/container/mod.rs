//! container 1.0: tables with typed columns. Each row is a value in the state, so rows are ordered, provable and
//! readable at older heights like any other value.
//!
//! - Clients build a [`Payload`], and can check their rows first with [`TableSchema::check_row`].
//! - Readers of the state decode the [`DefinitionSlot`] at [`Identifier::address`], then use its [`Definition`] to find
//!   and decode rows.
//! - Copies in other databases apply the [`ContainerChange`] of each committed transaction.

mod address;
mod apply;
mod change;
mod codec;
mod definition;
mod fields;
mod identifier;
pub mod limits;
mod payload;
mod schema;
mod stored;
pub mod timestamp;
mod value;
mod words;

pub use address::{NAMESPACE, RowSuffix, is_definition_address, namespace, next_definition_address};
pub use apply::ContainerFamily;
pub use change::ContainerChange;
pub use definition::{Definition, TableOptions, Writers};
pub use identifier::Identifier;
pub use payload::{Alteration, FAMILY, Payload, VERSION, Verb};
pub use schema::{Column, RowError, TableSchema};
pub use stored::{DefinitionSlot, StoredRow, encoded_len};
pub use value::{ColumnType, Row, Value};
pub(crate) use words::describe_state;
