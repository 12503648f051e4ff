//! The body of `PUT /orders`, and the order that it states.
//!
//! The order is built from its plain fields, and each verb takes those that it needs. A field that is left over is an
//! error (I3): a `send` with a `token` would otherwise pay coins.

use std::fmt::Display;
use std::str::FromStr;

use dgt_client::ListedOrder;
use dgt_client::api::{Base64, U64};
use ledger_types::{Hash, TransactionId};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use txfamilies::dec::{
    AccountId, AccountOptions, ContractCall, Instruction, Label, Order, Quantity, Settlement, TokenKind,
    Trade, TradeTerms, is_hold_name,
};

use super::json::{decimal, object, whole};
use super::problem::Problem;

/// The verbs that the gateway signs.
pub(super) const ORDER_VERBS: &[&str] = &[
    "send",
    "burn",
    "hold",
    "release",
    "refund",
    "token_define",
    "token_mint",
    "token_transfer",
    "token_burn",
    "offer",
    "accept",
    "opts",
    "govern",
    "run",
];

/// An order to enter or approve. It has either `order` or `run`.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct OrderRequest {
    /// The transfer id, from your own records. It is public. It is required unless the query or a header has it.
    // `BodyParameters` has read it.
    #[serde(rename = "id")]
    _id: Option<String>,
    #[serde(default, deserialize_with = "object")]
    order: Option<OrderFields>,
    #[serde(default, deserialize_with = "object")]
    call: Option<OrderCall>,
    #[serde(default, deserialize_with = "object")]
    run: Option<OrderRun>,
    /// The `transaction_id` of the pending order that a checker has read. Only that order is approved.
    #[schemars(with = "Option<String>", pattern(r"^[0-9a-f]{128}$"))]
    approves: Option<TransactionId>,
    /// Pay coins or tokens to one of the token's contracts although no call is made.
    #[serde(default)]
    pub(super) without_call: bool,
}

/// An order as `/dec/pending` lists it. The fields that its verb does not have must be absent or null.
#[derive(Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct OrderFields {
    /// `send`, `burn`, `hold`, `release`, `refund`, `token_define`, `token_mint`, `token_transfer`, `token_burn`,
    /// `offer`, `accept`, `opts` or `govern`.
    verb: String,
    /// The account that gets something. In a trade, it is the other party.
    to: Option<String>,
    /// Of `token`, or else of coins, as decimal text such as `1.5`.
    #[serde(default, deserialize_with = "decimal")]
    amount: Option<String>,
    token: Option<String>,
    /// The name of a hold, or of a token's item.
    name: Option<String>,
    /// The coins for the tokens of a trade.
    #[serde(default, deserialize_with = "decimal")]
    price: Option<String>,
    /// The seller's transfer id of the offer that is accepted.
    offer: Option<String>,
    /// The end of a new hold, or of an offer.
    #[serde(default, deserialize_with = "decimal")]
    until_ms: Option<U64>,
    /// The arbiter of a new hold.
    arbiter: Option<String>,
    /// Of the hold that is released or refunded.
    payer: Option<String>,
    /// Of the hold that is released or refunded.
    payee: Option<String>,
    /// The transaction that made the hold that is released or refunded.
    #[schemars(with = "Option<String>", pattern(r"^[0-9a-f]{128}$"))]
    made_by: Option<TransactionId>,
    /// Of a new token: `fungible` or `unique`.
    kind: Option<String>,
    /// Of a new token.
    #[serde(default, deserialize_with = "whole")]
    decimals: Option<u8>,
    /// Of a new token.
    #[serde(default, deserialize_with = "decimal")]
    cap: Option<String>,
    /// The account that `govern` changes.
    account: Option<String>,
    frozen: Option<bool>,
    #[serde(default, deserialize_with = "decimal")]
    limit: Option<String>,
    #[serde(default, deserialize_with = "whole")]
    spend_period: Option<u64>,
    on: Option<bool>,
    /// If present, it must be the order's own text.
    text: Option<String>,
    /// If present, it must be the order's own encoding.
    encoded: Option<Base64>,
}

/// The only call that can take a hold.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct OrderCall {
    contract: String,
    version: String,
    payload: Base64,
}

/// A part of a payment run as `/dec/pending` lists it. It needs `approves`.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct OrderRun {
    #[serde(deserialize_with = "whole")]
    count: usize,
    #[serde(deserialize_with = "decimal")]
    total: String,
    /// The SHA-256 of the part's lines.
    #[schemars(with = "String", pattern(r"^[0-9a-f]{64}$"))]
    digest: Hash,
    encoded: Base64,
    /// The id of the whole run.
    id: Option<String>,
    #[serde(default, deserialize_with = "whole")]
    part: Option<u8>,
    #[serde(default, deserialize_with = "whole")]
    parts: Option<u8>,
    text: Option<String>,
    /// Null, as in the list.
    #[schemars(with = "Option<serde_json::Map<String, serde_json::Value>>")]
    payment: Option<serde::de::IgnoredAny>,
}

impl OrderRequest {
    pub(super) fn into_order(self, id: &Label) -> Result<ListedOrder, Problem> {
        let call = self.call.map(OrderCall::into_call).transpose()?;
        let mut order = match (self.order, self.run) {
            (Some(fields), None) => fields.into_order(id, call.as_ref())?,
            (None, Some(_)) if self.approves.is_none() => {
                return Err(malformed(
                    "run needs approves: the gateway approves runs, but does not enter them",
                ));
            }
            (None, Some(run)) => ListedOrder::new(run.into_instruction(id)?),
            _ => return Err(malformed("the body needs exactly one of the fields order and run")),
        };
        let is_for_order =
            |call: &ContractCall| order.instruction.order().is_some_and(|hold| call.is_for(hold));
        if !call.as_ref().is_none_or(is_for_order) {
            return Err(malformed(
                "the order is not the hold for this call of a contract. Use the verb hold, and leave out name, to and \
                 arbiter",
            ));
        }
        (order.call, order.approves) = (call, self.approves);
        Ok(order)
    }
}

impl OrderCall {
    fn into_call(self) -> Result<ContractCall, Problem> {
        if self.payload.0.len() > ContractCall::PAYLOAD_BYTES {
            let most = ContractCall::PAYLOAD_BYTES;
            return Err(malformed(format_args!(
                "call.payload: the call of an order is limited to {most} bytes"
            )));
        }
        Ok(ContractCall { contract: self.contract, version: self.version, payload: self.payload.0.to_vec() })
    }
}

impl OrderRun {
    /// Only `encoded` can be turned into a run, so all other fields are compared with that.
    fn into_instruction(self, id: &Label) -> Result<Instruction, Problem> {
        let decoded = Instruction::from_bytes(&self.encoded.0).ok();
        let Some(run) = decoded.as_ref().and_then(Instruction::run) else {
            return Err(malformed("run.encoded is not a payment run"));
        };
        let summary = run.summary();
        let run_id = summary.run_id(id);
        let checks = [
            ("count", self.count == summary.count),
            ("total", self.total.parse().is_ok_and(|total| summary.total == total)),
            ("digest", self.digest.0 == summary.digest),
            ("id", self.id.is_none_or(|given| run_id.is_some_and(|own| own.as_str() == given))),
            ("part", self.part.is_none_or(|part| part == summary.part)),
            ("parts", self.parts.is_none_or(|parts| parts == summary.parts)),
            ("text", self.text.is_none_or(|text| text == summary.to_string())),
            ("payment", self.payment.is_none()),
        ];
        match checks.iter().find(|(_, fits)| !fits) {
            Some((name, _)) => Err(malformed(format_args!("run.{name} does not fit run.encoded"))),
            None => Ok(run.clone().into()),
        }
    }
}

impl OrderFields {
    fn into_order(mut self, id: &Label, call: Option<&ContractCall>) -> Result<ListedOrder, Problem> {
        let mut order = ListedOrder::new(self.take_instruction(id, call)?);
        if matches!(order.instruction.order(), Some(Order::Settle { made_by: Some(_), .. })) {
            order.hold_amount = optional("amount", &mut self.amount)?;
        }
        if self.text.take().is_some_and(|text| text != order.instruction.to_string()) {
            return Err(malformed(format_args!(
                "order.text does not fit the other fields, which mean: {}",
                order.instruction
            )));
        }
        if self.encoded.take().is_some_and(|encoded| encoded.0 != order.instruction.to_bytes()) {
            return Err(malformed("order.encoded does not fit the other fields"));
        }
        self.refuse_leftovers()?;
        Ok(order)
    }

    fn take_instruction(&mut self, id: &Label, call: Option<&ContractCall>) -> Result<Instruction, Problem> {
        let order = match self.verb.clone().as_str() {
            "send" => Order::Pay {
                to: required("to", &mut self.to)?,
                amount: required("amount", &mut self.amount)?,
                purchase: None,
            },
            "burn" => Order::Burn { amount: required("amount", &mut self.amount)? },
            "hold" => self.take_hold(id, call)?,
            "release" => self.take_settlement(Settlement::Release)?,
            "refund" => self.take_settlement(Settlement::Refund)?,
            "token_define" => Order::TokenDefine {
                token: required("token", &mut self.token)?,
                kind: self.take_kind()?,
                cap: optional("cap", &mut self.cap)?,
            },
            "token_mint" => Order::TokenMint {
                token: required("token", &mut self.token)?,
                to: required("to", &mut self.to)?,
                quantity: self.take_quantity()?,
            },
            "token_transfer" if self.price.is_some() => {
                return Err(malformed("nobody has to pay the price of a token_transfer; use the verb offer"));
            }
            "token_transfer" => Order::TokenTransfer {
                token: required("token", &mut self.token)?,
                to: required("to", &mut self.to)?,
                quantity: self.take_quantity()?,
                price: None,
            },
            "token_burn" => Order::TokenBurn {
                token: required("token", &mut self.token)?,
                quantity: self.take_quantity()?,
            },
            "opts" => Order::Options(AccountOptions {
                limit: optional("limit", &mut self.limit)?,
                spend_period: self.spend_period.take(),
                is_on: self.on.take(),
            }),
            "govern" => Order::Govern {
                account: required("account", &mut self.account)?,
                limit: optional("limit", &mut self.limit)?,
                frozen: self.frozen.take(),
            },
            "offer" => {
                let (buyer, terms) = self.take_trade()?;
                return Ok(Trade::Offer { buyer, terms, until_ms: self.take_end()? }.into());
            }
            "accept" => {
                let (seller, terms) = self.take_trade()?;
                return Ok(Trade::Accept { seller, offer: required("offer", &mut self.offer)?, terms }.into());
            }
            verb => return Err(unsupported(verb)),
        };
        Ok(order.into())
    }

    fn take_hold(&mut self, id: &Label, call: Option<&ContractCall>) -> Result<Order, Problem> {
        let (amount, until_ms) = (required("amount", &mut self.amount)?, self.take_end()?);
        let (name, arbiter) = (optional("name", &mut self.name)?, optional("arbiter", &mut self.arbiter)?);
        if let Some(Order::Hold { name: of_call, payee: contract, .. }) =
            call.map(|call| call.hold(amount, until_ms))
        {
            let payee = optional("to", &mut self.to)?.unwrap_or(contract);
            let (name, arbiter) = (name.unwrap_or(of_call), arbiter.or(Some(contract)));
            return Ok(Order::Hold { name, payee, amount, until_ms, arbiter });
        }
        let name = name.unwrap_or_else(|| id.clone());
        if is_hold_name(&name) {
            return Err(malformed(
                "the hold is named after a call of a contract, so the body needs that call",
            ));
        }
        Ok(Order::Hold { name, payee: required("to", &mut self.to)?, amount, until_ms, arbiter })
    }

    fn take_settlement(&mut self, how: Settlement) -> Result<Order, Problem> {
        let (payer, payee) = (required("payer", &mut self.payer)?, required("payee", &mut self.payee)?);
        let recipient: AccountId = if how == Settlement::Release { payee } else { payer };
        if optional("to", &mut self.to)?.is_some_and(|to: AccountId| to != recipient) {
            return Err(malformed(format_args!("order.to: this {} pays {recipient}", self.verb)));
        }
        if self.amount.is_some() && self.made_by.is_none() {
            return Err(malformed("order.amount needs made_by, because a later hold can have the same name"));
        }
        let made_by = self.made_by.take().map(|transaction| transaction.0);
        Ok(Order::Settle { how, name: required("name", &mut self.name)?, payer, payee, made_by })
    }

    fn take_trade(&mut self) -> Result<(AccountId, TradeTerms), Problem> {
        let terms = TradeTerms {
            token: required("token", &mut self.token)?,
            quantity: self.take_quantity()?,
            price: required("price", &mut self.price)?,
        };
        Ok((required("to", &mut self.to)?, terms))
    }

    fn take_quantity(&mut self) -> Result<Quantity, Problem> {
        match (optional("amount", &mut self.amount)?, optional("name", &mut self.name)?) {
            (Some(amount), None) => Ok(Quantity::Amount(amount)),
            (None, Some(item)) => Ok(Quantity::Item(item)),
            _ => Err(malformed("the order needs exactly one of the fields amount and name")),
        }
    }

    fn take_kind(&mut self) -> Result<TokenKind, Problem> {
        match (self.kind.take().as_deref(), self.decimals.take().unwrap_or(0)) {
            (Some("fungible"), decimals) => Ok(TokenKind::Fungible { decimals }),
            (Some("unique"), 0) => Ok(TokenKind::Unique),
            (Some("unique"), _) => Err(malformed("order.decimals: a unique token has no decimals")),
            _ => Err(malformed("order.kind must be fungible or unique")),
        }
    }

    fn take_end(&mut self) -> Result<u64, Problem> {
        self.until_ms.take().map(|end| end.0).ok_or_else(|| missing("until_ms"))
    }

    /// It looks at the serialized form, so that no field can be forgotten here.
    fn refuse_leftovers(&self) -> Result<(), Problem> {
        let fields = serde_json::json!(self);
        let mut fields = fields.as_object().into_iter().flatten();
        match fields.find(|(name, value)| *name != "verb" && !value.is_null()) {
            Some((name, _)) => Err(malformed(format_args!("the verb {} has no field {name}", self.verb))),
            None => Ok(()),
        }
    }
}

fn optional<T: FromStr<Err: Display>>(name: &str, field: &mut Option<String>) -> Result<Option<T>, Problem> {
    let parsed = field.take().map(|text| text.parse()).transpose();
    parsed.map_err(|error| malformed(format_args!("order.{name}: {error}")))
}

fn required<T: FromStr<Err: Display>>(name: &str, field: &mut Option<String>) -> Result<T, Problem> {
    optional(name, field)?.ok_or_else(|| missing(name))
}

fn missing(name: &str) -> Problem {
    malformed(format_args!("the order needs the field {name}"))
}

fn unsupported(verb: &str) -> Problem {
    match verb {
        "pay" | "target" => malformed(format_args!(
            "the gateway does not sign the verb {verb}, because its JSON does not contain the whole order; use `dgt dec`"
        )),
        "run" => malformed("to approve a payment run, send the field run instead of order"),
        _ => malformed(format_args!("unknown verb {verb:?}; expected one of {}", ORDER_VERBS.join(", "))),
    }
}

fn malformed(message: impl Display) -> Problem {
    Problem::Malformed(message.to_string())
}
