//! Checks that each name in `private.accept` is a member's. While one is not, the node declines the values of all members
//! that the setting does not list.

use anyhow::Result;
use api::NameCache;
use dgt::config::Settings;
use dgt_client::api::{KeyKind, NodeState};
use genesis::Genesis;
use ledger::Reader;

use super::report::{Finding, Report};
use super::running::PATIENCE;
use crate::connection::client::Connection;
use crate::parties::users;

const SETTING: &str = "private.accept";

/// Adds the check `private` for a running node, unless the node itself reports the name.
pub(super) fn examine(report: &mut Report, settings: &Settings, node: &Connection, state: &NodeState) {
    let trouble = state.private.as_ref().and_then(|store| store.trouble.as_deref());
    if trouble.is_some_and(|trouble| trouble.starts_with(SETTING)) {
        return;
    }
    let members = || {
        let node = node.probe(PATIENCE, |client| Ok(Connection::of(client)))?;
        let voters = Vec::from_iter(users::members(&node)?.0);
        let names = node.ask(|client| client.names(&voters))?.into_iter();
        Ok(names.filter(|named| named.kind == KeyKind::Member).map(|named| named.name).collect())
    };
    if let Some(finding) = unknown_names(settings, members) {
        report.add("private", SETTING, vec![finding]);
    }
}

/// The same check for a stopped node.
pub(super) fn of_files(settings: &Settings, genesis: &Genesis, reader: &Reader) -> Option<Finding> {
    let founders = genesis.file.members().iter().map(|founder| (founder.admin_key, founder.name.clone()));
    unknown_names(settings, || {
        Ok(NameCache::new(founders.collect()).at_head(reader)?.values().cloned().collect())
    })
}

fn unknown_names(settings: &Settings, members: impl FnOnce() -> Result<Vec<String>>) -> Option<Finding> {
    let mut listed = settings.accepted_names().peekable();
    listed.peek()?;
    let members = match members() {
        Ok(members) => members,
        Err(error) => return Some(Finding::unchecked("the names in private.accept", &error)),
    };
    let unknown = listed.find(|name| !members.iter().any(|member| member.eq_ignore_ascii_case(name)))?;
    // The name is cut short, because a private key may have been pasted by mistake.
    Some(Finding::warning(
        format!(
            "{SETTING} lists {unknown:.16}, which is not the distinct name of a voting member. Unless a member had \
             that name before, this node declines the values of all members that are not listed"
        ),
        "correct the name, or use the id from `dgt member list`; see \
         docs/build/private.md, Choosing whose values to store",
    ))
}
