//! The paged lists of an account's holds, tokens and items, and of a token's items.

use std::io::Write;

use anyhow::Result;
use dgt_client::api;
use serde::de::DeserializeOwned;
use txfamilies::dec::{AccountId, Label, TokenId};

use super::lookup::Lookup;
use super::reports::{Listing, chosen_text};
use crate::connection::pages::read_list;
use crate::output::{Cell, Column, List, Row};
use crate::parties::names;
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
    // Without a coin, an empty list would hide that the network may be the wrong one.
    node.coin()?;
    let (role, format) = (if is_incoming { "payee" } else { "payer" }, listing.style.format);
    let source = Source { path: "/dec/holds".to_owned(), query: vec![(role, account.to_string())] };
    source.print(out, node, (listing, HOLDS), |hold: &api::OpenHold| {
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
    let source = Source { path: format!("/dec/accounts/{account}/holdings"), query: Vec::new() };
    source.print(out, node, (listing, HOLDINGS), |holding: &ListedHolding| {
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
        self.source().print(out, node, (listing, ITEMS), |item: &api::TokenItem| {
            vec![
                Cell::shown(&item.token),
                chosen_text(Some(&item.item), format),
                optional(item.holder.as_ref()),
            ]
        })
    }

    fn source(&self) -> Source {
        match self {
            Self::OfAccount(account) => {
                Source { path: format!("/dec/accounts/{account}/items"), query: Vec::new() }
            }
            Self::OfToken { token, holder, item } => {
                let mut query = Vec::from_iter(holder.map(|holder| ("holder", holder.to_string())));
                query.extend(item.as_ref().map(|item| ("item", item.as_str().to_owned())));
                Source { path: format!("/dec/tokens/{token}/items"), query }
            }
        }
    }
}

/// The route of a list.
struct Source {
    path: String,
    query: Vec<(&'static str, String)>,
}

impl Source {
    fn print<T: DeserializeOwned>(
        &self,
        out: &mut dyn Write,
        node: Lookup<'_>,
        (listing, columns): (Listing, &'static [Column]),
        row: impl Fn(&T) -> Row,
    ) -> Result<()> {
        let format = listing.style.format;
        let (mut list, window) = (List::new(out, format, columns), listing.window.printed(format));
        let print = |items: Vec<T>| {
            let named = (0..columns.len()).filter(|at| NAMED.contains(&columns[*at].key));
            let rows = Vec::from_iter(items.iter().map(&row));
            list.print(&named.fold(rows, |rows, at| names::in_column(node.0, format, at, rows)))
        };
        let query: Vec<_> = self.query.iter().map(|(name, value)| (*name, value.as_str())).collect();
        read_list(node.0, &self.path, &query, &window, print)?.finish(list)
    }
}

fn optional(account: Option<&String>) -> Cell {
    account.map_or(Cell::Json(serde_json::Value::Null), Cell::shown)
}
