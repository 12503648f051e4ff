//! An in-memory network, with shorthands for writing commands. Keys are identified by number. Transactions are not
//! signed, because signatures are checked by the ledger, not by the family.

use std::sync::LazyLock;

use bytes::Bytes;
use data_encoding::HEXLOWER;
use ledger_types::family::Context as _;
use ledger_types::hash::sha512;
use ledger_types::proto::client as proto;
use ledger_types::setting::{APPROVAL_THRESHOLD, AUTHORIZED_KEYS, DEC_FAUCET, PROTOCOL};
use ledger_types::{AddressPrefix, PublicKey, Transaction, TransactionId};
use prost::Message as _;
use txfamilies::dec::{
    Account, AccountId, Charter, CoinDetails, Command, DecRecord, Label, NAMESPACE, Order, Payload,
    RecordKind, RecordName, Reuse, Signers, TransferRecord, Violation,
};
use txfamilies::{MemoryContext, UnsignedTransaction, registry, settings};

/// Three keys that serve as the voters, the issuers and the consortium's signers. In each role, two of the three must
/// approve.
pub(super) const BANKS: [u8; 3] = [0, 1, 2];
pub(super) const CONSORTIUM: u8 = 3;
pub(super) const ADMIN: u8 = 4;
pub(super) const ALICE: u8 = 5;
pub(super) const BOB: u8 = 6;
pub(super) const MALLORY: u8 = 7;
pub(super) const KEYS: u8 = 8;
pub(super) const DAY_MS: u64 = 86_400_000;

static IDENTITIES: LazyLock<Vec<(PublicKey, AccountId)>> = LazyLock::new(|| {
    (0..KEYS)
        .map(|number| crate::key(number).public_key())
        .map(|key| (key, AccountId::of_key(&key)))
        .collect()
});

pub(super) fn public(key: u8) -> PublicKey {
    IDENTITIES[usize::from(key)].0
}

pub(super) fn id(key: u8) -> AccountId {
    IDENTITIES[usize::from(key)].1
}

pub(super) fn key_of(account: AccountId) -> u8 {
    (0..KEYS).find(|key| id(*key) == account).unwrap()
}

pub(super) fn label(text: &str) -> Label {
    text.parse().unwrap()
}

pub(super) fn signers(needed: usize, keys: &[u8]) -> Signers {
    Signers { needed, members: keys.iter().copied().map(id).collect() }
}

pub(super) fn pay(to: u8, coins: u64) -> Order {
    Order::Pay { to: id(to), amount: coins.into(), purchase: None }
}

pub(super) fn charter() -> Charter {
    Charter {
        name: label("DEC"),
        total: 100_000.into(),
        decimals: 2,
        foundation_share: 20.into(),
        minting_share: 30.into(),
        burns: 3,
        admin: id(ADMIN),
        issuers: signers(2, &BANKS),
        consortium: id(CONSORTIUM),
        signers: signers(2, &BANKS),
        limit: 0.into(),
        spend_period: 0,
        details: CoinDetails::default(),
    }
}

/// What a transaction asks of its transfer id.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum IdUse {
    /// Nothing, like released clients. The id enters the account's list.
    Listed,
    RecordOnly,
    Once,
}

impl IdUse {
    pub(super) const ALL: [Self; 3] = [Self::Listed, Self::RecordOnly, Self::Once];

    pub(super) fn transaction(self, payload: &Payload, signer: AccountId) -> UnsignedTransaction {
        match self {
            Self::Listed => payload.transaction(signer),
            Self::RecordOnly => payload.recorded_transaction(signer, Reuse::AfterAWeek),
            Self::Once => payload.recorded_transaction(signer, Reuse::Never),
        }
    }
}

#[derive(Clone)]
pub(super) struct World {
    pub(super) context: MemoryContext,
    pub(super) now_ms: u64,
    transactions: u64,
}

impl World {
    /// A network in which the coin has not been issued yet. The faucet is limited to 1,000 coins per request.
    pub(super) fn new() -> Self {
        let voters = BANKS.map(|bank| public(bank).to_string()).join(",");
        Self::with(public(0), [(AUTHORIZED_KEYS, &voters), (DEC_FAUCET, "1000"), (APPROVAL_THRESHOLD, "2")])
    }

    pub(super) fn with(voter: PublicKey, [keys, faucet, threshold]: [(&str, &str); 3]) -> Self {
        let mut world = Self { context: MemoryContext::new(0), now_ms: 20_000 * DAY_MS, transactions: 0 };
        for (key, value) in [keys, (PROTOCOL, "2"), faucet, threshold] {
            world.apply(voter, settings::propose(key, value, "")).unwrap();
        }
        world.context.begin_block().unwrap();
        world
    }

    /// A network in which the coin has been issued. Alice and the consortium have 100 coins each.
    pub(super) fn funded() -> Self {
        let mut world = Self::new();
        world.vote(&Command::Emission(Box::new(charter())));
        for account in [ALICE, CONSORTIUM] {
            world.key(ALICE, Command::Faucet { to: id(account), amount: 100.into() }).commits();
        }
        world
    }

    pub(super) fn funded_under(protocol: u64) -> Self {
        let mut world = Self::funded();
        world.adopt(protocol);
        world
    }

    /// Two banks vote for each protocol up to this one.
    pub(super) fn adopt(&mut self, protocol: u64) {
        self.adopt_by([public(0), public(1)], protocol);
    }

    pub(super) fn adopt_by(&mut self, [proposer, voter]: [PublicKey; 2], protocol: u64) {
        for next in self.context.protocol().number() + 1..=protocol {
            let next = next.to_string();
            let proposal = settings::proposal_id(PROTOCOL, &next, "");
            self.apply(proposer, settings::propose(PROTOCOL, &next, "")).unwrap();
            self.apply(voter, settings::vote(PROTOCOL, &proposal, true)).unwrap();
            self.context.begin_block().unwrap();
        }
        assert_eq!(self.context.protocol().number(), protocol);
    }

    pub(super) fn vote(&mut self, command: &Command) {
        BANKS[..2].iter().for_each(|voter| self.key(*voter, command.clone()).commits());
    }

    /// Prepares a command with `key` as the signer and the current time as the timestamp.
    pub(super) fn key(&mut self, key: u8, command: impl Into<Command>) -> Attempt<'_> {
        let payload = Payload::new(command, self.now_ms);
        self.post(key, &payload)
    }

    pub(super) fn post(&mut self, key: u8, payload: &Payload) -> Attempt<'_> {
        Attempt { world: self, key, payload: payload.clone(), id_use: IdUse::Listed }
    }

    pub(super) fn apply(&mut self, signer: PublicKey, unsigned: UnsignedTransaction) -> Result<(), String> {
        let header = proto::TransactionHeader {
            family_name: unsigned.family_name,
            family_version: unsigned.family_version,
            inputs: unsigned.inputs,
            outputs: unsigned.outputs,
            payload_sha512: HEXLOWER.encode(&sha512(&[&unsigned.payload])),
            signer_public_key: signer.to_string(),
            ..proto::TransactionHeader::default()
        };
        self.transactions += 1;
        let transaction =
            Transaction::from_parts(self.last_id(), header.encode_to_vec().into(), unsigned.payload);
        self.context.set_block_time_ms(self.now_ms);
        self.context.apply(&registry(), &transaction.unwrap()).map_err(|error| error.to_string())
    }

    pub(super) fn last_id(&self) -> TransactionId {
        TransactionId(sha512(&[&self.transactions.to_be_bytes()]))
    }

    /// All state values in the `dec` namespace.
    pub(super) fn values(&self) -> impl Iterator<Item = &Bytes> {
        let namespace: AddressPrefix = NAMESPACE.parse().unwrap();
        self.context
            .state()
            .iter()
            .filter(move |(address, _)| namespace.covers(address))
            .map(|(_, value)| value)
    }

    pub(super) fn record<T: RecordKind>(&self, name: &RecordName) -> Option<T> {
        self.context.state().get(&name.address()).map(|value| DecRecord::decode_as(value).unwrap())
    }

    pub(super) fn transfer(&self, account: AccountId, tid: &str) -> Option<TransferRecord> {
        let value = self.context.state().get(&TransferRecord::address(account, &label(tid)))?;
        Some(TransferRecord::decode(value).unwrap())
    }

    /// An account's balance, which must be a whole number of coins.
    pub(super) fn coins(&self, key: u8) -> u64 {
        let account = self.record::<Account>(&RecordName::Account(id(key)));
        account.map_or(0, |account| account.amount(account.balance).units(0).unwrap())
    }
}

#[must_use]
pub(super) struct Attempt<'a> {
    world: &'a mut World,
    key: u8,
    pub(super) payload: Payload,
    id_use: IdUse,
}

impl Attempt<'_> {
    pub(super) fn by(mut self, account: u8) -> Self {
        self.payload.by = Some(id(account));
        self
    }

    pub(super) fn tid(mut self, tid: &str) -> Self {
        self.payload.tid = Some(label(tid));
        self
    }

    pub(super) fn with(self, id_use: IdUse) -> Self {
        Self { id_use, ..self }
    }

    pub(super) fn outcome(self) -> Result<(), String> {
        self.world.apply(public(self.key), self.id_use.transaction(&self.payload, id(self.key)))
    }

    #[track_caller]
    pub(super) fn commits(self) {
        assert_eq!(self.outcome(), Ok(()));
    }

    #[track_caller]
    pub(super) fn breaks(self, rule: &Violation) {
        assert_eq!(self.outcome(), Err(rule.to_string()));
    }
}
