//! docs/reference/backups.md

use tests::full_site::{Company, Form, FullSite};
use tests::node::names;
use tests::tools;
use tests::user::assert_says;

use crate::backup::restoring::tours::{
    BACKUPS, OWN, come_back, has_own_value, head, lines, quoted, takes_part, write_own_value,
};

#[test]
#[ignore = "needs root, openssl and ssh-agent"]
fn sets_and_files_are_written_checked_and_restored() {
    tools::require_root();
    let site = FullSite::start(Form::Folders);
    write_own_value(&site);
    for company in [&site.beta, &site.delta] {
        come_back_from_a_fetched_increment(company);
    }
    has_own_value(&site);
    check_and_export(&site);
    for company in [&site.beta, &site.delta] {
        dump_and_load_single_files(company);
        read_a_snapshot_of_the_file_system(company);
    }
    site.start_all();
    restore_over_what_the_node_has(&site);
}

fn come_back_from_a_fetched_increment(company: &Company) {
    let (user, url) = (company.user(), company.admin_url());
    for line in lines::<4>(BACKUPS, "running-node") {
        user.ok(&line.replace("http://127.0.0.1:8115", &url));
        takes_part(company);
    }
    let fetch =
        |name: &str| format!("dgt backup create {name} --url {url} --since second --fetch far --keep 1");
    user.ok("dgt operator add cron --role backup > cron.token");
    for name in ["third", "fourth"] {
        user.ok(&format!("{} --token-file cron.token", fetch(name)));
    }
    assert_eq!([names(&user.file("node/backup")), names(&user.file("far"))], [["second"], ["fourth"]]);

    come_back(company, "far/fourth");
    company.start();
    takes_part(company);
    let list = format!("dgt backup list --url {url}");
    user.ok(&list);
    user.ok(&format!("{list} --token-file cron.token"));
}

/// Leaves the nodes stopped.
fn check_and_export(site: &FullSite) {
    let (height, _) = head(site);
    let [from_files, from_node] = lines(BACKUPS, "export");
    let states =
        site.companies().map(|it| it.user().ok(&from_node.replace("http://127.0.0.1:8108", &it.url())));
    assert!(states.iter().all(|state| *state == states[0]));
    site.stop_all();
    for company in site.companies() {
        company.user().ok(&lines::<3>(BACKUPS, "check").join("\n"));
        company.user().ok(&format!("{from_files} --strict=false"));
        let exported = company.user().read("transactions.jsonl");
        assert_says(&exported, "board");
        assert!(site.alpha.user().read("transactions.jsonl").ends_with(&exported));
    }
    let digests = |company: &Company, flags: &str| {
        company.user().ok(&format!("dgt digest {flags} | grep -v 'consensus\\|private' | cut -d ' ' -f 1"))
    };
    assert_eq!(digests(&site.alpha, ""), digests(&site.gamma, ""));
    let flags = quoted(BACKUPS, "Checking files", "--from").replace("HEIGHT", &height);
    for company in [&site.beta, &site.delta] {
        assert_eq!(digests(company, &flags), digests(&site.alpha, &flags));
    }
}

fn dump_and_load_single_files(company: &Company) {
    let [dump, load] = lines("../reference/lmdb", "single-file");
    let by_dgt = format!("{dump}; rm merkle-01.lmdb; {load}").replace("merkle-01.lmdb", "$file");
    let as_stock = "dgt mdb dump -n -f $file.dump $file; rm $file; dgt mdb load -n -f $file.dump $file";
    let before = company.user().ok("dgt digest");
    for round_trip in [&by_dgt, as_stock] {
        company.user().ok(&format!("cd node/data; for file in *.lmdb; do {round_trip}; rm $file.dump; done"));
        assert_eq!(company.user().ok("dgt digest"), before);
    }
    company.user().ok("dgt verify");
}

fn read_a_snapshot_of_the_file_system(company: &Company) {
    company.user().ok("unshare --mount bash -ec '
        mount --bind -o ro node node
        dgt digest; dgt verify; dgt backup create frozen; dgt backup verify frozen
        for file in node/data/*.lmdb; do
          dgt dump $file | cmp - <(dgt mdb dump -n $file)
          dgt mdb stat -n $file; dgt mdb copy -n $file copy.lmdb; rm copy.lmdb
        done' > /dev/null");
}

fn restore_over_what_the_node_has(site: &FullSite) {
    let FullSite { alpha, beta, .. } = site;
    let restore = |words: &str| {
        beta.stop();
        beta.user().ok(&format!("dgt backup restore {words}"));
        beta.start();
        takes_part(beta);
    };
    takes_part(beta);
    beta.stop();
    beta.user().ok("dgt backup create later --since frozen");
    beta.user().refused("dgt backup restore later", "--replace");
    restore("later --replace --private none");
    assert!(!beta.user().ok("dgt container rows own --private --strict=false").contains(OWN));
    restore("later --replace --private set --discard-private");
    has_own_value(site);

    alpha.user().ok("dgt backup create node/backup/for-beta --no-private");
    restore(&format!("{:?} --replace", alpha.user().file("node/backup/for-beta")));
    has_own_value(site);
}
