//! Looks up a family by the name and version in a transaction's header.

use ledger_types::family::{FamilyDescription, FamilyRegistry, TransactionFamily};

use crate::bgt::Bgt;
use crate::code::CodeFamily;
use crate::container::{ConditionFamily, ContainerFamily};
use crate::dec::{Dec, DecExtension};
use crate::identity::IdentityFamily;
use crate::intkey::Intkey;
use crate::member::MemberFamily;
use crate::relaunch::RelaunchFamily;
use crate::request::RequestFamily;
use crate::settings::SettingsFamily;
use crate::topology::TopologyFamily;
use crate::user::{RemovalFamily, UserFamily};
use crate::xcert::Xcert;
use crate::xo::Xo;

#[derive(Clone, Copy, Debug, Default)]
pub struct Registry;

pub fn registry() -> Registry {
    Registry
}

static FAMILIES: [&dyn TransactionFamily; 16] = [
    &SettingsFamily,
    &Bgt,
    &Intkey,
    &Xo,
    &TopologyFamily,
    &IdentityFamily,
    &Xcert,
    &Dec,
    &ContainerFamily,
    &CodeFamily,
    &MemberFamily,
    &UserFamily,
    &DecExtension::Trades,
    &DecExtension::Claims,
    &DecExtension::Runs,
    &RequestFamily,
];

/// They are not described, so that lists keep one entry for each name.
static LATER_VERSIONS: [&dyn TransactionFamily; 3] = [&ConditionFamily, &RemovalFamily, &DecExtension::Once];

impl FamilyRegistry for Registry {
    fn find(&self, name: &str, version: &str) -> Option<&dyn TransactionFamily> {
        FAMILIES.into_iter().chain(LATER_VERSIONS).find(|family| {
            let description = family.describe();
            description.version == version && description.names.contains(&name)
        })
    }

    fn describe_all(&self) -> Vec<FamilyDescription> {
        FAMILIES.iter().map(|family| family.describe()).collect()
    }

    fn relaunch(&self) -> Option<&dyn TransactionFamily> {
        Some(&RelaunchFamily)
    }
}

#[cfg(test)]
mod tests {
    use ledger_types::family::FamilyRegistry as _;

    use super::registry;

    #[test]
    fn no_external_family_can_take_a_built_in_name_or_namespace() {
        use ledger_types::external::{DefinitionError, RESERVED_NAMESPACES, check_name};
        for family in registry().describe_all() {
            assert!(family.names.iter().all(|name| check_name(name) == Err(DefinitionError::ReservedName)));
            let is_reserved = |space: &&str| RESERVED_NAMESPACES.iter().any(|it| space.starts_with(it));
            assert_eq!(family.namespaces.iter().all(is_reserved), family.names != ["intkey"], "{family:?}");
        }
    }

    #[test]
    fn families_are_found_by_exact_name_and_version() {
        for name in ["sawtooth_settings", "dgt_settings", "bgt", "intkey", "xo", "sawtooth_identity", "xcert"]
        {
            let family = registry();
            let family = family.find(name, "1.0").unwrap();
            assert!(family.describe().names.contains(&name), "{name}");
            assert!(registry().find(name, "1.1").is_none(), "{name}");
        }
        assert!(registry().find("", "1.0").is_none());
        assert!(registry().find("Intkey", "1.0").is_none());
        assert_eq!(registry().describe_all().len(), 16);
    }
}
