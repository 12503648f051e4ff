//! The block of a relaunch. R1 and R2 are the invariants of SPEC 3.21.

use std::collections::BTreeMap;
use std::slice::from_ref;
use std::sync::Arc;

use bytes::Bytes;
use dgt::relaunch::{Prepared, RelaunchFailure, Relaunching};
use genesis::{NetworkFile, NetworkSettings};
use ledger::backup::{VerifyOptions, verify};
use ledger::execute::{ProposedEntry, Unhurried};
use ledger::state::StateQuery;
use ledger::{Ledger, LedgerError, OpenOptions, roots};
use ledger_types::block::RejectionReason;
use ledger_types::identity::ALLOWED_KEYS;
use ledger_types::processor::NoProcessors;
use ledger_types::proto::client as proto;
use ledger_types::proto::families::policy::EntryType::DenyKey;
use ledger_types::topology::{Cluster, NetKey, TopologyError, Validator};
use ledger_types::{
    Address, Block, BlockHeader, Entry, Lineage, Protocol, Rollback, Topology, block_info, nonce, setting,
};
use tests::load::{batch, signed_by};
use tests::node::copy_files;
use txfamilies::relaunch::{Relaunch, RelaunchError};
use txfamilies::settings::{proposal_id, propose, vote};
use txfamilies::topology::{Declaration, Membership};
use txfamilies::{UnsignedTransaction, describe, identity};

use super::chain::{Chain, network_with, verified, vote_key};
use super::members::{named, public};

/// In the order of the setting, which is not that of their keys.
const MEMBERS: [&str; 4] = ["alpha", "beta", "gamma", "delta"];
const VECTOR: &str = include_str!("../../vectors/relaunch.txt");

struct Site {
    chain: Chain,
    network: NetworkFile,
}

impl Site {
    /// Four members, of which two decide, and one cluster whose delegates are `c` and `d`.
    fn new(protocol: u64) -> Self {
        Self::with_clusters(protocol, &[&["a", "b", "c", "d"]])
    }

    fn with_clusters(protocol: u64, clusters: &[&[&str]]) -> Self {
        let validator = |name: &&str| Validator {
            name: (*name).to_owned(),
            vote_key: vote_key(name),
            net_key: NetKey(vote_key(&format!("net of {name}")).0),
            delegate: !["a", "b"].contains(name),
        };
        let cluster = |(number, names): (usize, &&[&str])| Cluster {
            name: format!("site{number}"),
            validators: names.iter().map(validator).collect(),
        };
        let lone = network_with(Some(protocol), &[]).unwrap();
        let settings = NetworkSettings {
            authorized_keys: MEMBERS.map(public).into(),
            approval_threshold: 2,
            other: [(ALLOWED_KEYS.to_owned(), public("delta").to_string())].into(),
            ..lone.settings().clone()
        };
        let clusters = clusters.iter().enumerate().map(cluster).collect();
        let network = NetworkFile::new("banks", lone.time_ms(), settings, clusters).unwrap();
        Self { chain: Chain::of(&network), network }
    }

    /// A site that is rolled back to a block with something of everything that a relaunch changes.
    fn with_history(protocol: u64) -> Self {
        let mut site = Self::new(protocol);
        site.decide(["gamma", "delta"], block_info::SETTING, block_info::NAME);
        site.decide(["gamma", "delta"], setting::TOPOLOGY, r#"{"changes": [{"do": "remove", "name": "a"}]}"#);
        site.commit("gamma", propose("open.one", "1", ""));
        site.commit("alpha", propose("open.two", "2", ""));
        for name in ["a", "b", "c"] {
            site.commit(name, Declaration::Address(format!("old-{name}.example:8800")).transaction());
        }
        site.chain.commit(&[batch("a payment")]);
        site.chain.roll_back();
        site
    }

    fn lineage(&self) -> Lineage {
        self.chain.options().genesis.lineage
    }

    /// The reason if the transaction is rejected.
    fn send(&mut self, signer: &str, transaction: UnsignedTransaction) -> Option<String> {
        let nonce = nonce::naming(self.lineage().current(), self.chain.head().height);
        let batch = signed_by(signer, &[transaction.with_nonce(nonce)]);
        self.chain.commit(from_ref(&batch));
        self.chain.rejection(&batch).map(|rejection| rejection.message)
    }

    #[track_caller]
    fn commit(&mut self, signer: &str, transaction: UnsignedTransaction) {
        assert_eq!(self.send(signer, transaction), None);
    }

    #[track_caller]
    fn decide(&mut self, [proposer, voter]: [&str; 2], key: &str, value: &str) {
        self.commit(proposer, propose(key, value, ""));
        self.commit(voter, vote(key, &proposal_id(key, value, ""), true));
    }

    fn open(&mut self) -> Result<Relaunching, RelaunchFailure> {
        self.chain.close();
        Relaunching::open(self.chain.options(), &self.network.genesis().unwrap())
    }

    /// Leaves the chain closed.
    fn prepare(&mut self, relaunch: &Relaunch) -> Result<Prepared, RelaunchFailure> {
        self.open()?.prepare(relaunch)
    }

    /// All steps but the last. Leaves the chain closed.
    fn append(&mut self, relaunch: &Relaunch) -> Prepared {
        let relaunching = self.open().unwrap();
        let prepared = relaunching.prepare(relaunch).unwrap();
        if !prepared.is_named {
            self.chain.tell(prepared.rollback);
        }
        relaunching.append(&prepared, &self.lineage()).unwrap();
        prepared
    }

    fn relaunch(&mut self, relaunch: &Relaunch) -> Prepared {
        let prepared = self.append(relaunch);
        self.chain.complete(prepared.rollback);
        assert_eq!((self.chain.head().id, self.lineage()), (prepared.block.id(), prepared.lineage.clone()));
        prepared
    }

    fn setting(&self, key: &str) -> Option<String> {
        setting::value_of(key, &self.chain.state(&setting::address(key).to_string())?)
    }

    fn membership(&self) -> Membership {
        Membership::decode(&self.chain.state(&setting::address(setting::TOPOLOGY).to_string()).unwrap())
            .unwrap()
    }

    fn state_at(&self, height: u64) -> BTreeMap<Address, Bytes> {
        let all =
            StateQuery { prefix: "".parse().unwrap(), height, start: None, reverse: false, limit: 1_000 };
        self.chain.reader().state_range(&all).unwrap().into_iter().collect()
    }

    /// Rebuilds the derived stores, and verifies all stores with nothing but the lineage in the block store.
    fn check_replays(&mut self) {
        let (head, state) = (self.chain.head(), self.state_at(self.chain.head().height));
        self.chain.rebuild();
        assert_eq!((self.chain.head(), self.state_at(head.height)), (head, state));
        self.chain.close();
        let OpenOptions { directory, registry, .. } = self.chain.options();
        let options =
            VerifyOptions { directory, genesis: None, certificates: None, registry: Some(registry) };
        assert_eq!(verify(&options, &mut |_, _, _| {}).unwrap().executed_height, Some(head.height));
        self.chain.reopen();
    }

    /// A new node with this lineage, which has copied the blocks up to the head.
    fn copy_under(&self, lineage: Lineage) -> (Ledger, tempfile::TempDir) {
        let folder = tempfile::TempDir::new().unwrap();
        let mut options = OpenOptions { directory: folder.path().join("data"), ..self.chain.options() };
        options.genesis.lineage = lineage;
        let ledger = Ledger::open(&options).unwrap();
        let reader = self.chain.reader();
        let blocks: Vec<_> =
            (1..=reader.head().height).map(|height| reader.block(height).unwrap().unwrap()).collect();
        ledger.append(&blocks, |_| {}).unwrap();
        (ledger, folder)
    }
}

fn staying(validators: &[&str], members: &[&str], threshold: usize) -> Relaunch {
    Relaunch {
        validators: validators.iter().map(|name| (*name).to_owned()).collect(),
        members: members.iter().map(|name| public(name)).collect(),
        threshold,
        addresses: BTreeMap::new(),
    }
}

fn moving(name: &str, address: &str) -> Relaunch {
    Relaunch {
        addresses: [(name.to_owned(), address.to_owned())].into(),
        ..staying(&["a", "b"], &["alpha", "beta"], 2)
    }
}

fn two_stay() -> Relaunch {
    moving("b", "new-b.example:8800")
}

fn record_of(header: &BlockHeader) -> Rollback {
    Rollback { height: header.height, block: header.id() }
}

fn names(committee: &Topology) -> Vec<String> {
    committee.validators().map(|(id, validator)| format!("{} at {id}", validator.name)).collect()
}

#[test]
fn the_block_is_frozen_under_every_released_protocol() {
    let mut lines = vec![format!("payload {}", String::from_utf8(two_stay().encode()).unwrap())];
    for protocol in 3..=7 {
        let Prepared { block, lineage, .. } = Site::with_history(protocol).prepare(&two_stay()).unwrap();
        lines.push(format!("protocol {protocol} block {} network {}", block.id(), lineage.current()));
    }
    let frozen: Vec<&str> = VECTOR.lines().filter(|line| !line.starts_with('#')).collect();
    assert!(
        frozen == lines,
        "the block of a relaunch is frozen, but the vector is now:\n{}",
        lines.join("\n")
    );
}

#[test]
fn r2_it_replaces_committee_and_voters_and_writes_only_settings() {
    for protocol in [3, Protocol::NEWEST.number()] {
        let mut site = Site::with_history(protocol);
        let parent = site.chain.header();
        let Prepared { block, consequences, .. } = site.relaunch(&two_stay());
        let header = &block.header;
        assert_eq!((header.view, header.time_ms), (parent.view + 1, parent.time_ms + 1));
        assert_eq!(Relaunch::in_block(&block), Some(two_stay()));

        let membership = site.membership();
        assert_eq!(names(&membership.committee), ["a at c1-1", "b at c1-2"]);
        assert_eq!(header.next_cfg_hash, Some(membership.committee.cfg_hash()));
        assert_eq!(membership.committee.check_delegates(), Ok(()));
        assert_eq!(
            Vec::from_iter(membership.addresses.values()),
            ["old-a.example:8800", "new-b.example:8800"]
        );
        assert_eq!(membership.agreed, []);
        assert_eq!(
            site.setting(setting::AUTHORIZED_KEYS),
            Some(format!("{},{}", public("alpha"), public("beta")))
        );
        assert_eq!(site.setting(setting::PROPOSALS).as_deref(), Some(""));
        assert_eq!(
            (consequences.committee, consequences.addresses),
            (membership.committee, membership.addresses)
        );
        assert_eq!(consequences.new_delegates, ["a"]);
        assert_eq!(consequences.removed_members, ["gamma", "delta"].map(public));
        assert_eq!((consequences.dropped_changes.len(), consequences.closed_proposals.len()), (1, 2));

        let (before, after) = (site.state_at(parent.height), site.state_at(header.height));
        let written = [setting::TOPOLOGY, setting::AUTHORIZED_KEYS, setting::PROPOSALS].map(setting::address);
        for address in before.keys().chain(after.keys()).filter(|address| !block_info::covers(address)) {
            assert_eq!(before.get(address) != after.get(address), written.contains(address), "{address}");
        }

        let refusal = site.send("gamma", propose("a.b", "c", "")).unwrap();
        assert!(refusal.contains("is not authorized"), "{refusal}");
        site.decide(["alpha", "beta"], "a.b", "c");
        assert_eq!(site.setting("a.b").as_deref(), Some("c"));
        site.check_replays();
    }
}

#[test]
fn r2_it_does_not_depend_on_what_a_node_had_above_the_agreed_block() {
    let [mut short, mut long] = [(); 2].map(|()| Site::new(Protocol::NEWEST.number()));
    for site in [&mut short, &mut long] {
        site.chain.commit(&[batch("agreed")]);
    }
    long.decide(["gamma", "delta"], setting::APPROVAL_THRESHOLD, "1");
    long.chain.roll_back_to(short.chain.head());
    short.chain.roll_back();
    let digests = short.chain.digests();
    let id = short.prepare(&two_stay()).unwrap().lineage.current();
    short.chain.reopen();
    assert_eq!(short.chain.digests(), digests, "preparing must write nothing");
    assert_eq!(long.prepare(&two_stay()).unwrap().lineage.current(), id);
    let others = [
        moving("b", "new-b.example:8801"),
        Relaunch { threshold: 1, ..two_stay() },
        Relaunch { members: MEMBERS.map(public).into(), ..two_stay() },
        staying(&["c", "d"], &["gamma", "delta"], 2),
    ];
    for other in others {
        assert_ne!(long.prepare(&other).unwrap().lineage.current(), id, "{other}");
    }
}

#[test]
fn r1_a_posted_or_proposed_relaunch_has_an_unknown_family() {
    for protocol in 3..=Protocol::NEWEST.number() {
        let mut site = Site::new(protocol);
        site.chain.roll_back();
        let Prepared { block, lineage, .. } = site.prepare(&two_stay()).unwrap();
        site.chain.reopen();
        let posted = block.batches().next().unwrap().to_proto();

        // Not even a voter whose lineage names the block accepts it as a proposal.
        let (voter, _folder) = site.copy_under(lineage);
        let entry = ProposedEntry { batch: Arc::new(verified(&posted)), rejection: None, record: None };
        let refusal = voter.check(&block.header, &[entry], &Unhurried, &NoProcessors).err().unwrap();
        assert!(refusal.to_string().contains("execution gives a different outcome"), "{refusal}");

        site.chain.commit(from_ref(&posted));
        let rejection = site.chain.rejection(&posted).unwrap();
        assert_eq!(
            (rejection.reason, rejection.message.as_str()),
            (RejectionReason::UnknownFamily, "There is no transaction family dgt_relaunch 1.0")
        );
        assert!(!site.chain.header().is_boundary());
    }
}

#[test]
fn r1_only_a_lineage_that_names_the_block_lets_it_be_replayed() {
    let mut site = Site::new(Protocol::NEWEST.number());
    site.chain.commit(&[batch("agreed")]);
    let first = site.chain.reader().header(0).unwrap().unwrap();
    site.chain.roll_back();
    let (rolled_back, agreed) = (site.lineage(), record_of(&site.chain.header()));
    let rival = site.prepare(&staying(&["c", "d"], &["gamma", "delta"], 2)).unwrap();
    let Prepared { block, rollback, lineage, .. } = site.prepare(&two_stay()).unwrap();
    site.chain.reopen();
    let replay = |lineage: &Lineage| {
        let (ledger, _folder) = site.copy_under(lineage.clone());
        ledger.replay(&block).map(drop)
    };

    for (case, lineage) in [
        ("only the rollback", rolled_back.clone()),
        ("a rival relaunch", rival.lineage),
        ("no record for the parent", Lineage::new(lineage.first(), [rollback])),
        ("another id for the parent", rolled_back.then(agreed).then(rollback)),
        ("undone", lineage.clone().then(agreed)),
        ("undone further", lineage.clone().then(record_of(&first))),
    ] {
        let refusal = replay(&lineage).expect_err(case).to_string();
        assert!(refusal.contains("execution rejects the batch"), "{case}: {refusal}");
    }
    let above = Rollback { height: rollback.height + 5, ..rollback };
    for lineage in [lineage.clone(), lineage.clone().then(rollback), lineage.then(above)] {
        replay(&lineage).unwrap();
    }
}

/// A member can put the id of any block into the file that it hands to others.
#[test]
fn r1_a_named_block_must_be_what_the_command_computes() {
    let mut site = Site::new(Protocol::NEWEST.number());
    site.chain.roll_back();
    let Prepared { block, .. } = site.prepare(&two_stay()).unwrap();
    site.chain.reopen();
    let own = block.batches().next().unwrap().transactions[0].clone();
    let unsigned = UnsignedTransaction {
        inputs: own.header.inputs.clone(),
        outputs: own.header.outputs.clone(),
        ..UnsignedTransaction::new("dgt_relaunch", "1.0", &[], own.payload.to_vec())
            .with_nonce(&own.header.nonce)
    };
    let entry = |batch: &proto::Batch| Entry::Batch(verified(batch).share());
    let with_entries = |entries: Vec<Entry>| Block {
        header: BlockHeader { entries_root: roots::of_entries(&entries), ..block.header.clone() },
        entries,
    };
    let with_header = |header| Block { header, entries: block.entries.clone() };
    let spaced =
        UnsignedTransaction { payload: [&own.payload[..], b" "].concat().into(), ..unsigned.clone() };
    let later = BlockHeader { time_ms: block.header.time_ms + 1, ..block.header.clone() };
    let other_committee = BlockHeader { next_cfg_hash: Some(block.header.cfg_hash), ..block.header.clone() };
    let unknown = "There is no transaction family dgt_relaunch";
    for (forged, cause) in [
        (with_entries(vec![block.entries[0].clone(), entry(&batch("more"))]), unknown),
        (
            with_entries(vec![entry(&signed_by("alpha", &[unsigned.clone(), propose("a.b", "c", "")]))]),
            unknown,
        ),
        (
            with_entries(vec![entry(&signed_by("gamma", &[unsigned]))]),
            "not the one that follows from its payload",
        ),
        (with_entries(vec![entry(&signed_by("gamma", &[spaced]))]), "canonical form"),
        (with_header(later), "disagrees on the header"),
        (with_header(other_committee), "disagrees on the header"),
    ] {
        let (ledger, _folder) = site.copy_under(site.lineage().then(record_of(&forged.header)));
        let refusal = ledger.replay(&forged).err().expect(cause).to_string();
        assert!(refusal.contains(cause), "{cause}: {refusal}");
    }
}

#[test]
fn nothing_that_the_departed_have_set_prevents_it() {
    for protocol in [3, Protocol::NEWEST.number()] {
        let mut site = Site::new(protocol);
        let departed = ["gamma", "delta"];
        site.decide(departed, setting::TRANSACTION_FAMILIES, r#"[{"family":"xo","version":"1.0"}]"#);
        site.decide(departed, setting::KEEP_VERSIONS, "16");
        site.commit("delta", identity::Payload::policy("default", [(DenyKey, "*")]).transaction());
        site.chain.roll_back();
        site.relaunch(&two_stay());
        site.decide(["alpha", "beta"], ALLOWED_KEYS, &public("alpha").to_string());
        site.check_replays();
    }
}

#[test]
fn it_follows_a_boundary_or_another_relaunch_and_a_rollback_undoes_it() {
    let mut site = Site::new(Protocol::NEWEST.number());
    let proof = named("next").sign(&Declaration::rotation_bytes(site.lineage().current(), vote_key("a")));
    site.commit("a", Declaration::Rotate { vote_key: vote_key("next"), proof }.transaction());
    let boundary = site.chain.head();
    site.chain.roll_back();
    let three = staying(&["a", "b", "d"], &["alpha", "beta", "delta"], 3);
    let first = site.relaunch(&three);
    assert_eq!(first.block.header.epoch, 1);
    assert!(first.consequences.committee.find(&vote_key("next")).is_some());
    assert_eq!(site.open().unwrap().completed().unwrap(), Some((first.rollback, three)));

    site.relaunch(&staying(&["a", "d"], &["alpha", "delta"], 2));
    site.chain.commit(&[batch("between")]);
    site.chain.roll_back();
    site.relaunch(&staying(&["d"], &["delta"], 1));
    assert_eq!(names(&site.membership().committee), ["d at c1-4"]);
    site.commit("delta", propose("a.b", "alone", ""));
    site.check_replays();
    assert_eq!(site.copy_under(site.lineage()).0.head(), site.chain.head());

    assert_eq!(site.chain.roll_back_to(boundary).relaunch, Some(first.rollback.height));
    assert_eq!(site.membership().committee, first.consequences.before);
    assert!(site.chain.ledger().replay(&first.block).is_err());
    site.relaunch(&two_stay());
    site.check_replays();
}

#[test]
fn a_change_that_does_not_fit_the_state_is_refused() {
    use RelaunchError as E;
    let refusal = |site: &mut Site, relaunch: &Relaunch| match site.prepare(relaunch) {
        Err(RelaunchFailure::Change(error)) => error,
        other => panic!("{relaunch}: {other:?}"),
    };
    let mut site = Site::new(3);
    assert!(matches!(site.prepare(&two_stay()), Err(RelaunchFailure::NoRollback)));
    site.chain.reopen();
    site.chain.roll_back();
    let address = |address: &str| E::Address { name: "a".into(), address: address.into() };
    for (relaunch, expected) in [
        (staying(&[], &["alpha"], 1), E::NoValidator),
        (staying(&["a", "e"], &["alpha"], 1), E::UnknownValidator("e".into())),
        (staying(&["a", "b", "c", "d"], &["alpha"], 1), E::NobodyRemoved),
        (staying(&["a"], &[], 1), E::NoMember),
        (staying(&["a"], &["alpha", "eve"], 1), E::UnknownMember(public("eve"))),
        (staying(&["a"], &["alpha"], 0), E::Threshold { threshold: 0, members: 1 }),
        (staying(&["a"], &["alpha"], 2), E::Threshold { threshold: 2, members: 1 }),
        (moving("c", "c.example:1"), E::AddressOfNoValidator("c".into())),
        (moving("a", "a.example"), address("a.example")),
        // Protocol 3 does not know a final dot.
        (moving("a", "a.example.:1"), address("a.example.:1")),
    ] {
        assert_eq!(refusal(&mut site, &relaunch), expected);
    }
    site.chain.reopen();
    site.chain.commit(&[batch("later")]);
    assert!(matches!(site.prepare(&two_stay()), Err(RelaunchFailure::BlocksAfter { origin: 0, head: 1 })));

    let mut old = Site::new(2);
    old.chain.roll_back();
    assert_eq!(refusal(&mut old, &two_stay()), E::Protocol(Protocol::V2));

    let mut wide = Site::with_clusters(3, &[&["a", "c"], &["b", "d"], &["e", "f"], &["g", "h"]]);
    wide.chain.roll_back();
    let uneven = staying(&["a", "c", "d", "e", "g"], &["alpha"], 1);
    assert_eq!(refusal(&mut wide, &uneven), E::Committee(TopologyError::Dominant("site0".into())));
    // A vacant place has an empty name, which must not count as a validator.
    wide.relaunch(&staying(&["a", "c", "b"], &["alpha"], 1));
    assert_eq!(refusal(&mut wide, &staying(&["", "a"], &["alpha"], 1)), E::UnknownValidator(String::new()));
}

#[test]
fn an_interrupted_relaunch_refuses_a_start_and_resumes() {
    let mut site = Site::new(Protocol::NEWEST.number());
    site.chain.commit(&[batch("agreed")]);
    site.chain.roll_back();
    let before = site.chain.copy();
    let refuses_a_start = |site: &mut Site| {
        let refusal = site.chain.try_open(false).err().unwrap();
        assert!(matches!(refusal, LedgerError::NotRelaunched { .. }), "{refusal}");
    };

    let relaunching = site.open().unwrap();
    let prepared = relaunching.prepare(&two_stay()).unwrap();
    let unnamed = relaunching.append(&prepared, &site.lineage()).unwrap_err();
    assert!(unnamed.to_string().contains("does not name the block"), "{unnamed}");

    site.chain.tell(prepared.rollback);
    refuses_a_start(&mut site);
    let other = site.prepare(&Relaunch { threshold: 1, ..two_stay() });
    assert!(matches!(other, Err(RelaunchFailure::OtherBlock { .. })), "{other:?}");

    site.append(&two_stay());
    refuses_a_start(&mut site);
    // After a power loss, only the block store may have the block.
    site.chain.restore(&before, &["merkle-01.lmdb", "txn-receipts-01.lmdb", "ids-01.lmdb"]);
    refuses_a_start(&mut site);
    assert_eq!(site.append(&two_stay()).rollback, prepared.rollback);

    // The last step begins with the vote store.
    let appended = tempfile::TempDir::new().unwrap();
    copy_files(&site.chain.options().directory, appended.path());
    site.chain.complete(prepared.rollback);
    site.chain
        .restore(&appended, &["block-01.lmdb", "merkle-01.lmdb", "txn-receipts-01.lmdb", "ids-01.lmdb"]);
    refuses_a_start(&mut site);
    let Err(RelaunchFailure::Unfinished { rollback, relaunch }) = site.open() else {
        panic!("not unfinished")
    };
    assert_eq!((*rollback, *relaunch), (prepared.rollback, two_stay()));
    site.chain.complete(*rollback);
    site.check_replays();
}

#[test]
fn its_description_quotes_what_a_poster_chose() {
    let described =
        |relaunch: &Relaunch| describe::transaction("dgt_relaunch", "1.0", &relaunch.encode()).unwrap();
    let alpha = &public("alpha").to_string()[..16];
    assert_eq!(
        described(&Relaunch { addresses: two_stay().addresses, ..staying(&["b", "a\n; x"], &["alpha"], 1) }),
        format!(
            r#"dgt_relaunch: continue without a vote, with validators "a\n; x", b; members {alpha}; threshold 1; b at "new-b.example:8800""#
        )
    );
}
