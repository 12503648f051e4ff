//! How the Rust library performs a back office's orders.

use std::fmt::{Debug, Display};
use std::str::FromStr;
use std::time::Duration;

use dgt_client::api::{BalanceChange, Offer, PendingOrder, Token};
use dgt_client::families::container::{Column, Value as Cell};
use dgt_client::families::dec::{ContractCall, Decimal, PendingTransfer, Quantity, TokenKind, TradeTerms};
use dgt_client::{
    Approval, Client, ContainerChanges, Enrolment, Error, Expiry, ExternalKey, PaymentError, Signer,
    UserChange, UserError, Wallet,
};
use ledger_types::signature::Curve;
use serde_json::{Value, json};
use tests::user::User;

use crate::clients::guarantees::wallets::{answer_of, failure};

struct Office<'a> {
    client: &'a Client,
    signer: Signer,
    order: &'a Value,
}

pub(in crate::clients::guarantees) fn by_rust(
    client: &Client,
    user: &User,
    external: Option<&ExternalKey>,
    order: &Value,
) -> Value {
    let file = format!("{}.priv", order["as"].as_str().unwrap_or("m0"));
    let key = dgt_client::parse_key(Curve::Ed25519, &user.read(&file)).unwrap();
    let signer = match (external.filter(|_| order["as"].is_null()).cloned(), order["role"].as_str()) {
        (Some(key), Some(role)) => client.act_as_with(key, "alpha", role),
        (Some(key), None) => client.signer_with(key),
        (None, Some(role)) => client.act_as(&key, "alpha", role),
        (None, None) => client.signer(&key),
    };
    Office { client, signer: signer.unwrap(), order }.perform().unwrap_or_else(|error| failure(&error))
}

impl Office<'_> {
    fn perform(&self) -> Result<Value, PaymentError> {
        let (client, wallet) = (self.client, self.wallet()?);
        let id_of = |pending: PendingTransfer| pending.tid.to_string();
        Ok(match self.text("do") {
            "transfer" => {
                json!({"ok": format!("{:?}", wallet.transfer(self.text("id"))?.status()).to_lowercase()})
            }
            "cancel" => wallet.cancel(self.text("id")).map(|_| json!({"ok": "cancelled"}))?,
            "withdraw" => wallet.withdraw(self.text("id")).map(|_| json!({"ok": "withdrawn"}))?,
            "balance" => json!({"list": [wallet.balance()?.to_string()]}),
            "pending" => list(wallet.pending(), id_of)?,
            "inbox" => list(wallet.inbox(), id_of)?,
            "pending_orders" => list(client.pending_orders(None, Some(&self.get("owner"))), pending_line)?,
            "offers" => list(wallet.offers(), offer_line)?,
            "holdings" => list(wallet.holdings(), |it| format!("{} {}", it.token, it.amount()))?,
            "token_history" => list(wallet.token_history(&self.get("token"))?, change_line)?,
            "token" => list([client.token(&self.get("token"))], token_line)?,
            "tokens" => list(
                client.tokens().filter(|it| it.as_ref().unwrap().token == self.text("token")),
                token_line,
            )?,
            "token_holders" => {
                let past = self.optional("head").map(|head| client.as_of(head));
                let holders = past.as_ref().unwrap_or(client).token_holders(&self.get("token"));
                list(holders, |it| format!("{} {}", it.account, it.amount))?
            }
            "names" => list(client.account_names(&[self.get("of")])?.into_iter().map(Ok), |it| it.name)?,
            "role_account" => json!({"ok": client.role_account("alpha", self.text("of"))?.to_string()}),
            "users" => {
                let own =
                    client.users("alpha")?.filter(|it| it.as_ref().unwrap().label == self.text("label"));
                list(own, |it| format!("{} {} {}", it.key, Vec::from_iter(it.roles).join(","), it.removed))?
            }
            "enrol" => user_answer(self.signer.enrol(&self.get("request"), &self.enrolment())),
            "remove_user" => user_answer(self.signer.remove_user(&self.get("key"))),
            "alter" => json!({"ok": self.signer.alter(self.text("container"), &self.changes())?}),
            _ => answer_of(self.give(&wallet)?),
        })
    }

    fn wallet(&self) -> Result<Wallet, Error> {
        let mut wallet = Wallet::new(self.signer.clone());
        if let Some(account) = self.optional("account") {
            wallet = wallet.of_account(account);
        }
        let Some(row) = self.order.get("book") else { return Ok(wallet) };
        let cells = ["id", "v"].map(|name| Cell::Integer(row[name].as_i64().unwrap()));
        Ok(wallet.together_with([self.client.prepare_put(self.text("container"), vec![cells.into()])?]))
    }

    fn give(&self, wallet: &Wallet) -> Result<Approval, PaymentError> {
        let (id, lasts) = (self.text("id"), self.lasts().unwrap_or_default());
        let quantity =
            || self.optional("item").map_or_else(|| Quantity::Amount(self.get("amount")), Quantity::Item);
        let terms =
            || TradeTerms { token: self.get("token"), quantity: quantity(), price: self.get("price") };
        match self.text("do") {
            "pay" => wallet.pay(self.get("to"), self.get("amount"), id).map(Approval::Paid),
            "approve" => wallet.approve(self.get("to"), self.get("amount"), id),
            "define_token" => {
                let decimals = self.optional("decimals");
                let kind = decimals.map_or(TokenKind::Unique, |decimals| TokenKind::Fungible { decimals });
                wallet.define_token(&self.get("token"), kind, self.optional("cap"), id)
            }
            "mint_token" => wallet.mint_token(&self.get("token"), quantity(), self.get("to"), id),
            "transfer_token" => wallet.transfer_token(&self.get("token"), quantity(), self.get("to"), id),
            "burn_token" => wallet.burn_token(&self.get("token"), quantity(), id),
            "offer" => wallet.offer(self.get("to"), terms(), lasts, id),
            "accept" => wallet.accept(self.get("to"), self.text("offer"), terms(), id),
            "hold_for" => {
                wallet.hold_for((self.get("to"), self.optional("arbiter")), self.get("amount"), lasts, id)
            }
            "release" => wallet.release(self.get("payer"), self.text("name"), id),
            "refund" => wallet.refund(self.get("payer"), self.text("name"), id),
            "hold" => {
                let ContractCall { contract, version, payload } = self.call();
                wallet.hold(self.get("amount"), id, lasts, (&contract, &version, payload)).map(Approval::Paid)
            }
            "approve_call" => wallet.approve_call(self.get::<Decimal>("amount"), id, lasts, &self.call()),
            "approve_pending" => {
                let mut pending =
                    wallet.pending().map(Result::unwrap).find(|it| it.tid.as_str() == id).unwrap();
                if self.order.get("call").is_some() {
                    pending.call = self.order["call"].is_string().then(|| self.call());
                }
                if let Some(approvals) = self.optional("approvals") {
                    pending.approved_by.truncate(approvals);
                }
                wallet.approve_pending(&pending)
            }
            _ => panic!("unknown order {}", self.order),
        }
    }

    /// `call` is the letter that the contract `notes` gets, unless the order has a `version` and a `payload`.
    fn call(&self) -> ContractCall {
        if let Some(payload) = self.order["payload"].as_str() {
            return ContractCall {
                contract: self.get("contract"),
                version: self.get("version"),
                payload: payload.into(),
            };
        }
        let payload =
            [self.text("call").as_bytes(), &tests::processors::address("notes", "office").0[..]].concat();
        let contract = self.order["contract"].as_str().unwrap_or("notes").to_owned();
        ContractCall { contract, version: "1.0".to_owned(), payload }
    }

    fn enrolment(&self) -> Enrolment {
        Enrolment {
            roles: self.all("roles").into_iter().collect(),
            expires: self.lasts().map(|lasts| Expiry::After(lasts.as_millis() as u64)),
            label: None,
            force: self.order["force"] == true,
        }
    }

    fn changes(&self) -> ContainerChanges {
        let pairs = |name: &str| self.order[name].as_object().cloned().unwrap_or_default().into_iter();
        let rename = pairs("rename").map(|(old, new)| (old.parse().unwrap(), parsed(&new)));
        ContainerChanges {
            rename: rename.collect(),
            add: pairs("add").map(|(name, kind)| Column::new(name.parse().unwrap(), parsed(&kind))).collect(),
            index: self.all("index"),
            drop_index: self.all("drop_index"),
            keep_ms: self.order.get("keep_ms").map(Value::as_u64),
            writers: self.all("writers"),
            drop_writers: self.all("drop_writers"),
            owner: self.optional("owner"),
            holders: self.all("holders"),
            drop_holders: self.all("drop_holders"),
            erase: self.order["erase"] == true,
        }
    }

    fn lasts(&self) -> Option<Duration> {
        self.order["lasts_ms"].as_u64().map(Duration::from_millis)
    }

    fn text(&self, name: &str) -> &str {
        self.order[name].as_str().unwrap()
    }

    fn get<T: FromStr<Err: Debug>>(&self, name: &str) -> T {
        parsed(&self.order[name])
    }

    fn optional<T: FromStr<Err: Debug>>(&self, name: &str) -> Option<T> {
        self.order.get(name).map(parsed)
    }

    fn all<T: FromStr<Err: Debug>>(&self, name: &str) -> Vec<T> {
        self.order[name].as_array().into_iter().flatten().map(parsed).collect()
    }
}

fn parsed<T: FromStr<Err: Debug>>(value: &Value) -> T {
    value.as_str().map_or_else(|| value.to_string().parse(), str::parse).unwrap()
}

fn list<T>(
    items: impl IntoIterator<Item = Result<T, Error>>,
    line: impl Fn(T) -> String,
) -> Result<Value, Error> {
    let lines = items.into_iter().map(|item| item.map(&line));
    Ok(json!({"list": lines.collect::<Result<Vec<_>, _>>()?}))
}

fn words<T: Display>(fields: impl IntoIterator<Item = Option<T>>) -> String {
    Vec::from_iter(fields.into_iter().flatten().map(|it| it.to_string())).join(" ")
}

fn pending_line(pending: PendingOrder) -> String {
    let (it, contract) = (pending.order.unwrap(), pending.call.map(|call| call.contract));
    let to = it.to.filter(|_| contract.is_none());
    words([
        Some(pending.account),
        Some(pending.id),
        Some(it.verb),
        it.amount,
        it.token,
        it.price,
        to,
        contract,
    ])
}

fn offer_line(it: Offer) -> String {
    words([Some(it.seller), Some(it.id), Some(it.buyer), it.amount, it.item, Some(it.token), Some(it.price)])
}

fn change_line(it: BalanceChange) -> String {
    words([Some(it.verb), Some(it.change), Some(it.balance), it.item, it.token, Some(it.with), it.tid])
}

fn token_line(it: Token) -> String {
    words([it.issuer, it.decimals.to_string(), it.supply, it.cap].map(Some))
}

fn user_answer(outcome: Result<UserChange, UserError>) -> Value {
    match outcome {
        Ok(change) => json!({"ok": change.user.label, "is_repeat": change.is_repeat}),
        Err(UserError::Request(error)) => json!({"error": "failed", "text": error.to_string()}),
        Err(error) => json!({"error": "refused", "text": error.to_string()}),
    }
}
