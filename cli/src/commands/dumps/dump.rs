//! `dgt dump`.

use std::io::Write;
use std::path::PathBuf;

use anyhow::Result;
use clap::Args;
use ledger::backup::{Encoding, dump_with_progress};

use crate::local::files::{lock_to_read, read_unchanged, write_output_as};
use crate::output::progress::Progress;

#[derive(Debug, Args)]
pub(crate) struct Dump {
    /// An LMDB file. While its node is running, only a closed file (one that is no longer written to) can be dumped.
    file: PathBuf,
    /// The output file [default: standard output]. The file appears only once it is complete.
    #[arg(short, long, value_name = "FILE")]
    output: Option<PathBuf>,
    /// Compress the dump with gzip.
    #[arg(long)]
    compress: bool,
}

impl Dump {
    pub(crate) fn run(self, out: &mut dyn Write) -> Result<()> {
        let _lock = lock_to_read(&self.file)?;
        let encoding = if self.compress { Encoding::Gzip } else { Encoding::Hex };
        let write = |out: &mut dyn Write| {
            read_unchanged(&self.file, || {
                Ok(Progress::of(|progress| dump_with_progress(&self.file, encoding, out, progress))?)
            })
        };
        let records = match &self.output {
            None => write(out)?,
            Some(path) => write_output_as(path, 0o600, write)?,
        };
        if let Some(path) = &self.output {
            writeln!(out, "{}: {records} records", path.display())?;
        }
        Ok(())
    }
}
