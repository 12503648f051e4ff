//! Decides whether a key may sign for the network that a URL leads to.
//!
//! Beyond loopback, the library demands a [pinned id](super::network_pin). On loopback, the network must be the one
//! for which the key has [signed there before](super::known_networks).

use anyhow::Result;
use dgt_client::url::is_own_machine;
use dgt_client::{Client, Error};
use ledger_types::PublicKey;

use crate::connection::client::Connection;
use crate::connection::known_networks::KnownNetworks;
use crate::connection::network_pin;
use crate::outcome::{RefusalCode, refusal};

/// [`Client::require_pinned_network`] in the words of the command line. It makes no request.
pub(crate) fn require_pin(client: &Client) -> Result<()> {
    match client.require_pinned_network() {
        Err(Error::Unpinned { url }) => Err(refusal(
            RefusalCode::Usage,
            format_args!(
                "nothing was signed: {url} is not on loopback, so signing needs the network's id. Add --network-id ID, \
                 or set DGT_NETWORK_ID. `dgt genesis id FILE` prints the id from your copy of the network file"
            ),
        )),
        checked => Ok(checked?),
    }
}

/// Precedes every signature of `key`. After any read of the command, it needs no request of its own.
pub(crate) fn check_network(node: &Connection, key: &PublicKey) -> Result<()> {
    let client = node.client()?;
    require_pin(&client)?;
    let urls: Vec<&str> = client.urls().filter(|url| is_own_machine(url)).collect();
    if urls.is_empty() || network_pin::is_from_file() {
        return Ok(());
    }
    // A pinned client discards the responses of other networks, so a mistyped id replaces no record.
    let found = match client.position().and_then(|position| position.network) {
        Some(id) => id,
        None => node.network_id()?,
    };
    let known = KnownNetworks::read();
    for url in &urls {
        if network_pin::pinned().is_none()
            && let Some(earlier) = known.signed_for(url, key)
            && earlier != found
        {
            return Err(refusal(
                RefusalCode::OtherNetwork,
                format_args!(
                    "nothing was signed: {} belongs to the network {found}, but this key has signed for the network \
                     {earlier} at {url}. Check which node has that port. After a rollback or a relaunch, confirm the \
                     new id with the members, and check which writes were undone. To sign for the new network from \
                     now on, add --network-id with its id once",
                    client.last_working_url()
                ),
            ));
        }
    }
    for url in urls {
        known.note_signing(url, key, found);
    }
    Ok(())
}
