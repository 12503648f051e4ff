//! Flags of the commands that sign a batch with a client's key and post it.

use std::path::{Path, PathBuf};

use anyhow::Result;
use clap::Args;
use dgt_client::{Client, Error};
use ledger_types::signature::Curve;

use crate::ask::{has_person, tell};
use crate::connection::client::Connection;
use crate::connection::signing_network::{check_network, require_pin};
use crate::local::default_key;
use crate::outcome::{RefusalCode, refusal};
use crate::parties::acting::{Signer, library_signer};
use dgt::home::keys::{generate, read_private};
use dgt::home::signing_key::SigningKey;

#[derive(Debug, Args)]
pub(crate) struct Signing {
    #[command(flatten)]
    pub(crate) connection: Connection,
    /// The private key file [default: ~/.dgt/keys/default.priv].
    #[arg(long, value_name = "FILE")]
    pub(crate) key: Option<PathBuf>,
    /// Act for a role of your member, such as treasurer. With an admin key, you can instead name a later admin key of
    /// the same member.
    #[arg(long = "as", value_name = "ROLE")]
    acting: Option<String>,
    /// Wait up to this many seconds for the batch to be committed; with 0, return as soon as the node has accepted the
    /// batch.
    #[arg(long, default_value_t = 30, value_name = "SECONDS")]
    pub(crate) wait: u64,
}

impl Signing {
    pub(crate) fn signer(&self) -> Result<Signer> {
        self.signer_at(&self.connection)
    }

    /// The signer of a command that works under any protocol, because it stops a payment. All other signers
    /// [require the protocol of writes](require_write_protocol).
    pub(crate) fn signer_for_any_protocol(&self) -> Result<Signer> {
        require_pin(&self.connection.client()?)?;
        let signer = self.signer_for_simulation()?;
        check_network(&self.connection, &signer.key.public_key())?;
        Ok(signer)
    }

    /// For a command that signs nothing, and so works on any network.
    pub(crate) fn signer_for_simulation(&self) -> Result<Signer> {
        Signer::new(&self.connection, client_key(self.key.as_deref())?, self.acting.as_deref())
    }

    /// For a command that only reads or stops something, before it builds a signer: see [`existing_client_key`].
    pub(crate) fn require_existing_key(&self) -> Result<()> {
        if self.key.is_some() || default_key::files().is_ok_and(|files| files.private.exists()) {
            return Ok(());
        }
        existing_client_key(None).map(drop)
    }

    /// For a command that needs no member's id.
    pub(crate) fn signer_without_id(&self) -> Result<Signer> {
        match self.acting {
            Some(_) => self.signer(),
            None => self.key_for_writes(&self.connection).map(|key| Signer::known_as(key.public_key(), key)),
        }
    }

    /// Also returns the public key of `--key`.
    pub(crate) fn library_signer_at(
        &self,
        node: &Connection,
    ) -> Result<(dgt_client::Signer, ledger_types::PublicKey)> {
        let key = self.key_for_writes(node)?;
        let user = key.public_key();
        Ok((library_signer(node, key, self.acting.as_deref())?, user))
    }

    pub(crate) fn signer_at(&self, node: &Connection) -> Result<Signer> {
        Signer::new(node, self.key_for_writes(node)?, self.acting.as_deref())
    }

    fn key_for_writes(&self, node: &Connection) -> Result<SigningKey> {
        let key = client_key(self.key.as_deref())?;
        require_write_protocol(node)?;
        check_network(node, &key.public_key())?;
        Ok(key)
    }
}

/// The network's protocol is too old for writes. This hides the library's error from the code that takes any such error
/// for a failed request, after which the outcome may be unknown.
#[derive(Debug, thiserror::Error)]
#[error("nothing was sent: {0}")]
pub(crate) struct ProtocolTooOld(Error);

/// The one check of the protocol for writes. [`Signing`] makes it for a client's key. A command that signs with an admin
/// key calls it itself, unless it votes or removes a user.
pub(crate) fn require_write_protocol(node: &Connection) -> Result<()> {
    require_pin(&node.client()?)?;
    node.ask(Client::require_write_protocol).map_err(|error| match error.downcast_ref() {
        Some(&Error::Unsupported { protocol, needed, feature }) => {
            ProtocolTooOld(Error::Unsupported { protocol, needed, feature }).into()
        }
        _ => error,
    })
}

/// The key in this file, or else the default one. If that is missing, a person at a terminal gets a new one.
pub(crate) fn client_key(path: Option<&Path>) -> Result<SigningKey> {
    if path.is_some() || !has_person() {
        return existing_client_key(path);
    }
    let files = default_key::files()?;
    if let Some(key) = files.read(Curve::Ed25519)? {
        return Ok(key);
    }
    let key = generate(Curve::Ed25519)?;
    files.write(&key, false)?;
    tell(format_args!("created a new key: {}", files.private.display()));
    Ok(key)
}

/// Like [`client_key`], but nobody gets a new key. Its ids would all be unused, whatever the intended key has done.
pub(crate) fn existing_client_key(path: Option<&Path>) -> Result<SigningKey> {
    if let Some(path) = path {
        return read_private(path, Curve::Ed25519);
    }
    let problem = match default_key::files() {
        Ok(files) => match files.read(Curve::Ed25519)? {
            Some(key) => return Ok(key),
            None => format!("{} does not exist", files.private.display()),
        },
        Err(_) => "this user has no home folder with a default key".to_owned(),
    };
    Err(refusal(
        RefusalCode::Usage,
        format_args!("{problem}. Pass your key's file with --key, or create a new key with `dgt keygen`"),
    ))
}
