//! Checks the signers of a batch.

use std::sync::Arc;

use ledger_types::identity::{self, BATCH_SIGNER};
use ledger_types::{Batch, Transaction, TransactionId};
use parking_lot::Mutex;

use super::roles::{ReadState, Restriction, RoleCache};
use crate::store::StoreError;

/// Why a batch is not permitted.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Denial {
    /// The first transaction that is not permitted; the zero id for an empty batch.
    pub transaction: TransactionId,
    /// The error text. It becomes part of a rejection, so its wording must not change.
    pub message: String,
}

/// Says whether the roles apply to a transaction.
pub type IsRestricted<'a> = &'a dyn Fn(&Transaction) -> bool;

/// The permissions defined by one version of the state.
#[derive(Debug, Default)]
pub(crate) struct Permissions(Mutex<RoleCache>);

impl Permissions {
    /// Checks the batch's signers, and returns `None` if the batch is permitted. `state` must read the same version of
    /// the state in every call.
    pub(crate) fn denial(&self, batch: &Batch, state: ReadState<'_>) -> Result<Option<Denial>, StoreError> {
        self.denial_of(batch, &is_restricted, state)
    }

    /// Like [`Self::denial`], but the caller says to which transactions the roles apply.
    pub(super) fn denial_of(
        &self,
        batch: &Batch,
        is_restricted: IsRestricted<'_>,
        state: ReadState<'_>,
    ) -> Result<Option<Denial>, StoreError> {
        match self.of_batch_signer(batch, is_restricted, state)? {
            None => self.of_transaction_signers(batch, is_restricted, state),
            denial => Ok(denial),
        }
    }

    fn of_batch_signer(
        &self,
        batch: &Batch,
        is_restricted: IsRestricted<'_>,
        state: ReadState<'_>,
    ) -> Result<Option<Denial>, StoreError> {
        let transaction = match batch.transactions.iter().find(|transaction| is_restricted(transaction)) {
            Some(first) => first.id,
            // Governance families are exempt because they check their own signers. No family checks the signer of an
            // empty batch, so such a batch is not exempt.
            None if batch.transactions.is_empty() => TransactionId::ZERO,
            None => return Ok(None),
        };
        let key = batch.signer;
        let denying = self.restriction(BATCH_SIGNER, state)?.filter(|restriction| !restriction.permits(&key));
        Ok(denying.map(|restriction| Denial {
            transaction,
            message: format!("The batch signer {key} is not permitted by {restriction}"),
        }))
    }

    fn of_transaction_signers(
        &self,
        batch: &Batch,
        is_restricted: IsRestricted<'_>,
        state: ReadState<'_>,
    ) -> Result<Option<Denial>, StoreError> {
        // Look up the role once for consecutive transactions of one family. Most batches have only one family.
        for group in batch.transactions.chunk_by(|a, b| a.header.family_name == b.header.family_name) {
            let role = identity::family_role(&group[0].header.family_name);
            let Some(restriction) = self.restriction(&role, state)? else { continue };
            if let Some(denied) =
                group.iter().find(|it| is_restricted(it) && !restriction.permits(&it.signer))
            {
                let key = denied.signer;
                let message = format!("The transaction signer {key} is not permitted by {restriction}");
                return Ok(Some(Denial { transaction: denied.id, message }));
            }
        }
        Ok(None)
    }

    fn restriction(&self, role: &str, state: ReadState<'_>) -> Result<Option<Arc<Restriction>>, StoreError> {
        self.0.lock().restriction(role, state)
    }
}

pub(super) fn is_restricted(transaction: &Transaction) -> bool {
    !identity::is_governance(&transaction.header.family_name, &transaction.header.family_version)
}
