//! A company loses its volumes, and later its blocks. Each time it runs only what `dgt doctor` prints.

use tests::doctor::follow;
use tests::page::Page;
use tests::user::{assert_says, assert_says_all};

use crate::operate::docker::companies::{commands, four_companies, pay};

#[test]
#[ignore = "needs Docker"]
fn following_doctor_brings_back_lost_volumes_and_a_damaged_ledger() {
    let (companies, _) = four_companies();
    pay(&companies);
    let alpha = &companies[0];
    for name in ["compose-token", "compose-back-up"] {
        alpha.run(&Page::read("docs/operate/backup.md").block(name));
    }
    let backup = format!("backup={}", alpha.run("ls -d ../backups/*").trim());
    let answers = ["name=a1", "bundle=../alpha/a1.keys", &backup, "peer=none"];
    let ([invoice], [balance]) = (commands("pay"), commands("balance"));
    let recover = |number: &str, total: &str| {
        let advised = follow(|line| alpha.run(line), "docker compose run --rm a1 doctor", &answers);
        assert_eq!(alpha.client(0).status()["duty"], "votes");
        alpha.run(&invoice.replace("1042", number));
        companies[1].wait_for(&balance, total);
        advised.join("\n")
    };

    alpha.run("docker compose down -v");
    assert_says_all(
        &recover("1043", "60\n"),
        &["keys import -", "backup restore -", "docker compose up -d a1"],
    );

    // Docker keeps restarting the node, which must not start between two steps of the repair.
    alpha.run(
        r#"docker compose stop
           node=$(docker compose ps -aq a1)
           volume=$(docker inspect -f '{{range .Mounts}}{{if eq .Destination "/dgt"}}{{.Source}}{{end}}{{end}}' "$node")
           truncate --size 10000 "$volume"/data/block-01.lmdb
           docker compose up -d"#,
    );
    alpha.wait_for("docker compose ps -a", "Restarting");
    let advised = recover("1044", "90\n");
    assert_says_all(&advised, &["doctor --set-aside ledger", "backup restore -"]);
    assert_says(advised.lines().next().unwrap(), "docker compose stop a1");
}
