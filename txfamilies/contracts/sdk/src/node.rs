//! The host of a module: the functions that it imports from the node. The linker drops those that are not used.
//!
//! The node checks each pointer and length, and writes to memory only in `take` and `hash`.
#![allow(unsafe_code)]

use std::cell::{OnceCell, RefCell};
use std::panic::PanicHookInfo;

use crate::host::join_attributes;
use crate::{Address, Error, Event, Host, Key, Payload, Raw, Result, User, hex};

#[cfg(feature = "bump")]
#[global_allocator]
static ALLOCATOR: mini_alloc::MiniAlloc = mini_alloc::MiniAlloc::INIT;

mod dgt1 {
    #[link(wasm_import_module = "dgt1")]
    unsafe extern "C" {
        pub safe fn input(what: u32) -> i32;
        pub unsafe fn take(target: *mut u8);
        pub safe fn time() -> u64;
        pub safe fn get(address: &[u8; 35]) -> i32;
        pub safe fn setting(key: *const u8, length: usize) -> i32;
        pub safe fn user(key: *const u8, length: usize) -> i32;
        pub safe fn set(address: &[u8; 35], value: *const u8, length: usize);
        pub safe fn delete(address: &[u8; 35]);
        pub safe fn emit(kind: *const u8, _: usize, pairs: *const u8, _: usize, data: *const u8, _: usize);
        pub safe fn output(data: *const u8, length: usize);
        pub unsafe fn hash(kind: u32, bytes: *const u8, length: usize, target: *mut u8);
        pub safe fn verify(
            key: *const u8,
            _: usize,
            text: *const u8,
            _: usize,
            by: *const u8,
            _: usize,
        ) -> i32;
        pub safe fn call(family: *const u8, _: usize, payload: *const u8, _: usize) -> i32;
        pub safe fn reject(message: *const u8, length: usize) -> !;
        pub safe fn open_table(declaration: *const u8, length: usize) -> u32;
        pub safe fn get_row(table: u32, key: *const u8, length: usize) -> i32;
        pub safe fn put_row(table: u32, row: *const u8, length: usize);
        pub safe fn delete_row(table: u32, key: *const u8, length: usize);
    }
}

enum Input {
    Payload,
    Signer,
    TransactionId,
    NetworkId,
    ContractKey,
    Prefix,
    Version,
}

/// The host on a node.
#[derive(Default)]
pub struct Node {
    prefix: OnceCell<Vec<u8>>,
    /// The numbers of the open tables, by the address of their declarations.
    tables: RefCell<Vec<(*const u8, u32)>>,
}

impl Node {
    fn table(&self, declaration: &'static [u8]) -> u32 {
        let mut open = self.tables.borrow_mut();
        if let Some((_, number)) = open.iter().find(|(known, _)| *known == declaration.as_ptr()) {
            return *number;
        }
        let number = dgt1::open_table(declaration.as_ptr(), declaration.len());
        open.push((declaration.as_ptr(), number));
        number
    }
}

/// Applies the transaction for which this instance was made.
pub fn enter<P: Payload>(apply: impl FnOnce(&mut Node, P) -> Result) {
    std::panic::set_hook(Box::new(reject_panic));
    let payload = P::decode(input(Input::Payload).unwrap_or_default());
    if let Err(error) = payload.and_then(|payload| apply(&mut Node::default(), payload)) {
        reject(&error);
    }
}

/// The same for a contract with tables. An empty payload only opens them, so that they exist before the first real call.
pub fn enter_with_tables<P: Payload>(apply: impl FnOnce(&mut Node, P) -> Result, tables: &[&'static [u8]]) {
    enter(|node, Raw(payload)| {
        if payload.is_empty() {
            tables.iter().for_each(|declaration| _ = node.table(declaration));
            return Ok(());
        }
        apply(node, P::decode(payload)?)
    });
}

fn reject_panic(panic: &PanicHookInfo<'_>) {
    let (file, line) = panic.location().map_or(("", 0), |place| (place.file(), place.line()));
    reject(&Error::new(format!("panicked at {file}:{line}: {}", panic.payload_as_str().unwrap_or_default())));
}

fn reject(error: &Error) -> ! {
    dgt1::reject(error.message().as_ptr(), error.message().len())
}

/// The node's buffer, given the result of the function that has just filled it.
fn take(length: i32) -> Option<Vec<u8>> {
    let length = usize::try_from(length).ok()?;
    let mut bytes = Vec::with_capacity(length);
    // SAFETY: the node writes exactly `length` bytes.
    unsafe {
        dgt1::take(bytes.as_mut_ptr());
        bytes.set_len(length);
    }
    Some(bytes)
}

fn input(what: Input) -> Option<Vec<u8>> {
    take(dgt1::input(what as u32))
}

fn text(bytes: Vec<u8>) -> String {
    // SAFETY: only for the node's texts, which are UTF-8. Checking that again would cost fuel.
    unsafe { String::from_utf8_unchecked(bytes) }
}

fn input_text(what: Input) -> String {
    text(input(what).unwrap_or_default())
}

fn hash<const N: usize>(kind: u32, bytes: &[u8]) -> [u8; N] {
    let mut digest = [0; N];
    // SAFETY: each caller gives the length of its kind.
    unsafe { dgt1::hash(kind, bytes.as_ptr(), bytes.len(), digest.as_mut_ptr()) };
    digest
}

impl Host for Node {
    fn signer(&self) -> Key {
        Key(input_text(Input::Signer))
    }

    fn user_of(&self, Key(key): &Key) -> Option<User> {
        take(dgt1::user(key.as_ptr(), key.len())).map(|user| User::parse(&text(user)))
    }

    fn contract_key(&self) -> Key {
        Key(input_text(Input::ContractKey))
    }

    fn transaction_id(&self) -> String {
        input_text(Input::TransactionId)
    }

    fn network_id(&self) -> String {
        input_text(Input::NetworkId)
    }

    fn version(&self) -> String {
        input_text(Input::Version)
    }

    fn raw_payload(&self) -> Option<Vec<u8>> {
        Some(input(Input::Payload).unwrap_or_default())
    }

    fn time_ms(&self) -> u64 {
        dgt1::time()
    }

    fn prefix(&self) -> &[u8] {
        self.prefix.get_or_init(|| {
            input(Input::Prefix).and_then(|prefix| hex::decode(&prefix)).expect("the contract has no prefix")
        })
    }

    fn setting(&self, key: &str) -> Option<String> {
        take(dgt1::setting(key.as_ptr(), key.len())).map(text)
    }

    fn get(&self, address: &Address) -> Option<Vec<u8>> {
        take(dgt1::get(&address.0))
    }

    fn set(&mut self, address: &Address, value: &[u8]) {
        dgt1::set(&address.0, value.as_ptr(), value.len());
    }

    fn delete(&mut self, address: &Address) {
        dgt1::delete(&address.0);
    }

    fn emit(&mut self, kind: &str, attributes: &[(&str, &str)], data: &[u8]) {
        let pairs = join_attributes(attributes);
        dgt1::emit(kind.as_ptr(), kind.len(), pairs.as_ptr(), pairs.len(), data.as_ptr(), data.len());
    }

    fn output(&mut self, data: &[u8]) {
        dgt1::output(data.as_ptr(), data.len());
    }

    fn sha256(&self, bytes: &[u8]) -> [u8; 32] {
        hash(0, bytes)
    }

    fn sha512(&self, bytes: &[u8]) -> [u8; 64] {
        hash(1, bytes)
    }

    fn keccak256(&self, bytes: &[u8]) -> [u8; 32] {
        hash(2, bytes)
    }

    fn verify(&self, key: &Key, message: &[u8], signature: &[u8]) -> bool {
        let key = key.to_bytes();
        let (text, by) = (message.as_ptr(), signature.as_ptr());
        dgt1::verify(key.as_ptr(), key.len(), text, message.len(), by, signature.len()) == 1
    }

    fn call(&mut self, family: &str, payload: &[u8]) -> Vec<Event> {
        let events = take(dgt1::call(family.as_ptr(), family.len(), payload.as_ptr(), payload.len()));
        serde_json::from_slice(&events.unwrap_or_default()).expect("the node lists events in JSON")
    }

    fn get_row(&self, declaration: &'static [u8], key: &[u8]) -> Result<Option<Vec<u8>>> {
        Ok(take(dgt1::get_row(self.table(declaration), key.as_ptr(), key.len())))
    }

    fn put_row(&mut self, declaration: &'static [u8], row: &[u8]) -> Result {
        dgt1::put_row(self.table(declaration), row.as_ptr(), row.len());
        Ok(())
    }

    fn delete_row(&mut self, declaration: &'static [u8], key: &[u8]) -> Result {
        dgt1::delete_row(self.table(declaration), key.as_ptr(), key.len());
        Ok(())
    }
}
