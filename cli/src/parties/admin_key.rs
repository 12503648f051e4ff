//! The key with which a member signs changes to the network.

use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, bail};
use clap::Args;
use ledger_types::PrivateKey;
use ledger_types::signature::Curve;

use crate::connection::client::Connection;
use crate::connection::signing_network::check_network;
use crate::local::own_node::{Naming, OwnNode};
use crate::parties::member_ids::admin_keys;
use dgt::home::Home;
use dgt::home::keys::{ADMIN, KeyFiles, read_pair};
use dgt::home::signing_key::SigningKey;

const DEFAULT_HOME: &str = "dgt_clust/c1/dgt1";

#[derive(Debug, Args)]
pub(crate) struct AdminKey {
    /// The private key file [default: keys/admin.priv in the node's folder].
    #[arg(long, value_name = "FILE")]
    key: Option<PathBuf>,
    /// The node's folder. The default folder is also searched for in the parent folder.
    #[arg(long, env = "DGT_HOME", default_value = DEFAULT_HOME, value_name = "DIR")]
    home: PathBuf,
}

impl AdminKey {
    /// The key in the node's folder, for a command whose `--key` means another key.
    pub(crate) fn of_own_node() -> Self {
        let named = OwnNode::noted().filter(|node| node.naming != Naming::Nothing);
        Self { key: None, home: named.map_or_else(|| DEFAULT_HOME.into(), |node| node.home.path().into()) }
    }

    /// Whoever starts a node, makes a contract's project beside it and enters that, is one folder below the node.
    fn folder(&self) -> PathBuf {
        let above = Path::new("..").join(DEFAULT_HOME);
        let is_above = self.home == Path::new(DEFAULT_HOME) && !self.home.exists() && above.exists();
        if is_above { above } else { self.home.clone() }
    }

    pub(crate) fn path(&self) -> Result<PathBuf> {
        match &self.key {
            Some(path) => Ok(path.clone()),
            None => Ok(KeyFiles::new(&Home::new(&self.folder())?.keys(), "admin").private),
        }
    }

    /// Reads the user's private key. Fails unless it signs for one of the `authorized` ids, and may sign for the node's
    /// network.
    pub(crate) fn among(&self, node: &Connection, authorized: &[String], action: &str) -> Result<SigningKey> {
        let (path, admin_keys) = (self.path()?, admin_keys(node)?);
        if !path.exists() {
            bail!("{} does not exist. Pass the file of an authorized key with --key", path.display());
        }
        let (key, is_assumed) = read_pair(&path, ADMIN)?;
        let public = key.public_key();
        // Without a .pub file the curve is unknown, so also try ed25519, which earlier versions used for this key.
        let secret = key.secret().filter(|_| is_assumed);
        let earlier = secret.and_then(|key| PrivateKey::from_bytes(Curve::Ed25519, *key.secret_bytes()).ok());
        let earlier = earlier.map(SigningKey::Secret);
        if admin_keys.is_retired(&public) {
            let present = admin_keys.present(&admin_keys.id_of(&public));
            bail!(
                "{}: this admin key was replaced. Pass the file of the current admin key, {present}, with --key",
                path.display()
            );
        }
        let is_authorized =
            |key: &SigningKey| authorized.contains(&admin_keys.id_of(&key.public_key()).to_string());
        let key = [Some(key), earlier].into_iter().flatten().find(is_authorized).with_context(|| {
            let path = path.display();
            let authorized = authorized.join(", ");
            let id = admin_keys.id_of(&public);
            let public =
                if id == public { public.to_string() } else { format!("{public}, which signs as {id},") };
            format!("{path}: the key {public} is not authorized to {action}; authorized keys: {authorized}")
        })?;
        check_network(node, &key.public_key())?;
        Ok(key)
    }
}
