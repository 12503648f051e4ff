//! The configuration of a feed, which does not change while the feed runs.

use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use bytes::Bytes;
use dgt_client::Error;
use dgt_client::api::History;
use genesis::Genesis;
use ledger_types::{Epoch, Lineage};
use mirror::connect::Destination;
use mirror::{MirrorScope, RunRows};

use crate::connection::client::Connection;
use crate::local::block_0::with_block_0;
use crate::proof::unvoted::AcceptUnvoted;
use dgt::home::signing_key::SigningKey;
use dgt::runs::{ChainSource, Cursor};

/// How long a source that does not tell its network may delay the first start.
const CHECK_PATIENCE: Duration = Duration::from_secs(3);

pub(super) struct FeedPlan {
    pub(super) destination: Destination,
    pub(super) sources: Vec<ChainSource>,
    pub(super) checkpoint: Option<Cursor>,
    pub(super) lineage: Lineage,
    pub(super) first_epoch: Epoch,
    pub(super) block_0: RunRows,
    pub(super) scope: MirrorScope,
    pub(super) key: Option<SigningKey>,
    pub(super) once: bool,
    pub(super) unvoted: AcceptUnvoted,
}

impl FeedPlan {
    /// Fails if every source says that it belongs to another network. A folder, or a node that is down, may be right.
    pub(super) fn check_network(&self) -> Result<()> {
        let is_foreign = |source: &ChainSource| {
            let ChainSource::Node(url) = source else { return false };
            let client = Connection::new(url.clone())
                .client_with(|builder| builder.timeout(CHECK_PATIENCE).no_redirects());
            let history = client.and_then(|client| Connection::of(&client).data::<History>("/network", &[]));
            match history {
                Ok(history) => history.first_network_id != self.lineage.first(),
                Err(error) => matches!(error.downcast_ref(), Some(Error::OtherNetwork { .. })),
            }
        };
        ensure!(
            !self.sources.iter().all(is_foreign),
            "the network file belongs to network {}, but none of the sources is on that network: correct \
             --network or --from. The mirror is still empty",
            self.lineage.current()
        );
        Ok(())
    }
}

/// Derives the first epoch and block 0 from the network file, because no run contains them.
pub(super) fn start_of_chain(genesis: &Genesis, scope: MirrorScope) -> Result<(Epoch, RunRows)> {
    with_block_0(genesis, |ledger| {
        let block = ledger.reader().block(0)?.context("block 0 is missing")?;
        let mut receipts = Vec::new();
        ledger.reader().for_each_receipt(0, |receipt| {
            receipts.push(Bytes::copy_from_slice(receipt));
            anyhow::Ok(())
        })?;
        let epoch = Epoch::first(genesis.topology.clone(), block.id());
        Ok((epoch, RunRows::new(&[block], &[receipts], None, scope)?))
    })
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;
    use genesis::NetworkFile;
    use ledger_types::proto::families::Setting;
    use ledger_types::proto::families::setting::Entry;
    use ledger_types::receipt::{Receipt, StateChange};
    use ledger_types::setting::{self, PROTOCOL, PROTOCOL_BEFORE};
    use mirror::{MirrorError, MirrorScope, RunRows};
    use prost::Message as _;

    use crate::local::block_0::with_block_0;

    /// No node of this version serves such a block, because the node stops at the vote, too.
    #[test]
    fn a_feed_stops_at_a_block_that_adopts_a_newer_protocol() {
        let file = NetworkFile::parse(include_str!("../../../../genesis/networks/example-1x1.toml"));
        let read = with_block_0(&file.unwrap().genesis().unwrap(), |ledger| {
            let mut receipts = Vec::new();
            ledger.reader().for_each_receipt(0, |receipt| {
                receipts.push(Bytes::copy_from_slice(receipt));
                anyhow::Ok(())
            })?;
            Ok((ledger.reader().block(0)?.unwrap(), receipts))
        });
        let (block, mut receipts) = read.unwrap();

        let entries = [(PROTOCOL, "99"), (PROTOCOL_BEFORE, "98")];
        let entries = entries.map(|(key, value)| Entry { key: key.into(), value: value.into() }).to_vec();
        let value = Some(Setting { entries }.encode_to_vec().into());
        let mut vote = Receipt::decode(receipts[0].clone()).unwrap();
        vote.state_changes = vec![StateChange { address: setting::address(PROTOCOL), value }];
        receipts[0] = vote.encode().into();

        let stop = RunRows::new(&[block], &[receipts], None, MirrorScope::ContainersOnly).err();
        assert!(
            matches!(&stop, Some(MirrorError::Incompatible(reason)) if reason.contains("dgt.protocol is 99")),
            "{stop:?}"
        );
    }
}
