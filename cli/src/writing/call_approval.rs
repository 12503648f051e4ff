//! What `dgt contract call --pay --by` asks of the wallet of `dgt dec`, which gives all orders of an account.

use std::io::Write;

use anyhow::Result;
use dgt_client::api::Receipt;
use txfamilies::dec::{ContractCall, Decimal, Label, Reuse};

use crate::outcome::Report;
use crate::writing::signing::Signing;

/// An owner's approval of the hold that is named after a call.
pub(crate) struct CallApproval<'a> {
    pub(crate) amount: Decimal,
    /// The account, as the user has named it.
    pub(crate) by: &'a str,
    pub(crate) tid: &'a Label,
    pub(crate) reuse: Reuse,
    /// A time or a duration, as for `dgt dec hold`.
    pub(crate) until: Option<&'a str>,
}

/// Sends an approval, and the call with the last one. It returns the call's receipt, if this run has made the call.
pub(crate) type Approver =
    fn(&mut dyn Write, &Signing, &CallApproval<'_>, ContractCall) -> Result<(Report, Option<Receipt>)>;
