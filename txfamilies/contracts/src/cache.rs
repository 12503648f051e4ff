//! Remembers compiled modules, and invalid ones. What it remembers saves time and decides nothing.

use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::Bytes;
use ledger_types::Hash;
use ledger_types::contract::{ContractEngine, ContractModule, LoadError};
use parking_lot::Mutex;

use crate::instance::CompiledModule;
use crate::limits;

/// The total size of the remembered modules. Compiled, they take about five times as much.
const CACHE_BYTES: usize = 32 * 1024 * 1024;
/// Added to each module's size, for the stacks that `wasmi` keeps.
const ENTRY_BYTES: usize = 128 * 1024;

type Loaded = Result<Arc<dyn ContractModule>, LoadError>;

#[derive(Default)]
pub struct Engine {
    cache: Mutex<Cache>,
}

#[derive(Default)]
struct Cache {
    entries: BTreeMap<Vec<Hash>, Entry>,
    uses: u64,
}

struct Entry {
    loaded: Loaded,
    bytes: usize,
    last_use: u64,
}

impl ContractEngine for Engine {
    fn load(&self, parts: &[Hash], read: &mut dyn FnMut(&Hash) -> Option<Bytes>) -> Loaded {
        if let Some(loaded) = self.cache.lock().get(parts) {
            return loaded;
        }
        // The lock is not held meanwhile, so that a simulation's module never delays a block.
        let mut module = Vec::new();
        for part in parts {
            let bytes =
                read(part).ok_or_else(|| LoadError::Fault(format!("the part {part} cannot be read")))?;
            module.extend_from_slice(&bytes);
            if module.len() > limits::MODULE_BYTES {
                break;
            }
        }
        let loaded: Loaded = CompiledModule::new(&module).map(|module| Arc::new(module) as _);
        match &loaded {
            Ok(_) => self.cache.lock().insert(parts, loaded.clone(), module.len()),
            Err(LoadError::Invalid(_)) => self.cache.lock().insert(parts, loaded.clone(), 0),
            Err(LoadError::Fault(_)) => {}
        }
        loaded
    }
}

impl Cache {
    fn get(&mut self, parts: &[Hash]) -> Option<Loaded> {
        let entry = self.entries.get_mut(parts)?;
        self.uses += 1;
        entry.last_use = self.uses;
        Some(entry.loaded.clone())
    }

    fn insert(&mut self, parts: &[Hash], loaded: Loaded, module_bytes: usize) {
        self.uses += 1;
        self.entries
            .insert(parts.to_vec(), Entry { loaded, bytes: ENTRY_BYTES + module_bytes, last_use: self.uses });
        while self.entries.values().map(|entry| entry.bytes).sum::<usize>() > CACHE_BYTES {
            let oldest = self.entries.values().map(|entry| entry.last_use).min();
            self.entries.retain(|_, entry| Some(entry.last_use) != oldest);
        }
    }
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;
    use ledger_types::Hash;
    use ledger_types::contract::{ContractEngine as _, LoadError};

    use super::{CACHE_BYTES, ENTRY_BYTES, Engine};

    /// Whether the engine had to read the module.
    fn is_read(engine: &Engine, number: usize) -> bool {
        let mut part = Hash([0; 32]);
        part.0[..8].copy_from_slice(&(number as u64).to_le_bytes());
        let mut is_read = false;
        let loaded = engine.load(&[part], &mut |_| {
            is_read = true;
            Some(Bytes::from_static(b"no module"))
        });
        assert!(matches!(loaded, Err(LoadError::Invalid(_))));
        is_read
    }

    #[test]
    fn the_module_that_was_used_longest_ago_makes_room() {
        let engine = Engine::default();
        let room = CACHE_BYTES / ENTRY_BYTES;
        assert!((0..room).all(|number| is_read(&engine, number)));
        assert!(!is_read(&engine, 0));
        assert!(is_read(&engine, room));
        assert_eq!([0, 2, 1].map(|number| is_read(&engine, number)), [false, false, true]);
    }

    #[test]
    fn a_fault_is_not_remembered() {
        let engine = Engine::default();
        assert!(matches!(engine.load(&[Hash([0; 32])], &mut |_| None), Err(LoadError::Fault(_))));
        assert!(is_read(&engine, 0));
    }
}
