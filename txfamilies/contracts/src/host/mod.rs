//! What the node does for a contract. Each function charges before it works, and each error ends the transaction.

mod call;
mod dgt;
mod sabre;
mod tables;

use std::rc::Rc;

use bytes::Bytes;
use ledger_types::contract::{ContractError, Invocation, Tables};
use ledger_types::family::Context;
use ledger_types::{Address, Protocol, Rule};
use txfamilies::container::{KnownTables, OpenTable};

use crate::prices;

/// The functions through which a module and the node call each other.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Abi {
    Dgt,
    /// That of Sawtooth Sabre.
    Sabre,
}

#[derive(Clone, Copy)]
pub(crate) enum Returns {
    Nothing,
    I32,
    I64,
}

/// Takes the module's memory and the arguments. A function that returns nothing gives 0.
type HostCall = fn(&mut Host<'_>, &mut [u8], &[u32]) -> Result<i64, ContractError>;

pub(crate) struct HostFunction {
    pub(crate) name: &'static str,
    /// All are `i32`.
    pub(crate) parameters: usize,
    pub(crate) returns: Returns,
    pub(crate) call: HostCall,
    /// The first protocol under which a module may import it.
    pub(crate) since: Protocol,
}

const fn function(name: &'static str, parameters: usize, returns: Returns, call: HostCall) -> HostFunction {
    HostFunction { name, parameters, returns, call, since: Rule::Contracts.since() }
}

impl Abi {
    /// The name, the number of parameters and the result of the function that the module exports.
    pub(crate) fn entry(self) -> (&'static str, usize, Returns) {
        match self {
            Self::Dgt => ("apply", 0, Returns::Nothing),
            Self::Sabre => ("entrypoint", 3, Returns::I32),
        }
    }

    pub(crate) fn arguments(self, host: &mut Host<'_>) -> Result<Vec<i32>, ContractError> {
        match self {
            Self::Dgt => Ok(Vec::new()),
            Self::Sabre => sabre::arguments(host),
        }
    }

    pub(crate) fn import(self, module: &str, name: &str) -> Option<&'static HostFunction> {
        let functions: [&[HostFunction]; 2] = match (self, module) {
            (Self::Dgt, "dgt1") => [&dgt::FUNCTIONS, &tables::FUNCTIONS],
            (Self::Sabre, "env") => [&sabre::FUNCTIONS, &[]],
            _ => return None,
        };
        functions.into_iter().flatten().find(|function| function.name == name)
    }
}

impl HostFunction {
    const fn needs(self, rule: Rule) -> Self {
        Self { since: rule.since(), ..self }
    }
}

/// The node's side of one transaction.
pub(crate) struct Host<'a> {
    invocation: Invocation<'a>,
    tables: &'a Tables,
    known: &'a KnownTables,
    context: &'a mut dyn Context,
    /// While the module runs, its global has the current value. Negative once it has run out.
    pub(crate) fuel: i64,
    /// What `take` moves into memory.
    buffer: Bytes,
    sabre: sabre::Values,
    /// The tables that the transaction has opened, by their numbers.
    open: Vec<Rc<OpenTable>>,
}

impl<'a> Host<'a> {
    pub(crate) fn new(
        invocation: Invocation<'a>,
        tables: &'a Tables,
        known: &'a KnownTables,
        context: &'a mut dyn Context,
    ) -> Self {
        let fuel = i64::try_from(invocation.contract.fuel).unwrap_or(i64::MAX);
        Self {
            invocation,
            context,
            fuel,
            buffer: Bytes::new(),
            sabre: sabre::Values::default(),
            tables,
            known,
            open: Vec::new(),
        }
    }

    pub(crate) fn charge(&mut self, price: u64) -> Result<(), ContractError> {
        self.fuel = self.fuel.saturating_sub_unsigned(price);
        if self.fuel < 0 { Err(ContractError::OutOfFuel) } else { Ok(()) }
    }

    /// Sets or deletes a value, which the caller has paid for.
    fn write(&mut self, address: Address, value: Option<Bytes>) -> Result<(), ContractError> {
        if !self.invocation.contract.may_write(&address) {
            return Err(ContractError::MayNotWrite(address));
        }
        Ok(match value {
            Some(value) => self.context.set(address, value),
            None => self.context.delete(address),
        }?)
    }

    /// Adds an event, which the caller has paid for. `attributes` has keys and values in turn.
    fn emit(&mut self, kind: &[u8], attributes: &[&[u8]], data: &[u8]) -> Result<(), ContractError> {
        let (pairs, []) = attributes.as_chunks() else { return Err(bad("an attribute has no value")) };
        let pair = |[key, value]: &[&[u8]; 2]| Ok((text(key)?.to_owned(), text(value)?.to_owned()));
        let attributes = pairs.iter().map(pair).collect::<Result<_, ContractError>>()?;
        let event_type = format!("contract/{}/{}", self.invocation.name, text(kind)?);
        Ok(self.context.add_event(&event_type, attributes, Bytes::copy_from_slice(data))?)
    }

    fn charge_for_buffer(&mut self, bytes: usize) -> Result<(), ContractError> {
        self.charge(prices::BUFFER_BYTE * bytes as u64)
    }
}

fn text(bytes: &[u8]) -> Result<&str, ContractError> {
    str::from_utf8(bytes).map_err(|_| bad("a text is not UTF-8"))
}

fn bad(argument: &str) -> ContractError {
    ContractError::Failed(argument.to_owned())
}
