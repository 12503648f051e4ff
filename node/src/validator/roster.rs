//! Determines which peers are allowed to link with this node (SPEC 3.16 E8), and looks up their addresses.

use std::collections::BTreeMap;

use ledger_types::quorum::faulty;
use ledger_types::topology::NetKey;
use ledger_types::{Epoch, Topology, ValidatorId};
use txfamilies::topology::Membership;

use crate::config::Settings;
use crate::home::names;
use crate::network::{Handover, PeerConfig, Roster};

/// Builds the roster from the validators of this epoch and the previous one, plus the newcomers of agreed changes. The
/// result may include this node. `previous` is `None` after a relaunch, whose removed validators get no handover.
pub(super) fn of(
    epoch: &Epoch,
    previous: Option<&Topology>,
    handover: Handover,
    membership: &Membership,
    settings: &Settings,
) -> Roster {
    let mut peers: BTreeMap<NetKey, PeerConfig> = BTreeMap::new();
    for (id, validator) in epoch.topology.validators() {
        // Try the address on the ledger first, because `network.peers` may still name the machine that held this place
        // before.
        let addresses = in_order(
            membership.addresses.get(&validator.name).map(String::as_str),
            configured(settings, &epoch.topology, id),
        );
        peers.insert(
            validator.net_key,
            PeerConfig { name: names::both(&epoch.topology, id), place: Some(id), handover: None, addresses },
        );
    }
    for (agreed, next) in membership.prospects() {
        let proposed: BTreeMap<&str, &str> = agreed.change.addresses().collect();
        for (id, validator) in next.validators() {
            peers.entry(validator.net_key).or_insert_with(|| PeerConfig {
                name: format!("{} (joining)", validator.name),
                place: None,
                handover: None,
                addresses: in_order(
                    proposed.get(validator.name.as_str()).copied(),
                    configured(settings, &next, id),
                ),
            });
        }
    }
    for (_, validator) in previous.into_iter().flat_map(Topology::validators) {
        let former = PeerConfig {
            name: format!("{} (former)", validator.name.escape_debug()),
            place: None,
            addresses: Vec::new(),
            handover: Some(handover),
        };
        peers.entry(validator.net_key).or_insert(former);
    }
    Roster { epoch: epoch.number, peers, believed: faulty(epoch.topology.validators().count()) + 1 }
}

/// A validator's address in `network.peers`.
fn configured<'a>(settings: &'a Settings, topology: &Topology, id: ValidatorId) -> Option<&'a str> {
    let name = &topology.validator(id)?.name;
    let place = id.to_string();
    let mut entries = settings.peers.iter().filter(|(peer, _)| *peer == place || peer == name);
    entries.find(|(peer, _)| names::find(topology, peer) == Some(id)).map(|(_, address)| address.as_str())
}

fn in_order(first: Option<&str>, second: Option<&str>) -> Vec<String> {
    first.into_iter().chain(second.filter(|_| second != first)).map(str::to_owned).collect()
}
