//! Rejection messages are hashed into blocks, so a node with different wording would diverge from its peers. The
//! messages of protocol version 1 (`dgt.protocol`) are therefore frozen; changing one requires a new version.

use std::path::{Path, PathBuf};

use ledger_types::proto::client as proto;
use ledger_types::signature::Curve;
use tests::load::key;
use tests::probe::more_steps;
use tests::refusals::{self, Step};
use tests::{vectors, workspace};

use crate::execution::chain::Chain;

const GOLDEN: &str = "tests/vectors/rejections.txt";

/// The source files that define the rejection messages. [`NO_REJECTION`] lists the multi-word string literals in these
/// files that are not rejection messages.
const SOURCES: [&str; 6] = [
    "txfamilies/src",
    "ledger/src/execute/batch.rs",
    "ledger/src/execute/context.rs",
    "ledger/src/execute/route.rs",
    "ledger/types/src/family.rs",
    "ledger/types/src/signature.rs",
];

/// The source files that define rejection messages only since protocol version 2.
const SOURCES_2: [&str; 4] = [
    "ledger/src/execute/work.rs",
    "ledger/src/permissions/check.rs",
    "ledger/src/permissions/roles.rs",
    "ledger/types/src/topology.rs",
];

/// The source files that define rejection messages only since protocol version 3.
const SOURCES_3: [&str; 6] = [
    "ledger/src/execute/confined.rs",
    "ledger/src/execute/network.rs",
    "ledger/types/src/contract",
    "ledger/types/src/definition.rs",
    "ledger/types/src/external.rs",
    "txfamilies/contracts/src/host/call.rs",
];

/// The source files that define rejection messages only since protocol version 4.
const SOURCES_4: [&str; 2] = ["ledger/types/src/user.rs", "txfamilies/contracts/src/host/tables.rs"];

/// The source files that define rejection messages only since protocol version 5.
const SOURCES_5: [&str; 3] =
    ["ledger/src/execute/acting.rs", "ledger/types/src/acting.rs", "ledger/types/src/admin_keys.rs"];

/// Source files whose code produces no rejections.
const NO_RULES: [&str; 6] =
    ["client.rs", "describe.rs", "ignored.rs", "memory.rs", "registry.rs", "relaunch.rs"];

/// The source folders of the families that were added after protocol version 1. Each of these families has its own
/// tests for its error messages.
const LATER_FAMILIES: [&str; 5] = ["container", "dec", "identity", "topology", "xcert"];

/// String literals that contain a space but do not appear in any rejection under protocol version 1.
const NO_REJECTION: [&str; 10] = [
    " public keys, separated by commas",
    "the bits of a double",
    "invariant: ",
    "the family panicked",
    "state could not be read: ",
    " and can only be raised to ",
    // These errors are reported at admission, so they never appear in a block.
    "the public key is not a valid ",
    "the {0} signature does not verify",
    " because it has a torsion component",
    "PrivateKey(of ",
];

/// Source files of the later families whose texts are only displayed, or are errors of a client or a mirror.
const NO_RULES_2: [&str; 12] = [
    "container/change.rs",
    "container/json.rs",
    "container/words.rs",
    "container/rounding.rs",
    "container/slips.rs",
    "container/type_names.rs",
    "container/written_time.rs",
    "dec/words.rs",
    "dec/outcome.rs",
    "dec/exchange.rs",
    "dec/placeholder.rs",
    "dec/transfer.rs",
];

/// The entries of [`NO_REJECTION`] that do appear under protocol version 2.
const SINCE_PROTOCOL_2: [&str; 2] = [" public keys, separated by commas", " and can only be raised to "];

/// String literals that no rejection under protocol version 2 contains, in addition to [`NO_REJECTION`].
const NO_REJECTION_2: &[&str] = &[
    // The reasons in `topology/dropped` events. The digests of receipts cover them.
    "Replaced by {id}",
    " changes are waiting",
    " has rotated its key",
    "The network was relaunched",
    // Only a bug in the rules could unbalance the books.
    "The command would create or lose coins or tokens",
    // A change checks new names first, and removing a validator leaves a vacant place.
    " is empty or longer than 64 bytes",
    // Only protocol version 1 requires this.
    " must permit sawtooth_settings 1.0 ",
    // Part of the description of an order.
    ", once",
    // The separators in a timestamp.
    "Tt ",
    // The reasons of lint attributes.
    "floats are only ",
    "doubles are only ",
];

/// String literals in the code of protocol version 3 that no rejection contains.
const NO_REJECTION_3: &[&str] = &[
    // The errors of a client, or of a node that gets a body.
    " would lose digits as a ",
    "a body must begin with its salt",
    "the private values of a row can have at most ",
    // Faults of one node, which are no verdict.
    "contract {name} cannot run on this node",
    " is not registered",
];

/// Rejection messages that protocol version 3 has replaced.
const UNTIL_PROTOCOL_2: [&str; 2] = ["open proposals may be at most ", "writes more than {} bytes of state"];

/// Rejection messages that no released protocol can produce. An entry is a part of a string literal, or the path of a
/// source file or folder, such as `txfamilies/src/weather`, whose code runs only under the later versions.
const AFTER_PROTOCOL_7: &[&str] = &[];

/// Like [`AFTER_PROTOCOL_7`], for the messages that protocol version 7 has added.
const SINCE_PROTOCOL_7: &[&str] = &[
    "txfamilies/src/dec/rejection.rs",
    "txfamilies/src/dec/rules/rejections.rs",
    "txfamilies/src/dec/rules/runs.rs",
    "txfamilies/src/dec/run",
    "txfamilies/src/request",
    "The signer has rejected the order",
    "a CBOR map of at most 128 KiB",
    "A run must have ",
    "The part must be from ",
    "The transfer id of part ",
    " so no part can pay",
    "The signer has approved a pending run",
    "The id is one part of a run",
    " of the run: ",
    " is that of the run ",
    " is also in an earlier line",
    "The payee is the payer",
    " is used or void",
    "The order that the approval names is not pending",
    "The payee is the reserved account of the pools",
    "An order with the id ",
];

/// Source files and string literals in the code of protocol version 7 that no rejection contains.
const NO_REJECTION_7: &[&str] = &[
    // What a node tells a client about its list, before the client signs.
    "txfamilies/src/dec/run/findings.rs",
    "txfamilies/src/dec/run/payees.rs",
    "txfamilies/src/dec/run/plan.rs",
    // The descriptions of payloads and records.
    "a payout",
    "an order",
    "seal {subject} as used",
    "reject {subject}",
    ", reason {reason:?}",
    " with reason {reason:?}",
    "rejections of transfer id ",
    ", closed by ",
    "{verb} the idempotency key ",
    // A client computes the digests, and reads the records. The rule reports an unreadable record as a used key.
    "txfamilies/src/request/digest.rs",
    "txfamilies/src/request/record.rs",
];

/// Like [`AFTER_PROTOCOL_7`], for the messages that protocol version 6 has added.
const SINCE_PROTOCOL_6: &[&str] = &[
    " can be sent with once",
    "only by the call that its owners",
    "that its verb does not take",
    "Seller and buyer must",
    "An offer must end",
    "The offer ",
    "The seller",
    "does not exist, or is the consortium",
    "already has these owners",
    "has made no such claim",
    "claim or withdraw",
    "the name of a role",
    "offer or accept",
];

/// Rejection messages that protocol version 5 has replaced.
const UNTIL_PROTOCOL_4: [&str; 1] = ["is removed"];

/// Like [`AFTER_PROTOCOL_7`], for the messages that protocol version 5 has added.
const SINCE_PROTOCOL_5: &[&str] = &[
    "no longer lists it",
    "txfamilies/src/container/condition.rs",
    "txfamilies/src/settings/admin_keys.rs",
    " was replaced, and signs nothing",
    " is or was an admin key",
    " has been a user, so no member",
    "A member has no vote on the replacement",
    "version 1.1 only removes users",
];

/// String literals in the code of protocol version 4 that no rejection contains.
const NO_REJECTION_4: &[&str] = &[
    // Details, which only a simulation shows.
    "it needs protocol ",
    "no table with this number is open",
    // The reason of a lint attribute.
    "it only tells known fields",
    // The reasons why code is unreachable.
    "a dropped table is created again",
    "an open table is live",
];

/// Like [`AFTER_PROTOCOL_7`], for the messages that protocol version 4 has added.
const SINCE_PROTOCOL_4: &[&str] = &[
    "txfamilies/src/container/declaration.rs",
    "txfamilies/src/container/open_table.rs",
    "txfamilies/src/user.rs",
    " is a table of contract ",
    "is removed",
    " takes only calls that expire",
    "tables must list up to ",
    "adopt must list up to ",
    "a group can only be permitted",
    ": no member has enrolled it",
    ": its member has removed it",
    ": the key that enrolled it is no longer a member",
    ": its enrolment has expired",
];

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
    let source = source.split("\n#[cfg(test)]").next().unwrap_or_default();
    let lines = source.lines().map(str::trim_start).filter(|line| !line.starts_with("//"));
    let code = lines.collect::<Vec<_>>().join("\n").replace("\\\n", "");
    let code = without_raw_strings(&code).replace("\\\"", "\u{1}");
    let texts = code.split('"').skip(1).step_by(2).filter(|text| text.contains(' '));
    texts.map(|text| text.replace('\u{1}', "\"").replace("\\n", "\n")).collect()
}

/// Rewrites each `r#"..."#` as the format string that produces the same text.
fn without_raw_strings(code: &str) -> String {
    let Some((before, rest)) = code.split_once("r#\"") else { return code.to_owned() };
    let (raw, after) = rest.split_once("\"#").unwrap();
    let text = raw.replace('"', "\\\"").replace('{', "{{").replace('}', "}}");
    format!("{before}\"{text}\"{}", without_raw_strings(after))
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

/// Lists the files in `sources` that can define a rejection message of a released protocol.
fn rule_files(sources: &[&str], exempt: &[&str]) -> Vec<PathBuf> {
    let sources = sources.iter().map(|source| workspace::root().join(source));
    let mut files: Vec<_> =
        sources.flat_map(|path| if path.is_dir() { workspace::sources(&path) } else { vec![path] }).collect();
    files.retain(|path| !NO_RULES.iter().chain(&NO_RULES_2).any(|name| path.ends_with(name)));
    let later = [exempt, AFTER_PROTOCOL_7].concat();
    files.retain(|path| !later.iter().any(|later| path.starts_with(workspace::root().join(later))));
    files
}

/// Returns the texts in a source file that are neither exempt nor part of one of the rejections.
fn missing_texts(path: &Path, exempt: &[&str], rejections: &[String]) -> Vec<String> {
    let mut source = std::fs::read_to_string(path).unwrap();
    if path.ends_with("dec/violation.rs") {
        // This table also has the rules' documentation. Only a message has a line to itself.
        let is_message = |line: &&str| line.starts_with('"') && line.ends_with('"');
        source = source.lines().map(str::trim).filter(is_message).collect();
    }
    let mut texts = texts(&source);
    let exempt = [exempt, NO_REJECTION_3, NO_REJECTION_4, AFTER_PROTOCOL_7].concat();
    texts.retain(|text| !exempt.iter().any(|other| text.contains(other)));
    texts.retain(|text| !rejections.iter().any(|line| is_made_from(line, text)));
    texts
}

fn results(lines: impl IntoIterator<Item = impl AsRef<str>>) -> Vec<String> {
    lines.into_iter().filter_map(|line| Some(line.as_ref().split_once(" => ")?.1.to_owned())).collect()
}

/// The results in a protocol's own files. They lack the rejections that it has taken over from the protocol before.
fn own_results(protocol: u64) -> Vec<String> {
    let files = vectors::names(protocol).into_iter().filter_map(|name| vectors::file(protocol, &name));
    files.flat_map(|text| results(text.lines())).collect()
}

/// The texts in `sources` that none of the results has, for protocol version 2 or later.
fn missing_in(results: &[String], sources: &[&str], exempt: &[&str]) -> Vec<String> {
    let mut exempt = [&NO_REJECTION, NO_REJECTION_2, exempt].concat();
    exempt.retain(|text| !SINCE_PROTOCOL_2.contains(text));
    rule_files(sources, &exempt).iter().flat_map(|path| missing_texts(path, &exempt, results)).collect()
}

#[test]
fn the_golden_file_covers_every_message() {
    let golden = std::fs::read_to_string(workspace::root().join(GOLDEN)).unwrap();
    let rejections: Vec<_> = golden.lines().map(str::to_owned).chain(own_results(3)).collect();
    let exempt =
        [&NO_REJECTION, SINCE_PROTOCOL_4, SINCE_PROTOCOL_5, SINCE_PROTOCOL_6, SINCE_PROTOCOL_7].concat();
    let mut files = rule_files(&SOURCES, &exempt);
    files.retain(|path| {
        !LATER_FAMILIES.iter().any(|name| path.ancestors().take(3).any(|folder| folder.ends_with(name)))
    });
    let missing: Vec<_> = files.iter().flat_map(|path| missing_texts(path, &exempt, &rejections)).collect();
    assert!(missing.is_empty(), "{GOLDEN} has no rejection with these texts: {missing:#?}");
}

#[track_caller]
fn assert_covered(results: &[String], sources: &[&[&str]], exempt: &[&[&str]]) {
    let missing = missing_in(results, &sources.concat(), &exempt.concat());
    assert!(
        missing.is_empty(),
        "these texts are neither in the vectors nor in AFTER_PROTOCOL_7: {missing:#?}"
    );
}

fn all_results(protocol: u64) -> Vec<String> {
    results(vectors::names(protocol).iter().flat_map(|name| vectors::lines(protocol, name)))
}

#[test]
fn the_golden_files_of_protocol_2_cover_every_message() {
    assert_covered(
        &[2, 3].map(own_results).concat(),
        &[&SOURCES, &SOURCES_2],
        &[SINCE_PROTOCOL_4, SINCE_PROTOCOL_5, SINCE_PROTOCOL_6, SINCE_PROTOCOL_7],
    );
}

#[test]
fn the_golden_files_of_protocol_3_cover_every_message() {
    assert_covered(
        &all_results(3),
        &[&SOURCES, &SOURCES_2, &SOURCES_3],
        &[&UNTIL_PROTOCOL_2, SINCE_PROTOCOL_4, SINCE_PROTOCOL_5, SINCE_PROTOCOL_6, SINCE_PROTOCOL_7],
    );
}

#[test]
fn the_golden_files_of_protocol_4_cover_every_message() {
    assert_covered(
        &all_results(4),
        &[&SOURCES, &SOURCES_2, &SOURCES_3, &SOURCES_4],
        &[&UNTIL_PROTOCOL_2, SINCE_PROTOCOL_5, SINCE_PROTOCOL_6, SINCE_PROTOCOL_7],
    );
}

#[test]
fn the_golden_files_of_protocol_5_cover_every_message() {
    assert_covered(
        &all_results(5),
        &[&SOURCES, &SOURCES_2, &SOURCES_3, &SOURCES_4, &SOURCES_5],
        &[&UNTIL_PROTOCOL_2, &UNTIL_PROTOCOL_4, SINCE_PROTOCOL_6, SINCE_PROTOCOL_7],
    );
}

#[test]
fn the_golden_files_of_protocol_6_cover_every_message() {
    assert_covered(
        &all_results(6),
        &[&SOURCES, &SOURCES_2, &SOURCES_3, &SOURCES_4, &SOURCES_5],
        &[&UNTIL_PROTOCOL_2, &UNTIL_PROTOCOL_4, SINCE_PROTOCOL_7],
    );
}

#[test]
fn the_golden_files_of_protocol_7_cover_every_message() {
    assert_covered(
        &all_results(7),
        &[&SOURCES, &SOURCES_2, &SOURCES_3, &SOURCES_4, &SOURCES_5],
        &[&UNTIL_PROTOCOL_2, &UNTIL_PROTOCOL_4, NO_REJECTION_7],
    );
}

#[test]
fn the_search_finds_a_message_missing_from_the_golden_file() {
    let source = "// \"a comment\"\nfn f() { invalid(format!(\"no \\\"{name}\\\" {}\", 1)); g(\"word\") }\n#[cfg(test)] \"a b\"";
    assert_eq!(texts(source), ["no \"{name}\" {}"]);
    assert_eq!(texts(r##"f(r#"like {"a": 1}"#, "b c")"##), ["like {{\"a\": 1}}", "b c"]);
    assert_eq!(texts("f(\"two \\\n    lines\")"), ["two lines"]);
    assert!(is_made_from("Family: no \"a\" 1", "no \"{name}\" {}"));
    assert!(!is_made_from("Family: no 'a' 1", "no \"{name}\" {}"));
    assert!(is_made_from("a list of {\"a\"}", "{key} of {{\"a\"}}"));
}
