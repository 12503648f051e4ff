//! `mdb_dump`: writes the records of an LMDB file as text.

use std::io::Write;
use std::path::Path;

use anyhow::Result;
use ledger::backup::{Encoding, dump_with_progress};

use super::{NO_NAMED, NO_PREVIOUS, Options, Tool};
use crate::local::files::{is_stream, lock_to_read, read_unchanged, write_output_as};
use crate::output::progress::Progress;

pub(super) const TOOL: Tool = Tool {
    name: "mdb_dump",
    usage: "[-V] -n [-f output] [-p] dbpath",
    flags: "Vnp",
    valued: "f",
    refused: &[('a', NO_NAMED), ('l', NO_NAMED), ('s', NO_NAMED), ('v', NO_PREVIOUS)],
    operands: (1, 1),
};

pub(super) fn run(options: &Options, out: &mut dyn Write) -> Result<()> {
    let _lock = lock_to_read(options.file())?;
    let encoding = if options.has('p') { Encoding::Print } else { Encoding::Hex };
    let write = |out: &mut dyn Write| {
        read_unchanged(options.file(), || {
            Ok(Progress::of(|progress| dump_with_progress(options.file(), encoding, out, progress))?)
        })
    };
    match options.value('f').map(Path::new) {
        None => write(out)?,
        Some(path) => {
            // Like LMDB's `mdb_dump`, write through a symbolic link.
            let target = path.canonicalize().ok().filter(|_| !is_stream(path));
            write_output_as(target.as_deref().unwrap_or(path), 0o600, write)?
        }
    };
    Ok(())
}
