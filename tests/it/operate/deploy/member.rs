//! `dgt member init`, and `dgt genesis new` with its files.

use tests::node::Home;
use tests::sites::{secrets_of, texts_in};
use tests::user::{assert_says, assert_says_all};

use super::{found, mode, text};

#[test]
fn a_repeated_init_keeps_all_keys() {
    let home = Home::new();
    home.user().ok("dgt member init alpha --node a1=typo.example:8101");
    let modes = ["alpha", "alpha/admin.priv", "alpha/a1.keys"].map(|file| mode(&home, file));
    assert_eq!(modes, [0o700, 0o600, 0o600]);
    let public = text(&home, "alpha.pub");
    assert!(!secrets_of(&text(&home, "alpha/a1.keys")).iter().any(|key| public.contains(key)));

    // Its owner has taken the admin key away.
    std::fs::remove_file(home.scratch("alpha/admin.priv")).unwrap();
    let files = texts_in(&home.scratch("alpha"));
    home.user().ok("dgt member init alpha --node a1=a.example:8101");
    assert_eq!(texts_in(&home.scratch("alpha")), files);
    assert_eq!(text(&home, "alpha.pub"), public.replace("typo.example", "a.example"));

    for (file, words) in
        [("a1.keys", "a1.keys is missing"), ("admin.pub", "admin.pub does not contain the admin key")]
    {
        std::fs::remove_file(home.scratch("alpha").join(file)).unwrap();
        home.user().refused("dgt member init alpha --node a1=a.example:8101", words);
    }
}

#[test]
fn invalid_names_and_addresses_write_nothing() {
    let home = Home::of_newcomer("node");
    for (arguments, code, words) in [
        ("../alpha --node a1=a.example:1", 2, "lower-case"),
        ("alpha --node A1=a.example:1", 2, "lower-case"),
        ("alpha --node a.example:1", 2, "NAME=HOST:PORT"),
        ("alpha --node a1=a.example", 2, "HOST:PORT"),
        ("alpha --node a1=0.0.0.0:1", 2, "wildcard"),
        ("alpha --node a1=a.example:1 --node a1=a.example:2", 1, "twice"),
        ("alpha --node a1=a.example:1 a2=A.example:1", 1, "its own port"),
    ] {
        assert_says(&home.user().run(&format!("dgt member init {arguments}")).failed(code), words);
    }
    assert_eq!(texts_in(&home.scratch("")), []);
}

#[test]
fn a_company_has_one_admin_key_however_many_nodes_it_runs() {
    let home = Home::new();
    let user = home.user();
    user.ok("dgt member init alpha --node a1=a.example:1 a2=a.example:2 a3=a.example:3");
    user.ok("dgt member init beta --node b1=a.example:3");
    user.ok("dgt init --home plain");
    user.refused("dgt genesis new --member alpha.pub beta.pub", "both have the address");
    user.refused("dgt genesis new --member alpha/a1.keys", "secret keys");
    found(&home, "alpha.pub plain/plain.pub");
    let printed = user.ok("dgt genesis show network.toml");
    assert_says_all(&printed, &["validators  4", "2 of 2 admin keys", "address  a.example:3"]);
}
