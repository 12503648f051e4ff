//! What the ledger says about private rows, as of one block.

use std::collections::{BTreeMap, BTreeSet};

use api::RowVersion;
use ledger::Reader;
use ledger::store::StoreError;
use ledger_types::admin_keys::AdminKeys;
use ledger_types::topology::NetKey;
use ledger_types::user::{Members, Standing};
use ledger_types::{Address, BlockId, PublicKey, TransactionId, setting};
use txfamilies::container::{Definition, DefinitionSlot, StoredRow, is_definition_address};
use txfamilies::member::{self, MemberRecord};

/// How many changes of a container are searched for dropped holders.
const CHANGES: usize = 1_000;

#[derive(Clone, Copy)]
pub(super) struct ChainView<'a> {
    pub(super) reader: &'a Reader,
    pub(super) height: u64,
    pub(super) block: BlockId,
    pub(super) time_ms: u64,
}

impl<'a> ChainView<'a> {
    pub(super) fn at_head(reader: &'a Reader) -> Result<Self, StoreError> {
        let head = reader.head();
        let header = reader.header(head.height)?.ok_or_else(|| damaged("the head has no header"))?;
        Ok(Self { reader, height: head.height, block: head.id, time_ms: header.time_ms })
    }

    /// The view of an earlier block. `None` if there is no such block, or its state is not kept.
    pub(super) fn back_at(self, height: u64) -> Result<Option<Self>, StoreError> {
        let oldest = self.reader.oldest_state()?.max(self.reader.base().unwrap_or(0));
        let header = (oldest..self.height).contains(&height).then(|| self.reader.header(height));
        Ok(header.transpose()?.flatten().map(|it| Self {
            height,
            block: it.id(),
            time_ms: it.time_ms,
            ..self
        }))
    }

    /// The container that is defined at this address, if it has private columns.
    pub(super) fn container(self, address: &Address) -> Result<Option<Definition>, StoreError> {
        if !is_definition_address(address) {
            return Ok(None);
        }
        let slot = self.reader.state(address, self.height)?.map(|value| DefinitionSlot::decode(&value));
        Ok(match slot.transpose().map_err(damaged)? {
            Some(DefinitionSlot::Live(found)) if found.options.private.is_some() => Some(*found),
            _ => None,
        })
    }

    /// `None` unless the container has a row there that has not expired.
    pub(super) fn row(
        self,
        container: &Definition,
        address: Address,
    ) -> Result<Option<RowVersion>, StoreError> {
        if !container.rows_prefix().covers(&address) {
            return Ok(None);
        }
        let row = self.reader.state(&address, self.height)?.map(|value| StoredRow::decode(&value));
        let row = row.transpose().map_err(damaged)?.filter(|row| container.holds(row, self.time_ms));
        let commitment = row.and_then(|row| container.commitment_in(&row.values));
        Ok(commitment.map(|commitment| RowVersion { address, commitment }))
    }

    /// Whether this is the body of a row that the container has now. After a rollback, the store may have that of an
    /// undone container with the same name.
    pub(super) fn is_current(
        self,
        container: &Definition,
        row: &RowVersion,
        body: &[u8],
    ) -> Result<bool, StoreError> {
        Ok(self.row(container, row.address)? == Some(*row)
            && container.commitment_of(&row.address, body) == row.commitment)
    }

    pub(super) fn is_committed(self, transaction: &TransactionId) -> Result<bool, StoreError> {
        Ok(self.reader.transaction_place(transaction)?.is_some_and(|place| place.batch.height <= self.height))
    }

    /// The container's former holders, each with the block that dropped it, as far back as this node has the state.
    pub(super) fn dropped_holders(
        self,
        container: &Definition,
    ) -> Result<BTreeMap<PublicKey, u64>, StoreError> {
        let (address, mut dropped, mut height) = (container.name.address(), BTreeMap::new(), self.height);
        for _ in 0..CHANGES {
            let Some(change) = self.reader.revision(&address, height)? else { break };
            height = change.height.saturating_sub(1);
            let before = match (Self { height, ..self }).container(&address) {
                Ok(Some(before)) => before,
                Ok(None) | Err(StoreError::NoState { .. } | StoreError::Pruned { .. }) => break,
                Err(error) => return Err(error),
            };
            for member in before.holders().into_iter().filter(|member| !container.is_holder(member)) {
                dropped.entry(member).or_insert(change.height);
            }
        }
        Ok(dropped)
    }

    pub(super) fn admin_keys(self) -> Result<AdminKeys, StoreError> {
        Ok(AdminKeys::read(
            self.reader.state(&setting::address(setting::ADMIN_KEYS), self.height)?.as_deref(),
        ))
    }

    pub(super) fn voters(self) -> Result<Members, StoreError> {
        let value = self.reader.state(&setting::address(setting::AUTHORIZED_KEYS), self.height)?;
        let list = value.and_then(|value| setting::value_of(setting::AUTHORIZED_KEYS, &value));
        Ok(Members::parse(&list.unwrap_or_default()))
    }

    /// The member that has enrolled this key, even if it has removed the key since. Otherwise the key itself.
    pub(super) fn member_of(self, voters: &Members, key: PublicKey) -> Result<PublicKey, StoreError> {
        Ok(match voters.standing(&key, self.time_ms, |address| self.reader.state(address, self.height))? {
            Standing::User(user) | Standing::Lapsed(user, _) => user.member,
            Standing::Member(_) | Standing::Stranger => key,
        })
    }

    /// The time of the container's last change, if this node can see that the member was no holder before it.
    pub(super) fn joined_ms(
        self,
        container: &Address,
        member: &PublicKey,
    ) -> Result<Option<u64>, StoreError> {
        let Some(change) = self.reader.revision(container, self.height)? else { return Ok(None) };
        match (Self { height: change.height.saturating_sub(1), ..self }).container(container) {
            Ok(Some(before)) if !before.is_holder(member) => {
                Ok(self.reader.header(change.height)?.map(|header| header.time_ms))
            }
            Ok(_) | Err(StoreError::NoState { .. } | StoreError::Pruned { .. }) => Ok(None),
            Err(error) => Err(error),
        }
    }

    /// The time of the last change of the container's definition. `None` if this node no longer has that block.
    pub(super) fn changed_ms(self, container: &Definition) -> Result<Option<u64>, StoreError> {
        let Some(change) = self.reader.revision(&container.name.address(), self.height)? else {
            return Ok(None);
        };
        Ok(self.reader.header(change.height)?.map(|header| header.time_ms))
    }

    /// The nodes that the records of the container's holders list. Those of former members may still supply values.
    pub(super) fn nodes_of(self, container: &Definition) -> Result<BTreeSet<NetKey>, StoreError> {
        let mut nodes = BTreeSet::new();
        for holder in container.holders() {
            nodes.extend(self.listed_nodes(&holder)?);
        }
        Ok(nodes)
    }

    /// The nodes that a member's record lists.
    pub(super) fn listed_nodes(self, holder: &PublicKey) -> Result<BTreeSet<NetKey>, StoreError> {
        let record = self.reader.state(&member::address(holder), self.height)?;
        let record = record.map(|value| MemberRecord::decode(&value)).transpose().map_err(damaged)?;
        Ok(record.map(|record| record.nodes).unwrap_or_default())
    }
}

pub(super) fn damaged(reason: impl std::fmt::Display) -> StoreError {
    StoreError::damaged("state", "of the container family", reason)
}
