//! `dgt start`: runs a node, and takes care of the process around it: signals, limits and the log.

use std::io::Write;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::Result;
use clap::Args;

use crate::ask::confirm_or_refuse;
use crate::connection::known_networks::KnownNetworks;
use crate::connection::url_flag::url_flag;
use crate::local::default_key;
use crate::local::local_node::reached;
use crate::local::node_flags::{NodeFlags, environment};
use crate::local::process::{has_proc, own_program};
use crate::local::service::{ignore_hangups, raise_limit_of_open_files, stop_at_signals};
use crate::output::log;
use crate::output::shell_word;
use dgt::config::check_variables;
use dgt::home::Home;
use dgt::home::identity::Beginning;
use dgt::home::keys::KeyFiles;
use dgt::home::names;
use dgt::home::unused::has_ledger;
use dgt::{Node, Operator, Started, thread};

/// Timeout for a graceful shutdown after a fault.
const STOPPING: Duration = Duration::from_secs(20);

#[derive(Debug, Args)]
pub(super) struct Start {
    #[command(flatten)]
    node: NodeFlags,
    /// The network file to use at the first start [default: create a single-node network with this node's keys].
    #[arg(long, env = "DGT_NETWORK_FILE", value_name = "FILE")]
    network: Option<PathBuf>,
    /// Create a single-node network even if the folder's keys seem to be those of another network's node.
    #[arg(long)]
    new_network: bool,
    /// Rebuild state and receipts from the blocks.
    #[arg(long)]
    rebuild: bool,
    /// Declare that the vote store was restored or is damaged. The node asks its peers for the highest view in which it
    /// may have voted, and does not vote again until it is past that view.
    #[arg(long, conflicts_with = "trust_vote_store")]
    restored: bool,
    /// Trust the vote store even if it seems outdated. If the store is missing votes, this node may sign conflicting
    /// ones.
    #[arg(long)]
    trust_vote_store: bool,
}

impl Start {
    pub(super) fn run(self) -> Result<()> {
        check_variables(environment())?;
        let own = self.node.resolve_for_start()?.settings;
        let home = Home::new(&self.node.folder.home)?;
        let is_alone = own.peers.is_empty() && own.follow.is_empty() && own.join.is_empty();
        if is_alone && self.network.is_none() && !self.new_network {
            confirm_founding(&home)?;
        }
        let process_log = log::start(&own.log)?;
        let operator = match (self.restored, self.trust_vote_store) {
            (true, _) => Operator::Restored,
            (_, true) => Operator::Trusts,
            _ => Operator::Silent,
        };
        ignore_hangups()?;
        raise_limit_of_open_files();
        let mut node = Node::builder(self.node.folder.home)
            .settings(own)
            .rebuild(self.rebuild)
            .operator(operator)
            .sql_worker(running_program()?)
            .log(process_log)
            .on_failure(end_soon);
        if let Some(file) = self.network {
            node = node.network_file(file);
        }
        node.run(|started| {
            // Install the handlers before reporting the node as up: after that report, a signal must cause a clean stop.
            stop_at_signals(started.stopper.clone())?;
            let new_key = prepare_founder(started);
            let mut greeting = Vec::new();
            // The node keeps running even if the startup banner cannot be written.
            let _ = greet(&mut greeting, started, new_key.as_deref()).and_then(|()| log::greet(greeting));
            Ok(())
        })
    }
}

/// Lets the user who has just created a network write to it without a flag. Returns the file of a new default key.
fn prepare_founder(started: &Started<'_>) -> Option<PathBuf> {
    if started.beginning == Beginning::Nothing || is_service() {
        return None;
    }
    let id = started.genesis.lineage.current();
    KnownNetworks::read().note_creation(started.home.path(), id, &[started.api.port()]);
    default_key::provide()
}

/// Whether systemd has started this very process, or its user cannot log in. Nobody types commands as such a user.
fn is_service() -> bool {
    let is_unit = std::env::var("SYSTEMD_EXEC_PID").is_ok_and(|pid| pid == std::process::id().to_string());
    is_unit || std::env::var("SHELL").is_ok_and(|shell| shell.ends_with("/nologin"))
}

/// Keys that have voted, or that lack an admin key, are probably a validator's whose restore was skipped. The node
/// itself refuses the keys that an import or a restore has marked; these were copied, or are left of a lost folder.
fn confirm_founding(home: &Home) -> Result<()> {
    let has = |key: &str| KeyFiles::new(&home.keys(), key).private.exists();
    let may_have_network = has("vote") && (!has("admin") || home.vote_generation_file().exists());
    let creates_network =
        !home.network_file().exists() && !has_ledger(&home.data()) && !home.has_network_marker().exists();
    if !may_have_network || !creates_network {
        return Ok(());
    }
    let problem = "the folder has a node's keys but no network file, so this start would create a NEW network of one. \
                   If the node belongs to a network, run `dgt backup restore` first, or pass --network FILE";
    confirm_or_refuse(
        &format!("{problem}.\nCreate a new network?"),
        format_args!("{problem}. To create a new network, add --new-network"),
    )
}

/// Exits the process if a graceful shutdown takes too long: after a fault, joining a thread may hang.
fn end_soon() {
    // The target of the node's other lines about its shutdown, which operators' filters name.
    const TARGET: &str = "dgt::wiring";
    let end = || {
        std::thread::sleep(STOPPING);
        tracing::error!(target: TARGET, "shutdown took more than {} s: exiting now", STOPPING.as_secs());
        log::flush();
        std::process::exit(1);
    };
    if let Err(error) = thread::detach("deadline", end) {
        tracing::error!(target: TARGET, %error, "cannot enforce the shutdown timeout");
    }
}

/// The path of this program. The one in `/proc` refers to the running binary, even if an upgrade has replaced the file.
fn running_program() -> std::io::Result<PathBuf> {
    if has_proc() { Ok("/proc/self/exe".into()) } else { own_program() }
}

/// Prints the startup banner: the node's folders and addresses, and some commands to try.
fn greet(out: &mut dyn Write, started: &Started<'_>, new_key: Option<&Path>) -> std::io::Result<()> {
    let Started { home, genesis, topology, seat, api, scheme, height, beginning, .. } = started;
    let new = match beginning {
        Beginning::Nothing => "",
        Beginning::Network => " (a new single-node network)",
        Beginning::NetworkAndKeys => " (new keys and a new single-node network)",
    };
    let name =
        seat.place.map_or_else(|| "replica".to_owned(), |own| format!("node {}", names::both(topology, own)));
    writeln!(out, "dgt {} {name}{new}", env!("CARGO_PKG_VERSION"))?;
    writeln!(out, "  network  {}", genesis.lineage.current())?;
    writeln!(out, "  height   {height}")?;
    match started.sources {
        [] => writeln!(out, "  keys     {}", home.keys().display())?,
        sources => sources.iter().try_for_each(|source| writeln!(out, "  follows  {source}"))?,
    }
    writeln!(out, "  data     {}", home.data().display())?;
    if let Some(file) = new_key {
        writeln!(out, "  your key {}", file.display())?;
    }
    writeln!(out, "  API      {scheme}://{api}")?;
    if started.has_login {
        writeln!(out, "  login    requests need a token from `dgt client add`")?;
    }
    if let Some(component) = started.component {
        writeln!(out, "  ZeroMQ   tcp://{component}")?;
    }
    if cfg!(debug_assertions) {
        writeln!(out, "  build    not optimized; for full speed, use `cargo run --release -- start`")?;
    }
    writeln!(out)?;
    if started.has_dashboard {
        writeln!(out, "Dashboard: {scheme}://{}/dashboard/", reached(*api))?;
        writeln!(out)?;
    }
    if *beginning != Beginning::Nothing {
        writeln!(out, "Is your ledger in another folder? Stop this node and start it with --home DIR.")?;
        writeln!(out)?;
    }
    suggest(out, started)?;
    writeln!(out)?;
    writeln!(out, "Ctrl-C stops the node.")?;
    out.flush()
}

/// Suggests commands for the user to try, omitting those that the node would currently refuse.
fn suggest(out: &mut dyn Write, started: &Started<'_>) -> std::io::Result<()> {
    let Started { topology, seat, api, scheme, height, shortfall, is_quorum_heard, refusal, .. } = started;
    let program = std::env::args().next().unwrap_or_else(|| "dgt".to_owned());
    let api = reached(*api);
    // Otherwise a command needs the certificate or the token from the folder.
    let is_open = *scheme == "http" && !started.has_login;
    // Beyond loopback, a command that signs also needs the network's id from there.
    let node = if is_open && api.ip().is_loopback() {
        url_flag(&format!("{scheme}://{api}"))
    } else {
        format!(" --home {}", shell_word(&started.home.path().to_string_lossy()))
    };
    let count = topology.validators().count();
    if let Some(refusal) = refusal {
        return writeln!(out, "This node accepts no batches: {refusal}");
    }
    if seat.joining.is_some() || seat.leaving.is_some() {
        writeln!(out, "This node is not in the committee. Its status says why, and what is still missing.")?;
    }
    let is_validator = seat.place.is_some();
    if is_validator && !is_quorum_heard {
        let (more, plural) = match *shortfall {
            0 | 1 => (1, ""),
            more => (more, "s"),
        };
        writeln!(
            out,
            "Waiting for {more} more validator{plural} of {count}. To see which are missing, and why:"
        )?;
        return writeln!(out, "  {program} peer list{node}");
    }
    writeln!(out, "Try in another terminal:")?;
    if is_validator && (count, *height) == (1, 0) {
        writeln!(out, "  {program} container create notes 'id LONG PRIMARY KEY, message STRING'{node}")?;
        writeln!(out, "  {program} container put notes id=1 message=hello{node}")?;
        writeln!(out, "  {program} query 'SELECT * FROM notes'{node}")?;
    } else {
        writeln!(out, "  {program} status{node}")?;
    }
    match is_open {
        true => writeln!(out, "  curl {scheme}://{api}/blocks"),
        false => writeln!(out, "  {program} block list{node}"),
    }
}
