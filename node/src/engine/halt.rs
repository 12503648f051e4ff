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
    /// The version that halted. Up to 0.2.0, none wrote it.
    version: Option<String>,
}

/// Versions up to 0.2.0 also gave this reason for a final block whose protocol they did not know.
const AMBIGUOUS: &str = "executing a final block gave a different result on this node";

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
        let cause = if proof.version.is_none() && proof.reason == AMBIGUOUS {
            "If the members voted for a new protocol before this node was upgraded, that is the cause, and no block is \
             wrong: remove halted.json and start the node, which executes the block again. If not, either"
        } else {
            "Either"
        };
        bail!(
            "this node halted at {}: {}. {path} contains the certificates that prove this. {cause} the network is \
             forked or this node's files are wrong. First stop and back up every node (`dgt backup create`): \
             this node may hold the only copy of committed blocks. Then run `dgt doctor` for the next \
             step",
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
            version: Some(env!("CARGO_PKG_VERSION").to_owned()),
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

    #[test]
    fn only_an_older_version_may_have_halted_because_of_a_new_protocol() {
        let keys = tempfile::tempdir().unwrap();
        let file = HaltFile::new(keys.path(), NetworkId([1; 32]));
        let names_the_vote = || file.check().unwrap_err().to_string().contains("voted for a new protocol");
        file.write(AMBIGUOUS, &[]).unwrap();
        assert!(!names_the_vote());
        for (reason, expected) in [(AMBIGUOUS, true), ("two blocks are final in one view", false)] {
            let id = file.network_id.to_string();
            let old = serde_json::json!({"network_id": id, "time": "", "reason": reason, "certificates": []});
            std::fs::write(&file.path, old.to_string()).unwrap();
            assert_eq!(names_the_vote(), expected);
        }
    }
}
