//! `--network-id` and `DGT_NETWORK_ID`: keep a command away from the nodes of every other network.
//!
//! The parser [offers](offered) the flag to each command that reads or writes a ledger through REST, and
//! [notes](note) its value once. The pin belongs to the whole process, so no code path can build a
//! [`Connection`](super::client::Connection) without it. The library's client then checks every node.
//!
//! Without the flag, a command that writes takes the pin from the node's folder that `--home` or `DGT_HOME` names.

use std::path::{Path, PathBuf};
use std::sync::OnceLock;

use anyhow::{Result, ensure};
use clap::parser::ValueSource;
use clap::{Arg, ArgMatches, Command, value_parser};
use dgt_client::Error;
use genesis::Genesis;
use ledger_types::NetworkId;

use crate::local::own_node::{Naming, OwnNode};
use crate::local::place::read_network;
use crate::outcome::Report;
use dgt::home::{Home, network_file};

const VARIABLE: &str = "DGT_NETWORK_ID";
/// The flag's id in the parser. `dgt join` and others have a `--network-id` of their own, which verifies a network file.
pub(crate) const FLAG: &str = "pinned_network";
/// The commands that reach nodes without the shared `--url`.
const WITH_OWN_SOURCES: [&str; 4] = ["archive", "export", "feed", "snapshot"];

static PIN: OnceLock<Pin> = OnceLock::new();

struct Pin {
    id: NetworkId,
    origin: Origin,
}

#[derive(PartialEq, Eq)]
enum Origin {
    Flag,
    Variable,
    NetworkFile(PathBuf),
}

impl Pin {
    fn origin(&self) -> String {
        match &self.origin {
            Origin::Flag => "--network-id".to_owned(),
            Origin::Variable => VARIABLE.to_owned(),
            Origin::NetworkFile(file) => file.display().to_string(),
        }
    }
}

pub(crate) fn offered(program: Command) -> Command {
    program.mut_subcommands(|command| {
        if WITH_OWN_SOURCES.contains(&command.get_name()) {
            command.arg(flag())
        } else {
            beside_shared_url(command)
        }
    })
}

fn beside_shared_url(command: Command) -> Command {
    let is_rest_url =
        |url: &&Arg| url.get_id() == "url" && url.get_env().is_some_and(|name| name == "DGT_API_URL");
    let is_inherited = command.get_arguments().find(is_rest_url).map(Arg::is_global_set);
    match is_inherited {
        Some(is_inherited) => command.arg(flag().global(is_inherited)),
        None => command.mut_subcommands(beside_shared_url),
    }
}

fn flag() -> Arg {
    Arg::new(FLAG)
        .long("network-id")
        .value_name("ID")
        .value_parser(value_parser!(NetworkId))
        .env(VARIABLE)
        .hide_env_values(true)
        .global(true)
        .help("Use only nodes of the network with this id, which `dgt genesis id` prints")
}

pub(crate) fn note(matches: &ArgMatches) {
    let levels = std::iter::successors(Some(matches), |level| level.subcommand().map(|(_, inner)| inner));
    let pins = levels.filter_map(|level| {
        let id = *level.try_get_one(FLAG).ok()??;
        let is_typed = level.value_source(FLAG) == Some(ValueSource::CommandLine);
        Some(Pin { id, origin: if is_typed { Origin::Flag } else { Origin::Variable } })
    });
    if let Some(pin) = pins.last() {
        PIN.get_or_init(|| pin);
    }
}

/// For a command that signs, before it builds a client. Reads stay free, because `DGT_HOME` is often set beside the URL
/// of another network's node.
pub(crate) fn pin_named_folder() {
    if let Some(own) = OwnNode::noted()
        && own.naming != Naming::Nothing
    {
        pin_folder(&own.home);
    }
}

/// Pins the network of a node's folder, unless an id is pinned already or the folder has no readable network file.
pub(crate) fn pin_folder(home: &Home) {
    if PIN.get().is_none()
        && let Some(id) = network_in(home)
    {
        PIN.get_or_init(|| Pin { id, origin: Origin::NetworkFile(home.network_file()) });
    }
}

/// The id that the network file in a node's folder defines.
pub(crate) fn network_in(home: &Home) -> Option<NetworkId> {
    Some(network_file::read_network(&home.network_file()).ok()?.lineage().current())
}

/// Whether the pinned id is only that of a folder, and the user has not stated it.
pub(crate) fn is_from_file() -> bool {
    matches!(PIN.get(), Some(Pin { origin: Origin::NetworkFile(_), .. }))
}

/// Whether no folder is named, and the pinned id shows that the node in the default folder is not meant.
pub(crate) fn excludes_default_folder() -> bool {
    let (Some(pin), Some(own)) = (PIN.get(), OwnNode::noted()) else { return false };
    own.naming == Naming::Nothing && network_in(&own.home).is_some_and(|id| id != pin.id)
}

/// The id of the only network that this command may use.
pub(crate) fn pinned() -> Option<NetworkId> {
    PIN.get().map(|pin| pin.id)
}

/// Reads the network file against which a command verifies blocks. Fails if its id is not the pinned one.
pub(crate) fn read_pinned_network(file: &Path) -> Result<Genesis> {
    let genesis = read_network(file)?;
    let found = genesis.lineage.current();
    if let Some(pin) = PIN.get() {
        ensure!(
            found == pin.id,
            "{} belongs to the network {found}, but {} pins the network {}. Confirm the right id with the members",
            file.display(),
            pin.origin(),
            pin.id
        );
    }
    Ok(genesis)
}

/// Returns ` --network-id ID` for a command that is suggested to the user, unless that command inherits the variable.
pub(crate) fn repeated_flag() -> String {
    PIN.get()
        .filter(|pin| pin.origin == Origin::Flag)
        .map(|pin| format!(" --network-id {}", pin.id))
        .unwrap_or_default()
}

/// A line to append to a failure that a forgotten variable may have caused.
pub(crate) fn hint(failure: &anyhow::Error) -> String {
    let is_foreign = matches!(Report::client_error(failure), Some(Error::OtherNetwork { .. }));
    match PIN.get() {
        Some(pin) if is_foreign => format!("\nhint: the pinned id comes from {}", pin.origin()),
        _ => String::new(),
    }
}
