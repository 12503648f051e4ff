//! What a block changes before its first batch: the records of [`block_info`].
//!
//! No receipt has these changes. So `dgt verify` and the copy for a snapshot, which otherwise follow the receipts,
//! treat that namespace apart.

use ledger_types::block_info::{self, CONFIG, KEPT, TOLERANCE_SECONDS, address, encode};
use ledger_types::proto::families::{BlockInfo, BlockInfoConfig};
use ledger_types::{BlockHeader, Protocol, Rule};

use super::effects::{Effects, StateChanges};
use super::view::Past;
use crate::store::StoreError;
use crate::store::epochs::{COMMITTEE_ADDRESS, committee_in};

/// The `previous_block_id` of block 0, as REST shows it.
const NO_BLOCK: &str = "0000000000000000";

/// The effects with which a block of this time begins.
pub(super) fn effects(past: &Past<'_>, protocol: Protocol, time_ms: u64) -> Result<Effects, StoreError> {
    if !protocol.has(Rule::BlockInfo) {
        return Ok(Effects::default());
    }
    let before = past.state(&CONFIG)?.and_then(|config| block_info::recorded(&config));
    let is_on = past.setting(block_info::SETTING)?.is_some_and(|list| block_info::is_listed_in(&list));
    let mut changes = StateChanges::new();
    match if is_on { past.header()? } else { None } {
        Some(parent) => {
            let first = before.map_or(parent.height, |before| *before.start());
            let oldest_block = first.max(parent.height.saturating_sub(KEPT - 1));
            let config = BlockInfoConfig {
                latest_block: parent.height,
                oldest_block,
                target_count: KEPT,
                sync_tolerance: TOLERANCE_SECONDS,
            };
            changes.extend((first..oldest_block).map(|height| (address(height), None)));
            changes.insert(address(parent.height), Some(encode(&record(past, &parent, time_ms)?)));
            changes.insert(CONFIG, Some(encode(&config)));
        }
        // A clock that stands still would be worse than none.
        None => {
            let all = before.into_iter().flat_map(|heights| heights.map(address).chain([CONFIG]));
            changes.extend(all.map(|address| (address, None)));
        }
    }
    Ok(Effects { changes, ..Effects::default() })
}

fn record(past: &Past<'_>, block: &BlockHeader, time_ms: u64) -> Result<BlockInfo, StoreError> {
    // After a boundary the state has only the next committee, and a node may have nothing older.
    let committee = past.state(&COMMITTEE_ADDRESS)?.filter(|_| block.next_cfg_hash.is_none());
    let committee = committee.and_then(|value| committee_in(&value));
    let leader = committee.and_then(|it| Some(it.validator(block.proposer)?.vote_key.to_string()));
    Ok(BlockInfo {
        block_num: block.height,
        previous_block_id: if block.height == 0 { NO_BLOCK.to_owned() } else { block.parent.to_string() },
        signer_public_key: leader.unwrap_or_default(),
        header_signature: block.id().to_string(),
        timestamp: time_ms / 1000,
    })
}
