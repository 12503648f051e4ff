//! `gateway.toml`: the nodes, the network and the callers of one gateway (docs/reference/gateway.md).

mod callers;
mod file;
mod parsed;

use std::net::{Ipv4Addr, SocketAddr};
use std::path::PathBuf;

use anyhow::{Context as _, Result, ensure};
use dgt::config::{LogFormat, LogSettings};
use dgt::log::parse_filter;
use dgt_client::url::masked;
use dgt_client::{Builder, Client};
use ledger_types::NetworkId;
use serde::Deserialize;

pub use self::callers::CallerSettings;
pub use self::file::SettingsFile;
pub use self::parsed::Parsed;

pub const DEFAULT_ADDRESS: SocketAddr = SocketAddr::new(std::net::IpAddr::V4(Ipv4Addr::LOCALHOST), 8090);
pub const NETWORK_FILE: &str = "network.toml";
/// With its final lookup, a request then ends before the port gives up on its response.
const LONGEST_TIMEOUT_SECONDS: u64 = 120;

/// Paths are relative to the gateway's folder.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Settings {
    pub nodes: Vec<String>,
    pub network_id: Parsed<NetworkId>,
    pub network: Option<PathBuf>,
    /// The network id with which `/verify` accepts a committee that nobody voted for.
    pub accept_unvoted: Option<Parsed<NetworkId>>,
    pub listen: Option<SocketAddr>,
    pub tls_certificate: Option<PathBuf>,
    pub tls_key: Option<PathBuf>,
    #[serde(default)]
    pub plain_http: bool,
    #[serde(default)]
    pub allow_several_owners: bool,
    /// How long a write waits for its outcome.
    pub timeout_seconds: Option<u64>,
    #[serde(default)]
    pub log: Logging,
    #[serde(default, rename = "caller")]
    pub callers: Vec<CallerSettings>,
}

#[derive(Debug, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Logging {
    level: String,
    format: Parsed<LogFormat>,
    pub(crate) audit: Option<PathBuf>,
    pub(crate) audit_files: usize,
}

impl Default for Logging {
    fn default() -> Self {
        let of_node = dgt::config::Settings::default();
        let LogSettings { format, level, audit } = of_node.log;
        Self { level, format: Parsed(format), audit, audit_files: of_node.audit_files }
    }
}

impl Logging {
    pub fn of_process(&self) -> LogSettings {
        LogSettings { format: self.format.0, level: self.level.clone(), audit: None }
    }
}

impl Settings {
    pub fn address(&self) -> SocketAddr {
        self.listen.unwrap_or(DEFAULT_ADDRESS)
    }

    /// Checks what the types cannot.
    fn check(&self) -> Result<()> {
        check_nodes(&self.nodes)?;
        parse_filter(&self.log.level).map_err(anyhow::Error::msg).context("log.level")?;
        ensure!(
            self.timeout_seconds.is_none_or(|seconds| (1..=LONGEST_TIMEOUT_SECONDS).contains(&seconds)),
            "timeout_seconds must be from 1 to {LONGEST_TIMEOUT_SECONDS}"
        );
        for (index, caller) in self.callers.iter().enumerate() {
            let name = &caller.name;
            caller.check().with_context(|| format!("caller {name}"))?;
            for earlier in &self.callers[..index] {
                ensure!(!earlier.has_name(name), "two callers have the name {name}");
                ensure!(
                    earlier.token_sha256 != caller.token_sha256,
                    "the callers {} and {name} have the same token; each needs its own",
                    earlier.name
                );
            }
        }
        Ok(())
    }
}

/// Fails unless these are one or more URLs that all callers may share.
pub fn check_nodes(nodes: &[String]) -> Result<()> {
    ensure!(!nodes.is_empty(), "`nodes` is empty; list the URL of at least one node");
    for url in nodes {
        ensure!(
            !url.contains('@'),
            "the node's URL {} contains a login, which all callers would share. Give each caller its own `credentials`",
            masked(url)
        );
        Client::new(url).with_context(|| format!("the node's URL {url:?}"))?;
    }
    Ok(())
}

/// The options of every client in a gateway. It uses no node of another network (I4).
pub(crate) fn pinned_client(first: &str, others: &[String], network: NetworkId) -> Builder {
    others
        .iter()
        .fold(Client::builder(first), |builder, url| builder.fallback(url))
        .network_id(network)
        .no_redirects()
}
