//! The orders with one transfer id that this user's commands have posted without learning their outcome.
//!
//! Such an order may wait at a node that is cut off, and pay after another with the same id was rejected. Unlike the note
//! of an attempt, it counts whatever its amount, payee or key. Each has a file of its own, so that commands that run at
//! the same time need no lock. This only stores them: the library's wallet decides whether they can still pay.

use std::fs::File;
use std::io::{self, Read as _, Write as _};
use std::path::{Path, PathBuf};
use std::time::Duration;

use dgt_client::OpenAttempt;
use dgt_client::api::RejectionCode;
use ledger_types::BatchId;
use ledger_types::hash::sha256;
use txfamilies::dec::{Label, Payer, Ticket};

use crate::writing::submit::Reach;
use dgt::home::keys::client_folder;

/// A file has a batch's id and its expiry.
const FILE_BYTES: u64 = 256;

/// `~/.dgt/unfinished`.
pub(crate) fn unfinished_folder() -> io::Result<PathBuf> {
    let folder = client_folder().map_err(io::Error::other)?.with_file_name("unfinished");
    std::fs::create_dir_all(&folder)?;
    Ok(folder)
}

pub(crate) fn can_store_notes() -> bool {
    unfinished_folder().is_ok_and(|folder| rustix::fs::access(&folder, rustix::fs::Access::WRITE_OK).is_ok())
}

pub(crate) struct OpenOrders {
    folder: PathBuf,
    /// How the names of this id's files begin.
    prefix: String,
    /// When this run's order expires.
    expires_ms: u64,
}

impl OpenOrders {
    /// `None` without a writable home folder.
    pub(crate) fn of(payer: Payer, tid: &Label, ticket: &Ticket) -> Option<Self> {
        let id = format!("{} {payer} {}", ticket.network?, tid.as_str());
        let prefix = format!("order-{}-", sha256(&[id.as_bytes()]));
        Some(Self { folder: unfinished_folder().ok()?, prefix, expires_ms: ticket.expires_ms() })
    }

    /// Notes this run's batch. That must outlive a power cut, as the batch does.
    pub(crate) fn add(&self, batch: &str) -> io::Result<()> {
        let mut file = File::create(self.path_of(batch))?;
        file.write_all(format!("{batch} {}", self.expires_ms).as_bytes())?;
        file.sync_all()?;
        File::open(&self.folder)?.sync_all()
    }

    pub(crate) fn remove(&self, batch: &str) {
        forget(&self.path_of(batch));
    }

    /// Forgets the batches that later runs need not know, once this one has waited `wait` for `batch`.
    pub(crate) fn end(&self, batch: &str, failure: Option<&anyhow::Error>, wait: Duration) {
        let is_id_used = match failure.map(Reach::of) {
            Some(Reach::Undecided) => return,
            Some(Reach::Rejected(verdict)) => verdict.rejected_for() == Some(RejectionCode::TransferIdUsed),
            Some(Reach::Untaken) => false,
            // Without waiting, no run will learn the batch's outcome, so a long script would fill the folder.
            None => !wait.is_zero(),
        };
        self.remove(batch);
        if is_id_used {
            self.paths().iter().flatten().for_each(|path| forget(path));
        }
    }

    pub(crate) fn attempts(&self) -> io::Result<Vec<OpenAttempt>> {
        self.paths()?.iter().filter_map(|path| read(path).transpose()).collect()
    }

    /// With the whole id, the name would be too long for some file systems.
    fn path_of(&self, batch: &str) -> PathBuf {
        self.folder.join(format!("{}{batch:.32}", self.prefix))
    }

    fn paths(&self) -> io::Result<Vec<PathBuf>> {
        let mut paths = Vec::new();
        for entry in std::fs::read_dir(&self.folder)? {
            let entry = entry?;
            if entry.file_name().to_string_lossy().starts_with(&self.prefix) {
                paths.push(entry.path());
            }
        }
        Ok(paths)
    }
}

/// `None` if another run has just removed the file, or has not completed it, and so has not posted its batch.
fn read(path: &Path) -> io::Result<Option<OpenAttempt>> {
    let mut bytes = Vec::new();
    match File::open(path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
        file => file?.take(FILE_BYTES).read_to_end(&mut bytes)?,
    };
    let parse = |text: &str| {
        let (batch, expires_ms) = text.trim().split_once(' ')?;
        Some(OpenAttempt {
            batch: batch.parse::<BatchId>().ok()?.to_string(),
            expires_ms: expires_ms.parse().ok()?,
        })
    };
    Ok(parse(&String::from_utf8_lossy(&bytes)))
}

/// If the file stays, a later run only asks about its batch again.
fn forget(path: &Path) {
    let _ = std::fs::remove_file(path);
}
