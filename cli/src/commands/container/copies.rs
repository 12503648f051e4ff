//! After a write of private rows: which holders have them.

use std::io::Write;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use clap::Args;
use ledger_types::Address;
use txfamilies::container::Definition;

use super::writer::ContainerWriter;
use crate::ask::{NoDoubt, warn};
use crate::outcome::{Outcome, Report};
use crate::output::printable;
use crate::parties::holders::confirmations;

/// How long a write waits for all holders if no number was asked for.
const PATIENCE: Duration = Duration::from_secs(5);

#[derive(Clone, Copy, Debug, Default, Args)]
pub(super) struct CopiesFlag {
    /// For a container with private columns: fail unless this many holders confirm within --wait that they have
    /// stored the values.
    #[arg(long, value_name = "MEMBERS", value_parser = clap::value_parser!(u8).range(1..))]
    copies: Option<u8>,
}

impl CopiesFlag {
    pub(super) fn is_given(self) -> bool {
        self.copies.is_some()
    }

    /// Refuses, before anything is written, what cannot succeed.
    pub(super) fn check(self, writer: &ContainerWriter, definition: &Definition) -> Result<()> {
        writer.check_holder(definition)?;
        let Some(copies) = self.copies else { return Ok(()) };
        // A role has no nodes.
        let role = writer.signer.actor().map(|_| writer.public_key());
        let name = &definition.name;
        let holders = definition.holders().into_iter().filter(|key| Some(*key) != role).count();
        ensure!(holders > 0, "{name} has no private columns, so --copies does not apply");
        ensure!(usize::from(copies) <= holders, "--copies {copies}: {name} has only {holders} holders");
        ensure!(!writer.wait.is_zero(), "--copies needs a --wait above 0");
        Ok(())
    }

    /// Waits for the holders, and prints who has confirmed. No rows stand for all of the container.
    pub(super) fn confirm(
        self,
        out: &mut dyn Write,
        writer: &ContainerWriter,
        definition: &Definition,
        rows: &[Address],
    ) -> Result<()> {
        if definition.options.private.is_none() || writer.wait.is_zero() {
            return Ok(());
        }
        // Also if an earlier run has committed the rows.
        let incomplete = |error| Report::of(Outcome::Incomplete).failing(error);
        self.await_holders(out, writer, definition.name.as_str(), rows).map_err(incomplete)
    }

    fn await_holders(
        self,
        out: &mut dyn Write,
        writer: &ContainerWriter,
        name: &str,
        rows: &[Address],
    ) -> Result<()> {
        let (members, patience) =
            self.copies.map_or((usize::MAX, PATIENCE), |copies| (copies.into(), writer.wait));
        let reports = match writer.nodes.client.await_copies(name, rows, members, patience) {
            Err(error) if self.copies.is_none() => {
                warn(
                    NoDoubt::TooLate,
                    format_args!(
                        "the rows are committed, but dgt cannot check which holders have stored their \
                         private values: {error}"
                    ),
                );
                return Ok(());
            }
            reports => reports.context(
                "the rows are committed, but dgt cannot check which holders have stored their private values",
            )?,
        };
        let (have, lack) = confirmations(&reports);
        writeln!(out, "held by: {}", printable(&have.join(", ")))?;
        let lack = printable(&lack.join(", "));
        if let Some(copies) = self.copies {
            let awaited = match lack.is_empty() {
                true => String::new(),
                false => format!(" These holders have not confirmed yet: {lack}."),
            };
            ensure!(
                have.len() >= members,
                "the rows are committed, but only {} of {copies} holders have confirmed that they store the private \
                 values.{awaited} Do not write the rows again; check the holders with `dgt private status {name}`",
                have.len()
            );
        } else if !lack.is_empty() {
            warn(
                NoDoubt::TooLate,
                format_args!(
                    "storage of the private values is not confirmed yet by {lack}; see `dgt private status \
                     {name}`"
                ),
            );
        }
        Ok(())
    }
}
