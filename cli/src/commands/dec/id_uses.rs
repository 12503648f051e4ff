//! Looks up which of a key's accounts have a transfer id pending or used.

use std::collections::BTreeSet;
use std::time::Duration;

use anyhow::{Context as _, Result};
use dgt_client::api::{AccountSummary, Data, PayersRequest, TransferIdUse};
use dgt_client::{Client, Error, Request, StatusCode};
use ledger_types::acting::role_key;
use serde_json::json;
use txfamilies::dec::{AccountId, Label, Payer, TransferStatus};

use super::lookup::Lookup;
use super::payers::EXAMINED;
use crate::connection::freshness;
use crate::connection::pages::{Window, read_list};
use crate::outcome::{Outcome, RefusalCode, Report, refusal};
use crate::parties::acting::Signer;
use crate::parties::users;

/// How long a temporary failure is retried, such as that of a node which is still building its index.
const PATIENCE: Duration = Duration::from_secs(30);
const FAILED: &str = "nothing was sent, because dgt cannot check whether another account of this key has the transfer \
                      id. Run the command again, or name the paying account with --by";

/// The payers for which the key or one of its roles has signed, and that have one of the ids. The signer's own account is
/// among them only if it has the first id.
pub(super) fn find(node: Lookup<'_>, key: &Signer, tids: &[Label]) -> Result<Vec<(Payer, TransferIdUse)>> {
    let body = PayersRequest {
        ids: tids.iter().map(|tid| tid.as_str().to_owned()).collect(),
        key: key.key.public_key().to_string(),
        signer: AccountId::of_key(&key.seen).to_string(),
    };
    let request = Request::post("/dec/payers", &json!(body));
    // A node that is behind would miss the payment that this command repeats.
    let current = |client: &Client| {
        if freshness::is_unconfirmed() { client.fresh() } else { client.retrying_for(PATIENCE) }
    };
    let answer = node.0.ask(|client| match current(client).call(&request) {
        Ok(Data::<Vec<TransferIdUse>> { data, .. }) => Ok(Some(data)),
        Err(Error::Http { status: StatusCode::NOT_FOUND | StatusCode::METHOD_NOT_ALLOWED, .. }) => Ok(None),
        Err(error) => Err(error),
    });
    let answer = answer.context(FAILED).map_err(|error| match Report::client_error(&error) {
        // Only --by helps.
        Some(cause @ Error::Refused(_)) if !cause.is_temporary() => {
            Report::refused(RefusalCode::Usage).failing(error)
        }
        _ => error,
    });
    if let Some(uses) = answer? {
        return uses
            .into_iter()
            .map(|found| Ok((found.account.parse::<AccountId>()?.into(), found)))
            .collect();
    }
    let may_have_other = may_have_other_payer(node, key, tids).context(FAILED);
    if may_have_other.map_err(|error| Report::of(Outcome::Unknown).failing(error))? {
        return Err(refusal(
            RefusalCode::Usage,
            "nothing was sent: another account of this key may have the transfer id, and this node is too old to tell. \
             Name the paying account with --by, or upgrade the node to 0.7.0",
        ));
    }
    Ok(Vec::new())
}

/// The accounts as which the key can own others: its own, and those of its roles.
pub(super) fn owners(node: Lookup<'_>, key: &Signer) -> Result<BTreeSet<AccountId>> {
    let public_key = key.key.public_key();
    let mut owners = BTreeSet::from([AccountId::of_key(&key.seen), AccountId::of_key(&public_key)]);
    if let Some(user) = users::record(node.0, &public_key)? {
        owners.extend(user.roles.iter().map(|role| AccountId::of_key(&role_key(&user.member, role))));
    }
    Ok(owners)
}

/// For a node of 0.6.0, which does not know for which accounts a key has signed. It can only rule out a single id.
fn may_have_other_payer(node: Lookup<'_>, key: &Signer, tids: &[Label]) -> Result<bool> {
    let own = AccountId::of_key(&key.seen);
    let mut accounts = BTreeSet::new();
    for owner in owners(node, key)? {
        let (owner, window) = (owner.to_string(), Window::first(EXAMINED as u64));
        let end = read_list(
            node.0,
            "/dec/accounts",
            &[("owner", &owner)],
            &window,
            |page: Vec<AccountSummary>| {
                for summary in page {
                    accounts.insert(summary.account.parse::<AccountId>()?);
                }
                Ok(())
            },
        )?;
        if !end.is_whole() {
            return Ok(true);
        }
    }
    accounts.remove(&own);
    let [tid] = tids else { return Ok(!accounts.is_empty()) };
    for account in accounts {
        let transfer = node.transfer(account.into(), tid)?;
        if transfer.status() != TransferStatus::Free || transfer.execution.is_some() {
            return Ok(true);
        }
        for order in node.0.client()?.pending_orders(Some(&account), None) {
            if order?.run.is_some() {
                return Ok(true);
            }
        }
    }
    Ok(node.transfer(Payer::Pools, tid)?.pending.is_some())
}
