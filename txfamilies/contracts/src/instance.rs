//! Runs a metered module on `wasmi`. Only this file, `interpreter` and `stack_check` know that engine.

use std::any::Any;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};

use ledger_types::contract::{ContractError, ContractModule, Invocation, LoadError, Run, Tables};
use ledger_types::family::Context;
use ledger_types::{Protocol, Rule};
use txfamilies::container::KnownTables;
use wasmi::errors::{ErrorKind, InstantiationError, LimiterError, MemoryError};
use wasmi::{
    AsContext, Caller, Error, Extern, Func, Global, Instance, Memory, ResourceLimiter, Store, TrapCode, Val,
};

use crate::host::{Abi, Host, HostFunction, Returns};
use crate::interpreter::engine;
use crate::module::{self, Metered};
use crate::stack_check::check_stack;

/// It has an engine of its own, because an engine never frees code.
pub struct CompiledModule {
    module: wasmi::Module,
    abi: Abi,
    imports: Vec<&'static HostFunction>,
    instance_price: u64,
    schema: Option<String>,
    since: Protocol,
    known: KnownTables,
}

/// The data of one transaction's store.
struct State<'a> {
    host: Host<'a>,
    /// `None` until the instance exists.
    exports: Option<Exports>,
    /// Why a host function ended the transaction.
    error: Option<ContractError>,
    panic: Option<Box<dyn Any + Send>>,
    limiter: StrictAllocation,
}

#[derive(Clone, Copy)]
struct Exports {
    entry: Func,
    memory: Memory,
    fuel: Global,
    stack: Global,
}

impl CompiledModule {
    /// Validates, meters and compiles a module.
    pub fn new(module: &[u8]) -> Result<Self, LoadError> {
        let Metered { binary, abi, imports, instance_price, schema } =
            module::meter(module).map_err(|refusal| LoadError::Invalid(refusal.to_string()))?;
        let module = wasmi::Module::new(&engine(), binary)
            .map_err(|error| LoadError::Fault(format!("the engine refuses a valid module: {error}")))?;
        let since = imports.iter().map(|function| function.since).max().unwrap_or(Rule::Contracts.since());
        Ok(Self { module, abi, imports, instance_price, schema, since, known: KnownTables::default() })
    }

    pub fn abi(&self) -> Abi {
        self.abi
    }

    /// Whether the module imports the host function with this name.
    pub fn imports(&self, name: &str) -> bool {
        self.imports.iter().any(|function| function.name == name)
    }

    fn execute(&self, store: &mut Store<State<'_>>) -> Result<(), ContractError> {
        check_stack().map_err(fault)?;
        let host = &mut store.data_mut().host;
        host.charge(self.instance_price)?;
        let arguments: Vec<Val> = self.abi.arguments(host)?.into_iter().map(Val::I32).collect();
        let imports: Vec<Extern> = self.imports.iter().map(|function| link(store, function).into()).collect();
        let instance =
            Instance::new(&mut *store, &self.module, &imports).map_err(|error| classify(&error))?;
        let exports =
            Exports::of(instance, &*store).ok_or_else(|| fault("the meter's exports are missing"))?;
        store.data_mut().exports = Some(exports);
        let fuel = Val::I64(store.data().host.fuel);
        exports.fuel.set(&mut *store, fuel).map_err(fault)?;

        let mut result = [Val::I32(1)];
        let results = &mut result[..usize::from(self.abi == Abi::Sabre)];
        let called = exports.entry.call(&mut *store, &arguments, results);
        let fuel = exports.fuel(&*store);
        let is_too_deep = exports.stack.get(&*store).i32().is_some_and(|stack| stack < 0);
        let state = store.data_mut();
        state.host.fuel = fuel;
        match (called, result) {
            (Ok(()), [Val::I32(result)]) if result != 1 => Err(ContractError::Returned(result)),
            (Ok(()), _) => Ok(()),
            (Err(_), _) if fuel < 0 => Err(ContractError::OutOfFuel),
            (Err(_), _) if is_too_deep => Err(ContractError::TooDeep),
            (Err(error), _) => Err(state.error.take().unwrap_or_else(|| classify(&error))),
        }
    }
}

impl ContractModule for CompiledModule {
    fn run(&self, invocation: &Invocation<'_>, context: &mut dyn Context) -> Run {
        self.run_with(invocation, &Tables::default(), context)
    }

    fn run_with(&self, invocation: &Invocation<'_>, tables: &Tables, context: &mut dyn Context) -> Run {
        let host = Host::new(*invocation, tables, &self.known, context);
        let state = State { host, exports: None, error: None, panic: None, limiter: StrictAllocation };
        let mut store = Store::new(self.module.engine(), state);
        store.limiter(|state| &mut state.limiter);
        let outcome = self.execute(&mut store);
        let state = store.into_data();
        if let Some(panic) = state.panic {
            resume_unwind(panic);
        }
        Run { fuel: invocation.contract.fuel - u64::try_from(state.host.fuel).unwrap_or(0), outcome }
    }

    fn schema(&self) -> Option<&str> {
        self.schema.as_deref()
    }

    fn since(&self) -> Protocol {
        self.since
    }
}

impl Exports {
    fn of(instance: Instance, store: impl AsContext) -> Option<Self> {
        Some(Self {
            entry: instance.get_func(&store, module::ENTRY)?,
            memory: instance.get_memory(&store, module::MEMORY)?,
            fuel: instance.get_global(&store, module::FUEL)?,
            stack: instance.get_global(&store, module::STACK)?,
        })
    }

    fn fuel(&self, store: impl AsContext) -> i64 {
        self.fuel.get(store).i64().expect("invariant: the pass made it an i64")
    }
}

fn link(store: &mut Store<State<'_>>, function: &'static HostFunction) -> Func {
    macro_rules! wrap {
        ($($argument:ident)*) => {{
            let call = move |caller: Caller<'_, State<'_>>, $($argument: u32),*| {
                call_host(caller, function, &[$($argument),*])
            };
            match function.returns {
                Returns::Nothing => Func::wrap(store, move |caller: Caller<'_, State<'_>>, $($argument: u32),*| {
                    call(caller, $($argument),*).map(drop)
                }),
                Returns::I32 => Func::wrap(store, move |caller: Caller<'_, State<'_>>, $($argument: u32),*| {
                    call(caller, $($argument),*).map(|result| result as i32)
                }),
                Returns::I64 => Func::wrap(store, call),
            }
        }};
    }
    match function.parameters {
        0 => wrap!(),
        1 => wrap!(a),
        2 => wrap!(a b),
        3 => wrap!(a b c),
        4 => wrap!(a b c d),
        _ => wrap!(a b c d e f),
    }
}

fn call_host(
    mut caller: Caller<'_, State<'_>>,
    function: &HostFunction,
    arguments: &[u32],
) -> Result<i64, Error> {
    let exports = caller.data().exports.expect("invariant: a module has no start function");
    let fuel = exports.fuel(&caller);
    let (memory, state) = exports.memory.data_and_store_mut(&mut caller);
    state.host.fuel = fuel;
    // A panic is carried around the engine, which need not be able to unwind.
    let result = catch_unwind(AssertUnwindSafe(|| (function.call)(&mut state.host, memory, arguments)));
    let result = match result {
        Ok(result) => result.map_err(|error| state.error = Some(error)).ok(),
        Err(panic) => {
            state.panic = Some(panic);
            None
        }
    };
    let fuel = Val::I64(state.host.fuel);
    exports.fuel.set(&mut caller, fuel)?;
    result.ok_or_else(|| Error::new("a host function ended the transaction"))
}

/// Only what the WebAssembly specification calls a trap is the contract's failure.
fn classify(error: &Error) -> ContractError {
    use TrapCode as T;
    match error.kind() {
        ErrorKind::TrapCode(
            T::UnreachableCodeReached
            | T::MemoryOutOfBounds
            | T::TableOutOfBounds
            | T::IndirectCallToNull
            | T::IntegerDivisionByZero
            | T::IntegerOverflow
            | T::BadConversionToInteger
            | T::BadSignature,
        )
        | ErrorKind::Memory(MemoryError::OutOfBoundsAccess) => ContractError::Failed(error.to_string()),
        // The engine's text shows its internal handles.
        ErrorKind::Instantiation(InstantiationError::ElementSegmentDoesNotFit { .. }) => {
            ContractError::Failed("an element segment does not fit into the table".to_owned())
        }
        _ => fault(error),
    }
}

fn fault(reason: impl std::fmt::Display) -> ContractError {
    ContractError::Fault(reason.to_string())
}

/// Ends the transaction when the system has no memory. The engine would return -1 from `memory.grow`, on this node
/// alone.
struct StrictAllocation;

impl ResourceLimiter for StrictAllocation {
    fn memory_growing(&mut self, _: usize, _: usize, _: Option<usize>) -> Result<bool, LimiterError> {
        Ok(true)
    }

    fn table_growing(&mut self, _: usize, _: usize, _: Option<usize>) -> Result<bool, LimiterError> {
        Ok(true)
    }

    fn memory_grow_failed(&mut self, error: &MemoryError) -> Result<(), LimiterError> {
        match error {
            MemoryError::OutOfBoundsGrowth => Ok(()),
            _ => Err(LimiterError::ResourceLimiterDeniedAllocation),
        }
    }

    fn instances(&self) -> usize {
        1
    }

    fn tables(&self) -> usize {
        1
    }

    fn memories(&self) -> usize {
        1
    }
}
