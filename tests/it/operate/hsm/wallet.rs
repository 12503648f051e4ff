//! The Rust client pays with a key in an agent.

use dgt_client::{AgentKey, Client, Error, PaymentError, Wallet};
use tests::load::fresh;
use tests::money::{Payer, emission, payout};
use tests::testnet::Testnet;

use super::common::{Agent, ssh_add};

#[test]
#[ignore = "needs ssh-agent"]
fn a_wallet_pays_once_with_a_key_in_an_agent() {
    let network = Testnet::start(1, 1);
    let (user, admin) = (network.user(), Payer::voter_of(&network));
    let socket = user.file("agent.sock");
    let agent = Agent::of_openssh(&socket);
    ssh_add(network.home(0), &socket, "ed25519", "only");
    user.ok("dgt keygen till --key-dir . --agent agent.sock");
    let key: AgentKey = format!("\u{feff}{}\r\n", user.read("till.priv")).parse().unwrap();
    let client = Client::builder(network.client(0).url()).no_proxy().build().unwrap();
    let wallet = Wallet::new(client.signer_with(key).unwrap()).once();
    let money = [emission(admin.account), payout(wallet.account(), 10)];
    network.commit(0, &fresh(&admin.key, money.map(|it| admin.gives(it).1)));

    let pay = |id| wallet.pay(admin.account, 4.into(), id);
    let (first, again) = (pay("R-1").unwrap(), pay("R-1").unwrap());
    assert_eq!((first.is_repeat, again.is_repeat, again.transaction), (false, true, first.transaction));
    drop(agent);
    assert!(matches!(pay("R-2"), Err(PaymentError::NotSent(Error::Signing(_)))));
    assert_eq!(wallet.fresh().balance().unwrap(), 6.into());
}
