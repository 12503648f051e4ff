//! A processor reads the time from `block_info`, also beside a node that lacks the blocks.

use data_encoding::BASE64;
use ledger_types::block_info::{self, CONFIG};
use ledger_types::proto::families::{BlockInfo, BlockInfoConfig};
use prost::Message;
use serde_json::json;
use tests::membership::ADMIN;
use tests::pairs::{close_at_every_mib, filling};
use tests::processors::address;
use tests::testnet::Testnet;

use super::common::{batch, enable, script, scripted, wallet};

/// With a capital letter, as some applications have it.
const FAMILY: &str = "AtomicSwap";

fn value<M: Message + Default>(network: &Testnet, address: ledger_types::Address) -> M {
    let text = network.client(0).get(&format!("/state/{address}"))["data"].take();
    M::decode(&BASE64.decode(text.as_str().unwrap().as_bytes()).unwrap()[..]).unwrap()
}

mod long {
    use super::*;

    #[test]
    #[ignore = "needs Sawtooth's SDK"]
    fn four_processors_read_the_same_time_although_one_node_is_pruned_and_one_installed() {
        let mut network = Testnet::start_with_components(1, 4);
        network.stop(2);
        close_at_every_mib(network.home(2));
        network.start_node(2);
        let (user, source) = (network.user(), network.client(0).url().to_owned());
        user.ok(&format!("dgt proposal create {}=block_info {ADMIN}", block_info::SETTING));
        let early = network.client(0).head().id;
        network.commit(0, &filling("filling"));
        // Pruning keeps the newest 64 blocks.
        (0..66).for_each(|n| network.commit(0, &batch([wallet(&format!("w{n}"))])));
        let head = network.wait_same_head();
        user.ok(&format!("dgt archive old --from {source} --network net/network.toml"));
        for (index, words) in [
            (2, format!("prune --before {} --archive old --force", head.height)),
            (3, format!("snapshot install {source} --block {} --replace", head.id)),
        ] {
            network.stop(index);
            user.ok(&format!("dgt {words} --home {:?}", network.home(index).path()));
            network.start_node(index);
            network.wait_ready();
        }
        for index in [2, 3] {
            assert_eq!(network.client(index).try_get(&format!("/blocks/{early}")).unwrap().status, 410);
        }
        let _processors = [0, 1, 2, 3].map(|index| scripted(&network, index, &[FAMILY]));
        enable(&network, FAMILY);

        // Without the second node, each block needs the votes of the two that lack the history.
        network.stop(1);
        let [config, newest, oldest] = ["config", "newest", "oldest"].map(|name| address(FAMILY, name));
        let parent = network.client(0).head();
        let first = value::<BlockInfoConfig>(&network, CONFIG).oldest_block;
        assert!(first < head.height);
        let copies = [
            (CONFIG, config),
            (block_info::address(parent.height), newest),
            (block_info::address(first), oldest),
        ];
        let steps = copies.map(|(from, to)| json!(["copy", from.to_string(), to.to_string()]));
        network.commit(0, &batch([script(FAMILY, &json!(steps))]));

        let block = |id: &str| network.client(0).get(&format!("/blocks/{id}"))["data"].take();
        let (own, header) = (block(&network.client(0).head().id), block(&parent.id)["header"].take());
        let expected = BlockInfo {
            block_num: parent.height,
            previous_block_id: header["previous_block_id"].as_str().unwrap().into(),
            signer_public_key: header["signer_public_key"].as_str().unwrap().into(),
            header_signature: parent.id.clone(),
            timestamp: own["time_ms"].as_str().unwrap().parse::<u64>().unwrap() / 1000,
        };
        assert_eq!(value::<BlockInfo>(&network, newest), expected);
        assert_eq!(value::<BlockInfo>(&network, oldest).block_num, first);
        assert_eq!(value::<BlockInfoConfig>(&network, config).latest_block, parent.height);

        let history = user.ok(&format!("dgt state history {} -F csv", block_info::address(parent.height)));
        assert!(history.lines().count() == 2 && history.contains(",,,SET,"), "{history}");

        network.start_node(1);
        network.wait_same_head();
        network.stop_all();
        for index in 0..4 {
            user.ok(&format!("dgt verify --home {:?}", network.home(index).path()));
        }
    }
}
