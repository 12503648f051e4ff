use crate::{Address, Host};

/// Sets of texts that a contract can go through, such as the ids of each owner's assets. `of` names one set.
///
/// A contract cannot scan a table. Usually a client finds the keys with SQL and passes them. Use a list where a rule
/// needs *all* of something, and update it wherever the rows change. Removing an item moves the last one to its place.
///
/// ```
/// use dgt_contract_sdk::{List, Result, TestHost};
///
/// const OWNED: List = List::new(0);
///
/// let mut host = TestHost::new(|_, (): ()| Result::Ok(()));
/// assert_eq!(["a", "b", "c", "a"].map(|id| OWNED.add(&mut host, "north", id)), [true, true, true, false]);
/// assert_eq!(["a", "a"].map(|id| OWNED.remove(&mut host, "north", id)), [true, false]);
/// assert_eq!(Vec::from_iter(OWNED.items(&host, "north")), ["c", "b"]);
/// assert!(OWNED.remove(&mut host, "north", "b") && OWNED.remove(&mut host, "north", "c"));
/// assert_eq!((OWNED.count(&host, "north"), OWNED.contains(&host, "north", "c")), (0, false));
/// ```
pub struct List {
    number: u8,
}

/// The three kinds of value of a set.
enum Slot<'a> {
    Count,
    ItemAt(u64),
    PositionOf(&'a str),
}

impl List {
    /// Each list and each [`Table`](crate::Table) of a contract needs a number of its own.
    pub const fn new(number: u8) -> Self {
        Self { number }
    }

    /// How many items the set has.
    pub fn count(&self, host: &impl Host, of: impl AsRef<[u8]>) -> u64 {
        self.number(host, of.as_ref(), Slot::Count).unwrap_or(0)
    }

    /// Whether the set has this item.
    pub fn contains(&self, host: &impl Host, of: impl AsRef<[u8]>, item: &str) -> bool {
        self.number(host, of.as_ref(), Slot::PositionOf(item)).is_some()
    }

    /// The item at a position, which counts from 0.
    pub fn get(&self, host: &impl Host, of: impl AsRef<[u8]>, position: u64) -> Option<String> {
        String::from_utf8(host.get(&self.address(host, of.as_ref(), Slot::ItemAt(position)))?).ok()
    }

    /// Reads the items one by one. Each costs fuel, so limit how many a set can have.
    pub fn items(&self, host: &impl Host, of: impl AsRef<[u8]>) -> impl Iterator<Item = String> {
        (0..).map_while(move |position| self.get(host, &of, position))
    }

    /// Returns whether the item is new.
    pub fn add(&self, host: &mut impl Host, of: impl AsRef<[u8]>, item: &str) -> bool {
        let of = of.as_ref();
        if self.contains(host, of, item) {
            return false;
        }
        let count = self.count(host, of);
        self.place(host, of, item, count);
        host.set(&self.address(host, of, Slot::Count), &(count + 1).to_be_bytes());
        true
    }

    /// Returns whether the set had the item.
    pub fn remove(&self, host: &mut impl Host, of: impl AsRef<[u8]>, item: &str) -> bool {
        let of = of.as_ref();
        let Some(position) = self.number(host, of, Slot::PositionOf(item)) else { return false };
        let last = self.count(host, of) - 1;
        if position < last {
            self.place(host, of, &self.get(host, of, last).unwrap_or_default(), position);
        }
        host.delete(&self.address(host, of, Slot::ItemAt(last)));
        host.delete(&self.address(host, of, Slot::PositionOf(item)));
        match last {
            0 => host.delete(&self.address(host, of, Slot::Count)),
            _ => host.set(&self.address(host, of, Slot::Count), &last.to_be_bytes()),
        }
        true
    }

    fn place(&self, host: &mut impl Host, of: &[u8], item: &str, position: u64) {
        host.set(&self.address(host, of, Slot::ItemAt(position)), item.as_bytes());
        host.set(&self.address(host, of, Slot::PositionOf(item)), &position.to_be_bytes());
    }

    fn number(&self, host: &impl Host, of: &[u8], slot: Slot<'_>) -> Option<u64> {
        host.get(&self.address(host, of, slot))?.try_into().ok().map(u64::from_be_bytes)
    }

    /// The length keeps the names of two sets from running into their items.
    fn address(&self, host: &impl Host, of: &[u8], slot: Slot<'_>) -> Address {
        let (kind, rest): (u8, &[u8]) = match slot {
            Slot::Count => (0, &[]),
            Slot::ItemAt(position) => (1, &position.to_be_bytes()),
            Slot::PositionOf(item) => (2, item.as_bytes()),
        };
        let name = [&[kind][..], &(of.len() as u32).to_be_bytes(), of, rest].concat();
        Address::from_parts(&[host.prefix(), &[self.number], &host.sha256(&name)])
    }
}
