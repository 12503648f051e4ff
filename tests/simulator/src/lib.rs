//! Runs whole networks of consensus cores in one thread and virtual time. This is a crate of its own because it must be
//! optimized even in test builds.
//!
//! [`sim`] is the simulator, [`byzantine`] has its faulty validators, and [`twins`] runs one validator twice.
//!
//! The core, its codec, its vote store interface, the pool, the outbox, and the choice and assembly of a block's
//! batches are production code. Network, disks, clocks, execution, processors and clients are simulated. Execution is a toy with
//! real Merkle roots. Signatures are a keyed hash of the same size; in one of a hundred seeds they are ed25519.
//!
//! # Faults and checks
//! Networks lose, delay, reorder and cut. Disks lose unsynced writes, fill up and flip bits. Machines are restored, are
//! slow, or have wrong clocks, and one client posts invalid, large, waiting or slow batches.
//!
//! An oracle that shares no code with the cores watches them. After every step, it checks that there is one chain, that
//! honest nodes keep rules V0 to V6 even across restarts, that nothing leaves a node before it is durable, and that
//! every commit has a real certificate. After healing, within the fault bounds, there must be a new block within 20
//! views (40 if the main queue and a side queue are both flooded).
//!
//! The core, the pool and the outbox also check their own state, each in its function `check_invariants`. The honest
//! nodes take turns at that after a fixed sample of the steps, and all are checked at the end. Cores are checked only
//! within the fault bounds. A broken invariant is reported and shrunk like the oracle's violations.
//!
//! # Drills
//! About one seed in 30 is a fixed sequence of restores, moves, rollbacks, damage or backdating in a network without
//! other faults, so that its checks can be stricter.
//!
//! # Processors
//! About one seed in five has two external families. On some or all nodes, their processors are absent, slow, stuck,
//! crashing, wrong or not deterministic, for a while or for good. Faulty leaders forge records and withhold FINALIZE
//! votes.
//!
//! An honest node may vote for an uncertified block only after its own processors confirmed it, and no forged record
//! may be final. After healing, built-in batches must commit as always. So must each family whose working processors
//! are a quorum, unless a client floods the network with slow batches, and nodes without a processor must follow. While
//! a run waits only for such a family, the pools' clocks run 21 times as fast, so that rests cost little time.
//!
//! # Floods
//! In about one seed in six, a client floods a contract, a mix of two, or an external family, with one key or many. Its
//! calls take up to 6 s. After healing, the oracle posts a call with another key. If the flood has one key, the call
//! goes to the same contract, and honest leaders may serve the flood at most 12 times before it. Otherwise it goes to
//! another contract, and must commit. No pool may exceed its room, or refuse a change of the committee.
//!
//! # Callers
//! In about one seed in six, up to 15 callers each wait for their own verdict, so that leaders linger. They may in three
//! quarters of all seeds; the others stand for older protocols.
//!
//! # Relays
//! Half of the seeds with several clusters relay. In half of those, some or all arbitrators are silent, slow or
//! selective for good. The invariants and the demand for progress are the same. `sim traffic` has no oracle and no
//! disks, so it also runs hundreds of cores.
//!
//! # Links
//! Seeds with limited links have small networks, and no drills or processors. Each node has an uplink and a downlink,
//! whose packets leave in their order of arrival, so votes and acknowledgements queue behind batches. Clients import
//! lists of large batches with small ones behind them. Any number of nodes may withhold,
//! trickle or invent acknowledgements. After healing, every live validator must commit every import; its client posts
//! again only what none of them knows.
//!
//! # Situations
//! With `--situations`, a seed is a steady load of singles, lists or large batches, from a tenth of the capacity to
//! three times as much. Lines carry 2 to 1,000 Mbit/s with delays of up to 100 ms, and need not be equal. Packets may
//! get lost or links fail for up to 3 s, and nodes that the network can spare may be slow or lie. Or one validator is
//! cut off for 10 s while the others go on. The oracle checks L1 to L7 of `ledger::outbox`.
//!
//! # Changes of the committee
//! With `--changes`, a seed has one to four changes, and most faults wait for a moment of a boundary. The oracle also
//! checks E2 to E5 of SPEC 3.16. After healing, each change that is READY must take effect, and each new committee
//! commit, within 20 views. READY is collected outside the simulated ledger and does not expire. Clocks have only small
//! errors, and there are no drills.
#![forbid(unsafe_code)]
#![allow(clippy::unwrap_used, clippy::panic, reason = "a test harness fails by panicking")]

pub mod byzantine;
pub mod random;
pub mod sim;
pub mod twins;
