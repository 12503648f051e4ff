//! A seeded load under protocol 4 in which batches conflict, are rejected and reach limits. It has contracts with and
//! without tables, users, duplicates and dependencies.

use ledger_types::contract::{self, ContractSetting};
use ledger_types::proto::client as proto;
use ledger_types::signature::Curve;
use ledger_types::{NetworkId, PrivateKey};
use txfamilies::container::{self, TableOptions, TableSchema};
use txfamilies::settings::propose;
use txfamilies::{UnsignedTransaction, batch_of, code, sign_batch, user};

use crate::load::{dec, inc, key, set};
use crate::notes::{NOTES, call, definition, module, note};
use crate::processors::address;
use crate::random::Random;
use crate::tables::{columns, name, put};
use crate::users::{enrolment, terms};

/// It uses up its fuel at once.
const BURNER: &str = r#"(module (memory 1) (func (export "apply") (drop (memory.grow (i32.const -1)))))"#;
const TABLES: &str = include_str!("../vectors/protocol-4/tables.wat");
const ROWS: u64 = 20;

pub struct MixedCalls {
    random: Random,
    network: NetworkId,
    admin: PrivateKey,
    users: Vec<PrivateKey>,
    /// On a network, a batch whose dependency was rejected waits for long.
    pub has_dependencies: bool,
    count: u64,
    recent: Option<proto::Transaction>,
}

impl MixedCalls {
    /// `admin` must be the only voter.
    pub fn new(seed: u64, network: NetworkId, admin: PrivateKey) -> Self {
        let users = (0..4).map(|number| key(Curve::Ed25519, &format!("mixed {number}"))).collect();
        Self {
            random: Random::new(seed),
            network,
            admin,
            users,
            has_dependencies: true,
            count: 0,
            recent: None,
        }
    }

    /// The batches to commit first, one after the other.
    pub fn setup(&self) -> Vec<proto::Batch> {
        let mut transactions = Vec::new();
        for (name, text, fuel) in
            [("notes", NOTES, 200_000), ("rows", TABLES, 1_000_000), ("burner", BURNER, 100_000_000)]
        {
            let module = module(text);
            let mut setting = ContractSetting::from(contract::Contract { fuel, ..definition(name, &module) });
            setting.tables.names.extend((name == "rows").then(|| "t".to_owned()));
            transactions.extend([
                code::parts(&module).remove(0).1,
                propose(&contract::key(name), &setting.to_json(), ""),
            ]);
        }
        let writers =
            [format!("member:{}:teller", self.admin.public_key()).parse().unwrap()].into_iter().collect();
        transactions.push(table("desk", "k LONG, v LONG").transaction_with(&writers));
        transactions.chunks(1).map(|one| sign_batch(&self.admin, one)).collect()
    }

    pub fn next_batch(&mut self) -> proto::Batch {
        if self.random.below(0..40) == 0 {
            let change = self.change_of_user();
            let change = self.distinct(change);
            return sign_batch(&self.admin, &[change]);
        }
        // All batches have one batcher, so that a transaction can appear in several.
        let (batcher, mut transactions) = (self.users[0].clone(), Vec::new());
        for place in 0..self.random.below(1..4) {
            let mut call = self.call();
            match (self.random.below(0..20), self.recent.clone()) {
                (0, Some(recent)) if place == 0 => {
                    transactions.push(recent);
                    continue;
                }
                (1, Some(recent)) if self.has_dependencies => call.dependencies.push(recent.header_signature),
                _ => {}
            }
            let call = self.distinct(call);
            transactions
                .push(call.sign(&self.users[self.random.below(0..4) as usize], &batcher.public_key()));
        }
        self.recent = transactions.last().cloned();
        batch_of(&batcher, transactions)
    }

    fn distinct(&mut self, transaction: UnsignedTransaction) -> UnsignedTransaction {
        self.count += 1;
        transaction.with_nonce(self.count.to_string())
    }

    fn change_of_user(&mut self) -> UnsignedTransaction {
        let user = &self.users[self.random.below(0..4) as usize];
        // A guess at the record's next number, which is often wrong.
        let sequence = self.random.below(1..5);
        match sequence % 2 {
            1 => {
                let terms = terms(&user.public_key().to_string()[..8], &["teller"], None);
                enrolment((self.network, self.admin.public_key()), user, sequence, terms).transaction()
            }
            _ => user::Payload { key: user.public_key(), sequence, verb: user::Verb::Remove }.transaction(),
        }
    }

    fn call(&mut self) -> UnsignedTransaction {
        let (row, value) = (self.random.below(0..ROWS), self.random.below(0..20));
        let (key, place) = (format!("k{row}"), address("notes", &row.to_string()));
        match self.random.below(0..100) {
            0..2 => call("burner", ""),
            2..5 => note("notes", b"rld"[value as usize % 3], place, "no"),
            5..30 => note("notes", b"sagg"[value as usize % 4], place, &value.to_string()),
            30..33 => set(&key, 20),
            33..39 => inc(&key, value as u32),
            39..45 => dec(&key, value as u32),
            45..52 => put("desk", &[&[row as i64, value as i64]]),
            _ => self.call_of_table(row as u8, value as u8),
        }
    }

    /// Now and then, its declaration adds a column.
    fn call_of_table(&mut self, row: u8, value: u8) -> UnsignedTransaction {
        let added = if self.random.below(0..20) == 0 { self.random.below(1..30) } else { 0 };
        let declaration = table("t", &format!("k LONG, v{added} LONG")).encode();
        let other = self.random.below(0..ROWS) as u8;
        let change = if value < 3 { (b'd', vec![0x81, row]) } else { (b'p', vec![0x82, row, value]) };
        let steps = [(b'o', declaration), (b'g', vec![0x81, other]), change];
        let part = |(letter, bytes): (u8, Vec<u8>)| {
            [&[letter][..], &(bytes.len() as u16).to_le_bytes(), &bytes].concat()
        };
        call("rows", Vec::from_iter(steps.into_iter().flat_map(part)))
    }
}

fn table(table: &str, list: &str) -> container::Payload {
    let schema = TableSchema::new(columns(list), &[name("k")]).unwrap();
    container::Payload::new(name(table), container::Verb::Create(schema, TableOptions::default()))
}
