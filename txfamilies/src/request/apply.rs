//! The rule of the family: a key's record is written once.

use ledger_types::family::{ApplyError, Context, FamilyDescription, TransactionFamily};
use ledger_types::{Protocol, Transaction};

use super::payload::VERBS;
use super::{FAMILY, NAMESPACE, Payload, Record, SINCE, VERSION, address};

/// The ledger cuts off a long rejection, but clients recognise this one by its end. Only a long key with control
/// characters has more escaped characters than this.
const SHOWN_CHARACTERS: usize = 900;

pub(crate) struct RequestFamily;

impl TransactionFamily for RequestFamily {
    fn describe(&self) -> FamilyDescription {
        FamilyDescription { names: &[FAMILY], version: VERSION, namespaces: &[NAMESPACE], commands: &VERBS }
    }

    fn since(&self) -> Protocol {
        SINCE
    }

    /// All users of a role share its keys, so one can retry what another has begun.
    fn takes_roles(&self) -> bool {
        true
    }

    fn apply(&self, transaction: &Transaction, context: &mut dyn Context) -> Result<(), ApplyError> {
        let Payload { key, request } = Payload::decode_under(context.protocol(), &transaction.payload)
            .map_err(|error| ApplyError::Invalid(format!("invalid payload: {error}")))?;
        let signer = transaction.signer;
        let address = address(&signer, &key);
        if let Some(existing) = context.get(&address)? {
            let is_cancelled = Record::decode(&existing).is_ok_and(|record| record.request.is_none());
            let fate = if is_cancelled { "was cancelled" } else { "has already been used" };
            let shown: String = key.to_string().chars().take(SHOWN_CHARACTERS).collect();
            return Err(ApplyError::Invalid(format!("The idempotency key {shown} {fate}")));
        }
        let record =
            Record { signer, key, request, transaction: transaction.id, time_ms: context.block_time_ms() };
        Ok(context.set(address, record.encode().into())?)
    }
}
