//! Crosses every kind of account with every order, while users leave, keys are replaced, and accounts are frozen and
//! limited, and the members vote for protocol 7. After each step, the ledger must agree with the [`Model`].
//!
//! `DGT_AUTHORITY_SEEDS` sets the number of chains (default 4).

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::{Arguments, Debug};

use ledger_types::admin_keys::{self, consent};
use ledger_types::setting::{ADMIN_KEYS, PROTOCOL};
use serde_json::{Value, json};
use tests::load::raw;
use tests::measure::number_from_env;
use tests::money::payout;
use tests::node::Home;
use tests::random::Random;
use tests::wasm;
use txfamilies::dec::{
    self, AccountId, AccountOptions, Appointment, ClaimVerb, Command, ContractCall, Hold, Instruction,
    Invoice, Label, Listing, Order, Purchase, Quantity, RecordName, Reject, Reuse, RunLine, Settlement,
    Ticket, TokenKind, Trade, TradeTerms, TransferRecord,
};
use txfamilies::settings::propose;
use txfamilies::user::Verb;

use super::claims::about;
use super::generator::Generator;
use super::model::{Closure, HoldName, Id, Line, Lot, Model, Step, Wish, admin_key};
use super::world::{
    ESCROW, FUNDED, POOLS, Party, Signer, TELLER, TREASURY, VAULT, World, account, key_of, label, signers,
};
use crate::execution::members::{OK, change, named, public};

const STEPS: u64 = 1_800;
const VOTE_STEP: u64 = 600;
/// What every kind of account must have executed.
const VERBS: [&str; 12] = [
    "opts",
    "send",
    "hold",
    "release",
    "refund",
    "token_define",
    "token_mint",
    "token_transfer",
    "token_burn",
    "offer",
    "accept",
    "call",
];

fn escrow_module() -> Vec<u8> {
    let home = Home::new();
    let user = wasm::equip(home.user());
    user.ok("dgt contract new escrow");
    user.save("escrow/src/lib.rs", include_str!("escrow.rs.txt"));
    user.ok("dgt contract build escrow -o escrow.wasm");
    std::fs::read(user.file("escrow.wasm")).unwrap()
}

fn approved_call(payer: Party, beneficiary: Party) -> Value {
    json!({"approved": {"payer": account(payer).to_string(), "beneficiary": account(beneficiary).to_string()}})
}

fn name_of(name: &HoldName) -> Label {
    match name {
        HoldName::Plain(number) => label(&format!("hold-{number}")),
        HoldName::ForCall(payer, beneficiary) => {
            let payload = approved_call(payer, beneficiary).to_string().into_bytes();
            ContractCall { contract: ESCROW.to_owned(), version: "1.0".to_owned(), payload }.hold_name()
        }
    }
}

fn terms_of(lot: &Lot, coins: u64) -> TradeTerms {
    TradeTerms {
        token: lot.token.parse().unwrap(),
        quantity: Quantity::Amount(lot.units.into()),
        price: coins.into(),
    }
}

fn target((creator, thing): (Party, u64)) -> AccountId {
    AccountId::of_target(&key_of(creator), &label(&thing.to_string()))
}

fn instruction(by: Party, wish: Wish) -> Instruction {
    let tokens = |lot: &Lot| {
        let TradeTerms { token, quantity, .. } = terms_of(lot, 0);
        (token, quantity)
    };
    let order = match wish {
        Wish::Options { limit, period_s, is_on } => Order::Options(AccountOptions {
            limit: Some(limit.into()),
            spend_period: Some(period_s),
            is_on: Some(is_on),
        }),
        Wish::Pay { to, coins } => Order::Pay { to: account(to), amount: coins.into(), purchase: None },
        Wish::Sell { thing, coins } => Order::Target {
            id: target((by, thing)),
            listing: Listing { name: label(&thing.to_string()), price: coins.into(), texts: BTreeMap::new() },
            invoice: Some(Invoice { price: coins.into(), number: None, customer: None, until_ms: None }),
        },
        Wish::Buy { thing, from, coins } => {
            let purchase = Some(Purchase { target: target(thing), number: None });
            Order::Pay { to: account(from), amount: coins.into(), purchase }
        }
        Wish::BurnCoins => Order::Burn { amount: 1.into() },
        Wish::Govern { of, limit, is_frozen } => {
            Order::Govern { account: account(of), limit: limit.map(Into::into), frozen: Some(is_frozen) }
        }
        Wish::Hold { name, payee, arbiter, coins, until_ms } => {
            let (name, payee, arbiter) = (name_of(&name), account(payee), arbiter.map(account));
            Order::Hold { name, payee, amount: coins.into(), until_ms, arbiter }
        }
        Wish::Settle { is_release, payer, name, payee } => {
            let how = if is_release { Settlement::Release } else { Settlement::Refund };
            Order::Settle {
                how,
                name: name_of(&name),
                payer: account(payer),
                payee: account(payee),
                made_by: None,
            }
        }
        Wish::Define { token } => Order::TokenDefine {
            token: token.parse().unwrap(),
            kind: TokenKind::Fungible { decimals: 0 },
            cap: None,
        },
        Wish::Mint { lot, to } => {
            let (token, quantity) = tokens(&lot);
            Order::TokenMint { token, to: account(to), quantity }
        }
        Wish::Transfer { lot, to } => {
            let (token, quantity) = tokens(&lot);
            Order::TokenTransfer { token, to: account(to), quantity, price: None }
        }
        Wish::Burn { lot } => {
            let (token, quantity) = tokens(&lot);
            Order::TokenBurn { token, quantity }
        }
        Wish::Offer { lot, buyer, coins, until_ms } => {
            return Trade::Offer { buyer: account(buyer), terms: terms_of(&lot, coins), until_ms }.into();
        }
        Wish::Accept { lot, seller, offer, coins } => {
            let (offer, terms) = (label(&offer.to_string()), terms_of(&lot, coins));
            return Trade::Accept { seller: account(seller), offer, terms }.into();
        }
        Wish::Payout { to, coins } => return payout(account(to), coins).into(),
        Wish::Run(lines) => {
            let line = |Line { to, coins, tid }| RunLine {
                to: account(to),
                amount: coins.into(),
                tid: label(&tid.to_string()),
            };
            return Instruction::Run(dec::Run::new(lines.into_iter().map(line).collect(), 1, 1).unwrap());
        }
    };
    order.into()
}

/// A ledger and its model.
pub(super) struct Run {
    world: World,
    pub(super) model: Model,
    /// The number of changes to each user after its first enrolment.
    changes: BTreeMap<String, u64>,
}

impl Run {
    pub(super) fn new() -> Self {
        let (world, mut model) = (World::under(6), Model::new());
        model.now_ms = world.site.now_ms;
        Self { world, model, changes: BTreeMap::new() }
    }

    /// Gives `step` to the model, and `sent` to the ledger. They differ only to plant a fault.
    ///
    /// Returns `None` if both reject the step, and otherwise whether the step executes an order. An error describes
    /// how the ledger differs from the model.
    pub(super) fn compare(&mut self, step: &Step, sent: Step) -> Result<Option<bool>, String> {
        let (expected, outcome) = (self.model.after(step), self.perform(sent));
        if (outcome == OK) != expected.is_some() {
            return Err(format!("the ledger's verdict is: {outcome}"));
        }
        let is_executed = expected.map(|(model, is_executed)| {
            self.model = model;
            is_executed
        });
        if is_executed.is_some() {
            self.compare_wealth()?;
            ids_of(step).into_iter().try_for_each(|id| self.compare_record(id))?;
        }
        self.model.now_ms = self.world.site.now_ms;
        Ok(is_executed)
    }

    fn send_ticket(
        &mut self,
        signer: Signer,
        (by, tid): Id,
        instruction: Instruction,
        is_once: bool,
    ) -> String {
        let mut ticket = self.world.ticket(by, &tid.to_string(), instruction);
        if is_once {
            ticket.reuse = Reuse::Never;
        }
        let transaction = if by == POOLS {
            Ticket { by: None, ..ticket }.transaction(account(signer.party))
        } else {
            ticket.transaction(account(by))
        };
        self.world.send(signer, transaction)
    }

    /// Returns `OK` or the rejection.
    fn perform(&mut self, step: Step) -> String {
        let world = &mut self.world;
        let member = Signer { key: admin_key(self.model.replacements), party: "beta" };
        let network = world.site.chain.slot(0).network_id;
        let call = |payload: Value| raw(ESCROW, "1.0", payload.to_string());
        match step {
            Step::Approve { signer, by, tid, wish, is_once } => {
                self.send_ticket(signer, (by, tid), instruction(by, wish), is_once)
            }
            Step::Cancel { signer, by, tid } => {
                let cancel = if by == POOLS { Command::CancelPayout } else { Command::Cancel };
                self.send_ticket(signer, (by, tid), cancel.into(), false)
            }
            Step::Reject { signer, by, tid, is_seal } => {
                let reject = if by == POOLS { Reject::payout() } else { Reject::order() };
                let reject = if is_seal { reject.used() } else { reject };
                self.send_ticket(signer, (by, tid), reject.into(), false)
            }
            Step::AppointIssuers((needed, issuers)) => {
                let appointment =
                    Appointment { admin: None, issuers: Some(signers(needed, &issuers)), signers: None };
                let ticket = Ticket::new(Command::Appoint(appointment), world.site.now_ms);
                world.send("admin", ticket.transaction(account("admin")))
            }
            Step::VoteForProtocol7 => world.send("admin", propose(PROTOCOL, "7", "")),
            Step::CallOwn { signer, name, beneficiary } => {
                let terms =
                    json!({"hold": name_of(&name).as_str(), "beneficiary": account(beneficiary).to_string()});
                world.send(signer, call(json!({"own": terms})))
            }
            Step::CallApproved { signer, payer, beneficiary } => {
                world.send(signer, call(approved_call(payer, beneficiary)))
            }
            Step::Claim { voter, of, owners } => {
                world.send(voter, about(of, ClaimVerb::Claim(Some(signers(owners.0, &owners.1)))))
            }
            Step::ToggleUser(key) => {
                let sequence =
                    1 + *self.changes.entry(key.clone()).and_modify(|count| *count += 1).or_insert(1);
                let role = Vec::from_iter(key.strip_prefix("beta.").and_then(|rest| rest.strip_suffix("-0")));
                let transaction = match self.model.removed.contains(&key) {
                    true => {
                        world.site.enrolment("beta", &key, sequence, tests::users::terms(&key, &role, None))
                    }
                    false => change(&key, sequence, Verb::Remove),
                };
                world.send(member, transaction)
            }
            Step::ReplaceAdminKey => {
                let (id, new) = (public("beta"), named(&admin_key(self.model.replacements + 1)));
                let signature = new.sign(consent(network, &id, &new.public_key()).as_bytes());
                let step = admin_keys::Step { id, new: Some((new.public_key(), signature)) };
                world.send(member, propose(ADMIN_KEYS, &step.to_string(), ""))
            }
            Step::Wait(span_ms) => {
                world.site.now_ms += span_ms;
                OK.to_owned()
            }
        }
    }

    fn compare_wealth(&self) -> Result<(), String> {
        let Self { world, model, .. } = self;
        for party in FUNDED.into_iter().chain([ESCROW, "admin"]) {
            let coins = model.accounts.get(party).map_or(0, |account| account.coins);
            same(world.coins(party), coins, format_args!("the coins of {party}"))?;
        }
        for ((party, token), units) in &model.holdings {
            same(world.tokens(party, token.parse().unwrap()), *units, format_args!("{token} of {party}"))?;
        }
        for ((payer, name), hold) in &model.holds {
            let found = world.record::<Hold>(&RecordName::Hold(account(payer), name_of(name)));
            same(
                found.map(|it| it.units / 10_000_000),
                Some(hold.coins),
                format_args!("{name:?} of {payer}"),
            )?;
        }
        Ok(())
    }

    /// Clients decide from the record whether an id has paid, and whether it still can.
    fn compare_record(&self, id: Id) -> Result<(), String> {
        let Self { world, model, .. } = self;
        let record = world.transfer(id.0, &id.1.to_string());
        let is_used_for_ever = record.as_ref().is_some_and(TransferRecord::is_used_for_ever);
        same(is_used_for_ever, model.is_used_for_ever(id), format_args!("whether {id:?} is used for ever"))?;
        let Some(record) = record else { return Ok(()) };
        let executed_ms = record.offer.or(record.execution).map(|execution| execution.time_ms);
        same(executed_ms, model.executed.get(&id).copied(), format_args!("the execution of {id:?}"))?;
        let cancelled_ms = record.cancellation.map(|cancellation| cancellation.time_ms);
        let Some(&(closure, closed_ms)) = model.closed.get(&id) else { return Ok(()) };
        let is_called_cancelled = match closure {
            Closure::Void | Closure::Sealed => cancelled_ms.is_some(),
            Closure::Spent => cancelled_ms.is_some_and(|time_ms| time_ms >= closed_ms),
        };
        same(
            is_called_cancelled,
            closure == Closure::Void,
            format_args!("whether the {closure:?} id {id:?} is cancelled"),
        )
    }
}

fn same<T: Copy + Debug + PartialEq>(
    in_ledger: T,
    in_model: T,
    subject: Arguments<'_>,
) -> Result<(), String> {
    if in_ledger == in_model {
        return Ok(());
    }
    Err(format!("{subject}: the ledger has {in_ledger:?}, and the model {in_model:?}"))
}

/// The transfer ids that a step names.
pub(super) fn ids_of(step: &Step) -> Vec<Id> {
    match step {
        Step::Approve { by, tid, wish: Wish::Run(lines), .. } => {
            lines.iter().map(|line| line.tid).chain([*tid]).map(|tid| (*by, tid)).collect()
        }
        Step::Approve { by, tid, .. } | Step::Cancel { by, tid, .. } | Step::Reject { by, tid, .. } => {
            vec![(by, *tid)]
        }
        _ => Vec::new(),
    }
}

/// Returns the accounts and verbs that were executed.
fn play(seed: u64, escrow: &[u8]) -> BTreeSet<(Party, &'static str)> {
    let mut run = Run::new();
    run.world.deploy(ESCROW, escrow);
    run.model.now_ms = run.world.site.now_ms;
    let (mut random, mut executed) = (Random::new(seed), BTreeSet::new());
    for number in 0..STEPS {
        let is_about_ids = random.once_in(6);
        let mut generator = Generator { random: &mut random, model: &run.model, number };
        let step = match number {
            VOTE_STEP => Step::VoteForProtocol7,
            _ if is_about_ids => generator.step_about_ids(),
            _ => generator.step(),
        };
        let compared = run.compare(&step, step.clone());
        let verdict = compared
            .unwrap_or_else(|difference| panic!("seed {seed}, step {number}, {step:?}: {difference}"));
        let Some(is_executed) = verdict else { continue };
        executed.extend(match step {
            _ if !is_executed => None,
            Step::Approve { by: POOLS, .. } => Some((POOLS, "payout")),
            Step::Approve { by, wish, .. } => Some((by, instruction(by, wish).verb())),
            Step::CallApproved { payer, .. } => Some((payer, "call")),
            Step::CallOwn { signer, .. } => Some((signer.party, "own call")),
            Step::Claim { of, .. } => Some((of, "claim")),
            _ => None,
        });
    }
    executed
}

mod long {
    use super::*;

    #[test]
    #[ignore = "needs the WebAssembly target"]
    fn the_ledger_agrees_with_a_model_of_who_may_move_what() {
        let seeds = number_from_env("DGT_AUTHORITY_SEEDS", 4);
        let escrow = escrow_module();
        let executed = BTreeSet::from_iter((0..seeds).flat_map(|seed| play(seed, &escrow)));
        let crossed = FUNDED.into_iter().flat_map(|party| VERBS.map(|verb| (party, verb)));
        let runs = FUNDED.into_iter().filter(|party| *party != TELLER).map(|party| (party, "run"));
        let special = [
            ("ann", "target"),
            ("beta", "pay"),
            ("admin", "govern"),
            (POOLS, "payout"),
            ("ann", "own call"),
            (TREASURY, "claim"),
            (VAULT, "claim"),
        ];
        let missing =
            Vec::from_iter(crossed.chain(runs).chain(special).filter(|pair| !executed.contains(pair)));
        assert_eq!(missing, [], "these orders were never executed");
    }
}
