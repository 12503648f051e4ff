//! `dgt load`.

use std::io::Write;
use std::path::PathBuf;

use anyhow::{Context as _, Result};
use clap::Args;
use ledger::backup::{Replace, load, open_dump};
use ledger::durable::create_private_folder;

use crate::ask::tell;
use crate::local::files::lock_to_write;
use crate::output::progress::Progress;

#[derive(Debug, Args)]
pub(crate) struct Load {
    /// The LMDB file to create, with its folder if that is missing. No file is changed unless the whole dump is valid.
    file: PathBuf,
    /// The dump to load, which may be compressed [default: standard input].
    #[arg(short = 'f', long = "from", value_name = "DUMP")]
    dump: Option<PathBuf>,
    /// Replace an existing file.
    #[arg(long)]
    replace: bool,
}

impl Load {
    pub(crate) fn run(self, out: &mut dyn Write) -> Result<()> {
        if let Some(folder) = self.file.parent() {
            create_private_folder(folder).with_context(|| format!("creating {}", folder.display()))?;
        }
        let _lock = lock_to_write(&self.file)?;
        let dump = open_dump(self.dump.as_deref())?;
        for line in dump.ignored() {
            // The reader refuses the options that change the meaning of records.
            tell(format_args!("note: ignored a line in the dump's header: {line}"));
        }
        let replace = if self.replace { Replace::Yes } else { Replace::No };
        let mut progress = Progress::default();
        let loaded =
            load(dump, &self.file, replace, &mut |done| progress.show("load", "records", done, None));
        progress.clear();
        Ok(writeln!(out, "{}: {} records", self.file.display(), loaded?.records)?)
    }
}
