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

use crate::local::ports::processes_on;
use crate::local::process::{Pid, may_be_held, open_files};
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

/// The folder of the node on this machine that has its admin port at this host and port. It is the folder `named`, or
/// else that of the listening process.
pub(crate) fn behind_admin_port(host: &str, port: u16, named: Option<&Home>) -> Option<Home> {
    let if_behind = |home: Home| {
        let address = open_ports(&home)?.admin.address;
        leads_to(host, port, address).then_some(home)
    };
    if let Some(found) = named.cloned().and_then(if_behind) {
        return Some(found);
    }
    processes_on(port).filter_map(folder_of).find_map(if_behind)
}

/// The folder whose vote lock a process has open.
fn folder_of(pid: Pid) -> Option<Home> {
    open_files(pid).find_map(|file| {
        let home = Home::new(file.parent()?.parent()?).ok()?;
        (home.vote_lock() == file).then_some(home)
    })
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
