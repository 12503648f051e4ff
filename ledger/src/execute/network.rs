//! Keeps a transaction from being replayed on a copy of its network, on the original of a copy, after the rollback
//! that undid it, or long after it was rejected.

use ledger_types::nonce::{self, NamedNetwork};
use ledger_types::{Rule, Transaction, identity};

use super::scope::BlockScope;
use super::view::Past;
use crate::store::StoreError;

impl BlockScope<'_> {
    /// Returns the reason if the transaction may have been signed for another network, or has expired.
    pub(super) fn foreign(
        &self,
        past: &Past<'_>,
        transaction: &Transaction,
    ) -> Result<Option<String>, StoreError> {
        if !self.rules.protocol.has(Rule::NetworkNonces) {
            return Ok(None);
        }
        let header = &transaction.header;
        let id = self.network_id;
        let actor = nonce::actor_in(&header.nonce).filter(|_| self.rules.protocol.has(Rule::ActingForRoles));
        Ok(match NamedNetwork::of(actor.map_or(&header.nonce, |(_, beginning)| beginning), id) {
            NamedNetwork::Other => Some(format!(
                "The transaction was signed for another network, or before a rollback: this network is {id}"
            )),
            // Sawtooth's clients name no network. They can govern until a rollback, after which their transactions
            // cannot be told from those that it undid.
            NamedNetwork::None
                if identity::is_governance_under(self.rules.protocol, &header.family_name, &header.family_version)
                    && past.first_network_id()?.is_some_and(|first| first != id) =>
            {
                Some(format!(
                    "Since its rollback, this network accepts only governance transactions that name it: use dgt \
                     0.2.0 or later, or begin the nonce with {}",
                    nonce::naming(id, "")
                ))
            }
            NamedNetwork::None => None,
            NamedNetwork::This => nonce::expiry_ms(&header.nonce).filter(|until_ms| *until_ms < self.time_ms).map(|_| {
                "The transaction has expired: sign it again. If it is new, check the clock of the machine that signed it"
                    .to_owned()
            }),
        })
    }
}
