//! `dgt deploy`: turns a member's public keys and a network into a `Deployment`, and that into files for Compose or
//! Helm. It needs no private key.

mod admin_secrets;
mod compose;
mod deployment;
mod flags;
mod forgotten_flags;
mod gateway_service;
mod helm;
mod site;

use std::io::Write;
use std::path::{Path, PathBuf};

use anyhow::Result;
use clap::Subcommand;
use dgt_client::url::without_password;
use ledger_types::setting::AUTHORIZED_KEYS;

use self::deployment::Deployment;
use self::flags::DeployFlags;
use self::gateway_service::GatewayService;
use self::site::SiteFile;
use crate::connection::credentials;
use crate::joining::CHANGE_FILE;
use crate::membership::words::summary;
use crate::output::shell_word;

#[derive(Debug, Subcommand)]
pub(super) enum Deploy {
    /// Write a Compose project with the member's nodes.
    Compose {
        #[command(flatten)]
        flags: DeployFlags,
        /// Also run the gateway in this folder, which `dgt gateway init` has created, at 127.0.0.1:8090.
        #[arg(long, value_name = "DIR")]
        gateway: Option<PathBuf>,
    },
    /// Write the Helm chart and, for each of the member's nodes, its values, certificates and token for backups.
    Helm(DeployFlags),
}

impl Deploy {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<()> {
        let (Self::Compose { flags, .. } | Self::Helm(flags)) = &self;
        let deployment = Deployment::read(flags)?;
        let bundles = flags.secrets_from_site()?;
        let bundle = |node: &str| quoted(&bundles.join(format!("{node}.keys")));
        let (mut files, commands) = match &self {
            Self::Compose { gateway, .. } => {
                let read = |folder| GatewayService::read(folder, flags, &deployment.nodes);
                let gateway = gateway.as_deref().map(read).transpose()?;
                let files = compose::files(&deployment, gateway.as_ref(), &flags.out)?;
                (files, compose::commands(&deployment, bundle))
            }
            Self::Helm(_) => (helm::files(&deployment, &flags.out)?, helm::commands(&deployment, bundle)),
        };
        let change = deployment.change.as_ref();
        files.extend(change.map(|change| SiteFile::public(CHANGE_FILE, change.to_json() + "\n")));
        if flags.force {
            forgotten_flags::check(&flags.out, &files)?;
            if flags.nodes.is_empty() {
                forgotten_flags::check_nodes(&flags.out, &files, &deployment.nodes)?;
            }
        }
        site::write(&flags.out, &files, flags.force)?;

        let network = &deployment.network;
        writeln!(out, "network   {} {}", network.name(), network.lineage().current())?;
        for node in &deployment.nodes {
            writeln!(out, "node      {} at {}", node.name, node.address())?;
        }
        if let Some(source) = source_with_login(&flags.join) {
            writeln!(
                out,
                "\n{source} requires a login. Before it starts, each node needs a token for that URL,"
            )?;
            writeln!(out, "and a login of its own: see docs/operate/runbook.md#a-fifth-company")?;
        }
        writeln!(out, "\nLet all validators reach these addresses. Then run:\n  cd {}", quoted(&flags.out))?;
        commands.iter().try_for_each(|command| writeln!(out, "  {command}"))?;
        if let Some(change) = change {
            writeln!(out, "\nThe members must still agree to {}.", summary(change))?;
            writeln!(out, "Send {} to one of them, who proposes it:", flags.out.join(CHANGE_FILE).display())?;
            writeln!(out, "  dgt topology change {CHANGE_FILE} --key ADMIN_KEY")?;
            writeln!(out, "To vote on settings, your admin key must be in {AUTHORIZED_KEYS}:")?;
            writeln!(out, "  {}", deployment.admin_key)?;
        }
        Ok(())
    }
}

/// The first URL for which this user has a token or a password. A node does not log in there while its own
/// `api.login` is unset.
fn source_with_login(urls: &[String]) -> Option<String> {
    let tokens = credentials::all();
    let url = urls.iter().find(|url| without_password(url) != **url || tokens.has_token_for(url))?;
    Some(without_password(url))
}

fn quoted(path: &Path) -> String {
    shell_word(&path.to_string_lossy())
}
