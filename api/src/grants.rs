//! What a client's token allows: its grants, and the containers to which they are limited.

use std::collections::BTreeSet;
use std::fmt;
use std::num::NonZeroU64;
use std::str::FromStr;
use std::sync::Arc;

use ledger_types::Address;
use serde::{Deserialize, Serialize};
use txfamilies::container::{Definition, Identifier};

/// The owner of a valid token.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct KnownClient {
    pub name: String,
    /// Empty if an identity provider knows the client, but gives it no role here.
    pub grants: Vec<Grant>,
    pub claimed: Option<Claimed>,
}

/// What a JWT claims about roles, in words, for a refusal.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Claimed {
    /// The claim must contain `dgt.read`, `dgt.write` or `dgt.private`.
    Literal(String),
    /// The issuer's table maps the claim's values to roles.
    Table(String),
}

/// What a client may do. Each role includes those before it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Deserialize, Serialize)]
#[serde(rename_all = "lowercase", try_from = "String")]
pub enum ClientRole {
    Read,
    Write,
}

impl ClientRole {
    pub const ALL: [Self; 2] = [Self::Read, Self::Write];
}

impl fmt::Display for ClientRole {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.serialize(f)
    }
}

impl FromStr for ClientRole {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let mut roles = Self::ALL.into_iter();
        roles.find(|role| role.to_string().eq_ignore_ascii_case(text)).ok_or("expected read or write")
    }
}

impl TryFrom<String> for ClientRole {
    type Error = &'static str;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        text.parse()
    }
}

/// What a token of `dgt client add`, or one row of an issuer's table, allows.
///
/// Grants are never merged: a grant's role and its right to private values apply only to that grant's containers. So
/// two grants together allow nothing that neither allows alone.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Grant {
    role: ClientRole,
    private: bool,
    /// `None` for the whole ledger.
    containers: Option<ContainerNames>,
}

/// A batch can change anything that its signer may change, and a rejection can quote any value. So the node could not
/// keep a writer within a limit.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("a limit to containers requires the role read; use a second token for writing")]
pub struct LimitedWriter;

impl Grant {
    /// # Errors
    /// Fails if the role `write` is limited to containers.
    pub fn new(
        role: ClientRole,
        private: bool,
        containers: Option<ContainerNames>,
    ) -> Result<Self, LimitedWriter> {
        if role == ClientRole::Write && containers.is_some() {
            return Err(LimitedWriter);
        }
        Ok(Self { role, private, containers })
    }

    pub const fn unlimited(role: ClientRole, private: bool) -> Self {
        Self { role, private, containers: None }
    }
}

/// One container, as opposed to the others that have had its name or will have it.
///
/// It is written `notes` for the first container of that name, `notes@2` for the one after the first drop, and so on.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct BoundContainer {
    pub name: Identifier,
    /// How many earlier containers of this name were dropped.
    pub drops: u64,
}

impl BoundContainer {
    pub(crate) fn of(definition: &Definition) -> Self {
        Self { name: definition.name.clone(), drops: definition.drops }
    }
}

impl FromStr for BoundContainer {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let (name, number) = text.split_once('@').unwrap_or((text, "1"));
        let name: Identifier = name.parse()?;
        let Ok(number) = number.parse::<NonZeroU64>() else {
            return Err(format!("{name}@ must be followed by a number from 1 on"));
        };
        Ok(Self { name, drops: number.get() - 1 })
    }
}

impl fmt::Display for BoundContainer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.drops {
            0 => write!(f, "{}", self.name),
            drops => write!(f, "{}@{}", self.name, drops + 1),
        }
    }
}

/// The containers to which a grant is limited: at least one. Names are compared without regard to case.
///
/// The login checks only the name in a request. Each handler must also check the definition that it reads, because the
/// name can belong to another container at another block.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(try_from = "Vec<String>", into = "Vec<String>")]
pub struct ContainerNames(Arc<BTreeSet<BoundContainer>>);

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ContainerNamesError {
    #[error(
        "the list of containers is empty; name at least one, or remove the list to allow the whole ledger"
    )]
    Empty,
    #[error("in the list of containers: {0}")]
    InvalidName(String),
}

impl ContainerNames {
    pub fn iter(&self) -> impl Iterator<Item = &BoundContainer> {
        self.0.iter()
    }

    pub fn contains(&self, name: &str) -> bool {
        self.iter().any(|container| container.name.matches(name))
    }

    /// Whether the address is that of a definition or a row of one of these containers.
    pub fn covers(&self, address: &Address) -> bool {
        self.iter().any(|container| container.name.prefix().covers(address))
    }
}

impl TryFrom<Vec<String>> for ContainerNames {
    type Error = ContainerNamesError;

    fn try_from(names: Vec<String>) -> Result<Self, Self::Error> {
        if names.is_empty() {
            return Err(ContainerNamesError::Empty);
        }
        let names: Result<_, _> = names.iter().map(|name| name.parse()).collect();
        Ok(Self(Arc::new(names.map_err(ContainerNamesError::InvalidName)?)))
    }
}

impl From<ContainerNames> for Vec<String> {
    fn from(names: ContainerNames) -> Self {
        names.iter().map(BoundContainer::to_string).collect()
    }
}

impl fmt::Display for ContainerNames {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&Vec::from(self.clone()).join(", "))
    }
}

/// The part of the ledger that some grants cover.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Scope {
    Ledger,
    Containers(ContainerNames),
}

impl Scope {
    /// `None` for the whole ledger.
    pub fn containers(&self) -> Option<&ContainerNames> {
        match self {
            Self::Ledger => None,
            Self::Containers(names) => Some(names),
        }
    }

    pub(crate) fn permits(&self, definition: &Definition) -> bool {
        self.containers().is_none_or(|limit| limit.0.contains(&BoundContainer::of(definition)))
    }

    fn includes(&self, other: &Self) -> bool {
        match (self, other) {
            (Self::Ledger, _) => true,
            (Self::Containers(_), Self::Ledger) => false,
            (Self::Containers(own), Self::Containers(other)) => own.0.is_superset(&other.0),
        }
    }

    fn union(self, other: Self) -> Self {
        match (self, other) {
            (Self::Containers(left), Self::Containers(right)) => {
                Self::Containers(ContainerNames(Arc::new(&*left.0 | &*right.0)))
            }
            _ => Self::Ledger,
        }
    }
}

/// What a request may read. The login adds it to each request whose token it has checked.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReadScope {
    pub public: Scope,
    /// `None` unless the request is for private values.
    pub private: Option<Scope>,
}

impl ReadScope {
    /// The scope of a request that needs no token.
    pub(crate) const PUBLIC: Self = Self { public: Scope::Ledger, private: None };

    /// The containers to which the request as a whole is limited, if it is.
    pub(crate) fn limit(&self) -> Option<&ContainerNames> {
        self.private.as_ref().unwrap_or(&self.public).containers()
    }

    /// Whether the request as a whole may read this container.
    pub(crate) fn permits(&self, definition: &Definition) -> bool {
        self.private.as_ref().unwrap_or(&self.public).permits(definition)
    }

    pub(crate) fn includes(&self, other: &Self) -> bool {
        let includes_private = |other| self.private.as_ref().is_some_and(|own| own.includes(other));
        self.public.includes(&other.public) && other.private.as_ref().is_none_or(includes_private)
    }
}

/// What a request needs.
#[derive(Clone, Copy)]
pub(crate) struct Rights {
    pub(crate) role: ClientRole,
    pub(crate) private: bool,
}

impl KnownClient {
    /// Where the client holds these rights. `None` if no grant includes them.
    pub(crate) fn scope(&self, Rights { role, private }: Rights) -> Option<ReadScope> {
        let union = |private| {
            let grants = self.grants_for(private).filter(|grant| grant.role >= role);
            grants
                .map(|grant| grant.containers.clone().map_or(Scope::Ledger, Scope::Containers))
                .reduce(Scope::union)
        };
        Some(ReadScope { public: union(false)?, private: if private { Some(union(true)?) } else { None } })
    }

    /// The highest role among the grants. With `private`, only grants for private values count.
    pub(crate) fn role(&self, private: bool) -> Option<ClientRole> {
        self.grants_for(private).map(|grant| grant.role).max()
    }

    fn grants_for(&self, private: bool) -> impl Iterator<Item = &Grant> {
        self.grants.iter().filter(move |grant| grant.private || !private)
    }
}

#[cfg(test)]
mod tests {
    use super::ClientRole::{Read, Write};
    use super::*;

    fn names(list: &str) -> ContainerNames {
        Vec::from_iter(list.split(' ').map(str::to_owned)).try_into().unwrap()
    }

    fn reader_of(list: &str, private: bool) -> Grant {
        Grant::new(Read, private, Some(names(list))).unwrap()
    }

    fn scope(grants: &[Grant], role: ClientRole, private: bool) -> Option<ReadScope> {
        KnownClient { name: String::new(), grants: grants.to_vec(), claimed: None }
            .scope(Rights { role, private })
    }

    #[test]
    fn grants_together_allow_nothing_that_none_allows_alone() {
        let only = |list| Scope::Containers(names(list));
        let limited = [reader_of("a", false), reader_of("B", true)];
        let expected = ReadScope { public: only("a b"), private: Some(only("b")) };
        assert_eq!(scope(&limited, Read, true), Some(expected));
        assert_eq!(scope(&limited, Write, false), None);

        let mixed = [Grant::unlimited(Write, false), reader_of("b", true)];
        assert_eq!(scope(&mixed, Write, false), Some(ReadScope::PUBLIC));
        assert_eq!(
            scope(&mixed, Read, true),
            Some(ReadScope { public: Scope::Ledger, private: Some(only("b")) })
        );
        assert_eq!(scope(&mixed, Write, true), None);
        assert_eq!(scope(&[], Read, false), None);
    }

    #[test]
    fn a_scope_that_has_lost_anything_does_not_include_the_earlier_one() {
        let [ledger, both, public_b, one] = [
            vec![Grant::unlimited(Read, true)],
            vec![reader_of("a b", true)],
            vec![reader_of("a", true), reader_of("b", false)],
            vec![reader_of("a", true)],
        ]
        .map(|grants| scope(&grants, Read, true).unwrap());
        for (wider, narrower) in [(&ledger, &both), (&both, &public_b), (&public_b, &one)] {
            assert!(wider.includes(narrower) && !narrower.includes(wider), "{wider:?}, {narrower:?}");
        }
    }
}
