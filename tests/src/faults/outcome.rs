//! Checks whether a node can recover from a power loss, by opening its ledger the way the node does at startup.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;

use bytes::Bytes;
use consensus::guard::{Host, Incarnation, Standing, Start};
use consensus::record::ARCHIVE_TAG;
use consensus::{Committee, Ed25519Verifier, Record, certificates};
use data_encoding::HEXLOWER;
use genesis::{Genesis, NetworkFile};
use ledger::backup::{CertificateCheck, CheckedChain, Finalized, VerifyOptions, verify};
use ledger::{GenesisBlock, Ledger, OpenOptions};
use ledger_types::certificate::{Certified, VoteKind};
use ledger_types::{BatchId, Block, BlockId};

/// An LMDB map size that is large enough for any test.
const MAP_BYTES: usize = 1 << 30;

/// The genesis and committee of a node's network, which are needed to verify the node's files.
pub struct Network {
    genesis: Genesis,
    committee: Certificates,
}

impl Network {
    pub fn of(home: &Path) -> Self {
        let path = home.join("etc/network.toml");
        let text =
            std::fs::read_to_string(&path).unwrap_or_else(|error| panic!("{}: {error}", path.display()));
        let genesis = NetworkFile::parse(&text).and_then(|file| file.genesis());
        let genesis = genesis.unwrap_or_else(|error| panic!("{}: {error}", path.display()));
        let committee = Committee::new(genesis.lineage.clone(), 0, genesis.topology.clone(), &BlockId::ZERO);
        Self { genesis, committee: Certificates(committee) }
    }

    fn genesis_block(&self) -> GenesisBlock {
        let Genesis { lineage, cfg_hash, time_ms, batches, .. } = &self.genesis;
        let lineage = lineage.clone();
        let batches = batches.clone();
        GenesisBlock { lineage, cfg_hash: *cfg_hash, time_ms: *time_ms, batches }
    }

    /// Checks a data folder after a power loss. The folder must open without manual repair. It must contain all votes,
    /// and every batch that was reported as committed. Any final blocks that are missing from the block store must
    /// commit successfully, and the chain must pass verification. Returns the resulting height.
    ///
    /// # Errors
    /// Returns a description of the first problem found.
    pub fn check(&self, data: &Path, generation: &[u8], committed: &[BatchId]) -> Result<u64, String> {
        let ledger = Ledger::open(&OpenOptions {
            directory: data.to_owned(),
            map_bytes: MAP_BYTES,
            file_bytes: 0,
            check_bytes: u64::MAX,
            rebuild: false,
            genesis: self.genesis_block(),
            registry: Arc::new(txfamilies::registry()),
        });
        let ledger = ledger.map_err(|error| format!("cannot open the ledger: {error}"))?;
        let records = votes(&ledger, generation)?;
        finish(&ledger, &records)?;
        let reader = ledger.reader();
        for (number, batch) in committed.iter().enumerate() {
            if reader.batch_place(batch).map_err(|error| error.to_string())?.is_none() {
                let all = committed.len();
                return Err(format!(
                    "batch {batch} was reported as committed but is lost (batch {number} of {all})"
                ));
            }
        }
        let height = ledger.sync().map_err(|error| error.to_string())?;
        drop((ledger, reader));
        let verified = verify(
            &VerifyOptions {
                directory: data.to_owned(),
                genesis: Some(&self.genesis_block()),
                certificates: Some(&self.committee),
                registry: None,
            },
            &mut |_, _, _| {},
        );
        verified.map_err(|error| format!("verification of the files failed: {error}"))?;
        Ok(height)
    }
}

/// Returns the live records of the vote store. Fails if a record is damaged or if the store does not match
/// `generation`, which is the content of the `vote-generation` file.
fn votes(ledger: &Ledger, generation: &[u8]) -> Result<Vec<Record>, String> {
    let stored = ledger.consensus().records_below(ARCHIVE_TAG).map_err(|error| error.to_string())?;
    if let Some(key) = stored.damaged.first() {
        return Err(format!("record {} of the vote store is damaged", HEXLOWER.encode(key)));
    }
    let decoded = stored.sound.into_iter().map(|(key, value)| Record::decode(&key, value));
    let records: Vec<Record> = decoded.collect::<Result<_, _>>().map_err(|error| error.to_string())?;
    // `vote-generation` contains the incarnation, a space and the network id.
    let life = generation.split(|byte| *byte == b' ').next().unwrap_or_default();
    let generation = HEXLOWER.decode(life).map_err(|error| error.to_string())?;
    let file = Incarnation::from_bytes(generation.into()).map_err(|error| error.to_string())?;
    let stored = records.iter().find_map(|record| match record {
        Record::Incarnation(incarnation) => Some(*incarnation),
        _ => None,
    });
    // Reuse the recorded store id, so that the check treats these copied files as the originals.
    let store_id = stored.map_or([0; 8], |life| std::array::from_fn(|index| life.nonce[8 + index]));
    let host =
        Host { file: Some(file), is_file_copy: false, store_id, random: [0; 8], has_peers: true, epoch: 0 };
    match Start::new(stored, true, &host).standing {
        Standing::Current | Standing::Unproven => Ok(records),
        doubtful => {
            Err(format!("the vote store is {doubtful:?}: it has {stored:?}, vote-generation has {file:?}"))
        }
    }
}

/// Commits the blocks that are finalized in the vote store but missing from the block store, as a restart does.
fn finish(ledger: &Ledger, records: &[Record]) -> Result<(), String> {
    let mut bodies = BTreeMap::new();
    let mut finalized: Vec<BlockId> = Vec::new();
    for record in records {
        match record {
            Record::Body { propose, body } => _ = bodies.insert(propose.header.id(), (&propose.header, body)),
            Record::Certificate(certificate) if certificate.certified().kind() == VoteKind::Finalize => {
                finalized.extend(certificate.certified().candidate().map(|candidate| candidate.block));
            }
            _ => {}
        }
    }
    let head = ledger.head();
    let chain_to = |block: &BlockId| {
        let mut chain = Vec::new();
        let mut next = *block;
        while next != head.id {
            let (header, body) = bodies.get(&next)?;
            chain.push((*body).clone());
            next = header.parent;
        }
        chain.reverse();
        Some(chain)
    };
    let chain: Vec<Bytes> = finalized.iter().filter_map(chain_to).max_by_key(Vec::len).unwrap_or_default();
    for body in chain {
        let block =
            Block::decode(body).map_err(|error| format!("cannot decode a finalized block: {error}"))?;
        let executed = ledger.replay(&block).map_err(|error| error.to_string())?;
        ledger.commit(&[executed]).map_err(|error| error.to_string())?;
    }
    Ok(())
}

/// Verifies certificates according to the consensus rules.
struct Certificates(Committee);

impl CertificateCheck for Certificates {
    fn check(&self, key: &[u8], record: Bytes, _: &CheckedChain) -> Result<Option<Finalized>, String> {
        let record = Record::decode(key, record).map_err(|error| error.to_string())?;
        let Record::FinalizedAt { height, certificate } = record else { return Ok(None) };
        certificates::check(&certificate, &self.0, &Ed25519Verifier).map_err(|error| error.to_string())?;
        let Certified::Finalization(candidate) = certificate.certified() else {
            return Err("the certificate is not a finalization".to_owned());
        };
        Ok(Some(Finalized { height, block_height: candidate.height, block: candidate.block }))
    }
}
