//! Members, their roles, and requests to become a user.

use std::io;

use dgt_api_types::KeyKind;
use ledger_types::acting::Actor;
use ledger_types::user::{check_label, check_role};
use ledger_types::{PrivateKey, PublicKey};
use txfamilies::BatchSigner;
use txfamilies::dec::AccountId;

use crate::client::Client;
use crate::error::{Error, Result};
use crate::users::EnrolmentRequest;

/// A `member` is given by its name, its id or a later admin key.
impl Client {
    /// What families see as this signer: the member's id for a later admin key, and otherwise the key itself. If
    /// `/names` is not served, that is an error, or for a [lenient](Client::lenient) client the key itself.
    pub fn id_of(&self, key: &PublicKey) -> Result<PublicKey> {
        let names = match self.names(&[*key]) {
            // A proxy may pass only some routes.
            Err(error @ Error::Http { .. })
                if error.status().is_some_and(|it| it.is_client_error())
                    && !error.is_temporary()
                    && !self.is_strict =>
            {
                Vec::new()
            }
            names => names?,
        };
        let admin = names.into_iter().find(|it| matches!(it.kind, KeyKind::Member | KeyKind::Retired));
        admin.and_then(|it| it.member).map_or(Ok(*key), |id| self.key_in("/names", &id))
    }

    /// The key that owns what a role owns. Nothing checks that a user has the role. The network needs protocol 5.
    pub fn role_key(&self, member: &str, role: &str) -> Result<PublicKey> {
        self.role_of(member, role).map(|role| role.key())
    }

    /// The account of a role, which all its users can spend from unless it was opened with other owners.
    pub fn role_account(&self, member: &str, role: &str) -> Result<AccountId> {
        self.role_key(member, role).map(|key| AccountId::of_key(&key))
    }

    /// The text of `dgt member request`, for the member's administrator. The label stays on the ledger for ever.
    pub fn enrolment_request(&self, signer: &PrivateKey, member: &str, label: &str) -> Result<String> {
        self.enrolment_request_with(signer, member, label)
    }

    /// Like [`Client::enrolment_request`], with any kind of key, such as an [`ExternalKey`](crate::ExternalKey).
    pub fn enrolment_request_with(
        &self,
        signer: &impl BatchSigner,
        member: &str,
        label: &str,
    ) -> Result<String> {
        check_label(label).map_err(|problem| self.unsigned(&problem))?;
        let (member, network) = (self.member_id(member)?, self.network_id()?);
        let old = self.at_newest().user(&signer.public_key())?;
        let request = EnrolmentRequest::sign((signer, label.to_owned()), (network, member), old.as_ref());
        request
            .map(|request| request.to_string())
            .map_err(|error| Error::Signing(io::Error::other(error.to_string())))
    }

    pub(crate) fn role_of(&self, member: &str, role: &str) -> Result<Actor> {
        check_role(role).map_err(|problem| self.unsigned(&problem))?;
        // This fails before protocol 5, where nobody could spend for the role.
        self.confirm()?;
        Ok(Actor::Role { member: self.member_id(member)?, role: role.to_owned() })
    }

    pub(crate) fn member_id(&self, member: &str) -> Result<PublicKey> {
        if let Ok(key) = member.parse() {
            return self.id_of(&key);
        }
        let node = self.status()?.node;
        if node.is_limited {
            return Err(self.unsigned(&"the token is limited to containers, and cannot look up members"));
        }
        let keys = node.members.into_iter().map(|it| self.key_in("/status", &it.key));
        // Unlike the status, these leave out a name that resembles another's.
        let mut names = self.names(&keys.collect::<Result<Vec<_>>>()?)?;
        names.retain(|it| it.kind == KeyKind::Member);
        let found = names.iter().find(|it| it.name == member).ok_or_else(|| {
            let names = Vec::from_iter(names.iter().map(|it| &it.name));
            self.unsigned(&format!("expected a member's id, or one of the names {names:?}"))
        })?;
        self.key_in("/names", &found.key)
    }

    fn key_in(&self, path: &str, text: &str) -> Result<PublicKey> {
        text.parse().map_err(|_| self.unexpected(path, "a member's key is malformed"))
    }
}
