//! Measures the resource usage of a network's nodes.

use std::path::{Path, PathBuf};

use super::CpuTimes;
use crate::client::Client;
use crate::lmdb::FILES;
use crate::memory;
use crate::testnet::Testnet;

/// The processes, files and REST clients from which a network's resource usage is read.
#[derive(Clone, Debug)]
pub struct Gauge {
    pids: Vec<i32>,
    files: Vec<PathBuf>,
    clients: Vec<Client>,
    /// The path of the kernel's statistics file for the disk that holds the nodes' data. The file might not exist.
    disk: PathBuf,
}

/// The resources that all nodes together have used.
#[derive(Clone, Debug)]
pub struct Usage {
    pub cpu: CpuTimes,
    /// Bytes of the page cache that the nodes modified (`write_bytes` in `/proc/PID/io`). If the kernel caches a file
    /// in large folios, modifying one page counts as modifying the whole folio.
    pub dirtied: f64,
    /// Bytes written to the disk by all processes. 0 if the files are not on a disk.
    pub written: f64,
    /// The size of the nodes' stores.
    pub on_disk: f64,
    /// The number of frames that the nodes sent to each other.
    pub frames: f64,
    /// The total size of the frames counted in `frames`.
    pub frame_bytes: f64,
}

impl Gauge {
    /// Creates a gauge for the running nodes of a network.
    pub fn on(network: &Testnet) -> Self {
        let files = |index: usize| FILES.map(|name| network.home(index).file(name));
        let running = network.running();
        Self {
            pids: network.pids(),
            files: running.iter().flat_map(|index| files(*index)).collect(),
            clients: running.iter().map(|index| network.client(*index).clone()).collect(),
            disk: disk(&network.path()),
        }
    }

    /// # Panics
    /// If a node has exited or does not respond.
    pub fn look(&self) -> Usage {
        let size = |path: &PathBuf| std::fs::metadata(path).expect("the file should exist").len() as f64;
        // Read the fastest-changing figures first, because the nodes take a while to return their metrics.
        let cpu = CpuTimes::of_all(&self.pids);
        let dirtied = self.pids.iter().map(|pid| dirtied(*pid)).sum();
        let written = written(&self.disk).unwrap_or_default();
        let on_disk = self.files.iter().map(size).sum();
        let metrics: Vec<String> = self.clients.iter().map(metrics).collect();
        let sum = |name| metrics.iter().map(|text| metric(text, name)).sum();
        let frames = sum("dgt_network_sent_frames_total");
        let frame_bytes = sum("dgt_network_sent_bytes_total");
        Usage { cpu, dirtied, written, on_disk, frames, frame_bytes }
    }

    /// The highest peak memory use of any node since that node started, in bytes.
    pub fn peak_memory(&self) -> f64 {
        self.pids.iter().map(|pid| memory::of(*pid).peak).max().unwrap_or_default() as f64
    }
}

impl Usage {
    /// The resources used since the measurement `before`.
    #[must_use]
    pub fn since(self, before: &Self) -> Self {
        Self {
            cpu: self.cpu.since(&before.cpu),
            dirtied: self.dirtied - before.dirtied,
            written: self.written - before.written,
            on_disk: self.on_disk - before.on_disk,
            frames: self.frames - before.frames,
            frame_bytes: self.frame_bytes - before.frame_bytes,
        }
    }
}

fn metrics(client: &Client) -> String {
    client.try_get("/metrics").unwrap_or_else(|error| panic!("/metrics: {error}")).text
}

/// Sums a metric over all its labels. Returns 0 if the metric is missing, as happens in a single-node network.
fn metric(text: &str, name: &str) -> f64 {
    let values =
        text.lines().filter_map(|line| line.strip_prefix(name)?.rsplit(' ').next()?.parse::<f64>().ok());
    values.sum()
}

/// The path of the kernel's statistics file for the disk that holds a folder.
fn disk(folder: &Path) -> PathBuf {
    let device = rustix::fs::stat(folder).expect("reading the folder's metadata").st_dev;
    let major = rustix::fs::major(device);
    let minor = rustix::fs::minor(device);
    format!("/sys/dev/block/{major}:{minor}/stat").into()
}

/// Bytes written to a disk since the system started.
fn written(disk: &Path) -> Option<f64> {
    const SECTOR: f64 = 512.0;
    let sectors: f64 = std::fs::read_to_string(disk).ok()?.split_whitespace().nth(6)?.parse().ok()?;
    Some(sectors * SECTOR)
}

fn dirtied(pid: i32) -> f64 {
    let io = crate::process::io(pid).expect("reading the process's I/O");
    io.write_bytes as f64 - io.cancelled_write_bytes as f64
}

#[cfg(test)]
mod tests {
    use std::io::Write as _;

    use super::{dirtied, disk, metric, written};

    #[test]
    #[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
    fn written_bytes_are_counted() {
        const BYTES: usize = 4 << 20;
        let pid = i32::try_from(std::process::id()).unwrap();
        let folder = crate::workspace::cache_dir();
        let look = || (dirtied(pid), written(&disk(&folder)));
        let before = look();
        // Avoid the system's temporary folder, which may be in memory.
        let mut file = tempfile::tempfile_in(&folder).unwrap();
        file.write_all(&[7; BYTES]).unwrap();
        file.sync_data().unwrap();
        let after = look();
        assert!(after.0 - before.0 >= BYTES as f64, "{before:?} {after:?}");
        if let Some((before, after)) = before.1.zip(after.1) {
            assert!(after - before >= BYTES as f64, "{before} {after}");
        }
    }

    #[test]
    fn a_metric_is_summed_over_its_labels() {
        let text =
            "# HELP sent_total Sent.\nsent_total{lane=\"a\"} 3\nsent_total{lane=\"b\"} 4.5\nsent 100\n";
        assert_eq!(metric(text, "sent_total"), 7.5);
        assert_eq!(metric(text, "received_total"), 0.0);
    }
}
