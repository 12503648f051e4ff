//! Evidence that a block is final: a certificate, and the headers up to the block that the certificate names.

use ledger_types::BlockHeader;
use ledger_types::certificate::Certificate;

use super::committed::header_at;
use super::shared::ApiContext;
use crate::http::error::{ApiResult, ErrorKind};

/// The maximum number of headers in a block's finality proof. This is ample: a committee that is making progress
/// normally produces a finalization within a few blocks.
const HEADERS: u64 = 256;

pub(crate) struct FinalityProof {
    /// `None` for the first block and for a relaunch, which are final because the network file names them.
    pub(crate) certificate: Option<Certificate>,
    /// The block's header, followed by the headers of its descendants, up to the block that the certificate is for.
    pub(crate) headers: Vec<BlockHeader>,
}

impl FinalityProof {
    /// # Errors
    /// `CertificateNotFound` if the node has no certificate for the block or for a descendant within [`HEADERS`]
    /// blocks. `HistoryNotKept` if it no longer has the block's header.
    pub(crate) fn of(shared: &ApiContext, height: u64) -> ApiResult<Self> {
        let api = &shared.api;
        // The certificate of a pruned block is gone, too, but that is not the cause to report.
        let header = header_at(&api.reader, height)?;
        let certificate = api.finality.finalization(height)?;
        let last = match &certificate {
            Some(certificate) => certificate.certified().candidate().map(|candidate| candidate.height),
            None => (height == 0 || api.description.lineage.names_relaunch(&header)).then_some(height),
        };
        // Stop at the head: the certificate may name a block that is final but not committed yet, and such a block's
        // header cannot be read.
        let end = api.reader.head().height.min(height.saturating_add(HEADERS - 1));
        let near = last.filter(|last| (height..=end).contains(last));
        let last = near.ok_or(ErrorKind::CertificateNotFound)?;
        let headers = (height..=last).map(|height| header_at(&api.reader, height));
        Ok(Self { certificate, headers: headers.collect::<Result<_, _>>()? })
    }
}
