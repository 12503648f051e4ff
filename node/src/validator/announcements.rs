//! Keeps a running validator's [`AnnouncedAddresses`] up to date, and adds them to its roster. The addresses are only
//! hints, so a failure is logged and does not stop the node.

use anyhow::Result;
use txfamilies::topology::Membership;

use super::shared::ValidatorContext;
use crate::home::Home;
use crate::home::announced_addresses::AnnouncedAddresses;
use crate::network::Roster;
use crate::reason::reason;

/// Records the addresses that have changed on the way from `earlier` to the membership at the ledger's head.
pub(super) fn record(context: &ValidatorContext, earlier: &Membership, later: &Membership) {
    let record = || -> Result<()> {
        let reader = context.role.ledger.reader();
        let time_ms = reader.header(reader.head().height)?.map_or(0, |head| head.time_ms);
        let mut addresses = read(&context.home);
        if addresses.record(Some(earlier), later, time_ms) {
            addresses.write(&context.home)?;
        }
        Ok(())
    };
    if earlier.addresses != later.addresses
        && let Err(error) = record()
    {
        tracing::warn!(error = reason(&error), "cannot record an announced address");
    }
}

/// Gives each validator its recorded address. The ledger's address stays the first, since it may come from a relaunch.
pub(super) fn add_to(roster: &mut Roster, membership: &Membership, home: &Home) {
    let announced = read(home);
    for (_, validator) in membership.committee.validators() {
        if let Some(address) = announced.of(&validator.net_key)
            && let Some(peer) = roster.peers.get_mut(&validator.net_key)
            && !peer.addresses.iter().any(|known| known == address)
        {
            let position = usize::from(membership.addresses.contains_key(&validator.name));
            peer.addresses.insert(position.min(peer.addresses.len()), address.to_owned());
        }
    }
}

fn read(home: &Home) -> AnnouncedAddresses {
    AnnouncedAddresses::read(home).unwrap_or_else(|error| {
        tracing::warn!(error = reason(&error), "ignoring the recorded addresses of validators");
        AnnouncedAddresses::default()
    })
}
