//! After a write of private rows: which holders have them.

use std::io::Write;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use clap::Args;
use dgt_client::api::HolderReport;
use ledger_types::Address;
use txfamilies::container::Definition;

use super::writer::ContainerWriter;
use crate::ask::tell;
use crate::outcome::{Outcome, Report};
use crate::output::printable;
use crate::parties::holders::confirmations;

/// How long a write without `--copies` waits for all holders.
const PATIENCE: Duration = Duration::from_secs(5);
/// With fewer copies, one failed disk loses the values.
const DEFAULT_COPIES: usize = 2;

#[derive(Clone, Copy, Debug, Default, Args)]
pub(super) struct CopiesFlag {
    /// For a container with private columns: fail unless this many holders confirm within --wait that they have
    /// stored the values [default: 2, or 1 if there is only one holder].
    #[arg(long, value_name = "MEMBERS", value_parser = clap::value_parser!(u8).range(1..))]
    copies: Option<u8>,
}

impl CopiesFlag {
    /// Whether a committed write is incomplete until holders have confirmed it.
    pub(super) fn needs_confirmation(self, definition: &Definition) -> bool {
        self.copies.is_some() || definition.holders().len() > 1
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
        self.await_holders(out, writer, definition, rows).map_err(incomplete)
    }

    fn await_holders(
        self,
        out: &mut dyn Write,
        writer: &ContainerWriter,
        definition: &Definition,
        rows: &[Address],
    ) -> Result<()> {
        let name = definition.name.as_str();
        let reports = match self.reports(writer, name, rows) {
            // The only holder's node has stored the values before it accepted the batch.
            Err(_) if !self.needs_confirmation(definition) => return Ok(()),
            reports => reports.context(
                "the rows are committed, but dgt cannot check which holders have stored their private values",
            )?,
        };
        let (have, lack) = confirmations(&reports);
        writeln!(out, "held by: {}", printable(&have.join(", ")))?;
        // A role is a holder without nodes, so the reports count the holders better than the definition.
        let (required, advice) = match self.copies {
            Some(copies) => (usize::from(copies), ""),
            None if have.len() + lack.len() > 1 => {
                (DEFAULT_COPIES, ". If one copy is enough, add --copies 1")
            }
            None => return Ok(()),
        };
        let lack = printable(&lack.join(", "));
        let awaited = if lack.is_empty() {
            String::new()
        } else {
            format!(" These holders have not confirmed yet: {lack}.")
        };
        ensure!(
            have.len() >= required,
            "the rows are committed, but only {} of {required} holders have confirmed that they store the private \
             values.{awaited} Do not write the rows again; check the holders with `dgt private status {name}`{advice}",
            have.len()
        );
        if self.copies.is_none() && !lack.is_empty() {
            tell(format_args!(
                "note: storage of the private values is not confirmed yet by {lack}; see `dgt private status {name}`"
            ));
        }
        Ok(())
    }

    fn reports(self, writer: &ContainerWriter, name: &str, rows: &[Address]) -> Result<Vec<HolderReport>> {
        let client = &writer.nodes.client;
        if let Some(copies) = self.copies {
            return Ok(client.await_copies(name, rows, copies.into(), writer.wait)?);
        }
        let reports = client.await_copies(name, rows, usize::MAX, PATIENCE.min(writer.wait))?;
        let (have, lack) = confirmations(&reports);
        if have.len() >= DEFAULT_COPIES || have.len() + lack.len() < DEFAULT_COPIES {
            return Ok(reports);
        }
        Ok(client.await_copies(name, rows, DEFAULT_COPIES, writer.wait.saturating_sub(PATIENCE))?)
    }
}
