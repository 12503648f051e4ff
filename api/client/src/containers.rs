//! Alters a container, and prepares rows for another batch.
//!
//! The ledger takes complete lists of indexes, writers and holders. A caller says only what is to be added and removed.

use std::collections::BTreeSet;
use std::fmt::Display;

use ledger_types::{Protocol, PublicKey};
use txfamilies::UnsignedTransaction;
use txfamilies::container::{
    Alteration, Column, Definition, Groups, Identifier, Payload, Row, Verb, Writers,
};

use crate::client::Client;
use crate::error::{Error, Result};
use crate::omissions::{Finding, PartialRow};
use crate::signer::Signer;

/// How long prepared rows can be posted.
const VALID_MS: u64 = 3_600_000;

/// What [`Signer::alter`] is to change. Columns are renamed first, so the other fields have the new names.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ContainerChanges {
    /// Old and new names.
    pub rename: Vec<(Identifier, Identifier)>,
    /// They are NULL in existing rows.
    pub add: Vec<Column>,
    pub index: Vec<Identifier>,
    pub drop_index: Vec<Identifier>,
    /// The age at which rows expire. `Some(None)` keeps them for ever.
    pub keep_ms: Option<Option<u64>>,
    /// Public keys, `*`, or the groups `member:ID` and `member:ID:ROLE`.
    pub writers: Vec<String>,
    pub drop_writers: Vec<String>,
    pub owner: Option<PublicKey>,
    /// Members, whose nodes get all private values, also the older ones.
    pub holders: Vec<PublicKey>,
    pub drop_holders: Vec<PublicKey>,
    /// Needed if a holder is lost or private values expire sooner, since nodes then erase them for good.
    pub erase: bool,
}

/// Changes as the ledger takes them.
pub struct PlannedAlteration {
    pub alteration: Alteration,
    /// They join the alteration's writers.
    pub groups: Groups,
    /// An insert-only container cannot lose a holder, so its old owner was made one.
    pub keeps_old_owner: bool,
}

impl ContainerChanges {
    /// Fails if something is to be removed that the container lacks.
    #[doc(hidden)]
    pub fn plan(&self, old: &Definition) -> Result<PlannedAlteration, String> {
        let mut private = old.options.private.iter().flat_map(|it| &it.columns).map(|it| &it.name);
        let is_changed = |name: &&Identifier| {
            self.index.contains(name) || self.rename.iter().any(|(renamed, _)| renamed == *name)
        };
        if let Some(name) = private.find(is_changed) {
            return Err(format!("{name} is a private column, which cannot be renamed or indexed"));
        }
        let texts =
            changed(old.writer_texts(), &self.writers, &self.drop_writers, "is not among the writers")?;
        let (writers, groups) = Writers::parse_under(Protocol::NEWEST, &texts.unwrap_or_default())?;
        let mut alteration = Alteration {
            was: None,
            rename: self.rename.clone(),
            add: self.add.clone(),
            index: changed(self.indexed(old), &self.index, &self.drop_index, "has no index")?,
            keep_ms: self.keep_ms,
            writers: (self.writers.len() + self.drop_writers.len() > 0).then_some(writers),
            owner: self.owner,
            holders: self.all_holders(old)?,
        };
        let mut keeps_old_owner = false;
        if let Some(privacy) = old.options.private.as_ref().filter(|_| alteration != Alteration::default()) {
            // The node may be behind, or another alteration pending. A removed holder must not return with this one.
            alteration.was = Some(old.digest());
            keeps_old_owner = old.options.insert_only
                && self.drop_holders.is_empty()
                && self.owner.is_some_and(|new| new != old.owner)
                && alteration.holders.get_or_insert_with(|| privacy.holders.clone()).insert(old.owner);
        }
        Ok(PlannedAlteration { alteration, groups, keeps_old_owner })
    }

    /// The columns that have an index unless that is changed, by their new names.
    fn indexed(&self, old: &Definition) -> Vec<Identifier> {
        let kept = old.schema.columns().iter().filter(|it| it.indexed).map(|it| self.renamed(&it.name));
        kept.chain(self.add.iter().filter(|it| it.indexed).map(|it| &it.name)).cloned().collect()
    }

    fn renamed<'a>(&'a self, name: &'a Identifier) -> &'a Identifier {
        self.rename.iter().find(|(old, _)| old == name).map_or(name, |(_, new)| new)
    }

    /// All holders besides the owner, or `None` if none is added or removed.
    fn all_holders(&self, old: &Definition) -> Result<Option<BTreeSet<PublicKey>>, String> {
        if self.holders.is_empty() && self.drop_holders.is_empty() {
            return Ok(None);
        }
        let privacy =
            old.options.private.as_ref().ok_or_else(|| format!("{} has no private columns", old.name))?;
        if self.owner.is_none() && self.drop_holders.contains(&old.owner) {
            return Err("the owner is always a holder".to_owned());
        }
        let present = Vec::from_iter(privacy.holders.iter().copied());
        let holders = changed(present, &self.holders, &self.drop_holders, "is not among the holders")?;
        Ok(holders.map(BTreeSet::from_iter))
    }

    /// Refuses changes of which a repeat could not tell whether they were made.
    fn check_repeatable(&self) -> Result<(), String> {
        let is_chained = |(old, new): &(Identifier, Identifier)| {
            old != new && self.rename.iter().any(|(other, _)| other == new)
        };
        if self.rename.iter().any(is_chained) {
            return Err(
                "a column cannot take the old name of another renamed column; use two calls".to_owned()
            );
        }
        if self.index.iter().any(|it| self.drop_index.contains(it))
            || self.writers.iter().any(|it| self.drop_writers.contains(it))
            || self.holders.iter().any(|it| self.drop_holders.contains(it))
        {
            return Err("the same index, writer or holder is both added and removed".to_owned());
        }
        Ok(())
    }

    /// Whether these are changes that the container has already. A removal never counts as made, because what is absent
    /// may be mistyped.
    #[doc(hidden)]
    pub fn are_made(&self, container: &Definition) -> bool {
        let nothing = Self { erase: self.erase, ..Self::default() };
        let removes = self.drop_index.len() + self.drop_writers.len() + self.drop_holders.len() > 0;
        !removes && *self != nothing && self.outstanding(container) == nothing
    }

    /// The changes that the container still lacks.
    fn outstanding(&self, old: &Definition) -> Self {
        let (mut left, columns) = (self.clone(), old.schema.columns());
        left.rename.retain(|(from, to)| {
            let is_in_the_way = from != to
                && columns.iter().any(|it| it.name == *from)
                && self.add.iter().all(|it| it.name != *from);
            is_in_the_way || columns.iter().all(|it| it.name.as_str() != to.as_str())
        });
        let exists = |new: &Column| {
            columns.iter().any(|it| *left.renamed(&it.name) == new.name && it.kind == new.kind)
        };
        left.add = self.add.iter().filter(|new| !exists(new)).cloned().collect();
        let indexed = left.indexed(old);
        left.index.retain(|it| !indexed.contains(it));
        left.drop_index.retain(|it| indexed.contains(it));
        left.keep_ms = left.keep_ms.filter(|keep_ms| *keep_ms != old.options.keep_ms);
        let writers = old.writer_texts();
        left.drop_writers.retain(|it| writers.contains(it));
        if old.options.writers == Writers::Anyone && left.drop_writers.is_empty() {
            left.writers.clear();
        } else {
            left.writers.retain(|it| !writers.contains(it));
        }
        left.owner = left.owner.filter(|owner| *owner != old.owner);
        if let Some(privacy) = &old.options.private {
            left.holders.retain(|it| !privacy.holders.contains(it));
            left.drop_holders
                .retain(|it| privacy.holders.contains(it) || (*it == old.owner && left.owner.is_none()));
        }
        left
    }
}

impl PlannedAlteration {
    /// The members that hold the private values afterwards. `None` if the container loses no holder.
    pub fn holders_after_loss(&self, old: &Definition) -> Option<BTreeSet<PublicKey>> {
        let privacy = old.options.private.as_ref()?;
        let mut staying = self.alteration.holders.clone().unwrap_or_else(|| privacy.holders.clone());
        staying.insert(self.alteration.owner.unwrap_or(old.owner));
        // An insert-only container rejects the change.
        (!staying.is_superset(&old.holders()) && !old.options.insert_only).then_some(staying)
    }

    /// The new age of expiry, if private values are then erased sooner.
    pub fn erases_at_ms(&self, old: &Definition) -> Option<u64> {
        // An insert-only container rejects a lower age.
        let may_erase = old.options.private.is_some() && !old.options.insert_only;
        let is_sooner = |age_ms: &u64| old.options.keep_ms.is_none_or(|old_ms| *age_ms < old_ms);
        self.alteration.keep_ms.flatten().filter(|age_ms| may_erase && is_sooner(age_ms))
    }
}

impl Signer {
    /// Alters a container that the signer owns, and returns whether that has changed it. What is so already is left out,
    /// so the call is safe to repeat.
    pub fn alter(&self, container: &str, changes: &ContainerChanges) -> Result<bool> {
        let client = self.patient_client();
        let refused = |problem: String| client.unsigned(&problem);
        changes.check_repeatable().map_err(refused)?;
        let attempt = || {
            let old = client.fresh().existing_definition(container)?;
            let plan = changes.outstanding(&old).plan(&old).map_err(refused)?;
            if plan.alteration == Alteration::default() {
                return Ok(false);
            }
            if !changes.erase
                && (plan.holders_after_loss(&old).is_some() || plan.erases_at_ms(&old).is_some())
            {
                return Err(refused(format!(
                    "nodes would erase private values of {} permanently; set erase to confirm",
                    old.name
                )));
            }
            // Its lists would undo a change that came in between.
            let verb = Verb::Alter(Alteration { was: Some(old.digest()), ..plan.alteration });
            let payload = Payload { of: Some(old.id), ..Payload::new(old.name, verb) };
            self.commit_briefly(payload.transaction_with(&plan.groups)).map(|()| true)
        };
        match attempt() {
            // The batch of a run that crashed may have come first.
            Err(Error::Rejected { .. }) => attempt(),
            outcome => outcome,
        }
    }
}

impl Client {
    /// The transaction that puts up to 1,000 rows, for [`Wallet::together_with`](crate::Wallet::together_with). It is valid
    /// for an hour. The container must have no private columns.
    ///
    /// It fails if a row ends before a column in which the stored row has a value. To erase that value, give NULL. The
    /// transaction has no condition, so only [`Signer::write`] also protects a value that is written afterwards.
    pub fn prepare_put(&self, container: &str, rows: Vec<Row>) -> Result<UnsignedTransaction> {
        self.require_pinned_network()?;
        let definition = self.existing_definition(container)?;
        let Definition { id, name, options, .. } = definition.clone();
        if options.private.is_some() {
            return Err(self.unsigned(&format_args!(
                "{name} has private columns, so its rows cannot share a batch with other transactions. Write the \
                 rows in a batch of their own"
            )));
        }
        if !options.insert_only {
            self.refuse_erasure(&definition, &rows)?;
        }
        let until_ms = Some(self.signing_time_ms()?.saturating_add(VALID_MS));
        let put = Payload { of: Some(id), until_ms, ..Payload::new(name, Verb::Put(rows)) }.transaction();
        Payload::decode(&put.payload).map_err(|problem| self.unsigned(&problem))?;
        Ok(put)
    }

    fn refuse_erasure(&self, container: &Definition, rows: &[Row]) -> Result<()> {
        let (schema, mut partial) = (&container.schema, Vec::new());
        for (index, row) in rows.iter().enumerate() {
            let omitted: Vec<usize> = (row.len()..schema.columns().len()).collect();
            if !omitted.is_empty()
                && let Ok(key) = schema.check_key(schema.key_of(row))
            {
                partial.push(PartialRow { index, key, omitted, expected: None });
            }
        }
        match self.unpinned().fresh().find_erasure(container, partial)? {
            Finding::Safe(_) => Ok(()),
            Finding::Erases { row, column } => Err(self.unsigned(&format_args!(
                "rows[{row}] omits the column {column}, whose stored value would be erased. Give a value or NULL for it"
            ))),
        }
    }

    /// It is never remembered. If the name now belongs to a container with private columns, a put for the old one is
    /// rejected, but only after it has carried their values to all validators.
    fn existing_definition(&self, name: &str) -> Result<Definition> {
        let name: Identifier = name.parse().map_err(|problem: String| self.unsigned(&problem))?;
        self.definition(&name)?.ok_or_else(|| self.unsigned(&format_args!("there is no container {name}")))
    }
}

/// The new list, or `None` if nothing is added or removed.
fn changed<T: Clone + Ord + Display>(
    mut items: Vec<T>,
    added: &[T],
    removed: &[T],
    if_absent: &str,
) -> Result<Option<Vec<T>>, String> {
    if let Some(absent) = removed.iter().find(|item| !items.contains(item)) {
        return Err(format!("{absent} {if_absent}"));
    }
    items.retain(|item| !removed.contains(item));
    items.extend_from_slice(added);
    items.sort();
    items.dedup();
    Ok((added.len() + removed.len() > 0).then_some(items))
}
