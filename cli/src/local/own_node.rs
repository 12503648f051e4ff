//! The node whose folder this command has.
//!
//! Each command has its own kind of `--home`, so the folder is noted once for all of them.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::path::Path;
use std::sync::OnceLock;

use clap::ArgMatches;
use clap::parser::ValueSource;
use dgt_client::Pins;
use ledger_types::Hash;

use crate::local::process::may_be_held;
use dgt::home::Home;
use dgt::home::ports_file::OpenPorts;

static NOTED: OnceLock<OwnNode> = OnceLock::new();

#[derive(Clone, Debug)]
pub(crate) struct OwnNode {
    pub(crate) home: Home,
    pub(crate) naming: Naming,
}

/// What has named the folder.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Naming {
    Flag,
    Variable,
    Nothing,
}

impl OwnNode {
    pub(crate) fn note(matches: &ArgMatches) -> Option<&'static Self> {
        let levels = std::iter::successors(Some(matches), |it| it.subcommand().map(|(_, inner)| inner));
        let flags = levels.filter_map(|level| {
            let folder = level.try_get_raw("home").ok()??.next_back()?;
            (level.value_source("home") == Some(ValueSource::CommandLine)).then_some(Path::new(folder))
        });
        let flag = flags.last();
        let naming = match (flag, std::env::var_os("DGT_HOME")) {
            (Some(_), _) => Naming::Flag,
            (None, Some(folder)) if !folder.is_empty() => Naming::Variable,
            (None, _) => Naming::Nothing,
        };
        let home = Home::or_default(flag).ok()?;
        Some(NOTED.get_or_init(|| Self { home, naming }))
    }

    pub(crate) fn noted() -> Option<&'static Self> {
        NOTED.get()
    }
}

/// The ports of the node that runs in a folder, if it has published them.
pub(crate) fn open_ports(home: &Home) -> Option<OpenPorts> {
    OpenPorts::read(home).filter(|_| may_be_held(&home.vote_lock()))
}

/// Vouches for the certificates of the node that runs in a folder, at that node's addresses only.
#[derive(Debug)]
pub(crate) struct FolderPins(pub(crate) Home);

impl Pins for FolderPins {
    fn certificates(&self, host: &str, port: u16) -> Vec<Hash> {
        let mut ports = open_ports(&self.0).into_iter().flat_map(|ports| [ports.api, ports.admin]);
        ports
            .find(|open| leads_to(host, port, open.address))
            .map(|open| open.certificates)
            .unwrap_or_default()
    }
}

/// Whether a URL's host and port name a listener of this machine. Other names than `localhost` may lead anywhere.
fn leads_to(host: &str, port: u16, listener: SocketAddr) -> bool {
    let loopback: [IpAddr; 2] = [Ipv4Addr::LOCALHOST.into(), Ipv6Addr::LOCALHOST.into()];
    let own = listener.ip();
    let is_served = |ip: IpAddr| {
        ip == own || (own.is_unspecified() && loopback.contains(&ip) && (ip.is_ipv4() || own.is_ipv6()))
    };
    port == listener.port()
        && match host.trim_matches(['[', ']']).parse() {
            Ok(ip) => is_served(ip),
            Err(_) => host.eq_ignore_ascii_case("localhost") && loopback.into_iter().any(is_served),
        }
}
