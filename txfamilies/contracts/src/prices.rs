//! What each operation costs, in fuel.

/// The price of a host function.
#[derive(Clone, Copy, Debug)]
pub struct Price {
    pub base: u64,
    pub per_byte: u64,
}

impl Price {
    pub fn of(self, bytes: u64) -> u64 {
        self.per_byte.saturating_mul(bytes).saturating_add(self.base)
    }
}

pub const INSTRUCTION: u64 = 1;
pub const LOAD: u64 = 8;
/// `call`, `call_indirect`, `memory.copy`, `memory.fill` and `memory.grow`.
pub const HEAVY_INSTRUCTION: u64 = 16;
pub const FUNCTION_ENTRY: u64 = 8;
/// So many parameters and locals add 1 to a function's entry.
pub const LOCALS_PER_FUEL: u64 = 8;
pub const ITERATION: u64 = 8;
/// So many bytes cost 1 to copy, to fill, or to load from data segments.
pub const BYTES_PER_FUEL: u64 = 8;
pub const PAGE: u64 = 16_384;
pub const INSTANCE: u64 = 10_000;
/// Each defined function, global, table slot, segment and element of an instance.
pub const INSTANCE_ITEM: u64 = 32;

/// Any host function without a price of its own.
pub const HOST_FUNCTION: u64 = 500;
/// Each byte that the host puts into its buffer.
pub const BUFFER_BYTE: u64 = 1;
/// `read_byte` and `write_byte` of Sabre's ABI.
pub const SABRE_BYTE: u64 = 20;
pub const READ: u64 = 10_000;
/// To read and decode a user's record.
pub const USER: u64 = 20_000;
pub const WRITE: Price = Price { base: 10_000, per_byte: 32 };
/// An event, or receipt data.
pub const RECEIPT: Price = Price { base: 1_000, per_byte: 8 };
pub const HASH: Price = Price { base: 500, per_byte: 8 };
pub const VERIFY: Price = Price { base: 100_000, per_byte: 8 };
pub const CALL: Price = Price { base: 100_000, per_byte: 32 };
pub const OPEN_TABLE: Price = Price { base: 2_000, per_byte: 8 };
/// For the key. The row is paid for as any other read.
pub const GET_ROW: Price = Price { base: 500, per_byte: 8 };
/// Each step that a called family counts, apart from those for its payload.
pub const STEP: u64 = 1;
