//! A release's tarball, and the checks that every node which is built from it must pass.

use std::collections::BTreeMap;
use std::ops::RangeBounds;

use dgt::home::keys::read_private;
use dgt_client::WRITE_PROTOCOL;
use ledger::Reader;
use ledger_types::proto::client::BatchList;
use ledger_types::signature::Curve;
use prost::Message as _;
use serde_json::Value;
use tests::binary::run;
use tests::client::Outcome;
use tests::load::set;
use tests::node::{Home, Node, Start, folder};
use tests::released::Released;
use tests::user::{User, assert_says};
use tests::wait::until;
use tests::workspace;
use txfamilies::{BatchSigner as _, batch_of, sign_batch};

/// A release that has a `release-COMMIT.tar.gz`.
#[derive(Clone, Copy)]
pub(super) struct Release {
    commit: &'static str,
    /// The protocol of its chain, which tells what the tarball has.
    pub(super) protocol: u64,
    /// The validator's folder early in the chain. It has no settings, so any node can begin with its `etc`.
    pub(super) early: &'static str,
    /// The same folder at the end of the chain.
    pub(super) last: &'static str,
}

impl Release {
    fn of(release: Released) -> Self {
        let (early, last) =
            if release.protocol() == 2 { ("format-5", "format-6") } else { ("plain", "holder") };
        Self { commit: release.commit(), protocol: release.protocol(), early, last }
    }
}

/// The owner of the containers.
pub(super) const ALICE: &str = "--key=test-keys/alice.priv";

/// An unpacked tarball. Commands run at its top.
pub(super) struct Sample {
    pub(super) release: Release,
    /// The folder of the test's node, which is empty at first.
    pub(super) home: Home,
    pub(super) user: User,
}

impl Sample {
    /// The samples of the releases with these protocols.
    pub(super) fn each(protocols: impl RangeBounds<u64>) -> impl Iterator<Item = Self> {
        // The release of protocol 1 has only `format-4.tar.gz`.
        let all = Released::all().filter(|release| release.protocol() > 1).map(Release::of);
        let releases = Vec::from_iter(all.filter(|it| protocols.contains(&it.protocol)));
        assert!(!releases.is_empty());
        releases.into_iter().map(|release| {
            println!("release {}", release.commit);
            let home = Home::within(&folder(), "node");
            unpack(&home, &format!("release-{}.tar.gz", release.commit));
            std::fs::create_dir(home.path()).unwrap();
            Self { release, user: home.user(), home }
        })
    }

    /// Copies parts of a released folder into the node's. `parts` is a pattern of the shell.
    pub(super) fn take(&self, folder: &str, parts: &str) {
        self.user.ok(&format!("cp -a {folder}/{parts} node"));
    }

    pub(super) fn text(&self, path: &str) -> String {
        std::fs::read_to_string(self.user.file(path)).unwrap()
    }

    pub(super) fn json(&self, path: &str) -> Value {
        serde_json::from_str(&self.text(path)).unwrap()
    }

    /// The id of the block with which the chain ends.
    pub(super) fn last_block(&self) -> String {
        self.json("backups/incremental/manifest.json")["block_id"].as_str().unwrap().to_owned()
    }

    pub(super) fn restore(&self, set: &str) {
        // The first releases did not back up the configuration.
        let is_complete = self.user.file(set).join("configuration.sealed").exists();
        self.user.ok(&format!("dgt backup verify {set} --strict={is_complete}"));
        // Some tests restore without the keys, and so without the configuration.
        self.home.on_folder(&format!("backup restore {set} --strict=false")).ok();
    }

    /// Starts the validator. An unpacked vote file is a copy, with which a node votes only if it is told to.
    pub(super) fn start(&self) -> Node {
        let node = Start::new(&self.home).arg("--trust-vote-store").serve();
        node.client().wait_ready();
        node
    }

    /// Starts a replica of the archive, and waits until it has the release's last block.
    pub(super) fn follow_archive(&self) -> Node {
        let node = Start::new(&self.home).arg("--follow").arg(self.user.file("archive")).serve();
        let last = self.last_block();
        until("the replica has the last block", || node.client().head(), |head| head.id == last);
        node
    }

    /// Compares the digests of the stores, but for those in `except`, with what the release printed for `name`.
    pub(super) fn assert_digests(&self, name: &str, except: &[&str]) {
        let found = self.user.ok("dgt digest node/data");
        let expected = self.text(&format!("expected/{name}.digests.txt"));
        assert_eq!(digests(&found, except), digests(&expected, except), "the digests of {name}");
    }

    /// Asks what the release was asked when its folder was `name`.
    pub(super) fn assert_answers(&self, node: &Node, name: &str) {
        self.assert_answers_for(node, &node.user(), name);
    }

    pub(super) fn assert_answers_for(&self, node: &Node, user: &User, name: &str) {
        self.ask_again(node, user, name);
        let rows = user.ok(r#"dgt query -F csv "$(cat expected/query.sql)""#);
        assert_eq!(rows, self.text(&format!("expected/{name}.query.csv")));
    }

    /// Reads the private values, with the token that the release gave to a client.
    pub(super) fn assert_private_values(&self, node: &Node) {
        let token = self.user.read("test-keys/dealer.token");
        self.user.save("credentials", format!("{} {token}\n", node.client().url()));
        self.ask_again(node, &node.user().with("DGT_CREDENTIALS", "credentials"), "private");
    }

    /// A question is a route, whose answer is its data or its error code, or a command, whose answer is JSON or text.
    pub(super) fn ask_again(&self, node: &Node, user: &User, name: &str) {
        for (question, expected) in self.json(&format!("expected/{name}.answers.json")).as_object().unwrap() {
            let found = if !question.starts_with('/') {
                let printed = user.ok(question);
                serde_json::from_str(&printed).unwrap_or(Value::String(printed))
            } else if expected.is_number() {
                node.client().try_get(question).unwrap().json()["error"]["code"].take()
            } else {
                node.client().get(question)["data"].take()
            };
            assert_includes(&found, expected, question);
        }
    }

    /// Verifies the stopped node, and starts it. It must answer as the release did for `name`, and go on.
    /// `also` runs once the network has the protocol that our commands need for writing.
    pub(super) fn run_in_full(&self, name: &str, also: impl FnOnce(&Self, &Node)) {
        self.home.on_folder("verify").ok();
        let node = self.start();
        self.assert_answers(&node, name);
        self.assert_no_replay(&node);
        if self.release.protocol >= 5 {
            self.assert_rejection_stays_final(&node);
        }
        self.vote_for_writing(&node);
        also(self, &node);
        extend(&node);
        node.stop();
        self.home.on_folder("verify").ok();
    }

    /// Votes for each protocol between the release's and the one that our commands need for writing.
    pub(super) fn vote_for_writing(&self, node: &Node) {
        for next in self.release.protocol + 1..=WRITE_PROTOCOL.number() {
            vote_for(node, next);
        }
    }

    /// Posts the chain's first batches again, and then Alice's first payment in a new batch. A node with a base knows
    /// them only from its id log.
    fn assert_no_replay(&self, node: &Node) {
        let client = node.client();
        let network = client.status()["network_id"].as_str().unwrap().parse().unwrap();
        let early = Reader::of_stopped(&self.user.file(self.release.early).join("data"), network).unwrap();
        let entries = (1..).map_while(|height| early.block(height).unwrap()).flat_map(|block| block.entries);
        let batches = Vec::from_iter(entries.filter_map(|entry| entry.batch().cloned()));
        let before = client.head();
        batches.iter().for_each(|batch| client.commit(&batch.to_proto()));
        assert_eq!(client.head(), before);

        let alice = read_private(&self.user.file("test-keys/alice.priv"), Curve::Ed25519).unwrap();
        let (alice, signer) = (alice.secret().unwrap(), alice.public_key());
        let payment = batches.iter().find(|batch| batch.signer == signer).unwrap().to_proto();
        let again = [vec![set("new", 1).sign(alice, &signer)], payment.transactions].concat();
        let outcome = client.decide(&batch_of(alice, again));
        let Outcome::Invalid { message, .. } = outcome else { panic!("the replay is {outcome:?}") };
        assert_says(&message, "committed already");
    }

    /// Posts a batch again that the release has finally rejected, because it increments a number that did not exist.
    /// A node with a base knows of that only from its id log.
    fn assert_rejection_stays_final(&self, node: &Node) {
        let client = node.client();
        let posted = std::fs::read(self.user.file("expected/final.batches")).unwrap();
        let rejected = BatchList::decode(posted.as_slice()).unwrap().batches.remove(0);
        let alice = read_private(&self.user.file("test-keys/alice.priv"), Curve::Ed25519).unwrap();
        let alice = alice.secret().unwrap();
        client.commit(&sign_batch(alice, &[set("late", 1)]));
        client.submit(std::slice::from_ref(&rejected));

        // The same transaction commits in the next round. So it is valid by now, and the first batch has not used it up.
        let Ok(next_round) = alice.round_of(rejected.transactions, 2);
        client.commit(&next_round);
        let status =
            client.get(&format!("/batch_statuses?id={}", rejected.header_signature))["data"][0].take();
        assert!(status["status"] == "INVALID" && status["final"] == true, "{status}");
    }
}

pub(super) fn vote_for(node: &Node, protocol: u64) {
    let vote = format!("dgt proposal create dgt.protocol={protocol} --key test-keys/admin.priv");
    assert_eq!(node.user().ok(&vote), format!("applied dgt.protocol = {protocol}\n"));
}

/// Commits one more block, which needs the released state, policy and vote key.
pub(super) fn extend(node: &Node) {
    let height = node.client().head().height;
    node.user().ok(&format!("dgt container put goods id=9 name=honey {ALICE}"));
    assert_eq!(node.client().head().height, height + 1);
    let names = node.user().ok("dgt query -F csv 'SELECT name FROM goods WHERE id IN (1, 9) ORDER BY id'");
    assert_eq!(names, "name\nKäse\nhoney\n");
}

pub(super) fn unpack(home: &Home, tarball: &str) {
    run(home.at_home("tar").arg("-xzf").arg(workspace::root().join("tests/vectors").join(tarball))).ok();
}

/// The digests in the output of `dgt digest`, by the name of the file.
fn digests<'a>(printed: &'a str, except: &[&str]) -> BTreeMap<&'a str, &'a str> {
    let named = printed.lines().map(|line| {
        let (digest, rest) = line.split_once(' ').unwrap();
        (rest.rsplit('/').next().unwrap().split(' ').next().unwrap(), digest)
    });
    named.filter(|(file, _)| !except.contains(file)).collect()
}

/// Asserts that two answers are equal, except that a later version may add fields.
pub(super) fn assert_includes(found: &Value, expected: &Value, place: &str) {
    match (found, expected) {
        (Value::Object(found), Value::Object(expected)) => {
            for (name, expected) in expected {
                let found = found.get(name).unwrap_or_else(|| panic!("{place} lacks {name}"));
                assert_includes(found, expected, &format!("{place} {name}"));
            }
        }
        (Value::Array(found), Value::Array(expected)) if found.len() == expected.len() => {
            for (index, (found, expected)) in found.iter().zip(expected).enumerate() {
                assert_includes(found, expected, &format!("{place} {index}"));
            }
        }
        // jq, which recorded the answers, writes 6.0 as 6.
        (Value::Number(found), Value::Number(expected)) if found.is_f64() => {
            assert_eq!(found.as_f64(), expected.as_f64(), "{place}");
        }
        _ => assert_eq!(found, expected, "{place}"),
    }
}
