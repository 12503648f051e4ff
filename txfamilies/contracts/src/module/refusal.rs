//! Why a module is invalid. These texts are for its author, and never reach a block.

use thiserror::Error;
use wasmparser::BinaryReaderError;

#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum Refusal {
    #[error("it is not a WebAssembly module in the binary format")]
    NoModule,
    #[error("it is not valid WebAssembly 1.0: {0}")]
    Malformed(String),
    #[error("it has more than {limit} {what}")]
    Limit { what: &'static str, limit: usize },
    #[error("it has {0}, which contracts may not have")]
    Forbidden(&'static str),
    #[error("it uses the instruction {0}, which contracts may not use")]
    Instruction(String),
    #[error("it must define one memory")]
    NoMemory,
    #[error("it must export either the function apply() or Sabre's entrypoint(i32, i32, i32) -> i32")]
    NoEntry,
    #[error("it imports {0:?}, which is not a function of its ABI")]
    UnknownImport(String),
    #[error("it imports {0:?} with the wrong type")]
    ImportType(String),
    #[error("it imports {0:?} twice")]
    RepeatedImport(String),
}

impl From<BinaryReaderError> for Refusal {
    fn from(error: BinaryReaderError) -> Self {
        // The parser quotes names from the module.
        Self::Malformed(error.to_string().chars().filter(|it| !it.is_control()).take(200).collect())
    }
}

pub(super) fn at_most(
    count: impl TryInto<usize>,
    limit: usize,
    what: &'static str,
) -> Result<usize, Refusal> {
    count.try_into().ok().filter(|count| *count <= limit).ok_or(Refusal::Limit { what, limit })
}

pub(super) fn forbid(is_present: bool, what: &'static str) -> Result<(), Refusal> {
    if is_present { Err(Refusal::Forbidden(what)) } else { Ok(()) }
}

pub(super) fn numeric(value: wasmparser::ValType) -> Result<(), Refusal> {
    use wasmparser::ValType::{F32, F64, I32, I64};
    forbid(!matches!(value, I32 | I64 | F32 | F64), "a value that is no number")
}
