use genesis::{Founder, NetworkFile, NetworkSettings};
use tests::testnet::Testnet;
use tests::user::User;

pub(super) const ALPHA: &str = "--key alpha/admin.priv";

/// A closed network whose members are the four companies, with their folders in the user's. `alpha` runs `a1`.
pub(super) fn closed(nodes: u16) -> (Testnet, User) {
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
    let settings = NetworkSettings { approval_threshold: 3, ..settings };
    let file = NetworkFile::new("banks", open.time_ms(), settings, open.topology().clusters().to_vec());
    let text = file.unwrap().with_members(founders, true).unwrap().to_toml();
    user.save("net/network.toml", &text);
    for index in 0..network.len() {
        std::fs::write(network.home(index).path().join("etc/network.toml"), &text).unwrap();
    }
    network.start_all();
    network.wait_ready();
    let user = network.user();
    (network, user)
}
