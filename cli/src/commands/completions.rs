//! `dgt completions` and `dgt man`.

use std::io::Write;
use std::path::PathBuf;

use anyhow::{Context as _, Result};
use clap::{Args, Command};
use clap_complete::Shell;

#[derive(Debug, Args)]
pub(super) struct Completions {
    /// The shell to generate completions for.
    #[arg(value_enum)]
    shell: Shell,
}

impl Completions {
    pub(super) fn run(self, out: &mut dyn Write, mut program: Command) -> Result<()> {
        // The generator panics on a write error, so generate the script in memory first.
        let mut script = Vec::new();
        clap_complete::generate(self.shell, &mut program, "dgt", &mut script);
        out.write_all(&script)?;
        Ok(())
    }
}

#[derive(Debug, Args)]
pub(super) struct Man {
    /// The output folder. One man page is written per command, replacing any existing page.
    directory: PathBuf,
}

impl Man {
    pub(super) fn run(self, out: &mut dyn Write, program: Command) -> Result<()> {
        let context = || format!("writing to {}", self.directory.display());
        std::fs::create_dir_all(&self.directory).with_context(context)?;
        clap_mangen::generate_to(program, &self.directory).with_context(context)?;
        writeln!(out, "wrote the manual pages to {}", self.directory.display())?;
        Ok(())
    }
}
