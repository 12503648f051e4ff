//! Flags of the commands that sign a batch with a client's key and post it.

use std::path::{Path, PathBuf};

use anyhow::Result;
use clap::Args;
use ledger_types::signature::Curve;

use crate::connection::client::Connection;
use crate::parties::acting::{Signer, library_signer};
use dgt::home::keys::{KeyFiles, client_folder, generate, read_private};
use dgt::home::signing_key::SigningKey;

#[derive(Debug, Args)]
pub(crate) struct Signing {
    #[command(flatten)]
    pub(crate) connection: Connection,
    /// The private key file [default: ~/.dgt/keys/default.priv, created if missing].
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

    /// For a command that needs no member's id, and so works through a gateway that takes only posts.
    pub(crate) fn signer_without_id(&self) -> Result<Signer> {
        match self.acting {
            Some(_) => self.signer(),
            None => client_key(self.key.as_deref()).map(|key| Signer::known_as(key.public_key(), key)),
        }
    }

    /// Also returns the public key of `--key`.
    pub(crate) fn library_signer_at(
        &self,
        node: &Connection,
    ) -> Result<(dgt_client::Signer, ledger_types::PublicKey)> {
        let key = client_key(self.key.as_deref())?;
        let user = key.public_key();
        Ok((library_signer(node, key, self.acting.as_deref())?, user))
    }

    pub(crate) fn signer_at(&self, node: &Connection) -> Result<Signer> {
        Signer::new(node, client_key(self.key.as_deref())?, self.acting.as_deref())
    }
}

/// The key in this file, or else the default one, which is created if it is missing.
pub(crate) fn client_key(path: Option<&Path>) -> Result<SigningKey> {
    if let Some(path) = path {
        return read_private(path, Curve::Ed25519);
    }
    let files = KeyFiles::new(&client_folder()?, "default");
    if let Some(key) = files.read(Curve::Ed25519)? {
        return Ok(key);
    }
    let key = generate(Curve::Ed25519)?;
    files.write(&key, false)?;
    eprintln!("created a new key: {}", files.private.display());
    Ok(key)
}
