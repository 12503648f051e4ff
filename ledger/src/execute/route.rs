//! Decides whose rules apply to a transaction.
//!
//! The family's name, or the one in a payload of `sabre`, is looked up in the parent's state. That happens once per
//! block, and never for a built-in family. A contract hides an external family of the same name. Block 0 has no parent,
//! so it has no external transactions.
//!
//! The engine remembers a module by its hashes alone. So it is checked here that the block's protocol has the module's
//! imports.

use std::sync::Arc;

use ledger_types::block::RejectionReason;
use ledger_types::contract::{ContractModule, sabre};
use ledger_types::external::ExternalFamily;
use ledger_types::family::TransactionFamily;
use ledger_types::{Rule, Transaction, nonce};

use super::batch::Stop;
use super::context::Family;
use super::contracts::Target;
use super::outcome::Invalid;
use super::rules::Defined;
use super::scope::BlockScope;
use super::view::Past;

/// Owns what a [`Family`] borrows.
pub(super) enum Route<'a> {
    Native(&'a dyn TransactionFamily),
    Contract(Target, Arc<dyn ContractModule>),
    External(Arc<ExternalFamily>),
}

impl Route<'_> {
    pub(super) fn family(&self) -> Family<'_> {
        match self {
            Self::Native(family) => Family::Native(*family),
            Self::Contract(target, module) => Family::Contract(target, &**module),
            Self::External(family) => Family::External(family),
        }
    }
}

impl<'a> BlockScope<'a> {
    pub(super) fn route(&self, past: &Past<'_>, transaction: &Transaction) -> Result<Route<'a>, Stop> {
        let header = &transaction.header;
        let name = header.family_name.as_str();
        let version = header.family_version.as_str();
        if self.rules.is_relaunch {
            return self.registry.relaunch().map(Route::Native).ok_or_else(|| unknown(name, version));
        }
        if !self.rules.permits(name, version, &header.outputs) {
            return Err(not_permitted(name, version).into());
        }
        if self.rules.protocol.has(Rule::Contracts) && sabre::is_sabre(name, version) {
            return self.route_sabre(past, transaction);
        }
        // The members' definition comes before a family of the same name that a program has added to the node.
        match self.rules.defined(past, name)? {
            Some(Defined::Contract(deployed)) => {
                let payload = transaction.payload.clone();
                self.route_contract(
                    past,
                    transaction,
                    Target { deployed, version: version.to_owned(), payload },
                )
            }
            Some(Defined::External(family)) if !family.has_version(version) => Err(unknown(name, version)),
            Some(Defined::External(family)) if family.paused => {
                let message = format!("Family {name} is paused");
                Err(Invalid::new(RejectionReason::FamilyNotPermitted, message).into())
            }
            Some(Defined::External(family)) => Ok(Route::External(family)),
            None => {
                let family = self.registry.find_under(self.rules.protocol, name, version);
                family.map(Route::Native).ok_or_else(|| unknown(name, version))
            }
        }
    }

    fn route_sabre(&self, past: &Past<'_>, transaction: &Transaction) -> Result<Route<'a>, Stop> {
        let sabre::Execution { name, version, payload } =
            sabre::Execution::of(transaction.payload.clone())
                .map_err(|error| Invalid::new(RejectionReason::Family, error.to_string()))?;
        match self.rules.defined(past, &name)? {
            Some(Defined::Contract(deployed)) if deployed.contract.sabre => {
                self.route_contract(past, transaction, Target { deployed, version, payload })
            }
            _ => Err(unknown(&name, &version)),
        }
    }

    fn route_contract(
        &self,
        past: &Past<'_>,
        transaction: &Transaction,
        target: Target,
    ) -> Result<Route<'a>, Stop> {
        let name = &target.deployed.name;
        if !target.deployed.contract.has_version(&target.version) {
            return Err(unknown(name, &target.version));
        }
        if target.deployed.contract.paused {
            let message = format!("Contract {name} is paused");
            return Err(Invalid::new(RejectionReason::FamilyNotPermitted, message).into());
        }
        // A nonce that has a deadline also names a network, and `foreign` has checked both.
        if target.deployed.contract.deadline && nonce::expiry_ms(&transaction.header.nonce).is_none() {
            let message = format!(
                "Contract {name} takes only calls that expire: begin the nonce with {}",
                nonce::naming(self.network_id, "until=MILLISECONDS:")
            );
            return Err(Invalid::new(RejectionReason::Family, message).into());
        }
        let is_known = |module: Arc<dyn ContractModule>| match module.since() {
            since if since <= self.rules.protocol => Ok(module),
            since => Err(format!("it needs protocol {since}")),
        };
        match target.deployed.code(past, self.registry)?.and_then(is_known) {
            Ok(module) => Ok(Route::Contract(target, module)),
            Err(reason) => {
                let message = format!("Contract {name} has no valid code");
                Err(Invalid::new(RejectionReason::Family, message).because(reason).into())
            }
        }
    }
}

pub(super) fn not_permitted(name: &str, version: &str) -> Invalid {
    let message = format!("The network's settings do not permit family {name} {version} here");
    Invalid::new(RejectionReason::FamilyNotPermitted, message)
}

fn unknown(name: &str, version: &str) -> Stop {
    let message = format!("There is no transaction family {name} {version}");
    Invalid::new(RejectionReason::UnknownFamily, message).into()
}
