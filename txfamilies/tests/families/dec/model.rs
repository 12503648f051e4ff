//! A naive model of the rules, for a coin with 2 decimals. All assets are kept in one map, and each pending command has
//! a plain set of approvers. A method returns `None` to reject the command.

use std::collections::{BTreeMap, BTreeSet};

use txfamilies::dec::{
    AccountId, AccountOptions, Charter, CoinPool, Command, Decimal, Invoice, Label, Order, Payload, Quantity,
    Settlement, Signers, TokenId, TokenKind,
};

use super::world::{BANKS, DAY_MS, IdUse, id, key_of, public};

const WEEK_MS: u64 = 7 * DAY_MS;

/// A location that can contain assets, such as coins or tokens.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Place {
    Pool(usize),
    Burnt,
    Account(AccountId),
    Hold(AccountId, Label),
    Holding(AccountId, TokenId),
    Item(AccountId, TokenId, Label),
    Target(AccountId, AccountId),
}

/// Bugs that can be planted in the model, to check that the comparison with the family detects them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Bug {
    AmountCountedTwice,
    PoolNotReduced,
    BothSidesReadFirst,
}

#[derive(Clone, Default)]
struct Terms {
    owners: Option<Signers>,
    limit: u64,
    most: u64,
    period: u64,
    least_period: u64,
    paid_ms: u64,
    is_off: bool,
    is_frozen: bool,
    has_acted: bool,
}

/// Identifies a transfer by its payer (`None` for a payout from a pool) and its transfer id.
type Transfer = (Option<AccountId>, Label);

#[derive(Clone)]
pub(super) struct Proposal {
    pub(super) command: Command,
    hold_number: Option<u64>,
    begun_ms: u64,
    is_once: bool,
    pub(super) signers: BTreeSet<AccountId>,
}

#[derive(Clone, Copy)]
pub(super) struct Held {
    pub(super) payee: AccountId,
    pub(super) arbiter: Option<AccountId>,
    until_ms: u64,
    number: u64,
}

#[derive(Clone, Default)]
pub(super) struct Model {
    pub(super) bug: Option<Bug>,
    pub(super) protocol: u64,
    pub(super) charter: Option<Charter>,
    pub(super) assets: BTreeMap<Place, u64>,
    pub(super) proposals: BTreeMap<Transfer, Proposal>,
    pub(super) votes: BTreeMap<AccountId, (Command, u64)>,
    pub(super) holds: BTreeMap<(AccountId, Label), Held>,
    /// The owner and the current invoice of each target (an object that can be sold).
    pub(super) targets: BTreeMap<AccountId, (AccountId, Option<Invoice>)>,
    /// Each token's issuer and kind, and how many more units can be minted before the cap is reached.
    pub(super) tokens: BTreeMap<TokenId, (AccountId, TokenKind, u64)>,
    minted: BTreeSet<(TokenId, Label)>,
    accounts: BTreeMap<AccountId, Terms>,
    aliases: BTreeMap<AccountId, bool>,
    used: BTreeMap<Transfer, u64>,
    used_for_ever: BTreeSet<Transfer>,
    /// The time of each transfer's latest execution under protocol 6.
    pub(super) executed_ms: BTreeMap<Transfer, u64>,
    /// Each cancelled transfer, with the signer and the timestamp of the cancellation.
    cancellations: Vec<(Transfer, AccountId, u64)>,
    commands: u64,
    /// Whether the current command says `once`.
    is_once: bool,
    now_ms: u64,
}

fn need(condition: bool) -> Option<()> {
    condition.then_some(())
}

fn cents(amount: Decimal) -> Option<u64> {
    amount.positive_units(2).ok()
}

fn valid(signers: &Signers) -> Option<Signers> {
    let distinct = BTreeSet::from_iter(&signers.members).len();
    (distinct == signers.members.len() && (1..=distinct).contains(&signers.needed)).then(|| signers.clone())
}

impl Model {
    /// Applies a command. Returns how many approvals the command has, and how many it needs.
    pub(super) fn apply(
        &mut self,
        signer: AccountId,
        payload: &Payload,
        id_use: IdUse,
        now_ms: u64,
    ) -> Option<(usize, usize)> {
        need(now_ms <= payload.timestamp_ms + payload.valid * 1_000)?;
        let is_once = id_use == IdUse::Once;
        if is_once {
            need(
                self.protocol >= 6 && payload.tid.is_some() && matches!(payload.command, Command::Order(_)),
            )?;
        }
        let mut approved = Self { now_ms, is_once, commands: self.commands + 1, ..self.clone() };
        let by = payload.by.unwrap_or(signer);
        let (count, needed) = approved.approve(signer, by, payload)?;
        need(count >= needed || !payload.now)?;
        let waiting = (count < needed).then(|| approved.clone());
        approved.execute(signer, by, &payload.command)?;
        *self = waiting.unwrap_or(approved);
        self.assets.retain(|_, units| *units > 0);
        Some((count, needed))
    }

    pub(super) fn signers(&self, payer: Option<AccountId>) -> Option<Signers> {
        let charter = self.charter.as_ref()?;
        Some(match payer {
            None => charter.issuers.clone(),
            Some(account) if account == charter.consortium => charter.signers.clone(),
            Some(account) => {
                self.accounts.get(&account).and_then(|it| it.owners.clone()).unwrap_or(Signers::only(account))
            }
        })
    }

    fn approve(&mut self, signer: AccountId, by: AccountId, payload: &Payload) -> Option<(usize, usize)> {
        match &payload.command {
            Command::Emission(_) | Command::Appoint(_) => {
                need(BANKS.map(id).contains(&signer))?;
                self.votes.insert(signer, (payload.command.clone(), self.now_ms));
                let count = self
                    .votes
                    .values()
                    .filter(|(it, ms)| *it == payload.command && self.now_ms < ms + WEEK_MS)
                    .count();
                self.votes.retain(|_, _| count < 2);
                Some((count, 2))
            }
            Command::Payout { .. } | Command::CancelPayout => self.count(signer, None, payload),
            Command::Order(_) | Command::Cancel => {
                need(payload.command.verb() != "opts" || self.accounts.contains_key(&by))?;
                let may_be_frozen = self.protocol >= 6 && payload.command == Command::Cancel;
                need(!self.terms(by)?.is_frozen || may_be_frozen)?;
                self.terms(by)?.has_acted = true;
                self.count(signer, Some(by), payload)
            }
            _ => Some((1, 1)),
        }
    }

    fn count(
        &mut self,
        signer: AccountId,
        payer: Option<AccountId>,
        payload: &Payload,
    ) -> Option<(usize, usize)> {
        let Signers { needed, members } = self.signers(payer)?;
        let command = &payload.command;
        let now_ms = self.now_ms;
        need(members.contains(&signer))?;
        self.proposals.retain(|_, it| now_ms < it.begun_ms + WEEK_MS && !it.signers.is_empty());
        let Some(tid) = &payload.tid else {
            return (needed == 1 && !["burn", "cancel"].contains(&command.verb())).then_some((1, 1));
        };
        let transfer = (payer, tid.clone());
        need(self.used.get(&transfer).is_none_or(|ms| ms + WEEK_MS <= payload.timestamp_ms))?;
        need(!self.used_for_ever.contains(&transfer))?;
        need(!self.is_once || !self.executed_ms.contains_key(&transfer))?;
        let count = match command.verb() {
            "cancel" if needed == 1 => 1,
            "cancel" => {
                if let Some(proposal) = self.proposals.get_mut(&transfer) {
                    proposal.signers.remove(&signer);
                }
                self.cancellations.push((transfer, signer, payload.timestamp_ms));
                return Some((1, 1));
            }
            _ => {
                need(!self.cancellations.iter().any(|(cancelled, by, ms)| {
                    let covers = cancelled.0 == payer && (payer.is_some() || cancelled.1 == *tid);
                    covers && *by == signer && payload.timestamp_ms <= *ms
                }))?;
                let hold_number = match command {
                    Command::Order(Order::Settle { payer, name, .. }) => {
                        Some(self.holds.get(&(*payer, name.clone()))?.number)
                    }
                    _ => None,
                };
                let new = Proposal {
                    command: command.clone(),
                    hold_number,
                    begun_ms: now_ms,
                    is_once: false,
                    signers: [].into(),
                };
                let proposal = self.proposals.entry(transfer.clone()).or_insert(new);
                need(proposal.command == *command && proposal.hold_number == hold_number)?;
                need(proposal.signers.insert(signer) || proposal.signers.len() >= needed)?;
                proposal.is_once |= self.is_once;
                proposal.signers.len()
            }
        };
        if count >= needed {
            self.use_id(transfer, command);
        }
        Some((count, needed))
    }

    fn use_id(&mut self, transfer: Transfer, command: &Command) {
        let proposal = self.proposals.remove(&transfer);
        if self.protocol >= 6 && matches!(command, Command::Order(_)) {
            self.executed_ms.insert(transfer.clone(), self.now_ms);
            if proposal.is_some_and(|it| it.is_once) {
                self.used_for_ever.insert(transfer.clone());
            }
        }
        self.used.insert(transfer, self.now_ms);
    }

    fn execute(&mut self, signer: AccountId, by: AccountId, command: &Command) -> Option<()> {
        match command {
            Command::Emission(charter) => {
                let total = cents(charter.total)?;
                self.assets.extend(
                    [20, 30, 50]
                        .iter()
                        .enumerate()
                        .map(|(pool, share)| (Place::Pool(pool), total * share / 100)),
                );
                need(self.charter.replace((**charter).clone()).is_none())
            }
            Command::Appoint(new) => {
                let charter = self.charter.as_mut()?;
                charter.admin = new.admin.unwrap_or(charter.admin);
                charter.issuers = valid(new.issuers.as_ref().unwrap_or(&charter.issuers))?;
                charter.signers = valid(new.signers.as_ref().unwrap_or(&charter.signers))?;
                if let Some(terms) = new.admin.and_then(|admin| self.accounts.get_mut(&admin)) {
                    terms.is_frozen = false;
                }
                for transfer in self.proposals.clone().into_keys() {
                    let members = self.signers(transfer.0)?.members;
                    self.proposals.get_mut(&transfer)?.signers.retain(|signer| members.contains(signer));
                }
                Some(())
            }
            Command::Payout { pool, to, amount } => {
                need(*pool != CoinPool::Foundation || *to == self.charter.as_ref()?.consortium)?;
                self.shift(Place::Pool(*pool as usize), Place::Account(*to), cents(*amount)?)
            }
            Command::Faucet { to, amount } => {
                self.shift(Place::Pool(2), Place::Account(*to), cents(*amount).filter(|it| *it <= 100_000)?)
            }
            Command::Open { options, owners } => {
                need(by == signer && by != self.charter.as_ref()?.consortium)?;
                let terms = self.terms(by)?;
                need(!terms.has_acted && !terms.is_frozen)?;
                terms.has_acted = true;
                terms.owners = Some(valid(owners.as_ref().unwrap_or(&Signers::only(by)))?);
                self.set_options(by, options)
            }
            Command::Alias { alias, account } => {
                need(signer == self.charter.as_ref()?.admin)?;
                need(self.aliases.insert(*alias, account.is_some()) == account.is_none().then_some(true))
            }
            Command::Invoice { target, invoice } => {
                cents(invoice.price)?;
                need(self.targets.insert(*target, (signer, Some(invoice.clone())))?.0 == signer)
            }
            Command::Cancel | Command::CancelPayout => Some(()),
            Command::Order(order) => self.order(by, order),
        }
    }

    fn order(&mut self, by: AccountId, order: &Order) -> Option<()> {
        let Charter { admin, consortium, burns, .. } = *self.charter.as_ref()?;
        let has_one_key = by != consortium && self.signers(Some(by))? == Signers::only(by);
        match order {
            Order::Options(options) => self.set_options(by, options),
            Order::Pay { to, amount, purchase } => {
                if let Some(purchase) = purchase {
                    let invoice = self.targets.insert(purchase.target, (by, None))?.1?;
                    need(has_one_key && !self.terms(*to)?.is_frozen && invoice.price == *amount)?;
                    need(invoice.number == purchase.number && invoice.customer.unwrap_or(by) == by)?;
                    need(self.now_ms <= invoice.until_ms.unwrap_or(u64::MAX))?;
                    self.shift(Place::Target(*to, purchase.target), Place::Target(by, purchase.target), 1)?;
                }
                self.spend(by, Place::Account(*to), cents(*amount)?)
            }
            Order::Target { id, listing, invoice } => {
                need(*id == AccountId::of_target(&public(key_of(by)), &listing.name))?;
                need(has_one_key && invoice.as_ref().is_none_or(|it| cents(it.price).is_some()))?;
                self.add(Place::Target(by, *id), 1);
                need(self.targets.insert(*id, (by, invoice.clone())).is_none())
            }
            Order::Burn { amount } => {
                need(by == consortium)?;
                self.charter.as_mut()?.burns = burns.checked_sub(1)?;
                self.shift(Place::Pool(0), Place::Burnt, cents(*amount)?)
            }
            Order::Govern { account, limit, frozen } => {
                let terms = self.terms(*account)?;
                terms.is_frozen = frozen.unwrap_or(terms.is_frozen);
                if let Some(limit) = limit {
                    [terms.limit, terms.most] = [limit.units(2).ok()?; 2];
                }
                need(by == admin && ![admin, consortium].contains(account))
            }
            Order::Hold { name, payee, amount, until_ms, arbiter } => {
                need(by != *payee && *arbiter != Some(by))?;
                need(*arbiter != Some(*payee) || self.protocol >= 5)?;
                need(self.now_ms < *until_ms && *until_ms <= self.now_ms + 366 * DAY_MS)?;
                let held =
                    Held { payee: *payee, arbiter: *arbiter, until_ms: *until_ms, number: self.commands };
                need(self.holds.insert((by, name.clone()), held).is_none())?;
                self.spend(by, Place::Hold(by, name.clone()), cents(*amount)?)
            }
            Order::Settle { how, name, payer, payee, .. } => {
                let held = self.holds.remove(&(*payer, name.clone()))?;
                let (giver, taker) =
                    if *how == Settlement::Release { (*payer, *payee) } else { (*payee, *payer) };
                need(held.payee == *payee)?;
                need(
                    by == giver || held.arbiter == Some(by) || by == *payer && self.now_ms >= held.until_ms,
                )?;
                let hold = Place::Hold(*payer, name.clone());
                self.shift(hold.clone(), Place::Account(taker), self.assets[&hold])
            }
            Order::TokenDefine { token, kind, cap } => {
                let cap = cap.map_or(Some(u64::MAX / 2), |cap| cap.positive_units(kind.decimals()).ok())?;
                need(self.tokens.insert(token.clone(), (by, *kind, cap)).is_none())
            }
            Order::TokenMint { token, to, quantity } => {
                need(self.tokens.get(token)?.0 == by)?;
                self.shift_tokens(token, quantity, None, Some(*to))
            }
            Order::TokenTransfer { token, to, quantity, .. } => {
                self.shift_tokens(token, quantity, Some(by), Some(*to))
            }
            Order::TokenBurn { token, quantity } => self.shift_tokens(token, quantity, Some(by), None),
        }
    }

    /// Moves tokens between accounts. Mints them if `from` is `None`, and burns them if `to` is `None`.
    fn shift_tokens(
        &mut self,
        token: &TokenId,
        quantity: &Quantity,
        from: Option<AccountId>,
        to: Option<AccountId>,
    ) -> Option<()> {
        let (_, kind, room) = self.tokens.get_mut(token)?;
        let (units, item) = match quantity {
            Quantity::Amount(amount) => (amount.positive_units(kind.decimals()).ok()?, None),
            Quantity::Item(item) => (1, Some(item)),
        };
        need(item.is_some() == (*kind == TokenKind::Unique))?;
        *room = (*room + from.map_or(0, |_| units)).checked_sub(to.map_or(0, |_| units))?;
        need(from.is_some() || item.is_none_or(|item| self.minted.insert((token.clone(), item.clone()))))?;
        let places = |account| {
            let item = item.map(|item| Place::Item(account, token.clone(), item.clone()));
            item.into_iter().chain([Place::Holding(account, token.clone())])
        };
        if let Some(from) = from {
            need(!self.terms(from)?.is_off)?;
            places(from).try_for_each(|place| self.subtract(place, units))?;
        }
        to.into_iter().flat_map(places).for_each(|place| self.add(place, units));
        Some(())
    }

    fn set_options(&mut self, account: AccountId, options: &AccountOptions) -> Option<()> {
        let terms = self.terms(account)?;
        terms.limit = options.limit.map_or(Some(terms.limit), |limit| limit.units(2).ok())?;
        terms.period = options.spend_period.unwrap_or(terms.period);
        terms.is_off = options.is_on.map_or(terms.is_off, |is_on| !is_on);
        need(
            terms.period >= terms.least_period
                && (terms.most == 0 || (1..=terms.most).contains(&terms.limit)),
        )
    }

    fn spend(&mut self, payer: AccountId, to: Place, units: u64) -> Option<()> {
        let now_ms = self.now_ms;
        let terms = self.terms(payer)?;
        need(!terms.is_off && (terms.limit == 0 || units <= terms.limit))?;
        need(terms.paid_ms + terms.period * 1_000 <= now_ms)?;
        if to != Place::Account(payer) {
            terms.paid_ms = now_ms;
        }
        self.shift(Place::Account(payer), to, units)
    }

    fn shift(&mut self, from: Place, to: Place, units: u64) -> Option<()> {
        let read_first = self.assets.get(&to).copied().unwrap_or(0);
        self.subtract(from.clone(), units)?;
        match (self.bug, &from) {
            (Some(Bug::AmountCountedTwice), Place::Hold(..)) => self.add(to.clone(), units),
            (Some(Bug::PoolNotReduced), Place::Pool(1)) => self.add(from, units),
            (Some(Bug::BothSidesReadFirst), Place::Account(_)) => {
                self.assets.insert(to.clone(), read_first);
            }
            _ => {}
        }
        self.add(to, units);
        Some(())
    }

    fn subtract(&mut self, place: Place, units: u64) -> Option<()> {
        let has = self.assets.entry(place).or_default();
        *has = has.checked_sub(units)?;
        Some(())
    }

    fn add(&mut self, place: Place, units: u64) {
        if let Place::Account(account) | Place::Holding(account, _) = place {
            self.terms(account);
        }
        *self.assets.entry(place).or_default() += units;
    }

    /// Returns an account's terms, creating the account if it does not exist.
    fn terms(&mut self, account: AccountId) -> Option<&mut Terms> {
        let charter = self.charter.as_ref()?;
        let limit = charter.limit.units(2).ok()?;
        let period = charter.spend_period;
        Some(self.accounts.entry(account).or_insert(match account == charter.consortium {
            true => Terms { limit: 10_000_100, period: 1, ..Terms::default() },
            false => Terms { limit, most: limit, period, least_period: period, ..Terms::default() },
        }))
    }
}
