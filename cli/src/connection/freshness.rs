//! Lets a command's first read at each node be fresh, and its later ones go no further back.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};

use dgt_client::{Builder, Error, Session};
use parking_lot::Mutex;

use crate::ask::{NoDoubt, warn};

/// By URL. A command builds many clients, and some commands compare nodes.
static SESSIONS: Mutex<BTreeMap<String, Session>> = Mutex::new(BTreeMap::new());
static IS_UNCONFIRMED: AtomicBool = AtomicBool::new(false);
static IS_EXAMINING: AtomicBool = AtomicBool::new(false);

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
        warn(NoDoubt::Certain, format_args!("the data that this command reads may be out of date. {error}"));
    };
    let open = || Session::opening_fresh(unconfirmed);
    builder.session(SESSIONS.lock().entry(url.to_owned()).or_insert_with(open).clone())
}
