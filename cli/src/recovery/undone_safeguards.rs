//! Lists the safeguards that a rollback undoes. An undone payment is missed soon, but a lifted suspension or a
//! reopened transfer id shows only when the harm is done.

use std::collections::BTreeSet;

use ledger::backup::{Rollbacks, Undone};
use ledger_types::receipt::Receipt;
use ledger_types::transfer::CLAIM_FAMILY;
use ledger_types::{Transaction, setting};
use txfamilies::container::{self, Verb};
use txfamilies::dec::{Command, Order, Ticket};
use txfamilies::request;

use crate::output::printable;
use crate::output::progress::Progress;

/// A rollback reports changes of these settings in other words.
const REPORTED_ELSEWHERE: [&str; 3] = [setting::PROPOSALS, setting::TOPOLOGY, setting::ADMIN_KEYS];
/// How many names a sentence lists.
const LISTED_NAMES: usize = 20;

#[derive(Default)]
struct Safeguards {
    settings: BTreeSet<String>,
    policies_and_roles: BTreeSet<String>,
    /// Transactions that reject, seal or cancel a transfer id or an idempotency key.
    closings: u64,
    /// Transactions that freeze, limit, claim or otherwise configure an account, or change an alias.
    account_changes: u64,
    /// Votes for the coin's admin, issuers or signers.
    appointments: u64,
    /// The containers whose owner or writers were changed.
    containers: BTreeSet<String>,
}

/// One sentence for each kind of safeguard, with the step that restores it.
pub(crate) fn undone_safeguards(files: &Rollbacks, undone: &Undone) -> Vec<String> {
    let mut found = Safeguards::default();
    let read = Progress::during("reading the transactions to undo", || {
        files.for_each_undone(undone.to.height, |transaction, receipt| found.note(transaction, receipt))
    });
    let mut sentences = found.warnings();
    if undone.user_changes > 0 {
        sentences.push(format!(
            "this undoes changes of users ({}), so removed users may regain their rights. Afterwards, each member \
             should check `dgt member users`",
            undone.user_changes
        ));
    }
    for (id, key) in &undone.admin_keys {
        sentences.push(format!(
            "this undoes the admin key {key} of the member {id}. The previous key becomes valid again, even if it was \
             stolen, so run `dgt member replace-key` again as soon as the network is back"
        ));
    }
    // Damage in the blocks to undo may be the reason for the rollback, so the operator must be able to continue.
    if let Err(error) = read {
        sentences
            .push(format!("this may undo further safeguards, because the blocks cannot be read: {error}"));
    }
    sentences.iter().map(|sentence| printable(sentence)).collect()
}

impl Safeguards {
    fn note(&mut self, Transaction { header, payload, .. }: &Transaction, receipt: Option<&Receipt>) {
        if let Some(ticket) = Ticket::decode(&header.family_name, &header.family_version, payload) {
            let command = ticket.instruction.command();
            self.closings += u64::from(ticket.instruction.is_cancel());
            self.account_changes += u64::from(matches!(
                command,
                Some(Command::Order(Order::Options(_) | Order::Govern { .. }) | Command::Alias { .. })
            ));
            self.appointments += u64::from(matches!(command, Some(Command::Appoint(_))));
        } else if header.family_name == CLAIM_FAMILY {
            self.account_changes += 1;
        } else if header.family_name == container::FAMILY {
            if let Ok(container::Payload { name, verb: Verb::Alter(alteration), .. }) =
                container::Payload::decode(payload)
                && (alteration.writers.is_some() || alteration.owner.is_some())
            {
                self.containers.insert(name.to_string());
            }
        } else if header.family_name == request::FAMILY {
            let is_cancellation = request::Payload::decode(payload).is_ok_and(|key| key.request.is_none());
            self.closings += u64::from(is_cancellation);
        }
        for event in receipt.iter().flat_map(|receipt| &receipt.events) {
            let names = event.attributes.iter().map(|(_, name)| name.clone());
            match event.event_type.as_str() {
                "settings/update" => {
                    self.settings.extend(names.filter(|name| !REPORTED_ELSEWHERE.contains(&name.as_str())));
                }
                "identity/update" => self.policies_and_roles.extend(names),
                _ => {}
            }
        }
    }

    fn warnings(&self) -> Vec<String> {
        let mut warnings = Vec::new();
        if !self.settings.is_empty() {
            warnings.push(format!(
                "this undoes changes of the settings {}. Such a change may have suspended a member, lowered a budget or \
                 paused a contract, so vote for it again as soon as the network is back",
                listed(&self.settings)
            ));
        }
        if !self.policies_and_roles.is_empty() {
            warnings.push(format!(
                "this undoes changes of the policies and roles {}, so denied keys may write again. Afterwards, check \
                 `dgt identity policy list`",
                listed(&self.policies_and_roles)
            ));
        }
        if self.account_changes > 0 {
            warnings.push(format!(
                "this undoes changes of accounts ({}), so frozen or limited accounts may pay again, and former \
                 owners and aliases may apply again",
                self.account_changes
            ));
        }
        if self.appointments > 0 {
            warnings.push(format!(
                "this undoes votes for the coin's admin, issuers or signers ({}), so replaced keys may control the coin \
                 again. Repeat `dgt dec appoint` as soon as the network is back",
                self.appointments
            ));
        }
        if !self.containers.is_empty() {
            warnings.push(format!(
                "this undoes changes of the owners or writers of the containers {}, so removed keys may write again. \
                 Afterwards, check `dgt container show`",
                listed(&self.containers)
            ));
        }
        if self.closings > 0 {
            warnings.push(format!(
                "this undoes rejections, seals and cancellations of transfer ids and idempotency keys ({}), so those \
                 orders and writes can take effect after all. Tell the members to repeat them before their programs retry",
                self.closings
            ));
        }
        warnings
    }
}

fn listed(names: &BTreeSet<String>) -> String {
    let first = Vec::from_iter(names.iter().take(LISTED_NAMES).map(String::as_str)).join(", ");
    match names.len().saturating_sub(LISTED_NAMES) {
        0 => first,
        more => format!("{first} and {more} more"),
    }
}
