//! A letter of credit whose cover is in the contract's own account. README.md plays it through.

use dgt_contract_sdk::dec::{self, Account, Amount};
use dgt_contract_sdk::{Column, Host, Result, Row, contract, ensure};
use serde::Deserialize;

/// Nobody can end a credit early, so a slip in its term must not lock the coins for ever.
const MOST_SECONDS: u64 = 366 * 86_400;

#[derive(Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
enum Call {
    /// Opens a credit for so many seconds. Its cover is the signer's hold for this contract, whose name is the id.
    /// With an applicant, the cover is the hold that this account's owners have approved for this very call.
    Open {
        id: String,
        amount: Amount,
        applicant: Option<Account>,
        beneficiary: Account,
        examiner: Account,
        seconds: u64,
    },
    /// As the examiner, confirms that the documents were presented in time and comply. That pays the beneficiary.
    Present { id: String, documents: String },
    /// Returns the cover of a credit that has expired to its applicant. Anybody can call it.
    Refund { id: String },
}

#[derive(Column, PartialEq)]
enum State {
    Open,
    Paid,
    Refunded,
}

#[derive(Row)]
#[row(table = "credits")]
struct Credit {
    #[row(key)]
    id: String,
    amount: Amount,
    /// Whose coins they were. In a call for a role that is the role, so it does not matter who works there later.
    applicant: Account,
    beneficiary: Account,
    examiner: Account,
    #[row(type = "TIMESTAMP")]
    expires: u64,
    #[row(index)]
    state: State,
    /// The examiner's reference to the documents, such as their hash.
    documents: Option<String>,
}

contract!(apply, tables = [Credit]);

fn apply(host: &mut impl Host, call: Call) -> Result {
    let (signer, now) = (Account::of(host, &host.signer()), host.time_ms());
    match call {
        Call::Open { id, amount, applicant, beneficiary, examiner, seconds } => {
            ensure!(Credit::get(host, &id)?.is_none(), "{id} already exists");
            ensure!((1..=MOST_SECONDS).contains(&seconds), "A credit lasts 1 to {MOST_SECONDS} seconds");
            beneficiary.check(host)?;
            examiner.check(host)?;
            dec::ensure_payable(host, amount)?;
            // A hold that was only read could end before the credit does. The rejection below undoes the payment.
            let (cover, applicant) = match applicant {
                Some(applicant) => (dec::take_approved(host, &applicant)?, applicant),
                None => (dec::take(host, &id)?, signer),
            };
            ensure!(cover == amount, "{id} needs a cover of {amount}, not {cover}");
            let (expires, state) = (now + seconds * 1000, State::Open);
            Credit { id, amount, applicant, beneficiary, examiner, expires, state, documents: None }.put(host)
        }
        Call::Present { id, documents } => {
            let credit = find_open(host, &id)?;
            ensure!(signer == credit.examiner, "Only its examiner can present {id}");
            ensure!(now < credit.expires, "{id} has expired");
            dec::pay(host, &credit.beneficiary, credit.amount);
            Credit { state: State::Paid, documents: Some(documents), ..credit }.put(host)
        }
        Call::Refund { id } => {
            let credit = find_open(host, &id)?;
            ensure!(now >= credit.expires, "{id} has not expired");
            dec::pay(host, &credit.applicant, credit.amount);
            Credit { state: State::Refunded, ..credit }.put(host)
        }
    }
}

fn find_open(host: &impl Host, id: &str) -> Result<Credit> {
    let credit = Credit::get(host, id)?.ok_or_else(|| format!("There is no credit {id}"))?;
    ensure!(credit.state == State::Open, "{id} is settled");
    Ok(credit)
}

#[cfg(test)]
mod tests;
