//! `dgt config`.

use std::io::{IsTerminal as _, Read as _, Write, stdin};
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, bail, ensure};
use clap::{Args, Subcommand};

use crate::ask::{NoDoubt, warn};
use crate::local::node_flags::{NodeFlags, environment};
use crate::output::{Cell, Column, List, ListStyle};
use dgt::backup::configuration::{self, MAX_BYTES};
use dgt::config::{KEYS, Settings, check_variables};
use dgt::exposure;
use dgt::home::Home;
use dgt::home::network_file::read_network;
use dgt::home::peers;
use dgt::home::vote_keys::VoteKeys;
use dgt::text_file::read_text_file;

const COLUMNS: &[Column] = &[
    Column { key: "key", heading: "KEY" },
    Column { key: "value", heading: "VALUE" },
    Column { key: "source", heading: "SOURCE" },
];

#[derive(Debug, Args)]
pub(super) struct Config {
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Show every setting with its value and where the value comes from.
    Show {
        #[command(flatten)]
        node: Box<NodeFlags>,
        #[command(flatten)]
        style: ListStyle,
    },
    /// Check the settings with which a node would start.
    Validate {
        #[command(flatten)]
        node: Box<NodeFlags>,
    },
    /// Write standard input to a file of the node's configuration, such as a TLS key. Only the node's user can read the
    /// file.
    Put {
        /// The file in the node's folder: etc/NAME or keys/credentials.
        file: PathBuf,
        /// The node's folder.
        #[arg(long, env = "DGT_HOME", default_value = "dgt_clust/c1/dgt1", value_name = "DIR")]
        home: PathBuf,
        /// Replace a certificate or a private key even if the new content is not one.
        #[arg(long)]
        force: bool,
    },
}

impl Config {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<()> {
        match self.command {
            Command::Show { node, style } => {
                let resolved = node.resolve()?;
                if let Err(refusal) = check_variables(environment()) {
                    warn(NoDoubt::Certain, format_args!("the node would not start: {refusal}"));
                }
                let row = |key| {
                    let source = resolved.source(key).to_string();
                    vec![Cell::Text(key.name.to_owned()), Cell::Text(resolved.value(key)), Cell::Text(source)]
                };
                List::new(out, style.format, COLUMNS).print_all(&KEYS.iter().map(row).collect::<Vec<_>>())
            }
            Command::Validate { node } => {
                check_variables(environment())?;
                let (home, settings) = (Home::new(&node.folder.home)?, node.resolve_for_start()?.settings);
                check_peers(&home, &settings)?;
                // The node's service may have flags and variables that this command does not see.
                if let Err(refusal) = exposure::check(&home, &settings) {
                    bail!(
                        "the node would not start: {refusal}. If its service has that setting as a flag or a \
                         variable, pass the same to this command"
                    );
                }
                Ok(writeln!(out, "the settings are valid")?)
            }
            Command::Put { file, home, force } => put(out, &Home::new(&home)?, &file, force),
        }
    }
}

fn put(out: &mut dyn Write, home: &Home, file: &Path, force: bool) -> Result<()> {
    ensure!(home.keys().is_dir(), "{} is not a node's folder: it contains no keys", home.path().display());
    ensure!(
        !stdin().is_terminal(),
        "this command reads the file's content from standard input, but standard input \
         is a terminal. Add `< FILE`"
    );
    let mut content = Vec::new();
    stdin().take(MAX_BYTES + 1).read_to_end(&mut content).context("reading standard input")?;
    ensure!(content.len() as u64 <= MAX_BYTES, "standard input is larger than {} MiB", MAX_BYTES >> 20);
    // A command that failed before the pipe must not wipe the file.
    ensure!(!content.is_empty(), "standard input is empty, so {} is unchanged", file.display());
    // A certificate and its key are easily swapped, and the node would fail only at its next start.
    let (old, new) =
        (read_text_file(&home.path().join(file)).unwrap_or_default(), String::from_utf8_lossy(&content));
    for kind in ["CERTIFICATE", "PRIVATE KEY"] {
        let label = format!("{kind}-----");
        ensure!(
            force || !old.contains(&label) || new.contains(&label),
            "{} contains a {kind}, but the new content on standard input contains no {kind}, so the file is \
             unchanged. To replace the file anyway, pass --force",
            file.display()
        );
    }
    configuration::put(home, file, &content, 0o600)?;
    Ok(writeln!(out, "wrote {}", home.path().join(file).display())?)
}

/// Checks the names in `network.peers` against the network file. Skips the check if the committee may no longer match
/// that file.
fn check_peers(home: &Home, settings: &Settings) -> Result<()> {
    if !home.network_file().exists() || peers::may_have_later_committee(home, settings) {
        return Ok(());
    }
    let network = read_network(&home.network_file())?;
    let topology = network.topology();
    let settings = peers::with_file_addresses(settings, &network);
    let (addresses, strangers) = peers::resolve(&settings, topology)?;
    let own = VoteKeys::read(home).ok().and_then(|keys| Some(keys.seat_in(topology)?.0));
    let is_complete = topology.validators().all(|(id, _)| Some(id) == own || addresses.contains_key(&id));
    match peers::refuse_strangers(&strangers) {
        // As in `dgt start`, if every validator has an address, unknown names cause a warning rather than an error.
        // They may belong to nodes that are about to join.
        Err(error) if is_complete => warn(NoDoubt::Certain, error),
        checked => checked?,
    }
    Ok(())
}
