//! Applies proposals and votes, after checking that the signer is authorized.

use bytes::Bytes;
use ledger_types::family::{ApplyError, Context, ContextError, FamilyDescription, TransactionFamily};
use ledger_types::proto::families::SettingProposal;
use ledger_types::{Rule, Transaction, setting};

use super::ballot::{Choice, OpenProposals, Outcome};
use super::electorate::Electorate;
use super::payload::{CHANGED_VOTE, Payload, named_proposer};
use super::values::is_topology_change;
use super::{admin_keys, entries};
use crate::member::is_founding;
use crate::topology;

/// The event for a proposal that the change of a setting has closed. Its attribute is the proposal's id.
pub const CLOSED_EVENT: &str = "settings/closed";

#[derive(Clone, Copy, Debug)]
pub struct SettingsFamily;

impl TransactionFamily for SettingsFamily {
    fn describe(&self) -> FamilyDescription {
        FamilyDescription {
            names: &["sawtooth_settings", "dgt_settings"],
            version: "1.0",
            namespaces: &[setting::NAMESPACE],
            commands: &["propose", "vote"],
        }
    }

    fn apply(&self, transaction: &Transaction, context: &mut dyn Context) -> Result<(), ApplyError> {
        let signer = &transaction.header.signer_public_key;
        let electorate = Electorate::read(context)?;
        if !electorate.admits(signer) {
            return Err(ApplyError::invalid(format!("\"{signer}\" is not authorized to change settings")));
        }
        match Payload::decode(&transaction.payload)? {
            Payload::Propose { proposal, id } => propose(context, &electorate, signer, proposal, id),
            Payload::Vote { proposal_id, accept } => {
                let is_change = transaction.header.nonce.ends_with(CHANGED_VOTE);
                vote(context, &electorate, signer, &proposal_id, Choice { accept, is_change })
            }
        }
    }
}

fn propose(
    context: &mut dyn Context,
    electorate: &Electorate,
    proposer: &str,
    proposal: SettingProposal,
    id: String,
) -> Result<(), ApplyError> {
    if context.protocol().has(Rule::NamedProposers)
        && named_proposer(&proposal).is_some_and(|named| named != proposer)
    {
        return Err(ApplyError::invalid("The proposal names another key as its proposer"));
    }
    let step = admin_keys::step_in(&proposal, context.protocol()).transpose()?;
    match &step {
        // The network file speaks for the founders.
        Some(step) if step.id.to_string() == proposer || step.new.is_none() && is_founding(context)? => {
            let lines = admin_keys::check_own(context, electorate, step)?;
            if step.new.is_none() || !admin_keys::is_pair(electorate) {
                return entries::write(context, setting::ADMIN_KEYS, &lines);
            }
        }
        Some(step) => drop(admin_keys::check_voted(context, electorate, step)?),
        None => check_change(context, electorate, &proposal)?,
    }
    if electorate.threshold > 1 || step.is_some() {
        let mut ballot = OpenProposals::read(context)?;
        ballot.open(id, proposal, proposer, electorate)?;
        return ballot.write(context);
    }
    enact(context, &id, &proposal)?;
    let are_keys_new = proposal.setting == setting::AUTHORIZED_KEYS;
    if !are_keys_new && !context.protocol().has(Rule::StaleProposalsClose) {
        return Ok(());
    }
    // No proposal is opened while the threshold is 1, but some may remain from when it was higher.
    let mut ballot = match OpenProposals::read(context) {
        // Sawtooth does not require a client to declare their address while the threshold is 1.
        Err(ApplyError::Context(ContextError::GetUnauthorized(_))) if !are_keys_new => return Ok(()),
        read => read?,
    };
    if ballot.is_empty() {
        return Ok(());
    }
    follow(context, &mut ballot, &proposal.setting)?;
    ballot.write(context)
}

fn vote(
    context: &mut dyn Context,
    electorate: &Electorate,
    voter: &str,
    proposal_id: &str,
    choice: Choice,
) -> Result<(), ApplyError> {
    let mut ballot = OpenProposals::read(context)?;
    let (outcome, proposal) = ballot.vote(proposal_id, voter, choice, electorate)?;
    // Check again: the keys, the threshold and the settings may have changed since the proposal was made.
    match admin_keys::step_in(&proposal, context.protocol()) {
        _ if outcome != Outcome::Accepted => {}
        Some(step) => {
            let step = step?;
            // A proposal from protocol 4 may name any key.
            let is_own = admin_keys::is_pair(electorate) && electorate.is_member(&step.id.to_string());
            let lines = match is_own {
                true => admin_keys::check_own(context, electorate, &step)?,
                false => admin_keys::check_voted(context, electorate, &step)?,
            };
            entries::write(context, setting::ADMIN_KEYS, &lines)?;
            report_closed(context, ballot.close_steps_of(&step.id))?;
        }
        None => {
            check_change(context, electorate, &proposal)?;
            enact(context, proposal_id, &proposal)?;
            follow(context, &mut ballot, &proposal.setting)?;
        }
    }
    ballot.write(context)
}

fn check_change(
    context: &mut dyn Context,
    electorate: &Electorate,
    proposal: &SettingProposal,
) -> Result<(), ApplyError> {
    electorate.check_change(context, &proposal.setting, &proposal.value)?;
    match proposal.setting == setting::AUTHORIZED_KEYS {
        true => admin_keys::check_voters(context, &proposal.value),
        false => Ok(()),
    }
}

/// Updates the open proposals after a setting has changed.
fn follow(context: &mut dyn Context, ballot: &mut OpenProposals, key: &str) -> Result<(), ApplyError> {
    if key != setting::AUTHORIZED_KEYS && !context.protocol().has(Rule::StaleProposalsClose) {
        return Ok(());
    }
    let closed = ballot.follow(key, &Electorate::read(context)?);
    report_closed(context, closed)
}

fn report_closed(context: &mut dyn Context, ids: Vec<String>) -> Result<(), ApplyError> {
    for id in ids {
        context.add_event(CLOSED_EVENT, vec![("proposal".to_owned(), id)], Bytes::new())?;
    }
    Ok(())
}

fn enact(context: &mut dyn Context, id: &str, proposal: &SettingProposal) -> Result<(), ApplyError> {
    match is_topology_change(&proposal.setting, context.protocol()) {
        true => topology::agree(context, id, &proposal.value),
        false => entries::write(context, &proposal.setting, &proposal.value),
    }
}
