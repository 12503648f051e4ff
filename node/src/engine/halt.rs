//! When a fork halts this node, the proof of the fork is saved in a file next to the keys. While the file exists, the
//! node does not vote in the forked network, even after a restart.

use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, bail};
use data_encoding::HEXLOWER;
use ledger_types::NetworkId;
use ledger_types::certificate::Certificate;
use ledger_types::codec::Encoder;
use serde::{Deserialize, Serialize};

use crate::clock;
use crate::home::keys::write_line;

/// The halt file. It applies only if it names the current network id. `dgt rollback` changes that id, which invalidates
/// older proofs.
pub(super) struct HaltFile {
    path: PathBuf,
    network_id: NetworkId,
}

#[derive(Deserialize, Serialize)]
struct Proof {
    network_id: String,
    time: String,
    reason: String,
    /// The certificates that prove the fork, in hexadecimal. consensus/SPEC.md 3.4 defines their encoding.
    certificates: Vec<String>,
}

impl HaltFile {
    pub(super) fn new(keys: &Path, network_id: NetworkId) -> Self {
        Self { path: keys.join("halted.json"), network_id }
    }

    /// Fails if a fork has halted this node under the current network id.
    pub(super) fn check(&self) -> Result<()> {
        let text = match std::fs::read_to_string(&self.path) {
            Ok(text) => text,
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => return Ok(()),
            Err(error) => return Err(error).with_context(|| format!("reading {}", self.path.display())),
        };
        let path = self.path.display();
        let proof: Proof = serde_json::from_str(&text).with_context(|| format!("{path} is damaged"))?;
        if proof.network_id != self.network_id.to_string() {
            return Ok(());
        }
        bail!(
            "this node halted at {}: {}. {path} has the certificates that prove it. Either the network is \
             forked or this node's files are wrong. First back up every node (`dgt backup create`): this one may \
             hold the only copy of committed blocks. Then ask the members which nodes were restored or copied, \
             and compare the newest blocks of all nodes. If this node alone differs and no other was restored, \
             empty its data folder and remove halted.json, but keep private-01.lmdb. \
             Otherwise run `dgt rollback` on all nodes, to a block \
             that the members agree on",
            proof.time,
            proof.reason
        )
    }

    /// Durably writes the proof of the fork.
    pub(super) fn write(&self, reason: &str, certificates: &[Certificate]) -> Result<()> {
        let encode = |certificate: &Certificate| {
            let mut writer = Encoder::new();
            certificate.encode(&mut writer);
            HEXLOWER.encode(&writer.finish())
        };
        let proof = Proof {
            network_id: self.network_id.to_string(),
            time: clock::utc(clock::wall_ms()),
            reason: reason.to_owned(),
            certificates: certificates.iter().map(encode).collect(),
        };
        write_line(&self.path, &serde_json::to_string(&proof)?, 0o644)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_halted_node_does_not_start_again_in_the_same_network() {
        let keys = tempfile::tempdir().unwrap();
        let file = HaltFile::new(keys.path(), NetworkId([1; 32]));
        file.check().unwrap();
        file.write("two blocks are final in one view", &[]).unwrap();
        let refusal = file.check().unwrap_err().to_string();
        assert!(refusal.contains("two blocks are final in one view"), "{refusal}");
        assert!(refusal.contains("halted.json"), "{refusal}");
        HaltFile::new(keys.path(), NetworkId([2; 32]))
            .check()
            .expect("a new network id should lift the halt");
    }
}
