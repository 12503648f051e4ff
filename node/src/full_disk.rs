//! Waits until the disk on which a write has failed has room again.

use std::io::{self, Write as _};
use std::path::Path;
use std::time::Duration;

use ledger::store::{RESERVE_BYTES, StoreError, free_bytes};
use tokio::task::spawn_blocking;

/// Required beyond what the failed write needed, so that the node does not stop again at its next block.
const MARGIN_BYTES: u64 = RESERVE_BYTES / 2;
/// The size of the trial write. The free space does not reflect a user's quota.
const TRIAL_BYTES: usize = 4 << 20;
const MEASURED_PAUSE: Duration = Duration::from_millis(500);
/// The system may refuse a write for a cause that no measurement shows. This pause limits the rate of restarts then.
const REFUSED_PAUSE: Duration = Duration::from_secs(30);

/// A lack of disk space, which can end while the process runs.
#[derive(Clone, Copy, Debug)]
pub(crate) struct DiskShortage {
    needed_bytes: u64,
    pause: Duration,
}

impl DiskShortage {
    /// `None` for any other error. That includes a full map, which needs another setting.
    pub(crate) fn of(error: &StoreError) -> Option<Self> {
        match error {
            StoreError::NoRoom { reserve_bytes, .. } => {
                Some(Self { needed_bytes: *reserve_bytes, pause: MEASURED_PAUSE })
            }
            StoreError::MapFull { .. } | StoreError::NoAddresses { .. } => None,
            _ if error.is_out_of_space() => Some(Self { needed_bytes: RESERVE_BYTES, pause: REFUSED_PAUSE }),
            _ => None,
        }
    }

    /// Returns once the disk of the folder `data` has room.
    pub(crate) async fn wait_for_room(self, data: &Path) {
        loop {
            tokio::time::sleep(self.pause).await;
            let data = data.to_owned();
            if matches!(spawn_blocking(move || self.check_room(&data)).await, Ok(Ok(()))) {
                return;
            }
        }
    }

    fn check_room(self, data: &Path) -> io::Result<()> {
        if free_bytes(data)? < self.needed_bytes.saturating_add(MARGIN_BYTES) {
            return Err(io::ErrorKind::StorageFull.into());
        }
        let mut trial = tempfile::tempfile_in(data)?;
        trial.write_all(&vec![0; TRIAL_BYTES])?;
        trial.sync_all()
    }
}
