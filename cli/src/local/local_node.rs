//! Finds the addresses of a node on this machine from its folder.

use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr};
use std::path::{Path, PathBuf};
use std::sync::OnceLock;

use anyhow::{Context as _, Result, anyhow, bail, ensure};
use clap::parser::ValueSource;
use clap::{Arg, ArgMatches, Args, Command, FromArgMatches, value_parser};
use dgt_client::url::masked;

use crate::local::node_flags::settings_of;
use crate::local::own_node::{OwnNode, open_ports};
use crate::local::ports::{addresses_of, is_of_another_process};
use crate::local::process::{holder, is_free};
use crate::outcome::{Outcome, Report};
use crate::output::printable;
use dgt::config::Settings;
use dgt::home::Home;
use dgt::home::unused::has_ledger;

/// The address at which local clients reach a node that listens on `api`. A wildcard address becomes loopback.
pub(crate) fn reached(mut api: SocketAddr) -> SocketAddr {
    if api.ip().is_unspecified() {
        api.set_ip(if api.is_ipv6() { Ipv6Addr::LOCALHOST.into() } else { Ipv4Addr::LOCALHOST.into() });
    }
    api
}

/// Refuses a folder in which no node was set up.
pub(crate) fn existing_home(folder: &Path) -> Result<Home> {
    let home = Home::new(folder)?;
    // Before its first start, a node in a container has nothing but its keys.
    let signs = [home.settings_file(), home.network_file(), home.keys().join("net.priv")];
    let is_node =
        signs.iter().try_fold(false, |found, file| file.try_exists().map(|exists| found || exists))?;
    ensure!(is_node, "{} is not a node's folder: pass --home, or run `dgt init`", home.path().display());
    Ok(home)
}

#[derive(Clone, Copy)]
pub(crate) enum Port {
    Rest,
    Admin,
}

fn local_url(listener: SocketAddr, has_tls: bool) -> String {
    format!("{}://{}", if has_tls { "https" } else { "http" }, reached(listener))
}

impl Port {
    pub(crate) const fn default_url(self) -> &'static str {
        match self {
            Self::Rest => "http://127.0.0.1:8108",
            Self::Admin => "http://127.0.0.1:8115",
        }
    }

    /// The setting's name, its value, and whether the port has TLS.
    fn of(self, settings: &Settings) -> (&'static str, SocketAddr, bool) {
        match self {
            Self::Rest => ("api.address", settings.api, settings.tls_certificate.is_some()),
            Self::Admin => ("admin.address", settings.admin, settings.admin_tls_certificate.is_some()),
        }
    }

    /// The URL at which a client on the same machine can reach this port.
    pub(crate) fn url(self, settings: &Settings) -> String {
        let (_, address, has_tls) = self.of(settings);
        local_url(address, has_tls)
    }

    /// The URL of this port of the node that runs in `home`. Without `must_exist`, a missing folder stands for a node
    /// with the default settings.
    pub(crate) fn url_in(self, home: &Home, must_exist: bool) -> Result<String> {
        if let Some(ports) = open_ports(home) {
            let port = match self {
                Self::Rest => ports.api,
                Self::Admin => ports.admin,
            };
            return Ok(local_url(port.address, !port.certificates.is_empty()));
        }
        // Settings that cannot be seen would pass for the defaults, and name another node.
        for file in [home.settings_file(), home.vote_lock()] {
            let advice = || format!("cannot read {}; pass the node's URL with --url", file.display());
            file.try_exists().with_context(advice)?;
        }
        Ok(self.url(&self.owned_by(home, must_exist)?))
    }

    /// The URL for a command that was given none: that of the node in its folder, or the default if the folder has no
    /// node. It is chosen once, so that a command does not go on at another node when its own stops.
    fn implied_url(self) -> Result<String> {
        static CHOSEN: [OnceLock<String>; 2] = [const { OnceLock::new() }; 2];
        let chosen = &CHOSEN[self as usize];
        if let Some(url) = chosen.get() {
            return Ok(url.clone());
        }
        let Some(OwnNode { home, .. }) = OwnNode::noted() else { return Ok(self.default_url().to_owned()) };
        let url = match self.url_in(home, true) {
            Ok(url) => url,
            // The default port may belong to another network.
            Err(error) if has_ledger(&home.data()) || home.settings_file().exists() => {
                return Err(Report::default()
                    .and("To use another node, pass its URL with --url")
                    .failing(error));
            }
            // The folder is missing, or only holds keys or a network file.
            Err(_) => self.default_url().to_owned(),
        };
        Ok(chosen.get_or_init(|| url).clone())
    }

    /// For a node that has not published its ports, such as one that is starting: its settings, if this port can be its
    /// own. Otherwise, a response could come from another node that uses the same port.
    fn owned_by(self, home: &Home, must_exist: bool) -> Result<Settings> {
        let settings = settings_of(home)?;
        let (name, address, _) = self.of(&settings);
        let folder = home.path().display();
        if (must_exist || home.path().exists()) && is_free(&home.vote_lock()) {
            ensure!(home.path().exists(), "no node is running in {folder}, because there is no such folder");
            ensure!(home.keys().exists(), "no node is running in {folder}: it is not a node's folder");
            return Err(Report::of(Outcome::Unreachable).failing(anyhow!("no node is running in {folder}")));
        }
        let process = holder(&home.vote_lock());
        // Empty while the node starts, or if its process cannot be examined.
        let own = process.map(addresses_of).unwrap_or_default();
        let serves = |it: &SocketAddr| {
            it.port() == address.port() && (it.ip().is_unspecified() || it.ip() == reached(address).ip())
        };
        let problem = match process {
            _ if own.iter().any(serves) => return Ok(settings),
            _ if address.port() == 0 => format!(
                "{name} has port 0, so the operating system chose a port when the \
                 node started"
            ),
            Some(pid) if is_of_another_process(address.port(), pid) => {
                format!("{name} is {address}, which belongs to another process")
            }
            _ if own.is_empty() => return Ok(settings),
            _ => format!("{name} is {address}, but the node was started with another address"),
        };
        let addresses = Vec::from_iter(own.iter().map(SocketAddr::to_string)).join(", ");
        let found = if own.is_empty() { String::new() } else { format!(". It listens on {addresses}") };
        bail!(
            "{problem}. The node's folder does not record the flags and variables with which the node was started, \
             so dgt cannot find the node's address; pass the node's URL with --url{found}"
        )
    }
}

// The flag `--home`, as another way to give `--url`. It overrides a URL from the environment, but not a typed one.
// `DGT_HOME` comes after both, because it is often set beside a URL that names another node.
//
// Declare it before the field `url`: parsing that field removes what tells the two kinds of URL apart.
#[derive(Clone, Debug, Default)]
pub(crate) struct HomeFlag(Option<PathBuf>);

impl HomeFlag {
    /// The URL that the folder names, or else `given`, or else the implied one.
    pub(crate) fn url_or(&self, port: Port, given: Option<&str>) -> Result<String> {
        match (&self.0, given) {
            (Some(folder), _) => port.url_in(&Home::new(folder)?, true),
            (None, Some(given)) if is_path(given) => bail!(
                "{} is a path, not a URL such as http://127.0.0.1:8108; to name a node's folder, use --home",
                printable(&masked(given))
            ),
            (None, Some(given)) => Ok(given.to_owned()),
            (None, None) => port.implied_url(),
        }
    }
}

/// A URL may lack its scheme, so a mere name counts as a path only if it is a node's folder.
fn is_path(url: &str) -> bool {
    url.starts_with(['/', '.', '~']) || Home::new(Path::new(url)).is_ok_and(|home| home.keys().is_dir())
}

impl Args for HomeFlag {
    fn augment_args(command: Command) -> Command {
        let home = Arg::new("home").long("home").value_name("DIR").value_parser(value_parser!(PathBuf));
        command.arg(home.global(true).help(
            "The folder of a running node, from which dgt reads the node's URL, certificate and token. --url \
             overrides the URL",
        ))
    }

    fn augment_args_for_update(command: Command) -> Command {
        Self::augment_args(command)
    }
}

impl FromArgMatches for HomeFlag {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Self, clap::Error> {
        let is_url_typed = matches.value_source("url") == Some(ValueSource::CommandLine);
        Ok(Self(matches.get_one::<PathBuf>("home").filter(|_| !is_url_typed).cloned()))
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        Self::from_arg_matches(matches).map(|parsed| *self = parsed)
    }
}

#[cfg(test)]
mod tests {
    use super::reached;

    #[test]
    fn a_node_that_listens_everywhere_is_reached_over_loopback() {
        let reached = |listens: &str| listens.parse().map(reached).map(|api| api.to_string());
        assert_eq!(reached("0.0.0.0:8108").as_deref(), Ok("127.0.0.1:8108"));
        assert_eq!(reached("[::]:1").as_deref(), Ok("[::1]:1"));
        assert_eq!(reached("192.0.2.1:8109").as_deref(), Ok("192.0.2.1:8109"));
    }
}
