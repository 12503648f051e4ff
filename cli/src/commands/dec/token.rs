//! `dgt dec token`.

use std::io::Write;

use anyhow::{Context as _, Result, ensure};
use clap::{Args, Subcommand};
use dgt_client::api::TokenHolder;
use serde_json::{Value, json};
use txfamilies::dec::{
    DecRecord, Decimal, Label, Order, Quantity, RecordGroup, RecordName, Token, TokenId, TokenKind,
};

use super::lookup::Lookup;
use super::possessions::WantedItems;
use super::reports::{Listing, Source};
use super::wallet::{AsOwner, Gift, Wallet};
use crate::connection::client::Connection;
use crate::families::TypedAmount;
use crate::outcome::Report;
use crate::output::{Cell, Column, DocumentStyle, Format, List, Row, print_document};

const TOKENS: &[Column] = &[
    Column { key: "token", heading: "TOKEN" },
    Column { key: "kind", heading: "KIND" },
    Column { key: "supply", heading: "SUPPLY" },
    Column { key: "issuer", heading: "ISSUER" },
];
const ITEMS: &[Column] =
    &[Column { key: "item", heading: "ITEM" }, Column { key: "holder", heading: "HOLDER" }];
const HOLDERS: &[Column] =
    &[Column { key: "holder", heading: "HOLDER" }, Column { key: "amount", heading: "AMOUNT" }];
/// For scripts that expect the columns of [`ITEMS`] whatever the token's kind.
const HOLDERS_AS_ITEMS: &[Column] = &[
    Column { key: "item", heading: "ITEM" },
    Column { key: "holder", heading: "HOLDER" },
    Column { key: "amount", heading: "AMOUNT" },
];

#[derive(Debug, Subcommand)]
pub(crate) enum Tokens {
    /// Define a token; the acting account becomes its issuer.
    Define {
        /// The token's id: 3 to 12 characters of A-Z and 0-9.
        token: TokenId,
        /// Define a unique (non-fungible) token, which consists of named items instead of amounts.
        #[arg(long, conflicts_with = "decimals")]
        unique: bool,
        /// The number of decimal places in the token's amounts, up to 9.
        #[arg(long, default_value_t = 0)]
        decimals: u8,
        /// The maximum supply.
        #[arg(long, value_name = "AMOUNT")]
        cap: Option<TypedAmount>,
        #[command(flatten)]
        owner: AsOwner,
    },
    /// As the issuer, create tokens.
    Mint {
        #[command(flatten)]
        lot: Lot,
        /// The recipient's account [default: the issuer].
        #[arg(long, value_name = "ACCOUNT")]
        to: Option<String>,
        #[command(flatten)]
        gift: Gift,
        #[command(flatten)]
        owner: AsOwner,
    },
    /// Give tokens to an account.
    Transfer {
        #[command(flatten)]
        lot: Lot,
        /// The recipient's account.
        #[arg(long, value_name = "ACCOUNT")]
        to: String,
        #[command(flatten)]
        gift: Gift,
        #[command(flatten)]
        owner: AsOwner,
    },
    /// Destroy tokens that you hold.
    Burn {
        #[command(flatten)]
        lot: Lot,
        #[command(flatten)]
        owner: AsOwner,
    },
    #[command(flatten)]
    Read(Reads),
}

#[derive(Debug, Subcommand)]
pub(crate) enum Reads {
    /// Show a token with its issuer and supply.
    Show {
        /// The token's id.
        token: TokenId,
        #[command(flatten)]
        block: crate::connection::chosen_block::BlockFlag,
        #[command(flatten)]
        connection: Connection,
        #[command(flatten)]
        style: DocumentStyle,
    },
    /// List the accounts that hold a token, with their amounts.
    #[command(mut_arg("reverse", |reverse| reverse.hide(true)))]
    Holders {
        /// The token's id.
        token: TokenId,
        #[command(flatten)]
        connection: Connection,
        #[command(flatten)]
        listing: Listing,
    },
    /// List the items of a unique token with their holders. A burnt item has no holder.
    #[command(mut_arg("reverse", |reverse| reverse.hide(true)))]
    Items {
        /// The token's id.
        token: TokenId,
        /// List only the items that this account holds.
        #[arg(long, value_name = "ACCOUNT")]
        holder: Option<String>,
        /// List only the item with this name.
        #[arg(long, value_name = "NAME")]
        item: Option<Label>,
        #[command(flatten)]
        connection: Connection,
        #[command(flatten)]
        listing: Listing,
    },
    /// List all tokens, or the holders of one token.
    List {
        /// List the items of this token if it is unique, and otherwise its holders.
        token: Option<TokenId>,
        #[command(flatten)]
        connection: Connection,
        #[command(flatten)]
        listing: Listing,
    },
}

/// An amount of a fungible token, or one item of a non-fungible (unique) token.
#[derive(Debug, Args)]
pub(crate) struct Lot {
    /// The token's id.
    pub(super) token: TokenId,
    /// The amount, for a fungible token.
    #[arg(required_unless_present = "item")]
    amount: Option<TypedAmount>,
    /// The item's name, for a unique token.
    #[arg(long, conflicts_with = "amount", value_name = "NAME")]
    item: Option<Label>,
}

impl Lot {
    pub(super) fn quantity(&self, node: Lookup<'_>) -> Result<Quantity> {
        let amount = self.amount.map(|amount| amount.tokens(node.0, &self.token)).transpose()?;
        self.item
            .clone()
            .map(Quantity::Item)
            .or(amount.map(Quantity::Amount))
            .context("pass an amount or --item")
    }
}

impl Tokens {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<Report> {
        match self {
            Self::Define { token, unique, decimals, cap, owner } => {
                let kind = if unique { TokenKind::Unique } else { TokenKind::Fungible { decimals } };
                let cap = cap.map(|cap| cap.with_decimals(decimals)).transpose()?;
                define(out, owner.wallet()?, token, kind, cap)
            }
            Self::Mint { lot, to, gift, owner } => owner.wallet()?.allowing(gift).order(out, |wallet| {
                let to = match to {
                    Some(to) => wallet.payee(&to)?,
                    None => wallet.account(),
                };
                Ok(Order::TokenMint { quantity: lot.quantity(wallet.node)?, token: lot.token, to })
            }),
            Self::Transfer { lot, to, gift, owner } => owner.wallet()?.allowing(gift).order(out, |wallet| {
                let (to, quantity) = (wallet.payee(&to)?, lot.quantity(wallet.node)?);
                Ok(Order::TokenTransfer { token: lot.token, to, quantity, price: None })
            }),
            Self::Burn { lot, owner } => owner.wallet()?.order(out, |wallet| {
                Ok(Order::TokenBurn { quantity: lot.quantity(wallet.node)?, token: lot.token })
            }),
            Self::Read(read) => read.run(out).map(Report::from),
        }
    }
}

impl Reads {
    fn run(self, out: &mut dyn Write) -> Result<()> {
        match self {
            Self::Show { token, block, connection, style } => {
                show(out, Lookup(&block.pin(&connection)?), &token, style)
            }
            Self::Holders { token, connection, listing } => {
                let node = Lookup(&connection);
                holders(out, node, &node.token(&token)?.id, listing, HOLDERS)
            }
            Self::Items { token, holder, item, connection, listing } => {
                let node = Lookup(&connection);
                ensure!(
                    node.token(&token)?.kind == TokenKind::Unique,
                    "the token {token} has amounts, not items; use `dgt dec token holders {token}`"
                );
                let holder = node.optional_account(holder.as_deref())?;
                WantedItems::OfToken { token, holder, item }.print(out, node, listing)
            }
            Self::List { token, connection, listing } => list(out, Lookup(&connection), token, listing),
        }
    }
}

fn define(
    out: &mut dyn Write,
    wallet: Wallet<'_>,
    token: TokenId,
    kind: TokenKind,
    cap: Option<Decimal>,
) -> Result<Report> {
    if let Some(defined) = wallet.node.record::<Token>(&RecordName::Token(token.clone()))? {
        let units = cap.map_or(Ok(i64::MAX.unsigned_abs()), |cap| cap.units(kind.decimals()));
        if defined.issuer == wallet.account()
            && defined.kind == kind
            && units.is_ok_and(|units| units == defined.cap)
        {
            writeln!(out, "the token {token} is already defined with these terms")?;
            return Ok(Report::default());
        }
    }
    wallet.order(out, |wallet| {
        ensure!(
            wallet.node.any_record(&RecordName::Coin)?.is_some(),
            "nothing was sent: tokens are kept in the coin's accounts, but this network has no coin yet. Issue a coin \
             first. If you need no money, `dgt dec emission --name COIN --total 1` is enough, but the total can never \
             be changed"
        );
        Ok(Order::TokenDefine { token, kind, cap })
    })
}

fn show(out: &mut dyn Write, node: Lookup<'_>, id: &TokenId, style: DocumentStyle) -> Result<()> {
    let token = node.token(id)?;
    let document = json!({
        "cap": token.amount(token.cap).to_string(),
        "decimals": token.kind.decimals(),
        "issuer": token.issuer.to_string(),
        "kind": token.kind.as_str(),
        "supply": token.amount(token.supply).to_string(),
        "token": id.to_string(),
    });
    print_document(out, style.format, &document)
}

fn list(out: &mut dyn Write, node: Lookup<'_>, token: Option<TokenId>, listing: Listing) -> Result<()> {
    let (prefix, columns) = match token.map(|id| node.token(&id)).transpose()? {
        Some(token) if token.kind == TokenKind::Unique => {
            (RecordGroup::Items.prefix_within(&token.id), ITEMS)
        }
        Some(token) => {
            let columns = if listing.style.format == Format::Default { HOLDERS } else { HOLDERS_AS_ITEMS };
            return holders(out, node, &token.id, listing, columns);
        }
        None => (RecordGroup::Tokens.prefix(), TOKENS),
    };
    let mut list = List::new(out, listing.style.format, columns);
    let window = listing.window.printed(listing.style.format);
    let end =
        node.scan(prefix, &window, |records| list.print(&Vec::from_iter(records.iter().filter_map(row))))?;
    end.finish(list)
}

fn holders(
    out: &mut dyn Write,
    node: Lookup<'_>,
    token: &TokenId,
    listing: Listing,
    columns: &'static [Column],
) -> Result<()> {
    let row = |holder: &TokenHolder| {
        let cell = |column: &Column| match column.key {
            "holder" => Cell::shown(&holder.account),
            "amount" => Cell::shown(&holder.amount),
            _ => Cell::Json(Value::Null),
        };
        Vec::from_iter(columns.iter().map(cell))
    };
    let source = Source { path: &format!("/dec/tokens/{token}/holders"), query: None, named: &["holder"] };
    listing.print(out, node.0, source, columns, row)
}

fn row(record: &DecRecord) -> Option<Row> {
    let texts = match record {
        DecRecord::Token(token) => vec![
            token.id.to_string(),
            token.kind.as_str().to_owned(),
            token.amount(token.supply).to_string(),
            token.issuer.to_string(),
        ],
        DecRecord::TokenItem(item) => {
            vec![
                item.name.as_str().to_owned(),
                item.holder.map_or_else(|| "burnt".to_owned(), |id| id.to_string()),
            ]
        }
        _ => return None,
    };
    Some(texts.into_iter().map(Cell::Text).collect())
}
