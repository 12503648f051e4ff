//! Executes an unsigned transaction on the head, as a block would, and discards its effects.
//!
//! This is `POST /simulate`. A trace takes the place of declared addresses. Simulations share the engine's cache with
//! blocks.

use std::collections::BTreeSet;
use std::slice;

use bytes::Bytes;
use ledger_types::acting::Actor;
use ledger_types::family::FamilyRegistry;
use ledger_types::hash::sha512;
use ledger_types::proto::client::TransactionHeader;
use ledger_types::receipt::Receipt;
use ledger_types::{
    Address, AddressPrefix, Batch, BatchId, NetworkId, PublicKey, Transaction, TransactionId, limits, nonce,
};
use thiserror::Error;

use super::answers::Answers;
use super::batch::Interruption;
use super::context::Trace;
use super::opening;
use super::outcome::Invalid;
use super::pace::Unhurried;
use super::route::not_permitted;
use super::rules::Rules;
use super::scope::{Before, BlockScope};
use super::view::{ParentView, Past};
use crate::store::StoreError;
use crate::{Head, Reader};

/// The length of a namespace.
const NAMESPACE_BYTES: usize = 3;

/// A transaction without a signature and without declared addresses.
pub struct Draft {
    pub family: String,
    pub version: String,
    pub payload: Bytes,
    /// Of the transaction and of its batch.
    pub signer: PublicKey,
    pub actor: Option<Actor>,
}

/// What a transaction would do as the only one of the head's child.
pub struct Simulation {
    pub head: Head,
    pub time_ms: u64,
    pub verdict: Result<Receipt, Invalid>,
    pub fuel: u64,
    /// Whether the contract demands a nonce that expires.
    pub needs_deadline: bool,
    pub reads: BTreeSet<Address>,
    pub writes: BTreeSet<Address>,
    /// What to declare, so that the transaction may use other addresses if the state changes before its block.
    pub inputs: Vec<AddressPrefix>,
    pub outputs: Vec<AddressPrefix>,
    /// Whether any call of the same contract may declare all addresses. Its definition still limits its writes.
    pub may_declare_all: bool,
}

#[derive(Debug, Error)]
pub enum SimulationError {
    /// Only blocks may ask a processor: it has few threads, and a leader's time depends on them.
    #[error("the family is external")]
    External,
    #[error(transparent)]
    Store(#[from] StoreError),
}

/// Simulates on the caller's thread. The limits on a batch's work bound its time and memory.
pub struct Simulator<'a> {
    pub reader: &'a Reader,
    pub registry: &'a dyn FamilyRegistry,
    pub network_id: NetworkId,
    /// The node's clock, in milliseconds since 1970.
    pub now_ms: u64,
}

impl Simulator<'_> {
    pub fn run(&self, draft: &Draft) -> Result<Simulation, SimulationError> {
        loop {
            let head = self.reader.head();
            let parent = ParentView::new(self.reader.clone(), Some(head.height), Vec::new());
            let past = parent.open()?;
            match past.require_base() {
                // Concurrent commits have pruned the state at that height.
                Err(StoreError::NoState { .. }) if self.reader.head().height > head.height => {}
                Err(error) => return Err(error.into()),
                Ok(()) => return self.run_on(&past, head, draft),
            }
        }
    }

    fn run_on(&self, past: &Past<'_>, head: Head, draft: &Draft) -> Result<Simulation, SimulationError> {
        let Draft { family, version, .. } = draft;
        let rules = Rules::at(past)?;
        let batch = self.batch(head, draft);
        if rules.is_external(past, &batch)? {
            return Err(SimulationError::External);
        }
        // The time that a leader would choose. An idle network's head can be days old.
        let time_ms = self.now_ms.max(past.header()?.map_or(0, |head| head.time_ms.saturating_add(1)));
        let Self { registry, network_id, .. } = *self;
        let scope = BlockScope { registry, rules: &rules, network_id, time_ms, pace: &Unhurried };
        let mut trace = Some(Trace::default());
        let opening = opening::effects(past, rules.protocol, time_ms)?;
        let result =
            scope.execute_with(&Before::new(past, &opening), &batch, &mut Answers::Recorded(&[]), &mut trace);
        let result = result.map_err(|interruption| match interruption {
            Interruption::Fault(error) => SimulationError::Store(error),
            Interruption::Failed(_) => SimulationError::External,
        })?;
        let Trace { reads, writes, is_contract, own, fuel, needs_deadline, receipt, detail } =
            trace.unwrap_or_default();

        let permits = |outputs: &[AddressPrefix]| {
            rules.permits(family, version, &Vec::from_iter(outputs.iter().map(ToString::to_string)))
        };
        let exact: Vec<AddressPrefix> = writes.iter().copied().map(AddressPrefix::from).collect();
        let verdict = match result.verdict {
            Err(rejection) => Err(Invalid { reason: rejection.reason, message: rejection.message, detail }),
            // A block checks the declared outputs first, but here they are known only now.
            Ok(_) if !permits(&exact) => Err(not_permitted(family, version)),
            Ok(_) => Ok(receipt.expect("invariant: a valid transaction has a receipt")),
        };
        let outputs = outputs(&writes, &own, permits);
        let read = reads.iter().map(|address| address.prefix(NAMESPACE_BYTES));
        let inputs = declarable(read.chain(outputs.iter().copied()));
        let may_declare_all = is_contract && permits(&[AddressPrefix::ALL]);
        Ok(Simulation {
            head,
            time_ms,
            verdict,
            fuel,
            needs_deadline,
            reads,
            writes,
            inputs,
            outputs,
            may_declare_all,
        })
    }

    fn batch(&self, head: Head, Draft { family, version, payload, signer, actor }: &Draft) -> Batch {
        // A hash is no signature, so no block has this id. The same request gets the same id until the next block.
        let names = format!("{signer} {family} {version}");
        let id = sha512(&[b"dgt-simulation", &head.id.0, names.as_bytes(), payload]);
        let nonce = nonce::expiring(self.network_id, u64::MAX, "simulation");
        let header = TransactionHeader {
            family_name: family.clone(),
            family_version: version.clone(),
            batcher_public_key: signer.to_string(),
            nonce: actor
                .as_ref()
                .map(|actor| nonce::acting_as(self.network_id, actor, &nonce))
                .unwrap_or(nonce),
            ..TransactionHeader::default()
        };
        let transactions = vec![Transaction::unsigned(TransactionId(id), *signer, header, payload.clone())];
        Batch { id: BatchId(id), signer: *signer, header_bytes: Bytes::new(), transactions }
    }
}

/// The namespaces of the `writes`, and a contract's `own` prefixes. `sawtooth.validator.transaction_families` may permit
/// only a part of a namespace, and then the output is that part.
fn outputs(
    writes: &BTreeSet<Address>,
    own: &[AddressPrefix],
    permits: impl Fn(&[AddressPrefix]) -> bool,
) -> Vec<AddressPrefix> {
    let mut outputs: Vec<AddressPrefix> = Vec::new();
    for address in writes {
        if outputs.last().is_some_and(|last| last.covers(address)) {
            continue;
        }
        let mut prefixes = (NAMESPACE_BYTES..=Address::LEN).map(|bytes| address.prefix(bytes));
        let widest = prefixes.find(|prefix| permits(slice::from_ref(prefix)));
        outputs.push(widest.unwrap_or(address.prefix(NAMESPACE_BYTES)));
    }
    let own = own.iter().copied().filter(|prefix| permits(slice::from_ref(prefix)));
    let wide = declarable(outputs.into_iter().chain(own));
    // The list may have several entries for the family, and one of them must permit all outputs.
    let exact = declarable(writes.iter().copied().map(AddressPrefix::from));
    if !permits(&wide) && permits(&exact) { exact } else { wide }
}

/// The prefixes in order, without those that another one covers, and few enough for a transaction.
fn declarable(prefixes: impl Iterator<Item = AddressPrefix>) -> Vec<AddressPrefix> {
    let mut prefixes: Vec<AddressPrefix> = prefixes.collect();
    prefixes.sort_unstable();
    prefixes.dedup_by(|later, kept| kept.covers_all_of(later));
    if prefixes.len() > limits::ADDRESSES_PER_TRANSACTION { vec![AddressPrefix::ALL] } else { prefixes }
}

#[cfg(test)]
mod tests {
    use ledger_types::{Address, AddressPrefix};

    use super::{declarable, outputs};

    /// The outputs under these entries of the list of families, each with its namespaces.
    fn declared(writes: &[&str], own: &[&str], entries: &[&[&str]]) -> Vec<String> {
        let writes = writes.iter().map(|start| format!("{start:0<70}").parse().unwrap()).collect();
        let own: Vec<AddressPrefix> = own.iter().map(|prefix| prefix.parse().unwrap()).collect();
        let permits = |outputs: &[AddressPrefix]| {
            let is_in = |spaces: &[&str], output: String| spaces.iter().any(|it| output.starts_with(it));
            entries.iter().any(|spaces| outputs.iter().all(|output| is_in(spaces, output.to_string())))
        };
        outputs(&writes, &own, permits).iter().map(ToString::to_string).collect()
    }

    #[test]
    fn outputs_are_as_wide_as_the_network_permits() {
        let (writes, own) = (["aaaaaa111", "aaaaaa112", "bbbbbb"], ["aaaaaa11", "cccccc22"]);
        assert_eq!(declared(&writes, &own, &[&[""]]), ["aaaaaa", "bbbbbb", "cccccc22"]);
        assert_eq!(declared(&writes, &own, &[&["aaaaaa1", "bb"]]), ["aaaaaa11", "bbbbbb"]);
        assert_eq!(declared(&["aaaaaa"], &own, &[&["aa"], &["cc"]]), [format!("{:0<70}", "aaaaaa")]);
    }

    #[test]
    fn too_many_namespaces_become_the_empty_prefix() {
        let namespace = |number: u32| format!("{number:06x}{:064}", 0).parse::<Address>().unwrap().prefix(3);
        assert_eq!(declarable((0..1_000).map(namespace)).len(), 1_000);
        assert_eq!(declarable((0..1_001).map(namespace)), [AddressPrefix::ALL]);
    }
}
