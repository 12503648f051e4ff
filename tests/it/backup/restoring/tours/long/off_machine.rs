//! The nightly job for Compose in docs/operate/backup.md, which copies incremental backups to another machine.

use tests::full_site::{Form, FullSite};
use tests::node::{Home, names};
use tests::user::assert_says;
use tests::{tools, workspace};

use crate::backup::restoring::tours::{fill, has_own_value, in_site, read, takes_part, write_own_value};

#[test]
#[ignore = "needs Docker, root, openssl, rsync, sshd and ssh-agent"]
fn with_compose_a_node_comes_back_from_increments_on_another_machine() {
    ["rsync", "sshd"].into_iter().for_each(tools::require);
    let other = Home::new();
    other
        .user()
        .ok(&format!("mkdir bin; sh {:?}", workspace::root().join("tests/it/operate/replicas/ssh.sh")));
    let with_ssh = |script: &str| format!("export PATH={:?}:$PATH\n{script}", other.scratch("bin"));
    let site = FullSite::start(Form::Compose);
    let (beta, page) = (&site.beta, read("backup"));

    in_site(beta, &page.block("compose-token"), &[]);
    beta.user().save("site/back-up.sh", fill(&page.block("compose-back-up"), &[("a1", beta.node())]));
    beta.user().save("site/nightly.sh", fill(&page.block("compose-nightly"), &[("a1", beta.node())]));
    let crontab = page.block("compose-crontab");
    let night = with_ssh(crontab.split_once("cd /srv/dgt/site && ").unwrap().1);
    in_site(beta, &night, &[]);
    // The backups are named by the second, and both may begin in the same one.
    in_site(beta, "mv ../backups/* ../backups/0", &[]);
    let copies = format!("{}-backups", beta.node());
    other.user().ok(&format!("mv {copies}/* {copies}/0"));
    write_own_value(&site);
    assert_says(&in_site(beta, &night, &[]), "later blocks are in runs");

    let [first, newest] = names(&other.scratch(&copies)).try_into().unwrap();
    other.user().ok(&format!(
        "cd {copies}; dgt backup verify {newest}; [ {first}/merkle-01.lmdb.dump* -ef {newest}/merkle-01.lmdb.dump* ]"
    ));

    // Neither a stopped node nor a lost folder may empty the other machine.
    let night_fails = || in_site(beta, &format!("if ({night}); then exit 1; fi"), &[]);
    beta.stop();
    night_fails();
    beta.lose_machine();
    in_site(beta, "rm -r ../backups", &[]);
    night_fails();
    assert_eq!(names(&other.scratch(&copies)), [first, newest.clone()]);

    in_site(beta, &with_ssh(&page.block("compose-fetch")), &[]);
    in_site(beta, &page.block("compose-restore"), &[("SET", &format!("../backups/{newest}"))]);
    takes_part(beta);
    has_own_value(&site);
}
