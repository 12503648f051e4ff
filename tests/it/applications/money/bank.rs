//! A node with a coin, and a user at its shell.

use ledger_types::PrivateKey;
use ledger_types::signature::Curve;
use tests::binary::Ran;
use tests::load::fresh;
use tests::money::{Payer, emission, payout};
use tests::testnet::Testnet;
use tests::user::User;
use tests::wait::now_ms;
use txfamilies::dec::{AccountId, Instruction, Ticket};

use crate::applications::money::network::COIN;

const KEYGEN: &str =
    "for name in bank1 bank2 bank3 admin consortium alice bob; do dgt keygen $name --key-dir .; done";

/// An order or a command with a transfer id.
pub(super) fn ticket(tid: &str, instruction: impl Into<Instruction>) -> Ticket {
    Ticket { tid: Some(tid.parse().unwrap()), ..Ticket::new(instruction, now_ms()) }
}

/// Makes the keys and the coin of [`Bank::new`].
pub(super) fn issue_coin(user: &User) {
    user.save("coin.toml", COIN);
    user.ok(&format!(
        "{KEYGEN}
        dgt dec emission coin.toml --key net/keys/admin.priv
        for bank in 1 2; do
            dgt dec payout sale 1000 --to alice.pub --tid first --for-approval --key bank$bank.priv
        done"
    ));
}

pub(super) struct Bank(pub(super) Testnet);

impl Bank {
    /// Issues the coin of docs/build/coin.md, and gives alice 1,000.
    pub(super) fn new() -> Self {
        let bank = Self(Testnet::start(1, 1));
        issue_coin(&bank.0.user());
        bank
    }

    /// A network on which the commands refuse to write. Its voter has issued a coin, and given alice 1,000.
    pub(super) fn under_protocol(number: u64) -> Self {
        let mut network = Testnet::create(1, 1);
        tests::network_file::begin_with(&network.home(0).path().join("etc/network.toml"), number);
        network.start_all();
        network.wait_ready();
        let bank = Self(network);
        bank.says(KEYGEN);
        let voter = Payer::voter_of(&bank.0);
        bank.commit_as(&voter, &Ticket::new(emission(voter.account), now_ms()));
        bank.commit_as(&voter, &ticket("first", payout(bank.account("alice"), 1_000)));
        bank
    }

    /// Signs and commits without the commands or the library, so this works under any protocol.
    pub(super) fn commit(&self, signer: &str, ticket: &Ticket) {
        self.commit_as(&Payer::of(self.private_key(signer)), ticket);
    }

    fn commit_as(&self, signer: &Payer, ticket: &Ticket) {
        self.0.commit(0, &fresh(&signer.key, [ticket.transaction(signer.account)]));
    }

    /// Opens an account with 100 coins, for which two of the three banks sign.
    pub(super) fn open_joint(&self, name: &str) {
        self.says(&format!(
            "dgt keygen {name} --key-dir .
            dgt dec account open --owners 2 bank1.pub bank2.pub bank3.pub --key {name}.priv
            dgt dec send {name}.pub 100 --tid opening-{name} --key alice.priv"
        ));
    }

    pub(super) fn run(&self, line: &str) -> Ran {
        self.0.user().run(line)
    }

    /// The standard error of a command that must succeed.
    #[track_caller]
    pub(super) fn says(&self, line: &str) -> String {
        let ran = self.run(line);
        assert_eq!(ran.code, Some(0), "{line}: {ran:?}");
        self.named(&ran.stderr)
    }

    /// The standard output of a command that must succeed.
    #[track_caller]
    pub(super) fn prints(&self, line: &str) -> String {
        let ran = self.run(line);
        assert_eq!(ran.code, Some(0), "{line}: {ran:?}");
        self.named(&ran.stdout)
    }

    /// The standard output and then the standard error of a command that must end with this exit code.
    #[track_caller]
    pub(super) fn exits(&self, code: i32, line: &str) -> String {
        let ran = self.run(line);
        assert_eq!(ran.code, Some(code), "{line}: {ran:?}");
        self.named(&(ran.stdout + &ran.stderr))
    }

    /// The transaction that began a pending order. `order` is `ID --by ACCOUNT` or `ID --payout`.
    #[track_caller]
    pub(super) fn pending_transaction(&self, order: &str) -> String {
        let transfer = self.0.user().json(&format!("dgt dec transfer {order}"));
        let Some(transaction) = transfer["pending"]["transaction"].as_str() else {
            panic!("{order} is not pending: {transfer}");
        };
        transaction.to_owned()
    }

    /// The command, without `--key`, that approves what is pending now under `ID --by ACCOUNT` or `ID --payout`.
    #[track_caller]
    pub(super) fn approval(&self, order: &str) -> String {
        format!("dgt dec approve {order} --transaction {}", self.pending_transaction(order))
    }

    /// Runs [`Self::approval`] with the key `SIGNER.priv`, and returns all its output. It must succeed.
    #[track_caller]
    pub(super) fn approve(&self, order: &str, signer: &str) -> String {
        self.exits(0, &format!("{} --key {signer}.priv", self.approval(order)))
    }

    /// The standard error of a command that must end with exit code 1.
    #[track_caller]
    pub(super) fn fails(&self, line: &str) -> String {
        self.named(&self.run(line).failed(1))
    }

    /// The error of a command that must end with exit code 1, and print no result.
    #[track_caller]
    pub(super) fn refuses(&self, line: &str) -> String {
        let ran = self.run(line);
        assert_eq!(ran.stdout, "", "{line}: {ran:?}");
        self.named(&ran.failed(1))
    }

    pub(super) fn balance(&self, name: &str) -> String {
        self.run(&format!("dgt dec balance {name}.pub")).ok().trim().to_owned()
    }

    pub(super) fn key(&self, name: &str) -> String {
        self.0.user().read(&format!("{name}.pub"))
    }

    pub(super) fn private_key(&self, name: &str) -> PrivateKey {
        dgt_client::parse_key(Curve::Ed25519, &self.0.user().read(&format!("{name}.priv"))).unwrap()
    }

    pub(super) fn account(&self, name: &str) -> AccountId {
        AccountId::of_text(&self.key(name))
    }

    /// Replaces the account of each key file with `<NAME>`.
    pub(super) fn named(&self, text: &str) -> String {
        let files = std::fs::read_dir(self.0.home(0).scratch("")).unwrap();
        let names =
            files.filter_map(|file| Some(file.ok()?.file_name().to_str()?.strip_suffix(".pub")?.to_owned()));
        names.fold(text.to_owned(), |text, name| {
            text.replace(&self.account(&name).to_string(), &format!("<{name}>"))
        })
    }
}
