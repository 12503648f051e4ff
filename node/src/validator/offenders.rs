//! Evidence of misbehaviour by validators in the current committee (SPEC 3.16 E9).

use std::collections::BTreeMap;

use api::{Offender, U64};
use consensus::Record;
use consensus::evidence::Evidence;
use consensus::store::VoteStore as _;
use data_encoding::HEXLOWER;
use ledger::store::StoreError;
use ledger_types::codec::Encoder;
use ledger_types::{Epoch, Topology};

use crate::role::RoleContext;
use crate::votes::LiveVotes;

pub(super) fn describe(evidence: &Evidence, epoch: u64, topology: &Topology) -> Offender {
    let mut encoded = Encoder::new();
    evidence.encode(&mut encoded);
    Offender {
        epoch: U64(epoch),
        evidence: HEXLOWER.encode(&encoded.finish()),
        name: topology.validator(evidence.offender()).map(|it| it.name.clone()).unwrap_or_default(),
        validator: evidence.offender().to_string(),
        view: U64(evidence.view()),
    }
}

/// For each machine that is still in the committee, returns the first piece of evidence against it from earlier epochs,
/// if any. Machines are identified by their net keys, so an offender cannot clear its record by rotating its vote key.
pub(super) fn earlier(role: &RoleContext, current: &Epoch) -> Result<Vec<Offender>, StoreError> {
    let mut offenders = BTreeMap::new();
    for record in LiveVotes(role.ledger.clone()).load()?.records {
        if let Record::Evidence { epoch, evidence } = record
            && epoch < current.number
        {
            let topology = &role.epochs.get(epoch)?.topology;
            let machine = topology.validator(evidence.offender());
            if let Some(place) = machine.and_then(|it| current.topology.find_by_net_key(&it.net_key)) {
                offenders.entry(place).or_insert_with(|| describe(&evidence, epoch, topology));
            }
        }
    }
    Ok(offenders.into_values().collect())
}
