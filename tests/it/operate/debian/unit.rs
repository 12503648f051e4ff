//! Checks that the systemd unit passes `systemd-analyze verify`, and that `dgt` accepts its `ExecStart` command line.

use std::process::Command;

use tests::binary::{self, run};
use tests::node::Home;
use tests::page::Page;
use tests::testnet::free_ports;
use tests::user::assert_says;
use tests::workspace;

const INSTALLED: &str = "/usr/local/bin/dgt";

fn unit() -> String {
    std::fs::read_to_string(workspace::root().join("docs/systemd/dgt@.service")).unwrap()
}

#[test]
#[ignore = "needs systemd-analyze"]
fn systemd_accepts_the_unit() {
    tests::tools::require("systemd-analyze");
    let home = Home::new();
    let check = |text: String, name: &str| {
        let path = home.scratch(name);
        std::fs::write(&path, text).unwrap();
        run(Command::new("systemd-analyze").args(["verify", "--man=no"]).arg(path))
    };
    // Substitute the path of the built binary, because `systemd-analyze` checks that the program exists.
    let unit = unit().replace(INSTALLED, binary::dgt().to_str().unwrap());
    let found = check(unit.clone(), "dgt@c1-1.service");
    assert_eq!((found.code, found.stderr.as_str()), (Some(0), ""), "{found:?}");
    let broken = check(unit.replace("Restart=on-abnormal", "Restart=on-tuesday"), "dgt@broken.service");
    assert!(broken.stderr.contains("on-tuesday"), "the invalid unit was accepted: {broken:?}");
}

#[test]
fn dgt_accepts_the_command_of_the_unit() {
    let unit = unit();
    let command = unit.lines().find_map(|line| line.strip_prefix("ExecStart=")).unwrap();
    let words: Vec<&str> = command.split(' ').collect();
    assert_eq!(words[0], INSTALLED);
    // Append `--help` to validate the arguments without starting a node. This works because `dgt` refuses unknown
    // arguments before it shows the help.
    let home = Home::new();
    let arguments = |words: &[&str]| home.dgt(words[1..].iter().chain(&["--help"]));
    assert!(arguments(&words).ok().contains("Run a node"));
    arguments(&[INSTALLED, "start", "--hom", "x"]).failed(2);
}

#[test]
#[ignore = "needs systemd-analyze"]
fn systemd_accepts_the_timer_and_its_service() {
    tests::tools::require("systemd-analyze");
    let read = |kind: &str| {
        std::fs::read_to_string(workspace::root().join(format!("docs/systemd/dgt-backup@.{kind}")))
    };
    let home = Home::new();
    let user = home.user();
    for kind in ["service", "timer"] {
        user.save(&format!("dgt-backup@c1-1.{kind}"), read(kind).unwrap());
    }
    user.save("dgt@c1-1.service", "[Service]\nExecStart=/bin/true\n");
    let found = user.run("systemd-analyze verify --man=no ./dgt-backup@c1-1.service ./dgt-backup@c1-1.timer");
    assert_eq!((found.code, found.stderr.as_str()), (Some(0), ""), "{found:?}");
}

#[test]
#[ignore = "needs systemd-analyze and curl"]
fn the_gateways_unit_is_sandboxed_and_its_command_serves_the_manuals_folder() {
    ["systemd-analyze", "curl"].into_iter().for_each(tests::tools::require);
    let node = Home::new().start();
    let user = node.user();
    let text = Page::read("docs/systemd/dgt-gateway@.service").text;
    user.save("dgt-gateway@shop.service", text.replace(INSTALLED, binary::dgt().to_str().unwrap()));
    let found = user.run("systemd-analyze verify --man=no ./dgt-gateway@shop.service");
    assert_eq!((found.code, found.stderr.as_str()), (Some(0), ""), "{found:?}");
    // The threshold is in tenths. A service without a sandbox has an exposure of 9.6.
    user.ok("systemd-analyze security --offline=true --threshold=20 ./dgt-gateway@shop.service");
    let value =
        |unit: &str, key: &str| unit.lines().find_map(|line| line.strip_prefix(key)).unwrap().to_owned();
    for key in ["User=", "Group="] {
        assert_ne!(value(&text, key), value(&unit(), key));
    }

    let here = |command: &str| command.replace("/etc/dgt-gateway/", "");
    let [init, _enable] = Page::read("docs/operate/node.md").commands("gateway");
    let init = init.strip_prefix(&format!("runuser -u {} -- ", value(&text, "User="))).unwrap();
    let token = user.ok(&here(init).replace("http://127.0.0.1:8108", node.client().url()));
    let start = here(&value(&text, "ExecStart=")).replace(INSTALLED, "dgt").replace("%i", "shop");
    let address = format!("127.0.0.1:{}", free_ports(1));
    let signer = user.with("TOKEN", token.trim()).ok(&format!(
        r#"{start} --listen {address} >&2 &
           trap 'kill $!' EXIT
           curl -fsS --retry 60 --retry-delay 1 --retry-connrefused -H "Authorization: Bearer $TOKEN" http://{address}/me"#
    ));
    assert_says(&signer, &node.user().read("shop/app.pub"));
}
