//! Names what removed users' own keys still have. A removal takes away only what their member's groups and roles gave.

use std::collections::BTreeMap;

use anyhow::Result;
use dgt_client::api::Container;
use ledger_types::user::UserRecord;
use txfamilies::dec::{self, AccountId, DecRecord, Owners};

use crate::ask::tell;
use crate::client::Connection;
use crate::output::printable;
use crate::pages::{Window, read_list, read_values};
use crate::users::COUNTED;

/// So many things of one user are named.
const NAMED: usize = 20;

pub(super) fn warn(node: &Connection, member: &str, users: &[UserRecord]) -> Result<()> {
    let keys = BTreeMap::from_iter(users.iter().map(|it| (it.key.to_string(), &it.label)));
    let accounts = BTreeMap::from_iter(users.iter().map(|it| (AccountId::of_key(&it.key), &it.label)));
    let (mut found, mut seen) = (BTreeMap::<&String, Vec<String>>::new(), [0; 2]);
    read_values(node, dec::NAMESPACE, &Window::first(COUNTED), |values| {
        seen[0] += values.len() as u64;
        for (account, what) in
            values.iter().filter_map(|it| DecRecord::decode(&it.data.0).ok()).flat_map(claims)
        {
            accounts
                .get(&account)
                .into_iter()
                .for_each(|label| found.entry(label).or_default().push(what.clone()));
        }
        Ok(())
    })?;
    read_list(node, "/containers", &[], &Window::first(COUNTED), |containers: Vec<Container>| {
        seen[1] += containers.len() as u64;
        for Container { name, owner, writers, .. } in containers {
            for (key, verb) in
                [(owner, "owns")].into_iter().chain(writers.into_iter().map(|key| (key, "writes")))
            {
                let what = || format!("{verb} the container {name}");
                keys.get(&key).into_iter().for_each(|label| found.entry(label).or_default().push(what()));
            }
        }
        Ok(())
    })?;
    for (label, mut things) in found {
        let more = things.len().checked_sub(NAMED).filter(|more| *more > 0);
        things.truncate(NAMED);
        things.extend(more.map(|more| format!("and {more} more")));
        tell(format_args!(
            "warning: the key of {member}/{label} still {}. What belongs to the company should belong to a role: \
             docs/operate/users.md#what-a-role-owns",
            printable(&things.join("; "))
        ));
    }
    if seen.iter().any(|count| *count >= COUNTED) {
        tell(format_args!("note: only the first {COUNTED} accounts and containers were searched"));
    }
    Ok(())
}

/// The accounts that have a claim on a record, each with that claim in words.
fn claims(record: DecRecord) -> Vec<(AccountId, String)> {
    match record {
        DecRecord::Account(account) => match &account.owners {
            Owners::Several(owners) => owners
                .members
                .iter()
                .map(|owner| (*owner, format!("is an owner of the account {}", account.id)))
                .collect(),
            _ if account.balance > 0 => {
                vec![(account.id, format!("has {} coins", account.amount(account.balance)))]
            }
            _ => Vec::new(),
        },
        DecRecord::Hold(hold) => vec![
            (hold.payer, format!("gets the hold {} back if that is refunded", hold.name)),
            (hold.payee, format!("is the payee of the hold {}", hold.name)),
        ],
        DecRecord::Holding(holding) => vec![(holding.account, format!("has tokens of {}", holding.token))],
        _ => Vec::new(),
    }
}
