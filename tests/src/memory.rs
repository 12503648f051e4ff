//! A process's memory usage, as reported by the kernel.

use crate::process;

/// A running process's memory usage, in bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Memory {
    /// The peak resident memory since the process started (`VmHWM`), including resident pages of mapped files. The
    /// kernel tracks it, so no peak between two measurements is missed.
    pub peak: u64,
    /// Resident anonymous memory (`RssAnon`).
    pub anonymous: u64,
    /// Resident pages of mapped files (`RssFile`): the program itself and its stores.
    pub mapped: u64,
}

pub fn of(pid: i32) -> Memory {
    let status = process::status(pid).expect("reading the process's status");
    let bytes = |kib: Option<u64>| kib.unwrap_or_else(|| panic!("no memory in {status:?}")) * 1024;
    Memory { peak: bytes(status.vmhwm), anonymous: bytes(status.rssanon), mapped: bytes(status.rssfile) }
}

#[cfg(test)]
mod tests {
    use super::of;

    #[test]
    #[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
    fn touched_memory_is_counted_and_its_peak_is_kept() {
        const BYTES: usize = 64 << 20;
        let pid = i32::try_from(std::process::id()).unwrap();
        let before = of(pid);
        let touched = vec![7_u8; BYTES];
        let during = of(pid);
        assert!(during.anonymous >= before.anonymous + touched.len() as u64 / 2, "{before:?} {during:?}");
        drop(touched);
        let after = of(pid);
        assert!(after.peak >= during.anonymous, "{during:?} {after:?}");
        assert!(after.anonymous < during.anonymous, "{during:?} {after:?}");
    }
}
