//! Carries the [addresses that validators have announced](AnnouncedAddresses) across a rollback.

use std::io::Write;

use anyhow::Result;
use ledger::backup::Rollbacks;
use ledger_types::{Topology, setting};
use txfamilies::topology::Membership;

use crate::ask::{NoDoubt, warn};
use dgt::home::Home;
use dgt::home::announced_addresses::AnnouncedAddresses;
use dgt::home::names;

/// The validators' newest addresses, which outlive the blocks that announced them.
pub(crate) struct Moves {
    announced: AnnouncedAddresses,
    has_changed: bool,
    /// The membership at the agreed block, if the rollback changes the state and that state is still stored.
    kept: Option<Membership>,
    undoes_state: bool,
}

impl Moves {
    pub(crate) fn find(files: &Rollbacks, home: &Home, height: u64) -> Self {
        let mut announced = AnnouncedAddresses::read(home).unwrap_or_else(|error| {
            warn(
                NoDoubt::Certain,
                format_args!("the addresses that this node has recorded are lost: {error:#}"),
            );
            AnnouncedAddresses::default()
        });
        // Damage in the blocks to undo may be the reason for the rollback, so it must not prevent the rollback.
        let undone =
            files.undone_value(&setting::address(setting::TOPOLOGY), height).unwrap_or_else(|error| {
                warn(NoDoubt::Certain, format_args!("cannot read the validators' newest addresses: {error}"));
                None
            });
        let Some(undone) = undone else {
            return Self { announced, has_changed: false, kept: None, undoes_state: false };
        };
        let kept = undone.kept.and_then(|value| Membership::decode(&value));
        let has_changed = Membership::decode(&undone.newest)
            .is_some_and(|newest| announced.record(kept.as_ref(), &newest, undone.time_ms));
        Self { announced, has_changed, kept, undoes_state: true }
    }

    pub(crate) fn keep(&self, home: &Home) {
        // A rollback needs no keys, so their folder may be missing or read-only.
        if self.has_changed
            && let Err(error) = self.announced.write(home)
        {
            warn(NoDoubt::Certain, format_args!("cannot keep the validators' newest addresses: {error:#}"));
        }
    }

    /// Prints the addresses that the ledger will no longer list.
    pub(crate) fn report(&self, out: &mut dyn Write, committee: &Topology) -> Result<()> {
        let moved = committee.validators().filter_map(|(id, validator)| {
            let newest = self.announced.of(&validator.net_key)?;
            let listed = self.kept.as_ref().and_then(|kept| kept.addresses.get(&validator.name));
            (listed.map(String::as_str) != Some(newest))
                .then(|| format!("{}={newest}", names::both(committee, id)))
        });
        let moved = Vec::from_iter(moved).join(", ");
        if self.undoes_state && !moved.is_empty() {
            writeln!(out, "addresses kept  {moved}")?;
            writeln!(
                out,
                "This node keeps dialling those addresses. So that new nodes find them too, run `dgt topology \
                 address` again on those validators after the start."
            )?;
        }
        Ok(())
    }
}
