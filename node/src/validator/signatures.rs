//! Caches valid signatures, so that each is verified only once. The same signature arrives many times: first in a vote,
//! then in every peer's certificates. A faulty validator may also keep replaying valid messages.

use std::collections::{BTreeMap, HashSet};
use std::sync::OnceLock;

use consensus::{Committee, Ed25519Verifier, Verifier};
use ledger_types::hash::sha512_256;
use ledger_types::signature::KeyTable;
use ledger_types::{Hash, Signature, VoteKey};
use parking_lot::Mutex;

/// Minimum cache capacity per signer. An honest signer produces fewer signatures than this in all open views combined.
const REMEMBERED: usize = 256;
/// So many validators get a table, which makes 54 MiB.
const TABLES: usize = 256;

/// A verifier with tables for the committee's keys. Each is built when it is first needed.
pub(super) struct Tables(BTreeMap<VoteKey, OnceLock<Option<KeyTable>>>);

impl Tables {
    pub(super) fn new(committee: &Committee) -> Self {
        let validators = committee.topology().validators().take(TABLES);
        Self(validators.map(|(_, validator)| (validator.vote_key, OnceLock::new())).collect())
    }
}

impl Verifier for Tables {
    fn verify(&self, key: &VoteKey, message: &[u8], signature: &Signature) -> bool {
        match self.0.get(key).and_then(|table| table.get_or_init(|| KeyTable::new(&key.0)).as_ref()) {
            Some(table) => table.verify(message, signature),
            None => Ed25519Verifier.verify(key, message, signature),
        }
    }
}

/// A verifier that caches valid signatures. Each signer has its own cache, so a faulty signer that produces many
/// signatures evicts only its own entries.
pub(super) struct Remembering<V> {
    verifier: V,
    good: BTreeMap<VoteKey, Mutex<Good>>,
}

/// A signer's most recent valid signatures. When `newer` is full, its contents replace those of `older`.
#[derive(Default)]
struct Good {
    newer: HashSet<Hash>,
    older: HashSet<Hash>,
}

impl Good {
    fn contains(&self, signed: &Hash) -> bool {
        self.newer.contains(signed) || self.older.contains(signed)
    }

    fn insert(&mut self, signed: Hash) {
        if self.newer.len() == REMEMBERED {
            self.older = std::mem::take(&mut self.newer);
        }
        self.newer.insert(signed);
    }
}

impl<V> Remembering<V> {
    /// Only signatures of validators in the committee are cached.
    pub(super) fn new(verifier: V, committee: &Committee) -> Self {
        let keys = committee.topology().validators().map(|(_, validator)| validator.vote_key);
        Self { verifier, good: keys.map(|key| (key, Mutex::default())).collect() }
    }
}

impl<V: Verifier> Verifier for Remembering<V> {
    fn verify(&self, key: &VoteKey, message: &[u8], signature: &Signature) -> bool {
        let Some(good) = self.good.get(key) else {
            return self.verifier.verify(key, message, signature);
        };
        let signed = sha512_256(&[&signature.0, message]);
        if good.lock().contains(&signed) {
            return true;
        }
        let is_good = self.verifier.verify(key, message, signature);
        if is_good {
            good.lock().insert(signed);
        }
        is_good
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::AtomicUsize;
    use std::sync::atomic::Ordering::Relaxed;

    use consensus::{Ed25519Verifier, Verifier};
    use ledger_types::{PublicKey, Signature, VoteKey};

    use super::{REMEMBERED, Remembering, Tables};
    use crate::testing::{committee, key, ledger, network};

    /// Counts the signatures that are actually verified.
    #[derive(Default)]
    struct Counting(AtomicUsize);

    impl Verifier for Counting {
        fn verify(&self, key: &VoteKey, message: &[u8], signature: &Signature) -> bool {
            self.0.fetch_add(1, Relaxed);
            Ed25519Verifier.verify(key, message, signature)
        }
    }

    fn vote_key(number: u8) -> VoteKey {
        let PublicKey::Ed25519(bytes) = key(number).public_key() else { unreachable!("an ed25519 key") };
        VoteKey(bytes)
    }

    #[test]
    fn a_valid_signature_is_verified_once_and_an_invalid_one_always() {
        let directory = tempfile::tempdir().unwrap();
        let network = network(4);
        let committee = committee(&ledger(directory.path(), &network), &network);
        let remembering = Remembering::new(Counting::default(), &committee);
        let checks = || remembering.verifier.0.load(Relaxed);
        let good = key(1).sign(b"a");
        for _ in 0..3 {
            assert!(remembering.verify(&vote_key(1), b"a", &good));
        }
        assert_eq!(checks(), 1);
        // Only the exact combination of key, message and signature is cached.
        for (number, message, signature) in
            [(1, &b"b"[..], good), (2, b"a", good), (1, b"a", key(2).sign(b"a")), (1, b"a", Signature::ZERO)]
        {
            let before = checks();
            for times in 1..=2 {
                assert!(!remembering.verify(&vote_key(number), message, &signature));
                assert_eq!(checks(), before + times);
            }
        }
        // Signatures from outside the committee are verified but not cached.
        let before = checks();
        (0..2).for_each(|_| assert!(remembering.verify(&vote_key(9), b"a", &key(9).sign(b"a"))));
        assert_eq!(checks(), before + 2);
    }

    #[test]
    fn a_key_is_verified_alike_with_and_without_a_table() {
        let directory = tempfile::tempdir().unwrap();
        let network = network(4);
        let tables = Tables::new(&committee(&ledger(directory.path(), &network), &network));
        for (owner, signer) in [(1, 1), (2, 2), (1, 2), (9, 9), (9, 1)] {
            assert_eq!(tables.verify(&vote_key(owner), b"a", &key(signer).sign(b"a")), owner == signer);
        }
        assert_eq!(tables.0.values().filter(|table| table.get().is_some()).count(), 2);
    }

    #[test]
    fn a_busy_signer_evicts_only_its_own_signatures() {
        let directory = tempfile::tempdir().unwrap();
        let network = network(4);
        let committee = committee(&ledger(directory.path(), &network), &network);
        let remembering = Remembering::new(Counting::default(), &committee);
        let say = |number: u8, count: usize| {
            let message = count.to_be_bytes();
            assert!(remembering.verify(&vote_key(number), &message, &key(number).sign(&message)));
            remembering.verifier.0.load(Relaxed)
        };
        say(2, 0);
        (0..3 * REMEMBERED).for_each(|count| _ = say(1, count));
        let held = remembering.good[&vote_key(1)].lock();
        assert!(held.newer.len() <= REMEMBERED && held.older.len() <= REMEMBERED);
        drop(held);
        let checks = remembering.verifier.0.load(Relaxed);
        assert_eq!(say(2, 0), checks, "the other signer's signature should still be cached");
        assert_eq!(say(1, 2 * REMEMBERED), checks, "the newest signatures should still be cached");
        assert_eq!(say(1, 0), checks + 1, "the oldest signatures should have been evicted");
    }
}
