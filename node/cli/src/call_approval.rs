//! What `dgt contract call --pay --by` asks of the wallet of `dgt dec`, which gives all orders of an account.

use std::io::Write;

use anyhow::Result;
use txfamilies::dec::{ContractCall, Decimal, Label, Reuse};

use crate::signing::Signing;

/// An owner's approval of the hold that is named after a call.
pub(super) struct CallApproval<'a> {
    pub(super) amount: Decimal,
    /// The account, as the user has named it.
    pub(super) by: &'a str,
    pub(super) tid: &'a Label,
    pub(super) reuse: Reuse,
    /// A time or a duration, as for `dgt dec hold`.
    pub(super) until: Option<&'a str>,
}

/// Sends an approval, and the call with the last one. It prints the status and the id of each batch.
pub(super) type Approver = fn(&mut dyn Write, &Signing, &CallApproval<'_>, ContractCall) -> Result<()>;
