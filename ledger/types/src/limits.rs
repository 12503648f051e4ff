//! Limits that are the same in every network. Limits that members can change are in [`setting`](crate::setting).

pub const REST_BODY_BYTES: usize = 10 * 1024 * 1024;
pub const BATCHES_PER_LIST: usize = 1_000;
pub const TRANSACTIONS_PER_BATCH: usize = 1_000;
pub const PAYLOAD_BYTES: usize = 1024 * 1024;
/// The maximum number of inputs in a transaction. The same limit applies separately to its outputs and to its
/// dependencies.
pub const ADDRESSES_PER_TRANSACTION: usize = 1_000;
/// The maximum length of an input, output or dependency. A dependency has 128 characters, and an address has 70.
pub const ADDRESS_BYTES: usize = 128;
pub const NONCE_BYTES: usize = 256;
pub const FAMILY_NAME_BYTES: usize = 128;
pub const FAMILY_VERSION_BYTES: usize = 32;
pub const STATE_VALUE_BYTES: usize = 1024 * 1024;
/// The maximum number of state changes in a batch, under protocol 2 and later. A batch that exceeds the limit is
/// rejected. A block is full once its batches together have reached the limit.
pub const STATE_CHANGES: usize = 10_000;
/// Like [`STATE_CHANGES`], but for the total size of the values written. This limit is needed because a small
/// transaction can rewrite a large value.
pub const STATE_CHANGE_BYTES: usize = 16 * 1024 * 1024;
/// Like [`STATE_CHANGES`], but for the total size of the values read.
pub const STATE_READ_BYTES: usize = 128 * 1024 * 1024;
/// Like [`STATE_CHANGES`], but for computation, under protocol 3 and later. A step is about a nanosecond in a release
/// build. Steps are counted, never timed, so all nodes get the same number.
pub const STEPS: usize = 250_000_000;
/// The maximum fuel that the [contracts](crate::contract) of a batch may use.
pub const BATCH_FUEL: u64 = 100_000_000;
/// A block is full once its batches together have used this much fuel.
pub const BLOCK_FUEL: u64 = 500_000_000;
/// Under protocol 3 and later, a batch may write this many bytes of state, events and receipt data, plus
/// [`WRITTEN_BYTES_PER_BYTE`] times its own size, and at most [`STATE_CHANGE_BYTES`]. This much lets even the smallest
/// transaction rewrite two values of the largest size, as a vote or a payment may have to.
pub const WRITTEN_BYTES_PER_BATCH: usize = 2 * STATE_VALUE_BYTES;
pub const WRITTEN_BYTES_PER_BYTE: usize = 16;
/// The maximum total size of a block's entries, and therefore also of a single batch.
pub const BLOCK_BYTES: usize = 8 * 1024 * 1024;
/// The maximum total size of a block's [records](crate::receipt::Record). They also count towards [`BLOCK_BYTES`].
pub const RECORD_BYTES: usize = 2 * 1024 * 1024;
/// The maximum total size of the pool's batches that can run. Those that wait have a second budget of this size.
pub const POOL_BYTES: usize = 64 * 1024 * 1024;
/// Like [`POOL_BYTES`], but for the number of batches.
pub const POOL_BATCHES: usize = 20_000;
/// How long a batch stays in a side queue of the pool. If it waits for a dependency, it is then rejected.
pub const DEPENDENCY_WAIT_MS: u64 = 1_200_000;
pub const REJECTION_MESSAGE_BYTES: usize = 1_024;
pub const EVENTS_PER_TRANSACTION: usize = 1_000;
/// The size limit for a transaction's events and receipt data combined.
pub const RECEIPT_BYTES: usize = 1024 * 1024;
pub const CLUSTERS: usize = 64;
pub const VALIDATORS_PER_CLUSTER: usize = 64;
