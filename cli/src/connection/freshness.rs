//! Lets a command's first read at each node be fresh, and its later ones go no further back.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};

use clap::ArgMatches;
use clap::parser::ValueSource;
use dgt_client::{Builder, Error, Session};
use parking_lot::Mutex;

use crate::ask::{NoDoubt, accepts_incomplete, tell, warn};

/// By URL. A command builds many clients, and some commands compare nodes.
static SESSIONS: Mutex<BTreeMap<String, Session>> = Mutex::new(BTreeMap::new());
static IS_UNCONFIRMED: AtomicBool = AtomicBool::new(false);
static IS_EXAMINING: AtomicBool = AtomicBool::new(false);
static IS_REPORT: AtomicBool = AtomicBool::new(false);
static IS_OF_BLOCKS: AtomicBool = AtomicBool::new(false);

/// Notes whether a command that writes nothing reports the newest state. The other commands must keep
/// working without a quorum, because they examine or repair the network.
pub(crate) fn note_read(matches: &ArgMatches) {
    let Some((group, mut command)) = matches.subcommand() else { return };
    // This one reads an id's status fresh itself, unless the id has paid.
    let is_status = command.subcommand_name() == Some("transfer");
    while let Some((_, inner)) = command.subcommand() {
        command = inner;
    }
    let is_given = |name: &str| {
        command.ids().any(|id| id == name) && command.value_source(name) == Some(ValueSource::CommandLine)
    };
    let names_block = is_given("head") || is_given("proof") || (group == "export" && is_given("to"));
    let is_of_state =
        ["bgt", "container", "contract", "dec", "export", "identity", "query", "settings", "state"]
            .contains(&group);
    IS_REPORT.store(is_of_state && !is_status && !names_block, Ordering::Relaxed);
    IS_OF_BLOCKS.store(group == "block", Ordering::Relaxed);
}

/// Whether the command fails if its node cannot confirm that it has the newest block.
pub(crate) fn refuses_stale() -> bool {
    IS_REPORT.load(Ordering::Relaxed) && !accepts_incomplete()
}

/// For the commands that ask what a node has, and not what the network has.
pub(crate) fn examine_nodes() {
    IS_EXAMINING.store(true, Ordering::Relaxed);
}

pub(crate) fn is_examining() -> bool {
    IS_EXAMINING.load(Ordering::Relaxed)
}

/// Whether a node could not confirm the command's first read, so that later reads may be out of date too.
pub(crate) fn is_unconfirmed() -> bool {
    IS_UNCONFIRMED.load(Ordering::Relaxed)
}

pub(crate) fn of_command(builder: Builder, url: &str) -> Builder {
    if is_examining() {
        return builder.without_position();
    }
    let unconfirmed = |error: &Error| {
        IS_UNCONFIRMED.store(true, Ordering::Relaxed);
        if IS_OF_BLOCKS.load(Ordering::Relaxed) {
            // A recovery lists blocks while there is no quorum, and no block that it sees can become outdated.
            tell(format_args!(
                "note: the node's blocks are final, but other nodes may have newer ones. {error}"
            ));
        } else {
            warn(
                NoDoubt::Certain,
                format_args!("the data that this command reads may be out of date. {error}"),
            );
        }
    };
    let open = || if refuses_stale() { Session::strict() } else { Session::opening_fresh(unconfirmed) };
    builder.session(SESSIONS.lock().entry(url.to_owned()).or_insert_with(open).clone())
}
