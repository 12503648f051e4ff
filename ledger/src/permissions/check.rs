//! Checks the signers of a batch.

use std::sync::{Arc, OnceLock};

use ledger_types::acting::Actor;
use ledger_types::admin_keys::AdminKeys;
use ledger_types::identity::{self, BATCH_SIGNER};
use ledger_types::user::{self, Lapse, Members, Standing, User};
use ledger_types::{Batch, Protocol, PublicKey, Rule, Transaction, TransactionId, nonce, setting, transfer};
use parking_lot::Mutex;

use super::key_filter::KeyRule;
use super::roles::{ReadState, Restriction, RoleCache};
use crate::store::StoreError;

/// Why a batch is not permitted.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Denial {
    /// The first transaction that is not permitted; the zero id for an empty batch.
    pub transaction: TransactionId,
    /// The error text. It becomes part of a rejection, so its wording must not change.
    pub message: String,
    /// What the signer is, if a group could have permitted it.
    pub standing: Option<Standing>,
}

/// For whom a transaction acts.
#[derive(Clone, Debug)]
pub struct Acting {
    /// What families see as the signer.
    pub signer: PublicKey,
    /// Who stands behind a role's key.
    pub user: Option<User>,
}

/// Says whether the roles apply to a transaction.
pub type IsRestricted<'a> = &'a dyn Fn(&Transaction) -> bool;

/// The permissions defined by one version of the state. Every call must read that same version.
#[derive(Debug, Default)]
pub(crate) struct Permissions {
    roles: Mutex<RoleCache>,
    people: OnceLock<People>,
}

/// Who the members are, and which keys sign for them.
#[derive(Debug)]
pub(crate) struct People {
    pub(crate) protocol: Protocol,
    /// `None` if the protocol has no users.
    pub(crate) members: Option<Members>,
    pub(crate) admin_keys: Arc<AdminKeys>,
}

impl People {
    fn read(state: ReadState<'_>) -> Result<Self, StoreError> {
        // With an unknown protocol, no block is executed anyway.
        let protocol = Protocol::read(state(&setting::address(setting::PROTOCOL))?.as_deref())
            .unwrap_or(Protocol::NEWEST);
        let admin_keys =
            (protocol.has(Rule::ReplacedAdminKeys)).then(|| state(&setting::address(setting::ADMIN_KEYS)));
        let admin_keys = Arc::new(AdminKeys::read(admin_keys.transpose()?.flatten().as_deref()));
        Ok(Self { protocol, members: Members::read(state)?, admin_keys })
    }

    /// Denies a batch that a retired key has signed, or one of its transactions (A2).
    fn retirement(&self, batch: &Batch) -> Option<Denial> {
        // Vote keys sign these, and are never resolved.
        let of_members =
            batch.transactions.iter().filter(|it| it.header.family_name != identity::TOPOLOGY_FAMILY);
        let signers = of_members.flat_map(|it| [(it.signer, it.id), (batch.signer, it.id)]);
        let empty = batch.transactions.is_empty().then_some((batch.signer, TransactionId::ZERO));
        let (key, transaction) = signers.chain(empty).find(|(key, _)| self.admin_keys.is_retired(key))?;
        let message =
            format!("The admin key {key} was replaced, and signs nothing: use its member's present key");
        Some(Denial { transaction, message, standing: None })
    }
}

impl Permissions {
    /// Checks the batch's signers for a block of this time, and returns `None` if the batch is permitted.
    pub(crate) fn denial(
        &self,
        batch: &Batch,
        time_ms: u64,
        state: ReadState<'_>,
    ) -> Result<Option<Denial>, StoreError> {
        let protocol = self.people(state)?.protocol;
        let is_restricted = |it: &Transaction| {
            !identity::is_governance_under(protocol, &it.header.family_name, &it.header.family_version)
        };
        self.denial_of(batch, &is_restricted, time_ms, state)
    }

    /// Like [`Self::denial`], but the caller says to which transactions the roles apply.
    pub(super) fn denial_of(
        &self,
        batch: &Batch,
        is_restricted: IsRestricted<'_>,
        time_ms: u64,
        state: ReadState<'_>,
    ) -> Result<Option<Denial>, StoreError> {
        if let Some(denial) = self.people(state)?.retirement(batch) {
            return Ok(Some(denial));
        }
        let mut check = SignerCheck { permissions: self, is_restricted, time_ms, state, last: None };
        match check.of_batch_signer(batch)? {
            None => check.of_transaction_signers(batch),
            denial => Ok(denial),
        }
    }

    /// What a key is in a block of this time. `None` if the protocol has no users.
    pub(crate) fn standing(
        &self,
        key: &PublicKey,
        time_ms: u64,
        state: ReadState<'_>,
    ) -> Result<Option<Standing>, StoreError> {
        let People { members, admin_keys, .. } = self.people(state)?;
        if admin_keys.is_later(key) {
            // Families see its member's id instead. It may have a record from the block in which it became an admin key.
            return Ok(Some(Standing::Stranger));
        }
        members.as_ref().map(|members| members.standing(key, time_ms, state)).transpose()
    }

    pub(crate) fn people(&self, state: ReadState<'_>) -> Result<&People, StoreError> {
        self.people.get().map_or_else(|| People::read(state).map(|read| self.people.get_or_init(|| read)), Ok)
    }

    /// For whom a signer acts in a block of this time, if its nonce names `actor`. The inner error rejects it.
    pub(crate) fn acting(
        &self,
        signer: &PublicKey,
        actor: Option<&str>,
        time_ms: u64,
        state: ReadState<'_>,
    ) -> Result<Result<Acting, String>, StoreError> {
        let People { members, admin_keys, .. } = self.people(state)?;
        let id = admin_keys.id_of(signer);
        let Some((actor, members)) = actor.zip(members.as_ref()) else {
            return Ok(Ok(Acting { signer: id, user: None }));
        };
        let standing = members.standing(&id, time_ms, state)?;
        let actor = actor.parse().map_err(str::to_owned);
        // Otherwise any member could bring back another's removed user, with all that it owns.
        if let Ok(Actor::LaterKey(key)) = &actor
            && state(&user::address(key))?.is_some()
        {
            return Ok(Err(format!("{key} has been a user, so no member acts as it")));
        }
        Ok(actor.and_then(|actor: Actor| {
            Ok(Acting { signer: actor.key(), user: actor.admit((id, standing), members, admin_keys)? })
        }))
    }
}

/// The check of one batch.
struct SignerCheck<'a> {
    permissions: &'a Permissions,
    is_restricted: IsRestricted<'a>,
    time_ms: u64,
    state: ReadState<'a>,
    /// The key that was looked up last. Most batches have only one signer.
    last: Option<(PublicKey, Option<Standing>)>,
}

impl SignerCheck<'_> {
    fn of_batch_signer(&mut self, batch: &Batch) -> Result<Option<Denial>, StoreError> {
        let transaction = match batch.transactions.iter().find(|it| (self.is_restricted)(it)) {
            Some(first) => first.id,
            // Governance families are exempt because they check their own signers. No family checks the signer of an
            // empty batch, so such a batch is not exempt.
            None if batch.transactions.is_empty() => TransactionId::ZERO,
            None => return Ok(None),
        };
        let Some(restriction) = self.restriction(BATCH_SIGNER)? else { return Ok(None) };
        self.of_signer(("batch", batch.signer), None, &restriction, transaction)
    }

    fn of_transaction_signers(&mut self, batch: &Batch) -> Result<Option<Denial>, StoreError> {
        let is_restricted = self.is_restricted;
        let protocol = self.permissions.people(self.state)?.protocol;
        let has_actors = protocol.has(Rule::ActingForRoles);
        // Look up the role once for consecutive transactions of one family. Most batches have only one family.
        for run in batch.transactions.chunk_by(|a, b| a.header.family_name == b.header.family_name) {
            let role = identity::family_role(transfer::permitted_as(protocol, &run[0].header.family_name));
            let Some(restriction) = self.restriction(&role)? else { continue };
            let mut permitted = None;
            for it in run.iter().filter(|it| is_restricted(it)) {
                let actor = nonce::actor_in(&it.header.nonce).filter(|_| has_actors).map(|(actor, _)| actor);
                if permitted.replace((it.signer, actor)) != Some((it.signer, actor))
                    && let Some(denial) =
                        self.of_signer(("transaction", it.signer), actor, &restriction, it.id)?
                {
                    return Ok(Some(denial));
                }
            }
        }
        Ok(None)
    }

    fn of_signer(
        &mut self,
        (of, key): (&str, PublicKey),
        actor: Option<&str>,
        restriction: &Restriction,
        transaction: TransactionId,
    ) -> Result<Option<Denial>, StoreError> {
        let id = self.permissions.people(self.state)?.admin_keys.id_of(&key);
        // Policies judge the id. But no entry that denies a key may be evaded by acting as that key, or through it.
        let actor = actor.and_then(|text| text.parse().ok()).map(|actor: Actor| actor.key());
        let named = actor.iter().chain([&key]).filter_map(|key| restriction.filter.denial_of(key));
        let denials = named.chain([restriction.filter.rule(&id)]).filter_map(|rule| match rule {
            KeyRule::Permit => None,
            KeyRule::DenyAfter(groups) => Some(groups),
        });
        let Some(groups) = denials.min() else { return Ok(None) };
        let standing = if groups == 0 { None } else { self.standing(id)? };
        let user = standing.clone().and_then(Standing::into_user);
        if user.is_some_and(|user| restriction.filter.admits(&user, groups)) {
            return Ok(None);
        }
        let cause = match standing {
            Some(Standing::Stranger) => ": no member has enrolled it",
            Some(Standing::Lapsed(_, Lapse::Removed)) => ": its member has removed it",
            Some(Standing::Lapsed(_, Lapse::Void)) => ": the key that enrolled it is no longer a member",
            Some(Standing::Lapsed(_, Lapse::Expired)) => ": its enrolment has expired",
            Some(Standing::Member(_) | Standing::User(_)) | None => "",
        };
        let message = format!("The {of} signer {key} is not permitted by {restriction}{cause}");
        Ok(Some(Denial { transaction, message, standing }))
    }

    fn standing(&mut self, key: PublicKey) -> Result<Option<Standing>, StoreError> {
        if self.last.as_ref().is_none_or(|(last, _)| *last != key) {
            self.last = Some((key, self.permissions.standing(&key, self.time_ms, self.state)?));
        }
        Ok(self.last.as_ref().and_then(|(_, standing)| standing.clone()))
    }

    fn restriction(&self, role: &str) -> Result<Option<Arc<Restriction>>, StoreError> {
        self.permissions.roles.lock().restriction(role, self.state)
    }
}
