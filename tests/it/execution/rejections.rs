//! Rejection messages are hashed into blocks, so a node with different wording would diverge from its peers. The
//! messages of protocol version 1 (`dgt.protocol`) are therefore frozen; changing one requires a new version.

use ledger_types::proto::client as proto;
use ledger_types::proto::families::Setting;
use ledger_types::proto::families::setting::Entry;
use ledger_types::setting::{APPROVAL_THRESHOLD, AUTHORIZED_KEYS, PROPOSALS, address};
use ledger_types::signature::Curve;
use prost::Message as _;
use tests::load::{inc, key, set};
use tests::refusals::{self, Step};
use tests::workspace;
use txfamilies::settings::{propose, vote};
use txfamilies::{UnsignedTransaction, bgt, intkey, sign_batch, xo};

use crate::execution::chain::{Chain, probe, put};

const GOLDEN: &str = "tests/vectors/rejections.txt";

/// The source files that define the rejection messages. [`NO_REJECTION`] lists the multi-word string literals in these
/// files that are not rejection messages.
const SOURCES: [&str; 5] = [
    "txfamilies/src",
    "ledger/src/execute/batch.rs",
    "ledger/src/execute/context.rs",
    "ledger/types/src/family.rs",
    "ledger/types/src/signature.rs",
];

/// Source files whose code produces no rejections.
const NO_RULES: [&str; 4] = ["client.rs", "describe.rs", "memory.rs", "registry.rs"];

/// The source folders of the families that were added after protocol version 1. Each of these families has its own
/// tests for its error messages.
const LATER_FAMILIES: [&str; 5] = ["container", "dec", "identity", "topology", "xcert"];

/// String literals that contain a space but do not appear in any rejection under protocol version 1.
const NO_REJECTION: [&str; 9] = [
    " public keys, separated by commas",
    "the bits of a double",
    "invariant: ",
    "the family panicked",
    "state could not be read: ",
    " and can only be raised to ",
    // These errors are reported at admission, so they never appear in a block.
    "the public key is not a valid ",
    "the {0} signature does not verify",
    "PrivateKey(of ",
];

/// Steps that trigger the hard-to-reach rejections, which need a buggy family, invalid state or a very long wait.
fn more_steps() -> Vec<Step> {
    let admin = key(Curve::Ed25519, "admin");
    let alice = key(Curve::Ed25519, "alice");
    let by = |signer, transaction: UnsignedTransaction, is_refused| Step {
        batch: sign_batch(signer, &[transaction]),
        is_refused,
    };
    let refused = |transaction| by(&alice, transaction, true);
    let setting = |key: &str, value: &str| {
        let entry = Entry { key: key.to_owned(), value: value.to_owned() };
        by(&alice, put(address(key), &Setting { entries: vec![entry] }.encode_to_vec()), false)
    };
    let wallet = bgt::Payload { verb: bgt::Verb::Inc, name: "broken".into(), value: 1 };
    let game = xo::Payload { name: "broken".into(), action: xo::Action::Delete };
    vec![
        refused(set("waits", 1).after("ab".repeat(64))),
        refused(probe("panic")),
        refused(probe("value")),
        refused(probe("events")),
        refused(probe("data")),
        by(&alice, put(intkey::address("broken"), b"\xff"), false),
        refused(inc("broken", 1)),
        by(&alice, put(bgt::address("broken"), b"\xff"), false),
        refused(wallet.transaction()),
        by(&alice, put(xo::address("broken"), b"\xff"), false),
        refused(game.transaction()),
        by(&alice, put(address("broken"), b"\xff"), false),
        by(&admin, propose("broken", "1", ""), true),
        setting(PROPOSALS, "!"),
        by(&admin, vote("a", "b", true), true),
        setting(APPROVAL_THRESHOLD, "many"),
        by(&admin, propose("a", "2", ""), true),
        setting(APPROVAL_THRESHOLD, "1"),
        setting(AUTHORIZED_KEYS, ""),
        by(&admin, propose("a", "3", ""), true),
    ]
}

/// Commits each step in its own block and returns the rejections as lines of the golden file.
fn refusals_of(chain: &mut Chain, steps: &[Step]) -> Vec<String> {
    let mut lines = Vec::new();
    for (index, Step { batch, is_refused }) in steps.iter().enumerate() {
        chain.commit(std::slice::from_ref(batch));
        let rejection = chain.rejection(batch);
        assert_eq!(rejection.is_some(), *is_refused, "step {index}: {rejection:?} {}", payload(batch));
        lines.extend(rejection.map(|rejection| format!("{:?}: {}", rejection.reason, rejection.message)));
    }
    lines
}

fn payload(batch: &proto::Batch) -> String {
    String::from_utf8_lossy(&batch.transactions[0].payload).chars().take(200).collect()
}

#[test]
fn rejections_under_the_first_rules_match_the_first_release() {
    let steps = [refusals::steps(&key(Curve::Ed25519, "admin")), more_steps()];
    let lines = steps.map(|steps| refusals_of(&mut Chain::with_first_protocol(), &steps)).concat();
    let golden = std::fs::read_to_string(workspace::root().join(GOLDEN)).unwrap_or_default();
    let actual = lines.join("\n") + "\n";
    assert!(actual == golden, "{GOLDEN} should be as follows (only add lines, never change them):\n{actual}");
}

/// Returns every string literal in `source` that contains a space. Skips comments and unit tests.
fn texts(source: &str) -> Vec<String> {
    let source = source.split("#[cfg(test)]").next().unwrap_or_default();
    let code =
        source.lines().filter(|line| !line.trim_start().starts_with("//")).collect::<Vec<_>>().join("\n");
    let code = code.replace("\\\"", "\u{1}");
    let texts = code.split('"').skip(1).step_by(2).filter(|text| text.contains(' '));
    texts.map(|text| text.replace('\u{1}', "\"").replace("\\n", "\n")).collect()
}

/// Whether the format string can produce the message.
fn is_made_from(message: &str, format: &str) -> bool {
    let format = format.replace("{{", "\u{1}").replace("}}", "\u{2}");
    let fixed = format.split('{').enumerate().map(|(index, part)| match index {
        0 => part,
        _ => part.split_once('}').map_or("", |(_, after)| after),
    });
    let mut rest = message;
    fixed.map(|part| part.replace('\u{1}', "{").replace('\u{2}', "}")).all(|part| {
        let found = rest.find(&part).map(|at| &rest[at + part.len()..]);
        rest = found.unwrap_or_default();
        found.is_some()
    })
}

#[test]
fn the_golden_file_covers_every_message() {
    let golden = std::fs::read_to_string(workspace::root().join(GOLDEN)).unwrap();
    let mut missing = Vec::new();
    for source in SOURCES {
        let source = workspace::root().join(source);
        for path in if source.is_dir() { workspace::sources(&source) } else { vec![source] } {
            let is_later = LATER_FAMILIES
                .iter()
                .any(|name| path.ancestors().take(3).any(|folder| folder.ends_with(name)));
            if is_later || NO_RULES.iter().any(|name| path.ends_with(name)) {
                continue;
            }
            let mut texts = texts(&std::fs::read_to_string(&path).unwrap());
            texts.retain(|text| !NO_REJECTION.iter().any(|other| text.contains(other)));
            texts.retain(|text| !golden.lines().any(|line| is_made_from(line, text)));
            missing.extend(texts);
        }
    }
    assert!(missing.is_empty(), "{GOLDEN} has no rejection with these texts: {missing:#?}");
}

#[test]
fn the_search_finds_a_message_missing_from_the_golden_file() {
    let source = "// \"a comment\"\nfn f() { invalid(format!(\"no \\\"{name}\\\" {}\", 1)); g(\"word\") }\n#[cfg(test)] \"a b\"";
    assert_eq!(texts(source), ["no \"{name}\" {}"]);
    assert!(is_made_from("Family: no \"a\" 1", "no \"{name}\" {}"));
    assert!(!is_made_from("Family: no 'a' 1", "no \"{name}\" {}"));
    assert!(is_made_from("a list of {\"a\"}", "{key} of {{\"a\"}}"));
}
