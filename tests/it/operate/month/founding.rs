//! The day before the month: the companies enrol their staff, and create the coin, a bond, containers and the shop.

use std::collections::BTreeMap;

use ledger_types::signature::Curve;
use tests::load;
use txfamilies::dec::AccountId;

use super::model::Model;
use super::request::{Account, COMPANIES, Company, EMPLOYEES, HOLDERS, Job, Person};
use super::site::Site;
use super::{runaway, shop};

const BONDS: i64 = 5_000;
const COIN: &str = r#"name = "Credit"
total = 1000000000
decimals = 2
foundation_share = 0
minting_share = 100
burns = 0
limit = 0
spend_period = 0
admin = "alpha/admin.pub"
consortium = "consortium.pub"
issuers = { needed = 1, members = ["alpha/admin.pub"] }
signers = { needed = 1, members = ["alpha/admin.pub"] }
"#;

/// Each account as statements and the mirror name it.
pub(super) type Names = BTreeMap<Account, String>;

/// The key service must have created its key.
pub(super) fn found(site: &Site, model: &mut Model) -> Names {
    let user = site.user(Company::Alpha);
    let agree = |command: &str| {
        user.ok(&format!(
            "for name in alpha gamma delta; do {command} --key $name/admin.priv --for-approval; done"
        ));
    };
    user.save("coin.toml", COIN);
    user.ok("dgt keygen consortium --key-dir .");
    agree("dgt dec emission coin.toml");
    agree(&format!("dgt member budget set beta '{}'", runaway::budget()));
    user.ok("dgt dec token define BOND --key alpha/admin.priv");

    let words = [(Account::Pool, "minting"), (Account::Holds, "hold"), (Account::Supply, "supply")];
    let mut names = Names::from(words.map(|(account, word)| (account, word.to_owned())));
    let id_of = |party: &str| user.ok(&format!("dgt dec account id {party}")).trim().to_owned();
    for company in COMPANIES {
        let name = company.name();
        for job in [Job::Maker, Job::Checker, Job::Clerk] {
            enrol(site, Person { company, job });
        }
        user.ok(&format!(
            "dgt keygen {name}-treasurer --key-dir .
             dgt member enrol {name}-treasurer.priv --role treasury --key {name}/admin.priv
             dgt dec account open --owners 2 member:{name}:maker member:{name}:checker \
               --as treasury --key {name}-treasurer.priv
             dgt dec token mint BOND {BONDS} --to member:{name}:treasury --tid {name}-bonds --key alpha/admin.priv"
        ));
        model.mint(Account::Treasury(company), BONDS, &format!("{name}-bonds"));
        names.insert(Account::Treasury(company), id_of(&format!("member:{name}:treasury")));
        names.insert(Account::PettyCash(company), id_of(&format!("member:{name}:clerk")));
    }
    for number in 0..EMPLOYEES {
        let key = load::key(Curve::Ed25519, &format!("employee-{number}"));
        names.insert(Account::Employee(number), AccountId::of_key(&key.public_key()).to_string());
    }

    let writers = |companies: &[Company]| {
        Vec::from_iter(companies.iter().map(|company| format!("--writer member:{}:clerk", company.name())))
            .join(" ")
    };
    user.ok(&format!(
        "dgt member request alpha service --key test-service.pem > service.request
         dgt member enrol service.request --role maker,clerk --key alpha/admin.priv
         dgt keygen meter --key-dir .
         dgt member enrol meter.priv --role meter --key beta/admin.priv
         dgt container create readings 'id LONG PRIMARY KEY, reading BLOB' --writer member:beta:meter --key beta/admin.priv
         dgt container create prices 'item LONG PRIMARY KEY, cents LONG' {} --key alpha/admin.priv
         dgt container create deals 'id STRING PRIMARY KEY, cents LONG PRIVATE' {} \
           --holder beta.pub --holder gamma.pub --key alpha/admin.priv",
        writers(&COMPANIES),
        writers(&HOLDERS)
    ));
    let shop =
        AccountId::of_text(&ledger_types::hash::sha256(&[b"dgt.contract.shop"]).to_string()).to_string();
    user.save("shop.wasm", shop::module(&shop));
    agree("dgt contract deploy shop.wasm --name shop --calls dec --roles");
    names.insert(Account::Shop, shop);
    site.wait_level();
    names
}

/// Creates a person's key, and enrols it with one batch.
pub(super) fn enrol(site: &Site, person: Person) {
    let (name, role, company) = (person.name(), person.role(), person.company.name());
    site.user(site.running()[0]).ok(&format!(
        "dgt keygen {name} --key-dir .
         dgt member enrol {name}.priv --role {role} --key {company}/admin.priv"
    ));
}
