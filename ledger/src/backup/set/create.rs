//! Creates backup sets.

use std::fs;
use std::io::Write as _;
use std::path::Path;

use super::{Manifest, SetError, SetFile, digest_of_dump, moment};
use crate::backup::dump::{Encoding, write_dump};
use crate::backup::verify::{Files, check_presence};
use crate::durable::{TempFolder, temp_path};
use crate::store::{File, FileKind, FileLock, pages, schema};

/// A backup set to create.
#[derive(Clone, Debug)]
pub struct NewSet<'a> {
    /// The data directory of a stopped node.
    pub data: &'a Path,
    /// The folder of the set. It must be empty or not exist.
    pub folder: &'a Path,
    pub compress: bool,
    /// The time of the backup, UTC, in the format of RFC 3339.
    pub time: String,
}

/// Dumps the four files of a stopped node into a backup set. The set is written as `FOLDER.tmp`, read back, synced and
/// renamed. Calls `progress` with the file being dumped and the number of records processed.
///
/// # Errors
/// After an error, no set is left.
pub fn create_set(new: &NewSet<'_>, progress: &mut dyn FnMut(FileKind, u64)) -> Result<Manifest, SetError> {
    check_is_free(new.folder)?;
    let lock = FileLock::take_to_read(&new.data.join("node.lock"))?;
    check_presence(new.data)?;
    for kind in FileKind::ALL {
        // A damaged file must not be backed up, and a damaged page could crash LMDB.
        pages::check(&new.data.join(kind.file_name()), &mut |_| {})?;
    }
    let files = Files::open(lock, new.data, None)?;
    let head = moment::head_of(&files)?;
    let folder = TempFolder::create(&temp_path(new.folder)).map_err(SetError::io(new.folder, "making"))?;
    let mut set = Vec::new();
    for kind in FileKind::ALL {
        let file = files.of(kind);
        let dump = format!("{}.dump{}", kind.file_name(), if new.compress { ".gz" } else { "" });
        let path = folder.path().join(&dump);
        write(file, &path, new.compress, &mut |records| progress(kind, records))?;
        // Read the dump back: the digest must describe what is on the disk.
        let digest = digest_of_dump(&path, &mut |records| progress(kind, records))?;
        set.push(SetFile { kind, dump, digest });
    }
    let manifest = Manifest {
        time: new.time.clone(),
        network_id: files.lineage.current(),
        height: head.height,
        block_id: head.id,
        state_root: head.state_root,
        record_format: schema::format_of(&files.of(FileKind::Block).read()?)?,
        files: set,
    };
    write_manifest(&manifest, folder.path())?;
    folder.publish(new.folder).map_err(SetError::io(new.folder, "naming the set"))?;
    Ok(manifest)
}

fn check_is_free(folder: &Path) -> Result<(), SetError> {
    let mut entries = match fs::read_dir(folder) {
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => return Ok(()),
        entries => entries.map_err(SetError::io(folder, "reading"))?,
    };
    match entries.next() {
        None => Ok(()),
        Some(_) => Err(SetError::Exists { path: folder.to_owned(), advice: "; choose a new folder" }),
    }
}

fn write(file: &File, path: &Path, compress: bool, progress: &mut dyn FnMut(u64)) -> Result<(), SetError> {
    let encoding = if compress { Encoding::Gzip } else { Encoding::Hex };
    let mut dump = fs::File::create_new(path).map_err(SetError::io(path, "making"))?;
    write_dump(file, encoding, &mut dump, &mut |records, _| progress(records))?;
    dump.sync_all().map_err(SetError::io(path, "syncing"))
}

fn write_manifest(manifest: &Manifest, folder: &Path) -> Result<(), SetError> {
    let path = Manifest::path(folder);
    let text = manifest.to_json()?;
    fs::File::create_new(&path)
        .and_then(|mut file| file.write_all(text.as_bytes()).and_then(|()| file.sync_all()))
        .map_err(SetError::io(&path, "writing"))
}
