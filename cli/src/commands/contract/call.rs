//! `dgt contract call`.

mod payment;

use std::io::Write;
use std::time::Duration;

use anyhow::{Context as _, Error, Result, anyhow, ensure};
use clap::Args;
use dgt_client::api::{Receipt, RejectionCode, SimulatedRejection, SimulationRequest};
use dgt_client::{Declare, Prepared, Step};
use ledger_types::contract::{Callee, Contract};
use ledger_types::hash::sha256;
use ledger_types::nonce;
use txfamilies::BatchSigner as _;
use txfamilies::dec::ContractCall;
use txfamilies::request::Key;

use self::payment::{Payment, PaymentFlags};
use super::outcome::Outcome;
use super::payload::PayloadFlags;
use crate::ask::{NoDoubt, warn};
use crate::families::{contract_named, unpermitted};
use crate::outcome::{self, RefusalCode, Report, WithReport as _};
use crate::output::{DocumentStyle, printable};
use crate::parties::acting::Signer;
use crate::writing::call_approval::Approver;
use crate::writing::commit::{Sent, commit};
use crate::writing::governance::{LIFETIME_MS, deadline_ms};
use crate::writing::keyed::{IdempotencyFlag, KeyedWriter, Purpose, before_lookup};
use crate::writing::signing::{Signing, require_write_protocol};
use crate::writing::unfinished::{CALL, RunId, has_notes};
use dgt::clock::wall_ms;

#[derive(Debug, Args)]
#[command(override_usage = "dgt contract call [OPTIONS] <NAME> <JSON|--file <FILE>|--binary <FILE>>")]
pub(crate) struct Call {
    /// The contract's name.
    name: String,
    #[command(flatten)]
    payload: PayloadFlags,
    /// Only simulate the call. This is how to query a contract.
    #[arg(long, conflicts_with = "idempotency_key")]
    dry_run: bool,
    #[command(flatten)]
    idempotency: IdempotencyFlag,
    /// Call without an idempotency key, which a script otherwise needs. A retry then executes the call a second time.
    #[arg(long, conflicts_with_all = ["idempotency_key", "dry_run", "pay"])]
    no_key: bool,
    #[command(flatten)]
    payment: PaymentFlags,
    /// The family version [default: the last one that the contract lists].
    #[arg(long, value_name = "VERSION")]
    family_version: Option<String>,
    #[command(flatten)]
    signing: Signing,
    #[command(flatten)]
    style: DocumentStyle,
}

impl Call {
    pub(super) fn run(self, out: &mut dyn Write, approver: Approver) -> Result<Report> {
        if self.dry_run {
            self.simulate(out)
        } else if self.payment.needs_owners() {
            self.approve(out, approver)
        } else if self.no_key {
            self.run_without_key(out)
        } else {
            self.run_with_any_key(out)
        }
    }

    /// Uses the given key, or makes one for a person.
    fn run_with_any_key(&self, out: &mut dyn Write) -> Result<Report> {
        let given = self.idempotency.key();
        CALL.require_id_or_person(given.map(Key::as_str))?;
        let typed = self.payload.read()?;
        let payload = self.payload.canonical(&typed)?;
        if let Some(key) = given
            && !has_notes()
        {
            return self.run_with_key(out, key, &payload);
        }
        let run = RunId::choose(CALL, &self.request_text(&typed)?, given.map(Key::as_str))?;
        let key: Key = run.id.parse()?;
        let result = self.run_with_key(out, &key, &payload);
        run.finish(result)
    }

    fn simulate(&self, out: &mut dyn Write) -> Result<Report> {
        let payload = self.payload.read()?;
        let contract = contract_named(&self.signing.connection, &self.name)?;
        let key = self.signing.signer_for_simulation()?;
        let request =
            SimulationRequest::new(&self.name, self.version(&contract)?, payload, &key.public_key());
        let simulation = self.signing.connection.ask(|node| match key.actor() {
            Some(actor) => node.simulate_as(actor, &request),
            None => node.simulate(&request),
        })?;
        let refusal =
            simulation.rejection.as_ref().map(|rejection| self.refusal(&contract, &request, rejection));
        let report = Outcome::simulated(simulation).print(out, self.style.format)?;
        match refusal {
            Some(error) => Err(report.failing(error)),
            None => Ok(report),
        }
    }

    /// Gives the signer's approval of a payment with this call.
    fn approve(&self, out: &mut dyn Write, approver: Approver) -> Result<Report> {
        if self.idempotency.key().is_some() {
            let message = "--by cannot be combined with --idempotency-key: the transfer id already makes the call safe \
                           to retry";
            return Err(outcome::refusal(RefusalCode::Usage, message));
        }
        let (connection, payload) = (&self.signing.connection, self.payload.read()?);
        // Otherwise an old protocol would show as a missing contract.
        require_write_protocol(connection)?;
        let contract = contract_named(connection, &self.name)?;
        self.check_payable(&contract)?;
        let call = ContractCall {
            contract: self.name.clone(),
            version: self.version(&contract)?.to_owned(),
            payload,
        };
        let approval = self.payment.of_owners(connection)?.context("--by needs --pay and --tid")?;
        let (report, receipt) = approver(out, &self.signing, &approval, call)?;
        self.print_receipt(out, receipt).with_report(report)
    }

    fn run_with_key(&self, out: &mut dyn Write, key: &Key, payload: &[u8]) -> Result<Report> {
        let connection = &self.signing.connection;
        let keyed = KeyedWriter::new(key, &self.signing)?;
        let payment = self.payment.of_signer(connection).map_err(before_lookup)?;
        let payer = || payment.as_ref().and_then(|payment| Some((payment, self.signing.signer().ok()?)));
        let write = keyed.write(out, |purpose| self.steps(purpose, payload, payment.as_ref()));
        let write = write.map_err(|error| match payer() {
            Some((_, signer)) => Payment::explain(connection, &signer, error),
            None => error,
        })?;
        if write.is_new() {
            let paid = payment.as_ref().map(Payment::words).unwrap_or_default();
            writeln!(out, "called {}{paid}", self.name)?;
            if let Some((payment, signer)) = payer() {
                payment.warn_if_left(connection, &signer, wall_ms().saturating_add(LIFETIME_MS));
            }
        }
        let Some(written) = write.written else { return self.print_pending(out) };
        let receipt = written.calls.and_then(|mut calls| calls.pop()).map(|call| call.receipt);
        if receipt.is_none() {
            warn(NoDoubt::TooLate, "the node no longer stores the output of the call");
        }
        self.print_receipt(out, receipt).with_report(write.report)
    }

    fn run_without_key(&self, out: &mut dyn Write) -> Result<Report> {
        let (connection, payload) = (&self.signing.connection, self.payload.read()?);
        let key = self.signing.signer()?;
        let contract = contract_named(connection, &self.name)?;
        let request =
            SimulationRequest::new(&self.name, self.version(&contract)?, payload, &key.public_key());
        let Prepared { simulation, transaction } = self.prepare(&request, &key)?;
        if let Some(rejection) = &simulation.rejection {
            return Err(self.refusal(&contract, &request, rejection));
        }
        let nonce =
            nonce::expiring(connection.network_id()?, deadline_ms(connection)?, dgt_client::new_nonce()?);
        let batch = key.sign_round(&[transaction.with_nonce(nonce)], 1)?;
        if commit(out, connection, &batch, &[], Duration::from_secs(self.signing.wait))? == Sent::Pending {
            return self.print_pending(out);
        }
        writeln!(out, "called {}", self.name)?;
        let query =
            [("id", batch.transactions[0].header_signature.as_str()), ("after", &batch.header_signature)];
        // A failure would invite a second call.
        let receipt = match connection.data::<[Receipt; 1]>("/receipts", &query) {
            Ok([receipt]) => Some(receipt),
            Err(error) => {
                warn(
                    NoDoubt::TooLate,
                    format_args!("the call is committed, but its receipt cannot be read: {error:#}"),
                );
                None
            }
        };
        self.print_receipt(out, receipt)
    }

    /// Identifies a call without its idempotency key. The notes of 0.6.0 are named after the same text.
    fn request_text(&self, payload: &[u8]) -> Result<String> {
        let connection = &self.signing.connection;
        let (network, signer) = (connection.network_id()?, self.signing.signer()?.seen);
        let paid = self.payment.of_signer(connection)?.as_ref().map(Payment::words).unwrap_or_default();
        let contract = contract_named(connection, &self.name)?;
        let version = self.version(&contract)?;
        Ok(format!("contract {network} {signer} {} {version:?} {}{paid}", self.name, sha256(&[payload])))
    }

    /// The call as the step of a write with an idempotency key.
    fn steps(&self, purpose: Purpose, payload: &[u8], payment: Option<&Payment>) -> Result<Vec<Step>> {
        let mut call = dgt_client::Call::new(&self.name, payload);
        if let Some(payment) = payment {
            call = call.paying(payment.coins());
        }
        if purpose == Purpose::Compare {
            return Ok(vec![call.into()]);
        }
        let contract = contract_named(&self.signing.connection, &self.name)?;
        let (version, signer) = (self.version(&contract)?, self.signing.signer()?);
        self.check_payable(&contract)?;
        // No simulation sees the hold of a payment.
        if payment.is_none() {
            let request = SimulationRequest::new(&self.name, version, payload.to_vec(), &signer.public_key());
            if let Some(rejection) = &self.prepare(&request, &signer)?.simulation.rejection {
                return Err(self.refusal(&contract, &request, rejection));
            }
        }
        Ok(vec![call.version(version).into()])
    }

    fn check_payable(&self, contract: &Contract) -> Result<()> {
        if self.payment.pays() {
            ensure!(
                contract.calls.contains(&Callee::Dec),
                "the contract {} cannot be paid, because the contract is not permitted to call dec, the family for \
                 payments",
                self.name
            );
        }
        Ok(())
    }

    fn version<'a>(&'a self, contract: &'a Contract) -> Result<&'a str> {
        let version = self.family_version.as_ref().or(contract.versions.last());
        let served = version.filter(|it| contract.has_version(it));
        served
            .map(String::as_str)
            .with_context(|| format!("{} serves only the versions {:?}", self.name, contract.versions))
    }

    fn prepare(&self, request: &SimulationRequest, key: &Signer) -> Result<Prepared> {
        self.signing.connection.ask(|node| match key.actor() {
            Some(actor) => node.prepare_as(actor, request, Declare::Namespaces),
            None => node.prepare(request, Declare::Namespaces),
        })
    }

    fn print_pending(&self, out: &mut dyn Write) -> Result<Report> {
        Ok(self.print_receipt(out, None)?.and("nothing is done until the batch is committed"))
    }

    fn print_receipt(&self, out: &mut dyn Write, receipt: Option<Receipt>) -> Result<Report> {
        receipt.map_or_else(Outcome::without_receipt, Outcome::committed).print(out, self.style.format)
    }

    fn refusal(
        &self,
        contract: &Contract,
        request: &SimulationRequest,
        rejection: &SimulatedRejection,
    ) -> Error {
        let (name, connection) = (&self.name, &self.signing.connection);
        let SimulatedRejection { message, detail, rejection_code, .. } = rejection;
        let code = rejection_code.unwrap_or_else(|| RejectionCode::of_text(message));
        let detail = detail.as_ref().map(|it| format!(" ({it})")).unwrap_or_default();
        let advice = if contract.paused {
            Some(format!(
                "to resume the contract, the members can vote with `dgt contract resume {name}{}`",
                connection.flag()
            ))
        } else if code == RejectionCode::OutOfFuel {
            Some(format!(
                "a call may use at most {} fuel; raise the limit with `dgt contract deploy --fuel`",
                contract.fuel
            ))
        } else {
            unpermitted(connection, name, std::slice::from_ref(&request.version)).ok().flatten()
        };
        let advice = advice.map(|it| format!("\n{}", printable(&it))).unwrap_or_default();
        Report::rejected(code).failing(anyhow!(
            "the call would be rejected, and was not sent: {}{advice}",
            printable(&format!("{message}{detail}"))
        ))
    }
}
