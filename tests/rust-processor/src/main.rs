//! The family of `docs/examples/tally_processor.py`, with Sawtooth's unmodified Rust SDK.
//!
//! Usage: `tally-processor tcp://127.0.0.1:4004`
#![forbid(unsafe_code)]

use sawtooth_sdk::messages::processor::TpProcessRequest;
use sawtooth_sdk::processor::TransactionProcessor;
use sawtooth_sdk::processor::handler::{ApplyError, TransactionContext, TransactionHandler};
use sha2::{Digest as _, Sha512};

const FAMILY: &str = "tally";

struct Tally {
    namespace: String,
}

impl TransactionHandler for Tally {
    fn family_name(&self) -> String {
        FAMILY.into()
    }

    fn family_versions(&self) -> Vec<String> {
        vec!["1.0".into()]
    }

    fn namespaces(&self) -> Vec<String> {
        vec![self.namespace.clone()]
    }

    fn apply(
        &self,
        request: &TpProcessRequest,
        context: &mut dyn TransactionContext,
    ) -> Result<(), ApplyError> {
        let name = request.get_payload();
        if !(1..=64).contains(&name.len()) {
            return Err(ApplyError::InvalidTransaction("a name has 1 to 64 bytes".into()));
        }
        let address = self.namespace.clone() + &hex::encode(&Sha512::digest(name)[..32]);
        let count: u64 = match context.get_state_entry(&address)? {
            None => 0,
            Some(stored) => String::from_utf8_lossy(&stored)
                .parse()
                .map_err(|_| ApplyError::InvalidTransaction("the stored value is no count".into()))?,
        };
        Ok(context.set_state_entry(address, (count + 1).to_string().into())?)
    }
}

fn main() {
    let url = std::env::args().nth(1).expect("usage: tally-processor URL");
    let tally = Tally { namespace: hex::encode(&Sha512::digest(FAMILY)[..3]) };
    let mut processor = TransactionProcessor::new(&url);
    processor.add_handler(&tally);
    processor.start();
}
