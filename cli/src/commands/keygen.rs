//! `dgt keygen`.

use std::io::Write;
use std::path::{Path, PathBuf};

use anyhow::{Result, bail, ensure};
use clap::{Args, ValueEnum};
use ledger_types::PublicKey;
use ledger_types::signature::Curve;

use crate::ask::{confirm_or_refuse, has_person, tell};
use crate::output::printable;
use dgt::home::keys::{KeyFiles, client_folder, generate, read_pair, read_private};
use dgt::home::signing_key::SigningKey;
use dgt_client::AgentKey;

#[derive(Debug, Args)]
pub(super) struct Keygen {
    /// The key's name.
    #[arg(default_value = "default")]
    name: String,
    /// The folder for the private and public key files [default: ~/.dgt/keys].
    #[arg(long, value_name = "DIR")]
    key_dir: Option<PathBuf>,
    /// The signature scheme; Sawtooth clients use secp256k1 [default: ed25519, or that of an existing key].
    #[arg(long, value_enum)]
    key_type: Option<KeyType>,
    /// Instead of generating a private key, copy the one in this file, such as a key from OpenSSL or ssh-keygen.
    #[arg(long, value_name = "FILE", conflicts_with = "agent")]
    from: Option<PathBuf>,
    /// Instead of generating a private key, refer to a key in the ssh-agent or dgt-hsm at this socket.
    #[arg(long, value_name = "SOCKET")]
    agent: Option<PathBuf>,
    /// Select the agent's key by its comment, label or public key [default: the agent's only key, or else NAME].
    #[arg(long, value_name = "KEY", requires = "agent")]
    agent_key: Option<String>,
    /// Replace existing files.
    #[arg(long)]
    force: bool,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
enum KeyType {
    Ed25519,
    Secp256k1,
}

impl Keygen {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<()> {
        if self.name.is_empty() || self.name.contains(['/', '\0']) || self.name.starts_with('.') {
            bail!(
                "{:?} is not a valid key name: it must not be empty, contain a slash or begin with a dot",
                self.name
            );
        }
        let curve = self.key_type.map(|key_type| match key_type {
            KeyType::Ed25519 => Curve::Ed25519,
            KeyType::Secp256k1 => Curve::Secp256k1,
        });
        let folder = self.key_dir.clone().map_or_else(client_folder, Ok)?;
        let files = KeyFiles::new(&folder, &self.name);
        // A first start makes this key too, so a script cannot know whether it exists.
        let wants_any_default = self.name == "default"
            && self.key_dir.is_none()
            && (curve, &self.from, &self.agent, self.force) == (None, &None, &None, false);
        if wants_any_default && let Some(key) = files.read(Curve::Ed25519)? {
            tell("note: the default key exists, and is kept; use --force to replace it");
            return print(out, &files, &key);
        }
        let key = match (&self.agent, &self.from) {
            (Some(socket), _) => SigningKey::Agent(self.key_at(&std::path::absolute(socket)?, curve)?),
            (None, Some(file)) => key_in(file, curve)?,
            (None, None) => generate(curve.unwrap_or(Curve::Ed25519))?,
        };
        self.check_vote_key(&folder, &files)?;
        files.write(&key, self.force)?;
        print(out, &files, &key)
    }

    /// The committee knows a node's vote key, so a node whose key is simply replaced cannot vote again.
    fn check_vote_key(&self, folder: &Path, files: &KeyFiles) -> Result<()> {
        if self.name != "vote" || !files.private.exists() || !folder.join("vote-generation").exists() {
            return Ok(());
        }
        let problem = format!(
            "{} exists, and is the vote key of a node. If the file were replaced, the node could no longer vote; to \
             change the key, use `dgt rotate`",
            files.private.display()
        );
        ensure!(self.force, problem);
        if has_person() {
            confirm_or_refuse(&format!("{problem}.\nDestroy this key?"), "nothing was changed")?;
        }
        Ok(())
    }

    /// Chooses one of an agent's keys, and tests it.
    fn key_at(&self, socket: &Path, curve: Option<Curve>) -> Result<AgentKey> {
        let mut offered = AgentKey::offered_at(socket)?;
        offered.retain(|(key, _)| curve.is_none_or(|curve| key.curve() == curve));
        let curves = curve.map_or_else(|| "ed25519 or secp256k1".to_owned(), |curve| curve.to_string());
        ensure!(!offered.is_empty(), "the agent at {} has no {curves} key", socket.display());
        let wanted = self.agent_key.as_ref().unwrap_or(&self.name);
        let is_wanted = |(key, comment): &&(PublicKey, String)| {
            (self.agent_key.is_none() && offered.len() == 1)
                || comment == wanted
                || key.to_string().eq_ignore_ascii_case(wanted)
        };
        let [(public, _)] = Vec::from_iter(offered.iter().filter(is_wanted))[..] else {
            let line = |(key, comment): &(PublicKey, String)| format!("\n  {key} {}", printable(comment));
            let keys: String = offered.iter().map(line).collect();
            bail!(
                "{wanted:?} does not name exactly one key of the agent. Pass one of the following keys with \
                 --agent-key:{keys}"
            );
        };
        let key = AgentKey::with_public_key(*public, socket)?;
        key.connect()?;
        Ok(key)
    }
}

fn print(out: &mut dyn Write, files: &KeyFiles, key: &SigningKey) -> Result<()> {
    writeln!(out, "private key: {}", files.private.display())?;
    writeln!(out, "public key:  {}", files.public.display())?;
    Ok(writeln!(out, "{}", key.public_key())?)
}

/// A secret in hex has no curve of its own, so the user may name it.
fn key_in(file: &Path, curve: Option<Curve>) -> Result<SigningKey> {
    let Some(curve) = curve else { return read_private(file, Curve::Ed25519) };
    let (key, _) = read_pair(file, curve)?;
    let found = key.public_key().curve();
    ensure!(found == curve, "the key in {} is {found}, not {curve}. Leave out --key-type", file.display());
    Ok(key)
}
