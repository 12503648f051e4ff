use genesis::{Founder, NetworkFile, NetworkSettings};
use ledger_types::signature::Curve;
use ledger_types::{PrivateKey, Protocol};
use tests::load;
use tests::testnet::Testnet;
use tests::user::User;

pub(super) const ALPHA: &str = "--key alpha/admin.priv";

/// A closed network whose members are the four companies, with their folders in the user's. `alpha` runs `a1`.
pub(super) fn closed(nodes: u16) -> (Testnet, User) {
    closed_under(Protocol::NEWEST, nodes)
}

pub(super) fn closed_under(protocol: Protocol, nodes: u16) -> (Testnet, User) {
    start(protocol, nodes, &[])
}

/// The first nodes have a private store, each for one of these members.
pub(super) fn closed_with_holders(nodes: u16, holders: &[&str]) -> (Testnet, User) {
    start(Protocol::NEWEST, nodes, holders)
}

fn start(protocol: Protocol, nodes: u16, holders: &[&str]) -> (Testnet, User) {
    let mut network = Testnet::create(1, nodes);
    let user = network.user();
    let founder = |name: &str| {
        user.ok(&format!("dgt member init {name} --node n=node.example:8101"));
        let admin_key = user.read(&format!("{name}/admin.pub")).trim().parse().unwrap();
        Founder {
            name: name.into(),
            admin_key,
            nodes: Vec::from_iter((name == "alpha").then(|| "a1".into())),
        }
    };
    let founders = Vec::from(["alpha", "beta", "gamma", "delta"].map(founder));
    let settings = NetworkSettings::new(founders.iter().map(|it| it.admin_key).collect());
    network.rename("c1-1", "a1");
    let open = NetworkFile::parse(&user.read("net/network.toml")).unwrap();
    let settings = NetworkSettings { approval_threshold: 3, protocol: Some(protocol.number()), ..settings };
    let file = NetworkFile::new("banks", open.time_ms(), settings, open.topology().clusters().to_vec());
    let text = file.unwrap().with_members(founders, true).unwrap().to_toml();
    user.save("net/network.toml", &text);
    for index in 0..network.len() {
        std::fs::write(network.home(index).path().join("etc/network.toml"), &text).unwrap();
    }
    for (index, holder) in holders.iter().enumerate() {
        let member = format!("DGT_PRIVATE_MEMBER={}", user.read(&format!("{holder}/admin.pub")));
        network.run_under(index, vec!["env".into(), member.into()]);
    }
    network.start_all();
    network.wait_ready();
    let user = network.user();
    (network, user)
}

/// The key in `FILE.priv`, on the curve that `FILE.pub` shows.
pub(super) fn key_of(user: &User, file: &str) -> PrivateKey {
    let public = user.read(&format!("{file}.pub"));
    let keys = [Curve::Ed25519, Curve::Secp256k1]
        .map(|curve| load::key_in(curve, &user.file(&format!("{file}.priv"))));
    keys.into_iter().find(|key| key.public_key().to_string() == public.trim()).unwrap()
}

/// Beta and gamma accept the open proposal that has these words.
pub(super) fn accept(user: &User, words: &str) {
    user.ok(&format!(
        "id=$(dgt proposal list -F csv | grep -F '{words}' | cut -d, -f1)
         for it in beta gamma; do dgt proposal vote $id accept --key $it/admin.priv; done"
    ));
}

/// Issues a coin whose pools gamma pays out.
pub(super) fn issue_coin(user: &User) {
    user.save(
        "coin.toml",
        r#"name = "DEC"
           total = 10000000
           decimals = 2
           foundation_share = 0
           minting_share = 0
           burns = 0
           limit = 0
           spend_period = 0
           admin = "gamma/admin.pub"
           consortium = "delta/admin.pub"
           issuers = { needed = 1, members = ["gamma/admin.pub"] }
           signers = { needed = 1, members = ["gamma/admin.pub"] }"#,
    );
    user.ok("for it in alpha beta gamma; do dgt dec emission coin.toml --key $it/admin.priv; done");
}
