//! What protocol 4 adds for Sawtooth's applications.

use ledger_types::block::RejectionReason as Reason;
use ledger_types::block_info::{self, CONFIG, KEPT};
use ledger_types::proto::families::{BlockInfo, BlockInfoConfig};
use ledger_types::signature::Curve;
use ledger_types::{Address, contract, setting};
use prost::Message as _;
use tests::load::{fresh, key};
use tests::notes::{call, definition, module};
use txfamilies::settings::propose;
use txfamilies::{UnsignedTransaction, code};

use super::chain::{Chain, network_with};
use super::rejected;

fn by_admin(transaction: UnsignedTransaction) -> ledger_types::proto::client::Batch {
    fresh(&key(Curve::Ed25519, "admin"), [transaction])
}

fn commit(chain: &mut Chain, transaction: UnsignedTransaction) {
    let batch = by_admin(transaction);
    chain.commit_at(chain.header().time_ms + 1_000, std::slice::from_ref(&batch));
    assert_eq!(chain.rejection(&batch), None);
}

fn at(chain: &Chain, address: Address) -> Option<bytes::Bytes> {
    chain.state(&address.to_string())
}

/// The blocks that have a record.
fn recorded(chain: &Chain) -> Vec<u64> {
    (0..=chain.head().height).filter(|height| at(chain, block_info::address(*height)).is_some()).collect()
}

#[test]
fn block_info_has_the_newest_blocks_while_the_network_asks_for_it() {
    assert_eq!(CONFIG.to_string(), format!("00b10c01{:062}", 0));
    assert_eq!(block_info::address(0x1234).to_string(), format!("00b10c00{:062x}", 0x1234));
    let mut chain = Chain::of(&network_with(Some(3), &[(block_info::SETTING, "other, block_info")]).unwrap());
    commit(&mut chain, propose(setting::PROTOCOL, "4", ""));
    assert_eq!((recorded(&chain), at(&chain, CONFIG)), (vec![], None), "protocol 3 has none");

    let parent = chain.header();
    commit(&mut chain, propose("a.b", "c", ""));
    let info = BlockInfo::decode(at(&chain, block_info::address(1)).unwrap()).unwrap();
    assert_eq!(
        (info.header_signature, info.timestamp),
        (parent.id().to_string(), chain.header().time_ms / 1000)
    );
    assert_eq!(recorded(&chain), [1]);

    (0..KEPT + 1).for_each(|_| commit(&mut chain, propose("a.b", "c", "")));
    assert_eq!(recorded(&chain), Vec::from_iter(3..3 + KEPT));
    let config =
        BlockInfoConfig { latest_block: 2 + KEPT, oldest_block: 3, target_count: 256, sync_tolerance: 300 };
    assert_eq!(BlockInfoConfig::decode(at(&chain, CONFIG).unwrap()), Ok(config));

    commit(&mut chain, propose(block_info::SETTING, "", ""));
    commit(&mut chain, propose("a.b", "c", ""));
    assert_eq!((recorded(&chain), at(&chain, CONFIG)), (vec![], None));
    let head = chain.head();
    chain.rebuild();
    assert_eq!(chain.head(), head);
}

#[test]
fn capital_letters_and_smart_permissions_wait_for_protocol_4() {
    let code = module(
        r#"(module
             (import "env" "invoke_smart_permission" (func $ask (param i32 i32 i32 i32 i32 i32) (result i32)))
             (import "env" "get_ptr_len" (func $length (param i32) (result i32)))
             (memory 1)
             (func (export "entrypoint") (param $payload i32) (param i32 i32) (result i32)
               (if (result i32) (call $length (local.get $payload))
                 (then (call $ask (i32.const 0) (i32.const 0) (i32.const 0) (i32.const 0) (i32.const 0) (i32.const 0)))
                 (else (i32.const 1)))))"#,
    );
    let mut chain = Chain::with_protocol(Some(3));
    commit(&mut chain, code::parts(&code).remove(0).1);
    commit(&mut chain, propose(&contract::key("c"), &definition("c", &code).to_json(), ""));
    let refusal = |chain: &mut Chain, transaction| rejected(chain, &by_admin(transaction), Reason::Family);
    let enable =
        |name: &str| propose(&format!("dgt.processor.{name}"), r#"{"versions":["1"],"writes":[]}"#, "");
    assert_eq!(refusal(&mut chain, call("c", "")), "Contract c has no valid code");
    assert!(refusal(&mut chain, enable("AtomicSwap")).ends_with("characters of a-z, 0-9, _ and -"));

    commit(&mut chain, propose(setting::PROTOCOL, "4", ""));
    commit(&mut chain, call("c", ""));
    commit(&mut chain, enable("AtomicSwap"));
    assert!(refusal(&mut chain, call("c", "ask")).ends_with("Smart permissions are not offered"));
    assert!(refusal(&mut chain, enable("Dec")).ends_with("reserved for built-in families"));
    assert_eq!(Vec::from_iter(chain.reader().external_families().unwrap().into_keys()), ["AtomicSwap"]);
}
