//! Verifies offline that a transaction is committed. Only the network's id is trusted.
//!
//!     dgt transaction proof TRANSACTION_ID > proof.json
//!     cargo run -p dgt-client --example verify_proof -- proof.json NETWORK_ID
#![allow(clippy::print_stdout, reason = "an example shows its result")]

use std::error::Error;
use std::path::Path;

use dgt_client::families::describe;
use dgt_client::proof::{Proven, TransactionProof};

fn main() -> Result<(), Box<dyn Error>> {
    let [_, file, id] = &Vec::from_iter(std::env::args())[..] else { return Err("pass FILE ID".into()) };
    println!("{}", verify(Path::new(file), id)?);
    Ok(())
}

pub(crate) fn verify(file: &Path, network_id: &str) -> Result<String, Box<dyn Error>> {
    let proof: TransactionProof = dgt_client::json::from_slice(&std::fs::read(file)?)?;
    let Proven { fact, block } = proof.verify(network_id.parse()?)?;

    let mut lines = vec![format!("final in block {}, by {}", block.header.height, block.signers.join(", "))];
    for change in &fact.receipt.state_changes {
        let words = change.value.as_ref().and_then(|value| describe::state(&change.address, value));
        lines.push(words.unwrap_or_else(|| format!("changed {}", change.address)));
    }
    Ok(lines.join("\n"))
}
