//! The node at the default address, which a command passes over for the node in its folder.
//!
//! Before 0.3.0, `DGT_HOME` never chose the node. A script from then means the one at the default address.

use std::time::Duration;

use dgt_client::{Client, Credentials, Error, Request, StatusCode, url};
use ledger_types::NetworkId;

use crate::connection::credentials;
use dgt::home::Home;

/// Both nodes are on this machine.
const PATIENCE: Duration = Duration::from_secs(2);

fn probe(url: &str, credentials: Credentials) -> Result<Client, Error> {
    let builder = Client::builder(url).timeout(PATIENCE).no_proxy().no_redirects().without_position();
    builder.credentials(credentials).build()
}

fn network_at(url: &str, credentials: Credentials) -> Result<NetworkId, Error> {
    Ok(probe(url, credentials)?.status()?.node.network_id)
}

/// Whether two URLs lead to one listener, as far as they tell. `localhost` has two addresses.
fn is_same(own: &str, default: &str) -> bool {
    let (Some(own), Some(default)) = (url::parsed(own), url::parsed(default)) else { return false };
    own.port_u16() == default.port_u16() && [default.host(), Some("[::1]")].contains(&own.host())
}

/// Whether the REST interface at `default` may be that of another network than the one at `own`.
pub(crate) fn has_other_ledger(home: &Home, own: &str, default: &str) -> bool {
    !is_same(own, default)
        && match network_at(default, Credentials::of_user()) {
            Ok(other) => network_at(own, credentials::of_node(home)).ok() != Some(other),
            Err(error) => error.status() == Some(StatusCode::UNAUTHORIZED),
        }
}

/// Whether `default` is the admin port of another node than `own`.
pub(crate) fn has_other_admin_port(own: &str, default: &str) -> bool {
    let answer = || probe(default, Credentials::default())?.send(&Request::get("/log"));
    !is_same(own, default)
        && answer().is_ok_and(|log| log.status.is_success() || log.status == StatusCode::UNAUTHORIZED)
}
