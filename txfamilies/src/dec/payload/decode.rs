//! Decodes payloads. Signatures that the legacy client embeds in a payload are ignored, because they cover neither the
//! payer nor the receiver. The transaction's signature covers the whole payload.

use ledger_types::{Protocol, Rule, TransactionId};

use super::fields::{Decoded, PayloadField, PayloadMap, RecordReference};
use super::{Additions, Payload, VERBS, arguments_key, charter};
use crate::dec::address::RecordGroup::{Accounts, Aliases, Emissions, Holds, Targets, Tokens};
use crate::dec::address::{COIN_NAME, DID};
use crate::dec::approvals::{MAX_VALID_MS, Signers};
use crate::dec::command::{
    AccountOptions, Appointment, CoinPool, Command, Invoice, Listing, Order, Purchase, Quantity, Settlement,
    TokenKind,
};
use crate::dec::contract_call::ContractCall;
use crate::dec::decimal::Decimal;
use crate::dec::names::{AccountId, COIN_CODE};
use crate::dec::rejection::Reject;
use crate::dec::transfer_record::Reuse;
use crate::dec::violation::{Violation, require};

const LISTING_BYTES: usize = 4_096;
const ROLES: &str = "roles are policies of the identity family";

impl Payload {
    pub fn decode(bytes: &[u8]) -> Result<Self, Violation> {
        // A `Payload` has no place for what protocol 7 adds.
        Self::decode_with_additions(bytes, Reuse::AfterAWeek, Protocol::V6).map(|(payload, _)| payload)
    }

    pub(in crate::dec) fn decode_with_additions(
        bytes: &[u8],
        reuse: Reuse,
        protocol: Protocol,
    ) -> Result<(Self, Additions), Violation> {
        let mut outer = PayloadMap::read(bytes)?.required("val")?.map()?;
        let verb = verb(outer.required("Verb")?.as_str()?)?;
        let name = outer.required("Name")?.reference()?;
        let to = outer.optional("To", |to| to.list(PayloadField::reference))?.unwrap_or_default();
        let mut value = value(outer.required("Value")?)?;
        let timestamp_ms = value.required("timestamp")?.time_ms()?;
        let valid = value.optional("valid", valid)?;
        let network = value.optional("network", PayloadField::hex_id)?;
        let emitter = value.optional("emitter", PayloadField::text)?;
        let mut additions = Additions {
            is_record_only: value.optional("record_only", PayloadField::flag) == Ok(Some(true)),
            call: value.optional("call", ContractCall::read).unwrap_or_default(),
            ..Additions::default()
        };
        if protocol.has(Rule::NamedApprovals) {
            additions.approves = value.optional("approves", PayloadField::hex_id)?;
        }
        let mut fields = arguments(verb, value)?;
        let tid = fields.optional("tid", PayloadField::parse)?;
        require!(tid.is_some() || !["burn", "cancel"].contains(&verb), NoTid);
        let now = fields.optional("now", PayloadField::flag)?.unwrap_or(false);
        let by = fields.optional("by", PayloadField::parse)?;
        if verb == "cancel" && reuse == Reuse::Never && protocol.has(Rule::RejectedTransferIds) {
            additions.reject = Some(Reject::read(&mut fields, name.is(Emissions, COIN_NAME))?);
        }
        let reader = CommandReader { name, to, fields };
        let by = reader.acting_account(verb, by)?;
        let command = reader.command(verb)?;
        // Released clients look for a payout's id only in its list, which has room for that one id.
        additions.is_record_only &= !matches!(command, Command::Payout { .. } | Command::CancelPayout);
        let payload = Self {
            command,
            by,
            tid,
            now,
            timestamp_ms,
            valid: valid.unwrap_or(Self::DEFAULT_VALID),
            network,
            emitter,
        };
        Ok((payload, additions))
    }
}

pub(in crate::dec) fn valid(field: PayloadField<'_>) -> Decoded<u64> {
    field.at_most(MAX_VALID_MS / 1_000, "an integer from 0 to 86400")
}

fn verb(text: &str) -> Decoded<&'static str> {
    let reason = match text {
        "role" => ROLES,
        "mint" | "heartbeat" | "changemint" => "rewards are paid from the minting pool",
        "set" | "inc" | "dec" | "trans" => "counters belong to the family bgt",
        _ => return VERBS.iter().copied().find(|verb| *verb == text).ok_or(Violation::UnknownVerb),
    };
    Err(Violation::Unsupported { reason })
}

/// Reads the `Value` map and flattens it. Depending on the verb, the legacy client nests some of its fields under the
/// key `payload`, up to two levels deep.
fn value(field: PayloadField<'_>) -> Decoded<PayloadMap<'_>> {
    let mut value = field.map()?;
    value.flatten("payload")?;
    value.flatten("payload")?;
    require!(value.optional("did", PayloadField::text)?.is_none_or(|did| did == DID), ForeignDid);
    let tips = value.optional("tips", |tips| tips.map()?.required("tips")?.decimal())?;
    require!(
        tips.is_none_or(|tips| tips == Decimal::default()),
        Unsupported { reason: "nodes take no tips" }
    );
    Ok(value)
}

fn arguments<'a>(verb: &'static str, mut value: PayloadMap<'a>) -> Decoded<PayloadMap<'a>> {
    if verb == "faucet" {
        return Ok(value);
    }
    let mut fields = value.take(verb).map_or_else(|| value.required(arguments_key(verb)), Ok)?.map()?;
    if verb == "opts" {
        fields.flatten("opts")?;
    }
    // Roles are unsupported. The `account` and `alias` verbs ignore the field instead of rejecting it, because the
    // legacy client always sends a default role with them.
    if ["opts", "send", "pay"].contains(&verb) {
        require!(fields.take("role").is_none(), Unsupported { reason: ROLES });
    }
    Ok(fields)
}

struct CommandReader<'a> {
    name: RecordReference,
    to: Vec<RecordReference>,
    /// The verb's arguments.
    fields: PayloadMap<'a>,
}

impl CommandReader<'_> {
    /// The account on whose behalf the command runs. Depending on the verb, it comes from `Name` or from `by`. Returns
    /// `None` if the payload names no such account. Commands that a key always sends on its own behalf, such as
    /// `faucet`, must not set `by`.
    fn acting_account(&self, verb: &str, by: Option<AccountId>) -> Decoded<Option<AccountId>> {
        let account = match verb {
            "emission" | "appoint" | "faucet" | "alias" | "invoice" => None,
            "send" | "pay" | "cancel" if self.names_coin() => None,
            "send" | "pay" | "cancel" | "account" | "opts" => Some(self.name.within(Accounts)?),
            _ => by,
        };
        require!(
            by.is_none() || by == account,
            InvalidField { field: "by", expected: "absent for this verb" }
        );
        Ok(account)
    }

    fn command(mut self, verb: &str) -> Decoded<Command> {
        if ["emission", "appoint", "burn"].contains(&verb) {
            require!(self.names_coin(), InvalidField { field: "Name", expected: COIN_NAME });
        }
        Ok(match verb {
            "emission" => Command::Emission(Box::new(charter::decode(&mut self.fields)?)),
            "appoint" => Command::Appoint(self.appointment()?),
            "send" | "pay" => self.payment()?,
            "cancel" if self.names_coin() => Command::CancelPayout,
            "cancel" => Command::Cancel,
            "faucet" => Command::Faucet { to: self.name.within(Accounts)?, amount: self.amount()? },
            "account" => Command::Open {
                options: self.options()?,
                owners: self.fields.optional("owner_pub_key", signers)?,
            },
            "alias" => self.alias()?,
            "invoice" => {
                Command::Invoice { target: self.name.within(Targets)?, invoice: invoice(self.fields, "val")? }
            }
            _ => self.order(verb)?.into(),
        })
    }

    fn order(mut self, verb: &str) -> Decoded<Order> {
        Ok(match verb {
            "opts" => Order::Options(self.options()?),
            "target" => self.target()?,
            "burn" => Order::Burn { amount: self.fields.required("supply_total")?.decimal()? },
            "govern" => Order::Govern {
                account: self.name.within(Accounts)?,
                limit: self.fields.optional("limit", PayloadField::decimal)?,
                frozen: self.fields.optional("frozen", PayloadField::flag)?,
            },
            "hold" => Order::Hold {
                name: self.name.within(Holds)?,
                payee: self.receiver()?,
                amount: self.amount()?,
                until_ms: self.fields.required("until")?.time_ms()?,
                arbiter: self.fields.optional("arbiter", PayloadField::parse)?,
            },
            "release" => self.settlement(Settlement::Release)?,
            "refund" => self.settlement(Settlement::Refund)?,
            _ => self.token_order(verb)?,
        })
    }

    fn token_order(&mut self, verb: &str) -> Decoded<Order> {
        let token = self.name.within(Tokens)?;
        Ok(match verb {
            "token_define" => Order::TokenDefine {
                token,
                kind: self.token_kind()?,
                cap: self.fields.optional("cap", PayloadField::decimal)?,
            },
            "token_mint" => {
                Order::TokenMint { token, to: self.receiver()?, quantity: quantity(&mut self.fields)? }
            }
            "token_transfer" => Order::TokenTransfer {
                token,
                to: self.receiver()?,
                quantity: quantity(&mut self.fields)?,
                price: self.fields.optional("price", PayloadField::decimal)?,
            },
            "token_burn" => Order::TokenBurn { token, quantity: quantity(&mut self.fields)? },
            _ => return Err(Violation::UnknownVerb),
        })
    }

    fn payment(&mut self) -> Decoded<Command> {
        let is_coin =
            self.fields.optional("asset_type", PayloadField::text)?.is_none_or(|it| it == COIN_CODE);
        require!(is_coin, Unsupported { reason: "use token_transfer for other tokens" });
        let to = self.receiver()?;
        let amount = self.amount()?;
        let number = self.fields.optional("provement_key", PayloadField::parse)?;
        let target = self.fields.optional("target_info", |it| target_id(it.as_str()?))?;
        // A payment with an invoice number but no target would transfer the coins without buying anything.
        require!(target.is_some() || number.is_none(), MissingField { field: "target_info" });
        if self.names_coin() {
            require!(target.is_none(), SharedTarget);
            let pool = self.fields.optional("pool", PayloadField::parse)?.unwrap_or(CoinPool::Foundation);
            return Ok(Command::Payout { pool, to, amount });
        }
        Ok(Order::Pay { to, amount, purchase: target.map(|target| Purchase { target, number }) }.into())
    }

    fn appointment(&mut self) -> Decoded<Appointment> {
        let appointment = Appointment {
            admin: self.fields.optional("admin", PayloadField::parse)?,
            issuers: self.fields.optional("issuers", signers)?,
            signers: self.fields.optional("signers", signers)?,
        };
        require!(appointment != Appointment::default(), MissingField { field: "admin, issuers or signers" });
        Ok(appointment)
    }

    fn options(&mut self) -> Decoded<AccountOptions> {
        Ok(AccountOptions {
            limit: self.fields.optional("limit", PayloadField::decimal)?,
            spend_period: self.fields.optional("spend_period", PayloadField::integer)?,
            is_on: self.fields.optional("status", |status| match status.as_str()? {
                "on" => Ok(true),
                "off" => Ok(false),
                _ => Err(status.invalid("on or off")),
            })?,
        })
    }

    fn alias(&mut self) -> Decoded<Command> {
        let account = match self.fields.optional("disable", PayloadField::flag)? {
            Some(true) => None,
            _ => Some(self.fields.required("addr")?.parse()?),
        };
        Ok(Command::Alias { alias: self.name.within(Aliases)?, account })
    }

    fn target(mut self) -> Decoded<Order> {
        // Discard `addr` and `owner`, which only repeat `Name` and the signer.
        self.fields.take("addr");
        self.fields.take("owner");
        let invoice = self.fields.optional("invoice", |it| invoice(it.map()?, "target_price"))?;
        let listing = Listing {
            name: self.fields.required("name")?.parse()?,
            price: self.fields.required("target_price")?.decimal()?,
            texts: self.fields.rest("that describes a target", PayloadField::text)?,
        };
        let bytes: usize = listing.texts.iter().map(|(key, text)| key.as_str().len() + text.len()).sum();
        require!(bytes <= LISTING_BYTES, InvalidField { field: "target", expected: "at most 4 KiB of text" });
        Ok(Order::Target { id: self.name.within(Targets)?, listing, invoice })
    }

    fn settlement(&mut self, how: Settlement) -> Decoded<Order> {
        Ok(Order::Settle {
            how,
            name: self.name.within(Holds)?,
            payer: self.fields.required("payer")?.parse()?,
            payee: self.receiver()?,
            made_by: self.fields.optional("made_by", PayloadField::hex_id::<TransactionId>)?.map(|id| id.0),
        })
    }

    fn token_kind(&mut self) -> Decoded<TokenKind> {
        let kind = self.fields.required("kind")?;
        match (kind.as_str()?, self.fields.optional("decimals", PayloadField::decimals)?.unwrap_or(0)) {
            ("fungible", decimals) => Ok(TokenKind::Fungible { decimals }),
            ("unique", 0) => Ok(TokenKind::Unique),
            _ => Err(kind.invalid("fungible, or unique without decimals")),
        }
    }

    fn amount(&mut self) -> Decoded<Decimal> {
        self.fields.required("val")?.decimal()
    }

    fn receiver(&self) -> Decoded<AccountId> {
        self.to.first().ok_or(Violation::MissingField { field: "To" })?.within(Accounts)
    }

    fn names_coin(&self) -> bool {
        self.name.is(Emissions, COIN_NAME)
    }
}

/// The legacy client passes on whatever its user typed, which is often the target's name.
fn target_id(text: &str) -> Decoded<AccountId> {
    text.parse().map_err(|invalid| text.parse().map_or(invalid, |name| Violation::TargetName { name }))
}

pub(in crate::dec) fn quantity(fields: &mut PayloadMap<'_>) -> Decoded<Quantity> {
    match (fields.take("val"), fields.take("item")) {
        (Some(amount), None) => amount.decimal().map(Quantity::Amount),
        (None, Some(item)) => item.parse().map(Quantity::Item),
        _ => Err(Violation::WrongKind),
    }
}

pub(in crate::dec) fn signers(field: PayloadField<'_>) -> Decoded<Signers> {
    let mut fields = field.map()?;
    Ok(Signers {
        needed: fields.required("sign_num")?.integer()?,
        members: fields.required("signers")?.list(PayloadField::parse)?,
    })
}

fn invoice(mut fields: PayloadMap<'_>, price: &'static str) -> Decoded<Invoice> {
    Ok(Invoice {
        price: fields.required(price)?.decimal()?,
        number: fields.optional("provement_key", PayloadField::parse)?,
        customer: fields.optional("customer", PayloadField::parse)?,
        until_ms: fields.optional("available_till", PayloadField::time_ms)?,
    })
}
