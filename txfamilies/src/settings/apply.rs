//! Applies proposals and votes, after checking that the signer is authorized.

use ledger_types::family::{ApplyError, Context, FamilyDescription, TransactionFamily};
use ledger_types::proto::families::SettingProposal;
use ledger_types::{Transaction, setting};

use super::ballot::{OpenProposals, Outcome};
use super::electorate::Electorate;
use super::entries;
use super::payload::Payload;
use super::values::is_topology_change;
use crate::topology;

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
            Payload::Vote { proposal_id, accept } => vote(context, &electorate, signer, &proposal_id, accept),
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
    electorate.check_change(context, &proposal.setting, &proposal.value)?;
    if electorate.threshold > 1 {
        let mut ballot = OpenProposals::read(context)?;
        ballot.open(id, proposal, proposer)?;
        return ballot.write(context);
    }
    enact(context, &id, &proposal)?;
    if proposal.setting != setting::AUTHORIZED_KEYS {
        return Ok(());
    }
    // The authorized keys have changed, so update the open proposals. No proposal is opened while the threshold is 1,
    // but some may remain from when it was higher.
    let mut ballot = OpenProposals::read(context)?;
    if ballot.is_empty() {
        return Ok(());
    }
    ballot.adopt(&Electorate::read(context)?);
    ballot.write(context)
}

fn vote(
    context: &mut dyn Context,
    electorate: &Electorate,
    voter: &str,
    proposal_id: &str,
    accept: bool,
) -> Result<(), ApplyError> {
    let mut ballot = OpenProposals::read(context)?;
    let (outcome, proposal) = ballot.vote(proposal_id, voter, accept, electorate)?;
    if outcome == Outcome::Accepted {
        // Check again: the keys, the threshold and the settings may have changed since the proposal was made.
        electorate.check_change(context, &proposal.setting, &proposal.value)?;
        enact(context, proposal_id, &proposal)?;
        if proposal.setting == setting::AUTHORIZED_KEYS {
            ballot.adopt(&Electorate::read(context)?);
        }
    }
    ballot.write(context)
}

fn enact(context: &mut dyn Context, id: &str, proposal: &SettingProposal) -> Result<(), ApplyError> {
    match is_topology_change(&proposal.setting, context.protocol()) {
        true => topology::agree(context, id, &proposal.value),
        false => entries::write(context, &proposal.setting, &proposal.value),
    }
}
