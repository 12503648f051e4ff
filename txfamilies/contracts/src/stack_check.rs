//! Proves that this build's engine needs no more native stack the longer a contract runs.
//!
//! In an optimized build, the handler of each instruction ends in a tail call of the next. Rust does not promise such
//! calls. If the compiler has missed one, a loop in a contract overflows the stack of every node with this build.
//!
//! A missed call leaves its frame until the contract ends. So the check runs each instruction, and then lets a host
//! function compare its place on the stack with that at the beginning. That needs no long loop, and no process to crash.

use std::sync::atomic::{AtomicBool, Ordering};

use thiserror::Error;
use wasmi::{Caller, Error, Func, Instance, Module, Store};

use crate::interpreter::engine;
use crate::module::exercises::{self, Exercise};

#[derive(Debug, Error)]
#[error(
    "this build must not run contracts, because one could overflow its stack: {0}. Build it with the toolchain in \
     rust-toolchain.toml and only the flags in docs/start/install.md, or install a package"
)]
pub struct GrowingStack(String);

/// A failure is not remembered, because a passing lack of memory can cause one.
static HAS_PASSED: AtomicBool = AtomicBool::new(false);

/// Takes a few milliseconds, until it has passed once. Every run of a contract begins with it.
pub fn check_stack() -> Result<(), GrowingStack> {
    if HAS_PASSED.load(Ordering::Relaxed) {
        return Ok(());
    }
    // A debug build is slow. It also dispatches in a loop, unless special flags make it miss nearly all calls.
    let step = if cfg!(debug_assertions) { 100 } else { 1 };
    check(&Vec::from_iter(exercises::all().step_by(step)))?;
    HAS_PASSED.store(true, Ordering::Relaxed);
    Ok(())
}

/// The places of the host function's frame, before the first exercise and after each.
#[derive(Default)]
struct Places(Vec<usize>);

fn check(exercises: &[Exercise]) -> Result<(), GrowingStack> {
    let mut store = Store::new(&engine(), Places::default());
    // That call reaches the host by another path. The next one shows whether it has left anything.
    let indirect = exercises.len() + 1;
    let note = Func::wrap(&mut store, move |mut caller: Caller<'_, Places>| {
        let marker = 0_u8;
        let place = std::ptr::from_ref(std::hint::black_box(&marker)).addr();
        let Places(places) = caller.data_mut();
        let place = if places.len() == indirect { places[0] } else { place };
        places.push(place);
        if place == places[0] { Ok(0_i64) } else { Err(Error::new("the stack has grown")) }
    });
    let ran = Module::new(store.engine(), exercises::module(exercises))
        .and_then(|module| Instance::new(&mut store, &module, &[note.into()]))
        .and_then(|instance| instance.get_typed_func::<(), ()>(&store, "apply"))
        .and_then(|apply| apply.call(&mut store, ()));
    ran.map_err(|error| match &store.data().0[..] {
        [first, between @ .., last] if first != last => GrowingStack(format!(
            "the exercise of {} left {} bytes on it",
            exercises.get(between.len()).map_or_else(|| "an indirect call".to_owned(), Exercise::to_string),
            first.abs_diff(*last)
        )),
        _ => GrowingStack(format!("the check has failed: {error}")),
    })
}

#[cfg(test)]
mod tests {
    use ledger_types::contract::{Contract, ContractModule as _, DEFAULT_FUEL, Invocation};
    use ledger_types::{PublicKey, Transaction, TransactionId};
    use txfamilies::{MemoryContext, Registry};

    use super::{HAS_PASSED, Ordering, check, exercises};
    use crate::CompiledModule;

    /// `(module (memory 1) (func (export "apply")))`
    const MODULE: &[u8] = b"\0asm\x01\0\0\0\x01\x04\x01\x60\0\0\x03\x02\x01\0\x05\x03\x01\0\x01\
        \x07\x09\x01\x05apply\0\0\x0a\x04\x01\x02\0\x0b";

    #[test]
    fn a_program_that_is_no_node_checks_before_it_runs_a_contract() {
        let contract = &Contract {
            code: Vec::new(),
            versions: Vec::new(),
            writes: Vec::new(),
            calls: Vec::new(),
            fuel: DEFAULT_FUEL,
            sabre: false,
            paused: false,
        };
        let signer = PublicKey::Ed25519([1; 32]);
        let transaction = &Transaction::unsigned(TransactionId::ZERO, signer, <_>::default(), <_>::default());
        let payload = &transaction.payload;
        let call =
            Invocation { name: "c", contract, transaction, version: "1", payload, families: &Registry };
        let run = CompiledModule::new(MODULE).unwrap().run(&call, &mut MemoryContext::new(0));
        assert_eq!(run.outcome, Ok(()));
        assert!(HAS_PASSED.load(Ordering::Relaxed));
    }

    #[test]
    fn no_instruction_leaves_anything_on_the_stack() {
        check(&Vec::from_iter(exercises::all())).unwrap();
    }
}
