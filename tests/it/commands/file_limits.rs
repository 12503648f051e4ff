//! Input past a limit is refused with a message that states the limit, in little time and memory.

use std::fs::File;

use ledger_types::Protocol;
use tests::governance::{governed_under, keygen};
use tests::node::Home;
use tests::user::User;

const KEY: &str = "--key keys/payer.priv";
const MIB: u64 = 1 << 20;

/// Runs `dgt WORDS` with at most 256 MB of data. Describes the fault, unless the command prints `message` and exits with
/// `code` within a second. That is CPU time, which does not depend on the machine's load.
fn fault(user: &User, words: &str, code: i32, message: &str) -> Option<String> {
    let ran = user.run(&format!(
        "ulimit -d 262144; ulimit -t 10; LC_ALL=C; TIMEFORMAT='%U %S'; code=0
        time {{ dgt {words} || code=$?; }}
        exit $code"
    ));
    let times = ran.stderr.lines().last().unwrap();
    let seconds: f64 = times.split(' ').map(|time| time.parse::<f64>().unwrap()).sum();
    if ran.code == Some(code) && ran.stderr.contains(message) && seconds < 1.0 {
        return None;
    }
    Some(format!("dgt {words}: expected exit code {code} and {message:?}, got after {seconds:.2} s: {ran:?}"))
}

fn save_files(user: &User, payee: &str) {
    for (name, limit) in [("over-16-mib", 16 * MIB), ("over-64-mib", 64 * MIB), ("over-1-gib", 1_024 * MIB)] {
        File::create(user.file(name)).unwrap().set_len(limit + 1).unwrap();
    }
    // The start of a batch of 512 MiB.
    user.save("batch-start", b"\x0a\x80\x80\x80\x80\x02");
    user.save("proof.json", r#"{"data": {}}"#);

    user.save("cells.csv", format!("id,text\n1,a\n2{}\n", ",".repeat(16_384)));
    user.save("line.csv", format!("id,text\n1,{}\n", "a".repeat(1 << 20)));
    let keys: Vec<String> = (0..1_025).map(|number| format!("\"k{number}\": 1")).collect();
    user.save("keys.json", format!("{{{}}}\n", keys.join(", ")));

    let (header, payment) = ("to,amount,id", format!("{payee},1,i"));
    let names: String = (0..6_000).map(|number| format!(",c{number}")).collect();
    user.save("columns.csv", format!("{header}{names}\n{payment}{}\n", ",1".repeat(6_000)));
    let padding = ",".repeat(400_000);
    let padded: String = (0..49).map(|number| format!("{payment}{number}{padding}\n")).collect();
    user.save("padded.csv", format!("{header}{padding}\n{padded}"));
    user.save("empty-lines.csv", format!("{header}\n{payment}\n{}", "\n".repeat(2_000_000)));
    let payments: String = (0..200_000).map(|number| format!("{payment}{number}\n")).collect();
    user.save("payments.csv", format!("{header}\n{payments}"));
}

#[test]
fn input_past_a_limit_is_refused_within_a_second_and_256_mb() {
    let home = Home::new();
    let payer = keygen(&home, "payer", "secp256k1");
    let node = governed_under(&Protocol::NEWEST.to_string(), &home, &[&payer], "1");
    let user = node.operator();
    user.ok(&format!("dgt dec emission --name Credit --total 100 --yes {KEY}"));
    save_files(&user, "keys/payer.pub");

    let import = |input: &str| format!("container import rows --create {KEY} {input}");
    let run = |input: &str| format!("dec run --dry-run --tid run {KEY} {input}");
    let reject = |input: &str| format!("dec reject {KEY} --file {input}");
    let submit = |input: &str| format!("batch submit {input}");
    let verify = |input: &str| format!("verify-proof {input}");
    let genesis = |input: &str| format!("genesis id {input}");
    let cases = [
        (submit("over-1-gib"), 1, "larger than 1 GiB"),
        (submit("- < over-1-gib"), 1, "larger than 1 GiB"),
        (submit("/dev/zero"), 1, "BatchList of at most 1 GiB"),
        (submit("- < <(yes)"), 1, "BatchList of at most 1 GiB"),
        (submit("- < <(cat batch-start /dev/zero)"), 1, "BatchList of at most 1 GiB"),
        (reject("over-16-mib"), 2, "larger than 16 MiB"),
        (reject("- < /dev/zero"), 2, "larger than 16 MiB"),
        (verify("over-64-mib"), 1, "larger than 64 MiB"),
        (verify("- < /dev/zero"), 1, "larger than 64 MiB"),
        (verify("proof.json --network over-64-mib"), 1, "larger than 64 MiB"),
        (genesis("/dev/zero"), 1, "larger than 64 MiB"),
        (import("over-1-gib"), 1, "the file is larger than 1 GiB"),
        (import("cells.csv"), 1, "has more than 16384 cells"),
        (import("columns.csv"), 1, "has more than 1024 columns"),
        (import("keys.json"), 1, "more than 1024 different keys"),
        (import("line.csv"), 1, "longer than 1 MiB"),
        (run("over-64-mib"), 1, "the file is larger than 64 MiB"),
        (run("- < /dev/zero"), 1, "the file is larger than 64 MiB"),
        (run("padded.csv"), 1, "has more than 16384 cells"),
        (run("columns.csv"), 1, "has more than 1024 columns"),
        (run("empty-lines.csv"), 1, "more than 1048576 lines"),
        (run("payments.csv"), 1, "more than 50000 payments"),
    ];
    let faults: Vec<String> =
        cases.iter().filter_map(|(words, code, message)| fault(&user, words, *code, message)).collect();
    assert!(faults.is_empty(), "{}", faults.join("\n"));
}
