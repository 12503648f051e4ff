//! Converts blocks, transactions and receipts to Sawtooth's messages.

use api::service::{ApiError, Chain};
use bytes::Bytes;
use ledger_types::proto::client;
use ledger_types::receipt::Receipt;
use ledger_types::{Address, Block, Transaction};
use prost::Message as _;

use crate::proto;
use crate::proto::event::Attribute;
use crate::proto::state_change_list::StateChange;
use crate::proto::state_change_list::state_change::Kind;

pub(crate) fn block(chain: &Chain<'_>, block: &Block) -> Result<proto::Block, ApiError> {
    let header = chain.show_header(block)?;
    let header = proto::BlockHeader {
        block_num: header.block_num.0,
        previous_block_id: header.previous_block_id,
        signer_public_key: header.signer_public_key.to_string(),
        batch_ids: header.batch_ids.iter().map(ToString::to_string).collect(),
        consensus: header.consensus.0,
        state_root_hash: header.state_root_hash.to_string(),
    };
    Ok(proto::Block {
        header: header.encode_to_vec().into(),
        header_signature: block.id().to_string(),
        batches: block.batches().map(|batch| batch.to_proto().encode_to_vec().into()).collect(),
    })
}

pub(crate) fn transaction(transaction: Transaction) -> client::Transaction {
    let Transaction { id, header_bytes, payload, .. } = transaction;
    client::Transaction { header: header_bytes, header_signature: id.to_string(), payload }
}

pub(crate) fn receipt(receipt: Receipt) -> proto::Receipt {
    let Receipt { transaction, state_changes, events, data } = receipt;
    proto::Receipt {
        state_changes: state_changes.into_iter().map(|it| state_change(it.address, it.value)).collect(),
        events: events.into_iter().map(|it| event(it.event_type, it.attributes, it.data)).collect(),
        data,
        transaction_id: transaction.to_string(),
    }
}

pub(crate) fn event(event_type: String, attributes: Vec<(String, String)>, data: Bytes) -> proto::Event {
    let attributes = attributes.into_iter().map(|(key, value)| Attribute { key, value }).collect();
    proto::Event { event_type, attributes, data }
}

pub(crate) fn state_change(address: Address, value: Option<Bytes>) -> StateChange {
    StateChange {
        address: address.to_string(),
        kind: if value.is_some() { Kind::Set } else { Kind::Delete }.into(),
        value: value.unwrap_or_default(),
    }
}
