//! Fetches and verifies proofs of equivocation, which can be attached to a proposal. A proof has the form `EPOCH:HEX`
//! and is built from the offender's entry in `/status`.

use anyhow::{Context as _, Result, ensure};
use consensus::evidence::Evidence;
use consensus::{Committee, Ed25519Verifier};
use data_encoding::HEXLOWER;
use ledger_types::Topology;
use ledger_types::codec::Decoder;
use txfamilies::topology::{ChangeStep, TopologyChange};

use crate::connection::client::Connection;
use crate::output::printable;
use crate::reading::claimed_history;

/// Asks a node for its most recent proof that the named validator equivocated.
pub(crate) fn fetch(connection: &Connection, name: &str) -> Result<String> {
    let offenders = connection.node_state()?.offenders;
    let newest =
        offenders.iter().filter(|offender| offender.name == name).max_by_key(|offender| offender.epoch);
    let newest = newest.with_context(|| {
        format!("this node has no evidence against {name}; use --url with a node whose `dgt status` lists it under offenders")
    })?;
    Ok(format!("{}:{}", newest.epoch, newest.evidence))
}

/// Verifies each proof in a change and returns a description of what it proves.
pub(crate) fn verify_all(
    connection: &Connection,
    current: &Topology,
    change: &TopologyChange,
) -> impl Iterator<Item = Result<String>> {
    change.steps.iter().filter_map(|step| {
        let ChangeStep::Remove { name, evidence: Some(proof) } = step else { return None };
        let verified = verify(connection, current, name, proof);
        Some(verified.with_context(|| format!("cannot verify the evidence against {}", printable(name))))
    })
}

fn verify(connection: &Connection, current: &Topology, name: &str, proof: &str) -> Result<String> {
    let (epoch, evidence) = decode(proof).context(
        "the proof is not EPOCH:HEX. A proof consists of an epoch number, a colon, and two \
             conflicting statements encoded in hex",
    )?;
    let anchor = claimed_history::anchor(connection)?;
    let proven = anchor.epoch(epoch).with_context(|| format!("epoch {epoch} is unknown to the node"))?;
    let lineage = &anchor.genesis().lineage;
    // The statements may have been signed before a rollback, so try every id that the network has had.
    let is_true = (0..=lineage.rollbacks().len()).any(|rollbacks| {
        let committee = Committee::of(lineage.up_to(rollbacks), proven);
        evidence.is_true(&committee, &Ed25519Verifier)
    });
    let offender = proven.topology.validator(evidence.offender()).filter(|_| is_true);
    let offender =
        offender.with_context(|| format!("the signatures are not valid in epoch {epoch} of this network"))?;
    ensure!(offender.name == name, "the statements were signed by {}", printable(&offender.name));
    // Identify the machine by its net key, because an offender can rotate its vote key without the members' approval.
    ensure!(
        current.validators().any(|(_, it)| it.name == name && it.net_key == offender.net_key),
        "the machine that signed the statements has since been replaced, so the evidence does not apply to the \
         current validator"
    );
    Ok(format!(
        "{} signed conflicting statements in view {} of epoch {epoch}",
        printable(name),
        evidence.view()
    ))
}

fn decode(proof: &str) -> Option<(u64, Evidence)> {
    let (epoch, hex) = proof.split_once(':')?;
    let mut decoder = Decoder::new(HEXLOWER.decode(hex.as_bytes()).ok()?.into());
    let evidence = Evidence::decode(&mut decoder).ok()?;
    decoder.finish().ok()?;
    Some((epoch.parse().ok()?, evidence))
}
