//! Proofs that let a light client verify later committees, starting from the one in the network file (SPEC 3.16 E10).

use std::ops::RangeInclusive;

use ledger_types::Topology;
use serde::Serialize;

use crate::committed::header_at;
use crate::error::{ApiResult, ErrorKind};
use crate::shapes::Base64;
use crate::shared::ApiContext;

/// The approximate size of one validator's entry in the JSON of a topology.
const PLACE_BYTES: usize = 350;

#[derive(Serialize)]
pub(crate) struct EpochShape {
    /// The finalization of the boundary block, signed by the previous committee. It may be absent only if the network
    /// was rolled back to this boundary.
    certificate: Option<Base64<Vec<u8>>>,
    epoch: String,
    /// The header of the boundary block that ends the previous epoch.
    header: Base64<Vec<u8>>,
    topology: Topology,
}

impl EpochShape {
    /// The proofs of the epochs in `numbers`. The list is cut short when it reaches the size limit of a page.
    pub(crate) fn list(shared: &ApiContext, numbers: RangeInclusive<u64>) -> ApiResult<Vec<Self>> {
        let mut shapes = Vec::new();
        let mut bytes = 0;
        for number in numbers {
            let shape = Self::of(shared, number)?;
            bytes += shape.bytes();
            shapes.push(shape);
            if bytes >= shared.limits.page_bytes {
                break;
            }
        }
        Ok(shapes)
    }

    fn of(shared: &ApiContext, number: u64) -> ApiResult<Self> {
        let api = &shared.api;
        let epoch = api.description.epochs.get(number)?;
        let boundary = header_at(&api.reader, epoch.height)?;
        let certificate = api.finality.finalization(epoch.height)?.filter(|it| it.finalizes(&boundary));
        if certificate.is_none() && api.description.lineage.agreed(epoch.height).is_none() {
            return Err(ErrorKind::CertificateNotFound.into());
        }
        Ok(Self {
            certificate: certificate.map(|certificate| Base64(certificate.to_bytes())),
            epoch: number.to_string(),
            header: Base64(boundary.encode()),
            topology: epoch.topology.clone(),
        })
    }

    fn bytes(&self) -> usize {
        let places: usize = self.topology.clusters().iter().map(|cluster| cluster.validators.len()).sum();
        places * PLACE_BYTES + self.header.0.len() + self.certificate.as_ref().map_or(0, |it| it.0.len())
    }
}
