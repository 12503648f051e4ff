//! The limits on containers. They determine which transactions are rejected, so changing a limit requires a new
//! protocol version.

/// The maximum length of a name. PostgreSQL does not accept longer names.
pub const NAME_CHARACTERS: usize = 63;
pub const COLUMNS: usize = 1_000;
pub const KEY_COLUMNS: usize = 16;
pub const INDEXED_COLUMNS: usize = 8;
pub const WRITERS: usize = 100;
/// How many columns one transaction can rename.
pub const RENAMES: usize = 100;
/// The maximum size of a row when encoded as a CBOR array.
pub const ROW_BYTES: usize = 64 * 1024;
/// The maximum total size of a key's values. The same limit applies to each indexed value.
pub const KEY_BYTES: usize = 1024;
pub const ROWS_PER_TRANSACTION: usize = 1_000;
/// How far a row's timestamp may be ahead of the block time. The limit applies only to containers whose rows expire.
/// Without it, a client with a wrong clock could create rows that never expire.
pub const AHEAD_MS: u64 = 24 * 3_600_000;
/// The longest retention period: 10,000 years, which is more than the whole range of timestamps.
pub const KEEP_MS: u64 = 3_652_425 * 24 * 3_600_000;
/// How many members hold a container's private values besides its owner.
pub const HOLDERS: usize = 64;
/// The maximum size of a row's private values, with their salt.
pub const BODY_BYTES: usize = 4 << 20;
