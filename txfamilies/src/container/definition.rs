//! The definition of a container, as recorded in the state.

use std::collections::BTreeSet;

use ledger_types::user::{Group, User};
use ledger_types::{Protocol, PublicKey, Rule, TransactionId};

use super::identifier::Identifier;
use super::limits::{AHEAD_MS, KEEP_MS};
use super::private::Privacy;
use super::schema::{RowError, TableSchema};
use super::timestamp;
use super::value::{Value, quoted};

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Definition {
    pub name: Identifier,
    /// The container's id, which is the id of the transaction that created it.
    pub id: TransactionId,
    /// The time of the block in which the container was created.
    pub created_ms: u64,
    /// How many earlier containers of this name were dropped.
    pub drops: u64,
    pub owner: PublicKey,
    pub schema: TableSchema,
    pub options: TableOptions,
    /// The expiry cutoff (see `expiry_limit`) that was in force when `keep_ms` was last changed. It prevents expired
    /// rows from reappearing if `keep_ms` is raised or removed.
    pub expired_until: Option<i64>,
    /// How often a container with private columns was altered; 0 for any other. Without it, undoing a change would
    /// restore the digest, and anybody could post an alteration again that was rejected as outdated.
    pub alterations: u64,
    /// The contract whose table it is. Nobody else changes it while that contract is defined.
    pub contract: Option<String>,
    /// The groups among the writers, which [`Writers`] cannot hold.
    pub groups: Groups,
}

pub type Groups = BTreeSet<Group>;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct TableOptions {
    /// The retention period: rows expire at this age. Only a time series can have a retention period.
    pub keep_ms: Option<u64>,
    pub insert_only: bool,
    pub writers: Writers,
    pub private: Option<Privacy>,
}

impl TableOptions {
    pub fn check(&self, schema: &TableSchema) -> Result<(), String> {
        match self.keep_ms {
            Some(_) if !schema.is_time_series() => {
                Err("Keep needs a key whose first column is a TIMESTAMP".to_owned())
            }
            Some(ms) if !(1..=KEEP_MS).contains(&ms) => Err(format!("Keep must be from 1 to {KEEP_MS} ms")),
            _ => Ok(()),
        }
    }
}

/// Who may write besides the owner.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Writers {
    Anyone,
    Keys(BTreeSet<PublicKey>),
}

impl Default for Writers {
    fn default() -> Self {
        Self::Keys(BTreeSet::new())
    }
}

impl Writers {
    /// Parses a list of public keys. The entry `*` allows anyone to write.
    pub fn parse(texts: &[impl AsRef<str>]) -> Result<Self, String> {
        let keys = texts.iter().map(AsRef::as_ref).filter(|text| *text != "*").map(public_key);
        let keys = keys.collect::<Result<_, _>>()?;
        Ok(if texts.iter().any(|text| text.as_ref() == "*") { Self::Anyone } else { Self::Keys(keys) })
    }

    /// Like [`Self::parse`], for a list that may also have groups if the protocol has them.
    pub fn parse_under(protocol: Protocol, texts: &[String]) -> Result<(Self, Groups), String> {
        let is_group = |text: &&String| protocol.has(Rule::Users) && text.starts_with(Group::PREFIX);
        let (groups, keys): (Vec<_>, Vec<_>) = texts.iter().partition(is_group);
        let groups = groups.into_iter().map(|text| text.parse()).collect::<Result<_, _>>()?;
        let writers = Self::parse(&keys)?;
        let groups = if writers == Self::Anyone { Groups::new() } else { groups };
        Ok((writers, groups))
    }

    /// The list of these writers and the groups.
    pub fn texts_with(&self, groups: &Groups) -> Vec<String> {
        self.to_texts().into_iter().chain(groups.iter().map(Group::to_string)).collect()
    }

    pub fn to_texts(&self) -> Vec<String> {
        match self {
            Self::Anyone => vec!["*".to_owned()],
            Self::Keys(keys) => keys.iter().map(PublicKey::to_string).collect(),
        }
    }
}

pub(super) fn public_key(text: &str) -> Result<PublicKey, String> {
    text.parse().map_err(|_| format!("{} is not a public key", quoted(text)))
}

impl Definition {
    /// The first definition of a container. `drops` counts the earlier ones of its name.
    #[doc(hidden)]
    pub fn first(
        (name, drops): (Identifier, u64),
        (id, owner, created_ms): (TransactionId, PublicKey, u64),
        schema: TableSchema,
        options: TableOptions,
    ) -> Self {
        let (expired_until, alterations, contract, groups) = Default::default();
        Self {
            name,
            id,
            created_ms,
            drops,
            owner,
            schema,
            options,
            expired_until,
            alterations,
            contract,
            groups,
        }
    }

    /// The keys and the groups that may write besides the owner.
    pub fn writer_texts(&self) -> Vec<String> {
        self.options.writers.texts_with(&self.groups)
    }

    /// Whether the signer may write, by itself or in a group. `user` is asked only if that decides.
    pub fn admits<E>(
        &self,
        signer: &PublicKey,
        user: impl FnOnce(&PublicKey) -> Result<Option<User>, E>,
    ) -> Result<bool, E> {
        let is_in_group = |user: User| user.groups().any(|group| self.groups.contains(&group));
        Ok(self.may_write(signer) || (!self.groups.is_empty() && user(signer)?.is_some_and(is_in_group)))
    }

    /// Whether the key itself may write. [`Self::admits`] also knows groups.
    pub fn may_write(&self, signer: &PublicKey) -> bool {
        match &self.options.writers {
            Writers::Anyone => true,
            Writers::Keys(keys) => self.owner == *signer || keys.contains(signer),
        }
    }

    /// The expiry cutoff: rows with a timestamp at or before it have expired. `None` if no row can have expired.
    pub fn expiry_limit(&self, block_time_ms: u64) -> Option<i64> {
        let now = i64::try_from(block_time_ms).unwrap_or(i64::MAX);
        let limit = self.options.keep_ms.map(|keep| now.saturating_sub_unsigned(keep));
        limit.filter(|limit| limit >= timestamp::RANGE.start()).max(self.expired_until)
    }

    pub fn has_expired(&self, row: &[Value], block_time_ms: u64) -> bool {
        self.schema
            .time_of(row)
            .zip(self.expiry_limit(block_time_ms))
            .is_some_and(|(time, limit)| time <= limit)
    }

    /// Checks that a new row has not expired and is not too far in the future.
    pub fn check_time(&self, row: &[Value], block_time_ms: u64) -> Result<(), RowError> {
        let Some(time) = self.schema.time_of(row) else { return Ok(()) };
        let is_ahead = u64::try_from(time).is_ok_and(|time| time > block_time_ms.saturating_add(AHEAD_MS));
        let problem = if self.has_expired(row, block_time_ms) {
            "has expired"
        } else if is_ahead && self.options.keep_ms.is_some() {
            "is more than a day ahead of the block time"
        } else {
            return Ok(());
        };
        Err(RowError {
            column: self.schema.key_columns().next().map(|column| column.name.clone()),
            reason: format!("{} {problem}", timestamp::format(time)),
        })
    }
}
