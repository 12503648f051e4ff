//! Finds who pays for a batch, so that nobody can shift cost to another member (B5).
//!
//! The payer follows from the batch's [`Origin`] and from the state of the block's parent, so all nodes agree on it.
//!
//! | the signer is | the payer is |
//! |---|---|
//! | an admin key of a member, present or replaced | that member |
//! | a user of a member | that member |
//! | a validator's vote key, and the batch is governance | the validators |
//! | any other key | the shared payer |
//!
//! - Only the keys that vote on settings are members. Any key can write a member's record, so records do not count.
//! - A key becomes a user or an admin key only by its own signature, so nobody can claim another's key.
//! - A removed or expired user costs its member for [`GRACE_MS`] longer. A member therefore cannot post batches and then
//!   disown them, and a stolen key cannot drain its former member's budget for ever.
//! - Anybody can post a rejected batch again, so the shared payer pays for every rejection but the first.
//!
//! The answers are cached until a block changes a user or one of the settings that name keys.

use std::collections::{BTreeMap, HashMap};
use std::sync::{Arc, OnceLock};

use bytes::Bytes;
use ledger::Reader;
use ledger::execute::{BatchKind, Charge, Executed, Origin, Verdict};
use ledger::store::StoreError;
use ledger_types::admin_keys::AdminKeys;
use ledger_types::user::{self, Members, UserRecord, hex_key};
use ledger_types::{Address, Batch, Protocol, PublicKey, Rule, setting};
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use txfamilies::topology::Membership;

/// Longer than a batch normally waits in the pool.
pub(super) const GRACE_MS: u64 = 600_000;
/// The cache is emptied when it reaches this many keys.
const CACHED_KEYS: usize = 50_000;
const SETTINGS: [&str; 4] =
    [setting::AUTHORIZED_KEYS, setting::ADMIN_KEYS, setting::TOPOLOGY, setting::PROTOCOL];
/// The bytes of [`user::NAMESPACE`].
const USERS: [u8; 3] = [0x00, 0xd0, 0x02];

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Payer {
    /// With the member's id.
    Member(#[serde(with = "hex_key")] PublicKey),
    /// For the declarations that vote keys sign.
    Validators,
    /// For all keys without a member.
    Shared,
    /// For a rejected batch that this node has not seen. [`Payers::of`] never returns it.
    Unknown,
}

/// Resolves signers as of the newest block that was charged.
pub(crate) struct Payers {
    reader: Reader,
    settings: [Address; SETTINGS.len()],
    /// That block's height, and what has been read since the last block that changed a payer.
    known: Mutex<(u64, Arc<Cache>)>,
}

#[derive(Default)]
struct Cache {
    keys: OnceLock<NetworkKeys>,
    /// `None` for a key that is no user of a present member.
    users: Mutex<HashMap<PublicKey, Option<Enrolment>>>,
}

/// The keys that the settings name.
struct NetworkKeys {
    members: Members,
    admin_keys: AdminKeys,
    has_users: bool,
    /// The validators' names by their vote keys, including those of validators that are about to join.
    validators: BTreeMap<PublicKey, String>,
}

#[derive(Clone, Copy)]
struct Enrolment {
    member: PublicKey,
    /// The last time at which the member pays for the key.
    until_ms: u64,
}

/// The payers in one version of the state.
struct Lookup<'a> {
    reader: &'a Reader,
    height: u64,
    cache: Arc<Cache>,
}

impl Payers {
    pub(crate) fn new(reader: Reader) -> Self {
        let height = reader.head().height;
        Self::after(reader, height)
    }

    /// The payers of the block that follows `height`.
    pub(super) fn after(reader: Reader, height: u64) -> Self {
        Self { reader, settings: SETTINGS.map(setting::address), known: Mutex::new((height, Arc::default())) }
    }

    /// Who would pay for the batch in the next block. Does not verify signatures, so charge nothing on this basis.
    pub(crate) fn of(&self, batch: &Batch, now_ms: u64) -> Result<Payer, StoreError> {
        self.lookup().payer(Origin::of(batch), now_ms)
    }

    /// The id of the member that pays for a key's batches.
    pub(crate) fn member_of(&self, signer: PublicKey, now_ms: u64) -> Result<Option<PublicKey>, StoreError> {
        match self.lookup().payer(Origin { kind: BatchKind::Other, signer }, now_ms)? {
            Payer::Member(id) => Ok(Some(id)),
            Payer::Validators | Payer::Shared | Payer::Unknown => Ok(None),
        }
    }

    /// The ids of the present members.
    pub(crate) fn members(&self) -> Result<Vec<PublicKey>, StoreError> {
        Ok(self.lookup().keys()?.members.0.iter().copied().collect())
    }

    /// A user's label, or a validator's name.
    pub(super) fn label(&self, signer: &PublicKey) -> Result<Option<String>, StoreError> {
        let lookup = self.lookup();
        match lookup.keys()?.validators.get(signer) {
            Some(name) => Ok(Some(name.clone())),
            None => Ok(lookup.user(signer)?.map(|record| record.label)),
        }
    }

    /// Pairs each charge of the next block with its payer.
    pub(super) fn assign(
        &self,
        charges: impl Iterator<Item = Charge>,
        time_ms: u64,
    ) -> Result<Vec<(Payer, Charge)>, StoreError> {
        let lookup = self.lookup();
        let with_payer = |charge: Charge| {
            let payer = match (charge.origin, charge.verdict) {
                (None, _) => Payer::Unknown,
                (Some(_), Verdict::RejectedAgain) => Payer::Shared,
                (Some(origin), _) => lookup.payer(origin, time_ms)?,
            };
            Ok((payer, charge))
        };
        charges.map(with_payer).collect()
    }

    /// Moves on to the state after this block.
    pub(super) fn advance(&self, executed: &Executed) {
        let (changes, height) = (executed.changes(), executed.header().height);
        let mut first_user = Address([0; Address::LEN]);
        first_user.0[..USERS.len()].copy_from_slice(&USERS);
        let changes_payers = self.settings.iter().any(|address| changes.contains_key(address))
            || changes.range(first_user..).next().is_some_and(|(address, _)| address.0.starts_with(&USERS));
        let mut known = self.known.lock();
        let is_valid = !changes_payers && height == known.0 + 1;
        *known = (height, if is_valid { known.1.clone() } else { Arc::default() });
    }

    fn lookup(&self) -> Lookup<'_> {
        let (height, cache) = self.known.lock().clone();
        Lookup { reader: &self.reader, height, cache }
    }
}

impl Lookup<'_> {
    fn payer(&self, Origin { kind, signer }: Origin, time_ms: u64) -> Result<Payer, StoreError> {
        let keys = self.keys()?;
        let id = keys.admin_keys.id_of(&signer);
        if keys.members.0.contains(&id) {
            return Ok(Payer::Member(id));
        }
        if kind == BatchKind::Governance && keys.validators.contains_key(&signer) {
            return Ok(Payer::Validators);
        }
        let enrolment = self.enrolment(&signer)?.filter(|enrolment| time_ms <= enrolment.until_ms);
        Ok(enrolment.map_or(Payer::Shared, |enrolment| Payer::Member(enrolment.member)))
    }

    fn enrolment(&self, key: &PublicKey) -> Result<Option<Enrolment>, StoreError> {
        if let Some(known) = self.cache.users.lock().get(key) {
            return Ok(*known);
        }
        let members = &self.keys()?.members;
        let record = self.user(key)?.filter(|record| members.0.contains(&record.member));
        let enrolment = record.map(|record| self.enrolment_in(&record)).transpose()?;
        let mut users = self.cache.users.lock();
        if users.len() >= CACHED_KEYS {
            users.clear();
        }
        users.insert(*key, enrolment);
        Ok(enrolment)
    }

    fn enrolment_in(&self, record: &UserRecord) -> Result<Enrolment, StoreError> {
        let mut end_ms = record.expires_ms.unwrap_or(u64::MAX);
        if record.removed {
            // A removal is a record's last change. One that lies below the node's base counts as long ago.
            let removal = self.reader.revision(&user::address(&record.key), self.height)?;
            let header = removal.map(|removal| self.reader.header(removal.height)).transpose()?.flatten();
            end_ms = end_ms.min(header.map_or(0, |header| header.time_ms));
        }
        Ok(Enrolment { member: record.member, until_ms: end_ms.saturating_add(GRACE_MS) })
    }

    fn user(&self, key: &PublicKey) -> Result<Option<UserRecord>, StoreError> {
        if !self.keys()?.has_users {
            return Ok(None);
        }
        Ok(self.state(&user::address(key))?.and_then(|value| UserRecord::decode(&value)))
    }

    fn keys(&self) -> Result<&NetworkKeys, StoreError> {
        if let Some(keys) = self.cache.keys.get() {
            return Ok(keys);
        }
        let [members, admin_keys, topology, protocol] =
            SETTINGS.map(|key| self.state(&setting::address(key)).map(Option::unwrap_or_default));
        let members = setting::value_of(setting::AUTHORIZED_KEYS, &members?).unwrap_or_default();
        let mut validators = BTreeMap::new();
        if let Some(membership) = Membership::decode(&topology?) {
            for committee in
                membership.prospects().map(|(_, next)| next).chain([membership.committee.clone()])
            {
                for (_, validator) in committee.validators() {
                    validators.insert(PublicKey::Ed25519(validator.vote_key.0), validator.name.clone());
                }
            }
        }
        let keys = NetworkKeys {
            members: Members::parse(&members),
            admin_keys: AdminKeys::read(Some(&admin_keys?)),
            has_users: Protocol::read(Some(&protocol?)).unwrap_or(Protocol::NEWEST).has(Rule::Users),
            validators,
        };
        Ok(self.cache.keys.get_or_init(|| keys))
    }

    /// If the version is pruned, the newest one is the best substitute: a key hardly ever changes its member.
    fn state(&self, address: &Address) -> Result<Option<Bytes>, StoreError> {
        match self.reader.state(address, self.height) {
            Err(StoreError::NoState { .. }) => self.reader.state_at_head(address),
            found => found,
        }
    }
}
