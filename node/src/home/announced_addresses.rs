//! `keys/announced-addresses.toml`: the newest address that each validator has announced, as far as this node has seen.
//!
//! A rollback undoes announcements, but the machines stay where they are. So a node records each change of an address
//! outside the ledger, and dials the recorded address in addition to the ledger's. The running node records what it
//! commits, which survives an emptied data folder. `dgt rollback` records what it undoes, which covers blocks that an
//! older release has committed.
//!
//! The file is only a hint: it admits no peer, and the handshake checks who responds. The nodes' files may differ. Of
//! two validators that have moved, the later one has seen the other's announcement, and one side's dial is enough.

use std::collections::BTreeMap;
use std::path::PathBuf;

use anyhow::{Context as _, Result};
use ledger_types::topology::NetKey;
use serde::{Deserialize, Serialize};
use txfamilies::topology::Membership;

use crate::config::parse_endpoint;
use crate::home::Home;
use crate::text_file::{read_text_file, write_whole};

/// The key is the net key, because a name can pass to another machine, and a vote key can be rotated.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct AnnouncedAddresses(BTreeMap<NetKey, Announcement>);

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct Announcement {
    address: String,
    /// The time of a block in whose state the address was found.
    time_ms: u64,
}

impl AnnouncedAddresses {
    /// # Errors
    /// If the file exists, but is unreadable or damaged.
    pub fn read(home: &Home) -> Result<Self> {
        let path = Self::file(home);
        if !path.exists() {
            return Ok(Self::default());
        }
        let damaged = || format!("{} is damaged", path.display());
        let mut addresses: Self = toml::from_str(&read_text_file(&path)?).with_context(damaged)?;
        for Announcement { address, .. } in addresses.0.values_mut() {
            *address = parse_endpoint(address).map_err(anyhow::Error::msg).with_context(damaged)?;
        }
        Ok(addresses)
    }

    /// # Errors
    /// If the file cannot be written.
    pub fn write(&self, home: &Home) -> Result<()> {
        write_whole(&Self::file(home), &toml::to_string(self)?)
    }

    pub fn of(&self, validator: &NetKey) -> Option<&str> {
        self.0.get(validator).map(|announcement| announcement.address.as_str())
    }

    /// Records the addresses that differ between two states of the ledger, of which the later one is from `time_ms`.
    /// If the earlier state is unknown, the addresses may be old, so they replace no record. Returns whether a record
    /// has changed.
    pub fn record(&mut self, earlier: Option<&Membership>, later: &Membership, time_ms: u64) -> bool {
        let before = self.clone();
        for (_, validator) in later.committee.validators() {
            let Some(address) = later.addresses.get(&validator.name) else { continue };
            // A node that fetches the chain again passes old announcements.
            let is_newest = self
                .0
                .get(&validator.net_key)
                .is_none_or(|known| earlier.is_some() && known.time_ms <= time_ms);
            if is_newest
                && earlier.and_then(|earlier| earlier.addresses.get(&validator.name)) != Some(address)
            {
                self.0.insert(validator.net_key, Announcement { address: address.clone(), time_ms });
            }
        }
        *self != before
    }

    fn file(home: &Home) -> PathBuf {
        home.keys().join("announced-addresses.toml")
    }
}
