//! `mdb_copy`: copies an LMDB file.

use std::fs::{File, OpenOptions};
use std::io::Write;
use std::os::fd::AsFd as _;
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::Path;

use anyhow::{Context as _, Result};
use ledger::store::{self, Copying, pages};

use super::{NO_PREVIOUS, Options, Tool};
use crate::local::files::lock_to_read;

pub(super) const TOOL: Tool = Tool {
    name: "mdb_copy",
    usage: "[-V] [-c] -n srcpath [dstpath]",
    flags: "Vcn",
    valued: "",
    refused: &[('v', NO_PREVIOUS)],
    operands: (1, 2),
};

pub(super) fn run(options: &Options, _out: &mut dyn Write) -> Result<()> {
    let _lock = lock_to_read(options.file())?;
    // A compacting copy follows page numbers, and LMDB does not validate them, so check the pages first.
    let copying = if options.has('c') {
        pages::check_structure(options.file())?;
        Copying::Compacting
    } else {
        Copying::AsIs
    };
    let source = store::File::open_existing(options.file())?;
    match options.operand(1) {
        // LMDB writes directly to a file descriptor, so pass it a duplicate of stdout.
        None => source.copy_to(&mut File::from(std::io::stdout().as_fd().try_clone_to_owned()?), copying)?,
        Some(path) => copy(&source, path, copying)?,
    }
    Ok(())
}

fn copy(source: &store::File, path: &Path, copying: Copying) -> Result<()> {
    let context = || path.display().to_string();
    let mut target =
        OpenOptions::new().write(true).create_new(true).mode(0o600).open(path).with_context(context)?;
    let copied = source.copy_to(&mut target, copying).map_err(anyhow::Error::from);
    let synced = copied.and_then(|()| target.sync_all().with_context(context));
    if synced.is_err() {
        let _ = std::fs::remove_file(path);
    }
    synced
}
