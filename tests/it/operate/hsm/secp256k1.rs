//! Clients sign with secp256k1 in SoftHSM, which gives another signature each time.

use std::io::Write as _;
use std::os::unix::net::UnixListener;
use std::sync::Arc;
use std::sync::atomic::{AtomicI32, Ordering};
use std::sync::mpsc::{Receiver, channel};

use agent::{AgentAnswer, AgentRequest, read_frame};
use dgt_client::AgentKey;
use ledger_types::proto::client::{Batch, BatchList};
use ledger_types::{Address, PublicKey, contract};
use prost::Message as _;
use tests::front::{response, serve};
use tests::load::fresh;
use tests::money::{Payer, emission, payout};
use tests::node::Home;
use tests::notes::{NOTES, deploy, module, note};
use tests::testnet::Testnet;
use tests::user::{User, assert_says};
use tests::wait::PATIENCE;
use txfamilies::dec::AccountId;

use super::common::{Agent, SoftHsm, dgt_hsm};

/// A network with a coin, and the key `till.priv` in an HSM, which has 100 coins.
struct Shop {
    network: Testnet,
    user: User,
    _agent: Agent,
}

/// How the batch of a command's first run fares. That run never learns it.
#[derive(Clone, Copy, Debug)]
enum FirstBatch {
    /// It commits before the retry begins.
    Early,
    /// It commits after the retry has signed, and before the retry's batch arrives.
    Overtaking,
    /// It arrives after the retry has ended.
    Late,
}

impl Shop {
    fn open() -> Self {
        let network = Testnet::start(1, 1);
        let (user, admin) = (network.user(), Payer::voter_of(&network));
        let agent = with_till(network.home(0)).serve_with_files("till");
        let key: AgentKey = user.read("till.priv").parse().unwrap();
        assert!(matches!(key.public_key(), PublicKey::Secp256k1(_)));
        assert_ne!(key.sign(b"test").unwrap(), key.sign(b"test").unwrap(), "SoftHSM should randomize");
        let money = [emission(admin.account), payout(AccountId::of_key(&key.public_key()), 100)];
        network.commit(0, &fresh(&admin.key, money.map(|command| admin.gives(command).1)));
        user.ok("dgt keygen bob --key-dir .");
        Self { network, user, _agent: agent }
    }

    /// A gateway that accepts batches, and keeps them back.
    fn withholding(&self) -> (String, Receiver<Batch>) {
        let (node, (keep, kept)) = (self.network.client(0).url().to_owned(), channel());
        let url = serve(move |request| {
            if !request.posts_batches() {
                return request.pass_to(&node);
            }
            let _ = keep.send(BatchList::decode(&request.body[..]).unwrap().batches.remove(0));
            response("202 Accepted")
        });
        (url, kept)
    }

    /// Runs a command until its outcome is unknown, and then once more.
    fn interrupt_and_retry(&self, command: &str, fate: FirstBatch) {
        let (url, kept) = self.withholding();
        let first = self.user.run(&format!("{command} --key till.priv --wait 1 --url {url} -F json"));
        assert_says(&first.stdout, "\"unknown\"");
        let (node, batch) = (self.network.client(0).clone(), kept.try_recv().unwrap());
        if matches!(fate, FirstBatch::Early) {
            node.commit(&batch);
        }
        let overtaking = matches!(fate, FirstBatch::Overtaking).then(|| batch.clone());
        let url = serve(move |request| {
            overtaking.iter().filter(|_| request.posts_batches()).for_each(|batch| node.commit(batch));
            request.pass_to(node.url())
        });
        let retry = self.user.run(&format!("{command} --key till.priv --url {url} -F json"));
        let printed: serde_json::Value = serde_json::from_str(&retry.stdout).unwrap();
        assert!(
            printed["outcome"] == "committed" || printed["outcome"] == "already_done",
            "{fate:?}: {retry:?}"
        );
        self.network.client(0).decide(&batch);
    }

    /// Writes `flaky.priv`, which names the same key behind a relay. Each signature lowers the returned counter, and the
    /// one that takes it to zero is refused.
    fn flaky_key(&self) -> Arc<AtomicI32> {
        self.user.ok("sed s/till.sock/flaky.sock/ till.priv > flaky.priv");
        let (listener, hsm) =
            (UnixListener::bind(self.user.file("flaky.sock")).unwrap(), self.user.file("till.sock"));
        let countdown = Arc::new(AtomicI32::new(0));
        let counter = Arc::clone(&countdown);
        std::thread::spawn(move || {
            for mut client in listener.incoming().flatten() {
                let hsm = agent::open(&hsm, PATIENCE).unwrap();
                while let Ok(frame) = read_frame(&mut client) {
                    let response = match AgentRequest::decode(&frame).unwrap() {
                        AgentRequest::Sign { .. } if counter.fetch_sub(1, Ordering::SeqCst) == 1 => {
                            AgentAnswer::Failure
                        }
                        request => agent::exchange(&hsm, request, PATIENCE).unwrap(),
                    };
                    client.write_all(&response.frame()).unwrap();
                }
            }
        });
        countdown
    }

    /// Deploys a contract. Returns a command that calls it, and the address to which each call appends `1.0`.
    fn appending_call(&self) -> (&'static str, Address) {
        deploy(&self.network, "notes", &module(NOTES));
        let address = format!("{}{}", contract::default_prefix("notes"), "ab".repeat(32)).parse().unwrap();
        self.user.save("append", note("notes", b'a', address, "").payload);
        ("dgt contract call notes --binary append", address)
    }

    fn balance(&self, name: &str) -> String {
        self.user.ok(&format!("dgt dec balance {name}.pub")).trim().to_owned()
    }
}

fn with_till(home: &Home) -> SoftHsm {
    let hsm = SoftHsm::with_keys(home, &[]);
    hsm.pkcs11_tool("--keypairgen --key-type EC:secp256k1 --label till");
    hsm
}

const FATES: [FirstBatch; 3] = [FirstBatch::Early, FirstBatch::Overtaking, FirstBatch::Late];

#[test]
#[ignore = "needs SoftHSM"]
fn retried_payments_are_made_once() {
    let shop = Shop::open();
    for fate in FATES {
        shop.interrupt_and_retry(&format!("dgt dec send bob.pub 10 --tid {fate:?}"), fate);
    }
    assert_eq!([shop.balance("till"), shop.balance("bob")], ["70", "30"]);

    shop.user.ok("dgt dec token define GOLD --decimals 0 --key till.priv
        dgt dec token mint GOLD 5 --to till.pub --tid gold --key till.priv
        dgt dec exchange offer GOLD 1 --to bob.pub --price 3 --key till.priv > offer.txt
        dgt dec exchange accept offer.txt GOLD 1 --price 3 --key bob.priv > accepted.txt");
    shop.interrupt_and_retry("dgt dec exchange settle accepted.txt GOLD 1 --price 3", FirstBatch::Overtaking);
    assert_eq!([shop.balance("till"), shop.balance("bob")], ["73", "27"]);
}

#[test]
#[ignore = "needs SoftHSM"]
fn whatever_needs_the_same_signature_twice_refuses_the_key() {
    let network = Testnet::start(1, 1);
    let hsm = with_till(network.home(0));
    let _agent = hsm.serve_with_files("till");
    let (user, head) = (network.user(), network.client(0).head());
    let feed = format!(
        "dgt feed host=$PWD/none --from {} --network net/dgt_clust/c1/dgt1/etc/network.toml",
        network.client(0).url()
    );
    for (command, words) in [
        ("dgt bgt set a 1 --nonce first --key till.priv", "--nonce cannot protect a retry"),
        (&format!("{feed} --key till.priv"), "Give the feed an Ed25519 key"),
        ("dgt rotate --to till.priv --home net/dgt_clust/c1/dgt1", "a vote key must be ed25519"),
        (
            "dgt keygen vote --key-dir new/keys --agent till.sock; dgt init --home new",
            "the keys of a node must be ed25519 keys",
        ),
    ] {
        user.refused(command, words);
    }
    assert_eq!(network.client(0).head(), head);

    hsm.pkcs11_tool("--keypairgen --key-type EC:prime256v1 --label nist");
    hsm.user.refused(&dgt_hsm("--token dgt --key nist --socket nist.sock"), "its curve is not secp256k1");
}

mod long {
    use super::*;

    #[test]
    #[ignore = "needs SoftHSM"]
    fn retries_that_cannot_sign_are_refused_and_the_write_takes_effect_once() {
        let shop = Shop::open();
        let ((append, address), countdown) = (shop.appending_call(), shop.flaky_key());
        let call = format!("{append} --idempotency-key R-1");
        for command in ["dgt dec send bob.pub 10 --tid R-1", call.as_str()] {
            let (url, kept) = shop.withholding();
            let withheld = format!("{command} --key flaky.priv --wait 1 --url {url}");
            assert_says(&shop.user.run(&withheld).failed(3), "may have taken effect");
            // Each signature fails once, until a run gets all that it needs.
            for failing in 1.. {
                countdown.store(failing, Ordering::SeqCst);
                let ran = shop.user.run(&withheld);
                if countdown.swap(0, Ordering::SeqCst) > 0 {
                    assert!(failing > 2 && ran.code == Some(3), "{command}: {ran:?}");
                    break;
                }
                let error = ran.failed(1);
                assert_says(&error, "has refused to sign");
                assert!(!error.contains("nothing was paid"), "{command}, signature {failing}: {error}");
            }
            shop.user.ok(&format!("{command} --key flaky.priv"));
            kept.try_iter().for_each(|batch| drop(shop.network.client(0).decide(&batch)));
        }
        assert_eq!([shop.balance("till"), shop.balance("bob")], ["90", "10"]);
        assert_eq!(shop.network.client(0).value(address).unwrap(), "1.0");
    }

    #[test]
    #[ignore = "needs SoftHSM"]
    fn retried_calls_take_effect_once() {
        let shop = Shop::open();
        let (append, address) = shop.appending_call();
        for fate in FATES {
            shop.interrupt_and_retry(&format!("{append} --idempotency-key {fate:?}"), fate);
        }
        assert_eq!(shop.network.client(0).value(address).unwrap(), "1.0".repeat(3));
    }
}
