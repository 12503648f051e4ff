//! `dgt init`.

use std::io::Write;
use std::path::PathBuf;

use anyhow::{Context as _, Result, bail};
use clap::Args;

use dgt::config::template;
use dgt::home::Home;
use dgt::home::member::Member;
use dgt::home::network_file;
use dgt::home::node_keys::NewNode;

#[derive(Debug, Args)]
pub(super) struct Init {
    /// The node's folder.
    #[arg(long, env = "DGT_HOME", default_value = "dgt_clust/c1/dgt1", value_name = "DIR")]
    home: PathBuf,
    /// The node's name in the network file [default: the name of the node's folder].
    #[arg(long)]
    name: Option<String>,
    /// Replace an existing settings file. Keys are never replaced.
    #[arg(long)]
    force: bool,
}

impl Init {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<()> {
        let home = Home::new(&self.home)?;
        let settings = home.settings_file();
        if settings.exists() && !self.force {
            bail!("{} already exists; use --force to replace it", settings.display());
        }
        let keys = NewNode::read_or_make(&home)?;
        let name = self.name.or_else(|| Some(home.path().file_name()?.to_str()?.to_owned()));
        let name = name.context("cannot derive a node name from the folder; set one with --name")?;
        let member = keys.member(&name)?;
        home.create()?;
        keys.write(&home)?;
        let member_file = Member::file(&home, &name);
        network_file::write_whole(&member_file, &member.to_toml()?)?;
        network_file::write_whole(&settings, &template())?;
        writeln!(out, "settings  {}", settings.display())?;
        writeln!(out, "keys      {}", home.keys().display())?;
        for (name, key) in [("vote", &keys.vote), ("net", &keys.net), ("admin", &keys.admin)] {
            let kept = if keys.is_missing(name) { "" } else { " (kept)" };
            writeln!(out, "{name:<9} {}{kept}", key.public_key())?;
        }
        let folder = self.home.display();
        writeln!(out, "start it with: dgt start --home {folder}")?;
        writeln!(out)?;
        writeln!(out, "To join a running network, use `dgt join`. To create one with other members:")?;
        writeln!(
            out,
            "  1. Send {} to the member who runs `dgt genesis new --member FILE...`.",
            member_file.display()
        )?;
        writeln!(out, "  2. Set network.address and network.peers in {}.", settings.display())?;
        writeln!(
            out,
            "  3. Start the node with the shared network file: dgt start --home {folder} --network network.toml"
        )?;
        Ok(())
    }
}
