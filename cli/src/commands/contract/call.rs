//! `dgt contract call`.

mod payment;

use std::io::{Sink, Write, sink};
use std::time::Duration;

use anyhow::{Context as _, Error, Result, anyhow, ensure};
use clap::Args;
use dgt_client::api::{BatchState, RejectionCode, SimulatedRejection, SimulationRequest};
use dgt_client::{Declare, Prepared, Step};
use ledger_types::contract::{Callee, Contract, ContractSetting};
use ledger_types::hash::sha256;
use ledger_types::nonce;
use ledger_types::proto::client as proto;
use txfamilies::BatchSigner as _;
use txfamilies::dec::{ContractCall, Label};

use self::payment::{Payment, PaymentFlags};
use super::outcome::Outcome;
use super::payload::PayloadFlags;
use crate::ask::{NoDoubt, tell, warn};
use crate::families::{contract_named, unpermitted};
use crate::output::{DocumentFormat, DocumentStyle, printable};
use crate::parties::acting::Signer;
use crate::writing::attempt::{Attempt, Run, tell_of_repeat};
use crate::writing::call_approval::Approver;
use crate::writing::governance::{LIFETIME_MS, deadline_ms};
use crate::writing::idempotency::{IdempotencyFlag, KeyedWriter, Purpose, before_lookup};
use crate::writing::signing::{Signing, require_write_protocol};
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
    pub(super) fn run(self, out: &mut dyn Write, approver: Approver) -> Result<()> {
        if let Some(key) = self.idempotency.key() {
            return self.run_with_key(out, key, &self.payload.read_canonical()?);
        }
        let payload = self.payload.read()?;
        if !self.dry_run {
            // Otherwise an old protocol would show as a missing contract.
            require_write_protocol(&self.signing.connection)?;
        }
        let contract = contract_named(&self.signing.connection, &self.name)?;
        let version = self.version(&contract)?;
        self.check_payable(&contract)?;
        if let Some(approval) = self.payment.of_owners(&self.signing.connection)? {
            let call = ContractCall { contract: self.name.clone(), version: version.to_owned(), payload };
            let batch = approver(self.statuses(out, &mut sink()), &self.signing, &approval, call)?;
            // The last batch has the call, if that was made.
            return batch.map_or(Ok(()), |batch| self.print_outcome(out, &batch));
        }
        let key =
            if self.dry_run { self.signing.signer_for_any_protocol()? } else { self.signing.signer()? };
        let request = SimulationRequest::new(&self.name, version, payload, &key.public_key());
        if !self.dry_run {
            return self.send(out, &contract, &request, &key);
        }
        let simulation = self.prepare(&request, &key)?.simulation;
        let refusal = simulation.rejection.as_ref().map(|it| self.refusal(&contract, &request, it));
        let printed = Outcome::simulated(simulation).print(out, self.style.format);
        refusal.map_or(printed, Err)
    }

    fn run_with_key(&self, out: &mut dyn Write, key: &Label, payload: &[u8]) -> Result<()> {
        ensure!(
            !self.payment.needs_owners(),
            "--by cannot be combined with --idempotency-key: the transfer id already makes the call safe to retry. Use \
             --tid with --once"
        );
        let connection = &self.signing.connection;
        let keyed = KeyedWriter::new(key, &self.signing)?;
        let payment = self.payment.of_signer(connection).map_err(|error| before_lookup(key, error))?;
        let steps = |purpose| self.steps(purpose, payload, payment.as_ref());
        let written = keyed.write(self.statuses(out, &mut sink()), steps);
        let payer = || payment.as_ref().and_then(|payment| Some((payment, self.signing.signer().ok()?)));
        let written = written.map_err(|error| match payer() {
            Some((_, signer)) => Payment::explain(connection, &signer, error),
            None => error,
        })?;
        let Some(batch) = written.batch.map(|id| id.to_string()) else {
            warn(NoDoubt::TooLate, "the node no longer stores the output of the call");
            crate::outcome::add("output_unknown", true);
            return Ok(());
        };
        if written.is_repeat {
            return self.print_receipt(out, &batch);
        }
        if self.signing.wait == 0 {
            tell("nothing is done until the batch is committed");
        } else if let Some((payment, signer)) = payer() {
            payment.warn_if_left(connection, &signer, wall_ms().saturating_add(LIFETIME_MS));
        }
        self.print_outcome(out, &batch)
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

    /// The signed call. Fails if the simulation does.
    fn transaction(
        &self,
        contract: &Contract,
        request: &SimulationRequest,
        key: &Signer,
        nonce: &str,
    ) -> Result<proto::Transaction> {
        let Prepared { simulation, transaction } = self.prepare(request, key)?;
        if let Some(rejection) = &simulation.rejection {
            return Err(self.refusal(contract, request, rejection));
        }
        Ok(key.sign_transaction(&transaction.with_nonce(nonce), &key.public_key())?)
    }

    /// Posts the call once.
    fn send(
        &self,
        out: &mut dyn Write,
        contract: &ContractSetting,
        request: &SimulationRequest,
        key: &Signer,
    ) -> Result<()> {
        let connection = &self.signing.connection;
        let network = connection.network_id()?;
        let SimulationRequest { family, version, payload, .. } = request;
        let signer = key.seen;
        let payment = self.payment.of_signer(connection)?;
        let paid = payment.as_ref().map(Payment::words).unwrap_or_default();
        let intent =
            format!("contract {network} {signer} {family} {version:?} {}{paid}", sha256(&[&payload.0]));
        // The token has all of the nonce, so that a repeat after an interruption signs the same transaction again.
        let mut attempt =
            Attempt::begin(&intent, format!("{}-{}", deadline_ms(connection)?, dgt_client::new_nonce()?))?;
        attempt.verb = "call";
        attempt.rely_on_note();
        let token = attempt.token.text();
        let until_ms = token.split_once('-').and_then(|(time, _)| time.parse().ok()).unwrap_or(0);
        let nonce = nonce::expiring(network, until_ms, token);

        let wait = Duration::from_secs(self.signing.wait);
        let call = || match &payment {
            Some(payment) => payment.transactions(contract, request, key, (network, until_ms, &nonce)),
            None => Ok(vec![self.transaction(contract, request, key, &nonce)?]),
        };
        let what = format!("call {family}{paid}");
        let posted = attempt.post(self.statuses(out, &mut sink()), connection, &key.key, call, &what, wait);
        let (run, id) = match payment {
            Some(_) => posted.map_err(|error| Payment::explain(connection, key, error))?,
            None => posted?,
        };
        if wait.is_zero() {
            tell("nothing is done until the batch is committed");
        } else {
            if run == Run::Earlier {
                tell_of_repeat(&what);
            }
            payment.iter().for_each(|payment| payment.warn_if_left(connection, key, until_ms));
        }
        let printed = self.print_outcome(out, &id);
        attempt.finish();
        printed
    }

    /// Where the statuses of batches are printed. A document has them as fields instead.
    fn statuses<'a>(&self, out: &'a mut dyn Write, nowhere: &'a mut Sink) -> &'a mut dyn Write {
        if self.style.format == DocumentFormat::Default { out } else { nowhere }
    }

    /// Prints the receipt of a batch's last transaction, unless the command has not waited for it.
    fn print_outcome(&self, out: &mut dyn Write, id: &str) -> Result<()> {
        if self.signing.wait == 0 {
            return Outcome::without_receipt(id, BatchState::Pending).print(out, self.style.format);
        }
        self.print_receipt(out, id)
    }

    fn print_receipt(&self, out: &mut dyn Write, id: &str) -> Result<()> {
        let (connection, format) = (&self.signing.connection, self.style.format);
        // An exit code of 1 would invite a second call.
        match Outcome::committed(connection, id) {
            Ok(outcome) => outcome.print(out, format),
            Err(error) => {
                warn(
                    NoDoubt::TooLate,
                    format_args!("batch {id} is committed, but its receipt cannot be read: {error:#}"),
                );
                Outcome::without_receipt(id, BatchState::Committed).print(out, format)
            }
        }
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
        crate::outcome::note_rejection(code);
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
        anyhow!(
            "the call would be rejected, and was not sent: {}{advice}",
            printable(&format!("{message}{detail}"))
        )
    }
}
