//! The functions that a module built with `sabre-sdk` 0.8 imports from `env`. They never touch the module's memory:
//! values live in a buffer of the host, and are copied byte by byte.

use std::collections::BTreeMap;
use std::ops::Range;

use bytes::Bytes;
use ledger_types::contract::{ContractError, Invocation};
use ledger_types::limits::RECEIPT_BYTES;
use ledger_types::{Address, Rule};

use super::Returns::{I32, Nothing};
use super::{Host, HostFunction, bad, function};
use crate::{limits, prices};

type Outcome = Result<i64, ContractError>;

/// The answer about a pointer that names no value or no list.
const UNKNOWN: i64 = -1;

pub(super) static FUNCTIONS: [HostFunction; 15] = [
    function("get_state", 1, I32, get_state),
    function("set_state", 1, I32, set_state),
    function("delete_state", 1, I32, delete_state),
    function("add_event", 3, I32, add_event),
    function("get_ptr_len", 1, I32, get_ptr_len),
    function("alloc", 1, I32, alloc),
    function("read_byte", 1, I32, read_byte),
    function("write_byte", 3, I32, write_byte),
    function("get_ptr_collection_len", 1, I32, get_ptr_collection_len),
    function("get_ptr_from_collection", 2, I32, get_ptr_from_collection),
    function("add_to_collection", 2, I32, add_to_collection),
    function("create_collection", 1, I32, create_collection),
    function("log_buffer", 2, Nothing, log),
    function("log_level", 0, I32, log),
    // The SDK imports it also for contracts that hardly ever call it.
    function("invoke_smart_permission", 6, I32, |_, _, _| {
        Err(ContractError::Rejected("Smart permissions are not offered".to_owned()))
    })
    .needs(Rule::SmartPermissionImport),
];

/// A pointer is the offset of a value in the buffer. Even an empty value takes a byte, so pointers are distinct.
#[derive(Default)]
pub(super) struct Values {
    buffer: Vec<u8>,
    lengths: BTreeMap<u32, usize>,
    /// Each under its first pointer.
    lists: BTreeMap<u32, Vec<u32>>,
}

impl Values {
    fn range(&self, pointer: u32) -> Result<Range<usize>, ContractError> {
        let length = self.lengths.get(&pointer).ok_or_else(|| bad("a pointer names no value"))?;
        Ok(pointer as usize..pointer as usize + length)
    }

    fn get(&self, pointer: u32) -> Result<&[u8], ContractError> {
        Ok(&self.buffer[self.range(pointer)?])
    }

    fn address(&self, pointer: u32) -> Result<Address, ContractError> {
        let hex = Some(self.get(pointer)?).filter(|hex| hex.len() == 2 * Address::LEN);
        let address = hex.and_then(|hex| str::from_utf8(hex).ok()?.parse().ok());
        address.ok_or_else(|| bad("an address is not 70 lower-case hex characters"))
    }

    fn list(&mut self, pointer: u32) -> Result<&mut Vec<u32>, ContractError> {
        self.lists.get_mut(&pointer).ok_or_else(|| bad("a pointer names no list"))
    }
}

/// The arguments of `entrypoint`.
pub(super) fn arguments(host: &mut Host<'_>) -> Result<Vec<i32>, ContractError> {
    let Invocation { transaction, payload, .. } = host.invocation;
    let signer = transaction.signer.to_string();
    let signature = transaction.id.to_string();
    let values = [payload, signer.as_bytes(), signature.as_bytes()];
    values.into_iter().map(|value| add(host, value).map(u32::cast_signed)).collect()
}

fn get_state(host: &mut Host<'_>, _: &mut [u8], arguments: &[u32]) -> Outcome {
    let mut found = Vec::new();
    for pointer in list(host, arguments[0], prices::READ)? {
        host.charge(prices::READ)?;
        let address = host.sabre.address(pointer)?;
        // As in Sabre, an empty value counts as none.
        if let Some(value) = host.context.get(&address)?.filter(|value| !value.is_empty()) {
            found.extend([add(host, address.to_string().as_bytes())?, add(host, &value)?]);
        }
    }
    add_list(host, found)
}

fn set_state(host: &mut Host<'_>, _: &mut [u8], arguments: &[u32]) -> Outcome {
    for pair in list(host, arguments[0], prices::WRITE.base)?.chunks(2) {
        host.charge(prices::WRITE.base)?;
        let &[address, value] = pair else { return Err(bad("an address has no value")) };
        host.charge(prices::WRITE.per_byte * host.sabre.range(value)?.len() as u64)?;
        host.write(host.sabre.address(address)?, Some(Bytes::copy_from_slice(host.sabre.get(value)?)))?;
    }
    Ok(1)
}

/// Lists every address as deleted. Whether it had a value is a read, which the transaction may not have declared.
fn delete_state(host: &mut Host<'_>, _: &mut [u8], arguments: &[u32]) -> Outcome {
    for pointer in list(host, arguments[0], prices::WRITE.base)? {
        host.charge(prices::WRITE.base)?;
        host.write(host.sabre.address(pointer)?, None)?;
    }
    Ok(arguments[0].into())
}

fn add_event(host: &mut Host<'_>, _: &mut [u8], arguments: &[u32]) -> Outcome {
    host.charge(prices::RECEIPT.base)?;
    // The first entry is a dummy, since a list cannot be empty.
    let attributes = host.sabre.list(arguments[1])?[1..].to_vec();
    let pointers = [arguments[0], arguments[2]].into_iter().chain(attributes.iter().copied());
    let lengths = pointers.map(|pointer| Ok(host.sabre.range(pointer)?.len() as u64));
    // Each key and value counts with the NUL that it has in `dgt1`.
    let bytes = lengths.sum::<Result<u64, ContractError>>()? + attributes.len() as u64;
    host.charge(prices::RECEIPT.per_byte * bytes)?;
    if bytes > RECEIPT_BYTES as u64 {
        return Err(bad("the event is larger than a receipt"));
    }
    let values = std::mem::take(&mut host.sabre);
    let attributes = attributes.iter().map(|pointer| values.get(*pointer)).collect::<Result<Vec<_>, _>>()?;
    host.emit(values.get(arguments[0])?, &attributes, values.get(arguments[2])?)?;
    host.sabre = values;
    Ok(0)
}

fn get_ptr_len(host: &mut Host<'_>, _: &mut [u8], arguments: &[u32]) -> Outcome {
    host.charge(prices::HOST_FUNCTION)?;
    Ok(host.sabre.lengths.get(&arguments[0]).map_or(UNKNOWN, |length| *length as i64))
}

fn alloc(host: &mut Host<'_>, _: &mut [u8], arguments: &[u32]) -> Outcome {
    host.charge(prices::HOST_FUNCTION)?;
    allocate(host, arguments[0] as usize).map(i64::from)
}

fn read_byte(host: &mut Host<'_>, _: &mut [u8], arguments: &[u32]) -> Outcome {
    byte(host, arguments[0] as usize).map(|byte| (*byte).into())
}

fn write_byte(host: &mut Host<'_>, _: &mut [u8], arguments: &[u32]) -> Outcome {
    *byte(host, (arguments[0] as usize).saturating_add(arguments[1] as usize))? = arguments[2] as u8;
    Ok(1)
}

fn get_ptr_collection_len(host: &mut Host<'_>, _: &mut [u8], arguments: &[u32]) -> Outcome {
    host.charge(prices::HOST_FUNCTION)?;
    Ok(host.sabre.lists.get(&arguments[0]).map_or(UNKNOWN, |list| list.len() as i64))
}

fn get_ptr_from_collection(host: &mut Host<'_>, _: &mut [u8], arguments: &[u32]) -> Outcome {
    host.charge(prices::HOST_FUNCTION)?;
    let pointer = host.sabre.lists.get(&arguments[0]).and_then(|list| list.get(arguments[1] as usize));
    Ok(pointer.map_or(UNKNOWN, |pointer| (*pointer).into()))
}

fn add_to_collection(host: &mut Host<'_>, _: &mut [u8], arguments: &[u32]) -> Outcome {
    host.charge(prices::HOST_FUNCTION)?;
    host.sabre.range(arguments[1])?;
    host.sabre.list(arguments[0])?.push(arguments[1]);
    Ok(arguments[0].into())
}

fn create_collection(host: &mut Host<'_>, _: &mut [u8], arguments: &[u32]) -> Outcome {
    host.charge(prices::HOST_FUNCTION)?;
    host.sabre.range(arguments[0])?;
    add_list(host, vec![arguments[0]])
}

/// Nothing is logged. The level is always 0, so that no node's settings affect the fuel.
fn log(host: &mut Host<'_>, _: &mut [u8], _: &[u32]) -> Outcome {
    host.charge(prices::HOST_FUNCTION).map(|()| 0)
}

fn byte<'h>(host: &'h mut Host<'_>, offset: usize) -> Result<&'h mut u8, ContractError> {
    host.charge(prices::SABRE_BYTE)?;
    host.sabre.buffer.get_mut(offset).ok_or_else(|| bad("a pointer is outside the buffer"))
}

/// The list of a function that charges for each entry. If there is none, the function costs `price`.
fn list(host: &mut Host<'_>, pointer: u32, price: u64) -> Result<Vec<u32>, ContractError> {
    host.sabre.list(pointer).cloned().or_else(|error| host.charge(price).and(Err(error)))
}

/// Adds a value of zeros.
fn allocate(host: &mut Host<'_>, length: usize) -> Result<u32, ContractError> {
    host.charge_for_buffer(length)?;
    let Values { buffer, lengths, .. } = &mut host.sabre;
    let pointer = buffer.len();
    let end = pointer + length.max(1);
    if end > limits::SABRE_BUFFER_BYTES {
        return Err(bad("the host's buffer is full"));
    }
    buffer.try_reserve(end - pointer).map_err(|error| ContractError::Fault(error.to_string()))?;
    buffer.resize(end, 0);
    lengths.insert(pointer as u32, length);
    Ok(pointer as u32)
}

fn add(host: &mut Host<'_>, value: &[u8]) -> Result<u32, ContractError> {
    let pointer = allocate(host, value.len())?;
    host.sabre.buffer[pointer as usize..][..value.len()].copy_from_slice(value);
    Ok(pointer)
}

/// An empty value stands for the empty list.
fn add_list(host: &mut Host<'_>, pointers: Vec<u32>) -> Outcome {
    let Some(&first) = pointers.first() else { return add(host, &[]).map(i64::from) };
    host.sabre.lists.insert(first, pointers);
    Ok(first.into())
}
