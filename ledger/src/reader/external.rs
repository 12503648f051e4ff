//! Reads the contracts and external families that are in force for the head's child.

use std::collections::BTreeMap;

use ledger_types::contract::{self, ContractSetting};
use ledger_types::external::{self, ExternalFamily};
use ledger_types::{Address, AddressPrefix, Protocol, Rule, setting};

use super::{ReadError, Reader, StateQuery};

impl Reader {
    /// All contracts by name, including the paused ones. Reads only their settings and the protocol.
    pub fn contracts(&self) -> Result<BTreeMap<String, ContractSetting>, ReadError> {
        self.under(Rule::DefinedFamilies, |height| {
            self.definitions(contract::definitions(), height, ContractSetting::read)
        })
    }

    pub fn contract(&self, name: &str) -> Result<Option<ContractSetting>, ReadError> {
        self.under(Rule::DefinedFamilies, |height| {
            ContractSetting::find(name, |address| self.state(address, height))
        })
    }

    /// Like [`Self::contracts`], for the external families that no contract of the same name hides.
    pub fn external_families(&self) -> Result<BTreeMap<String, ExternalFamily>, ReadError> {
        self.under(Rule::DefinedFamilies, |height| {
            let mut families = self.definitions(external::definitions(), height, ExternalFamily::read)?;
            if !families.is_empty() {
                let contracts = self.definitions(contract::definitions(), height, ContractSetting::read)?;
                families.retain(|name, _| !contracts.contains_key(name));
            }
            Ok(families)
        })
    }

    pub fn external_family(&self, name: &str) -> Result<Option<ExternalFamily>, ReadError> {
        self.under(Rule::DefinedFamilies, |height| {
            let state = |address: &Address| self.state(address, height);
            if ContractSetting::find(name, state)?.is_some() {
                Ok(None)
            } else {
                ExternalFamily::find(name, state)
            }
        })
    }

    fn definitions<T>(
        &self,
        prefix: AddressPrefix,
        height: u64,
        read: fn(&[u8]) -> Option<(String, T)>,
    ) -> Result<BTreeMap<String, T>, ReadError> {
        let query = StateQuery { prefix, height, start: None, reverse: false, limit: usize::MAX };
        Ok(self.state_range(&query)?.iter().filter_map(|(_, value)| read(value)).collect())
    }

    /// How long a leader asks its processors about one batch.
    pub fn processor_ms(&self) -> Result<u64, ReadError> {
        let key = setting::PROCESSOR_MS;
        let stored =
            self.under(Rule::DefinedFamilies, |height| self.state(&setting::address(key), height))?;
        Ok(external::processor_ms(stored.and_then(|it| setting::value_of(key, &it)).as_deref()))
    }

    /// Whether the head's child has the rule. A protocol that is newer than this program has all rules.
    pub fn has_rule(&self, rule: Rule) -> Result<bool, ReadError> {
        self.under(rule, |_| Ok(true))
    }

    /// Reads at the head's height. Under a protocol without the rule there is nothing to read.
    fn under<T: Default>(
        &self,
        rule: Rule,
        read: impl Fn(u64) -> Result<T, ReadError>,
    ) -> Result<T, ReadError> {
        loop {
            let height = self.head().height;
            let found = self.state(&setting::address(setting::PROTOCOL), height).and_then(|stored| {
                match Protocol::read(stored.as_deref()) {
                    Ok(protocol) if !protocol.has(rule) => Ok(T::default()),
                    _ => read(height),
                }
            });
            match found {
                // Concurrent commits have pruned the state at `height`.
                Err(ReadError::NoState { .. }) if self.head().height > height => {}
                found => return found,
            }
        }
    }
}
