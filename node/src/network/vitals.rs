//! The stream on which a node tells a peer its version, uptime and free disk space, and a reason not to count it as
//! voting.
//!
//! The version decides whether the peer is refused. Only the status and the reserve for governance depend on the other
//! values. A link stays up if the stream fails.
//! A report has a fixed size and any bytes are a report, so the stream knows no protocol violation.
//!
//! The stream is `/dgt/vitals/1`. A node reports every 2 s, or up to 8 s if it has many peers. The reasons not to count
//! a node are that its processor is outvoted, that its vote store is damaged, and that it hears no quorum.

use std::io;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use api::{Abstention, Pipeline, Vitals};
use bytes::{Buf as _, BufMut as _};
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _};
use tokio::sync::watch;
use tokio::task::spawn_blocking;
use tokio::time::sleep;

use crate::outdated::Outdated;

const EVERY: Duration = Duration::from_secs(2);
/// The interval grows by [`EVERY`] for each eight peers, up to this length.
const RAREST: Duration = Duration::from_secs(8);
/// After this time, a report no longer says how the peer is.
pub(super) const VALID: Duration = Duration::from_secs(15);
const VERSION_BYTES: usize = 34;
const UNKNOWN: u64 = u64::MAX;
/// By their codes.
const ABSTENTIONS: [Option<Abstention>; 3] = [None, Some(Abstention::Outvoted), Some(Abstention::LostVotes)];
/// The code of a node that has no abstention, but hears no quorum.
const NO_QUORUM: u8 = 3;

/// The uptime in seconds (4 bytes) and the free bytes (8), big-endian, the version, padded with zeros, one more zero,
/// and the code of the abstention or [`NO_QUORUM`]. The end of the version's padding may contain [`MAP_ROOM`].
pub(super) type VitalsReport = [u8; 12 + VERSION_BYTES + 2];

/// Where a report has a zero, and then one more than the MiB by which the node's fullest file may grow under
/// `--map-gib` (4 bytes). Nodes without a limit send zeros.
const MAP_ROOM: std::ops::Range<usize> = 12 + VERSION_BYTES - 5..12 + VERSION_BYTES;

/// The free space that a peer reports.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Space {
    pub(crate) disk_bytes: Option<u64>,
    pub(crate) map_bytes: Option<u64>,
}

fn with_map_room(mut report: VitalsReport, bytes: Option<u64>) -> VitalsReport {
    if let (Some(bytes), [0, number @ ..]) = (bytes, &mut report[MAP_ROOM]) {
        number.copy_from_slice(&u32::try_from((bytes >> 20) + 1).unwrap_or(u32::MAX).to_be_bytes());
    }
    report
}

fn space(report: &VitalsReport) -> Space {
    let mut field = &report[MAP_ROOM];
    let map_mib = (field.get_u8() == 0).then(|| field.get_u32().checked_sub(1)).flatten();
    Space { disk_bytes: decode(report).disk_free_bytes, map_bytes: map_mib.map(|mib| u64::from(mib) << 20) }
}

pub(super) fn encode(vitals: &Vitals) -> VitalsReport {
    let mut report: VitalsReport = [0; _];
    let mut rest = &mut report[..];
    rest.put_u32(vitals.uptime_seconds);
    rest.put_u64(vitals.disk_free_bytes.unwrap_or(UNKNOWN));
    vitals.version.bytes().take(VERSION_BYTES).for_each(|byte| rest.put_u8(byte));
    let code = (0..).zip(ABSTENTIONS).find(|(_, abstention)| *abstention == vitals.abstention);
    let [.., last] = &mut report;
    *last = match code.map_or(0, |(code, _)| code) {
        0 if vitals.lacks_quorum => NO_QUORUM,
        code => code,
    };
    report
}

/// The version ends before the first byte that cannot be part of a version number.
pub(super) fn decode(report: &VitalsReport) -> Vitals {
    let mut rest = &report[..];
    let uptime_seconds = rest.get_u32();
    let disk_free_bytes = Some(rest.get_u64()).filter(|bytes| *bytes != UNKNOWN);
    let is_part = |byte: &u8| byte.is_ascii_alphanumeric() || b".+-".contains(byte);
    let version = rest.iter().copied().take(VERSION_BYTES).take_while(is_part).map(char::from).collect();
    let [.., code] = *report;
    let abstention = ABSTENTIONS.get(usize::from(code)).copied().flatten();
    Vitals { version, uptime_seconds, disk_free_bytes, abstention, lacks_quorum: code == NO_QUORUM }
}

/// Keeps this node's report up to date. `data` is the folder of the ledger's files. `map_room` may block.
pub(crate) async fn measure_vitals(
    own: watch::Sender<Option<VitalsReport>>,
    peers: impl Fn() -> usize,
    abstention: impl Fn() -> Option<Abstention>,
    lacks_quorum: impl Fn() -> bool,
    map_room: impl Fn() -> Option<u64> + Clone + Send + 'static,
    pipeline: Arc<Pipeline>,
    data: PathBuf,
) {
    loop {
        let (data, map_room) = (data.clone(), map_room.clone());
        let measured = spawn_blocking(move || (ledger::store::free_bytes(&data).ok(), map_room())).await;
        let (free, map_bytes) = measured.unwrap_or_default();
        let (abstention, lacks_quorum) = (abstention(), lacks_quorum());
        let report = encode(&Vitals { abstention, lacks_quorum, ..Vitals::own(pipeline.uptime(), free) });
        own.send_replace(Some(with_map_room(report, map_bytes)));
        sleep(RAREST.min(EVERY * u32::try_from(1 + peers() / 8).unwrap_or(1))).await;
    }
}

/// Sends each new report of this node.
pub(super) async fn tell(
    mut stream: impl AsyncWrite + Unpin,
    mut own: watch::Receiver<Option<VitalsReport>>,
) -> io::Result<()> {
    own.mark_changed();
    while own.changed().await.is_ok() {
        let Some(report) = *own.borrow_and_update() else { continue };
        stream.write_all(&report).await?;
        stream.flush().await?;
    }
    Ok(())
}

/// Reads a peer's reports, at most twice as fast as an honest peer sends them. Ends early if one has an outdated version.
pub(super) async fn hear(
    mut stream: impl AsyncRead + Unpin,
    take: impl Fn(Vitals, Space),
) -> Option<Outdated> {
    let mut report = [0; _];
    while stream.read_exact(&mut report).await.is_ok() {
        let vitals = decode(&report);
        if let Some(outdated) = Outdated::of(&vitals.version) {
            return Some(outdated);
        }
        take(vitals, space(&report));
        sleep(EVERY / 2).await;
    }
    None
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use api::Vitals;

    use super::{Space, VERSION_BYTES, decode, encode, space, with_map_room};

    #[test]
    fn the_room_in_the_maps_leaves_the_vitals_as_they_are() {
        let vitals = Vitals::own(Duration::from_secs(9), Some(7));
        for map_bytes in [None, Some(0), Some(0x4141_4140 << 20)] {
            let report = with_map_room(encode(&vitals), map_bytes);
            assert_eq!(decode(&report), vitals);
            assert_eq!(space(&report), Space { disk_bytes: Some(7), map_bytes });
        }
        let long = Vitals { version: "1".repeat(VERSION_BYTES), ..vitals };
        let report = with_map_room(encode(&long), Some(0));
        assert_eq!((decode(&report), space(&report).map_bytes), (long, None));
    }
}
