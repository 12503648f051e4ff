//! Compares `dgt dump` and `dgt load` with the LMDB tools: `cargo bench --bench custody [-- RECORDS]`.
//!
//! The LMDB tools and the release binary take turns dumping and loading the same file, three times each. The file has
//! RECORDS records (a million by default), with 35-byte keys and 100-byte values. The shell times each run, and the
//! fastest is reported. The machine may be busy, so compare ratios, not absolute times.
//!
//! The goals, relative to the LMDB tools: a dump takes at most 50% of the CPU time, and a load takes at most 50% of the
//! wall time and 80% of the CPU time.
#![allow(
    clippy::print_stdout,
    clippy::unwrap_used,
    clippy::panic,
    reason = "a benchmark prints its results and panics on failure"
)]

use std::path::Path;
use std::process::Command;

use ledger::store::{Durability, File, FileOptions};
use ledger_types::hash::sha256;
use tests::binary::{self, run};
use tests::lmdb;

const ROUNDS: usize = 3;

fn main() {
    tests::tools::require("mdb_dump");
    let records = std::env::args().skip(1).find_map(|word| word.parse().ok()).unwrap_or(1_000_000);
    let folder = tempfile::tempdir().unwrap();
    let at = |name: &str| folder.path().join(name).display().to_string();
    let file = at("file.lmdb");
    let theirs = at("theirs");
    let ours = at("ours");
    fill(Path::new(&file), records);
    let dgt = binary::dgt().display();
    println!("{records} records; each timing is the fastest of {ROUNDS} runs");
    let dumps = [format!("mdb_dump -n {file} > {theirs}.dump"), format!("{dgt} dump {file} -o {ours}.dump")];
    compare("dump", &dumps, &[]);
    assert!(
        std::fs::read(format!("{theirs}.dump")).unwrap() == std::fs::read(format!("{ours}.dump")).unwrap()
    );
    let loads = [
        format!("mdb_load -n -f {theirs}.dump {theirs} 2> /dev/null"),
        format!("{dgt} load -f {theirs}.dump {ours}"),
    ];
    compare("load", &loads, &[&theirs, &ours]);
    assert!(lmdb::digest(Path::new(&ours)) == lmdb::digest(Path::new(&file)));
}

/// Creates a file with hashed keys, written in ascending order.
fn fill(path: &Path, records: u32) {
    let mut keys: Vec<[u8; 35]> = (0..records)
        .map(|number| {
            let mut key = [0x1c; 35];
            key[3..].copy_from_slice(&sha256(&[&number.to_be_bytes()]).0);
            key
        })
        .collect();
    keys.sort_unstable();
    let options = FileOptions { durability: Durability::OnlySync, map_bytes: 16 << 30, must_exist: false };
    let file = File::open(path, options).unwrap();
    for keys in keys.chunks(100_000) {
        let mut writer = file.write().unwrap();
        for key in keys {
            let value: Vec<u8> = key.iter().cycle().take(100).copied().collect();
            writer.append_stored(key, &value).unwrap();
        }
        writer.commit().unwrap();
    }
    file.sync().unwrap();
}

/// Runs the LMDB command and the dgt command alternately, and prints the times. The output files listed in `made` are
/// removed before each round.
fn compare(what: &str, commands: &[String; 2], made: &[&str]) {
    let mut best = [[f64::INFINITY; 2]; 2];
    for _ in 0..ROUNDS {
        for path in made {
            let _ = std::fs::remove_file(path);
            let _ = std::fs::remove_file(format!("{path}-lock"));
        }
        for (command, best) in commands.iter().zip(&mut best) {
            for (taken, best) in times(command).into_iter().zip(best) {
                *best = taken.min(*best);
            }
        }
    }
    for (name, [wall, cpu]) in ["stock", "dgt"].into_iter().zip(best) {
        println!("  {what} {name:<6} {wall:>7.2} s wall {cpu:>7.2} s CPU");
    }
    let [theirs, ours] = best;
    println!("  {what} ratio  {:>7.2}        {:>7.2}", ours[0] / theirs[0], ours[1] / theirs[1]);
}

/// The wall time and CPU time of a shell command, in seconds.
fn times(command: &str) -> [f64; 2] {
    let script = format!("TIMEFORMAT='%R %U %S'; time {{ {command} ; }}");
    let ran = run(Command::new("bash").args(["-c", &script]));
    assert_eq!(ran.code, Some(0), "{ran:?}");
    let seconds: Vec<f64> =
        ran.stderr.lines().last().unwrap().split(' ').map(|part| part.parse().unwrap()).collect();
    [seconds[0], seconds[1] + seconds[2]]
}
