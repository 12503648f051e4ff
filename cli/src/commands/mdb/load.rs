//! `mdb_load`: adds the records of a dump to an LMDB file.

use std::io::Write;
use std::path::Path;

use anyhow::Result;
use ledger::backup::{Existing, merge, open_dump};

use super::{NO_NAMED, Options, Tool};
use crate::local::files::lock_to_write;
use crate::output::progress::Progress;

pub(super) const TOOL: Tool = Tool {
    name: "mdb_load",
    usage: "[-V] [-a] [-f input] -n [-N] [-Q] dbpath",
    // -a (append) and -Q (skip syncing) are accepted but ignored. -a is unnecessary because dumps are always sorted.
    flags: "aVnNQ",
    valued: "f",
    refused: &[('s', NO_NAMED), ('T', "plain text has no end marker, so missing lines would go unnoticed")],
    operands: (1, 1),
};

pub(super) fn run(options: &Options, _out: &mut dyn Write) -> Result<()> {
    let _lock = lock_to_write(options.file())?;
    let dump = open_dump(options.value('f').map(Path::new))?;
    let existing = if options.has('N') { Existing::Keep } else { Existing::Overwrite };
    let mut progress = Progress::default();
    let merged =
        merge(dump, options.file(), existing, &mut |done| progress.show("load", "records", done, None));
    progress.clear();
    merged?;
    Ok(())
}
