//! Generates random commands. They are based on the model's state, so most are valid, but now and then the generator
//! deliberately picks an invalid value.

use ledger_types::hash::sha256;
use txfamilies::dec::{
    AccountId, AccountOptions, Appointment, Charter, CoinPool, Command, Decimal, Invoice, Label, Listing,
    Order, Payload, Purchase, Quantity, Settlement, Signers, TokenId, TokenKind,
};

use super::model::{Model, Place};
use super::world::{BANKS, CONSORTIUM, DAY_MS, IdUse, KEYS, charter, id, key_of, label, public};

pub(super) struct Generator {
    seed: u64,
    draws: u64,
}

impl Generator {
    pub(super) fn new(seed: u64) -> Self {
        Self { seed, draws: 0 }
    }

    /// Advances the clock, and returns the next command and the key that signs it.
    pub(super) fn next(&mut self, model: &Model, now_ms: &mut u64) -> (u8, Payload) {
        *now_ms += if self.once_in(80) { self.below(9) * DAY_MS } else { self.below(3) * 500 };
        let (account, command, tid) = loop {
            if let Some(drawn) = self.draw(model, *now_ms) {
                break drawn;
            }
        };
        let account = self.mostly(account);
        let (by, entitled) = match command {
            Command::Emission(_) | Command::Appoint(_) => (None, Some(BANKS.map(id).to_vec())),
            Command::Payout { .. } | Command::CancelPayout => {
                (None, model.signers(None).map(|it| it.members))
            }
            Command::Order(_) | Command::Cancel => {
                (Some(account), model.signers(Some(account)).map(|it| it.members))
            }
            Command::Open { .. } => (Some(account), None),
            _ => (None, None),
        };
        let mut entitled = entitled.unwrap_or_default();
        if let Some(proposal) = tid.clone().and_then(|tid| model.proposals.get(&(by, tid)))
            && command == proposal.command
            && !self.once_in(8)
        {
            entitled.retain(|signer| !proposal.signers.contains(signer));
        }
        let signer = self.pick(entitled).unwrap_or(account);
        let age_ms = if self.once_in(40) { 3_600_000 + self.below(2) } else { 0 };
        let payload = Payload { by, tid, now: self.once_in(20), ..Payload::new(command, *now_ms - age_ms) };
        (key_of(self.mostly(signer)), payload)
    }

    /// Like [`Self::next`], but from any kind of client, and often with a transfer id that an earlier order had.
    pub(super) fn next_or_repeat(
        &mut self,
        model: &Model,
        earlier: &[(AccountId, Payload)],
        now_ms: &mut u64,
    ) -> (u8, Payload, IdUse) {
        let orders =
            earlier.iter().filter(|(_, it)| it.tid.is_some() && matches!(it.command, Command::Order(_)));
        let (key, payload) = match self.pick(orders) {
            Some((signer, order)) if self.once_in(4) => (key_of(*signer), self.repeat(order, now_ms)),
            _ => self.next(model, now_ms),
        };
        let takes_once = model.protocol >= 6 && matches!(payload.command, Command::Order(_));
        let id_use = match self.once_in(if takes_once { 3 } else { 30 }) {
            true => IdUse::Once,
            false => self.pick([IdUse::Listed, IdUse::RecordOnly]).unwrap(),
        };
        (key, payload, id_use)
    }

    /// Signs an order again, or its cancellation. Now and then, that is just before or when its week ends.
    fn repeat(&mut self, order: &Payload, now_ms: &mut u64) -> Payload {
        if self.once_in(15) {
            *now_ms = (*now_ms).max(order.timestamp_ms + 7 * DAY_MS);
        }
        let command = if self.once_in(6) { Command::Cancel } else { order.command.clone() };
        Payload { command, timestamp_ms: *now_ms - self.below(2), ..order.clone() }
    }

    /// Randomly picks an acting account, a command and the command's transfer id. Returns `None` if the state has
    /// nothing for the chosen kind of command to act on.
    fn draw(&mut self, model: &Model, now_ms: u64) -> Option<(AccountId, Command, Option<Label>)> {
        if self.once_in(3) {
            let ((payer, tid), proposal) = self.pick(&model.proposals)?;
            let cancel = if payer.is_some() { Command::Cancel } else { Command::CancelPayout };
            let command = if self.once_in(7) { cancel } else { proposal.command.clone() };
            return Some((payer.unwrap_or(id(0)), command, Some(tid.clone())));
        }
        let (account, command) = self.command(model, now_ms)?;
        Some((account, command, (!self.once_in(10)).then(|| self.name(150))))
    }

    fn command(&mut self, model: &Model, now_ms: u64) -> Option<(AccountId, Command)> {
        let anyone = self.account();
        let to = self.account();
        let amount = self.amount(2_000);
        let admin = model.charter.as_ref().map_or(anyone, |charter| charter.admin);
        let kind = match model.assets.len() {
            0 if !self.once_in(5) => 0,
            1..8 if !self.once_in(5) => 1 + self.below(2),
            _ => self.below(41),
        };
        Some(match kind {
            0 => {
                let limit = (self.below(2) * 19).into();
                let spend_period = self.seed % 2;
                (anyone, Command::Emission(Box::new(Charter { limit, spend_period, ..charter() })))
            }
            1 => (anyone, Command::Open { options: self.options(), owners: self.maybe(Self::signers) }),
            2 | 3 => (anyone, Command::Faucet { to, amount: self.amount(110_000) }),
            4 => (anyone, self.pick(model.votes.values())?.0.clone()),
            5 => {
                let issuers = self.maybe(Self::signers);
                let signers = self.maybe(Self::signers);
                (
                    anyone,
                    Command::Appoint(Appointment { admin: Some(self.often_shared(model)), issuers, signers }),
                )
            }
            6 | 7 => (
                anyone,
                Command::Payout { pool: self.pick(CoinPool::ALL)?, to, amount: self.amount(1_000_000) },
            ),
            8 => (admin, Command::Alias { alias: anyone, account: (!self.once_in(4)).then_some(to) }),
            9 | 10 => {
                let (target, (owner, _)) = self.pick(&model.targets)?;
                (*owner, Command::Invoice { target: *target, invoice: self.invoice(now_ms) })
            }
            11 => (anyone, Command::Cancel),
            12 => (id(CONSORTIUM), Order::Burn { amount }.into()),
            13..16 => (
                admin,
                Order::Govern { account: to, limit: self.options().limit, frozen: Some(self.once_in(6)) }
                    .into(),
            ),
            16..25 => self.token_order(model).map(|(by, order)| (by, order.into()))?,
            _ => self.coin_order(model, now_ms).map(|(by, order)| (by, order.into()))?,
        })
    }

    fn coin_order(&mut self, model: &Model, now_ms: u64) -> Option<(AccountId, Order)> {
        let by = self.account();
        let to = self.often_shared(model);
        let amount = self.amount(2_000);
        let name = self.name(3);
        Some(match self.below(18) {
            0 | 13 => (self.often_shared(model), Order::Options(self.options())),
            1 => {
                let id = AccountId::of_target(&public(key_of(by)), &name);
                let listing =
                    Listing { name, price: 1.into(), texts: [(label("url"), by.to_string())].into() };
                (by, Order::Target { id, listing, invoice: self.maybe(|it| it.invoice(now_ms)) })
            }
            2..5 => {
                let (target, (owner, invoice)) = self.pick(&model.targets)?;
                let invoice = if self.once_in(10) { self.invoice(now_ms) } else { invoice.clone()? };
                let purchase = Some(Purchase { target: *target, number: invoice.number });
                (
                    invoice.customer.unwrap_or(by),
                    Order::Pay { to: self.mostly(*owner), amount: invoice.price, purchase },
                )
            }
            5..8 | 14 | 15 => {
                let until_ms = now_ms
                    + self.pick([0, 5_000, 5_000, DAY_MS, DAY_MS, DAY_MS, 366 * DAY_MS])?
                    + self.below(2);
                (
                    self.often_shared(model),
                    Order::Hold { name, payee: to, amount, until_ms, arbiter: self.maybe(Self::account) },
                )
            }
            8..13 => {
                let ((payer, name), held) = self.pick(&model.holds)?;
                let how = if self.below(5) < 3 { Settlement::Release } else { Settlement::Refund };
                let payee = self.mostly(held.payee);
                let by = self.pick([*payer, payee].into_iter().chain(held.arbiter))?;
                (by, Order::Settle { how, name: name.clone(), payer: *payer, payee, made_by: None })
            }
            _ => (by, Order::Pay { to, amount, purchase: None }),
        })
    }

    fn token_order(&mut self, model: &Model) -> Option<(AccountId, Order)> {
        let to = self.often_shared(model);
        let kind = self.below(8);
        if kind == 0 {
            let token: TokenId = format!("TK{}", self.below(5)).parse().unwrap();
            let kind = self.pick([TokenKind::Unique, TokenKind::Fungible { decimals: 3 }])?;
            return Some((to, Order::TokenDefine { token, kind, cap: self.maybe(|it| it.below(60).into()) }));
        }
        if kind < 4 {
            let (token, (issuer, kind, _)) = self.pick(&model.tokens)?;
            let quantity = match (*kind == TokenKind::Unique) != self.once_in(20) {
                true => Quantity::Item(self.name(12)),
                false => Quantity::Amount(self.amount(2_000)),
            };
            return Some((*issuer, Order::TokenMint { token: token.clone(), to, quantity }));
        }
        let amount = Quantity::Amount(self.amount(400));
        let (by, token, quantity) =
            self.pick(model.assets.keys().filter_map(|place| match place.clone() {
                Place::Item(by, token, item) => Some((by, token, Quantity::Item(item))),
                Place::Holding(by, token) if model.tokens[&token].1 != TokenKind::Unique => {
                    Some((by, token, amount.clone()))
                }
                _ => None,
            }))?;
        Some((
            by,
            if kind < 6 {
                Order::TokenTransfer { token, to, quantity, price: None }
            } else {
                Order::TokenBurn { token, quantity }
            },
        ))
    }

    fn invoice(&mut self, now_ms: u64) -> Invoice {
        Invoice {
            price: self.amount(2_000),
            number: self.maybe(|it| it.name(2)),
            customer: self.maybe(Self::account),
            until_ms: self.maybe(|it| now_ms + it.below(100) * 500),
        }
    }

    fn options(&mut self) -> AccountOptions {
        AccountOptions {
            limit: self.pick([0, 15, 19, 50]).filter(|_| self.once_in(2)).map(Decimal::from),
            spend_period: self.maybe(|it| it.below(4)),
            is_on: self.maybe(|it| !it.once_in(6)),
        }
    }

    fn signers(&mut self) -> Signers {
        Signers {
            needed: self.pick([1, 2, 2, 2, 2, 3, 4]).unwrap(),
            members: (0..3).map(|_| self.account()).collect(),
        }
    }

    fn amount(&mut self, cents: u64) -> Decimal {
        match self.below(60) {
            0 => Decimal::default(),
            1 => Decimal::of(1, 4),
            2 => 99_999.into(),
            _ => Decimal::of(self.below(cents), 2),
        }
    }

    fn name(&mut self, choices: u64) -> Label {
        label(&self.below(choices).to_string())
    }

    fn account(&mut self) -> AccountId {
        id(self.below(KEYS.into()) as u8)
    }

    /// Picks an account, favouring accounts that need several approvals, so that the multi-approval path of every verb
    /// is exercised often.
    fn often_shared(&mut self, model: &Model) -> AccountId {
        let is_shared = |account: &AccountId| model.signers(Some(*account)).is_some_and(|it| it.needed > 1);
        let shared = self.pick((0..KEYS).map(id).filter(is_shared));
        shared.filter(|_| self.once_in(2)).unwrap_or_else(|| self.account())
    }

    fn mostly(&mut self, right: AccountId) -> AccountId {
        if self.once_in(30) { self.account() } else { right }
    }

    fn maybe<T>(&mut self, make: impl FnOnce(&mut Self) -> T) -> Option<T> {
        self.once_in(2).then(|| make(self))
    }

    fn pick<T>(&mut self, choices: impl IntoIterator<Item = T>) -> Option<T> {
        let mut choices = Vec::from_iter(choices);
        (!choices.is_empty()).then(|| choices.swap_remove(self.below(choices.len() as u64) as usize))
    }

    fn once_in(&mut self, times: u64) -> bool {
        self.below(times) == 0
    }

    fn below(&mut self, end: u64) -> u64 {
        self.draws += 1;
        let hash = sha256(&[&self.seed.to_be_bytes(), &self.draws.to_be_bytes()]);
        u64::from_be_bytes(*hash.0.first_chunk().unwrap()) % end
    }
}
