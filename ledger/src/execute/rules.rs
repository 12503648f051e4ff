//! The network settings and permissions that apply to one block. They are read from the state of the parent block,
//! except for the protocol of block 0.

use std::collections::HashMap;
use std::num::NonZeroU64;
use std::sync::Arc;

use ledger_types::admin_keys::AdminKeys;
use ledger_types::contract::ContractSetting;
use ledger_types::external::{self, ExternalFamily};
use ledger_types::setting::PermittedFamily;
use ledger_types::user::{Standing, User};
use ledger_types::{Address, Batch, Protocol, PublicKey, Rule, identity, limits, setting, transfer};
use parking_lot::Mutex;

use super::contracts::Deployed;
use super::view::Past;
use crate::permissions::{Acting, Denial, Permissions};
use crate::store::StoreError;

/// A family that the members have defined in a setting.
#[derive(Clone)]
pub(super) enum Defined {
    Contract(Arc<Deployed>),
    External(Arc<ExternalFamily>),
}

pub(super) struct Rules {
    pub(super) protocol: Protocol,
    pub(super) max_entries: usize,
    /// The limit on the total size of the encoded entries.
    pub(super) max_bytes: usize,
    /// How many versions of the state the network keeps; `None` means all.
    pub(super) keep_versions: Option<NonZeroU64>,
    /// How long a leader asks its processors about one batch.
    pub(super) processor_ms: u64,
    /// The block is that of a relaunch. The departed members have helped to set the policies and the permitted
    /// families, so neither applies.
    pub(super) is_relaunch: bool,
    permitted: Option<Vec<PermittedFamily>>,
    permissions: Permissions,
    /// The names that have been looked up so far.
    defined: Mutex<HashMap<String, Option<Defined>>>,
}

impl Rules {
    /// Reads a block's rules from its parent's state. Fails if the state requires a protocol version that this program
    /// does not support.
    pub(super) fn at(past: &Past<'_>) -> Result<Self, StoreError> {
        let protocol = Protocol::read(past.state(&setting::address(setting::PROTOCOL))?.as_deref())?;
        // A limit of zero would halt the chain, so zero is treated as unset.
        let number = |text: Option<String>| text?.trim().parse().ok().filter(|number| *number > 0);
        let permitted = past.setting(setting::TRANSACTION_FAMILIES)?;
        // An invalid list counts as absent. So does an empty one, as in Sawtooth.
        let permitted = permitted.and_then(|json| serde_json::from_str(&json).ok());
        Ok(Self {
            protocol,
            max_entries: number(past.setting(setting::MAX_BATCHES_PER_BLOCK)?).unwrap_or(usize::MAX),
            max_bytes: number(past.setting(setting::BLOCK_MAX_BYTES)?)
                .map_or(limits::BLOCK_BYTES, |bytes| bytes.min(limits::BLOCK_BYTES)),
            keep_versions: past.setting(setting::KEEP_VERSIONS)?.and_then(|text| text.trim().parse().ok()),
            permitted: permitted.filter(|list: &Vec<_>| !list.is_empty()),
            is_relaunch: false,
            permissions: Permissions::default(),
            processor_ms: external::processor_ms(past.setting(setting::PROCESSOR_MS)?.as_deref()),
            defined: Mutex::default(),
        })
    }

    /// The members' definition of a family. A contract hides an external family of the same name. `past` must be the
    /// parent state, so block 0 has neither. A built-in family's name costs neither a read nor a lock, and any other is
    /// read once per block.
    pub(super) fn defined(&self, past: &Past<'_>, name: &str) -> Result<Option<Defined>, StoreError> {
        if !self.protocol.has(Rule::DefinedFamilies) || external::check_cased_name(name).is_err() {
            return Ok(None);
        }
        let mut known = self.defined.lock();
        if let Some(family) = known.get(name) {
            return Ok(family.clone());
        }
        let state = |address: &Address| past.state(address);
        let family = match ContractSetting::find(name, state)? {
            Some(contract) => Some(Defined::Contract(Arc::new(Deployed::new(name, contract)))),
            None => ExternalFamily::find(name, state)?.map(|family| Defined::External(Arc::new(family))),
        };
        known.insert(name.to_owned(), family.clone());
        Ok(family)
    }

    /// Whether one of the batch's transactions has an external family.
    pub(super) fn is_external(&self, past: &Past<'_>, batch: &Batch) -> Result<bool, StoreError> {
        for transaction in &batch.transactions {
            if let Some(Defined::External(_)) = self.defined(past, &transaction.header.family_name)? {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Returns the reason why the roles deny the batch, or `None` if they permit it. `past` must be the parent state
    /// from which these rules were read.
    pub(super) fn denial(
        &self,
        past: &Past<'_>,
        batch: &Batch,
        time_ms: u64,
    ) -> Result<Option<Denial>, StoreError> {
        if !self.protocol.has(Rule::Permissions) || self.is_relaunch {
            return Ok(None);
        }
        self.permissions.denial(batch, time_ms, &|address| past.state(address))
    }

    /// The member for which a key acts in a block of this time. `past` must be the parent state.
    pub(super) fn user(
        &self,
        past: &Past<'_>,
        key: &PublicKey,
        time_ms: u64,
    ) -> Result<Option<User>, StoreError> {
        let standing = self.permissions.standing(key, time_ms, &|address| past.state(address))?;
        Ok(standing.and_then(Standing::into_user))
    }

    /// See [`Permissions::acting`]. `past` must be the parent state.
    pub(super) fn acting(
        &self,
        past: &Past<'_>,
        signer: &PublicKey,
        actor: Option<&str>,
        time_ms: u64,
    ) -> Result<Result<Acting, String>, StoreError> {
        self.permissions.acting(signer, actor, time_ms, &|address| past.state(address))
    }

    pub(super) fn admin_keys(&self, past: &Past<'_>) -> Result<Arc<AdminKeys>, StoreError> {
        Ok(self.permissions.people(&|address| past.state(address))?.admin_keys.clone())
    }

    /// Whether the network permits the family to write to these outputs.
    pub(super) fn permits(&self, family: &str, version: &str, outputs: &[String]) -> bool {
        let Some(permitted) = &self.permitted else { return true };
        if self.is_always_permitted(family, version, outputs) {
            return true;
        }
        // Whoever may write rows may make that conditional, and whoever may pay may do so only once.
        let only_restricts = match (family, version) {
            ("container", "1.1") => self.protocol.has(Rule::RowConditions),
            ("dec", "1.1") => self.protocol.has(Rule::PermanentTransferIds),
            _ => false,
        };
        let is_meant = |listed: &str| listed == version || only_restricts && listed == "1.0";
        let family = transfer::permitted_as(self.protocol, family);
        permitted.iter().filter(|rule| rule.family == family && is_meant(&rule.version)).any(|rule| {
            rule.namespaces.is_empty()
                || outputs.iter().all(|output| rule.namespaces.iter().any(|space| output.starts_with(space)))
        })
    }

    /// Whether the transaction is exempt from the list of permitted families. It must always be possible to change
    /// settings; otherwise a mistake in that list could never be corrected.
    fn is_always_permitted(&self, family: &str, version: &str, outputs: &[String]) -> bool {
        if self.protocol.has(Rule::Permissions) {
            return identity::is_governance_under(self.protocol, family, version);
        }
        family.ends_with("_settings") && outputs.iter().all(|output| output.starts_with(setting::NAMESPACE))
    }
}
