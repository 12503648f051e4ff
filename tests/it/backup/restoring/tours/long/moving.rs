//! "Moving nodes" and "A trial with real data" of docs/reference/backups.md.

use tests::full_site::{Company, Form, FullSite};
use tests::lmdb::{dump_loop, load_loop};
use tests::node::Start;
use tests::testnet::free_ports;

use crate::backup::restoring::tours::{
    BACKUPS, OWN, has_own_value, head, lines, quoted, run, takes_part, write_own_value,
};

#[test]
#[ignore = "needs the LMDB tools, openssl and ssh-agent"]
fn nodes_are_copied_for_a_trial_and_moved() {
    let site = FullSite::start(Form::Folders);
    write_own_value(&site);
    try_with_real_data(&site);

    site.gamma.stop();
    move_to_new_machine(&site.gamma, &format!("network.address = '127.0.0.1:{}'", free_ports(1)));
    site.gamma.start();
    takes_part(&site.gamma);

    site.stop_all();
    for (company, [address, peers]) in site.companies().into_iter().zip(new_addresses(&site)) {
        move_to_new_machine(company, &format!("{address}\n{peers}"));
    }
    site.start_all();
    site.companies().into_iter().for_each(takes_part);
    has_own_value(&site);
}

/// The settings with which each node listens on another port, and finds the others there.
fn new_addresses(site: &FullSite) -> [[String; 2]; 4] {
    let nodes = site.companies().map(|company| (company.node(), format!("127.0.0.1:{}", free_ports(1))));
    let peers = nodes.each_ref().map(|(node, address)| format!("{node}={address}")).join(",");
    nodes.map(|(_, address)| [format!("network.address = '{address}'"), format!("network.peers = '{peers}'")])
}

fn replace_addresses(company: &Company, folder: &str, settings: &str) {
    company.user().ok(&format!(
        "sed -i /^network/d {folder}/etc/dgt.toml; echo \"{settings}\" >> {folder}/etc/dgt.toml"
    ));
}

/// The nodes with a base go through dumps, and the others are copied.
fn move_to_new_machine(company: &Company, settings: &str) {
    let user = company.user();
    let leave = "gone=$(mktemp -d gone.XXXX); mv -T node $gone; mkdir node; cp -r $gone/etc $gone/keys node";
    if ["beta", "delta"].contains(&company.name()) {
        user.ok(&format!("{}\n{leave}; cp -r $gone/dumps node\n{}", dump_loop(), load_loop()));
    } else {
        user.ok(&format!("{leave}; {} -r $gone/data node", quoted(BACKUPS, "Moving nodes", "cp ")));
    }
    replace_addresses(company, "node", settings);
}

fn try_with_real_data(site: &FullSite) {
    let (height, block) = head(site);
    let [import, restore, _] = lines("recovery", "come-back");
    let [flag, roll_back] = ["--no-private", "dgt rollback"].map(|it| quoted(BACKUPS, "A trial", it));
    let script = format!(
        "dgt backup create node/backup/trial {flag}
         export DGT_HOME=trial
         {}; {restore}; {roll_back} --to-height {height} --to-block {block}",
        import.replace("node.keys", "alpha/a1.keys")
    );
    let copy = |(company, settings): (&Company, [String; 2])| {
        run(company, &script, &[("SET", "node/backup/trial")]);
        replace_addresses(company, "trial", &settings.join("\n"));
        Start::new(&company.home().beside("trial")).serve()
    };
    let copies = Vec::from_iter(site.companies().into_iter().zip(new_addresses(site)).map(copy));
    for copy in &copies {
        copy.operator().wait_for("dgt healthcheck", "ready");
    }
    let in_trial = copies[1].operator();
    in_trial.ok("dgt bgt set tried 1");
    assert!(!in_trial.ok("dgt container rows own --private --strict=false").contains(OWN));
    takes_part(&site.beta);
    site.beta.user().fails("dgt bgt show tried");
}
