//! Analyses an strace recording of a node, to check that the node makes data durable before it acts on that data.
//!
//! LMDB makes a commit durable in two steps. It writes the pages and syncs them with `fdatasync`, then it writes the
//! meta page that makes them valid. The meta page goes through a descriptor opened with `O_DSYNC`, whose writes return
//! only when the data is on the disk.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::path::Path;

use crate::lmdb::{BLOCK, CONSENSUS};

/// The system calls to trace: those that open, write or sync files, and those that send responses to clients.
const CALLS: &str =
    "openat,write,pwrite64,writev,pwritev,pwritev2,fdatasync,fsync,msync,sync_file_range,sendto,sendmsg";

/// The number of synced vote store transactions that precede a block's commit: one for the body and the NOTARIZE vote,
/// one for the FINALIZE vote, and one for the finalization.
pub const COMMITS_PER_BLOCK: usize = 3;

/// The command line that traces a program and writes the trace to a file.
pub fn strace(output: &Path) -> Vec<OsString> {
    let options = ["strace", "-f", "-y", "-x", "-s", "1000000", "-e", "signal=none", "-e"];
    let mut words: Vec<OsString> = options.map(OsString::from).to_vec();
    words.extend([format!("trace={CALLS}").into(), "-o".into(), output.into()]);
    words
}

/// A system call.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Call {
    pub name: String,
    /// The file or socket that the call's first descriptor refers to, as printed by `strace -y`. Empty if there is
    /// none.
    pub target: String,
    /// Whether that descriptor was opened with `O_DSYNC` or `O_SYNC`, so that writes return only when the data is on
    /// disk.
    pub is_dsync: bool,
    /// The call's arguments, as printed in the trace.
    pub arguments: String,
    /// The line of the trace on which the call begins.
    pub begin: usize,
    /// The line on which the call ends, or `usize::MAX` if it failed or never returned.
    pub end: usize,
}

impl Call {
    fn is_write(&self) -> bool {
        self.name.contains("write") || self.name.starts_with("send")
    }

    fn is_sync(&self) -> bool {
        matches!(self.name.as_str(), "fdatasync" | "fsync" | "msync")
    }

    fn is_on(&self, file: &str) -> bool {
        self.target.ends_with(&format!("/{file}"))
    }

    fn is_on_socket(&self) -> bool {
        self.target.starts_with("socket:") || self.target.starts_with("TCP")
    }

    fn shows(&self, text: &str) -> bool {
        self.arguments.contains(text)
    }
}

/// Parses a trace into its calls, in the order in which they begin.
pub fn parse(trace: &str) -> Vec<Call> {
    let mut calls: Vec<Call> = Vec::new();
    let mut unfinished: BTreeMap<&str, usize> = BTreeMap::new();
    let mut dsync: BTreeSet<String> = BTreeSet::new();
    for (line_number, line) in trace.lines().enumerate() {
        let Some((process, event)) = line.split_once(' ') else { continue };
        let event = event.trim_start();
        if let Some(resumed) = event.strip_prefix("<... ") {
            let call = unfinished.remove(process).and_then(|index| calls.get_mut(index));
            if let Some(call) = call {
                finish(call, resumed, line_number, &mut dsync);
            }
            continue;
        }
        let Some((name, arguments)) = event.split_once('(') else { continue };
        if !name.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_') {
            continue;
        }
        let (descriptor, target) = descriptor(arguments).unwrap_or_default();
        let mut call = Call {
            name: name.to_owned(),
            target,
            is_dsync: dsync.contains(&descriptor),
            arguments: arguments.to_owned(),
            begin: line_number,
            end: usize::MAX,
        };
        if event.ends_with("<unfinished ...>") {
            unfinished.insert(process, calls.len());
        } else {
            finish(&mut call, event, line_number, &mut dsync);
        }
        calls.push(call);
    }
    calls
}

/// Records the result of a call. strace prints the result after the last equals sign in the line.
fn finish(call: &mut Call, event: &str, line_number: usize, dsync: &mut BTreeSet<String>) {
    let Some((_, result)) = event.rsplit_once(" = ") else { return };
    if result.starts_with('-') || result.starts_with('?') {
        return;
    }
    call.end = line_number;
    if call.name == "openat"
        && let Some((opened, _)) = descriptor(result)
    {
        match call.shows("O_DSYNC") || call.shows("O_SYNC") {
            true => dsync.insert(opened),
            false => dsync.remove(&opened),
        };
    }
}

/// Parses a descriptor's number and target from `9</tmp/file>...`.
fn descriptor(text: &str) -> Option<(String, String)> {
    let (number, rest) = text.split_once('<')?;
    let (target, _) = rest.split_once('>')?;
    number.bytes().all(|byte| byte.is_ascii_digit()).then(|| (number.to_owned(), target.to_owned()))
}

/// Checks the order of writes for a batch that was the only one in its block. The block's votes and finalization must
/// be durable in the vote store before the block store is written, and before any client receives a COMMITTED response.
///
/// # Errors
/// If a write or response came too early, or an expected call is missing. The message says which one.
pub fn check_batch(calls: &[Call], batch_id: &str) -> Result<(), String> {
    let raw: String =
        batch_id.as_bytes().chunks(2).map(|hex| format!("\\x{}", String::from_utf8_lossy(hex))).collect();
    let first = |what: &str, found: &dyn Fn(&&Call) -> bool| {
        calls.iter().find(found).ok_or_else(|| format!("{what} is missing"))
    };
    let body = first("the body in the vote store", &|call| {
        call.is_write() && call.is_on(CONSENSUS) && call.shows(&raw)
    })?;
    let block = first("the block in the block file", &|call| {
        call.is_write() && call.is_on(BLOCK) && call.shows(&raw)
    })?;
    let answer = first("the COMMITTED response", &|call| {
        call.is_write() && call.is_on_socket() && call.shows(batch_id) && call.shows("COMMITTED")
    })?;
    let commits = commits_since(calls, body.begin)?;
    for (effect, what) in [(block, "the block file is written"), (answer, "COMMITTED is reported")] {
        let durable = commits.iter().filter(|end| **end < effect.begin).count();
        if durable < COMMITS_PER_BLOCK {
            return Err(format!(
                "line {}: {what} after {durable} synced commits of the vote store, not {COMMITS_PER_BLOCK}",
                effect.begin + 1
            ));
        }
    }
    if block.end > answer.begin {
        return Err(format!("line {}: COMMITTED is reported before the block is readable", answer.begin + 1));
    }
    Ok(())
}

/// Returns the numbers of the trace lines at which vote store commits became durable, ignoring calls before `line`.
fn commits_since(calls: &[Call], line: usize) -> Result<Vec<usize>, String> {
    let mut commits = Vec::new();
    let mut pages_written = 0;
    let mut synced = false;
    for call in calls.iter().filter(|call| call.begin >= line && call.is_on(CONSENSUS)) {
        if call.is_sync() {
            synced |= pages_written < call.begin && call.end != usize::MAX;
        } else if call.is_write() && !call.is_dsync {
            (pages_written, synced) = (call.end, false);
        } else if call.is_write() {
            if !synced {
                let line = call.begin + 1;
                return Err(format!(
                    "line {line}: a commit writes its meta page before its pages are synced"
                ));
            }
            commits.push(call.end);
            synced = false;
        }
    }
    Ok(commits)
}

#[cfg(test)]
mod tests {
    use super::{check_batch, parse};

    const BATCH: &str = "0aff";

    /// The system calls for one batch, one per line.
    fn lines() -> Vec<&'static str> {
        vec![
            r#"7  openat(AT_FDCWD</>, "/d/pbft_consensus-01.lmdb", O_RDWR|O_CREAT, 0600) = 5</d/pbft_consensus-01.lmdb>"#,
            r#"7  openat(AT_FDCWD</>, "/d/pbft_consensus-01.lmdb", O_WRONLY|O_DSYNC) = 6</d/pbft_consensus-01.lmdb>"#,
            r#"7  pwrite64(5</d/pbft_consensus-01.lmdb>, "\x01\x0a\xff", 3, 8192) = 3"#,
            r"7  fdatasync(5</d/pbft_consensus-01.lmdb>)     = 0",
            r#"7  pwrite64(6</d/pbft_consensus-01.lmdb>, "\x01", 1, 16) = 1"#,
            r#"7  pwrite64(5</d/pbft_consensus-01.lmdb>, "\x02", 1, 8192) = 1"#,
            r"7  fdatasync(5</d/pbft_consensus-01.lmdb> <unfinished ...>",
            r"7  <... fdatasync resumed>) = 0",
            r#"7  pwrite64(6</d/pbft_consensus-01.lmdb>, "\x02", 1, 16) = 1"#,
            r#"7  pwrite64(5</d/pbft_consensus-01.lmdb>, "\x03", 1, 8192) = 1"#,
            r"7  fdatasync(5</d/pbft_consensus-01.lmdb>) = 0",
            r#"7  pwrite64(6</d/pbft_consensus-01.lmdb>, "\x03", 1, 16) = 1"#,
            r#"8  pwrite64(9</d/block-01.lmdb>, "\x04\x0a\xff", 3, 8192) = 3"#,
            r#"9  writev(12<socket:[77]>, [{iov_base="\"0aff\": \"COMMITTED\"", iov_len=9}], 1) = 9"#,
        ]
    }

    fn check(lines: &[&str]) -> Result<(), String> {
        check_batch(&parse(&lines.join("\n")), BATCH)
    }

    fn moved(from: usize, to: usize) -> Vec<&'static str> {
        let mut lines = lines();
        let line = lines.remove(from);
        lines.insert(to, line);
        lines
    }

    #[test]
    fn a_trace_in_order_passes() {
        assert_eq!(check(&lines()), Ok(()));
    }

    #[test]
    fn an_effect_before_any_of_the_three_commits_is_detected() {
        let early = |from, to| check(&moved(from, to)).unwrap_err();
        for to in [3, 5, 9, 11] {
            assert!(
                early(12, to).contains("the block file is written after"),
                "a block write moved to index {to} should be reported as too early"
            );
            assert!(early(13, to).contains("COMMITTED is reported after"), "index {to} should be too early");
        }
        assert!(early(13, 12).contains("before the block is readable"));
    }

    #[test]
    fn a_missing_late_or_failed_sync_is_detected() {
        for sync in [3, 6, 10] {
            let mut without = lines();
            without.remove(sync);
            assert!(check(&without).unwrap_err().contains("before its pages are synced"), "line {sync}");
        }
        assert!(
            check(&moved(3, 4)).unwrap_err().contains("before its pages are synced"),
            "a sync after the meta page write must be detected"
        );
        assert!(
            check(&moved(3, 2)).unwrap_err().contains("before its pages are synced"),
            "the check must detect a sync that comes too early"
        );
        let mut failed = lines();
        failed[10] = r"7  fdatasync(5</d/pbft_consensus-01.lmdb>)  = -1 EIO (Input/output error)";
        assert!(check(&failed).unwrap_err().contains("before its pages are synced"));
    }

    #[test]
    fn a_meta_page_without_dsync_is_not_a_commit() {
        let mut lines = lines();
        lines[1] =
            r#"7  openat(AT_FDCWD</>, "/d/pbft_consensus-01.lmdb", O_WRONLY) = 6</d/pbft_consensus-01.lmdb>"#;
        assert!(check(&lines).unwrap_err().contains("after 0 synced commits"));
    }

    #[test]
    fn a_missing_call_is_named() {
        for (line, what) in [(2, "the body"), (12, "the block"), (13, "the COMMITTED")] {
            let mut without = lines();
            without.remove(line);
            assert!(check(&without).unwrap_err().starts_with(what), "{what}");
        }
    }
}
