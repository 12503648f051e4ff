//! Gives a family its transaction with the signer for whom that [acts](ledger_types::acting).

use std::borrow::Cow;

use ledger_types::block::RejectionReason;
use ledger_types::user::User;
use ledger_types::{Rule, Transaction, identity, nonce};

use super::batch::Stop;
use super::context::Family;
use super::outcome::Invalid;
use super::scope::BlockScope;
use super::view::Past;
use crate::permissions::Acting;

impl BlockScope<'_> {
    /// Also returns the user behind that signer, if it is a role's key.
    pub(super) fn as_seen<'t>(
        &self,
        past: &Past<'_>,
        transaction: &'t Transaction,
        family: Family<'_>,
    ) -> Result<(Cow<'t, Transaction>, Option<User>), Stop> {
        let mut seen = Cow::Borrowed(transaction);
        if !self.rules.protocol.has(Rule::ActingForRoles) || self.rules.is_relaunch {
            return Ok((seen, None));
        }
        let (name, actor) = (&transaction.header.family_name, nonce::actor_in(&transaction.header.nonce));
        let denied = |message: String| Stop::from(Invalid::new(RejectionReason::SignerNotPermitted, message));
        match family {
            Family::Contract(target, _) if actor.is_some() && !target.deployed.contract.roles => {
                let name = &target.deployed.name;
                return Err(denied(format!(
                    "Contract {name} takes no calls for a role or a later key until the members deploy it with --roles"
                )));
            }
            Family::Native(family) if family.takes_roles() => {}
            Family::Native(_) | Family::External(_) if actor.is_some() => {
                return Err(denied(format!("Family {name} takes no transactions for a role or a later key")));
            }
            _ => {}
        }
        // A processor may ask for the signed bytes.
        if matches!(family, Family::External(_)) || name == identity::TOPOLOGY_FAMILY {
            return Ok((seen, None));
        }
        let acting =
            self.rules.acting(past, &transaction.signer, actor.map(|(actor, _)| actor), self.time_ms)?;
        let Acting { signer, user } = acting.map_err(denied)?;
        if signer != transaction.signer {
            let own = seen.to_mut();
            (own.signer, own.header.signer_public_key) = (signer, signer.to_string());
        }
        Ok((seen, user))
    }
}
