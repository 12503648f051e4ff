use consensus::Record;
use tests::testnet::Testnet;

/// The heights for which a stopped node has a finalization.
pub(crate) fn finalized_heights(network: &Testnet, index: usize) -> Vec<u64> {
    let records = network.consensus_file(index).records_below(u8::MAX).unwrap().sound.into_iter();
    let height = |(key, value): (Vec<u8>, _)| match Record::decode(&key, value).unwrap() {
        Record::FinalizedAt { height, .. } => Some(height),
        _ => None,
    };
    records.filter_map(height).collect()
}
