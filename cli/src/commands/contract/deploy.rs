//! `dgt contract deploy`. All checks come before the first write, because stored code stays for ever.

use std::io::Write;
use std::path::PathBuf;

use anyhow::{Context as _, Result, bail, ensure};
use clap::Args;
use contracts::Abi;
use ledger_types::contract::ContractSetting;
use ledger_types::external::check_name;
use ledger_types::signature::Curve;

use super::module::Source;
use super::store::Parts;
use super::terms::Terms;
use crate::ask::confirm_or_refuse;
use crate::connection::client::UrlFlag;
use crate::families::{Code, Families, Review};
use crate::local::local_node::HomeFlag;
use crate::outcome::Report;
use crate::output::printable;
use crate::proposals::Definition;
use crate::proposals::Voting;
use crate::writing::signing::require_write_protocol;
use dgt::home::keys::read_private;

#[derive(Debug, Args)]
pub(crate) struct Deploy {
    /// A project's folder, which is built first, or a .wasm file.
    #[arg(default_value = ".")]
    path: PathBuf,
    /// The contract's name. A .wasm file needs it [default: the project's name].
    #[arg(long)]
    name: Option<String>,
    #[command(flatten)]
    terms: Terms,
    /// Only check the module, and print what would change.
    #[arg(long)]
    dry_run: bool,
    /// Deploy even if stored rows may become unreadable or hidden, or others can still change adopted rows.
    #[arg(long)]
    force: bool,
    /// The private key file that signs the upload of the module. Needed only if the network's roles do not permit the
    /// admin key to store modules.
    #[arg(long, value_name = "FILE")]
    code_key: Option<PathBuf>,
    #[command(flatten)]
    url: UrlFlag,
    #[command(flatten)]
    how: Voting,
}

impl Deploy {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<Report> {
        let connection = &self.url.or(HomeFlag::default());
        let source = Source::at(&self.path)?;
        let name = self
            .name
            .as_deref()
            .or(source.name())
            .context("a .wasm file needs the contract's name: pass --name")?;
        check_name(name).with_context(|| format!("cannot deploy {name:?}"))?;
        // These two would otherwise fail only after a long build.
        require_write_protocol(connection)?;
        let admin = (!self.dry_run).then(|| self.how.key(connection)).transpose()?;
        let code_key = self.code_key.as_deref().map(|file| read_private(file, Curve::Ed25519)).transpose()?;

        let module = source.module()?;
        let code = Code::of(&module);
        let compiled = code.module.as_ref().map_err(|reason| source.refusal(reason))?;
        let needs = code.needs.as_ref().map_err(|error| source.refusal(&format!("{error:#}")))?;
        if !self.dry_run {
            Definition::require_newest(connection, false)?;
        }
        // Read again: a definition from before the build could undo a vote to pause.
        let families = Families::read(connection)?;
        let old = families.contracts.get(name);
        ensure!(
            old.is_some() || !families.external.contains_key(name),
            "an external family is already named {name}, and the contract would receive its transactions. Choose \
             another --name, or first remove the family with `dgt proposal create dgt.processor.{name}={}`",
            connection.flag()
        );
        let parts = Parts::of(connection, &module, old.map(|it| &it.contract))?;
        let new = self.terms.definition(
            connection,
            &families,
            name,
            parts.hashes.clone(),
            (needs, source.calls()),
        )?;

        let mut review = Review::of_contract(connection, &families, name, &new, &code)?;
        if !review.obstacles.is_empty() {
            bail!("cannot deploy {name}: {}", printable(&review.obstacles.join(". Also, ")));
        }
        if old.is_none() && compiled.abi() == Abi::Sabre {
            review.warnings.extend(self.terms.sabre_advice());
        }
        review.print(out)?;
        if parts.are_stored() && old.is_some_and(|old| old.code != new.code) {
            eprintln!(
                "note: this module is already stored in the ledger: either it is an earlier version, or \
                 another member is proposing it"
            );
        }
        if new.paused {
            eprintln!(
                "note: the contract stays paused until `dgt contract resume {name}{}`",
                connection.flag()
            );
        }
        let definition = Definition::contract(name, old, Some(&new));
        definition.warn_of_rivals(connection)?;
        let Some(admin) = admin else {
            writeln!(out, "dry run: nothing was sent")?;
            return Ok(Report::default());
        };
        if review.endangers_rows && !self.force {
            confirm_or_refuse(
                "Deploy it anyway?",
                "this deployment endangers stored rows. To deploy it anyway, add --force",
            )?;
        }
        parts.store(connection, &code_key.unwrap_or(admin), self.how.wait())?;
        // A proposal that builds on an outdated definition would undo the newer vote.
        let now = ContractSetting::find(name, |address| connection.state(address))?;
        ensure!(
            now.as_ref() == old,
            "the members changed {name} while this command was running, so nothing was proposed; run the \
             command again"
        );
        definition.send(out, connection, &self.how)
    }
}
