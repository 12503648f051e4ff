//! `dgt member init`. It never replaces a key, so it can be repeated: after an interruption, to correct an address, or
//! with a further node.

use std::fs::DirBuilder;
use std::io::Write;
use std::net::SocketAddr;
use std::os::unix::fs::DirBuilderExt as _;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, bail, ensure};
use clap::Args;
use ledger_types::PublicKey;

use dgt::config::parse_endpoint;
use dgt::home::company::{Company, CompanyNode, parse_label};
use dgt::home::key_bundle::KeyBundle;
use dgt::home::keys::{ADMIN, KeyFiles, read_public};
use dgt::home::network_file::{write_whole, write_with_mode};

#[derive(Debug, Args)]
pub(crate) struct MemberInit {
    /// The member's name. Its secrets go into the folder NAME, and its public keys into NAME.pub.
    #[arg(value_parser = parse_label)]
    name: String,
    /// A node's name, and the address at which the other members reach it. Can be repeated.
    #[arg(long = "node", required = true, num_args = 1.., value_name = "NAME=HOST:PORT", value_parser = named_address)]
    nodes: Vec<(String, String)>,
}

fn named_address(text: &str) -> Result<(String, String), String> {
    let (name, address) =
        text.split_once('=').ok_or("expected NAME=HOST:PORT, for example a1=dgt.alpha.example:8101")?;
    let address = parse_endpoint(address)?;
    match address.parse::<SocketAddr>().is_ok_and(|socket| socket.ip().is_unspecified()) {
        true => Err("peers cannot dial a wildcard; use the machine's name or IP address".to_owned()),
        false => Ok((parse_label(name.trim())?, address)),
    }
}

impl MemberInit {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<()> {
        self.check_nodes()?;
        let folder = Path::new(&self.name);
        let file = PathBuf::from(format!("{}.pub", self.name));
        let admin = KeyFiles::new(folder, "admin");
        let earlier = file.exists().then(|| Company::read(&file)).transpose();
        let earlier = earlier.with_context(|| format!("{} exists", file.display()))?;
        let kept_admin = read_admin_key(&admin)?;
        if let Some(earlier) = &earlier {
            self.check_repetition(earlier, kept_admin, &file)?;
        }
        let made = DirBuilder::new().recursive(true).mode(0o700).create(folder);
        made.with_context(|| format!("creating {}", folder.display()))?;

        let admin_key = match kept_admin {
            Some(key) => key,
            None => admin.read_or_make(ADMIN)?.0.public_key(),
        };
        let kept = |is_kept| if is_kept { " (kept)" } else { "" };
        writeln!(out, "admin key    {}{}", admin.private.display(), kept(kept_admin.is_some()))?;
        let mut nodes = Vec::new();
        for (name, address) in &self.nodes {
            let path = self.bundle_file(name);
            let is_kept = path.symlink_metadata().is_ok();
            if !is_kept {
                write_with_mode(&path, &KeyBundle::generate()?.to_toml()?, 0o600)?;
            }
            let (vote_key, net_key) = KeyBundle::read_file(&path)?.public()?;
            nodes.push(CompanyNode { name: name.clone(), address: Some(address.clone()), vote_key, net_key });
            writeln!(out, "key bundle   {}{}", path.display(), kept(is_kept))?;
        }
        for old in earlier.iter().flat_map(|earlier| &earlier.nodes) {
            if !nodes.iter().any(|node| node.name == old.name) {
                writeln!(out, "left out     {}, whose key bundle is kept", old.name)?;
            }
        }
        write_whole(&file, &Company { name: self.name.clone(), admin_key, nodes }.to_toml()?)?;
        let (name, file) = (&self.name, file.display());
        writeln!(out, "public keys  {file}\n")?;
        writeln!(out, "The folder {name} is secret, and has the only copy of these keys: back it up.")?;
        writeln!(
            out,
            "For a new network, send {file} to the member who runs `dgt genesis new --member FILE...`."
        )?;
        Ok(writeln!(
            out,
            "To join a running one: dgt deploy compose {name} --join URL --network-id ID --out site"
        )?)
    }

    fn bundle_file(&self, node: &str) -> PathBuf {
        Path::new(&self.name).join(format!("{node}.keys"))
    }

    fn check_nodes(&self) -> Result<()> {
        for (index, (name, address)) in self.nodes.iter().enumerate() {
            for (other, other_address) in &self.nodes[..index] {
                ensure!(name != other, "--node {name} appears twice");
                ensure!(
                    !address.eq_ignore_ascii_case(other_address),
                    "{other} and {name} both have the address {address}; give each node its own port"
                );
            }
        }
        Ok(())
    }

    /// Refuses to replace keys in a file that the other members may have already.
    fn check_repetition(&self, earlier: &Company, admin_key: Option<PublicKey>, file: &Path) -> Result<()> {
        let file = file.display();
        ensure!(
            admin_key == Some(earlier.admin_key),
            "{file} already exists, but {}/admin.pub does not contain the admin key that this file lists. Put the \
             original admin.pub back, or remove {file} to begin anew",
            self.name
        );
        for (name, _) in &self.nodes {
            let bundle = self.bundle_file(name);
            if earlier.nodes.iter().any(|node| node.name == *name) && !bundle.exists() {
                bail!(
                    "{file} lists the node {name}, but the node's key bundle {} is missing. Put the bundle back, or \
                     remove {file} to give {name} new keys",
                    bundle.display()
                );
            }
        }
        Ok(())
    }
}

/// The public key is enough, because its owner may keep the private one elsewhere.
fn read_admin_key(files: &KeyFiles) -> Result<Option<PublicKey>> {
    match files.public.exists() {
        true => read_public(&files.public).map(Some),
        false => Ok(files.read(ADMIN)?.map(|key| key.public_key())),
    }
}
