//! The key with which a member signs changes to the network.

use std::path::PathBuf;

use anyhow::{Context as _, Result, bail};
use clap::Args;
use ledger_types::PrivateKey;
use ledger_types::signature::Curve;

use dgt::home::Home;
use dgt::home::keys::{ADMIN, KeyFiles, read_pair};

#[derive(Debug, Args)]
pub(super) struct AdminKey {
    /// The private key file [default: keys/admin.priv in the node's folder].
    #[arg(long, value_name = "FILE")]
    key: Option<PathBuf>,
    /// The node's folder.
    #[arg(long, env = "DGT_HOME", default_value = "dgt_clust/c1/dgt1", value_name = "DIR")]
    home: PathBuf,
}

impl AdminKey {
    /// Reads the user's private key. Fails unless its public key is in `authorized`.
    pub(super) fn among(&self, authorized: &[String], action: &str) -> Result<PrivateKey> {
        let path = match &self.key {
            Some(path) => path.clone(),
            None => KeyFiles::new(&Home::new(&self.home)?.keys(), "admin").private,
        };
        if !path.exists() {
            bail!("{} does not exist; pass an authorized key's file with --key", path.display());
        }
        let (key, is_assumed) = read_pair(&path, ADMIN)?;
        let public = key.public_key();
        // Without a .pub file the curve is unknown, so also try ed25519, which earlier versions used for this key.
        let earlier = PrivateKey::from_bytes(Curve::Ed25519, *key.secret_bytes()).ok().filter(|_| is_assumed);
        let is_authorized = |key: &PrivateKey| authorized.contains(&key.public_key().to_string());
        [Some(key), earlier].into_iter().flatten().find(is_authorized).with_context(|| {
            let path = path.display();
            let authorized = authorized.join(", ");
            format!("{path}: the key {public} is not authorized to {action}; authorized keys: {authorized}")
        })
    }
}
