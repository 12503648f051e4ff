//! Updates the state with the declarations that nodes send and the proposals that members accept.

use std::collections::BTreeMap;

use bytes::Bytes;
use ledger_types::family::{ApplyError, Context, FamilyDescription, TransactionFamily};
use ledger_types::{Protocol, PublicKey, Rule, Topology, Transaction, VoteKey, setting};

use super::change::TopologyChange;
use super::membership::{DroppedChange, Membership};
use super::payload::{Declaration, FAMILY};

#[derive(Clone, Copy, Debug)]
pub struct TopologyFamily;

impl TopologyFamily {
    /// The rejection message that tells a node to resubmit its declaration.
    pub const SECOND_CHANGE: &str = "The committee has already changed in this block: try again";
}

impl TransactionFamily for TopologyFamily {
    fn describe(&self) -> FamilyDescription {
        FamilyDescription {
            names: &[FAMILY],
            version: "1.0",
            namespaces: &[setting::NAMESPACE],
            commands: &["ready", "rotate", "address"],
        }
    }

    fn since(&self) -> Protocol {
        Rule::CommitteeChanges.since()
    }

    fn apply(&self, transaction: &Transaction, context: &mut dyn Context) -> Result<(), ApplyError> {
        let declaration = Declaration::decode(&transaction.payload)?;
        let signer = &transaction.header.signer_public_key;
        let node: VoteKey =
            signer.parse().map_err(|_| ApplyError::invalid(format!("{signer} is not a vote key")))?;
        let now_ms = context.block_time_ms();
        let network_id = context.network_id();
        let protocol = context.protocol();
        update(context, |membership| match declaration {
            Declaration::Ready { change, until_ms } => {
                if protocol.has(Rule::NetworkNonces) {
                    membership.keep_ready_of(network_id);
                }
                membership.ready(protocol, node, &change, until_ms, now_ms)
            }
            Declaration::Rotate { vote_key, proof } => {
                let signed = Declaration::rotation_bytes(network_id, node);
                let verified = PublicKey::Ed25519(vote_key.0).verify(&signed, &proof);
                verified
                    .map_err(|_| "The proof was not signed with the new vote key, or not for this network")?;
                membership.rotate(protocol, node, vote_key, now_ms)
            }
            Declaration::Address(address) => {
                membership.set_address(protocol, node, address).map(|()| Vec::new())
            }
        })
    }
}

/// Checks the value of a proposal for `dgt.topology`.
pub(crate) fn check_proposal(context: &mut dyn Context, value: &str) -> Result<(), ApplyError> {
    let (membership, _) = read(context)?;
    TopologyChange::parse(value)
        .and_then(|change| membership.check_under(context.protocol(), &change))
        .map(drop)
        .map_err(ApplyError::Invalid)
}

/// Stores an accepted proposal, which then waits for the nodes to declare themselves ready.
pub(crate) fn agree(context: &mut dyn Context, id: &str, value: &str) -> Result<(), ApplyError> {
    let protocol = context.protocol();
    update(context, |membership| membership.agree(protocol, id, TopologyChange::parse(value)?))?;
    add_event(context, "topology/agreed", [("change", id)])
}

/// Installs the committee and the addresses of a [relaunch](crate::relaunch), which has checked them.
pub(crate) fn relaunch(
    context: &mut dyn Context,
    committee: Topology,
    addresses: BTreeMap<String, String>,
) -> Result<(), ApplyError> {
    let protocol = context.protocol();
    update(context, |membership| Ok(membership.relaunch(protocol, committee, addresses)))
}

fn read(context: &mut dyn Context) -> Result<(Membership, Bytes), ApplyError> {
    let stored = context.get(&setting::address(setting::TOPOLOGY))?.unwrap_or_default();
    let membership =
        Membership::decode(&stored).ok_or_else(|| ApplyError::invalid("Cannot decode dgt.topology"))?;
    Ok((membership, stored))
}

fn update(
    context: &mut dyn Context,
    change: impl FnOnce(&mut Membership) -> Result<Vec<DroppedChange>, String>,
) -> Result<(), ApplyError> {
    let (mut membership, stored) = read(context)?;
    let before = membership.committee.clone();
    let dropped = change(&mut membership).map_err(ApplyError::Invalid)?;
    if membership.committee != before {
        // Allow only one committee change per block. A change is validated against the committee that it replaces,
        // which must therefore be the committee that votes on this block.
        let voting: Option<Topology> =
            context.setting(setting::TOPOLOGY)?.and_then(|json| serde_json::from_str(&json).ok());
        if voting != Some(before) {
            return Err(ApplyError::invalid(TopologyFamily::SECOND_CHANGE));
        }
        add_event(context, "settings/update", [("updated", setting::TOPOLOGY)])?;
    }
    for DroppedChange { id, reason } in &dropped {
        add_event(context, "topology/dropped", [("change", id), ("reason", reason)])?;
    }
    Ok(context.set(setting::address(setting::TOPOLOGY), membership.encode_over(&stored).into())?)
}

fn add_event<const N: usize>(
    context: &mut dyn Context,
    kind: &str,
    attributes: [(&str, &str); N],
) -> Result<(), ApplyError> {
    let attributes = attributes.map(|(key, value)| (key.to_owned(), value.to_owned()));
    Ok(context.add_event(kind, attributes.into(), Bytes::new())?)
}
