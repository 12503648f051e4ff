//! The limits on a module. All are below those of the parser and the engine, so that theirs decide nothing.

pub const MODULE_BYTES: usize = 4 * 1024 * 1024;
pub const BODY_BYTES: usize = 256 * 1024;
/// Not counting imported ones.
pub const FUNCTIONS: usize = 20_000;
pub const TABLE_SLOTS: usize = 20_000;
/// The labels of one `br_table`, without the default.
pub const BRANCH_TARGETS: usize = 20_000;
pub const GLOBALS: usize = 1_000;
pub const TYPES: usize = 1_000;
pub const EXPORTS: usize = 1_000;
/// Of an export or a custom section.
pub const NAME_BYTES: usize = 1_000;
/// Of data, and separately of elements.
pub const SEGMENTS: usize = 1_000;
pub const NESTED_BLOCKS: usize = 1_000;
pub const PARAMETERS: usize = 100;
/// The number of `memory.grow` instructions in a module.
pub const GROW_INSTRUCTIONS: usize = 100;
/// Of 64 KiB each.
pub const PAGES: usize = 256;
/// A function's frame is its parameters, its locals, its highest operand stack, and this.
pub const FRAME_OVERHEAD: usize = 16;
pub const FRAME: usize = 4_096;
/// The sum of all active frames.
pub const STACK: i32 = 65_536;
/// The buffer into which a Sabre module's pointers point.
pub const SABRE_BUFFER_BYTES: usize = 16 * 1024 * 1024;
/// A longer schema is ignored.
pub const SCHEMA_BYTES: usize = 64 * 1024;
