//! The container family, version 1.0: tables with typed columns. Each row is a value in the state. Like any other
//! value, it can be scanned in address order, proved, and read at older heights.
//!
//! - Clients build a [`Payload`], and can check their rows first with [`TableSchema::check_row`].
//! - A [`Condition`] before it in the batch makes it conditional.
//! - To read a container from the state, decode the [`DefinitionSlot`] at [`Identifier::address`], then use its
//!   [`Definition`] to find and decode rows.
//! - To maintain a copy in another database, apply each [`ContainerChange`] of each committed transaction.

mod address;
mod apply;
mod change;
mod claim;
pub(crate) mod codec;
mod condition;
mod decimal;
mod declaration;
mod definition;
mod fields;
mod identifier;
mod json;
pub mod limits;
mod open_table;
mod payload;
mod private;
mod rounding;
mod schema;
mod slips;
mod steps;
mod stored;
pub mod timestamp;
mod type_names;
mod value;
mod words;
mod written_time;

pub use address::{
    NAMESPACE, RowSuffix, definition_address, is_definition_address, namespace, next_definition_address,
};
#[doc(hidden)]
pub use address::{row_address_beside, row_group};
#[doc(hidden)]
pub use apply::ContainerFamily;
#[doc(hidden)]
pub use change::ContainerChange;
pub use claim::{RowClaim, RowLookup, find_definition, find_row, row_claim};
pub(crate) use condition::ConditionFamily;
pub use condition::{Condition, row_version};
pub use decimal::DecimalType;
#[doc(hidden)]
pub use declaration::{Declaration, Opener, TableChange};
pub use definition::{Definition, Groups, TableOptions, Writers};
pub use identifier::Identifier;
pub use json::{LookupError, parse_lower_bound, parse_upper_bound, row_to_json};
#[doc(hidden)]
pub use open_table::{KnownTables, OpenTable};
pub use payload::{Alteration, FAMILY, Payload, VERSION, Verb};
pub use private::{BodyStatus, COMMITMENT, Privacy, STATUS_COLUMN, commitment};
pub use schema::{Column, RowError, TableSchema};
pub use slips::Slip;
pub use stored::{DefinitionSlot, StoredRow, encoded_len};
#[doc(hidden)]
pub use type_names::{parse_sql_type, sql_type};
pub use value::{ColumnType, Row, Value};
pub(crate) use words::describe_state;
pub use written_time::{TimeError, WrittenTime};
