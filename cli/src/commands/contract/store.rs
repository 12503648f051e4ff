//! Splits a module into parts, and stores those that the state lacks.

use std::io::sink;
use std::time::Duration;

use anyhow::{Result, bail, ensure};
use dgt::reason::reason;
use ledger_types::contract::{Contract, PARTS, code_address};
use ledger_types::hash::sha256;
use ledger_types::setting::BLOCK_MAX_BYTES;
use ledger_types::{Hash, identity, limits};
use txfamilies::{UnsignedTransaction, code};

use crate::ask::tell;
use crate::connection::client::{Connection, PATIENCE};
use crate::connection::settings::read_setting;
use crate::families::{Code, unpermitted};
use crate::outcome::Report;
use crate::writing::commit::commit;
use crate::writing::governance;
use dgt::home::signing_key::SigningKey;

/// More than the headers and signatures of a part's batch.
const BATCH_OVERHEAD: usize = 2_048;

pub(super) struct Parts {
    pub(super) hashes: Vec<Hash>,
    /// The transactions that store the missing ones.
    missing: Vec<(Hash, UnsignedTransaction)>,
}

impl Parts {
    /// `old` is the contract's present definition. Fails if the network would not take the parts.
    pub(super) fn of(connection: &Connection, module: &[u8], old: Option<&Contract>) -> Result<Self> {
        let block = read_setting(connection, BLOCK_MAX_BYTES)?.and_then(|text| text.parse().ok());
        let block: usize = block.filter(|bytes| *bytes > BATCH_OVERHEAD).unwrap_or(limits::BLOCK_BYTES);
        let size = limits::PAYLOAD_BYTES.min(block - BATCH_OVERHEAD);
        let parts = Vec::from_iter(module.chunks(size).flat_map(code::parts));
        let hashes = Vec::from_iter(parts.iter().map(|(hash, _)| *hash));
        // It may have been split when blocks had another size.
        if let Some(old) = old.filter(|old| old.code != hashes)
            && Code::stored(connection, &old.code)?.hash == Some(sha256(&[module]))
        {
            return Ok(Self { hashes: old.code.clone(), missing: Vec::new() });
        }
        ensure!(
            hashes.len() <= PARTS,
            "the module needs more than {PARTS} parts, which is the limit. Each part must fit into a block, and \
             {BLOCK_MAX_BYTES} is only {block}. Raise that setting to at least {}",
            module.len().div_ceil(PARTS) + BATCH_OVERHEAD
        );
        let mut missing: Vec<(Hash, UnsignedTransaction)> = Vec::new();
        for (hash, transaction) in parts {
            if missing.iter().all(|(known, _)| *known != hash)
                && connection.state(&code_address(&hash))?.is_none()
            {
                missing.push((hash, transaction));
            }
        }
        if !missing.is_empty()
            && let Some(obstacle) = unpermitted(connection, code::FAMILY, &[code::VERSION.to_owned()])?
        {
            bail!("cannot store the module: {obstacle}");
        }
        Ok(Self { hashes, missing })
    }

    pub(super) fn are_stored(&self) -> bool {
        self.missing.is_empty()
    }

    /// Waits for each part even if `wait` is zero: a vote must not overtake the code.
    pub(super) fn store(self, connection: &Connection, key: &SigningKey, wait: Duration) -> Result<()> {
        let count = self.missing.len();
        for (index, (_, transaction)) in self.missing.into_iter().enumerate() {
            let what = format!("storing part {} of {count}", index + 1);
            tell(format_args!("{what}: {} bytes", transaction.payload.len()));
            let batch = governance::sign(connection, key, [transaction])?;
            if let Err(error) = commit(&mut sink(), connection, &batch, &[], wait.max(PATIENCE)) {
                let advice = if reason(&error).contains("not permitted by") {
                    let role = identity::family_role(code::FAMILY);
                    format!("Pass --code-key with a key that may sign batches and has the role {role}")
                } else {
                    "Nothing is proposed yet; run the same command again to continue with this part"
                        .to_owned()
                };
                return Err(Report::default().and(advice).failing(error.context(what)));
            }
        }
        Ok(())
    }
}
