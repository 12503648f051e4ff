//! Requests that are sent again: unchanged, or with a used id for something else.

use std::collections::BTreeSet;

use jiff::SignedDuration;

use super::clients::Via;
use super::player::{Player, Sent};
use super::request::{Account, Action, End, Order, Request, Write};

/// The kept requests whose outcome the model can predict today.
fn candidates(player: &Player) -> Vec<Sent> {
    let is_possible = |Sent { request, .. }: &&Sent| {
        !player.model.departed.contains(&request.by.company)
            && !player.model.leavers.contains(&request.by)
            && !player.model.is_borderline(request)
            && (request.is_payment() || player.wild != Some(request.by.company))
    };
    player.sent.iter().filter(is_possible).cloned().collect()
}

/// The oldest request of each topic.
fn oldest(player: &Player) -> Vec<Sent> {
    let mut topics = BTreeSet::new();
    candidates(player).into_iter().filter(|sent| topics.insert(sent.topic)).collect()
}

fn again(player: &mut Player, via: Via, sent: &Sent) {
    let outcome = player.ask_via(via, &sent.request);
    let when = match (player.site.is_relaunched, player.is_old(sent)) {
        (true, true) => "after the relaunch",
        (false, true) => "after a week",
        (_, false) => "within a week",
    };
    player.coverage.note(format!("{} is {outcome:?} {when}", sent.topic));
}

/// Somebody retries any earlier request, through any client.
pub(super) fn one_at_random(player: &mut Player) {
    let sent = player.pick(&candidates(player));
    let via = player.pick(Via::all_for(&sent.request));
    again(player, via, &sent);
}

/// Retries a request of each topic through one client, or through all.
pub(super) fn each_topic(player: &mut Player, is_through_all: bool) {
    for sent in oldest(player) {
        let mut vias = Via::all_for(&sent.request).to_vec();
        let first = player.random.index(vias.len());
        vias.rotate_left(first);
        vias.truncate(if is_through_all { vias.len() } else { 1 });
        vias.into_iter().for_each(|via| again(player, via, &sent));
    }
}

/// Uses paid ids and keys for requests that differ in one detail, through all clients.
pub(super) fn with_other_content(player: &mut Player) {
    for Sent { topic, request, .. } in oldest(player) {
        for (detail, action) in alterations(topic, &request.action) {
            let altered = Request { action, ..request.clone() };
            for &via in Via::all_for(&altered) {
                let outcome = player.ask_via(via, &altered);
                player.coverage.note(format!("{topic} with another {detail} is {outcome:?}"));
            }
        }
    }
}

fn alterations(topic: &str, action: &Action) -> Vec<(&'static str, Action)> {
    match *action {
        Action::Give(Order::Send { to, cents, once }) if ["payment", "payout"].contains(&topic) => vec![
            ("amount", Action::Give(Order::Send { to, cents: cents + 1, once })),
            ("payee", Action::Give(Order::Send { to: Account::Employee(2), cents, once })),
        ],
        Action::Give(Order::Hold { to, cents, end }) => {
            let end = match end {
                End::AfterDays(days) => End::AfterDays(days + 1),
                End::At(time) => End::At(time + SignedDuration::from_secs(1)),
            };
            vec![("end", Action::Give(Order::Hold { to, cents, end }))]
        }
        Action::Give(Order::Purchase { item, cents, days }) => vec![
            ("call", Action::Give(Order::Purchase { item: item + 1, cents, days })),
            ("end", Action::Give(Order::Purchase { item, cents, days: days + 1 })),
        ],
        Action::Write(Write::Price { item, cents }) => {
            vec![("value", Action::Write(Write::Price { item, cents: cents + 1 }))]
        }
        Action::Write(Write::Deal { cents }) => {
            vec![("value", Action::Write(Write::Deal { cents: cents + 1 }))]
        }
        Action::Write(Write::Call { item, cents: None }) if topic == "call" => {
            vec![("payload", Action::Write(Write::Call { item: item + 1, cents: None }))]
        }
        Action::Write(Write::Call { item, cents: Some(cents) }) => {
            vec![("amount", Action::Write(Write::Call { item, cents: Some(cents + 1) }))]
        }
        _ => Vec::new(),
    }
}
