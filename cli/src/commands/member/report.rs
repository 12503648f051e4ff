//! Requests a node's report of usage, and shows its values. `dgt member usage` and `dgt member budget` share it.

use anyhow::Result;
use dgt_client::Client;
use dgt_client::api::{PayerUsage, Usage};

use crate::ask::refuse_incomplete;
use crate::connection::client::Connection;
use crate::output::{Cell, Column};

pub(super) const fn column(key: &'static str, heading: &'static str) -> Column {
    Column { key, heading }
}

/// The report for these days. By default, that is the current month.
pub(super) fn read(node: &Connection, from: Option<&str>, to: Option<&str>) -> Result<Usage> {
    let usage = node.ask(|client| client.usage(from, to))?;
    if node.ask(Client::ready).is_err() {
        refuse_incomplete("the node is not ready, so it may be missing the newest blocks")?;
    }
    Ok(usage)
}

/// A payer's name, id and kind. A member can change its name, so a bill should use the id.
pub(super) fn identity(payer: &PayerUsage) -> [Cell; 3] {
    [Cell::Json(payer.name.clone().into()), Cell::Json(payer.member.clone().into()), Cell::shown(&payer.kind)]
}

/// A rounded size, in the decimal units of budgets.
pub(super) fn size(bytes: u64) -> String {
    let units = [("PB", 1e15), ("TB", 1e12), ("GB", 1e9), ("MB", 1e6), ("kB", 1e3)];
    match units.into_iter().find(|(_, unit)| bytes as f64 >= unit * 0.999_95) {
        Some((name, unit)) => format!("{:.1} {name}", bytes as f64 / unit),
        None => format!("{bytes} B"),
    }
}

/// A rounded duration.
pub(super) fn duration(seconds: u64) -> String {
    match seconds {
        ..120 => format!("{seconds} s"),
        120..7_200 => format!("{} min", seconds / 60),
        7_200..172_800 => format!("{:.1} h", seconds as f64 / 3_600.0),
        _ => format!("{:.1} days", seconds as f64 / 86_400.0),
    }
}

/// `part` as a percentage of `whole`.
pub(super) fn share(part: u64, whole: u64) -> String {
    format!("{:.1} %", 100.0 * part as f64 / whole.max(1) as f64)
}
