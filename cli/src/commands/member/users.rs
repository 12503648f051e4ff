//! `dgt member users`.

use std::collections::BTreeSet;
use std::io::Write;

use anyhow::Result;
use clap::Args;
use dgt_client::Client;
use ledger_types::user::{Lapse, UserRecord};
use serde_json::Value;

use crate::ask::{refuse_incomplete, tell};
use crate::connection::client::Connection;
use crate::output::{Cell, Column, Format, List, ListStyle, Row};
use crate::parties::names::{self, Names};
use crate::parties::sole_control::SoleControl;
use crate::parties::users;
use dgt::clock::utc;

const COLUMNS: &[Column] = &[
    Column { key: "name", heading: "NAME" },
    Column { key: "status", heading: "STATUS" },
    Column { key: "roles", heading: "ROLES" },
    Column { key: "expires", heading: "EXPIRES" },
    Column { key: "key", heading: "KEY" },
    Column { key: "approves_alone", heading: "APPROVES ALONE" },
];
/// Tables and CSV leave out the last column, because scripts read their columns by position.
const PLAIN_COLUMNS: usize = COLUMNS.len() - 1;

#[derive(Debug, Args)]
pub(crate) struct ListUsers {
    /// A member's name, its admin key, or a .pub file with that key [default: all members].
    member: Option<String>,
    /// Also list the users that were removed.
    #[arg(long)]
    all: bool,
    #[command(flatten)]
    connection: Connection,
    #[command(flatten)]
    style: ListStyle,
}

impl ListUsers {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<()> {
        let (node, format) = (&self.connection, self.style.format);
        let member = self.member.as_deref().map(|text| names::member(node, text)).transpose()?;
        let is_wanted =
            |it: &UserRecord| member.is_none_or(|key| key == it.member) && (self.all || !it.removed);
        if node.ask(Client::ready).is_err() {
            refuse_incomplete("the node is not ready, so it may not know the newest changes")?;
        }
        let mut records = Vec::new();
        users::scan(node, |record| records.extend(Some(record).filter(is_wanted)))?;
        let (members, now_ms) = (users::members(node)?, node.now_ms()?);
        let voting = BTreeSet::from_iter(records.iter().map(|it| it.member))
            .into_iter()
            .filter(|it| members.0.contains(it));
        let names = Names::of(node, voting.map(|key| key.to_string()));
        let name = |record: &UserRecord| {
            let member = record.member.to_string();
            format!("{}/{}", names.get(&member).unwrap_or(format!("{member:.16}")), record.label)
        };
        let active = records.iter().filter(|record| members.lapse(record, now_ms).is_none());
        let control = SoleControl::find(node, active)?;
        control.gap.iter().try_for_each(refuse_incomplete)?;
        let columns = match format {
            Format::Json | Format::Yaml => COLUMNS,
            Format::Default | Format::Csv => &COLUMNS[..PLAIN_COLUMNS],
        };
        let row = |record: &UserRecord| -> Row {
            let roles = Vec::from_iter(record.roles.iter().cloned());
            let mut cells = vec![
                Cell::Text(name(record)),
                Cell::shown(&match members.lapse(record, now_ms) {
                    None => "active",
                    Some(Lapse::Removed) => "removed",
                    Some(Lapse::Void) => "void",
                    Some(Lapse::Expired) => "expired",
                }),
                match format {
                    Format::Json | Format::Yaml => Cell::Json(roles.into()),
                    Format::Default | Format::Csv => Cell::Text(roles.join(",")),
                },
                Cell::Json(record.expires_ms.map_or(Value::Null, |ms| utc(ms).into())),
                Cell::shown(&record.key),
                Cell::Json(
                    control.payers(&record.key).iter().map(|payer| payer.account().to_string()).collect(),
                ),
            ];
            cells.truncate(columns.len());
            cells
        };
        let mut rows = Vec::from_iter(records.iter().map(row));
        rows.sort_by_cached_key(|row| row[0].nullable_text());
        List::new(out, format, columns).print_all(&rows)?;
        for record in &records {
            if let Some(power) = control.in_words(node, &record.key) {
                tell(format_args!("note: {} {power}", name(record)));
            }
        }
        Ok(())
    }
}
