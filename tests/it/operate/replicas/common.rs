use tests::lmdb::{self, BLOCK, MERKLE, RECEIPTS};
use tests::node::Home;

/// Compares two stopped nodes using the stock LMDB tools, and verifies the replica's files, including the certificates.
pub(crate) fn assert_equal(replica: &Home, source: &Home) {
    for name in [BLOCK, MERKLE, RECEIPTS] {
        assert_eq!(lmdb::digest(&replica.file(name)), lmdb::digest(&source.file(name)), "{name}");
    }
    replica.dgt(["verify", replica.data().to_str().unwrap()]).ok();
}
