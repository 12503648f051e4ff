//! Reads a node's keys, and creates the keys of a new node.

use anyhow::Result;
use ledger_types::signature::Curve;
use ledger_types::topology::NetKey;
use ledger_types::{PrivateKey, PublicKey, VoteKey};
use txfamilies::BatchSigner;

use crate::home::Home;
use crate::home::keys::{ADMIN, KeyFiles, generate};
use crate::home::member::Member;
use crate::home::refusal::{Refusal, Subject};
use crate::home::signing_key::SigningKey;
use crate::home::unused;
use crate::reason::reason;

const PUT_BACK: &str =
    "put it back from your copy of the keys: a new key would make this node a different validator";

/// All keys of a node. The node may be new, so some of them may not be on disk yet.
pub struct NewNode {
    pub vote: SigningKey,
    pub net: SigningKey,
    /// The key used to vote on changes to the network's settings.
    pub admin: SigningKey,
    /// The names of the keys that are missing from the node's folder.
    missing: Vec<&'static str>,
}

impl NewNode {
    /// Reads the existing keys, and creates the missing keys in memory.
    ///
    /// # Errors
    /// Fails if a key is invalid, or if the node has run before and its vote key or net key is missing.
    pub fn read_or_make(home: &Home) -> Result<Self, Refusal> {
        let mut missing = Vec::new();
        let has_lived = unused::has_ledger(&home.data()) || home.vote_generation_file().exists();
        let mut read_or_make = |name, found: Option<SigningKey>, curve| match found {
            Some(key) => Ok(key),
            None if has_lived && name != "admin" => Err(lacking(home, name, PUT_BACK)),
            None => {
                missing.push(name);
                generate(curve).map_err(|error| unreadable(home, &error))
            }
        };
        let admin = KeyFiles::new(&home.keys(), "admin").read(ADMIN);
        let admin = admin.map_err(|error| unreadable(home, &error))?;
        Ok(Self {
            vote: read_or_make("vote", read(home, "vote")?, Curve::Ed25519)?,
            net: read_or_make("net", read(home, "net")?, Curve::Ed25519)?,
            admin: read_or_make("admin", admin, ADMIN)?,
            missing,
        })
    }

    pub fn is_missing(&self, name: &str) -> bool {
        self.missing.contains(&name)
    }

    /// The public keys in the form that network files use.
    pub fn public(&self) -> Result<(VoteKey, NetKey), Refusal> {
        Ok((VoteKey(ed25519(&self.vote)?), NetKey(ed25519(&self.net)?)))
    }

    pub fn member(&self, name: &str) -> Result<Member, Refusal> {
        let (vote_key, net_key) = self.public()?;
        Ok(Member::new(name, vote_key, net_key, &self.admin.public_key()))
    }

    /// Writes the key files that are missing from the folder.
    ///
    /// # Errors
    /// Fails if a write fails, or if a key file that was missing when the keys were read has since been created.
    pub fn write(&self, home: &Home) -> Result<()> {
        // After an interruption, a vote key without an admin key would look like that of another network's node.
        for (name, key) in [("admin", &self.admin), ("vote", &self.vote), ("net", &self.net)] {
            if self.is_missing(name) {
                KeyFiles::new(&home.keys(), name).write(key, false)?;
            }
        }
        Ok(())
    }
}

/// Reads the vote or net key, if it exists.
pub fn read(home: &Home, name: &str) -> Result<Option<SigningKey>, Refusal> {
    let key = KeyFiles::new(&home.keys(), name).read_of(Curve::Ed25519);
    let key = key.map_err(|error| unreadable(home, &error))?;
    key.as_ref().map(ed25519).transpose()?;
    key.as_ref().filter(|_| name == "net").map(|key| net_secret(home, key)).transpose()?;
    Ok(key)
}

/// Reads the vote or net key, and fails if it is missing. A node that belongs to a network needs both.
pub fn read_needed(home: &Home, name: &str) -> Result<SigningKey, Refusal> {
    let fix = || {
        format!(
            "{PUT_BACK}. If you have a key bundle, run `dgt keys import`. For a new node, create keys with `dgt \
             init`, and then create a network file that lists those keys. To run a replica, which needs no keys, \
             pass --follow SOURCE"
        )
    };
    read(home, name)?.ok_or_else(|| lacking(home, name, fix()))
}

fn lacking(home: &Home, name: &str, fix: impl Into<String>) -> Refusal {
    let path = KeyFiles::new(&home.keys(), name).private;
    Refusal::new(Subject::Keys, format!("{} is missing", path.display()), fix)
}

/// Builds the [`Refusal`] for an invalid or unreadable key file.
pub fn unreadable(home: &Home, error: &anyhow::Error) -> Refusal {
    let fix = home.fix_for_access(error);
    let fix =
        fix.unwrap_or_else(|| "restore both files of the key pair from your copy of the keys".to_owned());
    Refusal::new(Subject::Keys, reason(error), fix)
}

/// The secret of the net key, which the handshake of the links needs.
pub fn net_secret(home: &Home, key: &SigningKey) -> Result<PrivateKey, Refusal> {
    key.secret().cloned().ok_or_else(|| {
        let path = KeyFiles::new(&home.keys(), "net").private;
        let what = format!(
            "{} refers to a signing agent, but the net key cannot be kept in an agent",
            path.display()
        );
        Refusal::new(Subject::Keys, what, "replace that file with the net key's private key file")
    })
}

pub fn ed25519(key: &impl BatchSigner) -> Result<[u8; 32], Refusal> {
    match key.public_key() {
        PublicKey::Ed25519(bytes) => Ok(bytes),
        other => {
            let what =
                format!("{other} is a {} key, but the keys of a node must be ed25519 keys", other.curve());
            Err(Refusal::new(Subject::Keys, what, "put this node's own vote and net keys in its keys folder"))
        }
    }
}
