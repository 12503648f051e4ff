//! `mdb_dump`: writes the records of an LMDB file as text.

use std::fs::{File, Permissions};
use std::io::Write;
use std::os::unix::fs::{OpenOptionsExt as _, PermissionsExt as _};

use anyhow::{Context as _, Result};
use ledger::backup::{Encoding, dump};
use ledger::private::mode_of_copy;

use super::{NO_NAMED, NO_PREVIOUS, Options, Tool};
use crate::files::lock_to_read;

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
    let write = |out: &mut dyn Write| dump(options.file(), encoding, out, &mut |_, _| {});
    match options.value('f') {
        None => write(out)?,
        // Like LMDB's `mdb_dump`, write directly to the file, which may be a pipe.
        Some(path) => {
            let mode = mode_of_copy(options.file());
            let file = File::options().write(true).create(true).truncate(true).mode(mode).open(path);
            let mut file = file.with_context(|| path.display().to_string())?;
            // A file that exists would keep its mode.
            if mode == 0o600 && file.metadata()?.is_file() {
                let protecting = || format!("keeping other users from {}", path.display());
                file.set_permissions(Permissions::from_mode(mode)).with_context(protecting)?;
            }
            write(&mut file)?
        }
    };
    Ok(())
}
