//! Reads the members and their users from a node's state.

use anyhow::{Context as _, Result, bail};
use ledger_types::user::{self, Members, User, UserRecord};
use ledger_types::{PublicKey, setting};

use crate::connection::client::Connection;
use crate::connection::pages::{End, Window, read_values};
use crate::connection::settings::read_setting;
use crate::families::suggestion;

/// How many records a note or a warning is worth. Otherwise a member with millions could hold up another's command.
pub(crate) const COUNTED: u64 = 100_000;

pub(crate) fn members(node: &Connection) -> Result<Members> {
    Ok(Members::parse(&read_setting(node, setting::AUTHORIZED_KEYS)?.unwrap_or_default()))
}

/// The member for which a key acts in a block of this time.
pub(crate) fn find(node: &Connection, key: &PublicKey, time_ms: u64) -> Result<Option<User>> {
    Ok(members(node)?.standing(key, time_ms, |address| node.state(address))?.into_user())
}

pub(crate) fn record(node: &Connection, key: &PublicKey) -> Result<Option<UserRecord>> {
    node.state(&user::address(key))?.map(|value| decode(&value)).transpose()
}

/// Passes all records to `take`, as of one block.
pub(crate) fn scan(node: &Connection, take: impl FnMut(UserRecord)) -> Result<()> {
    scan_until(node, u64::MAX, take)?.whole("users")
}

/// Like [`scan`], but stops after `limit` records. The caller reports a list that was cut short.
pub(crate) fn scan_until(node: &Connection, limit: u64, mut take: impl FnMut(UserRecord)) -> Result<End> {
    read_values(node, user::NAMESPACE, &Window::first(limit), |values| {
        values.iter().try_for_each(|value| decode(&value.data.0).map(&mut take))
    })
}

/// All records that one admin key has made, also of removed users.
pub(crate) fn of_member(node: &Connection, member: &PublicKey) -> Result<Vec<UserRecord>> {
    let mut records = Vec::new();
    scan(node, |record| {
        if record.member == *member {
            records.push(record);
        }
    })?;
    Ok(records)
}

/// The record with this label. A label can be given again after a removal, so one that is not removed comes first.
pub(crate) fn labelled<'a>(records: &'a [UserRecord], label: &str) -> Result<&'a UserRecord> {
    let (removed, kept): (Vec<_>, Vec<_>) =
        records.iter().filter(|it| it.label == label).partition(|it| it.removed);
    match (&kept[..], &removed[..]) {
        ([record], _) | ([], [record]) => Ok(record),
        ([], []) => bail!(
            "this member has no user {label:?}{}",
            suggestion(label, records.iter().filter(|it| !it.removed).map(|it| &it.label))
        ),
        ([], _) => {
            bail!("several removed users had the label {label}; `dgt member users --all` shows their keys")
        }
        _ => bail!(
            "several users have the label {label}; give the key instead, which `dgt member users` shows"
        ),
    }
}

fn decode(value: &[u8]) -> Result<UserRecord> {
    dgt_client::decode_user(value).context("the node sent a user's record that this version cannot read")
}
