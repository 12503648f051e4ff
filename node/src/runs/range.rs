//! Selects the blocks of a run, for lagging validators and for followers alike.

use bytes::Bytes;
use consensus::message::{BlockRange, RUN_BODIES, RUN_HEADERS};
use ledger::Ledger;
use ledger::store::StoreError;
use ledger_types::limits::BLOCK_BYTES;

use crate::votes::finalization;

/// Reads a run of committed blocks that starts at `from_height`.
///
/// A run must end at a proven block: one that has its own finalization or is the origin or a relaunch. This function
/// picks the last proven block whose body still fits into the message. If there is none, it picks the first proven
/// block past the size limit, and blocks that do not fit are sent as headers only.
pub(crate) fn read(ledger: &Ledger, from_height: u64) -> Result<Option<BlockRange>, StoreError> {
    read_up_to(ledger, from_height, RUN_BODIES)
}

/// Like [`read`], with at most `count` bodies.
pub(crate) fn read_up_to(
    ledger: &Ledger,
    from_height: u64,
    count: usize,
) -> Result<Option<BlockRange>, StoreError> {
    let reader = ledger.reader();
    // Only the block after the last shows that the run is full.
    reader.prefetch_blocks(from_height, count.min(RUN_BODIES) + 1)?;
    let mut headers = Vec::new();
    let mut bodies = Bodies::up_to(count);
    let mut end = None;
    // Block 0 needs no proof: all nodes compute it from the network file.
    for height in (from_height.max(1)..=reader.head().height).take(RUN_HEADERS) {
        if !bodies.is_full {
            let Some((_, body)) = reader.block_record(height)? else { break };
            bodies.push(body);
        }
        if bodies.is_full && end.is_some() {
            break;
        }
        let Some(header) = reader.header(height)? else { break };
        let certificate = finalization(ledger.consensus(), height)?;
        let own = certificate.filter(|certificate| {
            let candidate = certificate.certified().candidate();
            candidate.is_some_and(|candidate| candidate.block == header.id())
        });
        // The origin or a relaunch needs no certificate, and may have none: the members' agreement makes it final.
        let proof = own.map(Some).or_else(|| ledger.lineage().needs_no_certificate(&header).then_some(None));
        let is_boundary = header.is_boundary();
        headers.push(header);
        end = proof.map(|proof| (headers.len(), proof)).or(end);
        // A run ends at a boundary, because a different committee finalizes the next block (SPEC 3.16 E7).
        if is_boundary {
            break;
        }
    }
    let Some((proven, certificate)) = end else { return Ok(None) };
    headers.truncate(proven);
    bodies.list.truncate(proven);
    Ok(Some(BlockRange { headers, bodies: bodies.list, certificate }))
}

/// The block bodies of a run. The first body is always accepted, whatever its size.
pub(crate) struct Bodies {
    pub list: Vec<Bytes>,
    most: usize,
    bytes: usize,
    pub(crate) is_full: bool,
}

impl Bodies {
    pub(crate) fn up_to(most: usize) -> Self {
        Self { list: Vec::new(), most, bytes: 0, is_full: false }
    }

    pub(crate) fn push(&mut self, body: Bytes) {
        self.bytes += body.len();
        self.is_full = self.list.len() == self.most || (self.bytes > BLOCK_BYTES && !self.list.is_empty());
        if !self.is_full {
            self.list.push(body);
        }
    }
}
