//! Creates a new ledger. All files are created in a staging folder and moved into place only when they are complete. So
//! if the node's first start is interrupted, the next start tries again instead of concluding that the ledger has lost
//! a file.

use std::io;
use std::path::Path;

use super::LedgerError;
use crate::durable::{TempFolder, rename, sync_folder};
use crate::store::{FileKind, FileName};

/// The staging folder. Anything left in it is discarded at startup.
const MAKING: &str = "making";
/// The name that the staging folder is given once all files are durable and ready to be moved into place.
pub(crate) const MADE: &str = "made";

/// Creates the ledger's files if the data directory has none, or finishes an interrupted creation. `make` must create
/// all files in the given folder, sync them and close them.
pub(super) fn complete(
    directory: &Path,
    make: impl FnOnce(&Path) -> Result<(), LedgerError>,
) -> Result<(), LedgerError> {
    let made = directory.join(MADE);
    let failed = |source| LedgerError::Directory { path: directory.to_owned(), source };
    if !made.exists() {
        // An id store alone is what an older script leaves when it empties the folder.
        if FileName::all_in(directory).map_err(failed)?.iter().any(|name| name.kind != FileKind::Ids) {
            return Ok(());
        }
        let making = TempFolder::create(&directory.join(MAKING)).map_err(failed)?;
        make(making.path())?;
        making.publish(&made).map_err(failed)?;
    }
    settle(&made, directory).map_err(failed)
}

/// Moves the remaining files into place.
fn settle(made: &Path, directory: &Path) -> io::Result<()> {
    for name in FileKind::ALL.map(FileKind::file_name) {
        let file = made.join(name);
        if file.exists() {
            rename(&file, &directory.join(name))?;
        }
    }
    std::fs::remove_dir_all(made)?;
    sync_folder(directory)
}
