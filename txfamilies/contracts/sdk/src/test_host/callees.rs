//! Stand-ins for `dec` and containers. They keep their data in the host's state, so a rejection undoes their changes.

use super::TestHost;
use crate::cbor::Item;
use crate::container::{Container, definition_address};
use crate::dec::{self, Account, Amount, Hold};
use crate::dec_record::{COIN, COIN_NAME, DID, HOLD, RECORD_TAG, address};
use crate::{Address, Event, Host as _, Result, ensure, hex, reject};

const DAY_MS: u64 = 86_400_000;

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

    /// Creates a hold for a day, whose arbiter is the contract. The payer's balance does not change. From now on, the
    /// functions of [`dec`](crate::dec) move coins. Unlike a node, they know no limits, spend periods or frozen accounts.
    #[track_caller]
    pub fn add_hold(&mut self, name: &str, payer: &Account, payee: &Account, amount: &str) {
        let (arbiter, until_ms) = (Some(self.own_account()), self.time_ms.saturating_add(DAY_MS));
        let amount = amount.parse().expect("the amount");
        self.set_hold(name, payer, &Hold { payee: payee.clone(), arbiter, amount, until_ms });
    }

    /// Like [`add_hold`](Self::add_hold), with any arbiter and end.
    #[track_caller]
    pub fn set_hold(&mut self, name: &str, payer: &Account, hold: &Hold) {
        let bytes = |account: &Account| hex::decode(&account.as_ref()[2..]).unwrap_or_default();
        let fields = [
            bytes(payer),
            bytes(&hold.payee),
            vec![hold.arbiter.is_some().into()],
            hold.arbiter.iter().flat_map(bytes).collect(),
            hold.amount.to_units(9).expect("an amount below 18,000,000,000").to_le_bytes().into(),
            hold.until_ms.to_le_bytes().into(),
            vec![0; 64],
        ];
        self.set(&address(self, "holds", payer.as_str(), name), &record(HOLD, name, &fields.concat()));
        // A coin with 9 decimals.
        self.set(&address(self, "emissions", DID, COIN_NAME), &record(COIN, COIN_NAME, &[9; 12]));
        self.on_call("dec", Self::apply_dec);
    }

    /// Sets an account's balance. From now on, the functions of [`dec`](crate::dec) move coins.
    #[track_caller]
    pub fn set_balance(&mut self, account: &Account, amount: &str) {
        amount.parse::<Amount>().expect("the amount");
        self.set(&self.coins_address(account.as_str()), amount.as_bytes());
        self.on_call("dec", Self::apply_dec);
    }

    /// An account's balance, which is 0 at first.
    pub fn balance(&self, account: &Account) -> Amount {
        self.coins(account.as_str()).unwrap_or_default()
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
        let hold = dec::hold(self, name, &payer.parse()?)?.filter(|hold| hold.payee.as_str() == payee);
        let hold = hold.ok_or_else(|| format!("There is no hold {name} from {payer} for {payee}"))?;
        let (to, from) = if verb == "release" { (payee, payer) } else { (payer, payee) };
        let own = self.own_account();
        let is_over = verb == "refund" && own.as_str() == payer && self.time_ms >= hold.until_ms;
        ensure!(
            own.as_str() == from || is_over || hold.arbiter == Some(own),
            "The contract may not {verb} the hold {name}"
        );
        self.delete(&address(self, "holds", payer, name));
        Ok(vec![self.change(to, "", hold.amount, from)?])
    }

    fn change(&mut self, account: &str, sign: &str, amount: Amount, with: &str) -> Result<Event> {
        let old = self.coins(account).unwrap_or_default();
        ensure!(sign.is_empty() || amount <= old, "The account has {old}, not {amount}");
        let operation = if sign.is_empty() { u64::checked_add } else { u64::checked_sub };
        let units = old.to_units(9).zip(amount.to_units(9)).and_then(|(old, amount)| operation(old, amount));
        let balance = Amount::from_units(units.ok_or("Amount is out of range")?, 9).to_string();
        self.set(&self.coins_address(account), balance.as_bytes());
        let change = format!("{sign}{amount}");
        let attributes = [("account", account), ("change", &change), ("balance", &balance), ("with", with)];
        Ok(Event::new("dec/balance", &attributes))
    }

    fn coins_address(&self, account: &str) -> Address {
        Address::from_parts(&[&[0xc2, 0x93, 0x9e], &self.sha256(account.as_bytes())])
    }

    fn coins(&self, account: &str) -> Option<Amount> {
        String::from_utf8(self.get(&self.coins_address(account))?).ok()?.parse().ok()
    }

    fn own_account(&self) -> Account {
        Account::of(self, &self.contract_key())
    }
}

/// As much of dec's value as [`dec::hold`] reads.
fn record(kind: u8, name: &str, fields: &[u8]) -> Vec<u8> {
    let record = [&[kind][..], &(name.len() as u32).to_le_bytes(), name.as_bytes(), fields].concat();
    let head = [RECORD_TAG, record.len() as u8 | 0x80, (record.len() >> 7) as u8];
    Item::map([(name, Item::Bytes([&head[..], &record].concat()))]).encode()
}

fn first(list: &Item) -> &Item {
    list.items().first().unwrap_or(&Item::Null)
}
