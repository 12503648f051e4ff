//! The members that block 0 records, and whether only they and their users may write.

use std::collections::BTreeSet;

use ledger_types::identity::TRANSACTOR;
use ledger_types::proto::families::policy::EntryType;
use ledger_types::user::{Group, hex_key};
use ledger_types::{PublicKey, Rule, Topology};
use serde::{Deserialize, Serialize};
use txfamilies::member::{MemberRecord, distinct_names};
use txfamilies::{UnsignedTransaction, identity};

use crate::settings::NetworkSettings;

/// The policy of a closed network.
const POLICY: &str = "members";

/// An entry of `[[members]]` in the network file.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Founder {
    pub name: String,
    #[serde(with = "hex_key")]
    pub admin_key: PublicKey,
    /// The names of the validators that may get its private values.
    pub nodes: Vec<String>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Founders {
    pub(crate) members: Vec<Founder>,
    pub(crate) is_closed: bool,
}

impl Founders {
    pub(crate) fn check(&self, settings: &NetworkSettings, topology: &Topology) -> Result<(), String> {
        if *self != Self::default() && settings.protocol < Some(Rule::Founders.since().number()) {
            return Err(
                "recorded members and a closed network need settings.protocol = 4 or later. For an older protocol, \
                 create the file with `dgt genesis new --open`"
                    .to_owned(),
            );
        }
        let (mut keys, mut claimed) = (BTreeSet::new(), BTreeSet::new());
        let records = self.records(topology);
        let names = distinct_names(&records);
        for (Founder { name, admin_key, nodes }, record) in self.members.iter().zip(&records) {
            MemberRecord::decode(&record.encode()).map_err(|reason| format!("{name:?}: {reason}"))?;
            if !settings.authorized_keys.contains(admin_key) {
                return Err(format!("the admin key of {name} is not among the authorized keys"));
            }
            if !keys.insert(admin_key) {
                return Err(format!("{name} has the admin key of another member"));
            }
            if !names.contains_key(admin_key) {
                return Err(format!("{name} looks like the name of another member, or like a key"));
            }
            for node in nodes {
                if !topology.validators().any(|(_, validator)| validator.name == *node) {
                    return Err(format!("{name} lists {node:?}, which is not the name of a validator"));
                }
                if !claimed.insert(node) {
                    return Err(format!("the node {node:?} is listed twice"));
                }
            }
        }
        Ok(())
    }

    pub(crate) fn records(&self, topology: &Topology) -> Vec<MemberRecord> {
        let record = |Founder { name, admin_key, nodes }: &Founder| {
            let own = topology.validators().filter(|(_, validator)| nodes.contains(&validator.name));
            let nodes = own.map(|(_, validator)| validator.net_key).collect();
            MemberRecord { key: *admin_key, name: name.clone(), sequence: 1, nodes }
        };
        self.members.iter().map(record).collect()
    }
}

/// The policy names no member, so it needs no change when one joins, leaves or replaces its key.
pub(crate) fn closing() -> [UnsignedTransaction; 2] {
    let policy = identity::Payload::policy(POLICY, [(EntryType::PermitKey, Group::EVERYBODY)]);
    [policy, identity::Payload::role(TRANSACTOR, POLICY)].map(|payload| payload.transaction())
}
