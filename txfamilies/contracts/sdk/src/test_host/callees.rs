//! Stand-ins for `dec` and containers. They keep their data in the host's state, so a rejection undoes their changes.

use super::TestHost;
use crate::cbor::Item;
use crate::container::{Container, definition_address};
use crate::dec::{Account, Amount};
use crate::{Address, Event, Host as _, Result, ensure, reject};

impl TestHost {
    /// Creates a container that the contract owns, from its columns' names and types, and the columns of its key.
    /// From now on, `put` and `delete` change it.
    pub fn add_container(&mut self, name: &str, columns: &[(&str, &str)], key: &[&str]) {
        let columns = columns.iter().map(|&(name, kind)| Item::Array(vec![name.into(), kind.into()]));
        let key = key.iter().map(|&name| name.into()).collect();
        let definition = self.definition(name, &self.transaction_id(), columns.collect(), key, []);
        self.set(&definition_address(self, name), &definition.encode());
        self.on_call("container", Self::apply_container);
    }

    pub(super) fn definition<const N: usize>(
        &self,
        name: &str,
        id: &str,
        columns: Vec<Item>,
        key: Vec<Item>,
        more: [(&str, Item); N],
    ) -> Item {
        let fields = [
            ("Columns", Item::Array(columns)),
            ("Created", Item::Integer(0)),
            ("Drops", Item::Integer(0)),
            ("Id", id.into()),
            ("Key", Item::Array(key)),
            ("Name", name.into()),
            ("Owner", self.contract_key().as_str().into()),
        ];
        Item::Map(fields.into_iter().chain(more).map(|(name, item)| (name.into(), item)).collect())
    }

    /// Creates a hold whose arbiter is the contract. The payer's balance does not change. From now on, the functions of
    /// [`dec`](crate::dec) move coins. Unlike a node, they know no limits, spend periods or frozen accounts.
    #[track_caller]
    pub fn add_hold(&mut self, name: &str, payer: &Account, payee: &Account, amount: &str) {
        self.set_coins(&[name, payer.as_str(), payee.as_str()], amount);
    }

    /// Sets an account's balance. From now on, the functions of [`dec`](crate::dec) move coins.
    #[track_caller]
    pub fn set_balance(&mut self, account: &Account, amount: &str) {
        self.set_coins(&[account.as_str()], amount);
    }

    /// An account's balance, which is 0 at first.
    pub fn balance(&self, account: &Account) -> Amount {
        self.coins(&[account.as_str()]).unwrap_or_default()
    }

    fn apply_container(&mut self, payload: &[u8]) -> Result<Vec<Event>> {
        let payload = Item::decode(payload)?;
        let container = Container::open(self, payload.field("Name").text())?;
        for (number, row) in (1..).zip(payload.field("Rows").items()) {
            container.store(self, row.items().into(), &format!("row {number}"))?;
        }
        for key in payload.field("Keys").items() {
            container.remove(self, key.items())?;
        }
        Ok(Vec::new())
    }

    fn apply_dec(&mut self, payload: &[u8]) -> Result<Vec<Event>> {
        let payload = Item::decode(payload)?;
        let Item::Bytes(command) = payload.field("val") else { reject!("The payload has no field val") };
        let command = Item::decode(command)?;
        let verb = command.field("Verb").text();
        let arguments = command.field("Value").field(verb);
        let name = first(command.field("Name")).text();
        let payee = first(first(command.field("To"))).text();
        if verb == "send" {
            let amount = arguments.field("val");
            let amount =
                amount.integer().map_or(amount.text().to_owned(), |whole| whole.to_string()).parse()?;
            ensure!(amount > Amount::default(), "Amount must be more than 0");
            let changes = [self.change(name, "-", amount, payee)?, self.change(payee, "", amount, name)?];
            return Ok(if name == payee { Vec::new() } else { changes.into() });
        }
        ensure!(["release", "refund"].contains(&verb), "Script the verb {verb} with TestHost::on_call");
        let payer = arguments.field("payer").text();
        let hold = [name, payer, payee];
        let amount =
            self.coins(&hold).ok_or_else(|| format!("There is no hold {name} from {payer} for {payee}"))?;
        self.delete(&self.coins_address(&hold));
        let (to, from) = if verb == "release" { (payee, payer) } else { (payer, payee) };
        Ok(vec![self.change(to, "", amount, from)?])
    }

    fn change(&mut self, account: &str, sign: &str, amount: Amount, with: &str) -> Result<Event> {
        let old = self.coins(&[account]).unwrap_or_default();
        ensure!(sign.is_empty() || amount <= old, "The account has {old}, not {amount}");
        let operation = if sign.is_empty() { u64::checked_add } else { u64::checked_sub };
        let units = old.to_units(9).zip(amount.to_units(9)).and_then(|(old, amount)| operation(old, amount));
        let balance = Amount::from_units(units.ok_or("Amount is out of range")?, 9).to_string();
        self.set(&self.coins_address(&[account]), balance.as_bytes());
        let change = format!("{sign}{amount}");
        let attributes = [("account", account), ("change", &change), ("balance", &balance), ("with", with)];
        Ok(Event::new("dec/balance", &attributes))
    }

    /// `owner` is an account, or the name, payer and payee of a hold.
    fn coins_address(&self, owner: &[&str]) -> Address {
        Address::from_parts(&[&[0xc2, 0x93, 0x9e], &self.sha256(owner.join(" ").as_bytes())])
    }

    fn coins(&self, owner: &[&str]) -> Option<Amount> {
        String::from_utf8(self.get(&self.coins_address(owner))?).ok()?.parse().ok()
    }

    #[track_caller]
    fn set_coins(&mut self, owner: &[&str], amount: &str) {
        amount.parse::<Amount>().expect("the amount");
        self.set(&self.coins_address(owner), amount.as_bytes());
        self.on_call("dec", Self::apply_dec);
    }
}

fn first(list: &Item) -> &Item {
    list.items().first().unwrap_or(&Item::Null)
}
