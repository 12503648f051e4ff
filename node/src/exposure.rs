//! Refuses a start that would expose the ledger to others or to damage, unless the operator has chosen that.
//!
//! A node without `api.login` serves only its own machine, and only what no source has protected. The component port
//! has no login, so it needs a setting of its own, and so does `data` on a network file system. These checks write
//! nothing: a site that they stop after an upgrade can still return to the release before.

use std::net::IpAddr;

use crate::config::Settings;
use crate::home::Home;
use crate::home::file_system::FileSystemKind;
use crate::home::last_settings::LastSettings;
use crate::home::refusal::{Refusal, Subject};
use crate::login::sources;

/// How to choose, for every message that reports an unset `api.login`.
pub(crate) const CHOOSE_LOGIN: &str = "set api.login (DGT_API_LOGIN) to true, so that requests need a token, or to \
                                       false, so that anybody who reaches the node can read the ledger and submit \
                                       batches (docs/operate/login.md#when-the-setting-is-required)";

/// # Errors
/// If the node has lost its login, or with the first of the [`refusals`].
pub fn check(home: &Home, settings: &Settings) -> Result<(), Refusal> {
    LastSettings::check_login(home, settings)?;
    match refusals(home, settings).into_iter().next() {
        Some(refusal) => Err(refusal),
        None => Ok(()),
    }
}

/// One refusal for each setting that is missing. A lost login is left to [`LastSettings::check_login`].
pub fn refusals(home: &Home, settings: &Settings) -> Vec<Refusal> {
    [missing_login(home, settings), exposed_component(settings), remote_data(home, settings)]
        .into_iter()
        .flatten()
        .collect()
}

/// The names that the REST port accepts in `Host`, beside IP addresses and `localhost`. `None` if it accepts all.
///
/// A web page can reach a loopback port through a name of its own. It has no token, and no certificate fits its name.
pub(crate) fn accepted_hosts(settings: &Settings) -> Option<&[String]> {
    let is_protected = settings.login || settings.tls_certificate.is_some();
    if is_protected || !is_rest_on_loopback(settings) { None } else { Some(&settings.hosts) }
}

fn is_rest_on_loopback(settings: &Settings) -> bool {
    is_loopback(settings.published.unwrap_or(settings.api.ip()))
}

fn is_loopback(ip: IpAddr) -> bool {
    ip.to_canonical().is_loopback()
}

fn missing_login(home: &Home, settings: &Settings) -> Option<Refusal> {
    if settings.has_login_choice() || LastSettings::records_login(home) {
        return None;
    }
    let refuse = |cause: &str, fix: &str| {
        Some(Refusal::new(Subject::Settings, format!("api.login is not set, and {cause}"), fix))
    };
    // The sources come first, because `api.published` does not help with them.
    if let Some(source) = sources::with_login(home, settings) {
        return refuse(&format!("this node logs in at {source}"), CHOOSE_LOGIN);
    }
    if sources::has_noted_login(home) {
        return refuse("this node was set up with a login at its source", CHOOSE_LOGIN);
    }
    if is_rest_on_loopback(settings) {
        return None;
    }
    if let Some(ip) = settings.published {
        return refuse(&format!("the REST port is published beyond loopback, on {ip}"), CHOOSE_LOGIN);
    }
    // The message does not name `api.published`, which would open the port of a node outside a container.
    let fix = format!(
        "{CHOOSE_LOGIN}. Under Compose, write the site again with `dgt deploy compose`. For other containers, see \
         docs/operate/docker.md#the-image"
    );
    refuse(&format!("the REST port listens beyond loopback, on {}", settings.api), &fix)
}

fn exposed_component(settings: &Settings) -> Option<Refusal> {
    let address = settings.component?;
    if settings.is_component_exposed || is_loopback(address.ip()) {
        return None;
    }
    let what = format!("the component port has no login, and listens beyond loopback, on {address}");
    let fix = "set component.exposed (DGT_COMPONENT_EXPOSED) to true, so that anybody who reaches the port can read the \
               ledger, submit batches and act as a transaction processor. With false, component.address must be a \
               loopback address";
    Some(Refusal::new(Subject::Settings, what, fix))
}

/// Only a file system that is certainly remote is refused. FUSE and 9p also serve local folders.
fn remote_data(home: &Home, settings: &Settings) -> Option<Refusal> {
    if settings.allows_network_file_system {
        return None;
    }
    let data = home.data();
    // A first start creates the folder.
    let kind = FileSystemKind::of(data.ancestors().find(|folder| folder.exists())?);
    if !matches!(kind, FileSystemKind::Remote(_)) {
        return None;
    }
    let fix = "move the folder to a local disk. To accept the risk, set store.network_file_system \
               (DGT_STORE_NETWORK_FILE_SYSTEM) to true";
    Some(Refusal::new(Subject::Folder, kind.trouble(&data)?, fix))
}
