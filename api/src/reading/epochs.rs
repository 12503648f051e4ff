//! Proofs that let a light client verify later committees, starting from the one in the network file (SPEC 3.16 E10).

use std::ops::RangeInclusive;

use dgt_api_types::{Epoch, U64};

use super::committed::header_at;
use super::shared::ApiContext;
use crate::http::error::{ApiResult, ErrorKind};

/// The approximate size of one validator's entry in the JSON of a topology.
const PLACE_BYTES: usize = 350;

/// The proofs of the epochs in `numbers`. The list is cut short when it reaches the size limit of a page.
pub(crate) fn list(shared: &ApiContext, numbers: RangeInclusive<u64>) -> ApiResult<Vec<Epoch>> {
    let mut shapes = Vec::new();
    let mut bytes = 0;
    for number in numbers {
        let shape = proof(shared, number)?;
        bytes += json_bytes(&shape);
        shapes.push(shape);
        if bytes >= shared.limits.page_bytes {
            break;
        }
    }
    Ok(shapes)
}

fn proof(shared: &ApiContext, number: u64) -> ApiResult<Epoch> {
    let api = &shared.api;
    let epoch = api.description.epochs.get(number)?;
    let boundary = header_at(&api.reader, epoch.height)?;
    let certificate = api.finality.finalization(epoch.height)?.filter(|it| it.finalizes(&boundary));
    if certificate.is_none() && api.description.lineage.agreed(epoch.height).is_none() {
        return Err(ErrorKind::CertificateNotFound.into());
    }
    Ok(Epoch {
        certificate: certificate.map(|certificate| certificate.to_bytes().into()),
        epoch: U64(number),
        header: boundary.encode().into(),
        topology: epoch.topology.clone(),
    })
}

fn json_bytes(epoch: &Epoch) -> usize {
    let places: usize = epoch.topology.clusters().iter().map(|cluster| cluster.validators.len()).sum();
    places * PLACE_BYTES + epoch.header.0.len() + epoch.certificate.as_ref().map_or(0, |it| it.0.len())
}
