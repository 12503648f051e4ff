//! For whom a key signs: for itself, for the member whose present admin key it is, or with `--as` for a role.

use anyhow::{Context as _, Error, Result, ensure};
use ledger_types::acting::{Actor, role_key};
use ledger_types::admin_keys::AdminKeys;
use ledger_types::proto::client as proto;
use ledger_types::user::{Group, Members, User, check_role};
use ledger_types::{NetworkId, PublicKey, Rule, Signature, nonce};
use txfamilies::dec::AccountId;
use txfamilies::{BatchSigner, UnsignedTransaction};

use crate::connection::client::Connection;
use crate::connection::settings::require_rule;
use crate::parties::departed::Departed;
use crate::parties::member_ids::admin_keys;
use crate::parties::{names, users};
use dgt::home::keys::{is_public_file, read_public};
use dgt::home::signing_key::SigningKey;
use dgt_client::AgentError;

/// The key of `member:NAME:ROLE`, or `None` for a text that is no group.
pub(crate) fn role_named(node: &Connection, text: &str) -> Result<Option<PublicKey>> {
    let Some(Group { member, role }) = names::group(node, text)? else { return Ok(None) };
    let (member, role) = member.zip(role).with_context(|| {
        format!("{text:?} is a group, not a single member's role. A group can only be a container's writer. Write a \
             role as member:NAME:ROLE")
    })?;
    require_rule(node, Rule::ActingForRoles, "a role that owns something needs")?;
    Ok(Some(role_key(&member, &role)))
}

/// Like [`role_named`], for one that is about to get something. Under a mistyped role, nobody would look for it.
pub(crate) fn receiving_role(node: &Connection, text: &str) -> Result<Option<PublicKey>> {
    let (Some(key), Some(group)) = (role_named(node, text)?, names::group(node, text)?) else {
        return Ok(None);
    };
    if names::lacks_users(node, &group, u64::MAX)? {
        let message = format!(
            "{text} has no user, so nothing was sent. `dgt member users` lists the roles; to create a role, enrol a \
             user with that role first"
        );
        return Err(Departed { account: AccountId::of_key(&key), message }.into());
    }
    Ok(Some(key))
}

/// Whom the value of `--as` names for the signer `id`. Nothing checks that the signer may act for it.
fn actor_named(
    node: &Connection,
    text: &str,
    id: PublicKey,
    (members, admin_keys): (&Members, &AdminKeys),
) -> Result<Actor> {
    Ok(match names::group(node, text)? {
        Some(Group { member: Some(member), role: Some(role) }) => Actor::Role { member, role },
        None if is_public_file(text, "".as_ref()) => Actor::LaterKey(read_public(text.as_ref())?),
        None if let Ok(key) = text.parse() => Actor::LaterKey(key),
        _ => {
            check_role(text).map_err(Error::msg).with_context(|| format!("--as {text:?}"))?;
            // A former member that another has enrolled still has its own roles.
            let record = users::record(node, &id)?
                .filter(|user| user.roles.contains(text) || !admin_keys.is_in_a_line(&id));
            ensure!(
                !members.0.contains(&id),
                "an admin key has no roles; sign with the key of a user who has the role {text}"
            );
            Actor::Role { member: record.map_or(id, |it| it.member), role: text.to_owned() }
        }
    })
}

/// The library's signer for a key, and for the value of `--as`. Unlike [`Signer::new`], it accepts a user that was removed,
/// who must still learn what has become of its writes.
pub(crate) fn library_signer(
    node: &Connection,
    key: SigningKey,
    acting: Option<&str>,
) -> Result<dgt_client::Signer> {
    let client = node.client()?;
    // A node that is behind would name another signer, whose idempotency keys are all unused.
    let fresh = &Connection::of(&client.fresh());
    let admin_keys = admin_keys(fresh)?;
    let id = admin_keys.id_of(&key.public_key());
    let actor = match acting {
        Some(text) => Some(actor_named(fresh, text, id, (&users::members(fresh)?, &admin_keys))?),
        None => None,
    };
    Ok(client.signer_seen_as(key, actor.as_ref().map_or(id, Actor::key), actor))
}

/// A key, and for whom its transactions act.
#[derive(Clone)]
pub(crate) struct Signer {
    pub(crate) key: SigningKey,
    /// What families and contracts see as the signer.
    pub(crate) seen: PublicKey,
    /// The user behind that, if it is a role's key.
    pub(crate) user: Option<User>,
    actor: Option<(NetworkId, Actor)>,
}

impl Signer {
    pub(crate) fn known_as(seen: PublicKey, key: SigningKey) -> Self {
        Self { key, seen, user: None, actor: None }
    }

    /// `acting` is the value of `--as`.
    pub(crate) fn new(node: &Connection, key: SigningKey, acting: Option<&str>) -> Result<Self> {
        let admin_keys = admin_keys(node)?;
        let id = admin_keys.id_of(&key.public_key());
        let Some(text) = acting else { return Ok(Self::known_as(id, key)) };
        require_rule(node, Rule::ActingForRoles, "--as needs")?;
        let members = users::members(node)?;
        let standing = members.standing(&id, node.now_ms()?, |address| node.state(address))?;
        let actor = actor_named(node, text, id, (&members, &admin_keys))?;
        let roles = standing.clone().into_user().map(|user| Vec::from_iter(user.roles).join(", "));
        let hint = roles
            .filter(|it| !it.is_empty())
            .map(|it| format!(" (this key's roles: {it})"))
            .unwrap_or_default();
        let user = actor
            .admit((id, standing), &members, &admin_keys)
            .map_err(Error::msg)
            .with_context(|| format!("nothing was sent{hint}"))?;
        // The ledger lets any key that is no member act for roles of its own, but a stranger never means that.
        let is_own = matches!(actor, Actor::Role { member, .. } if member == id);
        ensure!(
            !is_own
                || admin_keys.is_in_a_line(&id)
                || crate::parties::holders::record_of(node, &id)?.is_some()
                || text.starts_with(Group::PREFIX),
            "nothing was sent: the key {id} is not a user, so it has no role {text}"
        );
        Ok(Self { key, seen: actor.key(), user, actor: Some((node.network_id()?, actor)) })
    }

    pub(crate) fn actor(&self) -> Option<&Actor> {
        self.actor.as_ref().map(|(_, actor)| actor)
    }
}

impl BatchSigner for Signer {
    type Error = AgentError;

    fn public_key(&self) -> PublicKey {
        self.key.public_key()
    }

    fn try_sign(&self, message: &[u8]) -> Result<Signature, AgentError> {
        self.key.try_sign(message)
    }

    fn sign_transaction(
        &self,
        transaction: &UnsignedTransaction,
        batcher: &PublicKey,
    ) -> Result<proto::Transaction, AgentError> {
        let Some((network, actor)) = &self.actor else {
            return self.key.sign_transaction(transaction, batcher);
        };
        let nonce = nonce::acting_as(*network, actor, &transaction.nonce);
        self.key.sign_transaction(&transaction.clone().with_nonce(nonce), batcher)
    }
}
