//! Reads the records of the dec family that name an account, from the node's index.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::Result;
use dgt_client::api::StateValue;
use ledger_types::AddressPrefix;
use txfamilies::dec::{Account, AccountId, Coin, DecRecord, RecordGroup, RecordName};

use crate::connection::client::Connection;
use crate::connection::pages::{End, Window, read_list, read_values};
use crate::parties::users::COUNTED;

/// Each account takes a request of its own. For more accounts than this, reading all records takes fewer requests.
pub(crate) const LOOKED_UP: usize = 1_000;

/// Passes the records under a prefix that name `party` to `take`, a page at a time.
pub(crate) fn naming(
    node: &Connection,
    (party, prefix): (AccountId, AddressPrefix),
    window: &Window,
    mut take: impl FnMut(Vec<DecRecord>) -> Result<()>,
) -> Result<End> {
    let path = format!("/dec/accounts/{party}/records");
    read_list(node, &path, &[("address", &prefix.to_string())], window, |values: Vec<StateValue>| {
        let decode = |value: &StateValue| {
            node.check_record(&value.address, &value.data.0)?;
            Ok(DecRecord::decode(&value.data.0)?)
        };
        take(values.iter().map(decode).collect::<Result<_>>()?)
    })
}

/// The accounts that have one of `owners` among their owners. Also returns why the list may be incomplete.
pub(crate) fn accounts_of_owners(
    node: &Connection,
    owners: &BTreeSet<AccountId>,
) -> Result<(Vec<Account>, Option<String>)> {
    let Some(coin) = node.state(&RecordName::Coin.address())? else { return Ok((Vec::new(), None)) };
    let coin: Coin = DecRecord::decode_as(&coin)?;
    let mut accounts = BTreeMap::new();
    let mut collect = |records: Vec<DecRecord>| {
        for record in records {
            if let DecRecord::Account(account) = record
                && account
                    .signers(|| anyhow::Ok(coin.clone()))?
                    .terms
                    .keys()
                    .any(|owner| owners.contains(owner))
            {
                accounts.insert(account.id, *account);
            }
        }
        Ok(())
    };
    let (prefix, window, mut gap) = (RecordGroup::Accounts.prefix(), Window::first(COUNTED), None);
    if owners.len() <= LOOKED_UP {
        for owner in owners {
            gap = gap.or(naming(node, (*owner, prefix), &window, &mut collect)?.gap("accounts of an owner"));
        }
    } else {
        let end = read_values(node, &prefix.to_string(), &window, |values| {
            collect(values.iter().map(|value| DecRecord::decode(&value.data.0)).collect::<Result<_, _>>()?)
        })?;
        gap = end.gap("accounts");
    }
    Ok((accounts.into_values().collect(), gap))
}
