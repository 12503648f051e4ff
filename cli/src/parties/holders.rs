//! What the commands about private columns share: members' keys and the holders' reports.

use std::collections::BTreeMap;
use std::path::Path;

use anyhow::{Context as _, Result, bail, ensure};
use dgt_client::api::HolderReport;
use dgt_client::confirmed_members;
use ledger_types::PublicKey;
use txfamilies::member::{self, MemberRecord};

use crate::ask::refuse_incomplete;
use crate::connection::client::Connection;
use crate::output::rows_text;
use dgt::home::company::Company;
use dgt::home::keys::read_if_public;

/// A public key, its file, or the file from `dgt member init`.
pub(crate) fn member_key(text: &str) -> Result<PublicKey> {
    // A private key could be mistaken for a public one, and would then be published on the ledger permanently.
    ensure!(!text.ends_with(".priv"), "{text} is a private key; use the .pub file");
    let path = Path::new(text);
    let key = match text.parse() {
        Ok(key) => key,
        Err(_) if path.exists() => {
            let neither =
                || format!("{text} is neither a public key file nor a member's file from `dgt member init`");
            match read_if_public(path)? {
                Some(key) => key,
                None => Company::read(path).with_context(neither)?.admin_key,
            }
        }
        Err(_) => bail!("{text:?} is neither a public key nor a file; `dgt member list` shows the keys"),
    };
    ensure!(
        key.has_private_key(),
        "the key that begins with {:.8} is not a valid public key; is it mistyped, or is it a private key?",
        key.to_string()
    );
    Ok(key)
}

pub(crate) fn record_of(node: &Connection, key: &PublicKey) -> Result<Option<MemberRecord>> {
    let record = node.state(&member::address(key))?.map(|value| MemberRecord::decode(&value));
    record.transpose().map_err(anyhow::Error::msg).context("a member's record")
}

/// The name of a report's member, or else its key.
pub(crate) fn member_of(report: &HolderReport) -> &str {
    report.member_name.as_deref().unwrap_or(&report.member)
}

/// The members that have confirmed their copies, and the others with the reason.
pub(crate) fn confirmations(reports: &[HolderReport]) -> (Vec<&str>, Vec<String>) {
    let confirmed = confirmed_members(reports);
    let members = BTreeMap::from_iter(reports.iter().map(|report| (report.member.as_str(), report)));
    let (have, lack): (Vec<_>, Vec<_>) =
        members.into_values().partition(|it| confirmed.contains(it.member.as_str()));
    let why = |report: &HolderReport| format!("{} ({})", member_of(report), report.obstacle());
    let (mut have, mut lack) =
        (Vec::from_iter(have.into_iter().map(member_of)), Vec::from_iter(lack.into_iter().map(why)));
    have.sort_unstable();
    lack.sort_unstable();
    (have, lack)
}

/// Fails if a result lacks the private values of any rows, unless the user has accepted that.
pub(crate) fn refuse_unreadable(rows: u64) -> Result<()> {
    if rows == 0 {
        return Ok(());
    }
    refuse_incomplete(format_args!(
        "the private values of {} are missing or invalid, and count as NULL; see `dgt private status`. That includes \
         rows that the node declines, which `dgt private usage` shows",
        rows_text(rows)
    ))
}
