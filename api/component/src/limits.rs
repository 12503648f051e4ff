//! The fixed limits of the port. Those that an operator can set are in [`api::ApiLimits`].

use std::time::Duration;

pub use api::service::{EXPRESSIONS, FILTER_TEXT_BYTES, FILTERS, SUBSCRIPTIONS};

/// One address cannot take the last of this many parts of the connections, so a program that leaks them does not lock
/// out the processors of other machines.
pub const CONNECTION_PARTS: usize = 8;

/// The size of a ZMTP command, such as READY with the peer's identity.
pub const COMMAND_BYTES: usize = 4 * 1024;
pub const CORRELATION_ID_BYTES: usize = 256;
/// The size of a request that is decoded as a whole, which can take 40 times as much memory. Submissions and the
/// requests to a context are decoded item by item, and may fill a frame.
pub const REQUEST_BYTES: usize = 256 * 1024;
/// A larger frame of a client is decoded on a blocking thread.
pub const INLINE_FRAME_BYTES: usize = 64 * 1024;
/// A larger answer to a client counts towards `answers_bytes`, and must be read within `write_timeout`.
pub const SMALL_ANSWER_BYTES: usize = 2 * 1024;
/// How long a request for the events of several blocks may read. A filter can make its answer small whatever it reads.
pub const EVENTS_TIME: Duration = Duration::from_secs(2);

/// How many status requests of one connection may wait. Further ones are answered at once.
pub const WAITING_PER_CONNECTION: usize = 256;
/// How many ids the waiting requests of all connections may have.
pub const WAITING_IDS: usize = 100_000;
/// A waiting request counts as at least this many ids.
pub const LEAST_WAITING_IDS: usize = 20;

pub const REGISTRATIONS: usize = 256;
pub const REGISTRATIONS_PER_CONNECTION: usize = 64;
/// The namespaces of one registration.
pub const NAMESPACES: usize = 64;
/// No receipt has room for more, because each attribute takes at least 8 bytes there.
pub const ATTRIBUTES_PER_EVENT: usize = ledger_types::limits::RECEIPT_BYTES / 8;
/// The values in the answer to one get. The context does not limit what a processor reads, and 72 bytes of a request can
/// name a value of 1 MiB.
pub const GET_BYTES: usize = 16 * 1024 * 1024;
/// A processor counts as absent only once a request has been open for this long, however little time the node had left
/// for it.
pub const PROCESSOR_PATIENCE: Duration = Duration::from_millis(250);
/// How long a processor may remain silent after the node has given up on a request, before its connection is closed.
pub const PROCESSOR_GRACE: Duration = Duration::from_secs(10);
