//! The companies' everyday business. Each function plays one piece, and keeps the requests that may be retried.

use jiff::SignedDuration;

use super::player::Player;
use super::request::{
    Account, Action, COMPANIES, Company, EMPLOYEES, End, HOLDERS, Job, Line, Order, Person, Request, Write,
};

pub(super) type Business = fn(&mut Player, Company);

pub(super) const ALL: [Business; 18] = [
    invoice,
    rejected_invoice,
    forgotten_invoice,
    payroll,
    corrected_payroll,
    trade,
    payment_without_once,
    overdraft,
    cancelled_payment,
    hold_for_days,
    hold_until_a_time,
    purchase,
    payout,
    public_row,
    private_row,
    call,
    paid_call,
    cancelled_key,
];

const ISSUER: Person = Person { company: Company::Alpha, job: Job::Issuer };
/// Longer than the month, so no hold expires.
const HOLD_DAYS: i64 = 40;

pub(super) fn clerk(company: Company) -> Person {
    Person { company, job: Job::Clerk }
}

pub(super) fn maker(company: Company) -> Person {
    Person { company, job: Job::Maker }
}

fn new(player: &mut Player, by: Person, action: Action) -> Request {
    Request { by, id: player.new_id(), action }
}

fn cents(player: &mut Player) -> i64 {
    player.random.below(1..100_000).cast_signed()
}

fn item(player: &mut Player) -> u64 {
    player.random.below(100_000..900_000)
}

/// Another company, which may have vanished.
fn other(player: &mut Player, company: Company) -> Company {
    player.pick(&Vec::from_iter(COMPANIES.into_iter().filter(|other| *other != company)))
}

/// A new payment to another company's treasury.
pub(super) fn new_payment(player: &mut Player, by: Person) -> Request {
    let order =
        Order::Send { to: Account::Treasury(other(player, by.company)), cents: cents(player), once: true };
    new(player, by, Action::Give(order))
}

pub(super) fn new_price(player: &mut Player, company: Company) -> Request {
    // There are few items, so a retry that wrote again would overwrite a newer price.
    let write = Write::Price { item: player.random.below(0..3), cents: cents(player) };
    new(player, clerk(company), Action::Write(write))
}

pub(super) fn new_call(player: &mut Player, company: Company, is_paid: bool) -> Request {
    let write = Write::Call { item: item(player), cents: is_paid.then(|| cents(player)) };
    new(player, clerk(company), Action::Write(write))
}

/// Pays enough into all accounts for the whole month.
pub(super) fn fund(player: &mut Player) {
    for to in
        COMPANIES.into_iter().flat_map(|company| [Account::Treasury(company), Account::PettyCash(company)])
    {
        let order = Order::Send { to, cents: 100_000_000 + cents(player), once: true };
        let request = new(player, ISSUER, Action::Give(order));
        player.ask_and_keep("payout", &request);
    }
}

pub(super) fn payment(player: &mut Player, company: Company) {
    let request = new_payment(player, clerk(company));
    player.ask_and_keep("payment", &request);
}

/// The maker enters an order. The checker approves it from the list of pending orders, or gives the same order.
fn with_four_eyes(player: &mut Player, topic: &'static str, request: &Request) {
    player.ask_and_keep(topic, request);
    let action = if player.random.once_in(3) { request.action.clone() } else { Action::Approve };
    player.ask(&Request { by: player.checker(request.by.company), id: request.id.clone(), action });
}

fn rejected(player: &mut Player, topic: &'static str, request: &Request) {
    player.ask_and_keep(topic, request);
    let rejection =
        Request { by: player.checker(request.by.company), id: request.id.clone(), action: Action::Reject };
    player.ask_and_keep("rejection", &rejection);
}

fn invoice(player: &mut Player, company: Company) {
    let request = new_payment(player, maker(company));
    with_four_eyes(player, "invoice", &request);
    player.keep("late rejection", &Request { action: Action::Reject, ..request });
}

fn rejected_invoice(player: &mut Player, company: Company) {
    let request = new_payment(player, maker(company));
    rejected(player, "rejected invoice", &request);
}

/// Nobody approves it, so it lapses.
fn forgotten_invoice(player: &mut Player, company: Company) {
    let request = new_payment(player, maker(company));
    player.ask_and_keep("forgotten invoice", &request);
}

fn salaries(player: &mut Player) -> Vec<Line> {
    let count = player.random.below(3..u64::from(EMPLOYEES) + 1) as u8;
    (0..count)
        .map(|number| Line { to: Account::Employee(number), cents: cents(player), id: player.new_id() })
        .collect()
}

/// The first salary was paid in advance, so the run must leave it out. Somebody may later pay the last one singly.
fn payroll(player: &mut Player, company: Company) {
    let lines = salaries(player);
    let singly = |line: &Line| Request {
        by: maker(company),
        id: line.id.clone(),
        action: Action::Give(Order::Send { to: line.to, cents: line.cents, once: true }),
    };
    with_four_eyes(player, "invoice", &singly(&lines[0]));
    let last = singly(lines.last().unwrap());
    let run = new(player, maker(company), Action::Give(Order::Run(lines)));
    with_four_eyes(player, "payroll", &run);
    player.keep("line of a payroll", &last);
}

fn corrected_payroll(player: &mut Player, company: Company) {
    let mut lines = salaries(player);
    let wrong = new(player, maker(company), Action::Give(Order::Run(lines.clone())));
    rejected(player, "rejected payroll", &wrong);
    lines[1].cents += 100;
    let corrected = new(player, maker(company), Action::Give(Order::Run(lines)));
    with_four_eyes(player, "payroll", &corrected);
}

fn trade(player: &mut Player, buyer: Company) {
    let sellers =
        COMPANIES.into_iter().filter(|seller| *seller != buyer && !player.model.departed.contains(seller));
    let seller = player.pick(&Vec::from_iter(sellers));
    let (bonds, cents) = (player.random.below(1..100).cast_signed(), cents(player));
    let offer = Order::Offer { buyer: Account::Treasury(buyer), bonds, cents };
    let offer = new(player, maker(seller), Action::Give(offer));
    with_four_eyes(player, "offer", &offer);
    let acceptance = Order::Accept { seller: Account::Treasury(seller), offer: offer.id, bonds, cents };
    let acceptance = new(player, maker(buyer), Action::Give(acceptance));
    with_four_eyes(player, "acceptance", &acceptance);
}

/// Its id is free again after 7 days. A second such payment is retried with the default settings.
fn payment_without_once(player: &mut Player, company: Company) {
    let mut send = |to| {
        let cents = cents(player);
        let [first, retry] = [false, true].map(|once| Action::Give(Order::Send { to, cents, once }));
        (new(player, clerk(company), first), retry)
    };
    let (recurring, _) = send(Account::Employee(0));
    let (lapsing, retry) = send(Account::Employee(1));
    player.ask_and_keep("payment without once", &recurring);
    player.ask(&lapsing);
    player.keep("lapsing payment", &Request { action: retry, ..lapsing });
}

fn overdraft(player: &mut Player, company: Company) {
    let order = Order::Send { to: Account::Employee(1), cents: 5_000_000_000 + cents(player), once: true };
    let request = new(player, clerk(company), Action::Give(order));
    player.ask_and_keep("overdraft", &request);
}

/// A withdrawal closes the id for 7 days, and a cancellation or a rejection for ever.
fn cancelled_payment(player: &mut Player, company: Company) {
    for (topic, action) in [
        ("withdrawn payment", Action::Withdraw),
        ("cancelled payment", Action::Cancel),
        ("rejected payment", Action::Reject),
    ] {
        let request = new_payment(player, clerk(company));
        player.ask(&Request { action, ..request.clone() });
        player.ask_and_keep(topic, &request);
    }
}

fn hold(player: &mut Player, company: Company, end: End) -> (String, Account) {
    let to = Account::PettyCash(other(player, company));
    let order = Order::Hold { to, cents: cents(player), end };
    let request = new(player, clerk(company), Action::Give(order));
    player.ask_and_keep(request.kind(), &request);
    (request.id, to)
}

fn hold_for_days(player: &mut Player, company: Company) {
    let (hold, to) = hold(player, company, End::AfterDays(HOLD_DAYS));
    let release = new(player, clerk(company), Action::Give(Order::Release { hold, to }));
    player.ask_and_keep("release", &release);
}

/// It stays open.
fn hold_until_a_time(player: &mut Player, company: Company) {
    hold(player, company, End::At(player.model.now + SignedDuration::from_hours(24 * HOLD_DAYS)));
}

fn purchase(player: &mut Player, company: Company) {
    let order = Order::Purchase { item: item(player), cents: cents(player), days: HOLD_DAYS };
    let request = new(player, clerk(company), Action::Give(order));
    player.ask_and_keep("purchase", &request);
}

fn payout(player: &mut Player, _: Company) {
    let [paid, refused] = [(); 2].map(|()| new_payment(player, ISSUER));
    player.ask_and_keep("payout", &paid);
    player.ask(&Request { action: Action::Reject, ..refused.clone() });
    player.ask_and_keep("rejected payout", &refused);
}

fn public_row(player: &mut Player, company: Company) {
    let request = new_price(player, company);
    player.ask_and_keep("public row", &request);
    player.keep("late cancellation of a key", &Request { action: Action::CancelKey, ..request });
}

pub(super) fn private_row(player: &mut Player, company: Company) {
    let writer = if HOLDERS.contains(&company) { company } else { Company::Alpha };
    let write = Write::Deal { cents: cents(player) };
    let request = new(player, clerk(writer), Action::Write(write));
    player.ask_and_keep("private row", &request);
    // The writer's node may be the next to lose its disk, and until then it has the only copy.
    super::audit::check_deals(player, "staff");
}

fn call(player: &mut Player, company: Company) {
    let request = new_call(player, company, false);
    player.ask_and_keep("call", &request);
}

fn paid_call(player: &mut Player, company: Company) {
    let request = new_call(player, company, true);
    player.ask_and_keep("paid call", &request);
}

fn cancelled_key(player: &mut Player, company: Company) {
    let request = new_call(player, company, false);
    player.ask(&Request { action: Action::CancelKey, ..request.clone() });
    player.ask_and_keep("cancelled key", &request);
}
