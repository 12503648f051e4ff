//! Proposals for `dgt.admin_keys`, from protocol 5 on. Each names a [`Step`].
//!
//! A member's own step applies at once. Any other needs the votes of the other members, and the member's own vote
//! counts neither way, because a thief may cast it.
//!
//! In a *pair*, two members decide only together. No vote could undo a thief's replacement there, so a member's own
//! needs the other's vote.

use ledger_types::admin_keys::{AdminKeys, LaterKey, Step, UNVOTED, consent, consent_to_vote};
use ledger_types::family::{ApplyError, Context};
use ledger_types::proto::families::SettingProposal;
use ledger_types::{NetworkId, Protocol, PublicKey, Rule, setting};

use super::electorate::Electorate;
use super::values::authorized_keys;

/// The steps to verify a signature.
const CONSENT_STEPS: usize = 100_000;
/// Lines are never deleted. The rest of a value's room is kept for keys that were stolen.
const UNVOTED_BYTES: usize = 256 << 10;

/// The step, if it is a proposal for `dgt.admin_keys` under a protocol that knows those.
pub(super) fn step_in(proposal: &SettingProposal, protocol: Protocol) -> Option<Result<Step, ApplyError>> {
    (protocol.has(Rule::ReplacedAdminKeys) && proposal.setting == setting::ADMIN_KEYS)
        .then(|| proposal.value.parse().map_err(ApplyError::invalid))
}

/// How many of the other members must accept a new key for one of so many `members`.
pub fn votes_to_replace(threshold: usize, members: usize) -> usize {
    threshold.min(members.saturating_sub(1)).max(2)
}

/// Whether a vote on a member's key is possible, needs most members, and needs no fewer than any other vote. Only then
/// is an open line advisable.
pub fn needs_a_majority(threshold: usize, members: usize) -> bool {
    members >= 3 && 2 * threshold > members && threshold < members
}

pub(super) fn is_pair(electorate: &Electorate) -> bool {
    electorate.keys.len() == 2 && electorate.threshold == 2
}

/// Those whose votes on a member's new key count.
pub(super) fn voters(electorate: &Electorate, id: &PublicKey) -> Electorate {
    if is_pair(electorate) {
        return electorate.clone();
    }
    let id = id.to_string();
    Electorate {
        keys: electorate.keys.iter().filter(|key| **key != id).cloned().collect(),
        threshold: votes_to_replace(electorate.threshold, electorate.keys.len()),
    }
}

/// Checks a step that its own member has proposed, or block 0. Returns the setting's value after it.
pub(super) fn check_own(
    context: &mut dyn Context,
    electorate: &Electorate,
    step: &Step,
) -> Result<String, ApplyError> {
    let (mut all, id) = (read(context)?, step.id);
    let line = all.line(&id).unwrap_or_default();
    match step.new {
        None if all.is_in_a_line(&id) => return reject(format!("{id} has opened its line already")),
        None => all.open(id),
        Some(_) if context.admin_keys()?.line(&id).unwrap_or_default() != line => {
            // A thief could otherwise override a vote in the vote's own block.
            return reject(format!("The admin key of {id} has already changed in this block"));
        }
        Some(_)
            if !is_pair(electorate)
                && line.iter().rev().take_while(|it| it.voted_ms.is_none()).count() >= UNVOTED =>
        {
            return reject(format!(
                "After {UNVOTED} replacements in a row, another member must propose the next"
            ));
        }
        Some((key, _)) => {
            check_new(context, (&all, electorate), step, consent)?;
            all.add(id, LaterKey { key, voted_ms: None });
        }
    }
    let text = all.to_string();
    // No vote can open a line, and only a member can.
    if text.len() > UNVOTED_BYTES && step.new.is_some() {
        return reject(format!("The lines have {UNVOTED_BYTES} bytes, so only a vote can add to them"));
    }
    Ok(text)
}

/// Checks another member's step, when it is proposed and when it is accepted. Returns the setting's value after it.
pub(super) fn check_voted(
    context: &mut dyn Context,
    electorate: &Electorate,
    step: &Step,
) -> Result<String, ApplyError> {
    let (mut all, id) = (read(context)?, step.id);
    if !electorate.is_member(&id.to_string()) {
        return reject(format!("{id} is no member, so no vote replaces its key"));
    }
    // The majority could otherwise admit any key, and then take what that owns.
    let (Some((key, _)), Some(_)) = (step.new, all.line(&id)) else {
        return reject(format!(
            "Only {id} itself can open its line, and until then no vote replaces its key"
        ));
    };
    if electorate.keys.len() < 3 {
        return reject("A vote on a member's key needs two other members".to_owned());
    }
    check_new(context, (&all, electorate), step, consent_to_vote)?;
    all.add(id, LaterKey { key, voted_ms: Some(context.block_time_ms()) });
    Ok(all.to_string())
}

fn check_new(
    context: &mut dyn Context,
    (all, electorate): (&AdminKeys, &Electorate),
    step: &Step,
    consent: fn(NetworkId, &PublicKey, &PublicKey) -> String,
) -> Result<(), ApplyError> {
    let Step { id, new: Some((key, signature)) } = step else { return Ok(()) };
    if all.is_later(id) {
        return reject(format!("{id} is a later key of another member"));
    }
    if all.is_in_a_line(key) || electorate.is_member(&key.to_string()) || context.user(key)?.is_some() {
        return reject(format!("{key} is or was an admin key, or is a user: make a new key"));
    }
    context.count_steps(CONSENT_STEPS)?;
    let consent = consent(context.network_id(), id, key);
    key.verify(consent.as_bytes(), signature)
        .or_else(|_| reject(format!("The consent is not the new key's signature of {consent}")))
}

/// A later key signs as its member's id, so a seat of its own would never vote.
pub(super) fn check_voters(context: &mut dyn Context, list: &str) -> Result<(), ApplyError> {
    let all = context.admin_keys()?;
    match authorized_keys(list).filter_map(|key| key.parse().ok()).find(|key| all.is_later(key)) {
        Some(key) => reject(format!(
            "authorized_keys: {key} is a later key, so list its member's id {}",
            all.id_of(&key)
        )),
        None => Ok(()),
    }
}

fn read(context: &mut dyn Context) -> Result<AdminKeys, ApplyError> {
    Ok(AdminKeys::read(context.get(&setting::address(setting::ADMIN_KEYS))?.as_deref()))
}

fn reject<T>(message: String) -> Result<T, ApplyError> {
    Err(ApplyError::Invalid(message))
}
