//! Crosses every kind of account with every order, while users leave, keys are replaced, and accounts are frozen and
//! limited. After each step, the ledger must agree with the [`Model`].
//!
//! `DGT_AUTHORITY_SEEDS` sets the number of chains (default 4).

use std::collections::{BTreeMap, BTreeSet};

use ledger_types::admin_keys::{self, consent};
use ledger_types::setting::ADMIN_KEYS;
use serde_json::{Value, json};
use tests::load::raw;
use tests::measure::number_from_env;
use tests::node::Home;
use tests::random::Random;
use tests::wasm;
use txfamilies::dec::{
    AccountId, AccountOptions, ClaimVerb, Command, ContractCall, Hold, Instruction, Invoice, Label, Listing,
    Order, Purchase, Quantity, RecordName, Settlement, TokenKind, Trade, TradeTerms,
};
use txfamilies::settings::propose;
use txfamilies::user::Verb;

use super::claims::about;
use super::generator::Generator;
use super::model::{HoldName, Lot, Model, Step, Wish, admin_key};
use super::world::{ESCROW, FUNDED, Party, Signer, TREASURY, VAULT, World, account, key_of, label, signers};
use crate::execution::members::{OK, change, named, public};

const STEPS: u64 = 1_500;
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
    };
    order.into()
}

struct Run {
    world: World,
    model: Model,
    /// The number of changes to each user after its first enrolment.
    changes: BTreeMap<String, u64>,
}

impl Run {
    /// Returns `OK` or the rejection.
    fn perform(&mut self, step: Step) -> String {
        let world = &mut self.world;
        let member = Signer { key: admin_key(self.model.replacements), party: "beta" };
        let network = world.site.chain.slot(0).network_id;
        let call = |payload: Value| raw(ESCROW, "1.0", payload.to_string());
        match step {
            Step::Approve { signer, by, tid, wish } => {
                world.approve(signer, (by, &tid.to_string()), instruction(by, wish))
            }
            Step::Cancel { signer, by, tid } => {
                world.approve(signer, (by, &tid.to_string()), Command::Cancel)
            }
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

    fn assert_same_wealth(&self, context: &str) {
        let Self { world, model, .. } = self;
        for party in FUNDED.into_iter().chain([ESCROW]) {
            let coins = model.accounts.get(party).map_or(0, |account| account.coins);
            assert_eq!(world.coins(party), coins, "{context}: the coins of {party}");
        }
        for ((party, token), units) in &model.holdings {
            assert_eq!(world.tokens(party, token.parse().unwrap()), *units, "{context}: {token} of {party}");
        }
        for ((payer, name), hold) in &model.holds {
            let found = world.record::<Hold>(&RecordName::Hold(account(payer), name_of(name)));
            assert_eq!(
                found.map(|it| it.units / 10_000_000),
                Some(hold.coins),
                "{context}: {name:?} of {payer}"
            );
        }
    }
}

/// Returns the accounts and verbs that were executed.
fn play(seed: u64, escrow: &[u8]) -> BTreeSet<(Party, &'static str)> {
    let mut run = Run { world: World::under(6), model: Model::new(), changes: BTreeMap::new() };
    run.world.deploy(ESCROW, escrow);
    let (mut random, mut executed) = (Random::new(seed), BTreeSet::new());
    for number in 0..STEPS {
        run.model.now_ms = run.world.site.now_ms;
        let step = Generator { random: &mut random, model: &run.model, number }.step();
        let (expected, outcome) = (run.model.after(&step), run.perform(step.clone()));
        let context = format!("seed {seed}, step {number}, {step:?}");
        assert_eq!(outcome == OK, expected.is_some(), "{context}: the ledger says {outcome}");
        let Some((model, is_executed)) = expected else { continue };
        run.model = model;
        run.assert_same_wealth(&context);
        executed.extend(match step {
            _ if !is_executed => None,
            Step::Approve { by, wish, .. } => Some((by, instruction(by, wish).verb())),
            Step::CallApproved { payer, .. } => Some((payer, "call")),
            Step::CallOwn { signer, .. } => Some((signer.party, "own call")),
            Step::Claim { of, .. } => Some((of, "claim")),
            _ => None,
        });
    }
    executed
}

#[test]
#[ignore = "needs the WebAssembly target"]
fn the_ledger_agrees_with_a_model_of_who_may_move_what() {
    let seeds = number_from_env("DGT_AUTHORITY_SEEDS", 4);
    let escrow = escrow_module();
    let executed = BTreeSet::from_iter((0..seeds).flat_map(|seed| play(seed, &escrow)));
    let crossed = FUNDED.into_iter().flat_map(|party| VERBS.map(|verb| (party, verb)));
    let special = [
        ("ann", "target"),
        ("beta", "pay"),
        ("admin", "govern"),
        ("ann", "own call"),
        (TREASURY, "claim"),
        (VAULT, "claim"),
    ];
    let missing = Vec::from_iter(crossed.chain(special).filter(|pair| !executed.contains(pair)));
    assert_eq!(missing, [], "these orders were never executed");
}
