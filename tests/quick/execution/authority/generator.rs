//! Chooses steps. Most continue what the model has begun, since blind ones would almost all be rejected.

mod transfer_ids;

use tests::random::Random;

use super::model::{HoldName, Lot, Model, Step, Wish, admin_key};
use super::world::{
    CHECKER, DAY_MS, DESK, ESCROW, FUNDED, MAKER, POOLS, Party, ROLES, Signer, TELLER, TREASURY, VAULT,
    user_of,
};

/// All who can sign.
const SIGNERS: [Party; 11] =
    ["admin", "ann", "bob", "joint", "beta", DESK, MAKER, CHECKER, TREASURY, VAULT, TELLER];

pub(super) struct Generator<'a> {
    pub(super) random: &'a mut Random,
    pub(super) model: &'a Model,
    /// No earlier step has it.
    pub(super) number: u64,
}

impl Generator<'_> {
    pub(super) fn step(&mut self) -> Step {
        let step = match self.random.below(0..100) {
            0..25 => self.further_approval(),
            25..33 => self.acceptance(),
            33..40 => self.settlement(),
            40..47 => self.call(),
            47..51 => self.cancellation(),
            51..54 => Some(self.claim()),
            54..58 => Some(self.user_change()),
            58..63 => Some(self.governance()),
            63 => Some(Step::Wait(if self.random.once_in(4) { 8 * DAY_MS } else { 3_000 })),
            _ => None,
        };
        step.unwrap_or_else(|| {
            let by = self.party();
            let wish = self.wish(by);
            self.approval(by, wish)
        })
    }

    fn pick<T>(&mut self, items: impl IntoIterator<Item = T>) -> Option<T> {
        let mut items = Vec::from_iter(items);
        (!items.is_empty()).then(|| items.swap_remove(self.random.index(items.len())))
    }

    fn party(&mut self) -> Party {
        FUNDED[self.random.index(FUNDED.len())]
    }

    /// Now and then, another party.
    fn mostly(&mut self, party: Party) -> Party {
        if self.random.once_in(8) { self.party() } else { party }
    }

    /// Now and then, a replaced key or the user of another role.
    fn signer(&mut self, party: Party) -> Signer {
        let is_wrong = self.random.once_in(12);
        let key = match party {
            "beta" => admin_key(self.model.replacements.saturating_sub(is_wrong.into())),
            role if role.contains(':') => {
                user_of(if is_wrong { DESK } else { role }, self.random.below(0..2))
            }
            other => return other.into(),
        };
        Signer { key, party }
    }

    /// Now and then, a stranger, or the key from which the account derives.
    fn owner(&mut self, by: Party) -> Signer {
        let party = match self.random.below(0..12) {
            0 => self.pick(SIGNERS),
            1 => Some(by),
            _ => self.pick(self.model.owners(by).1),
        };
        self.signer(party.filter(|party| ![ESCROW, POOLS].contains(party)).unwrap_or(DESK))
    }

    fn approval(&mut self, by: Party, wish: Wish) -> Step {
        let tid = if self.random.once_in(15) { self.random.below(0..self.number + 1) } else { self.number };
        Step::Approve { signer: self.owner(by), by, tid, wish, is_once: self.random.once_in(8) }
    }

    fn further_approval(&mut self) -> Option<Step> {
        // The latest ones are the most likely to be possible still.
        let mut pending = Vec::from_iter(&self.model.pending);
        pending.sort_by_key(|((_, tid), _)| std::cmp::Reverse(*tid));
        let (&(by, tid), first) = self.pick(pending.into_iter().take(3))?;
        let wish = if self.random.once_in(12) { self.rival(by, &first.wish) } else { first.wish.clone() };
        Some(Step::Approve { signer: self.owner(by), by, tid, wish, is_once: self.random.once_in(8) })
    }

    fn acceptance(&mut self) -> Option<Step> {
        let (&(seller, offer), wish) = self.pick(&self.model.offers)?;
        let Wish::Offer { lot, buyer, coins, until_ms } = wish.clone() else { return None };
        if until_ms <= self.model.now_ms && self.random.once_in(2) {
            return Some(Step::Cancel { signer: self.owner(seller), by: seller, tid: offer });
        }
        let (by, coins) = (self.mostly(buyer), coins + u64::from(self.random.once_in(10)));
        Some(self.approval(by, Wish::Accept { lot, seller, offer, coins }))
    }

    fn settlement(&mut self) -> Option<Step> {
        let ((payer, name), hold) = self.pick(&self.model.holds)?;
        let by =
            self.pick([*payer, hold.payee].into_iter().chain(hold.arbiter).filter(|it| *it != ESCROW))?;
        let (by, is_release) = (self.mostly(by), self.random.once_in(2));
        Some(self.approval(by, Wish::Settle { is_release, payer, name: name.clone(), payee: hold.payee }))
    }

    fn call(&mut self) -> Option<Step> {
        let ((payer, name), _) =
            self.pick(self.model.holds.iter().filter(|(_, hold)| hold.payee == ESCROW))?;
        // A contract cannot call another.
        let caller = Some(self.mostly(payer)).filter(|caller| *caller != TELLER).unwrap_or("bob");
        let signer = self.signer(caller);
        Some(match name {
            HoldName::ForCall(_, approved) if !self.random.once_in(5) => {
                Step::CallApproved { signer, payer, beneficiary: self.mostly(approved) }
            }
            _ => Step::CallOwn { signer, name: name.clone(), beneficiary: self.party() },
        })
    }

    fn cancellation(&mut self) -> Option<Step> {
        let unused = (self.party(), self.number + 1);
        let (by, tid) =
            self.pick(self.model.pending.keys().chain(self.model.offers.keys()).copied().chain([unused]))?;
        Some(Step::Cancel { signer: self.owner(by), by, tid })
    }

    /// The treasury keeps four eyes, so that this kind of account stays.
    fn claim(&mut self) -> Step {
        let (of, choices) = match self.random.once_in(2) {
            true => (TREASURY, [(2, vec![MAKER, CHECKER]), (2, vec![MAKER, CHECKER, DESK])]),
            false if self.random.once_in(8) => (VAULT, [(1, vec![VAULT]), (1, vec![VAULT, "ann"])]),
            false => (VAULT, [(1, vec!["ann", "bob"]), (1, vec![VAULT, TELLER])]),
        };
        let voter = self.pick(["beta", "beta", "admin", "admin", "ann"]).unwrap();
        Step::Claim { voter: self.signer(voter), of, owners: self.pick(choices).unwrap() }
    }

    fn user_change(&mut self) -> Step {
        if self.random.once_in(8) {
            return Step::ReplaceAdminKey;
        }
        let users = ROLES.iter().map(|role| user_of(role, 0)).chain(["ann", "bob"].map(str::to_owned));
        let removed = self.pick(self.model.removed.clone()).filter(|_| !self.random.once_in(3));
        Step::ToggleUser(removed.or_else(|| self.pick(users)).unwrap())
    }

    fn governance(&mut self) -> Step {
        let frozen =
            self.pick(self.model.accounts.iter().filter(|(_, it)| it.is_frozen).map(|(party, _)| *party));
        let (of, is_frozen) = frozen.map_or_else(|| (self.party(), self.random.once_in(2)), |of| (of, false));
        let limit = self.pick([None, None, Some(0), Some(25)]).flatten();
        self.approval("admin", Wish::Govern { of, limit, is_frozen })
    }

    fn lot(&mut self, tokens: impl IntoIterator<Item = String>) -> Lot {
        Lot { token: self.pick(tokens).unwrap_or_else(|| "BOND".to_owned()), units: self.amount() }
    }

    /// Now and then, more than any account has.
    fn amount(&mut self) -> u64 {
        if self.random.once_in(15) { 5_000 } else { self.random.below(1..30) }
    }

    fn wish(&mut self, by: Party) -> Wish {
        let model = self.model;
        let (to, coins) = (self.party(), self.amount());
        let until_ms = model.now_ms + self.pick([20, DAY_MS, 20 * DAY_MS, 20 * DAY_MS]).unwrap();
        let held = model.holdings.iter().filter(|((party, _), units)| *party == by && **units > 0);
        let lot = self.lot(held.map(|((_, token), _)| token.clone()));
        let is_off = model.accounts.get(by).is_some_and(|account| account.is_off);
        match if is_off && self.random.once_in(2) { 0 } else { self.random.below(0..19) } {
            0 => Wish::Options {
                limit: self.pick([0, 0, 20, 25]).unwrap(),
                period_s: self.random.once_in(6).into(),
                is_on: !self.random.once_in(4),
            },
            1 => Wish::Sell { thing: self.number, coins },
            2 => match self.pick(model.things.iter().filter(|(_, (_, price))| price.is_some())) {
                Some((&thing, &(from, price))) => Wish::Buy { thing, from, coins: price.unwrap_or(coins) },
                None => Wish::BurnCoins,
            },
            3 if self.random.once_in(2) => Wish::BurnCoins,
            3 => Wish::Govern { of: to, limit: None, is_frozen: true },
            4 | 5 => {
                let party = self.party();
                let arbiter = self.random.once_in(2).then_some(party);
                Wish::Hold {
                    name: HoldName::Plain(self.random.below(0..9)),
                    payee: to,
                    arbiter,
                    coins,
                    until_ms,
                }
            }
            choice @ 6..=8 => {
                let name = if choice == 6 { HoldName::Plain(self.number) } else { HoldName::ForCall(by, to) };
                Wish::Hold { name, payee: ESCROW, arbiter: Some(ESCROW), coins, until_ms }
            }
            9 => Wish::Define { token: format!("T{:03}", self.random.below(0..40)) },
            10 | 11 => {
                let own = model.issuers.iter().filter(|(_, issuer)| **issuer == by);
                Wish::Mint { lot: self.lot(own.map(|(token, _)| token.clone())), to }
            }
            12 => Wish::Transfer { lot, to },
            13 => Wish::Burn { lot },
            14..=16 => Wish::Offer { lot, buyer: to, coins, until_ms },
            _ => Wish::Pay { to, coins },
        }
    }
}
