//! After a write of private rows: which holders have them.

use std::io::Write;
use std::time::Duration;

use anyhow::{Context as _, Result, bail, ensure};
use clap::Args;
use dgt_client::api::{Copies, HolderReport};
use ledger_types::Address;
use txfamilies::container::Definition;

use super::writer::ContainerWriter;
use crate::ask::tell;
use crate::outcome::{Outcome, Report};
use crate::output::printable;
use crate::parties::holders::confirmations;

/// How long a write without `--copies` waits for all holders.
const PATIENCE: Duration = Duration::from_secs(5);

#[derive(Clone, Copy, Debug, Default, Args)]
pub(super) struct CopiesFlag {
    /// For a container with private columns: fail unless this many holders confirm within --wait that they have
    /// stored the values [default: 2; with only one holder, two of its nodes if it has several].
    #[arg(long, value_name = "MEMBERS", value_parser = clap::value_parser!(u8).range(1..))]
    copies: Option<u8>,
}

impl CopiesFlag {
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
        let reports = self.reports(writer, name, rows).context(
            "the rows are committed, but dgt cannot check which holders have stored their private values",
        )?;
        let (have, lack) = confirmations(&reports);
        writeln!(out, "held by: {}", printable(&have.join(", ")))?;
        if let Some(shortfall) = Copies::of(&reports, self.copies.map(usize::from)).shortfall {
            let advice = if self.copies.is_none() { ". If one copy is enough, add --copies 1" } else { "" };
            bail!(
                "the rows are committed, but {}. Do not write the rows again; check the holders with `dgt private \
                 status {name}`{advice}",
                printable(&shortfall)
            );
        }
        let lack = printable(&lack.join(", "));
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
        if Copies::of(&reports, None).is_final {
            return Ok(reports);
        }
        Ok(client.await_reports(name, rows, None, writer.wait.saturating_sub(PATIENCE))?)
    }
}
