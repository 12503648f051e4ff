//! Signs all batches of a run in advance.

use std::ops::Range;

use bytes::Bytes;
use ledger_types::hash::sha256;
use ledger_types::limits::TRANSACTIONS_PER_BATCH;
use ledger_types::proto::client as proto;
use ledger_types::{BatchId, PrivateKey, TransactionId};
use prost::Message as _;
use serde_json::json;
use txfamilies::container::{Identifier, Value, row_address_beside};
use txfamilies::{UnsignedTransaction, batch_of, bgt, intkey};

use super::options::{FamilyName, Options};
use crate::load::key;
use crate::processors::{address, tally};
use crate::random::Random;

/// Batches that create accounts are as large as allowed, so that setup is fast.
const ACCOUNTS_PER_BATCH: u32 = TRANSACTIONS_PER_BATCH as u32;
/// A call costs so much fuel that a full batch would be rejected.
const CALLS_PER_BATCH: u32 = 100;
/// The initial balance of an account.
const FIRST_VALUE: u32 = 1_000_000;

/// A signed batch, ready to be posted.
#[derive(Clone, Debug)]
pub(super) struct Prepared {
    pub(super) id: BatchId,
    pub(super) transactions: Vec<TransactionId>,
    /// An encoded batch list that contains only this batch.
    pub(super) body: Bytes,
}

/// The accounts, keys and parameters of one run.
pub(super) struct Workload {
    signers: Vec<PrivateKey>,
    /// The signers' public keys, in hex.
    owners: Vec<String>,
    family: FamilyName,
    accounts: u32,
    batch_size: u32,
    hot_share: u8,
    payload_bytes: usize,
    /// The seed for random choices.
    seed: u64,
    /// The seed for the accounts' names and keys. It equals `seed`, unless this run reuses the accounts of an earlier
    /// run. In that case it is the earlier run's seed.
    accounts_seed: u64,
}

/// The keys that sign for the accounts of this seed.
pub fn signers(options: &Options, seed: u64) -> Vec<PrivateKey> {
    (0..options.signers).map(|number| key(options.curve.into(), &format!("load {seed} {number}"))).collect()
}

impl Workload {
    pub(super) fn new(options: &Options, seed: u64) -> Self {
        let accounts_seed = options.accounts_of.unwrap_or(seed);
        let signers = signers(options, accounts_seed);
        Self {
            owners: signers.iter().map(|signer| signer.public_key().to_string()).collect(),
            signers,
            family: options.family,
            accounts: options.accounts,
            batch_size: options.batch_size,
            hot_share: options.hot_share,
            payload_bytes: options.payload_bytes.unwrap_or_default() as usize,
            seed,
            accounts_seed,
        }
    }

    /// Signs the batches that create the given accounts.
    pub(super) fn sign_accounts(&self, accounts: Range<u32>) -> Vec<Prepared> {
        let size = match self.family {
            FamilyName::Busy => 1,
            FamilyName::Token | FamilyName::Assets => CALLS_PER_BATCH,
            _ => ACCOUNTS_PER_BATCH,
        };
        let count = (accounts.end - accounts.start).div_ceil(size);
        in_parallel(count.into(), |batch| {
            let batches = u32::try_from(batch).expect("invariant: the batch index fits in u32");
            let first = accounts.start + batches * size;
            let accounts = first..accounts.end.min(first + size);
            let openings: Vec<_> = accounts.map(|account| (account, self.opening(account))).collect();
            self.sign(batch, &openings)
        })
    }

    /// Signs batches that update existing accounts.
    pub(super) fn sign_changes(&self, batches: u64) -> Vec<Prepared> {
        in_parallel(batches, |batch| {
            let mut random = Random::new(self.seed ^ batch.wrapping_mul(0x9e37_79b9_7f4a_7c15));
            let changes = (0..self.batch_size).map(|index| {
                let account = self.choose(&mut random);
                (account, self.change(account).with_nonce(format!("{:x}-{batch}-{index}", self.seed)))
            });
            self.sign(batch, &changes.collect::<Vec<_>>())
        })
    }

    fn choose(&self, random: &mut Random) -> u32 {
        if random.below(0..100) < self.hot_share.into() {
            return 0;
        }
        u32::try_from(random.below(0..self.accounts.into()))
            .expect("invariant: the account count fits in u32")
    }

    /// The name of an account. It depends on the seed, so runs do not share accounts by accident.
    fn name(&self, account: u32) -> String {
        format!("{:08x}-{account}", Random::new(self.accounts_seed).draw() as u32)
    }

    fn opening(&self, account: u32) -> UnsignedTransaction {
        let name = self.name(account);
        let value = FIRST_VALUE;
        match self.family {
            FamilyName::Intkey => intkey::Payload { verb: intkey::Verb::Set, name, value }.transaction(),
            FamilyName::Bgt => bgt::Payload { verb: bgt::Verb::Set, name, value }.transaction(),
            FamilyName::Tally => tally(&name),
            FamilyName::Busy => busy(&name),
            FamilyName::Token => self.transfer(account),
            FamilyName::Assets => call("assets", "assets", &[&name], &json!({"create": {"id": name}})),
        }
    }

    fn change(&self, account: u32) -> UnsignedTransaction {
        let name = self.name(account);
        let value = 1;
        let mut change = match self.family {
            FamilyName::Intkey => intkey::Payload { verb: intkey::Verb::Inc, name, value }.transaction(),
            FamilyName::Bgt => bgt::Payload { verb: bgt::Verb::Inc, name, value }.transaction(),
            // Their payloads are no CBOR maps, and cannot be padded.
            FamilyName::Tally => return tally(&name),
            FamilyName::Busy => return busy(&name),
            FamilyName::Token => return self.transfer(account),
            FamilyName::Assets => {
                return call(
                    "assets",
                    "assets",
                    &[&name],
                    &json!({"update": {"ids": [name], "value": "10.25"}}),
                );
            }
        };
        change.payload = padded(change.payload, self.payload_bytes);
        change
    }

    /// The account's owner pays it one token.
    fn transfer(&self, account: u32) -> UnsignedTransaction {
        let from = &self.owners[account as usize % self.owners.len()];
        let to = sha256(&[self.name(account).as_bytes()]).to_string();
        call("token", "token_wallets", &[from, &to], &json!({"transfer": {"to": to, "amount": 1}}))
    }

    /// Signs each transaction with the key of its account's owner. The batch's own signing key is chosen round-robin.
    fn sign(&self, batch: u64, transactions: &[(u32, UnsignedTransaction)]) -> Prepared {
        let signer = |number: u64| &self.signers[number as usize % self.signers.len()];
        let batcher = signer(batch);
        let public = batcher.public_key();
        let signed = transactions.iter().map(|(account, it)| it.sign(signer((*account).into()), &public));
        Prepared::of(batch_of(batcher, signed.collect()))
    }
}

impl Prepared {
    fn of(batch: proto::Batch) -> Self {
        let ours = "invariant: the id is a valid signature";
        let ids = batch.transactions.iter().map(|it| it.header_signature.parse().expect(ours));
        let id = batch.header_signature.parse().expect(ours);
        let transactions = ids.collect();
        let list = proto::BatchList { batches: vec![batch], ..proto::BatchList::default() };
        Self { id, transactions, body: list.encode_to_vec().into() }
    }
}

/// A call that declares only the rows with these keys, and reads the table's definition.
fn call(contract: &str, table: &str, keys: &[&str], payload: &serde_json::Value) -> UnsignedTransaction {
    let table: Identifier = table.parse().expect("invariant: the name is valid");
    let mut first = table.address();
    // The byte after the container's prefix is 1 for the rows of the first container of a name.
    first.0[table.prefix().to_string().len() / 2] = 1;
    let rows =
        Vec::from_iter(keys.iter().map(|key| row_address_beside(first, &[Value::Text((*key).to_owned())])));
    let mut call = UnsignedTransaction::new(contract, "1.0", &rows, payload.to_string().into());
    call.inputs.push(table.address().to_string());
    call
}

/// It declares the contract's namespace, as a library does.
fn busy(account: &str) -> UnsignedTransaction {
    let address = address("busy", account);
    let namespace = vec![address.prefix(3).to_string()];
    let call = UnsignedTransaction::new("busy", "1.0", &[], address.0.to_vec());
    UnsignedTransaction { inputs: namespace.clone(), outputs: namespace, ..call }
}

/// Pads a payload, which is a CBOR map, to exactly `bytes` bytes by adding an entry. Returns the map unchanged if even
/// an empty entry would make it too long.
fn padded(map: Bytes, bytes: usize) -> Bytes {
    /// CBOR for the map key `Pad`, followed by the header of a byte string with a four-byte length field.
    const ENTRY: [u8; 5] = [0x63, b'P', b'a', b'd', 0x5a];
    let Some(padding) = bytes.checked_sub(map.len() + ENTRY.len() + size_of::<u32>()) else { return map };
    let mut longer = map.to_vec();
    longer[0] += 1;
    longer.extend(ENTRY);
    longer.extend(u32::try_from(padding).expect("invariant: a payload is below 4 GiB").to_be_bytes());
    longer.resize(bytes, b'.');
    longer.into()
}

/// Creates the batches `0..count` in parallel, using all CPU cores.
fn in_parallel(count: u64, make: impl Fn(u64) -> Prepared + Sync) -> Vec<Prepared> {
    let threads = std::thread::available_parallelism().map_or(1, |threads| threads.get() as u64);
    let share = count.div_ceil(threads).max(1);
    std::thread::scope(|scope| {
        let make = &make;
        let parts =
            (0..count).step_by(usize::try_from(share).expect("invariant: the chunk size fits in usize"));
        let parts = parts
            .map(|from| scope.spawn(move || (from..count.min(from + share)).map(make).collect::<Vec<_>>()));
        let parts: Vec<_> = parts.collect();
        parts.into_iter().flat_map(|part| part.join().expect("a signing thread should not panic")).collect()
    })
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use bytes::Bytes;
    use clap::Parser as _;
    use ledger_types::proto::client as proto;
    use ledger_types::{Batch, Transaction};
    use prost::Message as _;
    use txfamilies::{MemoryContext, registry};

    use super::{Options, Prepared, Workload};

    fn batch(prepared: &Prepared) -> Batch {
        let list = proto::BatchList::decode(prepared.body.clone()).unwrap();
        let [message] = <[proto::Batch; 1]>::try_from(list.batches).unwrap();
        let batch = Batch::from_proto(message).unwrap().verify().unwrap().into_inner();
        assert_eq!(batch.id, prepared.id);
        assert!(batch.transactions.iter().map(|it| it.id).eq(prepared.transactions.iter().copied()));
        batch
    }

    fn workload(words: &str) -> Workload {
        let words = ["load"].into_iter().chain(words.split_whitespace());
        let options = Options::parse_from(words);
        Workload::new(&options, options.seed.unwrap_or(7))
    }

    #[test]
    fn every_transaction_is_valid_and_new() {
        for words in [
            "--accounts 150 --batch-size 3 --curve secp256k1",
            "--accounts 2100 --batch-size 20 --family bgt --hot-share 50 --payload-bytes 1000",
        ] {
            let load = workload(words);
            let mut context = MemoryContext::new(0);
            let mut seen = BTreeSet::new();
            // Another run that uses the same accounts.
            let later = workload(&format!("{words} --accounts-of 7 --seed 8"));
            let accounts = [load.sign_accounts(0..100), load.sign_accounts(100..load.accounts)].concat();
            for prepared in [accounts, load.sign_changes(10), later.sign_changes(10)].iter().flatten() {
                for transaction in &batch(prepared).transactions {
                    context.apply(&registry(), transaction).unwrap();
                    assert!(seen.insert(transaction.content_hash()), "{words}");
                }
            }
            assert_eq!(context.state().len(), load.accounts as usize);
        }
    }

    #[test]
    fn payloads_have_the_requested_size() {
        for (bytes, expected) in [(1, 30..60), (100, 100..101), (10_000, 10_000..10_001)] {
            let load = workload(&format!("--payload-bytes {bytes}"));
            let changes = load.sign_changes(1);
            let size = batch(&changes[0]).transactions[0].payload.len();
            assert!(expected.contains(&size), "{bytes} {size}");
        }
    }

    #[test]
    fn the_hot_account_gets_its_share() {
        let payloads = |words: &str| -> Vec<Bytes> {
            let changes = workload(words).sign_changes(20);
            let payload = |it: Transaction| it.payload;
            changes.iter().flat_map(|it| batch(it).transactions.into_iter().map(payload)).collect()
        };
        let most = |payloads: Vec<Bytes>| {
            let distinct: BTreeSet<_> = payloads.iter().collect();
            distinct.iter().map(|one| payloads.iter().filter(|it| it == one).count()).max().unwrap()
        };
        let none = "--batch-size 50 --accounts 1000";
        let third = "--batch-size 50 --accounts 1000 --hot-share 33";
        assert!(most(payloads(none)) < 20, "no account should be hot");
        assert!(
            (250..420).contains(&most(payloads(third))),
            "the hot account should get about a third of the load"
        );
    }
}
