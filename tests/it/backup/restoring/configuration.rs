//! A set brings back the settings, tokens and certificates of the node that made it, and of no other.

use ledger_types::hash::sha256;
use tests::admin::Administered;
use tests::user::{User, assert_says, assert_says_all};

use super::{on_new_machine, owner};

const SECRET: &str = "Zanzibar-Quokka-7719";
const RESTORE: &str = "dgt backup restore set --network network.toml";
/// The files with their modes and digests.
const LIST: &str =
    "cd $DGT_HOME; find etc keys/credentials -type f -printf '%m ' -exec sha256sum {} \\; | sort";

fn configure(user: &User) {
    user.ok(&format!(
        "umask 022
         dgt client add teller --role write
         echo 'log.level = \"warn\"' > $DGT_HOME/etc/dgt.toml
         echo {SECRET} | dgt config put etc/tls/api.key
         echo https://other.example {SECRET} | dgt config put keys/credentials"
    ));
}

#[test]
fn every_kind_of_set_brings_the_configuration_back_and_shows_none_of_it() {
    let (home, user) = owner();
    configure(&user);
    let before = user.ok(LIST);
    assert_says_all(&before, &["etc/clients.toml", "600 "]);
    user.ok("dgt backup create cold; dgt backup create incremental --since cold");
    let site = Administered::start_in(home, &[]);
    site.dgt("", "backup create fetched --fetch .").ok();
    user.refused("dgt backup create live", "A running node can write a backup to");
    user.ok("cd $DGT_HOME; dgt backup create backup/a; dgt backup create backup/b --since backup/a; mv backup/b ~/live");

    for set in ["cold", "incremental", "fetched", "live"] {
        assert_eq!(user.run(&format!("grep -rl -e {SECRET} -e teller {set}")).code, Some(1));
        let new = on_new_machine(&user, &format!("from-{set}"));
        let restored = new.run(&RESTORE.replace("set", set));
        assert_eq!(restored.stderr, "");
        assert_says(&restored.ok(), "etc/clients.toml was restored");
        assert_eq!(new.ok(LIST), before, "{set}");
        new.ok(&format!("dgt verify --quick; dgt backup delete {set}; test ! -e {set}"));
    }
}

#[test]
fn verify_notices_that_a_validators_backup_has_lost_its_configuration() {
    let (_home, user) = owner();
    user.ok("dgt backup create set --compress; dgt backup verify set; rm set/configuration.sealed");
    user.refused("dgt backup verify set", "no configuration.sealed");
    assert_says(&user.ok("dgt backup verify set --strict=false 2>&1"), "no configuration.sealed");
    let new = on_new_machine(&user, "new");
    assert_says(&new.run(RESTORE).failed(5), "was not restored: the backup contains none");
    new.ok(&format!("{RESTORE} --replace --strict=false"));
}

#[test]
fn a_restore_fails_if_the_settings_name_certificates_in_the_old_folder() {
    let (_home, user) = owner();
    configure(&user);
    user.ok("echo 'api.tls_key = \"/no-such-folder/etc/tls/api.key\"' >> $DGT_HOME/etc/dgt.toml
             echo 'api.tls_certificate = \"/no-such-folder/etc/tls/api.crt\"' >> $DGT_HOME/etc/dgt.toml
             dgt backup create set");
    let new = on_new_machine(&user, "new");
    assert_says(&new.run(RESTORE).failed(5), "Correct the paths in etc/dgt.toml");
    new.ok("dgt verify --quick");
}

#[test]
fn a_restore_replaces_no_file_of_the_configuration() {
    let (_home, user) = owner();
    configure(&user);
    user.ok("dgt backup create set; dgt client remove teller");
    assert_says(&user.ok(&format!("{RESTORE} --replace")), "etc/clients.toml was kept");
    assert!(!user.ok("dgt client list").contains("teller"));
}

#[test]
fn what_a_restore_cannot_bring_back_is_named() {
    let (_home, user) = owner();
    configure(&user);
    user.ok("cd $DGT_HOME/etc; mkfifo pipe
             printf 'api.tls_certificate = \"%s/gone.crt\"\\napi.tls_key = \"gone.key\"\\n' $HOME >> dgt.toml");
    assert_says(
        &user.run("dgt backup create set").stderr,
        "the set lacks etc/pipe: it is not a regular file",
    );
    let warnings = |user: &User| {
        let restored = user.run(RESTORE);
        assert_eq!(restored.code, Some(0), "{restored:?}");
        restored.stderr
    };
    assert_says_all(&warnings(&on_new_machine(&user, "own")), &["etc/pipe", "gone.crt"]);

    let at = |folder: &str| user.clone().with("DGT_HOME", user.file(folder));
    let trial = at("keyless").ok(&format!("{RESTORE} --trial 2>&1"));
    assert_says(&trial, "Run `dgt keys import`, and then restore again; add --no-ledger");
    let refusal = at("early").run(RESTORE).failed(5);
    assert_says_all(&refusal, &["was not restored", "Run `dgt keys import`", "--trial", "--strict=false"]);
    at("early").ok("dgt verify --quick");
    assert_says(&at("early").run(&format!("{RESTORE} --no-ledger")).failed(5), "was not restored");
    let late = on_new_machine(&user, "keyless");
    assert_says(&late.ok(&format!("{RESTORE} --no-ledger; dgt verify --quick; dgt client list")), "teller");
    at("other").ok("dgt member init beta --node b1=b.example:1; dgt keys import beta/b1.keys");
    assert_says(&warnings(&at("other")), "was not restored: it belongs to another node");

    // Whoever stores the set can correct its checksum, but cannot seal it.
    let file = "set/configuration.sealed";
    let mut sealed = std::fs::read(user.file(file)).unwrap();
    sealed[100] ^= 1;
    user.save(file, &sealed);
    user.refused("dgt backup verify set", "configuration.sealed: damaged");
    sealed.truncate(sealed.len() - 32);
    user.save(file, [&sealed[..], &sha256(&[&sealed]).0].concat());
    assert_says(&on_new_machine(&user, "forged").run(RESTORE).failed(5), "the file was changed");
    user.ok("test -z \"$(find other forged -name clients.toml)\"");
}

#[test]
#[ignore = "needs root"]
fn root_follows_no_link_of_the_nodes_user() {
    tests::tools::require_root();
    let (_home, user) = owner();
    user.ok(&format!(
        "(umask 077; echo {SECRET} > secret); ln -s $HOME/secret $DGT_HOME/etc/leak
         install -d -m 700 closed; install -m 644 secret closed; ln -s $HOME/closed $DGT_HOME/etc/closed
         install -D -m 644 secret open/public; chmod 755 open; ln -s $HOME/open $DGT_HOME/etc/open
         chown -hR 65532:65532 $DGT_HOME"
    ));
    let warnings = user.run("dgt backup create set").stderr;
    assert_says_all(
        &warnings,
        &["etc/leak: the node's user may not read it", "etc/closed/secret: the node's"],
    );
    assert_eq!(warnings.lines().count(), 2, "{warnings}");
    user.refused("dgt config put etc/x <<< x", "run the command as user 65532");
    user.ok(
        "ln -s $HOME/secret $DGT_HOME/data/private-01.lmdb; chown -h 65532 $DGT_HOME/data/private-01.lmdb",
    );
    let restored = user.run("dgt backup restore set --no-ledger --private none");
    assert_says(&restored.stderr, "was not restored: run the command as user 65532");
    assert_eq!(user.read("secret"), SECRET);
    let restored =
        user.run("rm $DGT_HOME/etc/network.toml; dgt backup restore set --replace --network network.toml");
    assert_says(&restored.stderr, "etc/network.toml was not written: run the command as user 65532");
}

#[test]
fn config_put_writes_only_the_configuration_and_never_empties_a_file() {
    let (_home, user) = owner();
    user.ok("echo first | dgt config put etc/api.key");
    user.refused("dgt config put etc/api.key < /dev/null", "is unchanged");
    user.ok("dgt config put etc/api.crt <<< '-----BEGIN CERTIFICATE-----'");
    user.refused("dgt config put etc/api.crt <<< '-----BEGIN PRIVATE KEY-----'", "contains a CERTIFICATE");
    user.ok("dgt config put etc/api.crt --force <<< '-----BEGIN PRIVATE KEY-----'; grep KEY $DGT_HOME/etc/api.crt");
    user.refused("dgt config put etc/api.key < /dev/zero", "larger than");
    for file in ["keys/vote.priv", "etc", "etc/../keys/net.priv", "$HOME/etc/x", "api.key"] {
        user.refused(&format!("dgt config put {file} <<< x"), "expected etc/NAME");
    }
    user.refused("dgt config put etc/x --home typo <<< x", "is not a node's folder");
    assert_eq!(user.ok("cd $DGT_HOME/etc; cat api.key; stat -c %a api.key"), "first\n600\n");
}

#[test]
fn a_folder_with_nothing_but_keys_takes_tokens() {
    let (_home, user) = owner();
    on_new_machine(&user, "new")
        .ok("dgt client add teller --role write; dgt operator add cron --role backup");
}
