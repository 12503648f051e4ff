//! `dgt config`.

use std::io::Write;

use anyhow::Result;
use clap::{Args, Subcommand};

use crate::node_flags::{NodeFlags, environment};
use crate::output::{Cell, Column, List, ListStyle};
use dgt::config::{KEYS, ResolvedSettings, Settings, unknown_variables};
use dgt::home::Home;
use dgt::home::network_file::read_network;
use dgt::home::peers;
use dgt::home::vote_keys::VoteKeys;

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
}

impl Config {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<()> {
        match self.command {
            Command::Show { node, style } => {
                let resolved = read(&node)?;
                let row = |key| {
                    let source = resolved.source(key).to_string();
                    vec![Cell::Text(key.name.to_owned()), Cell::Text(resolved.value(key)), Cell::Text(source)]
                };
                List::new(out, style.format, COLUMNS).print_all(&KEYS.iter().map(row).collect::<Vec<_>>())
            }
            Command::Validate { node } => {
                check_peers(&Home::new(&node.home)?, &read(&node)?.settings)?;
                Ok(writeln!(out, "the settings are valid")?)
            }
        }
    }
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
        Err(error) if is_complete => eprintln!("warning: {error}"),
        checked => checked?,
    }
    Ok(())
}

fn read(node: &NodeFlags) -> Result<ResolvedSettings> {
    let resolved = node.resolve()?;
    for variable in unknown_variables(environment()) {
        eprintln!("warning: the environment variable {variable} is not a known setting");
    }
    Ok(resolved)
}
