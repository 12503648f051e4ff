//! Replacements for `mdb_dump`, `mdb_load`, `mdb_stat` and `mdb_copy`, for machines without the stock LMDB tools. They
//! work on the files of a stopped node and have the same options, output and exit codes as the stock tools. Options
//! that do not apply to a node's files are refused.

mod copy;
mod dump;
mod load;
mod options;
mod stat;

use std::ffi::{OsStr, OsString};
use std::io::Write;
use std::path::Path;

use anyhow::{Result, bail};
use clap::{Args, Subcommand};
use ledger::store::lmdb_version;

use options::{Options, Tool};

#[derive(Debug, Subcommand)]
pub(super) enum Mdb {
    /// mdb_dump: write the records of a file as text.
    #[command(disable_help_flag = true)]
    Dump(Words),
    /// mdb_load: add the records of a dump to a file.
    #[command(disable_help_flag = true)]
    Load(Words),
    /// mdb_stat: show statistics of a file.
    #[command(disable_help_flag = true)]
    Stat(Words),
    /// mdb_copy: copy a file.
    #[command(disable_help_flag = true)]
    Copy(Words),
}

/// The tool's arguments, which [`Options`] parses.
#[derive(Debug, Args)]
pub(super) struct Words {
    /// The options and operands, as for the original LMDB tool.
    #[arg(trailing_var_arg = true, allow_hyphen_values = true, value_name = "WORD")]
    words: Vec<OsString>,
}

impl Mdb {
    /// If the binary was invoked under the name of a stock tool, such as `mdb_dump`, returns the matching command.
    pub(super) fn named(program: &OsStr, words: Vec<OsString>) -> Option<Self> {
        let words = Words { words };
        match Path::new(program).file_name()?.to_str()? {
            "mdb_dump" => Some(Self::Dump(words)),
            "mdb_load" => Some(Self::Load(words)),
            "mdb_stat" => Some(Self::Stat(words)),
            "mdb_copy" => Some(Self::Copy(words)),
            _ => None,
        }
    }

    pub(super) fn run(self, out: &mut dyn Write) -> Result<()> {
        let (tool, run, Words { words }): (&Tool, Run, Words) = match self {
            Self::Dump(words) => (&dump::TOOL, dump::run, words),
            Self::Load(words) => (&load::TOOL, load::run, words),
            Self::Stat(words) => (&stat::TOOL, stat::run, words),
            Self::Copy(words) => (&copy::TOOL, copy::run, words),
        };
        let options = Options::parse(tool, words)?;
        if options.has('V') {
            return Ok(writeln!(out, "{} (dgt {})", lmdb_version(), env!("CARGO_PKG_VERSION"))?);
        }
        if !options.has('n') {
            bail!("{}: -n must be given, because a dgt database is a single file, not a folder", tool.name);
        }
        run(&options, out)
    }
}

type Run = fn(&Options, &mut dyn Write) -> Result<()>;

const NO_NAMED: &str = "dgt files have no named databases; omit the option to use all records";
const NO_PREVIOUS: &str = "only the current state of a file can be read";
