//! Measures the current speed of this machine, as a reference for all other figures.

use std::fmt::{self, Display, Formatter};
use std::io::Write as _;
use std::path::Path;
use std::time::{Duration, Instant};

use ledger::store::{Durability, File, FileOptions};
use ledger_types::hash::sha256;
use ledger_types::signature::{Curve, SignedMessage, verify_all};
use ledger_types::{Protocol, PublicKey};

use super::{Figures, Spread, per_second};
use crate::load::key;

/// The duration of each rate measurement.
const SPAN: Duration = Duration::from_secs(2);
/// The number of syncs that are timed individually.
const SYNCS: usize = 300;

#[derive(Clone, Debug)]
pub struct Calibration {
    curves: Vec<Verifying>,
    /// The number of synced LMDB commits per second, with one record in each commit.
    pub synced_commits: f64,
    /// The median time of an `fdatasync` after writing one page.
    pub fdatasync_ms: f64,
}

/// Signature verifications per second.
#[derive(Clone, Copy, Debug)]
struct Verifying {
    curve: Curve,
    /// The single-core verification rate when the third-party crypto crates are called directly.
    one_core: f64,
    /// The combined rate on all cores when the third-party crypto crates are called directly.
    all_cores: f64,
    /// The single-core verification rate, measured with the code that the node uses to verify a batch's signatures.
    ours: f64,
}

/// Runs the calibration measurements and prints the results.
///
/// # Panics
/// If the disk cannot be written.
pub fn calibrate() -> Calibration {
    let calibration = Calibration::measure();
    #[allow(clippy::print_stdout, reason = "prints figures")]
    {
        println!("{calibration}");
    }
    calibration
}

impl Calibration {
    /// Measures the signature verification rate for both curves, and the speed of the disk that holds the temporary
    /// folder.
    ///
    /// # Panics
    /// If the disk cannot be written.
    pub fn measure() -> Self {
        let folder = tempfile::tempdir().expect("creating a temporary folder");
        // Flush other processes' dirty pages first, so that the measurement does not include them.
        rustix::fs::sync();
        Self {
            curves: [Curve::Ed25519, Curve::Secp256k1].map(Verifying::measure).into(),
            synced_commits: synced_commits(folder.path()),
            fdatasync_ms: fdatasync_ms(folder.path()),
        }
    }

    /// Verifications per second on all cores together.
    ///
    /// # Panics
    /// If the curve was not measured.
    pub fn verifications(&self, curve: Curve) -> f64 {
        self.curves.iter().find(|it| it.curve == curve).expect("no measurement for this curve").all_cores
    }

    pub fn figures(&self) -> Figures {
        let mut figures = Figures::from([
            ("synced_commits_per_second", self.synced_commits),
            ("fdatasync_ms", self.fdatasync_ms),
        ]);
        for Verifying { curve, one_core, all_cores, ours } in &self.curves {
            figures.add(format!("{curve}_verifications_one_core"), *one_core);
            figures.add(format!("{curve}_verifications_all_cores"), *all_cores);
            figures.add(format!("{curve}_verifications_by_dgt"), *ours);
        }
        figures
    }
}

impl Display for Calibration {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        for Verifying { curve, one_core, all_cores, ours } in &self.curves {
            writeln!(
                f,
                "  {curve} verifications, one core {one_core:>9.0} /s, all cores {all_cores:.0} /s, one core with \
                 dgt's code {ours:.0} /s"
            )?;
        }
        let Self { synced_commits, fdatasync_ms, .. } = self;
        write!(f, "  LMDB commits, synced {synced_commits:>9.0} /s; one fdatasync {fdatasync_ms:.2} ms")
    }
}

impl Verifying {
    fn measure(curve: Curve) -> Self {
        let message = [7; 300];
        let key = key(curve, "calibration");
        let public = key.public_key();
        let signature = key.sign(&message);
        // Like a batch of the load generator.
        let keys = (0..100).map(|number| crate::load::key(curve, &format!("calibration {}", number % 64)));
        let signed: Vec<_> = keys.map(|key| (key.public_key(), key.sign(&message))).collect();
        let claims = || {
            signed.iter().map(|(key, signature)| SignedMessage {
                key,
                message: &message,
                signature: *signature,
            })
        };
        let ours = per_second(SPAN, || verify_all(Protocol::NEWEST, claims()).expect("verification failed"))
            * signed.len() as f64;
        let crates: &(dyn Fn() + Sync) = match &public {
            PublicKey::Ed25519(bytes) => &|| {
                let key = ed25519_dalek::VerifyingKey::from_bytes(bytes).expect("the key should be valid");
                let signature = ed25519_dalek::Signature::from_bytes(&signature.0);
                key.verify_strict(&message, &signature).expect("the signature should be valid");
            },
            PublicKey::Secp256k1(bytes) => &|| {
                let key = secp256k1::PublicKey::from_byte_array_compressed(*bytes)
                    .expect("the key should be valid");
                let signature =
                    secp256k1::ecdsa::Signature::from_compact(&signature.0).expect("invalid signature");
                let digest = secp256k1::Message::from_digest(sha256(&[&message]).0);
                secp256k1::ecdsa::verify(&signature, digest, &key).expect("the signature should be valid");
            },
        };
        Self { curve, ours, one_core: per_second(SPAN, crates), all_cores: on_all_cores(crates) }
    }
}

/// How many times per second `work` runs, summed over all cores.
fn on_all_cores(work: &(dyn Fn() + Sync)) -> f64 {
    let cores = std::thread::available_parallelism().map_or(1, std::num::NonZero::get);
    std::thread::scope(|scope| {
        let cores: Vec<_> = (0..cores).map(|_| scope.spawn(|| per_second(SPAN, work))).collect();
        cores.into_iter().map(|core| core.join().expect("a calibration thread should not panic")).sum()
    })
}

fn synced_commits(folder: &Path) -> f64 {
    let options = FileOptions { durability: Durability::EveryCommit, map_bytes: 16 << 30, must_exist: false };
    let file = File::open(&folder.join("calibration.lmdb"), options).expect("creating the LMDB file");
    let mut number = 0u64;
    per_second(SPAN, || {
        number += 1;
        let mut writer = file.write().expect("cannot start a write transaction");
        writer.put(&number.to_be_bytes(), &[1; 300]).expect("writing test data");
        writer.commit().expect("committing the write transaction");
    })
}

fn fdatasync_ms(folder: &Path) -> f64 {
    let mut file =
        std::fs::File::create(folder.join("calibration")).expect("cannot create the calibration file");
    let mut sync = || {
        file.write_all(&[1; 4_096]).expect("cannot write to the calibration file");
        let start = Instant::now();
        file.sync_data().expect("syncing the file");
        start.elapsed().as_secs_f64() * 1e3
    };
    Spread::of((0..SYNCS).map(|_| sync()).collect()).expect("invariant: SYNCS is not zero").median
}

/// The highest possible throughput of a network whose nodes share this machine's cores. Each node verifies one
/// signature per transaction and one per batch.
pub fn ceiling(verifications: f64, nodes: usize, batch_size: u32) -> f64 {
    let signatures = 1.0 + 1.0 / f64::from(batch_size);
    verifications / signatures / nodes as f64
}

/// An upper bound on throughput, which determines how many transactions to sign in advance. The bound is valid even if
/// `ceiling` was measured on a busy machine.
pub fn at_most(ceiling: f64, nodes: usize, batch_size: u32) -> f64 {
    /// The number of verifications per second on two otherwise idle cores.
    const QUIET: f64 = 40_000.0;
    /// A node needs less time for a signature than the calibration, but shares its cores with other work.
    const SHARE: f64 = 1.3;
    SHARE * ceiling.max(self::ceiling(QUIET, nodes, batch_size))
}

#[cfg(test)]
mod tests {
    use super::{at_most, ceiling};

    #[test]
    fn enough_is_signed_even_if_the_machine_was_busy() {
        assert_eq!(at_most(100.0, 4, 1), 6_500.0);
        assert_eq!(at_most(10_000.0, 4, 1), 13_000.0);
    }

    #[test]
    fn the_ceiling_counts_the_verifications_of_all_nodes() {
        assert_eq!(ceiling(40_000.0, 4, 1), 5_000.0);
        assert_eq!(ceiling(40_400.0, 4, 100), 10_000.0);
        assert_eq!(ceiling(40_400.0, 8, 100), 5_000.0);
    }
}
