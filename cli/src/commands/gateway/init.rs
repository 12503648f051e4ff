//! `dgt gateway init`.

use std::fs::DirBuilder;
use std::io::Write;
use std::net::SocketAddr;
use std::os::unix::fs::DirBuilderExt as _;
use std::path::PathBuf;

use anyhow::{Context as _, Result, ensure};
use api::SafeName;
use clap::Args;
use dgt::home::network_file::read_network_text;
use dgt::text_file::write_whole;
use dgt_client::api::History;
use dgt_client::proof::Anchor;
use dgt_client::url::{base, is_own_machine, masked};
use gateway::settings::{DEFAULT_ADDRESS, NETWORK_FILE, SettingsFile, check_nodes};
use ledger_types::NetworkId;

use super::new_caller::CallerFlags;
use crate::ask::tell;
use crate::connection::client::Connection;
use crate::outcome::{RefusalCode, refusal};
use crate::output::shell_word;
use crate::proof::unvoted::{AcceptUnvoted, unvoted_at_node};

#[derive(Debug, Args)]
pub(crate) struct Init {
    /// The gateway's folder. It is created if it is missing.
    folder: PathBuf,
    /// A node for the gateway to use. Can be repeated, for failover [default: the node on this machine].
    #[arg(long = "url", env = "DGT_API_URL", hide_env_values = true, value_name = "URL")]
    urls: Vec<String>,
    /// The trusted network file [default: download it from the node].
    #[arg(long, value_name = "FILE")]
    network: Option<PathBuf>,
    /// Fail unless the network has this id. A node on another machine needs this flag or --network.
    #[arg(long, env = "DGT_NETWORK_ID", hide_env_values = true, value_name = "ID")]
    network_id: Option<NetworkId>,
    #[command(flatten)]
    unvoted: AcceptUnvoted,
    /// The address on which the gateway will listen.
    #[arg(long, value_name = "ADDRESS", default_value_t = DEFAULT_ADDRESS)]
    listen: SocketAddr,
    /// The name of the first caller.
    #[arg(long, default_value = "app")]
    name: SafeName,
    #[command(flatten)]
    caller: CallerFlags,
}

impl Init {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<()> {
        let urls = self.node_urls()?;
        let (network_text, anchor) = self.network_file(&urls)?;
        let network = anchor.network_id();
        let node = self.caller.connect(&urls, Some(network))?;
        self.confirm_unvoted(&node, &anchor)?;
        let caller = self.caller.resolve(self.name.clone(), &self.folder, &node)?;
        // With only a network file, the gateway may be meant for another machine than the default node's.
        if self.network.is_none() || !self.urls.is_empty() {
            caller.advise(&urls, &node);
        }

        let file = SettingsFile::in_folder(&self.folder);
        let (folder, name) = (self.folder.display(), &self.name);
        DirBuilder::new()
            .recursive(true)
            .mode(0o700)
            .create(&self.folder)
            .with_context(|| format!("creating {folder}"))?;
        let _lock = file.lock()?;
        if !file.exists() {
            let path = self.folder.join(NETWORK_FILE);
            let is_other = path.exists() && read_network_text(&path)? != network_text;
            ensure!(
                !is_other,
                "{} exists, and differs from the network's file; choose an empty folder",
                path.display()
            );
            write_whole(&path, &network_text)?;
            file.create(&urls, network, self.listen, self.unvoted.accept_unvoted)?;
        }
        let settings = file.read()?;
        ensure!(
            (&settings.nodes, settings.network_id.0, settings.address()) == (&urls, network, self.listen),
            "{} exists, with another network, other nodes or another address. Edit that file, or choose another folder",
            file.path().display()
        );
        if let Some(id) = self.unvoted.accept_unvoted {
            ensure!(
                settings.accept_unvoted.as_ref().map(|accepted| accepted.0) == Some(id),
                "{} exists, and does not accept that network id. Set accept_unvoted in that file",
                file.path().display()
            );
        }
        let word = shell_word(&self.folder.to_string_lossy());
        let replace = format!("run `dgt gateway caller remove {word} {name}`, and then this command again");
        match settings.callers.iter().find(|listed| listed.has_name(name)) {
            None => caller.save(&file, out)?,
            Some(listed) => {
                ensure!(
                    caller.has_terms_of(listed),
                    "the caller {name} exists, with other terms. To replace it, {replace}"
                );
                tell(format_args!(
                    "{folder} is already set up, so nothing has changed. For a new token, {replace}"
                ));
            }
        }
        tell(format_args!("  network  {network}\nStart the gateway with: dgt gateway start {word}"));
        Ok(())
    }

    fn node_urls(&self) -> Result<Vec<String>> {
        let mut urls = Vec::from_iter(self.urls.iter().map(|url| base(url.trim())));
        if urls.is_empty() {
            urls.push(Connection::of_default_node().client()?.url().to_owned());
        }
        check_nodes(&urls).map(|()| urls)
    }

    /// With a network file, the command also works while no node is reachable.
    fn confirm_unvoted(&self, node: &Connection, anchor: &Anchor) -> Result<()> {
        let lineage = &anchor.genesis().lineage;
        if lineage.origin().is_none() {
            return Ok(());
        }
        match node.ask(|node| node.history(lineage.current())) {
            Ok(mut history) => self.unvoted.confirm(&unvoted_at_node(node, &mut history.anchor), lineage),
            Err(_) if self.network.is_some() => {
                self.unvoted.note_unchecked(lineage);
                Ok(())
            }
            Err(_) => self.unvoted.confirm(&anchor.unvoted_in_network(None), lineage),
        }
    }

    /// Whoever controls this machine's own node can replace the gateway's files, too. Any other node could send the
    /// file of a network of its own.
    fn require_id_for_remote_node(&self, urls: &[String]) -> Result<()> {
        if self.network_id.is_none()
            && let Some(url) = urls.iter().find(|url| !is_own_machine(url))
        {
            return Err(refusal(
                RefusalCode::Usage,
                format_args!(
                    "{} is not on loopback, so the gateway needs the network's id. Add --network-id ID. \
                 `dgt genesis id FILE` prints the id from your copy of the network file",
                    masked(url)
                ),
            ));
        }
        Ok(())
    }

    /// The text of the network file, and the network that it defines.
    fn network_file(&self, urls: &[String]) -> Result<(String, Anchor)> {
        let (text, source) = match &self.network {
            Some(path) => (read_network_text(path)?, path.display().to_string()),
            None => {
                self.require_id_for_remote_node(urls)?;
                let history = self.caller.connect(urls, None)?.data::<History>("/network", &[]);
                let history = history
                    .context("cannot download the network file; without a node, pass --network FILE")?;
                (history.network_file, "the node's network file".to_owned())
            }
        };
        let anchor = Anchor::with_file(&text).with_context(|| source.clone())?;
        let found = anchor.network_id();
        ensure!(
            self.network_id.is_none_or(|trusted| trusted == found),
            "{source} belongs to network {found}, which is not the network that you trust. Do not copy the id from this \
             message: confirm the right id with the members"
        );
        Ok((text, anchor))
    }
}
