//! xcert 1.0: stores one X.509 certificate for each owner, without parsing it. Only the owner and the key that stored
//! the first certificate may replace it.

mod apply;
mod payload;
mod state;

pub use apply::Xcert;
pub use payload::{Payload, Verb};
pub use state::{NAMESPACE, address, decode_certificates};
