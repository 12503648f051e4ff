//! One transaction for each rejection that a client can cause under protocol version 1 (`dgt.protocol`). The list
//! covers rejections by the ledger and by the families, and includes the setup transactions that must be committed
//! first.

use ledger_types::proto::client as proto;
use ledger_types::proto::families::settings_payload::Action;
use ledger_types::proto::families::{SettingVote, SettingsPayload};
use ledger_types::setting::{
    APPROVAL_THRESHOLD, AUTHORIZED_KEYS, BLOCK_MAX_BYTES, MAX_BATCHES_PER_BLOCK, PROPOSALS, TOPOLOGY,
    TRANSACTION_FAMILIES,
};
use ledger_types::signature::Curve;
use ledger_types::{Address, PrivateKey};
use prost::Message as _;
use txfamilies::settings::{OPEN_PROPOSALS, proposal_id, propose, vote};
use txfamilies::{UnsignedTransaction, batch_of, bgt, intkey, sign_batch, xo};

use crate::load::{dec, inc, key, set};

/// A value for the `TRANSACTION_FAMILIES` setting. It permits the four families used here, each in its own namespace.
const ALL_FAMILIES: &str = r#"[{"family":"sawtooth_settings","version":"1.0","namespaces":["000000"]},
{"family":"intkey","version":"1.0"},{"family":"bgt","version":"1.0"},{"family":"xo","version":"1.0"}]"#;

/// A batch and its expected outcome.
pub struct Step {
    pub batch: proto::Batch,
    /// Whether the batch must be rejected.
    pub is_refused: bool,
}

/// Returns batches that must be submitted in order, one at a time. They leave the effective settings unchanged, except
/// for the list of permitted families.
pub fn steps(admin: &PrivateKey) -> Vec<Step> {
    let mut script = Script { steps: Vec::new(), admin: admin.clone(), nonce: 0 };
    script.execution();
    script.intkey();
    script.bgt();
    script.xo();
    script.settings();
    script.ballot();
    script.steps
}

/// A transaction with an arbitrary payload.
pub fn raw(family: &str, address: &Address, payload: &[u8]) -> UnsignedTransaction {
    UnsignedTransaction::new(family, "1.0", &[*address], payload.to_vec())
}

struct Script {
    steps: Vec<Step>,
    admin: PrivateKey,
    nonce: u32,
}

/// Encodes a CBOR map. The keys are text, and the values are already CBOR-encoded.
fn map(entries: &[(&str, &[u8])]) -> Vec<u8> {
    let mut bytes = vec![0xa0 + u8::try_from(entries.len()).expect("the entry count should fit in u8")];
    for (key, item) in entries {
        bytes.extend(text(key));
        bytes.extend(*item);
    }
    bytes
}

/// Encodes a short text in CBOR.
fn text(text: &str) -> Vec<u8> {
    [&[0x60 + u8::try_from(text.len()).expect("the length should fit in u8")], text.as_bytes()].concat()
}

impl Script {
    fn sign(&mut self, signer: &PrivateKey, transaction: UnsignedTransaction) -> proto::Batch {
        self.nonce += 1;
        sign_batch(signer, &[transaction.with_nonce(self.nonce.to_string())])
    }

    fn push(&mut self, batch: proto::Batch, is_refused: bool) {
        self.steps.push(Step { batch, is_refused });
    }

    fn commits(&mut self, signer: &PrivateKey, transaction: UnsignedTransaction) {
        let batch = self.sign(signer, transaction);
        self.push(batch, false);
    }

    fn refused(&mut self, signer: &PrivateKey, transaction: UnsignedTransaction) {
        let batch = self.sign(signer, transaction);
        self.push(batch, true);
    }

    fn set(&mut self, key: &str, value: &str) {
        self.commits(&self.admin.clone(), propose(key, value, ""));
    }

    fn cannot_set(&mut self, key: &str, value: &str) {
        self.refused(&self.admin.clone(), propose(key, value, ""));
    }

    fn execution(&mut self) {
        let alice = key(Curve::Ed25519, "alice");
        let transaction = set("r-a", 1);
        let changed = |change: fn(&mut UnsignedTransaction)| {
            let mut changed = transaction.clone();
            change(&mut changed);
            changed
        };
        self.refused(&alice, changed(|it| it.family_name = "weather".into()));
        self.refused(&alice, changed(|it| it.family_version = "2.0".into()));
        self.refused(&alice, changed(|it| it.inputs.push("1CF126".into())));
        self.refused(&alice, changed(|it| it.inputs.clear()));
        self.refused(&alice, changed(|it| it.outputs.clear()));
        let game = |action| xo::Payload { name: "r-gone".into(), action }.transaction();
        self.commits(&alice, game(xo::Action::Create));
        self.refused(&alice, UnsignedTransaction { outputs: Vec::new(), ..game(xo::Action::Delete) });

        let committed = self.sign(&alice, transaction.clone());
        self.push(committed.clone(), false);
        let more = inc("r-a", 1).with_nonce("more").sign(&alice, &alice.public_key());
        self.push(batch_of(&alice, vec![committed.transactions[0].clone(), more]), true);

        self.set(BLOCK_MAX_BYTES, "65536");
        self.refused(&alice, raw("intkey", &intkey::address("r-a"), &[0; 65_536]));
        self.set(BLOCK_MAX_BYTES, "8388608");
        self.set(TRANSACTION_FAMILIES, &ALL_FAMILIES.replace("\"xo\"", "\"chess\""));
        self.refused(&alice, game(xo::Action::Delete));
        self.set(TRANSACTION_FAMILIES, ALL_FAMILIES);
    }

    /// Adds the invalid payloads that intkey and bgt both reject for the same reasons.
    fn named_values(&mut self, family: &str, address: &Address) {
        let alice = key(Curve::Ed25519, "alice");
        let set = text("set");
        let name = text("r-none");
        for payload in [
            b"no CBOR".to_vec(),
            [&[0xbf][..], &map(&[("Verb", &set), ("Name", &name), ("Value", &[7])])[1..], &[0xff]].concat(),
            map(&[]),
            map(&[("Verb", &set)]),
            map(&[("Verb", &set), ("Name", &name)]),
            map(&[("Verb", &text("sell")), ("Name", &name), ("Value", &[7])]),
            map(&[("Verb", &set), ("Name", &text("123456789012345678901")), ("Value", &[7])]),
            map(&[("Verb", &set), ("Name", &name), ("Value", &[0x20])]),
        ] {
            self.refused(&alice, raw(family, address, &payload));
        }
    }

    fn intkey(&mut self) {
        let alice = key(Curve::Ed25519, "alice");
        self.named_values("intkey", &intkey::address("r-none"));
        self.commits(&alice, set("r-b", 7));
        for refused in
            [set("r-b", 8), inc("r-b", u32::MAX), dec("r-b", 8), inc("r-none", 1), dec("r-none", 1)]
        {
            self.refused(&alice, refused);
        }
    }

    fn bgt(&mut self) {
        let alice = key(Curve::Ed25519, "alice");
        let bob = key(Curve::Secp256k1, "bob");
        let wallet = |verb, value| bgt::Payload { verb, name: "r-b".into(), value }.transaction();
        let pay = |to: &str, value| wallet(bgt::Verb::Trans { to: to.to_owned() }, value);
        self.named_values("bgt", &bgt::address("r-none"));
        let without_to = map(&[("Verb", &text("trans")), ("Name", &text("r-b")), ("Value", &[7])]);
        self.refused(&alice, raw("bgt", &bgt::address("r-b"), &without_to));
        self.refused(&alice, wallet(bgt::Verb::Inc, 1));
        self.commits(&alice, wallet(bgt::Verb::Set, 7));
        self.refused(&alice, wallet(bgt::Verb::Set, 8));
        self.refused(&bob, wallet(bgt::Verb::Inc, 1));
        self.refused(&alice, wallet(bgt::Verb::Inc, u32::MAX));
        self.refused(&alice, wallet(bgt::Verb::Dec, 8));
        self.refused(&alice, pay("r-none", 1));
        self.refused(&alice, pay("r-b", 8));
    }

    fn xo(&mut self) {
        let alice = key(Curve::Ed25519, "alice");
        let bob = key(Curve::Secp256k1, "bob");
        let address = xo::address("r-game");
        for payload in [
            "r-game,create",
            ",create,",
            "a|b,create,",
            "r-game,,",
            "r-game,take,10",
            "r-game,jump,",
            "r-game,take,1",
            "r-game,delete,",
        ] {
            self.refused(&alice, raw("xo", &address, payload.as_bytes()));
        }
        let mut play = |player: &PrivateKey, action: &str, is_refused| {
            let transaction = raw("xo", &address, format!("r-game,{action}").as_bytes());
            let batch = self.sign(player, transaction);
            self.push(batch, is_refused);
        };
        play(&alice, "create,", false);
        play(&alice, "create,", true);
        play(&alice, "take,1", false);
        play(&bob, "take,1", true);
        play(&bob, "take,4", false);
        play(&bob, "take,5", true);
        play(&alice, "take,2", false);
        play(&bob, "take,5", false);
        play(&alice, "take,3", false);
        play(&bob, "take,6", true);
    }

    fn settings(&mut self) {
        let admin = self.admin.clone();
        let alice = key(Curve::Ed25519, "alice");
        let payload = |action: Action, data: Vec<u8>| {
            SettingsPayload { action: action.into(), data: data.into() }.encode_to_vec()
        };
        let with =
            |payload: Vec<u8>| UnsignedTransaction { payload: payload.into(), ..propose("a", "1", "") };
        self.refused(&alice, propose("a", "1", ""));
        self.refused(&admin, with(b"\xff".to_vec()));
        self.refused(&admin, with(payload(Action::Unset, Vec::new())));
        self.refused(&admin, with(payload(Action::Vote, SettingVote::default().encode_to_vec())));

        let one = "ab".repeat(32);
        let many =
            |count: u32| (0..count).map(|number| format!("{number:064x}")).collect::<Vec<_>>().join(",");
        for (key, value) in [
            ("", "1"),
            (PROPOSALS, ""),
            (TOPOLOGY, "{}"),
            (BLOCK_MAX_BYTES, "1"),
            (MAX_BATCHES_PER_BLOCK, "0"),
            (TRANSACTION_FAMILIES, "intkey"),
            (TRANSACTION_FAMILIES, "[]"),
            (APPROVAL_THRESHOLD, "two"),
            (APPROVAL_THRESHOLD, "0"),
            (APPROVAL_THRESHOLD, "2"),
            (AUTHORIZED_KEYS, ""),
            (AUTHORIZED_KEYS, "alice"),
            (AUTHORIZED_KEYS, &format!("{one},{one}")),
            (AUTHORIZED_KEYS, &many(101)),
        ] {
            self.cannot_set(key, value);
        }
        // This step is not rejected: protocol version 1 stores an unknown version number and otherwise ignores it.
        self.set("dgt.protocol", "7");
    }

    /// Triggers the rejections that concern voting on settings. Uses two authorized keys, both of which must approve.
    fn ballot(&mut self) {
        let admin = self.admin.clone();
        let bob = key(Curve::Secp256k1, "bob");
        let [one, both] = [vec![&admin], vec![&admin, &bob]]
            .map(|keys| keys.iter().map(|key| key.public_key().to_string()).collect::<Vec<_>>().join(","));
        self.set(AUTHORIZED_KEYS, &both);
        self.set(APPROVAL_THRESHOLD, "2");
        self.cannot_set(AUTHORIZED_KEYS, &one);

        let open: Vec<_> = (0..OPEN_PROPOSALS).map(|number| propose("a", "1", &number.to_string())).collect();
        self.push(sign_batch(&admin, &open), false);
        self.cannot_set("a", "2");
        self.refused(&admin, propose("a", "1", "0"));
        let id = proposal_id("a", "1", "0");
        self.refused(&admin, vote("a", &"0".repeat(64), true));
        self.refused(&admin, vote("a", &id, true));
        // Bob votes against every proposal, so that none stays open.
        let votes = (0..OPEN_PROPOSALS).map(|number| proposal_id("a", "1", &number.to_string()));
        let votes: Vec<_> = votes.map(|id| vote("a", &id, false)).collect();
        self.push(sign_batch(&bob, &votes), false);

        for (key, value) in [(APPROVAL_THRESHOLD, "1"), (AUTHORIZED_KEYS, one.as_str())] {
            self.set(key, value);
            if key == APPROVAL_THRESHOLD {
                self.commits(&bob, vote(key, &proposal_id(key, value, ""), true));
            }
        }
    }
}
