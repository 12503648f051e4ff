//! Replaces the admin key, and lets a role's user count in a row that the role owns, with conditional writes.

use serde_json::Value;
use tests::membership::ADMIN;

use super::fleet::Fleet;
use super::step::Number;

const TELLER: &str = "--as teller --key teller.priv";

impl Fleet {
    pub(super) fn hire_teller(&mut self) {
        self.machines[&1].asker().ok(&format!(
            "dgt keygen teller --key-dir .
             dgt member request admin-0.pub teller-7 --key teller.priv > request
             dgt member enrol request --role teller {ADMIN}
             dgt container create tills 'id LONG PRIMARY KEY, n LONG' {TELLER}"
        ));
    }

    /// After the chain has gone back, this brings in a key that it had before.
    pub(super) fn replace_key(&mut self, number: Number) {
        let (user, old) = (self.machines[&number].asker(), self.replacements.len());
        user.ok(&format!("dgt member replace-key admin-{}.priv {ADMIN}", old + 1));
        user.refused(&format!("dgt proposal create colour=red --key admin-{old}.priv"), "was replaced");
        self.replacements.push(self.witness.height());
        self.use_present_key();
    }

    /// All other steps go on signing with [`ADMIN`].
    pub(super) fn use_present_key(&self) {
        let key = format!("admin-{}", self.replacements.len());
        self.outfit.user.ok(&format!("cp {key}.priv net/keys/admin.priv; cp {key}.pub net/keys/admin.pub"));
    }

    pub(super) fn count(&mut self, number: Number) {
        let (user, count) = (self.machines[&number].asker(), self.counts.len());
        let rows = user.ok("dgt container rows tills --versions --fresh -F json");
        let row = &serde_json::from_str::<Value>(&rows).unwrap()[0];
        assert_eq!(row["n"].as_u64().unwrap_or(0), count as u64, "{rows}");
        let condition =
            row["_version"].as_str().map_or("--if-absent".to_owned(), |it| format!("--if-version {it}"));
        let put = format!("dgt container put tills id=1 n={} {condition} {TELLER}", count + 1);
        user.ok(&put);
        user.refused(&put, "conflict: ");
        self.counts.push(self.witness.height());
    }
}
