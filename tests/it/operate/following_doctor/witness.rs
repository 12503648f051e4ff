//! Remembers what the nodes signed before a damage, because the damage destroys their own record of it.

use std::collections::BTreeMap;

use consensus::Record;
use consensus::evidence::Evidence;
use consensus::message::Vote;
use ledger_types::NetworkId;
use tests::testnet::Testnet;

#[derive(Default)]
pub(super) struct Witness {
    /// The block that was committed at each height under each network id.
    blocks: BTreeMap<(NetworkId, u64), String>,
    /// Each vote with its network id and its epoch.
    votes: Vec<(NetworkId, u64, Vote)>,
}

impl Witness {
    /// Records a running node's blocks, and asserts that no other block was ever committed in their place.
    pub(super) fn read_blocks(&mut self, network: &Testnet, index: usize) {
        let lineage = network.lineage(index);
        for block in network.client(index).get("/blocks?limit=1000")["data"].as_array().unwrap() {
            let height: u64 = block["header"]["block_num"].as_str().unwrap().parse().unwrap();
            let id = block["header_signature"].as_str().unwrap();
            let first = self.blocks.entry((lineage.current(), height)).or_insert_with(|| id.to_owned());
            assert_eq!(first, id, "the chain has forked at height {height}");
        }
    }

    /// Records a stopped node's votes, and asserts that they contradict no earlier vote.
    pub(super) fn read_votes(&mut self, network: &Testnet, index: usize) {
        let network_id = network.lineage(index).current();
        for (key, value) in network.consensus_file(index).records_below(u8::MAX).unwrap().sound {
            let Ok(Record::Voted { epoch, vote, .. }) = Record::decode(&key, value) else { continue };
            let mut earlier = self.votes.iter().filter(|(id, of, _)| (*id, *of) == (network_id, epoch));
            let double = earlier.find_map(|(_, _, first)| Evidence::votes(*first, vote));
            assert_eq!(double, None, "{} voted twice", network.name(index));
            self.votes.push((network_id, epoch, vote));
        }
    }

    /// Stops the network.
    pub(super) fn check(&mut self, network: &mut Testnet) {
        network.wait_same_head();
        let running = network.running();
        for index in &running {
            assert_eq!(network.status(*index)["offenders"], serde_json::json!([]));
            self.read_blocks(network, *index);
        }
        network.stop_all();
        running.iter().for_each(|index| self.read_votes(network, *index));
        network.check_votes();
    }
}
