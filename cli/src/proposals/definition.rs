//! Proposes the definition of a family, so that members who run the same command vote for the same proposal.

use std::io::Write;

use anyhow::Result;
use ledger_types::contract::{self, ContractSetting};
use ledger_types::external::{self, ExternalFamily};

use crate::ask::tell;
use crate::connection::client::Connection;
use crate::outcome::Report;
use crate::output::{printable, shell_word};
use crate::proposals::{Voting, set_up_tables};
use crate::reading::open_proposals;

/// A value for the setting that defines a family.
pub(crate) struct Definition {
    key: String,
    value: String,
    is_in_force: bool,
    has_tables: bool,
}

impl Definition {
    /// Precedes the read of the old definition, because a value that builds on an outdated one would undo a newer vote.
    /// A pause goes on even so: a family that must be stopped may be the very reason why confirmations are slow.
    pub(crate) fn require_newest(connection: &Connection, is_pause: bool) -> Result<()> {
        let confirmed = connection.require_current();
        if is_pause { Ok(()) } else { confirmed }
    }

    pub(crate) fn external(name: &str, old: Option<&ExternalFamily>, new: &ExternalFamily) -> Self {
        Self {
            key: external::key(name),
            value: new.to_json(),
            is_in_force: old == Some(new),
            has_tables: false,
        }
    }

    /// `None` stands for no contract.
    pub(crate) fn contract(name: &str, old: Option<&ContractSetting>, new: Option<&ContractSetting>) -> Self {
        let value = new.map(ContractSetting::to_json).unwrap_or_default();
        let has_tables = new.is_some_and(|it| !it.tables.names.is_empty());
        Self { key: contract::key(name), value, is_in_force: old == new, has_tables }
    }

    /// Warns of open proposals of other values. Returns whether a new proposal would compete with them for votes.
    pub(crate) fn warn_of_rivals(&self, connection: &Connection) -> Result<bool> {
        let mut open = open_proposals::read(connection)?;
        open.retain(|it| it.key() == self.key);
        let (same, rivals): (Vec<_>, Vec<_>) = open
            .iter()
            .partition(|proposal| proposal.value() == self.value && proposal.id_mismatch().is_none());
        for rival in &rivals {
            let (id, url) = (shell_word(rival.id()), connection.flag());
            let end = match self.is_in_force {
                true => format!(
                    "This command leaves that proposal open. To vote against that proposal, run `dgt proposal vote \
                     {id} reject{url}`"
                ),
                false => {
                    format!(
                        "Whichever proposal is accepted first closes the other; see `dgt proposal show \
                         {id}{url}`"
                    )
                }
            };
            tell(format_args!(
                "note: another proposal is open: {} = {}. {end}",
                self.key,
                printable(rival.value())
            ));
        }
        Ok(!self.is_in_force && same.is_empty() && !rivals.is_empty())
    }

    pub(crate) fn propose(
        self,
        out: &mut dyn Write,
        connection: &Connection,
        how: &Voting,
    ) -> Result<Report> {
        self.warn_of_rivals(connection)?;
        self.send(out, connection, how)
    }

    /// Like [`Self::propose`], for a command that has already warned.
    pub(crate) fn send(self, out: &mut dyn Write, connection: &Connection, how: &Voting) -> Result<Report> {
        if self.is_in_force {
            writeln!(out, "unchanged {} = {}", self.key, printable(&self.value))?;
            // The command that decided the vote may have been interrupted.
            if self.has_tables
                && let Ok(signer) = how.key(connection)
            {
                set_up_tables(out, connection, &signer, (&self.key, &self.value))?;
            }
            return Ok(Report::default());
        }
        how.create_or_accept(out, connection, self.key, self.value)
    }
}
