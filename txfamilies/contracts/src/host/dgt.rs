//! The functions that a module imports from `dgt1`.

use std::ops::Range;

use bytes::Bytes;
use ledger_types::contract::{self, ContractError, Invocation};
use ledger_types::hash::{sha256, sha512};
use ledger_types::{Address, PublicKey, Rule, Signature, limits};
use sha3::{Digest as _, Keccak256};
use txfamilies::settings::KEY_BYTES;

use super::Returns::{I32, I64, Nothing};
use super::{Host, HostFunction, bad, function, text};
use crate::prices;

pub(super) type Outcome = Result<i64, ContractError>;

pub(super) static FUNCTIONS: [HostFunction; 14] = [
    function("input", 1, I32, input),
    function("take", 1, Nothing, take),
    function("time", 0, I64, time),
    function("get", 1, I32, get),
    function("setting", 2, I32, setting),
    function("user", 2, I32, user).needs(Rule::Users),
    function("set", 3, Nothing, set),
    function("delete", 1, Nothing, delete),
    function("emit", 6, Nothing, emit),
    function("output", 2, Nothing, output),
    function("hash", 4, Nothing, hash),
    function("verify", 6, I32, verify),
    function("call", 4, I32, call),
    function("reject", 2, Nothing, reject),
];

fn input(host: &mut Host<'_>, _: &mut [u8], arguments: &[u32]) -> Outcome {
    host.charge(prices::HOST_FUNCTION)?;
    let Invocation { name, contract, transaction, version, payload, .. } = host.invocation;
    let value = match arguments[0] {
        0 => Some(payload.clone()),
        1 => Some(transaction.signer.to_string().into()),
        2 => Some(transaction.id.to_string().into()),
        3 => Some(host.context.network_id().to_string().into()),
        4 => Some(contract::signer(name).to_string().into()),
        5 => contract.writes.first().map(|prefix| prefix.to_string().into()),
        6 => Some(version.to_owned().into()),
        _ => return Err(bad("input takes 0 to 6")),
    };
    fill(host, value)
}

fn take(host: &mut Host<'_>, memory: &mut [u8], arguments: &[u32]) -> Outcome {
    host.charge(prices::HOST_FUNCTION)?;
    store(memory, arguments[0], &std::mem::take(&mut host.buffer))
}

fn time(host: &mut Host<'_>, _: &mut [u8], _: &[u32]) -> Outcome {
    host.charge(prices::HOST_FUNCTION)?;
    Ok(host.context.block_time_ms().cast_signed())
}

fn get(host: &mut Host<'_>, memory: &mut [u8], arguments: &[u32]) -> Outcome {
    host.charge(prices::READ)?;
    let value = host.context.get(&address(memory, arguments[0])?)?;
    fill(host, value)
}

fn setting(host: &mut Host<'_>, memory: &mut [u8], arguments: &[u32]) -> Outcome {
    host.charge(prices::READ)?;
    let [key] = slices(memory, arguments)?;
    if key.len() > KEY_BYTES {
        return Err(bad("the key is too long for a setting"));
    }
    // It would have the address of the key without the dot, whose value would be read but not paid for.
    if key.ends_with(b".") {
        return Err(bad("the key of a setting ends with a dot"));
    }
    let value = host.context.setting(text(key)?)?;
    fill(host, value.map(Bytes::from))
}

fn user(host: &mut Host<'_>, memory: &mut [u8], arguments: &[u32]) -> Outcome {
    host.charge(prices::USER)?;
    let [key] = slices(memory, arguments)?;
    // The length is checked first, because the price does not depend on it.
    let key = Some(key).filter(|key| key.len() <= 66).and_then(|key| text(key).ok()?.parse().ok());
    let user = host.context.user(&key.ok_or_else(|| bad("user takes a public key in hex"))?)?;
    fill(host, user.map(|user| user.to_string().into()))
}

fn set(host: &mut Host<'_>, memory: &mut [u8], arguments: &[u32]) -> Outcome {
    host.charge(prices::WRITE.of(length(&arguments[1..])))?;
    let [value] = slices(memory, &arguments[1..])?;
    host.write(address(memory, arguments[0])?, Some(Bytes::copy_from_slice(value))).map(|()| 0)
}

fn delete(host: &mut Host<'_>, memory: &mut [u8], arguments: &[u32]) -> Outcome {
    host.charge(prices::WRITE.of(0))?;
    host.write(address(memory, arguments[0])?, None).map(|()| 0)
}

fn emit(host: &mut Host<'_>, memory: &mut [u8], arguments: &[u32]) -> Outcome {
    host.charge(prices::RECEIPT.of(length(arguments)))?;
    let [kind, attributes, data] = slices(memory, arguments)?;
    // Splitting takes many times the memory of its input.
    if attributes.len() > limits::RECEIPT_BYTES {
        return Err(bad("the attributes are larger than a receipt"));
    }
    let mut attributes: Vec<&[u8]> = attributes.split(|byte| *byte == 0).collect();
    if attributes.pop() != Some(&[]) {
        return Err(bad("an attribute does not end with NUL"));
    }
    host.emit(kind, &attributes, data).map(|()| 0)
}

fn output(host: &mut Host<'_>, memory: &mut [u8], arguments: &[u32]) -> Outcome {
    host.charge(prices::RECEIPT.of(length(arguments)))?;
    let [data] = slices(memory, arguments)?;
    host.context.add_receipt_data(Bytes::copy_from_slice(data))?;
    Ok(0)
}

fn hash(host: &mut Host<'_>, memory: &mut [u8], arguments: &[u32]) -> Outcome {
    host.charge(prices::HASH.of(length(&arguments[1..3])))?;
    let [bytes] = slices(memory, &arguments[1..3])?;
    let digest = match arguments[0] {
        0 => sha256(&[bytes]).0.to_vec(),
        1 => sha512(&[bytes]).to_vec(),
        2 => Keccak256::digest(bytes).to_vec(),
        _ => return Err(bad("hash takes the kinds 0 to 2")),
    };
    store(memory, arguments[3], &digest)
}

fn verify(host: &mut Host<'_>, memory: &mut [u8], arguments: &[u32]) -> Outcome {
    host.charge(prices::VERIFY.of(length(arguments)))?;
    let [key, message, signature] = slices(memory, arguments)?;
    let key = key.try_into().map(PublicKey::Ed25519).or_else(|_| key.try_into().map(PublicKey::Secp256k1));
    let (Ok(key), Ok(signature)) = (key, signature.try_into()) else { return Ok(0) };
    Ok(key.verify_under(host.context.protocol(), message, &Signature(signature)).is_ok().into())
}

fn call(host: &mut Host<'_>, memory: &mut [u8], arguments: &[u32]) -> Outcome {
    host.charge(prices::CALL.of(length(arguments)))?;
    let [family, payload] = slices(memory, arguments)?;
    let events = host.call(text(family)?, payload)?;
    fill(host, Some(events.into()))
}

fn reject(host: &mut Host<'_>, memory: &mut [u8], arguments: &[u32]) -> Outcome {
    host.charge(prices::HOST_FUNCTION)?;
    let [message] = slices(memory, arguments)?;
    if message.len() > limits::REJECTION_MESSAGE_BYTES {
        return Err(bad("the message of reject is too long"));
    }
    Err(ContractError::Rejected(text(message)?.to_owned()))
}

/// Replaces the buffer, and returns its length, or -1 for nothing.
pub(super) fn fill(host: &mut Host<'_>, value: Option<Bytes>) -> Outcome {
    let length = value.as_ref().map_or(-1, |value| value.len() as i64);
    host.buffer = value.unwrap_or_default();
    host.charge_for_buffer(host.buffer.len())?;
    Ok(length)
}

/// The sum of the lengths, given pointers and lengths in turn.
pub(super) fn length(arguments: &[u32]) -> u64 {
    arguments.iter().skip(1).step_by(2).copied().map(u64::from).sum()
}

/// The bytes, given pointers and lengths in turn.
pub(super) fn slices<'m, const N: usize>(
    memory: &'m [u8],
    arguments: &[u32],
) -> Result<[&'m [u8]; N], ContractError> {
    let mut slices: [&[u8]; N] = [&[]; N];
    for (slice, [pointer, length]) in slices.iter_mut().zip(arguments.as_chunks().0) {
        *slice = &memory[range(memory, *pointer, *length as usize)?];
    }
    Ok(slices)
}

fn address(memory: &[u8], pointer: u32) -> Result<Address, ContractError> {
    let mut address = Address([0; Address::LEN]);
    address.0.copy_from_slice(&memory[range(memory, pointer, Address::LEN)?]);
    Ok(address)
}

fn store(memory: &mut [u8], pointer: u32, bytes: &[u8]) -> Outcome {
    let range = range(memory, pointer, bytes.len())?;
    memory[range].copy_from_slice(bytes);
    Ok(0)
}

fn range(memory: &[u8], pointer: u32, length: usize) -> Result<Range<usize>, ContractError> {
    let start = pointer as usize;
    let end = start.checked_add(length).filter(|end| *end <= memory.len());
    Ok(start..end.ok_or_else(|| bad("a pointer is outside the memory"))?)
}
