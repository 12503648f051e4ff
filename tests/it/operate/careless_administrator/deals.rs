//! Writes and erases the private values of the container `deals`, and knows which of them must be where. One member
//! holds them, on all its nodes.

use std::collections::{BTreeMap, BTreeSet};

use tests::membership::ADMIN;

use super::fleet::Fleet;
use super::machine::Machine;
use super::step::{Nodes, Number};

type Values = BTreeSet<String>;

/// Every value that was ever written, oldest first.
#[derive(Default)]
pub(super) struct Deals(Vec<Deal>);

struct Deal {
    key: String,
    /// It is in no file by chance.
    value: String,
    /// The newest block before the write. `None` once that write is undone.
    written_after: Option<u64>,
    erased_after: Option<u64>,
    /// Its erasure was undone. Any node may have it or lack it.
    is_revived: bool,
}

/// What is known about one private store.
#[derive(Clone, Default)]
pub(super) struct Held {
    readable: Values,
    purged: Values,
}

impl Deal {
    fn is_current(&self) -> bool {
        self.written_after.is_some() && self.erased_after.is_none()
    }
}

impl Deals {
    /// So it is until the container exists.
    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(super) fn has(&self, key: &str) -> bool {
        self.0.iter().any(|deal| deal.is_current() && deal.key == key)
    }

    pub(super) fn go_back(&mut self, height: u64) {
        for deal in &mut self.0 {
            deal.written_after.take_if(|after| *after >= height);
            let is_unerased = deal.erased_after.take_if(|after| *after >= height).is_some();
            deal.is_revived |= is_unerased && deal.written_after.is_some();
        }
    }

    fn erase(&mut self, key: &str, after: u64) {
        let deals = self.0.iter_mut().filter(|deal| deal.is_current() && deal.key == key);
        deals.for_each(|deal| deal.erased_after = Some(after));
    }

    /// The values that a node at the newest block can read. Fails if its rows are not the current ones.
    fn read(&self, machine: &Machine) -> Result<Values, String> {
        let ran = machine.asker().run("dgt container rows deals --private --strict=false -F json");
        let rows: Vec<serde_json::Value> =
            serde_json::from_str(&ran.stdout).map_err(|_| format!("{ran:?}"))?;
        let shown =
            BTreeMap::from_iter(rows.iter().map(|row| (row["id"].as_str().unwrap(), row["terms"].as_str())));
        let current = Vec::from_iter(self.0.iter().filter(|deal| deal.is_current()));
        let is_shown =
            |deal: &&Deal| shown.get(&*deal.key).is_some_and(|it| it.is_none_or(|it| it == deal.value));
        match shown.len() == current.len() && current.iter().all(is_shown) {
            true => Ok(shown.into_values().flatten().map(str::to_owned).collect()),
            false => Err(format!("{} has other rows than were written: {shown:?}", machine.name)),
        }
    }

    /// Asserts that no file in `data` has a value that the node has purged.
    pub(super) fn check_purged(&self, machine: &Machine) {
        let purged =
            self.0.iter().filter(|deal| !deal.is_revived && machine.held.purged.contains(&deal.value));
        let patterns = String::from_iter(purged.map(|deal| format!(" -e {}", deal.value)));
        if !patterns.is_empty() {
            let found = machine.user.run(&format!("grep -rsaoF {patterns} \"$DGT_HOME/data\"")).stdout;
            assert!(found.is_empty(), "{} has purged values:\n{found}", machine.name);
        }
    }
}

impl Fleet {
    pub(super) fn share_deals(&mut self) {
        self.list_holders();
        let columns = "id STRING PRIMARY KEY, terms STRING PRIVATE";
        self.machines[&1].asker().ok(&format!("dgt container create deals '{columns}' {ADMIN}"));
        self.put("first", 1);
    }

    /// Lets all members' nodes fetch the values.
    pub(super) fn list_holders(&self) {
        let names =
            String::from_iter(self.members.iter().map(|it| format!(" --node {}", self.machines[it].name)));
        let machine = &self.machines[self.running().first().unwrap()];
        machine.asker().ok(&format!("dgt member set bank {names} --force {ADMIN}"));
    }

    pub(super) fn put(&mut self, key: &str, number: Number) {
        let (after, value) = (self.witness.height(), format!("Zanzibar-{}-Quokka", self.deals.0.len()));
        let machine = self.machine(number);
        machine.asker().ok(&format!("dgt container put deals id={key} terms={value} --copies 1 {ADMIN}"));
        machine.held.readable.insert(value.clone());
        self.deals.erase(key, after);
        let key = key.to_owned();
        self.deals.0.push(Deal {
            key,
            value,
            written_after: Some(after),
            erased_after: None,
            is_revived: false,
        });
    }

    pub(super) fn delete(&mut self, key: &str, number: Number) {
        self.machines[&number].asker().ok(&format!("dgt container delete deals {key} {ADMIN}"));
        self.deals.erase(key, self.witness.height());
    }

    pub(super) fn purge(&mut self, nodes: &Nodes) {
        let gone =
            Values::from_iter(self.deals.0.iter().filter(|it| !it.is_current()).map(|it| it.value.clone()));
        self.each(nodes, |machine| {
            machine.user.ok(&format!("dgt private purge --url {}", machine.admin_url()));
            machine.held.purged.clone_from(&gone);
        });
    }

    /// Each of these ready nodes must be able to read every current value that one of them has had.
    pub(super) fn read_deals(&mut self, ready: &Nodes) -> Result<(), String> {
        let is_held = |value| ready.iter().any(|number| self.machines[number].held.readable.contains(value));
        let due =
            self.deals.0.iter().filter(|deal| deal.is_current() && !deal.is_revived && is_held(&deal.value));
        let due = Values::from_iter(due.map(|deal| deal.value.clone()));
        for number in ready {
            let machine = self.machines.get_mut(number).unwrap();
            let (readable, state) = (self.deals.read(machine)?, machine.status()["private"].take());
            // A store that is ahead of its ledger advises to wait, and the checks keep writing meanwhile.
            if !readable.is_superset(&due) || !state["trouble"].is_null() {
                return Err(format!(
                    "{} lacks the private values {:?}: {state}",
                    machine.name,
                    &due - &readable
                ));
            }
            machine.held.readable = readable;
        }
        Ok(())
    }
}
