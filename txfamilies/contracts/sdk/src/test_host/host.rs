//! What a contract sees of a [`TestHost`].

use std::panic::resume_unwind;

use sha2::{Digest as _, Sha256, Sha512};
use sha3::Keccak256;

use super::tables::OpenTable;
use super::{Running, TestHost, events, record, values};
use crate::host::join_attributes;
use crate::{Address, Error, Event, Host, Key, Result, User, hex};

/// Ends the transaction as a node does: the contract does not go on.
fn refuse(error: Error) -> ! {
    resume_unwind(Box::new(error))
}

impl TestHost {
    fn running(&mut self) -> &mut Running {
        self.running.as_mut().expect("this works only in a transaction: use TestHost::send")
    }

    /// A family may write anywhere.
    fn as_callee<T>(&mut self, work: impl FnOnce(&mut Self) -> T) -> T {
        self.running.iter_mut().for_each(|running| running.is_in_callee = true);
        let result = work(self);
        self.running.iter_mut().for_each(|running| running.is_in_callee = false);
        result
    }

    /// In a transaction, a contract cannot go on after a refusal. Between transactions, the test gets it.
    fn unless_refused<T>(&self, result: Result<T>) -> Result<T> {
        result.map_err(|error| if self.running.is_some() { refuse(error) } else { error })
    }

    pub(super) fn write(&mut self, address: &Address, value: Option<Vec<u8>>) {
        match (&mut self.running, value) {
            (Some(running), value) => {
                let text = address.to_string();
                if !running.is_in_callee && !self.writes.iter().any(|prefix| text.starts_with(prefix)) {
                    refuse(Error::new(format!("Contract {} may not write {text}", self.name)));
                }
                running.changes.insert(*address, value)
            }
            (None, Some(value)) => Some(self.state.insert(*address, value)),
            (None, None) => Some(self.state.remove(address)),
        };
    }
}

impl Host for TestHost {
    fn signer(&self) -> Key {
        self.signer.clone()
    }

    fn user_of(&self, key: &Key) -> Option<User> {
        self.users.get(key.as_str()).map(|text| User::parse(text))
    }

    fn contract_key(&self) -> Key {
        Self::key(&format!("dgt.contract.{}", self.name))
    }

    fn transaction_id(&self) -> String {
        hex::encode(&Sha512::digest(self.sent.to_be_bytes()))
    }

    fn network_id(&self) -> String {
        hex::encode(&Sha256::digest("network"))
    }

    fn version(&self) -> String {
        self.version.clone()
    }

    fn raw_payload(&self) -> Option<Vec<u8>> {
        self.running.as_ref().map(|running| running.payload.clone())
    }

    fn time_ms(&self) -> u64 {
        self.time_ms
    }

    fn prefix(&self) -> &[u8] {
        &self.prefix
    }

    fn setting(&self, key: &str) -> Option<String> {
        self.settings.get(key).cloned()
    }

    fn get(&self, address: &Address) -> Option<Vec<u8>> {
        let stored = self.state.get(address).cloned();
        let Some(running) = &self.running else { return stored };
        running.reads.borrow_mut().insert(*address, stored.clone());
        running.changes.get(address).cloned().unwrap_or(stored)
    }

    fn set(&mut self, address: &Address, value: &[u8]) {
        self.write(address, Some(value.into()));
    }

    fn delete(&mut self, address: &Address) {
        self.write(address, None);
    }

    fn emit(&mut self, kind: &str, attributes: &[(&str, &str)], data: &[u8]) {
        // For its check.
        join_attributes(attributes);
        self.running().receipt.events.push(Event { data: data.into(), ..Event::new(kind, attributes) });
    }

    fn output(&mut self, data: &[u8]) {
        self.running().receipt.outputs.push(data.into());
    }

    fn sha256(&self, bytes: &[u8]) -> [u8; 32] {
        Sha256::digest(bytes).into()
    }

    fn sha512(&self, bytes: &[u8]) -> [u8; 64] {
        Sha512::digest(bytes).into()
    }

    fn keccak256(&self, bytes: &[u8]) -> [u8; 32] {
        Keccak256::digest(bytes).into()
    }

    fn verify(&self, key: &Key, message: &[u8], signature: &[u8]) -> bool {
        self.signatures.contains(&(key.clone(), message.into(), signature.into()))
    }

    fn call(&mut self, family: &str, payload: &[u8]) -> Vec<Event> {
        let before = self.running.as_ref().map(|running| running.changes.clone()).unwrap_or_default();
        let mut answer = Ok(Vec::new());
        if let Some(mut script) = self.callees.remove(family) {
            answer = self.as_callee(|host| script(host, payload));
            self.callees.entry(family.into()).or_insert(script);
        }
        let Some(running) = &mut self.running else {
            return answer.unwrap_or_else(|error| panic!("{family} refuses: {error}"));
        };
        let mut changes = running.changes.clone();
        changes.retain(|address, value| before.get(address) != Some(value));
        running.receipt.calls.push((family.into(), payload.into()));
        running.calls.push(record::Call {
            family: family.into(),
            payload: payload.into(),
            changes: values(&changes),
            events: answer.as_deref().map(events).map_err(Error::to_string),
        });
        let answer = answer.unwrap_or_else(|error| refuse(error));
        answer.into_iter().map(|event| Event { data: Vec::new(), ..event }).collect()
    }

    fn get_row(&self, declaration: &'static [u8], key: &[u8]) -> Result<Option<Vec<u8>>> {
        self.unless_refused(OpenTable::open(self, declaration).and_then(|table| table.get(self, key)))
    }

    fn put_row(&mut self, declaration: &'static [u8], row: &[u8]) -> Result {
        let result = self.as_callee(|host| OpenTable::open(host, declaration)?.put(host, row));
        self.unless_refused(result)
    }

    fn delete_row(&mut self, declaration: &'static [u8], key: &[u8]) -> Result {
        let result = self.as_callee(|host| OpenTable::open(host, declaration)?.delete(host, key));
        self.unless_refused(result)
    }
}
