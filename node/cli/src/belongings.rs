//! What keys own. A removal or a vote takes away a key's rights, but nothing that it owns, and on a closed network the
//! key can then no longer hand that over.

use std::collections::BTreeMap;

use anyhow::Result;
use dgt_client::api::Container;
use ledger_types::PublicKey;
use txfamilies::dec::{self, AccountId, DecRecord, Owners, Signers};

use crate::ask::tell;
use crate::client::Connection;
use crate::output::printable;
use crate::pages::{Window, read_list, read_values};
use crate::users::COUNTED;

/// So many things of one key are named.
const NAMED: usize = 20;

/// A sentence for each of these keys that has something. It begins with the key's name.
pub(super) fn sentences(node: &Connection, names: &BTreeMap<PublicKey, String>) -> Result<Vec<String>> {
    let keys = BTreeMap::from_iter(names.iter().map(|(key, name)| (key.to_string(), name)));
    let accounts = BTreeMap::from_iter(names.iter().map(|(key, name)| (AccountId::of_key(key), name)));
    let (mut found, mut seen) = (BTreeMap::<&String, Vec<String>>::new(), [0; 2]);
    read_values(node, dec::NAMESPACE, &Window::first(COUNTED), |values| {
        seen[0] += values.len() as u64;
        let records = values.iter().filter_map(|it| DecRecord::decode(&it.data.0).ok());
        for (account, what) in records.flat_map(claims_on_record) {
            if let Some(name) = accounts.get(&account) {
                found.entry(name).or_default().push(what);
            }
        }
        Ok(())
    })?;
    read_list(node, "/containers", &[], &Window::first(COUNTED), |containers: Vec<Container>| {
        seen[1] += containers.len() as u64;
        for (key, what) in containers.into_iter().flat_map(claims_on_container) {
            if let Some(name) = keys.get(&key) {
                found.entry(name).or_default().push(what);
            }
        }
        Ok(())
    })?;
    if seen.iter().any(|count| *count >= COUNTED) {
        tell(format_args!("note: only the first {COUNTED} accounts and containers were searched"));
    }
    let sentence = |(name, mut things): (&String, Vec<String>)| {
        let more = things.len().checked_sub(NAMED).filter(|more| *more > 0);
        things.truncate(NAMED);
        things.sort();
        things.extend(more.map(|more| format!("and {more} more")));
        printable(&format!("{name} still {}", things.join("; ")))
    };
    Ok(found.into_iter().map(sentence).collect())
}

/// The accounts that have a claim on a record, each with that claim in words.
fn claims_on_record(record: DecRecord) -> Vec<(AccountId, String)> {
    let each = |signers: &Signers, what: &str| {
        Vec::from_iter(signers.members.iter().map(|member| (*member, what.to_owned())))
    };
    match record {
        DecRecord::Account(account) => {
            let coins = format!("has {} coins", account.amount(account.balance));
            let mut claims = Vec::from_iter((account.balance > 0).then_some((account.id, coins)));
            if let Owners::Several(owners) = &account.owners {
                claims.extend(each(owners, &format!("is an owner of the account {}", account.id)));
            }
            claims
        }
        DecRecord::Coin(coin) => [
            vec![(coin.charter.admin, "is the coin's admin".to_owned())],
            each(&coin.charter.issuers, "is an issuer of the coin"),
            each(&coin.charter.signers, "is a signer of the consortium's account"),
        ]
        .concat(),
        DecRecord::Hold(hold) => [
            (hold.payer, format!("gets the hold {} back if that is refunded", hold.name)),
            (hold.payee, format!("is the payee of the hold {}", hold.name)),
        ]
        .into_iter()
        .chain(hold.arbiter.map(|arbiter| (arbiter, format!("is the arbiter of the hold {}", hold.name))))
        .collect(),
        DecRecord::Holding(holding) => vec![(holding.account, format!("has tokens of {}", holding.token))],
        DecRecord::Token(token) => vec![(token.issuer, format!("issues the token {}", token.id))],
        DecRecord::Target(target) => vec![(target.owner, format!("owns the target {}", target.id))],
        _ => Vec::new(),
    }
}

fn claims_on_container(Container { name, owner, writers, private, .. }: Container) -> Vec<(String, String)> {
    let holders = private.into_iter().flat_map(|it| it.holders).filter(|key| *key != owner);
    let holders = holders.map(|key| (key, format!("holds the private values of {name}")));
    let writers = writers.into_iter().map(|key| (key, format!("writes the container {name}")));
    holders.chain(writers).chain([(owner.clone(), format!("owns the container {name}"))]).collect()
}
