//! The paged lists of an account's holds, tokens and items, and of a token's items.

use std::io::Write;

use anyhow::Result;
use dgt_client::api::{self, U64};
use ledger_types::{AddressPrefix, TransactionId};
use serde::de::DeserializeOwned;
use txfamilies::dec::{
    AccountId, Hold, Holding, Label, RecordGroup, RecordKind, RecordName, TokenId, TokenItem,
};

use super::lookup::Lookup;
use super::reports::{Listing, chosen_text};
use crate::connection::pages::read_list;
use crate::output::{Cell, Column, List, Row};
use crate::parties::{names, record_lists};
use dgt::clock::utc;

const HOLDS: &[Column] = &[
    Column { key: "name", heading: "NAME" },
    Column { key: "amount", heading: "AMOUNT" },
    Column { key: "until", heading: "UNTIL" },
    Column { key: "payer", heading: "PAYER" },
    Column { key: "payee", heading: "PAYEE" },
    Column { key: "arbiter", heading: "ARBITER" },
];
const HOLDINGS: &[Column] = &[
    Column { key: "token", heading: "TOKEN" },
    Column { key: "kind", heading: "KIND" },
    Column { key: "amount", heading: "AMOUNT" },
];
const ITEMS: &[Column] = &[
    Column { key: "token", heading: "TOKEN" },
    Column { key: "item", heading: "ITEM" },
    Column { key: "holder", heading: "HOLDER" },
];
/// The columns in which a terminal shows names for accounts.
const NAMED: [&str; 4] = ["payer", "payee", "arbiter", "holder"];

/// The holds that an account has made, or with `is_incoming` those for the account.
pub(super) fn holds(
    out: &mut dyn Write,
    node: Lookup<'_>,
    (account, is_incoming): (AccountId, bool),
    listing: Listing,
) -> Result<()> {
    let (coin, format, group) = (node.coin()?, listing.style.format, RecordGroup::Holds);
    let (role, prefix) =
        if is_incoming { ("payee", group.prefix()) } else { ("payer", group.prefix_within(&account)) };
    let source = Source { path: "/dec/holds".to_owned(), query: vec![(role, account.to_string())], prefix };
    let select = |hold: &Hold| {
        (account == if is_incoming { hold.payee } else { hold.payer }).then(|| api::OpenHold {
            amount: coin.amount(hold.units).to_string(),
            arbiter: hold.arbiter.map(|arbiter| arbiter.to_string()),
            made_by: TransactionId(hold.made_by),
            name: hold.name.as_str().to_owned(),
            payee: hold.payee.to_string(),
            payer: hold.payer.to_string(),
            until_ms: U64(hold.until_ms),
        })
    };
    source.print(out, node, (listing, HOLDS), select, |hold| {
        vec![
            chosen_text(Some(&hold.name), format),
            Cell::shown(&hold.amount),
            Cell::shown(&utc(hold.until_ms.0)),
            Cell::shown(&hold.payer),
            Cell::shown(&hold.payee),
            optional(hold.arbiter.as_ref()),
        ]
    })
}

pub(super) fn holdings(
    out: &mut dyn Write,
    node: Lookup<'_>,
    account: AccountId,
    listing: Listing,
) -> Result<()> {
    let prefix = RecordGroup::Holdings.prefix_within(&account);
    let source = Source { path: format!("/dec/accounts/{account}/holdings"), query: Vec::new(), prefix };
    let select = |holding: &Holding| {
        (holding.account == account).then(|| ListedHolding {
            token: holding.token.to_string(),
            kind: holding.kind.as_str().to_owned(),
            amount: holding.amount().to_string(),
        })
    };
    source.print(out, node, (listing, HOLDINGS), select, |holding| {
        [&holding.token, &holding.kind, &holding.amount].map(Cell::shown).into()
    })
}

/// Has the kind as text, so that the list also shows kinds that a later version adds.
#[derive(serde::Deserialize)]
struct ListedHolding {
    token: String,
    kind: String,
    amount: String,
}

/// Which items are listed.
pub(super) enum WantedItems {
    OfAccount(AccountId),
    OfToken { token: TokenId, holder: Option<AccountId>, item: Option<Label> },
}

impl WantedItems {
    pub(super) fn print(&self, out: &mut dyn Write, node: Lookup<'_>, listing: Listing) -> Result<()> {
        let format = listing.style.format;
        let select = |item: &TokenItem| {
            self.includes(item).then(|| api::TokenItem {
                holder: item.holder.map(|holder| holder.to_string()),
                item: item.name.as_str().to_owned(),
                token: item.token.to_string(),
            })
        };
        self.source().print(out, node, (listing, ITEMS), select, |item| {
            vec![
                Cell::shown(&item.token),
                chosen_text(Some(&item.item), format),
                optional(item.holder.as_ref()),
            ]
        })
    }

    fn source(&self) -> Source {
        match self {
            Self::OfAccount(account) => Source {
                path: format!("/dec/accounts/{account}/items"),
                query: Vec::new(),
                prefix: RecordGroup::Items.prefix(),
            },
            Self::OfToken { token, holder, item } => {
                let mut query = Vec::from_iter(holder.map(|holder| ("holder", holder.to_string())));
                query.extend(item.as_ref().map(|item| ("item", item.as_str().to_owned())));
                let prefix = match item {
                    Some(item) => RecordName::TokenItem(token.clone(), item.clone()).address().into(),
                    None => RecordGroup::Items.prefix_within(token),
                };
                Source { path: format!("/dec/tokens/{token}/items"), query, prefix }
            }
        }
    }

    fn includes(&self, found: &TokenItem) -> bool {
        match self {
            Self::OfAccount(account) => found.holder == Some(*account),
            Self::OfToken { token, holder, .. } => {
                found.token == *token && holder.is_none_or(|holder| found.holder == Some(holder))
            }
        }
    }
}

/// The route of a list, and where its records are in the state.
struct Source {
    path: String,
    query: Vec<(&'static str, String)>,
    prefix: AddressPrefix,
}

impl Source {
    /// A node without the route sends all records under the prefix, which `select` filters and converts. `--limit` then
    /// counts those records.
    fn print<R: RecordKind, T: DeserializeOwned>(
        &self,
        out: &mut dyn Write,
        node: Lookup<'_>,
        (listing, columns): (Listing, &'static [Column]),
        select: impl Fn(&R) -> Option<T>,
        row: impl Fn(&T) -> Row,
    ) -> Result<()> {
        let format = listing.style.format;
        let (mut list, window) = (List::new(out, format, columns), listing.window.printed(format));
        let mut print = |items: Vec<T>| {
            let named = (0..columns.len()).filter(|at| NAMED.contains(&columns[*at].key));
            let rows = Vec::from_iter(items.iter().map(&row));
            list.print(&named.fold(rows, |rows, at| names::in_column(node.0, format, at, rows)))
        };
        let end = if record_lists::has_index(node.0)? {
            let query = Vec::from_iter(self.query.iter().map(|(name, value)| (*name, value.as_str())));
            read_list(node.0, &self.path, &query, &window, print)?
        } else {
            node.scan(self.prefix, &window, |records| {
                print(records.iter().filter_map(R::of).filter_map(&select).collect())
            })?
        };
        end.finish(list)
    }
}

fn optional(account: Option<&String>) -> Cell {
    account.map_or(Cell::Json(serde_json::Value::Null), Cell::shown)
}
